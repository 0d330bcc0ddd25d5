//! ZooKeeper, with one cluster for all rounds, because a new JVM is slow until it has warmed up.
//!
//! A put is `setData` on an existing znode. A get is `getData`, which the leader serves from its
//! memory without a quorum, so it is not linearizable. On the leader, `sync` would add nothing.

use std::ffi::OsStr;
use std::fs;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use futures_util::future::{join_all, try_join_all};
use quorate_command::load::{Sample, free_ports};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use zookeeper_client::{Acls, Client, CreateMode};

use crate::servers::{NODES, Servers};
use crate::workload::{Key, Protocol, Workload};
use crate::{nagle, program};

pub const NAME: &str = "ZooKeeper";
/// The default of `snapCount`. A server takes a snapshot after at most this many transactions.
pub const PUTS_PER_SNAPSHOT: f64 = 100_000.0;
/// The server of the package libzookeeper-java, and a logger that writes to standard error.
pub const DEBIAN_CLASS_PATH: &str =
    "/usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar";

/// No JMX agent is enabled. The first two options keep the JVM's own files out of `/tmp`.
const JAVA_OPTIONS: [&str; 5] = [
    "-XX:-UsePerfData",
    "-XX:+DisableAttachMechanism",
    "-Djava.net.preferIPv4Stack=true",
    "-Dzookeeper.jmx.log4j.disable=true",
    "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
];
/// With `forceSync`, a server syncs its log before it acknowledges a proposal.
const SETTINGS: &str = "\
forceSync=yes
tickTime=2000
initLimit=10
syncLimit=5
maxClientCnxns=0
clientPortAddress=127.0.0.1
admin.enableServer=false
4lw.commands.whitelist=srvr
";
/// Long enough for a session to survive a saturated machine.
const SESSION_TIMEOUT: Duration = Duration::from_secs(30);

pub struct ZooKeeper {
    servers: Servers,
    leader: SocketAddr,
}

/// Checks that Java finds the server, and prints its version.
pub async fn find(class_path: &OsStr) -> Result<()> {
    let command = java(class_path, "org.apache.zookeeper.version.VersionInfoMain");
    let version = program::first_line(&mut command.into()).await.context(
        "ZooKeeper or Java is missing: run tools/install, name the class path with --zookeeper, \
         or omit ZooKeeper with --systems",
    )?;
    let version = version.trim_start_matches("Apache ZooKeeper, version ");
    println!("{NAME}: {version}; a get is getData, which is not linearizable");
    Ok(())
}

impl ZooKeeper {
    /// Starts the servers, and creates a znode for each key.
    pub async fn start(class_path: &OsStr, directory: &Path, workload: &Workload) -> Result<Self> {
        eprintln!("starting {NAME}");
        let mut servers = Servers::new(NAME, &directory.join("zookeeper"))?;
        let first_port = free_ports(3 * NODES);
        for node in 0..NODES {
            let file = configure(servers.directory(), node, first_port)?;
            let class = "org.apache.zookeeper.server.quorum.QuorumPeerMain";
            servers.spawn(java(class_path, class).arg(file))?;
        }
        let leader = servers.wait_for(async || leader(first_port).await).await?;
        let cluster = Self { servers, leader };
        let created = cluster.create_znodes(workload).await;
        let failure = |error| {
            cluster
                .servers
                .failure(format!("failed a create: {error:#}"))
        };
        created.map_err(failure)?;
        Ok(cluster)
    }

    /// Alternates puts and gets for at least this time. The progress shows whether it was enough.
    pub async fn warm_up(&self, time: Duration, value_bytes: usize) -> Result<()> {
        let round = Duration::from_secs(1).min(time / 4);
        let workload = Workload {
            protocol: Protocol::Raft,
            clients: 64,
            connections: 8,
            time: round,
            put_time: round,
            value_bytes,
        };
        let begin = Instant::now();
        while begin.elapsed() < time {
            let rows = self.measure(&workload).await?;
            eprintln!(
                "warming up {NAME}, {:.0?} of {time:?}: {:.0} puts/s, {:.0} gets/s",
                begin.elapsed(),
                rows[0].measured.operations_per_second,
                rows[1].measured.operations_per_second,
            );
        }
        Ok(())
    }

