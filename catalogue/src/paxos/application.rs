//! Models the clients of Paxos, which propose values and record the values reported as chosen.

use std::any::Any;
use std::cmp::Ordering;
use std::collections::BTreeSet;
use std::fmt::{self, Debug};
use std::ops::Deref;

use quorate::paxos::{
    Ballot, Durable, Message, Output, Progress, Proposer, Published, Request, Rules, State, Timer,
};
use quorate::protocol::{Permute, ProcessId, Protocol};
use quorate_actors::shown::paxos as shown;
use quorate_checker::shown::Fact;
use quorate_system::framework::RequestOrder;
use quorate_system::{Action, Application, Envelope, Event, Interned, Knowledge, Process};

use super::letters::{self, Letter};
use super::other_ballots::with_other_ballots;
use super::parameters::Parameters;
use crate::register::{self, History, Operation, Register};
use crate::steps;

/// A message with its sender and its receiver.
type Posted = Envelope<Message<Value>>;

pub use crate::register::Value;

/// The clients of Paxos, which ask the proposers to propose values.
#[derive(Clone, Debug)]
pub struct Clients(pub Parameters);

impl Deref for Clients {
    type Target = Parameters;

    fn deref(&self) -> &Parameters {
        &self.0
    }
}

/// The outputs that the model's client has received. All should report the same chosen value.
#[derive(Clone, Default, Eq, Hash, PartialEq, Permute)]
pub struct View {
    /// Contains `(process, value)` if `process` has reported that `value` is chosen.
    pub chosen: BTreeSet<(ProcessId, Value)>,
    /// The history for the linearizability check, if that check is on. The check treats Paxos as a
    /// register that proposers write and learners read.
    pub history: Option<History>,
}

impl View {
    /// The values that are chosen.
    pub(crate) fn values(&self) -> BTreeSet<Value> {
        self.chosen.iter().map(|(_, value)| *value).collect()
    }

    /// Records an output of a process.
    pub(crate) fn told(&mut self, process: ProcessId, output: &Output<Value>) {
        match output {
            Output::Chosen(value) => {
                self.chosen.insert((process, *value));
                if let Some(history) = &mut self.history {
                    history.answer(process.0, *value);
                }
            }
            Output::Refused(_) => {}
        }
    }
}

impl Clients {
    /// The value that `proposer` proposes.
    ///
    /// Ballots are ordered by round and then by proposer id. A higher id gets a lower value, so the
    /// vote with the highest ballot need not have the highest value. This exposes the bug of
    /// comparing votes by value instead of by ballot.
    pub(crate) fn value(&self, proposer: ProcessId) -> Value {
        u8::try_from(self.proposers - proposer.0).expect("few proposers")
    }

    /// The learners, which have the highest process ids.
    fn learners(&self) -> impl Iterator<Item = ProcessId> + use<> {
        (self.processes() - self.learners..self.processes()).map(ProcessId)
    }

    fn proposers(&self) -> impl Iterator<Item = ProcessId> + use<> {
        (0..self.proposers).map(ProcessId)
    }

    /// The requests that `process` may receive in any order. Each request is paired with the number
    /// of times that it may be submitted, where `None` means no limit.
    pub(crate) fn any_order(&self, process: ProcessId) -> Vec<(Request<Value>, Option<u8>)> {
        let values: BTreeSet<Value> = match process.0 < self.proposers {
            true => self.proposers().map(|p| self.value(p)).collect(),
            false => BTreeSet::from([self.value(ProcessId(0))]),
        };
        let propose = |value| (Request::Propose(value), None);
        values.into_iter().map(propose).collect()
    }

    /// A ballot's position in the order of all ballots, from 1.
    pub(crate) fn rank(&self, ballot: Ballot) -> u64 {
        (ballot.round - 1) * u64::from(self.proposers) + u64::from(ballot.proposer.0) + 1
    }

