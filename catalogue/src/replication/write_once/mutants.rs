//! Mutants of write-once registers. Each mutant names a property that it must violate, and the
//! model instance to check. Mutants of the underlying Paxos are in [`crate::paxos::mutants`].

use quorate::paxos::{Phase, Quorums, Rules};
use quorate::protocol::ProcessSet;
use quorate::registers::{Durable, Timer};

use super::Registers;
use crate::mutant::{self, rule};

/// A deliberately broken variant of the write-once register protocol.
pub type Mutant = mutant::Mutant<&'static dyn Rules, Registers>;
/// The bug that a mutant injects.
pub type Bug = crate::mutant::Bug<&'static dyn Rules, Registers>;

/// All mutants.
pub const MUTANTS: &[Mutant] = &[
    mutant::named("each-node-alone")
        .summary("a single acceptor counts as a quorum")
        .violates("linearizable", "default")
        .bug(rule!(
            fn is_quorum(&self, _: &Quorums, _: Phase, acceptors: ProcessSet) -> bool {
                !acceptors.is_empty()
            }
        )),
    mutant::named("node-forgets")
        .summary("a node restarts with an empty disk")
        .violates("linearizable", "crash")
        .bug(Bug::Recovered(|_, durable| *durable = Durable::default())),
    mutant::named("reads-once")
        .summary("a read never completes a partial write, but waits for other nodes")
        .violates("available", "default")
        .bug(Bug::Forgotten(|timer| matches!(timer, Timer::Read(_)))),
];
