//! Mutants of Raft: variants with a deliberate bug. Each mutant names the property that it must
//! violate, and the instance (set of model parameters) that exposes the bug.

use std::sync::Arc;

use quorate::protocol::{Effect, ProcessId, ProcessSet};
use quorate::raft::{
    Chunk, ClientId, Configuration, Durable, Index, Log, Message, Output, Position, Published,
    Purpose, Raft, Record, Register, Role, Rules, Sending, Sessions, State, Term, Timer,
};
use quorate::replicated_log::is_probe;
use quorate_checker::quotient::SAME_STEPS;

use super::parameters::Parameters;
use super::{
    bounded_liveness, election_timer, liveness, local_rules, properties, protocol, steadiness,
    ties, transfers,
};
use crate::logs::check_quorum::KEEPS_LEADER;
use crate::logs::goals::{SERVES, SETTLES};
use crate::mutant::{self, Mutated, instead, unforced, wrong_rule};
use crate::reduction::SPENT;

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
pub type Bug = mutant::Bug<&'static dyn Rules, Raft<Register, &'static dyn Rules>>;

impl Mutant {
    /// Builds the protocol with this mutant's bug.
    pub fn protocol(&self, parameters: &Parameters) -> MutatedRaft {
        self.bug
            .put_into(|wrong| protocol(parameters, wrong.unwrap_or(&Published)))
    }
}

wrong_rule! {
    JamsWindow,
    fn frees_window(&self, last: Index, acknowledged: Index) -> bool {
        last == acknowledged
    }
}

wrong_rule!(
    AdoptsAnyTerm,
    fn term(&self, _: Term, heard: Term) -> Term {
        heard
    }
);
wrong_rule!(
    IgnoresVotedFor,
    fn may_vote(&self, current: Term, asked: Term, _: Option<ProcessId>, _: ProcessId) -> bool {
        asked == current
    }
);
wrong_rule!(
    VotesInOddTerms,
    fn may_vote(
        &self,
        current: Term,
        asked: Term,
        voted_for: Option<ProcessId>,
        candidate: ProcessId,
    ) -> bool {
        asked % 2 == 1 && Published.may_vote(current, asked, voted_for, candidate)
    }
);
wrong_rule!(
    CountsEarlierVotes,
    fn counts_vote(&self, _: Term, _: Term, granted: bool) -> bool {
        granted
    }
);
wrong_rule!(
    CountsRefusals,
    fn counts_vote(&self, current: Term, answered: Term, _: bool) -> bool {
        answered == current
    }
);
wrong_rule!(
    CountsAnyAnswer,
    fn counts_answer(&self, _: Term, _: Term) -> bool {
        true
    }
);
wrong_rule!(
    HalfIsEnough,
    fn is_quorum(&self, configuration: &Configuration, _: Purpose, servers: ProcessSet) -> bool {
        servers.len() >= configuration.voters.len() / 2
    }
);
wrong_rule!(
    CountsPeersOnly,
    fn is_quorum(&self, configuration: &Configuration, _: Purpose, servers: ProcessSet) -> bool {
        let peers = configuration.voters.len() - 1;
        servers.len() > peers / 2
    }
);
wrong_rule!(
    CommitsAlone,
    fn is_quorum(
        &self,
        configuration: &Configuration,
        purpose: Purpose,
        servers: ProcessSet,
    ) -> bool {
        purpose == Purpose::Commitment || Published.is_quorum(configuration, purpose, servers)
    }
);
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
wrong_rule!(
    AnyLogWillDo,
    fn is_up_to_date(&self, _: Position, _: Position) -> bool {
        true
    }
);
wrong_rule!(
    LongerLogWins,
    fn is_up_to_date(&self, candidate: Position, own: Position) -> bool {
        candidate.index >= own.index
    }
);
wrong_rule!(
    LengthBeforeTerm,
    fn is_up_to_date(&self, candidate: Position, own: Position) -> bool {
        (candidate.index, candidate.term) >= (own.index, own.term)
    }
);
wrong_rule!(
    ReplacesAll,
    fn replaces_from(&self, previous: Index, _: Option<Index>) -> Option<Index> {
        Some(previous + 1)
    }
);
wrong_rule!(
    NeverReplaces,
    fn replaces_from(&self, _: Index, _: Option<Index>) -> Option<Index> {
        None
    }
);
wrong_rule!(
    ChecksNoTerm,
    fn matches(&self, here: Option<Term>, _: Term) -> bool {
        here.is_some()
    }
);
wrong_rule!(
    CommitsWhatIsThere,
    fn commits_to(&self, leader: Index, _: Index) -> Index {
        leader
    }
);
wrong_rule!(
    CommitsAnyTerm,
    fn commits(&self, _: Term, _: Term) -> bool {
        true
    }
);
wrong_rule!(
    KeepsAnySuffix,
    fn keeps_suffix(&self, _: Option<Term>, _: Term) -> bool {
        true
    }
);
wrong_rule!(
    InstallsOldSnapshots,
    fn is_old_snapshot(&self, _: Index, _: Index) -> bool {
        false
    }
);
wrong_rule!(
    DoesNotVoteForItself,
    fn first_votes(&self, _: ProcessId, _: ProcessSet) -> ProcessSet {
        ProcessSet::default()
    }
);
wrong_rule!(
    KeepsItsVote,
    fn vote_in_new_term(&self, voted_for: Option<ProcessId>) -> Option<ProcessId> {
        voted_for
    }
);
wrong_rule!(
    WantsMoreThanItHas,
    fn is_up_to_date(&self, candidate: Position, own: Position) -> bool {
        candidate > own
    }
);

