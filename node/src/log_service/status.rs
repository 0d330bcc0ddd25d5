//! What a node reports about itself and its followers.

use quorate::protocol::{ProcessId, ProcessSet};
use quorate::timing::LATENCY_MAX;

use super::{KeyValueSettings, Machine, Role, Status, View};
use crate::storage::DiskSpace;

pub(super) fn status(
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
        unused: Vec::new(),
        is_disk_low: disk.is_low(),
    }
}
