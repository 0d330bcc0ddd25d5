//! Snapshots (§7). A snapshot replaces the applied prefix of the log, and is sent to followers that
//! need entries from that prefix.
//!
//! ```text
//! index       1  2  3  4  5  6  7  8  9
//!             └─ snapshot ─┘  └── log ──┘
//!                          ↑            ↑
//!            before(), last of          last()
//!            the snapshot
//! ```
//!
//! The log remembers the term and index of the snapshot's last entry, because the AppendEntries
//! consistency check needs them for the first entry after the snapshot.
//!
//! Writing a large snapshot is slow, and the server keeps committing meanwhile. Taking a snapshot
//! and compacting the log are therefore separate requests. The snapshot covers the entries that
//! were applied when it was taken.
//!
//! # Compaction during a transfer
//!
//! A leader may take a new snapshot while a follower is still receiving the previous one. If the
//! transfer restarted each time, the follower would never catch up. So the leader keeps sending the
//! earlier snapshot, and its log retains a *tail*: the entries between the two snapshots.
//!
//! ```text
//! index       1  2  3  4  5  6  7  8  9
//!             └── sent ───┘ └ tail ┘
//!                         ↑
//!                      begin()
//!             └─ latest snapshot ──┘ └ log
//!                                  ↑
//!                               before()
//! ```
//!
//! The leader keeps the tail only in memory. The tail is at most as large as the latest snapshot,
//! so a follower that is down costs a bounded amount of memory. A longer tail would be needed only
//! if clients write faster than the follower can receive. Such a follower cannot catch up anyway.

use alloc::sync::Arc;

use super::roles::{FollowerStep, InRole, LeaderStep, ServerStep};
use super::{
    Applied, Chunk, Index, Installing, Log, Message, Output, Position, Record, Rules, Sending,
    SentSnapshot, Snapshot, StateMachine,
};
use crate::protocol::ProcessId;
use crate::replicated_log::{Resend, keep_tail, may_have_missed, size};

impl<C> Log<C> {
    /// Drops the entries covered by a snapshot that ends at the position `last`. Also drops all
    /// later entries, unless `keeps_suffix` is set.
    pub(super) fn put_behind(&mut self, last: Position, keeps_suffix: bool) {
        match keeps_suffix {
            true => self.compact(last),
            false => *self = Self::after(last),
        }
    }
}

impl<M: StateMachine, R: Rules> ServerStep<'_, M, R> {
    /// Takes a snapshot of the applied state, unless the latest snapshot already covers it.
    pub(super) fn on_take_snapshot(&mut self) {
        let state = &mut *self.state;
        let index = state.commit;
        let covers_more = index > state.log.before().index;
        if let Some(term) = state.log.term(index).filter(|_| covers_more) {
            let last = Position { term, index };
            let chunks = state.applied.chunks();
            state.taken = Some(Arc::new(Snapshot { last, chunks }));
        }
    }

    /// Replaces a prefix of the log with the snapshot in `taken`, taking one first if necessary.
    pub(super) fn on_compact(&mut self) {
        if self.state.taken.is_none() {
            self.on_take_snapshot();
        }
        let Some(snapshot) = self.state.taken.take() else {
            return;
        };
        let last = snapshot.last;
        let leader = self.as_leader();
        let begin = leader.map_or(last.index, |mut leader| leader.keep_tail(&snapshot));
        self.state.log.compact_behind(last, begin);
        self.state.snapshot = Some(Arc::clone(&snapshot));
        self.append(Record::Snapshot {
            snapshot,
            keeps_suffix: true,
        });
        self.emit(Output::Compacted { last });
    }
}

