//! The `ModelCheck` builder, which configures and runs a check of an existing Stateright model.

use std::ffi::OsString;
use std::fmt::{self, Debug};
use std::hash::Hash;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

use derive_where::derive_where;
use quorate_engine::check::{Actors, Declaration};
use stateright::actor::{Actor, ActorModel, ActorModelAction, ActorModelState};
use stateright::{Model, Representative};

use crate::cli::single_model::Confirmed;
use crate::families::check::AnyModel;
use crate::families::request::Request;
use crate::properties::{Checkable, Condition, Fairness, NO_DEADLOCK, Property, Strength};
use crate::reports::model_view::ModelView;
use crate::reports::report::Report;
use crate::reports::samples::{SampleReport, Sampling};
use crate::reports::summaries::{MutantSummary, UsageError};
use crate::search::actors::CheckableActor;

mod actors;
mod choices;
mod clocks;
mod confirmation;
mod deadlock;
mod explanations;
mod explorer_searches;
mod guard;
mod invariants;
mod rounds;
mod runner;
mod sample_plan;
mod sampler;
mod sampling;
mod views;
mod worst_cases;

use choices::Choices;
use runner::Erased;

/// Like [`ModelCheck::new`], but specialised for an `ActorModel`. The search is several times as
/// fast and needs less memory. [`stop_early`](ModelCheck::stop_early) is on by default.
///
/// ```no_run
/// # use quorate_checker::stateright::actor::ActorModel;
/// # fn model() -> ActorModel<()> { ActorModel::new((), ()) }
/// fn main() -> std::process::ExitCode {
///     quorate_checker::actors(model()).main() // in a test: .assert_properties()
/// }
/// ```
pub fn actors<A, C, H>(model: ActorModel<A, C, H>) -> ModelCheck<ActorModel<A, C, H>>
where
    A: CheckableActor,
    C: Send + Sync + 'static,
    H: Clone + Debug + Hash + PartialEq + Send + Sync + 'static,
{
    let mut typed = ModelCheck::of(Declaration::interning(model));
    typed.progresses = Some(deadlock::of_actors());
    typed.choices.interns = true;
    typed.stop_early(true)
}

/// Runs the checker's command line on a Stateright model: `check` (the default), `simulate`,
/// `explore` and the other commands. [`ModelCheck`] says how the model is checked. For an `ActorModel`,
/// [`actors`] is faster.
///
/// ```no_run
/// # use quorate_checker::stateright::actor::ActorModel;
/// # fn model() -> ActorModel<()> { ActorModel::new((), ()) }
/// fn main() -> std::process::ExitCode {
///     quorate_checker::main(model())
/// }
/// ```
pub fn main<M: Checkable>(model: M) -> ExitCode {
    ModelCheck::new(model).main()
}

/// Checks a Stateright model in a test, and returns the report. [`ModelCheck`] says how the model
/// is checked.
///
/// # Panics
///
/// If a property is violated or undecided. The message has the counterexample.
#[track_caller]
pub fn assert_properties<M: Checkable>(model: M) -> Report {
    ModelCheck::new(model).assert_properties()
}

