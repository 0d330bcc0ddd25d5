//! Measures every target in every round.

use anyhow::{Context, Result, bail};
use quorate_command::load::{Disk, Measured};

use super::baseline::Baseline;
use super::kinds::Kind;
use super::results::{Results, Row};
use super::setup::Setup;
use super::{Arguments, existing, local, publish};
use crate::command_line::config::{Cluster, Protocol};
use crate::command_line::measurement::{Bench, Workload};
use crate::command_line::output::note;
use crate::command_line::recording::Recording;
use crate::command_line::single_threaded;

/// A cluster to measure.
pub(super) struct Target {
    /// Its name in tables, plots and baselines.
    pub(super) title: &'static str,
    /// The field `system` in JSON.
    pub(super) system: &'static str,
    pub(super) cluster: Cluster,
}

impl Target {
    pub(super) fn new(cluster: Cluster) -> Self {
        Self {
            title: title(cluster.protocol),
            system: "Quorate",
            cluster,
        }
    }

    /// The local clusters that the flags describe. There is at least one.
    pub(super) fn all_local(arguments: &Arguments) -> Result<Vec<Self>> {
        let of_protocol = |protocol| arguments.cluster(protocol).map(Self::new);
        if !arguments.kinds {
            return arguments.protocols().into_iter().map(of_protocol).collect();
        }
        let like = arguments.cluster(Protocol::default())?;
        let of_kind = |kind: Kind| {
            Ok(Self {
                title: kind.title,
                system: kind.name,
                cluster: kind.cluster(&like).context(kind.title)?,
            })
        };
        Kind::all().into_iter().map(of_kind).collect()
    }
}

/// The name of a protocol in tables and plots.
fn title(protocol: Protocol) -> &'static str {
    match protocol {
        Protocol::Raft => "Raft",
        Protocol::TwoPhaseCommit => "2PC",
        Protocol::ThreePhaseCommit => "3PC",
        Protocol::Paxos => "Paxos",
        Protocol::PrimaryBackup => "primary-backup",
        Protocol::TConnected => "t-connected",
        Protocol::Abd => "ABD",
        Protocol::Quorum => "quorum",
        Protocol::Causal => "causal memory",
        Protocol::Crdt => "CRDT",
    }
}

/// Measures the targets, and publishes the results.
pub(super) fn run(arguments: &Arguments, targets: &[Target]) -> Result<()> {
    let baseline = arguments
        .baseline
        .as_deref()
        .map(Baseline::read)
        .transpose()?;
    let recorder = recorder(arguments, &targets[0].cluster)?;
    let disk = arguments
        .config
        .is_none()
        .then(|| Disk::measure(&arguments.directory));
    let setup = Setup::new(arguments, &targets[0].cluster, disk.transpose()?);
    let rounds = Rounds {
        arguments,
        workload: arguments.workload(),
        recorder: recorder.as_ref(),
    };
    let rows = single_threaded()?.block_on(rounds.measure(targets));
    // The history is useful even if the run has failed.
    recorder.as_ref().map_or(Ok(()), Recording::finish)?;
    let results = Results {
        setup,
        rows: rows?,
        baseline,
    };
    publish::all(arguments, &results)
}

fn recorder(arguments: &Arguments, cluster: &Cluster) -> Result<Option<Recording>> {
    let Some(file) = &arguments.history else {
        return Ok(None);
    };
    if !cluster.service().has_history() {
        bail!(
            "--history supports only keys and registers, and {} has {}",
            cluster.protocol,
            cluster.service().objects()
        );
    }
    Recording::create(file).map(Some)
}

/// The parameters that all measurements of a run share.
pub(super) struct Rounds<'a> {
    pub(super) arguments: &'a Arguments,
    workload: Workload,
    recorder: Option<&'a Recording>,
}

impl Rounds<'_> {
    /// Each round visits all targets, so that a change in the machine's speed affects all of them.
    async fn measure(&self, targets: &[Target]) -> Result<Vec<Row>> {
        let count = self.arguments.rounds();
        let mut samples = vec![Vec::new(); targets.len()];
        for round in 1..=count {
            if count > 1 {
                note(format_args!("round {round} of {count}"));
            }
            for (target, samples) in targets.iter().zip(&mut samples) {
                let measured = match self.arguments.config {
                    Some(_) => existing::measure(self, target).await,
                    None => local::measure(self, target).await,
                };
                samples.push(match targets.len() {
                    1 => measured?,
                    _ => measured.context(target.title)?,
                });
            }
        }
        let rows = targets.iter().zip(&samples);
        Ok(rows
            .flat_map(|(target, rounds)| Row::all(target, rounds))
            .collect())
    }

    /// The parameters of a measurement with one client and no prefix.
    pub(super) fn bench<'a>(&'a self, cluster: &'a Cluster, processes: &'a [u32]) -> Bench<'a> {
        Bench {
            cluster,
            processes,
            clients: 1,
            workload: &self.workload,
            prefix: "",
            recorder: self.recorder,
        }
    }

    /// Measures a cluster that serves, with each number of clients.
    pub(super) async fn load(&self, title: &str, bench: Bench<'_>) -> Result<Vec<Measured>> {
        let mut measured = Vec::new();
        for &clients in self.arguments.client_counts() {
            let plural = if clients == 1 { "" } else { "s" };
            note(format_args!(
                "measuring {title} with {clients} client{plural}"
            ));
            let bench = Bench { clients, ..bench };
            measured.extend(bench.cluster.service().measure(&bench).await?);
        }
        Ok(measured)
    }
}
