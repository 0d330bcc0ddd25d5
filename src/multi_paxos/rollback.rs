//! Detects a disk that was rolled back, and raises an [`Alarm`]. Paxos assumes that no disk is.
//!
//! Ballots cannot reveal a conflict with a chosen value, because a leader sends chosen values under
//! its own ballot. A follower therefore compares the values themselves.
//!
//! A follower acknowledges its chosen slots without receiving them, so the conflicting values may
//! never be sent. The leader therefore names the value that *precedes* an Accept, as Raft does,
//! until the follower has acknowledged a slot. It sends only a fingerprint, because a large value
//! would delay each failover on a slow link.

use core::hash::Hasher;

use fnv::FnvHasher;
use postcard::ser_flavors::Flavor;
use serde::Serialize;

use super::{Ballot, Message, Phase, Role, Rules, ServerStep, Slot};
use crate::protocol::ProcessId;
use crate::replicated_log::{Alarm, Entries, Entry, Output, StateMachine};

/// A fingerprint covers this many bytes of an entry's encoding. The limit keeps heartbeats cheap.
const FINGERPRINTED_BYTES: usize = 1 << 10;

impl<M: StateMachine, R: Rules> ServerStep<'_, M, R> {
    /// Reminds a follower of its acknowledgement if it lacks a slot that this covers. The leader
    /// cannot judge the `Missing` itself, because that may be older than the acknowledgement.
    pub(super) fn remind(&mut self, follower: ProcessId, missing: Slot) {
        if let Role::Leader(leader) = &self.state.role
            && self.protocol.extensions.rollback_checks
            && missing <= leader.progress[follower].matched
        {
            let reminder = Message::Reminder {
                ballot: self.state.promised,
                acknowledged: leader.progress[follower].matched,
            };
            self.send(follower, reminder);
        }
    }

    /// Names the value in slot `after`, unless the follower has responded with an acknowledgement.
    /// The message may be lost, so the leader repeats it before each Accept.
    #[inline(always)]
    pub(super) fn send_previous(&mut self, to: ProcessId, after: Slot) {
        if let Role::Leader(leader) = &self.state.role
            && leader.progress[to].matched == 0
        {
            self.send_fingerprint(to, after);
        }
    }

    /// Names the value in `slot`, unless that is compacted.
    pub(super) fn send_fingerprint(&mut self, to: ProcessId, slot: Slot) {
        if self.protocol.extensions.rollback_checks
            && let Some(value) = self.state.log.value(slot)
        {
            let message = Message::Fingerprint {
                ballot: self.state.promised,
                slot,
                fingerprint: fingerprint_of(value),
            };
            self.send(to, message);
        }
    }

    /// The alarm that `message` raises, if any. The server calls this before it changes anything.
    #[inline]
    pub(super) fn alarm_for(&self, message: &Message<M>) -> Option<Alarm> {
        match *message {
            Message::Reminder {
                ballot,
                acknowledged,
            } => {
                let has_slot = self.acknowledged(ballot) >= acknowledged;
                let has_lost =
                    (self.protocol.rules).has_lost(self.state.promised, ballot, has_slot);
                has_lost.then_some(Alarm::Lost {
                    index: acknowledged,
                })
            }
            Message::Fingerprint {
                ballot,
                slot,
                fingerprint,
            } => {
                let differs = fingerprint_of(self.final_value(ballot, slot)?) != fingerprint;
                differs.then_some(Alarm::Contradicted { index: slot })
            }
            Message::Accept {
                ballot,
                after,
                ref entries,
                ..
            } => self.check_proposals(ballot, after, entries),
            _ => None,
        }
    }

    #[inline]
    fn check_proposals(
        &self,
        ballot: Ballot,
        after: Slot,
        entries: &Entries<M::Command>,
    ) -> Option<Alarm> {
        for (slot, (_, proposed)) in (after + 1..=self.state.commit).zip(entries.iter()) {
            let chosen = self.final_value(ballot, slot);
            if chosen.is_some_and(|chosen| chosen != proposed) {
                return Some(Alarm::Contradicted { index: slot });
            }
        }
        None
    }

    /// The value that the leader of `ballot` must have in `slot`, if this server knows it.
    fn final_value(&self, ballot: Ballot, slot: Slot) -> Option<&Entry<M::Command>> {
        let is_bound = self.protocol.rules.is_bound(self.state.promised, ballot);
        if is_bound && slot <= self.state.commit {
            self.state.log.value(slot)
        } else {
            None
        }
    }

    /// Stops the server permanently, because of a message of `ballot`. The server first enters that
    /// ballot, as for any other message of a leader, which also stores its commit index.
    pub(super) fn raise(&mut self, ballot: Ballot, alarm: Alarm) {
        self.promise(Phase::Two, ballot);
        self.become_follower(None);
        self.state.alarm = Some(alarm);
        self.output(Output::Alarm(alarm));
    }
}

/// The FNV-1a hash of the beginning of a value's encoding, which is the same in all releases.
fn fingerprint_of(value: &impl Serialize) -> u64 {
    let mut hasher = FnvHasher::default();
    let prefix = HashedPrefix {
        hasher: &mut hasher,
        room: FINGERPRINTED_BYTES,
    };
    // The error only ends the encoding once the prefix is complete.
    let _ = postcard::serialize_with_flavor(value, prefix);
    hasher.finish()
}

/// Passes the first bytes of an encoding to a hasher.
struct HashedPrefix<'a> {
    hasher: &'a mut FnvHasher,
    /// The number of bytes that may follow.
    room: usize,
}

impl Flavor for HashedPrefix<'_> {
    type Output = ();

    fn try_push(&mut self, byte: u8) -> postcard::Result<()> {
        if self.room == 0 {
            return Err(postcard::Error::SerializeBufferFull);
        }
        self.room -= 1;
        self.hasher.write_u8(byte);
        Ok(())
    }

    fn finalize(self) -> postcard::Result<()> {
        Ok(())
    }
}
