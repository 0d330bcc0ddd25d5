//! An experiment: the network between the nodes of each kind of replicated objects is cut and heals, while clients work on both sides.
//!
//! It shows what the CAP theorem says of each kind (Gilbert, Lynch: *Brewer's Conjecture and the Feasibility of Consistent, Available,
//! Partition-Tolerant Web Services*, SIGACT News 33(2), 2002): while the network is cut, clients of at least one side are not served, or
//! what they see is not linearizable.

use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use std::{fs, slice, thread};

use anyhow::{Context, Result, anyhow, bail};
use comfy_table::Table;
use quorate_command::namespaces::{Entrance, Side};
use serde::Serialize;
use tokio::sync::{oneshot, watch};
use tokio::time::{Instant, sleep};

use self::clients::{Agreement, Clients, History, Shared, lock};
use self::network::{Network, nodes_of};
use self::verdict::Verdict;
use super::runner::{Runner, show_finished};
use super::target::Target;
use super::timeline::picture::{Picture, Strip};
use super::timeline::{Counts, Now, Phase, Timeline, play};
use super::{Arguments, publish};
use crate::cluster::creation::make;
use crate::cluster::processes::Running;
use crate::config::{Cluster, Protocol};
use crate::output::{Format, note, print_line, print_table};
use crate::runtime::single_threaded;

mod clients;
mod network;
mod promises;
mod verdict;

pub(crate) use network::Way;

/// How many clients write on each side, and how many read, if no number is given.
const CLIENTS: usize = 4;
/// How many bytes a node sets aside on its disk: this does not take long.
const ROOM_BYTES: u64 = 8 << 20;
/// The time, beyond the last phase, within which both sides have to agree.
const AGREEMENT: Duration = Duration::from_secs(10);

/// The result for a kind.
#[derive(Debug, Serialize)]
struct Outcome {
    kind: &'static str,
    #[serde(skip)]
    title: &'static str,
    protocol: Protocol,
    network: Way,
    /// The duration of each phase: whole, cut, healed.
    phase_seconds: f64,
    #[serde(flatten)]
    verdict: Verdict,
    /// The number of recorded operations.
    recorded: usize,
    sides: [Served; 2],
    /// The time from the heal until both sides showed the same, and still did so at the end.
    agreed_after_seconds: Option<f64>,
}

/// The operations of one side.
#[derive(Debug, Serialize)]
struct Served {
    while_cut: Counts,
    slots: Vec<Counts>,
}

/// Cuts the network of each target.
pub(super) fn run(arguments: &Arguments, runner: &Runner, targets: &[Target]) -> Result<()> {
    let way = arguments.network.unwrap_or_else(Way::best);
    let clients = arguments.clients.first().copied().unwrap_or(CLIENTS);
    let mut outcomes = Vec::new();
    let measured = (1..).zip(targets).try_for_each(|(number, target)| {
        let title = target.title;
        note(format_args!(
            "measuring {title} under a partition ({number} of {})",
            targets.len()
        ));
        let experiment = Experiment {
            kind: if arguments.compares_kinds() {
                target.system
            } else {
                title
            },
            title,
            cluster: target.cluster.clone(),
            directory: arguments.directory.join("cluster"),
            log: arguments.log(),
            clients,
            phase: arguments.seconds(),
        };
        let outcome = runner
            .block_on(experiment.run(runner, way))
            .context(title)?;
        if arguments.format == Format::Json {
            print_line(serde_json::to_string(&outcome)?)?;
        }
        outcomes.push(outcome);
        Ok(())
    });
    let caption = format!(
        "There are {} nodes. Each side attempts {} writes and as many reads per second.",
        arguments.nodes[0],
        clients * clients::PER_SECOND as usize
    );
    show_finished(measured, &outcomes, |outcomes| {
        // JSON has been printed as each kind finished.
        if arguments.format == Format::Json {
            return Ok(());
        }
        print_line("Throughput during the partition, and time to converge after it heals:")?;
        print_table(&table(outcomes), 1)?;
        publish::print_notes(slice::from_ref(&caption))
    })?;
    publish::save_plot(arguments, runner, || picture(&outcomes, &caption).svg())?;
    match outcomes.iter().find(|it| it.verdict.is_violated()) {
        Some(Outcome { title, .. }) => bail!("the history of {title} violates its guarantees"),
        None => Ok(()),
    }
}

