//! A directed run for a situation that fewer than one seed in a thousand reaches.

use futures_util::future::{join_all, try_join_all};
use quorate_node::environment::timeout;
use quorate_node::key_value::MemberSettings;

use super::healing::heal_all;
use super::slow_links::{ballast, restart_sends_no_values, write_ballast};
use super::{serve_multi_paxos, start};
use crate::injection::isolate;
use crate::plan::directed_plan;
use crate::protocol::Protocol;

/// Deposes a Multi-Paxos leader that holds many uncommitted votes, and then runs the drill that
/// restarts all nodes on slow links. Returns `None` if a check has timed out.
pub async fn restart_with_stale_votes() -> Option<()> {
    let mut plan = directed_plan();
    plan.protocol = Protocol::MultiPaxos;
    plan.settings.nodes = 3;
    plan.settings.node = Default::default();
    plan.settings.limits = MemberSettings::default().limits;
    let election = plan.settings.raft.election;
    let run = start(plan, serve_multi_paxos);
    heal_all(&run).await?;
    let client = run.client();
    let mut sessions = try_join_all((0..60).map(|_| client.session())).await.ok()?;
    let leader = run.monitor().leader.1;
    let isolation = isolate(leader);
    let puts = (sessions.iter_mut()).map(|it| it.put(ballast(0), vec![0; 4000].into()));
    let _ = timeout(election / 2, join_all(puts)).await;
    write_ballast(&run, 1, 1).await?;
    drop(isolation);
    restart_sends_no_values(&run, leader).await
}