wrong_rule!(
    NeedsNoQuorumToRead,
    fn is_confirmed(&self, _: u64, _: u64) -> bool {
        true
    }
);
wrong_rule!(
    ReadsWhatItKnows,
    fn read_index(&self, commit: Index, _: Index) -> Index {
        commit
    }
);
wrong_rule!(
    CountsEarlierRounds,
    fn confirms(&self, _: Term, _: Term) -> bool {
        true
    }
);
wrong_rule!(
    PreVotesAreVotes,
    fn first_votes(&self, _: ProcessId, pre_votes: ProcessSet) -> ProcessSet {
        pre_votes
    }
);
wrong_rule!(
    HearsCandidates,
    fn hears_candidates(&self, _: bool) -> bool {
        true
    }
);
wrong_rule!(
    LeadsOn,
    fn leads_on(&self, _: u16, _: u16) -> bool {
        true
    }
);
wrong_rule!(
    ForgetsResponses,
    fn forgets_responses(&self, _: bool) -> bool {
        true
    }
);
wrong_rule!(
    NeverDefers,
    fn defers_to(&self, _: (Position, ProcessId), _: (Position, ProcessId)) -> bool {
        false
    }
);
wrong_rule!(
    GivesUpForRival,
    fn campaigns_after_deferring(&self, _: bool) -> bool {
        false
    }
);
wrong_rule!(
    HandsOverEarly,
    fn may_take_over(&self, _: Index, _: Index) -> bool {
        true
    }
);
wrong_rule!(
    NeverGivesUp,
    fn gives_up_transfer(&self, _: u16, _: u16) -> bool {
        false
    }
);
wrong_rule!(
    MarksAll,
    fn marks(&self, _: Index, last: Index) -> Index {
        last
    }
);
wrong_rule!(
    LetsStrangersIn,
    fn may_use(&self, _: ClientId, _: ClientId) -> bool {
        true
    }
);
wrong_rule!(
    AppliesAgain,
    fn is_repeated(&self, _: u64, _: u64) -> bool {
        false
    }
);
wrong_rule!(
    TrustsTransfers,
    fn compares_logs_in_transfer(&self) -> bool {
        false
    }
);
wrong_rule!(
    PersistsLeadersCommit,
    fn persists_commit(&self, _: Index, leader: Index) -> Index {
        leader
    }
);
wrong_rule!(
    MixesChunks,
    fn continues_snapshot(&self, _: Position, _: Position) -> bool {
        true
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

type Effects = Vec<Effect<Raft<Register, &'static dyn Rules>>>;

/// A follower acknowledges entries even if its log does not match the leader's.
fn nacks_are_acks(_: &State<Register>, _: &State<Register>, effects: Effects) -> Effects {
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
fn confirms_earlier_rounds(_: &State<Register>, _: &State<Register>, effects: Effects) -> Effects {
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
fn counts_itself_at_once(
    _: &State<Register>,
    now: &State<Register>,
    mut effects: Effects,
) -> Effects {
    if matches!(now.role, Role::Leader(_)) {
        effects.sort_by_key(|effect| !matches!(effect, Effect::ReportDurable(_)));
    }
    effects
}

/// A leader omits the client sessions from the snapshots that it sends.
fn sends_no_sessions(_: &State<Register>, _: &State<Register>, mut effects: Effects) -> Effects {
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
fn asks_as_others_do(_: &State<Register>, _: &State<Register>, mut effects: Effects) -> Effects {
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
fn refuses_pre_votes(
    before: &State<Register>,
    _: &State<Register>,
    mut effects: Effects,
) -> Effects {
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
fn tells_once(before: &State<Register>, _: &State<Register>, effects: Effects) -> Effects {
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
fn campaigns_lazily(before: &State<Register>, now: &State<Register>, effects: Effects) -> Effects {
    match (&before.role, &now.role) {
        (Role::PreCandidate { .. }, Role::Candidate { .. }) => {
            unforced(effects, |record| matches!(record, Record::Term { .. }))
        }
        _ => effects,
    }
}

fn resends_without_asking(
    _: &State<Register>,
    now: &State<Register>,
    mut effects: Effects,
) -> Effects {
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
fn compares_with_length(
    _: &State<Register>,
    now: &State<Register>,
    mut effects: Effects,
) -> Effects {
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
fn repeats_first_reply(
    before: &State<Register>,
    _: &State<Register>,
    mut effects: Effects,
) -> Effects {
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
fn heartbeats_without_commit(
    _: &State<Register>,
    _: &State<Register>,
    mut effects: Effects,
) -> Effects {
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
    Mutant {
        name: "never-adopts-term",
        summary: "a server never adopts a higher term",
        breaks: properties::LEADS,
        instance: "election",
        bug: Bug::Rule("term", &NeverAdoptsTerm),
    },
    Mutant {
        name: "adopts-any-term",
        summary: "a server adopts any term, even a lower one",
        breaks: properties::TERMS_GROW,
        instance: "election",
        bug: AdoptsAnyTerm::BUG,
    },
    Mutant {
        name: "ignores-voted-for",
        summary: "a server ignores votedFor when it votes",
        breaks: properties::ELECTION_SAFETY,
        instance: "election",
        bug: IgnoresVotedFor::BUG,
    },
    Mutant {
        name: "counts-earlier-votes",
        summary: "a candidate counts votes from earlier terms",
        breaks: SPENT,
        instance: "overlap-two",
        bug: CountsEarlierVotes::BUG,
    },
    Mutant {
        name: "counts-refusals",
        summary: "a candidate counts rejections as votes",
        breaks: SPENT,
        instance: "overlap-two",
        bug: CountsRefusals::BUG,
    },
    Mutant {
        name: "counts-earlier-answers",
        summary: "a leader counts acknowledgements from earlier terms",
        breaks: SPENT,
        instance: "crash",
        bug: CountsAnyAnswer::BUG,
    },
    Mutant {
        name: "half-is-a-quorum",
        summary: "half of the servers count as a quorum",
        breaks: properties::ELECTION_SAFETY,
        instance: "election-two",
        bug: HalfIsEnough::BUG,
    },
    Mutant {
        name: "counts-peers-only",
        summary: "the quorum size ignores the server itself",
        breaks: properties::ELECTION_SAFETY,
        instance: "election-four",
        bug: CountsPeersOnly::BUG,
    },
    Mutant {
        name: "restart-loses-vote",
        summary: "a restart loses votedFor",
        breaks: properties::ELECTION_SAFETY,
        instance: "election-crash",
        bug: Bug::Recovered(|_, durable| durable.voted_for = None),
    },
    Mutant {
        name: "restart-loses-term",
        summary: "a restart loses currentTerm and votedFor",
        breaks: properties::ELECTION_SAFETY,
        instance: "election-crash",
        bug: Bug::Recovered(|_, durable| {
            durable.term = 0;
            durable.voted_for = None;
        }),
    },
    Mutant {
        name: "vote-not-forced",
        summary: "a server sends its vote before it is durable",
        breaks: properties::ELECTION_SAFETY,
        instance: "election-crash",
        bug: Bug::Effects(|_, _, effects| {
            unforced(effects, |record| matches!(record, Record::Term { .. }))
        }),
    },
    Mutant {
        name: "restart-loses-log",
        summary: "a restart loses the log",
        breaks: properties::LEADER_COMPLETENESS,
        instance: "crash",
        bug: Bug::Recovered(|_, durable| durable.log.truncate(0)),
    },
    Mutant {
        name: "restart-loses-last-entry",
        summary: "a restart loses the last log entry",
        breaks: properties::LEADER_COMPLETENESS,
        instance: "crash",
        bug: Bug::Recovered(|_, durable| {
            let last = durable.log.last().index;
            durable.log.truncate(last.saturating_sub(1));
        }),
    },
    Mutant {
        name: "entries-not-forced",
        summary: "a follower acknowledges entries before they are durable",
        breaks: properties::ANSWERS_ARE_DURABLE,
        instance: "overlap",
        bug: Bug::Effects(|_, _, effects| {
            unforced(effects, |record| matches!(record, Record::Append { .. }))
        }),
    },
    Mutant {
        name: "counts-itself-at-once",
        summary: "a leader counts itself before its entries are durable",
        breaks: properties::STATE_MACHINE_SAFETY,
        instance: "overlap-crash",
        bug: Bug::Effects(counts_itself_at_once),
    },
    Mutant {
        name: "commits-with-two",
        summary: "two replicas commit an entry, in a cluster of any size",
        breaks: properties::LEADER_COMPLETENESS,
        instance: "five",
        bug: CommitsWithTwo::BUG,
    },
    Mutant {
        name: "any-log-will-do",
        summary: "a voter skips the up-to-date check of the candidate's log",
        breaks: properties::LEADER_COMPLETENESS,
        instance: "replication",
        bug: AnyLogWillDo::BUG,
    },
    Mutant {
        name: "longer-log-wins",
        summary: "the up-to-date check compares only log lengths",
        breaks: properties::LEADER_COMPLETENESS,
        instance: "figure-8",
        bug: LongerLogWins::BUG,
    },
    Mutant {
        name: "length-before-term",
        summary: "the up-to-date check puts length before term",
        breaks: properties::LEADER_COMPLETENESS,
        instance: "commands",
        bug: LengthBeforeTerm::BUG,
    },
    Mutant {
        name: "replaces-all",
        summary: "a follower truncates its log without a conflict",
        breaks: properties::LEADER_COMPLETENESS,
        instance: "replication",
        bug: ReplacesAll::BUG,
    },
    Mutant {
        name: "never-replaces",
        summary: "a follower never replaces conflicting entries",
        breaks: properties::LEADER_COMPLETENESS,
        instance: "figure-8",
        bug: NeverReplaces::BUG,
    },
    Mutant {
        name: "checks-no-term",
        summary: "a follower does not check prevLogTerm",
        breaks: properties::LOG_MATCHING,
        instance: "commands",
        bug: ChecksNoTerm::BUG,
    },
    Mutant {
        name: "commits-what-is-there",
        summary: "a follower commits unchecked entries",
        breaks: properties::STATE_MACHINE_SAFETY,
        instance: "heartbeats",
        bug: CommitsWhatIsThere::BUG,
    },
    Mutant {
        name: "nacks-are-acks",
        summary: "a follower acknowledges entries it rejects",
        breaks: properties::LEADER_COMPLETENESS,
        instance: "heartbeats",
        bug: Bug::Effects(nacks_are_acks),
    },
    Mutant {
        name: "commits-alone",
        summary: "a leader commits without replicating",
        breaks: properties::LEADER_COMPLETENESS,
        instance: "replication",
        bug: CommitsAlone::BUG,
    },
    Mutant {
        name: "figure-8",
        summary: "a leader commits an old term's entry by counting replicas",
        breaks: properties::LEADER_COMPLETENESS,
        instance: "figure-8",
        bug: CommitsAnyTerm::BUG,
    },
    Mutant {
        name: "conflict-stays-behind-snapshot",
        summary: "a conflicting log survives a snapshot",
        breaks: properties::LOG_TERMS_GROW,
        instance: "snapshot",
        bug: KeepsAnySuffix::BUG,
    },
    Mutant {
        name: "installs-old-snapshots",
        summary: "a follower installs an outdated snapshot",
        breaks: properties::COMMITS_GROW,
        instance: "snapshot-late",
        bug: InstallsOldSnapshots::BUG,
    },
    Mutant {
        name: "sends-no-sessions",
        summary: "a leader sends snapshots without client sessions",
        breaks: properties::REPLICAS_AGREE,
        instance: "snapshot-sessions",
        bug: Bug::Effects(sends_no_sessions),
    },
    Mutant {
        name: "restores-no-sessions",
        summary: "a restart loses the snapshot's client sessions",
        breaks: properties::REPLICAS_AGREE,
        instance: "snapshot-sessions-crash",
        bug: Bug::Recovered(restores_no_sessions),
    },
    Mutant {
        name: "counts-earlier-rounds",
        summary: "responses from an earlier term confirm a read",
        breaks: properties::CONFIRMED_IN_TERM,
        instance: "leads-again",
        bug: CountsEarlierRounds::BUG,
    },
    Mutant {
        name: "confirms-earlier-rounds",
        summary: "a server treats an old term's request as current",
        breaks: properties::ROUNDS_BEGUN,
        instance: "reads-late",
        bug: Bug::Effects(confirms_earlier_rounds),
    },
    Mutant {
        name: "reads-without-quorum",
        summary: "a leader serves reads without a quorum check",
        breaks: properties::LINEARIZABLE,
        instance: "reads",
        bug: NeedsNoQuorumToRead::BUG,
    },
    Mutant {
        name: "reads-before-own-entry",
        summary: "a new leader serves reads before its first commit",
        breaks: properties::LINEARIZABLE,
        instance: "reads",
        bug: ReadsWhatItKnows::BUG,
    },
    Mutant {
        name: "marks-all",
        summary: "a server marks uncommitted entries as committed",
        breaks: properties::STATE_MACHINE_SAFETY,
        instance: "crash-marked",
        bug: MarksAll::BUG,
    },
    Mutant {
        name: "lets-strangers-in",
        summary: "any client can use a session that it guesses",
        breaks: properties::NOT_FORGED,
        instance: "stranger",
        bug: LetsStrangersIn::BUG,
    },
    Mutant {
        name: "applies-again",
        summary: "a retried command is applied again",
        breaks: properties::APPLIED_ONCE,
        instance: "sessions",
        bug: AppliesAgain::BUG,
    },
    Mutant {
        name: "does-not-count-itself",
        summary: "a candidate does not count its own vote",
        breaks: liveness::ELECTED,
        instance: "elected-without-one",
        bug: DoesNotVoteForItself::BUG,
    },
    Mutant {
        name: "keeps-its-vote",
        summary: "a server keeps votedFor in a new term",
        breaks: liveness::ELECTED,
        instance: "elected-without-one",
        bug: KeepsItsVote::BUG,
    },
    Mutant {
        name: "wants-a-longer-log",
        summary: "a voter rejects an equally up-to-date log",
        breaks: liveness::ELECTED,
        instance: "elected",
        bug: WantsMoreThanItHas::BUG,
    },
    Mutant {
        name: "votes-in-odd-terms",
        summary: "a server votes only in odd terms",
        breaks: SAME_STEPS,
        instance: "split-votes",
        bug: VotesInOddTerms::BUG,
    },
    Mutant {
        name: "pre-votes-are-votes",
        summary: "a candidate counts pre-votes as votes",
        breaks: properties::ELECTION_SAFETY,
        instance: "pre-vote",
        bug: PreVotesAreVotes::BUG,
    },
    Mutant {
        name: "pre-candidates-refuse",
        summary: "pre-candidates deny each other pre-votes",
        breaks: liveness::ELECTED,
        instance: "elected-pre-vote",
        bug: Bug::Effects(refuses_pre_votes),
    },
    Mutant {
        name: "ignores-heartbeats",
        summary: "a leader's messages do not restart the election timer",
        breaks: election_timer::RESTARTS,
        instance: "steady",
        bug: Bug::Effects(|before, after, mut effects| {
            let follows =
                matches!(&after.role, Role::Follower(follower) if follower.leader.is_some());
            if follows && before.role == after.role {
                effects.retain(|effect| *effect != Effect::SetTimer(Timer::Election));
            }
            effects
        }),
    },
    Mutant {
        name: "refusal-restarts-timer",
        summary: "a server restarts its election timer when it rejects a candidate",
        breaks: election_timer::RESTARTS,
        instance: "steady",
        bug: Bug::Effects(|_, after, mut effects| {
            let rejects = effects.iter().any(|effect| {
                matches!(
                    effect,
                    Effect::Send {
                        message: Message::Vote { granted: false, .. },
                        ..
                    }
                )
            });
            if rejects && !matches!(after.role, Role::Leader(_)) {
                effects.push(Effect::SetTimer(Timer::Election));
            }
            effects
        }),
    },
    Mutant {
        name: "hears-candidates",
        summary: "a server with a live leader supports other candidates",
        breaks: steadiness::STAYS,
        instance: "returns",
        bug: HearsCandidates::BUG,
    },
    Mutant {
        name: "leads-on",
        summary: "a leader without a quorum never steps down",
        breaks: steadiness::LED_DESPITE_CUT,
        instance: "one-way",
        bug: LeadsOn::BUG,
    },
    Mutant {
        name: "hands-over-early",
        summary: "a leader transfers to a lagging server",
        breaks: transfers::SUCCEEDS,
        instance: "transfer",
        bug: HandsOverEarly::BUG,
    },
    Mutant {
        name: "hands-over-once",
        summary: "a leader never resends a lost TimeoutNow",
        breaks: transfers::SUCCEEDS,
        instance: "transfer",
        bug: Bug::Effects(tells_once),
    },
    Mutant {
        name: "no-vote-in-transfer",
        summary: "followers deny votes to the target of a transfer",
        breaks: transfers::SUCCEEDS,
        instance: "transfer",
        bug: Bug::Effects(asks_as_others_do),
    },
    Mutant {
        name: "never-gives-up",
        summary: "a leader never aborts a failed leadership transfer",
        breaks: transfers::ENDS,
        instance: "transfer-crash",
        bug: NeverGivesUp::BUG,
    },
    Mutant {
        name: "never-refuses",
        summary: "a follower never reports a log mismatch",
        breaks: bounded_liveness::CATCHES_UP,
        instance: "catches-up",
        bug: Bug::Effects(|_, _, effects| {
            unsent(effects, |message| {
                matches!(message, Message::NotAppended { .. })
            })
        }),
    },
    Mutant {
        name: "heartbeat-without-commit",
        summary: "a follower takes no commit index from a heartbeat",
        breaks: SETTLES,
        instance: "two-commands",
        bug: Bug::Effects(heartbeats_without_commit),
    },
    Mutant {
        name: "snapshot-covers-all",
        summary: "a restart assumes that the snapshot covers the whole log",
        breaks: properties::REPLICAS_AGREE,
        instance: "snapshot-first",
        bug: Bug::Recovered(restores_snapshot_alone),
    },
    Mutant {
        name: "never-sends-snapshots",
        summary: "a leader never sends snapshots",
        breaks: bounded_liveness::CATCHES_UP,
        instance: "catches-up-by-snapshot",
        bug: Bug::Effects(|_, _, effects| {
            unsent(effects, |message| {
                matches!(message, Message::InstallSnapshot { .. })
            })
        }),
    },
    Mutant {
        name: "resends-without-asking",
        summary: "a leader resends a chunk at each heartbeat, in place of a probe",
        breaks: super::promises::ASKS,
        instance: "snapshot",
        bug: Bug::Effects(resends_without_asking),
    },
    Mutant {
        name: "jams-window",
        summary: "a lost acknowledgement takes a slot of the leader's window forever",
        breaks: SERVES,
        instance: "two-commands",
        bug: JamsWindow::BUG,
    },
    Mutant {
        name: "never-probes",
        summary: "a leader never asks whether a chunk was lost",
        breaks: SETTLES,
        instance: "snapshot-restart",
        bug: Bug::Effects(|_, _, effects| {
            unsent(
                effects,
                |message| matches!(message, Message::AppendEntries { previous, .. } if is_probe(previous.index)),
            )
        }),
    },
    Mutant {
        name: "pre-vote-term-not-forced",
        summary: "after a pre-vote, the new term and vote are not forced",
        breaks: properties::ANSWERS_ARE_DURABLE,
        instance: "mix-12",
        bug: Bug::Effects(campaigns_lazily),
    },
    Mutant {
        name: "transfer-skips-log-check",
        summary: "votes in a leadership transfer skip the log comparison",
        breaks: local_rules::ELECTION_RESTRICTION,
        instance: "mix-78",
        bug: TrustsTransfers::BUG,
    },
    Mutant {
        name: "transfer-compares-length",
        summary: "a transfer compares the match index with the log's length",
        breaks: transfers::SUCCEEDS,
        instance: "mix-37",
        bug: Bug::Effects(compares_with_length),
    },
    Mutant {
        name: "marks-leaders-commit",
        summary: "a follower persists the leader's commit index, beyond what matches",
        breaks: local_rules::MARKS_COMMITTED,
        instance: "mix-9",
        bug: PersistsLeadersCommit::BUG,
    },
    Mutant {
        name: "mixes-snapshot-chunks",
        summary: "a follower mixes the chunks of two snapshots",
        breaks: local_rules::APPLIES_THE_LOG,
        instance: "mix-31",
        bug: MixesChunks::BUG,
    },
    Mutant {
        name: "repeats-first-reply",
        summary: "a session answers every command with its first reply",
        breaks: properties::LINEARIZABLE,
        instance: "mix-29",
        bug: Bug::Effects(repeats_first_reply),
    },
    Mutant {
        name: "forgets-responses",
        summary: "a quorum must respond within one heartbeat interval",
        breaks: KEEPS_LEADER,
        instance: "quorum-of-five",
        bug: ForgetsResponses::BUG,
    },
    Mutant {
        name: "never-defers",
        summary: "a pre-candidate campaigns against a better rival",
        breaks: ties::DEFERS,
        instance: "ties",
        bug: NeverDefers::BUG,
    },
    Mutant {
        name: "gives-up-for-rival",
        summary: "a pre-candidate that has deferred discards its pre-votes",
        breaks: ties::RESUMES,
        instance: "ties",
        bug: GivesUpForRival::BUG,
    },
];
