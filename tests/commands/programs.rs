//! `quorate` as a program that tests run.

use std::ffi::OsStr;
use std::io::{BufRead, BufReader};
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, kill_process};

/// The longest wait for something that must happen. Then the test fails, and does not hang.
pub const PATIENCE: Duration = Duration::from_secs(120);

/// The path of the program under test.
pub const CURRENT: &str = env!("CARGO_BIN_EXE_quorate");

/// Repeats a question until the answer is yes.
#[track_caller]
pub fn eventually(mut is_so: impl FnMut() -> bool) {
    let deadline = Instant::now() + PATIENCE;
    while !is_so() {
        assert!(Instant::now() < deadline, "waited in vain");
        std::thread::park_timeout(Duration::from_millis(10));
    }
}

/// A command of `quorate`.
pub fn quorate<A: AsRef<OsStr>>(arguments: impl IntoIterator<Item = A>) -> Command {
    command_of(Path::new(CURRENT), arguments)
}

/// A command of this version of `quorate`.
pub fn command_of<A: AsRef<OsStr>>(
    program: &Path,
    arguments: impl IntoIterator<Item = A>,
) -> Command {
    let mut command = Command::new(program);
    command.args(arguments).env_remove("RUST_LOG");
    command
}

/// A program that goes on, and what it tells.
pub struct Running {
    pub child: Child,
    /// A socket, because a read from a pipe has no timeout.
    errors: BufReader<UnixStream>,
}

impl Drop for Running {
    fn drop(&mut self) {
        // What is tested may have ended it.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

impl Running {
    /// Starts it. Its standard input stays open, and the test harness captures its standard output.
    pub fn start(command: Command) -> Self {
        let mut running = Self::start_piped(command);
        let lines = BufReader::new(running.child.stdout.take().unwrap()).split(b'\n');
        std::thread::spawn(|| {
            for line in lines.map_while(Result::ok) {
                println!("{}", String::from_utf8_lossy(&line));
            }
        });
        running
    }

    /// Like [`Self::start`], but the caller reads the standard output from `child`.
    pub fn start_piped(mut command: Command) -> Self {
        let (ours, its) = UnixStream::pair().unwrap();
        ours.set_read_timeout(Some(PATIENCE)).unwrap();
        command.stdin(Stdio::piped()).stdout(Stdio::piped());
        command.stderr(OwnedFd::from(its));
        Self {
            child: command.spawn().unwrap(),
            errors: BufReader::new(ours),
        }
    }

    /// Reads standard error up to a line with this text, or to its end.
    fn read_until(&mut self, text: Option<&str>) -> Vec<String> {
        let (mut lines, deadline) = (Vec::new(), Instant::now() + PATIENCE);
        for line in (&mut self.errors).lines() {
            let Some(line) = line.ok().filter(|_| Instant::now() < deadline) else {
                let awaited = text.unwrap_or("its end");
                panic!("waited for {awaited:?} in vain:\n{}", lines.join("\n"));
            };
            let is_found = text.is_some_and(|text| line.contains(text));
            lines.push(line);
            if is_found {
                break;
            }
        }
        lines
    }

    /// Waits for a line with this text on standard error. Returns the line.
    pub fn says(&mut self, what: &str) -> String {
        let mut lines = self.read_until(Some(what));
        let found = lines.pop_if(|line| line.contains(what));
        found.unwrap_or_else(|| panic!("it has ended, and has not said {what:?}: {lines:?}"))
    }

    /// Waits for its end. Returns its exit status, and the rest of its standard error.
    pub fn ends(&mut self) -> (ExitStatus, String) {
        let rest = self.read_until(None).join("\n");
        (self.child.wait().unwrap(), rest)
    }

    pub fn signal(&self, signal: Signal) {
        kill_process(Pid::from_child(&self.child), signal).unwrap();
    }

    /// Tells it to stop, which it should. Returns the rest of its standard error.
    pub fn stop(&mut self) -> String {
        self.signal(Signal::INT);
        let (status, rest) = self.ends();
        assert!(status.success(), "{rest}");
        rest
    }
}

/// A command that starts a node.
pub fn serve(file: &Path, node: usize, directory: &Path) -> Command {
    serve_with(Path::new(CURRENT), file, node, directory)
}

/// A command that starts a node with this version of `quorate`.
pub fn serve_with(program: &Path, file: &Path, node: usize, directory: &Path) -> Command {
    let mut command = command_of(program, ["serve", "--config"]);
    command.arg(file).args(["--node", &node.to_string()]);
    command.arg("--directory").arg(directory);
    command
}

/// Runs a command that must succeed, and shows its output only if it does not.
#[track_caller]
pub fn succeeds(command: &mut Command) {
    let output = command.output().unwrap();
    assert!(output.status.success(), "{command:?}: {output:?}");
}

/// That a command fails at once, and says so.
pub fn fails(mut command: Command, why: &str) {
    let output = command.stdin(Stdio::null()).output().unwrap();
    let told = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(1), "{command:?}: {told}");
    assert!(told.contains(why), "{command:?}: {told}");
}

/// The same command, after a line of the shell that changes its surroundings.
pub fn in_shell(line: &str, command: &Command) -> Command {
    let mut shell = Command::new("sh");
    shell.args(["-c", &format!("{line}; exec \"$0\" \"$@\"")]);
    shell.arg(command.get_program()).args(command.get_args());
    shell.env_remove("RUST_LOG");
    shell
}