impl<M: StateMachine, R: Rules> LeaderStep<'_, M, R> {
    /// Decides which of the entries covered by `snapshot` to retain for lagging followers. Returns
    /// the index just before the first retained entry.
    fn keep_tail(&mut self, snapshot: &Arc<Snapshot<M>>) -> Index {
        let (followers, limits) = (self.peers(), &self.protocol.limits);
        let InRole { log, role, .. } = &mut self.state;
        let bytes_after = |index| {
            (index >= log.begin().index).then(|| log.bytes(index, snapshot.last.index, size::<M>))
        };
        keep_tail(snapshot, limits, &mut role.progress, followers, bytes_after)
    }

    /// Starts sending the latest snapshot to a follower. Only the first chunk is sent until the
    /// follower responds.
    pub(super) fn begin_snapshot(&mut self, to: ProcessId) {
        if let Some(snapshot) = &*self.state.snapshot {
            let sending = &mut self.state.role.progress[to].sending;
            *sending = Sending::Snapshot(SentSnapshot::new(snapshot));
            self.send_chunk(to);
        }
    }

    /// Sends a follower the next chunk of its snapshot.
    fn send_chunk(&mut self, to: ProcessId) {
        let InRole { term, role, .. } = &mut self.state;
        let Sending::Snapshot(sent) = &mut role.progress[to].sending else {
            return;
        };
        let Some(part) = sent.take_next() else {
            return;
        };
        let message = Message::InstallSnapshot {
            term: *term,
            last: part.last,
            number: part.number,
            chunks: part.chunks,
            chunk: part.chunk,
            round: role.round,
        };
        self.send(to, message);
    }

    /// Probes each follower that has acknowledged no chunk since the last heartbeat.
    pub(super) fn probe_stalled_snapshots(&mut self) {
        for follower in self.peers() {
            if let Sending::Snapshot(sent) = &mut self.state.role.progress[follower].sending
                && let Some(probe) = sent.on_heartbeat()
            {
                self.send_probe(follower, probe);
            }
        }
    }

    fn send_probe(&mut self, to: ProcessId, index: Index) {
        let probe = Message::probe(self.state.term, index, self.state.role.round);
        self.send(to, probe);
    }

    /// Handles a rejection from a follower that is receiving a snapshot.
    /// `SentSnapshot::on_rejected` decides what to resend.
    pub(super) fn on_probed(&mut self, from: ProcessId, rejected: Index) {
        if let Sending::Snapshot(sent) = &mut self.state.role.progress[from].sending {
            match sent.on_rejected(rejected) {
                Some(Resend::Probe(probe)) => self.send_probe(from, probe),
                Some(Resend::Chunk) => self.send_chunk(from),
                None => {}
            }
        }
    }

    /// Handles a follower's request for chunk number `next`, and sends as many chunks as flow
    /// control allows. A follower that has restarted requests the first chunk again.
    pub(super) fn on_received(&mut self, from: ProcessId, last: Position, next: u64) {
        let sending = &mut self.state.role.progress[from].sending;
        let Sending::Snapshot(sent) = sending else {
            return;
        };
        if !sent.on_received(last, next) {
            return;
        }
        while let Sending::Snapshot(sent) = &self.state.role.progress[from].sending
            && sent.has_room(&self.protocol.limits)
        {
            self.send_chunk(from);
        }
    }
}

impl<M: StateMachine, R: Rules> FollowerStep<'_, M, R> {
    /// Handles a snapshot chunk from the leader (Figure 13, InstallSnapshot).
    pub(super) fn on_install_snapshot(
        &mut self,
        leader: ProcessId,
        last: Position,
        number: u64,
        chunks: u64,
        chunk: Chunk<M>,
        round: u64,
    ) {
        let term = self.state.term;
        if !may_have_missed(last.index.saturating_sub(self.state.log.last().index), term) {
            return;
        }
        let appended = |matched| Message::Appended {
            term,
            matched,
            round,
        };
        let received = |next| Message::Received {
            term,
            last,
            next,
            round,
        };
        let installing = &mut *self.state.installing;
        let commit = *self.state.commit;
        if self.protocol.rules.is_old_snapshot(commit, last.index) {
            *installing = None;
            return self.send(leader, appended(commit));
        }
        let mut so_far = match installing.take() {
            Some(so_far) if self.protocol.rules.continues_snapshot(so_far.last, last) => so_far,
            Some(_) | None => Installing::new(last),
        };
        let next = so_far.add(number, chunk);
        if next < chunks {
            *installing = Some(so_far);
            return self.send(leader, received(next));
        }
        let Installing { last, chunks } = so_far;
        let is_installed = self.install(Snapshot { last, chunks });
        let response = match is_installed {
            true => appended(last.index),
            false => received(0),
        };
        self.send(leader, response);
    }

    /// Installs a fully received snapshot. Returns whether the state machine could restore it.
    fn install(&mut self, snapshot: Snapshot<M>) -> bool {
        let last = snapshot.last;
        let Some(applied) = Applied::restore(&snapshot.chunks) else {
            self.emit(Output::Malformed { last });
            return false;
        };
        let own = self.state.log.term(last.index);
        let keeps_suffix = self.protocol.rules.keeps_suffix(own, last.term);
        let snapshot = Arc::new(snapshot);
        self.state.log.put_behind(last, keeps_suffix);
        *self.state.snapshot = Some(Arc::clone(&snapshot));
        *self.state.applied = applied;
        *self.state.commit = last.index;
        // Discard any snapshot that this server took itself, because the installed one is newer.
        *self.state.taken = None;
        self.persist(Record::Snapshot {
            snapshot,
            keeps_suffix,
        });
        self.emit(Output::Committed {
            by: self.state.term,
            term: last.term,
            first: last.index,
            last: last.index,
        });
        true
    }
}
