//! Detects a disk that was rolled back, and raises an [`Alarm`]. The paper assumes that no disk is.
//!
//! A server that has lost its vote can elect a second leader in the same term. Two different entries
//! then have the same position, so a follower also compares the entries themselves. After a
//! rejection, the leader resends the last entry that the follower seems to have.

use super::roles::{LeaderStep, ServerStep};
use super::{
    Alarm, Chunk, Entries, Index, Message, Output, Position, Rules, State, StateMachine, Term,
};
use crate::protocol::ProcessId;
use crate::replicated_log::{RESENT_BYTES_MAX, size};

impl<M: StateMachine, R: Rules> LeaderStep<'_, M, R> {
    /// Reminds a follower of its acknowledgement if it has rejected an index that this covers. The
    /// leader cannot judge the rejection itself, because it may be older than the acknowledgement.
    pub(super) fn remind(&mut self, follower: ProcessId, rejected: Index) {
        let index = self.state.role.progress[follower].matched;
        if !self.protocol.extensions.rollback_checks || rejected > index {
            return;
        }
        // If the entry is compacted, the follower gets a snapshot that includes it.
        if let Some(term) = self.state.log.term(index) {
            let reminder = Message::Reminder {
                term: self.state.term,
                acknowledged: Position { term, index },
            };
            self.send(follower, reminder);
        }
    }

    /// Where to resume if the logs seem to match before `next`: one entry earlier, so that the
    /// follower can compare that entry, unless it is compacted or large.
    pub(super) fn with_overlap(&self, next: Index) -> Index {
        let log = &self.state.log;
        if !self.protocol.extensions.rollback_checks || next <= log.begin().index + 1 {
            return next;
        }
        let mut previous = log.range(next - 1, next - 1).flat_map(|(_, _, run)| run);
        if previous.all(|entry| size::<M>(entry) <= RESENT_BYTES_MAX) {
            next - 1
        } else {
            next
        }
    }
}

impl<M: StateMachine, R: Rules> ServerStep<'_, M, R> {
    /// Whether `message` comes from a second leader of this server's term, which only a rolled-back
    /// disk can cause. The server ignores it, so that it does not mix two logs. A leader that a
    /// majority ignores steps down, and then compares its log with the other's.
    #[inline]
    pub(super) fn is_from_rival(&self, from: ProcessId, message: &Message<M>) -> bool {
        self.protocol.extensions.rollback_checks
            && message.term() == self.state.term
            && self.state.leader(self.me).is_some_and(|it| it != from)
            && message.is_from_leader()
    }

    /// The alarm that `message` raises, if any. The server has adopted the message's term.
    #[inline]
    pub(super) fn alarm_for(&self, message: &Message<M>) -> Option<Alarm> {
        match *message {
            _ if !self.protocol.extensions.rollback_checks => None,
            Message::Reminder { term, acknowledged } => self.check_reminder(term, acknowledged),
            // An earlier leader need not have the entries that were committed after its term.
            _ if message.term() != self.state.term => None,
            Message::AppendEntries {
                previous,
                ref entries,
                ..
            } => self.check_entries(previous, entries),
            Message::Commit { last, .. } => self.check_position(last),
            Message::InstallSnapshot {
                last, ref chunk, ..
            } => self.check_snapshot(last, chunk),
            _ => None,
        }
    }

    fn check_reminder(&self, term: Term, acknowledged: Position) -> Option<Alarm> {
        let (log, index) = (&self.state.log, acknowledged.index);
        let has_entry = index < log.before().index || log.term(index) == Some(acknowledged.term);
        let has_lost = self
            .protocol
            .rules
            .has_lost(self.state.term, term, has_entry);
        has_lost.then_some(Alarm::Lost { index })
    }

    /// Compares the part of a message that overlaps this server's log.
    #[inline]
    fn check_entries(&self, previous: Position, entries: &Entries<M::Command>) -> Option<Alarm> {
        let log = &self.state.log;
        for (index, (term, entry)) in (previous.index + 1..=log.last().index).zip(entries.iter()) {
            let position = Position { term, index };
            if log.entry(position).is_some_and(|own| own != entry) {
                return Some(Alarm::Contradicted { index });
            }
            if let Some(alarm) = self.check_position(position) {
                return Some(alarm);
            }
        }
        self.check_position(previous)
    }

    /// Compares a snapshot's position with this server's log. If the snapshot goes beyond the commit
    /// index, compares its sessions with the server's own instead.
    fn check_snapshot(&self, last: Position, chunk: &Chunk<M>) -> Option<Alarm> {
        let (rules, commit) = (&self.protocol.rules, self.state.commit);
        match chunk {
            Chunk::Sessions(later) if last.index > commit => {
                let is_known = |index| rules.knows_session_at(index, commit);
                let index = self.state.applied.sessions.conflict(later, is_known)?;
                Some(Alarm::Contradicted { index })
            }
            _ => self.check_position(last),
        }
    }

    /// Compares a position in the leader's log with this server's committed entries.
    #[inline]
    fn check_position(&self, position: Position) -> Option<Alarm> {
        let index = position.index;
        let is_contradicted = self.protocol.rules.is_final(index, self.state.commit)
            && self.state.conflicts_with(position);
        is_contradicted.then_some(Alarm::Contradicted { index })
    }

    /// Stops the server permanently.
    pub(super) fn raise(&mut self, alarm: Alarm) {
        self.become_follower(None);
        self.state.alarm = Some(alarm);
        self.emit(Output::Alarm(alarm));
    }
}

impl<M: StateMachine> State<M> {
    /// Whether this server is known to have an entry of another term at the index of `position`.
    fn conflicts_with(&self, position: Position) -> bool {
        let compacted = self.log.before();
        if position.index < compacted.index {
            // Terms never decrease along a log.
            return position.term > compacted.term;
        }
        let own = self.log.term(position.index);
        own.is_some_and(|own| own != position.term)
    }
}
