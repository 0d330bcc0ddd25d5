//! The model checker's command line: see `cargo models --help`.

use std::process::ExitCode;

use quorate_checker::cli::CommandLine;
use quorate_histories::{HistoryCommand, LatticeCommand};
use quorate_models::catalogue::MODELS;
use quorate_models::museum::MuseumCommand;
use quorate_models::prove::ProveCommand;
use quorate_models::refinement::RefinementCommand;
use quorate_models::replication::atlas::AtlasCommand;
use quorate_models::replication::cap::CapCommand;

/// The command that the user typed. Cargo sets `CARGO_PKG_NAME` for the programs that it runs.
fn name() -> &'static str {
    match std::env::var_os("CARGO_PKG_NAME") {
        Some(package) if package == env!("CARGO_PKG_NAME") => "cargo models",
        _ => env!("CARGO_BIN_NAME"),
    }
}

fn main() -> ExitCode {
    let line = CommandLine {
        name: name(),
        about: "Model checker for Quorate's Stateright models of Paxos, Raft and atomic commit",
        version: env!("CARGO_PKG_VERSION"),
        models: MODELS,
        commands: &[
            &AtlasCommand,
            &CapCommand,
            &HistoryCommand,
            &LatticeCommand,
            &MuseumCommand,
            &ProveCommand,
            &RefinementCommand,
        ],
    };
    line.run(std::env::args_os())
}
