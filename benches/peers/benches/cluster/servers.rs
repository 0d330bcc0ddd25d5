//! The server processes of one cluster.

use std::fmt::Display;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context, Error, Result, anyhow};
use tokio::time::{sleep, timeout};

use crate::directory::Directory;

/// The number of servers in a cluster.
pub const NODES: u16 = 3;
/// The time that a cluster may take to become ready.
pub const PATIENCE: Duration = Duration::from_secs(60);
const PROBE_TIMEOUT: Duration = Duration::from_secs(5);
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// The number of lines that an error quotes from the end of each server's output.
const LINES_SHOWN: usize = 10;

/// Dropping this kills the processes, and then removes their directory.
pub struct Servers {
    system: &'static str,
    children: Vec<Child>,
    directory: Directory,
}

impl Servers {
    /// Creates the directory of a cluster that has no processes yet.
    pub fn new(system: &'static str, directory: &Path) -> Result<Self> {
        Ok(Self {
            system,
            children: Vec::new(),
            directory: Directory::create(directory)?,
        })
    }

    pub fn system(&self) -> &str {
        self.system
    }

    pub fn directory(&self) -> &Path {
        &self.directory
    }

    pub fn processes(&self) -> Vec<u32> {
        self.children.iter().map(Child::id).collect()
    }

    /// Starts the next server. Servers are numbered from 0.
    pub fn spawn(&mut self, command: &mut Command) -> Result<()> {
        let output = File::create(self.output(self.children.len()))?;
        command.stdin(Stdio::null());
        let child = command.stdout(output.try_clone()?).stderr(output).spawn();
        let child = child.with_context(|| format!("cannot start {}", self.system))?;
        self.children.push(child);
        Ok(())
    }

    pub fn kill(&mut self, node: usize) -> Result<()> {
        Ok(self.children[node].kill()?)
    }

    /// Repeats the probe until it returns a value. Fails if a server exits, or after [`PATIENCE`].
    pub async fn wait_for<T>(&mut self, probe: impl AsyncFn() -> Option<T>) -> Result<T> {
        let deadline = Instant::now() + PATIENCE;
        while Instant::now() < deadline {
            if let Ok(Some(value)) = timeout(PROBE_TIMEOUT, probe()).await {
                return Ok(value);
            }
            let mut statuses = self.children.iter_mut().map(Child::try_wait);
            if let Some(status) = statuses.find_map(Result::transpose).transpose()? {
                return Err(self.failure(format_args!("lost a server ({status})")));
            }
            sleep(POLL_INTERVAL).await;
        }
        Err(self.failure(format_args!("was not ready after {PATIENCE:?}")))
    }

    /// An error that quotes the servers' last output, which is removed with their directory.
    pub fn failure(&self, problem: impl Display) -> Error {
        let mut message = format!("{} {problem}", self.system);
        for node in 0..self.children.len() {
            let output = fs::read(self.output(node)).unwrap_or_default();
            let output = String::from_utf8_lossy(&output);
            let skipped = output.lines().count().saturating_sub(LINES_SHOWN);
            for line in output.lines().skip(skipped) {
                message += &format!("\n  server {node}: {line}");
            }
        }
        anyhow!(message)
    }

    fn output(&self, node: usize) -> PathBuf {
        self.directory.join(format!("output-{node}"))
    }
}

impl Drop for Servers {
    fn drop(&mut self) {
        for child in &mut self.children {
            // These calls fail only if the process has already exited.
            let _ = child.kill();
            let _ = child.wait();
        }
    }
}
