//! Explains the counterexamples of three-phase commit.

use itertools::Itertools;
use quorate::three_phase_commit::Progress;
use quorate_actors::adapter::names;

use super::parameters::Parameters;
use super::{Check, NON_BLOCKING, RECOVERED_LEARN, ThreePhaseCommit};
use crate::atomic_commit::actors::{Model, shown};

/// Begins the check of `model`.
pub(super) fn with_explanations(model: Model<ThreePhaseCommit>, size: &Parameters) -> Check {
    let all = names(&model.actors);
    let names = all.clone();
    let mut check = shown(model).describe_history(move |history| match history.decisions(&names) {
        none if none.is_empty() => vec!["No process has decided.".to_owned()],
        decisions => vec![format!(
            "In this run, {}.",
            decisions.iter().format(", and ")
        )],
    });
    let goals = [
        (NON_BLOCKING, size.is_non_blocking()),
        (RECOVERED_LEARN, size.has_recovery_goal()),
    ];
    for (goal, _) in goals.into_iter().filter(|(_, is_checked)| *is_checked) {
        let names = all.clone();
        check = check.describe_violation(goal, move |running| {
            let mut lines = Vec::new();
            for (id, state) in running {
                for (transaction, progress) in &state.transactions {
                    let name = &names[usize::from(*id)];
                    lines.push(match progress {
                        Progress::Undecided(_) => format!("{transaction} stays undecided at {name}."),
                        Progress::Recovering { .. } => {
                            format!("After its restart, {name} asks for the outcome of {transaction} forever.")
                        }
                        Progress::Working | Progress::Committed | Progress::Aborted => continue,
                    });
                }
            }
            lines
        });
    }
    check
}
