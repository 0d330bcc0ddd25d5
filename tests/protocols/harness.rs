//! Drives transactions through an observed cluster of two-phase or three-phase commit.

use std::collections::BTreeSet;

use quorate::cluster::Envelope;
use quorate::protocol::{Effect, Input, ProcessId, Protocol, RecordOf};
use quorate::two_phase_commit::{
    COORDINATOR, Coordinator, Decision, Message, Output, Participant, Progress, Request, Rules,
    State, Status, TransactionId, TwoPhaseCommit, Vote,
};

use crate::observed::Observed;

pub type Cluster<P = TwoPhaseCommit> = Observed<P>;

pub fn ids(ids: impl IntoIterator<Item = u16>) -> BTreeSet<ProcessId> {
    ids.into_iter().map(ProcessId).collect()
}

pub fn id(epoch: u64, number: u64) -> TransactionId {
    TransactionId { epoch, number }
}

pub const ONE: ProcessId = ProcessId(1);
pub const TWO: ProcessId = ProcessId(2);

pub fn decided(transaction: TransactionId, decision: Decision) -> Message {
    Message::Decision {
        transaction,
        decision,
    }
}

pub fn vote(transaction: TransactionId, vote: Vote) -> Message {
    Message::Vote { transaction, vote }
}

pub fn prepare(transaction: TransactionId, retired_below: TransactionId) -> Message {
    Message::Prepare {
        transaction,
        peers: BTreeSet::new(),
        retired_below,
    }
}

impl Cluster {
    /// A coordinator and so many participants, all started.
    pub fn new(participants: usize) -> Self {
        Self::of(TwoPhaseCommit::new(participants).expect("a sensible number"))
    }

    /// Delivers `count` messages, one after the other.
    pub fn deliver_times(&mut self, count: usize) {
        for _ in 0..count {
            self.deliver();
        }
    }
}

impl<P> Cluster<P>
where
    P: Protocol<Request = Request, Output = Output> + Clone,
{
    pub fn of(protocol: P) -> Self {
        let count = protocol.processes();
        Self::each(vec![protocol; count], vec![P::Durable::default(); count])
    }

    /// Fires a timer, and delivers messages until none is in flight.
    pub fn fire_and_deliver(&mut self, me: ProcessId, timer: P::Timer) {
        self.fire(me, timer);
        self.deliver_all();
    }

    /// Returns the outputs that `act` releases.
    fn released(&mut self, act: impl FnOnce(&mut Self)) -> Vec<Output> {
        let before = self.outputs.len();
        act(self);
        self.outputs[before..].iter().map(|(_, it)| *it).collect()
    }

    fn step(&mut self, process: ProcessId, input: Input<P>) -> Vec<Output> {
        let first = self.transitions(process).len();
        let outputs = self.released(|cluster| cluster.input(process, input));
        let is_report = |effect: &Effect<_>| matches!(effect, Effect::ReportDurable(_));
        let reports = self.effects(process, first).iter().any(is_report);
        assert!(!reports, "these protocols request no reports");
        outputs
    }

    pub fn submit(&mut self, process: ProcessId, request: Request) -> Vec<Output> {
        self.step(process, Input::Submit(request))
    }

    pub fn receive(&mut self, from: ProcessId, to: ProcessId, message: P::Message) -> Vec<Output> {
        self.step(to, Input::Receive { from, message })
    }

    pub fn fire(&mut self, process: ProcessId, timer: P::Timer) -> Vec<Output> {
        self.step(process, Input::Timeout(timer))
    }

    /// Delivers the oldest message, unless its receiver is down.
    pub fn deliver(&mut self) {
        let Envelope { from, to, message } = self.in_flight.pop_front().expect("a message");
        if self.is_up(to) {
            self.receive(from, to, message);
        }
    }

    pub fn deliver_all(&mut self) {
        while !self.in_flight.is_empty() {
            self.deliver();
        }
    }

    pub fn restart(&mut self, process: ProcessId) -> Vec<Output> {
        self.released(|cluster| (**cluster).restart(process))
    }

    pub fn begin(&mut self) -> TransactionId {
        match self.submit(COORDINATOR, Request::Begin)[..] {
            [Output::Begun(transaction)] => transaction,
            ref other => panic!("not begun: {other:?}"),
        }
    }

    pub fn work(&mut self, transaction: TransactionId, at: impl IntoIterator<Item = u16>) {
        for participant in at {
            self.submit(ProcessId(participant), Request::Work(transaction));
        }
    }

    pub fn ask_commit(
        &mut self,
        transaction: TransactionId,
        at: impl IntoIterator<Item = u16>,
    ) -> Vec<Output> {
        let participants = ids(at);
        let request = Request::Commit {
            transaction,
            participants,
        };
        self.submit(COORDINATOR, request)
    }

    /// A transaction with work at these participants, up to its Prepares in flight.
    pub fn prepare(&mut self, at: impl IntoIterator<Item = u16> + Clone) -> TransactionId {
        let transaction = self.begin();
        self.work(transaction, at.clone());
        self.ask_commit(transaction, at);
        transaction
    }

    /// A transaction of these participants from its beginning to its end.
    pub fn commit(&mut self, at: impl IntoIterator<Item = u16> + Clone) -> TransactionId {
        let transaction = self.prepare(at);
        self.deliver_all();
        transaction
    }

    /// Every message that a step has sent, ordered by sender.
    pub fn sent(&self) -> Vec<Envelope<P::Message>> {
        let mut sent = Vec::new();
        for from in self.ids() {
            for effect in self.effects(from, 0) {
                if let Effect::Send { to, message } = effect {
                    sent.push(Envelope { from, to, message });
                }
            }
        }
        sent
    }

    pub fn forced_by(&self, process: ProcessId) -> Vec<RecordOf<P>> {
        let written = self.written(process).into_iter();
        written.filter(|it| it.1).map(|it| it.0).collect()
    }

    pub fn appended_by(&self, process: ProcessId) -> Vec<RecordOf<P>> {
        let written = self.written(process).into_iter();
        written.filter(|it| !it.1).map(|it| it.0).collect()
    }

    /// How many records all processes together have forced.
    pub fn forced(&self) -> usize {
        self.ids().map(|id| self.forced_by(id).len()).sum()
    }
}

impl<R: Rules> Cluster<TwoPhaseCommit<R>> {
    pub fn coordinator(&self) -> &Coordinator {
        match self.state(COORDINATOR) {
            Some(State::Coordinator(coordinator)) => coordinator,
            other => panic!("not a live coordinator: {other:?}"),
        }
    }

    pub fn participant(&self, process: u16) -> &Participant {
        match self.state(ProcessId(process)) {
            Some(State::Participant(participant)) => participant,
            other => panic!("not a live participant: {other:?}"),
        }
    }

    pub fn status(&self, process: u16, transaction: TransactionId) -> Option<Status> {
        let statuses = &self.participant(process).statuses;
        statuses.get(&transaction).cloned()
    }

    pub fn progress(&self, transaction: TransactionId) -> Option<&Progress> {
        self.coordinator().transactions.get(&transaction)
    }
}
