//! Checks that chain replication is linearizable and live, under losses, restarts and lost writes.
//!
//! `cargo run -p quorate-examples --bin chain -- tail check` passes. With `head` in place of `tail`,
//! the first read goes to the head, and sees a write that the tail does not have yet.

use std::env;
use std::process::ExitCode;

use quorate_actors::{ProtocolModel, clients};
use stateright::semantics::register::{Register, RegisterOp, RegisterRet};

mod protocol;

use protocol::{Chain, HEAD, Output, Request, TAIL, Update, answers};

fn main() -> ExitCode {
    let mut arguments = Vec::from_iter(env::args_os());
    let first_reader = match arguments.get(1).and_then(|it| it.to_str()) {
        Some("tail") => TAIL,
        Some("head") => HEAD,
        _ => {
            eprintln!("usage: chain tail|head [check | explore | --help]");
            return ExitCode::from(2);
        }
    };
    arguments.remove(1);
    let write = |id, value| (HEAD, Request::Write(Update { id, value }));
    ProtocolModel::new(Chain)
        .with_clients(answers)
        .client([write(1, 1)])
        .client([write(2, 2)])
        .client([(first_reader, Request::Read(3)), (TAIL, Request::Read(4))])
        .linearizable(
            Register(0),
            |request| match request {
                Request::Write(update) => RegisterOp::Write(update.value),
                Request::Read(_) => RegisterOp::Read,
            },
            |_, output| match output {
                Output::Written(_) => RegisterRet::WriteOk,
                Output::Value(_, value) => RegisterRet::ReadOk(*value),
            },
        )
        .check()
        .partial_synchrony()
        .liveness(clients::responses(&Chain))
        .main_with_args(arguments)
}
