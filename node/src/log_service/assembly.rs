//! Builds a node with the service of a replicated log.

use std::time::Duration;

use quorate::multi_paxos::MultiPaxos;
use quorate::raft::{ConfigurationError, Limits, Raft};
use quorate::roster::{Address, Relocation, Roster};
use quorate::timing::{LogTimeouts, ROUND_TRIP_MAX};

use super::{KeyValueSettings, LogService, Machine, MemberService};
use crate::runtime::{Assembly, Error, NodeSettings, Site};
use crate::storage::DiskSpace;
use crate::transport::Peers;

/// The extra time that a new node waits before campaigning, so that peers can finish handshakes.
/// TCP, TLS and the hello take one round trip each.
const HANDSHAKE: Duration = ROUND_TRIP_MAX.saturating_mul(3);

/// An upper bound on the encoded size of a session: its client's id, three numbers and a reply.
const SESSION_BYTES: usize = 64;

/// A Multi-Paxos server persists its commit index at least once per this many committed slots.
/// After a restart, the server relearns from its peers which slots beyond that index are chosen.
const UNMARKED_MAX: u64 = 32;

/// The settings of a key-value node.
#[derive(Debug)]
#[non_exhaustive]
pub struct MemberSettings {
    /// Timeouts and compaction.
    pub service: KeyValueSettings,
    /// The protocol's flow control. The node keeps at most one session for each 64 bytes of the
    /// longest frame.
    pub limits: Limits,
    /// Whether a Raft leader serves reads from a [lease](quorate::raft::Extensions::leases). This is
    /// fixed when a cluster is created, and must be the same on all its nodes.
    pub leases: bool,
    /// Tracks the free space on the node's disk.
    pub disk: DiskSpace,
    /// A roster that shows that this node has joined, if it was added to an existing cluster.
    pub joined: Option<Roster>,
    /// New addresses for the members, from a change that is possibly still uncommitted.
    pub relocation: Option<Relocation>,
    /// Whether members may have addresses that are not [local](Address::is_local).
    pub allows_remote: bool,
    /// The listening address, and the version of the roster that assigned it. The node rebinds if a
    /// later roster assigns it another address. If this is `None`, the node never rebinds.
    pub listens_at: Option<(Address, u64)>,
    /// The newest roster that the node found during startup.
    pub(super) found: Option<Roster>,
}

impl Default for MemberSettings {
    fn default() -> Self {
        Self {
            service: KeyValueSettings::default(),
            limits: Limits {
                // Stay well below `backlog_max`, the disk backlog at which a node drops incoming
                // messages. Otherwise a burst of writes alone could make a leader drop its
                // followers' responses.
                uncommitted_bytes_max: NodeSettings::default().backlog_max / 4,
                // Keep this small, because a lagging follower may receive and apply all in-flight
                // entries in one iteration of its event loop.
                in_flight_bytes_max: 4 << 20,
                ..Limits::default()
            },
            leases: false,
            disk: DiskSpace::default(),
            joined: None,
            relocation: None,
            allows_remote: false,
            listens_at: None,
            found: None,
        }
    }
}

/// [`key_value::assemble`](crate::key_value::assemble) explains the probation of a new node.
pub(crate) async fn assemble_raft<M: Machine>(
    mut site: Site,
    settings: MemberSettings,
    extras: M::Extras,
) -> Result<Assembly<Raft<M>, MemberService<M>>, Error> {
    let is_new =
        settings.joined.is_none() && site.disks.is_empty() && site.store.bytes(site.me)? == 0;
    let roster = match settings.joined {
        Some(roster) => roster,
        None => {
            let disks = site.first_disks().await?;
            Roster::stored(&site.store)?.unwrap_or_else(|| Roster::new(&site.nodes, &disks))
        }
    };
    let (disks, disk) = (roster.first_disks(), site.store.incarnation()?);
    let peers = Peers::relocating(site.me, disk, roster, settings.relocation);
    if let Some(found) = &settings.found {
        peers.on_start(found);
    }
    let mut peers = peers.with_remote(settings.allows_remote);
    if let Some((address, version)) = settings.listens_at {
        peers = peers.with_listener_since(address, version);
    }
    if is_new {
        peers = peers.with_probation(site.settings.transport.redial_max + HANDSHAKE);
    }
    let store = service(&mut site, settings.service, settings.disk, extras);
    let (nodes, tls) = (site.nodes.clone(), site.tls.clone());
    let service = MemberService::new(store, &site.cluster, nodes, peers.clone(), tls);
    let protocol = service.protocol(within_frames(settings.limits, &site))?;
    let protocol = protocol.with_leases(settings.leases);
    site.assemble_with(disks, Some(peers), protocol, service)
}

pub(crate) async fn assemble_multi_paxos<M: Machine>(
    mut site: Site,
    mut settings: MemberSettings,
    extras: M::Extras,
) -> Result<Assembly<MultiPaxos<M>, LogService<M>>, Error> {
    if settings.leases {
        return Err(ConfigurationError::NoLeases.into());
    }
    settings.limits.unmarked_max = settings.limits.unmarked_max.min(UNMARKED_MAX);
    let limits = within_frames(settings.limits, &site);
    let protocol =
        MultiPaxos::new(site.nodes.len(), limits)?.deployed(&LogTimeouts::from(&settings.service));
    let service = service(&mut site, settings.service, settings.disk, extras);
    site.assemble(protocol, service).await
}

/// Limits the sessions to those that fit into a frame, because a snapshot has them in one chunk.
fn within_frames(mut limits: Limits, site: &Site) -> Limits {
    let sessions_max = (site.settings.transport.frame_max / SESSION_BYTES).max(1);
    if limits.sessions_max > sessions_max {
        tracing::warn!(
            sessions_max,
            "lowered the limit on sessions to fit into a frame"
        );
        limits.sessions_max = sessions_max;
    }
    limits
}

fn service<M: Machine>(
    site: &mut Site,
    settings: KeyValueSettings,
    disk: DiskSpace,
    extras: M::Extras,
) -> LogService<M> {
    // The runtime writes a checkpoint when the log reaches `log_bytes_max`. Set that limit well
    // above the snapshot threshold, so that a snapshot normally compacts the log first.
    let log_bytes_max = settings.snapshot_bytes.saturating_mul(4);
    site.settings.log_bytes_max = usize::try_from(log_bytes_max).unwrap_or(usize::MAX);
    LogService::with_extras(site.me, settings, extras).with_disk(disk)
}
