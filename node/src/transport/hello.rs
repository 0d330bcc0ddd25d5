//! Who speaks: the first frame of either side.

use serde::{Deserialize, Serialize};

use super::{Error, frame};
use crate::storage::{Disks, Incarnation};
use quorate::protocol::ProcessId;

/// The version of what follows. Others are refused. Since 2 an entry of Raft's log that opens a session carries the limit by
/// which sessions end. Since 3 a hello names the nodes' disks. Since 4 a status has the alarm of a disk that is nearly full, and there are backups.
/// Since 5 sessions belong to clients with ids, and operators have places of their own.
/// Since 6 a server of Raft has a message of its own for a leader whose term is stale. Since 7 the status of every service has the disk's alarm.
pub const VERSION: u16 = 7;

/// The first bytes of the first frame after its length, in every version.
pub(super) const NAME: &[u8] = b"quorate";

/// Bytes of the longest first frame.
pub(super) const HELLO_MAX: usize = 1 << 12;

/// A node that keeps a [`Roster`](super::Roster) adds this id to the disks in its hello to a
/// client. Older clients ignore the disks, but would reject any other addition.
const HAS_ROSTERS: ProcessId = ProcessId(u16::MAX);

/// The identity of a speaker: cluster, protocol, node or client.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct Hello {
    /// The cluster's name.
    pub cluster: String,
    /// The protocol that the cluster's nodes run.
    pub protocol: String,
    /// The node or client that says hello.
    pub speaker: Speaker,
    /// The incarnations of the nodes' stores, as far as the speaker knows them. A client knows none.
    pub disks: Disks,
}

/// One side of a connection: a node or a client.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub enum Speaker {
    /// A node of the cluster: that of this process.
    Node(ProcessId),
    /// Somebody who asks something of it.
    Client,
    /// A new node, which does not run yet: it is being [introduced](super::introduce).
    NewNode(ProcessId),
    /// Somebody who asks how the node is. It need not wait for a place among the clients.
    Operator,
}

impl Speaker {
    /// The node that speaks; `None` for a client.
    pub(super) fn node(self) -> Option<ProcessId> {
        match self {
            Self::Node(node) | Self::NewNode(node) => Some(node),
            Self::Client | Self::Operator => None,
        }
    }
}

/// The listener's answer to a hello: its own, or the reason why it refuses.
pub(super) type Answer = Result<Hello, String>;

impl Hello {
    /// Whether the other side is of the same cluster and protocol, and no node has different disks there and here.
    ///
    /// # Errors
    ///
    /// The difference.
    pub fn check(&self, found: &Self) -> Result<(), Error> {
        if found.cluster != self.cluster {
            return Err(Error::OtherCluster {
                found: found.cluster.clone(),
                expected: self.cluster.clone(),
            });
        }
        if found.protocol != self.protocol {
            return Err(Error::OtherProtocol {
                found: found.protocol.clone(),
                expected: self.protocol.clone(),
            });
        }
        if let (Some(expected), Some(found)) = (self.cluster_size(), found.cluster_size())
            && found != expected
        {
            return Err(Error::OtherSize { found, expected });
        }
        let mut disks = self.disks.iter();
        let other = disks.find(|(node, disk)| {
            let there = found.disks.get(node);
            there.is_some_and(|there| there != *disk)
        });
        match other {
            Some((node, _)) => Err(Error::OtherDisk { node: *node }),
            None => Ok(()),
        }
    }

    /// This hello, as a node that keeps a roster says it to a client.
    pub(super) fn with_rosters(mut self) -> Self {
        self.disks.insert(HAS_ROSTERS, Incarnation::none());
        self
    }

    pub(super) fn has_rosters(&self) -> bool {
        self.disks.contains_key(&HAS_ROSTERS)
    }

    /// The number of nodes, if the speaker is a running node that knows their disks.
    fn cluster_size(&self) -> Option<usize> {
        let is_known = matches!(self.speaker, Speaker::Node(_)) && !self.disks.is_empty();
        is_known.then_some(self.disks.len())
    }
}

/// The frame with this first in it.
pub(super) fn first(value: &impl Serialize) -> Result<Vec<u8>, Error> {
    let mut encoded = [NAME, &VERSION.to_le_bytes()].concat();
    postcard::to_io(value, &mut encoded).map_err(Error::NotEncoded)?;
    match u32::try_from(encoded.len()) {
        Ok(length) if encoded.len() <= HELLO_MAX => {
            Ok([&length.to_le_bytes(), &encoded[..]].concat())
        }
        Ok(_) | Err(_) => Err(Error::TooLong { max: HELLO_MAX }),
    }
}

/// Decodes a first frame. Refuses one of another version.
pub(super) fn read<T: serde::de::DeserializeOwned>(frame: &[u8]) -> Result<T, Error> {
    let rest = frame.strip_prefix(NAME).ok_or(Error::Foreign)?;
    let (version, encoded) = rest.split_first_chunk().ok_or(Error::Foreign)?;
    match u16::from_le_bytes(*version) {
        VERSION => frame::decode(encoded),
        found => Err(Error::Version { found }),
    }
}
