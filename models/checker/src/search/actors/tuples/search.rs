//! Runs both searches together, and turns their results into findings.

use super::Declined;
use super::code::{Code, locals};
use super::configurations::{Configurations, Down};
use super::findings::{Finding, GROWS, Method, Within};
use super::prefix::{Outline, Prefix, Witness};
use super::replay::{Origin, Script, Stabilised};
use super::starts::Starts;
use super::timed::{Context, Timed};
use crate::properties::{End, Progress};
use crate::search::Settings;
use crate::search::monitor::Monitor;
use crate::search::synchronous::{Mask, Stop};

const DROPS_OBLIGATION: &str = "A step makes the trigger false before the goal is true. The state must \
                                show the obligation, also after a crash.";

pub struct Plan {
    /// For each property: its method, and whether its witness ends the search.
    pub properties: Vec<(Method, bool)>,
    /// The properties that a witness violates: the index, the name, and whether it should hold.
    pub refutable: Vec<(usize, &'static str, bool)>,
    pub outline: Outline,
    pub downs: Vec<Down>,
    /// The number of the model's liveness properties, and those that are *leads to*.
    pub liveness: (usize, Mask),
}

pub struct Searched {
    pub end: End,
    pub progress: Progress,
    pub tuples: usize,
    pub findings: Vec<Finding<Script>>,
}

fn has_witness(prefix: &Prefix, starts: &Starts<'_, '_>, index: usize, method: Method) -> bool {
    match (method, &starts.timed) {
        (Method::States | Method::Steps, _) => prefix.witnesses[index].is_some(),
        (_, Some(timed)) => timed.has_witness(method),
        (Method::Liveness(own), None) => starts.turns.origins[own].is_some(),
        (Method::Cascades, None) => starts.turns.cascade_origin.is_some(),
    }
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

pub fn search(
    code: &mut dyn Code,
    (plan, timed): (Plan, Option<Timed>),
    settings: &Settings<'_>,
) -> Result<Searched, Declined> {
    let (limits, mut reports) = (Monitor::start(settings), Monitor::start(settings));
    let mut prefix = Prefix::new(code, plan.outline);
    let configurations = Configurations::new(plan.downs, prefix.initial.0.to_vec());
    let mut starts = Starts::new(&limits, configurations, plan.liveness, timed);
    prefix.begin(code, &mut starts)?;
    let mut refutable = plan.refutable;
    let end = loop {
        reports.report(&mut progress(&prefix));
        let is_violated = |(at, ..): &mut (usize, _, _)| {
            has_witness(&prefix, &starts, *at, plan.properties[*at].0)
        };
        for (_, name, expected) in refutable.extract_if(.., is_violated) {
            settings.announce(name, expected);
        }
        let found = (plan.properties.iter().enumerate())
            .map(|(index, it)| (it, has_witness(&prefix, &starts, index, it.0)));
        let is_decided = found
            .clone()
            .all(|(it, found)| found || it.0 == Method::Cascades);
        if found.clone().any(|(it, found)| found && it.1)
            || settings.stops_when_decided && is_decided
        {
            break End::Found;
        }
        let batch = prefix.queue.batch(&prefix.kept);
        let is_cut_short = matches!(starts.turns.stopped, Some((Stop::Limit, ..)))
            || (starts.timed.as_ref())
                .is_some_and(|it| it.has_reached_limit() && !code.is_refused());
        match limits.limit(prefix.kept.states(), 0) {
            end if is_cut_short => break end.unwrap_or(End::Memory),
            _ if batch.is_empty() && prefix.outside.is_empty() => break End::Exhausted,
            _ if batch.is_empty() => break End::Boundary(prefix.outside.len()),
            Some(end) => break end,
            None => {}
        }
        for number in batch {
            if prefix.kept.is_maximal(number) {
                prefix.expand(code, &mut starts, number)?;
            }
        }
    };
    let mut progress = progress(&prefix);
    let mut refusal = None;
    let is_complete = matches!(end, End::Exhausted | End::Boundary(_));
    if is_complete {
        progress.frontier = 0;
        refusal = starts.failed_condition(code, &prefix);
        prefix.moves.check_spent(code, &prefix.initial.0)?;
    }
    let findings = (plan.properties.iter().enumerate()).map(|(index, (method, _))| match *method {
        Method::States | Method::Steps => of_safety(code, &mut prefix, index),
        method => {
            let finding = of_liveness(code, &mut starts, (method, is_complete), &refusal);
            finding.map(|((number, _), stable)| prefix.script(code, number, stable))
        }
    });
    let findings = findings.collect();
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

fn of_turns(
    code: &mut dyn Code,
    starts: &mut Starts<'_, '_>,
    method: Method,
) -> Finding<(Origin, Stabilised)> {
    let (turns, found) = (&starts.turns, &starts.turns.search.found);
    let (violation, wait) = match method {
        Method::Liveness(own) => {
            let finding = &found.properties[own];
            (
                turns.origins[own].zip(finding.violation.clone()),
                finding.wait,
            )
        }
        _ => (turns.cascade_origin.zip(found.cascade.clone()), None),
    };
    let finding = match (violation, turns.stopped.clone()) {
        (Some(run), _) => Finding::Witness(run),
        (_, Some((Stop::Grows, trace, origin))) => {
            Finding::Open(GROWS.to_owned(), Some((origin, trace)))
        }
        _ => Finding::Absent(wait.map(|it| Within::Timeouts(it.timeouts))),
    };
    finding.map(|(origin, trace)| (origin, starts.stabilised(code, origin.1, &trace)))
}

fn of_liveness(
    code: &mut dyn Code,
    starts: &mut Starts<'_, '_>,
    (method, is_complete): (Method, bool),
    refusal: &Option<String>,
) -> Finding<(Origin, Stabilised)> {
    let finding = match &mut starts.timed {
        Some(timed) => {
            let mut context = Context {
                configurations: &mut starts.configurations,
                code,
                monitor: starts.monitor,
            };
            timed.finding(&mut context, method, is_complete)
        }
        None => of_turns(code, starts, method),
    };
    let is_dropped =
        matches!(method, Method::Liveness(own) if starts.configurations.dropped >> own & 1 == 1);
    match (finding, refusal) {
        (Finding::Absent(_), Some(why)) => Finding::Refused(why.clone()),
        (Finding::Absent(_), None) if is_dropped => Finding::Refused(DROPS_OBLIGATION.to_owned()),
        (finding, _) => finding,
    }
}
