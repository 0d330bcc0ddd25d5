//! [`System`] models a protocol's processes, their environment and a client application.

use std::fmt::{self, Debug};

use quorate::protocol::{Permutation, ProcessId, Protocol};
use stateright::{Model, Path};

use crate::environment::Environment;
use crate::ids::state::State;
use crate::ids::tables::{Forgetting, Tables};
use crate::ids::{self, Id, IdSystem, Part, Scratch};
use crate::processes::{Action, Event};

mod application;
mod callbacks;
pub(crate) mod diagram;
pub(crate) mod fairness;
mod journal;
mod new_work;
pub(crate) mod numbering;
pub mod promises;
pub mod scoped;
pub(crate) mod script;
mod settling;
pub(crate) mod shown;
pub(crate) mod state;
pub(crate) mod store;

pub use application::Application;
pub use new_work::NewWork;
pub(crate) use new_work::Stage;
use numbering::{Numbering, Renumbered};
use promises::Promises;
pub use settling::{Settling, settle};
use state::ViewMemo;
pub use state::{InternedView, SystemState};
use store::{Store, Stores};

/// A model of a protocol's processes, their environment and a client application.
///
/// This example checks that Paxos can choose 7 and no other value. Messages may be lost, duplicated
/// and delayed, and one process may crash.
///
/// ```
/// use quorate::paxos::{Output, Paxos, Quorums, Request, State, Timer};
/// use quorate::protocol::ProcessId;
/// use quorate_checker::{Condition, Settings, Property};
/// use quorate_system::{Application, Environment, System, SystemState, explore};
///
/// struct Seven;
///
/// impl Application<Paxos<u8>> for Seven {
///     /// Whether the request was submitted, and the chosen value, if any.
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
///     /// Disables the campaign timer, so that ballots cannot grow forever.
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
/// let exploration = explore(&system, &claims, &[], &Settings::default());
/// assert!(exploration.exhausted() && exploration.verdicts.iter().all(|verdict| verdict.holds()));
/// # Ok::<(), quorate::paxos::ConfigurationError>(())
/// ```
pub struct System<P: Protocol + 'static, A: Application<P> + 'static> {
    pub(crate) protocol: P,
    pub(crate) application: A,
    pub(crate) tables: Tables,
    pub(crate) stores: Stores<P>,
    pub(crate) views: Store<A::View, ViewMemo<P, A>>,
    pub(crate) renumbered: Renumbered,
    /// Overrides the initial states, if set.
    pub(crate) beginning: Option<State>,
    /// Symmetry reduction, set by [`crate::orbits`].
    pub(crate) permuting: Option<Permuting<P, A>>,
    /// A reduction that treats states as equal if they differ only in how their ballots or terms
    /// are numbered. Set by [`crate::renumbering::quotient`].
    pub(crate) numbering: Option<QuotientBy<P, A>>,
    /// Decides whether a process may start an election while the system has not stabilised.
    pub(crate) unstable_campaigns: Option<Guard<P, A>>,
    pub(crate) promises: Promises<P>,
    /// Returns true for a request that the client keeps resubmitting.
    pub(crate) is_retried: Option<fn(&P::Request) -> bool>,
    /// A second client besides `application`. It submits requests only after faults have stopped.
    pub(crate) new_work: Option<NewWork<P>>,
    /// The callback that was passed to [`System::map_requests`].
    pub(crate) more_requests: Option<MoreRequests<P, A::View>>,
}

type Guard<P, A> = Box<dyn Fn(&System<P, A>, &[Id], ProcessId) -> bool + Send + Sync>;

type MoreRequests<P, V> =
    Box<dyn Fn(&V, &mut Vec<(ProcessId, <P as Protocol>::Request)>) + Send + Sync>;

/// Maps a state to the representative of its equivalence class.
pub(crate) type CanonicalForm<P, A> = fn(&System<P, A>, &SystemState<P, A>) -> SystemState<P, A>;

/// The functions for symmetry reduction. They are stored as pointers, so that `System` itself needs
/// no `Permute` bound.
pub(crate) struct Permuting<P: Protocol + 'static, A: Application<P> + 'static> {
    pub part: fn(&System<P, A>, Part, &Permutation) -> Id,
    pub canonical: CanonicalForm<P, A>,
    pub differences: fn(&System<P, A>) -> Vec<String>,
}

