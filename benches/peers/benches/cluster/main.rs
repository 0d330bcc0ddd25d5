//! Compares Quorate with etcd, ZooKeeper, another build of Quorate and a floor of bare processes.
//!
//! Each system runs as three durable processes on the loopback interface, with the same values,
//! clients and connections. The systems take turns in each round, because a machine's speed drifts.

use std::process::ExitCode;

use anyhow::{Result, anyhow};
use clap::Parser;
use quorate_command::load::{Disk, plot, table};
use tokio::signal::unix::{SignalKind, signal};

use arguments::Arguments;
use contender::Contender;
use directory::Directory;
use report::Case;
use workload::Workload;

mod arguments;
mod certificates;
mod contender;
mod directory;
mod etcd;
mod failover;
mod floor;
mod nagle;
mod program;
mod quorate;
mod report;
mod servers;
mod snapshots;
mod statistics;
mod workload;
mod zookeeper;

fn main() -> ExitCode {
    let arguments = Arguments::parse();
    let result = match &arguments.floor_node {
        Some(file) => floor::node::serve(file, &arguments.floor_ports, arguments.value_bytes),
        None => run_until_signal(arguments),
    };
    if let Err(error) = result {
        eprintln!("error: {error:#}");
        return ExitCode::FAILURE;
    }
    ExitCode::SUCCESS
}

/// A signal drops the running benchmark, which kills its processes and removes its directories.
#[tokio::main(flavor = "current_thread")]
async fn run_until_signal(arguments: Arguments) -> Result<()> {
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut terminate = signal(SignalKind::terminate())?;
    let mut hangup = signal(SignalKind::hangup())?;
    tokio::select! {
        biased;
        _ = interrupt.recv() => Err(anyhow!("interrupted")),
        _ = terminate.recv() => Err(anyhow!("terminated")),
        _ = hangup.recv() => Err(anyhow!("the terminal was closed")),
        result = run(arguments) => result,
    }
}

async fn run(mut arguments: Arguments) -> Result<()> {
    arguments.shorten_for_test();
    let systems = arguments.chosen_systems()?;
    let directory = Directory::create(&arguments.directory)?;
    // An in-memory file system is refused before the build, which can take minutes.
    Disk::measure(&directory)?;
    let contenders = Contender::prepare_all(&systems, &arguments).await?;
    if arguments.failover {
        return failover::compare(&contenders, &directory).await;
    }
    let disk = Disk::measure(&directory)?;
    println!("{disk}");
    let cases = measure(&contenders, &arguments).await?;
    println!("{}", table(&report::medians(&cases)));
    report::print_ratios(&cases, arguments.tls);
    if arguments.markdown {
        report::print_markdown(&cases, arguments.tls);
    }
    report::print_warnings(&cases);
    if let Some(file) = &arguments.plot {
        let title = format!("{}-byte values; {disk}", arguments.value_bytes);
        plot(&report::summaries(&cases), &title, file)
            .map_err(|error| anyhow!("cannot draw {}: {error}", file.display()))?;
    }
    Ok(())
}

async fn measure(contenders: &[Contender], arguments: &Arguments) -> Result<Vec<Case>> {
    let workloads = arguments.workloads();
    let mut cases = Vec::new();
    for (number, workload) in (1..).zip(&workloads) {
        let progress = format!("[{number}/{}] {workload}", workloads.len());
        cases.push(measure_rounds(contenders, workload, arguments, &progress).await?);
    }
    Ok(cases)
}

async fn measure_rounds(
    contenders: &[Contender],
    workload: &Workload,
    arguments: &Arguments,
    progress: &str,
) -> Result<Case> {
    let mut order = Vec::new();
    for contender in contenders.iter().filter(|it| it.runs(workload)) {
        order.push((
            contender,
            snapshots::lengthen(contender, workload, arguments).await?,
        ));
    }
    let mut case = Case::default();
    for round in 1..=arguments.rounds {
        for (contender, workload) in &order {
            let name = contender.name();
            eprintln!("{progress}, round {round} of {}: {name}", arguments.rounds);
            let rows = contender.measure(workload, &arguments.directory).await?;
            case.warn(snapshots::warning(contender, workload, &rows[0].measured));
            case.add(rows);
        }
        // No system always runs after the same neighbour, whose writes may still occupy the disk.
        order.reverse();
    }
    Ok(case)
}
