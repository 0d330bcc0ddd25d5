//! Mutants of Raft: variants with a deliberate bug. Each mutant names the property that it must
//! violate, and the instance (set of model parameters) that exposes the bug.

use std::sync::Arc;

use quorate::protocol::{Effect, ProcessId, ProcessSet};
use quorate::raft::{
    Chunk, ClientId, Configuration, Durable, Index, Log, Message, Output, Position, Published,
    Purpose, Raft, Record, Register, Role, Rules, Sending, Sessions, State, Term, Timer,
};
use quorate::replicated_log::is_probe;
use quorate_actors::mutants::wrong_rules;
use quorate_checker::quotient::SAME_STEPS;
use quorate_system::mutant::{Mutated, instead, unforced};
use quorate_system::reduction::SPENT;

use super::parameters::Parameters;
use super::{
    bounded_liveness, election_timer, liveness, local_rules, properties, protocol, steadiness,
    ties, transfers,
};
use crate::logs::check_quorum::KEEPS_LEADER;
use crate::logs::goals::{SERVES, SETTLES};
use crate::mutant::{self, constant_rule, not_forced, rule, sent_message, wrong_rule};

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

wrong_rule!(
    /// A leader commits a log entry once two servers store it. With five or more servers, an
    /// election quorum can exclude both of those servers.
    CommitsWithTwo,
    fn is_quorum(
        &self,
        configuration: &Configuration,
        purpose: Purpose,
        servers: ProcessSet,
    ) -> bool {
        match purpose {
            Purpose::Commitment => servers.len() >= 2.min(configuration.voters.len()),
            Purpose::Election | Purpose::Reading | Purpose::Leading => {
                Published.is_quorum(configuration, purpose, servers)
            }
        }
    }
);

/// A server never adopts a higher term. It can vote once for a candidate with a higher term, but
/// the vote carries the voter's old term and does not count. As a result, no leader is elected.
#[derive(Clone, Copy, Debug)]
struct NeverAdoptsTerm;

impl Rules for NeverAdoptsTerm {
    fn term(&self, current: Term, _: Term) -> Term {
        current
    }

    fn may_vote(
        &self,
        current: Term,
        asked: Term,
        voted_for: Option<ProcessId>,
        _: ProcessId,
    ) -> bool {
        asked > current && voted_for.is_none()
    }
}

type Server = State<Register>;
type Effects = Vec<Effect<Raft<Register, &'static dyn Rules>>>;

/// A follower acknowledges entries even if its log does not match the leader's.
fn nacks_are_acks(_: &Server, _: &Server, effects: Effects) -> Effects {
    instead(effects, |message| match *message {
        Message::NotAppended {
            term,
            rejected: matched,
            round,
            ..
        } => Some(Message::Appended {
            term,
            matched,
            round,
        }),
        _ => None,
    })
}

/// A server answers a stale leader with `NotAppended` instead of `StaleTerm`. The answer carries
/// the server's newer term. If the stale leader wins that term before the answer arrives, it can
/// count the answer as a confirmation of its leadership, which it needs to serve a read.
fn confirms_earlier_rounds(_: &Server, _: &Server, effects: Effects) -> Effects {
    instead(effects, |message| match *message {
        Message::StaleTerm { term } => Some(Message::NotAppended {
            term,
            rejected: 0,
            conflict: None,
            first: 0,
            round: 1,
        }),
        _ => None,
    })
}

/// A leader counts its own log entries as durable before they reach its disk. `ReportDurable` waits
/// only for the writes that precede it, and this mutant moves it ahead of the step's writes.
fn counts_itself_at_once(_: &Server, now: &Server, mut effects: Effects) -> Effects {
    if matches!(now.role, Role::Leader(_)) {
        effects.sort_by_key(|effect| !matches!(effect, Effect::ReportDurable(_)));
    }
    effects
}

