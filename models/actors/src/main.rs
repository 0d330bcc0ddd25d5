//! The program of `cargo actors`.

use std::process::ExitCode;

fn main() -> ExitCode {
    quorate_actors::command::main()
}
