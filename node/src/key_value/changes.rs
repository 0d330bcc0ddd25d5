//! Membership changes as commands of the [`Map`](super::Map).
//!
//! [`Command`] cannot get a new variant, so a change is a put of a reserved key. The key is longer
//! than any that a node accepts from a client. A snapshot ends with a chunk that has only this key.

use std::collections::BTreeMap;

use bytes::Bytes;
use quorate::protocol::{ProcessId, ProcessSet};
use quorate::raft::{Entry, Membership};
use serde::{Deserialize, Serialize};

use super::{Command, KEY_MAX};
use crate::transport::{Member, Roster};

pub(super) static RESERVED_KEY: [u8; KEY_MAX + 2] = [u8::MAX; KEY_MAX + 2];

/// The value of a put of the reserved key. Its encoding is a stored format.
#[derive(Debug, Serialize, Deserialize)]
pub(super) enum Update {
    /// A configuration entry of Raft.
    Membership(Membership),
    /// The addresses and disks of all members. It is committed before a membership needs it.
    Members(BTreeMap<ProcessId, Member>),
}

impl Update {
    #[inline]
    pub(super) fn in_command(command: &Command) -> Option<Self> {
        match command {
            Command::Put { key, value } if key.len() == RESERVED_KEY.len() => decode(key, value),
            _ => None,
        }
    }

    pub(super) fn is_in(entry: &Entry<Command>) -> bool {
        matches!(entry, Entry::Command { command, .. } if Self::in_command(command).is_some())
    }

    pub(super) fn command(&self) -> Command {
        Command::Put {
            key: Bytes::from_static(&RESERVED_KEY),
            value: encode(self).into(),
        }
    }
}

/// The result of all updates so far. Its encoding is a stored format.
#[derive(Clone, Debug, Default, Eq, Hash, PartialEq, Serialize, Deserialize)]
pub(super) struct Changes {
    pub(super) count: u64,
    pub(super) membership: Option<Membership>,
    members: BTreeMap<ProcessId, Member>,
}

impl Changes {
    pub(super) fn apply(&mut self, update: Update) {
        self.count += 1;
        match update {
            Update::Membership(membership) => self.membership = Some(membership),
            Update::Members(members) => self.members = members,
        }
    }

    /// The roster of a cluster that was created with the nodes `first`.
    pub(super) fn roster(&self, first: ProcessSet) -> Roster {
        Roster {
            version: self.count,
            first,
            membership: self.membership.unwrap_or(Membership::new(first)),
            members: self.members.clone(),
        }
    }
}

pub(super) fn encode(value: &impl Serialize) -> Vec<u8> {
    postcard::to_stdvec(value).expect("numbers, strings and maps have an encoding")
}

/// The value of a pair, if the pair has the reserved key.
#[cold]
pub(super) fn decode<'a, T: Deserialize<'a>>(key: &[u8], value: &'a [u8]) -> Option<T> {
    (key == RESERVED_KEY).then(|| postcard::from_bytes(value).ok())?
}
