//! The searches behind one interface: when each applies, what it covers, and how it runs.
//!
//! The calls that lead to the walks and to Stateright's searches are `#[inline]`. The calling
//! package therefore compiles those, which is far cheaper if that package is not optimised.

use stateright::Model;

use super::{ErasedCheck, Kind, Task, selected};
use crate::properties::validate::steps;
use crate::properties::{Exploration, NO_DEADLOCK, Parts, Property, Run};
use crate::search::actors::erased::{Action, State, Synchrony};
use crate::search::actors::{
    DELIVERIES_END, Declined, Facts, NOT_REPLAYED, PhasedAction, Reduced, confirm, explore_aged,
    explore_timed, explore_tuples, walk_actors, with_times, without_search,
};
use crate::search::arrivals::check_again;
use crate::search::erased::{
    ErasedAction, ErasedModel, ErasedState, check_erased, erased_exploration, erased_run,
    revealed_run, walk_erased,
};
use crate::search::{Engine, Search, Settings, Walks};
use crate::tell;

/// The reason shown to the user when subsumption does not support this kind of model.
pub const NO_PROTOCOL: &str = "it needs a protocol in Quorate's own environment, or an `ActorModel` whose properties ignore the network";

/// The reason why `--engine stateright` refuses any model that is not made of actors.
pub const NO_ACTORS: &str = "--engine stateright needs an `ActorModel` whose properties were added \
    with `ModelCheck::always` or `ModelCheck::sometimes`. --engine stateright-bfs accepts any model.";

/// A kind of search.
#[derive(Clone, Copy)]
pub enum Strategy {
    /// Checks the safety of actors, one term or ballot at a time.
    Rounds,
    /// Skips a state of actors if another differs only by having more messages.
    Subsumption,
    /// Visits every state before stabilisation, and continues with the timers' durations.
    Timed,
    /// Visits every state.
    Full,
    /// Checks only state properties.
    Stateright,
    /// Finds examples and counterexamples, but proves nothing.
    Walks(Walks),
}

/// The runs in which a search evaluates a state or step property.
#[derive(Clone, Copy, Eq, PartialEq)]
pub enum Coverage {
    /// The model has only one phase.
    AllRuns,
    BeforeStabilisation,
    BothPhases,
    /// The model is timed from its start, and the runs have delays and the model's faults.
    TimedWithFaults,
    /// The model is timed from its start, and the runs have neither.
    TimedRuns,
    /// Likewise, but the search cannot evaluate the property in those runs.
    NoRun,
}

impl Strategy {
    /// The searches to try, in order. The last one never declines.
    pub(super) fn candidates(check: &ErasedCheck, settings: &Settings<'_>) -> Vec<Self> {
        if settings.engine != Engine::Quorate {
            return vec![Self::Stateright];
        }
        if let Some(walks) = settings.walks {
            return vec![Self::Walks(walks)];
        }
        let (properties, _) = selected(check.claimed.parts(), &check.names(settings));
        // A goal that stays reachable with more messages need not stay reachable with fewer.
        let has_liveness = properties.iter().any(|it| it.condition.is_liveness());
        let reduces = settings.search != Search::Full
            && (!check.is_timed_from_start() || check.has_ages() && !has_liveness)
            && !properties
                .iter()
                .any(|it| it.condition.is_stays_reachable());
        // Subsumption declines every guard, which is worth a note only if the user has asked for it.
        let is_worth_trying = check.guarded.is_none() || settings.explains_search;
        let all = [
            (Self::Rounds, reduces && check.outside_rounds.is_some()),
            (Self::Subsumption, reduces && is_worth_trying),
            (
                Self::Timed,
                check.phases().is_some_and(|it| it.durations.is_some()),
            ),
            (Self::Full, true),
        ];
        all.iter().filter(|it| it.1).map(|it| it.0).collect()
    }

    /// Whether this is one of Quorate's exhaustive searches. Only those support symmetry and a
    /// depth bound.
    pub fn is_own_search(self) -> bool {
        !matches!(self, Self::Stateright | Self::Walks(_))
    }

    /// Whether the search follows a run beyond stabilisation.
    pub fn stabilises(self) -> bool {
        !matches!(self, Self::Stateright)
    }

    pub fn coverage(self, check: &ErasedCheck, property: &str) -> Coverage {
        let Some(phases) = check.phases() else {
            return Coverage::AllRuns;
        };
        if phases.is_timed_with_faults() && !matches!(self, Self::Walks(_)) {
            return Coverage::TimedWithFaults;
        }
        let continues = self.stabilises() && phases.throughout.contains(&property);
        match (phases.is_timed_from_start, continues) {
            (false, false) => Coverage::BeforeStabilisation,
            (false, true) => Coverage::BothPhases,
            (true, true) => Coverage::TimedRuns,
            (true, false) => Coverage::NoRun,
        }
    }