    pub async fn measure(&self, workload: &Workload) -> Result<Vec<Sample>> {
        let sessions = try_join_all((0..workload.connections).map(|_| self.connect())).await?;
        if let Err(error) = nagle::disable(self.leader) {
            eprintln!("warning: cannot set TCP_NODELAY, which may slow {NAME}'s clients: {error}");
        }
        let mut clients = workload.share(&sessions);
        let put = async |client: &mut Client| {
            let key = Key::random();
            client
                .set_data(&path(key), &workload.value(key), None)
                .await?;
            Ok(())
        };
        let get = async |client: &mut Client| {
            let key = Key::random();
            let (value, _) = client.get_data(&path(key)).await?;
            workload.verify(key, Some(&value))
        };
        let servers = &self.servers;
        Ok(vec![
            workload.measure(servers, "put", &mut clients, put).await?,
            workload.measure(servers, "get", &mut clients, get).await?,
        ])
    }

    async fn create_znodes(&self, workload: &Workload) -> Result<()> {
        let client = self.connect().await?;
        let options = CreateMode::Persistent.with_acls(Acls::anyone_all());
        let create = async |key| {
            client
                .create(&path(key), &workload.value(key), &options)
                .await
        };
        try_join_all(Key::all().into_iter().map(create)).await?;
        Ok(())
    }

    async fn connect(&self) -> Result<Client> {
        let connector = Client::connector().with_session_timeout(SESSION_TIMEOUT);
        let client = connector.connect(&self.leader.to_string()).await;
        client.map_err(|error| self.servers.failure(format!("refused a session: {error}")))
    }
}

fn path(key: Key) -> String {
    format!("/{key}")
}

fn java(class_path: &OsStr, class: &str) -> Command {
    let mut command = Command::new("java");
    command.args(JAVA_OPTIONS).arg("-cp").arg(class_path);
    command.arg(class);
    command
}

/// Creates a server's data directory, and returns its configuration file.
///
/// The client ports begin at `first_port`. The quorum ports and the election ports follow.
fn configure(directory: &Path, node: u16, first_port: u16) -> Result<PathBuf> {
    let data = std::path::absolute(directory.join(format!("data-{node}")))?;
    fs::create_dir(&data)?;
    fs::write(data.join("myid"), (node + 1).to_string())?;
    let (path, port) = (data.display(), first_port + node);
    let mut text = format!("{SETTINGS}dataDir={path}\nclientPort={port}\n");
    for member in 0..NODES {
        let quorum = first_port + NODES + member;
        let (id, election) = (member + 1, quorum + NODES);
        text += &format!("server.{id}=127.0.0.1:{quorum}:{election}\n");
    }
    let file = data.join("zoo.cfg");
    fs::write(&file, text)?;
    Ok(file)
}

/// The leader's client address, once all servers have joined the quorum.
async fn leader(first_port: u16) -> Option<SocketAddr> {
    let address = |node| SocketAddr::from((Ipv4Addr::LOCALHOST, first_port + node));
    let addresses: Vec<_> = (0..NODES).map(address).collect();
    let modes = join_all(addresses.iter().map(mode)).await;
    let modes: Vec<_> = modes.into_iter().collect::<Option<_>>()?;
    Some(addresses[modes.iter().position(|mode| mode == "leader")?])
}

/// `leader` or `follower`, if the server is serving.
async fn mode(address: &SocketAddr) -> Option<String> {
    let mut stream = TcpStream::connect(address).await.ok()?;
    stream.write_all(b"srvr").await.ok()?;
    let mut status = String::new();
    stream.read_to_string(&mut status).await.ok()?;
    let mode = status.lines().find_map(|line| line.strip_prefix("Mode: "));
    mode.map(str::to_owned)
}
