//! Variants of primary–backup replication with deliberate bugs, which the checker must find.

use quorate::replication::Ticket;
use quorate::replication::primary_backup::{Durable, Record, Rules, Timer};

use super::Registers;
use crate::mutant::{self, rule, unforced};
use crate::reduction::SPENT;

/// A mutant of primary–backup replication.
pub type Mutant = mutant::Mutant<&'static dyn Rules, Registers>;
/// The bug that a mutant injects.
pub type Bug = mutant::Bug<&'static dyn Rules, Registers>;

/// All mutants.
pub const MUTANTS: &[Mutant] = &[
    mutant::named("repeated-write-applied")
        .summary("the primary applies a resent write twice")
        .violates("linearizable", "default")
        .bug(rule!(
            fn is_repeated(&self, _: Ticket, _: Ticket, _: bool) -> bool {
                false
            }
        )),
    mutant::named("late-write-applied")
        .summary("the primary reapplies a late duplicate of a completed write")
        .violates(SPENT, "lossy")
        .bug(rule!(
            fn is_repeated(&self, _: Ticket, _: Ticket, is_applied: bool) -> bool {
                is_applied
            }
        )),
    mutant::named("backup-not-awaited")
        .summary("the primary responds before its backup has the write")
        .violates("regular-strong", "reads-anywhere")
        .bug(rule!(
            fn acknowledges(&self, _: u64, _: u64) -> bool {
                true
            }
        )),
    mutant::named("gaps-skipped")
        .summary("a backup applies a write despite missing earlier ones")
        .violates("regular-strong", "reads-anywhere")
        .bug(rule!(
            fn applies(&self, held: u64, _: u64, number: u64) -> bool {
                held < number
            }
        )),
    mutant::named("backup-goes-back")
        .summary("a backup reapplies old writes")
        .violates("convergent", "lossy")
        .bug(rule!(
            fn applies(&self, held: u64, after: u64, _: u64) -> bool {
                after <= held
            }
        )),
    mutant::named("read-while-catching-up")
        .summary("a backup serves reads while it is catching up")
        .violates("sequential", "catching-up")
        .bug(rule!(
            fn may_answer(&self, _: u64, _: u64) -> bool {
                true
            }
        )),
    mutant::named("primary-writes-lazily")
        .summary("the primary sends and acknowledges writes before they are durable")
        .violates("linearizable", "buffered")
        .bug(Bug::Effects(|_, _, effects| {
            unforced(effects, |record| matches!(record, Record::Write { .. }))
        })),
    mutant::named("primary-forgets")
        .summary("a process restarts with an empty disk")
        .violates("linearizable", "crash")
        .bug(Bug::Recovered(|_, durable: &mut Durable<_, _>| {
            *durable = Durable::default()
        })),
    mutant::named("forwards-once")
        .summary("a process never resends a forwarded request")
        .violates("available", "lossy")
        .bug(Bug::Forgotten(|timer| matches!(timer, Timer::Forward(_)))),
    mutant::named("replicates-once")
        .summary("the primary never resends writes to a backup")
        .violates("convergent", "lossy")
        .bug(Bug::Forgotten(|timer| *timer == Timer::Replicate)),
];
