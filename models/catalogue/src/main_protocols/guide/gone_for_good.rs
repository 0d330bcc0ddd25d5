//! Two-phase commit blocks if its coordinator never recovers, even with accurate timeouts.

use quorate::two_phase_commit::{Published, Rules, TwoPhaseCommit};
use quorate_actors::adapter::names;
use quorate_checker::check::AnyModel;
use quorate_checker::{Condition, Guard, Property};

use super::NON_BLOCKING;
use crate::atomic_commit::actors::{Client, History, Transactions, model, shown};
use crate::atomic_commit::comparison::none_waits;
use crate::atomic_commit::{AGREEMENT, STABILITY, VALIDITY};

const PARTICIPANTS: u16 = 2;

pub fn check() -> Box<dyn AnyModel> {
    let protocol = TwoPhaseCommit::with_rules(PARTICIPANTS.into(), &Published as &dyn Rules);
    let client = Client {
        transactions: Transactions::One,
        aborts: false,
    };
    let model = model(&protocol.expect("there are participants"), client, false).max_crashes(1);
    let (guard, names) = (Guard::new(model.actors.len()), names(&model.actors));
    let check = shown(model)
        .describe_history(move |history| {
            let in_doubt = history.in_doubt().map(|id| &names[usize::from(id)]);
            in_doubt
                .map(|name| format!("At the end, {name} has voted Yes, and knows no outcome."))
                .collect()
        })
        .invariant(AGREEMENT, |it| it.history(History::agreement))
        .invariant(STABILITY, |it| it.history(History::stability))
        .invariant(VALIDITY, |it| it.history(|it| it.validity(PARTICIPANTS)))
        .property(Property::fails(
            NON_BLOCKING,
            Condition::eventually_always(|_, it| none_waits(it)),
        ));
    Box::new(check.guarded(guard.without_recovery()))
}
