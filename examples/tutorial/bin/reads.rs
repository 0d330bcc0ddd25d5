//! Checks whether the high-water mark is a linearizable register.

use high_water::HighWater;
use quorate::protocol::ProcessId;
use quorate_actors::{ProtocolModel, clients};
use stateright::semantics::register::{Register, RegisterOp, RegisterRet};

fn main() -> std::process::ExitCode {
    let (writer, reader) = (ProcessId(0), ProcessId(1));
    ProtocolModel::new(HighWater)
        .with_clients(|request, output| output >= request)
        .client([(reader, 0), (writer, 7), (reader, 0)])
        .linearizable(
            Register(0),
            |request| match request {
                0 => RegisterOp::Read,
                number => RegisterOp::Write(*number),
            },
            |request, output| match request {
                0 => RegisterRet::ReadOk(*output),
                _ => RegisterRet::WriteOk,
            },
        )
        .check()
        .partial_synchrony()
        .liveness(clients::responses(&HighWater))
        .main()
}
