//! Bugs in reads, sessions, snapshots, transfers and membership changes. Each needs a scenario.

use std::collections::VecDeque;
use std::sync::Arc;

use quorate::protocol::{Input, ProcessId, ProcessSet, Protocol};
use quorate::raft::{OrMembership, Purpose};
use quorate::replicated_log::{
    Applied, Batch, Chunk, Entry, Membership, PendingReads, Proposal, Request, SESSIONS_MAX,
    Sessions, Snapshot, Stage, StateMachine, Timer,
};
use quorate::{multi_paxos, raft};

use super::wrong_rules::{self as wrong, wrong_rule};
use super::{
    ADVANCES, AGREE, CATCHES_UP, Code, LINEARIZABLE, Mutant, QUORUM, RESPONDS, with_constant,
};
use crate::alarms::NO_ALARM;
use crate::features::pairs;
use crate::raft::assertions::names;
use crate::service::{self, Log, Replicated, Versioned};
use crate::sizes::scenarios as sizes;

pub type Raft = service::Raft<Versioned>;
pub type MultiPaxos = service::MultiPaxos<Versioned>;
type Machine = Replicated<Versioned>;
type Saved = Option<Arc<Snapshot<Machine>>>;

const ONCE: &str = "applied at most once";
const SESSIONS: &str = "no session is lost";
const PANICS: &str = "no server panics";
const SUSPECTS: &str = "a follower raises an alarm at every reminder, without looking at its log";
const NEW_SESSIONS: &str =
    "a follower raises an alarm at a snapshot with sessions that it has not applied yet";

/// The parts of a server that the bugs of both logs change.
trait Parts: Log<Machine = Versioned> {
    fn applied(state: &mut Self::State) -> &mut Applied<Machine>;
    fn taken(state: &mut Self::State) -> &mut Saved;
    /// The leader's latest round, if exactly one read is pending.
    fn pending_round(state: &mut Self::State) -> Option<&mut u64>;
    /// A leader's pending reads.
    fn reads(state: &mut Self::State) -> Option<&mut VecDeque<PendingReads<Machine>>>;
    /// The round that a follower echoes, if the message acknowledges entries.
    fn acknowledged_round(message: &Self::Message) -> Option<u64>;
    fn snapshot(disk: &mut Self::Durable) -> &mut Saved;
    fn term(disk: &mut Self::Durable) -> &mut u64;
    /// Makes a leader believe that its whole log is on its disk.
    fn count_log_as_synced(state: &mut Self::State);
}

macro_rules! parts {
    ($log:ty, $protocol:ident, $term:ident, $acknowledgement:ident) => {
        impl Parts for $log {
            fn applied(state: &mut Self::State) -> &mut Applied<Machine> {
                &mut state.applied
            }

            fn taken(state: &mut Self::State) -> &mut Saved {
                &mut state.taken
            }

            fn pending_round(state: &mut Self::State) -> Option<&mut u64> {
                match &mut state.role {
                    $protocol::Role::Leader(it) if it.reads.len() == 1 => Some(&mut it.round),
                    _ => None,
                }
            }

            fn reads(state: &mut Self::State) -> Option<&mut VecDeque<PendingReads<Machine>>> {
                match &mut state.role {
                    $protocol::Role::Leader(leader) => Some(&mut leader.reads),
                    _ => None,
                }
            }

            fn acknowledged_round(message: &Self::Message) -> Option<u64> {
                match message {
                    $protocol::Message::$acknowledgement { round, .. } => Some(*round),
                    _ => None,
                }
            }

            fn snapshot(disk: &mut Self::Durable) -> &mut Saved {
                &mut disk.snapshot
            }

            fn term(disk: &mut Self::Durable) -> &mut u64 {
                &mut disk.$term
            }

            fn count_log_as_synced(state: &mut Self::State) {
                let last = Self::view(ProcessId(0), state).last;
                if let $protocol::Role::Leader(leader) = &mut state.role {
                    leader.durable = last;
                }
            }
        }
    };
}
parts!(Raft, raft, term, Appended);
parts!(MultiPaxos, multi_paxos, promised, Accepted);