/// A builder that checks a Stateright model against its own properties and those that you add.
///
/// The model's `eventually` properties are decided on all fair runs, including those that end in a
/// cycle. The verdicts cover the states that `Model::within_boundary` accepts: see
/// [`crate::Settings::decides_within_boundary`].
///
/// # Default fairness
///
/// A plain model has weak fairness of its whole next-state relation: a run stops only if no action
/// can change the state. An `ActorModel` has these assumptions instead:
///
/// | actions | fairness applies separately to each | strength |
/// | --- | --- | --- |
/// | deliveries | envelope, or link if the network is ordered | weak; strong if the network is lossy |
/// | timeouts | timer of an actor | weak |
/// | recoveries | actor | weak |
/// | random choices | actor and `choose_random` key | weak |
///
/// Drops and crashes never have to happen, but they may repeat forever. The same is true of
/// duplicates: a message that has arrived is due again only once it is sent again. A message has
/// also arrived if its receiver has ignored it: see [`assume_redelivery`](Self::assume_redelivery).
/// Actions are told apart by `==`. A model that wraps an `ActorModel` needs [`actor_state`](Self::actor_state).
///
/// ```
/// use quorate_checker::ModelCheck;
/// use quorate_checker::stateright::{Model, Property};
///
/// struct Clock;
/// impl Model for Clock {
///     type State = u8;
///     type Action = ();
///     fn init_states(&self) -> Vec<u8> { vec![0] }
///     fn actions(&self, _: &u8, actions: &mut Vec<()>) { actions.push(()) }
///     fn next_state(&self, hour: &u8, (): ()) -> Option<u8> { Some((hour + 1) % 24) }
///     fn properties(&self) -> Vec<Property<Self>> {
///         vec![Property::eventually("noon", |_, hour| *hour == 12)]
///     }
/// }
///
/// let report = ModelCheck::new(Clock)
///     .leads_to("midnight follows noon", |_, hour| *hour == 12, |_, hour| *hour == 0)
///     .assert_properties();
/// assert_eq!((report.states.unique, report.properties.len()), (24, 2));
/// ```
///
#[doc = include_str!("declarations.md")]
#[derive_where(Clone)]
#[must_use = "a check runs only when `main`, `check` or `assert_properties` is called"]
pub struct ModelCheck<M: Model> {
    check: Declaration<M>,
    choices: Choices,
    /// Replaces the deadlock check's test of whether a state can make progress.
    progresses: Option<deadlock::ProgressTest<M>>,
    is_phased: bool,
}

impl<M: Checkable> ModelCheck<M> {
    /// Prepares a check of `model` with its own properties and the default fairness.
    ///
    /// # Panics
    ///
    /// If two of those properties have the same name.
    pub fn new(model: M) -> Self {
        Self::of(Declaration::new(model))
    }

    fn of(check: Declaration<M>) -> Self {
        Self {
            check,
            choices: Choices::default(),
            progresses: None,
            is_phased: false,
        }
    }

    /// Names the model in reports. The default is the program's file name.
    pub fn name(mut self, name: &'static str) -> Self {
        self.choices.name = Some(name);
        self
    }

    /// Names the actors of an `ActorModel`, in the order of their ids. The default is
    /// `Actor::name`.
    ///
    /// Messages may use ids that belong to no actor, such as the id of an external client. To name
    /// those ids too, give more names than there are actors. A report warns of each
    /// [message to an id without a name](Report::stray_messages), unless that id sends a request.
    pub fn actor_names(mut self, names: impl IntoIterator<Item = impl Into<String>>) -> Self {
        self.choices.actor_names = names.into_iter().map(Into::into).collect();
        self
    }

    /// Adds a property of any kind.
    ///
    /// # Panics
    ///
    /// If another property has the same name, or if [`partial_synchrony`](Self::partial_synchrony)
    /// has already been called.
    #[track_caller]
    pub fn property(mut self, property: Property<M>) -> Self {
        let name = property.name;
        assert!(
            !self.is_phased,
            "add {name:?} before the call of `partial_synchrony`"
        );
        self.check.add(property);
        self
    }

    /// Adds the property that in every fair run, each `trigger` state is a `goal` state or is
    /// followed by one.
    ///
    /// # Panics
    ///
    /// If another property has the same name.
    #[track_caller]
    pub fn leads_to(
        self,
        name: &'static str,
        trigger: impl Fn(&M, &M::State) -> bool + Send + Sync + 'static,
        goal: impl Fn(&M, &M::State) -> bool + Send + Sync + 'static,
    ) -> Self {
        let condition = Condition::leads_to(
            1,
            move |model, state, _| trigger(model, state),
            move |model, state, _| goal(model, state),
        );
        self.property(Property::holds(name, condition))
    }

