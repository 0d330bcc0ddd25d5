//! Processes in an environment: a `stateright::Model` of any [`Protocol`].
//!
//! A [`System`]'s state is, per process, what it knows or that it is down, what its disk holds and which
//! records are pending; the network, and where it is cut; what the application has asked and been told; and the
//! used-up budgets of faults. Timers are read off the states of processes. Everything that an environment can do
//! is an [`Action`], and every bound is a guard on an action: what can happen is explored, what
//! cannot is never generated.
//!
//! *Changes nothing* is defined here and only here: an action whose next state equals the state is no
//! step ([`Model::next_state`] returns `None`).
//!
//! A state is made of parts: [processes](Process), what each has in flight ([`Outbox`]), the application's
//! view. An action changes a few of them, and what becomes of a part depends on it alone: so it is worked out
//! once, by the protocol's own code, and then remembered.
//!
//! Messages that can change nothing any more may be left out: `forgetting` says when that is right, and checks it.

use std::fmt::{self, Debug};
use std::hash::Hash;

use derive_where::derive_where;
use quorate::protocol::{ProcessId, ProcessSet, Protocol};
use quorate_checker::shown::{Fact, Value};
use stateright::{Model, Path};

mod cuts;
mod diagram;
mod environment;
mod fairness;
mod forgetting;
mod interned;
mod journal;
mod memory;
mod network;
mod process;
mod shown;
mod state;
mod symmetry;
mod time;
mod timers;
mod view;

pub use cuts::{PROCESSES_MAX, cuts, one_way_cuts};
pub use diagram::{RecordedStep, Recording, sequence_diagram};
pub use environment::{Campaigns, Disk, Environment, FullLinks, Timers};
pub use forgetting::{Asked, Fault, Knowledge, Violation};
pub use interned::{Interned, Interner, Memo};
pub use journal::{Event, Journal};
use memory::Memory;
pub use memory::{Number, Numbers, Renumbering};
pub use network::{Envelope, Envelopes, Network, NetworkKind, Outbox};
use network::{InternedOutbox, Traffic};
use process::Happening;
pub use process::{InternedProcess, Process};
pub use shown::{OfSystem, Processes};
use state::Change;
pub use state::SystemState;
use symmetry::Symmetry;
pub use symmetry::{Permutable, orbits};
pub use view::InternedView;
use view::News;

/// The application above the processes: what it may ask, and what it remembers of what it was told.
///
/// Its view is the history over which claims are stated. Processes' crashes do not erase it.
pub trait Application<P: Protocol> {
    /// The application's requests, and the outputs that it has received. It is best canonical: if a repeated output changes
    /// nothing, there are fewer states.
    type View: Clone + Debug + Eq + Hash;

    /// The view at the beginning.
    fn initial(&self) -> Self::View;

    /// The views that a run may begin with: that one, unless the model has several applications to choose from.
    fn initials(&self) -> Vec<Self::View> {
        vec![self.initial()]
    }

    /// The contents of a process's disk at the beginning: none, unless the model is about what follows from others.
    fn disk(&self, _process: ProcessId) -> P::Durable {
        P::Durable::default()
    }

    /// Adds the requests that may be made now, each with the process that receives it, in a fixed order.
    fn requests(&self, view: &Self::View, requests: &mut Vec<(ProcessId, P::Request)>);

    /// The view after a request has been submitted, or nothing if it stays as it is.
    fn submitted(
        &self,
        view: &Self::View,
        process: ProcessId,
        request: &P::Request,
    ) -> Option<Self::View>;

    /// The view after a process has released an output, or nothing if it stays as it is.
    fn told(&self, view: &Self::View, process: ProcessId, output: &P::Output)
    -> Option<Self::View>;

    /// The facts of a process that is up, as the Explorer shows them: those that the paper has names for.
    fn facts(&self, _protocol: &P, _process: &Process<P>, knows: &P::State) -> Vec<Fact> {
        vec![Fact::new("", Value::of(knows))]
    }

    /// Whether messages are forgotten: those that are [lost](Application::is_lost), and those that are
    /// [spent](System::is_spent).
    fn forgets(&self) -> bool {
        false
    }

    /// Whether the network always loses such a message: a bound of the model, where it is about what happens without.
    fn is_lost(&self, _envelope: &Envelope<P::Message>) -> bool {
        false
    }

