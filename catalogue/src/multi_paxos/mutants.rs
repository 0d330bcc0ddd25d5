//! The mutants of the actor models, each with the property and the instance that show it here.

use std::sync::LazyLock;

use quorate::multi_paxos::{MultiPaxos, Rules};
use quorate::replicated_log::Register;
use quorate_actors::assertions::leaders::KEEPS_LEADER;
use quorate_actors::multi_paxos::assertions::{
    ASKS, DEFERS, FORCES, KEEPS_VOTES, NAMES, NEVER_WAITS, NO_LATE_TRANSFER, REPORTS,
    RESTARTS_TIMER, SPARES, WHOLE_LOG,
};
use quorate_actors::mutants::multi_paxos_with_scenarios;
use quorate_system::reduction::SPENT;

use super::properties::{
    AGREEMENT, APPLIED_ONCE, ENDS, FETCHES, GROWS, LATER_LEADERS, LINEARIZABLE, NOT_FORGED,
    REPLICAS_AGREE, STAYS, VALIDITY,
};
use crate::logs::goals::{SERVES, SETTLES};
use crate::mutant;
use crate::refinement::REFINES;

type Mutant = mutant::Mutant<&'static dyn Rules, MultiPaxos<Register, &'static dyn Rules>>;

pub(super) static MUTANTS: LazyLock<Vec<Mutant>> =
    LazyLock::new(|| mutant::shared(&multi_paxos_with_scenarios(), ROWS));

const ROWS: &[(&str, &str, &str)] = &[
    ("accepts-below-promise", AGREEMENT, "two-commands"),
    ("reads-before-recovery", LINEARIZABLE, "reads"),
    ("reads-without-quorum", LINEARIZABLE, "reads"),
    ("sends-unsynced-snapshots", FORCES, "snapshot-buffered"),
    ("installs-old-snapshots", GROWS, "two-snapshots"),
    ("mixes-snapshot-chunks", REPLICAS_AGREE, "two-snapshots"),
    ("applies-again", APPLIED_ONCE, "sessions"),
    ("never-aborts-transfers", ENDS, "transfer"),
    (
        "compacts-the-whole-log",
        KEEPS_VOTES,
        "snapshot-keeps-votes",
    ),
    ("shared-ballots", AGREEMENT, "two-commands"),
    ("promises-once", FETCHES, "snapshot"),
    ("needs-prepare", SETTLES, "two-commands"),
    ("accept-keeps-promise", REFINES, "refinement"),
    ("counts-earlier-promises", LATER_LEADERS, "second-ballot"),
    ("first-chunk-suffices", LATER_LEADERS, "chunks"),
    ("keeps-own-votes", LATER_LEADERS, "four-ballots"),
    ("ignores-own-ballots", LATER_LEADERS, "three-ballots"),
    ("keeps-the-old-ballot", REFINES, "refinement"),
    ("skips-phase-1", AGREEMENT, "two-commands"),
    ("acknowledges-any-ballot", AGREEMENT, "two-commands"),
    ("counts-earlier-responses", SPENT, "leads-again"),
    ("commits-old-votes", AGREEMENT, "two-commands"),
    ("grants-every-pre-vote", STAYS, "returns"),
    ("forgets-responses", KEEPS_LEADER, "quorum-of-five"),
    ("downloads-own-votes", SPARES, "snapshot-spans"),
    ("vouches-for-any-vote", REPORTS, "snapshot-spans-rivals"),
    (
        "snapshot-delays-heartbeats",
        NEVER_WAITS,
        "snapshot-buffered",
    ),
    ("never-steps-down", SETTLES, "unheard"),
    ("lets-strangers-in", NOT_FORGED, "stranger"),
    ("promise-omits-compacted", LATER_LEADERS, "snapshot"),
    ("merges-at-wrong-offset", LATER_LEADERS, "two-commands"),
    ("acknowledges-gaps", LATER_LEADERS, "two-commands"),
    ("sends-no-ops", VALIDITY, "two-commands"),
    ("promise-not-forced", LATER_LEADERS, "buffered"),
    ("votes-not-forced", LATER_LEADERS, "buffered"),
    ("counts-itself-at-once", LATER_LEADERS, "buffered"),
    ("rolls-back-its-disk", AGREEMENT, "two-commands"),
    ("snapshot-forgets-promise", GROWS, "snapshot"),
    ("truncates", LATER_LEADERS, "three-ballots-chunks"),
    ("shares-any-vote", AGREEMENT, "three-ballots"),
    ("learning-not-forced", SETTLES, "buffered"),
    ("supports-any-candidate", DEFERS, "lagging-candidate"),
    ("supports-no-lagging-candidate", SETTLES, "star-defers"),
    ("hands-over-early", WHOLE_LOG, "transfer"),
    ("obeys-late-transfers", NO_LATE_TRANSFER, "transfer-late"),
    ("resends-without-asking", ASKS, "two-snapshots"),
    ("never-probes", SETTLES, "snapshot"),
    ("jams-window", SERVES, "two-commands"),
    (
        "snapshot-drops-later-votes",
        KEEPS_VOTES,
        "snapshot-votes-restart",
    ),
    ("names-one-vote-more", NAMES, "default"),
    ("rejection-restarts-timer", RESTARTS_TIMER, "three-ballots"),
];
