//! Drops retransmissions of a message while its first copy is in flight.
//!
//! A protocol resends a message when the response is late. Such a *repeat* is needless, because a
//! live connection loses nothing. On a slow link, repeats also delay the response further.
//!
//! The transport therefore drops the repeat, and sends a [mark](super::control::Control::Mark)
//! instead. The peer echoes the mark once it has read the first copy. Repeats can then be sent
//! again. To the protocol, a dropped repeat is an ordinary message loss.

use std::collections::VecDeque;

use foldhash::{HashMap, HashMapExt};

use crate::environment::Tunable;

/// The filter remembers at least this many of the most recent messages.
const REMEMBERED: Tunable = Tunable::new("remembered messages", 1, 1 << 13);
/// The filter drops a few more repeats after the peer has read a message, because the peer must
/// write the message to disk before responding. The filter drops one repeat for every
/// `BYTES_PER_GRACE` bytes of the message, and at most `GRACE_MAX` repeats.
const BYTES_PER_GRACE: Tunable = Tunable::new("bytes for each dropped repeat", 16, 1 << 15);
const GRACE_MAX: usize = 8;

/// The key by which repeats of a message are recognised.
#[derive(Clone, Copy, Debug)]
pub(super) enum Identity {
    /// The hash of the message's bytes.
    Hash(u64),
    /// The message's sequence number. If message 5 is missing, the receiver discards messages 6 and
    /// up. Once 5 is resent, the filter must therefore let 6 and up through again. Otherwise the
    /// receiver would never catch up under load.
    Position(u64),
}

#[derive(Clone, Copy, Debug)]
struct Sent {
    /// The number of marks sent before the message. An echo of a later mark confirms its arrival.
    marks: u64,
    /// The number of repeats still to drop after the echo.
    grace: usize,
}

impl Sent {
    /// Returns whether to drop a repeat of this message. `echoed` is the highest echoed mark.
    fn drops(&mut self, echoed: u64) -> bool {
        let is_read = self.marks < echoed;
        let drops = !is_read || self.grace > 0;
        self.grace = self.grace.saturating_sub(is_read.into());
        drops
    }
}

/// A connection's retransmission filter. It remembers the recently sent messages.
#[derive(Debug)]
pub(super) struct Repeats {
    newer: HashMap<u64, Sent>,
    older: HashMap<u64, Sent>,
    /// The sent messages that have a position, in ascending order.
    sequence: VecDeque<(u64, Sent)>,
    /// The number of the latest mark. It is not reset on reconnection.
    marks: u64,
    echoed: u64,
}

impl Repeats {
    pub(super) fn new() -> Self {
        Self {
            newer: HashMap::new(),
            older: HashMap::new(),
            sequence: VecDeque::new(),
            marks: 0,
            echoed: 0,
        }
    }

    /// Returns whether a message should be sent, and if so remembers it. `bytes` is the message's
    /// size.
    pub(super) fn admit(&mut self, identity: Identity, bytes: usize) -> bool {
        let (marks, grace) = (self.marks, (bytes / BYTES_PER_GRACE.get()).min(GRACE_MAX));
        match identity {
            Identity::Hash(hash) => self.admit_hash(hash, Sent { marks, grace }),
            // Drop at least one repeat after the echo, because a needless retransmission causes all
            // later messages to be resent too.
            Identity::Position(position) => {
                let grace = grace.max(1);
                self.admit_position(position, Sent { marks, grace })
            }
        }
    }

    fn admit_hash(&mut self, hash: u64, sent: Sent) -> bool {
        let earlier = (self.newer.get_mut(&hash)).or_else(|| self.older.get_mut(&hash));
        if earlier.is_some_and(|it| it.drops(self.echoed)) {
            return false;
        }
        if self.newer.len() >= REMEMBERED.get() {
            std::mem::swap(&mut self.newer, &mut self.older);
            self.newer.clear();
        }
        self.newer.insert(hash, sent);
        true
    }

    fn admit_position(&mut self, position: u64, sent: Sent) -> bool {
        let place = self.sequence.partition_point(|(it, _)| *it < position);
        let earlier = self
            .sequence
            .get_mut(place)
            .filter(|(it, _)| *it == position);
        if earlier.is_some_and(|(_, it)| it.drops(self.echoed)) {
            return false;
        }
        self.sequence.truncate(place);
        self.sequence.push_back((position, sent));
        if self.sequence.len() > 2 * REMEMBERED.get() {
            self.sequence.pop_front();
        }
        true
    }

    pub(super) fn next_mark(&mut self) -> u64 {
        self.marks += 1;
        self.marks
    }

    pub(super) fn on_echo(&mut self, mark: u64) {
        self.echoed = self.echoed.max(mark.min(self.marks));
    }

    /// Forgets all messages when the connection ends. Any of them may have been lost, so their
    /// retransmissions must be sent.
    pub(super) fn clear(&mut self) {
        self.newer.clear();
        self.older.clear();
        self.sequence.clear();
    }
}
