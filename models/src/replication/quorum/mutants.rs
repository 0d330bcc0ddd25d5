//! Mutants of quorum registers. Each names a property and a model instance that expose its bug.

use quorate::protocol::{ProcessId, ProcessSet};
use quorate::replication::Ticket;
use quorate::replication::quorum::{Durable, Rules, Tag, Timer};

use super::Registers;
use crate::mutant::{self, unforced, wrong_rule};

/// A mutant of the quorum registers.
pub type Mutant = mutant::Mutant<&'static dyn Rules, Registers>;
/// The bug that a mutant injects.
pub type Bug = mutant::Bug<&'static dyn Rules, Registers>;

wrong_rule!(
    ReusesTheNumber,
    fn number(&self, latest: u64) -> u64 {
        latest.max(1)
    }
);
wrong_rule!(
    ComparesNumbersOnly,
    fn is_later(&self, offered: Tag, held: Option<Tag>) -> bool {
        held.is_none_or(|held| offered.number >= held.number)
    }
);
wrong_rule!(
    ComparesNoTickets,
    fn is_later(&self, offered: Tag, held: Option<Tag>) -> bool {
        held.is_none_or(|held| (offered.number, offered.writer) > (held.number, held.writer))
    }
);
wrong_rule!(
    CountsOneTwice,
    fn is_quorum(&self, answered: ProcessSet, size: u16) -> bool {
        answered.len() + 1 >= usize::from(size)
    }
);
wrong_rule!(
    ReadsOnly,
    fn writes_back(&self, _: ProcessSet, _: u16) -> bool {
        false
    }
);

wrong_rule!(
    HandsOffOnce,
    fn hands_off_again(&self, _: ProcessId, _: Tag) -> bool {
        false
    }
);
wrong_rule!(
    ClearsAnyHint,
    fn clears_hint(&self, _: Ticket, _: Ticket) -> bool {
        true
    }
);

/// All mutants.
pub const MUTANTS: &[Mutant] = &[
    Mutant {
        name: "number-reused",
        summary: "a write does not increment the highest tag number",
        breaks: "linearizable",
        instance: "default",
        bug: ReusesTheNumber::BUG,
    },
    Mutant {
        name: "tags-without-writer",
        summary: "tags omit the writer, so the last version to arrive wins a tie",
        breaks: "linearizable",
        instance: "default",
        bug: ComparesNumbersOnly::BUG,
    },
    Mutant {
        name: "tags-without-ticket",
        summary: "two writes of one coordinator may get equal tags",
        breaks: "linearizable",
        instance: "two-clients",
        bug: ComparesNoTickets::BUG,
    },
    Mutant {
        name: "answer-counted-twice",
        summary: "a coordinator counts one response twice",
        breaks: "linearizable",
        instance: "default",
        bug: CountsOneTwice::BUG,
    },
    Mutant {
        name: "no-write-back",
        summary: "a read returns a value without writing it back",
        breaks: "linearizable",
        instance: "default",
        bug: ReadsOnly::BUG,
    },
    Mutant {
        name: "stores-lazily",
        summary: "a replica acknowledges a version before it is durable",
        breaks: "linearizable",
        instance: "buffered",
        bug: Bug::Effects(|_, _, effects| unforced(effects, |_| true)),
    },
    Mutant {
        name: "replica-forgets",
        summary: "a replica restarts with an empty disk",
        breaks: "linearizable",
        instance: "crash",
        bug: Bug::Recovered(|_, durable: &mut Durable<_, _>| durable.0.clear()),
    },
    Mutant {
        name: "asks-once",
        summary: "a coordinator never resends a message",
        breaks: "available",
        instance: "lossy",
        bug: Bug::Forgotten(|timer| matches!(timer, Timer::Resend(_))),
    },
    Mutant {
        name: "never-hands-off",
        summary: "a coordinator never performs hinted handoff",
        breaks: "convergent",
        instance: "handed-off",
        bug: Bug::Forgotten(|timer| *timer == Timer::HandOff),
    },
    Mutant {
        name: "hands-off-once",
        summary: "a restarted coordinator does not resume hinted handoff",
        breaks: "convergent",
        instance: "handed-off-crash",
        bug: HandsOffOnce::BUG,
    },
    Mutant {
        name: "late-acknowledgement-clears-hint",
        summary: "an acknowledgement of an older version clears a newer hint",
        breaks: "convergent",
        instance: "mix-19",
        bug: ClearsAnyHint::BUG,
    },
];
