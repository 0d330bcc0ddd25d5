//! An experiment: the network between the nodes of each kind of replicated objects is cut and heals, while clients work on both sides.
//!
//! It shows what the CAP theorem says of each kind (Gilbert, Lynch: *Brewer's Conjecture and the Feasibility of Consistent, Available,
//! Partition-Tolerant Web Services*, SIGACT News 33(2), 2002): while the network is cut, clients of at least one side are not served, or
//! what they see is not linearizable.

use std::fs;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::Duration;

use anyhow::{Context, Result, anyhow, bail};
use comfy_table::Table;
use quorate::consistency::{Budget, Consistency, Register, satisfies};
use quorate_command::namespaces::{Entrance, Side};
use quorate_command::user_file;
use quorate_node::small_file::PUBLIC;
use serde::Serialize;
use tokio::sync::{oneshot, watch};
use tokio::time::{Instant, sleep};

use self::clients::{Agreement, Clients, Counted, History, Now, Phase, Shared, lock};
use self::network::{Network, nodes_of};
use super::Arguments;
use super::kinds::Kind;
use super::runner::{Runner, show_finished};
use crate::cluster::creation::make;
use crate::cluster::processes::Running;
use crate::config::{Cluster, Protocol};
use crate::output::{Format, note, print_line, print_table};
use crate::runtime::single_threaded;

mod clients;
mod network;
mod picture;

pub(crate) use network::Way;

/// How many clients write on each side, and how many read, if no number is given.
const CLIENTS: usize = 4;
/// How many bytes a node sets aside on its disk: this does not take long.
const ROOM_BYTES: u64 = 8 << 20;
/// The time, beyond the last phase, within which both sides have to agree.
const AGREEMENT: Duration = Duration::from_secs(10);
/// Far more than a history of this length needs.
const BUDGET: Budget = Budget { steps: 50_000_000 };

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
    /// The strongest consistency models that the recorded history satisfies.
    keeps: Vec<&'static str>,
    /// The consistency models that the budget did not suffice to decide.
    undecided: Vec<&'static str>,
    /// The number of recorded operations.
    recorded: usize,
    sides: [Counted; 2],
    /// The time from the heal until both sides showed the same, and still did so at the end.
    agreed_after_seconds: Option<f64>,
}

/// Cuts the network of each kind.
pub(super) fn run(arguments: &Arguments, runner: &Runner, cluster: &Cluster) -> Result<()> {
    let way = arguments.network.unwrap_or_else(Way::best);
    let mut outcomes = Vec::new();
    let measured = Kind::all().into_iter().try_for_each(|kind| {
        note(format_args!("measuring {} under a partition", kind.title));
        let cluster = kind.cluster(cluster)?;
        let experiment = Experiment {
            cluster,
            directory: arguments.directory.join("cluster"),
            log: arguments.log(),
            clients: arguments.clients.first().copied().unwrap_or(CLIENTS),
            phase: arguments.seconds(),
        };
        let outcome = runner.block_on(experiment.run(runner, kind, way));
        let outcome = outcome.with_context(|| kind.title)?;
        if arguments.format == Format::Json {
            print_line(serde_json::to_string(&outcome)?)?;
        }
        outcomes.push(outcome);
        Ok(())
    });
    show_finished(measured, &outcomes, |outcomes| {
        // JSON has been printed as each kind finished.
        if arguments.format == Format::Json {
            return Ok(());
        }
        print_line("Throughput during the partition, and time to converge after it heals:")?;
        print_table(&table(outcomes), 1)
    })?;
    if let Some(file) = &arguments.plot {
        let svg = picture::svg(&outcomes)
            .map_err(|error| anyhow!("cannot draw {}: {error}", file.display()))?;
        runner
            .writing(file, || user_file::write(file, svg.as_bytes(), PUBLIC))
            .with_context(|| format!("cannot write {}", file.display()))?;
    }
    Ok(())
}

/// The experiment with one kind.
#[derive(Clone, Debug)]
struct Experiment {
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
    counted: oneshot::Receiver<Result<Counted>>,
}

