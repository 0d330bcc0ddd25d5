//! Measures the cost of one transaction by running the atomic commit model.

use quorate::atomic_commit::Request;
use quorate::protocol::ProcessId;
use quorate_system::SystemState;
use quorate_system::cost::{CostReport, Counted, cost};
use quorate_system::framework::RequestOrder;

use super::AnyAtomicCommit;
use super::application::Clients;

/// The number of participants in the measured transaction.
pub const PARTICIPANTS: u16 = 2;

/// Measures two transactions: one commits, and in the other a participant aborts before voting.
/// Costs are counted from the `Begin` request. Latency ends when the last participant decides.
pub fn costs<P>(model: &'static str, protocol: impl Fn() -> P) -> Vec<CostReport>
where
    P: AnyAtomicCommit + 'static,
{
    let counted = Counted {
        asks: |at, request| !matches!(request, Request::Abort(_)) || at == ProcessId(1),
        begins: |_| true,
        ends: have_decided,
        // The coordinator (process 0) and the first participant (process 1) share node 0.
        node: |_, process| process.index().saturating_sub(1),
    };
    let runs = [("commits", false), ("aborts", true)].into_iter();
    let reports = runs.map(|(run, aborts)| CostReport {
        model,
        processes: format!("{PARTICIPANTS} participants"),
        run,
        cost: cost(protocol(), clients(aborts), &counted),
    });
    reports.collect()
}

pub(super) fn clients(aborts: bool) -> Clients {
    Clients {
        participants: PARTICIPANTS,
        transactions: 1,
        aborts,
        requests: RequestOrder::Orderly,
    }
}

fn have_decided<P>(state: &SystemState<P, Clients>) -> bool
where
    P: AnyAtomicCommit,
{
    let told = state.view.transactions.values().next();
    told.is_some_and(|told| (1..=PARTICIPANTS).all(|id| told.has_decided(ProcessId(id))))
}
