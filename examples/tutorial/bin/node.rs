//! Runs the high-water mark: its nodes, a client and a benchmark.

use std::env;
use std::error::Error;
use std::process::ExitCode;
use std::time::Duration;

use high_water::HighWater;
use quorate::protocol::ProcessId;
use quorate_node::deployment::Deployment;

const USAGE: &str = "usage: node create | serve ID | submit ID NUMBER | bench CLIENTS SECONDS";

fn run(arguments: &[&str]) -> Result<(), Box<dyn Error>> {
    let nodes = env::var("NODES").map_err(|_| "set NODES to three addresses, with commas")?;
    let answers = |request: &u64, output: &u64| output >= request;
    let cluster = Deployment::new("high-water", HighWater, nodes.split(','), answers)?;
    match arguments {
        ["create"] => cluster.create("data")?,
        ["serve", id] => cluster.start(ProcessId(id.parse()?), "data")?.wait()?,
        ["submit", id, number] => {
            let (node, number) = (ProcessId(id.parse()?), number.parse()?);
            println!("{}", cluster.client()?.submit(node, &number)?);
        }
        ["bench", clients, seconds] => {
            let (clients, duration) = (clients.parse()?, Duration::from_secs(seconds.parse()?));
            let client = cluster.client()?;
            // Each request is above the mark, so each needs a write.
            let mark = client.submit(ProcessId(0), &0)?;
            let request = |index| (ProcessId(0), mark.saturating_add(index + 1));
            println!("{}", client.measure(clients, duration, request)?);
        }
        _ => return Err(USAGE.into()),
    }
    Ok(())
}

fn main() -> ExitCode {
    let arguments: Vec<String> = env::args().skip(1).collect();
    match run(&arguments.iter().map(String::as_str).collect::<Vec<_>>()) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("error: {error}");
            ExitCode::FAILURE
        }
    }
}
