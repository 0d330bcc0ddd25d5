//! Variants of primary–backup replication with deliberate bugs, which the checker must find.

use quorate::replication::Ticket;
use quorate::replication::primary_backup::{Durable, Record, Rules, Timer};

use super::Registers;
use crate::mutant::{self, unforced, wrong_rule};
use crate::reduction::SPENT;

/// A mutant of primary–backup replication.
pub type Mutant = mutant::Mutant<&'static dyn Rules, Registers>;
/// The bug that a mutant injects.
pub type Bug = mutant::Bug<&'static dyn Rules, Registers>;

wrong_rule!(
    AppliesRepeated,
    fn is_repeated(&self, _: Ticket, _: Ticket, _: bool) -> bool {
        false
    }
);
wrong_rule!(
    AppliesLate,
    fn is_repeated(&self, _: Ticket, _: Ticket, is_applied: bool) -> bool {
        is_applied
    }
);
wrong_rule!(
    AcknowledgesAtOnce,
    fn acknowledges(&self, _: u64, _: u64) -> bool {
        true
    }
);
wrong_rule!(
    SkipsWrites,
    fn applies(&self, held: u64, _: u64, number: u64) -> bool {
        held < number
    }
);
wrong_rule!(
    GoesBack,
    fn applies(&self, held: u64, after: u64, _: u64) -> bool {
        after <= held
    }
);
wrong_rule!(
    ReadsBetween,
    fn may_answer(&self, _: u64, _: u64) -> bool {
        true
    }
);

/// All mutants.
pub const MUTANTS: &[Mutant] = &[
    mutant::named("repeated-write-applied")
        .summary("the primary applies a resent write twice")
        .violates("linearizable", "default")
        .bug(AppliesRepeated::BUG),
    mutant::named("late-write-applied")
        .summary("the primary reapplies a late duplicate of a completed write")
        .violates(SPENT, "lossy")
        .bug(AppliesLate::BUG),
    mutant::named("backup-not-awaited")
        .summary("the primary responds before its backup has the write")
        .violates("regular-strong", "reads-anywhere")
        .bug(AcknowledgesAtOnce::BUG),
    mutant::named("gaps-skipped")
        .summary("a backup applies a write despite missing earlier ones")
        .violates("regular-strong", "reads-anywhere")
        .bug(SkipsWrites::BUG),
    mutant::named("backup-goes-back")
        .summary("a backup reapplies old writes")
        .violates("convergent", "lossy")
        .bug(GoesBack::BUG),
    mutant::named("read-while-catching-up")
        .summary("a backup serves reads while it is catching up")
        .violates("sequential", "catching-up")
        .bug(ReadsBetween::BUG),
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
