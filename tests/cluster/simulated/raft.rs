//! Planted bugs in simulated nodes of the key-value store.

use std::time::Duration;

use libtest_mimic::{Failed, Trial};
use quorate::roster::Rules;
use quorate_node::key_value::MemberSettings;
use quorate_node::runtime::Site;
use quorate_simulation::Violation::{self, *};
use quorate_simulation::harness::{self, Defects};
use quorate_simulation::{Outcome, Plan, Protocol};

use super::reverted::{BindsListedAddress, MovesRace, SkipsDisplacedVoter, WipedFounderServes};
use super::search::first_seed;
use crate::node::{Bug, creating_store, plant};

const PLANTED: [(Bug, Violation); 15] = [
    (Bug::TellsBeforeItIsDurable, LostWrite),
    (Bug::TellsBeforeItIsDurable, ForgottenAcknowledgement),
    (Bug::LosesItsVote, DoubleVote),
    (Bug::ReadsWithoutQuorum, InconsistentHistory),
    (Bug::SnapshotsLackSessions, InconsistentHistory),
    (Bug::ReplacedLogsEndAtTheSnapshot, LostWrite),
    (Bug::SnapshotsLackSessions, Divergence),
    (Bug::NeverSyncs, LostWrite),
    (Bug::NeverSyncs, LostRecord),
    (Bug::AcceptsAnyDisk, InconsistentHistory),
    (Bug::LacksExtensions, DeposedLeader),
    (Bug::LacksExtensions, DeafLeaderStays),
    (Bug::RestartsTransfers, LaggingFollower),
    (Bug::PromotesEarly, EarlyPromotion),
    (Bug::StopsAtLaterSnapshots, NodeFailure),
];

const REVERTED: [(&str, &dyn Rules, Violation); 4] = [
    ("WipedFounderServes", &WipedFounderServes, LostWrite),
    ("SkipsDisplacedVoter", &SkipsDisplacedVoter, Unavailable),
    ("MovesRace", &MovesRace, Unavailable),
    ("BindsListedAddress", &BindsListedAddress, LaggingFollower),
];

/// The bugs that need distant peers or slow disks, and a part of the evidence.
const WITH_LATENCY: [(Bug, Violation, &str); 3] = [
    (Bug::ForgetsResponses, DeposedLeader, "a steady load"),
    (Bug::NeverDefers, Late, "the median of the failovers"),
    (Bug::NeverBacksOff, Unavailable, "a write by a majority"),
];

type Change = fn(&mut Site, &mut MemberSettings);

/// Nodes that behave as if they had other settings than those from which the bounds follow.
const MISCONFIGURED: [(&str, Change, Violation, &str); 8] = [
    (
        "KeepsAllHandshakes",
        |site, _| site.settings.transport.greetings_max = 1 << 20,
        Leak,
        " keeps ",
    ),
    (
        "UnlimitedClientMemory",
        |site, _| site.settings.transport.clients_bytes_max = 1 << 30,
        Leak,
        "the memory budget",
    ),
    (
        "UnlimitedRedialPause",
        |site, _| {
            // A node with an empty store would delay its first campaign by the same time.
            if site.store.bytes(site.me).is_ok_and(|bytes| bytes > 0) {
                site.settings.transport.redial_max = Duration::from_secs(1 << 20);
            }
        },
        Late,
        "a reconnection",
    ),
    (
        "NoRedialPause",
        |site, _| site.settings.transport.redial_max = Duration::from_millis(100),
        ExcessTraffic,
        "has dialled a peer",
    ),
    (
        "SlowElections",
        |_, settings| settings.service.election *= 8,
        Late,
        "the median of the failovers",
    ),
    (
        "SlowerElections",
        |_, settings| settings.service.election *= 16,
        Late,
        "a write after the",
    ),
    (
        "UnflushedRecords",
        |site, _| site.settings.lazy_max = Duration::from_secs(1 << 20),
        Leak,
        "pending records",
    ),
    (
        "TinyWindow",
        |_, settings| settings.limits.uncommitted_max = 20,
        NeedlessRefusal,
        "of a burst",
    ),
];

fn run_with_bug(plan: Plan, bug: Bug) -> Outcome {
    run_changed(plan, bug, |_, _| ())
}

fn run_changed(plan: Plan, bug: Bug, change: Change) -> Outcome {
    let mut defects = Defects::default();
    defects.ignores_syncs = bug == Bug::NeverSyncs;
    let scenario = harness::raft(plan.clone(), move |boot| {
        Box::pin(async move {
            let (mut site, mut settings) = creating_store(bug, boot.site()).await?;
            change(&mut site, &mut settings);
            boot.run(plant(bug, site, settings).await?).await
        })
    });
    harness::simulate(plan.seed, defects, scenario)
}

fn run_with_rules(plan: Plan, rules: &'static dyn Rules) -> Outcome {
    let mut defects = Defects::default();
    defects.roster_rules = Some(rules);
    harness::run_with(plan, defects)
}

fn trial(
    bug: &str,
    expected: Violation,
    run: impl Fn(Plan) -> Outcome + Send + Sync + 'static,
) -> Trial {
    let test = move || -> Result<(), Failed> {
        let plan = |seed| Plan::new(seed, Protocol::Raft);
        let seed = first_seed(|seed| run(plan(seed)).violations.remove(&expected))?;
        assert_eq!(run_with_bug(plan(seed), Bug::None).violations, [].into());
        Ok(())
    };
    Trial::test(
        format!("the simulation finds {bug} in Raft as {expected:?}"),
        test,
    )
}

pub fn trials() -> Vec<Trial> {
    let planted = PLANTED.map(|(bug, expected)| {
        trial(&format!("{bug:?}"), expected, move |plan| {
            run_with_bug(plan, bug)
        })
    });
    let reverted = REVERTED.map(|(name, rules, expected)| {
        trial(name, expected, move |plan| run_with_rules(plan, rules))
    });
    let misconfigured = MISCONFIGURED.map(|(name, change, expected, text)| {
        trial(name, expected, move |plan| {
            let mut outcome = run_changed(plan, Bug::None, change);
            outcome.violations.retain(|_, why| why.contains(text));
            outcome
        })
    });
    let with_latency = WITH_LATENCY.map(|(bug, expected, text)| {
        trial(&format!("{bug:?}"), expected, move |plan| {
            let mut outcome = run_with_bug(plan, bug);
            outcome.violations.retain(|_, why| why.contains(text));
            outcome
        })
    });
    planted
        .into_iter()
        .chain(with_latency)
        .chain(reverted)
        .chain(misconfigured)
        .collect()
}
