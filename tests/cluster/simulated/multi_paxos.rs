//! The planted bugs of `raft.rs`, apart from those of membership, in simulated nodes of Multi-Paxos.

use libtest_mimic::{Failed, Trial};
use quorate::multi_paxos::{Durable, MultiPaxos, Published, Record, Rules};
use quorate::mutant::{Mutated, unforced};
use quorate::protocol::{DiskState, Effect, ProcessId};
use quorate::replicated_log::{Chunk, Sessions, Snapshot};
use quorate_node::key_value::{Map, assemble_multi_paxos};
use quorate_simulation::Violation::{self, *};
use quorate_simulation::harness::{self, Defects};
use quorate_simulation::{Outcome, Plan, Protocol};

use super::search::first_seed;
use crate::node::{Bug, ForgetsResponses, StopsAtLaterSnapshots, creating_store, prepare};

const PLANTED: [(Bug, Violation); 12] = [
    (Bug::TellsBeforeItIsDurable, LostWrite),
    (Bug::TellsBeforeItIsDurable, ForgottenAcknowledgement),
    (Bug::LosesItsVote, ForgottenAcknowledgement),
    (Bug::ReadsWithoutQuorum, InconsistentHistory),
    (Bug::SnapshotsLackSessions, InconsistentHistory),
    (Bug::ReplacedLogsEndAtTheSnapshot, LostWrite),
    (Bug::SnapshotsLackSessions, Divergence),
    (Bug::NeverSyncs, LostWrite),
    (Bug::AcceptsAnyDisk, InconsistentHistory),
    (Bug::LacksExtensions, DeposedLeader),
    (Bug::LacksExtensions, DeafLeaderStays),
    (Bug::RestartsTransfers, LaggingFollower),
];

struct NeedsNoQuorumToRead;

impl Rules for NeedsNoQuorumToRead {
    fn is_confirmed(&self, _: u64, _: u64) -> bool {
        true
    }
}

/// A new leader sends all values again.
struct SharesNoVotes;

impl Rules for SharesNoVotes {
    fn is_same_vote(&self, _: u64, _: u64) -> bool {
        false
    }
}

struct SupportsAnyCandidate;

impl Rules for SupportsAnyCandidate {
    fn supports(&self, _: bool, _: bool) -> bool {
        true
    }
}

impl Rules for ForgetsResponses {
    fn forgets_responses(&self, _: bool) -> bool {
        true
    }
}

impl Rules for StopsAtLaterSnapshots {
    fn knows_session_at(&self, _: u64, _: u64) -> bool {
        true
    }
}

struct DownloadsOwnVotes;

impl Rules for DownloadsOwnVotes {
    fn vouches_for(&self, _: u64, _: u64) -> bool {
        false
    }
}

struct ForcesEverySnapshot;

impl Rules for ForcesEverySnapshot {
    fn forces_snapshot(&self, _: bool) -> bool {
        true
    }
}

/// Wrong rules, most of which stall a cluster on slow links or disks, and a part of the evidence.
const REVERTED: [(&str, &dyn Rules, Violation, &str); 6] = [
    (
        "StopsAtLaterSnapshots",
        &StopsAtLaterSnapshots,
        NodeFailure,
        "a false alarm",
    ),
    (
        "ForgetsResponses",
        &ForgetsResponses,
        DeposedLeader,
        "a steady load",
    ),
    (
        "ForcesEverySnapshot",
        &ForcesEverySnapshot,
        DeposedLeader,
        "a steady load",
    ),
    (
        "DownloadsOwnVotes",
        &DownloadsOwnVotes,
        ExcessTraffic,
        "the restarted nodes",
    ),
    (
        "SharesNoVotes",
        &SharesNoVotes,
        ExcessTraffic,
        "the restarted nodes",
    ),
    (
        "SupportsAnyCandidate",
        &SupportsAnyCandidate,
        Late,
        "for the download",
    ),
];

fn snapshots_lack_sessions(_: ProcessId, disk: &mut Durable<Map>) {
    if let Some(snapshot) = &mut disk.snapshot {
        let mut without = Snapshot::clone(snapshot);
        without.chunks[0] = Chunk::Sessions(Sessions::default());
        *snapshot = without.into();
    }
}

fn ends_at_the_snapshot(_: ProcessId, disk: &mut Durable<Map>) {
    if disk.snapshot.is_some() {
        let mut records = std::mem::take(disk).records();
        records.retain(|record| !matches!(record, Record::Accepted { .. }));
        records.iter().for_each(|record| disk.apply(record));
    }
}

fn mutated(
    bug: Bug,
    rules: &'static dyn Rules,
    paxos: MultiPaxos<Map>,
) -> Mutated<MultiPaxos<Map, &'static dyn Rules>> {
    let mut mutated = Mutated::of(paxos.by_rules(match bug {
        Bug::ReadsWithoutQuorum => &NeedsNoQuorumToRead as &dyn Rules,
        _ => rules,
    }));
    match bug {
        Bug::TellsBeforeItIsDurable => {
            mutated.effects = Some(|_, _, effects| {
                let mut effects = unforced(effects, |_| true);
                effects.sort_by_key(|effect| !matches!(effect, Effect::ReportDurable(_)));
                effects
            });
        }
        Bug::LosesItsVote => mutated.recovered = Some(|_, disk| disk.promised = 0),
        Bug::SnapshotsLackSessions => mutated.recovered = Some(snapshots_lack_sessions),
        Bug::ReplacedLogsEndAtTheSnapshot => mutated.recovered = Some(ends_at_the_snapshot),
        _ => {}
    }
    mutated
}

fn run_with_bug(seed: u64, bug: Bug, rules: &'static dyn Rules) -> Outcome {
    let mut defects = Defects::default();
    defects.ignores_syncs = bug == Bug::NeverSyncs;
    let scenario = harness::raft(Plan::new(seed, Protocol::MultiPaxos), move |boot| {
        Box::pin(async move {
            let (mut site, mut settings) = creating_store(bug, boot.multi_paxos_site()).await?;
            prepare(bug, &mut site, &mut settings)?;
            // With CheckQuorum, a leader that is cut off steps down before clients read stale values.
            let plain = matches!(bug, Bug::LacksExtensions | Bug::ReadsWithoutQuorum)
                .then(|| MultiPaxos::new(site.nodes.len(), settings.limits.clone()).unwrap());
            let node = assemble_multi_paxos(site, settings).await?;
            let node =
                node.map(|paxos, service| (mutated(bug, rules, plain.unwrap_or(paxos)), service));
            boot.run_multi_paxos(node).await
        })
    });
    harness::simulate(seed, defects, scenario)
}

fn trial(
    name: &str,
    bug: Bug,
    rules: &'static dyn Rules,
    expected: Violation,
    text: &'static str,
) -> Trial {
    let test = move || -> Result<(), Failed> {
        let seed = first_seed(|seed| {
            let evidence = run_with_bug(seed, bug, rules).violations.remove(&expected);
            evidence.filter(|it| it.contains(text))
        })?;
        assert_eq!(
            run_with_bug(seed, Bug::None, &Published).violations,
            [].into()
        );
        Ok(())
    };
    Trial::test(
        format!("the simulation finds {name} in Multi-Paxos as {expected:?}"),
        test,
    )
}

pub fn trials() -> impl Iterator<Item = Trial> {
    let planted =
        PLANTED.map(|(bug, expected)| trial(&format!("{bug:?}"), bug, &Published, expected, ""));
    let reverted =
        REVERTED.map(|(name, rules, expected, text)| trial(name, Bug::None, rules, expected, text));
    planted.into_iter().chain(reverted)
}
