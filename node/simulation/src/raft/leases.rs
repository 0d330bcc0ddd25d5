//! A directed run in which a leader with a lease is deposed, and then gets a read.

use quorate_node::key_value::MemberSettings;

use super::clients::write;
use super::healing::heal_all;
use super::{serve, start};
use crate::injection::isolate;
use crate::plan::directed_plan;
use crate::protocol::Protocol;
use crate::service::{PATIENCE, Service};
use crate::world::{clock, scheduler};

/// What keeps a leader from noticing its successor.
#[derive(Clone, Copy, Debug)]
pub enum Absence {
    /// It is isolated from its peers.
    Isolated,
    /// It is also paused until its successor has committed a write.
    Paused,
}

/// The leader's clock runs at `percent` of the true speed, and the others at 105 %. Returns `None`
/// if a check has timed out.
pub async fn read_at_deposed_leader(percent: u32, absence: Absence) -> Option<()> {
    let mut plan = directed_plan();
    plan.protocol = Protocol::Raft;
    plan.settings.nodes = 3;
    plan.settings.leases = true;
    plan.settings.node = Default::default();
    plan.settings.raft = Default::default();
    plan.settings.limits = MemberSettings::default().limits;
    let run = start(plan, serve);
    heal_all(&run).await?;
    let key = run.workload.unique_key();
    let mut session = run.client().session().await.ok()?;
    let first = Some(run.workload.short_number());
    write(&run, &mut session, key, first).await.ok()?;

    let leader = run.monitor().leader.1;
    let mut drifts = Vec::new();
    for node in run.members() {
        let speed = if node == leader { percent } else { 105 };
        drifts.push(clock::drift(node, speed));
    }
    run.read_at(leader, key, PATIENCE).await;
    let _isolation = isolate(leader);
    let pause = match absence {
        Absence::Isolated => None,
        Absence::Paused => Some(scheduler::pause(leader)),
    };
    let second = Some(run.workload.short_number());
    write(&run, &mut session, key, second).await.ok()?;
    drop(pause);
    run.read_at(leader, key, PATIENCE).await;
    Some(())
}
