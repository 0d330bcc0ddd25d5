//! A proxy in front of a node, which can partition nodes that all dial the same addresses.

use std::io;
use std::net::SocketAddr;

use quorate_node::key_value::PROTOCOL;
use tokio::io::{AsyncReadExt, AsyncWriteExt, copy_bidirectional};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch::Receiver;
use tokio_util::task::AbortOnDropHandle;

use crate::place::CLUSTER;

/// The offset of the speaker in a hello. It follows the length, "quorate", the version, and two
/// strings with one byte of length each.
const SPEAKER: usize = 4 + 7 + 2 + 1 + CLUSTER.len() + 1 + PROTOCOL.len();
/// The variant of a speaker that is a running node. Its id is the next byte.
const NODE: u8 = 0;

pub struct Gate {
    pub address: SocketAddr,
    pub target: SocketAddr,
    _task: AbortOnDropHandle<()>,
}

impl Gate {
    /// A gate to `node`. The `isolated` node has no connections with peers. Clients still reach it.
    pub async fn to(node: u16, target: SocketAddr, isolated: Receiver<Option<u16>>) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let task = tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                tokio::spawn(forward(stream, node, target, isolated.clone()));
            }
        });
        Self {
            address,
            target,
            _task: AbortOnDropHandle::new(task),
        }
    }
}

async fn forward(
    mut from: TcpStream,
    node: u16,
    target: SocketAddr,
    mut isolated: Receiver<Option<u16>>,
) -> io::Result<()> {
    let mut hello = [0; SPEAKER + 2];
    from.read_exact(&mut hello).await?;
    let ends = [node, hello[SPEAKER + 1].into()];
    let is_cut =
        |it: &Option<u16>| hello[SPEAKER] == NODE && it.is_some_and(|it| ends.contains(&it));
    let copy = async {
        let mut to = TcpStream::connect(target).await?;
        from.set_nodelay(true)?;
        to.set_nodelay(true)?;
        to.write_all(&hello).await?;
        copy_bidirectional(&mut from, &mut to).await.map(drop)
    };
    tokio::select! {
        biased;
        _ = isolated.wait_for(is_cut) => Ok(()),
        ended = copy => ended,
    }
}
