//! Detects a disk that was rolled back, and raises an [`Alarm`]. Paxos assumes that no disk is.
//!
//! Ballots cannot reveal a conflict with a chosen value, because a leader sends chosen values under
//! its own ballot. A follower therefore compares the values themselves.
//!
//! A follower acknowledges its chosen slots without receiving them, so the conflicting values may
//! never be sent. The leader therefore resends the last value that it would otherwise skip: after
//! its election, whenever it resumes at the follower's position, and with its heartbeats.
//!
//! The value travels in a probe, which no follower accepts. An ordinary Accept would give it to a
//! follower that lacks exactly this slot, and so hide a lost vote or a conflict in the slot before.

use super::{Ballot, Message, Phase, Role, Rules, ServerStep, Slot};
use crate::protocol::ProcessId;
use crate::replicated_log::{
    Alarm, Chunk, Entries, Entry, Output, Part, RESENT_BYTES_MAX, StateMachine, probe, size,
};

/// The average number of bytes that a heartbeat may resend. It keeps an idle cluster's traffic low.
const BYTES_PER_HEARTBEAT: usize = 256;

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

    /// Resends the value that precedes each follower's next heartbeat. A value that is n times as
    /// large as a heartbeat's allowance goes with every n-th heartbeat.
    pub(super) fn resend_with_heartbeats(&mut self) {
        let mut longest_period = 1;
        for peer in self.peers() {
            let Role::Leader(leader) = &self.state.role else {
                return;
            };
            let slot = leader.progress[peer].next - 1;
            let Some(bytes @ ..=RESENT_BYTES_MAX) = self.resent_bytes(slot) else {
                continue;
            };
            let period = bytes.div_ceil(BYTES_PER_HEARTBEAT).max(1);
            longest_period = longest_period.max(period);
            if (leader.paced_heartbeats + 1).is_multiple_of(period) {
                self.resend_value(peer, slot);
            }
        }
        // The count wraps around, so that a model has finitely many states.
        if let Role::Leader(leader) = &mut self.state.role {
            leader.paced_heartbeats = (leader.paced_heartbeats + 1) % longest_period;
        }
    }

    /// Resends the last chosen value after an election. A large one waits for each follower's first
    /// response, which shows whether the follower has that slot.
    pub(super) fn resend_after_election(&mut self) {
        let commit = self.state.commit;
        if let Some(..=RESENT_BYTES_MAX) = self.resent_bytes(commit) {
            for peer in self.peers() {
                self.resend_value(peer, commit);
            }
        }
    }

    /// Resends the last value that a follower has acknowledged without receiving it. Large values
    /// delay writes on a slow link, so each follower gets at most one of them in a ballot.
    pub(super) fn resend_skipped(&mut self, to: ProcessId, slot: Slot) {
        match self.resent_bytes(slot) {
            Some(..=RESENT_BYTES_MAX) => self.resend_value(to, slot),
            Some(_) => self.resend_once(to, slot),
            None => {}
        }
    }

    /// Handles a follower's acknowledgement of the slots up to `through`. Before its first one, the
    /// follower may have missed the election, and heartbeats resend only a small value promptly.
    #[inline]
    pub(super) fn resend_at_first_response(&mut self, from: ProcessId, through: Slot) {
        let slot = through.min(self.state.commit);
        if let Role::Leader(leader) = &self.state.role
            && leader.progress[from].matched == 0
            && self.resent_bytes(slot) > Some(BYTES_PER_HEARTBEAT)
        {
            self.resend_once(from, slot);
        }
    }

    fn resend_once(&mut self, to: ProcessId, slot: Slot) {
        if let Role::Leader(leader) = &mut self.state.role
            && !leader.compared.contains(to)
        {
            leader.compared.insert(to);
            self.resend_value(to, slot);
        }
    }

    /// The size of the value in `slot`. `None` if it is compacted, or no values are resent.
    fn resent_bytes(&self, slot: Slot) -> Option<usize> {
        if !self.protocol.extensions.rollback_checks {
            return None;
        }
        self.state.log.value(slot).map(size::<M>)
    }

    fn resend_value(&mut self, to: ProcessId, slot: Slot) {
        let ballot = self.state.promised;
        let vote = self.state.log.runs().parts(slot, slot);
        let entries: Entries<M::Command> = vote.map(|(_, batch)| batch).collect();
        let probe = Message::Accept {
            ballot,
            after: probe::resending(slot),
            entries: entries.with_term(ballot),
            commit: 0,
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
