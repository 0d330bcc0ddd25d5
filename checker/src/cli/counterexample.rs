//! Turns a counterexample into lines of text.

use super::verdict::{explanation, kind};
use crate::reports::actors::CRASHED_MEMORY;
use crate::reports::facts::listed;
use crate::reports::report::{Outcome, PropertyReport, Report, RunReport};

const OUTLINED: &str = "Repeated steps, and messages that change no state, are left out. \
                        --format json has every step.";

/// How much of a run is printed.
#[derive(Clone, Copy, Eq, PartialEq)]
pub enum Form {
    /// The steps alone, because the reason describes the state.
    Steps,
    /// The steps, and the state in which a finite run ends.
    FinalState,
    /// Each step with its effects, and the messages in flight.
    Effects,
    /// The steps that change something.
    Outline,
}

/// A counterexample, followed by the `reason` why it violates its property.
pub fn narration(run: &RunReport, reason: &[String], form: Form) -> Vec<String> {
    let mut lines = match form {
        Form::Effects => run.narrated(),
        Form::Outline => run.outline(),
        Form::Steps | Form::FinalState => run.actions(),
    };
    // The reason of an infinite run lists the states that stay.
    if form == Form::FinalState && run.cycle.is_none() {
        lines.extend(listed("Final state:", [run.final_state()]));
    }
    lines.extend_from_slice(reason);
    match form {
        Form::Effects => {}
        Form::Outline => lines.push(OUTLINED.to_owned()),
        Form::Steps | Form::FinalState => {
            lines.retain(|line| !line.trim_start().starts_with("in flight "));
        }
    }
    lines
}

/// The shortest form that explains the verdict on `property`.
pub fn usual_form(property: &PropertyReport) -> Form {
    let describes_state = (property.reason.iter()).any(|it| !it.starts_with(CRASHED_MEMORY));
    if property.expected || !describes_state {
        Form::FinalState
    } else {
        Form::Steps
    }
}

/// The counterexample of a property, and the reason for its verdict. An unexpected run has the
/// effects of its steps.
pub fn evidence(property: &PropertyReport) -> Vec<String> {
    match &property.counterexample {
        Some(run) if property.expected => narration(run, &property.reason, Form::Effects),
        Some(run) => narration(run, &property.reason, usual_form(property)),
        None => explanation(property),
    }
}

/// The property whose run a report prints first: an unexpected violation of safety, else one of
/// liveness, else an expected violation.
pub fn first_shown(report: &Report) -> Option<&PropertyReport> {
    let has_failed = report.outcome() == Outcome::NotAsExpected;
    let properties = report.properties.iter();
    let violated =
        properties.filter(|it| it.counterexample.is_some() && (it.expected || !has_failed));
    violated.min_by_key(|property| (!property.expected, kind(property) != "safety"))
}

/// The runs that are printed so far, each with the title of its property.
#[derive(Default)]
pub struct PrintedRuns<'a>(Vec<(&'a RunReport, &'a str)>);

impl<'a> PrintedRuns<'a> {
    /// The lines that replace the counterexample of `property`, if the same run is printed already.
    /// Otherwise the run counts as printed from now on.
    pub fn reference(&mut self, property: &'a PropertyReport) -> Option<Vec<String>> {
        let run = property.counterexample.as_ref()?;
        let Some((_, earlier)) = self.0.iter().find(|(printed, _)| *printed == run) else {
            self.0.push((run, property.title));
            return None;
        };
        let mut lines = vec![format!("The run is the same as for “{earlier}” above.")];
        lines.extend_from_slice(&property.reason);
        Some(lines)
    }
}
