//! Bugs in how Raft replicates and commits its entries.

use quorate::protocol::{Input, ProcessId, ProcessSet};
use quorate::raft::{
    Batch, Configuration, Entry, Index, Message, Purpose, Request, Role, Rules, Sending, State,
    StateMachine, Term,
};
use quorate_actors::assertions::leaders::WITHIN_LIMITS;
use quorate_actors::logs::mutants::Forged;
use quorate_actors::logs::mutants::properties::{APPLIES, REACHED_APPLY, SETTLES};
use quorate_actors::logs::mutants::timers::leak;
use quorate_actors::{with_constant, with_rule};

use super::super::assertions::names;
use super::{
    Bug, Effects, LEADER_COMPLETENESS, Mutants, NeedsAll, Raft, STATE_MACHINE_SAFETY, each_sent,
    unsent,
};

/// Bugs in the commit index.
pub fn commits<M: StateMachine>() -> Mutants<M> {
    vec![
        with_rule!(
            Rules,
            fn is_quorum(&self, voters: &Configuration, purpose: Purpose, set: ProcessSet) -> bool {
                purpose == Purpose::Commitment && !set.is_empty() || voters.is_quorum(set)
            }
        )
        .named(
            "commits-alone",
            "State Machine Safety",
            "a leader commits an entry that only it has",
        ),
        with_constant!(Rules, fn commits_to(Index, Index) -> Index = 0).named(
            "ignores-commit-index",
            SETTLES,
            "a follower ignores the leader's commit index",
        ),
        with_rule!(
            Rules,
            fn is_quorum(&self, voters: &Configuration, purpose: Purpose, set: ProcessSet) -> bool {
                voters.is_quorum(set)
                    && (purpose != Purpose::Commitment || voters.voters.without(set).is_empty())
            }
        )
        .named(
            "needs-all-servers",
            SETTLES,
            "a leader commits only the entries that every server has",
        ),
        with_constant!(Rules, fn commits(Term, Term) -> bool = true)
            .named(
                "figure-8",
                "Leader Completeness",
                "a leader commits an entry of an earlier term by counting its replicas",
            )
            .at("four-terms"),
        with_rule!(
            Rules,
            fn commits_to(&self, leader: Index, _: Index) -> Index {
                leader
            }
        )
        .named(
            "heartbeat-commits-too-much",
            "State Machine Safety",
            "a heartbeat commits a follower's entries beyond those that match",
        )
        .at("heartbeats"),
        with_rule!(
            Rules,
            fn is_quorum(&self, voters: &Configuration, purpose: Purpose, set: ProcessSet) -> bool {
                purpose == Purpose::Commitment && set.len() > 1 || voters.is_quorum(set)
            }
        )
        .named(
            "commits-two-copies",
            "Leader Completeness",
            "a leader commits an entry once one follower has it",
        )
        .at("five-servers"),
        Bug::overriding(&["is_quorum"], &NeedsAll(Purpose::Commitment) as &dyn Rules)
            .named(
                "waits-for-every-server",
                REACHED_APPLY,
                "a leader commits an entry only once every server has it",
            )
            .at("broken-link-1-2"),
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
        .at("two-commands"),
        Bug::rewriting(heartbeats_without_commit)
            .named(
                "heartbeat-without-commit",
                SETTLES,
                "a follower takes no commit index from a heartbeat",
            )
            .at("two-deployed-servers"),
    ]
}

/// Bugs in appending and acknowledging entries, and in the leader's window.
pub fn entries<M: Forged>() -> Mutants<M> {
    vec![
        Bug::<M>::tampering(|server, input| {
            let is_command = matches!(input, Input::Submit(Request::Propose(_)));
            if is_command && matches!(server.role, Role::Leader(_)) && server.commit == 0 {
                let entry = Entry::Command {
                    origin: None,
                    command: M::command(0),
                };
                server.log.truncate(server.log.last().index - 1);
                server.log.append(Batch::new(server.term, vec![entry]));
            }
        })
        .named(
            "overwrites-its-log",
            "Leader Append-Only",
            "a leader overwrites its last uncommitted entry",
        ),
        with_rule!(
            Rules,
            fn replaces_from(&self, _: Index, _: Option<Index>) -> Option<Index> {
                None
            },
            fn matches(&self, here: Option<Term>, _: Term) -> bool {
                here.is_some()
            }
        )
        .named(
            "compares-no-terms",
            "Log Matching",
            "a follower compares only the indexes of entries, not their terms",
        ),
        with_constant!(Rules, fn counts_answer(Term, Term) -> bool = true)
            .named(
                "counts-earlier-answers",
                names::TRACKS,
                "a leader counts acknowledgements from earlier terms",
            )
            .at("two-deployed-servers"),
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
        .at("one-command"),
        with_constant!(Rules, fn replaces_from(Index, Option<Index>) -> Option<Index> = None)
            .named(
                "never-replaces",
                STATE_MACHINE_SAFETY,
                "a follower never replaces conflicting entries",
            )
            .at("four-terms"),
        Bug::<M>::tampering(|server, input| {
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
        .at("one-command"),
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
        .at("four-terms"),
        Bug::rewriting(nacks_are_acks)
            .named(
                "nacks-are-acks",
                names::ACKNOWLEDGES,
                "a follower acknowledges entries it rejects",
            )
            .at("two-deployed-servers"),
        Bug::rewriting(confirms_earlier_rounds)
            .named(
                "confirms-earlier-rounds",
                names::ACKNOWLEDGES,
                "a server treats an old term's request as current",
            )
            .at("two-deployed-servers"),
        Bug::<M>::rewriting(|_, _, effects| {
            unsent(effects, |it| matches!(it, Message::NotAppended { .. }))
        })
        .named(
            "never-refuses",
            SETTLES,
            "a follower never reports a log mismatch",
        )
        .at("two-deployed-servers"),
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
        .at("two-commands"),
        Bug::tampering(counts_messages_twice)
            .named(
                "overfills-window",
                WITHIN_LIMITS,
                "each input makes a leader count its unacknowledged messages again",
            )
            .at("two-commands"),
        Bug::<M>::tampering(|server, _| {
            if let Role::Leader(leader) = &mut server.role {
                leak(&mut leader.progress);
            }
        })
        .named(
            "leaks-window",
            APPLIES,
            "a leader never frees a slot of a follower's window",
        ),
    ]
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

fn counts_messages_twice<M: StateMachine>(server: &mut State<M>, _: &mut Input<Raft<M>>) {
    let Role::Leader(leader) = &mut server.role else {
        return;
    };
    for follower in (0..).map(ProcessId).take(leader.progress.iter().len()) {
        if let Sending::Pipeline { in_flight } = &mut leader.progress[follower].sending {
            in_flight.extend(in_flight.clone());
        }
    }
}
