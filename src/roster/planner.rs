//! Plans the next log entry for a membership change, or gives the reason for refusing the change.
//!
//! The decision depends on the committed roster, not on earlier requests. Any leader can therefore
//! continue a change that was interrupted.

use super::{Address, Change, Incarnation, Member, Objection, Roster, Rules, Update};
use crate::protocol::{ProcessId, ProcessSet};
use crate::raft::Stage;

/// The leader's inputs to planning that are not in its log: connectivity and local settings.
#[derive(Clone, Copy, Debug, Default)]
#[non_exhaustive]
pub struct Conditions {
    /// The members that are [up](super::Peering::up), including the leader.
    pub up: ProcessSet,
    /// Whether members may have addresses that are not [local](Address::is_local).
    pub allows_remote: bool,
    /// Whether the leader keeps its listening address when its advertised address changes.
    pub has_fixed_listener: bool,
}

#[derive(Debug)]
pub(super) struct Planner<'a, R> {
    pub(super) rules: &'a R,
    pub(super) roster: &'a Roster,
    pub(super) conditions: Conditions,
}

#[derive(Debug)]
pub(super) enum Next {
    /// The change is committed. Contains the id of the affected member.
    Done(ProcessId),
    Propose(Update),
    /// The cluster is in joint consensus, which must finish first.
    Wait,
}

type Plan = Result<Next, Objection>;

fn only(node: ProcessId) -> ProcessSet {
    ProcessSet::from_iter([node])
}

impl Roster {
    /// Checks that `address` may be assigned to a member. `except` is the set of members whose
    /// addresses may be reused.
    ///
    /// # Errors
    ///
    /// If the port is 0, the address is in use, or it is remote and `allows_remote` is `false`.
    pub fn check_address(
        &self,
        address: &Address,
        except: ProcessSet,
        allows_remote: bool,
    ) -> Result<(), Objection> {
        if address.port() == 0 {
            return Err(Objection::NoPort(address.clone()));
        }
        if !address.is_local() && !allows_remote {
            return Err(Objection::Remote(address.clone()));
        }
        let mut others = self.current().filter(|(node, _)| !except.contains(*node));
        match others.find(|(_, member)| member.address.collides_with(address)) {
            Some((node, _)) => Err(Objection::AddressInUse(address.clone(), node.0)),
            None => Ok(()),
        }
    }
}

impl<R: Rules> Planner<'_, R> {
    pub(super) fn next_step(&self, change: Change) -> Plan {
        if self.roster.membership.stage == Stage::Joint {
            return Ok(Next::Wait);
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
            Some((node, _)) => Ok(Next::Done(node)),
            None => self.add_learner(address, None),
        }
    }

    fn replace(&self, node: ProcessId, address: Option<Address>) -> Plan {
        let is_successor = |member: &Member| {
            member.replaces == Some(node) && address.iter().all(|it| *it == member.address)
        };
        let mut members = self.roster.current();
        if let Some((successor, _)) = members.find(|(_, member)| is_successor(member)) {
            return Ok(Next::Done(successor));
        }
        let old = &self.member(node)?.address;
        let address = address.unwrap_or_else(|| old.clone());
        if address.collides_with(old) && self.conditions.up.contains(node) {
            return Err(Objection::StillUp(node.0, address));
        }
        self.add_learner(address, Some(node))
    }

    fn add_learner(&self, address: Address, replaces: Option<ProcessId>) -> Plan {
        let membership = self.roster.membership;
        self.check_stable()?;
        let leaving = replaces.into_iter().collect();
        (self.roster).check_address(&address, leaving, self.conditions.allows_remote)?;
        let mut ids = (0..).map(ProcessId).take(ProcessSet::PROCESSES_MAX);
        let node = ids.find(|id| !membership.used.contains(*id));
        let node = node.ok_or(Objection::NoIds)?;
        let staying = membership.voters.without(leaving);
        let next = staying.either(only(node));
        // The new learner may not be running yet. Count it as up anyway, because the leader will
        // not promote it while it is down.
        self.check_quorum(next, self.conditions.up.either(only(node)))?;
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
            return Ok(Next::Done(node));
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
        self.check_quorum(next, self.conditions.up)?;
        Ok(match self.roster.version {
            // At version 0, only the cluster file has the addresses. Copy them into the log first.
            0 => self.record(node, member.clone()),
            _ => self.change_to(next),
        })
    }

    fn set_address(&self, node: ProcessId, address: Address) -> Plan {
        let mut member = self.member(node)?.clone();
        if member.address == address {
            return Ok(Next::Done(node));
        }
        let nobody = ProcessSet::default();
        (self.roster).check_address(&address, nobody, self.conditions.allows_remote)?;
        if !self.may_move(node) {
            return Err(Objection::Indispensable(node.0));
        }
        member.address = address;
        Ok(self.record(node, member))
    }

    /// Whether `node` may change its address. The cluster must be able to commit a correction if
    /// the new address turns out to be wrong.
    fn may_move(&self, node: ProcessId) -> bool {
        let membership = self.roster.membership;
        if membership.servers() == only(node) && self.conditions.has_fixed_listener {
            return true;
        }
        // If a learner has not joined yet, count it as up. No quorum needs its vote until the
        // leader has reached and promoted it.
        let learners = membership.learners().iter();
        let unjoined = learners.filter(|it| self.roster.disk(*it).is_none());
        let remaining = self.conditions.up.without(only(node));
        (self.rules).may_move(membership, remaining.either(unjoined.collect()))
    }

    fn join(&self, node: ProcessId, disk: Incarnation) -> Plan {
        let mut member = self.member(node)?.clone();
        match member.disk.replace(disk.clone()) {
            Some(known) if known == disk => Ok(Next::Done(node)),
            known if self.rules.may_join(known.as_ref()) => Ok(self.record(node, member)),
            _ => Err(Objection::OtherDisk(node.0)),
        }
    }

    fn record(&self, node: ProcessId, member: Member) -> Next {
        let mut members = self.roster.members.clone();
        members.insert(node, member);
        Next::Propose(Update::Members(members))
    }

    fn change_to(&self, next: ProcessSet) -> Next {
        let membership = self.roster.membership.change_to(next);
        let membership = membership.expect("the stage, the voters and the id were checked");
        Next::Propose(Update::Membership(membership))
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

    fn check_quorum(&self, voters: ProcessSet, up: ProcessSet) -> Result<(), Objection> {
        match self.rules.may_change_to(voters, up) {
            true => Ok(()),
            false => Err(Objection::NoQuorum {
                up: voters.both(up).len(),
                voters: voters.len(),
                down: voters.without(up).iter().map(|node| node.0).collect(),
            }),
        }
    }
}
