//! Checks a user's model, in these stages:
//!
//! | module | job |
//! | --- | --- |
//! | `declaration` | collects the typed model and its properties, and erases them into a [`ErasedCheck`] |
//! | `methods` | chooses a search, says what it covers, and runs it |
//! | `earlier` | keeps the runs that an abandoned search has found |
//! | `verdicts` | turns the search's result into the final verdicts |
//!
//! `switch` runs a declaration's full search behind Stateright's `Checker`.

use std::cell::RefCell;
use std::sync::Arc;

use stateright::Model;

use crate::properties::validate::steps;
use crate::properties::{
    Checkable, Claimed, Exploration, Fairness, Parts, Property, Run, Strength,
};
use crate::search::Settings;
use crate::search::actors::erased::{Split, State, Synchrony, split};
use crate::search::actors::{DELIVERIES_END, PhasedAction, Scopes};
use crate::search::erased::{ErasedAction, ErasedModel, ErasedState, revealed_exploration};
use crate::search::panics::described;
use crate::search::strays::{StrayMessage, Strays};
use crate::tell;

mod checker_interface;
mod declaration;
mod fairness;
mod guarded;
mod methods;
mod saved_results;
mod stop;
mod symmetry;
mod verdicts;

pub use crate::search::arrivals::text::{is_fault, is_variant, without_last_delivery};
pub use crate::search::arrivals::{IGNORED_ADVICE, is_witness, treatment};
pub use checker_interface::{Quorate, QuorateBuilder, QuorateChecker};
pub use declaration::Declaration;
pub use fairness::{Actors, has_actor_actions};
pub use guarded::{GuardedParts, guarded_state};
pub use methods::{Coverage, NO_ACTORS, NO_PROTOCOL, Strategy};
use saved_results::Earlier;
pub use stop::Stop;
pub use verdicts::{Checked, note_strays};

/// The name under which a report lists `safety_after_stabilisation` as unchecked.
pub const LATE_SAFETY: &str = "safety after stabilisation";

/// Decides the properties of a Stateright model, within its boundary.
///
/// `eventually` must hold on every fair run, even on one that ends in a cycle. A fair run of a
/// plain model stops only if no action can change the state. A fair run of an `ActorModel` also
/// takes each delivery, timeout, recovery and random choice that stays enabled.
pub fn check<M: Checkable>(model: M, settings: &Settings<'_>) -> Exploration<M> {
    let declaration = Declaration::new(model);
    let check = declaration.erase();
    let checked = check.run(settings, None);
    note_strays(&check.stray_messages());
    revealed_exploration(checked.found, &declaration.properties)
}

#[derive(Clone, Copy, Eq, PartialEq)]
pub enum Kind {
    Plain,
    /// The model has the actions of an `ActorModel`, but states of its own.
    WrappedActors,
    /// The model has the states and the actions of an `ActorModel`.
    Actors,
    /// The model is a `PartialSynchrony`.
    Phased,
}

/// A [`Declaration`] without its types.
pub struct ErasedCheck {
    pub claimed: Claimed<ErasedModel>,
    pub kind: Kind,
    /// Whether the default fairness is that of an `ActorModel`.
    pub has_fair_actors: bool,
    /// The properties that cannot pass, because a wrapper hides the state of its actors.
    needing_actor_state: Vec<&'static str>,
    pub default_strength: Option<Strength>,
    pub has_representative: bool,
    pub scopes: Scopes,
    /// The model as the searches of actors see it.
    pub actors: Option<Claimed<Synchrony>>,
    /// Set if a guard wraps the actors.
    pub guarded: Option<GuardedParts>,
    allows_subsumption: bool,
    /// If the search goes by rounds, the demands that it leaves unchecked.
    pub outside_rounds: Option<Vec<&'static str>>,
    /// Those in the states of `claimed.model`. The erased `actors` collect their own.
    strays: Arc<Strays>,
    full: FullSearch,
}

/// The only search that may be compiled for the model's own types.
type FullSearch = Box<dyn Fn(&Task<'_>) -> Exploration<ErasedModel> + Send + Sync>;

/// Receives verdicts before the search ends.
pub type Early<'a> = Option<&'a dyn Fn(Exploration<ErasedModel>)>;

/// The input of every search.
struct Task<'a> {
    check: &'a ErasedCheck,
    /// The check's model, without the actions that the selected properties do not need.
    model: ErasedModel,
    /// The selected properties.
    names: Vec<&'static str>,
    /// Whether the full search uses the representative.
    is_symmetric: bool,
    settings: &'a Settings<'a>,
    early: Early<'a>,
    earlier: RefCell<Earlier>,
}

/// The named properties, with the fairness assumptions that they need.
pub fn selected<'a, M: Model>(
    (_, properties, fairness): Parts<'a, M>,
    names: &[&str],
) -> (Vec<Property<M>>, &'a [Fairness<M>]) {
    let mut properties = properties.to_vec();
    properties.retain(|it| names.contains(&it.name));
    let has_liveness = properties.iter().any(|it| it.condition.is_liveness());
    (properties, if has_liveness { fairness } else { &[] })
}

