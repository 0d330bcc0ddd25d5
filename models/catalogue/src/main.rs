//! The model checker's command line: see `cargo catalogue --help`.

use std::process::ExitCode;

use quorate_actors::command::{self, SPAWN};
use quorate_checker::cli::{AddedCommand, CommandLine};
use quorate_histories::{HistoryCommand, LatticeCommand};
use quorate_models::catalogue::MODELS;
use quorate_models::museum::MuseumCommand;
use quorate_models::prove::ProveCommand;
use quorate_models::refinement_controls::RefinementCommand;
use quorate_models::replication::atlas::AtlasCommand;
use quorate_models::replication::cap::CapCommand;

static COMMANDS: &[&dyn AddedCommand] = &[
    &AtlasCommand,
    &CapCommand,
    &HistoryCommand,
    &LatticeCommand,
    &MuseumCommand,
    &ProveCommand,
    &RefinementCommand,
    &SPAWN,
];

/// The command that the user typed. Cargo sets `CARGO_PKG_NAME` for the programs that it runs, so
/// that variable shows whether the user started this program through Cargo.
fn name() -> &'static str {
    match std::env::var_os("CARGO_PKG_NAME") {
        Some(package) if package == env!("CARGO_PKG_NAME") => "cargo catalogue",
        _ => env!("CARGO_BIN_NAME"),
    }
}

fn main() -> ExitCode {
    let line = CommandLine {
        name: name(),
        about: "Model checker for Quorate's Stateright models of Paxos, Raft and atomic commit",
        version: env!("CARGO_PKG_VERSION"),
        models: MODELS,
        commands: COMMANDS,
    };
    let increments = [quorate::increment, command::increment, |number: u8| {
        number + 1
    }];
    line.run_with_overflow_checks(&increments, std::env::args_os())
}
