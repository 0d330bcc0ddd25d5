//! How long clients wait after the leader is killed, in Quorate and in etcd.

use std::cell::Cell;
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use etcd_client::Client;
use futures_util::future::try_join_all;
use tokio::time::timeout;

use crate::contender::Contender;
use crate::etcd::{Cluster, Etcd};
use crate::quorate::Quorate;
use crate::servers::PATIENCE;
use crate::statistics::Spread;

/// The trials, clients and writes of `quorate bench --failover`.
const TRIALS: usize = 15;
const CLIENTS: usize = 8;
const WRITES: u64 = 100;
/// Quorate's heartbeat interval and minimum election timeout.
const TIMEOUTS: [&str; 2] = ["--heartbeat-interval=50", "--election-timeout=300"];
/// etcd takes seconds to fail a write that it has forwarded to a dead leader, so clients retry.
const RETRY: Duration = Duration::from_millis(25);

pub async fn compare(contenders: &[Contender], directory: &Path) -> Result<()> {
    for contender in contenders {
        let name = contender.name();
        eprintln!("killing the leader of {name} in {TRIALS} trials");
        let (median, longest) = match contender {
            Contender::Quorate(quorate) => of_quorate(quorate, directory).await?,
            Contender::Etcd(etcd) => of_etcd(etcd, directory).await?,
            Contender::ZooKeeper(_) | Contender::Floor => unreachable!("--failover excludes them"),
        };
        println!("{name}: median downtime {median:.0} ms, maximum {longest:.0} ms");
    }
    Ok(())
}

/// The median and the maximum downtime in milliseconds.
async fn of_quorate(quorate: &Quorate, directory: &Path) -> Result<(f64, f64)> {
    let rows = quorate.bench(directory, &["--failover".to_owned()]).await?;
    let killed = rows.iter().find(|row| row["the_leader"] == "killed");
    let killed = killed.context("quorate bench has no row for a killed leader")?;
    let figure = |name: &str| killed[name].as_f64().context("a figure is missing");
    Ok((
        figure("median_milliseconds")?,
        figure("longest_milliseconds")?,
    ))
}

/// The median and the maximum downtime in milliseconds.
async fn of_etcd(etcd: &Etcd, directory: &Path) -> Result<(f64, f64)> {
    let mut times = Vec::new();
    for _ in 0..TRIALS {
        let downtime = downtime(etcd.start(directory, &TIMEOUTS)?).await?;
        times.push(downtime.as_secs_f64() * 1000.0);
    }
    let times = Spread::of(times);
    Ok((times.median, times.maximum))
}

/// The longest time without a response, while clients write to the followers and the leader dies.
async fn downtime(mut cluster: Cluster) -> Result<Duration> {
    let leader = cluster.leader().await?;
    let mut followers = cluster.endpoints.clone();
    followers.remove(leader);
    let clients = followers.iter().cycle().take(CLIENTS);
    let clients = try_join_all(clients.map(|it| Client::connect([it], None))).await?;
    write(&clients).await?;
    // A busy machine may have caused an election meanwhile.
    let is_unchanged = cluster.leader().await? == leader;
    ensure!(is_unchanged, "etcd's leader has changed");
    cluster.servers.kill(leader)?;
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
