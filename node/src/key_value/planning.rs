//! Decides the next entry of a membership change, or why the change is refused.
//!
//! The decision depends on the committed roster, and on no memory of earlier requests. Any leader
//! can therefore continue a change that was interrupted.

use quorate::protocol::{ProcessId, ProcessSet};
use quorate::raft::Stage;
use thiserror::Error;

use super::Change;
use super::changes::Update;
use crate::storage::Incarnation;
use crate::transport::{Address, Member, Roster};

/// The facts on which a leader decides.
#[derive(Debug)]
pub(super) struct Planner<'a> {
    pub(super) roster: &'a Roster,
    /// The members that are up and support changes, including the leader.
    pub(super) up: ProcessSet,
    /// The members that are up and do not support changes.
    pub(super) outdated: ProcessSet,
    pub(super) allows_remote: bool,
    /// Whether the leader's listener stays where it is when its address changes.
    pub(super) has_fixed_listener: bool,
}

#[derive(Debug)]
pub(super) enum Step {
    /// The change is committed for this member.
    Done(ProcessId),
    Propose(Update),
    /// An earlier change is about to finish.
    Wait,
}

#[derive(Debug, Error)]
pub(super) enum Objection {
    #[error("node {0} is not a member: see `quorate member list`")]
    Unknown(u16),
    #[error("node {0} was removed from the cluster, and ids are never reused")]
    Removed(u16),
    #[error("node {0} is the last voter, and a cluster needs at least one")]
    LastVoter(u16),
    #[error(
        "node {0} is still catching up, and only one change runs at a time: wait for it, or \
         cancel it with `quorate member remove {0}`"
    )]
    UnderWay(u16),
    #[error(
        "the change would leave no live quorum: {up} of {voters} voters would be up, and \
         {} are needed. Start, replace or remove the members that are down first: {down:?}",
        voters / 2 + 1
    )]
    NoQuorum {
        up: usize,
        voters: usize,
        down: Vec<u16>,
    },
    #[error("node {0} runs a version that cannot change members: upgrade it first")]
    OutdatedProgram(u16),
    #[error(
        "{0} is the address of node {1}: choose another address, or run `quorate member replace \
         {1}` if that node has lost its data"
    )]
    AddressInUse(Address, u16),
    #[error("{0} has port 0, which peers cannot dial: choose a port")]
    NoPort(Address),
    #[error(
        "node {0} cannot move, because without it no majority is up that could correct a wrong \
         address: run `quorate member replace {0} --address ADDRESS` instead"
    )]
    Indispensable(u16),
    #[error("node {0} is still up at {1}: stop it, or give its replacement another --address")]
    StillUp(u16, Address),
    #[error(
        "{0} can be reached from other machines, but traffic is neither encrypted nor \
         authenticated: use a loopback address, or require TLS or set allow-remote = true on all \
         nodes"
    )]
    Remote(Address),
    #[error(
        "the cluster has used all {} node ids, and ids are never reused: stop it, and create a \
         new cluster from one data directory with `quorate recover`",
        ProcessSet::PROCESSES_MAX
    )]
    NoIds,
    #[error(
        "node {0} has run on a different store, and may have forgotten votes and writes: use its \
         original directory, or run `quorate member replace {0}`"
    )]
    OtherDisk(u16),
}

type Plan = Result<Step, Objection>;

fn only(node: ProcessId) -> ProcessSet {
    ProcessSet::from_iter([node])
}

