//! Mutants of t-connected registers. Each mutant names the guarantee that it must violate, and the
//! parameters that expose the violation.

use quorate::mutant::unforced;
use quorate::replication::t_connected::{Rules, Timer};
use quorate::replication::{Durable, VectorClock};

use super::Registers;
use crate::mutant::{self, constant_rule, rule};

/// A mutant of the t-connected registers.
pub(crate) type Mutant = mutant::Mutant<&'static dyn Rules, Registers>;
/// The bug that a mutant injects.
pub(crate) type Bug = crate::mutant::Bug<&'static dyn Rules, Registers>;

/// All mutants.
pub const MUTANTS: &[Mutant] = &[
    mutant::named("repeated-own-write-applied")
        .summary("the central node applies a resent write twice")
        .violates("sequential", "one-register")
        .bug(constant_rule!(fn applies(u64, u64) -> bool = true)),
    mutant::named("writes-ignored")
        .summary("the central node takes every write for a duplicate")
        .violates("linearizable", "timely")
        .bug(constant_rule!(fn applies(u64, u64) -> bool = false)),
    mutant::named("copy-goes-back")
        .summary("a process replaces its copy with an older version")
        .violates("sequential", "one-register")
        .bug(rule!(
            fn is_newer(&self, held: &VectorClock, version: &VectorClock) -> bool {
                held != version
            }
        )),
    mutant::named("own-write-forgotten")
        .summary("a process drops its own write on receiving a version without it")
        .violates("sequential", "one-register")
        .bug(constant_rule!(fn is_included(u64, u64) -> bool = true)),
    mutant::named("registers-written-lazily")
        .summary("processes send and acknowledge writes before they are durable")
        .violates("sequential", "one-register")
        .bug(Bug::Effects(|_, _, effects| unforced(effects, |_| true))),
    mutant::named("registers-forgotten")
        .summary("a process restarts with an empty disk")
        .violates("sequential", "one-register")
        .bug(Bug::Recovered(|_, durable: &mut Durable<_, _>| {
            *durable = Durable::default()
        })),
    mutant::named("waits-for-centre")
        .summary("a process waits forever for the central node")
        .violates("available", "cut")
        .bug(Bug::Forgotten(|timer| matches!(timer, Timer::Request(_)))),
    mutant::named("sends-once")
        .summary("lost messages are never resent")
        .violates("convergent", "one-register")
        .bug(Bug::Forgotten(|timer| *timer == Timer::Resend)),
];