    /// By how many rules messages are spent. A message is spent if for one of them, by its number from 0, all three
    /// conditions are true: [on its sender](Application::is_past_for_sender), [on its
    /// receiver](Application::is_past_for_receiver) and [on the view](Application::is_past_for_view).
    ///
    /// A spent message can change nothing any more, whatever happens: neither its receiver nor anybody who would be
    /// answered, now or after a crash. That is [checked](System::check_forgetting) at the end of a search.
    fn spent_rules(&self) -> usize {
        0
    }

    /// The condition of a rule on a message's sender: true for good, once it is true of a process and a message that was
    /// sent.
    fn is_past_for_sender(
        &self,
        _rule: usize,
        _envelope: &Envelope<P::Message>,
        _sender: Knowledge<'_, P>,
    ) -> bool {
        false
    }

    /// The condition of a rule on a message's receiver: true for good, once it is true of a process and a message that was
    /// sent.
    fn is_past_for_receiver(
        &self,
        _rule: usize,
        _envelope: &Envelope<P::Message>,
        _receiver: Knowledge<'_, P>,
    ) -> bool {
        false
    }

    /// Whether any rule has a condition on the view.
    const SPENDS_BY_VIEW: bool = false;

    /// The condition of a rule on the view, true for good once it is true: where processes forget what they were asked, the
    /// view tells whether they will be asked again.
    fn is_past_for_view(
        &self,
        _rule: usize,
        _envelope: &Envelope<P::Message>,
        _view: &Self::View,
    ) -> bool {
        true
    }

    /// Messages that are asked about as if they had been sent, besides those that were: where states are taken for one that
    /// differ in numbers only, the messages that were sent, with other numbers.
    fn with_other_numbers(
        &self,
        _sent: &[Interned<Envelope<P::Message>>],
    ) -> Vec<Envelope<P::Message>> {
        Vec::new()
    }

    /// Whether a timer that is set may fire: a bound of the model, where what processes number would grow without
    /// end.
    fn permits(&self, _process: ProcessId, _knows: &P::State, _timer: &P::Timer) -> bool {
        true
    }

    /// Whether a timer that is set, and may fire by [`Application::permits`], may not fire in this state: a bound of the
    /// model on what processes do together.
    fn withholds(
        &self,
        _environment: &Environment,
        _state: &SystemState<P, Self>,
        _process: ProcessId,
        _timer: &P::Timer,
    ) -> bool
    where
        Self: Sized + 'static,
        P: 'static,
    {
        false
    }
}

/// A protocol's processes in an environment, with an application above them.
///
/// Paxos, of which the application wants one thing: that 7 is chosen. Messages are lost, repeated and late, and one process may
/// crash:
///
/// ```
/// use quorate::paxos::{Output, Paxos, Quorums, Request, State, Timer};
/// use quorate::protocol::ProcessId;
/// use quorate_checker::{Condition, Options, Property, explore};
/// use quorate_models::system::{Application, Environment, System, SystemState};
///
/// struct Seven;
///
/// impl Application<Paxos<u8>> for Seven {
///     /// Whether it has asked, and what it was told.
///     type View = (bool, Option<u8>);
///
///     fn initial(&self) -> Self::View {
///         (false, None)
///     }
///     fn requests(&self, view: &Self::View, requests: &mut Vec<(ProcessId, Request<u8>)>) {
///         if !view.0 {
///             requests.push((ProcessId(0), Request::Propose(7)));
///         }
///     }
///     fn submitted(&self, view: &Self::View, _: ProcessId, _: &Request<u8>) -> Option<Self::View> {
///         Some((true, view.1))
///     }
///     fn told(&self, view: &Self::View, _: ProcessId, output: &Output<u8>) -> Option<Self::View> {
///         let Output::Chosen(value) = output else { return None };
///         Some((view.0, Some(*value)))
///     }
///     /// A crash makes a proposer begin a higher ballot: here it may not go on for ever.
///     fn permits(&self, _: ProcessId, _: &State<u8>, timer: &Timer) -> bool {
///         *timer != Timer::Campaign
///     }
/// }
///
/// let paxos = Paxos::new(1, 1, Quorums::majorities(3)?)?;
/// let environment = Environment { crashes: 1, ..Environment::default() };
/// let system = System::new(paxos, Seven, environment);
/// type Whole = SystemState<Paxos<u8>, Seven>;
/// let claims = [
///     Property::holds("7 is chosen", Condition::sometimes(|_, whole: &Whole| whole.view.1 == Some(7))),
///     Property::holds("nothing else is", Condition::always(|_, whole: &Whole| whole.view.1.is_none_or(|told| told == 7))),
/// ];
/// let exploration = explore(&system, &claims, &[], &Options::default());
/// assert!(exploration.exhausted() && exploration.verdicts.iter().all(|verdict| verdict.holds()));
/// # Ok::<(), quorate::paxos::ConfigurationError>(())
/// ```
pub struct System<P: Protocol + 'static, A: Application<P> + 'static> {
    protocol: P,
    application: A,
    environment: Environment,
    memory: Memory<P, A>,
    /// Whether spent messages stay in flight, so that they can be asked about.
    keeps_spent: bool,
    /// The state in which runs begin, if it is another one than the first.
    beginning: Option<SystemState<P, A>>,
    /// The interchangeable processes, if states are taken for one that differ only in which of them is which.
    symmetry: Option<Symmetry<P, A>>,
}

