//! Runs Stateright's search on the reduced model, and states its result for the declared one.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Instant;

use super::model::{Observer, ReducedModel, ReducedState};
use super::runs;
use crate::properties::{Condition, End, Exploration, Panic, Property, Run, Verdict};
use crate::search::Settings;
use crate::search::actors::erased::Synchrony;
use crate::search::actors::verdicts::conclusions::empty_exploration;
use crate::search::actors::{Declined, PhasedAction};
use crate::search::erased::{ErasedModel, ErasedState};
use crate::search::panics::raise_if_own;

/// The invariant whose counterexample leads to a panic.
const NO_PANIC: &str = "no handler panics";

/// Stateright's breadth-first search. The caller supplies it, so that it is compiled only once.
pub type BreadthFirst<'a> =
    dyn Fn(&ErasedModel, &[Property<ErasedModel>], &Settings<'_>) -> Exploration<ErasedModel> + 'a;

pub struct Search<'a> {
    declared: &'a Synchrony,
    pub reduced: Arc<ReducedModel>,
    settings: &'a Settings<'a>,
}

impl<'a> Search<'a> {
    pub fn new(
        declared: &'a Synchrony,
        settings: &'a Settings<'a>,
        observer: Option<Observer>,
    ) -> Self {
        Self {
            declared,
            reduced: Arc::new(ReducedModel::new(declared.clone(), observer)),
            settings,
        }
    }

    pub fn run(
        &self,
        properties: &[Property<Synchrony>],
        breadth_first: &BreadthFirst<'_>,
    ) -> Result<Exploration<Synchrony>, Declined> {
        // Without a bug, the search goes on to the comparison even if every property has a run.
        let stops_when_decided = self.settings.stops_when_decided
            && !self.settings.confirms_liveness
            && properties.iter().any(run_shows_bug);
        let open = stops_when_decided.then(|| Arc::new(AtomicUsize::new(properties.len())));
        let mut adapted =
            Vec::from_iter(properties.iter().map(|it| self.adapted(it, open.clone())));
        adapted.push(self.no_panic());
        let model = ErasedModel::new(Arc::clone(&self.reduced));
        let theirs = breadth_first(&model, &adapted, &remaining(self.settings));
        if let Some(why) = self.reduced.refusal.get() {
            return Err(Declined::new(why));
        }

        let mut found = Exploration {
            progress: theirs.progress,
            fingerprint_bits: theirs.fingerprint_bits,
            panic: self.panic(&theirs),
            ..empty_exploration()
        };
        found.end = match theirs.end {
            _ if found.panic.is_some() => End::Panicked,
            End::Exhausted | End::Boundary(_) if self.is_stopped() => End::Found,
            // The reduced model's boundary excludes only the states that rule 5 skips.
            End::Boundary(_) => End::Exhausted,
            end => end,
        };
        for property in properties {
            let witness = match path_for(&theirs, property.name) {
                Some(path) => Some(self.replayed(property, path)?),
                None => None,
            };
            let verdict = Verdict::new(property.clone(), witness, found.exhausted());
            found.verdicts.push(verdict);
        }
        Ok(found)
    }

    fn is_stopped(&self) -> bool {
        self.reduced.is_stopped.load(Ordering::Relaxed)
    }

    /// Converts a property for the reduced model. It reports only its first example or
    /// counterexample, because Stateright would replace that by each later, longer one.
    ///
    /// `open` counts the properties that have no run yet, if the search ends once all have one.
    fn adapted(
        &self,
        property: &Property<Synchrony>,
        open: Option<Arc<AtomicUsize>>,
    ) -> Property<ErasedModel> {
        let is_example = property.condition.witness_is_example();
        let ends_search = run_shows_bug(property) && self.settings.fails_fast
            || self.settings.stop_at == Some(property.name);
        let (condition, declared) = (property.condition.clone(), self.declared.clone());
        let (reduced, has_run) = (Arc::clone(&self.reduced), AtomicBool::new(false));
        let is_first_run = move |state: &ErasedState| {
            let state = &state.revealed::<ReducedState>().state;
            let is_first =
                condition.is_shown_by(&declared, state) && !has_run.swap(true, Ordering::Relaxed);
            let is_last = |open: &AtomicUsize| open.fetch_sub(1, Ordering::Relaxed) == 1;
            if is_first && (ends_search || open.as_deref().is_some_and(is_last)) {
                reduced.is_stopped.store(true, Ordering::Relaxed);
            }
            is_first
        };
        let condition = if is_example {
            Condition::sometimes(move |_, state| is_first_run(state))
        } else {
            Condition::always(move |_, state| !is_first_run(state))
        };
        Property::holds(property.name, condition)
    }

    fn no_panic(&self) -> Property<ErasedModel> {
        let reduced = Arc::clone(&self.reduced);
        let holds = move |_: &ErasedModel, state: &ErasedState| {
            reduced.saturated(state.revealed()).panic.is_none()
        };
        Property::holds(NO_PANIC, Condition::always(holds))
    }

    /// The complete run for a path, which must end in an example or a counterexample.
    fn replayed(
        &self,
        property: &Property<Synchrony>,
        path: &Run<ErasedModel>,
    ) -> Result<Run<Synchrony>, Declined> {
        match runs::complete(self.declared, &self.reduced, path, None) {
            Some(run) if property.condition.is_shown_by(self.declared, run.last()) => Ok(run),
            _ => Err(Declined(format!(
                "the run for '{}' cannot be replayed",
                property.name
            ))),
        }
    }

    /// A handler's panic has a run. A property's panic has none, because it ends Stateright's thread.
    fn panic(&self, theirs: &Exploration<ErasedModel>) -> Option<Panic<Synchrony>> {
        let Some(path) = path_for(theirs, NO_PANIC) else {
            return Some(Panic {
                message: theirs.panic.as_ref()?.message.clone(),
                run: None,
                action: None,
            });
        };
        let saturated = self.reduced.saturated(path.last().revealed());
        let (action, message) = saturated.panic.clone()?;
        raise_if_own(&message);
        let run = runs::complete(self.declared, &self.reduced, path, Some(&action));
        Some(Panic {
            message,
            action: run.as_ref().map(|_| PhasedAction::Actors(action)),
            run,
        })
    }
}

fn run_shows_bug(property: &Property<Synchrony>) -> bool {
    property.expected != property.condition.witness_is_example()
}

/// The settings for a further search, whose time limit is what the earlier searches have left.
pub fn remaining<'a>(settings: &Settings<'a>) -> Settings<'a> {
    let mut settings = settings.clone();
    let spent = settings.started.unwrap_or_else(Instant::now).elapsed();
    settings.time_max = settings.time_max.map(|it| it.saturating_sub(spent));
    settings
}

pub fn path_for<'a>(
    found: &'a Exploration<ErasedModel>,
    name: &str,
) -> Option<&'a Run<ErasedModel>> {
    found.verdict(name)?.witness.as_ref()
}
