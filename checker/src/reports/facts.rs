//! Finds the parts of a counterexample's states that explain the violation.
//!
//! This module is public for `quorate-actors`, and may change in any release.

use itertools::Itertools;
use stateright::Model;

use super::run::RunReport;
pub use super::run::listed;
use crate::properties::{Condition, Property, Run};

/// The prefix of the line that lists the messages in flight, in a printed state.
const NETWORK: &str = "network ";

/// Groups the lines of a printed state into parts, such as processes. An indented line belongs to
/// the part above it.
pub fn parts(state: &[String]) -> impl Iterator<Item = &[String]> {
    state.chunk_by(|_, next| next.starts_with(' '))
}

fn without_network(state: &[String]) -> impl Iterator<Item = &[String]> {
    parts(state).filter(|part| !part[0].starts_with(NETWORK))
}

/// Returns report lines that point out what went wrong in a counterexample, such as what the
/// violating step changed, or what stays the same throughout a cycle.
///
/// Returns no lines for an invariant, because the checker cannot tell which parts of the state an
/// invariant reads.
pub(super) fn of<M: Model>(
    model: &M,
    property: &Property<M>,
    run: &Run<M>,
    report: &RunReport,
) -> Vec<String> {
    let (condition, states) = (&property.condition, run.states().collect_vec());
    let is_goal = |at: usize, case| condition.is_goal(model, states[at], case);
    let begins = run.cycle.unwrap_or_default();
    let sentence = match condition {
        Condition::Always(_) | Condition::Sometimes(_) | Condition::SomeStep(_) => {
            return Vec::new();
        }
        Condition::EveryStep(_) => return of_last_step(report),
        Condition::Eventually(_) => "The goal is never reached".to_owned(),
        Condition::EventuallyAlways(_) => "The goal never holds permanently".to_owned(),
        Condition::InfinitelyOften(_) => "The goal is never reached again".to_owned(),
        Condition::StaysReachable(_) => {
            return vec!["No run from the last state reaches the goal.".to_owned()];
        }
        Condition::LeadsTo { cases, .. } => {
            let pending = (0..*cases).filter_map(|case| {
                let open = (0..states.len()).rev().take_while(|at| !is_goal(*at, case));
                let open = open.collect_vec();
                let is_forever = open.last().is_some_and(|first| *first <= begins);
                let mut triggers = open.into_iter().rev().filter(|_| is_forever);
                triggers.find(|at| condition.is_trigger(model, states[*at], case))
            });
            match pending.min() {
                None | Some(0) => "The goal is due from the start, but never reached".to_owned(),
                Some(step) => format!("The goal is due from step {step}, but never reached"),
            }
        }
    };
    // Avoid printing the final state twice. The report of an unexpected violation already shows
    // that state, and a cycle without steps has nothing else to show.
    match property.expected && begins >= report.steps.len() {
        true => vec![format!("{sentence}.")],
        false => of_cycle(&sentence, report, begins),
    }
}

/// Returns `sentence`, followed by the parts of the state that stay constant throughout the cycle.
fn of_cycle(sentence: &str, report: &RunReport, begins: usize) -> Vec<String> {
    let is_constant = |part: &&[String]| {
        (begins..report.steps.len()).all(|at| parts(report.state(at)).contains(part))
    };
    let constant = without_network(report.final_state()).filter(is_constant);
    match &constant.collect_vec()[..] {
        [] => vec![format!("{sentence}.")],
        some => listed(&format!("{sentence}. Forever:"), some.iter().copied()),
    }
}

/// Describes the parts of the state that the last step changes, with their old and new values.
fn of_last_step(report: &RunReport) -> Vec<String> {
    let Some(last) = report.steps.len().checked_sub(1) else {
        return Vec::new();
    };
    let (before, after) = (report.state(last), report.final_state());
    let only = |one, other| {
        let own = without_network(one).filter(|part| !parts(other).contains(part));
        own.collect_vec()
    };
    let sentence = format!("Step {} breaks the property", last + 1);
    match (only(before, after), only(after, before)) {
        (old, new) if old.is_empty() || new.is_empty() => vec![format!("{sentence}.")],
        (old, new) => [
            listed(&format!("{sentence}. Before it:"), old),
            listed("After it:", new),
        ]
        .concat(),
    }
}
