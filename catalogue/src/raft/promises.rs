//! Conditions that a Raft step must satisfy to send each message or produce each output.
//!
//! These properties restate the paper's rules independently of [`quorate::raft::Rules`]. They catch
//! a wrong step immediately, long before it violates a safety property (the paper's Figure 3).

use quorate::protocol::{Effect, Input, ProcessId, ProcessSet, Protocol};
use quorate::raft::{
    Entries, Entry, Index, Leader, Log, Message, Output, Position, Record, Role, Sending, Stage,
    State, StateMachine,
};
use quorate::replicated_log::is_probe;
use quorate_checker::Claimed;
use quorate_system::promises::{ProtocolStep, promise};
use quorate_system::{Application, System};

use super::Model;
use super::predicates::{RaftOf, entries, indexed};
use super::properties::AnyRaft;
use crate::logs::check_quorum::{KEEPS_LEADER, keeps_leader};
use crate::presentation::properties;

properties! {
    TERMS = "a message carries its sender's term",
        title "Every message carries its sender's current term";
    CAMPAIGNS = "a request for votes states the candidate's log",
        title "A vote request states the candidate's last entry, in a new term";
    VOTES = "a vote is the only one of its term, for a log that is up to date",
        title "A granted vote is the only one in its term, and for an up-to-date log";
    ELECTED = "a server leads only with the votes of a quorum",
        title "A server leads only with a quorum of votes from its term";
    REPLICATES = "a leader sends only what it has",
        title "A leader sends only its own entries, snapshot and commit index";
    pub(super) ASKS = "a timeout makes a leader resend no chunk",
        title "A leader resends a chunk only after a response, and never at a timeout";
    ACKNOWLEDGES = "a response states how far the logs agree",
        title "An acknowledgement implies that the logs agree up to its index";
    FORCES = "a changed term, vote or log is forced before the response",
        title "A new term, vote or entry is forced to disk before the response";
    TRACKS = "a leader records only what a follower has reported",
        title "A leader records only progress that a follower reported in its term";
    COMMITS = "a commit index advances only over replicated entries",
        title "A commit index advances only on a quorum, or on the leader's word";
    READS = "a read is answered only after a quorum of voters has confirmed its round",
        title "A read is answered only after a quorum of voters confirmed its round";
    REPLIES = "a client is answered only when its entry is committed",
        title "A client is answered only in the step that commits its entry";
}

/// Raft with the state machine `M`, or one of its mutants.
pub(crate) trait Server<M: StateMachine>:
    RaftOf<M> + Protocol<Message = Message<M>, Output = Output<M>> + 'static
{
}
impl<M: StateMachine, P> Server<M> for P where
    P: RaftOf<M> + Protocol<Message = Message<M>, Output = Output<M>> + 'static
{
}

/// Adds this module's properties, which check every step of a server, to `checked`. `voters` are
/// the voting servers of the initial membership.
pub(crate) fn add<M: StateMachine, P: Server<M>, A: Application<P> + 'static>(
    checked: &mut Claimed<System<P, A>>,
    voters: ProcessSet,
) {
    promise(checked, TERMS, carries_the_term);
    promise(checked, CAMPAIGNS, campaigns_truthfully);
    promise(checked, VOTES, votes_correctly);
    promise(checked, ELECTED, move |step| is_elected(step, voters));
    promise(checked, REPLICATES, sends_what_it_has);
    promise(checked, ASKS, asks_before_it_resends);
    promise(checked, ACKNOWLEDGES, responds_truthfully);
    promise(checked, FORCES, forces_first);
    promise(checked, TRACKS, tracks_reports);
    promise(checked, COMMITS, move |step| commits_safely(step, voters));
    promise(checked, READS, move |step| confirms_reads(step, voters));
    promise(checked, REPLIES, replies_on_commit);
}

/// Adds the property that `CheckQuorum` does not depose a leader too early: the leader must first
/// go `period` heartbeats without hearing from a majority. Assumes a static membership.
pub(super) fn add_check_quorum<P: AnyRaft>(
    checked: &mut Claimed<Model<P>>,
    servers: u16,
    period: u8,
) {
    use Message::{Appended, NotAppended, Received};
    promise(checked, KEEPS_LEADER, move |step| {
        let response = step.received().filter(|(_, it)| {
            it.term() == step.before.term
                && matches!(it, Appended { .. } | NotAppended { .. } | Received { .. })
        });
        keeps_leader(step, response.map(|(from, _)| from), servers, period)
    });
}

fn leader<M: StateMachine>(state: &State<M>) -> Option<&Leader<M>> {
    match &state.role {
        Role::Leader(leader) => Some(leader),
        _ => None,
    }
}

