//! The parameters and instances that each model shows first, and the groups of the other parameters.

use quorate_checker::presentation::Presentation;

/// A flag has the same group in every model, unless it is one of the model's main parameters.
const GROUPS: [(&str, &str); 7] = [
    (
        "Processes",
        "learners coordinators absent hub first-lags start early before down joins",
    ),
    (
        "Clients",
        "commands proposals persistent stranger reads reads-last reads-at batches aborts asks-again \
         requests client-roster subsets",
    ),
    (
        "Protocol",
        "heartbeats replicates pre-vote ignores-candidates minimum-timeout check-quorum transfers \
         names-successor snapshots takes-first keeps-tail unmarked-max entries-max in-flight-max \
         lag-max phase-1 phase-2 inquiries decisions reads-again tags read-repair hinted-handoff \
         slow roster-file gives-up",
    ),
    (
        "Faults",
        "crashes down-max recovery any-restarts drops partitions one-way heals returns wipes \
         isolated forced relocates",
    ),
    (
        "Network and disks",
        "network copies-max link-max full-links disk pending-max",
    ),
    (
        "Timing",
        "timers campaigns stabilises terms terms-left ahead-max live-ballots ballots-left",
    ),
    (
        "Checking",
        "keeps refinement symmetry forgets-spent framework",
    ),
];

/// A model, its five main parameters, and its headline instances. The default instance is first.
#[rustfmt::skip]
const FIRST: [(&str, &str, &str); 16] = [
    ("two-phase-commit", "participants transactions cooperative crashes network",
        "default five buffered-disk gone-for-good actors"),
    ("paxos", "proposers acceptors ballots crashes network",
        "default three-ballots-crash back-off-three duel actors"),
    ("raft", "servers terms commands crashes network",
        "replication two-commands three-terms four-terms elected-recovering split-votes actors"),
    ("three-phase-commit", "participants transactions on-failure crashes partitions",
        "default three partition"),
    ("membership", "voters goals terms commands crashes",
        "one-to-two replace leader-removed competing-changes"),
    ("roster", "nodes operators commands crashes drops", "add replace remove-leader wiped-member"),
    ("registers", "nodes writers readers rounds crashes", "default read read-crash"),
    ("primary-backup", "processes backups replication reads clients",
        "default reads-anywhere asynchronous cut"),
    ("t-connected", "processes clients timers partitions crashes", "default timely cut"),
    ("quorum-registers", "replicas read-quorum write-quorum clients partitions",
        "default no-write-back last-writer-wins cut"),
    ("log-based", "processes reads terms clients crashes", "default local-reads cut"),
    ("write-once", "nodes terms clients crashes partitions", "default timely cut"),
    ("operation-based", "processes objects clients crashes partitions", "default memory register"),
    ("state-based", "processes objects clients crashes partitions", "default counter register"),
    ("ledger", "commitment transfers reads crashes timers", "default two-transfers asynchronous"),
    ("sketches", "members rounds values crashes drops",
        "2pc-empty 2pc-crash raft-all-3 paxos-accepted"),
];

pub(super) fn apply(model: &str, presentation: &mut Presentation) {
    if let Some((_, main, instances)) = FIRST.iter().find(|(name, ..)| *name == model) {
        presentation.headline_instances = instances.split(' ').collect();
        presentation.parameter_groups = vec![("Main parameters", main)];
    }
    presentation.parameter_groups.extend(GROUPS);
}
