//! Derives a keep-alive from the first bytes of a partly received message, so that the receiver
//! does not time out while a large message is arriving.
//!
//! The first bytes suffice, because they hold the message's variant number and its term or ballot.
//! A keep-alive depends on nothing else. This module builds an empty message from those two fields,
//! and returns that message's keep-alive.

use quorate::replicated_log::{Entries, Position, StateMachine, Term};
use quorate::{multi_paxos, raft};

fn variant_and_epoch(head: &[u8]) -> Option<(u32, Term)> {
    postcard::take_from_bytes(head).ok().map(|(it, _)| it)
}

pub(super) fn raft_keep_alive<M: StateMachine>(head: &[u8]) -> Option<raft::Message<M>> {
    const APPEND_ENTRIES: u32 = 2;
    const INSTALL_SNAPSHOT: u32 = 6;
    let (APPEND_ENTRIES | INSTALL_SNAPSHOT, term) = variant_and_epoch(head)? else {
        return None;
    };
    let empty = raft::Message::AppendEntries {
        term,
        previous: Position::default(),
        entries: Entries::default(),
        commit: 0,
        round: 0,
    };
    empty.keep_alive()
}

pub(super) fn multi_paxos_keep_alive<M: StateMachine>(
    head: &[u8],
) -> Option<multi_paxos::Message<M>> {
    const PROMISE: u32 = 1;
    const COMPACTED: u32 = 2;
    const ACCEPT: u32 = 3;
    const INSTALL: u32 = 8;
    let empty = match variant_and_epoch(head)? {
        (PROMISE | COMPACTED, ballot) => multi_paxos::Message::Promise {
            ballot,
            after: 0,
            votes: Entries::default(),
            last: 0,
        },
        (ACCEPT | INSTALL, ballot) => multi_paxos::Message::Accept {
            ballot,
            after: 0,
            entries: Entries::default(),
            commit: 0,
            round: 0,
        },
        _ => return None,
    };
    empty.keep_alive()
}
