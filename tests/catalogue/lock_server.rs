//! The lock server of `examples/`, on the catalogue's command line. The tests of shards and static
//! reports run it, because its searches take no time.

use std::process::ExitCode;

#[path = "../../examples/lock_server.rs"]
#[expect(dead_code, reason = "this program has its own `main`")]
mod example;

fn main() -> ExitCode {
    quorate_models::command_line::run(&example::LINE, std::env::args_os())
}
