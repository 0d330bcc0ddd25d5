//! Each election and each commit has left its trace on a quorum (Raft §5 and §6). This invariant
//! reveals that an entry is at risk, without the further elections that would lose it.

use quorate::protocol::{ProcessId, ProcessSet};
use quorate::replicated_log::{Index, Membership, Stage, Term};

use super::logs::Log;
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

/// The steps of a scenario's only membership change.
#[derive(Clone, Copy, Debug, Hash, PartialEq, PartialOrd)]
enum Step {
    Old,
    CatchingUp,
    Joint,
    New,
}

impl Step {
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
    pub fn of<L: Log>(state: &State<L>, first_voters: ProcessSet) -> Self {
        if let State::Panicked(_) = state {
            return Self::Unknown;
        }
        let Some(server) = state.server() else {
            return Self::Empty;
        };
        let at = |index: Index| {
            server
                .membership_at(index)
                .unwrap_or(Membership::new(first_voters))
        };
        Self::Taken(Voter {
            id: server.id,
            term: server.term,
            commit: server.commit,
            last: server.last,
            electorate: server.leader.map(|leader| at(leader.inherited)),
            committed: at(server.commit),
            committed_step: Step::of(server.membership_at(server.commit)),
            latest_step: Step::of(server.membership_at(server.last)),
        })
    }
}

pub fn only_quorums_decide(seats: &[&Seat], first_voters: ProcessSet) -> bool {
    let mut all = Vec::new();
    for seat in seats {
        match seat {
            Seat::Taken(voter) => all.push(voter),
            Seat::Empty => {}
            Seat::Unknown => return true,
        }
    }
    all.iter().all(|it| {
        is_elected(it, &all)
            && commits_are_stored(it, &all)
            && has_passed_joint(it, &all, first_voters)
    })
}

fn is_elected(server: &Voter, all: &[&Voter]) -> bool {
    let in_its_term = those(all, |it| it.term >= server.term);
    server
        .electorate
        .is_none_or(|it| is_quorum(in_its_term, it))
}

fn commits_are_stored(server: &Voter, all: &[&Voter]) -> bool {
    let committed = server.committed;
    let with_membership = those(all, |it| it.latest_step >= server.committed_step);
    let with_index = those(all, |it| it.last >= server.commit);
    // Once a joint membership is committed, the new voters alone may commit later commands.
    let deciding = match committed.stage {
        Stage::Joint => committed.next,
        _ => committed.voters,
    };
    is_quorum(with_membership, committed) && is_majority(with_index, deciding)
}

/// The new voters take over only once the old voters cannot decide without them.
fn has_passed_joint(server: &Voter, all: &[&Voter], first_voters: ProcessSet) -> bool {
    let with_joint = those(all, |it| it.latest_step >= Step::Joint);
    server.latest_step < Step::New || is_majority(with_joint, first_voters)
}

fn those(all: &[&Voter], holds: impl Fn(&Voter) -> bool) -> ProcessSet {
    all.iter().filter(|it| holds(it)).map(|it| it.id).collect()
}

fn is_quorum(servers: ProcessSet, membership: Membership) -> bool {
    is_majority(servers, membership.voters)
        && (membership.stage != Stage::Joint || is_majority(servers, membership.next))
}

fn is_majority(servers: ProcessSet, voters: ProcessSet) -> bool {
    2 * servers.both(voters).len() > voters.len()
}
