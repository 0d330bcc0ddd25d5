//! Snapshots, which replace the votes in a chosen prefix of the log.
//!
//! A server sends its snapshot in two cases:
//!
//! * A follower needs slots that the leader has compacted, as in Raft.
//! * A candidate requests slots that an acceptor has compacted. The acceptor must not report those
//!   slots as empty, because the candidate could then overwrite chosen values.
//!
//! A server that installs a snapshot keeps its promise, and any votes after the snapshot.

use alloc::sync::Arc;

use super::{Ballot, Message, Record, Role, Rules, ServerStep, Slot};
use crate::protocol::ProcessId;
use crate::replicated_log::{
    Applied, Installing, Output, Part, Position, Resend, Sending, SentSnapshot, Snapshot,
    StateMachine, keep_tail, may_have_missed, size,
};

impl<M: StateMachine, R: Rules> ServerStep<'_, M, R> {
    /// Takes a snapshot of the applied state, unless the latest snapshot already covers it.
    pub(super) fn on_take_snapshot(&mut self) {
        let (index, log) = (self.state.commit, &self.state.log);
        if let Some(term) = log.ballot(index).filter(|_| index > log.before()) {
            let (last, chunks) = (Position { term, index }, self.state.applied.chunks());
            self.state.taken = Some(Arc::new(Snapshot { last, chunks }));
        }
    }

    /// Replaces a prefix of the log with the pending snapshot. Takes a snapshot first if none is
    /// pending. A leader keeps the end of the prefix in memory for lagging followers.
    pub(super) fn on_compact(&mut self) {
        if self.state.taken.is_none() {
            self.on_take_snapshot();
        }
        let Some(snapshot) = self.state.taken.take() else {
            return;
        };
        let (last, peers, log) = (snapshot.last, self.peers(), &self.state.log);
        let bytes = |slot| (slot >= log.begin()).then(|| log.bytes(slot, last.index, size::<M>));
        let limits = &self.protocol.limits;
        let begin = match &mut self.state.role {
            Role::Leader(leader) => {
                keep_tail(&snapshot, limits, &mut leader.progress, peers, bytes)
            }
            _ => last.index,
        };
        let begin = self.protocol.rules.discards_through(begin, log.last());
        self.state.log.compact(last.index, begin);
        self.state.snapshot = Some(Arc::clone(&snapshot));
        match (self.protocol.rules).forces_snapshot(self.state.leader(self.me).is_some()) {
            true => self.persist(Record::Snapshot(snapshot)),
            false => self.append(Record::Snapshot(snapshot)),
        }
        self.output(Output::Compacted { last });
    }

    /// Answers Prepare with a snapshot chunk. If `chunk` is out of range, the candidate was
    /// fetching an earlier snapshot, so the acceptor starts again at chunk 0.
    pub(super) fn report_snapshot(&mut self, to: ProcessId, ballot: Ballot, chunk: u64) {
        let snapshot = self.state.snapshot.as_ref();
        if let Some(part) = snapshot.and_then(|it| it.part(chunk).or_else(|| it.part(0))) {
            self.send(to, Message::Compacted { ballot, part });
        }
    }

    /// Handles a snapshot chunk sent in response to Prepare. A candidate fetches a snapshot from
    /// one acceptor at a time, installs it, and then requests the remaining votes from all
    /// acceptors.
    pub(super) fn on_compacted(&mut self, from: ProcessId, ballot: Ballot, part: Part<M>) {
        let so_far = |step: &Self| {
            (step.state.installing.as_ref()).map(|(sender, it)| (*sender, it.last, it.chunks.len()))
        };
        let before = so_far(self);
        if !self.awaits_promise(from, ballot)
            || self.is_old(&part)
            || before
                .is_some_and(|(sender, last, _)| sender != from || last.index > part.last.index)
        {
            return;
        }
        match self.receive(from, part) {
            Some(next) if so_far(self).is_some_and(|now| Some(now) != before) => {
                self.continue_with(from, next);
            }
            Some(_) => {}
            None => {
                self.postpone_campaign();
                self.peers().for_each(|peer| self.request_votes(peer, 0));
            }
        }
    }

    /// Handles a chunk of the leader's snapshot.
    pub(super) fn on_install(
        &mut self,
        from: ProcessId,
        ballot: Ballot,
        part: Part<M>,
        round: u64,
    ) {
        if !self.follow(from, ballot) {
            return;
        }
        let last = part.last;
        let response = match (!self.is_old(&part)).then(|| self.receive(from, part)) {
            Some(Some(next)) => Message::Received {
                ballot,
                last,
                next,
                round,
            },
            _ => {
                self.state.installing = None;
                let through = self.acknowledged(ballot);
                Message::Accepted {
                    ballot,
                    through,
                    round,
                }
            }
        };
        self.send(from, response);
    }

    fn is_old(&self, part: &Part<M>) -> bool {
        (self.protocol.rules).is_old_snapshot(self.state.commit, part.last.index)
    }

    /// Adds a chunk to the snapshot that is being received. Returns the index of the next chunk
    /// needed, or `None` if the snapshot is now complete and installed.
    fn receive(&mut self, from: ProcessId, part: Part<M>) -> Option<u64> {
        let missed = part.last.index.saturating_sub(self.state.log.last());
        if !may_have_missed(missed, self.state.promised) {
            return Some(0);
        }
        let rules = &self.protocol.rules;
        let mut so_far = match self.state.installing.take() {
            Some((_, so_far)) if rules.continues_snapshot(so_far.last, part.last) => so_far,
            _ => Installing::new(part.last),
        };
        let next = so_far.add(part.number, part.chunk);
        if next < part.chunks {
            self.state.installing = Some((from, so_far));
            return Some(next);
        }
        let Installing { last, chunks } = so_far;
        let Some(applied) = Applied::restore(&chunks) else {
            self.output(Output::Malformed { last });
            return Some(0);
        };
        let state = &mut *self.state;
        (state.applied, state.commit, state.taken) = (applied, last.index, None);
        state.log.compact(last.index, last.index);
        if let Role::Candidate(candidate) = &mut state.role {
            candidate.adopted.compact(last.index, last.index);
        }
        let snapshot = Arc::new(Snapshot { last, chunks });
        state.snapshot = Some(Arc::clone(&snapshot));
        self.persist(Record::Snapshot(snapshot));
        self.output(Output::Committed {
            by: self.state.promised,
            term: last.term,
            first: last.index,
            last: last.index,
        });
        None
    }

    /// Starts sending the latest snapshot to a follower. Only the first chunk is sent until the
    /// follower responds.
    pub(super) fn begin_snapshot(&mut self, to: ProcessId) {
        if let (Role::Leader(leader), Some(snapshot)) = (&mut self.state.role, &self.state.snapshot)
        {
            leader.progress[to].sending = Sending::Snapshot(SentSnapshot::new(snapshot));
            self.send_chunk(to, |_| true);
        }
    }

    /// Handles a follower's request for its next chunk. Sends as many chunks as flow control
    /// allows.
    pub(super) fn on_received(&mut self, from: ProcessId, last: Position, next: u64) {
        let limits = &self.protocol.limits;
        if self.send_chunk(from, |sent| {
            sent.on_received(last, next) && sent.has_room(limits)
        }) {
            while self.send_chunk(from, |sent| sent.has_room(limits)) {}
        }
    }

    /// Probes each follower that has acknowledged no chunk since the last heartbeat.
    pub(super) fn probe_stalled_snapshots(&mut self) {
        for peer in self.peers() {
            self.resend(peer, |sent| sent.on_heartbeat().map(Resend::Probe));
        }
    }

    /// Handles a `Missing` response. If it answers a probe, starts recovering any lost chunks.
    pub(super) fn on_probed(&mut self, from: ProcessId, after: Slot) {
        self.resend(from, |sent| sent.on_rejected(after));
    }

    /// If a snapshot is being sent to the follower, sends the probe or chunk that `next` selects.
    fn resend(&mut self, to: ProcessId, next: impl FnOnce(&mut SentSnapshot<M>) -> Option<Resend>) {
        if let Role::Leader(leader) = &mut self.state.role
            && let Sending::Snapshot(sent) = &mut leader.progress[to].sending
        {
            match next(sent) {
                Some(Resend::Probe(after)) => {
                    let probe = Message::probe(self.state.promised, after, leader.round);
                    self.send(to, probe);
                }
                Some(Resend::Chunk) => _ = self.send_chunk(to, |_| true),
                None => {}
            }
        }
    }

    /// Sends the next chunk, if the follower is being sent a snapshot and `is_due` returns `true`.
    /// Returns whether a chunk was sent.
    fn send_chunk(
        &mut self,
        to: ProcessId,
        is_due: impl FnOnce(&mut SentSnapshot<M>) -> bool,
    ) -> bool {
        if let Role::Leader(leader) = &mut self.state.role
            && let Sending::Snapshot(sent) = &mut leader.progress[to].sending
            && is_due(sent)
            && let Some(part) = sent.take_next()
        {
            let (ballot, round) = (self.state.promised, leader.round);
            let install = Message::Install {
                ballot,
                part,
                round,
            };
            self.send(to, install);
            return true;
        }
        false
    }
}
