//! Child processes that run during a test, and end with it.

use std::io::{BufRead, BufReader, Read};
use std::ops::{Deref, DerefMut};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::mpsc::{Receiver, RecvTimeoutError, sync_channel};
use std::time::Instant;

#[cfg(unix)]
use rustix::process::{Pid, Signal, kill_process};

use crate::waiting::PATIENCE;

/// A child process that is killed when it is dropped.
#[derive(Debug)]
pub struct Process(Child);

impl Process {
    /// Starts a command, and leaves its standard streams as they are set.
    pub fn start(command: &mut Command) -> Self {
        Self(command.spawn().unwrap())
    }

    /// Sends a signal, and does not wait for its effect.
    #[cfg(unix)]
    pub fn signal(&self, signal: Signal) {
        kill_process(Pid::from_child(self), signal).unwrap();
    }
}

impl Deref for Process {
    type Target = Child;

    fn deref(&self) -> &Child {
        &self.0
    }
}

impl DerefMut for Process {
    fn deref_mut(&mut self) -> &mut Child {
        &mut self.0
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // The process may already have exited.
        let _ = self.kill();
        let _ = self.wait();
    }
}

/// A [`Process`] with one watched output, which the test reads with a timeout. The output's pipe
/// fills up if the test does not read it.
#[derive(Debug)]
pub struct Running {
    /// The process, with the streams that are not watched.
    pub child: Process,
    lines: Receiver<std::io::Result<String>>,
}

impl Running {
    /// Watches standard error. Standard input stays open.
    pub fn start(command: Command) -> Self {
        let mut running = Self::start_piped(command);
        echo(running.child.stdout.take().unwrap());
        running
    }

    /// Like [`Self::start`], and waits for a line that contains `text`.
    pub fn start_until(command: Command, text: &str) -> Self {
        let mut running = Self::start(command);
        running.says(text);
        running
    }

    /// Like [`Self::start`], but the caller reads the standard output from `child`.
    pub fn start_piped(mut command: Command) -> Self {
        command.stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut child = Process::start(command.stderr(Stdio::piped()));
        Self::watch(child.stderr.take().unwrap(), child)
    }

    /// Watches standard output.
    pub fn watch_stdout(mut command: Command) -> Self {
        let mut child = Process::start(command.stdout(Stdio::piped()).stderr(Stdio::piped()));
        echo(child.stderr.take().unwrap());
        Self::watch(child.stdout.take().unwrap(), child)
    }

    /// Watches both outputs, in the order in which they are written.
    pub fn watch_both(mut command: Command) -> Self {
        let (reader, writer) = std::io::pipe().unwrap();
        command.stdout(writer.try_clone().unwrap()).stderr(writer);
        Self::watch(reader, Process::start(&mut command))
    }

    fn watch(output: impl Read + Send + 'static, child: Process) -> Self {
        let (sender, lines) = sync_channel(0);
        let mut output = BufReader::new(output).lines();
        std::thread::spawn(move || output.try_for_each(|line| sender.send(line)));
        Self { child, lines }
    }

    /// Reads up to a line with this text, or to the end of the output.
    fn read_until(&mut self, text: Option<&str>) -> Vec<String> {
        let (mut lines, deadline) = (Vec::<String>::new(), Instant::now() + PATIENCE);
        while !(lines.last().zip(text)).is_some_and(|(line, text)| line.contains(text)) {
            let left = deadline.saturating_duration_since(Instant::now());
            match self.lines.recv_timeout(left) {
                Ok(line) if !left.is_zero() => lines.push(line.unwrap()),
                Err(RecvTimeoutError::Disconnected) => break,
                _ => panic!("timed out before {}: {lines:#?}", text.unwrap_or("the end")),
            }
        }
        lines
    }

    /// Waits for a line with this text, and returns the line.
    pub fn says(&mut self, text: &str) -> String {
        let mut lines = self.read_until(Some(text));
        let found = lines.pop_if(|line| line.contains(text));
        found.unwrap_or_else(|| panic!("the output has ended without {text:?}: {lines:#?}"))
    }

    /// Waits for the next line.
    pub fn line(&mut self) -> String {
        self.says("")
    }

    /// The host and port of the URL that must be the next line.
    pub fn announced_host(&mut self) -> String {
        let line = self.line();
        let host = line.strip_prefix("http://").expect(&line);
        host.trim_end_matches('/').to_owned()
    }

    /// Fails with the rest of the output if the process has exited.
    #[track_caller]
    pub fn assert_is_running(&mut self) {
        let status = self.child.try_wait().unwrap();
        assert!(status.is_none(), "{:?}", self.ends());
    }

    /// Waits for the exit. Returns the status and the rest of the output.
    pub fn ends(&mut self) -> (ExitStatus, String) {
        let rest = self.read_until(None).join("\n");
        (self.child.wait().unwrap(), rest)
    }

    /// Sends SIGKILL, and waits for the exit.
    pub fn kill(&mut self) {
        self.child.kill().unwrap();
        self.child.wait().unwrap();
    }

    /// Sends Ctrl-C, and then waits like [`Self::ends`].
    #[cfg(unix)]
    pub fn interrupt(&mut self) -> (ExitStatus, String) {
        self.child.signal(Signal::INT);
        self.ends()
    }

    /// Like [`Self::interrupt`], for a process that must then succeed.
    #[cfg(unix)]
    pub fn stop(&mut self) -> String {
        let (status, rest) = self.interrupt();
        assert!(status.success(), "{rest}");
        rest
    }
}

/// The test harness captures `println!`, but not the output of a child process.
fn echo(output: impl Read + Send + 'static) {
    let lines = BufReader::new(output).split(b'\n').map_while(Result::ok);
    std::thread::spawn(|| lines.for_each(|line| println!("{}", String::from_utf8_lossy(&line))));
}
