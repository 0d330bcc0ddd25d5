//! The witnesses of a walk. Most concern a step rather than a state, so the servers report them to
//! the history.

use quorate::replicated_log::Term;

use super::super::machine::{Machine, ticket_of};
use super::super::view::{View, is_replaced};

/// Shows that a feature has taken effect.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub enum Event {
    Election,
    SteppedDown,
    Overwritten,
    LostWrite,
    Overloaded,
    DeposedRead,
    EarlyRead,
    CommittedTwice,
    Evicted,
    Installed,
    LateCompaction,
    Transferred,
    TransferAborted,
    NewVoters,
    Batched,
}

impl Event {
    pub(crate) const NAMES: [(Self, &'static str); 15] = [
        (Self::Election, "a new leader is elected"),
        (Self::SteppedDown, "a leader without a quorum steps down"),
        (Self::Overwritten, "a server replaces a conflicting entry"),
        (Self::LostWrite, "a crash loses a write"),
        (Self::Overloaded, "a leader refuses a request at a limit"),
        (Self::DeposedRead, "a deposed leader gets a read"),
        (
            Self::EarlyRead,
            "a new leader gets a read while it recovers",
        ),
        (Self::CommittedTwice, "a command is committed twice"),
        (
            Self::Evicted,
            "a command arrives after its session was evicted",
        ),
        (Self::Installed, "a server installs a snapshot"),
        (Self::LateCompaction, "a server commits before it compacts"),
        (Self::Transferred, "a transfer succeeds"),
        (Self::TransferAborted, "a transfer is aborted"),
        (Self::NewVoters, "the voters change"),
        (Self::Batched, "a request has several operations"),
    ];
}

/// A server's message to the history.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub enum Note {
    Event(Event),
    /// The leader of this term has accepted a read.
    Reads {
        term: Term,
    },
    /// The target of a transfer campaigns for this term.
    TakesOver {
        term: Term,
    },
}

/// The notes on one step of a running server.
pub fn notes<M: Machine>(before: &View<'_, M>, after: &View<'_, M>) -> Vec<Note> {
    let mut notes = Vec::new();
    let term = after.term;
    let gets_read = after.pending_reads() > before.pending_reads();
    if gets_read {
        notes.push(Note::Reads { term });
    }
    // Only a transfer skips the pre-votes.
    if after.is_candidate && !before.is_candidate && !before.is_pre_candidate {
        notes.push(Note::TakesOver { term });
    }

    let mut note = |event: Event, has_occurred: bool| {
        if has_occurred {
            notes.push(Note::Event(event));
        }
    };
    match (before.leader, after.leader) {
        (Some(old), Some(new)) => {
            note(Event::EarlyRead, gets_read && after.commit < new.inherited);
            note(
                Event::TransferAborted,
                old.is_transferring && !new.is_transferring,
            );
            let has_several =
                after.last > before.last + 1 || after.pending_reads() > before.pending_reads() + 1;
            note(Event::Batched, has_several);
            note(Event::CommittedTwice, commits_a_copy(before, after));
        }
        (Some(_), None) => note(
            Event::SteppedDown,
            term == before.term && after.commit == before.commit,
        ),
        (None, _) => note(Event::Overwritten, overwrites(before, after)),
    }
    if after.compacted() > before.compacted() {
        note(Event::Installed, after.compacted() > before.commit);
        note(Event::LateCompaction, after.compacted() < before.commit);
    }
    note(Event::NewVoters, is_replaced(after) && !is_replaced(before));
    notes
}

fn commits_a_copy<M: Machine>(before: &View<'_, M>, after: &View<'_, M>) -> bool {
    let new = after
        .committed()
        .filter(|(position, _)| position.index > before.commit);
    new.filter_map(|(_, entry)| ticket_of::<M>(entry))
        .any(|ticket| before.audited().tickets.contains(ticket))
}

fn overwrites<M: Machine>(before: &View<'_, M>, after: &View<'_, M>) -> bool {
    let mut pairs = before.entries.iter().zip(&after.entries);
    before.compacted() == after.compacted() && pairs.any(|((_, old), (_, new))| old != new)
}
