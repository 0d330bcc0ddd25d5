//! How long clients wait after the leader is killed, in Quorate and in etcd.

use std::cell::Cell;
use std::fs;
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use etcd_client::Client;
use futures_util::future::try_join_all;
use serde_json::Value;
use tokio::time::timeout;

use super::{Etcd, PATIENCE, median, quorate_bench, sorted};

/// The trials, clients and writes of `quorate bench --failover`.
const TRIALS: usize = 15;
const CLIENTS: usize = 8;
const WRITES: u64 = 100;
/// Quorate's heartbeat interval and minimum election timeout.
const TIMEOUTS: [&str; 2] = ["--heartbeat-interval=50", "--election-timeout=300"];
/// etcd takes seconds to fail a write that it has forwarded to a dead leader, so clients retry.
const RETRY: Duration = Duration::from_millis(25);

pub fn compare(directory: &Path) -> Result<()> {
    let rows: Vec<Value> = quorate_bench(directory, &["--failover"])?;
    let killed = rows.iter().find(|row| row["the_leader"] == "killed");
    let killed = killed.context("quorate bench has no row for a killed leader")?;
    let figure = |name: &str| killed[name].as_f64().context("a figure is missing");
    let print = |system: &str, median: f64, longest: f64| {
        println!("{system}: median downtime {median:.0} ms, maximum {longest:.0} ms");
    };
    print(
        "Quorate",
        figure("median_milliseconds")?,
        figure("longest_milliseconds")?,
    );
    let mut runtime = tokio::runtime::Builder::new_current_thread();
    let runtime = runtime.enable_all().build()?;
    let mut times = Vec::new();
    for trial in 0..TRIALS {
        let directory = directory.join(format!("etcd-{trial}"));
        fs::create_dir(&directory)?;
        let downtime = runtime.block_on(downtime(Etcd::start(&directory, &TIMEOUTS, false)?))?;
        times.push(downtime.as_secs_f64() * 1000.0);
        fs::remove_dir_all(&directory)?;
    }
    let times = sorted(times.into_iter());
    print("etcd", median(&times), times[TRIALS - 1]);
    Ok(())
}

/// The longest time without a response, while clients write to the followers and the leader dies.
async fn downtime(mut etcd: Etcd) -> Result<Duration> {
    let leader = etcd.leader().await?.clone();
    let followers = etcd.endpoints.iter().filter(|it| **it != leader);
    let clients = followers.cycle().take(CLIENTS);
    let clients = try_join_all(clients.map(|it| Client::connect([it], None))).await?;
    write(&clients).await?;
    // A busy machine may have caused an election meanwhile.
    ensure!(*etcd.leader().await? == leader, "etcd's leader has changed");
    let place = etcd.endpoints.iter().position(|it| *it == leader);
    etcd.nodes[place.expect("the leader is a node")].kill()?;
    write(&clients).await
}

/// Completes [`WRITES`] writes. Returns the longest time without a response.
async fn write(clients: &[Client]) -> Result<Duration> {
    let (last, longest) = (Cell::new(Instant::now()), Cell::new(Duration::ZERO));
    let count = Cell::new(0);
    let writers = clients.iter().map(async |client| {
        let mut client = client.clone();
        while count.get() < WRITES {
            ensure!(last.get().elapsed() < PATIENCE, "etcd does not respond");
            if let Ok(Ok(_)) = timeout(RETRY, client.put("key", "value", None)).await {
                longest.set(longest.get().max(last.replace(Instant::now()).elapsed()));
                count.set(count.get() + 1);
            }
        }
        Ok(())
    });
    try_join_all(writers).await?;
    Ok(longest.get())
}
