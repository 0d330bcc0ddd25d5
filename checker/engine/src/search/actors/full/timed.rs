//! Checks liveness in models whose timers have durations, without state-space reductions.
//!
//! A run is asynchronous until the network stabilises, and synchronous afterwards. This module
//! enumerates the states in which the network can stabilise. It passes each of these states to
//! `after_stabilisation::timed`, which checks the rest of the run.

use itertools::Itertools;
use stateright::Model;

use super::explore_by_ticks;
use crate::properties::{Answer, End, Exploration, Parts, Progress, Property, Run, Verdict};
use crate::search::Settings;
use crate::search::actors::after_stabilisation::Searches;
use crate::search::actors::erased::{Scopes, State, Synchrony};
use crate::search::actors::ids::group::Group;
use crate::search::actors::ids::table::{Id, Mirror};
use crate::search::actors::ids::{Cache, IdModel};
use crate::search::actors::model::DELIVERIES_END;
use crate::search::actors::plan::{Plan, mask};
use crate::search::actors::verdicts::conclusions::{
    Conclusions, Facts, Reduced, empty_exploration,
};
use crate::search::actors::verdicts::findings::{Origin, Stabilised};
use crate::search::actors::verdicts::replay;
use crate::search::actors::{Declined, guarded};
use crate::search::monitor::Monitor;
use crate::tell;

const TIMED_RUNS: &str = "runs with instant messages";

/// The states that are reachable before the network stabilises, in breadth-first order.
struct States<'a> {
    model: &'a Synchrony,
    all: Mirror<State>,
    /// The step that first reached each state. A step is the index of its source state in `all`,
    /// and an index into that state's enabled actions.
    origins: Vec<Option<Origin>>,
}

impl States<'_> {
    fn add(&mut self, state: State, origin: Option<Origin>) {
        if self.all.intern(state) as usize == self.origins.len() {
            self.origins.push(origin);
        }
    }

    /// Generates the successors of the state with index `number`. If the network has stabilised in
    /// a successor, that successor is returned. The other successors are added to `self.all`.
    fn expand(&mut self, number: Id, progress: &mut Progress) -> Vec<(Origin, State)> {
        let (state, mut actions) = (self.all.get(number).clone(), Vec::new());
        self.model.actions(&state, &mut actions);
        let mut stable = Vec::new();
        for (position, action) in actions.into_iter().enumerate() {
            progress.generated += 1;
            match self.model.next_state(&state, action) {
                Some(next) if next.is_stable() => stable.push(((number, position), next)),
                // Only the initial state can stabilise.
                Some(_) if self.model.is_timed_from_start => {}
                Some(next) => self.add(next, Some((number, position))),
                None => {}
            }
        }
        progress.unique = self.origins.len();
        progress.frontier = progress.unique - number as usize - 1;
        stable
    }

    /// Returns the steps of the run that ends with the step `origin`, last step first.
    fn path_to(&self, origin: Origin) -> Vec<Origin> {
        std::iter::successors(Some(origin), |it| self.origins[it.0 as usize]).collect()
    }

    fn run_through(&self, origin: Origin) -> Option<Run<Synchrony>> {
        let path = self.path_to(origin);
        let mut run = Run::of(self.all.get(path.last()?.0).clone());
        for (_, position) in path.into_iter().rev() {
            let mut actions = Vec::new();
            self.model.actions(run.last(), &mut actions);
            let action = actions.into_iter().nth(position)?;
            let next = self.model.next_state(run.last(), action.clone())?;
            run.steps.push((action, next));
        }
        Some(run)
    }
}

/// Checks the part of each run that follows the stabilisation of the network.
///
/// Only these properties are supported: `Liveness` properties, the built-in
/// check for endless message exchanges ([`DELIVERIES_END`]), and safety properties that also apply
/// after stabilisation.
fn search(
    parts @ (model, properties, _): Parts<'_, Synchrony>,
    scopes: &Scopes,
    settings: &Settings<'_>,
    monitor: &Monitor<'_>,
) -> Result<Reduced<Synchrony>, Declined> {
    let model = &model.keeping_obsolete();
    let mut ids = IdModel::new(model, properties)?;
    let plan = Plan::new((model, properties, parts.2), &mut ids, scopes, settings)?;
    let group = Group::new(model.model.actors.len(), &[]);
    let mut stable = Searches::new(
        &Cache::new(ids.fork(), group, plan.properties.clone()),
        &plan,
    );
    let mut states = States {
        model,
        all: Mirror::of(&Default::default()),
        origins: Vec::new(),
    };
    (model.init_states().into_iter()).for_each(|it| states.add(it, None));
    let mut progress = Progress::default();
    let mut numbers = 0..;
    let end = loop {
        let number: Id = numbers.next().expect("the memory limit comes first");
        let (is_over, witnessed) = (stable.has_reached_limit(), stable.witnessed(&plan));
        let limit = (number.is_multiple_of(64) || is_over || monitor.is_cancelled())
            .then(|| monitor.limit(progress.unique, 0));
        match limit.flatten() {
            end if is_over => break end.unwrap_or(End::Memory),
            _ if witnessed & plan.ending != 0 => break End::Found,
            _ if number as usize == states.origins.len() || ids.is_refused() => {
                break End::Exhausted;
            }
            _ if plan.is_ended_by(witnessed, settings) => break End::Found,
            Some(end) => break end,
            // The only state before stabilisation says nothing about the progress.
            None if model.is_timed_from_start => monitor.enter(progress, TIMED_RUNS.to_owned()),
            None => monitor.enter(progress, String::new()),
        }
        for (origin, state) in states.expand(number, &mut progress) {
            let (down, own) = (
                state.actors.crashed.iter().positions(|it| *it),
                0..model.liveness.len(),
            );
            // A liveness property may declare a client that starts when faults end (`with_client`).
            // Safety must also hold in runs without such a client, so those runs get a separate
            // check.
            //
            // The mask `covering` selects the checks to run from this state. With `n` liveness
            // properties, bits `0..n` select those properties. Bit `n` selects the safety check.
            let plain = (plan.throughout != 0 && !state.has_client()).then_some(own.end);
            let covering = mask(
                own.clone()
                    .filter(|it| model.applies(&state, *it))
                    .chain(plain),
            );
            let open = mask(own.filter(|it| model.is_waiting(&state, *it)));
            stable.visit_state(
                monitor,
                (origin, &down.collect_vec()),
                ids.ids_of(&state),
                [covering, open],
            );
        }
    };
    if model.is_timed_from_start {
        progress.unique += stable.configurations();
        progress.generated += stable.configurations();
    }
    progress.depth = states.path_to((states.origins.len() as Id - 1, 0)).len();
    let mut conclusions = Conclusions {
        parts,
        facts: Facts::default(),
    };
    let mut verdicts = Vec::new();
    for (index, property) in properties.iter().enumerate() {
        let finding = stable.finding(monitor, (index, plan.methods[index]), end == End::Exhausted);
        ids.update();
        let run_of = |(origin, later): (Origin, Stabilised)| {
            replay::continued(&ids, states.run_through(origin)?, &later)
        };
        verdicts.push(conclusions.verdict(property, finding.map(run_of))?);
    }
    Ok(Reduced {
        exploration: Exploration {
            progress,
            end,
            verdicts,
            ..empty_exploration()
        },
        facts: conclusions.facts,
    })
}