/// After etcd#21399, where a retried read reused its id.
fn reuses_round<L: Parts>(state: &mut L::State, input: &mut Input<L>) {
    if let (Input::Submit(Request::Read(_)), Some(round)) = (input, L::pending_round(state)) {
        *round -= 1;
    }
}

/// A leader's pending reads, if `input` acknowledges entries and echoes no new round.
fn waiting_reads<'a, L: Parts>(
    state: &'a L::State,
    input: &Input<L>,
) -> Option<&'a VecDeque<PendingReads<Machine>>> {
    let Input::Receive { from, message } = input else {
        return None;
    };
    let leader = L::view(ProcessId(0), state).leader?;
    let is_old = L::acknowledged_round(message)? <= leader.progress[*from].round;
    is_old.then_some(leader.pending_reads)
}

/// The step cannot answer the reads, and [`restore_reads`] puts them back after it.
fn hide_reads<L: Parts>(state: &mut L::State, input: &mut Input<L>) {
    if waiting_reads(state, input).is_some()
        && let Some(reads) = L::reads(state)
    {
        reads.clear();
    }
}

fn restore_reads<L: Parts>(before: &L::State, input: &Input<L>, after: &mut L::State) {
    if let (Some(hidden), Some(reads)) = (waiting_reads(before, input), L::reads(after)) {
        reads.clone_from(hidden);
    }
}

/// After apache/ratis#915, where a retry was applied again once its cache entry had expired.
fn reopens_session<L: Parts>(state: &mut L::State, input: &mut Input<L>) {
    let sessions = &mut L::applied(state).sessions;
    if let Input::Submit(Request::Propose(proposals)) = input
        && let [Proposal::Command { origin, .. }] = proposals[..]
        && let Some(origin) = origin
        && sessions.iter().all(|(id, _)| id != origin.session)
    {
        sessions.open(origin.session, origin.client, SESSIONS_MAX);
    }
}

fn opens_session_early<L: Parts>(state: &mut L::State, input: &mut Input<L>) {
    let is_recovering = {
        let server = L::view(ProcessId(0), state);
        server.leader.is_some_and(|it| server.commit < it.inherited)
    };
    if is_recovering {
        reopens_session(state, input);
    }
}

fn ignores_applied_retries<L: Parts>(state: &mut L::State, input: &mut Input<L>) {
    let mut sessions = L::applied(state).sessions.iter();
    if let Input::Submit(Request::Propose(proposals)) = input
        && let [Proposal::Command { origin, .. }] = proposals[..]
        && let Some(origin) = origin
        && sessions.any(|(id, it)| id == origin.session && it.sequence == origin.sequence)
    {
        proposals.clear();
    }
}

fn restores_no_sessions<L: Parts>(_: &mut L::State, input: &mut Input<L>) {
    if let Input::Start(disk) = input
        && let Some(snapshot) = L::snapshot(disk)
    {
        Arc::make_mut(snapshot).chunks[0] = Chunk::Sessions(Sessions::default());
    }
}

fn evicts_early<L: Parts>(state: &mut L::State, input: &mut Input<L>) {
    if let Input::Submit(Request::Propose(proposals)) = input
        && let [Proposal::OpenSession { .. }] = proposals[..]
    {
        L::applied(state).sessions = Sessions::default();
    }
}

fn lowers_term<L: Parts>(_: &mut L::State, input: &mut Input<L>) {
    if let Input::Start(disk) = input
        && let Some(snapshot) = L::snapshot(disk)
    {
        *L::term(disk) = snapshot.last.term;
    }
}

fn omits_first_chunk<L: Parts>(state: &mut L::State, input: &mut Input<L>) {
    if let (Input::Submit(Request::Compact), Some(taken)) = (input, L::taken(state)) {
        Arc::make_mut(taken).chunks.remove(0);
    }
}

fn swaps_batched_commands<L: Parts>(_: &mut L::State, input: &mut Input<L>) {
    if let Input::Submit(Request::Propose(proposals)) = input
        && let [
            Proposal::Command { command: first, .. },
            Proposal::Command {
                command: second, ..
            },
        ] = &mut proposals[..]
    {
        std::mem::swap(first, second);
    }
}

