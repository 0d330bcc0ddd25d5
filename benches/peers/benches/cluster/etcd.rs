//! etcd, with a new cluster for each round.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result};
use etcd_client::{Client, ConnectOptions};
use futures_util::future::try_join_all;
use quorate_command::load::{Sample, free_ports};

use crate::servers::{NODES, Servers};
use crate::workload::{Key, Workload};
use crate::{certificates, program};

/// The default of `--snapshot-count` in etcd 3.4 and 3.5. Later series take snapshots more often.
pub const PUTS_PER_SNAPSHOT: f64 = 100_000.0;
/// etcd refuses requests if too many are pending.
const PRELOADED_AT_ONCE: usize = 500;

pub struct Etcd {
    program: PathBuf,
    has_tls: bool,
}

pub struct Cluster {
    pub servers: Servers,
    /// The client URL of each server.
    pub endpoints: Vec<String>,
    /// `None` in plain text.
    options: Option<ConnectOptions>,
}

impl Etcd {
    /// Checks that the program runs, and prints its version.
    pub async fn find(program: &Path, has_tls: bool) -> Result<Self> {
        let mut command = tokio::process::Command::new(program);
        let version = program::first_line(command.arg("--version")).await.context(
            "etcd is missing: run tools/install, name it with --etcd, or omit it with --systems",
        )?;
        let version = version.trim_start_matches("etcd Version: ");
        println!("etcd: {version} ({})", program.display());
        Ok(Self {
            program: program.to_owned(),
            has_tls,
        })
    }

    pub fn name(&self) -> &'static str {
        if self.has_tls { "etcd, TLS" } else { "etcd" }
    }

    pub async fn measure(&self, workload: &Workload, directory: &Path) -> Result<Vec<Sample>> {
        let mut cluster = self.start(directory, &[])?;
        let leader = cluster.leader().await?;
        let connect = |_| Client::connect([&cluster.endpoints[leader]], cluster.options.clone());
        let connections = try_join_all((0..workload.connections).map(connect)).await?;
        let mut clients = workload.share(&connections);
        let put_at = async |client: &mut Client, key: Key| -> Result<()> {
            client
                .put(key.to_string(), workload.value(key), None)
                .await?;
            Ok(())
        };
        let put = async |client: &mut Client| put_at(client, Key::random()).await;
        let get = async |client: &mut Client| {
            let key = Key::random();
            let response = client.get(key.to_string(), None).await?;
            workload.verify(key, response.kvs().first().map(|pair| pair.value()))
        };
        for keys in Key::all().chunks(PRELOADED_AT_ONCE) {
            let put_first = async |key: &Key| put_at(&mut connections[0].clone(), *key).await;
            try_join_all(keys.iter().map(put_first)).await?;
        }
        let servers = &cluster.servers;
        Ok(vec![
            workload.measure(servers, "put", &mut clients, put).await?,
            workload.measure(servers, "get", &mut clients, get).await?,
        ])
    }

    /// Starts the servers with these additional flags.
    pub fn start(&self, directory: &Path, flags: &[&str]) -> Result<Cluster> {
        let mut servers = Servers::new(self.name(), &directory.join("etcd"))?;
        let tls = self
            .has_tls
            .then(|| certificates::create(servers.directory()));
        let (tls_flags, options) = tls.transpose()?.unzip();
        let scheme = if self.has_tls { "https" } else { "http" };
        let first = free_ports(2 * NODES);
        let url = |offset| format!("{scheme}://127.0.0.1:{}", first + offset);
        let member = |node| format!("node-{node}={}", url(NODES + node));
        let members: Vec<_> = (0..NODES).map(member).collect();
        for node in 0..NODES {
            let (client, peer) = (url(node), url(NODES + node));
            let data = servers.directory().join(format!("data-{node}"));
            let mut command = Command::new(&self.program);
            command.args(["--name", &format!("node-{node}")]);
            command.arg("--data-dir").arg(data);
            command.args(["--listen-client-urls", &client]);
            command.args(["--advertise-client-urls", &client]);
            command.args(["--listen-peer-urls", &peer]);
            command.args(["--initial-advertise-peer-urls", &peer]);
            command.args(["--initial-cluster", &members.join(",")]);
            command.args(["--initial-cluster-state", "new"]);
            command.args(["--logger", "zap", "--log-level", "error"]);
            servers.spawn(command.args(flags).args(tls_flags.iter().flatten()))?;
        }
        Ok(Cluster {
            servers,
            endpoints: (0..NODES).map(url).collect(),
            options,
        })
    }
}

impl Cluster {
    /// Waits for a leader, and returns its number.
    pub async fn leader(&mut self) -> Result<usize> {
        let probe = async || {
            for (node, endpoint) in self.endpoints.iter().enumerate() {
                if let Ok(mut client) = Client::connect([endpoint], self.options.clone()).await
                    && let Ok(status) = client.status().await
                    && let Some(header) = status.header()
                    && header.member_id() == status.leader()
                {
                    return Some(node);
                }
            }
            None
        };
        self.servers.wait_for(probe).await
    }
}