type QuotientBy<P, A> = (&'static dyn Numbering<P, A>, CanonicalForm<P, A>);

/// The result of a step: the next state, and the events that occurred during the step.
pub type Step<P, A> = (SystemState<P, A>, Vec<Event<P>>);

impl<P: Protocol + 'static, A: Application<P> + 'static> System<P, A> {
    /// Creates a system that runs `protocol` in `environment`, with `application` as its client.
    ///
    /// # Panics
    ///
    /// If the environment is invalid for this number of processes: see [`Environment::validate`].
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
            unstable_campaigns: None,
            promises: Promises::default(),
            is_retried: None,
            new_work: None,
            more_requests: None,
        }
    }

    /// Stops counting crashes, so that a process may restart any number of times.
    /// [`Environment::down_max`] still applies.
    ///
    /// The state space is finite only if recovery increments no counter, such as an epoch.
    ///
    /// # Panics
    ///
    /// If the environment does not allow both crashes and recovery.
    pub fn allow_any_restarts(&mut self) {
        let environment = self.environment();
        assert!(
            environment.crashes > 0 && environment.recovery,
            "any number of restarts needs an environment with a crash and with recovery"
        );
        self.tables.counts_crashes = false;
    }

    /// Declares that, in every property "P leads to Q", P is false until the system stabilises. If
    /// P holds earlier, the search reports a panic.
    ///
    /// The declaration saves memory if all liveness properties have this form, because the search
    /// then stores only the transitions after stabilisation.
    pub fn liveness_begins_at_stabilisation(&mut self) {
        self.tables.triggers_are_stable = true;
    }

    /// Limits elections before the system stabilises, that is, before faults stop and timers become
    /// accurate. Until then, an election timer fires only if `allows` returns `true`.
    ///
    /// Use this if the model bounds its ballots or terms, so that early elections cannot use them
    /// all up.
    pub fn bound_unstable_campaigns(
        &mut self,
        allows: impl Fn(ProcessId, &P::State) -> bool + Send + Sync + 'static,
    ) {
        self.unstable_campaigns = Some(Box::new(move |system, state, id| {
            let process = system
                .stores
                .processes
                .get(ids::state::parts(state).0[id.index()]);
            process.state().is_some_and(|knows| allows(id, knows))
        }));
    }

    /// Changes which requests the client may submit. Call this before a search.
    ///
    /// `change` receives the client's state and the list from `Application::requests`. It may add
    /// requests to that list or remove them.
    pub fn map_requests(
        &mut self,
        change: impl Fn(&A::View, &mut Vec<(ProcessId, P::Request)>) + Send + Sync + 'static,
    ) {
        self.more_requests = Some(Box::new(change));
    }

    pub(crate) fn on_ids(&self) -> IdSystem<'_> {
        IdSystem {
            tables: &self.tables,
            callbacks: self,
            record_cache: &ids::record_cache::EMPTY,
        }
    }

    /// Makes `state` the only initial state.
    pub fn begin_at(&mut self, state: SystemState<P, A>) {
        self.beginning = Some(self.ids_of(&state));
    }

    /// The protocol.
    pub fn protocol(&self) -> &P {
        &self.protocol
    }

    /// The application.
    pub fn application(&self) -> &A {
        &self.application
    }

    /// The assumptions about the network, disks, timers and faults.
    pub fn environment(&self) -> &Environment {
        &self.tables.environment
    }

    /// The names of the processes, indexed by process id.
    #[doc(hidden)]
    pub fn names(&self) -> Vec<String> {
        self.tables.names(&|id| self.protocol.name(id))
    }

    /// Whether a partition blocks messages from `from` to `to`.
    pub fn is_cut(&self, state: &SystemState<P, A>, from: ProcessId, to: ProcessId) -> bool {
        state
            .counters()
            .is_cut(self.environment().one_way, from, to)
    }

    /// Whether each running process has written everything that it needs for recovery. After its
    /// pending writes are flushed, its disk must equal the value that `Protocol::durable` computes
    /// from its in-memory state.
    #[doc(hidden)]
    pub fn recovery_reads_back(&self, state: &SystemState<P, A>) -> bool {
        let mut processes = state.processes.iter();
        processes.all(|process| self.tables.process(self.id_of_process(*process)).reads_back)
    }

    /// Whether a full link blocks an action that is otherwise enabled.
    pub fn is_held_up(&self, state: &SystemState<P, A>) -> bool {
        self.on_ids().is_held_up(&self.ids_of(state))
    }

    /// Whether false timeouts are ruled out in `state`. This is the case if the environment uses
    /// `Timers::Accurate`, or if the system has stabilised.
    pub fn has_accurate_timers(&self, state: &SystemState<P, A>) -> bool {
        self.on_ids().has_accurate_timers(state.stable)
    }

    /// True if [`Application::permits`] blocks an election timer that could otherwise fire.
    pub fn withholds_campaign(&self, state: &SystemState<P, A>) -> bool {
        self.on_ids().withholds_campaign(&self.ids_of(state))
    }

    /// Applies `action` to `state`. Returns the next state and the events of that step, such as the
    /// sending of a message. Returns `None` if the action changes nothing or is blocked.
    #[doc(hidden)]
    pub fn explain(&self, state: &SystemState<P, A>, action: &Action<P>) -> Option<Step<P, A>> {
        let (next, events) = self.explain_ids(&self.ids_of(state), self.id_of_action(*action))?;
        Some((self.typed(&next), events))
    }

    pub(crate) fn explain_ids(
        &self,
        state: &[Id],
        action: ids::Action,
    ) -> Option<(State, Vec<Event<P>>)> {
        let (next, id_events) = self.on_ids().explain(state, action)?;
        Some((
            next,
            self.stores
                .events((&self.protocol, &self.tables), id_events),
        ))
    }

    pub(crate) fn initial_ids(&self) -> Vec<State> {
        if let Some(beginning) = &self.beginning {
            return vec![beginning.clone()];
        }
        let mut states = Vec::new();
        for view in self.application.initials() {
            let view = self.view_id(view);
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
        Some(self.diagram_of(path.into_vec()))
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
