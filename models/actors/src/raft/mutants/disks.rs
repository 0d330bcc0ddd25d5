//! Bugs in what a server writes, and in what it recovers.

use quorate::mutant::unforced;
use quorate::protocol::{Effect, Input};
use quorate::raft::{Index, Record, Request, Role, Rules, StateMachine};
use quorate_actors::logs::alarms::NO_ALARM;
use quorate_actors::logs::mutants::summaries::{ROLLS_BACK, SKIPS_SYNC};
use quorate_actors::mutants::forget;
use quorate_actors::{with_constant, with_rule};

use super::super::assertions::names;
use super::{Bug, ELECTION_SAFETY, LEADER_COMPLETENESS, Mutants, STATE_MACHINE_SAFETY};

pub fn all<M: StateMachine>() -> Mutants<M> {
    vec![
        Bug::<M>::recovering(|_, disk| disk.voted_for = None)
            .named(
                "restart-loses-vote",
                ELECTION_SAFETY,
                "a restart loses votedFor",
            )
            .at("one-deployed-term"),
        Bug::<M>::recovering(|_, disk| (disk.term, disk.voted_for) = (0, None))
            .named(
                "restart-loses-term",
                ELECTION_SAFETY,
                "a restart loses currentTerm and votedFor",
            )
            .at("one-deployed-term"),
        Bug::<M>::recovering(|_, disk| disk.log.truncate(0))
            .named(
                "restart-loses-log",
                LEADER_COMPLETENESS,
                "a restart loses the log",
            )
            .at("two-deployed-servers"),
        Bug::<M>::recovering(|_, disk| disk.log.truncate(disk.log.last().index.saturating_sub(1)))
            .named(
                "restart-loses-last-entry",
                LEADER_COMPLETENESS,
                "a restart loses the last log entry",
            )
            .at("two-deployed-servers"),
        Bug::<M>::rewriting(|_, _, effects| unforced(effects, is_term))
            .named(
                "vote-not-forced",
                ELECTION_SAFETY,
                "a server sends its vote before it is durable",
            )
            .at("two-deployed-servers"),
        Bug::<M>::rewriting(|before, after, effects| match (&before.role, &after.role) {
            (Role::PreCandidate { .. }, Role::Candidate { .. }) => unforced(effects, is_term),
            _ => effects,
        })
        .named(
            "pre-vote-term-not-forced",
            names::FORCES,
            "after a pre-vote, the new term and vote are not forced",
        )
        .at("two-deployed-servers"),
        Bug::<M>::rewriting(|_, _, effects| {
            unforced(effects, |record| matches!(record, Record::Append { .. }))
        })
        .named(
            "entries-not-forced",
            LEADER_COMPLETENESS,
            "a follower acknowledges entries before they are durable",
        )
        .at("lost-writes"),
        with_rule!(
            Rules,
            fn marks(&self, _: Index, last: Index) -> Index {
                last
            }
        )
        .named(
            "marks-all",
            names::MARKS_COMMITTED,
            "a server marks uncommitted entries as committed",
        )
        .at("two-commands"),
        with_rule!(
            Rules,
            fn persists_commit(&self, _: Index, leader: Index) -> Index {
                leader
            }
        )
        .named(
            "marks-leaders-commit",
            STATE_MACHINE_SAFETY,
            "a follower persists the leader's commit index, beyond what matches",
        )
        .at("stored-commits"),
        // After etcd#14370.
        Bug::<M>::tampering(|server, input| {
            let last = server.log.last().index;
            if let Input::Submit(Request::Propose(_)) = input
                && let Role::Leader(leader) = &server.role
                && leader.progress.iter().count() == 1
                && leader.durable < last
            {
                *input = Input::Durable(last);
            }
        })
        .named("sole-voter-skips-sync", "Leader Completeness", SKIPS_SYNC)
        .at("sole-voter"),
        // `ReportDurable` waits only for the writes that precede it.
        Bug::<M>::rewriting(|_, _, mut effects| {
            effects.sort_by_key(|effect| !matches!(effect, Effect::ReportDurable(_)));
            effects
        })
        .named(
            "counts-unsynced-entries",
            "Leader Completeness",
            "a leader counts its own entries before they are synced",
        )
        .at("lost-writes"),
        Bug::tampering(forget)
            .named("rolls-back-its-disk", NO_ALARM, ROLLS_BACK)
            .at("two-deployed-servers"),
        with_constant!(Rules, fn is_final(Index, Index) -> bool = true)
            .named(
                "stops-at-any-conflict",
                NO_ALARM,
                "a follower raises an alarm if a leader contradicts an uncommitted entry",
            )
            .at("lost-writes"),
    ]
}

fn is_term<M: StateMachine>(record: &Record<M>) -> bool {
    matches!(record, Record::Term { .. })
}
