//! Operation-based CRDTs with deliberate bugs. Each mutant names the property that it must violate,
//! and the instance (set of model parameters) that exposes the bug.

use quorate::mutant::unforced;
use quorate::replication::VectorClock;
use quorate::replication::operation_based::{Durable, ObservedRemoveSet, Record, Rules, Timer};
use quorate_actors::mutants::{self, Mutant};
use quorate_actors::with_constant;

use super::Crdts;

/// The protocol that replicates observed-remove sets (OR-sets).
///
/// A mutant that overrides a `Rules` method works with the other CRDTs too. All other mutants work
/// only with OR-sets.
pub(crate) type AnySets = Crdts<ObservedRemoveSet<char>>;

type Code = mutants::Code<AnySets, dyn Rules>;

/// All mutants.
pub fn all() -> Vec<Mutant<AnySets, dyn Rules>> {
    vec![
        with_constant!(Rules, fn is_delivered(u64, u64) -> bool = false)
            .named(
                "delivered-twice",
                "convergent",
                "a process applies a duplicate update twice",
            )
            .at("default"),
        with_constant!(Rules, fn is_ready(&VectorClock, &VectorClock) -> bool = true)
            .named(
                "delivered-before-its-causes",
                "causal",
                "a process applies an update before its causal dependencies",
            )
            .at("memory"),
        with_constant!(Rules, fn is_ready(&VectorClock, &VectorClock) -> bool = true)
            .named(
                "set-without-causal-delivery",
                "convergent",
                "set updates are applied out of order, and earlier ones are skipped",
            )
            .at("default"),
        with_constant!(Rules, fn number(&VectorClock) -> u64 = 1)
            .named(
                "equal-tags",
                "convergent",
                "two adds share a tag, so removing one removes both",
            )
            .at("default"),
        Code::rewriting(|_, _, effects| {
            unforced(effects, |record| matches!(record, Record::Written { .. }))
        })
        .named(
            "writes-lazily",
            "sequential",
            "a process responds and sends an update before it is durable",
        )
        .at("one-element"),
        Code::recovering(|_, durable: &mut Durable<_, _>| *durable = Durable::default())
            .named(
                "replica-forgets",
                "sequential",
                "a process restarts with an empty disk",
            )
            .at("one-element"),
        Code::forgetting(|Timer::Resend| true)
            .named(
                "sends-once",
                "convergent",
                "a process never resends an update",
            )
            .at("one-element"),
    ]
}
