//! Hints that reduce the search of the model of Paxos.
//!
//! The checker verifies both the symmetry and the spent messages.

use quorate::paxos::Progress;
use quorate_actors::adapter::{Message, renamed};

use super::{Phased, Size, acceptors, proposer};

pub(super) fn with_hints(check: Phased, size: Size) -> Phased {
    check
        .stop_early(true)
        // Only the acceptors are symmetric. Proposers are not, because their ids break ties between
        // ballots.
        .interchangeable_by(acceptors(size), renamed)
        // Once a proposer has stopped waiting for a `Promise` or `Rejected` message, it ignores
        // that message forever. The search can therefore discard the message.
        .spent(|state, message| {
            use quorate::paxos::Message::{Promise, Rejected};
            let Some(own) = proposer(state) else {
                return false;
            };
            let is_preparing = matches!(own.progress, Progress::Preparing { .. });
            let is_accepting = matches!(own.progress, Progress::Accepting { .. });
            let (ballot, is_awaited) = match *message {
                Message::Peer(Promise { ballot, .. }) => (ballot, is_preparing),
                Message::Peer(Rejected { ballot, .. }) => (ballot, is_preparing || is_accepting),
                _ => return false,
            };
            own.ballot()
                .is_some_and(|current| ballot < current || ballot == current && !is_awaited)
        })
}
