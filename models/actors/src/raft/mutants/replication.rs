//! Bugs in how Raft replicates its log, and in what it keeps on disk.

use quorate::mutant::unforced;
use quorate::protocol::{Input, ProcessId};
use quorate::raft::{Index, Message, Record, Role, Rules, Sending, State, StateMachine, Term};

use super::{Code, Effects, Mutant, each_sent, unsent};
use crate::assertions::leaders::WITHIN_LIMITS;
use crate::mutants::timers::APPLIES;
use crate::mutants::{SETTLES, with_constant, with_rule};
use crate::raft::assertions::names;
use crate::sizes::{self, TWO_DEPLOYED_SERVERS};

const ELECTION_SAFETY: &str = "Election Safety";
const LEADER_COMPLETENESS: &str = "Leader Completeness";
const STATE_MACHINE_SAFETY: &str = "State Machine Safety";

pub fn replication<M: StateMachine>() -> Vec<Mutant<M>> {
    vec![
        with_constant!(Rules, fn counts_answer(Term, Term) -> bool = true)
            .named(
                "counts-earlier-answers",
                names::TRACKS,
                "a leader counts acknowledgements from earlier terms",
            )
            .at(TWO_DEPLOYED_SERVERS),
        with_rule!(
            Rules,
            fn replaces_from(&self, previous: Index, _: Option<Index>) -> Option<Index> {
                Some(previous + 1)
            }
        )
        .named(
            "replaces-all",
            LEADER_COMPLETENESS,
            "a follower truncates its log without a conflict",
        )
        .at(sizes::ONE_COMMAND),
        with_constant!(Rules, fn replaces_from(Index, Option<Index>) -> Option<Index> = None)
            .named(
                "never-replaces",
                STATE_MACHINE_SAFETY,
                "a follower never replaces conflicting entries",
            )
            .at(sizes::FOUR_TERMS),
        Code::<M>::tampering(|server, input| {
            if let Input::Receive { message, .. } = input
                && let Message::AppendEntries { term, .. } = message
                && *term > server.term
            {
                server.log.truncate(server.commit);
            }
        })
        .named(
            "truncates-for-a-new-leader",
            names::KEEPS_LOG,
            "a follower deletes its uncommitted entries when a new leader reaches it",
        )
        .at(sizes::ONE_COMMAND),
        with_rule!(
            Rules,
            fn matches(&self, here: Option<Term>, _: Term) -> bool {
                here.is_some()
            }
        )
        .named(
            "checks-no-term",
            "Log Matching",
            "a follower does not check prevLogTerm",
        )
        .at(sizes::FOUR_TERMS),
        with_rule!(
            Rules,
            fn commits_to(&self, _: Index, last_new: Index) -> Index {
                last_new
            }
        )
        .named(
            "commits-what-arrives",
            names::COMMITS,
            "a follower commits each entry as soon as it has it",
        )
        .at(sizes::TWO_COMMANDS),
        Code::rewriting(nacks_are_acks)
            .named(
                "nacks-are-acks",
                names::ACKNOWLEDGES,
                "a follower acknowledges entries it rejects",
            )
            .at(TWO_DEPLOYED_SERVERS),
        Code::rewriting(confirms_earlier_rounds)
            .named(
                "confirms-earlier-rounds",
                names::ACKNOWLEDGES,
                "a server treats an old term's request as current",
            )
            .at(TWO_DEPLOYED_SERVERS),
        Code::<M>::rewriting(|_, _, effects| {
            unsent(effects, |it| matches!(it, Message::NotAppended { .. }))
        })
        .named(
            "never-refuses",
            SETTLES,
            "a follower never reports a log mismatch",
        )
        .at(TWO_DEPLOYED_SERVERS),
        Code::rewriting(heartbeats_without_commit)
            .named(
                "heartbeat-without-commit",
                SETTLES,
                "a follower takes no commit index from a heartbeat",
            )
            .at(TWO_DEPLOYED_SERVERS),
        with_rule!(
            Rules,
            fn frees_window(&self, last: Index, acknowledged: Index) -> bool {
                last == acknowledged
            }
        )
        .named(
            "jams-window",
            APPLIES,
            "a lost acknowledgement takes a slot of the leader's window forever",
        )
        .at(sizes::TWO_COMMANDS),
        Code::tampering(counts_messages_twice)
            .named(
                "overfills-window",
                WITHIN_LIMITS,
                "each input makes a leader count its unacknowledged messages again",
            )
            .at(sizes::TWO_COMMANDS),
    ]
}

