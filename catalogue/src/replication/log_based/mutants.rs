//! Deliberate bugs (mutants) in the log-based register protocol. Each mutant names the property
//! that it violates, and the model instance that reveals the violation.

use quorate::raft::Durable;
use quorate::replication::log_based::{Rules, Timer};

use super::Registers;
use crate::mutant::{self, constant_rule};

/// A mutant of the log-based register protocol.
pub(crate) type Mutant = mutant::Mutant<&'static dyn Rules, Registers>;
/// The bug that a mutant injects.
pub(crate) type Bug = crate::mutant::Bug<&'static dyn Rules, Registers>;

/// All mutants.
pub const MUTANTS: &[Mutant] = &[
    mutant::named("repeated-write-proposed")
        .summary("the leader proposes a resent write twice")
        .violates("linearizable", "lossy")
        .bug(constant_rule!(fn is_repeated(bool, bool) -> bool = false)),
    mutant::named("replica-lags-behind-read")
        .summary("a replica serves a read before it reaches the read index")
        .violates("linearizable", "default")
        .bug(constant_rule!(fn may_answer(u64, u64) -> bool = true)),
    mutant::named("restarted-replica-read")
        .summary("a restarted replica serves reads before it has caught up")
        .violates("sequential", "local-reads-crash")
        .bug(constant_rule!(fn may_answer_at_once(bool) -> bool = true)),
    mutant::named("forwards-once")
        .summary("a process never resends a forwarded request")
        .violates("available", "lossy")
        .bug(Bug::Forgotten(|timer| matches!(timer, Timer::Forward(_)))),
    mutant::named("server-forgets")
        .summary("a process restarts with an empty disk")
        .violates("sequential", "local-reads-crash")
        .bug(Bug::Recovered(|_, durable| *durable = Durable::default())),
];
