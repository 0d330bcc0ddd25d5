//! Mutants of quorum registers. Each names a property and a model instance that expose its bug.

use quorate::mutant::unforced;
use quorate::protocol::{ProcessId, ProcessSet};
use quorate::replication::Ticket;
use quorate::replication::quorum::{Durable, Rules, Tag, Timer};
use quorate_actors::mutants::{self, Mutant};
use quorate_actors::{with_constant, with_rule};

use super::Registers;

type Code = mutants::Code<Registers, dyn Rules>;

/// All mutants.
pub fn all() -> Vec<Mutant<Registers, dyn Rules>> {
    vec![
        with_rule!(
            Rules,
            fn number(&self, latest: u64) -> u64 {
                latest.max(1)
            }
        )
        .named(
            "number-reused",
            "linearizable",
            "a write does not increment the highest tag number",
        )
        .at("default"),
        with_rule!(
            Rules,
            fn is_later(&self, offered: Tag, held: Option<Tag>) -> bool {
                held.is_none_or(|held| offered.number >= held.number)
            }
        )
        .named(
            "tags-without-writer",
            "linearizable",
            "tags omit the writer, so the last version to arrive wins a tie",
        )
        .at("default"),
        with_rule!(
            Rules,
            fn is_later(&self, offered: Tag, held: Option<Tag>) -> bool {
                held.is_none_or(|held| {
                    (offered.number, offered.writer) > (held.number, held.writer)
                })
            }
        )
        .named(
            "tags-without-ticket",
            "linearizable",
            "two writes of one coordinator may get equal tags",
        )
        .at("two-clients"),
        with_rule!(
            Rules,
            fn is_quorum(&self, answered: ProcessSet, size: u16) -> bool {
                answered.len() + 1 >= usize::from(size)
            }
        )
        .named(
            "answer-counted-twice",
            "linearizable",
            "a coordinator counts one response twice",
        )
        .at("default"),
        with_constant!(Rules, fn writes_back(ProcessSet, u16) -> bool = false)
            .named(
                "no-write-back",
                "linearizable",
                "a read returns a value without writing it back",
            )
            .at("default"),
        Code::rewriting(|_, _, effects| unforced(effects, |_| true))
            .named(
                "stores-lazily",
                "linearizable",
                "a replica acknowledges a version before it is durable",
            )
            .at("lossy"),
        Code::recovering(|_, durable: &mut Durable<_, _>| durable.0.clear())
            .named(
                "replica-forgets",
                "linearizable",
                "a replica restarts with an empty disk",
            )
            .at("crash"),
        Code::forgetting(|timer| matches!(timer, Timer::Resend(_)))
            .named(
                "asks-once",
                "available",
                "a coordinator never resends a message",
            )
            .at("lossy"),
        Code::forgetting(|timer| *timer == Timer::HandOff)
            .named(
                "never-hands-off",
                "convergent",
                "a coordinator never performs hinted handoff",
            )
            .at("handed-off"),
        with_constant!(Rules, fn hands_off_again(ProcessId, Tag) -> bool = false)
            .named(
                "hands-off-once",
                "convergent",
                "a restarted coordinator does not resume hinted handoff",
            )
            .at("handed-off"),
        with_constant!(Rules, fn clears_hint(Ticket, Ticket) -> bool = true)
            .named(
                "late-acknowledgement-clears-hint",
                "convergent",
                "an acknowledgement of an older version clears a newer hint",
            )
            .at("handed-off"),
    ]
}