/// The received message, if it comes from `server` and has the receiver's term.
fn current_from<'a, M: StateMachine, P: Server<M>>(
    step: &ProtocolStep<'a, P>,
    server: ProcessId,
) -> Option<&'a Message<M>> {
    let (from, message) = step.received()?;
    (from == server && message.term() == step.after.term).then_some(message)
}

/// Whether the servers that satisfy `has` form a quorum, under the membership either before or
/// after `step`. `first_voters` are the cluster's initial voters.
fn is_quorum<M: StateMachine, P: Server<M>>(
    step: &ProtocolStep<'_, P>,
    first_voters: ProcessSet,
    has: impl Fn(ProcessId) -> bool,
) -> bool {
    let is_majority = |all: ProcessSet| 2 * all.iter().filter(|it| has(*it)).count() > all.len();
    [step.before, step.after].into_iter().any(|state| {
        let membership = state.members(first_voters).latest;
        is_majority(membership.voters)
            && (membership.stage != Stage::Joint || is_majority(membership.next))
    })
}

/// Whether `log` has an entry with the index and term of `previous`, followed by the entries in
/// `sent`. Compacted entries count as present.
fn has<C: Eq>(log: &Log<C>, previous: Position, sent: &Entries<C>) -> bool {
    let is_at = |index, term| index < log.begin().index || log.term(index) == Some(term);
    is_at(previous.index, previous.term)
        && indexed(previous, sent).all(|it @ (index, term, _)| {
            is_at(index, term) && (index <= log.before().index || entries(log).any(|own| own == it))
        })
}

fn carries_the_term<M: StateMachine, P: Server<M>>(step: &ProtocolStep<'_, P>) -> bool {
    step.sent().all(|(to, message)| {
        let rejects = || {
            (step.received()).is_some_and(|(from, it)| from == to && it.term() < step.after.term)
        };
        message.term() == step.after.term
            && (!matches!(message, Message::StaleTerm { .. }) || rejects())
    })
}

fn campaigns_truthfully<M: StateMachine, P: Server<M>>(step: &ProtocolStep<'_, P>) -> bool {
    let (before, after) = (step.before, step.after);
    let begins_term = after.term > before.term && after.voted_for == Some(step.process);
    let is_told = matches!(
        step.received(),
        Some((_, Message::TimeoutNow { term })) if *term >= before.term
    );
    step.sent().all(|(_, message)| match message {
        Message::RequestVote { last, .. } => begins_term && *last == before.log.last(),
        Message::RequestVoteInTransfer { last, .. } => {
            is_told && begins_term && *last == before.log.last()
        }
        Message::RequestPreVote { last, .. } => {
            after.term == before.term && *last == before.log.last()
        }
        _ => true,
    })
}

fn votes_correctly<M: StateMachine, P: Server<M>>(step: &ProtocolStep<'_, P>) -> bool {
    let (before, after, own) = (step.before, step.after, step.before.log.last());
    let is_up_to_date = |last: &Position| (last.term, last.index) >= (own.term, own.index);
    step.sent()
        .all(|(to, message)| match (message, current_from(step, to)) {
            (
                Message::Vote { granted: true, .. },
                Some(
                    Message::RequestVote { last, .. } | Message::RequestVoteInTransfer { last, .. },
                ),
            ) => {
                is_up_to_date(last)
                    && after.voted_for == Some(to)
                    && (after.term > before.term || before.voted_for.is_none_or(|it| it == to))
            }
            (
                Message::PreVote { granted: true, .. },
                Some(Message::RequestPreVote { last, .. }),
            ) => is_up_to_date(last),
            (Message::Vote { granted, .. } | Message::PreVote { granted, .. }, _) => !granted,
            _ => true,
        })
}

fn is_elected<M: StateMachine, P: Server<M>>(
    step: &ProtocolStep<'_, P>,
    first_voters: ProcessSet,
) -> bool {
    let is_same_term = step.before.term == step.after.term;
    let has_voted = |server: ProcessId| {
        server == step.process
            || matches!(
                current_from(step, server),
                Some(Message::Vote { granted: true, .. })
            )
            || matches!(step.before.role, Role::Candidate { votes } if is_same_term && votes.contains(server))
    };
    let is_new_leader =
        leader(step.after).is_some() && !(is_same_term && leader(step.before).is_some());
    let announces = step.outputs().any(|it| matches!(it, Output::Leads { .. }));
    match step.after.role {
        Role::Candidate { votes } => !announces && votes.iter().all(has_voted),
        _ => announces == is_new_leader && (!announces || is_quorum(step, first_voters, has_voted)),
    }
}

