//! The invariant that no server of Raft or Multi-Paxos raises an [`Alarm`].
//!
//! An alarm stops a node permanently. Unless a model rolls a disk back, each alarm is false.

use quorate::replicated_log::Alarm;
use stateright::actor::Id;

/// The name of the invariant.
pub const NO_ALARM: &str = "no rollback alarm";

/// A sentence for each server that has raised an alarm.
pub fn describe<S>(servers: &[(Id, &S)], alarm: fn(&S) -> Option<Alarm>) -> Vec<String> {
    let mut lines = Vec::new();
    for (id, server) in servers {
        let cause = match alarm(server) {
            Some(Alarm::Lost { index }) => {
                format!("it finds that it has lost entry {index}, which it has acknowledged")
            }
            Some(Alarm::Contradicted { index }) => {
                format!("it finds that a leader contradicts its committed entry {index}")
            }
            None => continue,
        };
        let number = usize::from(*id) + 1;
        lines.push(format!("Server {number} has stopped, because {cause}."));
    }
    lines
}
