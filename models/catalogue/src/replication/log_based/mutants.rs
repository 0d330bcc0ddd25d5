//! Deliberate bugs (mutants) in the log-based register protocol. Each mutant names the property
//! that it violates, and the model instance that reveals the violation.

use quorate::raft::Durable;
use quorate::replication::log_based::{Rules, Timer};
use quorate_actors::mutants::{self, Mutant};
use quorate_actors::with_constant;

use super::Registers;

type Code = mutants::Code<Registers, dyn Rules>;

/// All mutants.
pub fn all() -> Vec<Mutant<Registers, dyn Rules>> {
    vec![
        with_constant!(Rules, fn is_repeated(bool, bool) -> bool = false)
            .named(
                "repeated-write-proposed",
                "linearizable",
                "the leader proposes a resent write twice",
            )
            .at("lossy"),
        with_constant!(Rules, fn may_answer(u64, u64) -> bool = true)
            .named(
                "replica-lags-behind-read",
                "linearizable",
                "a replica serves a read before it reaches the read index",
            )
            .at("default"),
        with_constant!(Rules, fn may_answer_at_once(bool) -> bool = true)
            .named(
                "restarted-replica-read",
                "sequential",
                "a restarted replica serves reads before it has caught up",
            )
            .at("local-reads-crash"),
        Code::forgetting(|timer| matches!(timer, Timer::Forward(_)))
            .named(
                "forwards-once",
                "available",
                "a process never resends a forwarded request",
            )
            .at("lossy"),
        Code::recovering(|_, durable| *durable = Durable::default())
            .named(
                "server-forgets",
                "sequential",
                "a process restarts with an empty disk",
            )
            .at("local-reads-crash"),
    ]
}
