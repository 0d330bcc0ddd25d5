//! Bugs of registers that are written once, each with the promise that it must break and the instance that shows it. Those of Paxos
//! beneath them are in [`crate::paxos::mutants`].

use quorate::paxos::Rules;
use quorate::registers::{Durable, Timer};

use super::Registers;
use crate::mutant;
use crate::paxos::mutants::OneIsEnough;

/// Wrong registers.
pub type Mutant = mutant::Mutant<&'static dyn Rules, Registers>;
/// Where the bug is.
pub type Bug = mutant::Bug<&'static dyn Rules, Registers>;

/// All mutants.
pub const MUTANTS: &[Mutant] = &[
    Mutant {
        name: "each-node-alone",
        summary: "a single acceptor counts as a quorum",
        breaks: "linearizable",
        instance: "default",
        bug: Bug::Rule("is_quorum", &OneIsEnough),
    },
    Mutant {
        name: "node-forgets",
        summary: "a node restarts with an empty disk",
        breaks: "linearizable",
        instance: "crash",
        bug: Bug::Recovered(|_, durable| *durable = Durable::default()),
    },
    Mutant {
        name: "reads-once",
        summary: "a read never completes a partial write, but waits for other nodes",
        breaks: "available",
        instance: "lossy",
        bug: Bug::Forgotten(|timer| matches!(timer, Timer::Read(_))),
    },
];
