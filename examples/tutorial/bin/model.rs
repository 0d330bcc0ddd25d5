//! Checks the high-water mark as a Stateright actor model.

use high_water::HighWater;
use quorate::protocol::ProcessId;
use quorate_actors::{Check, Outputs, ProtocolModel};

/// One request, and the properties.
pub fn model(protocol: HighWater) -> Check<HighWater, Outputs<HighWater>> {
    ProtocolModel::new(protocol)
        .request(ProcessId(0), 7)
        .check()
        .always("acknowledged numbers survive", |nodes, outputs| {
            let copies = |number| nodes.iter().filter(|node| node.mark >= number).count();
            outputs.iter().all(|(_, number)| copies(*number) >= 2)
        })
        .sometimes("a number is acknowledged", |_, outputs| !outputs.is_empty())
        .partial_synchrony()
        .with_liveness(|liveness| {
            liveness.eventually_always("all nodes agree", |nodes| {
                nodes.iter().all(|(_, node)| node.mark == nodes[0].1.mark)
            })
        })
}

fn main() -> std::process::ExitCode {
    model(HighWater).main()
}