    /// Adds the property that [some run](Condition::stays_reachable) from each reachable state
    /// reaches `goal`.
    ///
    /// # Panics
    ///
    /// If another property has the same name. A later call of `partial_synchrony` also panics.
    #[track_caller]
    pub fn stays_reachable(
        self,
        name: &'static str,
        goal: impl Fn(&M, &M::State) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.property(Property::holds(name, Condition::stays_reachable(goal)))
    }

    /// Adds the invariant "no deadlock": each state satisfies `is_final` or has a step to another
    /// state. In an `ActorModel`, drops and crashes are no such steps, and neither is the delivery of
    /// a message that has already arrived.
    ///
    /// # Panics
    ///
    /// If another property has that name, or if [`guarded`](Self::guarded) has already been called.
    #[track_caller]
    pub fn deadlock_free(
        self,
        is_final: impl Fn(&M, &M::State) -> bool + Send + Sync + 'static,
    ) -> Self {
        assert!(
            !self.check.is_guarded(),
            "call `deadlock_free` before `guarded`"
        );
        let progress = self
            .progresses
            .unwrap_or_else(deadlock::ProgressTest::of_model);
        let is_final = Arc::new(is_final);
        let may_end = Arc::clone(&is_final);
        let condition = Condition::always(move |model, state| {
            may_end(model, state) || progress.is_possible(model, state)
        });
        let property = Property::holds(NO_DEADLOCK, condition);
        let mut check = self.property(property.bounded(move |model, state| is_final(model, state)));
        // A deadlock depends on the messages in flight, so `ignore_network` must not apply to it.
        check.check.scopes.reads_network.push(NO_DEADLOCK);
        check
    }

    /// Declares that the model violates the property `name`. The check then must find a violation.
    ///
    /// # Panics
    ///
    /// If no such property has been added, or if `partial_synchrony` has been called.
    #[track_caller]
    pub fn expected_to_fail(mut self, name: &str) -> Self {
        let mut properties = self.check.properties.iter_mut();
        match properties.find(|it| it.name == name) {
            Some(property) => property.expected = false,
            None => panic!("add {name:?} first, and call `partial_synchrony` afterwards"),
        }
        self
    }

    /// Whether a property with this name has been added.
    #[doc(hidden)]
    pub fn has_property(&self, name: &str) -> bool {
        self.check.properties.iter().any(|it| it.name == name)
    }

    /// Deselects properties on purpose. Reports list them as not checked, but an assertion passes.
    ///
    /// The name `"safety after stabilisation"` lets an assertion pass if a search by rounds omits
    /// [that demand](Self::safety_after_stabilisation). Any other name must be a property's, or the
    /// check panics.
    pub fn skip(mut self, names: impl IntoIterator<Item = &'static str>) -> Self {
        self.choices.deselected.extend(names);
        self
    }

    /// Adds a fairness assumption.
    ///
    /// The checker makes some fairness assumptions by default: see "Default fairness" under
    /// `ModelCheck`. In an `ActorModel`, `fairness` takes the place of the default for each delivery,
    /// timeout or recovery that it covers, and the other defaults stay. In any other model, this
    /// call turns the defaults off.
    ///
    /// Several of your assumptions may cover one action. They then mean what they mean in TLA+.
    pub fn fairness(mut self, fairness: Fairness<M>) -> Self {
        self.check.fairness.push(fairness);
        self.choices.has_fairness = true;
        self
    }

    /// Upgrades the checker's default fairness assumptions from weak to strong. Even an actor that
    /// keeps crashing and recovering must then eventually receive its messages and timeouts.
    pub fn with_strong_fairness(mut self) -> Self {
        self.check.default_strength = Some(Strength::Strong);
        self
    }

