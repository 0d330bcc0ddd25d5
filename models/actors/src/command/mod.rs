//! The program `cargo actors`, and a user's [`Variant`] of it.
//!
//! This module is public for the program `quorate-actors`, and may change in any release.

use std::process::ExitCode;

use crate::protocols;

mod program;
mod spawn;
mod variant;

pub use spawn::SpawnCommand;
pub use variant::Variant;

/// The command `spawn` with all protocols.
pub static SPAWN: SpawnCommand = SpawnCommand {
    entries: protocols::ALL,
};

/// Runs `cargo actors`.
pub fn main() -> ExitCode {
    let about = "Checks Stateright actor models of two-phase commit, Paxos, Raft and Multi-Paxos \
                 for safety and liveness";
    program::command_line(about, protocols::ALL).run(std::env::args_os())
}
