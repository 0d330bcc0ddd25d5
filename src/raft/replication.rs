//! Log replication: a leader makes its followers' logs agree with its own (§5.3; Figure 2,
//! AppendEntries).
//!
//! The leader's handlers come first: proposals, sending, and responses. The follower's handlers
//! come last.
//!
//! # When the logs disagree
//!
//! A follower rejects new entries if it lacks the entry that precedes them. Its response includes a
//! hint that lets the leader back up by a whole term instead of a single entry (§5.3, the last
//! paragraph). In this example, each log entry is shown as its term:
//!
//! ```text
//! index       1  2  3  4  5  6  7  8  9
//! leader      1  1  1  2  2  4  4  4  4
//! follower    1  1  1  2  2  2  2
//!
//! previous    response of the follower                                      next entry to send
//! 9, term 4   rejected 9, no entry there, first 8                           8
//! 7, term 4   rejected 7, conflict: term 2, which begins at 4 (first)       6: after the leader's own last entry of term 2
//! 5, term 2   the logs agree: entries 6 to 9 replace the follower's 6 and 7
//! ```
//!
//! If the leader has no entry with the conflicting term, the follower's entries from that term must
//! all be replaced. The leader therefore resumes at `first`, the index at which they start.

use alloc::vec::Vec;

use super::reconfiguration::change_in;
use super::roles::{FollowerStep, InRole, LeaderStep, ServerStep};
use super::{
    Batch, Entries, Entry, Index, Message, Position, Progress, Proposal, Record, Refusal, Request,
    Role, Rules, Sending, StateMachine, Term, Timer,
};
use crate::protocol::ProcessId;
use crate::replicated_log::size;

