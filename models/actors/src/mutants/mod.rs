//! Planted bugs, which show that each property can fail.

use quorate::protocol::{Data, Input, ProcessSet, Protocol};
use quorate::raft::{Batch, Configuration, Entry, Index, Purpose, Role, StateMachine, Term};
use quorate::two_phase_commit::{self as tpc, Decision, Phase};
use quorate::{multi_paxos, paxos, raft};

pub use crate::adapter::Code;
use crate::features::pairs;

use crate::paxos::Paxos;
use crate::service::{Replicated, Tagged, Versioned};
use crate::two_phase_commit::TwoPhaseCommit;
use crate::{with_constant, with_rule};

mod commit;
mod declaration;
pub(crate) mod delays;
mod deployed;
mod larger;
mod links;
mod members;
mod raft_bugs;
mod records;
mod rollbacks;
pub(crate) mod scenarios;
mod single_decree;
mod slots;
mod small;
mod timers;
pub(crate) mod walks;
mod wrong_rules;

pub use declaration::Mutant;

const DECIDES: &str = "a proposed value leads to a decision";
const SETTLES: &str = "all running servers commit one leader's log";

type PaxosOn<V> = paxos::Paxos<V, &'static dyn paxos::Rules>; // The properties of the service.
const LINEARIZABLE: &str = "linearizable";
const AGREE: &str = "replicas agree";
const QUORUM: &str = "only quorums decide";
const ADVANCES: &str = "terms and snapshots only advance";
const RESPONDS: &str = "every operation gets its response";
const CATCHES_UP: &str = "every running member catches up";

type Raft<M> = raft::Raft<M, &'static dyn raft::Rules>;
type MultiPaxos<M> = multi_paxos::MultiPaxos<M, &'static dyn multi_paxos::Rules>;

/// A machine for which a bug can invent a command.
trait Forged: StateMachine {
    fn command(value: u8) -> Self::Command;
}

impl Forged for raft::Register {
    fn command(value: u8) -> u8 {
        value
    }
}

impl Forged for Replicated<Versioned> {
    fn command(command: u8) -> Self::Command {
        raft::OrMembership::Machine(Tagged { ticket: 0, command })
    }
}

/// Erases the disk whenever the process starts.
fn forget<P: Protocol>(_: &mut P::State, input: &mut Input<P>) {
    if let Input::Start(disk) = input {
        *disk = P::Durable::default();
    }
}

/// A participant takes an unknown transaction for an aborted one, so it votes No without a record.
fn presume_abort(state: &mut tpc::State, input: &mut Input<TwoPhaseCommit>) {
    if let (tpc::State::Participant(own), Input::Receive { message, .. }) = (state, input)
        && let tpc::Message::Prepare { transaction, .. } = *message
        && transaction >= own.watermark
    {
        let status = own.statuses.entry(transaction);
        status.or_insert(tpc::Status::Aborted);
    }
}

/// Makes that transaction unknown again after the vote.
fn forget_vote(before: &tpc::State, input: &Input<TwoPhaseCommit>, after: &mut tpc::State) {
    if let (tpc::State::Participant(before), tpc::State::Participant(after)) = (before, after)
        && let Input::Receive { message, .. } = input
        && let tpc::Message::Prepare { transaction, .. } = message
        && !before.statuses.contains_key(transaction)
    {
        after.statuses.remove(transaction);
    }
}

