//! A node of the floor, with blocking I/O.
//!
//! The log is a stream of bytes. A follower acknowledges the number of bytes that it has synced,
//! and the leader sends the client one byte for each request that a majority has synced.

use std::fs::File;
use std::io::{self, Read, Write};
use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};

use crate::servers::PATIENCE;

/// The size of the file. Appends wrap around at its end, so no sync has to allocate blocks.
const LOG_BYTES: u64 = 16 << 20;
const PAGE_BYTES: usize = 4096;
/// The most that one sync covers. A node that lags catches up in batches.
const BATCH_BYTES: usize = 1 << 20;

/// Serves one connection on the first port. The node leads if there are ports of followers.
pub fn serve(file: &Path, ports: &[u16], request_bytes: usize) -> Result<()> {
    let (&port, followers) = ports.split_first().context("the node has no port")?;
    let log = Log::create(file).with_context(|| format!("cannot create {}", file.display()))?;
    let followers: io::Result<Vec<_>> = followers.iter().copied().map(connect).collect();
    let followers = followers.context("cannot connect to a follower")?;
    let (stream, _) = TcpListener::bind((Ipv4Addr::LOCALHOST, port))?.accept()?;
    stream.set_nodelay(true)?;
    if followers.is_empty() {
        Ok(follow(stream, log)?)
    } else {
        Ok(lead(stream, log, &followers, request_bytes as u64)?)
    }
}

/// Retries until the follower listens.
fn connect(port: u16) -> io::Result<TcpStream> {
    let deadline = Instant::now() + PATIENCE;
    loop {
        match TcpStream::connect((Ipv4Addr::LOCALHOST, port)) {
            Ok(stream) => return stream.set_nodelay(true).map(|()| stream),
            Err(error) if Instant::now() > deadline => return Err(error),
            Err(_) => thread::sleep(Duration::from_millis(10)),
        }
    }
}

fn follow(leader: TcpStream, mut log: Log) -> io::Result<()> {
    for_each_batch(&leader, |batch| {
        let synced = log.append(batch)?;
        (&leader).write_all(&synced.to_be_bytes())
    })
}

/// The thread that completes a majority responds, so no request waits for a second thread.
fn lead(
    client: TcpStream,
    mut log: Log,
    followers: &[TcpStream],
    request_bytes: u64,
) -> io::Result<()> {
    let quorum = Arc::new(Mutex::new(Quorum {
        client: client.try_clone()?,
        request_bytes,
        synced: vec![0; 1 + followers.len()],
        responses: 0,
    }));
    for (node, follower) in (1..).zip(followers) {
        let (follower, quorum) = (follower.try_clone()?, Arc::clone(&quorum));
        // If a follower fails, the next attempt to forward to it stops the leader.
        thread::spawn(move || receive_acknowledgements(follower, node, &quorum));
    }
    for_each_batch(&client, |batch| {
        for mut follower in followers {
            follower.write_all(batch)?;
        }
        let synced = log.append(batch)?;
        quorum.lock().expect("no thread panics").record(0, synced)
    })
}

fn receive_acknowledgements(
    mut follower: TcpStream,
    node: usize,
    quorum: &Mutex<Quorum>,
) -> io::Result<()> {
    let mut synced = [0; 8];
    loop {
        follower.read_exact(&mut synced)?;
        let mut quorum = quorum.lock().expect("no thread panics");
        quorum.record(node, u64::from_be_bytes(synced))?;
    }
}

/// Handles the bytes that have arrived, until the connection is closed.
fn for_each_batch(
    mut stream: &TcpStream,
    mut handle: impl FnMut(&[u8]) -> io::Result<()>,
) -> io::Result<()> {
    let mut buffer = vec![0; BATCH_BYTES];
    loop {
        match stream.read(&mut buffer)? {
            0 => return Ok(()),
            length => handle(&buffer[..length])?,
        }
    }
}

struct Quorum {
    client: TcpStream,
    request_bytes: u64,
    /// The number of bytes that each node has synced.
    synced: Vec<u64>,
    responses: u64,
}

impl Quorum {
    /// Records a node's progress, and responds to the requests that a majority has now synced.
    fn record(&mut self, node: usize, synced: u64) -> io::Result<()> {
        self.synced[node] = synced;
        loop {
            let end = (self.responses + 1) * self.request_bytes;
            let copies = self.synced.iter().filter(|&&it| it >= end).count();
            if copies <= self.synced.len() / 2 {
                return Ok(());
            }
            self.client.write_all(&[0])?;
            self.responses += 1;
        }
    }
}

struct Log {
    file: File,
    /// The number of bytes that were appended.
    length: u64,
}

impl Log {
    fn create(path: &Path) -> io::Result<Self> {
        let file = File::create_new(path)?;
        // Larger writes could create large folios in the page cache, which make each sync slower.
        for offset in (0..LOG_BYTES).step_by(PAGE_BYTES) {
            file.write_all_at(&[0; PAGE_BYTES], offset)?;
        }
        file.sync_all()?;
        Ok(Self { file, length: 0 })
    }

    /// Writes and syncs a batch. Returns the new length.
    fn append(&mut self, batch: &[u8]) -> io::Result<u64> {
        let offset = self.length % LOG_BYTES;
        let (head, tail) = batch.split_at(batch.len().min((LOG_BYTES - offset) as usize));
        self.file.write_all_at(head, offset)?;
        self.file.write_all_at(tail, 0)?;
        self.file.sync_data()?;
        self.length += batch.len() as u64;
        Ok(self.length)
    }
}
