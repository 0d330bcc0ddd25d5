//! Defines the layout of a state, and implements Stateright's three networks on interned values.
//!
//! A state is a list of ids: the history variable, the last delivered envelope, each actor's local
//! state, and the envelopes in flight. An ordered network sorts the envelopes by link, and keeps
//! each link in FIFO order. The other networks sort the envelopes by hash.

use std::hash::Hash;

use stateright::actor::Network;

use super::table::Id;

pub const HISTORY: usize = 0;
/// A state is a list of ids, and this position in the list holds the last delivered envelope. Only
/// a duplicating network records that envelope.
pub const LAST_DELIVERED: usize = 1;
pub const LOCALS: usize = 2;
pub const NONE: Id = Id::MAX;

#[derive(Clone, Copy, Eq, PartialEq)]
pub enum Kind {
    Duplicating,
    NonDuplicating,
    Ordered,
}

impl Kind {
    pub fn of<M: Eq + Hash>(network: &Network<M>) -> Self {
        match network {
            Network::UnorderedDuplicating(..) => Self::Duplicating,
            Network::UnorderedNonDuplicating(_) => Self::NonDuplicating,
            Network::Ordered(_) => Self::Ordered,
        }
    }

    /// Adds an envelope to the network, which is stored in `state[first..]`.
    #[inline]
    pub fn send(self, state: &mut Vec<Id>, first: usize, sent: Id, sort_key: impl Fn(Id) -> u128) {
        let (in_flight, own) = (&state[first..], sort_key(sent));
        let at = in_flight.partition_point(|other| sort_key(*other) <= own);
        if self != Self::Duplicating || in_flight[..at].last() != Some(&sent) {
            state.insert(first + at, sent);
        }
    }

    #[inline]
    pub fn deliver(self, state: &mut Vec<Id>, at: usize) {
        match self {
            Self::Duplicating => state[LAST_DELIVERED] = state[at],
            Self::NonDuplicating | Self::Ordered => drop(state.remove(at)),
        }
    }
}
