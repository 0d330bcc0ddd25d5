//! The command `mutants`, which lists the planted bugs.

use clap::ValueEnum;

use crate::selection::Model;
use quorate_checker::cli::{Format, Table, json, print};

/// The name of a model.
#[derive(Clone, Copy, ValueEnum)]
pub enum Name {
    #[value(name = "2pc", alias = "two-phase-commit")]
    TwoPhaseCommit,
    Paxos,
    Raft,
    MultiPaxos,
}

impl Name {
    fn model(self) -> Model {
        let [two_phase_commit, paxos, raft, multi_paxos] = Model::all();
        match self {
            Self::TwoPhaseCommit => two_phase_commit,
            Self::Paxos => paxos,
            Self::Raft => raft,
            Self::MultiPaxos => multi_paxos,
        }
    }
}

/// Lists the bugs of one model, or of all.
pub fn list(name: Option<Name>, format: Format) {
    let models = match name {
        Some(name) => vec![name.model()],
        None => Model::all().to_vec(),
    };
    if format == Format::Json {
        for mutant in models.iter().flat_map(Model::mutants) {
            json(&mutant);
        }
        return;
    }
    for model in &models {
        print(&format!("{}\n{}\n", model.names().heading, table(model)));
    }
    let program = super::name();
    match &models[..] {
        [only] => print(&format!(
            "To see one: {program} check {} --mutant NAME",
            only.names().command
        )),
        _ => print(&format!(
            "To see one: {program} check MODEL --mutant NAME\n\
             To list those of one model: {program} mutants MODEL"
        )),
    }
}

fn table(model: &Model) -> Table {
    let sampled = model.sampled_lines().into_iter().map(|it| it.mutant);
    let mut table = Table::new(["mutant", "bug"]);
    for (effect, mutants) in [
        ("violates", model.mutants()),
        ("violates in `simulate`", model.walked_mutants()),
        ("delays in `sample`", sampled.collect()),
    ] {
        for it in mutants {
            table.row([
                it.mutant,
                &format!("{}\n{effect}: {}", it.summary, it.breaks),
            ]);
        }
    }
    table
}