    /// Whether the bound on ballots prevents a waiting proposer from campaigning.
    pub(crate) fn is_out_of_ballots(&self, process: ProcessId, knows: &State<Value>) -> bool {
        match knows {
            State::Proposer(proposer) => match &proposer.progress {
                Progress::Waiting { heard } => {
                    let next = Published.ballot(proposer.ballot(), Some(*heard), process);
                    self.ballots > 0 && self.rank(next) > self.ballots
                }
                _ => false,
            },
            State::Acceptor(_) | State::Learner(_) => false,
        }
    }
}

impl<P> Application<P> for Clients
where
    P: Protocol<
            Request = Request<Value>,
            Output = Output<Value>,
            State = State<Value>,
            Message = Message<Value>,
            Durable = Durable<Value>,
            Timer = Timer,
        >,
{
    type View = View;

    fn facts(&self, protocol: &P, _: &Process<P>, knows: &State<Value>) -> Vec<Fact> {
        shown::facts(&|process| protocol.name(process), &letters::state(knows))
    }

    fn shown(value: &dyn Any) -> Option<Box<dyn Debug>> {
        letters::shown(value)
    }

    fn recognises(&self, predicate: &str, action: &Action<P>, events: &[Event<P>]) -> bool
    where
        P: 'static,
    {
        let proposes = matches!(steps::submitted(action), Some(Request::Propose(_)));
        match predicate {
            "proposal-at-0" => proposes && steps::is_at(action, 0),
            "proposal-at-1" => proposes && steps::is_at(action, 1),
            "read" => matches!(steps::submitted(action), Some(Request::Read)),
            "inquiry" => matches!(steps::received(action), Some(Message::Inquire)),
            "accepted" => matches!(steps::received(action), Some(Message::Accepted { .. })),
            "chosen" => steps::outputs(events).any(|output| matches!(output, Output::Chosen(_))),
            _ => false,
        }
    }

    fn initial(&self) -> View {
        let register = Register {
            holds: 0,
            once: true,
        };
        View {
            chosen: BTreeSet::new(),
            history: (self.reads > 0).then(|| History::new(register)),
        }
    }

    fn requests(&self, view: &View, requests: &mut Vec<(ProcessId, Request<Value>)>) {
        if let Some(history) = &view.history {
            let wanted = |learner: &ProcessId| {
                history.waits(learner.0) || history.invoked(learner.0) < self.reads
            };
            let learners = self.learners().filter(wanted);
            requests.extend(learners.map(|learner| (learner, Request::Read)));
        }
        for proposer in self.proposers() {
            match self.requests {
                RequestOrder::Orderly => {
                    requests.push((proposer, Request::Propose(self.value(proposer))));
                }
                RequestOrder::Any => {
                    let all = self.any_order(proposer).into_iter();
                    requests.extend(all.map(|(request, _)| (proposer, request)));
                }
            }
        }
    }

    fn may_withhold(&self, _: ProcessId, _: &P::State, _: &P::Timer) -> bool {
        false
    }

    fn submitted(&self, view: &View, process: ProcessId, request: &Request<Value>) -> Option<View> {
        let history = view.history.as_ref()?;
        let operation = match request {
            Request::Propose(value) => Operation::Write(*value),
            Request::Read => Operation::Read,
        };
        // Each proposer invokes one write. Its later requests are retries.
        if operation != Operation::Read && history.invoked(process.0) > 0 {
            return None;
        }
        let mut history = history.clone();
        history.invoke(process.0, operation);
        Some(View {
            history: Some(history),
            ..view.clone()
        })
    }

    fn told(&self, view: &View, process: ProcessId, output: &Output<Value>) -> Option<View> {
        let mut next = view.clone();
        next.told(process, output);
        (next != *view).then_some(next)
    }

    fn forgets(&self) -> bool {
        self.forgets_spent
    }

    fn spent_rules(&self) -> usize {
        usize::from(self.forgets_spent)
    }

    /// Whether the sender's state allows the model to discard this message as obsolete. A `Prepare`
    /// or an `Accept` must stay while its proposer still works on that ballot, because an acceptor
    /// could reply with a rejection that affects the proposer.
    fn is_past_for_sender(&self, _: usize, envelope: &Posted, sender: Knowledge<'_, P>) -> bool {
        match &envelope.message {
            Message::Prepare { ballot } => is_past(sender, *ballot, is_busy),
            // If `keeps_proposals` is true, the properties read past proposals from the `Accept`
            // messages in the network, so those messages must stay.
            Message::Accept { ballot, .. } => {
                !self.keeps_proposals() && is_past(sender, *ballot, is_busy)
            }
            Message::Promise { .. } | Message::Rejected { .. } => true,
            Message::Accepted { .. } | Message::Decision { .. } | Message::Inquire => false,
        }
    }

    fn is_past_for_receiver(
        &self,
        _: usize,
        envelope: &Posted,
        receiver: Knowledge<'_, P>,
    ) -> bool {
        match &envelope.message {
            Message::Prepare { ballot } => receiver.durable.promised >= Some(*ballot),
            Message::Accept { ballot, .. } => receiver.durable.promised > Some(*ballot),
            Message::Promise { ballot, .. } => is_past(receiver, *ballot, is_preparing),
            Message::Rejected { ballot, .. } => is_past(receiver, *ballot, is_busy),
            Message::Accepted { .. } | Message::Decision { .. } | Message::Inquire => false,
        }
    }

    fn with_other_numbers(&self, sent: &[Interned<Posted>]) -> Vec<Posted> {
        match self.ballots {
            0 => with_other_ballots(sent),
            _ => Vec::new(),
        }
    }

    /// Records every `Accept` and `Accepted`, from which the properties derive the chosen values.
    fn is_recorded(&self, envelope: &Posted) -> bool {
        matches!(
            envelope.message,
            Message::Accept { .. } | Message::Accepted { .. }
        )
    }

    fn permits(&self, process: ProcessId, knows: &State<Value>, timer: &Timer) -> bool {
        match timer {
            Timer::Campaign => !self.is_out_of_ballots(process, knows),
            Timer::Inquire => self.inquiries,
            Timer::Resend => true,
        }
    }
}

