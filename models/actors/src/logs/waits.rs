//! Says what a server of Raft or Multi-Paxos waits for, at the end of a run that misses a goal.

use itertools::Itertools;
use quorate::protocol::{PerProcess, ProcessId, ProcessSet};
use quorate::replicated_log::{Index, Progress, StateMachine};
use quorate::{multi_paxos, raft};
use stateright::actor::Id;

/// A sentence about the server `id`, unless it follows a leader, or has committed its log as one.
pub fn in_raft<M: StateMachine>(id: Id, server: &raft::State<M>) -> Option<String> {
    let last = server.log.last().index;
    let wait = match &server.role {
        raft::Role::Follower(follower) if follower.leader.is_none() => LEADER.to_owned(),
        raft::Role::PreCandidate { votes, .. } => for_quorum("pre-votes", *votes),
        raft::Role::Candidate { votes } => {
            for_quorum(&format!("votes in term {}", server.term), *votes)
        }
        raft::Role::Leader(leader) if server.commit < last => {
            for_commit("index", last, leader.durable, &leader.progress)
        }
        raft::Role::Follower(_) | raft::Role::Leader(_) => return None,
    };
    Some(sentence(id, &wait))
}

/// The same for Multi-Paxos.
pub fn in_multi_paxos<M: StateMachine>(id: Id, server: &multi_paxos::State<M>) -> Option<String> {
    use multi_paxos::Role;
    let last = server.log.last();
    let wait = match &server.role {
        Role::Follower(None) | Role::Voter => LEADER.to_owned(),
        Role::PreCandidate(votes) => for_quorum("pre-votes", *votes),
        Role::Candidate(candidate) => {
            let promises = format!("promises in ballot {}", server.promised);
            for_quorum(&promises, candidate.promises)
        }
        Role::Leader(leader) if server.commit < last => {
            for_commit("slot", last, leader.durable, &leader.progress)
        }
        _ => return None,
    };
    Some(sentence(id, &wait))
}

const LEADER: &str = "for a leader, or for its own election timeout";

fn sentence(id: Id, wait: &str) -> String {
    format!("Server {} waits {wait}.", usize::from(id) + 1)
}

fn for_quorum(votes: &str, voters: ProcessSet) -> String {
    format!("for more {votes} than those of {}", numbers(voters))
}

fn for_commit<M: StateMachine>(
    position: &str,
    last: Index,
    durable: Index,
    progress: &PerProcess<Progress<M>>,
) -> String {
    let all = (0..).map(ProcessId).zip(progress);
    let followers = all.filter(|(_, it)| it.matched >= last).map(|(id, _)| id);
    let followers: ProcessSet = followers.collect();
    let own = if durable < last {
        "It still waits for the sync of its own disk"
    } else {
        "Its own disk has synced that entry"
    };
    let others = if followers.is_empty() {
        "no follower has acknowledged the entry".to_owned()
    } else {
        format!("it has the acknowledgements of {}", numbers(followers))
    };
    format!("as the leader to commit {position} {last}. {own}, and {others}")
}

fn numbers(servers: ProcessSet) -> String {
    format!("{{{}}}", servers.iter().map(|id| id.index() + 1).join(", "))
}
