//! Extends the search by rounds to any number of rounds. `docs/evidence/reductions.md` has the
//! argument, and names the function for each of its steps and conditions.
//!
//! **Claim:** if the model only compares rounds, each start of the search by rounds equals one of
//! this search's starts once its rounds are replaced by their ranks.
//!
//! | module | job |
//! | --- | --- |
//! | `orders`, `ranks` | replace a value's rounds by their ranks, or by other numbers |
//! | `starts` | turns the end of a round into a start, and a start into a tuple |
//! | `pins`, `steps` | list the steps of the round under search |
//! | `effects`, `reached` | collect what those steps reach |
//! | `visit`, `closure` | search each start, until nothing new is reached |
//! | `conditions`, `numberings` | test what the claim relies on |
//! | `true_numbers` | finds real runs |

mod closure;
mod conditions;
mod effects;
mod numberings;
mod orders;
mod pins;
mod ranks;
mod reached;
mod starts;
mod steps;
mod true_numbers;
mod visit;

use super::context::Context;
use super::results::Results;
use super::worker::Workers;
use crate::properties::End;
use crate::search::actors::erased::Renumbering;
use crate::search::actors::model::renumbering::AnyRounds;
use crate::search::actors::phases::Searched;
use crate::search::actors::verdicts::findings::Finding;
use crate::search::actors::{Declined, guarded};
use closure::Closure;
use true_numbers::TrueNumbers;

/// The reason of a verdict if the search cannot cover all rounds.
pub fn undecided_for_all_rounds(why: &str) -> String {
    format!("It is undecided for all rounds: {why}.")
}

/// Decides the open properties of `results`. A failed condition leaves them undecided.
///
/// # Errors
///
/// If the declared symmetry is wrong. The caller then searches again without it.
pub fn search(
    context: Context<'_>,
    workers: &mut Workers,
    mut results: Results,
    hint: &Renumbering,
) -> Result<Searched, Declined> {
    let mut closure = Closure::new(context, workers, hint);
    let mut true_numbers = TrueNumbers {
        context,
        workers,
        last_states: 0,
    };
    // The search adds unreachable states, in which even a true assertion of the model may fail.
    let mut ended = guarded(|| closure.cover(&mut results, &mut true_numbers));
    true_numbers.workers.own.cache.group.check()?;
    match ended {
        Ok(End::Exhausted) => ended = guarded(|| true_numbers.first_rounds_agree(&mut results)),
        // A real run would still replace "undecided". An error here adds nothing to the first one.
        Err(_) => _ = guarded(|| true_numbers.find_early_runs(&mut results)),
        Ok(_) => {}
    }
    true_numbers.workers.own.cache.group.check()?;

    let (end, text) = match ended {
        Ok(End::Exhausted) => {
            results.decide(results.open, &Finding::Absent(None));
            (End::Exhausted, coverage(&closure, hint.settings))
        }
        Ok(end) => (end, "stopped before it covered all rounds".to_owned()),
        Err(Declined(why)) => {
            let finding = Finding::Open(undecided_for_all_rounds(&why), None);
            results.decide(results.open, &finding);
            (End::Found, "a condition for all rounds fails".to_owned())
        }
    };
    let mut searched = results.searched(end, context.monitor);
    searched.facts.rounds = Some(text);
    // `End::Found` only says that no property is left to decide.
    searched.facts.has_given_up =
        end == End::Found && !results.has_all_runs() && !context.is_ended_by(results.witnessed);
    Ok(searched)
}

/// Says what a complete search has covered, and what it assumes.
fn coverage(closure: &Closure<'_>, settings: AnyRounds) -> String {
    let jumps = match settings.jump_max {
        u64::MAX => String::new(),
        most => format!(", and no message is over {most} rounds ahead"),
    };
    format!(
        "any number, from {} ranked starts; assumes that the code only compares rounds{jumps}; \
         tested by repeating {} steps with other numbers, which include every gap and modulus up \
         to 12; a rule about a larger gap, a larger modulus or one number may go unnoticed",
        closure.start_count(),
        closure.tested_step_count(),
    )
}
