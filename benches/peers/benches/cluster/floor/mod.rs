//! The floor: three bare processes that forward, append and sync.
//!
//! It has the messages and syncs of a replicated write, and no protocol, checksums or state
//! machine. Its latency is therefore the part of a put that the network and the disk cost.

use std::net::Ipv4Addr;
use std::path::Path;
use std::process::Command;

use anyhow::Result;
use quorate_command::load::{Sample, free_ports};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use crate::servers::{NODES, Servers};
use crate::workload::Workload;

pub mod node;

pub const NAME: &str = "floor";

/// Measures the puts of one client. The nodes are processes of this program, and node 0 leads.
pub async fn measure(workload: &Workload, directory: &Path) -> Result<Vec<Sample>> {
    // An empty request would not be sent.
    let request = vec![b'x'; workload.value_bytes.max(1)];
    let mut servers = Servers::new(NAME, &directory.join("floor"))?;
    let first = free_ports(NODES);
    for node in 0..NODES {
        let last = if node == 0 { NODES - 1 } else { node };
        let log = servers.directory().join(format!("log-{node}"));
        let mut command = Command::new(std::env::current_exe()?);
        command.arg("--floor-node").arg(log);
        command.args((node..=last).map(|it| format!("--floor-ports={}", first + it)));
        servers.spawn(command.arg(format!("--value-bytes={}", request.len())))?;
    }
    let connect = async || TcpStream::connect((Ipv4Addr::LOCALHOST, first)).await.ok();
    let stream = servers.wait_for(connect).await?;
    stream.set_nodelay(true)?;
    let put = async |stream: &mut TcpStream| {
        stream.write_all(&request).await?;
        stream.read_u8().await?;
        Ok(())
    };
    let row = workload
        .measure(&servers, "put", &mut [stream], put)
        .await?;
    Ok(vec![row])
}
