//! §6 and thesis chapter 4: membership changes.

use std::collections::BTreeMap;
use std::num::NonZeroU16;

use quorate::cluster::{Cluster, Weights};
use quorate::protocol::{ProcessId, ProcessSet};
use quorate::raft::{
    ChangeError, ClientId, ConfigurationError, ENTRY_BYTES, Extensions, Limits, Members,
    Membership, Message, OrMembership, Origin, Output, Position, Proposal, Raft, Refusal, Register,
    Request, Role, Stage, State, Timer, WithMembers,
};

use crate::setters::LimitsSetters;

type Machine = WithMembers<Register>;

const IDS: usize = 8;

fn set(ids: &[u16]) -> ProcessSet {
    ids.iter().copied().map(ProcessId).collect()
}

fn proposal(command: OrMembership<u8>) -> Proposal<OrMembership<u8>> {
    let origin = None;
    Proposal::Command { origin, command }
}

fn raft(first: ProcessSet, extensions: Extensions) -> Raft<Machine> {
    let raft = Raft::new(IDS, Limits::default()).unwrap();
    raft.with_voters(first).unwrap().with_extensions(extensions)
}

fn all_extensions() -> Extensions {
    Extensions::standard(NonZeroU16::new(3).unwrap())
}

struct Servers {
    cluster: Cluster<Raft<Machine>>,
    first: ProcessSet,
}

impl Servers {
    /// A cluster of these voters, led by server 0.
    fn led(first: &[u16], extensions: Extensions) -> Self {
        let first = set(first);
        let cluster = Cluster::new(raft(first, extensions), 0);
        let mut servers = Self { cluster, first };
        servers.expire(0, Timer::Election);
        servers.cluster.settle();
        assert!(servers.leads(0));
        servers
    }

    fn state(&self, id: u16) -> &State<Machine> {
        self.cluster.state(ProcessId(id)).unwrap()
    }

    fn leads(&self, id: u16) -> bool {
        matches!(self.state(id).role, Role::Leader(_))
    }

    fn members(&self, id: u16) -> Members {
        self.state(id).members(self.first)
    }

    fn expire(&mut self, id: u16, timer: Timer) {
        self.cluster.expire(ProcessId(id), timer);
    }

    /// Returns the reason if the request is refused.
    fn submit(&mut self, id: u16, request: Request<Machine>) -> Option<Refusal> {
        self.cluster.outputs.clear();
        self.cluster.submit(ProcessId(id), request);
        (self.cluster.outputs.iter()).find_map(|(_, output)| match output {
            Output::Refused { why, .. } => Some(*why),
            _ => None,
        })
    }

    fn propose(&mut self, id: u16, command: OrMembership<u8>) -> Option<Refusal> {
        self.submit(id, Request::Propose(vec![proposal(command)]))
    }

    fn change(&mut self, id: u16, next: &[u16]) -> Membership {
        let proposed = self.members(id).latest.change_to(set(next)).unwrap();
        assert_eq!(self.propose(id, OrMembership::Membership(proposed)), None);
        proposed
    }

    /// Delivers the messages among these servers, and loses the others.
    fn settle_among(&mut self, ids: &[u16]) {
        while let Some(envelope) = self.cluster.in_flight.pop_front() {
            if ids.contains(&envelope.from.0) && ids.contains(&envelope.to.0) {
                self.cluster.deliver(envelope);
            }
        }
    }
}

#[test]
fn a_change_is_refused_if_it_removes_the_last_voter_reuses_an_id_or_overlaps_another() {
    let first = Membership::new(set(&[0, 1]));
    assert_eq!(first.change_to(set(&[])), Err(ChangeError::NoVoters));
    let adding = first.change_to(set(&[0, 1, 2])).unwrap();
    assert_eq!(adding.change_to(set(&[0])), Err(ChangeError::UnderWay));
    assert_eq!(adding.change_to(set(&[0, 1, 2])), Ok(adding));
    let cancelled = adding.change_to(set(&[0, 1])).unwrap();
    assert_eq!(cancelled.stage, Stage::Stable);
    let again = cancelled.change_to(set(&[0, 1, 2]));
    assert_eq!(again, Err(ChangeError::UsedId(ProcessId(2))));
}

#[test]
fn the_first_voters_must_be_some_of_the_servers() {
    for voters in [set(&[]), set(&[0, 3])] {
        let raft = Raft::<Machine>::new(3, Limits::default()).unwrap();
        let error = raft.with_voters(voters).unwrap_err();
        assert_eq!(error, ConfigurationError::NotServers { servers: 3 });
    }
}

