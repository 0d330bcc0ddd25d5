//! Models the *application*: the client that runs transactions through an atomic commit protocol.

use std::any::Any;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{self, Debug};

use quorate::atomic_commit::{COORDINATOR, Decision, Output, Request, TransactionId};
use quorate::protocol::{Permute, ProcessId, ProcessSet};
use quorate::{three_phase_commit, two_phase_commit};
use quorate_checker::shown::Fact;
use quorate_system::framework::RequestOrder;
use quorate_system::{Action, Application, Event, Process};

use super::{AnyAtomicCommit, Shown};
use crate::steps;

/// The application. It begins transactions, submits work to every participant, and then requests a
/// commit or an abort.
#[derive(Clone, Debug)]
pub struct Clients {
    /// The number of participants. Each takes part in every transaction.
    pub participants: u16,
    /// The number of transactions to begin.
    pub transactions: u8,
    /// Whether the application may also request an abort, at a participant or the coordinator.
    pub aborts: bool,
    /// The order in which requests are made.
    pub requests: RequestOrder,
}

/// What the processes have reported to the application about one transaction.
#[derive(Clone, Copy, Debug, Default, Eq, Hash, PartialEq, Permute)]
pub struct Told {
    /// Whether the transaction has begun.
    pub begun: bool,
    /// The processes that have reported working on the transaction.
    pub working: ProcessSet,
    /// The processes that have reported being prepared.
    pub prepared: ProcessSet,
    /// The processes that have reported a commit.
    pub committed: ProcessSet,
    /// The processes that have reported an abort.
    pub aborted: ProcessSet,
}

impl Told {
    /// True if `process` has reported a commit or an abort.
    pub(crate) fn has_decided(&self, process: ProcessId) -> bool {
        self.committed.contains(process) || self.aborted.contains(process)
    }
}

/// The application's requests, and the outputs that it has received.
#[derive(Clone, Default, Eq, Hash, PartialEq, Permute)]
pub struct View {
    /// The number of requests to begin a transaction.
    pub begins: u8,
    /// The outputs about each transaction.
    pub transactions: BTreeMap<TransactionId, Told>,
    /// Whether two transactions were given the same id.
    pub name_reused: bool,
}

impl Clients {
    fn participants(&self) -> impl Iterator<Item = ProcessId> + use<> {
        (1..=self.participants).map(ProcessId)
    }

    fn commit(&self, transaction: TransactionId) -> Request {
        let participants = self.participants().collect();
        Request::Commit {
            transaction,
            participants,
        }
    }

    /// Lists every request that the application may send to `process` under `RequestOrder::Any`,
    /// including invalid requests. The number beside a request limits how often it is sent, and
    /// `None` means no limit. All transaction ids use the coordinator's first epoch.
    pub(crate) fn any_order(&self, process: ProcessId) -> Vec<(Request, Option<u8>)> {
        let transaction = |number| TransactionId { epoch: 1, number };
        let transactions = (1..=u64::from(self.transactions)).map(transaction);
        let begins = (process == COORDINATOR).then_some(self.transactions);
        let mut requests = vec![(Request::Begin, begins)];
        for transaction in transactions {
            requests.push((Request::Work(transaction), None));
            requests.push((self.commit(transaction), None));
            // Also test invalid commit requests: one names no participants, and the other names the
            // coordinator as a participant.
            for participants in [BTreeSet::new(), BTreeSet::from([COORDINATOR])] {
                let commit = Request::Commit {
                    transaction,
                    participants,
                };
                requests.push((commit, None));
            }
            if self.aborts {
                requests.push((Request::Abort(transaction), None));
            }
        }
        requests
    }
}

fn prepared_transaction(message: &dyn Any) -> Option<TransactionId> {
    match (message.downcast_ref(), message.downcast_ref()) {
        (Some(two_phase_commit::Message::Prepare { transaction, .. }), _)
        | (_, Some(three_phase_commit::Message::Prepare { transaction, .. })) => Some(*transaction),
        _ => None,
    }
}

