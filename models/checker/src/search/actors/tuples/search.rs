//! Runs both searches together, and turns their results into findings.

use super::Declined;
use super::code::{Code, locals};
use super::prefix::{Outline, Prefix, Witness};
use super::replay::Script;
use super::stable::Down;
use super::starts::Starts;
use crate::properties::{End, Progress};
use crate::search::Settings;
use crate::search::monitor::Monitor;
use crate::search::synchronous::{Mask, Stop};

const GROWS: &str = "After stabilisation, this run keeps reaching new states:";
const DROPS_OBLIGATION: &str = "A step makes the trigger false before the goal is true. The state must \
                                show the obligation, also after a crash.";

/// How a property is decided.
#[derive(Clone, Copy, Eq, PartialEq)]
pub enum Method {
    States,
    Steps,
    /// The index of the property among the model's liveness properties.
    Liveness(usize),
    Cascades,
}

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

/// The result for a property.
pub enum Finding {
    /// A run to an example or a counterexample.
    Witness(Script),
    /// The search has found no witness. A liveness property has the most timeouts until its goal.
    Absent(Option<u16>),
    /// A condition of the method fails. The run may show why.
    Refused(String, Option<Script>),
}

pub struct Searched {
    pub end: End,
    pub progress: Progress,
    pub tuples: usize,
    pub findings: Vec<Finding>,
}

fn has_witness(prefix: &Prefix, starts: &Starts<'_, '_>, index: usize, method: Method) -> bool {
    match method {
        Method::States | Method::Steps => prefix.witnesses[index].is_some(),
        Method::Liveness(own) => starts.origins[own].is_some(),
        Method::Cascades => starts.cascade_origin.is_some(),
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
    plan: Plan,
    settings: &Settings<'_>,
) -> Result<Searched, Declined> {
    let (limits, mut reports) = (Monitor::start(settings), Monitor::start(settings));
    let mut prefix = Prefix::new(code, plan.outline);
    let mut starts = Starts::new(
        &limits,
        &prefix.initial.0,
        plan.downs,
        plan.liveness.0,
        plan.liveness.1,
    );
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
        let is_cut_short = matches!(starts.stopped, Some((Stop::Limit, ..)));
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
    if matches!(end, End::Exhausted | End::Boundary(_)) {
        progress.frontier = 0;
        refusal = starts.failed_condition(code, &prefix);
        prefix.moves.check_spent(code, &prefix.initial.0)?;
    }
    let findings = (plan.properties.iter().enumerate()).map(|(index, (method, _))| match *method {
        Method::States | Method::Steps => of_safety(code, &mut prefix, index),
        method => of_liveness(code, &mut prefix, &mut starts, method, &refusal),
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

fn of_safety(code: &mut dyn Code, prefix: &mut Prefix, index: usize) -> Finding {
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
        ..Script::default()
    })
}

fn of_liveness(
    code: &mut dyn Code,
    prefix: &mut Prefix,
    starts: &mut Starts<'_, '_>,
    method: Method,
    refusal: &Option<String>,
) -> Finding {
    let found = &starts.search.found;
    let (violation, timeouts, is_dropped) = match method {
        Method::Liveness(own) => {
            let (finding, is_dropped) = (
                &found.properties[own],
                starts.stable.dropped >> own & 1 == 1,
            );
            (
                starts.origins[own].zip(finding.violation.clone()),
                finding.wait.map(|wait| wait.timeouts),
                is_dropped,
            )
        }
        _ => (
            starts.cascade_origin.zip(found.cascade.clone()),
            None,
            false,
        ),
    };
    match (violation, starts.stopped.clone(), refusal) {
        (Some((origin, trace)), ..) => {
            Finding::Witness(starts.script(code, prefix, origin, &trace))
        }
        (_, Some((Stop::Grows, trace, origin)), _) => Finding::Refused(
            GROWS.to_owned(),
            Some(starts.script(code, prefix, origin, &trace)),
        ),
        (.., Some(why)) => Finding::Refused(why.clone(), None),
        _ if is_dropped => Finding::Refused(DROPS_OBLIGATION.to_owned(), None),
        _ => Finding::Absent(timeouts),
    }
}
