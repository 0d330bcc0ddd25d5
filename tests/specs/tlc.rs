//! TLC, through the script that people use.

use std::io::{self, BufRead, BufReader};
use std::net::TcpListener;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::thread;
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process_group};

use super::LARGE;
use super::instance::specs;

/// TLC's exit status if an invariant is violated.
const VIOLATION_SAFETY: i32 = 12;

/// TLC's exit status if a property of steps or of fair runs is violated.
const VIOLATION_LIVENESS: i32 = 13;

/// What TLC found.
#[derive(Debug)]
pub struct Run {
    /// How many distinct states.
    pub distinct: usize,
}

/// Where TLC is.
///
/// # Errors
///
/// What is missing, and what to do.
pub fn find() -> Result<PathBuf, String> {
    let output = output(script().arg("--find"))?;
    match output.status.success() {
        true => Ok(text(&output.stdout).trim().into()),
        false => Err(text(&output.stderr).trim().to_owned()),
    }
}

/// Runs TLC on a `.cfg` to the end, and has it dump its graph if a file is named.
///
/// # Errors
///
/// TLC's output, if it finds an error.
pub fn run(configuration: &Path, dump: Option<&Path>) -> Result<Run, String> {
    let mut command = check(configuration);
    if let Some(dump) = dump {
        command.args(["-dump", "dot,actionlabels"]).arg(dump);
    }
    found(configuration, &output(&mut command)?)
}

/// How long a distributed check may take at most: without workers it would wait for ever.
const DISTRIBUTED_MAX: Duration = Duration::from_secs(300);

/// The scripts of a distributed check, each the leader of a group with its Java machine. They end when this is dropped: a worker that comes
/// too late would look for the server for ever.
#[derive(Default)]
struct Scripts(Vec<Child>);

impl Scripts {
    fn start(&mut self, command: &mut Command) -> Result<Pid, String> {
        let command = command.process_group(0).stdin(Stdio::null());
        let started = command
            .spawn()
            .map_err(|error| format!("specs/tlc: {error}"))?;
        let group = Pid::from_child(&started);
        self.0.push(started);
        Ok(group)
    }
}

impl Drop for Scripts {
    fn drop(&mut self) {
        for script in &mut self.0 {
            // It may have ended.
            let _ = kill_process_group(Pid::from_child(script), Signal::KILL);
            let _ = script.wait();
        }
    }
}

/// The same with this number of workers, each a process of its own.
///
/// # Errors
///
/// TLC's output, if it finds an error.
pub fn run_distributed(configuration: &Path, workers: usize) -> Result<Run, String> {
    let error = |error: io::Error| format!("specs/tlc: {error}");
    // A port that was free a moment ago.
    let port = TcpListener::bind(("localhost", 0)).and_then(|port| port.local_addr());
    let port = port.map_err(error)?.port().to_string();
    let script = |argument: &str| {
        let mut command = script();
        command.env("TLC_HOST", "localhost").env("TLC_PORT", &port);
        command.arg(argument);
        command
    };
    let mut scripts = Scripts::default();
    let mut command = script("--distributed");
    let server = scripts.start(command.arg(configuration).stdout(Stdio::piped()))?;
    let (_ends, has_ended) = channel::<()>();
    thread::spawn(move || {
        if has_ended.recv_timeout(DISTRIBUTED_MAX) == Err(RecvTimeoutError::Timeout) {
            let _ = kill_process_group(server, Signal::KILL);
        }
    });
    let output = scripts.0[0].stdout.take().expect("it is piped");
    let mut written = String::new();
    for line in BufReader::new(output).lines() {
        let line = line.map_err(error)?;
        if line.contains(" is ready ") {
            for _ in 0..workers {
                scripts.start(script("--worker").arg("localhost").stdout(Stdio::null()))?;
            }
        }
        written += &(line + "\n");
    }
    let status = scripts.0[0].wait().map_err(error)?;
    let output = Output {
        status,
        stdout: written.into_bytes(),
        stderr: Vec::new(),
    };
    found(configuration, &output)
}