impl Planner<'_> {
    pub(super) fn next_step(&self, change: Change) -> Plan {
        if self.roster.membership.stage == Stage::Joint {
            return Ok(Step::Wait);
        }
        match change {
            Change::Add { address } => self.add(address),
            Change::Remove { node } => self.remove(node),
            Change::Replace { node, address } => self.replace(node, address),
            Change::SetAddress { node, address } => self.set_address(node, address),
            Change::Join { node, disk } => self.join(node, disk),
        }
    }

    fn add(&self, address: Address) -> Plan {
        let added = self.roster.membership.next.without(self.roster.first);
        let mut members = self.roster.current();
        match members.find(|(node, member)| added.contains(*node) && member.address == address) {
            Some((node, _)) => Ok(Step::Done(node)),
            None => self.add_learner(address, None),
        }
    }

    fn replace(&self, node: ProcessId, address: Option<Address>) -> Plan {
        let is_successor = |member: &Member| {
            member.replaces == Some(node) && address.iter().all(|it| *it == member.address)
        };
        let mut members = self.roster.current();
        if let Some((successor, _)) = members.find(|(_, member)| is_successor(member)) {
            return Ok(Step::Done(successor));
        }
        let old = &self.member(node)?.address;
        let address = address.unwrap_or_else(|| old.clone());
        if address.collides_with(old) && self.up.either(self.outdated).contains(node) {
            return Err(Objection::StillUp(node.0, address));
        }
        self.add_learner(address, Some(node))
    }

    fn add_learner(&self, address: Address, replaces: Option<ProcessId>) -> Plan {
        let membership = self.roster.membership;
        self.check_stable()?;
        self.check_address(&address, replaces)?;
        let mut ids = (0..).map(ProcessId).take(ProcessSet::PROCESSES_MAX);
        let node = ids.find(|id| !membership.used.contains(*id));
        let node = node.ok_or(Objection::NoIds)?;
        let staying = membership.voters.without(replaces.into_iter().collect());
        let next = staying.either(only(node));
        self.check_programs(staying)?;
        // The learner is promoted only when it is up.
        check_quorum(next, self.up.either(only(node)))?;
        let learner = Member {
            address,
            disk: None,
            replaces,
        };
        Ok(match self.roster.members.get(&node) == Some(&learner) {
            true => self.change_to(next),
            false => self.record(node, learner),
        })
    }

    fn remove(&self, node: ProcessId) -> Plan {
        let membership = self.roster.membership;
        if self.roster.is_removed(node) {
            return Ok(Step::Done(node));
        }
        let member = self.member(node)?;
        if membership.learners().contains(node) {
            return Ok(self.change_to(membership.voters));
        }
        self.check_stable()?;
        let next = membership.voters.without(only(node));
        if next.is_empty() {
            return Err(Objection::LastVoter(node.0));
        }
        self.check_programs(next)?;
        check_quorum(next, self.up)?;
        Ok(match self.roster.version {
            // The first update copies all addresses from the cluster file into the log.
            0 => self.record(node, member.clone()),
            _ => self.change_to(next),
        })
    }

    fn set_address(&self, node: ProcessId, address: Address) -> Plan {
        let (mut member, voters) = (self.member(node)?.clone(), self.roster.membership.voters);
        if member.address == address {
            return Ok(Step::Done(node));
        }
        self.check_address(&address, None)?;
        self.check_programs(voters)?;
        let stays_reachable = voters == only(node) && self.has_fixed_listener;
        if !stays_reachable && check_quorum(voters, self.up.without(only(node))).is_err() {
            return Err(Objection::Indispensable(node.0));
        }
        member.address = address;
        Ok(self.record(node, member))
    }

    fn join(&self, node: ProcessId, disk: Incarnation) -> Plan {
        let mut member = self.member(node)?.clone();
        match member.disk.replace(disk.clone()) {
            None => Ok(self.record(node, member)),
            Some(known) if known == disk => Ok(Step::Done(node)),
            Some(_) => Err(Objection::OtherDisk(node.0)),
        }
    }

    fn record(&self, node: ProcessId, member: Member) -> Step {
        let mut members = self.roster.members.clone();
        members.insert(node, member);
        Step::Propose(Update::Members(members))
    }

    fn change_to(&self, next: ProcessSet) -> Step {
        let membership = self.roster.membership.change_to(next);
        let membership = membership.expect("the stage, the voters and the id were checked");
        Step::Propose(Update::Membership(membership))
    }

    fn member(&self, node: ProcessId) -> Result<&Member, Objection> {
        (self.roster.member(node)).ok_or(match self.roster.is_removed(node) {
            true => Objection::Removed(node.0),
            false => Objection::Unknown(node.0),
        })
    }

    fn check_stable(&self) -> Result<(), Objection> {
        let learner = self.roster.membership.learners().iter().next();
        learner.map_or(Ok(()), |learner| Err(Objection::UnderWay(learner.0)))
    }

    fn check_programs(&self, members: ProcessSet) -> Result<(), Objection> {
        let outdated = self.outdated.both(members).iter().next();
        outdated.map_or(Ok(()), |node| Err(Objection::OutdatedProgram(node.0)))
    }

    /// Checks that an address is allowed, and that no member other than `leaving` has it.
    fn check_address(
        &self,
        address: &Address,
        leaving: Option<ProcessId>,
    ) -> Result<(), Objection> {
        if address.port() == 0 {
            return Err(Objection::NoPort(address.clone()));
        }
        if !address.is_local() && !self.allows_remote {
            return Err(Objection::Remote(address.clone()));
        }
        let mut members = self.roster.current();
        match members
            .find(|(node, member)| Some(*node) != leaving && member.address.collides_with(address))
        {
            Some((node, _)) => Err(Objection::AddressInUse(address.clone(), node.0)),
            None => Ok(()),
        }
    }
}

fn check_quorum(voters: ProcessSet, up: ProcessSet) -> Result<(), Objection> {
    match voters.both(up).len() > voters.len() / 2 {
        true => Ok(()),
        false => Err(Objection::NoQuorum {
            up: voters.both(up).len(),
            voters: voters.len(),
            down: voters.without(up).iter().map(|node| node.0).collect(),
        }),
    }
}
