//! Permutes the process ids in the values of a protocol, for symmetry reduction.

use quorate::protocol::{Permutation, Permute, ProcessId, Protocol};
use quorate_checker::{IdPermutation, Renaming};

use super::{Message, Node};

/// Extends `renaming` to permute the process ids in all protocol values, for symmetry reduction.
pub fn renamed<P, H>(renaming: Renaming<Node<P>, H>) -> Renaming<Node<P>, H>
where
    P: Protocol<
            State: Permute,
            Message: Permute,
            Request: Permute,
            Output: Permute,
            Timer: Permute,
            Durable: Permute,
        > + Clone
        + 'static,
{
    fn permuted<T: Permute>(value: &T, to: &IdPermutation) -> T {
        let processes = to.ids().map(|id| ProcessId(usize::from(id) as u16));
        value.permuted(&Permutation::new(processes.collect()))
    }
    renaming
        .state(permuted)
        .timer(permuted)
        .storage(permuted)
        .message(|message, to| match message {
            Message::Peer(it) => Message::Peer(permuted(it, to)),
            Message::Request(it) => Message::Request(permuted(it, to)),
            Message::Output(it) => Message::Output(permuted(it, to)),
            Message::Observation(it) => Message::Observation(*it),
        })
}