/// The mutants of two-phase commit.
pub fn two_phase_commit() -> Vec<Mutant<TwoPhaseCommit, dyn tpc::Rules>> {
    let mut all = vec![
        with_rule!(
            tpc::Rules,
            fn in_doubt(&self, _: usize) -> Option<Decision> {
                Some(Decision::Abort)
            }
        )
        .named(
            "aborts-in-doubt",
            "agreement",
            "a participant in doubt aborts after a timeout",
        ),
        with_constant!(tpc::Rules, fn epoch(u64) -> u64 = 1).named(
            "reuses-ids",
            "stability",
            "a restarted coordinator uses a transaction's id again",
        ),
        with_rule!(
            tpc::Rules,
            fn commits(&self, yes: usize, all: usize) -> bool {
                2 * yes > all
            }
        )
        .named(
            "majority-commits",
            "validity",
            "the coordinator commits once a majority has voted Yes",
        ),
        with_rule!(
            tpc::Rules,
            fn answer(&self, phase: Option<Phase>) -> Option<Decision> {
                (phase == Some(Phase::Committed)).then_some(Decision::Commit)
            }
        )
        .named(
            "presumes-nothing",
            "nobody stays in doubt",
            "the coordinator ignores inquiries about unknown transactions",
        ),
        Code::<TwoPhaseCommit, _>::forgetting(|timer| matches!(timer, tpc::Timer::Resend(_)))
        .named(
            "never-resends",
            "the coordinator forgets",
            "the coordinator sends its commit only once",
        ),
        with_constant!(tpc::Rules, fn retired(tpc::TransactionId, tpc::TransactionId) -> bool = false)
            .named(
                "forgets-what-it-retired",
                "stability",
                "a participant treats a transaction that it has forgotten as a new one",
            )
            .at(pairs::of_commit("transactions,second-restart")),
        with_rule!(
            tpc::Rules,
            fn retired(&self, id: tpc::TransactionId, watermark: tpc::TransactionId) -> bool {
                id <= watermark
            }
        )
        .named(
            "retires-the-watermark",
            "only decided transactions are retired",
            "a participant also refuses the oldest transaction that is still in progress",
        )
        .at(pairs::of_commit("transactions,second-restart")),
        Code::tampering(presume_abort).with_amend(forget_vote).named(
            "forgets-its-no",
            "a No vote aborts",
            "a participant votes No on an unknown transaction, and Yes once its work has arrived",
        ),
        with_constant!(tpc::Rules, fn keeps_for_peers(bool) -> bool = false)
            .named(
                "retires-before-its-peers",
                "agreement",
                "a participant forgets a commit that a peer may still ask about",
            )
            .at(pairs::of_commit("transactions,cooperative")),
        Code::<TwoPhaseCommit, _>::tampering(|state, input| {
            if let (tpc::State::Participant(own), Input::Receive { message, .. }) = (state, input)
                && let tpc::Message::Prepare { retired_below, .. } = message
                && own.statuses.range(..*retired_below).any(|(_, it)| it.is_finished())
            {
                own.statuses.retain(|id, it| id >= retired_below || it.is_finished());
            }
        })
        .named(
            "retires-in-doubt",
            "a participant in doubt remembers",
            "a participant that forgets finished transactions also forgets older ones in doubt",
        )
        .at(crate::sizes::THREE_TRANSACTIONS),
        with_constant!(tpc::Rules, fn answer_peer(tpc::Standing) -> Option<Decision> = None)
            .named(
                "ignores-its-peers",
                "a participant blocks only if all do",
                "a participant does not answer a peer in doubt",
            )
            .at(pairs::of_commit("transactions,cooperative")),
        Code::<TwoPhaseCommit, _>::tampering(|state, input| {
            if let (tpc::State::Coordinator(own), Input::Receive { message, .. }) = (state, input)
                && let tpc::Message::Vote { transaction, .. } = message
            {
                transaction.epoch = own.epoch;
            }
        })
        .named(
            "counts-votes-of-an-earlier-run",
            "validity",
            "a restarted coordinator matches a vote by its transaction's number alone",
        )
        .at(pairs::of_commit("transactions,new-epoch")),
    ];
    all.extend(commit::all());
    all.extend(records::all(crate::sizes::TWO_PARTICIPANTS));
    all.extend(timers::two_phase_commit());
    all
}

