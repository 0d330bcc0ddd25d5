//! ReadIndex: linearizable reads that append nothing to the log (§8; thesis §6.4).
//!
//! A read must see every write that was acknowledged before the read began. The leader therefore
//! takes two precautions:
//!
//! * The leader may have been deposed without knowing it. It sends a message after the read begins,
//!   and waits until a quorum responds.
//! * A new leader does not know the latest commit index. It waits until an entry of its own term is
//!   committed and applied.
//!
//! The leader starts a new *round* for each read request. Messages carry the round number and
//! responses echo it, so responses to older messages do not count for the read.

use alloc::vec::Vec;

use super::roles::LeaderStep;
use super::{Output, PendingReads, Purpose, Request, Rules, StateMachine, Ticket};
use crate::protocol::ProcessId;

impl<M: StateMachine, R: Rules> LeaderStep<'_, M, R> {
    /// Queues the reads, and starts a round of heartbeats to confirm leadership. A leader that holds
    /// a lease answers at once instead.
    pub(super) fn on_read(&mut self, reads: Vec<(Ticket, M::Query)>) {
        if self.holds_lease() {
            return self.answer(reads);
        }
        let leader = &mut *self.state.role;
        if let Err(why) = self.protocol.limits.admit_reads(&leader.reads, reads.len()) {
            return self.reject(Request::Read(reads), why);
        }
        leader.round += 1;
        leader.reads.push_back(PendingReads {
            reads,
            round: leader.round,
            index: (self.protocol.rules).read_index(*self.state.commit, leader.first),
        });
        self.request_lease();
        self.send_heartbeats();
        self.answer_reads();
    }

    /// Records that a follower has echoed `round`, and answers any reads that this confirms.
    pub(super) fn on_round(&mut self, from: ProcessId, round: u64) {
        let leader = &mut *self.state.role;
        let progress = &mut leader.progress[from];
        let round = round.min(leader.round);
        if progress.round < round {
            progress.round = round;
            self.answer_reads();
        }
    }

    /// Answers each read once a quorum has confirmed its round and its read index has been applied.
    pub(super) fn answer_reads(&mut self) {
        if self.state.role.reads.is_empty() {
            return;
        }
        let confirmed = self.confirmed_round();
        let (rules, commit) = (&self.protocol.rules, *self.state.commit);
        let may_answer = |pending: &mut PendingReads<M>| {
            rules.is_confirmed(pending.round, confirmed) && pending.index <= commit
        };
        while let Some(pending) = self.state.role.reads.pop_front_if(may_answer) {
            self.answer(pending.reads);
        }
    }

    /// The latest round that a quorum has echoed.
    pub(super) fn confirmed_round(&self) -> u64 {
        let leader = &*self.state.role;
        let round_of = |server: ProcessId| {
            if server == self.me {
                leader.round
            } else {
                leader.progress[server].round
            }
        };
        let confirmed = self.reached_by_quorum(Purpose::Reading, 0, round_of);
        confirmed.unwrap_or(0)
    }

    fn answer(&mut self, reads: Vec<(Ticket, M::Query)>) {
        for (ticket, query) in reads {
            let reply = self.state.applied.machine.query(&query);
            self.emit(Output::Answered { ticket, reply });
        }
    }
}
