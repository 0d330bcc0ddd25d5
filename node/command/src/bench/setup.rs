//! The conditions of a run, for reports and baselines: the command, the workload and the machine.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::{env, fs, thread};

use procfs_core::{CpuInfo, FromRead, Meminfo};
use quorate_command::load::Disk;
use serde::{Deserialize, Serialize};

use super::Arguments;
use super::probes::Probes;
use crate::config::Cluster;

/// Names and values in words. Baselines store both, so a changed spelling makes them not comparable.
pub(super) type Facts = BTreeMap<String, String>;

#[derive(Clone, Deserialize, Serialize)]
pub(super) struct Setup {
    pub(super) command: String,
    /// The version of the program.
    pub(super) program: String,
    pub(super) workload: Facts,
    /// The machine that runs the clients, and the nodes of a local cluster.
    pub(super) machine: Facts,
    /// `None` for an existing cluster, whose disks are elsewhere.
    pub(super) sync_milliseconds: Option<f64>,
    /// The speed of the processors. It is measured only for baselines.
    pub(super) system_calls_per_second: Option<f64>,
    #[serde(skip)]
    pub(super) disk: Option<Disk>,
}

impl Setup {
    pub(super) fn new(arguments: &Arguments, cluster: &Cluster, probes: &Probes) -> Self {
        let disk = probes.disk();
        let arguments_given: Vec<_> = env::args_os().skip(1).collect();
        let words: Vec<_> = arguments_given
            .iter()
            .map(|it| it.to_string_lossy())
            .collect();
        let words = shlex::try_join(words.iter().map(AsRef::as_ref));
        Self {
            command: format!("quorate {}", words.expect("an argument has no NUL byte")),
            program: env!("CARGO_PKG_VERSION").to_owned(),
            workload: workload(arguments, cluster),
            machine: machine(disk.as_ref()),
            sync_milliseconds: disk.as_ref().map(|disk| 1e3 / disk.syncs_per_second),
            system_calls_per_second: probes.system_calls_per_second(),
            disk,
        }
    }
}

/// Collects the facts that have a value.
fn facts<const N: usize>(all: [(&str, Option<String>); N]) -> Facts {
    let given = |(name, value): (&str, Option<String>)| Some((name.to_owned(), value?));
    all.into_iter().filter_map(given).collect()
}

/// The values of a flag, or `None` if it has none.
fn list(values: &[impl Debug]) -> Option<String> {
    let words = Vec::from_iter(values.iter().map(|it| format!("{it:?}")));
    (!words.is_empty()).then(|| words.join(", "))
}

fn workload(arguments: &Arguments, cluster: &Cluster) -> Facts {
    let (workload, objects) = (arguments.workload(), &arguments.objects);
    let yes = |is_so: bool| is_so.then(|| "yes".to_owned());
    // Paxos and the ledger otherwise read what the measurement has written.
    let service = cluster.service();
    let overwrites = !service.is_write_once() && service.objects() != "accounts";
    let preloads = overwrites || arguments.kinds || workload.reads_all();
    let rate = arguments
        .rate
        .map(|rate| format!("open, {rate} operations per second"));
    let nodes = match arguments.config {
        Some(_) => Some(cluster.voters().len().to_string()),
        None => list(&arguments.nodes),
    };
    facts([
        (
            "existing cluster",
            arguments.config.as_ref().map(|_| cluster.name.clone()),
        ),
        ("nodes", nodes),
        ("connections", Some(workload.connections.to_string())),
        ("duration", Some(format!("{:?}", workload.time))),
        ("loop", rate.or(Some("closed".to_owned()))),
        (
            "value size",
            list(&arguments.value_bytes).map(|it| it + " bytes"),
        ),
        ("keys", workload.keys.map(|keys| keys.to_string())),
        ("keys written first", yes(preloads)),
        (
            "skew",
            workload.skew.map(|it| format!("Zipf, exponent {it}")),
        ),
        (
            "share of reads",
            workload.read_percent.map(|it| format!("{it}%")),
        ),
        ("delay", list(&arguments.delay_ms)),
        ("TLS", yes(cluster.credentials.is_some() || arguments.tls)),
        ("metrics", yes(!cluster.metrics.is_empty())),
        ("history", yes(arguments.history.is_some())),
        ("reads", objects.reads.map(|it| format!("{it:?}"))),
        (
            "replication",
            objects.replication.map(|it| format!("{it:?}")),
        ),
        ("quorums", objects.quorums.map(|it| format!("{it:?}"))),
        ("objects", objects.objects.map(|it| format!("{it:?}"))),
    ])
}

fn machine(disk: Option<&Disk>) -> Facts {
    let memory = Meminfo::from_file("/proc/meminfo").ok();
    let processors = CpuInfo::from_file("/proc/cpuinfo").ok();
    let kernel = fs::read_to_string("/proc/sys/kernel/osrelease").ok();
    facts([
        (
            "processor",
            processors.and_then(|it| it.model_name(0).map(str::to_owned)),
        ),
        (
            "cores",
            thread::available_parallelism()
                .ok()
                .map(|it| it.to_string()),
        ),
        (
            "memory",
            memory.map(|it| format!("{:.1} GiB", it.mem_total as f64 / f64::from(1 << 30))),
        ),
        (
            "system",
            Some(format!("{} on {}", env::consts::OS, env::consts::ARCH)),
        ),
        ("kernel", kernel.map(|it| it.trim().to_owned())),
        ("file system", disk.map(|disk| disk.file_system.clone())),
    ])
}