/// The state that a step leads to, and what happened on the way.
pub type Step<P, A> = (SystemState<P, A>, Vec<Event<P>>);

/// An action of a [`System`].
#[derive_where(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Action<P: Protocol + 'static> {
    /// A process receives a message.
    Deliver(Interned<Envelope<P::Message>>),
    /// A message is lost for ever.
    Drop(Interned<Envelope<P::Message>>),
    /// A timer fires.
    Timeout(ProcessId, Interned<P::Timer>),
    /// The application asks for something.
    Submit(ProcessId, Interned<P::Request>),
    /// A process's oldest pending record becomes durable.
    Flush(ProcessId),
    /// A process goes down, and takes these messages of its own along.
    Crash(ProcessId, Envelopes<P::Message>),
    /// A process comes up again with what its disk holds.
    Recover(ProcessId),
    /// The network is cut between these and the others. Process 0 is among the others, so that each cut has one
    /// form; but where cuts are [one-way](Environment::one_way), these hear nothing of the others.
    Partition(ProcessSet),
    /// The cut is healed.
    Heal,
    /// Faults come to an end, and timers become accurate.
    Stabilise,
}

impl<P: Protocol + 'static> Action<P> {
    /// The only process that this action can change; `None` for actions of the network and of time.
    pub fn process(&self) -> Option<ProcessId> {
        match *self {
            Action::Deliver(envelope) => Some(envelope.to),
            Action::Timeout(id, _)
            | Action::Submit(id, _)
            | Action::Flush(id)
            | Action::Crash(id, _)
            | Action::Recover(id) => Some(id),
            Action::Drop(_) | Action::Partition(_) | Action::Heal | Action::Stabilise => None,
        }
    }
}

impl<P: Protocol + 'static, A: Application<P> + 'static> System<P, A> {
    /// The processes of a protocol in an environment, with an application above them.
    ///
    /// # Panics
    ///
    /// If the environment makes no sense for so many processes: see [`Environment::validate`].
    pub fn new(protocol: P, application: A, environment: Environment) -> Self {
        if let Err(why) = environment.validate(protocol.processes()) {
            panic!("{why}");
        }
        Self {
            protocol,
            application,
            environment,
            memory: Memory::default(),
            keeps_spent: false,
            beginning: None,
            symmetry: None,
        }
    }

    /// Lets all runs begin in a state of this system.
    pub fn begin_at(&mut self, state: SystemState<P, A>) {
        self.beginning = Some(state);
    }

    /// A nearest state after `start` in which this is true of the processes that are up, while the application asks for nothing and the
    /// network is whole; `None` if there is none among the nearest thousand.
    pub fn when(
        &self,
        start: &SystemState<P, A>,
        is_true: impl Fn(&[&P::State]) -> bool,
    ) -> Option<SystemState<P, A>> {
        let mut reached = vec![start.clone()];
        for next in 0..1000 {
            let state = reached.get(next)?;
            let processes: Vec<&P::State> = state.live().map(|(_, process)| process).collect();
            if is_true(&processes) {
                return Some(state.clone());
            }
            let mut actions = Vec::new();
            self.actions(state, &mut actions);
            actions.retain(|action| !matches!(action, Action::Submit(..) | Action::Partition(_)));
            let mut journal = Journal::off();
            let after = actions.iter();
            let after = after.filter_map(|action| self.after(state, action, &mut journal));
            let after: Vec<_> = after.collect();
            for state in after {
                if !reached.contains(&state) {
                    reached.push(state);
                }
            }
        }
        None
    }

