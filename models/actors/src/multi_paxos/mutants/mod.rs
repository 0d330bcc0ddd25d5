//! Planted bugs of Multi-Paxos, which show that each property can fail.

use quorate::multi_paxos::{Message, Rules};
use quorate::protocol::Effect;
use quorate::raft::Register;
use quorate::replicated_log::StateMachine;
use quorate_actors::logs;
use quorate_actors::logs::mutants::{Forged, Machine};
use quorate_actors::mutants::{Code, Mutant, in_records};

mod clients;
mod disks;
mod leadership;
mod phase_1;
mod phase_2;
mod snapshots;
mod timers;
mod walks;

const AGREEMENT: &str = "one value in each slot";
const RECOVERS: &str = "leaders recover all chosen slots";

type MultiPaxos<M> = quorate::multi_paxos::MultiPaxos<M, &'static dyn Rules>;
type Bug<M> = Code<MultiPaxos<M>, dyn Rules>;
type Mutants<M> = Vec<Mutant<MultiPaxos<M>, dyn Rules>>;
type Effects<M> = Vec<Effect<MultiPaxos<M>>>;

/// The mutants of the model without clients.
pub fn without_clients() -> Mutants<Register> {
    itertools::concat([of_log(), timers::with_delays()])
}

/// The mutants of the model with clients.
pub fn with_clients() -> Mutants<Machine> {
    itertools::concat([
        of_service(),
        logs::mutants::clients::all::<MultiPaxos<Machine>>(),
        phase_1::on_clients_machine(),
        phase_2::on_clients_machine(),
        leadership::on_clients_machine(),
        snapshots::on_clients_machine(),
    ])
}

/// The mutants that need more servers or longer logs than the exhaustive checks have.
pub fn only_in_walks() -> Mutants<Machine> {
    walks::all()
}

/// The mutants that random walks can plant.
pub fn for_walks() -> Mutants<Machine> {
    itertools::concat([of_log(), with_clients(), only_in_walks()])
}

/// The mutants that a check of refinement can plant, because they need neither a particular state
/// machine nor delays.
pub fn for_refinement() -> Mutants<Register> {
    itertools::concat([of_log(), of_service()])
}

/// The bugs that show without clients, for any state machine.
fn of_log<M: Forged>() -> Mutants<M> {
    itertools::concat([
        phase_1::without_clients(),
        phase_2::without_clients(),
        leadership::without_clients(),
        timers::without_delays(),
        disks::without_clients(),
        in_records("two-deployed-servers"),
    ])
}

/// The bugs that only clients reveal, for any state machine.
fn of_service<M: StateMachine>() -> Mutants<M> {
    itertools::concat([
        logs::mutants::wrong_rules::of_multi_paxos(),
        phase_1::with_clients(),
        phase_2::with_clients(),
        leadership::with_clients(),
        disks::with_clients(),
        clients::all(),
        snapshots::on_any_machine(),
    ])
}

/// Replaces each message for which `other` returns one.
fn instead<M: StateMachine>(
    mut all: Effects<M>,
    other: impl Fn(&Message<M>) -> Option<Message<M>>,
) -> Effects<M> {
    for effect in &mut all {
        if let Effect::Send { message, .. } = effect
            && let Some(other) = other(message)
        {
            *message = other;
        }
    }
    all
}
