//! Each election and each commit has left its trace on a quorum (Raft §5 and §6). This invariant
//! reveals that an entry is at risk, without the further elections that would lose it.

use itertools::Itertools;
use quorate::protocol::{ProcessId, ProcessSet};
use quorate::replicated_log::{Index, Membership, Stage, Term};

use super::logs::Log;
use super::scenario::Scenario;
use super::state::State;

/// The parts of a server that the invariant reads.
#[derive(Debug, Hash, PartialEq)]
pub struct Voter {
    id: ProcessId,
    term: Term,
    commit: Index,
    last: Index,
    /// For a leader, the membership at the time of its election.
    electorate: Option<Membership>,
    committed: Membership,
    /// How far the committed membership has come.
    committed_step: Step,
    /// The same for the last membership in the log.
    latest_step: Step,
}

/// A scenario's membership changes.
#[derive(Clone, Copy)]
pub struct Changes {
    first_voters: ProcessSet,
    second: Option<Membership>,
}

impl Changes {
    pub fn of(scenario: &Scenario) -> Self {
        Self {
            first_voters: scenario.first_voters(),
            second: scenario.second_change(),
        }
    }

    fn step(self, membership: Option<Membership>) -> Step {
        let phase = Phase::of(membership);
        match (membership, self.second) {
            (Some(own), Some(second)) if own.next == second.next => Step::Second(phase),
            _ => Step::First(phase),
        }
    }
}

/// The memberships of a scenario, in their order.
#[derive(Clone, Copy, Debug, Hash, PartialEq, PartialOrd)]
enum Step {
    First(Phase),
    Second(Phase),
}

/// The phases of one membership change.
#[derive(Clone, Copy, Debug, Hash, PartialEq, PartialOrd)]
enum Phase {
    Old,
    CatchingUp,
    Joint,
    New,
}

impl Phase {
    fn of(membership: Option<Membership>) -> Self {
        match membership.map(|it| it.stage) {
            None => Self::Old,
            Some(Stage::CatchingUp) => Self::CatchingUp,
            Some(Stage::Joint) => Self::Joint,
            Some(_) => Self::New,
        }
    }
}

#[derive(Debug, Hash, PartialEq)]
pub enum Seat {
    Taken(Voter),
    /// A client, or an absent server.
    Empty,
    /// The server has panicked, which another invariant reports.
    Unknown,
}

impl Seat {
    pub fn of<L: Log>(state: &State<L>, changes: Changes) -> Self {
        if let State::Panicked(_) = state {
            return Self::Unknown;
        }
        let Some(server) = state.server() else {
            return Self::Empty;
        };
        let at = |index: Index| {
            server
                .membership_at(index)
                .unwrap_or(Membership::new(changes.first_voters))
        };
        Self::Taken(Voter {
            id: server.id,
            term: server.term,
            commit: server.commit,
            last: server.last,
            electorate: server.leader.map(|leader| at(leader.inherited)),
            committed: at(server.commit),
            committed_step: changes.step(server.membership_at(server.commit)),
            latest_step: changes.step(server.membership_at(server.last)),
        })
    }
}

/// A decision that has left its trace on too few servers.
pub struct Missing {
    server: ProcessId,
    decision: Decision,
    /// The servers that have the trace.
    found: ProcessSet,
    /// The voters of which those must be a majority.
    voters: ProcessSet,
}

#[derive(Clone, Copy)]
enum Decision {
    Election(Term),
    Commit(Index),
    CommitOfMembership,
    EndOfJointMembership,
}

/// The first decision that lacks a quorum. The invariant demands that there is none.
pub fn missing_quorum(seats: &[&Seat], changes: Changes) -> Option<Missing> {
    let mut all = Vec::new();
    for seat in seats {
        match seat {
            Seat::Taken(voter) => all.push(voter),
            Seat::Empty => {}
            Seat::Unknown => return None,
        }
    }
    all.iter().find_map(|server| {
        election(server, &all)
            .or_else(|| commits(server, &all))
            .or_else(|| end_of_joint_membership(server, &all, changes))
    })
}

