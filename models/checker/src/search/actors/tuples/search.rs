//! Runs both searches together, and turns their results into findings.

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::atomic::Ordering::SeqCst;

use super::Declined;
use super::code::{Code, locals};
use super::configurations::Down;
use super::findings::{Finding, Method};
use super::lane::{self, Lane};
use super::obligations::Obligations;
use super::pipeline::Pipeline;
use super::prefix::{Outline, Prefix, Witness};
use super::replay::Script;
use crate::properties::{End, Progress};
use crate::search::Settings;
use crate::search::actors::table::Id;
use crate::search::monitor::Monitor;
use crate::search::subsumption::Number;
use crate::search::synchronous::Mask;
use crate::search::synchronous::cascades::Cascades;

/// Up to so many tuples, the lanes keep pace with the search. Then they may be behind by half.
const IN_STEP_MAX: usize = 1024;

const DROPS_OBLIGATION: &str = "A step makes the trigger false before the goal is true. The state must \
                                show the obligation, also after a crash.";

#[derive(Clone)]
pub struct Plan {
    /// For each property: its method, and whether its witness ends the search.
    pub properties: Vec<(Method, bool)>,
    /// The properties that a witness violates: the index, the name, and whether it should hold.
    pub refutable: Vec<(usize, &'static str, bool)>,
    pub outline: Outline,
    pub downs: Vec<Down>,
    /// The number of the model's liveness properties, and those that are *leads to*.
    pub liveness: (usize, Mask),
    /// The properties of states and steps that also cover the runs after stabilisation.
    pub throughout: Mask,
}

pub struct Searched {
    pub end: End,
    pub progress: Progress,
    pub tuples: usize,
    pub findings: Vec<Finding<Script>>,
}

fn progress(prefix: &Prefix) -> Progress {
    Progress {
        unique: prefix.kept.states(),
        generated: prefix.generated,
        depth: prefix.depth,
        frontier: prefix.queue.waiting(),
        ..Progress::default()
    }
}

/// The last starts whose results count: for liveness, and for safety if there is one.
type Horizons = (Number, Option<Number>);

/// Returns why the search has ended.
fn run(
    code: &mut dyn Code,
    (plan, prefix, pipeline): (&Plan, &mut Prefix, &Pipeline<'_, '_>),
    (settings, limits): (&Settings<'_>, &Monitor<'_>),
) -> Result<(End, Horizons), Declined> {
    let (mut reports, mut refutable, mut awaited) =
        (Monitor::start(settings), plan.refutable.clone(), 0);
    let mut previous = None;
    prefix.begin(code)?;
    loop {
        reports.report(&mut progress(prefix));
        pipeline.add(prefix.fresh.drain(..));
        let (batch, tuples) = (prefix.queue.batch(&prefix.kept), prefix.kept.tuples());
        let more = if batch.is_empty() {
            awaited + IN_STEP_MAX
        } else {
            tuples / 2
        };
        awaited = more.max(IN_STEP_MAX).min(tuples);
        let mut catch_up = |lanes| {
            let horizon =
                pipeline.catch_up(lanes, awaited, || reports.report(&mut progress(prefix)));
            horizon.unwrap_or(0)
        };
        // Safety comes second, because a livelock can give it endless work.
        let horizon = catch_up(pipeline.live);
        let is_stalled = (plan.properties.iter().enumerate()).any(|(index, it)| {
            matches!(it, (Method::Liveness(_), true)) && pipeline.has_witness(index, horizon)
        });
        if !is_stalled {
            previous = Some(catch_up(usize::MAX));
        }
        if let Some(fault) = code.group().fault.get() {
            return Err(Declined(fault.clone()));
        }
        if is_stalled {
            return Ok((End::Found, (horizon, previous)));
        }
        let has_witness =
            |at: usize| prefix.witnesses[at].is_some() || pipeline.has_witness(at, horizon);
        for (_, name, expected) in refutable.extract_if(.., |it| has_witness(it.0)) {
            settings.announce(name, expected);
        }
        let found =
            (plan.properties.iter().enumerate()).map(|(index, it)| (it, has_witness(index)));
        let is_decided = found
            .clone()
            .all(|(it, found)| found || it.0 == Method::Cascades);
        if found.clone().any(|(it, found)| found && it.1)
            || settings.stops_when_decided && is_decided
        {
            return Ok((End::Found, (horizon, previous)));
        }
        let is_over = batch.is_empty() && awaited == tuples;
        let end = match limits.limit(prefix.kept.states(), 0) {
            end if pipeline.has_reached_limit.load(SeqCst) => end.or(Some(End::Memory)),
            _ if is_over && prefix.outside.is_empty() => Some(End::Exhausted),
            _ if is_over => Some(End::Boundary(prefix.outside.len())),
            end => end,
        };
        if let Some(end) = end {
            // Unlike the other limits, that on states comes at the same point with any number of threads.
            let is_exact = end == End::Memory && prefix.kept.states() >= settings.states_max;
            let horizon = if is_exact { horizon } else { Number::MAX };
            return Ok((end, (horizon, Some(horizon))));
        }
        let free = settings
            .options
            .threads
            .saturating_sub(pipeline.busy.load(SeqCst));
        prefix.expand(code, &batch, free.max(1))?;
    }
}

/// Why a run may stabilise in another way than from a tuple with an empty network.
fn failed_condition(code: &mut dyn Code, prefix: &Prefix, tuples: &[Id]) -> Option<String> {
    if let Some((actor, input)) = prefix.disabled.map(|id| prefix.event(id)) {
        let step = code.describe(actor, input);
        return Some(format!(
            "A bound disables {step}. Bounds may disable only timeouts and restarts."
        ));
    }
    let (reactions, inputs) = prefix.moves.reactions(code);
    let mut cascades = Cascades::new(prefix.moves.rows.len(), &reactions);
    let mut tuples = tuples.chunks(prefix.initial.0.len());
    let (actor, input) = inputs[tuples.find_map(|tuple| cascades.endless(locals(tuple)))?];
    let step = code.describe(actor, input);
    Some(format!(
        "Deliveries may never end, because {step} can cause itself."
    ))
}

pub fn search(
    code: &mut dyn Code,
    (plan, lanes): (&Plan, Vec<Lane<'_>>),
    settings: &Settings<'_>,
) -> Result<Searched, Declined> {
    let (limits, helpers) = (
        Monitor::start(settings),
        lanes.len().min(settings.options.threads.saturating_sub(1)),
    );
    let mut prefix = Prefix::new(
        code,
        plan.outline,
        Obligations::new(&plan.downs, plan.liveness.1),
    );
    let pipeline = Pipeline::new(
        &limits,
        plan.properties.iter().map(|it| it.0).collect(),
        lanes,
    );
    let ended = std::thread::scope(|scope| {
        for _ in 0..helpers {
            scope.spawn(|| pipeline.serve());
        }
        let ended = catch_unwind(AssertUnwindSafe(|| {
            run(code, (plan, &mut prefix, &pipeline), (settings, &limits))
        }));
        if !matches!(ended, Ok(Ok((End::Exhausted | End::Boundary(_), _)))) {
            limits.halt();
        }
        pipeline.is_closed.store(true, SeqCst);
        ended
    });
    let (end, horizons) = ended.unwrap_or_else(|panic| resume_unwind(panic))?;
    let (mut lanes, tuples) = pipeline.finish();
    let (mut progress, mut refusal) = (progress(&prefix), None);
    let is_complete = matches!(end, End::Exhausted | End::Boundary(_));
    if is_complete {
        progress.frontier = 0;
        refusal = (!lanes.is_empty())
            .then(|| failed_condition(code, &prefix, &tuples))
            .flatten();
        prefix.moves.check_spent(code, &prefix.initial.0)?;
    }
    let dropped = (lanes.iter()).fold(prefix.obligations.dropped, |all, it| {
        all | it.configurations.dropped
    });
    let findings = (plan.properties.iter().enumerate()).map(|(index, &(method, _))| {
        let is_safety = matches!(method, Method::States | Method::Steps);
        let is_late = prefix.witnesses[index].is_none() && plan.throughout >> index & 1 == 1;
        let horizon = match horizons {
            (horizon, _) if !is_safety => horizon,
            (_, Some(horizon)) if is_late => horizon,
            _ => return of_safety(code, &mut prefix, index),
        };
        let is_dropped =
            is_complete && matches!(method, Method::Liveness(own) if dropped >> own & 1 == 1);
        match (
            lane::finding(&mut lanes, &limits, (index, method), (is_complete, horizon)),
            &refusal,
        ) {
            (Finding::Absent(_), Some(why)) => Finding::Refused(why.clone()),
            (Finding::Absent(_), None) if is_dropped => {
                Finding::Refused(DROPS_OBLIGATION.to_owned())
            }
            (finding, _) => {
                finding.map(|((number, _), stable)| prefix.script(code, number, stable, is_safety))
            }
        }
    });
    let findings = findings.collect();
    code.update();
    if let Some(fault) = code.group().fault.get() {
        return Err(Declined(fault.clone()));
    }
    progress.elapsed = limits.elapsed();
    if let Some(report) = settings.options.progress {
        report(&progress);
    }
    Ok(Searched {
        end,
        progress,
        tuples: prefix.kept.tuples(),
        findings,
    })
}

fn of_safety(code: &mut dyn Code, prefix: &mut Prefix, index: usize) -> Finding<Script> {
    let Some(Witness(number, last)) = prefix.witnesses[index] else {
        return Finding::Absent(None);
    };
    let last = last.map(|id| prefix.event(id));
    let events = prefix.shortened(code, (number, last), &|code, tuple, target| match last {
        Some((actor, _)) => locals(tuple)[actor] == locals(target)[actor],
        None => code.judge((tuple, &[]), &[], 1 << index) == Some(1 << index),
    });
    Finding::Witness(Script {
        prefix: events,
        stable: None,
    })
}