/// `step` is a step of a leader. Returns the highest log index and the highest heartbeat round that
/// `server` has acknowledged to that leader, including any acknowledgement received in `step`.
fn reported<M: StateMachine, P: Server<M>>(
    step: &ProtocolStep<'_, P>,
    server: ProcessId,
) -> (Index, u64) {
    let leader = leader(step.before).filter(|_| step.before.term == step.after.term);
    let known = leader.and_then(|leader| leader.progress.get(server));
    let (known, last_round) = known.map_or((0, 0), |progress| (progress.matched, progress.round));
    match current_from(step, server) {
        Some(Message::Appended { matched, round, .. }) => {
            (known.max(*matched), last_round.max(*round))
        }
        Some(Message::NotAppended { round, .. } | Message::Received { round, .. }) => {
            (known, last_round.max(*round))
        }
        _ => (known, last_round),
    }
}

fn sends_what_it_has<M: StateMachine, P: Server<M>>(step: &ProtocolStep<'_, P>) -> bool {
    let (before, after) = (step.before, step.after);
    // A leader that was removed from the cluster sends its last messages as it steps down. So if
    // the server is not the leader after the step, use its leader state from before the step.
    let leader = leader(after).or(leader(before).filter(|_| before.term == after.term));
    let is_round = |round: &u64| leader.is_some_and(|leader| *round == leader.round);
    step.sent().all(|(to, message)| match message {
        Message::AppendEntries {
            previous,
            entries,
            commit,
            round,
            ..
        } => {
            let is_probe = is_probe(previous.index) && entries.is_empty();
            is_round(round)
                && *commit <= after.commit
                && (is_probe || has(&after.log, *previous, entries))
        }
        Message::Commit { last, commit, .. } => {
            leader.is_some()
                && *commit <= after.commit
                && has(&after.log, *last, &Entries::default())
        }
        Message::InstallSnapshot {
            last,
            number,
            chunks,
            chunk,
            round,
            ..
        } => {
            let sending = leader.and_then(|leader| match &leader.progress.get(to)?.sending {
                Sending::Snapshot(sent) => Some(&sent.snapshot),
                Sending::Probe | Sending::Pipeline { .. } => None,
            });
            is_round(round)
                && last.index <= after.commit
                && sending.into_iter().chain(&after.snapshot).any(|snapshot| {
                    (snapshot.last, snapshot.chunks.len() as u64) == (*last, *chunks)
                        && snapshot.chunks.get(*number as usize) == Some(chunk)
                })
        }
        Message::TimeoutNow { .. } => {
            leader.is_some() && reported(step, to).0 >= before.log.last().index
        }
        _ => true,
    })
}

fn asks_before_it_resends<M: StateMachine, P: Server<M>>(step: &ProtocolStep<'_, P>) -> bool {
    let progress = |to| leader(step.before)?.progress.get(to);
    let is_sending = |to| progress(to).is_some_and(|it| matches!(it.sending, Sending::Snapshot(_)));
    !matches!(step.input, Input::Timeout(_))
        || (step.sent())
            .all(|(to, it)| !matches!(it, Message::InstallSnapshot { .. }) || !is_sending(to))
}

fn responds_truthfully<M: StateMachine, P: Server<M>>(step: &ProtocolStep<'_, P>) -> bool {
    let (after, log) = (step.after, &step.after.log);
    step.sent().all(|(to, response)| {
        let request = current_from(step, to);
        let (previous, sent, asked) = match request {
            Some(Message::AppendEntries {
                previous,
                entries,
                round,
                ..
            }) => (Some(*previous), Some(entries), Some(round)),
            Some(Message::Commit { last, .. }) => (Some(*last), None, Some(&0)),
            Some(Message::InstallSnapshot { round, .. }) => (None, None, Some(round)),
            _ => (None, None, None),
        };
        match response {
            Message::Appended { matched, round, .. } => {
                // The follower may acknowledge the entries of the leader's request, if they are now
                // in its log. It may also acknowledge any index up to its own commit index, because
                // every later leader has the committed entries.
                let is_shown = previous.zip(sent).is_some_and(|(previous, sent)| {
                    has(log, previous, sent) && *matched <= previous.index + sent.len() as Index
                });
                asked == Some(round) && (is_shown || *matched <= after.commit)
            }
            Message::NotAppended {
                rejected,
                conflict,
                first,
                round,
                ..
            } => {
                previous.is_some_and(|it| it.index == *rejected && *conflict != Some(it.term))
                    && (asked, *conflict) == (Some(round), log.term(*rejected))
                    && first <= rejected
            }
            Message::Received {
                last, next, round, ..
            } => {
                let held = after.installing.as_ref().filter(|it| it.last == *last);
                matches!(request, Some(Message::InstallSnapshot { last: sent, .. }) if sent == last)
                    && (asked, *next) == (Some(round), held.map_or(0, |it| it.chunks.len() as u64))
            }
            _ => true,
        }
    })
}