    /// For an `ActorModel` with an unordered network, assumes that a message in flight is lost,
    /// or arrives again and again until it has an effect, as in Stateright. **A real network does not
    /// repeat a message that its receiver has ignored or handled**, so this can hide a missing retry.
    ///
    /// Use it if a handler ignores a message in order to postpone it. With
    /// [`partial_synchrony`](Self::partial_synchrony), it applies until stabilisation, which then
    /// delivers each message in flight once.
    pub fn assume_redelivery(mut self) -> Self {
        self.check.assumed.redelivery = true;
        self
    }

    /// Removes the default fairness assumptions.
    pub fn without_default_fairness(mut self) -> Self {
        self.check.default_strength = None;
        self
    }

    /// Applies an `ActorModel`'s default fairness to a model that wraps one. `project` extracts the
    /// `ActorModelState` from the wrapper's state, for example `|(actors, _)| actors`.
    ///
    /// Without this call, a wrapper's liveness and deadlocks can be refuted, but are otherwise undecided.
    pub fn actor_state<A: Actor + 'static, H: Debug + 'static>(
        mut self,
        project: fn(&M::State) -> &ActorModelState<A, H>,
    ) -> Self
    where
        M: Model<Action = ActorModelAction<A::Msg, A::Timer, A::Random>>,
    {
        self.check.actors = Some(Actors::typed(project));
        self
    }

    /// Calls [`symmetry_fn`](Self::symmetry_fn) with Stateright's [`Representative`].
    pub fn symmetry(self) -> Self
    where
        M::State: Representative,
    {
        self.symmetry_fn(Representative::representative)
    }

    /// Enables symmetry reduction: states with the same `representative` count as one state.
    ///
    /// The reduced search runs on one thread. `--symmetry false` disables the reduction. Checking a
    /// liveness property also disables it, because symmetry can hide a cycle.
    ///
    /// The checker adds a property that tests `representative`. A state and its representative must
    /// satisfy the same state properties and have the same number of actions, and so must their
    /// successors. This test detects many invalid symmetries, but not all.
    pub fn symmetry_fn(mut self, representative: fn(&M::State) -> M::State) -> Self {
        self.check.representative = Some(Arc::new(representative));
        self
    }

    /// Limits runs to this many steps (`--depth`). A safety verdict then covers only those runs.
    /// Every other property stays undecided, unless one of those runs proves or refutes it.
    pub fn depth(mut self, steps: usize) -> Self {
        self.choices.flags.depth = Some(steps);
        self
    }

    /// Sets whether the search stops once every property has an example or a counterexample
    /// (`--stop-early`). A liveness property always needs the whole search.
    pub fn stop_early(mut self, stops: bool) -> Self {
        self.choices.flags.stop_early = Some(stops);
        self
    }

    /// Tells states apart only by `Hash`, as Stateright does (`--trust-hash`). This saves time and
    /// memory, but merges states whose hashes collide. A builder made by [`actors`] already stores
    /// states compactly, so it does not need this option.
    pub fn trust_hash(mut self) -> Self {
        self.choices.flags.trust_hash = Some(true);
        self
    }

    /// Stops the search after `time`, which may leave properties undecided. The flag `--time`
    /// overrides this limit.
    pub fn time_limit(mut self, time: Duration) -> Self {
        self.choices.time_max = Some(time);
        self
    }

    /// Replaces the default of `--memory`, which is 8 GiB.
    pub fn memory_limit(mut self, bytes: usize) -> Self {
        self.choices.memory_max = Some(bytes);
        self
    }

    /// Stops the search once it exceeds this many states. The flag `--stop-at-states` overrides
    /// this limit.
    pub fn state_limit(mut self, states: usize) -> Self {
        self.choices.states_max = Some(states);
        self
    }

    /// Uses at most this many threads.
    pub fn thread_limit(mut self, threads: usize) -> Self {
        self.choices.threads_max = Some(threads);
        self
    }

    /// Runs the command line with the arguments of this process.
    pub fn main(self) -> ExitCode {
        self.main_with_args(std::env::args_os())
    }

