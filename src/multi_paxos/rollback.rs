//! Detects a disk that was rolled back, and raises an [`Alarm`]. Paxos assumes that no disk is.
//!
//! Ballots cannot reveal a conflict with a chosen value, because a leader sends chosen values under
//! its own ballot. A follower therefore compares the values themselves.
//!
//! A follower acknowledges its chosen slots without receiving them, so the conflicting values may
//! never be sent. The leader therefore sends the fingerprint of the last slot that it will not send:
//! with each periodic heartbeat, and whenever it resumes at the follower's position.

use super::fingerprint::fingerprint_of;
use super::{Ballot, Message, Phase, Role, Rules, ServerStep, Slot};
use crate::protocol::ProcessId;
use crate::replicated_log::{Alarm, Entries, Entry, Output, StateMachine};

impl<M: StateMachine, R: Rules> ServerStep<'_, M, R> {
    /// Reminds a follower of its acknowledgement if it lacks a slot that this covers. The leader
    /// cannot judge the `Missing` itself, because that may be older than the acknowledgement.
    pub(super) fn remind(&mut self, follower: ProcessId, missing: Slot) {
        if let Role::Leader(leader) = &self.state.role
            && self.protocol.extensions.rollback_checks
            && missing <= leader.progress[follower].matched
        {
            let reminder = Message::Reminder {
                ballot: self.state.promised,
                acknowledged: leader.progress[follower].matched,
            };
            self.send(follower, reminder);
        }
    }

    /// Names the value that precedes each follower's next heartbeat.
    pub(super) fn send_fingerprints(&mut self) {
        for peer in self.peers() {
            if let Role::Leader(leader) = &self.state.role {
                self.send_fingerprint(peer, leader.progress[peer].next - 1);
            }
        }
    }

    /// Names the value in `slot`, unless that is compacted.
    pub(super) fn send_fingerprint(&mut self, to: ProcessId, slot: Slot) {
        if self.protocol.extensions.rollback_checks
            && let Some(value) = self.state.log.value(slot)
        {
            let message = Message::Fingerprint {
                ballot: self.state.promised,
                slot,
                fingerprint: fingerprint_of(value),
            };
            self.send(to, message);
        }
    }

    /// The alarm that `message` raises, if any. The server calls this before it changes anything.
    #[inline]
    pub(super) fn alarm_for(&self, message: &Message<M>) -> Option<Alarm> {
        match *message {
            _ if !self.protocol.extensions.rollback_checks => None,
            Message::Reminder {
                ballot,
                acknowledged,
            } => {
                let has_slot = self.acknowledged(ballot) >= acknowledged;
                let has_lost =
                    (self.protocol.rules).has_lost(self.state.promised, ballot, has_slot);
                has_lost.then_some(Alarm::Lost {
                    index: acknowledged,
                })
            }
            Message::Fingerprint {
                ballot,
                slot,
                fingerprint,
            } => {
                let differs = fingerprint_of(self.final_value(ballot, slot)?) != fingerprint;
                differs.then_some(Alarm::Contradicted { index: slot })
            }
            Message::Accept {
                ballot,
                after,
                ref entries,
                ..
            } => self.check_proposals(ballot, after, entries),
            _ => None,
        }
    }

    #[inline]
    fn check_proposals(
        &self,
        ballot: Ballot,
        after: Slot,
        entries: &Entries<M::Command>,
    ) -> Option<Alarm> {
        for (slot, (_, proposed)) in (after + 1..=self.state.commit).zip(entries.iter()) {
            let chosen = self.final_value(ballot, slot);
            if chosen.is_some_and(|chosen| chosen != proposed) {
                return Some(Alarm::Contradicted { index: slot });
            }
        }
        None
    }

    /// The value that the leader of `ballot` must have in `slot`, if this server knows it.
    fn final_value(&self, ballot: Ballot, slot: Slot) -> Option<&Entry<M::Command>> {
        let is_bound = self.protocol.rules.is_bound(self.state.promised, ballot);
        if is_bound && slot <= self.state.commit {
            self.state.log.value(slot)
        } else {
            None
        }
    }

    /// Stops the server permanently, because of a message of `ballot`. The server first enters that
    /// ballot, as for any other message of a leader, which also stores its commit index.
    pub(super) fn raise(&mut self, ballot: Ballot, alarm: Alarm) {
        self.promise(Phase::Two, ballot);
        self.become_follower(None);
        self.state.alarm = Some(alarm);
        self.output(Output::Alarm(alarm));
    }
}