/// The leader compares a command's sequence number with that of the oldest session.
fn confuses_sessions<L: Parts>(state: &mut L::State, input: &mut Input<L>) {
    if let Input::Submit(Request::Propose(proposals)) = input
        && let [
            Proposal::Command {
                origin: Some(origin),
                command,
            },
        ] = &mut proposals[..]
        && let Some((id, oldest)) = L::applied(state).sessions.iter().next()
        && id != origin.session
        && oldest.sequence == origin.sequence
        && let OrMembership::Machine(tagged) = command
        && let Some(OrMembership::Machine(cached)) = &oldest.reply
    {
        tagged.command = cached.value();
    }
}

fn compaction_counts_as_a_sync<L: Parts>(state: &mut L::State, input: &mut Input<L>) {
    if let Input::Submit(Request::Compact) = input {
        L::count_log_as_synced(state);
    }
}

/// The timeout becomes a request without any effect, so the timer is not set again either.
fn campaigns_once<L: Parts>(state: &mut L::State, input: &mut Input<L>) {
    if let Input::Timeout(Timer::Election) = input
        && L::view(ProcessId(0), state).is_candidate
    {
        *input = Input::Submit(Request::Propose(Vec::new()));
    }
}

/// The mutants that tamper with either log in the same way.
fn shared<L: Parts>() -> Vec<Mutant<L, L::Rules>>
where
    Code<L, L::Rules>: Default,
{
    vec![
        Code::tampering(reuses_round::<L>)
            .named(
                "reuses-a-read-round",
                LINEARIZABLE,
                "a read joins the round of a pending read, so late responses confirm it",
            )
            .at(sizes::TWO_READS),
        Code::tampering(hide_reads::<L>)
            .with_amend(restore_reads::<L>)
            .named(
                "commits-without-answering",
                "a commit answers confirmed reads",
                "a new leader leaves a confirmed read unanswered when its commit index advances",
            )
            .at(sizes::READS),
        Code::tampering(ignores_applied_retries::<L>)
            .named(
                "ignores-applied-retries",
                RESPONDS,
                "a leader drops the retry of an applied command, and sends no cached reply",
            )
            .at(pairs::of_logs("reads,liveness")),
        Code::tampering(campaigns_once::<L>)
            .named(
                "campaigns-once",
                RESPONDS,
                "a candidate whose election has failed never begins another",
            )
            .at(pairs::of_logs("elections,liveness")),
        Code::tampering(reopens_session::<L>)
            .named(
                "reopens-evicted-sessions",
                ONCE,
                "a command revives its evicted session, without the cached reply",
            )
            .at(sizes::EVICTED_RETRY),
        Code::tampering(opens_session_early::<L>)
            .named(
                "opens-sessions-early",
                AGREE,
                "a new leader opens a command's session before it has applied that session's entry",
            )
            .at(sizes::NEW_SESSION),
        Code::tampering(evicts_early::<L>)
            .named(
                "evicts-early",
                SESSIONS,
                "a leader evicts sessions when a client asks for one, before that commits",
            )
            .at(sizes::EVICTION),
        Code::tampering(restores_no_sessions::<L>)
            .named(
                "restores-no-sessions",
                SESSIONS,
                "a restart loses the snapshot's sessions",
            )
            .at(sizes::RETRIES),
        Code::tampering(lowers_term::<L>)
            .named(
                "snapshot-lowers-term",
                ADVANCES,
                "loading a snapshot sets the term or ballot to that of the snapshot",
            )
            .at(sizes::SNAPSHOTS),
        Code::tampering(omits_first_chunk::<L>)
            .named(
                "omits-a-chunk",
                PANICS,
                "a server saves its snapshot without the first chunk",
            )
            .at(sizes::TWO_SNAPSHOTS),
        Code::checkpointing(|records| _ = records.pop())
            .named(
                "checkpoint-omits-a-record",
                PANICS,
                "a checkpoint lacks its last record",
            )
            .at(sizes::RETRIES),
        Code::tampering(swaps_batched_commands::<L>)
            .named(
                "swaps-batched-commands",
                LINEARIZABLE,
                "the two commands of one request are logged under each other's session",
            )
            .at(pairs::of_logs("reads,batches")),
        Code::tampering(confuses_sessions::<L>)
            .named(
                "confuses-sessions",
                LINEARIZABLE,
                "a leader takes a command for the retry of another client's, and logs that one",
            )
            .at(sizes::TWO_WRITERS),
        Code::tampering(compaction_counts_as_a_sync::<L>)
            .named(
                "compaction-counts-as-a-sync",
                QUORUM,
                "a leader that compacts its log counts its unsynced entries as synced",
            )
            .at(sizes::UNSYNCED_SNAPSHOTS),
    ]
}