pub fn disks<M: StateMachine>() -> Vec<Mutant<M>> {
    vec![
        Code::<M>::recovering(|_, disk| disk.voted_for = None)
            .named(
                "restart-loses-vote",
                ELECTION_SAFETY,
                "a restart loses votedFor",
            )
            .at(sizes::ONE_DEPLOYED_TERM),
        Code::<M>::recovering(|_, disk| (disk.term, disk.voted_for) = (0, None))
            .named(
                "restart-loses-term",
                ELECTION_SAFETY,
                "a restart loses currentTerm and votedFor",
            )
            .at(sizes::ONE_DEPLOYED_TERM),
        Code::<M>::recovering(|_, disk| disk.log.truncate(0))
            .named(
                "restart-loses-log",
                LEADER_COMPLETENESS,
                "a restart loses the log",
            )
            .at(TWO_DEPLOYED_SERVERS),
        Code::<M>::recovering(|_, disk| disk.log.truncate(disk.log.last().index.saturating_sub(1)))
            .named(
                "restart-loses-last-entry",
                LEADER_COMPLETENESS,
                "a restart loses the last log entry",
            )
            .at(TWO_DEPLOYED_SERVERS),
        Code::<M>::rewriting(|_, _, effects| unforced(effects, is_term))
            .named(
                "vote-not-forced",
                ELECTION_SAFETY,
                "a server sends its vote before it is durable",
            )
            .at(TWO_DEPLOYED_SERVERS),
        Code::<M>::rewriting(|before, after, effects| match (&before.role, &after.role) {
            (Role::PreCandidate { .. }, Role::Candidate { .. }) => unforced(effects, is_term),
            _ => effects,
        })
        .named(
            "pre-vote-term-not-forced",
            names::FORCES,
            "after a pre-vote, the new term and vote are not forced",
        )
        .at(TWO_DEPLOYED_SERVERS),
        Code::<M>::rewriting(|_, _, effects| {
            unforced(effects, |record| matches!(record, Record::Append { .. }))
        })
        .named(
            "entries-not-forced",
            LEADER_COMPLETENESS,
            "a follower acknowledges entries before they are durable",
        )
        .at(sizes::LOST_WRITES),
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
        .at(sizes::TWO_COMMANDS),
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
        .at(sizes::STORED_COMMITS),
    ]
}

fn is_term<M: StateMachine>(record: &Record<M>) -> bool {
    matches!(record, Record::Term { .. })
}

fn nacks_are_acks<M: StateMachine>(_: &State<M>, _: &State<M>, effects: Effects<M>) -> Effects<M> {
    each_sent(effects, |message| {
        if let Message::NotAppended {
            term,
            rejected: matched,
            round,
            ..
        } = *message
        {
            *message = Message::Appended {
                term,
                matched,
                round,
            };
        }
    })
}

/// A server answers a stale leader with `NotAppended` instead of `StaleTerm`. The answer carries
/// the server's newer term. If the stale leader wins that term before the answer arrives, it can
/// count the answer as a confirmation of its leadership, which it needs to serve a read.
fn confirms_earlier_rounds<M: StateMachine>(
    _: &State<M>,
    _: &State<M>,
    effects: Effects<M>,
) -> Effects<M> {
    each_sent(effects, |message| {
        if let Message::StaleTerm { term } = *message {
            *message = Message::NotAppended {
                term,
                rejected: 0,
                conflict: None,
                first: 0,
                round: 1,
            };
        }
    })
}

/// A follower that misses the last update of the commit index, or forgets it in a restart, then
/// never applies the last entry.
fn heartbeats_without_commit<M: StateMachine>(
    _: &State<M>,
    _: &State<M>,
    effects: Effects<M>,
) -> Effects<M> {
    each_sent(effects, |message| {
        if let Message::AppendEntries {
            entries, commit, ..
        } = message
            && entries.is_empty()
        {
            *commit = 0;
        }
    })
}

fn counts_messages_twice<M: StateMachine>(server: &mut State<M>, _: &mut Input<super::Raft<M>>) {
    let Role::Leader(leader) = &mut server.role else {
        return;
    };
    for follower in (0..).map(ProcessId).take(leader.progress.iter().len()) {
        if let Sending::Pipeline { in_flight } = &mut leader.progress[follower].sending {
            in_flight.extend(in_flight.clone());
        }
    }
}
