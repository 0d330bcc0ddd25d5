//! The mutants of Raft that a `System` checks. The actor models define their bugs.

use std::sync::LazyLock;

use quorate::raft::{Published, Raft, Register, Rules};
use quorate_actors::assertions::leaders::KEEPS_LEADER;
use quorate_actors::raft::assertions::names;
use quorate_checker::quotient::SAME_STEPS;
use quorate_system::mutant::Mutated;
use quorate_system::reduction::SPENT;

use super::parameters::Parameters;
use super::{bounded_liveness, liveness, local_rules, properties, protocol, steadiness, transfers};
use crate::logs::goals::{SERVES, SETTLES};
use crate::mutant;

/// The protocol type that all mutants share. A mutant either overrides a method of `Rules`, or uses
/// the `Mutated` wrapper to tamper with the protocol's effects, recovery or timers.
pub type MutatedRaft = Mutated<Raft<Register, &'static dyn Rules>>;

/// The correct protocol. It has the same type as its mutants, so generic code is compiled once.
pub fn unmutated(parameters: &Parameters) -> MutatedRaft {
    Mutated::of(protocol(parameters, &Published as &dyn Rules))
}

/// A mutant of Raft.
pub type Mutant = mutant::Mutant<&'static dyn Rules, Raft<Register, &'static dyn Rules>>;
/// The bug that a mutant injects.
pub type Bug = crate::mutant::Bug<&'static dyn Rules, Raft<Register, &'static dyn Rules>>;

impl Mutant {
    /// Builds the protocol with this mutant's bug.
    pub fn protocol(&self, parameters: &Parameters) -> MutatedRaft {
        self.bug
            .put_into(|wrong| protocol(parameters, wrong.unwrap_or(&Published)))
    }
}

/// Each mutant, with the property that it violates here, and the instance that shows that.
#[rustfmt::skip]
const ROWS: &[(&str, &str, &str)] = &[
    ("never-adopts-term", properties::LEADS, "election"),
    ("adopts-any-term", properties::TERMS_GROW, "election"),
    ("ignores-voted-for", properties::ELECTION_SAFETY, "election"),
    ("counts-old-votes", SPENT, "overlap-two"),
    ("counts-refusals", SPENT, "overlap-two"),
    ("counts-earlier-answers", SPENT, "crash"),
    ("half-is-a-quorum", properties::ELECTION_SAFETY, "election-two"),
    ("counts-peers-only", properties::ELECTION_SAFETY, "election-four"),
    ("restart-loses-vote", properties::ELECTION_SAFETY, "election-crash"),
    ("restart-loses-term", properties::ELECTION_SAFETY, "election-crash"),
    ("vote-not-forced", properties::ELECTION_SAFETY, "election-crash"),
    ("restart-loses-log", properties::LEADER_COMPLETENESS, "crash"),
    ("restart-loses-last-entry", properties::LEADER_COMPLETENESS, "crash"),
    ("entries-not-forced", properties::ANSWERS_ARE_DURABLE, "overlap"),
    ("counts-unsynced-entries", properties::STATE_MACHINE_SAFETY, "overlap-crash"),
    ("commits-two-copies", properties::LEADER_COMPLETENESS, "five"),
    ("any-log-will-do", properties::LEADER_COMPLETENESS, "replication"),
    ("elects-the-longest-log", properties::LEADER_COMPLETENESS, "figure-8"),
    ("length-before-term", properties::LEADER_COMPLETENESS, "commands"),
    ("replaces-all", properties::LEADER_COMPLETENESS, "replication"),
    ("never-replaces", properties::LEADER_COMPLETENESS, "figure-8"),
    ("checks-no-term", properties::LOG_MATCHING, "commands"),
    ("heartbeat-commits-too-much", properties::STATE_MACHINE_SAFETY, "heartbeats"),
    ("nacks-are-acks", properties::LEADER_COMPLETENESS, "heartbeats"),
    ("commits-alone", properties::LEADER_COMPLETENESS, "replication"),
    ("figure-8", properties::LEADER_COMPLETENESS, "figure-8"),
    ("conflict-stays-behind-snapshot", properties::LOG_TERMS_GROW, "snapshot"),
    ("installs-old-snapshots", properties::COMMITS_GROW, "snapshot-late"),
    ("sends-no-sessions", properties::REPLICAS_AGREE, "snapshot-sessions"),
    ("counts-earlier-rounds", properties::CONFIRMED_IN_TERM, "leads-again"),
    ("confirms-earlier-rounds", properties::ROUNDS_BEGUN, "reads-late"),
    ("reads-without-quorum", properties::LINEARIZABLE, "reads"),
    ("reads-before-own-entry", properties::LINEARIZABLE, "reads"),
    ("marks-all", properties::STATE_MACHINE_SAFETY, "crash-marked"),
    ("lets-strangers-in", properties::NOT_FORGED, "stranger"),
    ("applies-again", properties::APPLIED_ONCE, "sessions"),
    ("does-not-count-itself", liveness::ELECTED, "elected-without-one"),
    ("keeps-its-vote", liveness::ELECTED, "elected-without-one"),
    ("wants-a-longer-log", liveness::ELECTED, "elected"),
    ("votes-in-odd-terms", SAME_STEPS, "endless-elections"),
    ("counts-pre-votes", properties::ELECTION_SAFETY, "pre-vote"),
    ("pre-candidates-refuse", liveness::ELECTED, "elected-pre-vote"),
    ("no-timer-reset", names::RESTARTS_TIMER, "steady"),
    ("hears-candidates", steadiness::STAYS, "returns"),
    ("never-steps-down", steadiness::LED_DESPITE_CUT, "one-way"),
    ("hands-over-early", transfers::SUCCEEDS, "transfer"),
    ("hands-over-once", transfers::SUCCEEDS, "transfer"),
    ("no-vote-in-transfer", transfers::SUCCEEDS, "transfer"),
    ("never-aborts-transfers", transfers::ENDS, "transfer-crash"),
    ("never-refuses", bounded_liveness::CATCHES_UP, "catches-up"),
    ("heartbeat-without-commit", SETTLES, "two-commands"),
    ("snapshot-covers-all", properties::REPLICAS_AGREE, "snapshot-first"),
    ("never-sends-snapshots", bounded_liveness::CATCHES_UP, "catches-up-by-snapshot"),
    ("resends-without-asking", names::ASKS, "snapshot"),
    ("jams-window", SERVES, "two-commands"),
    ("never-probes", SETTLES, "snapshot-restart"),
    ("pre-vote-term-not-forced", properties::ANSWERS_ARE_DURABLE, "mix-12"),
    ("transfer-skips-log-check", names::VOTES, "mix-78"),
    ("transfer-compares-length", transfers::SUCCEEDS, "mix-37"),
    ("marks-leaders-commit", names::MARKS_COMMITTED, "mix-9"),
    ("mixes-snapshot-chunks", local_rules::APPLIES_THE_LOG, "mix-31"),
    ("repeats-first-reply", properties::LINEARIZABLE, "mix-29"),
    ("forgets-responses", KEEPS_LEADER, "quorum-of-five"),
    ("never-defers", names::DEFERS, "ties"),
    ("gives-up-for-rival", names::RESUMES, "ties"),
];

/// All mutants.
pub static MUTANTS: LazyLock<Vec<Mutant>> =
    LazyLock::new(|| mutant::shared(&quorate_actors::mutants::raft_with_scenarios(), ROWS));
