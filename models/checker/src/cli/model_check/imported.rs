//! Searches a user's model, and explains its verdicts.

use std::sync::Arc;

use derive_where::derive_where;
use itertools::Itertools;
use stateright::{Expectation, Model};

use super::choices::{Choices, Flags};
use crate::cli::layout::counted;
use crate::families::check::Runner;
use crate::families::request::{NO_PROTOCOL, Report, Request, run, search_with};
use crate::properties::{
    Answer, Checkable, Condition, End, Exploration, Fairness, Parts, Property, Run, SYMMETRIC,
    Strength,
};
use crate::reports::actors::{self, ActorView, Actors};
use crate::reports::exhibit::{Exhibit, Found};
use crate::reports::listed::MutantSummary;
use crate::reports::report::{AT_DEPTH, CheckReport, Engine, RunReport, WHEN_DECIDED};
use crate::reports::shown::AsTree;
use crate::search::model_stepper::{Representative, explore_model};
use crate::search::{Options, Settings};

const LEAVES_BOUNDARY: &str = "No fair run within the boundary violates it, but a run can leave \
                               the boundary before it reaches the goal.";
const NEEDS_MEMORY: &str = "This search keeps whole states, to compare them with `==`. \
                            `quorate_checker::actors` needs far less memory. So does --trust-hash, \
                            but it may merge different states.";
const NEEDS_DEPTH: &str = "No run within the depth bound decides it: raise or remove the bound.";

/// A [`ModelCheck`](super::ModelCheck) as the command line uses it.
#[derive_where(Clone)]
pub struct Imported<M: Model> {
    model: Arc<M>,
    pub properties: Vec<Property<M>>,
    /// The assumptions that were added.
    pub fairness: Vec<Fairness<M>>,
    /// The least strength of the default assumptions; `None` if there are none.
    pub default_strength: Option<Strength>,
    pub actors: Option<Actors<M>>,
    pub actor_names: Vec<String>,
    pub representative: Option<Representative<M::State>>,
    pub choices: Choices,
    /// A search that knows the model's types. It has no symmetry.
    pub explore: Option<Explore<M>>,
}

type Explore<M> = fn(Parts<'_, M>, &Settings<'_>) -> Exploration<M>;

fn imported<M: Checkable>(property: stateright::Property<M>) -> Property<M> {
    let condition = match property.expectation {
        Expectation::Always => Condition::always(property.condition),
        Expectation::Sometimes => Condition::sometimes(property.condition),
        Expectation::Eventually => Condition::eventually(property.condition),
    };
    Property::holds(property.name, condition)
}

/// A step property, so that it also sees the states that symmetry skips.
fn is_symmetric<M: Checkable>(
    properties: Vec<Property<M>>,
    representative: Representative<M::State>,
) -> Property<M> {
    let agrees = move |model: &M, from: &M::State, _: &M::Action, to: &M::State| {
        let facts = |state: &M::State| {
            let mut actions = Vec::new();
            model.actions(state, &mut actions);
            let shown = (properties.iter()).positions(|it| it.condition.is_shown_by(model, state));
            (actions.len(), shown.collect_vec())
        };
        // No step need lead to an initial state.
        [from, to].into_iter().all(|state| {
            let other = representative(state);
            other == *state || facts(&other) == facts(state)
        })
    };
    Property::holds(SYMMETRIC, Condition::every_step(agrees))
}

impl<M: Checkable> Imported<M> {
    pub fn new(model: M) -> Self {
        Self {
            properties: model.properties().into_iter().map(imported).collect(),
            model: Arc::new(model),
            fairness: Vec::new(),
            default_strength: Some(Strength::Weak),
            actors: actors::is_actor_model::<M>().then(Actors::untyped),
            actor_names: Vec::new(),
            representative: None,
            choices: Choices::default(),
            explore: None,
        }
    }

