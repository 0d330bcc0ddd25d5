//! The line of a report that says whether liveness was checked.

use super::layout::{count, counted};
use super::plan::{Plan, Planned};
use crate::families::assumptions::for_liveness;
use crate::reports::report::{Report, decides_liveness};
use crate::search::Engine;

/// Returns a sentence such as "Liveness was checked in 2 of 3 instances."
pub fn counted_line(decided: usize, instances: usize) -> String {
    match (decided, instances) {
        (0, _) => "Liveness was not checked.".to_owned(),
        (_, 1) => "Liveness was checked.".to_owned(),
        _ => format!(
            "Liveness was checked in {} of {}.",
            count(decided),
            counted(instances, "instance")
        ),
    }
}

/// Returns a sentence that says whether `reports` checked liveness. If liveness was skipped, the
/// sentence says why.
pub fn line<'a>(reports: impl IntoIterator<Item = &'a Report>) -> String {
    let reports = Vec::from_iter(reports);
    let any = |is_true: fn(&Report) -> bool| reports.iter().any(|it| is_true(it));
    let decided = reports
        .iter()
        .filter(|it| decides_liveness(&it.properties))
        .count();
    let text = if decided > 0 {
        return counted_line(decided, reports.len());
    } else if any(|it| it.has_liveness()) {
        "Liveness is undecided."
    } else if any(|report| report.engine != Engine::Quorate) {
        "Liveness was not checked by this engine, and neither were steps or reductions."
    } else if any(|report| report.rounds.is_some()) {
        "Liveness was not checked, because --rounds checks only safety."
    } else if any(|report| !report.unchecked.is_empty()) {
        "Liveness was not checked, because symmetry skips it."
    } else {
        return counted_line(0, reports.len());
    };
    text.to_owned()
}

/// Like [`line()`], but adds a hint, such as "Add --liveness", if liveness was not checked.
pub(crate) fn of_run(plan: &Plan<'_>, reports: &[Report]) -> String {
    let next = match (&plan.instances[..], reports) {
        (_, [report, ..]) if report.engine != Engine::Quorate => "",
        _ if reports.iter().any(|it| it.has_liveness()) => "",
        ([first, ..], _) if first.properties.is_some() => " No such property is selected.",
        ([only], _) => match can_add_liveness(only) {
            true => " Add --liveness to check it.",
            false if reports.iter().any(|it| !it.unchecked.is_empty()) => "",
            false => " These parameters have no liveness property.",
        },
        _ => "",
    };
    format!("{}{next}", line(reports))
}

/// Whether this instance accepts `--liveness`. Calls `for_liveness` last, because that call builds
/// the model and is slow.
fn can_add_liveness(planned: &Planned<'_>) -> bool {
    let (entry, instance, flags) = (planned.entry, &planned.instance, &planned.flags);
    !entry.liveness_assumptions(instance, flags).is_empty()
        && for_liveness(entry, instance, flags).is_ok()
}
