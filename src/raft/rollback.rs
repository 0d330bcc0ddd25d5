//! Detects a disk that was rolled back, and raises an [`Alarm`]. The paper assumes that no disk is.

use super::roles::{LeaderStep, ServerStep};
use super::{Alarm, Entries, Index, Message, Output, Position, Rules, State, StateMachine, Term};
use crate::protocol::ProcessId;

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
}

impl<M: StateMachine, R: Rules> ServerStep<'_, M, R> {
    /// The alarm that `message` raises, if any. The server has adopted the message's term.
    #[inline]
    pub(super) fn alarm_for(&self, message: &Message<M>) -> Option<Alarm> {
        match *message {
            Message::Reminder { term, acknowledged } => self.check_reminder(term, acknowledged),
            // An earlier leader need not have the entries that were committed after its term.
            _ if message.term() != self.state.term => None,
            Message::AppendEntries {
                previous,
                ref entries,
                ..
            } => self.check_entries(previous, entries),
            Message::Commit { last, .. } | Message::InstallSnapshot { last, .. } => {
                self.check_position(last)
            }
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

    /// If two logs agree at an index, they agree at all earlier ones (Log Matching, §5.3). The last
    /// committed index that the message names therefore decides.
    #[inline]
    fn check_entries(&self, previous: Position, entries: &Entries<M::Command>) -> Option<Alarm> {
        let committed = self.state.commit.saturating_sub(previous.index);
        let mut last = previous;
        for (term, _) in entries.iter().take(committed as usize) {
            let index = last.index + 1;
            last = Position { term, index };
        }
        self.check_position(last)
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