    /// Like [`main`](Self::main), for a program that has arguments of its own. `arguments` are the
    /// program's name and the checker's arguments. Invalid arguments and `--help` end the process.
    pub fn main_with_args(
        self,
        arguments: impl IntoIterator<Item = impl Into<OsString>>,
    ) -> ExitCode {
        let arguments = arguments.into_iter().map(Into::into).collect();
        self.erase().main(arguments)
    }

    /// Checks every property without printing anything.
    pub fn check(self) -> Report {
        self.erase().report()
    }

    /// Checks every property, and returns the report. By default, the search
    /// [stops](Self::stop_early) at the first unexpected violation, or once every property has an
    /// example or a counterexample.
    ///
    /// # Panics
    ///
    /// If a property is violated or undecided. The message has the counterexample. Also if the
    /// search cannot check a property, unless you [skip](Self::skip) it.
    #[track_caller]
    pub fn assert_properties(mut self) -> Report {
        self.choices.fails_fast = *self.choices.flags.stop_early.get_or_insert(true);
        self.erase().assert_properties()
    }

    /// Checks the invariants and the witnesses of an actor model with Stateright's own checker, as
    /// `--engine stateright` does. Quorate's search must then reach the same states. The report
    /// lists the other properties as not checked, so call
    /// [`assert_properties`](Self::assert_properties) too.
    ///
    /// The model needs a duplicating network, and [`bound`](Self::bound) instead of
    /// `within_boundary`. Its properties must come from [`always`](Self::always),
    /// [`sometimes`](Self::sometimes), [`invariant`](Self::invariant) or [`witness`](Self::witness).
    ///
    /// # Panics
    ///
    /// If a property is violated, if the two searches differ, or if the model does not meet those
    /// conditions. The message has the counterexample or the reason.
    #[track_caller]
    pub fn assert_with_stateright(mut self) -> Report {
        self.choices.fails_fast = *self.choices.flags.stop_early.get_or_insert(true);
        self.erase().assert_with_stateright(Confirmed::Safety)
    }

    /// Like [`assert_with_stateright`](Self::assert_with_stateright), but Stateright's checker also
    /// confirms the worst case of each [`Liveness`](crate::Liveness) property, as
    /// `--engine stateright --confirm-liveness` does. That can take fifteen times as long.
    ///
    /// The model also needs a lossy network, and timers with [durations](Self::with_durations).
    /// Quorate's engine alone decides the `ActorModel`'s own liveness properties.
    ///
    /// # Panics
    ///
    /// Also if the checkers find different worst cases, or if a wait has no upper limit.
    #[track_caller]
    pub fn assert_liveness_with_stateright(mut self) -> Report {
        self.choices.fails_fast = *self.choices.flags.stop_early.get_or_insert(true);
        self.erase().assert_with_stateright(Confirmed::Liveness)
    }

    fn erase(&self) -> Erased {
        let (declaration, mut with_turns) = (self.check.clone(), self.check.clone());
        with_turns.assumed.has_met_only_zeros = true;
        Erased {
            make: Arc::new(move || declaration.erase()),
            make_with_turns: Arc::new(move || with_turns.erase()),
            choices: self.choices.clone(),
        }
    }
}

/// Lets a `Family` return a `ModelCheck` as its model.
impl<M: Checkable> AnyModel for ModelCheck<M> {
    fn run(&self, request: &Request<'_>) -> Report {
        self.erase().run(request)
    }

    fn sampled(&self, settings: &Sampling) -> Result<SampleReport, UsageError> {
        self.erase().sampled(settings)
    }

    fn exhibit(&self, mutant: Option<&MutantSummary>) -> ModelView {
        self.erase().exhibit(mutant)
    }
}

impl<M: Model> Debug for ModelCheck<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ModelCheck")
            .field("properties", &self.check.properties)
            .field("fairness", &self.check.fairness)
            .finish_non_exhaustive()
    }
}