/// A leader omits the client sessions from the snapshots that it sends.
fn sends_no_sessions(_: &Server, _: &Server, mut effects: Effects) -> Effects {
    for effect in &mut effects {
        if let Effect::Send { message, .. } = effect
            && let Message::InstallSnapshot {
                chunk: Chunk::Sessions(sessions),
                ..
            } = message
        {
            *sessions = Sessions::default();
        }
    }
    effects
}

/// A server loses the client sessions when it restores its snapshot.
fn restores_no_sessions(_: ProcessId, durable: &mut Durable<Register>) {
    let Some(snapshot) = &mut durable.snapshot else {
        return;
    };
    for chunk in &mut Arc::make_mut(snapshot).chunks {
        if let Chunk::Sessions(sessions) = chunk {
            *sessions = Sessions::default();
        }
    }
}

/// Recovery drops the log entries after the snapshot, and relabels the snapshot as if it included
/// them.
fn restores_snapshot_alone(_: ProcessId, durable: &mut Durable<Register>) {
    let last = durable.log.last();
    if let Some(snapshot) = &mut durable.snapshot {
        Arc::make_mut(snapshot).last = last;
        durable.log = Log::after(last);
    }
}

/// The target of a leadership transfer sends an ordinary `RequestVote`. Servers that still follow
/// the old leader may ignore that request.
fn asks_as_others_do(_: &Server, _: &Server, mut effects: Effects) -> Effects {
    for effect in &mut effects {
        if let Effect::Send { message, .. } = effect
            && let Message::RequestVoteInTransfer { term, last } = *message
        {
            *message = Message::RequestVote { term, last };
        }
    }
    effects
}

/// While a server is collecting pre-votes for itself, it refuses to grant any to other servers.
fn refuses_pre_votes(before: &Server, _: &Server, mut effects: Effects) -> Effects {
    for effect in &mut effects {
        if let Effect::Send { message, .. } = effect
            && let Message::PreVote { granted, .. } = message
        {
            *granted &= !matches!(before.role, Role::PreCandidate { .. });
        }
    }
    effects
}

/// During a leadership transfer, the leader fails to resend `TimeoutNow`.
fn tells_once(before: &Server, _: &Server, effects: Effects) -> Effects {
    let has_told = match &before.role {
        Role::Leader(leader) => leader
            .transfer
            .is_some_and(|transfer| transfer.to.is_some()),
        _ => false,
    };
    match has_told {
        true => unsent(effects, |message| {
            matches!(message, Message::TimeoutNow { .. })
        }),
        false => effects,
    }
}

/// A pre-candidate becomes a candidate without forcing its new term and vote to disk.
fn campaigns_lazily(before: &Server, now: &Server, effects: Effects) -> Effects {
    match (&before.role, &now.role) {
        (Role::PreCandidate { .. }, Role::Candidate { .. }) => {
            unforced(effects, |record| matches!(record, Record::Term { .. }))
        }
        _ => effects,
    }
}

fn resends_without_asking(_: &Server, now: &Server, mut effects: Effects) -> Effects {
    for effect in &mut effects {
        if let (Effect::Send { to, message }, Role::Leader(leader)) = (effect, &now.role)
            && let Sending::Snapshot(sent) = &leader.progress[*to].sending
            && matches!(message, Message::AppendEntries { .. })
            && let Some(part) = sent.snapshot.part(sent.received)
        {
            *message = Message::InstallSnapshot {
                term: now.term,
                last: part.last,
                number: part.number,
                chunks: part.chunks,
                chunk: part.chunk,
                round: leader.round,
            };
        }
    }
    effects
}

/// During a leadership transfer, the leader should send `TimeoutNow` once its successor's match
/// index equals the last log index. This mutant uses the log's length instead, which is less than
/// the last index after a compaction.
fn compares_with_length(_: &Server, now: &Server, mut effects: Effects) -> Effects {
    if let Role::Leader(leader) = &now.role {
        let length = now.log.entries().count() as Index;
        effects.retain(|effect| match effect {
            Effect::Send {
                to,
                message: Message::TimeoutNow { .. },
            } => leader.progress[*to].matched == length,
            _ => true,
        });
    }
    effects
}