    /// The protocol.
    pub fn protocol(&self) -> &P {
        &self.protocol
    }

    /// The application.
    pub fn application(&self) -> &A {
        &self.application
    }

    /// The assumptions.
    pub fn environment(&self) -> &Environment {
        &self.environment
    }

    /// The processes' names, by id.
    pub fn names(&self) -> Vec<String> {
        self.ids().map(|id| self.protocol.name(id)).collect()
    }

    fn ids(&self) -> impl Iterator<Item = ProcessId> + use<P, A> {
        let count = u16::try_from(self.protocol.processes()).expect("ids are 16 bits");
        (0..count).map(ProcessId)
    }

    /// Whether a cut keeps the messages of one process from another.
    pub fn is_cut(&self, state: &SystemState<P, A>, from: ProcessId, to: ProcessId) -> bool {
        let (from, to) = (state.cut.contains(from), state.cut.contains(to));
        match self.environment.one_way {
            false => from != to,
            true => !from && to,
        }
    }

    /// Whether each process that crashed now would find, when it recovers, what it believes durable; but for
    /// what is still being written.
    pub fn recovery_reads_back(&self, state: &SystemState<P, A>) -> bool {
        let mut processes = state.processes.iter();
        processes.all(|process| self.own_process(*process).memo().reads_back)
    }

    fn initial(&self, view: A::View, journal: &mut Journal<P>) -> SystemState<P, A> {
        let blank = SystemState {
            processes: self
                .ids()
                .map(|id| self.intern_process(Process::blank(id, self.application.disk(id))))
                .collect(),
            network: Network {
                outboxes: self
                    .ids()
                    .map(|_| self.intern_outbox(Outbox::default()))
                    .collect(),
            },
            view: self.intern_view(view),
            crashes: 0,
            drops: 0,
            partitions: 0,
            cut: ProcessSet::default(),
            stable: false,
            campaigned: None,
        };
        let mut change = Change::of(&blank);
        for id in self.ids() {
            self.happens(&mut change, id, Happening::Start, journal);
        }
        if self.application.forgets() {
            self.forget(&mut change, |_| true);
        }
        self.push_out(&mut change, journal);
        change.into_next().unwrap_or(blank)
    }

    /// Whether something that may happen in a state is held up, because a link that it needs is full.
    pub fn is_held_up(&self, state: &SystemState<P, A>) -> bool {
        let mut actions = Vec::new();
        self.actions(state, &mut actions);
        let mut nexts = actions.iter().filter_map(|action| {
            let mut journal = Journal::off();
            self.wherever(state, action, &mut journal)
        });
        nexts.any(|next| self.overflows(&next))
    }

    /// The state after an action that is enabled, or nothing if it changes nothing, or is held up; and in the
    /// journal what happened on the way.
    fn after(
        &self,
        state: &SystemState<P, A>,
        action: &Action<P>,
        journal: &mut Journal<P>,
    ) -> Option<SystemState<P, A>> {
        let next = self.wherever(state, action, journal)?;
        (!self.overflows(&next)).then_some(next)
    }

    /// The state after an action that is enabled, or nothing if it changes nothing; however full links are then.
    fn wherever(
        &self,
        state: &SystemState<P, A>,
        action: &Action<P>,
        journal: &mut Journal<P>,
    ) -> Option<SystemState<P, A>> {
        let mut change = Change::of(state);
        match *action {
            Action::Deliver(envelope) => {
                if self.environment.network != NetworkKind::Set {
                    self.travels(&mut change, envelope.from, Traffic::Remove(envelope));
                }
                let happening = Happening::Receive(envelope);
                self.happens(&mut change, envelope.to, happening, journal);
            }
            Action::Drop(envelope) => {
                self.travels(&mut change, envelope.from, Traffic::Remove(envelope));
                change.next().drops += 1;
            }
            Action::Timeout(id, timer) => {
                self.note_campaign(&mut change, id, timer);
                self.happens(&mut change, id, Happening::Timeout(timer), journal);
            }
            Action::Submit(id, request) => {
                let view = self.view_after(change.now().view, News::Submitted(id, request));
                change.set_view(view);
                self.happens(&mut change, id, Happening::Submit(request), journal);
            }
            Action::Flush(id) => self.happens(&mut change, id, Happening::Flush, journal),
            Action::Crash(id, lost) => {
                self.travels(&mut change, id, Traffic::TakeAlong(lost));
                self.happens(&mut change, id, Happening::Crash, journal);
                change.next().crashes += 1;
            }
            Action::Recover(id) => self.happens(&mut change, id, Happening::Start, journal),
            Action::Partition(cut) => {
                change.next().cut = cut;
                change.next().partitions += 1;
                journal.note(vec![Event::Partitioned(cut)]);
            }
            Action::Heal => Self::heal(&mut change, journal),
            Action::Stabilise => {
                Self::heal(&mut change, journal);
                change.next().stable = true;
                journal.note(vec![Event::Stabilised]);
            }
        }
        if self.application.forgets() {
            // Whether a message is spent depends only on its sender, its receiver and the view. A step changes at most one process.
            let changed = action.process();
            let view_changed = A::SPENDS_BY_VIEW && change.now().view != state.view;
            self.forget(&mut change, |envelope| {
                view_changed || changed == Some(envelope.from) || changed == Some(envelope.to)
            });
        }
        self.push_out(&mut change, journal);
        change.into_next()
    }

