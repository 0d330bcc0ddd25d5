//! The processes of a cluster on this machine: starts, restarts and stops them.

use std::env;
use std::fs::File;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::LazyLock;
use std::time::Duration;

use anyhow::{Context, Error, Result, anyhow};
use futures_util::future::{join_all, select_all};
use tokio::process::{Child, ChildStdin, Command};
use tokio::time::{Instant, sleep, timeout};

use super::output::note;

/// How long nodes have to stop.
const STOP: Duration = Duration::from_secs(10);
/// The pause before a node is first restarted.
const PAUSE_MIN: Duration = Duration::from_millis(250);
/// The longest pause before a restart.
const PAUSE_MAX: Duration = Duration::from_secs(30);

/// The processes of a cluster.
#[derive(Debug)]
pub(crate) struct Running {
    nodes: Vec<Child>,
    /// A node stops when its standard input is closed.
    inputs: Vec<Option<ChildStdin>>,
}

impl Running {
    /// Starts nodes of a cluster, whose data is in this directory. They append their logs to the
    /// file `log`, or write them to standard error if there is none.
    pub(crate) fn start(
        directory: &Path,
        file: &Path,
        numbers: Range<u16>,
        log: Option<&Path>,
    ) -> Result<Self> {
        let (mut nodes, mut inputs) = (Vec::new(), Vec::new());
        for node in numbers {
            let mut child = start(directory, file, node, log)?;
            inputs.push(child.stdin.take());
            nodes.push(child);
        }
        Ok(Self { nodes, inputs })
    }

    /// The process ids of the running nodes.
    pub(crate) fn processes(&self) -> Vec<u32> {
        self.nodes.iter().filter_map(Child::id).collect()
    }

    /// Waits until a node ends, which is an error.
    pub(crate) async fn first_to_end(&mut self) -> Error {
        self.next_to_end(&[]).await.1
    }

    /// Waits for the end of a node other than these, of which there must be one.
    pub(crate) async fn next_to_end(&mut self, ended: &[u16]) -> (u16, Error) {
        let nodes = (0..).zip(&mut self.nodes);
        let ends = nodes
            .filter(|(node, _)| !ended.contains(node))
            .map(|(node, child)| Box::pin(async move { (node, end_of(child).await) }));
        let ((node, end), _, _) = select_all(ends).await;
        (
            node,
            anyhow!("node {node} exited ({end}): see its log above"),
        )
    }

    /// Restarts each node that ends. The pause doubles with each restart, until a node has run for long.
    pub(crate) async fn keep_up(&mut self, directory: &Path, file: &Path) {
        let nodes = self.nodes.iter_mut().zip(&mut self.inputs).zip(0..);
        let nodes = nodes.map(|((child, input), node)| async move {
            let mut pause = PAUSE_MIN;
            loop {
                let begin = Instant::now();
                let end = end_of(child).await;
                if begin.elapsed() > PAUSE_MAX {
                    pause = PAUSE_MIN;
                }
                note(format_args!(
                    "node {node} exited ({end}): restarting in {pause:?}"
                ));
                sleep(pause).await;
                pause = (2 * pause).min(PAUSE_MAX);
                match start(directory, file, node, None) {
                    Ok(mut restarted) => {
                        *input = restarted.stdin.take();
                        *child = restarted;
                    }
                    Err(error) => note(format_args!("{error:#}")),
                }
            }
        });
        join_all(nodes).await;
    }

    /// Stops a node, or kills it, and waits for its end.
    pub(crate) async fn end(&mut self, node: u16, kills: bool) -> Result<()> {
        let node = usize::from(node);
        match kills {
            true => self.nodes[node].kill().await?,
            false => {
                drop(self.inputs[node].take());
                self.nodes[node].wait().await?;
            }
        }
        Ok(())
    }

    /// Restarts a node that has ended.
    pub(crate) fn start_again(
        &mut self,
        node: u16,
        directory: &Path,
        file: &Path,
        log: Option<&Path>,
    ) -> Result<()> {
        let mut child = start(directory, file, node, log)?;
        self.inputs[usize::from(node)] = child.stdin.take();
        self.nodes[usize::from(node)] = child;
        Ok(())
    }

    /// Ends their input, which tells them to stop, and waits until they have.
    pub(crate) async fn stop(self) {
        drop(self.inputs);
        for mut node in self.nodes {
            // One that does not stop is killed when it is dropped.
            let _ = timeout(STOP, node.wait()).await;
        }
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

fn start(directory: &Path, file: &Path, node: u16, log: Option<&Path>) -> Result<Child> {
    let mut command = Command::new(program());
    command
        .arg("serve")
        .arg("--config")
        .arg(file)
        .args(["--node", &node.to_string()])
        .arg("--directory")
        .arg(data(directory, node))
        .arg("--stop-at-end-of-input")
        .stdin(Stdio::piped())
        .kill_on_drop(true);
    if let Some(log) = log {
        let opened = File::options().create(true).append(true).open(log);
        command.stderr(opened.with_context(|| format!("cannot write {}", log.display()))?);
    }
    command
        .spawn()
        .with_context(|| format!("cannot start node {node}"))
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
