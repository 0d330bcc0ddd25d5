//! Finds the tuples in which the system can stabilise, with Stateright's search.

use std::sync::{Arc, OnceLock};

use stateright::actor::{ActorModelAction, Id};

use super::model::is_waiting;
use super::ranges::remembering_ranges;
use crate::properties::{Condition, End, Progress, Property, Run};
use crate::search::Settings;
use crate::search::actors::Declined;
use crate::search::actors::confirmation::model::Observer;
use crate::search::actors::confirmation::numbering::Numbered;
use crate::search::actors::confirmation::search::{BreadthFirst, Search};
use crate::search::actors::confirmation::tuple::Tuple;
use crate::search::actors::erased::{Action, ActorsState, State, Synchrony};
use crate::search::erased::ErasedState;

const REACHES_TUPLE: &str = "the tuple is reached";

/// The result of the search before stabilisation.
pub struct Starts {
    /// The model of the search. Its actors remember the ranges of their timers.
    model: Synchrony,
    pub tuples: Vec<Numbered<Tuple>>,
    pub end: End,
    pub progress: Progress,
    /// Why a run may stabilise in a way that no tuple stands for, if the search has found a reason.
    pub gap: Option<String>,
}

fn all_actors(state: &ActorsState) -> Vec<(Id, &ErasedState)> {
    let states = state.actor_states.iter().map(|it| &**it);
    (0..).map(Id::from).zip(states).collect()
}

/// Why this step prevents a proof from the tuples alone, if it does.
fn gap_of_step(
    model: &Synchrony,
    names: &[&str],
    (before, action, after): (&ActorsState, &Action, &ActorsState),
) -> Option<String> {
    let mut states = after.actor_states.iter();
    if !states.all(|own| model.is_within_bound(own)) {
        let what = match action {
            ActorModelAction::Deliver { .. } => "a delivery",
            ActorModelAction::SelectRandom { .. } => "a random choice",
            _ => return None,
        };
        return Some(format!(
            "a bound disables {what}, which may occur at stabilisation"
        ));
    }
    for liveness in &model.liveness {
        if liveness.trigger.is_none() || !names.contains(&liveness.name) {
            continue;
        }
        let (before, after) = (all_actors(before), all_actors(after));
        let was_waiting = is_waiting(liveness, false, &before);
        if is_waiting(liveness, was_waiting, &after) != is_waiting(liveness, false, &after) {
            return Some(format!(
                "the trigger of '{}' can become false before its goal is true",
                liveness.name
            ));
        }
    }
    None
}

impl Starts {
    /// `names` are the liveness properties that will be checked.
    pub fn find(
        declared: &Synchrony,
        names: Vec<&'static str>,
        settings: &Settings<'_>,
        breadth_first: &BreadthFirst<'_>,
    ) -> Result<Self, Declined> {
        let model = remembering_ranges(&declared.stabilising(false));
        let gap = Arc::new(OnceLock::new());
        let (observed, noted) = (model.clone(), Arc::clone(&gap));
        let observer: Observer = Box::new(move |before, action, after| {
            if let Some(why) = gap_of_step(&observed, &names, (before, action, after)) {
                noted.get_or_init(|| why);
            }
        });
        let search = Search::new(&model, settings, Some(observer));
        let found = search.run(&[], breadth_first)?;
        Ok(Self {
            tuples: search.reduced.take_tuples(),
            end: found.end,
            progress: found.progress,
            gap: gap.get().cloned(),
            model,
        })
    }

    /// Searches again, for a run from the initial state to `tuple`.
    pub fn run_to(
        &self,
        tuple: &Numbered<Tuple>,
        settings: &Settings<'_>,
        breadth_first: &BreadthFirst<'_>,
    ) -> Option<Run<Synchrony>> {
        let wanted = tuple.clone();
        let is_reached = move |_: &Synchrony, state: &State| Tuple::of(&state.actors) == *wanted;
        let property = Property::holds(REACHES_TUPLE, Condition::sometimes(is_reached));
        let mut settings = settings.clone();
        settings.stop_at = Some(REACHES_TUPLE);
        let search = Search::new(&self.model, &settings, None);
        let mut found = search.run(&[property], breadth_first).ok()?;
        found.verdicts.pop()?.witness
    }
}
