//! A liveness property is checked separately for each transaction and process. The checker
//! identifies each combination by an index, `case`. This module decodes that index.

use quorate::atomic_commit::TransactionId;
use quorate::protocol::ProcessId;
use quorate_system::Environment;

use super::application::Clients;

/// The maximum number of coordinator epochs. Each restart begins a new epoch.
pub fn epochs(environment: &Environment) -> usize {
    match environment.recovery {
        true => 1 + usize::from(environment.crashes),
        false => 1,
    }
}

/// Returns the transaction at index `case` in the list of all possible transactions. The list is
/// sorted by the coordinator's epoch, then by the transaction's number within that epoch.
pub fn transaction(clients: &Clients, case: usize) -> TransactionId {
    let transactions = usize::from(clients.transactions);
    TransactionId {
        epoch: (case / transactions + 1) as u64,
        number: (case % transactions + 1) as u64,
    }
}

/// Returns the pair at index `case` in the list of all (transaction, participant) pairs.
pub fn participant(clients: &Clients, case: usize) -> (TransactionId, ProcessId) {
    let participants = usize::from(clients.participants);
    let participant = ProcessId((case % participants + 1) as u16);
    (transaction(clients, case / participants), participant)
}

/// Returns the pair at index `case` in the list of all (transaction, process) pairs. The processes
/// include the coordinator.
pub fn process(clients: &Clients, case: usize) -> (TransactionId, ProcessId) {
    let processes = usize::from(clients.participants) + 1;
    let process = ProcessId((case % processes) as u16);
    (transaction(clients, case / processes), process)
}