/// The mutants whose wrong rule is the same in both logs. A function could not convert a rule to
/// either log's trait object.
macro_rules! shared_rules {
    ($code:ty) => {
        [
            <$code>::overriding(wrong::ReadsWithoutQuorum::RULE, &wrong::ReadsWithoutQuorum)
                .named(
                    "reads-without-quorum",
                    LINEARIZABLE,
                    "a leader serves reads without confirming that it leads",
                )
                .at(sizes::READS),
            <$code>::overriding(AnswersOneRoundLate::RULE, &AnswersOneRoundLate)
                .named(
                    "answers-one-round-late",
                    RESPONDS,
                    "a leader answers a read only after another read, which retries would hide",
                )
                .at(pairs::of_logs("reads,liveness")),
            <$code>::overriding(wrong::AppliesAgain::RULE, &wrong::AppliesAgain)
                .named("applies-again", ONCE, "a retried command is applied again")
                .at(sizes::RETRIES),
            <$code>::overriding(DetectsOnlyTheLast::RULE, &DetectsOnlyTheLast)
                .named(
                    "applies-older-commands",
                    ONCE,
                    "a session detects only a retry of its last command",
                )
                .at(sizes::LATE_RETRIES),
            <$code>::overriding(
                wrong::InstallsOldSnapshots::RULE,
                &wrong::InstallsOldSnapshots,
            )
            .named(
                "installs-old-snapshots",
                ADVANCES,
                "a follower installs an outdated snapshot",
            )
            .at(sizes::SNAPSHOTS),
            <$code>::overriding(
                wrong::MixesSnapshotChunks::RULE,
                &wrong::MixesSnapshotChunks,
            )
            .named(
                "mixes-snapshot-chunks",
                AGREE,
                "a follower mixes the chunks of two snapshots",
            )
            .at(sizes::SNAPSHOTS),
            <$code>::overriding(
                wrong::NeverAbortsTransfers::RULE,
                &wrong::NeverAbortsTransfers,
            )
            .named(
                "never-aborts-transfers",
                RESPONDS,
                "a leader waits forever for the target of a transfer",
            )
            .at(sizes::LIVE_TRANSFER),
        ]
    };
}

wrong_rule!(AnswersOneRoundLate for raft, multi_paxos:
    fn is_confirmed(&self, round: u64, confirmed: u64) -> bool {
        confirmed > round
    }
);

wrong_rule!(DetectsOnlyTheLast for raft, multi_paxos:
    fn is_repeated(&self, applied: u64, sequence: u64) -> bool {
        sequence == applied
    }
);

wrong_rule!(ReadsAloneWhileJoint for raft:
    fn has_quorum(&self, membership: Membership, purpose: Purpose, servers: ProcessSet) -> bool {
        purpose == Purpose::Reading && membership.stage == Stage::Joint
            || raft::Published.has_quorum(membership, purpose, servers)
    }
);

wrong_rule!(SoleVoterDecides for raft:
    fn has_quorum(&self, membership: Membership, purpose: Purpose, servers: ProcessSet) -> bool {
        membership.voters.len() == 1 && membership.voters.without(servers).is_empty()
            || raft::Published.has_quorum(membership, purpose, servers)
    }
);

wrong_rule!(SoleVoterReadsAlone for raft:
    fn has_quorum(&self, membership: Membership, purpose: Purpose, servers: ProcessSet) -> bool {
        purpose == Purpose::Reading && membership.voters.len() == 1
            || raft::Published.has_quorum(membership, purpose, servers)
    }
);

const RESTARTS_LOG: &str =
    "a follower with a snapshot discards its log if the leader's very first entries arrive again";

