//! Checks an existing Stateright model with its own properties.

use std::ffi::OsString;
use std::fmt::{self, Debug};
use std::process::ExitCode;
use std::sync::Arc;

use clap::Args;
use derive_where::derive_where;
use serde::Serialize;
use stateright::{Expectation, Model};

use super::program::Program;
use crate::families::check::Runner;
use crate::families::request::{Report, Request, explore_or_walk, run, search_with};
use crate::properties::{Checkable, Condition, End, Fairness, Property, Run, Strength};
use crate::reports::actors::{self, ActorView};
use crate::reports::exhibit::{Exhibit, Found};
use crate::reports::listed::MutantSummary;
use crate::reports::presentation::Presentation;
use crate::reports::report::{CheckReport, RunReport};
use crate::reports::shown::AsTree;
use crate::search::{Options, Settings};

/// Runs the checker's command line on a Stateright model: `check` (the default), `simulate`,
/// `explore` and `draw`. [`ModelCheck`] says how the model is checked.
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

/// Checks a Stateright model in a test, and returns the report. [`ModelCheck`] says how the model is
/// checked.
///
/// # Panics
///
/// If a property is violated or undecided. The message has the counterexample.
#[track_caller]
pub fn assert_properties<M: Checkable>(model: M) -> CheckReport {
    ModelCheck::new(model).assert_properties()
}

/// A Stateright model with its own properties, and with those that you add.
///
/// The model's `eventually` properties are decided on all fair runs, including those that end in a
/// cycle. The verdicts cover the states within the model's boundary: see
/// [`Settings::decides_within_boundary`].
///
/// # Default fairness
///
/// A plain model has weak fairness of its whole next-state relation: a run stops only if no action
/// can change the state. An `ActorModel` has these assumptions instead:
///
/// | actions | one class for each | strength |
/// | --- | --- | --- |
/// | deliveries | envelope, or link if the network is ordered | weak; strong if the network is lossy |
/// | timeouts | timer of an actor | weak |
/// | recoveries | actor | weak |
/// | random choices | key of an actor | weak |
///
/// Drops and crashes never have to happen, but they may repeat forever. Actions are told apart by
/// their `Debug` output. Different messages must therefore print differently, and equal messages
/// alike, except for the order within sets and maps.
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
#[derive_where(Clone)]
#[must_use = "a check runs only when `main`, `check` or `assert_properties` is called"]
pub struct ModelCheck<M: Model> {
    model: Arc<M>,
    name: Option<&'static str>,
    properties: Vec<Property<M>>,
    /// The assumptions that were added.
    fairness: Vec<Fairness<M>>,
    /// The least strength of the default assumptions; `None` if there are none.
    default_strength: Option<Strength>,
    actor_names: Vec<String>,
}

impl<M: Checkable> ModelCheck<M> {
    /// The model with its own properties and the default fairness.
    pub fn new(model: M) -> Self {
        Self {
            properties: model.properties().into_iter().map(imported).collect(),
            model: Arc::new(model),
            name: None,
            fairness: Vec::new(),
            default_strength: Some(Strength::Weak),
            actor_names: Vec::new(),
        }
    }

    /// Names the model in reports. The default is the program's file name.
    pub fn name(mut self, name: &'static str) -> Self {
        self.name = Some(name);
        self
    }

    /// Names the actors of an `ActorModel`, in the order of their ids. The default is `Actor::name`.
    pub fn actor_names(mut self, names: impl IntoIterator<Item = impl Into<String>>) -> Self {
        self.actor_names = names.into_iter().map(Into::into).collect();
        self
    }

    /// Adds a property of any kind.
    ///
    /// # Panics
    ///
    /// If another property has the same name.
    #[track_caller]
    pub fn property(mut self, property: Property<M>) -> Self {
        let is_new = self.properties.iter().all(|p| p.name != property.name);
        assert!(is_new, "two properties are named {:?}", property.name);
        self.properties.push(property);
        self
    }

    /// Adds the property that in every fair run, each `trigger` state is a `goal` state or is followed
    /// by one.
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

    /// Adds a fairness assumption. The added assumptions replace the default of a plain model. In an
    /// `ActorModel`, the defaults still apply to the actions that no added assumption covers.
    pub fn fairness(mut self, fairness: Fairness<M>) -> Self {
        self.fairness.push(fairness);
        self
    }

    /// Makes every default assumption strong. Then an actor that crashes again and again still
    /// receives its messages and timeouts.
    pub fn with_strong_fairness(mut self) -> Self {
        self.default_strength = Some(Strength::Strong);
        self
    }

    /// Removes the default assumptions.
    pub fn without_default_fairness(mut self) -> Self {
        self.default_strength = None;
        self
    }

    /// Runs the command line with the arguments of this process.
    pub fn main(self) -> ExitCode {
        self.program().main()
    }

    /// Like [`main`](Self::main), for a program that has arguments of its own. `arguments` are the
    /// program's name and the checker's arguments. Invalid arguments and `--help` end the process.
    pub fn main_with_args(
        self,
        arguments: impl IntoIterator<Item = impl Into<OsString>>,
    ) -> ExitCode {
        let arguments = arguments.into_iter().map(Into::into).collect();
        self.program().main_with_args(arguments)
    }