/// How many committed entries a learner lacks when it is promoted. A message holds two entries.
/// Server 0 commits `before` commands before it adds the learner, and `after` commands afterwards.
fn lag_at_promotion(before: u8, after: u8) -> u64 {
    let limits = Limits::default().with_message_bytes_max(2 * ENTRY_BYTES);
    let first = set(&[0]);
    let raft = Raft::new(2, limits).unwrap().with_voters(first).unwrap();
    let cluster = Cluster::without_disks(raft.with_lag_max(1024), 0);
    let mut servers = Servers { cluster, first };
    servers.expire(0, Timer::Election);
    let write = |servers: &mut Servers, commands| {
        for command in 0..commands {
            assert_eq!(servers.propose(0, OrMembership::Machine(command)), None);
        }
    };
    write(&mut servers, before);
    servers.change(0, &[0, 1]);
    write(&mut servers, after);
    while servers.members(0).latest.stage == Stage::CatchingUp {
        assert!(servers.cluster.deliver_next());
    }
    let Role::Leader(leader) = &servers.state(0).role else {
        panic!("server 0 leads");
    };
    servers.state(0).commit - leader.progress[ProcessId(1)].matched
}

#[test]
fn a_learner_is_promoted_only_with_everything_that_was_committed_before_it_was_added() {
    assert_eq!(lag_at_promotion(40, 0), 0);
}

#[test]
fn a_learner_is_promoted_once_one_message_holds_the_entries_that_it_lacks() {
    assert_eq!(lag_at_promotion(0, 40), 2);
}

#[test]
fn a_learner_that_is_down_neither_counts_nor_blocks_and_is_promoted_once_it_has_caught_up() {
    let mut servers = Servers::led(&[0], all_extensions());
    servers.change(0, &[0, 1]);
    servers.propose(0, OrMembership::Machine(7));
    servers.settle_among(&[0]);
    assert_eq!(servers.state(0).applied.machine.machine.0, [7]);
    assert_eq!(servers.members(0).latest.learners(), set(&[1]));
    servers.submit(0, Request::Compact);
    servers.expire(0, Timer::Heartbeat);
    servers.cluster.settle();
    assert_eq!(servers.members(1).committed.voters, set(&[0, 1]));
    assert_eq!(servers.state(1).applied, servers.state(0).applied);
}

#[test]
fn a_joint_entry_is_committed_only_by_both_majorities() {
    for (reached, is_committed) in [(&[0, 3, 4][..], false), (&[0, 2, 3], true)] {
        let mut servers = Servers::led(&[0, 1, 2, 3, 4], all_extensions());
        servers.change(0, &[0, 1, 2]);
        servers.settle_among(reached);
        assert_eq!(servers.members(0).is_committed, is_committed);
    }
    let mut servers = Servers::led(&[0, 1, 2, 3, 4], all_extensions());
    servers.change(0, &[0, 1, 2]);
    servers.settle_among(&[0, 1]);
    assert_eq!(servers.members(0).latest.stage, Stage::Joint);
}

#[test]
fn a_leader_refuses_a_stale_change_an_unknown_id_and_a_change_in_a_batch() {
    let mut servers = Servers::led(&[0, 1, 2], all_extensions());
    let stale = servers.change(0, &[0, 1]);
    servers.cluster.settle();
    let latest = servers.members(0).latest;
    let unknown = latest.change_to(set(&[0, 1, IDS as u16])).unwrap();
    for (proposed, expected) in [
        (stale, Refusal::Full),
        (unknown, Refusal::TooMuch { max: 0 }),
    ] {
        let refusal = servers.propose(0, OrMembership::Membership(proposed));
        assert_eq!(refusal, Some(expected));
    }
    let valid = OrMembership::Membership(latest.change_to(set(&[0])).unwrap());
    let batch = Request::Propose(vec![proposal(OrMembership::Machine(1)), proposal(valid)]);
    assert_eq!(servers.submit(0, batch), Some(Refusal::TooMuch { max: 1 }));
    assert_eq!(servers.members(0).latest, latest);
}

#[test]
fn a_change_is_applied_even_if_its_session_has_expired() {
    let mut servers = Servers::led(&[0, 1], all_extensions());
    let proposed = servers.members(0).latest.change_to(set(&[0, 1, 2]));
    let change = Proposal::Command {
        origin: Some(Origin {
            client: ClientId([0; 16]),
            session: 99,
            sequence: 1,
        }),
        command: OrMembership::Membership(proposed.unwrap()),
    };
    servers.submit(0, Request::Propose(vec![change]));
    servers.settle_among(&[0, 1]);
    assert_eq!(Ok(servers.members(1).committed), proposed);
}

#[test]
fn a_truncated_change_is_rolled_back() {
    let mut servers = Servers::led(&[0, 1, 2], Extensions::default());
    servers.change(0, &[0, 1]);
    servers.expire(1, Timer::Election);
    servers.settle_among(&[1, 2]);
    assert_eq!(servers.members(0).latest.stage, Stage::Joint);
    servers.expire(1, Timer::Heartbeat);
    servers.cluster.settle();
    assert_eq!(servers.members(0).latest, Membership::new(servers.first));
}

#[test]
fn a_new_leader_finishes_the_change_of_its_predecessor() {
    let mut servers = Servers::led(&[0, 1, 2], Extensions::default());
    servers.change(0, &[1, 2, 3]);
    servers.settle_among(&[0, 1]);
    servers.cluster.crash(ProcessId(0));
    servers.expire(1, Timer::Election);
    servers.cluster.settle();
    assert_eq!(servers.members(3).committed.voters, set(&[1, 2, 3]));
}