/// A server answers every command of a client session with the reply to the session's first
/// command.
fn repeats_first_reply(before: &Server, _: &Server, mut effects: Effects) -> Effects {
    for effect in &mut effects {
        if let Effect::Emit(Output::Replied { origin, reply }) = effect {
            let mut sessions = before.applied.sessions.iter();
            let session = sessions.find(|(index, _)| *index == origin.session);
            *reply = session
                .and_then(|(_, session)| session.reply)
                .unwrap_or(*reply);
        }
    }
    effects
}

fn unsent(mut effects: Effects, is_unsent: fn(&Message<Register>) -> bool) -> Effects {
    effects.retain(|effect| !matches!(effect, Effect::Send { message, .. } if is_unsent(message)));
    effects
}

/// A leader omits the commit index from its heartbeats. If a follower misses the last update of the
/// commit index, or forgets it in a restart, that follower never applies the last log entry.
fn heartbeats_without_commit(_: &Server, _: &Server, mut effects: Effects) -> Effects {
    for effect in &mut effects {
        if let Effect::Send {
            message: Message::AppendEntries {
                entries, commit, ..
            },
            ..
        } = effect
            && entries.is_empty()
        {
            *commit = 0;
        }
    }
    effects
}

/// All mutants.
pub const MUTANTS: &[Mutant] = &[
    mutant::named("never-adopts-term")
        .summary("a server never adopts a higher term")
        .violates(properties::LEADS, "election")
        .bug(Bug::Rule("term", &NeverAdoptsTerm)),
    mutant::named("adopts-any-term")
        .summary("a server adopts any term, even a lower one")
        .violates(properties::TERMS_GROW, "election")
        .bug(rule!(
            fn term(&self, _: Term, heard: Term) -> Term {
                heard
            }
        )),
    mutant::named("ignores-voted-for")
        .summary("a server ignores votedFor when it votes")
        .violates(properties::ELECTION_SAFETY, "election")
        .bug(Bug::Rule("may_vote", &wrong_rules::IgnoresVotedFor)),
    mutant::named("counts-earlier-votes")
        .summary("a candidate counts votes from earlier terms")
        .violates(SPENT, "overlap-two")
        .bug(rule!(
            fn counts_vote(&self, _: Term, _: Term, granted: bool) -> bool {
                granted
            }
        )),
    mutant::named("counts-refusals")
        .summary("a candidate counts rejections as votes")
        .violates(SPENT, "overlap-two")
        .bug(rule!(
            fn counts_vote(&self, current: Term, answered: Term, _: bool) -> bool {
                answered == current
            }
        )),
    mutant::named("counts-earlier-answers")
        .summary("a leader counts acknowledgements from earlier terms")
        .violates(SPENT, "crash")
        .bug(constant_rule!(fn counts_answer(Term, Term) -> bool = true)),
    mutant::named("half-is-a-quorum")
        .summary("half of the servers count as a quorum")
        .violates(properties::ELECTION_SAFETY, "election-two")
        .bug(rule!(
            fn is_quorum(&self, configuration: &Configuration, _: Purpose, servers: ProcessSet) -> bool {
                servers.len() >= configuration.voters.len() / 2
            }
        )),
    mutant::named("counts-peers-only")
        .summary("the quorum size ignores the server itself")
        .violates(properties::ELECTION_SAFETY, "election-four")
        .bug(rule!(
            fn is_quorum(&self, configuration: &Configuration, _: Purpose, servers: ProcessSet) -> bool {
                let peers = configuration.voters.len() - 1;
                servers.len() > peers / 2
            }
        )),
    mutant::named("restart-loses-vote")
        .summary("a restart loses votedFor")
        .violates(properties::ELECTION_SAFETY, "election-crash")
        .bug(Bug::Recovered(|_, durable| durable.voted_for = None)),
    mutant::named("restart-loses-term")
        .summary("a restart loses currentTerm and votedFor")
        .violates(properties::ELECTION_SAFETY, "election-crash")
        .bug(Bug::Recovered(|_, durable| {
            durable.term = 0;
            durable.voted_for = None;
        })),
    mutant::named("vote-not-forced")
        .summary("a server sends its vote before it is durable")
        .violates(properties::ELECTION_SAFETY, "election-crash")
        .bug(not_forced!(Record::Term { .. })),
    mutant::named("restart-loses-log")
        .summary("a restart loses the log")
        .violates(properties::LEADER_COMPLETENESS, "crash")
        .bug(Bug::Recovered(|_, durable| durable.log.truncate(0))),
    mutant::named("restart-loses-last-entry")
        .summary("a restart loses the last log entry")
        .violates(properties::LEADER_COMPLETENESS, "crash")
        .bug(Bug::Recovered(|_, durable| {
            let last = durable.log.last().index;
            durable.log.truncate(last.saturating_sub(1));
        })),
    mutant::named("entries-not-forced")
        .summary("a follower acknowledges entries before they are durable")
        .violates(properties::ANSWERS_ARE_DURABLE, "overlap")
        .bug(not_forced!(Record::Append { .. })),
    mutant::named("counts-itself-at-once")
        .summary("a leader counts itself before its entries are durable")
        .violates(properties::STATE_MACHINE_SAFETY, "overlap-crash")
        .bug(Bug::Effects(counts_itself_at_once)),
    mutant::named("commits-with-two")
        .summary("two replicas commit an entry, in a cluster of any size")
        .violates(properties::LEADER_COMPLETENESS, "five")
        .bug(CommitsWithTwo::BUG),
    mutant::named("any-log-will-do")
        .summary("a voter skips the up-to-date check of the candidate's log")
        .violates(properties::LEADER_COMPLETENESS, "replication")
        .bug(Bug::Rule("is_up_to_date", &wrong_rules::AnyLogWillDo)),
    mutant::named("longer-log-wins")
        .summary("the up-to-date check compares only log lengths")
        .violates(properties::LEADER_COMPLETENESS, "figure-8")
        .bug(rule!(
            fn is_up_to_date(&self, candidate: Position, own: Position) -> bool {
                candidate.index >= own.index
            }
        )),
    mutant::named("length-before-term")
        .summary("the up-to-date check puts length before term")
        .violates(properties::LEADER_COMPLETENESS, "commands")
        .bug(rule!(
            fn is_up_to_date(&self, candidate: Position, own: Position) -> bool {
                (candidate.index, candidate.term) >= (own.index, own.term)
            }
        )),
    mutant::named("replaces-all")
        .summary("a follower truncates its log without a conflict")
        .violates(properties::LEADER_COMPLETENESS, "replication")
        .bug(rule!(
            fn replaces_from(&self, previous: Index, _: Option<Index>) -> Option<Index> {
                Some(previous + 1)
            }
        )),
    mutant::named("never-replaces")
        .summary("a follower never replaces conflicting entries")
        .violates(properties::LEADER_COMPLETENESS, "figure-8")
        .bug(constant_rule!(fn replaces_from(Index, Option<Index>) -> Option<Index> = None)),
    mutant::named("checks-no-term")
        .summary("a follower does not check prevLogTerm")
        .violates(properties::LOG_MATCHING, "commands")
        .bug(rule!(
            fn matches(&self, here: Option<Term>, _: Term) -> bool {
                here.is_some()
            }
        )),
    mutant::named("commits-what-is-there")
        .summary("a follower commits unchecked entries")
        .violates(properties::STATE_MACHINE_SAFETY, "heartbeats")
        .bug(rule!(
            fn commits_to(&self, leader: Index, _: Index) -> Index {
                leader
            }
        )),
    mutant::named("nacks-are-acks")
        .summary("a follower acknowledges entries it rejects")
        .violates(properties::LEADER_COMPLETENESS, "heartbeats")
        .bug(Bug::Effects(nacks_are_acks)),
    mutant::named("commits-alone")
        .summary("a leader commits without replicating")
        .violates(properties::LEADER_COMPLETENESS, "replication")
        .bug(rule!(
            fn is_quorum(
                &self,
                configuration: &Configuration,
                purpose: Purpose,
                servers: ProcessSet,
            ) -> bool {
                purpose == Purpose::Commitment || Published.is_quorum(configuration, purpose, servers)
            }
        )),
    mutant::named("figure-8")
        .summary("a leader commits an old term's entry by counting replicas")
        .violates(properties::LEADER_COMPLETENESS, "figure-8")
        .bug(constant_rule!(fn commits(Term, Term) -> bool = true)),
    mutant::named("conflict-stays-behind-snapshot")
        .summary("a conflicting log survives a snapshot")
        .violates(properties::LOG_TERMS_GROW, "snapshot")
        .bug(constant_rule!(fn keeps_suffix(Option<Term>, Term) -> bool = true)),
    mutant::named("installs-old-snapshots")
        .summary("a follower installs an outdated snapshot")
        .violates(properties::COMMITS_GROW, "snapshot-late")
        .bug(Bug::Rule("is_old_snapshot", &wrong_rules::InstallsOldSnapshots)),
    mutant::named("sends-no-sessions")
        .summary("a leader sends snapshots without client sessions")
        .violates(properties::REPLICAS_AGREE, "snapshot-sessions")
        .bug(Bug::Effects(sends_no_sessions)),
    mutant::named("restores-no-sessions")
        .summary("a restart loses the snapshot's client sessions")
        .violates(properties::REPLICAS_AGREE, "snapshot-sessions-crash")
        .bug(Bug::Recovered(restores_no_sessions)),
    mutant::named("counts-earlier-rounds")
        .summary("responses from an earlier term confirm a read")
        .violates(properties::CONFIRMED_IN_TERM, "leads-again")
        .bug(constant_rule!(fn confirms(Term, Term) -> bool = true)),
    mutant::named("confirms-earlier-rounds")
        .summary("a server treats an old term's request as current")
        .violates(properties::ROUNDS_BEGUN, "reads-late")
        .bug(Bug::Effects(confirms_earlier_rounds)),
    mutant::named("reads-without-quorum")
        .summary("a leader serves reads without a quorum check")
        .violates(properties::LINEARIZABLE, "reads")
        .bug(Bug::Rule("is_confirmed", &wrong_rules::ReadsWithoutQuorum)),
    mutant::named("reads-before-own-entry")
        .summary("a new leader serves reads before its first commit")
        .violates(properties::LINEARIZABLE, "reads")
        .bug(Bug::Rule("read_index", &wrong_rules::ReadsBeforeOwnEntry)),
    mutant::named("marks-all")
        .summary("a server marks uncommitted entries as committed")
        .violates(properties::STATE_MACHINE_SAFETY, "crash-marked")
        .bug(rule!(
            fn marks(&self, _: Index, last: Index) -> Index {
                last
            }
        )),
    mutant::named("lets-strangers-in")
        .summary("any client can use a session that it guesses")
        .violates(properties::NOT_FORGED, "stranger")
        .bug(constant_rule!(fn may_use(ClientId, ClientId) -> bool = true)),
    mutant::named("applies-again")
        .summary("a retried command is applied again")
        .violates(properties::APPLIED_ONCE, "sessions")
        .bug(Bug::Rule("is_repeated", &wrong_rules::AppliesAgain)),
    mutant::named("does-not-count-itself")
        .summary("a candidate does not count its own vote")
        .violates(liveness::ELECTED, "elected-without-one")
        .bug(rule!(
            fn first_votes(&self, _: ProcessId, _: ProcessSet) -> ProcessSet {
                ProcessSet::default()
            }
        )),
    mutant::named("keeps-its-vote")
        .summary("a server keeps votedFor in a new term")
        .violates(liveness::ELECTED, "elected-without-one")
        .bug(rule!(
            fn vote_in_new_term(&self, voted_for: Option<ProcessId>) -> Option<ProcessId> {
                voted_for
            }
        )),
    mutant::named("wants-a-longer-log")
        .summary("a voter rejects an equally up-to-date log")
        .violates(liveness::ELECTED, "elected")
        .bug(rule!(
            fn is_up_to_date(&self, candidate: Position, own: Position) -> bool {
                candidate > own
            }
        )),
    mutant::named("votes-in-odd-terms")
        .summary("a server votes only in odd terms")
        .violates(SAME_STEPS, "endless-elections")
        .bug(rule!(
            fn may_vote(
                &self,
                current: Term,
                asked: Term,
                voted_for: Option<ProcessId>,
                candidate: ProcessId,
            ) -> bool {
                asked % 2 == 1 && Published.may_vote(current, asked, voted_for, candidate)
            }
        )),
    mutant::named("pre-votes-are-votes")
        .summary("a candidate counts pre-votes as votes")
        .violates(properties::ELECTION_SAFETY, "pre-vote")
        .bug(rule!(
            fn first_votes(&self, _: ProcessId, pre_votes: ProcessSet) -> ProcessSet {
                pre_votes
            }
        )),
    mutant::named("pre-candidates-refuse")
        .summary("pre-candidates deny each other pre-votes")
        .violates(liveness::ELECTED, "elected-pre-vote")
        .bug(Bug::Effects(refuses_pre_votes)),
    mutant::named("ignores-heartbeats")
        .summary("a leader's messages do not restart the election timer")
        .violates(election_timer::RESTARTS, "steady")
        .bug(Bug::Effects(|before, after, mut effects| {
            let follows =
                matches!(&after.role, Role::Follower(follower) if follower.leader.is_some());
            if follows && before.role == after.role {
                effects.retain(|effect| *effect != Effect::SetTimer(Timer::Election));
            }
            effects
        })),
    mutant::named("refusal-restarts-timer")
        .summary("a server restarts its election timer when it rejects a candidate")
        .violates(election_timer::RESTARTS, "steady")
        .bug(Bug::Effects(|_, after, mut effects| {
            let rejects = effects.iter().any(|effect| {
                matches!(sent_message(effect), Some(Message::Vote { granted: false, .. }))
            });
            if rejects && !matches!(after.role, Role::Leader(_)) {
                effects.push(Effect::SetTimer(Timer::Election));
            }
            effects
        })),
    mutant::named("hears-candidates")
        .summary("a server with a live leader supports other candidates")
        .violates(steadiness::STAYS, "returns")
        .bug(constant_rule!(fn hears_candidates(bool) -> bool = true)),
    mutant::named("leads-on")
        .summary("a leader without a quorum never steps down")
        .violates(steadiness::LED_DESPITE_CUT, "one-way")
        .bug(constant_rule!(fn leads_on(u16, u16) -> bool = true)),
    mutant::named("hands-over-early")
        .summary("a leader transfers to a lagging server")
        .violates(transfers::SUCCEEDS, "transfer")
        .bug(constant_rule!(fn may_take_over(Index, Index) -> bool = true)),
    mutant::named("hands-over-once")
        .summary("a leader never resends a lost TimeoutNow")
        .violates(transfers::SUCCEEDS, "transfer")
        .bug(Bug::Effects(tells_once)),
    mutant::named("no-vote-in-transfer")
        .summary("followers deny votes to the target of a transfer")
        .violates(transfers::SUCCEEDS, "transfer")
        .bug(Bug::Effects(asks_as_others_do)),
    mutant::named("never-gives-up")
        .summary("a leader never aborts a failed leadership transfer")
        .violates(transfers::ENDS, "transfer-crash")
        .bug(Bug::Rule("gives_up_transfer", &wrong_rules::NeverAbortsTransfers)),
    mutant::named("never-refuses")
        .summary("a follower never reports a log mismatch")
        .violates(bounded_liveness::CATCHES_UP, "catches-up")
        .bug(Bug::Effects(|_, _, effects| {
            unsent(effects, |message| {
                matches!(message, Message::NotAppended { .. })
            })
        })),
    mutant::named("heartbeat-without-commit")
        .summary("a follower takes no commit index from a heartbeat")
        .violates(SETTLES, "two-commands")
        .bug(Bug::Effects(heartbeats_without_commit)),
    mutant::named("snapshot-covers-all")
        .summary("a restart assumes that the snapshot covers the whole log")
        .violates(properties::REPLICAS_AGREE, "snapshot-first")
        .bug(Bug::Recovered(restores_snapshot_alone)),
    mutant::named("never-sends-snapshots")
        .summary("a leader never sends snapshots")
        .violates(bounded_liveness::CATCHES_UP, "catches-up-by-snapshot")
        .bug(Bug::Effects(|_, _, effects| {
            unsent(effects, |message| {
                matches!(message, Message::InstallSnapshot { .. })
            })
        })),
    mutant::named("resends-without-asking")
        .summary("a leader resends a chunk at each heartbeat, in place of a probe")
        .violates(super::promises::ASKS, "snapshot")
        .bug(Bug::Effects(resends_without_asking)),
    mutant::named("jams-window")
        .summary("a lost acknowledgement takes a slot of the leader's window forever")
        .violates(SERVES, "two-commands")
        .bug(rule!(
            fn frees_window(&self, last: Index, acknowledged: Index) -> bool {
                last == acknowledged
            }
        )),
    mutant::named("never-probes")
        .summary("a leader never asks whether a chunk was lost")
        .violates(SETTLES, "snapshot-restart")
        .bug(Bug::Effects(|_, _, effects| {
            unsent(
                effects,
                |message| matches!(message, Message::AppendEntries { previous, .. } if is_probe(previous.index)),
            )
        })),
    mutant::named("pre-vote-term-not-forced")
        .summary("after a pre-vote, the new term and vote are not forced")
        .violates(properties::ANSWERS_ARE_DURABLE, "mix-12")
        .bug(Bug::Effects(campaigns_lazily)),
    mutant::named("transfer-skips-log-check")
        .summary("votes in a leadership transfer skip the log comparison")
        .violates(local_rules::ELECTION_RESTRICTION, "mix-78")
        .bug(Bug::Rule("compares_logs_in_transfer", &wrong_rules::TransferSkipsLogCheck)),
    mutant::named("transfer-compares-length")
        .summary("a transfer compares the match index with the log's length")
        .violates(transfers::SUCCEEDS, "mix-37")
        .bug(Bug::Effects(compares_with_length)),
    mutant::named("marks-leaders-commit")
        .summary("a follower persists the leader's commit index, beyond what matches")
        .violates(local_rules::MARKS_COMMITTED, "mix-9")
        .bug(rule!(
            fn persists_commit(&self, _: Index, leader: Index) -> Index {
                leader
            }
        )),
    mutant::named("mixes-snapshot-chunks")
        .summary("a follower mixes the chunks of two snapshots")
        .violates(local_rules::APPLIES_THE_LOG, "mix-31")
        .bug(Bug::Rule("continues_snapshot", &wrong_rules::MixesSnapshotChunks)),
    mutant::named("repeats-first-reply")
        .summary("a session answers every command with its first reply")
        .violates(properties::LINEARIZABLE, "mix-29")
        .bug(Bug::Effects(repeats_first_reply)),
    mutant::named("forgets-responses")
        .summary("a quorum must respond within one heartbeat interval")
        .violates(KEEPS_LEADER, "quorum-of-five")
        .bug(constant_rule!(fn forgets_responses(bool) -> bool = true)),
    mutant::named("never-defers")
        .summary("a pre-candidate campaigns against a better rival")
        .violates(ties::DEFERS, "ties")
        .bug(rule!(
            fn defers_to(&self, _: (Position, ProcessId), _: (Position, ProcessId)) -> bool {
                false
            }
        )),
    mutant::named("gives-up-for-rival")
        .summary("a pre-candidate that has deferred discards its pre-votes")
        .violates(ties::RESUMES, "ties")
        .bug(constant_rule!(fn campaigns_after_deferring(bool) -> bool = false)),
];
