//! The end of a run: a bare majority must serve, then all members must catch up, and finally all
//! data must survive a power cut.

use std::collections::BTreeMap;
use std::sync::Arc;

use quorate::protocol::{ProcessId, ProcessSet};
use quorate::raft::{Index, Membership, Stage};
use quorate::roster::{Address, Change, Objection};
use quorate_node::environment::sleep;
use quorate_node::transport::CallError;

use super::clients::check_backup;
use super::run::{Run, usable};
use crate::cluster::POLL;
use crate::events::Event;
use crate::injection::{disable, power_cycle};
use crate::outcome::Violation::{LaggingFollower, Unavailable};
use crate::outcome::count;
use crate::service::{PATIENCE, Service};
use crate::world::{pipe, scheduler};

pub(super) async fn write(run: &Run) -> Result<(), CallError> {
    run.write(&run.connect(PATIENCE)).await
}

/// The sets of voters whose majorities are needed: those of the committed membership, and those of
/// later memberships in the logs of healed nodes.
fn electorates(run: &Run, healed: ProcessSet) -> Vec<ProcessSet> {
    let committed = run.roster().membership;
    let monitor = run.monitor();
    let views = healed.iter().filter_map(|node| monitor.views.get(&node));
    let proposed = views
        .filter(|it| it.last > monitor.committed.index)
        .filter_map(|it| it.proposed);
    let sets = |it: Membership| {
        [
            it.voters,
            if it.stage == Stage::Joint {
                it.next
            } else {
                it.voters
            },
        ]
    };
    [committed]
        .into_iter()
        .chain(proposed)
        .flat_map(sets)
        .collect()
}

/// A member that has missed its own move learns its address from any peer. If it knows no peer that
/// has the address, the operator must restart it with a current roster file.
fn rescue_stranded(run: &Run, healed: ProcessSet) {
    let (roster, healed) = (run.roster(), healed.both(usable(run)));
    // A delayed request may have moved a member back.
    let is_left = |address: &Address| roster.current().all(|(_, it)| it.address != *address);
    run.shared
        .withdrawn
        .borrow_mut()
        .retain(|address, _| is_left(address));
    let monitor = run.monitor();
    let knows = |node: ProcessId, other: ProcessId| {
        monitor
            .rosters
            .get(&node)
            .is_none_or(|it| it.address(other) == roster.address(other))
    };
    // A node does not dial a member unless it knows that the member has joined.
    let has_missed_join = |node: ProcessId, peer: ProcessId| {
        let own = monitor.rosters.get(&node);
        node != peer && roster.disk(peer).is_some() && own.is_some_and(|it| it.disk(peer).is_none())
    };
    for node in healed.iter() {
        let can_tell = |peer: ProcessId| {
            knows(node, peer)
                && knows(peer, peer)
                && knows(peer, node)
                && !has_missed_join(node, peer)
        };
        if !healed.iter().any(can_tell) {
            tracing::warn!("node {} is restarted with a current roster file", node.0);
            count(Event::Stranded);
            run.shared
                .roster_files
                .borrow_mut()
                .insert(node.0, Arc::clone(&roster));
            scheduler::kill(node.0);
        }
    }
}

/// Disables as many nodes as the cluster can spare. If a change that was under way makes more nodes
/// necessary, they are healed too.
async fn keep_bare_majority(run: &Run) -> ! {
    let mut order = Vec::from_iter(run.cluster.nodes().iter().map(|node| ProcessId(node.id)));
    fastrand::shuffle(&mut order);
    let mut healed =
        ProcessSet::from_iter(order.iter().copied().filter(|_| !run.cluster.is_founded()));
    let mut disabled = BTreeMap::new();
    loop {
        let (usable, version) = (usable(run), run.roster().version);
        // A leader may crash before any node has stored a corrected address. The moved member is
        // then unreachable until the others commit that change again.
        if version > 0 && run.monitor().views.values().all(|it| it.roster < version) {
            healed = healed.either(usable);
        }
        for voters in electorates(run, healed) {
            for node in order
                .iter()
                .filter(|node| voters.both(usable).contains(**node))
            {
                if 2 * healed.both(usable).both(voters).len() <= voters.len() {
                    healed.insert(*node);
                }
            }
        }
        for node in run.cluster.nodes() {
            if !healed.contains(ProcessId(node.id)) {
                disabled.entry(node.id).or_insert_with(|| disable(&node));
            } else if disabled.remove(&node.id).is_some() {
                tracing::warn!("node {} is needed, and is healed", node.id);
            }
        }
        rescue_stranded(run, healed);
        sleep(5 * POLL).await;
    }
}

pub(super) async fn heal_majority(run: &Run) -> Option<()> {
    tokio::select! {
        biased;
        never = keep_bare_majority(run) => never,
        served = run.workload.recovers(Unavailable, "a write by a majority", async || write(run).await) => served,
    }
}

/// Corrects wrong addresses, and waits until changes are complete and all members have caught up.
pub(super) async fn heal_all(run: &Run) -> Option<()> {
    tracing::warn!("all nodes are healed");
    let correct = async || {
        write(run).await?;
        let roster = run.roster();
        let misplaced = roster
            .current()
            .filter(|(_, it)| !pipe::exists(&it.address));
        // A learner has the highest id. It comes first, because a voter's move may need it.
        for (node, _) in Vec::from_iter(misplaced).into_iter().rev() {
            let address = run.new_address(true);
            let is_learner = run.roster().membership.learners().contains(node);
            // The wire carries an objection only as its text.
            let indispensable = Objection::Indispensable(node.0).to_string();
            match run.change(Change::SetAddress { node, address }).await {
                // A learner that the new voters need cannot move. The error says to cancel it.
                Err(CallError::NotDone { why }) if is_learner && why.as_str() == indispensable => {
                    run.change(Change::Remove { node }).await?
                }
                moved => moved?,
            };
        }
        Ok::<(), CallError>(())
    };
    let is_complete = async || {
        let index = run.monitor().committed.index;
        has_caught_up(run, index)?;
        match run.roster().membership {
            it if it.stage != Stage::Joint && it.learners().both(usable(run)).is_empty() => Ok(()),
            it => Err(format!("the membership is {it:?}")),
        }
    };
    let rescue = async {
        loop {
            sleep(50 * POLL).await;
            rescue_stranded(run, usable(run));
        }
    };
    let heal = async {
        run.workload
            .recovers(
                Unavailable,
                "a write and the correction of all addresses",
                correct,
            )
            .await?;
        run.workload
            .recovers(LaggingFollower, "all members to catch up", is_complete)
            .await
    };
    tokio::select! {
        biased;
        healed = heal => healed,
        never = rescue => never,
    }
}

pub(super) fn has_caught_up(run: &Run, index: Index) -> Result<(), String> {
    (usable(run).iter()).try_for_each(|node| has_applied(run, node, index))
}

pub(super) fn has_applied(run: &Run, node: ProcessId, index: Index) -> Result<(), String> {
    match run.monitor().views.get(&node).map_or(0, |view| view.commit) {
        commit if commit < index => Err(format!(
            "node {} has applied {commit} of {index} entries",
            node.0
        )),
        _ => Ok(()),
    }
}

/// Cuts the power of all nodes, and reads all keys.
pub(super) async fn restart_and_audit(run: &Run) -> Option<()> {
    power_cycle(&run.cluster);
    heal_all(run).await?;
    run.workload
        .recovers(Unavailable, "a backup after a restart", async || {
            check_backup(run).await
        })
        .await
}