fn election(server: &Voter, all: &[&Voter]) -> Option<Missing> {
    let in_its_term = those(all, |it| it.term >= server.term);
    let decision = Decision::Election(server.term);
    without_quorum(server, decision, in_its_term, server.electorate?)
}

fn commits(server: &Voter, all: &[&Voter]) -> Option<Missing> {
    let committed = server.committed;
    let with_membership = those(all, |it| it.latest_step >= server.committed_step);
    let with_index = those(all, |it| it.last >= server.commit);
    // Once a joint membership is committed, the new voters alone may commit later commands.
    let deciding = match committed.stage {
        Stage::Joint => committed.next,
        _ => committed.voters,
    };
    without_quorum(
        server,
        Decision::CommitOfMembership,
        with_membership,
        committed,
    )
    .or_else(|| {
        without_majority(
            server,
            Decision::Commit(server.commit),
            with_index,
            deciding,
        )
    })
}

/// The new voters take over only once the old voters cannot decide without them.
fn end_of_joint_membership(server: &Voter, all: &[&Voter], changes: Changes) -> Option<Missing> {
    let (joint, old_voters) = match (server.latest_step, changes.second) {
        (Step::Second(Phase::New), Some(second)) => (Step::Second(Phase::Joint), second.voters),
        (Step::First(Phase::New) | Step::Second(_), _) => {
            (Step::First(Phase::Joint), changes.first_voters)
        }
        (Step::First(_), _) => return None,
    };
    let with_joint = those(all, |it| it.latest_step >= joint);
    without_majority(
        server,
        Decision::EndOfJointMembership,
        with_joint,
        old_voters,
    )
}

/// Whether `servers` are a majority of the voters, and also of the next voters while both decide.
pub fn is_quorum(servers: ProcessSet, membership: Membership) -> bool {
    let is_majority_of = |voters: ProcessSet| 2 * servers.both(voters).len() > voters.len();
    is_majority_of(membership.voters)
        && (membership.stage != Stage::Joint || is_majority_of(membership.next))
}

fn those(all: &[&Voter], holds: impl Fn(&Voter) -> bool) -> ProcessSet {
    all.iter().filter(|it| holds(it)).map(|it| it.id).collect()
}

fn without_quorum(
    server: &Voter,
    decision: Decision,
    found: ProcessSet,
    membership: Membership,
) -> Option<Missing> {
    let among_old = without_majority(server, decision, found, membership.voters);
    if membership.stage != Stage::Joint {
        return among_old;
    }
    among_old.or_else(|| without_majority(server, decision, found, membership.next))
}

fn without_majority(
    server: &Voter,
    decision: Decision,
    found: ProcessSet,
    voters: ProcessSet,
) -> Option<Missing> {
    let found = found.both(voters);
    if 2 * found.len() > voters.len() {
        return None;
    }
    Some(Missing {
        server: server.id,
        decision,
        found,
        voters,
    })
}

impl Missing {
    /// The finding as a sentence, in the words of the log `L`.
    pub fn in_words<L: Log>(&self) -> String {
        let (round, position) = (L::ROUND, L::POSITION);
        let reached = format!("reached that {round}");
        let (claim, trace) = match self.decision {
            Decision::Election(term) => (format!("leads in {round} {term}"), reached.as_str()),
            Decision::Commit(index) => (format!("has committed {position} {index}"), "stored it"),
            Decision::CommitOfMembership => ("has committed a membership".to_owned(), "stored it"),
            Decision::EndOfJointMembership => (
                "has switched to the new voters".to_owned(),
                "stored any entry of this change",
            ),
        };
        let numbers = |set: ProcessSet| set.iter().map(|id| id.index() + 1).join(", ");
        let found = match self.found.len() {
            0 => "none has".to_owned(),
            1 => format!("only server {} has", numbers(self.found)),
            _ => format!("only the servers {{{}}} have", numbers(self.found)),
        };
        format!(
            "Server {} {claim}, but of the voters {{{}}}, {found} {trace}.",
            self.server.index() + 1,
            numbers(self.voters),
        )
    }
}
