//! A type-erased model that describes its states, properties and runs as text for the Explorer.

use std::fmt::{self, Debug};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::Duration;

use quorate_engine::check::is_witness;
use serde::Serialize;
use stateright::Model;

use super::address::{NoSuchRun, RunNumbers};
use super::claims::kept;
use super::presentation::Presentation;
use super::shown::{Colours, Intervention, Panel, Scene, Scope, ShownAction, Shows};
use crate::properties::{Answer, Checkable, Claimed, End, Exploration, Fairness, Property, Run};
use crate::search::Settings;
use crate::search::erased::{
    ErasedAction, ErasedModel, ErasedState, erased_fairness, erased_property, revealed_run,
};
use crate::search::model_stepper::explore_model;

/// A property as the Explorer shows it.
#[derive(Clone, Debug, Serialize)]
pub struct ShownClaim {
    /// The property's name.
    pub name: &'static str,
    /// The kind of property, such as "leads to". See [`Condition::kind`](crate::Condition::kind).
    pub kind: &'static str,
    /// Whether the property is expected to hold.
    pub expected: bool,
    /// The property's title, or else its name.
    pub title: &'static str,
}

/// The result of a search.
#[derive(Clone, Debug, Serialize)]
pub struct Found {
    /// The number of states that the search visited.
    pub states: usize,
    /// The number of breadth-first levels. The initial states have depth 1.
    pub depth: usize,
    /// The duration of the search, in seconds.
    pub seconds: f64,
    /// Whether the search visited every state.
    pub exhausted: bool,
    /// Why the search stopped, if it was not exhaustive.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stopped: Option<String>,
    /// Whether the search visited every state within the model's boundary or a bound on the depth.
    #[serde(skip)]
    pub is_bounded: bool,
    /// One verdict for each of the model's properties, in the same order. `None` means undecided.
    pub verdicts: Vec<Option<FoundVerdict>>,
    /// For each property, the lines with which a report explains or qualifies its verdict. The list
    /// is empty if the model has none.
    pub reasons: Vec<Vec<String>>,
    /// What the verdicts leave out and assume.
    pub qualifications: Qualifications,
}

/// What the verdicts of a search leave out and assume.
#[derive(Clone, Debug, Default, Serialize)]
#[non_exhaustive]
pub struct Qualifications {
    /// The properties that the search has not checked.
    pub unchecked: Vec<&'static str>,
    /// The assumptions and the bounds.
    pub assumptions: Vec<String>,
}

/// What a program tells the readers of its model, whatever a search finds.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Notes {
    /// Explains the abbreviations in states and messages.
    pub notation: Vec<&'static str>,
    /// The assumptions that the checker cannot see, because the actors enforce them.
    pub assumptions: Vec<String>,
    /// The safety properties that a page folds into one line.
    pub assertions: Vec<&'static str>,
}

/// The verdict on a property.
#[derive(Clone, Debug, Serialize)]
pub struct FoundVerdict {
    /// Whether the property holds.
    pub holds: bool,
    /// Whether the property holds vacuously.
    pub vacuous: bool,
    /// The number of states that the search had visited when it reported this verdict.
    pub states: usize,
    /// The counterexample or example, in the text form of [`RunNumbers`]. If a liveness property
    /// holds and the timers have durations, this is the slowest run to the goal.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub run: Option<String>,
}

/// A type-erased model with its properties, as the Explorer uses it.
pub struct ModelView {
    pub(crate) claimed: Claimed<ErasedModel>,
    pub(crate) typed: Arc<dyn Typed>,
    pub(crate) presentation: Presentation,
    pub(crate) notes: Notes,
}

