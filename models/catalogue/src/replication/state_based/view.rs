//! Shows a replica in the Explorer: its objects, their versions, and the peers that may be behind.

use itertools::Itertools;
use quorate::protocol::Protocol;
use quorate::replication::Behind;
use quorate::replication::state_based::{DataType, State};
use quorate_checker::shown::{Fact, Value};

use crate::replication::Key;

/// The labelled values that the Explorer shows for a running process.
pub fn facts<T: DataType>(protocol: &impl Protocol, state: &State<Key, T>) -> Vec<Fact> {
    let copies = state.copies.iter().flat_map(|(key, copy)| {
        let version = format!("version of {key}");
        [
            Fact::new(key.to_string(), Value::of(&copy.state)).meaning(
                "The local state of the object. The process merges other replicas' states into it.",
            ),
            Fact::new(version, copy.version.to_string())
                .meaning("The number of times that the local state has changed."),
        ]
    });
    copies.chain(resent(protocol, &state.behind)).collect()
}

/// Lists, for each peer, the objects that are resent because their last change is unacknowledged.
pub(in crate::replication) fn resent(
    protocol: &impl Protocol,
    behind: &Behind<Key>,
) -> impl Iterator<Item = Fact> {
    behind.iter().map(|(process, keys)| {
        Fact::new(
            format!("resends to {}", protocol.name(process)),
            keys.iter().join(", "),
        )
        .meaning("The other process has not acknowledged the latest change to these objects.")
    })
}
