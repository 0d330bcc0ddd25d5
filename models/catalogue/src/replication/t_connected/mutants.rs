//! Mutants of t-connected registers. Each mutant names the guarantee that it must violate, and the
//! parameters that expose the violation.

use quorate::mutant::unforced;
use quorate::replication::t_connected::{Rules, Timer};
use quorate::replication::{Durable, VectorClock};
use quorate_actors::mutants::{self, Mutant};
use quorate_actors::{with_constant, with_rule};

use super::Registers;

type Code = mutants::Code<Registers, dyn Rules>;

/// All mutants.
pub fn all() -> Vec<Mutant<Registers, dyn Rules>> {
    vec![
        with_constant!(Rules, fn applies(u64, u64) -> bool = true)
            .named(
                "repeated-own-write-applied",
                "sequential",
                "the central node applies a resent write twice",
            )
            .at("one-register"),
        with_constant!(Rules, fn applies(u64, u64) -> bool = false)
            .named(
                "writes-ignored",
                "linearizable",
                "the central node takes every write for a duplicate",
            )
            .at("timely"),
        with_rule!(
            Rules,
            fn is_newer(&self, held: &VectorClock, version: &VectorClock) -> bool {
                held != version
            }
        )
        .named(
            "copy-goes-back",
            "sequential",
            "a process replaces its copy with an older version",
        )
        .at("one-register"),
        with_constant!(Rules, fn is_included(u64, u64) -> bool = true)
            .named(
                "own-write-forgotten",
                "sequential",
                "a process drops its own write on receiving a version without it",
            )
            .at("one-register"),
        Code::rewriting(|_, _, effects| unforced(effects, |_| true))
            .named(
                "registers-written-lazily",
                "sequential",
                "processes send and acknowledge writes before they are durable",
            )
            .at("one-register"),
        Code::recovering(|_, durable: &mut Durable<_, _>| *durable = Durable::default())
            .named(
                "registers-forgotten",
                "sequential",
                "a process restarts with an empty disk",
            )
            .at("one-register"),
        Code::forgetting(|timer| matches!(timer, Timer::Request(_)))
            .named(
                "waits-for-centre",
                "available",
                "a process waits forever for the central node",
            )
            .at("cut"),
        Code::forgetting(|timer| *timer == Timer::Resend)
            .named("sends-once", "convergent", "lost messages are never resent")
            .at("one-register"),
    ]
}