fn forces_first<M: StateMachine, P: Server<M>>(step: &ProtocolStep<'_, P>) -> bool {
    let (before, after) = (step.before, step.after);
    let is_forced_before = |is_sent: fn(&Message<M>) -> bool, is_record: fn(&Record<M>) -> bool| {
        let mut effects = step.effects.iter();
        let first = effects.find_map(|effect| match effect {
            Effect::Persist(record) => is_record(record).then_some(true),
            Effect::Send { message, .. } => is_sent(message).then_some(false),
            _ => None,
        });
        first != Some(false)
    };
    let has_voted = (before.term, before.voted_for) != (after.term, after.voted_for);
    let has_appended = before.log.last() != after.log.last();
    (!has_voted || is_forced_before(|_| true, |it| matches!(it, Record::Term { .. })))
        && (!has_appended
            || is_forced_before(
                |it| matches!(it, Message::Appended { .. }),
                |it| matches!(it, Record::Append { .. } | Record::Snapshot { .. }),
            ))
}

fn tracks_reports<M: StateMachine, P: Server<M>>(step: &ProtocolStep<'_, P>) -> bool {
    let all = leader(step.after).into_iter().flat_map(|it| &it.progress);
    (0..).map(ProcessId).zip(all).all(|(server, progress)| {
        let (matched, round) = reported(step, server);
        progress.matched <= matched && progress.round <= round
    })
}

fn commits_safely<M: StateMachine, P: Server<M>>(
    step: &ProtocolStep<'_, P>,
    first_voters: ProcessSet,
) -> bool {
    let (before, after, index) = (step.before, step.after, step.after.commit);
    let is_reported = step.outputs().all(|output| match *output {
        Output::Committed { last, .. } => last <= index,
        _ => true,
    });
    if index <= before.commit || !is_reported {
        return is_reported;
    }
    if let Some(leader) = leader(before).filter(|_| before.term == after.term) {
        let durable = match *step.input {
            Input::Durable(durable) => durable.max(leader.durable),
            _ => leader.durable,
        };
        let has_entry = |server| match server == step.process {
            true => durable >= index,
            false => reported(step, server).0 >= index,
        };
        return after.log.term(index) == Some(after.term)
            && is_quorum(step, first_voters, has_entry);
    }
    match step.input {
        Input::Start(disk) => index <= disk.log.committed().max(disk.log.before().index),
        Input::Receive { from, .. } => match current_from(step, *from) {
            Some(Message::AppendEntries {
                previous,
                entries,
                commit,
                ..
            }) => {
                index <= (previous.index + entries.len() as Index).min(*commit)
                    && has(&after.log, *previous, entries)
            }
            Some(Message::Commit { last, commit, .. }) => {
                index <= last.index.min(*commit) && has(&after.log, *last, &Entries::default())
            }
            Some(Message::InstallSnapshot { last, .. }) => index == last.index,
            _ => false,
        },
        _ => false,
    }
}

fn confirms_reads<M: StateMachine, P: Server<M>>(
    step: &ProtocolStep<'_, P>,
    first_voters: ProcessSet,
) -> bool {
    step.outputs().all(|output| {
        let Output::Answered { ticket, .. } = output else {
            return true;
        };
        leader(step.before).is_some_and(|leader| {
            let mut pending = leader.reads.iter();
            let pending = pending.find(|it| it.reads.iter().any(|(own, _)| own == ticket));
            let round = pending.map_or(leader.round + 1, |pending| pending.round);
            let confirms = |server| server == step.process || reported(step, server).1 >= round;
            step.after.commit >= leader.first && is_quorum(step, first_voters, confirms)
        })
    })
}

fn replies_on_commit<M: StateMachine, P: Server<M>>(step: &ProtocolStep<'_, P>) -> bool {
    let (before, after) = (step.before, step.after);
    let committed =
        || entries(&after.log).filter(|it| before.commit < it.0 && it.0 <= after.commit);
    step.outputs().all(|output| match output {
        Output::Opened { ticket, session } => committed().any(|(index, _, entry)| {
            index == *session
                && matches!(entry, Entry::OpenSession { ticket: own, .. } if own == ticket)
        }),
        Output::Replied { origin, .. } | Output::Ended { origin } => committed().any(
            |(_, _, entry)| matches!(entry, Entry::Command { origin: Some(own), .. } if own == origin),
        ),
        _ => true,
    })
}