impl<M: StateMachine, R: Rules> LeaderStep<'_, M, R> {
    /// Appends the clients' proposals to the leader's log, and replicates them.
    pub(super) fn on_propose(&mut self, proposals: Vec<Proposal<M::Command>>) {
        let is_removed = M::CHANGES_MEMBERS && !self.members().latest.servers().contains(self.me);
        if self.state.role.transfer.is_some() || is_removed {
            return self.reject(Request::Propose(proposals), Refusal::Transferring);
        }
        if let Some(proposed) = proposals.iter().find_map(change_in::<M>) {
            return self.on_change(proposed, proposals);
        }
        let (commit, last) = (*self.state.commit, self.state.log.last().index);
        let bytes = || self.state.log.runs().bytes_after(commit, size::<M>);
        let (limits, uncommitted) = (&self.protocol.limits, last.saturating_sub(commit));
        if let Err(why) = limits.admit_proposals(uncommitted, bytes, proposals.len()) {
            return self.reject(Request::Propose(proposals), why);
        }
        if proposals.is_empty() {
            return;
        }
        let sessions_max = self.protocol.limits.sessions_max;
        let entries = proposals.into_iter();
        let entries = entries.map(|proposal| proposal.into_entry(sessions_max));
        self.append_to_own_log(entries.collect());
        for follower in self.peers() {
            self.send_ahead(follower);
        }
    }

    /// Appends entries in the current term. The record is lazy, so that the leader can replicate
    /// the entries while it writes them to its own disk (thesis §10.2.1).
    pub(super) fn append_to_own_log(&mut self, entries: Vec<Entry<M::Command>>) {
        let after = self.state.log.last().index;
        let batch = Batch::measured(self.state.term, entries, size::<M>);
        self.state.log.append(batch.clone());
        let entries = Entries::from(batch);
        self.append(Record::Append { after, entries });
        self.effects.report_durable(self.state.log.last().index);
    }

    /// Handles a report that the leader's own log is durable up to `index`. Only now does the
    /// leader count itself towards the quorum for those entries.
    ///
    /// The report always belongs to the current term. The server's vote for itself had to be
    /// durable before any peer could vote for it. All reports from earlier terms were delivered by
    /// then.
    pub(super) fn on_durable(&mut self, index: Index) {
        let durable = &mut self.state.role.durable;
        *durable = index.max(*durable);
        self.advance_commit_index(index);
    }

    /// Sends heartbeats, which prevent elections and reveal lost messages. Skips followers that are
    /// receiving a snapshot, because they get chunks or probes instead.
    pub(super) fn send_heartbeats(&mut self) {
        for follower in self.peers() {
            match self.state.role.progress[follower].sending {
                Sending::Probe | Sending::Pipeline { .. } => self.send_heartbeat(follower),
                Sending::Snapshot(_) => {}
            }
        }
    }

    /// Sends a follower all entries that it lacks, as far as flow control allows.
    #[inline(always)]
    pub(super) fn send_ahead(&mut self, to: ProcessId) {
        loop {
            let progress = &self.state.role.progress[to];
            let is_complete = progress.next > self.state.log.last().index;
            if is_complete || !progress.has_room(&self.protocol.limits) {
                return;
            }
            self.send_entries(to);
        }
    }

    /// Sends one message with the next entries that a follower lacks, or begins to send the
    /// snapshot if the log does not have them any more.
    pub(super) fn send_entries(&mut self, to: ProcessId) {
        let InRole { log, role, .. } = &mut self.state;
        let progress = &mut role.progress[to];
        if progress.next <= log.begin().index {
            return self.begin_snapshot(to);
        }
        let previous = progress.next - 1;
        let bytes_max = self.protocol.limits.message_bytes_max;
        let (entries, bytes) = log.slice(progress.next, bytes_max, size::<M>);
        progress.on_sent(entries.len(), bytes);
        self.send_behind(previous, entries, to);
    }

    /// Sends a heartbeat without entries, even if the follower lags. The follower may be down, so
    /// sending entries could waste bandwidth.
    fn send_heartbeat(&mut self, to: ProcessId) {
        let previous = self.state.role.progress[to].next - 1;
        match previous < self.state.log.begin().index {
            true => self.send_entries(to),
            false => self.send_behind(previous, Entries::default(), to),
        }
    }

    #[inline(always)]
    fn send_behind(&mut self, previous: Index, entries: Entries<M::Command>, to: ProcessId) {
        let term = self.state.log.term(previous);
        let message = Message::AppendEntries {
            term: self.state.term,
            previous: Position {
                term: term.expect("the log has the entry, or the snapshot ends there"),
                index: previous,
            },
            entries,
            commit: *self.state.commit,
            round: self.state.role.round,
        };
        self.send(to, message);
    }

    /// Sends the new commit index and any unsent entries, if the follower is in pipeline mode.
    pub(super) fn send_commit_index(&mut self, to: ProcessId) {
        let Progress { next, sending, .. } = &self.state.role.progress[to];
        let Sending::Pipeline { .. } = sending else {
            return;
        };
        if *next <= self.state.log.last().index {
            return self.send_ahead(to);
        }
        let message = Message::Commit {
            term: self.state.term,
            last: self.state.log.last(),
            commit: *self.state.commit,
        };
        self.send(to, message);
    }

    /// Handles a follower's acknowledgement that its log matches up to the index `matched`.
    pub(super) fn on_appended(&mut self, from: ProcessId, matched: Index) {
        let InRole { log, role, .. } = &mut self.state;
        let progress = &mut role.progress[from];
        let is_piped = matches!(progress.sending, Sending::Pipeline { .. });
        // Keep sending a snapshot if the follower still needs entries that have been compacted.
        let is_sent_snapshot = matches!(progress.sending, Sending::Snapshot(_));
        if is_sent_snapshot && matched < log.begin().index || matched > log.last().index {
            return;
        }
        let rules = &self.protocol.rules;
        progress.matches_up_to(matched, |last| rules.frees_window(last, matched));
        let has_committed = self.advance_commit_index(matched);
        match is_piped || has_committed {
            true => self.send_ahead(from),
            false => self.send_commit_index(from),
        }
    }

    /// Handles a failed consistency check at `rejected`. The leader probes at the index that the
    /// follower's hint suggests, as shown in the module documentation.
    pub(super) fn on_not_appended(
        &mut self,
        from: ProcessId,
        rejected: Index,
        conflict: Option<Term>,
        first: Index,
    ) {
        if self.state.role.progress[from].is_stale(rejected) {
            self.remind(from, rejected);
            return self.on_probed(from, rejected);
        }
        let last_of_term = conflict.and_then(|term| self.state.log.last_of_term(term));
        let last_of_term = last_of_term.filter(|last| *last < rejected);
        let hint = self.with_overlap(last_of_term.map_or(first, |last| last + 1));
        let progress = &mut self.state.role.progress[from];
        progress.next = hint.clamp(progress.matched + 1, rejected);
        progress.sending = Sending::Probe;
        self.send_entries(from);
    }
}