impl ErasedCheck {
    /// The model, if it is partially synchronous.
    pub fn phases(&self) -> Option<&Synchrony> {
        (self.kind == Kind::Phased).then(|| self.claimed.model.revealed())
    }

    fn change_phases(&mut self, change: impl FnOnce(&mut Synchrony)) {
        if let Some(mut model) = self.phases().cloned() {
            change(&mut model);
            self.claimed.model = ErasedModel::new(Arc::new(model));
        }
    }

    fn set_actors(&mut self, declared: Synchrony) {
        self.actors = Some(declared.claimed());
    }

    pub fn is_timed_from_start(&self) -> bool {
        self.phases().is_some_and(|it| it.is_timed_from_start)
    }

    /// Whether time restricts the steps before stabilisation.
    pub fn has_ages(&self) -> bool {
        self.phases().is_some_and(Synchrony::has_ages)
    }

    /// The `ActorModel` that the model is, guards or makes partially synchronous.
    pub fn actor_model(&self) -> Option<ErasedModel> {
        if let Some(guarded) = &self.guarded {
            return Some(ErasedModel::new(Arc::clone(&guarded.model.model)));
        }
        let inner = self
            .phases()
            .map(|it| ErasedModel::new(Arc::clone(&it.model)));
        inner.or_else(|| (self.kind == Kind::Actors).then(|| self.claimed.model.clone()))
    }

    /// The stray messages that the searches have met so far. A guard has none, because it takes
    /// every id that is no process for a client's.
    pub fn stray_messages(&self) -> Vec<StrayMessage> {
        let of_actors = self.actors.iter().map(|it| it.model.model.cfg.strays());
        Strays::found(of_actors.chain([&*self.strays]))
    }

    /// Whether the actors give their timers durations that the check ignores.
    pub fn ignores_durations(&self) -> bool {
        (self.phases())
            .is_some_and(|it| it.durations.is_none() && it.first_durations().divisor() > 0)
    }

    /// Whether the check has used durations by default, but has met only timers that have none.
    pub fn needs_turns(&self) -> bool {
        let durations = self.phases().and_then(|it| it.durations.as_ref());
        durations.is_some_and(|it| it.is_inferred && it.has_only_zeros())
    }

