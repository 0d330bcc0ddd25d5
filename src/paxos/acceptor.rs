//! The acceptor. It makes each promise and vote durable before it responds (Lamport 2001, §2.2).

use derive_where::derive_where;

use super::{Ballot, Message, Output, Paxos, Phase, Record, Refusal, Rules, Vote};
use crate::protocol::{Data, Input, Permute, ProcessId, Step};

/// An acceptor's state. All of it is on disk.
#[derive(Clone, Eq, Hash, PartialEq, Permute)]
#[derive_where(Default)]
pub struct Acceptor<V> {
    /// The highest ballot that the acceptor has promised: it accepts nothing in a lower one.
    pub promised: Option<Ballot>,
    /// The acceptor's latest vote, if it has voted.
    pub accepted: Option<Vote<V>>,
}

pub(super) type AcceptorStep<'a, V, R> = Step<'a, Paxos<V, R>, &'a mut Acceptor<V>>;

impl<V: Data, R: Rules> AcceptorStep<'_, V, R> {
    pub(super) fn on_input(&mut self, input: Input<Paxos<V, R>>) {
        match input {
            Input::Start(durable) => {
                self.state.promised = durable.promised;
                self.state.accepted = durable.accepted;
            }
            Input::Receive { from, message } => match message {
                Message::Prepare { ballot } => self.on_prepare(from, ballot),
                Message::Accept { ballot, value } => self.on_accept(from, ballot, value),
                Message::Inquire => self.on_inquire(from),
                // These messages are meant for other roles.
                Message::Promise { .. }
                | Message::Accepted { .. }
                | Message::Rejected { .. }
                | Message::Decision { .. } => {}
            },
            Input::Submit(_) => self.emit(Output::Refused(Refusal::Role)),
            Input::Timeout(_) | Input::Durable(_) => {}
        }
    }

    /// Phase 1b: promises to accept nothing in a lower ballot, and reports the latest vote.
    fn on_prepare(&mut self, from: ProcessId, ballot: Ballot) {
        let rules = &self.protocol.rules;
        let promised = self.state.promised;
        if !rules.promises(promised, ballot) {
            return self.reject(from, ballot);
        }
        let raised = ballot.within_reach(promised);
        self.state.promised = rules.promised(Phase::One, promised, raised);
        if self.state.promised != promised {
            self.persist(Record::Promised { ballot: raised });
        }
        if raised != ballot {
            // `ballot` is too far ahead: one message raises the promise by at most `RAISE_MAX`.
            // Do not respond yet. A genuine proposer will resend its request.
            return;
        }
        let accepted = self.state.accepted.clone();
        let accepted = accepted.filter(|(accepted, _)| rules.reports(*accepted));
        self.send(from, Message::Promise { ballot, accepted });
    }

    /// Phase 2b: accepts the value and informs the learners, unless a higher ballot was promised.
    fn on_accept(&mut self, from: ProcessId, ballot: Ballot, value: V) {
        let rules = &self.protocol.rules;
        let Acceptor { promised, accepted } = &mut *self.state;
        let last = accepted.as_ref().map(|(ballot, _)| *ballot);
        if !rules.accepts(*promised, last, ballot) {
            return self.reject(from, ballot);
        }
        if ballot != ballot.within_reach(*promised) {
            return self.on_prepare(from, ballot);
        }
        let vote = Some((ballot, value.clone()));
        if *accepted != vote {
            *accepted = vote;
            *promised = rules.promised(Phase::Two, *promised, ballot);
            let value = value.clone();
            self.persist(Record::Accepted { ballot, value });
        }
        let learners = self.protocol.learners();
        self.send_all(learners, &Message::Accepted { ballot, value });
    }

    /// Repeats the latest vote for a learner that may have missed it.
    fn on_inquire(&mut self, from: ProcessId) {
        if let Some((ballot, value)) = self.state.accepted.clone() {
            self.send(from, Message::Accepted { ballot, value });
        }
    }

    fn reject(&mut self, from: ProcessId, ballot: Ballot) {
        if let Some(promised) = self.state.promised {
            self.send(from, Message::Rejected { ballot, promised });
        }
    }
}
