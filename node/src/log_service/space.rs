//! The service's policy for nearly full disks.
//!
//! When a follower's disk is nearly full, the policy depends on whether a quorum needs the
//! follower:
//!
//! * If not, the follower stops storing values, and falls behind.
//! * If so, the follower must keep up, so that deletes can commit and free some space. The leader
//!   refuses new values. The follower stores the values that are already in the leader's log, until
//!   its disk space is exhausted.

use std::sync::Arc;
use std::time::{Duration, Instant};

use quorate::protocol::{ProcessId, ProcessSet};

use super::{Machine, Refusal, View};
use crate::environment::{Levels, now};
use crate::storage::DiskSpace;
use crate::transport::{Neighbours, Report, Reports};

/// The minimum time between two attempts to transfer leadership. The leader refuses writes during
/// each attempt.
const HAND_OVER_INTERVAL: Duration = Duration::from_secs(5);

/// A restarted follower has nothing to respond to until the leader has dialled it again.
const REDIAL: Duration = Duration::from_secs(2);

#[derive(Debug)]
pub(super) struct Space {
    me: ProcessId,
    pub(super) disk: DiskSpace,
    pub(super) neighbours: Arc<Neighbours>,
    pub(super) voters: ProcessSet,
    /// The latest disk space report that this node has sent to its peers.
    announced: Report,
    silence: Silence,
    /// Whether the node is currently refusing its leader's values.
    is_behind: bool,
    next_hand_over: Instant,
}

/// Tracks which followers have stopped responding to this leader, even if they are still connected.
#[derive(Debug)]
struct Silence {
    period: Duration,
    /// The peers that have sent a message in the current period, and the period's end.
    heard: (ProcessSet, Instant),
    /// The voters that have sent no message since the previous period began.
    silent: ProcessSet,
}

impl Space {
    /// Creates the policy for the node `me`. `silence` is the interval at which a leader checks its
    /// followers. A follower counts as down if it has sent nothing since the previous check.
    pub(super) fn new(me: ProcessId, silence: Duration) -> Self {
        Self {
            me,
            disk: DiskSpace::default(),
            neighbours: Arc::default(),
            voters: ProcessSet::default(),
            announced: Report::default(),
            silence: Silence {
                period: silence,
                heard: (ProcessSet::default(), now()),
                silent: ProcessSet::default(),
            },
            is_behind: false,
            next_hand_over: now(),
        }
    }

    pub(super) fn on_message(&mut self, from: ProcessId) {
        self.silence.heard.0.insert(from);
        self.silence.silent.remove(from);
    }

    /// The voting peers that are connected and responsive, and have not reported a nearly full
    /// disk.
    fn able(&self, reports: Reports) -> ProcessSet {
        let able = reports.connected.without(reports.low);
        able.without(self.silence.silent).both(self.voters)
    }

    /// Whether a peer has no connection, or has stopped responding on one that is still open.
    pub(super) fn is_unreachable(&self, peer: ProcessId) -> bool {
        // A client chooses `peer`, and `contains` accepts only valid ids.
        let is_in = |peers: ProcessSet| peers.iter().any(|it| it == peer);
        if is_in(self.neighbours.reports().unreachable) {
            return true;
        }
        is_in(self.silence.silent) && !self.neighbours.has_dialled_within(peer, REDIAL)
    }

    fn has_quorum(&self, reports: Reports) -> bool {
        let own = !self.disk.is_low() && self.voters.contains(self.me);
        2 * (self.able(reports).len() + usize::from(own)) > self.voters.len()
    }

    /// Whether a connected peer has a nearly full disk, and the nodes with free space are too few
    /// to form a quorum.
    fn needs_all(&self, reports: Reports) -> bool {
        !reports.low.both(reports.connected).is_empty() && !self.has_quorum(reports)
    }

