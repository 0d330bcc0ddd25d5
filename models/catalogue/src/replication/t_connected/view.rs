//! Shows a process in the Explorer: its local copy of each key's value, its pending requests, and
//! the peers that may have missed an update.

use quorate::protocol::Protocol;
use quorate::replication::t_connected::State;
use quorate_checker::shown::Fact;
use quorate_checker::words::words;

use crate::replication::state_based::view::resent;
use crate::replication::{Key, Value};

/// The labelled values that the Explorer shows for a running process.
pub fn facts(protocol: &impl Protocol, state: &State<Key, Value>) -> Vec<Fact> {
    let copies = state.copies.iter().flat_map(|(key, copy)| {
        let version = Fact::new(key.to_string(), words(&copy.version)).meaning(
            "The latest version received from the central node, with the number of each process's \
             writes that it includes.",
        );
        let own = copy.own.as_ref().map(|own| {
            Fact::new(format!("own {key}"), words(own)).meaning(
                "This process's latest write, which its latest version does not include yet.",
            )
        });
        std::iter::once(version).chain(own)
    });
    let pending = state.pending.iter().map(|(ticket, read)| {
        let operation = read.map_or("write".to_owned(), |key| format!("read {key}"));
        Fact::new(format!("request {ticket}"), operation).meaning(
            "The request was sent to the central node. After a timeout, the process answers it \
             locally.",
        )
    });
    let resent = resent(protocol, &state.behind);
    copies.chain(pending).chain(resent).collect()
}
