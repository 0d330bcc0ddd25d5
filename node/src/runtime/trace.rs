//! Traces a process for later inspection. One line of JSON is written for each step, and one each
//! time that records become durable.
//!
//! A step's line lists the effects that the process requested. An effect that is [held
//! back](quorate::protocol::HoldBack) happens only when its record becomes durable.

use std::fmt::{self, Debug};
use std::io::{self, Write};
use std::time::{SystemTime, UNIX_EPOCH};

use serde::Serialize;

use quorate::protocol::{DiskState, Effect, Input, ProcessId, Protocol, RecordOf};

/// Writes the steps of a process as lines of JSON.
pub struct Trace {
    writer: Box<dyn Write + Send>,
    failure: Option<io::Error>,
}

impl Debug for Trace {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Trace")
            .field("failure", &self.failure)
            .finish_non_exhaustive()
    }
}

#[derive(Serialize)]
struct Line<Event> {
    /// The time since the Unix epoch.
    microseconds: u128,
    process: ProcessId,
    #[serde(flatten)]
    event: Event,
}

#[derive(Serialize)]
#[serde(bound = "")]
struct Step<'a, P: Protocol> {
    input: Happened<'a, P>,
    effects: Vec<Done<'a, P>>,
}

#[derive(Serialize)]
struct Durable {
    durable: usize,
}

#[derive(Serialize)]
#[serde(bound = "")]
enum Happened<'a, P: Protocol> {
    Start(Vec<RecordOf<P>>),
    Receive {
        from: ProcessId,
        message: &'a P::Message,
    },
    Timeout(&'a P::Timer),
    Submit(&'a P::Request),
    Durable(u64),
}

#[derive(Serialize)]
#[serde(bound = "")]
enum Done<'a, P: Protocol> {
    Persist(&'a RecordOf<P>),
    Append(&'a RecordOf<P>),
    ReportDurable(u64),
    Send {
        to: ProcessId,
        message: &'a P::Message,
    },
    Emit(&'a P::Output),
    SetTimer(&'a P::Timer),
    CancelTimer(&'a P::Timer),
}

impl Trace {
    /// Creates a trace. `writer` should be buffered, because it receives many small writes.
    pub fn new(writer: impl Write + Send + 'static) -> Self {
        Self {
            writer: Box::new(writer),
            failure: None,
        }
    }

    /// Traces a step. Does nothing if an earlier write to the trace has failed.
    pub fn step<P: Protocol>(
        &mut self,
        process: ProcessId,
        input: &Input<P>,
        effects: &[Effect<P>],
    ) {
        let step = Step {
            input: happened(input),
            effects: effects.iter().map(done).collect(),
        };
        self.line(process, step);
    }

    /// Traces that the oldest `count` pending records have become durable. Does nothing if an
    /// earlier write to the trace has failed.
    pub fn durable(&mut self, process: ProcessId, count: usize) {
        self.line(process, Durable { durable: count });
    }

    fn line(&mut self, process: ProcessId, event: impl Serialize) {
        if self.failure.is_some() {
            return;
        }
        let since = SystemTime::now().duration_since(UNIX_EPOCH);
        let line = Line {
            microseconds: since.unwrap_or_default().as_micros(),
            process,
            event,
        };
        let written = serde_json::to_writer(&mut self.writer, &line).map_err(io::Error::from);
        let written = written.and_then(|()| self.writer.write_all(b"\n"));
        if let Err(error) = written {
            tracing::error!(%error, "cannot write the trace: tracing has stopped");
            self.failure = Some(error);
        }
    }

    /// Flushes the underlying writer.
    ///
    /// # Errors
    ///
    /// If the flush or an earlier write has failed.
    pub fn flush(&mut self) -> io::Result<()> {
        match self.failure.take() {
            Some(error) => Err(error),
            None => self.writer.flush(),
        }
    }
}

fn happened<P: Protocol>(input: &Input<P>) -> Happened<'_, P> {
    match input {
        Input::Start(durable) => Happened::Start(durable.records()),
        Input::Receive { from, message } => Happened::Receive {
            from: *from,
            message,
        },
        Input::Timeout(timer) => Happened::Timeout(timer),
        Input::Submit(request) => Happened::Submit(request),
        Input::Durable(position) => Happened::Durable(*position),
    }
}

fn done<P: Protocol>(effect: &Effect<P>) -> Done<'_, P> {
    match effect {
        Effect::Persist(record) => Done::Persist(record),
        Effect::Append(record) => Done::Append(record),
        Effect::ReportDurable(position) => Done::ReportDurable(*position),
        Effect::Send { to, message } => Done::Send { to: *to, message },
        Effect::Emit(output) => Done::Emit(output),
        Effect::SetTimer(timer) => Done::SetTimer(timer),
        Effect::CancelTimer(timer) => Done::CancelTimer(timer),
    }
}