#[test]
fn a_removed_leader_refuses_commands_and_then_transfers_leadership() {
    let mut servers = Servers::led(&[0, 1, 2], all_extensions());
    servers.change(0, &[1, 2]);
    while servers.members(0).latest.stage != Stage::Stable {
        assert!(servers.cluster.deliver_next());
    }
    let refusal = servers.propose(0, OrMembership::Machine(1));
    assert_eq!(refusal, Some(Refusal::Transferring));
    servers.cluster.settle();
    assert!(!servers.leads(0) && (servers.leads(1) || servers.leads(2)));
    servers.expire(0, Timer::Election);
    assert!(servers.cluster.in_flight.is_empty());
}

#[test]
fn a_removed_server_that_has_the_longest_log_is_elected_to_commit_its_own_removal() {
    let mut servers = Servers::led(&[0, 1], all_extensions());
    servers.change(0, &[1]);
    while servers.members(0).latest.stage != Stage::Stable {
        assert!(servers.cluster.deliver_next());
    }
    servers.cluster.crash(ProcessId(0));
    servers.cluster.in_flight.clear();
    servers.cluster.restart(ProcessId(0));
    servers.expire(1, Timer::Election);
    servers.cluster.settle();
    assert!(!servers.leads(1));
    servers.expire(0, Timer::Election);
    servers.cluster.settle();
    assert!(servers.leads(1) && !servers.leads(0));
}

#[test]
fn a_server_that_missed_its_removal_does_not_depose_the_leader_even_without_extensions() {
    let mut servers = Servers::led(&[0, 1, 2], Extensions::default());
    servers.change(0, &[0, 1]);
    servers.settle_among(&[0, 1]);
    servers.expire(2, Timer::Election);
    assert!(matches!(
        servers.cluster.in_flight[0].message,
        Message::RequestVote { term: 2, .. }
    ));
    servers.cluster.settle();
    assert!(servers.leads(0) && servers.state(1).term == 1);
}

#[test]
fn a_learner_is_no_target_of_a_transfer_and_does_not_depose_the_leader() {
    let mut servers = Servers::led(&[0], all_extensions());
    servers.change(0, &[0, 1, 2]);
    servers.settle_among(&[0, 1]);
    let refusal = servers.submit(0, Request::Transfer(Some(ProcessId(1))));
    assert_eq!(refusal, Some(Refusal::NotTransferred));
    servers.expire(1, Timer::Election);
    servers.settle_among(&[0, 1]);
    assert!(servers.leads(0) && servers.state(1).term == 1);
}

#[test]
fn random_changes_under_faults_elect_one_leader_a_term_and_commit_one_entry_an_index() {
    let mut finished = 0;
    for seed in 0..40 {
        let (first, mut random) = (set(&[0, 1, 2]), fastrand::Rng::with_seed(seed));
        let mut extensions = [Extensions::default(), all_extensions()][seed as usize % 2];
        extensions.minimum_timeout = true;
        let mut cluster = Cluster::new(raft(first, extensions), seed);
        cluster.disks_are_slow = true;
        let weights = Weights {
            expire: 4,
            ..Weights::default()
        };
        let (mut leaders, mut committed) = (BTreeMap::new(), BTreeMap::new());
        let mut voters = BTreeMap::new();
        for _ in 0..2000 {
            cluster.happen(&weights);
            let id = ProcessId(random.u16(..IDS as u16));
            if let Some(state) = cluster.state(id) {
                let members = state.members(first);
                voters.insert(members.committed.voters, ());
                let fresh = ProcessId(members.latest.used.len().min(IDS - 1) as u16);
                let next = members.latest.voters.iter().chain([fresh]);
                let next = next.filter(|_| random.u8(..4) > 0).collect();
                let request = match (random.u8(..8), members.latest.change_to(next)) {
                    (0, _) => Request::Compact,
                    (1, _) => Request::Transfer(None),
                    (2..=4, Ok(change)) => {
                        Request::Propose(vec![proposal(OrMembership::Membership(change))])
                    }
                    _ => Request::Read(vec![(0, ())]),
                };
                if random.u8(..3) == 0 {
                    cluster.submit(id, request);
                }
            }
            for (server, output) in cluster.outputs.drain(..) {
                match output {
                    Output::Leads { term } => {
                        assert_eq!(*leaders.entry(term).or_insert(server), server, "{seed}");
                    }
                    Output::Committed {
                        term, first, last, ..
                    } => (first..=last).for_each(|index| {
                        let position = Position { term, index };
                        let earlier = *committed.entry(index).or_insert(position);
                        assert_eq!(earlier, position, "seed {seed}");
                    }),
                    _ => {}
                }
            }
        }
        finished += voters.len() - 1;
    }
    assert!(finished > 40, "only {finished} changes have finished");
}
