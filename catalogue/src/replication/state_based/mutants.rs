//! State-based CRDT mutants. Each names the property that it violates, and the instance to check.

use quorate::mutant::unforced;
use quorate::replication::state_based::{ObservedRemoveSet, Rules, Timer};
use quorate::replication::{Durable, Tag};

use super::Crdts;
use crate::mutant::{self, constant_rule, rule};

/// The protocol that replicates observed-remove sets. A `Bug::Rule` can be injected into any CRDT,
/// but the other kinds of `Bug` are defined only for this protocol.
pub(crate) type AnySets = Crdts<ObservedRemoveSet<char>>;
/// A mutant of the state-based CRDTs.
pub(crate) type Mutant = mutant::Mutant<&'static dyn Rules, AnySets>;
/// The bug that a mutant injects.
pub(crate) type Bug = crate::mutant::Bug<&'static dyn Rules, AnySets>;

/// All mutants.
pub const MUTANTS: &[Mutant] = &[
    mutant::named("old-version-counted")
        .summary("a stale acknowledgement counts for the current version")
        .violates("convergent", "default")
        .bug(constant_rule!(fn is_current(u64, u64) -> bool = true)),
    mutant::named("sum-overwritten")
        .summary("a merge overwrites a counter's sums instead of taking the maximum")
        .violates("pram", "one-counter")
        .bug(rule!(
            fn sum(&self, _: i128, other: i128) -> i128 {
                other
            }
        )),
    mutant::named("tags-without-writer")
        .summary("tags omit the writer, so each replica keeps its own value in a tie")
        .violates("convergent", "register")
        .bug(rule!(
            fn is_later(&self, offered: Tag, held: Tag) -> bool {
                offered.number > held.number
            }
        )),
    mutant::named("removal-forgotten")
        .summary("a merge restores removed elements")
        .violates("convergent", "three-processes")
        .bug(constant_rule!(fn keeps(bool) -> bool = true)),
    mutant::named("concurrent-addition-lost")
        .summary("a merge drops a concurrent add as if it had been removed")
        .violates("sequential", "concurrent-removal")
        .bug(constant_rule!(fn keeps(bool) -> bool = false)),
    mutant::named("writes-lazily")
        .summary("a process responds and sends its state before it is durable")
        .violates("sequential", "one-element")
        .bug(Bug::Effects(|_, _, effects| unforced(effects, |_| true))),
    mutant::named("replica-forgets")
        .summary("a process restarts with an empty disk")
        .violates("sequential", "one-element")
        .bug(Bug::Recovered(|_, durable: &mut Durable<_, _>| {
            durable.0.clear()
        })),
    mutant::named("sends-once")
        .summary("a process never resends its state")
        .violates("convergent", "default")
        .bug(Bug::Forgotten(|Timer::Resend| true)),
];