fn raft_restarts_log(server: &mut <Raft as Protocol>::State, input: &mut Input<Raft>) {
    if let Input::Receive { message, .. } = input
        && let raft::Message::AppendEntries { term, previous, .. } = message
        && *term == server.term
        && previous.index == 0
    {
        server.log.truncate(server.log.before().index);
    }
}

fn multi_paxos_restarts_log(
    server: &mut <MultiPaxos as Protocol>::State,
    input: &mut Input<MultiPaxos>,
) {
    if let Input::Receive { message, .. } = input
        && let multi_paxos::Message::Accept { ballot, after, .. } = message
        && *ballot == server.promised
        && *after == 0
        && server.snapshot.is_some()
    {
        server.log = Default::default();
    }
}

/// After openraft#1828.
const IDLES: &str =
    "an idle leader with a fully compacted log sends a lagging follower no snapshot";

fn raft_idles(server: &mut <Raft as Protocol>::State, input: &mut Input<Raft>) {
    if let Input::Receive { message, .. } = input
        && let raft::Message::NotAppended { .. } = message
        && server.log.before() == server.log.last()
    {
        // Every server ignores this message.
        *message = raft::Message::StaleTerm { term: 0 };
    }
}

/// After openraft#1808.
fn keeps_old_membership(server: &mut <Raft as Protocol>::State, input: &mut Input<Raft>) {
    if let Input::Receive { message, .. } = input
        && let raft::Message::InstallSnapshot { chunk, .. } = message
        && let Chunk::Machine(OrMembership::Membership(new)) = chunk
    {
        *new = server.members(new.voters).latest;
    }
}

fn overwrites_for_a_retry(server: &mut <Raft as Protocol>::State, input: &mut Input<Raft>) {
    let last = server.log.last();
    if let (Input::Submit(Request::Propose(_)), raft::Role::Leader(_)) = (input, &server.role)
        && last.index > server.commit
    {
        server.log.truncate(last.index - 1);
        server.log.append(Batch::new(last.term, vec![Entry::NoOp]));
    }
}

fn replicates_no_origins(_: &mut <Raft as Protocol>::State, input: &mut Input<Raft>) {
    if let Input::Receive { message, .. } = input
        && let raft::Message::AppendEntries { entries, .. } = message
    {
        let mut stripped = Vec::new();
        for batch in entries.batches() {
            let mut own = batch.to_vec();
            for entry in &mut own {
                if let Entry::Command { origin, .. } = entry {
                    *origin = None;
                }
            }
            stripped.push(Batch::new(batch.term(), own));
        }
        *entries = stripped.into_iter().collect();
    }
}

/// The mutants of Raft that need no particular state machine.
pub fn raft_on<M: StateMachine>() -> Vec<Mutant<super::Raft<M>, dyn raft::Rules>> {
    type Own<M> = Code<super::Raft<M>, dyn raft::Rules>;
    let mut all = Vec::from(shared_rules!(Own<M>));
    all.extend([
        Own::<M>::overriding(
            wrong::ReadsBeforeOwnEntry::RULE,
            &wrong::ReadsBeforeOwnEntry,
        )
        .named(
            "reads-before-own-entry",
            LINEARIZABLE,
            "a new leader serves reads before its first commit",
        )
        .at(sizes::READS),
        Own::<M>::overriding(wrong::AnyLogWillDo::RULE, &wrong::AnyLogWillDo)
            .named(
                "any-log-will-do",
                "State Machine Safety",
                "a voter skips the comparison of logs",
            )
            .at(sizes::SNAPSHOTS),
        Own::<M>::overriding(wrong::IgnoresVotedFor::RULE, &wrong::IgnoresVotedFor)
            .named(
                "ignores-voted-for",
                "Election Safety",
                "a server votes for both the target of a transfer and its rival",
            )
            .at(sizes::TRANSFER),
        Own::<M>::overriding(
            wrong::TransferSkipsLogCheck::RULE,
            &wrong::TransferSkipsLogCheck,
        )
        .named(
            "transfer-skips-log-check",
            names::VOTES,
            "votes in a leadership transfer skip the comparison of logs",
        )
        .at(pairs::of_logs("transfer,heartbeats")),
    ]);
    all.extend(super::raft_bugs::of_service());
    all
}