/// The mutants of Paxos.
pub fn paxos() -> Vec<Mutant<Paxos, dyn paxos::Rules>> {
    use paxos::{Ballot, Message, Quorums};
    let mut all = vec![
        with_constant!(paxos::Rules, fn adopts(Option<Ballot>, Ballot, usize) -> bool = false)
            .named(
                "keeps-own-value",
                "agreement",
                "a proposer ignores the values that promises report",
            ),
        Code::tampering(forget).named("no-storage", "agreement", "a restart loses the disk"),
        Code::<Paxos, _>::tampering(|_, input| {
            if let Input::Receive {
                message: Message::Promise { ballot, accepted },
                ..
            } = input
            {
                accepted.get_or_insert((*ballot, char::default()));
            }
        })
        .named(
            "adopts-a-default",
            "validity",
            "a promise without a vote reports a default value",
        ),
        with_rule!(
            paxos::Rules,
            fn promises(&self, promised: Option<Ballot>, ballot: Ballot) -> bool {
                promised < Some(ballot)
            }
        )
        .named(
            "promises-once",
            DECIDES,
            "an acceptor does not repeat a promise that was lost",
        ),
        with_rule!(
            paxos::Rules,
            fn is_quorum(&self, quorums: &Quorums, _: paxos::Phase, set: ProcessSet) -> bool {
                set.len() == quorums.acceptors()
            }
        )
        .named(
            "needs-all-acceptors",
            DECIDES,
            "a quorum needs every acceptor",
        ),
        // An acceptor has no timers, so it ignores this input.
        Code::<Paxos, _>::tampering(|state, input| {
            if let (paxos::State::Acceptor(_), Input::Receive { message, .. }) = (state, &input)
                && *message == Message::Inquire
            {
                *input = Input::Timeout(paxos::Timer::Inquire);
            }
        })
        .named(
            "ignores-inquiries",
            "a chosen value is learned",
            "an acceptor does not repeat its vote for a learner that asks",
        ),
    ];
    all.extend(paxos_on());
    all.extend(single_decree::reads());
    all.extend(small::paxos());
    all.extend(records::all(pairs::of_paxos("retries,restarts")));
    all.extend(timers::paxos());
    all
}

/// The mutants of Paxos that apply to any type of values.
fn paxos_on<V: Data + Default>() -> Vec<Mutant<PaxosOn<V>, dyn paxos::Rules>> {
    let mut all = larger::paxos();
    all.extend(single_decree::all());
    all
}

/// The mutants of Raft.
pub fn raft() -> Vec<Mutant<crate::raft::Raft, dyn raft::Rules>> {
    raft_on()
}

/// The same, and those mutants of the scenarios that need no particular state machine.
#[doc(hidden)]
pub fn raft_with_scenarios() -> Vec<Mutant<crate::raft::Raft, dyn raft::Rules>> {
    itertools::concat([raft_on(), scenarios::raft_on()])
}