impl Experiment {
    fn file(&self, side: Side) -> PathBuf {
        self.directory.join(format!("side-{side}.toml"))
    }

    async fn run(mut self, runner: &Runner, kind: Kind, way: Way) -> Result<Outcome> {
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
        let start = Instant::now();
        let (now, watched) = watch::channel(Now {
            phase: Phase::Start,
            begin: start,
            since: start,
        });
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
        let counted = async |side: oneshot::Receiver<Result<Counted>>| side.await?;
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
        let (keeps, undecided) = strongest(&lock(&shared.history));
        let agreement = lock(&shared.agreement);
        Ok(Outcome {
            kind: kind.name,
            title: kind.title,
            protocol: self.cluster.protocol,
            network: way,
            phase_seconds: self.phase.as_secs_f64(),
            keeps,
            undecided,
            recorded: lock(&shared.history).operations().len(),
            sides: [one, other],
            agreed_after_seconds: agreement.after.map(|time| time.as_secs_f64()),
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
        let begin = Instant::now();
        let enter = |phase| {
            now.send_replace(Now {
                phase,
                begin,
                since: Instant::now(),
            })
        };
        enter(Phase::Whole);
        sleep(self.phase).await;
        network.cut(true)?;
        enter(Phase::Cut);
        sleep(self.phase).await;
        enter(Phase::Healed);
        network.cut(false)?;
        sleep(self.phase).await;
        let deadline = Instant::now() + AGREEMENT;
        while lock(&shared.agreement).after.is_none() && Instant::now() < deadline {
            sleep(Duration::from_millis(10)).await;
        }
        enter(Phase::End);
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
    ) -> Result<Counted> {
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

/// The strongest models that a history satisfies, and those of which this could not be decided.
fn strongest(history: &History) -> (Vec<&'static str>, Vec<&'static str>) {
    if history.operations().is_empty() {
        return Default::default();
    }
    let register = Register { initial: None };
    let (mut keeps, mut undecided): (Vec<Consistency>, Vec<_>) = Default::default();
    // It asks nothing of single registers.
    let models = Consistency::ALL.into_iter();
    for model in models.filter(|model| *model != Consistency::ConsistentPrefix) {
        if keeps.iter().any(|kept| kept.implies(model)) {
            continue;
        }
        match satisfies(model, &register, history.operations(), BUDGET) {
            Ok(Some(true)) => {
                keeps.retain(|kept| !model.implies(*kept));
                keeps.push(model);
            }
            Ok(Some(false)) => {}
            Ok(None) => undecided.push(model.name()),
            // Of registers that are written once it asks nothing.
            Err(_) => {}
        }
    }
    let keeps = keeps.into_iter().map(Consistency::name).collect();
    (keeps, undecided)
}

impl Outcome {
    /// The kept and the undecided consistency models, for people.
    fn verdict(&self) -> String {
        let kept = self.keeps.iter().map(|model| (*model).to_owned());
        let undecided = self
            .undecided
            .iter()
            .map(|model| format!("{model} (undecided)"));
        let mut models: Vec<String> = kept.chain(undecided).collect();
        if self.recorded == 0 && self.agreed_after_seconds.is_some() {
            // The same at all shards.
            models.push("atomic".to_owned());
        }
        models.join(", ")
    }

    fn agreement(&self) -> String {
        match self.agreed_after_seconds {
            Some(time) => format!("{time:.2} s"),
            None => "timed out".to_owned(),
        }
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
        "consistency of the history",
    ]);
    for outcome in outcomes {
        let mut row = vec![outcome.title.to_owned()];
        for side in &outcome.sides {
            let counts = [side.while_cut.writes, side.while_cut.reads];
            row.extend(
                counts.map(|count| format!("{:.0}", f64::from(count) / outcome.phase_seconds)),
            );
        }
        row.extend([outcome.agreement(), outcome.verdict()]);
        table.add_row(row);
    }
    table
}
