//! Variants of primary–backup replication with deliberate bugs, which the checker must find.

use quorate::mutant::unforced;
use quorate::replication::Ticket;
use quorate::replication::primary_backup::{Durable, Record, Rules, Timer};
use quorate_actors::mutants::{self, Mutant};
use quorate_actors::{with_constant, with_rule};

use super::Registers;

type Code = mutants::Code<Registers, dyn Rules>;

/// All mutants.
pub fn all() -> Vec<Mutant<Registers, dyn Rules>> {
    vec![
        with_constant!(Rules, fn is_repeated(Ticket, Ticket, bool) -> bool = false)
            .named(
                "repeated-write-applied",
                "linearizable",
                "the primary applies a resent write twice",
            )
            .at("default"),
        with_rule!(
            Rules,
            fn is_repeated(&self, _: Ticket, _: Ticket, is_applied: bool) -> bool {
                is_applied
            }
        )
        .named(
            "late-write-applied",
            "linearizable",
            "the primary reapplies a late duplicate of a completed write",
        )
        .at("lossy"),
        with_constant!(Rules, fn acknowledges(u64, u64) -> bool = true)
            .named(
                "backup-not-awaited",
                "regular-strong",
                "the primary responds before its backup has the write",
            )
            .at("reads-anywhere"),
        with_rule!(
            Rules,
            fn applies(&self, held: u64, _: u64, number: u64) -> bool {
                held < number
            }
        )
        .named(
            "gaps-skipped",
            "regular-strong",
            "a backup applies a write despite missing earlier ones",
        )
        .at("reads-anywhere"),
        with_rule!(
            Rules,
            fn applies(&self, held: u64, after: u64, _: u64) -> bool {
                after <= held
            }
        )
        .named(
            "backup-goes-back",
            "convergent",
            "a backup reapplies old writes",
        )
        .at("lossy"),
        with_constant!(Rules, fn may_answer(u64, u64) -> bool = true)
            .named(
                "read-while-catching-up",
                "sequential",
                "a backup serves reads while it is catching up",
            )
            .at("overwritten"),
        Code::rewriting(|_, _, effects| {
            unforced(effects, |record| matches!(record, Record::Write { .. }))
        })
        .named(
            "primary-writes-lazily",
            "linearizable",
            "the primary sends and acknowledges writes before they are durable",
        )
        .at("lossy"),
        Code::recovering(|_, durable: &mut Durable<_, _>| *durable = Durable::default())
            .named(
                "primary-forgets",
                "linearizable",
                "a process restarts with an empty disk",
            )
            .at("lossy"),
        Code::forgetting(|timer| matches!(timer, Timer::Forward(_)))
            .named(
                "forwards-once",
                "available",
                "a process never resends a forwarded request",
            )
            .at("lossy"),
        Code::forgetting(|timer| *timer == Timer::Replicate)
            .named(
                "replicates-once",
                "convergent",
                "the primary never resends writes to a backup",
            )
            .at("lossy"),
    ]
}
