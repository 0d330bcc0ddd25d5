//! Measures the cost of choosing one value in the Paxos model.

use quorate::paxos::{Progress, State};
use quorate_system::SystemState;
use quorate_system::cost::{CostReport, Counted, cost};

use super::application::Clients;
use super::clients;
use super::mutants::{MutatedPaxos, unmutated};
use super::parameters::Parameters;

/// The number of acceptors in the cost reports.
pub const ACCEPTORS: u16 = 3;

type Decree = SystemState<MutatedPaxos, Clients>;

/// Measures the cost of choosing a value with one proposer, one learner and majority quorums.
///
/// Returns two reports, which count the message delays until the learner knows the value. The first
/// report counts from the client's request. The second report counts from the start of phase 2.
///
/// The second report is also the cost per value in Multi-Paxos, where a leader runs phase 1 only
/// once for all future values (Lamport 2001, §3).
pub fn costs(model: &'static str, acceptors: u16) -> Vec<CostReport> {
    let parameters = Parameters {
        proposers: 1,
        acceptors,
        forgets_spent: false,
        ..Parameters::default()
    };
    let in_two_phases = Counted {
        asks: |_, _| true,
        begins: |_: &Decree| true,
        ends: learner_knows,
        // The proposer and the learner are co-located with the first acceptor.
        node: |protocol, process| {
            let mut acceptors = protocol.protocol.acceptors();
            acceptors
                .position(|acceptor| acceptor == process)
                .unwrap_or(0)
        },
    };
    let holding_promises = Counted {
        begins: has_promises,
        ..in_two_phases
    };
    let runs = [
        ("decides in two phases", in_two_phases),
        ("decides, its leader holds promises", holding_promises),
    ];
    let reports = runs.into_iter().map(|(run, counted)| CostReport {
        model,
        processes: format!("{acceptors} acceptors"),
        run,
        cost: cost(unmutated(&parameters), clients(&parameters), &counted),
    });
    reports.collect()
}

/// Whether a quorum has promised, so that the proposer is in phase 2.
fn has_promises(state: &Decree) -> bool {
    state.live().any(|(_, knows)| match knows {
        State::Proposer(proposer) => matches!(proposer.progress, Progress::Accepting { .. }),
        State::Acceptor(_) | State::Learner(_) => false,
    })
}

/// Whether the learner, which is the last process, has output the chosen value.
fn learner_knows(state: &Decree) -> bool {
    let mut told = state.view.chosen.iter();
    told.any(|(process, _)| process.index() + 1 == state.processes.len())
}
