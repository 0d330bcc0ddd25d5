//! Three-phase commit as a `System`, with the properties that `ThreePhaseCommit.tla` has too.

use quorate::protocol::ProcessId;
use quorate::three_phase_commit::{
    Progress, Remembered, Standing, ThreePhaseCommit, TransactionId,
};
use quorate_checker::Property;
use quorate_system::mutant::Like;
use quorate_system::scoped::without_network;
use quorate_system::{Environment, System, SystemState};

use crate::atomic_commit::ALL_COMMIT;
use crate::atomic_commit::application::Clients;
use crate::atomic_commit::cases::{epochs, process, transaction};
use crate::property;
use crate::three_phase_commit::names::{NON_BLOCKING, RECOVERED_LEARN};

/// A [`System`] that runs the protocol `P` and its clients.
pub type Model<P> = System<P, Clients>;

/// Three-phase commit, or one of its mutants.
pub trait AnyThreePhaseCommit: Like<ThreePhaseCommit> + 'static {}
impl<P: Like<ThreePhaseCommit> + 'static> AnyThreePhaseCommit for P {}

type ModelState<P> = SystemState<P, Clients>;

/// The liveness properties.
pub fn claims<P: AnyThreePhaseCommit>(
    clients: &Clients,
    environment: &Environment,
) -> Vec<Property<Model<P>>> {
    let processes = usize::from(clients.participants) + 1;
    let transactions = epochs(environment) * usize::from(clients.transactions);
    let properties = [
        property::leads_to(
            NON_BLOCKING,
            transactions * processes,
            |model: &Model<P>, state, case| {
                let (transaction, process) = process(model.application(), case);
                is_operational(state, process, transaction)
            },
            |model: &Model<P>, state, case| {
                let (transaction, process) = process(model.application(), case);
                !is_operational(state, process, transaction)
            },
        ),
        property::leads_to(
            RECOVERED_LEARN,
            transactions * processes,
            |model: &Model<P>, state, case| {
                let (transaction, process) = process(model.application(), case);
                is_in_doubt(state, process, transaction)
            },
            |model: &Model<P>, state, case| {
                let (transaction, process) = process(model.application(), case);
                !is_in_doubt(state, process, transaction)
            },
        ),
        property::leads_to(
            ALL_COMMIT,
            transactions,
            |model: &Model<P>, state, case| {
                let transaction = transaction(model.application(), case);
                is_operational(state, ProcessId(0), transaction)
            },
            |model: &Model<P>, state, case| {
                let transaction = transaction(model.application(), case);
                let told = state.view.transactions.get(&transaction);
                let everybody = usize::from(model.application().participants) + 1;
                told.is_some_and(|told| told.committed.len() == everybody)
            },
        ),
    ];
    properties.map(without_network).into()
}

/// Whether `process` has joined `transaction`, has not failed since joining, and is undecided.
fn is_operational<P: AnyThreePhaseCommit>(
    state: &ModelState<P>,
    process: ProcessId,
    transaction: TransactionId,
) -> bool {
    let knows = state.processes[process.index()].state();
    knows.is_some_and(|knows| {
        matches!(
            knows.transactions.get(&transaction),
            Some(Progress::Undecided(_))
        )
    })
}

/// Whether the process's disk records its participation but no outcome.
fn is_in_doubt<P: AnyThreePhaseCommit>(
    state: &ModelState<P>,
    process: ProcessId,
    transaction: TransactionId,
) -> bool {
    let durable = &state.processes[process.index()].durable;
    matches!(
        durable.transactions.get(&transaction),
        Some(Remembered::Prepared { .. })
    )
}

/// No process has output a commit while an operational process is uncertain.
pub fn none_uncertain<P: AnyThreePhaseCommit>(_: &Model<P>, state: &ModelState<P>) -> bool {
    let committed = state.view.transactions.iter();
    let mut committed = committed.filter(|(_, told)| !told.committed.is_empty());
    committed.all(|(&transaction, _)| {
        let mut live = state.live();
        live.all(|(_, knows)| knows.standing(transaction) != Standing::Uncertain)
    })
}
