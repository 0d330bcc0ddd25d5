//! A leader stays in office as long as a quorum hears it and is heard, and no longer.

use std::time::Duration;

use quorate::protocol::ProcessId;
use quorate_command::namespaces::{Namespaces, Side};
use quorate_node::key_value::Status;
use quorate_node::links::Condition;
use tokio::time::{Instant, sleep};

use crate::Program;
use crate::failure::{Failure, Violation};
use crate::faults::{NODES, run_in_namespaces};
use crate::node::{Arguments, Bug};
use crate::processes::{Nodes, Processes};

/// The shortest election timeout. The longest is half as long again.
pub const ELECTION: Duration = Duration::from_millis(400);
/// The size of the commands between two snapshots, in bytes: more than these tests write.
const SNAPSHOT_BYTES: u64 = 1 << 20;
/// How often a follower is cut off, and then how often one is paused.
const ABSENCES: [usize; 2] = [4, 20];
/// The time within which a leader that hears nobody must have been replaced.
const PATIENCE: Duration = Duration::from_secs(20);

/// Nodes that take a snapshot after so many bytes of commands.
pub fn nodes(bug: Bug, snapshot_bytes: u64) -> Nodes {
    Box::new(move |place| {
        Program::KeyValue(Arguments {
            place,
            bug,
            heartbeat: Duration::from_millis(30),
            election: ELECTION,
            snapshot_bytes,
        })
    })
}

/// Starts such nodes, and waits until they serve.
pub async fn start(bug: Bug, snapshot_bytes: u64) -> Processes {
    let processes = Processes::start(NODES, nodes(bug, snapshot_bytes)).await;
    processes.serves().await;
    processes
}

/// The status of a node, once this is true of it.
pub async fn once(
    processes: &Processes,
    node: u16,
    is_true: impl Fn(&Status) -> bool,
) -> Result<Status, Failure> {
    once_or_violated(processes, node, is_true, |_| None).await
}

/// Like [`once`]. If the node still responds at the deadline, `diagnose` judges its last status.
pub async fn once_or_violated(
    processes: &Processes,
    node: u16,
    is_true: impl Fn(&Status) -> bool,
    diagnose: impl Fn(&Status) -> Option<Violation>,
) -> Result<Status, Failure> {
    let client = processes.client(ELECTION);
    let deadline = Instant::now() + PATIENCE;
    loop {
        match client.status(ProcessId(node)).await {
            Ok(status) if is_true(&status) => return Ok(status),
            last if Instant::now() > deadline => {
                let message = format!("node {node}: {last:?}");
                return Err(match last.as_ref().ok().and_then(diagnose) {
                    Some(violation) => violation.shown_by(message),
                    None => message.into(),
                });
            }
            _ => sleep(Duration::from_millis(10)).await,
        }
    }
}

/// Followers that are cut off or paused for longer than an election timeout depose nobody when they return.
pub async fn absent_followers_depose_nobody(bug: Bug) -> Result<(), Failure> {
    let processes = start(bug, SNAPSHOT_BYTES).await;
    let mut leader = processes.leader().await;
    let [cuts, pauses] = ABSENCES;
    for absence in 0..cuts + pauses {
        let others = [1, 2].map(|next| (leader + next) % NODES);
        let (follower, present) = (others[absence % 2], others[(absence + 1) % 2]);
        let is_cut_off = absence < cuts;
        match is_cut_off {
            true => processes.links_of(follower, Condition::Cut),
            false => processes.pause(follower, true),
        }
        sleep(2 * ELECTION).await;
        // Not always the same: on a busy machine the other two may have held an election meanwhile.
        let is_led = |status: &Status| status.leader.is_some_and(|leader| leader.0 != follower);
        let before = once(&processes, present, is_led).await?;
        match is_cut_off {
            true => processes.links_of(follower, Condition::Good),
            false => processes.pause(follower, false),
        }
        // The follower has this write only once it follows a leader.
        processes.serves().await;
        let written = once(&processes, processes.leader().await, |_| true).await?;
        let is_up_to_date =
            |status: &Status| status.leader.is_some() && status.commit >= written.commit;
        let after = once(&processes, follower, is_up_to_date).await?;
        if (after.term, after.leader) != (before.term, before.leader) {
            return Err(Violation::DeposedLeader.shown_by(format!(
                "absence {} of node {follower}: before its return {before:?}, then {after:?}",
                absence + 1
            )));
        }
        leader = after.leader.map_or(leader, |leader| leader.0);
    }
    Ok(())
}

/// A leader that sends and hears nobody is replaced, and serves again as a follower once it hears the others.
pub async fn a_deaf_leader_is_replaced(bug: Bug) -> Result<(), Failure> {
    let processes = start(bug, SNAPSHOT_BYTES).await;
    let deaf = processes.leader().await;
    let others = [1, 2].map(|next| (deaf + next) % NODES);
    for other in others {
        processes.link_to(other, deaf, Condition::Cut);
    }
    let replaced = |status: &Status| status.leader.is_some_and(|leader| leader.0 != deaf);
    let stays = |status: &Status| {
        (status.leader == Some(ProcessId(deaf))).then_some(Violation::DeafLeaderStays)
    };
    let led = once_or_violated(&processes, others[0], replaced, stays).await?;
    let steps_down = |status: &Status| status.leader != Some(ProcessId(deaf));
    once(&processes, deaf, steps_down).await?;
    processes.serves().await;
    for other in others {
        processes.link_to(other, deaf, Condition::Good);
    }
    once(&processes, deaf, |status| status.leader == led.leader).await?;
    Ok(())
}

/// A leader that is alone at one side of a network is replaced although the packets of one direction arrive: those that `sender` sends are
/// lost, and with them the acknowledgements of TCP. This thread is at the first side.
async fn replace_alone(namespaces: Namespaces, sender: Side) -> Result<(), Failure> {
    let processes = Processes::across(&namespaces, nodes(Bug::None, SNAPSHOT_BYTES)).started();
    processes.serves().await;
    let alone = ProcessId(NODES - 1);
    let client = processes.client(PATIENCE);
    let transfer = client.transfer_leadership(Some(alone)).await;
    transfer.map_err(|error| error.to_string())?;
    let cut = |is_cut| {
        let cut = namespaces.cut_from(sender, is_cut);
        cut.map_err(|error| format!("{error:#}"))
    };
    cut(true)?;
    let replaced = |status: &Status| status.leader.is_some_and(|leader| leader != alone);
    let led = once(&processes, 0, replaced).await?;
    processes.serves().await;
    cut(false)?;
    let follows = |status: &Status| status.leader == led.leader;
    once(&processes, alone.0, follows).await.map(drop)
}

/// The same, in network namespaces of its own.
pub fn a_leader_is_replaced_if_packets_are_lost_from(sender: Side) -> Result<(), Failure> {
    run_in_namespaces(move |namespaces| replace_alone(namespaces, sender))
}
