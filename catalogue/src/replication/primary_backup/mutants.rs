//! Variants of primary–backup replication with deliberate bugs, which the checker must find.

use quorate::replication::Ticket;
use quorate::replication::primary_backup::{Durable, Record, Rules, Timer};

use super::Registers;
use crate::mutant::{self, constant_rule, not_forced, rule};

/// A mutant of primary–backup replication.
pub(crate) type Mutant = mutant::Mutant<&'static dyn Rules, Registers>;
/// The bug that a mutant injects.
pub(crate) type Bug = crate::mutant::Bug<&'static dyn Rules, Registers>;

/// All mutants.
pub const MUTANTS: &[Mutant] = &[
    mutant::named("repeated-write-applied")
        .summary("the primary applies a resent write twice")
        .violates("linearizable", "default")
        .bug(constant_rule!(fn is_repeated(Ticket, Ticket, bool) -> bool = false)),
    mutant::named("late-write-applied")
        .summary("the primary reapplies a late duplicate of a completed write")
        .violates("linearizable", "lossy")
        .bug(rule!(
            fn is_repeated(&self, _: Ticket, _: Ticket, is_applied: bool) -> bool {
                is_applied
            }
        )),
    mutant::named("backup-not-awaited")
        .summary("the primary responds before its backup has the write")
        .violates("regular-strong", "reads-anywhere")
        .bug(constant_rule!(fn acknowledges(u64, u64) -> bool = true)),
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
        .bug(constant_rule!(fn may_answer(u64, u64) -> bool = true)),
    mutant::named("primary-writes-lazily")
        .summary("the primary sends and acknowledges writes before they are durable")
        .violates("linearizable", "lossy")
        .bug(not_forced!(Record::Write { .. })),
    mutant::named("primary-forgets")
        .summary("a process restarts with an empty disk")
        .violates("linearizable", "lossy")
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