/// Whether `proposer` has permanently left certain phases of `ballot`. The predicate `progress`
/// selects the phases: for example, `is_preparing` selects phase 1.
///
/// Even a crash cannot make a proposer repeat a phase, because its ballot on disk only grows.
fn is_past<P>(
    proposer: Knowledge<'_, P>,
    ballot: Ballot,
    progress: fn(&Progress<Value>) -> bool,
) -> bool
where
    P: Protocol<State = State<Value>, Durable = Durable<Value>>,
{
    let knows = match proposer.state {
        Some(State::Proposer(knows)) => Some(knows),
        _ => None,
    };
    has_passed(proposer.durable, knows, ballot, progress)
}

/// Whether a proposer has left a phase of `ballot` and can never return to it. The predicate
/// `progress` selects the phase or phases: for example, `is_preparing` selects phase 1. `knows` is
/// the proposer's volatile state, or `None` if the proposer is down.
pub(crate) fn has_passed(
    durable: &Durable<Value>,
    knows: Option<&Proposer<Value>>,
    ballot: Ballot,
    progress: fn(&Progress<Value>) -> bool,
) -> bool {
    let last = durable.campaign.as_ref().map(|(last, _)| *last);
    match last.cmp(&Some(ballot)) {
        Ordering::Less => false,
        Ordering::Greater => true,
        Ordering::Equal => {
            knows.is_none_or(|knows| knows.ballot() != Some(ballot) || !progress(&knows.progress))
        }
    }
}

pub(crate) fn is_preparing(progress: &Progress<Value>) -> bool {
    matches!(progress, Progress::Preparing { .. })
}

pub(crate) fn is_busy(progress: &Progress<Value>) -> bool {
    matches!(
        progress,
        Progress::Preparing { .. } | Progress::Accepting { .. }
    )
}

impl Debug for View {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.chosen.is_empty() {
            write!(f, "no value learned")?;
        }
        for (number, (process, value)) in self.chosen.iter().enumerate() {
            let separator = if number == 0 { "" } else { ", " };
            let value = Letter((*value).into());
            write!(
                f,
                "{separator}process {process:?} reports {value:?} as chosen"
            )?;
        }
        register::append(f, self.history.as_ref(), |value| Letter(value.into()))
    }
}
