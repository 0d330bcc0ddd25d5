//! Measures the cost of choosing one value in the Paxos model.

use quorate::paxos::{Learner, Paxos, Progress, Quorums, Request, State};
use quorate::protocol::ProcessId;

use crate::cost::{CostReport, Counted, cost};
use crate::lockstep::Lockstep;

/// The number of acceptors in the cost reports.
pub const ACCEPTORS: u16 = 3;

type Decree<'a> = Lockstep<'a, Paxos<char>>;

/// Measures the cost of choosing a value with one proposer, one learner and majority quorums.
///
/// Returns two reports, which count the message delays until the learner knows the value. The first
/// report counts from the client's request. The second report counts from the start of phase 2.
///
/// The second report is also the cost per value in Multi-Paxos, where a leader runs phase 1 only
/// once for all future values (Lamport 2001, §3).
pub fn costs(model: &'static str, acceptors: u16) -> Vec<CostReport> {
    let quorums = Quorums::majorities(acceptors.into()).expect("there is an acceptor");
    let paxos = Paxos::new(1, 1, quorums).expect("there is a proposer");
    let report = |run, begins| {
        let counted = Counted {
            requests: vec![(ProcessId(0), Request::Propose('A'))],
            begins,
            ends: learner_knows,
            // The proposer and the learner are co-located with the first acceptor.
            node: |paxos, process| paxos.acceptors().position(|it| it == process).unwrap_or(0),
        };
        CostReport {
            model,
            processes: format!("{acceptors} acceptors"),
            run,
            cost: cost(&paxos, counted),
        }
    };
    vec![
        report("decides in two phases", |_| true),
        report("decides, its leader holds promises", has_promises),
    ]
}

/// Whether a quorum has promised, so that the proposer is in phase 2.
fn has_promises(run: &Decree<'_>) -> bool {
    run.states.iter().any(|state| match state {
        State::Proposer(proposer) => matches!(proposer.progress, Progress::Accepting { .. }),
        State::Acceptor(_) | State::Learner(_) => false,
    })
}

fn learner_knows(run: &Decree<'_>) -> bool {
    matches!(run.states.last(), Some(State::Learner(Learner::Learned(_))))
}
