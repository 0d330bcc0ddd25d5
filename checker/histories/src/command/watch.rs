//! Checks histories on a worker thread. The calling thread prints the worker's output and progress,
//! and enforces the time and memory limits.

use std::panic::resume_unwind;
use std::sync::mpsc::{self, RecvTimeoutError, SyncSender};
use std::thread;
use std::time::{Duration, Instant};

use quorate_checker::MemoryLimit;
use quorate_checker::cli::{Format, paragraph, print};
use quorate_checker::entry::UsageError;
use quorate_checker::report::Outcome;

use crate::text::{counted, escaped, escaped_json};

/// The interval at which the time limit and the memory limit are checked.
const POLL: Duration = Duration::from_millis(20);

/// A progress line is printed if there has been no output for `max(SILENCE, elapsed / 4)`.
const SILENCE: Duration = Duration::from_secs(3);

/// The worker's stack is as large as a typical main thread's, because some searches are recursive.
const STACK: usize = 8 << 20;

#[derive(Clone, Copy)]
pub(super) struct Limits {
    pub seconds: Option<u64>,
    pub mebibytes: u64,
}

/// A message from the worker thread. The receiver escapes control characters before it prints any
/// text.
pub(super) enum Message {
    Line(String),
    /// Text that is wrapped to the width of the terminal.
    Paragraph(String),
    Json(String),
    /// A line for standard error.
    Aside(String),
    /// The number of files to check.
    Files(usize),
    /// The worker starts checking this file.
    File(String),
    /// The current activity, such as "reading".
    Stage(String),
    Outcome(Outcome),
    /// This file was skipped, although it may be a history.
    Suspect(String),
    /// An input could not be checked.
    Error(String),
}

/// The worker thread's end of the channel.
pub(super) struct Output(SyncSender<Message>);

impl Output {
    /// Returns `false` if the command has stopped because it reached its time or memory limit.
    pub fn send(&self, message: Message) -> bool {
        self.0.send(message).is_ok()
    }
}

struct Status {
    format: Format,
    outcome: Outcome,
    errors: usize,
    files: usize,
    begun: usize,
    file: String,
    stage: String,
    last_output: Instant,
}

impl Status {
    fn handle(&mut self, message: Message) {
        match message {
            Message::Line(line) => print(&escaped(&line)),
            Message::Paragraph(text) => paragraph(&escaped(&text)),
            Message::Json(line) => print(&escaped_json(&line)),
            Message::Aside(line) => eprintln!("{}", escaped(&line)),
            Message::Error(error) => {
                self.errors += 1;
                eprintln!("error: {}", escaped(&error));
            }
            Message::Suspect(file) => {
                let reason = "it may be a history with a damaged first line";
                self.undecided(&file, "skipped", reason);
            }
            Message::Files(files) => return self.files = files,
            Message::File(file) => {
                self.begun += 1;
                return self.file = file;
            }
            Message::Stage(stage) => return self.stage = stage,
            Message::Outcome(outcome) => return self.outcome = self.outcome.max(outcome),
        }
        self.last_output = Instant::now();
    }

    /// Reports a file that has no verdict. `field` names the reason in JSON.
    fn undecided(&mut self, file: &str, field: &str, reason: &str) {
        self.outcome = self.outcome.max(Outcome::NotExhausted);
        let json = serde_json::json!({"file": file, "verdict": "undecided", field: reason});
        self.handle(match self.format {
            Format::Table => Message::Line(format!("{file}: undecided: {reason}")),
            Format::Json => Message::Json(json.to_string()),
        });
    }

    fn stop(&mut self, limit: &str) {
        let stopped = format!("stopped at the {limit} while {}", self.stage);
        self.undecided(&self.file.clone(), "stopped", &stopped);
        if self.begun < self.files {
            let rest = counted(self.files - self.begun, "more file");
            eprintln!("{rest} not checked");
        }
    }
}

fn resident_mebibytes() -> u64 {
    memory_stats::memory_stats().map_or(0, |memory| memory.physical_mem as u64 >> 20)
}

pub(super) fn run(
    limits: Limits,
    format: Format,
    work: impl FnOnce(&Output) + Send + 'static,
) -> Result<Outcome, UsageError> {
    let (start, resident_before) = (Instant::now(), resident_mebibytes());
    let bytes_max = usize::try_from(limits.mebibytes.saturating_mul(1 << 20)).unwrap_or(usize::MAX);
    let memory = MemoryLimit::starting_now(bytes_max);
    let (sender, messages) = mpsc::sync_channel(256);
    let worker = thread::Builder::new().stack_size(STACK);
    let worker = worker.spawn(move || work(&Output(sender)));
    let worker = worker.map_err(|error| UsageError(format!("cannot start a thread: {error}")))?;
    let mut status = Status {
        format,
        outcome: Outcome::AsExpected,
        errors: 0,
        files: 0,
        begun: 0,
        file: "history".into(),
        stage: "listing the files".into(),
        last_output: start,
    };
    let mut last_poll = start;
    loop {
        match messages.recv_timeout(POLL) {
            Ok(message) => status.handle(message),
            Err(RecvTimeoutError::Timeout) => {}
            Err(RecvTimeoutError::Disconnected) => {
                worker.join().unwrap_or_else(|panic| resume_unwind(panic));
                break;
            }
        }
        if last_poll.elapsed() < POLL {
            continue;
        }
        last_poll = Instant::now();
        let seconds = start.elapsed().as_secs();
        let mebibytes = resident_mebibytes().saturating_sub(resident_before);
        let limit = match limits.seconds {
            Some(limit) if seconds >= limit => format!("time limit of {limit} s"),
            _ if memory.is_exceeded(0) => {
                let own = || format!("{} MiB", limits.mebibytes);
                format!(
                    "memory limit of {}",
                    MemoryLimit::of_system(bytes_max).unwrap_or_else(own)
                )
            }
            _ => {
                if status.last_output.elapsed() >= SILENCE.max(start.elapsed() / 4) {
                    let Status { file, stage, .. } = &status;
                    let progress = format!("{file}: {stage} ({seconds} s, {mebibytes} MiB)");
                    status.handle(Message::Aside(progress));
                }
                continue;
            }
        };
        status.stop(&limit);
        break;
    }
    match status.errors {
        0 => Ok(status.outcome),
        errors => Err(UsageError(format!(
            "the check is incomplete because of {}",
            counted(errors, "error")
        ))),
    }
}