/// The operations of an `ModelView` that need the model's concrete types.
pub(crate) trait Typed: Send + Sync {
    fn panels(&self, state: &ErasedState) -> Vec<Panel>;
    fn action(&self, state: &ErasedState, action: &ErasedAction) -> ShownAction;
    fn events(&self, state: &ErasedState, action: &ErasedAction) -> Vec<String>;
    fn scene(&self, state: &ErasedState) -> Option<Scene>;
    fn intervention(&self, action: &ErasedAction) -> Option<Intervention>;
    fn is_disruptive(&self, state: &ErasedState, action: &ErasedAction) -> bool;
    fn is_overdue(&self, state: &ErasedState, property: &str) -> bool;
    fn scope(&self, state: &ErasedState, property: &str) -> Scope;
    fn exceeds_bounds(&self, state: &ErasedState, action: &ErasedAction) -> bool;
    /// `claim` is the index of a property.
    fn explain(&self, run: &Run<ErasedModel>, claim: usize) -> Vec<String>;
    fn diagram(&self, run: &Run<ErasedModel>, width: u16, colours: Colours) -> Option<String>;
    fn search(&self, watched: Watched<'_>) -> Found;
}

#[derive(Clone, Copy)]
pub(crate) struct Watched<'a> {
    pub settings: &'a Settings<'a>,
    /// Receives early verdicts while the search is still running.
    pub early: Option<&'a dyn Fn(Found)>,
    /// Receives a liveness property's name and its worst-case time to reach the goal, if known.
    pub worst_case: &'a dyn Fn(&'static str, Duration),
}

struct TypedModel<M: Model, S> {
    model: Arc<M>,
    properties: Vec<Property<M>>,
    fairness: Vec<Fairness<M>>,
    shows: S,
    search: Search<M>,
}

