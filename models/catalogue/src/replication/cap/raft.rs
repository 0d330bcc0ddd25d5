//! Raft as a replicated register, so that `cap` can attack Raft's mutants.

use quorate::mutant::Mutated;
use quorate::protocol::{Effect, ProcessId};
use quorate::raft::{self, Durable, Output, Proposal, Register, Request, Rules, State, Timer};
use quorate::replicated_log::Limits;
use quorate::replication::Ticket;
use quorate_actors::mutants::Code;
use quorate_actors::renumber::Renumber;
use quorate_checker::shown::Fact;

use crate::replication::objects::{ClientOutput, ClientRequest, Objects, Reply};
use crate::replication::workload::Action;
use crate::replication::{Copies, Key, Renumbering, Replicated};

type Raft = Mutated<raft::Raft<Register, &'static dyn Rules>>;

/// Each server has one client, which has one request.
const TICKET: Ticket = 1;

/// Three servers with the bug of `code`, and without disks. No server crashes in an attack, and the
/// adapter would refuse a mutant whose records do not match its state.
pub(super) fn without_disks(code: &Code<quorate_actors::raft::Raft, dyn Rules>) -> Mutated<Raft> {
    let raft = raft::Raft::with_rules(3, Limits::default(), code.rules);
    let mut diskless = Mutated::of(code.injected(raft.expect("there are servers")));
    diskless.replaced = Some(|durable| *durable = Durable::default());
    diskless.effects = Some(|_, _, mut effects| {
        effects.retain(|effect| !matches!(effect, Effect::Persist(_) | Effect::Append(_)));
        effects
    });
    diskless
}

impl ClientRequest for Request<Register> {
    fn new(ticket: Ticket, _: Key, action: Action) -> Self {
        match action {
            Action::Write(command) => Self::Propose(vec![Proposal::Command {
                origin: None,
                command,
            }]),
            _ => Self::Read(vec![(ticket, ())]),
        }
    }
}

impl ClientOutput for Output<Register> {
    fn reply(&self) -> Option<(Ticket, Reply)> {
        let reply = match self {
            // The first leader has committed its no-op before the partition, so its next commit is
            // the client's write. If a later leader's commit is its no-op, the write follows.
            Self::Committed { .. } => Reply::Done,
            Self::Answered { reply, .. } => Reply::Number((*reply).into()),
            Self::Refused { .. } => Reply::Refused,
            _ => return None,
        };
        Some((TICKET, reply))
    }
}

impl Replicated for Raft {
    const OBJECTS: Objects = Objects::Registers;

    const TERMS: Option<Renumbering<Self>> = Some(Renumbering {
        state: Renumber::renumber,
        message: Renumber::renumber,
    });

    fn copies(&self, _: ProcessId, _: &State<Register>) -> Option<Copies> {
        None
    }

    fn facts(&self, _: ProcessId, _: &State<Register>) -> Vec<Fact> {
        Vec::new()
    }

    fn round(state: &State<Register>) -> u64 {
        state.term
    }

    fn election() -> Vec<Timer> {
        vec![Timer::Election]
    }
}