/// The experiment with one kind.
#[derive(Clone, Debug)]
struct Experiment {
    kind: &'static str,
    title: &'static str,
    cluster: Cluster,
    directory: PathBuf,
    log: PathBuf,
    clients: usize,
    /// The duration of each phase.
    phase: Duration,
}

/// The thread of a side.
struct SideThread {
    thread: thread::JoinHandle<()>,
    serves: oneshot::Receiver<()>,
    counted: oneshot::Receiver<Result<Timeline>>,
}

impl Experiment {
    fn file(&self, side: Side) -> PathBuf {
        self.directory.join(format!("side-{side}.toml"))
    }

    async fn run(mut self, runner: &Runner, way: Way) -> Result<Outcome> {
        let nodes = self.cluster.nodes.len() as u16;
        let network = Network::new(way, nodes).await?;
        self.cluster.room_bytes = ROOM_BYTES;
        // Of the namespaces, which no other machine reaches.
        self.cluster.allow_remote = way == Way::Namespaces;
        fs::create_dir(&self.directory)?;
        for side in [0, 1] {
            self.cluster.nodes = network.addresses[side].clone();
            match side {
                0 => self.cluster = make(&self.cluster, &self.directory, &self.file(side))?,
                _ => self.cluster.write(&self.file(side))?,
            }
        }
        let (now, watched) = watch::channel(Now::first(Phase::Start));
        let shared = Arc::new(Shared {
            now: watched,
            history: Mutex::new(History::new()),
            agreement: Mutex::new(Agreement::default()),
        });
        let threads = [0, 1].map(|side| {
            self.clone()
                .start(side, network.entrance(side), Arc::clone(&shared))
        });
        let [one, other] = threads;
        let scenario = self.cut_and_heal(&network, &shared, now, [one.serves, other.serves]);
        let counted = async |side: oneshot::Receiver<Result<Timeline>>| side.await?;
        let all =
            async { tokio::try_join!(counted(one.counted), counted(other.counted), scenario) };
        let done = runner.until_signal(all).await;
        // They stop their nodes.
        for thread in [one.thread, other.thread] {
            thread
                .join()
                .map_err(|_| anyhow!("the thread of one side of the partition panicked"))?;
        }
        fs::remove_dir_all(&self.directory)?;
        let (one, other, ()) = done?;
        let history = lock(&shared.history);
        let agreed_after = lock(&shared.agreement).after;
        Ok(Outcome {
            kind: self.kind,
            title: self.title,
            protocol: self.cluster.protocol,
            network: way,
            phase_seconds: self.phase.as_secs_f64(),
            verdict: Verdict::new(&self.cluster, &history, agreed_after.is_some()),
            recorded: history.operations().len(),
            sides: [one, other].map(|side| Served {
                while_cut: side.during,
                slots: side.slots,
            }),
            agreed_after_seconds: agreed_after.map(|time| time.as_secs_f64()),
        })
    }

    async fn cut_and_heal(
        &self,
        network: &Network,
        shared: &Shared,
        now: watch::Sender<Now>,
        serves: [oneshot::Receiver<()>; 2],
    ) -> Result<()> {
        for side in serves {
            side.await
                .context("one side of the partition did not become ready")?;
        }
        play(&now, self.phase, async |is_cut| network.cut(is_cut)).await?;
        let deadline = Instant::now() + AGREEMENT;
        while lock(&shared.agreement).after.is_none() && Instant::now() < deadline {
            sleep(Duration::from_millis(10)).await;
        }
        now.send_modify(|now| now.phase = Phase::End);
        Ok(())
    }