fn found(configuration: &Path, output: &Output) -> Result<Run, String> {
    let out = text(&output.stdout);
    let distinct = (out.lines())
        .filter_map(|line| line.strip_suffix(" distinct states found, 0 states left on queue."))
        .find_map(|line| line.rsplit(' ').next()?.parse().ok());
    match distinct {
        Some(distinct) if output.status.success() => Ok(Run { distinct }),
        _ => Err(failure(configuration, output)),
    }
}

/// Whether the one invariant of a `.cfg` is violated.
///
/// # Errors
///
/// TLC's output, if it is anything but that it holds or does not.
pub fn invariant_is_violated(configuration: &Path, invariant: &str) -> Result<bool, String> {
    let message = format!("Error: Invariant {invariant} is violated.");
    is_violated(configuration, VIOLATION_SAFETY, |line| line == message)
}

/// Whether the one property of a `.cfg`, which is one of steps, is violated.
///
/// # Errors
///
/// TLC's output, if it is anything but that it holds or does not.
pub fn steps_violate(configuration: &Path) -> Result<bool, String> {
    is_violated(configuration, VIOLATION_LIVENESS, |line| {
        // It says where the property stands, and not its name.
        line.starts_with("Error: Action property ") && line.ends_with(" is violated.")
    })
}

fn is_violated(
    configuration: &Path,
    status: i32,
    says_so: impl Fn(&str) -> bool,
) -> Result<bool, String> {
    let output = output(&mut check(configuration))?;
    let out = text(&output.stdout);
    let mut lines = out.lines();
    let holds =
        (lines.clone()).any(|line| line == "Model checking completed. No error has been found.");
    match (holds, lines.any(says_so), output.status.code()) {
        (true, false, Some(0)) => Ok(false),
        (false, true, Some(found)) if found == status => Ok(true),
        _ => Err(failure(configuration, &output)),
    }
}

/// Whether all temporal properties of a `.cfg` hold. If not, TLC does not say which.
///
/// # Errors
///
/// TLC's output, if it is anything but that they hold or do not.
pub fn temporal_properties_hold(configuration: &Path) -> Result<bool, String> {
    let output = output(&mut check(configuration))?;
    verdict(&text(&output.stdout), output.status.code())
        .ok_or_else(|| failure(configuration, &output))
}

/// Whether all temporal properties hold, from what TLC writes and its exit status; or nothing if it says
/// neither that they do nor that they do not.
pub fn verdict(out: &str, status: Option<i32>) -> Option<bool> {
    let says = |message| out.lines().any(|line| line == message);
    let hold = says("Model checking completed. No error has been found.")
        // There were properties, and all states had been found.
        && out.contains(" temporal properties for the complete state space ");
    let violated = says("Error: Temporal properties were violated.");
    match (hold, violated, status) {
        (true, false, Some(0)) => Some(true),
        (false, true, Some(VIOLATION_LIVENESS)) => Some(false),
        _ => None,
    }
}

/// What TLC wrote.
fn failure(configuration: &Path, output: &Output) -> String {
    format!(
        "TLC on {} ({}):\n{}{}",
        configuration.display(),
        output.status,
        text(&output.stdout),
        text(&output.stderr)
    )
}

fn script() -> Command {
    Command::new(specs().join("tlc"))
}

/// Tests run side by side, so each takes one worker.
fn check(configuration: &Path) -> Command {
    let mut command = script();
    command.arg(configuration).args(["-workers", "1"]);
    if std::env::var_os("TLC_JAVA_OPTIONS").is_none() {
        let file = configuration.file_name().unwrap_or_default();
        let options = match file.to_string_lossy().contains(&format!(".{LARGE}")) {
            true => "-XX:+UseSerialGC",
            // In a short run, Java's optimising compiler takes longer than it saves.
            false => "-XX:+UseSerialGC -XX:TieredStopAtLevel=1",
        };
        command.env("TLC_JAVA_OPTIONS", options);
    }
    command
}

fn output(command: &mut Command) -> Result<Output, String> {
    let output = command.output();
    output.map_err(|error| format!("specs/tlc: {error}"))
}

fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}