    /// Each delivery in `run` that its receiver ignores before stabilisation, with its index.
    pub fn ignored_steps<'a>(&self, run: &'a Run<ErasedModel>) -> Vec<(usize, &'a ErasedAction)> {
        let Some(phases) = self.phases() else {
            return Vec::new();
        };
        let mut ignored = Vec::new();
        for (at, (from, action, _)) in steps(run).enumerate() {
            if let PhasedAction::Actors(own) = action.revealed()
                && phases.after_ignoring(from.revealed(), own).is_some()
            {
                ignored.push((at, action));
            }
        }
        ignored
    }

    /// The kind with which the user declared `property`. Partial synchrony converts some kinds.
    pub fn declared_kind(&self, property: &str) -> Option<&'static str> {
        let own = self.phases()?.own.iter().find(|it| it.name == property)?;
        Some(own.condition.kind())
    }

    /// Says which conditions of the invariant `name` are false in `state`, and for which actors.
    pub fn blame(&self, name: &str, state: &ErasedState, actors: &[String]) -> Vec<String> {
        let phased: Option<&State> = state.as_any().downcast_ref();
        // The history stops at stabilisation unless an invariant reads it, so it would mislead.
        if phased.is_some_and(|it| !it.has_history) {
            return Vec::new();
        }
        let parts = self.split(state);
        parts.map_or_else(Vec::new, |it| self.scopes.blame(name, it, actors))
    }

    /// The user's own description of how `state` violates the property `name`.
    pub fn describe_violation(&self, name: &str, state: &ErasedState) -> Vec<String> {
        let phased: Option<&State> = state.as_any().downcast_ref();
        let is_goal =
            (self.phases()).is_some_and(|it| it.liveness.iter().any(|it| it.name == name));
        let erases = (self.guarded.as_ref()).is_some_and(|it| it.model.erases_crashed_states());
        // A goal does not see the actors that stay down, and a guard may reset a crashed actor.
        let is_hidden = |actor: usize| {
            is_goal && phased.is_some_and(|it| it.is_stable() && it.actors.crashed[actor])
                || erases && guarded_state(state).is_some_and(|it| it.actors.crashed[actor])
        };
        let Some((states, _)) = self.split(state) else {
            return Vec::new();
        };
        let all = states.into_iter().enumerate();
        let seen = Vec::from_iter(all.filter(|(actor, _)| !is_hidden(*actor)));
        let own = self.scopes.descriptions.iter().filter(|it| it.0 == name);
        own.flat_map(|(_, describe)| described("describe_violation", || describe(&seen)))
            .collect()
    }

    /// Warns of each description whose name belongs to no property.
    pub fn note_stray_descriptions(&self) {
        let known = Vec::from_iter(self.claimed.properties.iter().map(|it| it.name));
        for (name, _) in &self.scopes.descriptions {
            if !known.contains(name) && *name != DELIVERIES_END {
                verdicts::note(&format!(
                    "`describe_violation` has no effect, because no property is named {name:?}. \
                     The properties are {known:?}."
                ));
            }
        }
    }

    /// The actors' states and the history, unless the model hides them.
    pub fn split<'a>(&self, state: &'a ErasedState) -> Option<Split<'a>> {
        let phased: Option<&State> = state.as_any().downcast_ref();
        let actors = phased.map(|it| &it.actors);
        let actors = actors.or(guarded_state(state).map(|it| &it.actors));
        let erased = actors.or(state.as_any().downcast_ref()).map(split);
        erased.or_else(|| Some(self.scopes.split?(state)))
    }

    /// The properties with a quantile, which only a sample can check.
    pub fn with_quantiles(&self) -> Vec<&'static str> {
        let all = self.phases().into_iter().flat_map(|it| &it.liveness);
        all.filter(|it| !it.quantiles.is_empty())
            .map(|it| it.name)
            .collect()
    }

    pub fn forget_symmetry(&mut self) {
        self.has_representative = false;
        self.change_phases(|it| it.interchangeable.clear());
    }

    /// Prefers the search by rounds, which supports neither stabilisation nor liveness.
    pub fn go_by_rounds(&mut self) {
        if self.is_timed_from_start() || self.has_ages() {
            return;
        }
        let liveness = (self.claimed.properties).extract_if(.., |it| it.condition.is_liveness());
        let mut unchecked = Vec::from_iter(liveness.map(|it| it.name));
        let is_any = self.scopes.demands_all_rounds();
        self.change_phases(|it| {
            // Durations may depend on the rounds' numbers, and matter only after stabilisation.
            it.durations.take_if(|_| is_any);
            if !it.throughout.is_empty() {
                unchecked.push(LATE_SAFETY);
            }
            (it.stabilises, it.throughout) = (false, Vec::new());
        });
        self.outside_rounds = Some(unchecked);
    }

    /// The properties that `settings` select.
    pub fn names(&self, settings: &Settings<'_>) -> Vec<&'static str> {
        let all = self.claimed.properties.iter().map(|it| it.name);
        all.filter(|it| settings.properties.is_none_or(|names| names.contains(it)))
            .collect()
    }

    /// Decides the selected properties.
    #[inline]
    pub fn run(&self, settings: &Settings<'_>, early: Early<'_>) -> Checked {
        let mut settings = settings.clone();
        (
            settings.decides_within_boundary,
            settings.names_nondeterminism,
        ) = (true, true);
        settings.started.get_or_insert_with(std::time::Instant::now);
        let methods = Strategy::candidates(self, &settings);
        let task = self.task(methods[0], &settings, early);
        let (method, mut result) = methods::first_applicable(&methods, &task);
        task.earlier.take().restore(&mut result);
        result.exploration = task.with_times(result.exploration);
        verdicts::conclude(&task, method, result)
    }

    fn task<'a>(
        &'a self,
        method: Strategy,
        settings: &'a Settings<'a>,
        early: Early<'a>,
    ) -> Task<'a> {
        let mut names = self.names(settings);
        let (properties, _) = selected(self.claimed.parts(), &names);
        let liveness = properties.iter().find(|it| it.condition.is_liveness());
        let mut is_symmetric =
            self.has_representative && method.is_own_search() && !names.is_empty();
        if let Some(Property { name, .. }) = liveness.filter(|_| is_symmetric) {
            tell!(
                "note: searching without symmetry, which could hide a cycle that violates {name:?}. \
                 --property selects other properties."
            );
            is_symmetric = false;
        }
        let mut model = self.claimed.model.clone();
        if let Some(mut phases) = self.phases().cloned() {
            // Without a goal, the runs with instant messages add nothing to those with delays.
            if phases.is_timed_with_faults() && method.is_own_search() && liveness.is_none() {
                phases.throughout.clear();
            }
            let stabilises = (method.stabilises() || settings.confirms_liveness)
                && (liveness.is_some() || names.iter().any(|it| phases.throughout.contains(it)));
            // A walk needs the drops, which keep its network small.
            let hides_network = !is_symmetric
                && !matches!(method, Strategy::Walks(_))
                && self.scopes.hide_network(&properties, stabilises);
            model = ErasedModel::new(Arc::new(phases.narrowed(stabilises, hides_network)));
            names.extend(liveness.map(|_| DELIVERIES_END));
        }
        Task {
            check: self,
            model,
            names,
            is_symmetric,
            settings,
            early,
            earlier: RefCell::default(),
        }
    }
}