    /// Starts the nodes and the clients of a side, on a thread of its own: that can be in another network.
    fn start(self, side: Side, entrance: Option<Entrance>, shared: Arc<Shared>) -> SideThread {
        let (tell_serves, serves) = oneshot::channel();
        let (tell_counted, counted) = oneshot::channel();
        let thread = thread::spawn(move || {
            let entered = entrance.map_or(Ok(()), |entrance| entrance.enter());
            let done = entered.and_then(|()| {
                let runtime = single_threaded()?;
                runtime.block_on(self.work(side, &shared, tell_serves))
            });
            // Nobody waits for it if the other side has failed.
            let _ = tell_counted.send(done);
        });
        SideThread {
            thread,
            serves,
            counted,
        }
    }

    async fn work(
        &self,
        side: Side,
        shared: &Shared,
        serves: oneshot::Sender<()>,
    ) -> Result<Timeline> {
        let file = self.file(side);
        let cluster = Cluster::read(&file)?;
        let nodes = nodes_of(side, cluster.nodes.len() as u16);
        let clients = Clients {
            side,
            cluster: &cluster,
            number: self.clients,
            phase: self.phase,
            shared,
        };
        let mut now = shared.now.clone();
        let mut running = Running::start(&self.directory, &file, nodes, Some(&self.log))?;
        let counted = tokio::select! {
            counted = async {
                if !cluster.service().serves(&cluster, &[]).await {
                    bail!("the cluster did not become ready in time");
                }
                let _ = serves.send(());
                Ok(clients.work().await)
            } => counted,
            ended = running.first_to_end() => Err(ended),
            // The experiment was cancelled before its last phase.
            Err(_) = now.wait_for(|now| matches!(now.phase, Phase::End)) => Err(anyhow!("cancelled")),
        };
        running.stop().await;
        counted
    }
}

fn picture<'a>(outcomes: &'a [Outcome], caption: &str) -> Picture<'a> {
    let strip = |outcome: &'a Outcome| Strip {
        title: outcome.title,
        charts: outcome.sides.iter().map(|side| &side.slots[..]).collect(),
        remarks: vec![
            format!("Guarantees: {}", outcome.verdict.guarantees()),
            format!("In this history: {}", outcome.verdict.in_words()),
            match outcome.agreed_after_seconds {
                Some(time) => format!("The sides agreed {time:.2} s after healing."),
                None => "The sides did not converge.".to_owned(),
            },
        ],
    };
    Picture {
        caption: format!("{caption} Grey: the network is partitioned."),
        columns: vec!["The majority's side", "The minority's side"],
        phase_seconds: outcomes[0].phase_seconds,
        has_reads: true,
        rows: outcomes.iter().map(strip).collect(),
    }
}

/// The results as a table for people.
fn table(outcomes: &[Outcome]) -> Table {
    let mut table = Table::new();
    table.set_header([
        "protocol",
        "majority writes/s",
        "majority reads/s",
        "minority writes/s",
        "minority reads/s",
        "converged after",
        "guarantees",
        "in this history",
    ]);
    for outcome in outcomes {
        let mut row = vec![outcome.title.to_owned()];
        for side in &outcome.sides {
            let counts = [side.while_cut.writes, side.while_cut.reads];
            row.extend(
                counts.map(|count| format!("{:.0}", f64::from(count) / outcome.phase_seconds)),
            );
        }
        row.push(match outcome.agreed_after_seconds {
            Some(time) => format!("{time:.2} s"),
            None => "timed out".to_owned(),
        });
        row.push(outcome.verdict.guarantees());
        row.push(outcome.verdict.in_words().to_owned());
        table.add_row(row);
    }
    table
}
