//! Paxos: states which differ in spent messages only are one.

use quorate_models::paxos::clients;
use quorate_models::paxos::mutants::unmutated;
use quorate_models::paxos::parameters::{INSTANCES, Parameters};
use quorate_system::System;

use crate::nothing_is_lost::assert_nothing_is_lost;

/// The whole model is that in which nothing is forgotten.
#[test]
fn forgetting_spent_messages_loses_no_state_and_no_step() {
    let mut parameters = INSTANCES.parameters("two-ballots");
    for crashes in [0, 1] {
        parameters.environment.crashes = crashes;
        // A crash makes the whole model large: one ballot is then enough to repeat.
        parameters.ballots = 2;
        let remembering = Parameters {
            forgets_spent: false,
            ..parameters.clone()
        };
        let paxos = || unmutated(&parameters);
        let environment = parameters.environment.clone();
        let forgetful = System::new(paxos(), clients(&parameters), environment.clone());
        let whole = System::new(paxos(), clients(&remembering), environment);
        assert_nothing_is_lost(&forgetful, &whole);
    }
}
