//! Extends the search by rounds to any number of rounds, by replacing a start's rounds with their
//! ranks. It assumes that the model only compares rounds, and creates a round only to enter it.
//! `numberings` tests that assumption, and `docs/evidence/reductions.md` says what the tests miss.
//!
//! * The round under search is one fixed high number. Each start is searched once for each residue
//!   (`jobs`), and a step that creates a round with that residue enters the round under search
//!   (`in_this_round`).
//! * A start keeps the rounds that keys, invariants and the history read (`summarise_ranked`).
//!   Members of keys and pooled messages are stored by rank. Each step tries their other rounds
//!   `in_every_order`: equal to another round of the step, or in any gap. A pooled message is never
//!   delivered in the round that sent it.
//! * A history keeps its facts about single rounds, such as their leaders, in a `PerRound`. They
//!   are judged in their own round and never change later, so a start omits them (`without_facts`).
//! * If the members or the pool grow, all starts are searched again, until nothing grows (`cover`).
//!
//! **Claim:** each start of the search by rounds is, by rank, a start of this search. The initial
//! state is one. Take a start for which the claim holds, and any step in its round. The actor's
//! state is a member or the result of an earlier step. Its message was sent in this round, or is in
//! the pool. The rounds of both are in some order, which the search tries. By the assumption, the
//! result depends only on that order. The round's ends are therefore covered too.
//!
//! | condition | function |
//! | --- | --- |
//! | Steps, `bound`, records and properties only compare rounds. | `step_only_compares_rounds`, `records_only_compare_rounds`, `property_only_compares_rounds` |
//! | The first three rounds, with true numbers, have no run that ranks miss. | `first_rounds_agree` |
//! | Renumbering changes only rounds. | `renumbering_takes_effect`, `renumbering_keeps_the_rest` |
//! | A created round's residue depends on no earlier round's number. | `created_round_keeps_its_residue` |
//! | Rounds begin at 0 and never fall. | `begins_in_round_0`, `step_lowers_no_round` |
//! | A result has no round that its start lacks, except the one under search. Only messages mention future rounds. | `step_keeps_only_pinned_rounds`, `step_creates_only_the_round_it_enters`, `records_create_no_round`, `state_mentions_no_future_round`, `history_mentions_no_future_round` |
//! | Records only add facts, about their own round. Only `each_round` reads them. | `records_only_add_facts`, `facts_are_about_this_round`, `records_inspect_no_facts`, `only_each_round_reads_facts` |
//! | Sorting keeps the history, facts included. | `effects_commute`, `find_late_records` |
//! | The ranked values are finite: at most 100 sweeps, and 8 rounds in a value. | `values_are_finite`, `mentions_few_rounds` |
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
