//! The command that runs simulations.

use std::fmt;
use std::io;
use std::num::{NonZeroU64, NonZeroUsize};
use std::path::PathBuf;
use std::sync::mpsc::sync_channel;
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};
use quorate_simulation::{self as simulation, Outcome, Plan, Protocol};
use tracing_subscriber::EnvFilter;
use tracing_subscriber::fmt::format::Writer;

use crate::client::seconds;
use crate::output::{Exit, Format, note, print_line};

mod progress;
mod report;

use progress::Progress;

/// The number of seeds if the user sets no limit.
const SEEDS: u64 = 200;
/// The flags that apply only to a range of seeds.
const MANY: [&str; 5] = ["seeds", "first", "seconds", "shard", "require_coverage"];

#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// Repeat the run of this seed.
    #[arg(long, value_name = "N", conflicts_with_all = MANY)]
    seed: Option<u64>,
    /// With --seed: inject only the faults with these numbers.
    #[arg(long, value_name = "N,...", requires = "seed", conflicts_with_all = MANY)]
    #[arg(value_delimiter = ',', num_args = 0..=1)]
    faults: Option<Vec<usize>>,
    /// With --seed: print the logs of all nodes. RUST_LOG sets the level.
    #[arg(long, requires = "seed", conflicts_with_all = MANY)]
    log: bool,
    /// With --seed: write the clients' history to this file.
    #[arg(long, value_name = "FILE", requires = "seed", conflicts_with_all = MANY)]
    history: Option<PathBuf>,
    /// The number of seeds [default: 200, or no limit with --seconds].
    #[arg(long, value_name = "N")]
    seeds: Option<NonZeroU64>,
    /// The first seed.
    #[arg(long, value_name = "N", default_value_t = 0)]
    first: u64,
    /// Start no further seed after this many seconds.
    #[arg(long, value_parser = seconds)]
    seconds: Option<Duration>,
    /// Run only every Nth of the seeds, beginning with the Ith (1 to N).
    #[arg(long, value_name = "I/N", default_value = "1/1", value_parser = shard)]
    shard: (u32, u32),
    /// Only raft, multi-paxos, paxos or 2pc [default: the seed decides].
    #[arg(long, value_parser = protocol)]
    protocol: Option<Protocol>,
    /// Let disks ignore syncs, to see the checks fail.
    #[arg(long)]
    ignore_syncs: bool,
    /// The number of threads [default: all cores].
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=1024))]
    threads: Option<u16>,
    /// Continue after a failure, and do not shrink its faults.
    #[arg(long)]
    keep_going: bool,
    /// Exit with 6 if a counter stays at zero.
    #[arg(long, conflicts_with = "protocol")]
    require_coverage: bool,
    /// The directory for the histories of failures.
    #[arg(long, value_name = "DIR", default_value = "quorate-failures")]
    failures: PathBuf,
    /// The output format.
    #[arg(long, default_value = "text")]
    format: Format,
}

fn shard(text: &str) -> Result<(u32, u32), &'static str> {
    let parts = text.split_once('/');
    let parts = parts.and_then(|(index, count)| index.parse().ok().zip(count.parse().ok()));
    let parts = parts.filter(|(index, count)| (1..=*count).contains(index));
    parts.ok_or("expected I/N with I from 1 to N, such as 2/8")
}

fn protocol(text: &str) -> Result<Protocol, &'static str> {
    let text = if text == "two-phase-commit" {
        "2pc"
    } else {
        text
    };
    let found = Protocol::ALL.iter().find(|it| it.name() == text);
    found
        .copied()
        .ok_or("expected raft, multi-paxos, paxos or 2pc")
}

impl Arguments {
    fn plan(&self, seed: u64) -> Plan {
        let mut plan = Plan::new(seed, self.protocol.unwrap_or(Protocol::of_seed(seed)));
        plan.ignores_syncs = self.ignore_syncs;
        plan
    }

    fn seeds(&self) -> Result<impl Iterator<Item = u64> + use<>> {
        let last = match (self.seeds, self.seconds) {
            (None, Some(_)) => Some(u64::MAX),
            (seeds, _) => self.first.checked_add(seeds.map_or(SEEDS, u64::from) - 1),
        };
        let last = last.with_context(|| format!("the last seed would exceed {}", u64::MAX))?;
        let (index, count) = self.shard;
        if last - self.first < u64::from(index - 1) {
            bail!("shard {index}/{count} has no seeds: raise --seeds");
        }
        Ok((self.first + u64::from(index - 1)..=last).step_by(count as usize))
    }
}

