//! Measures the cost of one transaction.

use std::collections::BTreeSet;

use quorate::atomic_commit::{COORDINATOR, Output, Request};
use quorate::protocol::{ProcessId, Protocol};

use super::actors::FIRST;
use crate::cost::{CostReport, Counted, cost};
use crate::lockstep::Lockstep;

/// The number of participants in the measured transaction.
pub const PARTICIPANTS: u16 = 2;

/// Measures two transactions: one commits, and in the other a participant aborts before voting.
/// Costs are counted from the `Begin` request. Latency ends when the last participant decides.
pub fn costs<P>(model: &'static str, protocol: impl Fn() -> P) -> Vec<CostReport>
where
    P: Protocol<Request = Request, Output = Output>,
{
    let report = |run, aborts| {
        let counted = Counted {
            requests: requests(aborts),
            begins: |_| true,
            ends: have_decided,
            // The coordinator (process 0) and the first participant (process 1) share node 0.
            node: |_, process| process.index().saturating_sub(1),
        };
        CostReport {
            model,
            processes: format!("{PARTICIPANTS} participants"),
            run,
            cost: cost(&protocol(), counted),
        }
    };
    vec![report("commits", false), report("aborts", true)]
}

fn requests(aborts: bool) -> Vec<(ProcessId, Request)> {
    let participants: BTreeSet<ProcessId> = (1..=PARTICIPANTS).map(ProcessId).collect();
    let mut requests = vec![(COORDINATOR, Request::Begin)];
    for participant in &participants {
        requests.push((*participant, Request::Work(FIRST)));
    }
    if aborts {
        requests.push((ProcessId(1), Request::Abort(FIRST)));
    }
    let commit = Request::Commit {
        transaction: FIRST,
        participants,
    };
    requests.push((COORDINATOR, commit));
    requests
}

fn have_decided<P: Protocol<Output = Output>>(run: &Lockstep<'_, P>) -> bool {
    let has_decided = |participant: ProcessId| {
        let mut outputs = run.outputs.iter();
        outputs.any(|(by, output)| *by == participant && matches!(output, Output::Decided(..)))
    };
    (1..=PARTICIPANTS).map(ProcessId).all(has_decided)
}
