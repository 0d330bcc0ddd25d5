//! The sizes of the default checks and of the mutants, grouped as the tests need them.

use quorate_actors::selection::{Method, Model, Planted, Row};
use quorate_checker::entry::{Flags, Purpose};

/// Two-phase commit, Paxos, Raft and Multi-Paxos, at their default sizes.
pub fn models() -> [Model; 4] {
    Model::all().try_into().unwrap()
}

/// Raft and Multi-Paxos, at their default sizes.
pub fn logs() -> [Model; 2] {
    let [_, _, raft, multi_paxos] = models();
    [raft, multi_paxos]
}

pub fn with_early_safety(model: &Model) -> Model {
    model.with(&Flags::of_text("--early-safety")).unwrap()
}

/// The checks that `--deep` adds.
pub fn deep_rows() -> Vec<Row> {
    let checks = models().map(|it| it.default_checks().deep());
    checks.concat()
}

/// The checks of `--deep` that `.ci/run` runs.
pub fn rows_of_ci() -> Vec<Row> {
    models().map(|it| it.default_checks().in_ci).concat()
}

/// The rows that Quorate's own engine searches. Those of the default run come first.
fn searches(is_deep: bool) -> Vec<Row> {
    let mut rows = Row::default_run();
    if is_deep {
        rows.extend(deep_rows());
    }
    rows.retain(|it| matches!(it.method, Method::Search | Method::SafetySearch));
    rows
}

/// The searches of `model` without clients.
pub fn lines(model: &Model, is_deep: bool) -> Vec<Row> {
    let mut rows = searches(is_deep);
    rows.retain(|it| it.model == model.names().command && !it.flags.contains("--scenario"));
    rows
}

/// The flags of each search with clients, and the model of each log that has this search.
pub fn scenario_lines(is_deep: bool) -> Vec<(&'static str, Vec<Model>)> {
    let mut lines: Vec<(&str, Vec<Model>)> = Vec::new();
    for row in searches(is_deep) {
        if let Some((_, logs)) = lines.iter_mut().find(|it| it.0 == row.flags) {
            logs.push(row.sized_model());
        } else if row.flags.contains("--scenario") {
            lines.push((row.flags, vec![row.sized_model()]));
        }
    }
    lines
}

/// The mutants that `check` finds.
pub fn searched_mutants(model: &Model) -> Vec<Planted> {
    let mut mutants = model.planted();
    mutants.retain(|it| it.purpose == Purpose::Check);
    mutants
}

/// The name of each mutant that `check` finds, with the flags of the size that shows it.
pub fn mutant_sizes(model: &Model) -> Vec<(&'static str, &'static str)> {
    let mutants = searched_mutants(model).into_iter();
    mutants.map(|it| (it.name, it.size)).collect()
}
