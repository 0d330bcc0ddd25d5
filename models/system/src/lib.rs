//! Turns any [`Protocol`] into a `stateright::Model` with a network, disks, timers and faults.
//!
//! A [`System`] combines three parts:
//!
//! * The [`Protocol`] is the same code that runs on nodes.
//! * The [`Application`] submits requests and records outputs. Properties are stated over its view.
//! * The [`Environment`] sets the kind of network, disks and timers, and bounds the faults.
//!
//! The documentation of [`System`] has a complete example.
//!
//! # States and steps
//!
//! A state holds each process's volatile state (unless the process is down), its disk and its
//! pending records. It also holds the messages in flight, the current partition, the application's
//! view and the number of faults so far. The running timers are derived from the processes' states.
//!
//! Every step is an [`Action`], such as a delivery, a timeout or a crash. Every bound is a guard
//! that disables actions, so the search never generates a state beyond a bound. An action that
//! leaves the state unchanged is not a step: [`Model::next_state`] returns `None` for it.
//!
//! [`System`] is the typed interface to an engine that works on interned ids and look-up tables.
//! The engine runs the protocol's code once for each distinct step of a process, and caches the
//! result. [`explore`] searches with this engine, and [`scoped`] builds the properties that it
//! evaluates fastest.
//!
//! # Modules
//!
//! * [`mutant`] injects a bug into a protocol without changing the protocol's code.
//! * [`mod@entry`] adds a system to the checker's command line.
//! * [`reduction`] checks that symmetry and the removal of spent messages lose no behaviour.
//! * [`refinement`] checks that each step is a sequence of actions of an abstract protocol.
//! * [`renumbering`] and [`other_words`] build finite quotients for unbounded ballots and terms.
//! * [`framework`] chooses between a [`System`] and an [`ActorSystem`], which is the same instance in
//!   Stateright's `ActorModel`. [`actor`] wraps a protocol as a plain `stateright::actor::Actor`.
//! * [`adversary`] partitions a protocol's network, as in the proof of the CAP theorem.
//! * [`mod@cost`] counts the messages, message delays and log writes of one decision.

use std::fmt::{self, Debug};
use std::hash::Hash;

use derive_where::derive_where;
use quorate::protocol::{ProcessId, ProcessSet, Protocol};
use quorate_checker::shown::{Fact, Value};
use stateright::{Model, Path};

pub mod actor;
mod actor_system;
pub mod adversary;
mod checks;
mod code;
pub mod cost;
mod cuts;
mod diagram;
pub mod entry;
mod environment;
mod fairness;
mod forgetting;
pub mod framework;
mod ids;
mod interned;
mod journal;
pub mod mutant;
mod network;
pub mod other_words;
mod process;
mod protocol_check;
pub mod reduction;
pub mod refinement;
pub mod renumbering;
pub mod scoped;
mod script;
mod shown;
mod state;
mod store;
mod subject;
mod symmetry;
mod text;
mod timers;

pub use actor_system::ActorSystem;
pub use cuts::{PROCESSES_MAX, cuts, one_way_cuts};
pub use diagram::{RecordedStep, Recording, sequence_diagram};
pub use environment::{Campaigns, Disk, Environment, FullLinks, Timers};
pub use forgetting::{Asked, Fault, Knowledge, Violation};
use ids::state::State;
use ids::tables::{Forgetting, Tables};
use ids::{Id, IdSystem, Scratch};
pub use interned::{Interned, Interner, Memo};
pub use journal::{Event, Journal};
pub use network::{Envelope, Envelopes, Network, NetworkKind, Outbox};
pub use process::{InternedProcess, Process};
pub use protocol_check::{ProtocolCheck, ProtocolState};
use refinement::Refinement;
use renumbering::{CanonicalForm, Numbering, Renumbered};
pub use renumbering::{Number, Numbers, Renumbering};
pub use script::{Observed, Script};
pub use shown::{OfSystem, Processes};
use state::ViewMemo;
pub use state::{InternedView, SystemState};
use store::{Store, Stores};
pub use subject::{Searchable, explore};
use symmetry::Permuting;
pub use symmetry::{Permutable, orbits};

