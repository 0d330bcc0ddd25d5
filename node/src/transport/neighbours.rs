//! The reports on disk space that nodes exchange.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::{Duration, Instant};

use quorate::protocol::{ProcessId, ProcessSet};
use tokio::sync::watch;

use super::control::{Control, Report};
use super::{Outbox, lock};
use crate::environment::elapsed;

/// The peers' connectivity and reported disk space.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Reports {
    /// The peers to which the node has a connection.
    pub(crate) connected: ProcessSet,
    /// The peers whose connection has ended or failed, and that have not reported since.
    pub(crate) unreachable: ProcessSet,
    /// The peers whose disks are nearly full.
    pub(crate) low: ProcessSet,
    /// The peers that have reported enough free space.
    pub(crate) with_space: ProcessSet,
    /// The leaders that need a node with a nearly full disk to form a quorum.
    pub(crate) in_need: ProcessSet,
}

/// The disk space reports of this node and its peers, shared between a service and its transport.
#[derive(Debug, Default)]
pub(crate) struct Neighbours {
    own: watch::Sender<Report>,
    reports: Mutex<Reports>,
    /// For each peer, the opening time of the connection that delivered its current report.
    sources: Mutex<BTreeMap<ProcessId, Instant>>,
}

impl Neighbours {
    pub(crate) fn reports(&self) -> Reports {
        *lock(&self.reports)
    }

    /// Whether a peer has opened its connection to this node within the last `time`.
    pub(crate) fn has_dialled_within(&self, peer: ProcessId, time: Duration) -> bool {
        lock(&self.sources)
            .get(&peer)
            .is_some_and(|opened| elapsed(*opened) < time)
    }

    /// Sends this node's report to all peers.
    pub(crate) fn announce(&self, report: Report) {
        self.own.send_replace(report);
    }

    pub(super) fn on_connection(&self, peer: ProcessId, is_open: bool) {
        let reports = &mut *lock(&self.reports);
        set(&mut reports.connected, peer, is_open);
        set(&mut reports.unreachable, peer, !is_open);
    }

    /// Records a peer's report.
    ///
    /// `opened` is the opening time of the connection that delivered `report`. A report from an
    /// older connection never replaces a report from a newer one.
    pub(super) fn on_report(&self, peer: ProcessId, opened: Instant, report: Report) {
        let sources = &mut *lock(&self.sources);
        if sources.get(&peer).is_some_and(|latest| opened < *latest) {
            return;
        }
        sources.insert(peer, opened);
        let reports = &mut *lock(&self.reports);
        // A restarted peer reports at once, before this node's next attempt to dial it.
        reports.unreachable.remove(peer);
        set(&mut reports.low, peer, report.is_low);
        set(&mut reports.with_space, peer, !report.is_low);
        set(&mut reports.in_need, peer, report.needs_all);
    }

    /// Sends this node's report now, and again whenever it changes. Never returns.
    pub(super) async fn keep_informed(&self, outbox: &Outbox) {
        let mut changes = self.own.subscribe();
        loop {
            let report = *changes.borrow_and_update();
            outbox.put_control(Control::Disk(report));
            changes.changed().await.expect("`self` holds the sender");
        }
    }
}

fn set(peers: &mut ProcessSet, peer: ProcessId, contains: bool) {
    match contains {
        true => peers.insert(peer),
        false => peers.remove(peer),
    }
}
