//! The invariants of each log, with the predicates of that log's own model.

use quorate::protocol::ProcessId;
use quorate::raft::OrMembership;
use quorate::replicated_log::{self, Index, Term};
use quorate_actors::{multi_paxos as paxos_model, raft as raft_model};
use quorate_checker::ModelCheck;

use super::history::Record;
use super::logs::{Log, MultiPaxos, Raft};
use super::machine::{Machine, Operation};
use super::safety::says;
use super::scenario::Scenario;
use super::state::State;
use super::{Model, elections, stranger};

const RECOVERS: &str = "leaders recover all chosen slots";
const FETCHES: &str = "a candidate fetches only durable snapshots";

/// A log with invariants of its own.
pub trait LogInvariants: Log {
    /// Adds the invariants of the log's own model.
    fn add_invariants<H: Record<Self>>(
        check: ModelCheck<Model<Self, H>>,
        scenario: &Scenario,
        rules: &'static Self::Rules,
    ) -> ModelCheck<Model<Self, H>>;

    /// A sentence for each conflict among the past elections and commits.
    fn conflicts(_history: &Self::History) -> Vec<String> {
        Vec::new()
    }
}

impl<M: Machine> LogInvariants for Raft<M> {
    fn conflicts(history: &Self::History) -> Vec<String> {
        history.conflicts()
    }

    fn add_invariants<H: Record<Self>>(
        check: ModelCheck<Model<Self, H>>,
        scenario: &Scenario,
        rules: &'static Self::Rules,
    ) -> ModelCheck<Model<Self, H>> {
        let log = |state: &State<Self>| Some(state.protocol()?.log.clone());
        let leader = |state: &State<Self>| raft_model::leader(state.protocol()?);
        let mut check = check
            .invariant("Election Safety", |it| {
                it.each_round(
                    |history| history.log().leaders(),
                    raft_model::election_safety,
                )
            })
            .every_change("Leader Append-Only", |before, after| {
                match (before.protocol(), after.protocol()) {
                    (Some(before), Some(after)) => raft_model::leader_append_only(before, after),
                    _ => true,
                }
            })
            .invariant("Log Matching", |it| {
                it.each_pair(log, |one, other| match (one, other) {
                    (Some(one), Some(other)) => raft_model::log_matching(one, other),
                    _ => true,
                })
            })
            .invariant("Leader Completeness", |it| {
                it.each_actor(leader, |leader, history| {
                    raft_model::leader_completeness(leader, history.log())
                })
            })
            .describe_violation("Log Matching", says(raft_model::MISMATCHED_LOGS))
            .describe_violation("Leader Completeness", says(raft_model::INCOMPLETE_LEADER))
            .describe_run("Leader Completeness", move |actors, histories| {
                let logs = Vec::from_iter(histories.iter().map(|history| history.log()));
                let mut lines = Vec::new();
                for (id, state) in actors {
                    lines.extend(raft_model::lost_entries(*id, leader(state), &logs));
                }
                lines
            })
            .invariant("State Machine Safety", |it| {
                it.history(|history| raft_model::commits_agree(history.log()))
            });
        if scenario.owners.len() == 1 && scenario.transfer_to.is_none() {
            check = check.trivial_before_stabilisation("Leader Completeness");
        }
        elections::add_invariants(check, scenario, rules)
    }
}

impl<M: Machine> LogInvariants for MultiPaxos<M> {
    fn conflicts(history: &Self::History) -> Vec<String> {
        paxos_model::disagreements(history)
    }

