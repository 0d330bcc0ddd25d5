//! Detects a disk that was rolled back, and raises an [`Alarm`]. Paxos assumes that no disk is.
//!
//! Ballots cannot reveal a conflict with a chosen value, because a leader sends chosen values under
//! its own ballot. A follower therefore compares the values themselves.
//!
//! A follower acknowledges its chosen slots without receiving them, so the conflicting values may
//! never be sent. The leader therefore resends the last value that it would otherwise skip: after
//! its election, whenever it resumes at the follower's position, and with its heartbeats. In place of
//! a large value, it sends a [hint](super::hint), at which the follower can request the value.
//!
//! The value travels in a probe, which no follower accepts. An ordinary Accept would give it to a
//! follower that lacks exactly this slot, and so hide a lost vote or a conflict in the slot before.

use super::hint::hint_of;
use super::{Ballot, Message, Phase, Role, Rules, ServerStep, Slot};
use crate::protocol::{ProcessId, ProcessSet};
use crate::replicated_log::{
    Alarm, Chunk, Entries, Entry, Output, Part, RESENT_BYTES_MAX, StateMachine, probe, size,
};

/// The largest value that is resent with each heartbeat. The limit keeps an idle cluster's traffic low.
const HEARTBEAT_BYTES_MAX: usize = 128;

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

    /// Resends the value that precedes each follower's next heartbeat.
    pub(super) fn resend_with_heartbeats(&mut self) {
        if let Role::Leader(leader) = &mut self.state.role {
            leader.answered = ProcessSet::default();
        }
        for peer in self.peers() {
            if let Role::Leader(leader) = &self.state.role {
                self.resend_value(peer, leader.progress[peer].next - 1, HEARTBEAT_BYTES_MAX);
            }
        }
    }

    /// Resends the last value that a follower has, or may have, without having received it.
    pub(super) fn resend_skipped(&mut self, to: ProcessId, slot: Slot) {
        self.resend_value(to, slot, RESENT_BYTES_MAX);
    }

    /// Whether [`Self::resend_skipped`] sends only a hint for this slot.
    pub(super) fn is_too_large_to_resend(&self, slot: Slot) -> bool {
        let value = self.comparable_value(slot);
        value.is_some_and(|value| size::<M>(value) > RESENT_BYTES_MAX)
    }

    /// Requests the leader's value if its hint differs from that of the chosen value. The follower
    /// repeats this at each hint until the value arrives, because either message can be lost.
    pub(super) fn on_hint(&mut self, from: ProcessId, ballot: Ballot, slot: Slot, hint: u64) {
        if !self.protocol.extensions.rollback_checks || self.state.compared == Some((ballot, slot))
        {
            return;
        }
        let chosen = self.final_value(ballot, slot);
        if chosen.is_some_and(|it| hint_of(it) != hint) {
            let request = Message::Missing {
                ballot,
                after: probe::comparing(slot),
                through: probe::comparing(slot),
                round: 0,
            };
            self.send(from, request);
        }
    }

    /// Sends a follower a value of any size, but only once between two heartbeats, because many
    /// requests arrive together after a pause.
    pub(super) fn on_value_requested(&mut self, from: ProcessId, slot: Slot) {
        if let Role::Leader(leader) = &mut self.state.role
            && !leader.answered.contains(from)
        {
            leader.answered.insert(from);
            self.resend_value(from, slot, usize::MAX);
        }
    }

    /// Remembers that a large value has raised no alarm. Its hint may still differ, if the two equal
    /// values have different encodings.
    pub(super) fn on_resent_value(
        &mut self,
        ballot: Ballot,
        slot: Slot,
        value: &Entry<M::Command>,
    ) {
        if size::<M>(value) > HEARTBEAT_BYTES_MAX && self.final_value(ballot, slot).is_some() {
            self.state.compared = Some((ballot, slot));
        }
    }

    /// The value in `slot`, unless it is compacted, or no values are compared.
    fn comparable_value(&self, slot: Slot) -> Option<&Entry<M::Command>> {
        if !self.protocol.extensions.rollback_checks {
            return None;
        }
        self.state.log.value(slot)
    }

    /// Sends the value in `slot`, or its hint if it has more than `bytes_max` bytes.
    fn resend_value(&mut self, to: ProcessId, slot: Slot, bytes_max: usize) {
        let Some(value) = self.comparable_value(slot) else {
            return;
        };
        let ballot = self.state.promised;
        let (entries, hint) = if size::<M>(value) <= bytes_max {
            let vote = self.state.log.runs().parts(slot, slot);
            (vote.map(|(_, batch)| batch).collect(), 0)
        } else {
            (Entries::default(), hint_of(value))
        };
        let probe = Message::Accept {
            ballot,
            after: probe::comparing(slot),
            entries: entries.with_term(ballot),
            commit: hint,
            round: 0,
        };
        self.send(to, probe);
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
            Message::Accept { ballot, .. } if let Some((slot, value)) = message.resent_value() => {
                let differs = self.final_value(ballot, slot)? != value;
                differs.then_some(Alarm::Contradicted { index: slot })
            }
            Message::Accept {
                ballot,
                after,
                ref entries,
                ..
            } => self.check_proposals(ballot, after, entries),
            Message::Install {
                ballot, ref part, ..
            }
            | Message::Compacted { ballot, ref part } => self.check_snapshot(ballot, part),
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

    /// Compares the sessions of a snapshot that this server would install with its own.
    fn check_snapshot(&self, ballot: Ballot, part: &Part<M>) -> Option<Alarm> {
        let (rules, commit) = (&self.protocol.rules, self.state.commit);
        let Chunk::Sessions(later) = &part.chunk else {
            return None;
        };
        if ballot < self.state.promised || part.last.index <= commit {
            return None;
        }
        let is_known = |slot| rules.knows_session_at(slot, commit);
        let index = self.state.applied.sessions.conflict(later, is_known)?;
        Some(Alarm::Contradicted { index })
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
