//! The model checker's command line: see `cargo catalogue --help`.

use std::process::ExitCode;

use quorate_checker::cli::CommandLine;
use quorate_histories::{HistoryCommand, LatticeCommand};
use quorate_models::catalogue::MODELS;
use quorate_models::museum::MuseumCommand;
use quorate_models::prove::ProveCommand;
use quorate_models::refinement_controls::RefinementCommand;
use quorate_models::replication::atlas::AtlasCommand;
use quorate_models::replication::cap::CapCommand;

/// The command that the user typed. Cargo sets `CARGO_PKG_NAME` for the programs that it runs, so
/// that variable shows whether the user started this program through Cargo.
fn name() -> &'static str {
    match std::env::var_os("CARGO_PKG_NAME") {
        Some(package) if package == env!("CARGO_PKG_NAME") => "cargo catalogue",
        _ => env!("CARGO_BIN_NAME"),
    }
}

/// Under `ulimit -v`, re-executes the program with at most one malloc arena per GiB of the limit.
///
/// By default, glibc reserves 64 MiB of address space for each thread's arena. That can leave too
/// little address space to start a thread.
#[cfg(all(target_os = "linux", target_env = "gnu"))]
fn limit_arenas() {
    use std::os::unix::process::CommandExt;

    const VARIABLE: &str = "MALLOC_ARENA_MAX";
    let limit = quorate_checker::MemoryLimit::of_address_space();
    let (Some(bytes), None, Ok(program)) =
        (limit, std::env::var_os(VARIABLE), std::env::current_exe())
    else {
        return;
    };
    let mut arguments = std::env::args_os();
    let mut command = std::process::Command::new(program);
    command
        .arg0(arguments.next().unwrap_or_default())
        .args(arguments);
    // `exec` returns only if it fails. The program then continues with malloc's default settings.
    let _ = command
        .env(VARIABLE, (bytes >> 30).max(1).to_string())
        .exec();
}

fn main() -> ExitCode {
    #[cfg(all(target_os = "linux", target_env = "gnu"))]
    limit_arenas();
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