    #[inline]
    fn search(self, task: &Task<'_>) -> Result<Reduced<ErasedModel>, Declined> {
        let Task {
            check,
            model,
            settings,
            ..
        } = task;
        let (properties, _) = selected(check.claimed.parts(), &task.names);
        let mut facts = Facts::default();
        let exploration = match self {
            Self::Subsumption if check.guarded.is_some() => {
                return Err(Declined::new("a guard reads the messages in flight"));
            }
            Self::Subsumption if !check.allows_subsumption => {
                return Err(Declined::new(NO_PROTOCOL));
            }
            Self::Rounds | Self::Subsumption => {
                return task.on_actors(&|parts| {
                    if check.has_representative || settings.depth_max != usize::MAX {
                        return Err(Declined::new(
                            "it supports neither symmetry nor a depth bound",
                        ));
                    }
                    let mut scopes = check.scopes.clone();
                    scopes.rounds.take_if(|_| matches!(self, Self::Subsumption));
                    explore_tuples(parts, &scopes, (settings, Some(&|it| task.publish(it))))
                });
            }
            Self::Timed => {
                return task.on_actors(&|parts| {
                    let is_timed =
                        |it: &&str| *it == DELIVERIES_END || parts.0.throughout.contains(it);
                    match task.names.iter().any(is_timed) {
                        true => Ok(explore_timed(parts, &check.scopes, settings)),
                        false => Err(Declined::new("no property depends on the durations")),
                    }
                });
            }
            Self::Full
                if task.phases().is_some_and(Synchrony::has_ages)
                    && !properties.iter().any(|it| {
                        it.condition.is_liveness() || it.condition.is_stays_reachable()
                    }) =>
            {
                return task.on_actors(&|parts| {
                    let exploration = explore_aged(parts, settings);
                    let facts = Facts::default();
                    Ok(Reduced { exploration, facts })
                });
            }
            Self::Full => {
                let mut found = (check.full)(task);
                task.check_arrivals(&mut found, &mut facts, |_| true);
                found
            }
            Self::Stateright if settings.engine == Engine::Stateright => return Ok(task.confirm()),
            Self::Stateright => {
                let mut found = check_erased(model, &properties, settings);
                task.check_arrivals(&mut found, &mut facts, |it| it.name == NO_DEADLOCK);
                found
            }
            Self::Walks(walks) if check.actors.is_some() => return task.walk_actors(walks),
            Self::Walks(walks) => {
                let (found, taken) = walk_erased(model, &properties, walks, settings);
                facts.walks = Some(taken);
                found
            }
        };
        Ok(Reduced { exploration, facts })
    }
}

/// Runs the first of `methods` that does not decline, and tells the user why a reduction did.
#[inline]
pub(super) fn first_applicable(
    methods: &[Strategy],
    task: &Task<'_>,
) -> (Strategy, Reduced<ErasedModel>) {
    let (scopes, mut rounds) = (&task.check.scopes, None);
    for method in methods {
        match (method, method.search(task)) {
            (_, Ok(mut result)) => {
                result.facts.rounds = result.facts.rounds.or(rounds);
                return (*method, result);
            }
            // Any other search would stop at the model's boundary, or never.
            (Strategy::Rounds, Err(Declined(why))) if scopes.demands_all_rounds() => {
                let (properties, _) = selected(task.check.claimed.parts(), &task.names);
                return (*method, without_search(properties, &why));
            }
            (Strategy::Rounds, Err(Declined(why))) => {
                tell!("note: rounds are not used, because {why}");
                rounds = Some(format!("not used, because {why}"));
            }
            (Strategy::Subsumption, Err(Declined(why))) => {
                let mut settings = task.settings.clone();
                settings.explains_search |= scopes.has_ignore_network || !scopes.typed.is_empty();
                settings.decline(&why);
            }
            (_, Err(_)) => {}
        }
        task.phases().inspect(|it| it.forget_marks());
    }
    unreachable!("the last method never declines")
}

type ActorSearch<'a> = dyn Fn(Parts<'_, Synchrony>) -> Result<Reduced<Synchrony>, Declined> + 'a;

