//! Planted bugs of Raft, which show that each property can fail.

use quorate::protocol::{Effect, ProcessId, ProcessSet};
use quorate::raft::{
    Configuration, Leader, Message, Position, Purpose, Register, Role, Rules, State, StateMachine,
    Term,
};
use quorate_actors::logs::mutants::{Forged, Machine};
use quorate_actors::mutants::{Code, Mutant, in_records};
use quorate_actors::{logs, wrong_rule};

mod clients;
mod disks;
mod elections;
mod leases;
mod members;
mod replication;
mod snapshots;
mod timers;
mod transfers;
mod walks;

const ELECTION_SAFETY: &str = "Election Safety";
const LEADER_COMPLETENESS: &str = "Leader Completeness";
const STATE_MACHINE_SAFETY: &str = "State Machine Safety";

type Raft<M> = quorate::raft::Raft<M, &'static dyn Rules>;
type Bug<M> = Code<Raft<M>, dyn Rules>;
type Mutants<M> = Vec<Mutant<Raft<M>, dyn Rules>>;
type Effects<M> = Vec<Effect<Raft<M>>>;

/// The mutants of the model without clients.
pub fn without_clients() -> Mutants<Register> {
    itertools::concat([of_log(), timers::with_delays()])
}

/// The mutants of the model with clients.
pub fn with_clients() -> Mutants<Machine> {
    itertools::concat([of_any_scenario(), leases::all()])
}

/// The bugs that clients reveal without leases.
fn of_any_scenario() -> Mutants<Machine> {
    itertools::concat([
        of_service(),
        logs::mutants::clients::all::<Raft<Machine>>(),
        clients::on_clients_machine(),
        snapshots::on_clients_machine(),
        members::all(),
    ])
}

/// The mutants that need more servers or longer logs than the exhaustive checks have.
pub fn only_in_walks() -> Mutants<Machine> {
    walks::all()
}

/// The mutants that random walks can plant.
pub fn for_walks() -> Mutants<Machine> {
    itertools::concat([of_log(), of_any_scenario(), only_in_walks()])
}

/// The mutants that a check of refinement can plant, because they need neither a particular state
/// machine nor delays.
pub fn for_refinement() -> Mutants<Register> {
    itertools::concat([of_log(), of_service()])
}

/// The mutants that can run on a register without leases, including those that only clients reveal.
pub fn on_registers() -> Mutants<Register> {
    itertools::concat([without_clients(), of_service()])
}

/// The bugs that show without clients, for any state machine.
fn of_log<M: Forged>() -> Mutants<M> {
    itertools::concat([
        elections::terms_and_votes(),
        elections::extensions(),
        replication::entries(),
        replication::commits(),
        timers::without_delays(),
        disks::all(),
        in_records("two-deployed-servers"),
    ])
}

/// The bugs that only clients reveal, for any state machine.
fn of_service<M: StateMachine>() -> Mutants<M> {
    itertools::concat([
        logs::mutants::wrong_rules::of_raft(),
        clients::on_any_machine(),
        snapshots::on_any_machine(),
        transfers::all(),
    ])
}

/// Applies `change` to each message that a step sends.
fn each_sent<M: StateMachine>(
    mut effects: Effects<M>,
    change: impl Fn(&mut Message<M>),
) -> Effects<M> {
    for effect in &mut effects {
        if let Effect::Send { message, .. } = effect {
            change(message);
        }
    }
    effects
}

/// Removes the messages that `is_unsent` selects.
fn unsent<M: StateMachine>(
    mut effects: Effects<M>,
    is_unsent: fn(&Message<M>) -> bool,
) -> Effects<M> {
    effects.retain(|effect| !matches!(effect, Effect::Send { message, .. } if is_unsent(message)));
    effects
}

fn leader<M: StateMachine>(server: &State<M>) -> Option<&Leader<M>> {
    match &server.role {
        Role::Leader(leader) => Some(leader),
        _ => None,
    }
}

wrong_rule!(IgnoresVotedFor for raft:
    fn may_vote(&self, current: Term, asked: Term, _: Option<ProcessId>, _: ProcessId) -> bool {
        asked == current
    }
);

wrong_rule!(AnyLogWillDo for raft:
    fn is_up_to_date(&self, _: Position, _: Position) -> bool {
        true
    }
);

/// Raft's quorums, except that one purpose needs every server.
struct NeedsAll(Purpose);

impl Rules for NeedsAll {
    fn is_quorum(&self, members: &Configuration, purpose: Purpose, servers: ProcessSet) -> bool {
        if purpose == self.0 {
            members.voters.without(servers).is_empty()
        } else {
            members.is_quorum(servers)
        }
    }
}