    /// Checks every property without printing anything.
    pub fn check(self) -> CheckReport {
        self.program().check()
    }

    /// Checks every property, and returns the report.
    ///
    /// # Panics
    ///
    /// If a property is violated or undecided. The message has the counterexample.
    #[track_caller]
    pub fn assert_properties(self) -> CheckReport {
        self.program().assert_properties()
    }

    fn program(self) -> Program<NoParameters> {
        Program {
            name: self.name,
            parameters: NoParameters {},
            presentation: Presentation::default(),
            build: Box::new(move |_| Ok(Box::new(Imported(self.clone())))),
        }
    }

    /// The assumptions that these properties need.
    fn assumptions(&self, properties: &[Property<M>]) -> Vec<Fairness<M>> {
        if !properties.iter().any(|p| p.condition.is_liveness()) {
            return Vec::new();
        }
        let mut defaults = match self.default_strength {
            Some(_) if actors::is_actor_model::<M>() => actors::fairness(&*self.model),
            // An action has only one class, so this assumption cannot overlap with others.
            Some(_) if self.fairness.is_empty() => {
                vec![Fairness::weak("the next-state relation", |_, _| Some(0))]
            }
            _ => Vec::new(),
        };
        if self.default_strength == Some(Strength::Strong) {
            defaults
                .iter_mut()
                .for_each(|f| f.strength = Strength::Strong);
        }
        self.fairness.iter().cloned().chain(defaults).collect()
    }

    fn actor_view(&self) -> Option<ActorView> {
        actors::is_actor_model::<M>().then(|| ActorView::new(&*self.model, &self.actor_names))
    }
}

impl<M: Model> Debug for ModelCheck<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ModelCheck")
            .field("properties", &self.properties)
            .field("fairness", &self.fairness)
            .finish_non_exhaustive()
    }
}

fn imported<M: Checkable>(property: stateright::Property<M>) -> Property<M> {
    let condition = match property.expectation {
        Expectation::Always => Condition::always(property.condition),
        Expectation::Sometimes => Condition::sometimes(property.condition),
        Expectation::Eventually => Condition::eventually(property.condition),
    };
    Property::holds(property.name, condition)
}

#[derive(Args, Clone, Serialize)]
struct NoParameters {}

/// A [`ModelCheck`] as the command line uses it.
struct Imported<M: Model>(ModelCheck<M>);

fn within_boundary<'a>(settings: &Settings<'a>) -> Settings<'a> {
    Settings {
        decides_within_boundary: true,
        ..settings.clone()
    }
}

impl<M: Checkable> Runner for Imported<M> {
    fn run(&self, request: &Request<'_>) -> Report {
        let selected = request.settings.properties;
        let (model, mut properties) = (&self.0.model, self.0.properties.clone());
        properties.retain(|p| selected.is_none_or(|names| names.contains(&p.name)));
        let fairness = self.0.assumptions(&properties);
        let describe = |model: &M, run: &Run<M>| match self.0.actor_view() {
            Some(view) => view.describe(run),
            None => RunReport::of(model, run),
        };
        let parts = (&**model, &properties[..], &fairness[..]);
        let (mut fatal_action, mut has_boundary) = (None, false);
        let mut whole = run(request, parts, describe, |settings| {
            let (found, walks) =
                search_with(request.engine, model, parts, &within_boundary(settings));
            fatal_action = found.panic.as_ref().and_then(|panic| panic.action.clone());
            has_boundary = matches!(found.end, End::Boundary(_));
            (found, walks)
        });
        let report = &mut whole.check;
        if let (Some(action), Some(panic)) = (&fatal_action, &mut report.panic)
            && let Some(view) = self.0.actor_view()
        {
            panic.action = Some(view.describe_action(action));
        }
        // Stateright accepts a goal that holds in every initial state.
        for property in &mut report.properties {
            property.vacuous &= property.kind != "eventually" || report.states.unique == 0;
        }
        if has_boundary {
            report.exhausted = true;
            for property in report.properties.iter_mut().filter(|p| p.holds.is_none()) {
                let reason = "No fair run within the boundary violates it, but a run can leave the \
                              boundary before it reaches the goal.";
                property.reason.push(reason.to_owned());
            }
        }
        whole
    }

    fn open(&self, _: Option<&MutantSummary>) -> Exhibit {
        let (model, properties) = (Arc::clone(&self.0.model), self.0.properties.clone());
        let fairness = self.0.assumptions(&properties);
        match self.0.actor_view() {
            Some(view) => Exhibit::of_shared(model, properties, fairness, view, found),
            None => Exhibit::of_shared(model, properties, fairness, AsTree, found),
        }
    }
}

/// The Explorer's search.
fn found<M: Checkable>(
    model: &M,
    properties: &[Property<M>],
    fairness: &[Fairness<M>],
    options: &Options<'_>,
) -> Found {
    let settings = within_boundary(&options.clone().into());
    Found::of(
        model,
        &explore_or_walk((model, properties, fairness), &settings).0,
    )
}