pub fn raft() -> Vec<Mutant<Raft, dyn raft::Rules>> {
    type Own = Code<Raft, dyn raft::Rules>;
    let mut all = raft_on();
    all.extend(shared::<Raft>());
    all.extend(super::members::all());
    all.extend([
        with_constant!(raft::Rules, fn knows_session_at(u64, u64) -> bool = true)
            .named("stops-at-a-later-snapshot", NO_ALARM, NEW_SESSIONS)
            .at(sizes::SNAPSHOTS),
        with_constant!(raft::Rules, fn has_lost(u64, u64, bool) -> bool = true)
            .named("stops-on-suspicion", NO_ALARM, SUSPECTS)
            .at(sizes::READS),
        Own::tampering(overwrites_for_a_retry)
            .named(
                "overwrites-for-a-retry",
                "Leader Append-Only",
                "a leader replaces the first copy of a retried command by a no-op",
            )
            .at(sizes::RETRIES),
        Own::tampering(raft_idles)
            .named("idles-after-compaction", CATCHES_UP, IDLES)
            .at(sizes::LIVE_SNAPSHOTS),
        Own::tampering(replicates_no_origins)
            .named(
                "replicates-no-origins",
                "Log Matching",
                "a follower stores commands without their sessions",
            )
            .at(sizes::RETRIES),
        Own::overriding(ReadsAloneWhileJoint::RULE, &ReadsAloneWhileJoint)
            .named(
                "reads-alone-while-joint",
                names::READS,
                "during a joint membership, a leader serves reads without confirming that it leads",
            )
            .at(pairs::of_logs("reads,removed-leader")),
        Own::overriding(SoleVoterDecides::RULE, &SoleVoterDecides)
            .named(
                "sole-voter-decides",
                QUORUM,
                "the only old voter commits a joint membership without the new voters",
            )
            .at(pairs::of_logs("liveness,new-member")),
        Own::overriding(SoleVoterReadsAlone::RULE, &SoleVoterReadsAlone)
            .named(
                "sole-voter-reads-alone",
                LINEARIZABLE,
                "a leader confirms no read if there is one voter, even if that is another server",
            )
            .at(sizes::REPLACED_SOLE_VOTER),
        Own::tampering(raft_restarts_log)
            .named("restarts-its-log", QUORUM, RESTARTS_LOG)
            .at(sizes::LATE_MESSAGES),
        Own::tampering(keeps_old_membership)
            .named(
                "keeps-old-membership",
                AGREE,
                "a server's membership survives the installation of a snapshot",
            )
            .at(sizes::MEMBERSHIP),
    ]);
    all
}

fn multi_paxos_idles(server: &mut <MultiPaxos as Protocol>::State, input: &mut Input<MultiPaxos>) {
    if let Input::Receive { message, .. } = input
        && let multi_paxos::Message::Missing { .. } = message
        && server.log.before() == server.log.last()
    {
        // Every server ignores this message.
        *message = multi_paxos::Message::Rejected { ballot: 0 };
    }
}

fn recovers_no_ops(_: &mut <MultiPaxos as Protocol>::State, input: &mut Input<MultiPaxos>) {
    if let Input::Receive { message, .. } = input
        && let multi_paxos::Message::Promise { votes, .. } = message
        && let Some(ballot) = votes.last_term()
    {
        *votes = Batch::new(ballot, vec![Entry::NoOp; votes.len()]).into();
    }
}

/// The target counts the leader's repeated `TimeoutNow` as that leader's promise.
fn transfer_is_a_promise(
    server: &mut <MultiPaxos as Protocol>::State,
    input: &mut Input<MultiPaxos>,
) {
    if let Input::Receive { message, .. } = input
        && let multi_paxos::Message::TimeoutNow { .. } = message
        && let multi_paxos::Role::Candidate(_) = server.role
    {
        *message = multi_paxos::Message::Promise {
            ballot: server.promised,
            after: server.commit,
            votes: Default::default(),
            last: server.commit,
        };
    }
}

