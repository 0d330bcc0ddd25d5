//! Bugs in what a server writes, and in what it recovers.

use quorate::multi_paxos::{Durable, Record, Role};
use quorate::mutant::unforced;
use quorate::protocol::{DiskState, Effect, Input, ProcessId};
use quorate::replicated_log::{Request, StateMachine};
use quorate_actors::logs::alarms::NO_ALARM;
use quorate_actors::logs::mutants::properties::{ADVANCES, QUORUM};
use quorate_actors::logs::mutants::summaries::{ROLLS_BACK, SKIPS_SYNC};

use super::super::assertions as asserted;
use super::{AGREEMENT, Bug, Mutants};

const KEEPS_LOG: &str = "a restart loses no vote";

pub fn without_clients<M: StateMachine>() -> Mutants<M> {
    vec![
        Bug::<M>::rewriting(|_, _, all| unforced(all, |it| matches!(it, Record::Promised { .. })))
            .named(
                "promise-not-forced",
                asserted::FORCES,
                "a server responds before its promise is durable",
            )
            .at("lost-commits"),
        Bug::<M>::rewriting(|_, _, all| unforced(all, |it| matches!(it, Record::Accepted { .. })))
            .named(
                "votes-not-forced",
                AGREEMENT,
                "a follower acknowledges votes before they are durable",
            )
            .at("lost-votes"),
        Bug::<M>::rewriting(|_, _, all| unforced(all, |it| matches!(it, Record::Committed(_))))
            .named(
                "learning-not-forced",
                NO_ALARM,
                "a follower acknowledges inherited slots before it has marked them on disk",
            )
            .at("lost-commits"),
        Bug::<M>::rewriting(|_, _, mut all| {
            all.sort_by_key(|effect| !matches!(effect, Effect::ReportDurable(_)));
            all
        })
        .named(
            "counts-itself-at-once",
            AGREEMENT,
            "a leader counts its own vote before it is durable",
        )
        .at("sole-voter"),
        Bug::<M>::tampering(|server, input| {
            let last = server.log.last();
            if let Input::Submit(Request::Propose(_)) = input
                && let Role::Leader(leader) = &server.role
                && leader.progress.iter().count() == 1
                && leader.durable < last
            {
                *input = Input::Durable(last);
            }
        })
        .named(
            "sole-voter-skips-sync",
            "one value in each slot",
            SKIPS_SYNC,
        )
        .at("sole-voter"),
        Bug::<M>::tampering(|server, _| {
            if let Role::Leader(leader) = &mut server.role {
                leader.durable = leader.durable.max(leader.recovered);
            }
        })
        .named(
            "counts-unsynced-votes",
            "one value in each slot",
            "a new leader counts its own votes for adopted values before they are synced",
        )
        .at("lost-votes"),
        Bug::recovering(|_, disk| *disk = Durable::default())
            .named("rolls-back-its-disk", NO_ALARM, ROLLS_BACK)
            .at("lost-commits"),
    ]
}

pub fn with_clients<M: StateMachine>() -> Mutants<M> {
    vec![
        Bug::<M>::recovering(truncates)
            .named(
                "truncates",
                KEEPS_LOG,
                "in recovery, a batch of votes erases the later slots, as in Raft",
            )
            .at("reads"),
        Bug::<M>::recovering(drops_later_votes)
            .named(
                "snapshot-drops-later-votes",
                QUORUM,
                "in recovery, a snapshot erases the votes behind it",
            )
            .at("two-snapshots"),
        Bug::<M>::recovering(forgets_promise)
            .named(
                "snapshot-forgets-promise",
                ADVANCES,
                "compaction forgets the promised ballot",
            )
            .at("two-snapshots"),
    ]
}

/// A restarting server drops the votes at the end of its log if their ballots are lower than
/// an earlier slot's ballot. This imitates Raft, where terms never decrease along the log.
fn truncates<M: StateMachine>(_: ProcessId, disk: &mut Durable<M>) {
    let highest = disk.log.votes().map(|(_, ballot, _)| ballot).max();
    let records = std::mem::take(disk).records();
    for mut record in records {
        if let Record::Accepted { entries, .. } = &mut record {
            let mut batches: Vec<_> = entries.batches().cloned().collect();
            while batches.pop_if(|it| Some(it.term()) < highest).is_some() {}
            *entries = batches.into_iter().collect();
        }
        disk.apply(&record);
    }
}

/// A restarting server drops its whole log if it has a snapshot. This imitates Raft, which
/// discards a log that conflicts with a snapshot.
fn drops_later_votes<M: StateMachine>(_: ProcessId, disk: &mut Durable<M>) {
    let has_snapshot = disk.snapshot.is_some();
    for record in std::mem::take(disk).records() {
        if !(has_snapshot && matches!(record, Record::Accepted { .. })) {
            disk.apply(&record);
        }
    }
}

/// The snapshot's record replaces all others, including the promise.
fn forgets_promise<M: StateMachine>(_: ProcessId, disk: &mut Durable<M>) {
    if disk.snapshot.is_some() {
        disk.promised = 0;
    }
}
