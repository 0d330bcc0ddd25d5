//! Liveness with durations if the search from tuples does not apply. It visits every state before
//! stabilisation, and starts `timed` from each way to stabilise, with the messages in flight.

use itertools::Itertools;
use stateright::Model;

use super::code::{Code, TypedCode};
use super::conclusions::{Conclusions, Facts};
use super::configurations::Down;
use super::findings::Method;
use super::lane::{self, Lane};
use super::replay::{self, Origin, Stabilised};
use super::timed::Start;
use super::{Declined, Reduced, Scopes, blank, guarded, lanes, plan};
use crate::properties::{Answer, End, Exploration, Parts, Progress, Property, Run, Verdict};
use crate::search::Settings;
use crate::search::actors::parts::{CheckableActor, History, Tables};
use crate::search::actors::synchrony::{DELIVERIES_END, PartialSynchrony, State};
use crate::search::actors::table::{Id, Mirror, Table};
use crate::search::model_stepper::explore_model;
use crate::search::monitor::Monitor;
use crate::search::subsumption::Number;
use crate::search::synchronous::Mask;

/// The states before stabilisation, in breadth-first order. An [`Origin`] is the number of one, with the
/// position of an action.
struct States<'a, A: CheckableActor, C, H: History> {
    model: &'a PartialSynchrony<A, C, H>,
    all: Mirror<'a, State<A, H>>,
    /// By state: the step to it.
    origins: Vec<Option<Origin>>,
}

impl<A: CheckableActor, C, H: History> States<'_, A, C, H> {
    fn add(&mut self, state: State<A, H>, origin: Option<Origin>) {
        if self.all.intern(state) as usize == self.origins.len() {
            self.origins.push(origin);
        }
    }

    /// Adds the successors of a state, and returns those that are stable.
    fn expand(&mut self, number: Id, progress: &mut Progress) -> Vec<(Origin, State<A, H>)> {
        let (state, mut actions) = (self.all.get(number).clone(), Vec::new());
        self.model.actions(&state, &mut actions);
        let mut stable = Vec::new();
        for (position, action) in actions.into_iter().enumerate() {
            progress.generated += 1;
            match self.model.next_state(&state, action) {
                Some(next) if next.is_stable() => stable.push(((number, position), next)),
                Some(next) => self.add(next, Some((number, position))),
                None => {}
            }
        }
        progress.unique = self.origins.len();
        progress.frontier = progress.unique - number as usize - 1;
        stable
    }

    /// The steps up to an origin, the last one first.
    fn way_to(&self, origin: Origin) -> Vec<Origin> {
        std::iter::successors(Some(origin), |it| self.origins[it.0 as usize]).collect()
    }

    fn run_through(&self, origin: Origin) -> Option<Run<PartialSynchrony<A, C, H>>> {
        let way = self.way_to(origin);
        let mut run = Run::of(self.all.get(way.last()?.0).clone());
        for (_, position) in way.into_iter().rev() {
            let mut actions = Vec::new();
            self.model.actions(run.last(), &mut actions);
            let action = actions.into_iter().nth(position)?;
            let next = self.model.next_state(run.last(), action.clone())?;
            run.steps.push((action, next));
        }
        Some(run)
    }
}

