//! State-based CRDT mutants. Each names the property that it violates, and the instance to check.

use quorate::mutant::unforced;
use quorate::replication::state_based::{ObservedRemoveSet, Rules, Timer};
use quorate::replication::{Durable, Tag};
use quorate_actors::mutants::{self, Mutant};
use quorate_actors::{with_constant, with_rule};

use super::Crdts;

/// The protocol that replicates observed-remove sets. A wrong rule works in any CRDT, but the
/// other bugs are defined only for this protocol.
pub(crate) type AnySets = Crdts<ObservedRemoveSet<char>>;

type Code = mutants::Code<AnySets, dyn Rules>;

/// All mutants.
pub fn all() -> Vec<Mutant<AnySets, dyn Rules>> {
    vec![
        with_constant!(Rules, fn is_current(u64, u64) -> bool = true)
            .named(
                "old-version-counted",
                "convergent",
                "a stale acknowledgement counts for the current version",
            )
            .at("default"),
        with_rule!(
            Rules,
            fn sum(&self, _: i128, other: i128) -> i128 {
                other
            }
        )
        .named(
            "sum-overwritten",
            "pram",
            "a merge overwrites a counter's sums instead of taking the maximum",
        )
        .at("one-counter"),
        with_rule!(
            Rules,
            fn is_later(&self, offered: Tag, held: Tag) -> bool {
                offered.number > held.number
            }
        )
        .named(
            "tags-without-writer",
            "convergent",
            "tags omit the writer, so each replica keeps its own value in a tie",
        )
        .at("register"),
        with_constant!(Rules, fn keeps(bool) -> bool = true)
            .named(
                "removal-forgotten",
                "convergent",
                "a merge restores removed elements",
            )
            .at("three-processes"),
        with_constant!(Rules, fn keeps(bool) -> bool = false)
            .named(
                "concurrent-addition-lost",
                "sequential",
                "a merge drops a concurrent add as if it had been removed",
            )
            .at("concurrent-removal"),
        Code::rewriting(|_, _, effects| unforced(effects, |_| true))
            .named(
                "writes-lazily",
                "sequential",
                "a process responds and sends its state before it is durable",
            )
            .at("one-element"),
        Code::recovering(|_, durable: &mut Durable<_, _>| durable.0.clear())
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
                "a process never resends its state",
            )
            .at("default"),
    ]
}