    fn add_invariants<H: Record<Self>>(
        check: ModelCheck<Model<Self, H>>,
        scenario: &Scenario,
        _: &'static Self::Rules,
    ) -> ModelCheck<Model<Self, H>> {
        let check = check
            .invariant("one value in each slot", |it| {
                it.history(|history| paxos_model::agreement(history.log()))
            })
            .invariant("only proposed values", |it| it.history(validity::<M, H>))
            .invariant(RECOVERS, |it| it.each_pair(extent, recovers_chosen_slots))
            .invariant(FETCHES, |it| {
                it.each_pair(snapshots, keeps_fetched_snapshot)
            })
            .describe_violation(
                RECOVERS,
                says("A leader has no value for a slot that another server knows to be chosen."),
            )
            .describe_violation(
                FETCHES,
                says("A candidate is fetching a snapshot that its sender has lost in a crash."),
            );
        if scenario.lost_writes.is_some() {
            return check;
        }
        check.every_change("a restart loses no vote", keeps_its_log)
    }
}

/// A vote can be overwritten, but unlike in Raft, a log is never truncated.
fn keeps_its_log<M: Machine>(before: &State<MultiPaxos<M>>, after: &State<MultiPaxos<M>>) -> bool {
    match (before.protocol(), after.protocol()) {
        (Some(before), Some(after)) => before.log.last() <= after.log.last(),
        _ => true,
    }
}

/// Each chosen value is a request that a client or the stranger has sent.
fn validity<M: Machine, H: Record<MultiPaxos<M>>>(history: &H) -> bool {
    history.log().iter().all(|(_, entry)| {
        let (ticket, operation) = match entry.clone() {
            replicated_log::Entry::OpenSession { ticket, .. } => (ticket, None),
            replicated_log::Entry::Command {
                command: OrMembership::Machine(tagged),
                ..
            } => (tagged.ticket, Some(Operation::Command(tagged.command))),
            _ => return false,
        };
        ticket == stranger::TICKET || history.has_request(ticket, &operation)
    })
}

#[derive(Debug, Hash, PartialEq)]
struct Extent {
    ballot: Term,
    commit: Index,
    /// A leader's last slot.
    proposed: Option<Index>,
}

fn extent<M: Machine>(state: &State<MultiPaxos<M>>) -> Option<Extent> {
    let server = state.server()?;
    Some(Extent {
        ballot: server.term,
        commit: server.commit,
        proposed: server.leader.map(|_| server.last),
    })
}

/// A leader has a value for each slot that was chosen up to its ballot (*Paxos Made Simple*, P2b).
/// Agreement would miss a forgotten slot that the client's retry fills with the same command.
fn recovers_chosen_slots(leader: &Option<Extent>, other: &Option<Extent>) -> bool {
    let (Some(leader), Some(other)) = (leader, other) else {
        return true;
    };
    leader.ballot < other.ballot || leader.proposed.is_none_or(|last| last >= other.commit)
}

#[derive(Debug, Hash, PartialEq)]
struct Snapshots {
    id: ProcessId,
    /// The last slot of the server's own snapshot.
    compacted: Index,
    /// The sender and the last slot of the snapshot that a candidate has begun to fetch.
    fetching: Option<(ProcessId, Index)>,
}

fn snapshots<M: Machine>(state: &State<MultiPaxos<M>>) -> Option<Snapshots> {
    let server = state.server()?;
    let installing = state.protocol()?.installing.as_ref();
    let fetching = installing.filter(|_| server.is_candidate);
    Some(Snapshots {
        id: server.id,
        compacted: server.compacted(),
        fetching: fetching.map(|(sender, snapshot)| (*sender, snapshot.last.index)),
    })
}

/// An acceptor that loses a snapshot in a crash may take another of the same slots. A machine may
/// divide that one into other chunks, which the candidate would mix with those of the first. The
/// model's machine never does, so no other property would notice.
fn keeps_fetched_snapshot(candidate: &Option<Snapshots>, acceptor: &Option<Snapshots>) -> bool {
    let (Some(candidate), Some(acceptor)) = (candidate, acceptor) else {
        return true;
    };
    let fetching = candidate.fetching;
    fetching.is_none_or(|(sender, last)| sender != acceptor.id || last <= acceptor.compacted)
}
