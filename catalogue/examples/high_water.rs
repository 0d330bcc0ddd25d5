//! Model-checks the high-water mark.

use high_water::HighWater;
use quorate::protocol::ProcessId;
use quorate_system::{ProtocolCheck, ProtocolState};

/// The number of nodes that have every acknowledged number: in memory, or on disk if they are down.
fn copies(state: &ProtocolState<HighWater>) -> usize {
    let acknowledged = state.view.outputs.iter().map(|(_, number)| *number).max();
    let marks = state.processes().map(|(_, process)| match process.state() {
        Some(node) => node.mark,
        None => process.durable.unwrap_or(0),
    });
    marks.filter(|mark| Some(*mark) >= acknowledged).count()
}

/// One request, and the properties.
pub fn model() -> ProtocolCheck<HighWater> {
    ProtocolCheck::new(HighWater)
        .request(ProcessId(0), 7)
        .always("Acknowledged numbers survive", |s| copies(s) >= 2)
        .leads_to("All catch up", |s| copies(s) < 3, |s| copies(s) == 3)
        .sometimes("A number is acknowledged", |s| !s.view.outputs.is_empty())
}

fn main() -> std::process::ExitCode {
    model().main()
}