impl<M: StateMachine, R: Rules> ServerStep<'_, M, R> {
    /// Accepts `from` as the leader of this term and restarts the election timer, or rejects a
    /// leader whose term is stale.
    #[inline(always)]
    pub(super) fn follow(&mut self, from: ProcessId, term: Term) -> Option<FollowerStep<'_, M, R>> {
        if term != self.state.term {
            let term = self.state.term;
            self.send(from, Message::StaleTerm { term });
            return None;
        }
        // This should never happen, because a term has at most one leader (Election Safety).
        if let Role::Leader(_) = self.state.role {
            return None;
        }
        if self.state.leader(self.me) != Some(from) {
            self.become_follower(Some(from));
        }
        self.set_timer(Timer::Election);
        if self.protocol.extensions.minimum_timeout {
            self.set_timer(Timer::Silence);
        }
        self.promise();
        self.as_follower()
    }
}

impl<M: StateMachine, R: Rules> FollowerStep<'_, M, R> {
    /// Handles entries from the leader (Figure 2, AppendEntries, steps 2 to 5).
    pub(super) fn on_append_entries(
        &mut self,
        leader: ProcessId,
        mut previous: Position,
        mut entries: Entries<M::Command>,
        commit: Index,
        round: u64,
    ) {
        let rules = &self.protocol.rules;
        let log = &mut *self.state.log;
        let last_new = previous.index + entries.len() as Index;
        // Skip the entries that this server's snapshot covers. They are committed, so they match
        // the leader's.
        let covered = log.before().index.saturating_sub(previous.index);
        if covered > 0 {
            (previous, entries) = (log.before(), entries.skip(covered as usize));
        }
        if !rules.matches(log.term(previous.index), previous.term) {
            return self.reject_entries(leader, previous.index, round);
        }
        let conflict = log.conflict(previous.index + 1, &entries);
        let replaced = rules.replaces_from(previous.index, conflict);
        if let Some(index) = replaced {
            log.truncate(index - 1);
        }
        let after = log.last().index;
        if after > previous.index {
            entries = entries.skip((after - previous.index) as usize);
        }
        if replaced.is_some() || !entries.is_empty() {
            log.extend(&entries);
            self.persist(Record::Append { after, entries });
        }
        self.commit_through(rules.commits_to(commit, last_new), commit, false);
        let message = Message::Appended {
            term: self.state.term,
            matched: last_new.max(previous.index),
            round,
        };
        self.send(leader, message);
    }

    /// Handles the leader's new commit index. The follower responds only if the logs do not match.
    pub(super) fn on_commit(&mut self, leader: ProcessId, last: Position, commit: Index) {
        let (rules, log) = (&self.protocol.rules, &*self.state.log);
        let is_covered = last.index < log.before().index;
        if !is_covered && !rules.matches(log.term(last.index), last.term) {
            return self.reject_entries(leader, last.index, 0);
        }
        self.commit_through(rules.commits_to(commit, last.index), commit, false);
    }

    /// Reports a mismatch at `index`, with the hint that the module documentation describes.
    fn reject_entries(&mut self, leader: ProcessId, index: Index, round: u64) {
        let log = &*self.state.log;
        let first = log.first_of_run(index);
        let message = Message::NotAppended {
            term: self.state.term,
            rejected: index,
            conflict: log.term(index),
            first: first.unwrap_or(log.last().index + 1).min(index),
            round,
        };
        self.send(leader, message);
    }
}