pub(crate) fn run(arguments: &Arguments) -> Result<Exit> {
    let progress = Arc::new(Progress::new(arguments.format));
    progress::watch(Arc::clone(&progress)).context("cannot handle SIGINT and SIGTERM")?;
    match arguments.seed {
        Some(seed) => run_one(arguments, seed, &progress)?,
        None => run_many(arguments, &progress)?,
    }
    progress.finish(arguments.require_coverage)
}

/// Reports a failure. Shrinks its faults, unless the user has asked about this very run.
fn on_failure(arguments: &Arguments, plan: &Plan, outcome: &Outcome) -> Result<()> {
    let report =
        |plan, outcome| report::failure(plan, outcome, &arguments.failures, arguments.format);
    let is_exact = arguments.faults.is_some() || arguments.history.is_some() || arguments.log;
    let first = outcome.violations.keys().next();
    let Some(first) = first.filter(|_| !is_exact && !arguments.keep_going) else {
        return report(plan, outcome);
    };
    // Shrinking can take minutes, and Ctrl-C must not lose the failure.
    note(report::describe(plan, outcome, &arguments.failures).0);
    note(format_args!(
        "{first}: shrinking {} faults",
        plan.faults.len()
    ));
    let shrunk = simulation::shrink(plan.clone(), *first, simulation::run);
    let repeated = simulation::run(&shrunk);
    if !repeated.violations.contains_key(first) {
        note("quorate: the failure does not repeat, which is a bug of the simulator");
        return report(plan, outcome);
    }
    report(&shrunk, &repeated)
}

fn run_one(arguments: &Arguments, seed: u64, progress: &Progress) -> Result<()> {
    let mut plan = arguments.plan(seed);
    if let Some(kept) = &arguments.faults {
        if let Some(wrong) = kept.iter().find(|it| !plan.faults.contains_key(it)) {
            bail!(
                "there is no fault {wrong}: {plan} has faults 1 to {}",
                plan.faults.len()
            );
        }
        plan.faults.retain(|number, _| kept.contains(number));
    }
    let position: fn(&mut Writer<'_>) -> fmt::Result =
        |line| line.write_str(&simulation::position());
    let log = tracing_subscriber::fmt()
        .with_env_filter(EnvFilter::try_from_default_env().unwrap_or_else(|_| "info".into()))
        .with_timer(position)
        .with_target(false)
        .with_ansi(false)
        .with_writer(io::stderr)
        .log_internal_errors(false);
    let outcome = match arguments.log {
        true => tracing::subscriber::with_default(log.finish(), || progress.run(&plan)),
        false => progress.run(&plan),
    };
    progress.add(&plan, &outcome)?;
    if !outcome.violations.is_empty() {
        on_failure(arguments, &plan, &outcome)?;
    } else if arguments.format == Format::Text {
        print_line(plan.report(&outcome))?;
    }
    arguments
        .history
        .iter()
        .try_for_each(|file| report::write_history(&outcome, file))
}

fn run_many(arguments: &Arguments, progress: &Progress) -> Result<()> {
    let (seeds, start) = (Mutex::new(arguments.seeds()?), Instant::now());
    let next = || seeds.lock().ok()?.next();
    let cores = thread::available_parallelism().map_or(1, NonZeroUsize::get);
    thread::scope(|scope| {
        let (sender, results) = sync_channel(cores);
        for sender in vec![sender; arguments.threads.map_or(cores, usize::from)] {
            let work = move || {
                while let Some(plan) = next().map(|seed| arguments.plan(seed))
                    && sender.send((progress.run(&plan), plan)).is_ok()
                    && arguments
                        .seconds
                        .is_none_or(|limit| start.elapsed() < limit)
                {}
            };
            thread::Builder::new()
                .spawn_scoped(scope, work)
                .context("cannot start a thread")?;
        }

        for (outcome, plan) in results {
            progress.add(&plan, &outcome)?;
            if !outcome.violations.is_empty() {
                on_failure(arguments, &plan, &outcome)?;
                if !arguments.keep_going {
                    break;
                }
            }
        }
        Ok(())
    })
}