/// Visits a stable state for the properties that cover it.
fn visit<A: CheckableActor, C, H: History>(
    (model, code): (&PartialSynchrony<A, C, H>, &mut TypedCode<'_, A, C, H>),
    (lanes, monitor): (&mut [Lane<'_>], &Monitor<'_>),
    (origin, state): (Origin, State<A, H>),
) {
    let is_down =
        |it: &Down| (state.actors.crashed.iter().positions(|it| *it)).eq(it.actors.clone());
    let mask = |has: &dyn Fn(usize) -> bool| {
        let indexes = (0..model.liveness.len()).filter(|it| has(*it));
        indexes.map(|it| 1 << it).sum::<Mask>()
    };
    let (tuple, network) = code.ids_of(&state);
    for lane in lanes {
        let down = lane.configurations.downs.iter().position(is_down);
        let Some(down) = down.filter(|it| lane.downs.contains(it)) else {
            continue;
        };
        let plain = Mask::from(lane.checks_safety() && !state.has_client());
        lane.code.update();
        let start = Start {
            origin,
            configuration: lane.configurations.of(&mut *lane.code, down, &tuple),
            network: network.clone(),
            properties: mask(&|it| model.applies(&state, it))
                | plain.unbounded_shl(model.liveness.len() as u32),
            open: mask(&|it| model.is_waiting(&state, it)),
        };
        lane.visit(monitor, &start);
    }
}

/// Decides the properties of `parts` in the runs after stabilisation. They are all
/// [`Liveness`](crate::Liveness) properties, [`DELIVERIES_END`], or safety that covers those runs.
fn search<A: CheckableActor, C: Send + Sync, H: History>(
    parts @ (model, properties, _): Parts<'_, PartialSynchrony<A, C, H>>,
    settings: &Settings<'_>,
    monitor: &Monitor<'_>,
) -> Result<Reduced<PartialSynchrony<A, C, H>>, Declined> {
    let scopes = Scopes {
        typed: model.throughout.clone(),
        ..Scopes::default()
    };
    let (plan, tables, table) = (
        plan(parts, &scopes, settings)?,
        Tables::default(),
        Table::default(),
    );
    let mut code = TypedCode::new(model, properties, &tables)?;
    let (mut lanes, methods) = (lanes(model, &code, &plan), plan.properties);
    let mut states = States {
        model,
        all: Mirror::of(&table),
        origins: Vec::new(),
    };
    (model.init_states().into_iter()).for_each(|it| states.add(it, None));
    let (mut progress, mut reports) = (Progress::default(), Monitor::start(settings));
    let mut numbers = 0..;
    let end = loop {
        let number: Id = numbers.next().expect("the memory limit comes first");
        let is_over = lanes.iter().any(Lane::has_reached_limit);
        let found = (methods.iter().enumerate()).map(|(at, it)| {
            (
                lanes.iter().any(|lane| lane.witness(at, it.0).is_some()),
                it,
            )
        });
        let is_decided = (found.clone()).all(|(found, it)| found || it.0 == Method::Cascades);
        let limit =
            (number.is_multiple_of(64) || is_over).then(|| monitor.limit(progress.unique, 0));
        match limit.flatten() {
            end if is_over => break end.unwrap_or(End::Memory),
            _ if { found }.any(|(found, it)| found && it.1) => break End::Found,
            _ if number as usize == states.origins.len() || code.is_refused() => {
                break End::Exhausted;
            }
            _ if is_decided && settings.stops_when_decided => break End::Found,
            Some(end) => break end,
            None => reports.report(&mut progress),
        }
        for start in states.expand(number, &mut progress) {
            visit((model, &mut code), (&mut lanes, monitor), start);
        }
    };
    progress.depth = states.way_to((states.origins.len() as Id - 1, 0)).len();
    let mut conclusions = Conclusions {
        parts,
        is_exhausted: end == End::Exhausted,
        facts: Facts::default(),
    };
    let mut verdicts = Vec::new();
    for (index, (property, (method, _))) in properties.iter().zip(methods).enumerate() {
        let finding = lane::finding(
            &mut lanes,
            monitor,
            (index, method),
            (conclusions.is_exhausted, Number::MAX),
        );
        code.update();
        let run_of = |(origin, later): (Origin, Stabilised)| {
            replay::continued(model, &code, states.run_through(origin)?, &later)
        };
        verdicts.push(conclusions.verdict(property, finding.map(run_of))?);
    }
    Ok(Reduced {
        exploration: Exploration {
            progress,
            end,
            verdicts,
            ..blank()
        },
        facts: conclusions.facts,
    })
}

/// The full search of a model with durations. The general search decides all properties but those
/// of [`Liveness`](crate::Liveness), because it knows no deadline and no worst case. `None` if the
/// timers take turns, or if no property needs them.
pub fn explore_timed<A: CheckableActor, C: Send + Sync, H: History>(
    parts @ (model, properties, fairness): Parts<'_, PartialSynchrony<A, C, H>>,
    settings: &Settings<'_>,
) -> Option<Reduced<PartialSynchrony<A, C, H>>> {
    model.durations.as_ref()?;
    let is_throughout = |it: &Property<_>| model.throughout.contains(&it.name);
    (properties.iter()).find(|it| it.condition.is_liveness() || is_throughout(it))?;
    let monitor = Monitor::start(settings);
    let is_own = |it: &Property<_>| model.liveness.iter().any(|own| own.name == it.name);
    let is_lifted =
        |it: &Property<_>| it.condition.is_liveness() && !is_own(it) && it.name != DELIVERIES_END;
    let has_lifted = properties.iter().any(is_lifted);
    let (mut own, others): (Vec<_>, Vec<_>) = (properties.iter().cloned())
        .partition(|it| is_own(it) || it.name == DELIVERIES_END && !has_lifted);
    let general = Settings {
        stops_when_decided: settings.stops_when_decided && own.is_empty(),
        ..settings.clone()
    };
    let mut found = match others.is_empty() && settings.depth_max == usize::MAX {
        true => blank(),
        false => explore_model(
            (&model.stabilising(has_lifted), &others, fairness),
            None,
            &general,
        ),
    };
    let mut conclusions = Conclusions {
        parts,
        is_exhausted: false,
        facts: Facts::default(),
    };
    // Safety that holds so far still has to hold after stabilisation.
    let unfinished =
        (found.verdicts).extract_if(.., |it| is_throughout(&it.property) && it.witness.is_none());
    own.extend(unfinished.map(|it| it.property));
    if !own.is_empty() && found.exhausted() {
        let search = || search((model, &own, fairness), settings, &monitor);
        match guarded(search) {
            Ok(Reduced { exploration, facts }) => {
                found.verdicts.extend(exploration.verdicts);
                (conclusions.facts, found.end) = (facts, exploration.end);
                if others.is_empty() {
                    found.progress = exploration.progress;
                }
            }
            // The general search reports a panic with its run, but its passes ignore deadlines.
            Err(Declined(why)) => {
                found = explore_model(parts, None, settings);
                for it in
                    (found.verdicts.iter_mut()).filter(|it| is_own(&it.property) && it.holds())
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
    Some(Reduced {
        exploration: found,
        facts: conclusions.facts,
    })
}
