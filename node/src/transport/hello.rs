//! The hello: the first frame in each direction, which identifies its sender.

use std::time::Duration;

use quorate::codec;
use serde::{Deserialize, Serialize};

use super::{Error, frame};
use crate::compatibility::{
    HAS_LAYOUTS, HAS_LAYOUTS_2, HAS_ROSTERS, HAS_VIEWS, NAME, SHRINKING, SLOW_DISK, VERSION,
    WITH_LEASES, name_of_reads,
};
use crate::environment::roster_rules;
use crate::storage::DiskDelay;
use quorate::protocol::ProcessId;
use quorate::roster::{Disks, Incarnation};

/// The maximum size of a hello, in bytes.
pub(super) const HELLO_MAX: usize = 1 << 12;

/// The handshake message, which identifies one side of a connection.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct Hello {
    /// The cluster's name.
    pub cluster: String,
    /// The protocol that the cluster's nodes run.
    pub protocol: String,
    /// The sender.
    pub speaker: Speaker,
    /// The store ids (incarnations) that the sender knows, by node. Comparing these ids detects a
    /// replaced disk.
    pub disks: Disks,
}

/// One side of a connection: a node or a client.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub enum Speaker {
    /// A running node with this id.
    Node(ProcessId),
    /// A client.
    Client,
    /// A new node that is not running yet, because it is still being
    /// [introduced](super::Introduction).
    NewNode(ProcessId),
    /// A client that requests the node's status. Operators have separate connection slots.
    Operator,
}

impl Speaker {
    /// The node's id, or `None` for a client or an operator.
    pub(super) fn node(self) -> Option<ProcessId> {
        match self {
            Self::Node(node) | Self::NewNode(node) => Some(node),
            Self::Client | Self::Operator => None,
        }
    }
}

/// The listener's response to a hello: its own hello, or its reason for refusing the connection.
pub(super) type Answer = Result<Hello, String>;

impl Hello {
    /// Compares this hello with the received hello `found`. Both must agree on the cluster's name,
    /// protocol and size, and on the id of each node's store. Two running nodes must also agree on
    /// leases.
    ///
    /// # Errors
    ///
    /// If the hellos disagree. The error describes the first mismatch.
    pub fn check(&self, found: &Self) -> Result<(), Error> {
        if found.cluster != self.cluster {
            return Err(Error::OtherCluster {
                found: found.cluster.clone(),
                expected: self.cluster.clone(),
            });
        }
        if found.protocol_without_leases() != self.protocol_without_leases() {
            return Err(Error::OtherProtocol {
                found: found.protocol.clone(),
                expected: self.protocol.clone(),
            });
        }
        if let (Speaker::Node(me), Speaker::Node(node)) = (self.speaker, found.speaker)
            && self.has_leases() != found.has_leases()
        {
            let why = format!(
                "it has reads = {}, but node {} has reads = {}, so a read could be stale: give all \
                 nodes the setting with which the cluster was created",
                name_of_reads(found.has_leases()),
                me.0,
                name_of_reads(self.has_leases())
            );
            return Err(Error::OtherSettings { node, why });
        }
        if let (Some(expected), Some(found)) = (self.cluster_size(), found.cluster_size())
            && found != expected
        {
            return Err(Error::OtherSize { found, expected });
        }
        if roster_rules().trusts(&self.disks, &found.disks) {
            return Ok(());
        }
        let mut nodes = self
            .speaker
            .node()
            .into_iter()
            .chain(self.disks.keys().copied());
        let node = nodes.find(|node| self.disagrees_about(*node, found));
        let node = node.expect("the disks of some node differ");
        Err(Error::OtherDisk { node })
    }

    pub(crate) fn with_leases(mut self) -> Self {
        self.protocol.push_str(WITH_LEASES);
        self
    }

    fn has_leases(&self) -> bool {
        self.protocol.ends_with(WITH_LEASES)
    }

    /// The protocol's name as clients and stores know it.
    pub fn protocol_without_leases(&self) -> &str {
        let name = self.protocol.strip_suffix(WITH_LEASES);
        name.unwrap_or(&self.protocol)
    }

    fn disagrees_about(&self, node: ProcessId, other: &Self) -> bool {
        let disks = self.disks.get(&node).zip(other.disks.get(&node));
        disks.is_some_and(|(here, there)| here != there)
    }

    /// Adds a dummy entry to `disks` to tell clients that this node supports membership changes.
    pub(super) fn with_rosters(mut self) -> Self {
        self.disks
            .insert(HAS_ROSTERS, Incarnation::new(String::new()));
        self
    }

    pub(super) fn has_rosters(&self) -> bool {
        self.disks.contains_key(&HAS_ROSTERS)
    }

    /// Adds a dummy entry to `disks` to tell clients that this node keeps views for its readers.
    pub(super) fn with_views(mut self) -> Self {
        self.disks
            .insert(HAS_VIEWS, Incarnation::new(String::new()));
        self
    }

    /// Adds dummy entries to `disks` to tell clients that they can request this node's layouts.
    pub(super) fn with_layouts(mut self) -> Self {
        for id in [HAS_LAYOUTS, HAS_LAYOUTS_2] {
            self.disks.insert(id, Incarnation::new(String::new()));
        }
        self
    }

    pub(super) fn has_layouts(&self) -> bool {
        self.disks.contains_key(&HAS_LAYOUTS)
    }

    pub(super) fn with_disk_delay(mut self, delay: Option<DiskDelay>) -> Self {
        let (id, time) = match delay {
            Some(DiskDelay::Slow(time)) => (SLOW_DISK, time),
            Some(DiskDelay::Shrinking(time)) => (SHRINKING, time),
            None => return self,
        };
        self.disks
            .insert(id, Incarnation::new(time.as_millis().to_string()));
        self
    }

    pub(super) fn disk_delay(&self) -> Option<DiskDelay> {
        let time = |id| {
            self.disks
                .get(&id)?
                .name()
                .parse()
                .ok()
                .map(Duration::from_millis)
        };
        (time(SHRINKING).map(DiskDelay::Shrinking)).or(time(SLOW_DISK).map(DiskDelay::Slow))
    }

    /// The cluster size that `disks` implies. `None` unless a running node sent a non-empty map.
    fn cluster_size(&self) -> Option<usize> {
        let is_known = matches!(self.speaker, Speaker::Node(_)) && !self.disks.is_empty();
        is_known.then_some(self.disks.len())
    }
}

/// Encodes the first frame of a connection: the magic bytes, the wire version and the value.
pub(super) fn first(value: &impl Serialize) -> Result<Vec<u8>, Error> {
    let mut encoded = [NAME, &VERSION.to_le_bytes()].concat();
    postcard::serialize_with_flavor(value, &mut encoded)
        .map_err(codec::encoding_cause)
        .map_err(Error::NotEncoded)?;
    match u32::try_from(encoded.len()) {
        Ok(length) if encoded.len() <= HELLO_MAX => {
            Ok([&length.to_le_bytes(), &encoded[..]].concat())
        }
        Ok(_) | Err(_) => Err(Error::TooLong { max: HELLO_MAX }),
    }
}

/// Decodes the first frame of a connection. Fails if the sender uses a different wire version.
pub(super) fn read<T: serde::de::DeserializeOwned>(frame: &[u8]) -> Result<T, Error> {
    let rest = frame.strip_prefix(NAME).ok_or(Error::Foreign)?;
    let (version, encoded) = rest.split_first_chunk().ok_or(Error::Foreign)?;
    match u16::from_le_bytes(*version) {
        VERSION => frame::decode(encoded),
        found => Err(Error::Version { found }),
    }
}
