//! Linearizable reads that do not write to the log (thesis §6.4).
//!
//! A read must see every write that was acknowledged before the read began, including the writes of
//! other leaders:
//!
//! * Writes in lower ballots are in the slots that phase 1 has recovered. The leader waits until it
//!   has applied those slots.
//! * Writes in higher ballots must be ruled out. The leader sends a message after the read begins,
//!   and waits until a quorum responds.
//!
//! The leader starts a new *round* for each read request. Messages carry the round number and
//! responses echo it, so responses to older messages do not count for the read.

use alloc::vec::Vec;

use super::{Phase, Role, Rules, ServerStep};
use crate::protocol::ProcessId;
use crate::replicated_log::{
    Output, PendingReads, Request, StateMachine, Ticket, reached_by_quorum,
};

impl<M: StateMachine, R: Rules> ServerStep<'_, M, R> {
    pub(super) fn on_read(&mut self, reads: Vec<(Ticket, M::Query)>) {
        let Role::Leader(leader) = &mut self.state.role else {
            return self.redirect(Request::Read(reads));
        };
        if let Err(why) = self.protocol.limits.admit_reads(&leader.reads, reads.len()) {
            return self.refuse(Request::Read(reads), why);
        }
        leader.round += 1;
        leader.reads.push_back(PendingReads {
            reads,
            round: leader.round,
            index: (self.protocol.rules).read_slot(self.state.commit, leader.recovered),
        });
        self.send_heartbeats();
        self.answer_reads();
    }

    /// Records that a follower has echoed the read round `round`, and answers any reads now ready.
    pub(super) fn on_round(&mut self, from: ProcessId, round: u64) {
        if let Role::Leader(leader) = &mut self.state.role
            && leader.progress[from].round < round.min(leader.round)
        {
            leader.progress[from].round = round.min(leader.round);
            self.answer_reads();
        }
    }

    /// Answers each pending read once a quorum has confirmed its round, and the leader has applied
    /// all the slots that the read must see.
    pub(super) fn answer_reads(&mut self) {
        let (protocol, commit) = (self.protocol, self.state.commit);
        let Role::Leader(leader) = &mut self.state.role else {
            return;
        };
        if leader.reads.is_empty() {
            return;
        }
        let round_of = |server| match server == self.me {
            true => leader.round,
            false => leader.progress[server].round,
        };
        let is_quorum = |servers| protocol.is_quorum(Phase::Two, servers);
        let confirmed = reached_by_quorum(protocol.servers, 0, round_of, is_quorum).unwrap_or(0);
        let may_answer = |pending: &mut PendingReads<M>| {
            protocol.rules.is_confirmed(pending.round, confirmed) && pending.index <= commit
        };
        while let Some(pending) = leader.reads.pop_front_if(may_answer) {
            for (ticket, query) in pending.reads {
                let reply = self.state.applied.machine.query(&query);
                let answered = Output::Answered { ticket, reply };
                self.effects.emit(super::Output::Common(answered));
            }
        }
    }
}
