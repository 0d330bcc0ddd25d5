//! Lets every command lose unsynced writes, unless the user chooses the disks.

use clap::ArgMatches;
use quorate_checker::report::Outcome;

use super::check::{self, Search};
use super::simulate::given_flags;
use crate::selection::Model;

/// Whether `--lost-writes` or the size of a mutant has chosen the disks. A mutant's size applies
/// only as a whole, so any other flag of the model lifts its atomic disks.
fn are_chosen(model: &Model, matches: &ArgMatches) -> bool {
    let given = given_flags(matches);
    let is_given = |flag: &str| given.iter().any(|it| it.starts_with(flag));
    model.disks().is_some()
        || is_given("--lost-writes")
        || (is_given("--mutant") && given.len() == 1)
}

/// The model of a command that does not need to visit every state.
pub fn by_default(model: Model, matches: &ArgMatches) -> Model {
    if are_chosen(&model, matches) || !model.can_lose_writes() {
        return model;
    }
    model.losing_writes()
}

/// Checks the model of the command line.
pub fn check(model: Model, search: &Search, matches: &ArgMatches) -> Result<Outcome, String> {
    if are_chosen(&model, matches) {
        return check::run(&[model], &[], search);
    }
    check_with_lost_writes(vec![model], search)
}

/// Checks each model with lost writes. If that is too slow, or if the engine cannot do it, checks
/// atomic disks first, and then lost writes at smaller sizes.
pub fn check_with_lost_writes(mut models: Vec<Model>, search: &Search) -> Result<Outcome, String> {
    let mut smaller = Vec::new();
    for model in &mut models {
        let (first, others) = model.searches(search.has_own_engine());
        *model = first;
        smaller.extend(others);
    }
    check::run(&models, &smaller, search)
}