/// Checks a model whose timers have durations, without state-space reductions.
///
/// This module's `search` checks the `Liveness` properties, with their deadlines
/// and worst-case times. `explore_by_ticks` checks the other properties.
pub(crate) fn explore_timed(
    parts @ (model, properties, fairness): Parts<'_, Synchrony>,
    scopes: &Scopes,
    settings: &Settings<'_>,
) -> Reduced<Synchrony> {
    let reads_network = |it: &Property<_>| model.reading_network.contains(&it.name);
    let is_throughout =
        |it: &Property<_>| model.throughout.contains(&it.name) && !reads_network(it);
    let monitor = Monitor::start(settings);
    let is_own = |it: &Property<_>| model.liveness.iter().any(|own| own.name == it.name);
    let is_lifted =
        |it: &Property<_>| it.condition.is_liveness() && !is_own(it) && it.name != DELIVERIES_END;
    let has_lifted = properties.iter().any(is_lifted);
    let (mut own, others): (Vec<_>, Vec<_>) = (properties.iter().cloned())
        .partition(|it| is_own(it) || it.name == DELIVERIES_END && !has_lifted);
    let general = Settings {
        stops_when_decided: settings.stops_when_decided && own.is_empty(),
        depth_max: if model.is_timed_from_start {
            usize::MAX
        } else {
            settings.depth_max
        },
        ..settings.clone()
    };
    let mut found = match others.is_empty() && general.depth_max == usize::MAX {
        true => empty_exploration(),
        false => {
            let stabilises = has_lifted || others.iter().any(reads_network);
            explore_by_ticks(
                (&model.stabilising(stabilises), &others, fairness),
                &general,
            )
        }
    };
    let mut conclusions = Conclusions {
        parts,
        facts: Facts::default(),
    };
    // The search below covers the phase after faults end. The safety properties in
    // `model.throughout` must hold in that phase too. Pass each of them to the search, unless it
    // already has a counterexample.
    let unfinished =
        (found.verdicts).extract_if(.., |it| is_throughout(&it.property) && it.witness.is_none());
    own.extend(unfinished.map(|it| it.property));
    if !own.is_empty() && found.exhausted() {
        let search = || search((model, &own, fairness), scopes, settings, &monitor);
        match guarded(search) {
            Ok(Reduced { exploration, facts }) => {
                found.verdicts.extend(exploration.verdicts);
                (conclusions.facts, found.end) = (facts, exploration.end);
                if others.is_empty() || model.is_timed_from_start && !model.has_ages() {
                    found.progress = exploration.progress;
                }
            }
            // The timed search gave up, for example because the model panicked. Fall back to
            // `explore_by_ticks`, which can report the run that leads to a panic. `explore_by_ticks`
            // ignores deadlines, so it cannot prove a property that has one.
            Err(Declined(why)) => {
                tell!("note: searching tick by tick, without worst-case times, because {why}");
                found = explore_by_ticks(parts, settings);
                let has_deadline = |name| {
                    model
                        .liveness
                        .iter()
                        .any(|it| it.name == name && it.deadline.is_some())
                };
                for it in (found.verdicts.iter_mut())
                    .filter(|it| has_deadline(it.property.name) && it.holds())
                {
                    (it.answer, it.is_vacuous) = (Answer::Undecided, false);
                    let why = format!("Its times are unknown, because {why}.");
                    conclusions.facts.refuse(it.property.name, why, false);
                }
            }
        }
    }
    let mut verdicts = std::mem::take(&mut found.verdicts);
    for property in properties {
        let known = verdicts
            .extract_if(.., |it| it.property.name == property.name)
            .next();
        (found.verdicts).push(known.unwrap_or_else(|| Verdict::new(property.clone(), None, false)));
    }
    found.verdicts.extend(verdicts);
    conclusions.apply_refusal(&mut found.verdicts);
    found.progress.elapsed = monitor.elapsed();
    Reduced {
        exploration: found,
        facts: conclusions.facts,
    }
}
