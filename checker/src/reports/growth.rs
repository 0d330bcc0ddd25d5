//! Helps the user find out why a state space looks unbounded. Takes one of the search's deepest
//! runs, and lists its actions and the parts of the state that keep taking new values.

use itertools::Itertools;

use super::facts::parts;
use super::run::{RunReport, listed};

/// The warning about an unbounded state space lists at most this many distinct actions.
const ACTIONS_MAX: usize = 30;

/// A part of the state counts as growing if, on average, it takes a new value at least once in this
/// many steps.
const STEPS_PER_VALUE: usize = 8;

/// Returns the warning, as lines of text, for a search whose state space looks unbounded.
pub(crate) fn diagnosis(depth: usize, run: Option<&RunReport>) -> Vec<String> {
    let mut lines = vec![format!(
        "The depth has reached {depth} while the frontier has not grown with it, so a part of the \
         state may grow without bound."
    )];
    if let Some(run) = run {
        lines.extend(actions(run));
        lines.extend(growing(run));
    }
    lines
}

/// Lists each distinct action with the step at which it first occurs.
fn actions(run: &RunReport) -> Vec<String> {
    let all = || run.steps.iter().map(|step| &step.action);
    let counts = all().counts();
    let first = (1..).zip(all()).unique_by(|(_, action)| *action);
    let lines = first.map(|(number, action)| match counts[action] {
        1 => format!("{number:>3}. {action}"),
        times => format!("{number:>3}. {action} ({times} times)"),
    });
    let steps = run.steps.len();
    let heading = format!("The first {steps} steps of a deepest run, without repetitions:");
    let omitted = counts.len().checked_sub(ACTIONS_MAX + 1);
    let end = omitted.map(|more| format!("     and {} other steps", more + 1));
    ([heading]
        .into_iter()
        .chain(lines.take(ACTIONS_MAX))
        .chain(end))
    .collect()
}

/// Describes each part of the state that keeps taking new values during `run`. To show the trend,
/// it lists two of those values: the one halfway through, and the last one.
///
/// `run` holds its states as text, in which each part is a label, two spaces and a value. This
/// function groups the values by label.
fn growing(run: &RunReport) -> Vec<String> {
    let states = (0..=run.steps.len()).map(|steps| (steps, run.state(steps)));
    let all = states.flat_map(|(steps, state)| {
        let name = |part: &[String]| part[0].split("  ").next().map(str::to_owned);
        let is_single = parts(state).count() == 1;
        parts(state).map(move |part| (name(part).filter(|_| !is_single), (steps, part)))
    });
    let by_name = all.into_group_map().into_iter().sorted();
    let shown = by_name.flat_map(|(_, values)| {
        let values = values.into_iter().unique_by(|it| it.1).collect_vec();
        let grows = values.len() * STEPS_PER_VALUE >= run.steps.len();
        let both = [values[values.len() / 2], values[values.len() - 1]];
        let headings = ["This part keeps changing. After step", "After step"];
        (headings.into_iter().zip(both).filter(move |_| grows))
            .flat_map(|(heading, (steps, part))| listed(&format!("{heading} {steps}:"), [part]))
    });
    let mut lines = shown.collect_vec();
    if lines.is_empty() {
        lines.push("No printed part keeps changing: look for a field that `Debug` omits.".into());
    }
    lines
}