    /// Whether a link has more messages than it takes: then what led there is held up.
    fn overflows(&self, state: &SystemState<P, A>) -> bool {
        let link_max = self.environment.link_max;
        let mut outboxes = state.network.outboxes.iter();
        self.environment.full_links == FullLinks::HoldUp
            && outboxes.any(|outbox| outbox.memo().longest_link > usize::from(link_max))
    }

    /// Where sending on a full link pushes out the oldest message, takes it out: what counts are messages that are not spent after the step.
    fn push_out(&self, change: &mut Change<'_, P, A>, journal: &mut Journal<P>) {
        let link_max = self.environment.link_max;
        if link_max == 0 || self.environment.full_links != FullLinks::PushOut {
            return;
        }
        for sender in self.ids() {
            let state = change.now();
            let outbox = state.network.outboxes[sender.index()];
            if outbox.memo().longest_link <= usize::from(link_max) {
                continue;
            }
            let is_spent = |envelope: &Envelope<P::Message>| {
                self.keeps_spent && self.is_spent(state, envelope)
            };
            let (left, lost) = outbox.pushed_out(link_max, is_spent);
            change.set_outbox(sender, self.intern_outbox(left));
            let lost = lost
                .iter()
                .rev()
                .map(|lost| Event::PushedOut(Envelope::clone(lost)));
            journal.note(lost.collect());
        }
    }

    /// Removes the messages that are spent or always lost, among those that `looks_at` selects.
    fn forget(
        &self,
        change: &mut Change<'_, P, A>,
        looks_at: impl Fn(&Envelope<P::Message>) -> bool,
    ) {
        for sender in self.ids() {
            let outbox = change.now().network.outboxes[sender.index()];
            for envelope in outbox.in_flight().filter(|envelope| looks_at(envelope)) {
                if self.application.is_lost(&envelope)
                    || !self.keeps_spent && self.is_spent(change.now(), &envelope)
                {
                    self.travels(change, sender, Traffic::Remove(envelope));
                }
            }
        }
    }

    /// A cut, if there is one, comes to an end.
    fn heal(change: &mut Change<'_, P, A>, journal: &mut Journal<P>) {
        if !change.now().cut.is_empty() {
            change.next().cut = ProcessSet::default();
            journal.note(vec![Event::Healed]);
        }
    }

    /// Something happens to a process; what it says in consequence reaches the network and the application.
    fn happens(
        &self,
        change: &mut Change<'_, P, A>,
        id: ProcessId,
        happening: Happening<P>,
        journal: &mut Journal<P>,
    ) {
        let process = change.now().processes[id.index()];
        if journal.is_recording() {
            let (process, mut events) = process.after(happening, &self.protocol, &self.environment);
            change.set_process(self.intern_process(process));
            self.heard(change, id, &mut events);
            journal.note(events);
            return;
        }
        let outcome = self.outcome(process, happening);
        change.set_process(outcome.process);
        if let Some(envelopes) = outcome.sent {
            self.travels(change, id, Traffic::Send(envelopes));
        }
        if let Some(outputs) = outcome.told {
            change.set_view(self.view_after(change.now().view, News::Told(id, outputs)));
        }
    }

    /// Something happens to what a process has in flight.
    fn travels(
        &self,
        change: &mut Change<'_, P, A>,
        from: ProcessId,
        traffic: Traffic<P::Message>,
    ) {
        let outbox = change.now().network.outboxes[from.index()];
        change.set_outbox(from, self.outbox_after(outbox, traffic));
    }

