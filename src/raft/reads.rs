//! Reads without an entry in the log: ReadIndex (§8; thesis §6.4).
//!
//! A read must see every write that was acknowledged before the read was requested. Two things may prevent that. A leader that
//! was deposed may not know it yet: so a quorum must respond to a message that the leader has sent after the request. And a new
//! leader does not know its predecessor's commit index until an entry of its own term is committed: so the read waits for the
//! index of that entry to be applied.
//!
//! Each request begins a *round*, a number that the leader's messages carry and responses echo.

use alloc::vec::Vec;

use super::roles::LeaderStep;
use super::{Output, PendingReads, Purpose, Request, Rules, StateMachine, Ticket};
use crate::protocol::ProcessId;

impl<M: StateMachine, R: Rules> LeaderStep<'_, M, R> {
    /// Clients request reads.
    pub(super) fn on_read(&mut self, reads: Vec<(Ticket, M::Query)>) {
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
        self.send_heartbeats();
        self.answer_reads();
    }

    /// A follower has responded to a message of this round.
    pub(super) fn on_round(&mut self, from: ProcessId, round: u64) {
        let leader = &mut *self.state.role;
        let progress = &mut leader.progress[from];
        let round = round.min(leader.round);
        if progress.round < round {
            progress.round = round;
            self.answer_reads();
        }
    }

    /// Answers the reads whose round is confirmed and whose index is applied.
    pub(super) fn answer_reads(&mut self) {
        let leader = &*self.state.role;
        if leader.reads.is_empty() {
            return;
        }
        let round_of = |server: ProcessId| match server == self.me {
            true => leader.round,
            false => leader.progress[server].round,
        };
        let confirmed = self.reached_by_quorum(Purpose::Reading, 0, round_of);
        let confirmed = confirmed.unwrap_or(0);
        let (rules, commit) = (&self.protocol.rules, *self.state.commit);
        let may_answer = |pending: &mut PendingReads<M>| {
            rules.is_confirmed(pending.round, confirmed) && pending.index <= commit
        };
        while let Some(pending) = self.state.role.reads.pop_front_if(may_answer) {
            for (ticket, query) in pending.reads {
                let reply = self.state.applied.machine.query(&query);
                self.emit(Output::Answered { ticket, reply });
            }
        }
    }
}
