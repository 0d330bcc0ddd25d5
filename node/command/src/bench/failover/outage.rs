//! Kills one node and restarts it while clients write, and then reads every acknowledged write.

use std::cell::RefCell;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use clap::ValueEnum;
use futures_util::future::try_join_all;
use quorate::protocol::ProcessId;
use serde::Serialize;
use tokio::sync::watch;
use tokio::time::sleep;

use super::results::{self, Outcome};
use super::{Answers, clients, leader};
use crate::bench::local::LocalCluster;
use crate::bench::runner::{Runner, show_finished};
use crate::bench::target::Target;
use crate::bench::timeline::{self, Ending, Now, Phase, Timeline, play};
use crate::bench::workload::{PATIENCE, for_each_key};
use crate::bench::{Arguments, publish};
use crate::config::{Cluster, Protocol};
use crate::output::note;
use crate::services::Client;

/// The pause of a client after an error.
const PAUSE: Duration = Duration::from_millis(10);
/// The number of clients that read the acknowledged writes.
const READERS: usize = 32;

/// The node that is killed.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Victim {
    /// The leader or coordinator, or else the clients' node.
    #[value(alias = "coordinator")]
    Leader,
    /// A follower or participant.
    #[value(alias = "participant")]
    Follower,
}

impl Victim {
    pub(super) fn role(self, protocol: Protocol) -> &'static str {
        let [leader, follower] = match protocol {
            Protocol::Raft | Protocol::MultiPaxos => ["leader", "follower"],
            Protocol::TwoPhaseCommit | Protocol::ThreePhaseCommit => ["coordinator", "participant"],
            Protocol::PrimaryBackup => ["primary", "backup"],
            _ => ["clients' node", "other node"],
        };
        if self == Self::Leader {
            leader
        } else {
            follower
        }
    }
}

pub(super) fn run(arguments: &Arguments, runner: &Runner, targets: &[Target]) -> Result<()> {
    let mut victims = vec![Victim::Leader, Victim::Follower];
    victims.retain(|it| arguments.kill.is_empty() || arguments.kill.contains(it));
    let mut outcomes = Vec::new();
    let measured = targets.iter().try_for_each(|target| {
        for &victim in &victims {
            let role = victim.role(target.cluster.protocol);
            let case = format!("{} without its {role}", target.title);
            let count = targets.len() * victims.len();
            note(format_args!(
                "measuring {case} ({} of {count})",
                outcomes.len() + 1
            ));
            outcomes.push(
                runner
                    .run(measure(arguments, target, victim))
                    .context(case)?,
            );
        }
        Ok(())
    });
    show_finished(measured, &outcomes, |it| results::print(arguments, it))?;
    publish::save_plot(arguments, runner, || {
        results::picture(arguments, &victims, &outcomes).svg()
    })
}

async fn measure(arguments: &Arguments, target: &Target, victim: Victim) -> Result<Outcome> {
    let mut nodes = LocalCluster::start(arguments, &target.cluster, target.delay).await?;
    let cluster = &nodes.cluster.clone();
    let (now, watched) = watch::channel(Now::first(Phase::Before));
    let writers = Writers {
        now: watched,
        phase: arguments.seconds(),
        timeline: RefCell::default(),
        acknowledged: RefCell::default(),
        answers: Answers::new(),
    };
    let mut killed = 0;
    let set_fault = async |is_down: bool| {
        if !is_down {
            return nodes.start_node(killed);
        }
        killed = choose(cluster, victim).await?;
        nodes.running.end(killed, true).await
    };
    let load = (0..clients(arguments)).map(|number| writers.write(cluster, number));
    tokio::try_join!(try_join_all(load), play(&now, writers.phase, set_fault))?;
    let acknowledged = writers.acknowledged.into_inner();
    tokio::select! {
        biased;
        ended = nodes.running.first_to_end() => return Err(ended),
        verified = verify(cluster, &acknowledged) => verified?,
    }
    nodes.remove().await?;
    let longest_wait = writers.answers.longest_wait.get();
    let timeline = writers.timeline.into_inner();
    Ok(Outcome::new(
        arguments,
        target,
        victim,
        timeline,
        longest_wait,
        acknowledged.len(),
    ))
}

/// In a protocol without elections, the clients use node 0.
async fn choose(cluster: &Cluster, victim: Victim) -> Result<u16> {
    let mut node = 0;
    if cluster.protocol.has_keys() {
        node = leader(&cluster.key_client(PATIENCE)).await?;
    }
    match victim {
        Victim::Leader => Ok(node),
        Victim::Follower => Ok((node + 1) % cluster.nodes.len() as u16),
    }
}

fn client(cluster: &Cluster, patience: Duration) -> Box<dyn Client> {
    let client = cluster.service().client(cluster, ProcessId(0), patience);
    client.expect("sets and counters are refused")
}

/// The state that the clients share.
struct Writers {
    now: watch::Receiver<Now>,
    /// The duration of each phase.
    phase: Duration,
    timeline: RefCell<Timeline>,
    /// The objects whose writes were acknowledged.
    acknowledged: RefCell<Vec<String>>,
    answers: Answers,
}

impl Writers {
    /// Writes 1 to one new object after another, until a write succeeds after the last phase.
    async fn write(&self, cluster: &Cluster, number: usize) -> Result<()> {
        let mut client = client(cluster, timeline::PATIENCE);
        for object in 0_u64.. {
            let name = format!("{number}-{object}");
            let began = self.now.borrow().phase;
            let written = client.write(name.clone(), 1).await;
            let now = *self.now.borrow();
            let ending = written.as_ref().map_or(Ending::Failed, |_| Ending::Written);
            self.timeline
                .borrow_mut()
                .count(began, now, self.phase, ending);
            let is_over = now.phase == Phase::After && now.since.elapsed() >= self.phase;
            if let Err(error) = written {
                if is_over && now.since.elapsed() > self.phase + PATIENCE {
                    return Err(error).context("the cluster did not recover");
                }
                sleep(PAUSE).await;
                continue;
            }
            self.answers.note();
            self.acknowledged.borrow_mut().push(name);
            if is_over {
                break;
            }
        }
        Ok(())
    }
}

async fn verify(cluster: &Cluster, acknowledged: &[String]) -> Result<()> {
    if !cluster.service().serves(cluster, &[]).await {
        bail!("the cluster did not recover");
    }
    let mut readers = Vec::from_iter((0..READERS).map(|_| client(cluster, PATIENCE)));
    let read = async |client: &mut Box<dyn Client>, index| {
        let name = &acknowledged[index as usize];
        let value = client.read(name.clone()).await;
        if value.with_context(|| format!("cannot verify the write of {name}"))? != Some(1) {
            bail!("the acknowledged write of {name} was lost");
        }
        Ok(())
    };
    for_each_key(&mut readers, acknowledged.len() as u64, read).await
}