/// A function that checks a model's properties.
type Search<M> =
    Box<dyn Fn(&M, &[Property<M>], &[Fairness<M>], Watched<'_>) -> Found + Send + Sync>;

impl<M: Checkable, S: Shows<M>> Typed for TypedModel<M, S> {
    fn panels(&self, state: &ErasedState) -> Vec<Panel> {
        self.shows.state(&self.model, state.revealed())
    }

    fn action(&self, state: &ErasedState, action: &ErasedAction) -> ShownAction {
        let (state, action) = (state.revealed(), action.revealed());
        self.shows.action(&self.model, state, action)
    }

    fn events(&self, state: &ErasedState, action: &ErasedAction) -> Vec<String> {
        let (state, action) = (state.revealed(), action.revealed());
        self.shows.events(&self.model, state, action)
    }

    fn scene(&self, state: &ErasedState) -> Option<Scene> {
        self.shows.scene(&self.model, state.revealed())
    }

    fn intervention(&self, action: &ErasedAction) -> Option<Intervention> {
        self.shows.intervention(&self.model, action.revealed())
    }

    fn is_disruptive(&self, state: &ErasedState, action: &ErasedAction) -> bool {
        let (state, action) = (state.revealed(), action.revealed());
        self.shows.is_disruptive(&self.model, state, action)
    }

    fn is_overdue(&self, state: &ErasedState, property: &str) -> bool {
        (self.shows).is_overdue(&self.model, state.revealed(), property)
    }

    fn scope(&self, state: &ErasedState, property: &str) -> Scope {
        self.shows.scope(&self.model, state.revealed(), property)
    }

    fn exceeds_bounds(&self, state: &ErasedState, action: &ErasedAction) -> bool {
        let (state, action) = (state.revealed(), action.revealed());
        self.shows.exceeds_bounds(&self.model, state, action)
    }

    fn explain(&self, run: &Run<ErasedModel>, claim: usize) -> Vec<String> {
        let (run, property) = (revealed_run(run), &self.properties[claim]);
        self.shows.explain(&self.model, &run, property)
    }

    fn diagram(&self, run: &Run<ErasedModel>, width: u16, colours: Colours) -> Option<String> {
        let run = revealed_run(run);
        self.shows.diagram(&self.model, &run, width, colours)
    }

    fn search(&self, watched: Watched<'_>) -> Found {
        (self.search)(&self.model, &self.properties, &self.fairness, watched)
    }
}

impl Found {
    /// Converts the result of a search to the form that the Explorer shows.
    #[doc(hidden)]
    pub fn of<M>(model: &M, found: &Exploration<M>) -> Self
    where
        M: Model<State: PartialEq, Action: Clone + PartialEq>,
    {
        let states = found.progress.unique;
        let verdicts = found.verdicts.iter().map(|verdict| {
            let run = verdict.witness.as_ref();
            (verdict.answer != Answer::Undecided).then(|| FoundVerdict {
                holds: verdict.answer == Answer::Holds,
                vacuous: verdict.is_vacuous,
                states,
                run: run.map(|run| RunNumbers::of(model, run).to_string()),
            })
        });
        Self {
            states,
            depth: found.progress.depth,
            seconds: found.progress.elapsed.as_secs_f64(),
            exhausted: found.exhausted(),
            stopped: match &found.panic {
                Some(panic) => Some(format!("when the model panicked: {}", panic.message)),
                None if found.end == End::Found => Some("when the property was decided".to_owned()),
                None => found.end.stopped(),
            },
            is_bounded: matches!(found.end, End::Boundary(_)),
            verdicts: verdicts.collect(),
            reasons: Vec::new(),
            qualifications: Qualifications::default(),
        }
    }
}

impl ModelView {
    /// Wraps a model and its properties. `shows` renders its states and actions.
    pub fn new<M: Checkable>(claimed: Claimed<M>, shows: impl Shows<M>) -> Self {
        let search = |model: &M, properties: &[_], fairness: &[_], watched: Watched<'_>| {
            let parts = (model, properties, fairness);
            Found::of(model, &explore_model(parts, None, watched.settings))
        };
        let model = Arc::new(claimed.model);
        Self::of_shared(model, claimed.properties, claimed.fairness, shows, search)
    }

    /// Like [`ModelView::new`], for a model that is shared through an `Arc`. The caller supplies the
    /// search.
    pub(crate) fn of_shared<M: Checkable>(
        model: Arc<M>,
        properties: Vec<Property<M>>,
        fairness: Vec<Fairness<M>>,
        shows: impl Shows<M>,
        search: impl Fn(&M, &[Property<M>], &[Fairness<M>], Watched<'_>) -> Found
        + Send
        + Sync
        + 'static,
    ) -> Self {
        Self {
            claimed: Claimed {
                model: ErasedModel::new(Arc::clone(&model)),
                properties: properties.iter().map(erased_property).collect(),
                fairness: fairness.iter().map(erased_fairness).collect(),
            },
            typed: Arc::new(TypedModel {
                model,
                properties,
                fairness,
                shows,
                search: Box::new(search),
            }),
            presentation: Presentation::default(),
            notes: Notes::default(),
        }
    }

    /// The model that the full search explores. The comparison with TLC walks it.
    #[doc(hidden)]
    pub fn model(&self) -> &ErasedModel {
        &self.claimed.model
    }

    /// Returns a handle that lets another thread use this model.
    pub(crate) fn shared(&self) -> Arc<Self> {
        let (model, properties, fairness) = self.claimed.parts();
        Arc::new(Self {
            claimed: Claimed {
                model: model.clone(),
                properties: properties.to_vec(),
                fairness: fairness.to_vec(),
            },
            typed: Arc::clone(&self.typed),
            presentation: self.presentation.clone(),
            notes: self.notes.clone(),
        })
    }

    /// Whether the run in the Explorer URL `address` is a valid counterexample or example for the
    /// property named `property`.
    #[doc(hidden)]
    pub fn confirms(&self, property: &str, address: &str) -> bool {
        let parts @ (model, properties, _) = self.claimed.parts();
        let run = RunNumbers::of_address(address).and_then(|numbers| numbers.follow(model).ok());
        let property = properties.iter().find(|it| it.name == property);
        (property.zip(run)).is_some_and(|(it, run)| {
            self.typed.is_overdue(run.last(), it.name) || is_witness(parts, it, &run)
        })
    }

    /// The model's properties.
    pub fn claims(&self) -> Vec<ShownClaim> {
        let claims = self.claimed.properties.iter().map(|claim| ShownClaim {
            name: claim.name,
            kind: claim.condition.kind(),
            expected: claim.expected,
            title: self.presentation.title(claim.name),
        });
        claims.collect()
    }

    /// Converts a run to the numeric form used in the Explorer's URLs, such as `0/3/1`. `initial`
    /// is an index into the model's initial states, and `actions` holds the text of each action.
    ///
    /// # Errors
    ///
    /// If there is no such run.
    pub(crate) fn numbers_of(
        &self,
        initial: usize,
        actions: &[&str],
    ) -> Result<RunNumbers, NoSuchRun> {
        let run = self.replay(initial, actions)?;
        Ok(RunNumbers::of(&self.claimed.model, &run))
    }

    /// Replays a run, given the index of its initial state and the text of each action.
    pub(crate) fn replay(
        &self,
        initial: usize,
        actions: &[&str],
    ) -> Result<Run<ErasedModel>, NoSuchRun> {
        let model = &self.claimed.model;
        let start = RunNumbers {
            initial,
            ..RunNumbers::default()
        };
        let mut run = start.follow(model)?;
        for (step, wanted) in (1..).zip(actions) {
            let mut offered = self.actions(run.last());
            offered.retain(|action| self.typed.action(run.last(), action).words == *wanted);
            let taken = (offered.into_iter()).find_map(|action| self.step(run.last(), action));
            let no_action = || NoSuchRun::Action(step, (*wanted).to_owned());
            run.steps.push(taken.ok_or_else(no_action)?);
        }
        Ok(run)
    }

    /// Yields each action that changes `state`, with the resulting state. The order matters,
    /// because `RunNumbers` identifies an action by its position in this sequence.
    pub(crate) fn successors<'a>(
        &'a self,
        state: &'a ErasedState,
    ) -> impl Iterator<Item = (ErasedAction, ErasedState)> + 'a {
        (self.actions(state).into_iter()).filter_map(|action| self.step(state, action))
    }

    pub(crate) fn actions(&self, state: &ErasedState) -> Vec<ErasedAction> {
        let mut actions = Vec::new();
        self.claimed.model.actions(state, &mut actions);
        actions
    }

    fn step(
        &self,
        state: &ErasedState,
        action: ErasedAction,
    ) -> Option<(ErasedAction, ErasedState)> {
        let next = || self.claimed.model.next_state(state, action.clone());
        let next = catch_unwind(AssertUnwindSafe(next)).ok()??;
        Some((action, next))
    }

    /// A sequence diagram of a run, as SVG. `None` if the model has no diagrams.
    ///
    /// # Errors
    ///
    /// If there is no such run.
    pub fn diagram(
        &self,
        numbers: &RunNumbers,
        width: u16,
        colours: Colours,
    ) -> Result<Option<String>, NoSuchRun> {
        let mut run = numbers.follow(&self.claimed.model)?;
        if kept(&self.claimed, &self.presentation, &run)
            .iter()
            .any(|kept| !kept.kept)
        {
            // Repeating the cycle forever would violate a fairness assumption, so draw the run as a
            // finite one.
            run.cycle = None;
        }
        Ok(self.typed.diagram(&run, width, colours))
    }

    /// Searches all states. If `claim` is a property's index, stops once that property is decided.
    pub fn search(&self, claim: Option<usize>, settings: &Settings<'_>) -> Found {
        let mut settings = settings.clone();
        settings.stop_at = claim.map(|claim| self.claimed.properties[claim].name);
        self.typed.search(Watched {
            settings: &settings,
            early: None,
            worst_case: &|_, _| (),
        })
    }
}

impl Debug for ModelView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ModelView")
            .field("claims", &self.claimed.properties)
            .finish_non_exhaustive()
    }
}