    pub fn with_flags(&self, flags: &Flags) -> Result<Self, String> {
        if flags.symmetry == Some(true) && self.representative.is_none() {
            return Err(
                "--symmetry needs a representative: call `ModelCheck::symmetry` or \
                        `symmetry_fn` in the program"
                    .to_owned(),
            );
        }
        let mut check = self.clone();
        check.choices.flags = flags.or(self.choices.flags);
        check.representative = self
            .representative
            .filter(|_| flags.symmetry != Some(false));
        Ok(check)
    }

    /// The representative, if the search for these properties can use it.
    fn symmetry(&self, properties: &[Property<M>]) -> Option<Representative<M::State>> {
        let representative = self.representative.filter(|_| !properties.is_empty())?;
        let Some(liveness) = properties.iter().find(|it| it.condition.is_liveness()) else {
            return Some(representative);
        };
        eprintln!(
            "note: searching without symmetry, which could hide a cycle that violates {:?}. \
             --property selects other properties.",
            liveness.name
        );
        None
    }

    /// Quorate's search. Also returns why it stopped, if it did so on request.
    fn search(
        &self,
        parts: Parts<'_, M>,
        representative: Option<Representative<M::State>>,
        settings: &Settings<'_>,
    ) -> (Exploration<M>, Option<String>) {
        settings.decline(NO_PROTOCOL);
        let mut found = match (self.explore, representative) {
            (Some(explore), None) => explore(parts, settings),
            _ => explore_model(parts, representative, settings),
        };
        let mut open = found.verdicts.iter().filter(|it| it.witness.is_none());
        let stopped = match found.end {
            End::Found if open.all(|it| it.property.name == SYMMETRIC) => {
                found.verdicts.retain(|it| it.witness.is_some());
                Some(WHEN_DECIDED.to_owned())
            }
            End::Boundary(_) if found.progress.frontier > 0 => {
                for verdict in found.verdicts.iter_mut().filter(|it| it.witness.is_none()) {
                    let condition = &verdict.property.condition;
                    if condition.is_liveness()
                        || condition.witness_is_example()
                        || !verdict.as_expected()
                    {
                        (verdict.answer, verdict.is_vacuous) = (Answer::Undecided, false);
                    }
                }
                Some(format!("{AT_DEPTH}{}", counted(settings.depth_max, "step")))
            }
            _ => None,
        };
        (found, stopped)
    }

    /// The fairness under which a run violates a property, and how to add more.
    fn fairness_note(&self, report: &CheckReport) -> [String; 2] {
        let assumed = report.fairness.iter().map(|it| match it.strength {
            Strength::Weak => format!("{} (weak)", it.name),
            Strength::Strong => format!("{} (strong)", it.name),
        });
        let assumed = match report.fairness.is_empty() {
            true => "none".to_owned(),
            false => { assumed }.join("; "),
        };
        let remedy = match (&self.actors, actors::has_actor_actions::<M>()) {
            (Some(_), _) => "`ModelCheck::with_strong_fairness` or `ModelCheck::fairness`",
            (None, true) => "`ModelCheck::actor_state`, which makes the wrapped actors fair",
            (None, false) => "`ModelCheck::fairness`",
        };
        [
            format!("Fairness assumed: {assumed}."),
            format!("If the real system cannot run like this, assume more with {remedy}."),
        ]
    }

    /// `why_undecided` applies to every property without a verdict.
    fn explain(&self, report: &mut CheckReport, why_undecided: Option<&str>) {
        let fairness = self.fairness_note(report);
        report.unchecked.retain(|name| *name != SYMMETRIC);
        for property in &mut report.properties {
            // Stateright accepts a goal that holds in every initial state.
            property.vacuous &= property.kind != "eventually" || report.states.unique == 0;
            if property.name == SYMMETRIC {
                (property.kind, property.vacuous) = ("reduction", false);
            }
            if property.holds.is_none() {
                property.reason.extend(why_undecided.map(str::to_owned));
            }
            let run = property.counterexample.as_ref();
            if property.expected && run.is_some_and(|run| run.cycle.is_some()) {
                property.reason.extend(fairness.clone());
            }
        }
    }

