//! The processes of a cluster on this machine: starts, restarts and stops them.

use std::collections::BTreeMap;
use std::env;
use std::fs::File;
use std::future::pending;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::LazyLock;
use std::time::Duration;

use anyhow::{Context, Error, Result, anyhow};
use futures_util::future::{join_all, select_all};
use rustix::process::{Pid, Signal, kill_process};
use tokio::process::{Child, ChildStdin, Command};
use tokio::time::{Instant, sleep, timeout};

use crate::output::note;

/// How long nodes have to stop.
const STOP: Duration = Duration::from_secs(10);
/// The pause before a node is first restarted.
const PAUSE_MIN: Duration = Duration::from_millis(250);
/// The longest pause before a restart.
const PAUSE_MAX: Duration = Duration::from_secs(30);

/// The processes of a cluster.
#[derive(Debug, Default)]
pub(crate) struct Running {
    nodes: BTreeMap<u16, Process>,
}

#[derive(Debug)]
struct Process {
    child: Child,
    /// A node stops when its standard input is closed.
    input: Option<ChildStdin>,
    /// Whether the node was added to a running cluster.
    joins: bool,
}

impl Process {
    /// A process that does not stop in time is killed when it is dropped.
    async fn stop(mut self) {
        self.input = None;
        let _ = timeout(STOP, self.child.wait()).await;
    }
}

impl Running {
    /// Starts nodes of a cluster, whose data is in this directory. They append their logs to the
    /// file `log`, or write them to standard error if there is none.
    pub(crate) fn start(
        directory: &Path,
        file: &Path,
        numbers: impl IntoIterator<Item = u16>,
        log: Option<&Path>,
    ) -> Result<Self> {
        let mut running = Self::default();
        for node in numbers {
            running.add(node, false, directory, file, log)?;
        }
        Ok(running)
    }

    /// Starts a node. One that `joins` is not listed in the cluster file.
    pub(crate) fn add(
        &mut self,
        node: u16,
        joins: bool,
        directory: &Path,
        file: &Path,
        log: Option<&Path>,
    ) -> Result<()> {
        let process = start(directory, file, node, joins, log)?;
        self.nodes.insert(node, process);
        Ok(())
    }

    /// Stops a node, and does not restart it.
    pub(crate) async fn remove(&mut self, node: u16) {
        if let Some(process) = self.nodes.remove(&node) {
            process.stop().await;
        }
    }

    /// The nodes that were started and not removed, in ascending order.
    pub(crate) fn numbers(&self) -> Vec<u16> {
        self.nodes.keys().copied().collect()
    }

    /// The process ids of the running nodes.
    pub(crate) fn processes(&self) -> Vec<u32> {
        self.nodes.values().filter_map(|it| it.child.id()).collect()
    }

    /// Sends SIGHUP to the running nodes.
    pub(crate) fn hang_up(&self) {
        let ids = self.processes().into_iter();
        for process in ids.filter_map(|id| Pid::from_raw(id.try_into().ok()?)) {
            // A node that has just exited loads its certificates when it restarts.
            let _ = kill_process(process, Signal::HUP);
        }
    }

    /// Waits until a node ends, which is an error.
    pub(crate) async fn first_to_end(&mut self) -> Error {
        self.next_to_end(&[]).await.1
    }

    /// Waits for the end of a node other than these.
    pub(crate) async fn next_to_end(&mut self, ended: &[u16]) -> (u16, Error) {
        let ends: Vec<_> = (self.nodes.iter_mut())
            .filter(|(node, _)| !ended.contains(node))
            .map(|(node, process)| {
                Box::pin(async move { (*node, end_of(&mut process.child).await) })
            })
            .collect();
        if ends.is_empty() {
            return pending().await;
        }
        let ((node, end), _, _) = select_all(ends).await;
        (
            node,
            anyhow!("node {node} exited ({end}): see its log above"),
        )
    }

    /// Restarts each node that ends. The pause doubles with each restart, until a node has run for long.
    pub(crate) async fn keep_up(&mut self, directory: &Path, file: &Path) {
        let nodes = self.nodes.iter_mut().map(|(&node, process)| async move {
            let mut pause = PAUSE_MIN;
            loop {
                let begin = Instant::now();
                let end = end_of(&mut process.child).await;
                if begin.elapsed() > PAUSE_MAX {
                    pause = PAUSE_MIN;
                }
                note(format_args!(
                    "node {node} exited ({end}): restarting in {pause:?}"
                ));
                sleep(pause).await;
                pause = (2 * pause).min(PAUSE_MAX);
                match start(directory, file, node, process.joins, None) {
                    Ok(restarted) => *process = restarted,
                    Err(error) => note(format_args!("{error:#}")),
                }
            }
        });
        join_all(nodes).await;
        pending().await
    }

    /// Stops a node, or kills it, and waits for its end.
    pub(crate) async fn end(&mut self, node: u16, kills: bool) -> Result<()> {
        let process = self.nodes.get_mut(&node).context("there is no such node")?;
        match kills {
            true => process.child.kill().await?,
            false => {
                process.input = None;
                process.child.wait().await?;
            }
        }
        Ok(())
    }

    /// Ends their input, which tells them to stop, and waits until they have.
    pub(crate) async fn stop(self) {
        join_all(self.nodes.into_values().map(Process::stop)).await;
    }
}

/// Waits for the end of a process. Returns its exit status, for people.
async fn end_of(child: &mut Child) -> String {
    match child.wait().await {
        Ok(status) => status.to_string(),
        Err(error) => error.to_string(),
    }
}

/// The directory of a node's data.
pub(crate) fn data(directory: &Path, node: u16) -> PathBuf {
    directory.join(format!("node-{node}"))
}

fn start(
    directory: &Path,
    file: &Path,
    node: u16,
    joins: bool,
    log: Option<&Path>,
) -> Result<Process> {
    let mut command = Command::new(program());
    command
        .arg("serve")
        .arg("--config")
        .arg(file)
        .args(["--node", &node.to_string()])
        .arg("--directory")
        .arg(data(directory, node))
        .arg("--stop-at-end-of-input")
        .args(joins.then_some("--join"))
        .stdin(Stdio::piped())
        .kill_on_drop(true);
    if let Some(log) = log {
        let opened = File::options().create(true).append(true).open(log);
        command.stderr(opened.with_context(|| format!("cannot write {}", log.display()))?);
    }
    let spawned = command.spawn();
    let mut child = spawned.with_context(|| format!("cannot start node {node}"))?;
    let input = child.stdin.take();
    Ok(Process {
        child,
        input,
        joins,
    })
}

/// The path by which this program was started. After an upgrade it leads to the new program, whether
/// the file or a symbolic link was replaced.
fn program() -> &'static Path {
    // Asked once, because Linux appends " (deleted)" after the file has been replaced.
    static PROGRAM: LazyLock<PathBuf> = LazyLock::new(|| {
        let name = PathBuf::from(env::args_os().next().unwrap_or_default());
        let Ok(file) = env::current_exe().and_then(|file| file.canonicalize()) else {
            return name;
        };
        let search = env::var_os("PATH").unwrap_or_default();
        let directories = env::current_dir()
            .into_iter()
            .chain(env::split_paths(&search));
        let mut paths = directories.map(|directory| directory.join(&name));
        let path = paths.find(|path| path.canonicalize().is_ok_and(|found| found == file));
        path.unwrap_or(file)
    });
    &PROGRAM
}