impl<P> Application<P> for Clients
where
    P: AnyAtomicCommit,
{
    type View = View;

    fn facts(&self, _: &P, _: &Process<P>, knows: &P::State) -> Vec<Fact> {
        knows.facts()
    }

    fn recognises(&self, predicate: &str, action: &Action<P>, events: &[Event<P>]) -> bool
    where
        P: 'static,
    {
        // The message and timer types of `P` are generic here. To inspect them, this function and
        // `prepared_transaction` downcast them to the types of two-phase or three-phase commit.
        let prepared = steps::received(action).and_then(|message| prepared_transaction(message));
        let prepares = |number| prepared == Some(TransactionId { epoch: 1, number });
        match predicate {
            "abort" => matches!(steps::submitted(action), Some(Request::Abort(_))),
            "prepare" => prepared.is_some(),
            "first-prepare" => prepares(1),
            "second-prepare" => prepares(2),
            "peers" => steps::sent(events).any(|message| match <dyn Any>::downcast_ref(message) {
                Some(two_phase_commit::Message::Prepare { peers, .. }) => !peers.is_empty(),
                _ => false,
            }),
            "suspicion" => matches!(
                steps::fired(action).and_then(|timer| <dyn Any>::downcast_ref(timer)),
                Some(three_phase_commit::Timer::Suspect { .. })
            ),
            _ => false,
        }
    }

    fn initial(&self) -> View {
        View::default()
    }

    fn requests(&self, view: &View, requests: &mut Vec<(ProcessId, Request)>) {
        if self.requests == RequestOrder::Any {
            for process in std::iter::once(COORDINATOR).chain(self.participants()) {
                let all = self.any_order(process).into_iter();
                let left = all.filter(|(_, times)| times.is_none_or(|times| view.begins < times));
                requests.extend(left.map(|(request, _)| (process, request)));
            }
            return;
        }
        if view.begins < self.transactions {
            requests.push((COORDINATOR, Request::Begin));
        }
        for (&transaction, told) in &view.transactions {
            for participant in self.participants() {
                requests.push((participant, Request::Work(transaction)));
                if self.aborts {
                    requests.push((participant, Request::Abort(transaction)));
                }
            }
            if told.working.len() == usize::from(self.participants) {
                requests.push((COORDINATOR, self.commit(transaction)));
            }
            if self.aborts {
                requests.push((COORDINATOR, Request::Abort(transaction)));
            }
        }
    }

    /// True if `request` departs from normal operation. In normal operation, the application runs
    /// one transaction at a time and requests its commit. The application requests an abort only
    /// after some process has already aborted the transaction.
    fn is_disruptive(&self, view: &View, to: ProcessId, request: &Request) -> bool {
        let is_open = |told: &Told| told.committed.is_empty() && told.aborted.is_empty();
        let open = |transaction| view.transactions.get(transaction).filter(|it| is_open(it));
        match request {
            Request::Begin => view.transactions.values().next_back().is_some_and(is_open),
            Request::Work(of) => open(of).is_none_or(|told| told.working.contains(to)),
            Request::Commit { transaction, .. } => open(transaction).is_none(),
            Request::Abort(of) | Request::Abandon(of) => {
                (view.transactions.get(of)).is_none_or(|told| told.aborted.is_empty())
            }
        }
    }

    fn is_exhausted(&self, view: &View) -> bool {
        view.begins == self.transactions
    }

    fn may_withhold(&self, _: ProcessId, _: &P::State, _: &P::Timer) -> bool {
        false
    }

    fn submitted(&self, view: &View, process: ProcessId, request: &Request) -> Option<View> {
        (*request == Request::Begin && process == COORDINATOR).then(|| View {
            begins: view.begins + 1,
            ..view.clone()
        })
    }

    fn told(&self, view: &View, process: ProcessId, output: &Output) -> Option<View> {
        (!view.knows(process, output)).then(|| {
            let mut view = view.clone();
            view.told(process, output);
            view
        })
    }
}

impl View {
    /// Whether `output` from `process` is redundant: recording it would not change `self`.
    fn knows(&self, process: ProcessId, output: &Output) -> bool {
        let told = |transaction| self.transactions.get(transaction);
        match output {
            Output::Begun(_) => false,
            Output::Working(of) => told(of).is_some_and(|told| told.working.contains(process)),
            Output::Prepared(of) => told(of).is_some_and(|told| told.prepared.contains(process)),
            Output::Decided(of, Decision::Commit) => {
                told(of).is_some_and(|told| told.committed.contains(process))
            }
            Output::Decided(of, Decision::Abort) => {
                told(of).is_some_and(|told| told.aborted.contains(process))
            }
            Output::Refused(..) => true,
        }
    }

    /// Records an output. Duplicates have no effect, except for `Begun`: a second `Begun` means
    /// that the coordinator has reused a transaction id.
    pub(crate) fn told(&mut self, process: ProcessId, output: &Output) {
        match *output {
            Output::Begun(transaction) => {
                let earlier = std::mem::replace(&mut self.entry(transaction).begun, true);
                self.name_reused |= earlier;
            }
            Output::Working(transaction) => self.entry(transaction).working.insert(process),
            Output::Prepared(transaction) => self.entry(transaction).prepared.insert(process),
            Output::Decided(transaction, Decision::Commit) => {
                self.entry(transaction).committed.insert(process);
            }
            Output::Decided(transaction, Decision::Abort) => {
                self.entry(transaction).aborted.insert(process);
            }
            Output::Refused(..) => {}
        }
    }

    fn entry(&mut self, transaction: TransactionId) -> &mut Told {
        self.transactions.entry(transaction).or_default()
    }
}

impl Debug for View {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} begun", self.begins)?;
        for (transaction, told) in &self.transactions {
            write!(f, "; {transaction}")?;
            let facts = [
                ("working", told.working),
                ("prepared", told.prepared),
                ("committed", told.committed),
                ("aborted", told.aborted),
            ];
            for (what, by) in facts.into_iter().filter(|(_, by)| !by.is_empty()) {
                write!(f, " {what} at {by:?}")?;
            }
        }
        if self.name_reused {
            write!(f, "; a transaction id was reused")?;
        }
        Ok(())
    }
}
