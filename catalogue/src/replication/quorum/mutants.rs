//! Mutants of quorum registers. Each names a property and a model instance that expose its bug.

use quorate::mutant::unforced;
use quorate::protocol::{ProcessId, ProcessSet};
use quorate::replication::Ticket;
use quorate::replication::quorum::{Durable, Rules, Tag, Timer};

use super::Registers;
use crate::mutant::{self, constant_rule, rule};

/// A mutant of the quorum registers.
pub(crate) type Mutant = mutant::Mutant<&'static dyn Rules, Registers>;
/// The bug that a mutant injects.
pub(crate) type Bug = crate::mutant::Bug<&'static dyn Rules, Registers>;

/// All mutants.
pub const MUTANTS: &[Mutant] = &[
    mutant::named("number-reused")
        .summary("a write does not increment the highest tag number")
        .violates("linearizable", "default")
        .bug(rule!(
            fn number(&self, latest: u64) -> u64 {
                latest.max(1)
            }
        )),
    mutant::named("tags-without-writer")
        .summary("tags omit the writer, so the last version to arrive wins a tie")
        .violates("linearizable", "default")
        .bug(rule!(
            fn is_later(&self, offered: Tag, held: Option<Tag>) -> bool {
                held.is_none_or(|held| offered.number >= held.number)
            }
        )),
    mutant::named("tags-without-ticket")
        .summary("two writes of one coordinator may get equal tags")
        .violates("linearizable", "two-clients")
        .bug(rule!(
            fn is_later(&self, offered: Tag, held: Option<Tag>) -> bool {
                held.is_none_or(|held| {
                    (offered.number, offered.writer) > (held.number, held.writer)
                })
            }
        )),
    mutant::named("answer-counted-twice")
        .summary("a coordinator counts one response twice")
        .violates("linearizable", "default")
        .bug(rule!(
            fn is_quorum(&self, answered: ProcessSet, size: u16) -> bool {
                answered.len() + 1 >= usize::from(size)
            }
        )),
    mutant::named("no-write-back")
        .summary("a read returns a value without writing it back")
        .violates("linearizable", "default")
        .bug(constant_rule!(fn writes_back(ProcessSet, u16) -> bool = false)),
    mutant::named("stores-lazily")
        .summary("a replica acknowledges a version before it is durable")
        .violates("linearizable", "lossy")
        .bug(Bug::Effects(|_, _, effects| unforced(effects, |_| true))),
    mutant::named("replica-forgets")
        .summary("a replica restarts with an empty disk")
        .violates("linearizable", "crash")
        .bug(Bug::Recovered(|_, durable: &mut Durable<_, _>| {
            durable.0.clear()
        })),
    mutant::named("asks-once")
        .summary("a coordinator never resends a message")
        .violates("available", "lossy")
        .bug(Bug::Forgotten(|timer| matches!(timer, Timer::Resend(_)))),
    mutant::named("never-hands-off")
        .summary("a coordinator never performs hinted handoff")
        .violates("convergent", "handed-off")
        .bug(Bug::Forgotten(|timer| *timer == Timer::HandOff)),
    mutant::named("hands-off-once")
        .summary("a restarted coordinator does not resume hinted handoff")
        .violates("convergent", "handed-off")
        .bug(constant_rule!(fn hands_off_again(ProcessId, Tag) -> bool = false)),
    mutant::named("late-acknowledgement-clears-hint")
        .summary("an acknowledgement of an older version clears a newer hint")
        .violates("convergent", "handed-off")
        .bug(constant_rule!(fn clears_hint(Ticket, Ticket) -> bool = true)),
];