    /// The assumptions that these properties need.
    fn assumptions(&self, properties: &[Property<M>]) -> Vec<Fairness<M>> {
        if !properties.iter().any(|p| p.condition.is_liveness()) {
            return Vec::new();
        }
        let mut defaults = match (self.default_strength, &self.actors) {
            (Some(_), Some(actors)) => actors.fairness(&self.model),
            // An action has only one class, so this assumption cannot overlap with others.
            (Some(_), None) if self.fairness.is_empty() => {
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

impl<M: Checkable> Runner for Imported<M> {
    fn run(&self, request: &Request<'_>) -> Report {
        let settings = &self.choices.applied_to(&request.settings);
        let mut properties = self.properties.clone();
        properties.retain(|p| (settings.properties).is_none_or(|names| names.contains(&p.name)));
        let is_own_search = request.engine == Engine::Quorate && settings.options.walks.is_none();
        if !is_own_search && (self.representative.is_some() || self.choices.flags.depth.is_some()) {
            eprintln!("note: only `check` with the default engine uses symmetry and a depth bound");
        }
        let representative = is_own_search.then(|| self.symmetry(&properties)).flatten();
        properties.extend(representative.map(|it| is_symmetric(properties.clone(), it)));
        let fairness = self.assumptions(&properties);
        let describe = |model: &M, run: &Run<M>| match self.actor_view() {
            Some(view) => view.describe(run),
            None => RunReport::of(model, run),
        };
        let parts = (&*self.model, &properties[..], &fairness[..]);
        let (mut fatal_action, mut has_boundary, mut stopped) = (None, false, None);
        let mut whole = run(request, parts, describe, |_| {
            let (found, walks);
            match is_own_search {
                true => {
                    ((found, stopped), walks) = (self.search(parts, representative, settings), None)
                }
                false => (found, walks) = search_with(request.engine, &self.model, parts, settings),
            }
            fatal_action = found.panic.as_ref().and_then(|panic| panic.action.clone());
            has_boundary = matches!(found.end, End::Boundary(_));
            (found, walks)
        });
        let report = &mut whole.check;
        if let (Some(action), Some(panic)) = (&fatal_action, &mut report.panic)
            && let Some(view) = self.actor_view()
        {
            panic.action = Some(view.describe_action(action));
        }
        report.note_states_max(settings.states_max);
        if stopped.is_some() {
            report.stopped = stopped;
            self.explain(report, Some(NEEDS_DEPTH));
        } else {
            report.exhausted |= has_boundary;
            let keeps_states = is_own_search
                && self.actors.is_some()
                && self.explore.is_none()
                && self.choices.flags.trust_hash != Some(true);
            let needs_memory = keeps_states && report.stopped == End::Memory.stopped();
            let why = has_boundary.then_some(LEAVES_BOUNDARY);
            self.explain(report, why.or(needs_memory.then_some(NEEDS_MEMORY)));
        }
        whole
    }

    fn open(&self, _: Option<&MutantSummary>) -> Exhibit {
        let (model, properties) = (Arc::clone(&self.model), self.properties.clone());
        let (fairness, mut check) = (self.assumptions(&properties), self.clone());
        // The Explorer has its own way to stop at a property.
        check.choices.flags.stop_early = None;
        let search = move |model: &M, properties: &[_], fairness: &[_], options: &Options<'_>| {
            let settings = check.choices.applied_to(&options.clone().into());
            let (searched, stopped) = check.search((model, properties, fairness), None, &settings);
            let mut found = Found::of(model, &searched);
            found.stopped = stopped.or(found.stopped);
            found
        };
        match self.actor_view() {
            Some(view) => Exhibit::of_shared(model, properties, fairness, view, search),
            None => Exhibit::of_shared(model, properties, fairness, AsTree, search),
        }
    }
}
