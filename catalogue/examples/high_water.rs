//! Checks the tutorial's protocol as a `System`. `catalogue/README.md` has its commands.

use quorate::protocol::ProcessId;
use quorate_system::mutant::Like;
use quorate_system::{ProtocolCheck, ProtocolState};

#[path = "../../examples/tutorial/lib.rs"]
pub mod high_water;

use high_water::HighWater;

/// The number of nodes that have every acknowledged number: in memory, or on disk if they are down.
fn copies<P: Like<HighWater>>(state: &ProtocolState<P>) -> usize {
    let acknowledged = state.view.outputs.iter().map(|(_, number)| *number).max();
    let marks = state.processes().map(|(_, process)| match process.state() {
        Some(node) => node.mark,
        None => process.durable.unwrap_or(0),
    });
    marks.filter(|mark| Some(*mark) >= acknowledged).count()
}

/// One request, and the properties. The tests pass a protocol with a planted bug.
pub fn model<P: Like<HighWater> + Clone + Send + Sync + 'static>(protocol: P) -> ProtocolCheck<P> {
    ProtocolCheck::new(protocol)
        .request(ProcessId(0), 7)
        .always("Acknowledged numbers survive", |s| copies(s) >= 2)
        .leads_to("All catch up", |s| copies(s) < 3, |s| copies(s) == 3)
        .sometimes("A number is acknowledged", |s| !s.view.outputs.is_empty())
}

fn main() -> std::process::ExitCode {
    model(HighWater).main()
}