fn raft_on<M: Forged>() -> Vec<Mutant<Raft<M>, dyn raft::Rules>> {
    let mut all = vec![
        Code::<Raft<M>, dyn raft::Rules>::overriding(
            wrong_rules::IgnoresVotedFor::RULE,
            &wrong_rules::IgnoresVotedFor,
        )
        .named(
            "votes-twice",
            "Election Safety",
            "a server votes for every candidate of its term",
        ),
        Code::<Raft<M>, _>::tampering(|server, input| {
            let is_command = matches!(input, Input::Submit(raft::Request::Propose(_)));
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
            raft::Rules,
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
        Code::<Raft<M>, dyn raft::Rules>::overriding(
            wrong_rules::AnyLogWillDo::RULE,
            &wrong_rules::AnyLogWillDo,
        )
        .named(
            "votes-for-stale-logs",
            "Leader Completeness",
            "a server votes without comparing logs",
        ),
        with_rule!(
            raft::Rules,
            fn is_quorum(&self, voters: &Configuration, purpose: Purpose, set: ProcessSet) -> bool {
                purpose == Purpose::Commitment && !set.is_empty() || voters.is_quorum(set)
            }
        )
        .named(
            "commits-alone",
            "State Machine Safety",
            "a leader commits an entry that only it has",
        ),
        with_constant!(raft::Rules, fn commits_to(Index, Index) -> Index = 0).named(
            "ignores-commit-index",
            SETTLES,
            "a follower ignores the leader's commit index",
        ),
        with_rule!(
            raft::Rules,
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
    ];
    all.extend(larger::raft());
    all.extend(small::raft());
    all.extend(timers::raft());
    all.extend(deployed::raft());
    all.extend(links::raft());
    all.extend(records::all(crate::sizes::TWO_DEPLOYED_SERVERS));
    all.extend(rollbacks::raft());
    all.extend(raft_bugs::of_log());
    all
}

/// The mutants of Multi-Paxos.
pub fn multi_paxos() -> Vec<Mutant<crate::multi_paxos::MultiPaxos, dyn multi_paxos::Rules>> {
    multi_paxos_on()
}

/// The same, and those mutants of the scenarios that need no particular state machine.
#[doc(hidden)]
pub fn multi_paxos_with_scenarios()
-> Vec<Mutant<crate::multi_paxos::MultiPaxos, dyn multi_paxos::Rules>> {
    itertools::concat([multi_paxos_on(), scenarios::multi_paxos_on()])
}

fn multi_paxos_on<M: Forged>() -> Vec<Mutant<MultiPaxos<M>, dyn multi_paxos::Rules>> {
    let mut all = vec![
        with_rule!(
            multi_paxos::Rules,
            fn is_quorum(&self, phase: paxos::Phase, count: usize, servers: usize) -> bool {
                phase == paxos::Phase::One || count > servers / 2
            }
        )
        .named(
            "skips-phase-1",
            "one value in each slot",
            "a candidate leads without any promise but its own",
        ),
        Code::<MultiPaxos<M>, _>::tampering(|_, input| {
            if let Input::Receive { message, .. } = input
                && let multi_paxos::Message::Promise { votes, .. } = message
                && let Some(ballot) = votes.last_term()
            {
                *votes = Batch::new(ballot, vec![Entry::NoOp; votes.len()]).into();
            }
        })
        .named(
            "adopts-no-ops",
            "only proposed values",
            "a new leader fills the reported slots with no-ops",
        ),
        with_rule!(
            multi_paxos::Rules,
            fn accepts(&self, promised: u64, ballot: u64) -> bool {
                promised == ballot
            }
        )
        .with_retime(timers::any_accept_restarts_election)
        .named(
            "needs-prepare",
            SETTLES,
            "an acceptor that has missed Prepare never follows the leader, and never campaigns against it",
        )
        .at(crate::sizes::FIVE_ACCEPTORS),
        with_rule!(
            multi_paxos::Rules,
            fn adopts(&self, held: u64, offered: u64) -> bool {
                held == 0 || offered < held
            }
        )
        .named(
            "adopts-the-lowest-vote",
            "one value in each slot",
            "a new leader adopts the vote of the lowest ballot",
        ),
        Code::<MultiPaxos<M>, _>::tampering(|_, input| {
            if let Input::Receive { message, .. } = input
                && let multi_paxos::Message::Promise { votes, .. } = message
                && let Some(ballot) = votes.last_term()
            {
                let (origin, command) = (None, M::command(2));
                *votes = Batch::new(
                    ballot,
                    vec![Entry::Command { origin, command }; votes.len()],
                )
                .into();
            }
        })
        .named(
            "adopts-another-command",
            "only proposed values",
            "a new leader adopts a command that the client has not submitted yet",
        ),
    ];
    all.extend(larger::multi_paxos());
    all.extend(small::multi_paxos());
    all.extend(timers::multi_paxos());
    all.extend(deployed::multi_paxos());
    all.extend(links::multi_paxos());
    all.extend(records::all(crate::sizes::TWO_DEPLOYED_SERVERS));
    all.extend(rollbacks::multi_paxos());
    all.extend(slots::without_clients());
    all
}
