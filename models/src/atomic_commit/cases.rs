//! Maps the case number of a property to the process and transaction that the case checks.

use quorate::atomic_commit::TransactionId;
use quorate::protocol::ProcessId;

use super::application::Clients;
use crate::system::Environment;

/// The maximum number of epochs of the coordinator.
pub fn epochs(environment: &Environment) -> usize {
    match environment.recovery {
        true => 1 + usize::from(environment.crashes),
        false => 1,
    }
}

/// The transaction that case number `case` checks.
pub fn transaction(clients: &Clients, case: usize) -> TransactionId {
    let transactions = usize::from(clients.transactions);
    TransactionId {
        epoch: (case / transactions + 1) as u64,
        number: (case % transactions + 1) as u64,
    }
}

/// The transaction and the participant that case number `case` checks.
pub fn participant(clients: &Clients, case: usize) -> (TransactionId, ProcessId) {
    let participants = usize::from(clients.participants);
    let participant = ProcessId((case % participants + 1) as u16);
    (transaction(clients, case / participants), participant)
}

/// The transaction and the process that `case` checks. The process may be the coordinator.
pub fn process(clients: &Clients, case: usize) -> (TransactionId, ProcessId) {
    let processes = usize::from(clients.participants) + 1;
    let process = ProcessId((case % processes) as u16);
    (transaction(clients, case / processes), process)
}