    /// If this node is the leader and must refuse new values for lack of space, returns the
    /// refusal. `has_queued_transfer` says whether a leadership transfer waits to be submitted.
    pub(super) fn refusal(
        &self,
        state: &View<'_, impl Machine>,
        has_queued_transfer: bool,
    ) -> Option<Refusal> {
        let leader = state.leadership.as_ref()?;
        if !self.disk.is_low() {
            return self.announced.needs_all.then_some(Refusal::DiskNearlyFull);
        }
        // If a new leader will soon be able to store the value, respond with `Full`, which makes
        // the client retry.
        let hands_over =
            has_queued_transfer || leader.transfer.is_some() || self.successor(state).is_some();
        Some(
            match hands_over && self.has_quorum(self.neighbours.reports()) {
                true => Refusal::Full,
                false => Refusal::DiskNearlyFull,
            },
        )
    }

    /// If a leadership transfer is due, returns a follower that has free space and all committed
    /// entries.
    fn successor(&self, state: &View<'_, impl Machine>) -> Option<ProcessId> {
        let leader = state.leadership.as_ref().filter(|_| self.disk.is_low())?;
        let reports = self.neighbours.reports();
        let (best, matched) = leader.most_advanced(self.able(reports).both(reports.with_space))?;
        (matched >= state.commit && now() >= self.next_hand_over).then_some(best)
    }

    /// Sends this node's disk space report to its peers if it has changed. Returns the target of a
    /// leadership transfer, if one is due.
    pub(super) fn update(&mut self, state: &View<'_, impl Machine>) -> Option<ProcessId> {
        let leads = state.leadership.is_some();
        self.silence.update(leads, self.voters);
        // Clear `is_behind` when the node becomes leader. `admits` normally clears the flag, but
        // runs only when a message arrives from another leader.
        self.is_behind &= !leads;
        let report = Report {
            is_low: self.disk.is_low(),
            needs_all: leads && self.needs_all(self.neighbours.reports()),
        };
        if std::mem::replace(&mut self.announced, report) != report {
            self.neighbours.announce(report);
        }
        let successor = self.successor(state)?;
        self.next_hand_over = now() + HAND_OVER_INTERVAL;
        let to = successor.0;
        tracing::warn!(to, "the disk is nearly full: transferring leadership");
        Some(successor)
    }

    pub(super) fn add_levels(&self, levels: &mut Levels) {
        let reports = self.neighbours.reports();
        let unable = (reports.low.either(reports.in_need)).either(self.silence.silent);
        let unable = unable.both(reports.connected).len();
        levels.empty("peers that count as silent or full", unable);
        let unknown = (reports.connected).without(reports.low.either(reports.with_space));
        levels.empty("peers without a report on their disks", unknown.len());
        let refusals = usize::from(self.is_behind) + usize::from(self.announced.needs_all);
        levels.empty("reasons to refuse values", refusals);
    }

    /// Whether the node has enough space and is not behind, so its leader's messages need no
    /// filtering.
    pub(super) fn is_ample(&self) -> bool {
        !self.is_behind && !self.disk.is_low()
    }

    /// Whether the node accepts a message from its leader. After refusing a value, the node refuses
    /// heartbeats too. Otherwise its heartbeat response would show that an entry is missing, and
    /// the leader would resend the value.
    pub(super) fn admits(&mut self, has_values: bool) -> bool {
        let reports = self.neighbours.reports();
        let is_spare =
            self.has_quorum(reports) && reports.in_need.both(reports.connected).is_empty();
        let refuses = self.disk.is_low() && (is_spare || self.disk.is_exhausted());
        let is_behind = refuses && (self.is_behind || has_values);
        match (std::mem::replace(&mut self.is_behind, is_behind), is_behind) {
            (false, true) => tracing::error!(
                "the disk is nearly full: the node stores no further values, and falls behind its \
                 leader until space is freed"
            ),
            (true, false) => tracing::info!("the node stores values again, and catches up"),
            _ => {}
        }
        !is_behind
    }
}

impl Silence {
    fn update(&mut self, leads: bool, voters: ProcessSet) {
        if !leads {
            // A follower counts no peer as silent, because it expects no messages from other
            // followers.
            (self.heard.0, self.silent) = (voters, ProcessSet::default());
        } else if now() >= self.heard.1 {
            self.silent = voters.without(self.heard.0);
            self.heard = (ProcessSet::default(), now() + self.period);
        }
    }
}
