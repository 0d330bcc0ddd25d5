//! Membership changes: the leader takes the cluster through the stages of a [`Membership`] (§6).
//!
//! ```text
//! client      leader                                          learner
//! Propose  →  appends CatchingUp, replicates               →  receives the log or a snapshot
//!             the entry is committed, the learner has it:  ←
//!             appends Joint
//!             both majorities have it: appends Stable
//!             the new majority has it: the change is done
//! ```
//!
//! A server uses the last membership in its log, committed or not. The leader decides the next
//! stage from its log alone, so a new leader finishes a change that its predecessor began. If the
//! new leader is a learner, it promotes itself.
//!
//! A leader may begin a change before it has committed an entry of its own term. That would be
//! unsafe with direct single-server changes. It is safe with joint consensus for two reasons:
//!
//! * If two competing changes start from the same voters, each needs a majority of those voters.
//!   Their quorums therefore overlap.
//! * A committed joint membership has only one possible successor.

use alloc::vec;
use alloc::vec::Vec;

use super::roles::{LeaderStep, ServerStep};
use super::{
    Entry, Index, Log, Members, Membership, Message, Progress, Proposal, Refusal, Request, Rules,
    Stage, StateMachine,
};
use crate::protocol::ProcessId;
use crate::replicated_log::size;

/// Returns the proposed membership, or `None` if the proposal is not a membership change.
pub(super) fn change_in<M: StateMachine>(proposal: &Proposal<M::Command>) -> Option<Membership> {
    match proposal {
        Proposal::Command { command, .. } => M::membership_in(command),
        Proposal::OpenSession { .. } => None,
    }
}

/// Whether any entry in `after + 1..=through` changes the membership or the members' metadata.
pub(crate) fn concern_members<M: StateMachine>(
    log: &Log<M::Command>,
    after: Index,
    through: Index,
) -> bool {
    let mut entries = log
        .range(after + 1, through)
        .flat_map(|(.., entries)| entries);
    entries.any(
        |entry| matches!(entry, Entry::Command { command, .. } if M::concerns_members(command)),
    )
}

impl<M: StateMachine, R: Rules> LeaderStep<'_, M, R> {
    /// Handles a proposed membership change, which must be the only proposal in its request.
    pub(super) fn on_change(&mut self, proposed: Membership, request: Vec<Proposal<M::Command>>) {
        if request.len() > 1 {
            return self.reject(Request::Propose(request), Refusal::TooMuch { max: 1 });
        }
        let (rules, members) = (&self.protocol.rules, self.members());
        let has_known_ids = proposed.servers().without(self.protocol.ids).is_empty();
        if !has_known_ids || !rules.may_change(&members, proposed) {
            // `Full` tells the client to retry, which cannot help an invalid membership.
            let refusal = match has_known_ids && !proposed.next.is_empty() {
                true => Refusal::Full,
                false => Refusal::TooMuch { max: 0 },
            };
            return self.reject(Request::Propose(request), refusal);
        }
        match proposed.stage {
            _ if proposed == members.latest => {}
            Stage::CatchingUp if proposed.learners().is_empty() => {
                self.append_membership(rules.after_catch_up(proposed));
            }
            _ => self.append_membership(proposed),
        }
    }

    /// Begins the next stage of a change, if the current one is complete.
    fn continue_change(&mut self, members: &Members) {
        let (rules, leader) = (&self.protocol.rules, &*self.state.role);
        let is_new_leader = self.state.log.last().index == leader.first;
        // The log must not grow during a leadership transfer, so that the target can catch up.
        if leader.transfer.is_some() || !rules.continues_change(members, is_new_leader) {
            return;
        }
        let is_caught_up = |learner: ProcessId| learner == self.me || self.is_caught_up(learner);
        let latest = members.latest;
        match latest.stage {
            Stage::CatchingUp if latest.learners().iter().all(is_caught_up) => {
                self.append_membership(rules.after_catch_up(latest));
            }
            Stage::Joint => self.append_membership(latest.finished()),
            Stage::CatchingUp | Stage::Stable => {}
        }
    }

    /// Whether a learner is close enough to the commit index to become a voter.
    fn is_caught_up(&self, learner: ProcessId) -> bool {
        let (rules, commit) = (&self.protocol.rules, *self.state.commit);
        let progress = self.state.role.progress.get(learner);
        let matched = progress.map_or(0, |its| its.matched);
        // `may_lack_entries_after` scans the missing entries. Check `lag_max` first, to bound the
        // scan.
        rules.is_caught_up(matched, commit, 0)
            || rules.is_caught_up(matched, commit, self.protocol.lag_max)
                && self.may_lack_entries_after(matched)
    }

    fn may_lack_entries_after(&self, matched: Index) -> bool {
        let (log, commit) = (&*self.state.log, *self.state.commit);
        // Do not promote a learner that needs the snapshot, which may be arbitrarily large.
        log.begin().index <= matched
            && self.protocol.rules.may_lag(
                log.bytes(matched, commit, size::<M>),
                self.protocol.limits.message_bytes_max,
                concern_members::<M>(log, matched, commit),
            )
    }

    /// Appends a configuration entry, which takes effect at once.
    ///
    /// The entry belongs to no client session, because the state machine skips the entries of
    /// expired sessions. It must not skip a membership that is already in effect.
    fn append_membership(&mut self, membership: Membership) {
        let command = M::membership_command(membership);
        let command = command.expect("a state machine that changes members has such commands");
        let known = self.members().replicas();
        let origin = None;
        self.append_to_own_log(vec![Entry::Command { origin, command }]);
        for follower in self.peers() {
            match known.contains(follower) {
                true => self.send_ahead(follower),
                false => self.send_entries(follower),
            }
        }
    }

    /// Resets the replication progress of removed servers, which cancels their snapshot transfers.
    fn forget_removed(&mut self, members: &Members) {
        let leader = &mut *self.state.role;
        let removed = members.latest.used.without(members.replicas());
        for server in removed.both(self.protocol.ids).iter() {
            leader.progress[server] = Progress::unknown(leader.first);
        }
    }

    /// Transfers leadership from a removed leader to a voter that has the whole log
    /// (thesis §4.2.2). Such a voter exists: the leader accepted no proposals after its removal,
    /// and a majority has stored the removal.
    fn name_successor(&mut self, members: &Members) {
        let last = self.state.log.last().index;
        let has_log = |server: &ProcessId| {
            let matched = self.state.role.progress[*server].matched;
            members.latest.voters.contains(*server)
                && self.protocol.rules.may_take_over(matched, last)
        };
        let successor = self.peers().find(has_log);
        if let Some(to) = successor.filter(|_| self.protocol.extensions.transfer.is_some()) {
            let term = self.state.term;
            self.send(to, Message::TimeoutNow { term });
        }
    }
}

impl<M: StateMachine, R: Rules> ServerStep<'_, M, R> {
    /// Runs at the end of each step. A leader continues the current membership change, or steps
    /// down if the change has removed it.
    pub(super) fn reconfigure(&mut self) {
        let Some(mut leader) = self.as_leader() else {
            return;
        };
        let members = leader.members();
        if leader.protocol.rules.resigns(leader.me, &members) {
            leader.name_successor(&members);
            return self.become_follower(None);
        }
        leader.forget_removed(&members);
        leader.continue_change(&members);
    }
}