    /// The second half of [`happens`](Self::happens), if the journal records: applies the events to the outbox and to the view,
    /// and notes in them which messages went out.
    fn heard(&self, change: &mut Change<'_, P, A>, id: ProcessId, events: &mut [Event<P>]) {
        let mut outbox = Outbox::clone(&change.now().network.outboxes[id.index()]);
        for event in events.iter_mut() {
            if let Event::Sent(envelope, went_out) = event {
                let envelope = self.intern_envelope(envelope.clone());
                *went_out = outbox.send(&self.environment, envelope);
            }
        }
        let outputs = events.iter().filter_map(|event| match event {
            Event::Told(_, output) => Some(output),
            _ => None,
        });
        change.set_outbox(id, self.intern_outbox(outbox));
        let view = view::told(&self.application, &change.now().view, id, outputs);
        change.set_view(self.intern_view(view));
    }

    /// The next state and what happened on the way, or nothing if the action changes nothing.
    pub fn explain(&self, state: &SystemState<P, A>, action: &Action<P>) -> Option<Step<P, A>> {
        let mut journal = Journal::recording();
        let next = self.after(state, action, &mut journal)?;
        Some((next, journal.into_events()))
    }
}

impl<P: Protocol + 'static, A: Application<P> + 'static> Model for System<P, A> {
    type State = SystemState<P, A>;
    type Action = Action<P>;

    fn init_states(&self) -> Vec<Self::State> {
        if let Some(beginning) = &self.beginning {
            return vec![beginning.clone()];
        }
        let views = self.application.initials().into_iter();
        views
            .map(|view| self.initial(view, &mut Journal::off()))
            .collect()
    }

    fn actions(&self, state: &Self::State, actions: &mut Vec<Self::Action>) {
        let environment = &self.environment;
        let memo = |id: ProcessId| self.own_process(state.processes[id.index()]).memo();
        let deliverable = || {
            let outboxes = state.network.outboxes.iter();
            outboxes.flat_map(|outbox| &self.own_outbox(*outbox).memo().deliverable)
        };
        for &(process, request) in &self.own_view(state.view).memo().requests {
            if memo(process).takes_input {
                actions.push(Action::Submit(process, request));
            }
        }
        for &envelope in deliverable() {
            if memo(envelope.to).takes_input && !self.is_cut(state, envelope.from, envelope.to) {
                actions.push(Action::Deliver(envelope));
            }
        }
        for (id, process) in state.processes() {
            if process.pending_len() > 0 {
                actions.push(Action::Flush(id));
            }
        }
        self.timeouts(state, actions);
        if state.drops < environment.drops && !state.stable {
            actions.extend(deliverable().map(|&envelope| Action::Drop(envelope)));
        }
        let may_crash = state.crashes < environment.crashes
            && state.down() < usize::from(environment.down_max)
            && !state.stable;
        for (id, process) in state.processes() {
            match process.driver {
                Some(_) if may_crash => {
                    let parts = self.parts(state.network.outboxes[id.index()]).iter();
                    actions.extend(parts.map(|&part| Action::Crash(id, part)));
                }
                None if environment.recovery => actions.push(Action::Recover(id)),
                _ => {}
            }
        }
        if !state.cut.is_empty() {
            if environment.heals {
                actions.push(Action::Heal);
            }
        } else if state.partitions < environment.partitions && !state.stable {
            let processes = state.processes.len();
            match environment.one_way {
                false => actions.extend(cuts(processes).map(Action::Partition)),
                true => actions.extend(one_way_cuts(processes).map(Action::Partition)),
            }
        }
        if environment.stabilises && !state.stable {
            actions.push(Action::Stabilise);
        }
    }

    fn next_state(&self, state: &Self::State, action: Self::Action) -> Option<Self::State> {
        self.after(state, &action, &mut Journal::off())
    }

    fn format_action(&self, action: &Self::Action) -> String {
        self.sentence(action)
    }

    fn format_step(&self, state: &Self::State, action: Self::Action) -> Option<String> {
        let (next, events) = self.explain(state, &action)?;
        Some(self.describe(&events, &next))
    }

    fn as_svg(&self, path: Path<Self::State, Self::Action>) -> Option<String> {
        Some(self.diagram_of(path))
    }
}

impl<P: Protocol + 'static, A: Application<P> + 'static> Debug for System<P, A> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("System")
            .field("processes", &self.names())
            .field("environment", &self.environment)
            .finish_non_exhaustive()
    }
}
