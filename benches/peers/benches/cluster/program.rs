//! Programs that run to completion.

use std::process::Stdio;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use rustix::process::{
    Pid, Signal, WaitOptions, kill_process_group, test_kill_process_group, waitpid,
};
use tokio::process::Command;

/// Bounds the wait for killed descendants, which stay in their group until init reaps them.
const EXIT_TIMEOUT: Duration = Duration::from_secs(2);

/// Runs a program and returns its standard output. Its standard error is passed through.
///
/// If the program fails or the future is dropped, the program's descendants are killed too.
pub async fn output(command: &mut Command) -> Result<String> {
    let name = command.as_std().get_program().display().to_string();
    command.stdin(Stdio::null()).stdout(Stdio::piped());
    let child = command.process_group(0).spawn();
    let child = child.with_context(|| format!("cannot run {name}"))?;
    let mut group = ProcessGroup(child.id().and_then(|id| Pid::from_raw(id.cast_signed())));
    let output = child.wait_with_output().await?;
    ensure!(output.status.success(), "{name} failed ({})", output.status);
    group.0 = None;
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}

/// The first line of a program's standard output.
pub async fn first_line(command: &mut Command) -> Result<String> {
    let output = output(command).await?;
    let line = output.lines().next();
    Ok(line.context("the program printed nothing")?.to_owned())
}

/// Kills the group when it is dropped, and waits until its processes can no longer create files.
struct ProcessGroup(Option<Pid>);

impl Drop for ProcessGroup {
    fn drop(&mut self) {
        let Some(leader) = self.0 else { return };
        // These calls fail only if the processes are already gone.
        let _ = kill_process_group(leader, Signal::KILL);
        let _ = waitpid(Some(leader), WaitOptions::empty());
        let deadline = Instant::now() + EXIT_TIMEOUT;
        while test_kill_process_group(leader).is_ok() && Instant::now() < deadline {
            thread::sleep(Duration::from_millis(10));
        }
    }
}
