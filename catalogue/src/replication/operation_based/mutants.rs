//! Operation-based CRDTs with deliberate bugs. Each mutant names the property that it must violate,
//! and the instance (set of model parameters) that exposes the bug.

use quorate::replication::VectorClock;
use quorate::replication::operation_based::{Durable, ObservedRemoveSet, Record, Rules, Timer};

use super::Crdts;
use crate::mutant::{self, constant_rule, not_forced, wrong_rule};

/// The protocol that replicates observed-remove sets (OR-sets).
///
/// A mutant that overrides a `Rules` method works with the other CRDTs too. All other mutants work
/// only with OR-sets.
pub(crate) type AnySets = Crdts<ObservedRemoveSet<char>>;
/// A mutant of the operation-based CRDTs.
pub(crate) type Mutant = mutant::Mutant<&'static dyn Rules, AnySets>;
/// The bug that a mutant injects.
pub(crate) type Bug = crate::mutant::Bug<&'static dyn Rules, AnySets>;

wrong_rule!(
    DeliversAtOnce,
    fn is_ready(&self, _: &VectorClock, _: &VectorClock) -> bool {
        true
    }
);

/// All mutants.
pub const MUTANTS: &[Mutant] = &[
    mutant::named("delivered-twice")
        .summary("a process applies a duplicate update twice")
        .violates("convergent", "default")
        .bug(constant_rule!(fn is_delivered(u64, u64) -> bool = false)),
    mutant::named("delivered-before-its-causes")
        .summary("a process applies an update before its causal dependencies")
        .violates("causal", "memory")
        .bug(DeliversAtOnce::BUG),
    mutant::named("set-without-causal-delivery")
        .summary("set updates are applied out of order, and earlier ones are skipped")
        .violates("convergent", "default")
        .bug(DeliversAtOnce::BUG),
    mutant::named("equal-tags")
        .summary("two adds share a tag, so removing one removes both")
        .violates("convergent", "default")
        .bug(constant_rule!(fn number(&VectorClock) -> u64 = 1)),
    mutant::named("writes-lazily")
        .summary("a process responds and sends an update before it is durable")
        .violates("sequential", "one-element")
        .bug(not_forced!(Record::Written { .. })),
    mutant::named("replica-forgets")
        .summary("a process restarts with an empty disk")
        .violates("sequential", "one-element")
        .bug(Bug::Recovered(|_, durable: &mut Durable<_, _>| {
            *durable = Durable::default()
        })),
    mutant::named("sends-once")
        .summary("a process never resends an update")
        .violates("convergent", "one-element")
        .bug(Bug::Forgotten(|Timer::Resend| true)),
];
