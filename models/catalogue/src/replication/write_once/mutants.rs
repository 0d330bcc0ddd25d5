//! Mutants of write-once registers. Each mutant names a property that it must violate, and the
//! model instance to check. Mutants of the underlying Paxos are in [`quorate_actors::mutants`].

use quorate::paxos::{Phase, Quorums, Rules};
use quorate::protocol::ProcessSet;
use quorate::registers::{Durable, Timer};
use quorate_actors::mutants::{self, Mutant};
use quorate_actors::with_rule;

use super::Registers;

type Code = mutants::Code<Registers, dyn Rules>;

/// All mutants.
pub fn all() -> Vec<Mutant<Registers, dyn Rules>> {
    vec![
        with_rule!(
            Rules,
            fn is_quorum(&self, _: &Quorums, _: Phase, acceptors: ProcessSet) -> bool {
                !acceptors.is_empty()
            }
        )
        .named(
            "each-node-alone",
            "linearizable",
            "a single acceptor counts as a quorum",
        )
        .at("default"),
        Code::recovering(|_, durable| *durable = Durable::default())
            .named(
                "node-forgets",
                "linearizable",
                "a node restarts with an empty disk",
            )
            .at("crash"),
        Code::forgetting(|timer| matches!(timer, Timer::Read(_)))
            .named(
                "reads-once",
                "available",
                "a read never completes a partial write, but waits for other nodes",
            )
            .at("default"),
    ]
}
