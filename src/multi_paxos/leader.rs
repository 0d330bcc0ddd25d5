//! Phase 2: a leader proposes entries for consecutive slots, without waiting for responses (§2.2,
//! §3).
//!
//! Acceptors' logs have no gaps, so neither do the votes that a new leader adopts in phase 1. The
//! leader therefore never has to fill a slot with a no-op.

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use super::{Ballot, Leader, Message, Phase, Record, Role, Rules, ServerStep, Slot, State};
use crate::protocol::{PerProcess, ProcessId, ProcessSet};
use crate::replicated_log::{
    Batch, Entries, Output, Progress, Proposal, Refusal, Request, Sending, StateMachine, probe,
    size,
};

impl<M: StateMachine, R: Rules> ServerStep<'_, M, R> {
    /// Phase 1 is complete: the leader proposes each adopted value again, in its own ballot.
    pub(super) fn become_leader(&mut self, adopted: Entries<M::Command>) {
        let (ballot, commit) = (self.state.promised, self.state.commit);
        let mut progress = Progress::unknown(commit + 1);
        progress.sending = Sending::Pipeline {
            in_flight: VecDeque::new(),
        };
        self.state.installing = None;
        self.state.on_leader_known();
        self.state.role = Role::Leader(Leader {
            recovered: commit + adopted.len() as Slot,
            inherited: self.last_chosen(),
            durable: commit,
            progress: PerProcess::new(self.protocol.servers.len(), progress),
            reads: VecDeque::new(),
            round: 0,
            heard: ProcessSet::default(),
            unanswered: 0,
            transfer: None,
            answered: ProcessSet::default(),
        });
        self.output(Output::Leads { term: ballot });
        for peer in self.peers() {
            self.resend_skipped(peer, commit);
        }
        if adopted.is_empty() {
            return self.send_heartbeats();
        }
        let votes = adopted.into_batches().map(|batch| {
            let ballot = self.protocol.rules.ballot_of_vote(ballot, batch.term());
            Batch::new(ballot, batch.to_vec())
        });
        self.propose(commit, votes.collect());
    }

    /// Assigns clients' proposals to the next free slots, or refuses them.
    pub(super) fn on_propose(&mut self, proposals: Vec<Proposal<M::Command>>) {
        let Role::Leader(leader) = &self.state.role else {
            return self.redirect(Request::Propose(proposals));
        };
        if leader.transfer.is_some() {
            return self.refuse(Request::Propose(proposals), Refusal::Transferring);
        }
        let (limits, commit, last) = (
            &self.protocol.limits,
            self.state.commit,
            self.state.log.last(),
        );
        let bytes = || self.state.log.runs().bytes_after(commit, size::<M>);
        if let Err(why) = limits.admit_proposals(last - commit, bytes, proposals.len()) {
            return self.refuse(Request::Propose(proposals), why);
        }
        if !proposals.is_empty() {
            let entries = (proposals.into_iter()).map(|it| it.into_entry(limits.sessions_max));
            let batch = Batch::measured(self.state.promised, entries.collect(), size::<M>);
            self.propose(last, batch.into());
        }
    }

    /// Phase 2a. The leader writes its own vote to disk in parallel with sending the entries, and
    /// counts that vote only once it is durable.
    fn propose(&mut self, after: Slot, entries: Entries<M::Command>) {
        self.state.log.write(after, entries.clone());
        self.append(Record::Accepted { after, entries });
        self.effects.report_durable(self.state.log.last());
        self.peers().for_each(|peer| self.send_ahead(peer));
    }

    /// Handles the report that the leader's votes are durable up to `slot`.
    ///
    /// The report always belongs to the current ballot. Records become durable in order, and this
    /// server sent Prepare only after its own promise was durable. All reports for earlier ballots
    /// had arrived by then.
    pub(super) fn on_durable(&mut self, slot: Slot) {
        if let Role::Leader(leader) = &mut self.state.role {
            leader.durable = leader.durable.max(slot);
            self.learn(slot);
        }
    }

    /// Sends a follower the entries that it lacks, as far as flow control allows.
    #[inline(always)]
    pub(super) fn send_ahead(&mut self, to: ProcessId) {
        while let Role::Leader(leader) = &self.state.role
            && leader.progress[to].next <= self.state.log.last()
            && leader.progress[to].has_room(&self.protocol.limits)
        {
            self.send_entries(to);
        }
    }

    /// Sends a follower its next entries in one Accept, or a snapshot if they have been compacted.
    fn send_entries(&mut self, to: ProcessId) {
        let State {
            promised,
            log,
            commit,
            role: Role::Leader(leader),
            ..
        } = &mut *self.state
        else {
            return;
        };
        let progress = &mut leader.progress[to];
        let (after, bytes_max) = (progress.next - 1, self.protocol.limits.message_bytes_max);
        if after < log.begin() {
            return self.begin_snapshot(to);
        }
        let (entries, bytes) = log.runs().slice(after + 1, bytes_max, size::<M>);
        progress.on_sent(entries.len(), bytes);
        // Send all entries with the current ballot, even those that were chosen in an earlier one.
        let accept = Message::Accept {
            ballot: *promised,
            after,
            entries: entries.with_term(*promised),
            commit: *commit,
            round: leader.round,
        };
        self.send_inherited(to);
        self.send(to, accept);
    }

    /// Sends each follower an empty Accept. The responses confirm that this server still leads, and
    /// reveal whether earlier Accepts were lost.
    pub(super) fn send_heartbeats(&mut self) {
        for peer in self.peers() {
            self.send_heartbeat(peer);
        }
    }

    fn send_heartbeat(&mut self, to: ProcessId) {
        if let Role::Leader(leader) = &self.state.role
            && !matches!(leader.progress[to].sending, Sending::Snapshot(_))
        {
            let heartbeat = Message::Accept {
                ballot: self.state.promised,
                after: leader.progress[to].next - 1,
                entries: Entries::default(),
                commit: self.state.commit,
                round: leader.round,
            };
            self.send_inherited(to);
            self.send(to, heartbeat);
        }
    }

    /// Handles a follower's response to Accept or Install.
    pub(super) fn on_response(
        &mut self,
        from: ProcessId,
        ballot: Ballot,
        round: u64,
        response: Message<M>,
    ) {
        let counts = (self.protocol.rules).counts_response(self.state.promised, ballot);
        let (true, Role::Leader(leader)) = (counts, &mut self.state.role) else {
            return;
        };
        let (progress, log) = (&mut leader.progress[from], &self.state.log);
        let (is_piped, is_sent_snapshot) = (
            matches!(progress.sending, Sending::Pipeline { .. }),
            matches!(progress.sending, Sending::Snapshot(_)),
        );
        match response {
            // Continue the snapshot transfer, because the follower still lacks compacted entries.
            Message::Accepted { through, .. } if is_sent_snapshot && through < log.begin() => {}
            Message::Accepted { through, .. } if through <= log.last() => {
                let rules = &self.protocol.rules;
                let skips_slots = is_piped && through >= progress.next;
                progress.matches_up_to(through, |last| rules.frees_window(last, through));
                if skips_slots {
                    self.resend_skipped(from, through);
                }
                match self.learn(through) || is_piped {
                    true => self.send_ahead(from),
                    false => self.send_commit(from),
                }
                self.hand_over(from);
            }
            Message::Missing { after, through, .. } if !progress.is_stale(after) => {
                let previous = through.clamp(progress.matched, after - 1);
                progress.next = previous + 1;
                progress.sending = Sending::Probe;
                self.resend_skipped(from, previous);
                // If the follower requests that value, it must arrive before any later entry.
                if self.is_too_large_to_resend(previous) {
                    self.send_heartbeat(from);
                } else {
                    self.send_entries(from);
                }
            }
            Message::Missing { after, through, .. }
                if let Some(slot) = probe::compared_slot(after) =>
            {
                // A follower of 0.3.0 responds to every hint, but with its own last slot.
                if through == after {
                    self.on_value_requested(from, slot);
                }
            }
            Message::Missing { after, .. } => {
                self.remind(from, after);
                self.on_probed(from, after);
            }
            Message::Received { last, next, .. } => self.on_received(from, last, next),
            _ => {}
        }
        self.on_heard(from);
        self.on_round(from, round);
    }

    /// Records that a server has responded in this ballot, so that it counts towards CheckQuorum.
    #[inline(always)]
    pub(super) fn on_heard(&mut self, from: ProcessId) {
        if let (Some(_), Role::Leader(leader)) =
            (self.protocol.extensions.check_quorum, &mut self.state.role)
        {
            leader.heard.insert(from);
        }
    }

    /// Sends heartbeats, or steps down if the leader has lost contact with a quorum (Raft thesis §6.2).
    pub(super) fn on_heartbeat(&mut self) {
        let Role::Leader(leader) = &mut self.state.role else {
            return;
        };
        if let Some(max) = self.protocol.extensions.check_quorum {
            let mut heard = leader.heard;
            heard.insert(self.me);
            let is_heard = self.protocol.is_quorum(Phase::Two, heard);
            if self.protocol.rules.forgets_responses(is_heard) {
                leader.heard = ProcessSet::default();
            }
            leader.unanswered = match is_heard {
                true => 0,
                false => leader.unanswered.saturating_add(1).min(max.get()),
            };
            if !self.protocol.rules.leads_on(leader.unanswered, max.get()) {
                return self.become_follower(None);
            }
        }
        self.check_transfer();
        self.resend_with_heartbeats();
        self.send_heartbeats();
        self.probe_stalled_snapshots();
    }
}
