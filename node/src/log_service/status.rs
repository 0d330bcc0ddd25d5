//! What a node reports about itself and its followers.

use std::collections::BTreeMap;

use quorate::protocol::{ProcessId, ProcessSet};
use quorate::timing::LATENCY_MAX;

use super::{KeyValueSettings, Machine, Role, Status, View};
use crate::advice;
use crate::storage::DiskSpace;

/// The number of consecutive rejections after which the leader reports that a follower has lost
/// data. A rejection counts only if the follower had acknowledged the entries. One rejection is not
/// enough, because it may be a delayed message from an earlier connection.
const REJECTIONS: u32 = 3;

const FORGETFUL: &str = "a follower has lost entries that it had acknowledged: its disk is an \
                         older copy. Stop the follower, because it could help elect a leader that \
                         lacks these entries. With Raft, then run `quorate member replace`";

#[derive(Debug, Default)]
pub(super) struct Observations {
    /// Each follower's number of consecutive rejections under this leader. See `REJECTIONS`.
    rejections: BTreeMap<ProcessId, u32>,
}

impl Observations {
    pub(super) fn on_response(&mut self, from: ProcessId, has_forgotten: bool, is_users: bool) {
        if !has_forgotten {
            self.rejections.remove(&from);
        } else {
            let count = self.rejections.entry(from).or_default();
            *count += 1;
            if *count == REJECTIONS {
                tracing::error!(node = from.0, "{}", advice::for_node(is_users, FORGETFUL));
            }
        }
    }

    pub(super) fn on_leadership_change(&mut self) {
        self.rejections.clear();
    }

    pub(super) fn status(
        &self,
        me: ProcessId,
        voters: ProcessSet,
        settings: &KeyValueSettings,
        disk: &DiskSpace,
        state: &View<'_, impl Machine>,
    ) -> Status {
        let (role, matched) = match &state.leadership {
            None if state.campaigns => (Role::Candidate, Vec::new()),
            None => (Role::Follower, Vec::new()),
            Some(leader) => {
                let matched = leader.progress.iter().map(|progress| progress.matched);
                let servers = (0..).map(ProcessId).zip(matched);
                let others = servers.filter(|(server, _)| *server != me);
                let silence = settings.heartbeat * (u32::from(leader.unanswered) + 1);
                // Followers with slow disks can be silent for two syncs.
                let tolerated = settings.election.max(2 * LATENCY_MAX + settings.heartbeat);
                // After a quorum has responded, only the next heartbeat resets `unanswered`.
                let heard = voters
                    .iter()
                    .filter(|it| *it == me || leader.heard.contains(*it));
                let role = match silence <= tolerated || 2 * heard.count() > voters.len() {
                    true => Role::Leader,
                    false => Role::LeaderWithoutQuorum,
                };
                (role, others.collect())
            }
        };
        let forgetful = self.rejections.iter();
        let forgetful = forgetful.filter(|(_, count)| **count >= REJECTIONS);
        Status {
            node: me,
            role,
            term: state.epoch,
            leader: state.leader,
            commit: state.commit,
            last: state.last,
            snapshot: state.compacted(),
            keys: state.applied.machine.keys(),
            matched,
            forgetful: forgetful.map(|(follower, _)| *follower).collect(),
            is_disk_low: disk.is_low(),
        }
    }
}