fn ignores_votes_after_snapshot(
    server: &mut <MultiPaxos as Protocol>::State,
    input: &mut Input<MultiPaxos>,
) {
    if let Input::Receive { message, .. } = input
        && let multi_paxos::Message::Promise {
            after, votes, last, ..
        } = message
        && server
            .snapshot
            .as_ref()
            .is_some_and(|it| it.chunks.len() > 1)
    {
        *votes = Default::default();
        *last = *after;
    }
}

/// The mutants of Multi-Paxos that need no particular state machine.
pub fn multi_paxos_on<M: StateMachine>() -> Vec<Mutant<super::MultiPaxos<M>, dyn multi_paxos::Rules>>
{
    type Own<M> = Code<super::MultiPaxos<M>, dyn multi_paxos::Rules>;
    let mut all = Vec::from(shared_rules!(Own<M>));
    all.extend([
        Own::<M>::overriding(
            wrong::ReadsBeforeRecovery::RULE,
            &wrong::ReadsBeforeRecovery,
        )
        .named(
            "reads-before-recovery",
            LINEARIZABLE,
            "a new leader serves reads before it has applied the recovered slots",
        )
        .at(sizes::READS),
        Own::<M>::overriding(
            wrong::CompactsTheWholeLog::RULE,
            &wrong::CompactsTheWholeLog,
        )
        .named(
            "compacts-the-whole-log",
            PANICS,
            "a server also discards the votes that its snapshot does not cover",
        )
        .at(sizes::SNAPSHOTS),
        with_constant!(multi_paxos::Rules, fn forces_snapshot(bool) -> bool = false)
            .named(
                "sends-unsynced-snapshots",
                "a candidate fetches only durable snapshots",
                "an acceptor sends a candidate a snapshot that is not synced yet",
            )
            .at(sizes::FETCHED_SNAPSHOT),
        Own::<M>::overriding(
            wrong::AcceptsBelowPromise::RULE,
            &wrong::AcceptsBelowPromise,
        )
        .named(
            "accepts-below-promise",
            "one value in each slot",
            "an acceptor accepts in a lower ballot than it has promised",
        )
        .at(sizes::READS),
    ]);
    all.extend(super::slots::with_clients());
    all
}

pub fn multi_paxos() -> Vec<Mutant<MultiPaxos, dyn multi_paxos::Rules>> {
    type Own = Code<MultiPaxos, dyn multi_paxos::Rules>;
    let mut all = multi_paxos_on();
    all.extend(shared::<MultiPaxos>());
    all.extend([
        with_constant!(multi_paxos::Rules, fn knows_session_at(u64, u64) -> bool = true)
            .named("stops-at-a-later-snapshot", NO_ALARM, NEW_SESSIONS)
            .at(sizes::SNAPSHOTS),
        with_constant!(multi_paxos::Rules, fn has_lost(u64, u64, bool) -> bool = true)
            .named("stops-on-suspicion", NO_ALARM, SUSPECTS)
            .at(sizes::READS),
        with_constant!(multi_paxos::Rules, fn is_bound(u64, u64) -> bool = true)
            .named(
                "stops-at-an-old-proposal",
                NO_ALARM,
                "a server raises an alarm if a lower ballot proposes another value than the chosen one",
            )
            .at(sizes::READS),
        Own::tampering(multi_paxos_idles)
            .named("idles-after-compaction", CATCHES_UP, IDLES)
            .at(sizes::LIVE_SNAPSHOTS),
        Own::tampering(multi_paxos_restarts_log)
            .named("restarts-its-log", QUORUM, RESTARTS_LOG)
            .at(sizes::LATE_MESSAGES),
        Own::tampering(transfer_is_a_promise)
            .named(
                "transfer-is-a-promise",
                QUORUM,
                "the target of a transfer counts TimeoutNow as the leader's promise",
            )
            .at(pairs::of_logs("transfer,heartbeats")),
        Own::tampering(ignores_votes_after_snapshot)
            .named(
                "ignores-votes-after-a-snapshot",
                "leaders recover all chosen slots",
                "a candidate that has fetched a snapshot adopts no later vote",
            )
            .at(sizes::SNAPSHOTS),
        Own::tampering(recovers_no_ops)
            .named(
                "recovers-no-ops",
                "only proposed values",
                "the winner of a race for leadership fills the reported slots with no-ops",
            )
            .at(sizes::TRANSFER),
    ]);
    all
}