/// Titles of the properties and fairness assumptions that this crate defines, in the format of
/// [`Presentation::titles`](quorate_checker::presentation::Presentation::titles).
pub const TITLES: &str = include_str!("titles.txt");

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

    /// Further facts of a process that is down, such as the log on its disk.
    fn facts_on_disk(&self, _durable: &P::Durable) -> Vec<Fact> {
        Vec::new()
    }

    /// Whether a step between these states of a process exercises a feature. This is asked about
    /// each [declared](quorate_checker::entry::Family::FEATURES) feature that has no text.
    fn exercises(&self, _feature: &str, _before: &P::State, _after: &P::State) -> bool {
        false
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

    /// By how many rules messages are spent, at most 64. A message is spent if for one of them, by its number from 0, all three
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

    /// Whether [`Application::withholds`] can be true of a timer at a process in this state. If not,
    /// the search does not call it, which saves building a typed state.
    fn may_withhold(&self, _process: ProcessId, _knows: &P::State, _timer: &P::Timer) -> bool {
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
/// use quorate_checker::{Condition, Options, Property};
/// use quorate_system::{Application, Environment, System, SystemState, explore};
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
    tables: Tables,
    stores: Stores<P>,
    views: Store<A::View, ViewMemo<P, A>>,
    renumbered: Renumbered,
    /// The state in which runs begin, if it is another one than the first.
    beginning: Option<State>,
    /// Set by [`orbits`].
    permuting: Option<Permuting<P, A>>,
    /// Set by [`renumbering::quotient`].
    numbering: Option<QuotientBy<P, A>>,
    /// Set by [`refinement::refine`].
    refinement: Option<Refinement<P>>,
}

/// A numbering, and the canonical form that it defines.
type QuotientBy<P, A> = (&'static dyn Numbering<P, A>, CanonicalForm<P, A>);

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
        let forgetting = Forgetting {
            is_on: application.forgets(),
            rules: application.spent_rules(),
            by_view: A::SPENDS_BY_VIEW,
            keeps_spent: false,
        };
        Self {
            tables: Tables::new(environment, protocol.processes(), forgetting),
            protocol,
            application,
            stores: Stores::default(),
            views: Store::default(),
            renumbered: Renumbered::default(),
            beginning: None,
            permuting: None,
            numbering: None,
            refinement: None,
        }
    }

    fn on_ids(&self) -> IdSystem<'_> {
        IdSystem {
            tables: &self.tables,
            code: self,
            directory: &ids::directory::EMPTY,
        }
    }

    /// Lets all runs begin in a state of this system.
    pub fn begin_at(&mut self, state: SystemState<P, A>) {
        self.beginning = Some(self.ids_of(&state));
    }

    /// A nearest state after `start` in which this is true of the processes that are up, while the application asks for nothing and the
    /// network is whole; `None` if there is none among the nearest thousand.
    pub fn when(
        &self,
        start: &SystemState<P, A>,
        is_true: impl Fn(&[&P::State]) -> bool,
    ) -> Option<SystemState<P, A>> {
        let found = self.on_ids().when(self.ids_of(start), &|state| {
            let (state, mut live) = (self.typed(state), Vec::new());
            for process in &state.processes {
                live.extend(process.state());
            }
            is_true(&live)
        });
        Some(self.typed(&found?))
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
        &self.tables.environment
    }

    /// The processes' names, by id.
    pub fn names(&self) -> Vec<String> {
        self.tables.names(&|id| self.protocol.name(id))
    }

    /// Whether a cut keeps the messages of one process from another.
    pub fn is_cut(&self, state: &SystemState<P, A>, from: ProcessId, to: ProcessId) -> bool {
        state
            .counters()
            .is_cut(self.environment().one_way, from, to)
    }

    /// Whether each process that crashed now would find, when it recovers, what it believes durable; but for
    /// what is still being written.
    pub fn recovery_reads_back(&self, state: &SystemState<P, A>) -> bool {
        let mut processes = state.processes.iter();
        processes.all(|process| self.tables.process(self.id_of_process(*process)).reads_back)
    }

    /// Whether something that may happen in a state is held up, because a link that it needs is full.
    pub fn is_held_up(&self, state: &SystemState<P, A>) -> bool {
        self.on_ids().is_held_up(&self.ids_of(state))
    }

    /// Whether timers are accurate now.
    pub fn has_accurate_timers(&self, state: &SystemState<P, A>) -> bool {
        self.on_ids().has_accurate_timers(state.stable)
    }

    /// Whether a process could campaign, if a bound of the model ([`Application::permits`]) did not forbid it.
    pub fn withholds_campaign(&self, state: &SystemState<P, A>) -> bool {
        self.on_ids().withholds_campaign(&self.ids_of(state))
    }

    /// The next state and what happened on the way, or nothing if the action changes nothing.
    pub fn explain(&self, state: &SystemState<P, A>, action: &Action<P>) -> Option<Step<P, A>> {
        let (next, events) = self.explain_ids(&self.ids_of(state), self.id_of_action(*action))?;
        Some((self.typed(&next), events))
    }

    fn explain_ids(&self, state: &[Id], action: ids::Action) -> Option<(State, Vec<Event<P>>)> {
        let (next, notes) = self.on_ids().explain(state, action)?;
        Some((
            next,
            self.stores.events((&self.protocol, &self.tables), notes),
        ))
    }

    fn initial_ids(&self) -> Vec<State> {
        if let Some(beginning) = &self.beginning {
            return vec![beginning.clone()];
        }
        let mut states = Vec::new();
        for view in self.application.initials() {
            let view = self.view_id_with(view, self.refinement.as_ref().map(Refinement::initial));
            states.push((self.on_ids()).initial(view, &mut Scratch::default()));
        }
        states
    }
}

impl<P: Protocol + 'static, A: Application<P> + 'static> Model for System<P, A> {
    type State = SystemState<P, A>;
    type Action = Action<P>;

    fn init_states(&self) -> Vec<Self::State> {
        let mut states = Vec::new();
        for state in self.initial_ids() {
            states.push(self.typed(&state));
        }
        states
    }

    fn actions(&self, state: &Self::State, actions: &mut Vec<Self::Action>) {
        for action in self.on_ids().enabled(&self.ids_of(state)) {
            actions.push(self.action(action));
        }
    }

    fn next_state(&self, state: &Self::State, action: Self::Action) -> Option<Self::State> {
        let (state, action) = (self.ids_of(state), self.id_of_action(action));
        let next = self
            .on_ids()
            .after(&state, action, &mut Scratch::default())?;
        Some(self.typed(&next))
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
            .field("environment", self.environment())
            .finish_non_exhaustive()
    }
}