impl Task<'_> {
    pub(super) fn phases(&self) -> Option<&Synchrony> {
        (self.check.kind == Kind::Phased).then(|| self.model.revealed())
    }

    fn on_actors(&self, search: &ActorSearch<'_>) -> Result<Reduced<ErasedModel>, Declined> {
        let actors = (self.check.actors.as_ref()).ok_or_else(|| Declined::new(NO_PROTOCOL))?;
        let (properties, fairness) = selected(actors.parts(), &self.names);
        let asynchronous = actors.model.narrowed(false, false);
        let model = self.phases().unwrap_or(&asynchronous);
        let Reduced { exploration, facts } = search((model, &properties, fairness))?;
        let exploration = self.erased(exploration);
        Ok(Reduced { exploration, facts })
    }

    /// Checks the selected properties again, without the messages that have already arrived.
    fn check_arrivals(
        &self,
        found: &mut Exploration<ErasedModel>,
        facts: &mut Facts,
        is_selected: fn(&Property<ErasedModel>) -> bool,
    ) {
        let remarks = check_again(
            self.check.claimed.parts(),
            found,
            is_selected,
            self.settings,
        );
        for (name, why) in remarks.undecided {
            facts.refuse(name, why.to_owned(), false);
        }
        facts.ignored = remarks.ignored;
    }

    /// Receives the verdicts of a search that is still running.
    fn publish(&self, interim: Reduced<Synchrony>) {
        let found = self.erased(interim.exploration);
        self.earlier.borrow_mut().keep(&found, &interim.facts);
        if let Some(early) = self.early {
            early(self.with_times(found));
        }
    }

    /// Gives the steps of each run their times, if some timers are never early or never late.
    pub(super) fn with_times(&self, found: Exploration<ErasedModel>) -> Exploration<ErasedModel> {
        let Some(model) = self.phases().filter(|it| it.has_ages()) else {
            return found;
        };
        let run = |it: &Run<ErasedModel>| erased_run(&with_times(model, &revealed_run(it)));
        found.map(&Clone::clone, &run, &|it| Some(it.clone()))
    }

    /// Runs Stateright's search with reductions. A model that they do not suit is left undecided.
    #[inline]
    fn confirm(&self) -> Reduced<ErasedModel> {
        let result = self
            .on_actors(&|parts| confirm(parts, &self.check.scopes, self.settings, &check_erased));
        result.unwrap_or_else(|Declined(why)| self.refusal(&why))
    }

    fn refusal(&self, why: &str) -> Reduced<ErasedModel> {
        let (properties, _) = selected(self.check.claimed.parts(), &self.names);
        let mut facts = Facts::default();
        let reason = match why {
            NO_PROTOCOL => NO_ACTORS.to_owned(),
            _ => format!("--engine stateright cannot check this model, because {why}."),
        };
        for property in &properties {
            facts.refuse(property.name, reason.clone(), false);
        }
        let exploration = Exploration::refused(&properties);
        Reduced { exploration, facts }
    }

    fn walk_actors(&self, walks: Walks) -> Result<Reduced<ErasedModel>, Declined> {
        let (scopes, is_phased) = (&self.check.scopes, self.phases().is_some());
        let result = self
            .on_actors(&|parts| Ok(walk_actors(parts, scopes, is_phased, walks, self.settings)))?;
        for verdict in &result.exploration.verdicts {
            let condition = &verdict.property.condition;
            if let Some(run) = &verdict.witness
                && !condition.is_liveness()
            {
                let is_shown = condition.is_shown_by(&self.model, run.last())
                    || steps(run).last().is_some_and(|(from, action, to)| {
                        condition.is_shown_by_step(&self.model, from, action, to)
                    });
                assert!(is_shown, "{NOT_REPLAYED}");
            }
        }
        Ok(result)
    }

    /// Converts a result of the actors' searches into one of the check's own model.
    fn erased(&self, found: Exploration<Synchrony>) -> Exploration<ErasedModel> {
        let Some(actors) = self
            .check
            .actors
            .as_ref()
            .filter(|_| self.phases().is_none())
        else {
            return erased_exploration(found);
        };
        // An `ActorModel` state records the last delivered message, but the `PartialSynchrony`
        // wrapper clears that field. So replay each run. Both models sort their actions alike.
        let own_action = |state: &State,
                          taken: &PhasedAction<Action>,
                          own: &ErasedState|
         -> Option<ErasedAction> {
            let (mut theirs, mut ours) = (Vec::new(), Vec::new());
            actors.model.model.actions(&state.actors, &mut theirs);
            self.model.actions(own, &mut ours);
            let at = theirs
                .into_iter()
                .position(|it| PhasedAction::Actors(it) == *taken)?;
            ours.into_iter().nth(at)
        };
        let replayed = |run: &Run<Synchrony>| {
            let mut own = Run::<ErasedModel>::of(self.model.init_states().pop()?);
            for (state, (taken, _)) in run.states().zip(&run.steps) {
                let action = own_action(state, taken, own.last())?;
                own.steps
                    .push((action.clone(), self.model.next_state(own.last(), action)?));
            }
            Some(own)
        };
        let property = |lifted: &Property<Synchrony>| {
            selected(self.check.claimed.parts(), &[lifted.name])
                .0
                .remove(0)
        };
        found.map(
            &property,
            &|it| replayed(it).expect("the run has been replayed"),
            &|tried| {
                let run = found.panic.as_ref()?.run.as_ref()?;
                own_action(run.last(), tried, replayed(run)?.last())
            },
        )
    }
}
