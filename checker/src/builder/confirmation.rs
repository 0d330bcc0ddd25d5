//! Says whether Stateright's checker and Quorate's agree.

use std::time::Duration;

use crate::cli::layout::counted;
use crate::reports::report::{Report, SAME_STATES, SAME_WORST_CASES};
use crate::reports::times::milliseconds;
use crate::search::actors::{Agreement, Comparison, Facts, Opinion};

const DISAGREEMENT: &str = "Either a checker has a bug, or the model is not deterministic.";
const EXCHANGES: &str = "Only Quorate checks that every exchange of messages ends.";

/// Adds a verdict for each comparison that the search has made.
pub fn add_to(report: &mut Report, facts: &Facts) {
    report.reductions.clone_from(&facts.reductions);
    if let Some(comparison) = &facts.comparison {
        let symmetry = facts.symmetry.as_ref();
        report.symmetry = symmetry.map(|it| format!("only in Quorate's search; {it}"));
        add_states(report, comparison);
    }
    let is_tested = |it: &Opinion| !matches!(it.agreement, Agreement::NotConfirmed(_));
    if facts.opinions.iter().any(is_tested) {
        add_worst_cases(report, &facts.opinions);
    }
    // A property that holds is undecided without a confirmation, and its verdict says why.
    for opinion in &facts.opinions {
        let mut verdicts = report.properties.iter_mut();
        if let Agreement::NotConfirmed(why) = &opinion.agreement
            && let Some(verdict) = verdicts.find(|it| it.name == opinion.property)
            && verdict.holds == Some(false)
        {
            let line = format!("Stateright does not confirm this violation, because {why}.");
            verdict.reason.push(line);
        }
    }
}

fn add_verdict(report: &mut Report, name: &'static str, mut reason: Vec<String>, agrees: bool) {
    if !agrees {
        reason.push(DISAGREEMENT.to_owned());
    }
    report.note_reduction(name, reason);
    if let Some(verdict) = report.properties.last_mut() {
        verdict.holds = Some(agrees);
    }
}

fn add_states(report: &mut Report, comparison: &Comparison) {
    let mut reason = comparison.differences.clone();
    let agrees = reason.is_empty();
    if agrees {
        let states = counted(comparison.tuples, "state");
        reason.push(format!("{states}, apart from their messages in flight"));
    }
    add_verdict(report, SAME_STATES, reason, agrees);
}

fn add_worst_cases(report: &mut Report, opinions: &[Opinion]) {
    let mut reason = Vec::from_iter(opinions.iter().map(sentence));
    reason.push(EXCHANGES.to_owned());
    let agrees = !opinions.iter().any(|it| it.agreement.is_difference());
    add_verdict(report, SAME_WORST_CASES, reason, agrees);
}

fn worst_case(time: Option<Duration>) -> String {
    match time {
        Some(time) => format!("a worst case of {}", milliseconds(time)),
        None => "that the goal is never false".to_owned(),
    }
}

fn sentence(opinion: &Opinion) -> String {
    let states = counted(opinion.states, "state");
    let finding = match opinion.agreement {
        Agreement::SameWorstCase(time) => {
            format!("both find {}, Stateright in {states}", worst_case(time))
        }
        Agreement::BothLate(deadline) => format!(
            "both find a run that misses the deadline of {}, and the one above is Stateright's",
            milliseconds(deadline)
        ),
        Agreement::Longer(time) => format!(
            "Quorate finds {}, but Stateright finds a longer wait",
            worst_case(time)
        ),
        Agreement::Shorter(time) => format!(
            "Quorate finds {}, but Stateright finds only shorter waits",
            worst_case(Some(time))
        ),
        Agreement::NeverLate(deadline) => format!(
            "Quorate finds a violation, but Stateright finds no run that misses the deadline of {}",
            milliseconds(deadline)
        ),
        Agreement::NotConfirmed(ref why) => format!("Stateright has no opinion, because {why}"),
        _ => "Stateright finds a late run that cannot be replayed".to_owned(),
    };
    format!("For “{}”, {finding}.", opinion.property)
}
