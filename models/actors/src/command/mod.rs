//! The program `cargo actors`, and a user's [`Variant`] of it.
//!
//! This module is public for the program `quorate-actors`, and may change in any release.

use std::process::ExitCode;

use crate::FAMILIES;
use crate::driver::DriverFamily;

mod program;
mod spawn;
mod variant;

pub use spawn::{SpawnCommand, Spawnable};
pub use variant::Variant;

/// The command `spawn` with all protocols.
pub static SPAWN: SpawnCommand = SpawnCommand { entries: FAMILIES };

/// Shows a checker whether this package has overflow checks.
#[inline(never)]
pub fn increment(number: u8) -> u8 {
    number + 1
}

/// Runs `cargo actors`.
pub fn main() -> ExitCode {
    let about = "Checks Stateright actor models of two-phase commit, Paxos, Raft and Multi-Paxos \
                 for safety and liveness";
    let line = program::command_line(about, FAMILIES, &[&DriverFamily]);
    line.run_with_overflow_checks(&[quorate::increment, increment], std::env::args_os())
}
