//! The contents of a sequence diagram, which [`Sequence::draw`] turns into SVG.
//!
//! This module is public for `quorate-actors`, and may change in any release.

#![allow(missing_docs)]

mod drawing;
mod style;
mod title;

pub use title::with_title;

/// The contents of a diagram. A *lane* is a process's lifeline, and a *beat* is a row of events.
/// Both are numbered from 0.
#[derive(Debug)]
pub struct Sequence {
    /// The processes' names.
    pub lanes: Vec<String>,
    pub beats: Vec<Beat>,
    pub flights: Vec<Flight>,
    pub outages: Vec<Outage>,
    pub spans: Vec<Span>,
}

/// One row of the diagram. A row shows the events of one process at one moment.
#[derive(Debug, Default)]
pub struct Beat {
    /// The number of the step that this row belongs to. The initial state is step 0.
    pub step: usize,
    /// Whether this is the first row of its step.
    pub is_first: bool,
    /// The index of the acting process's lifeline, or `None` if no process acts.
    pub lane: Option<usize>,
    /// The event that caused the process to act.
    pub mark: Option<Mark>,
    pub lines: Vec<Line>,
    /// The global event that this row shows, if any, such as stabilisation.
    pub turning_point: Option<TurningPoint>,
}

/// An event that affects all processes from this point on.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum TurningPoint {
    /// The system stabilises, so no further fault occurs.
    Stabilisation,
    /// The steps from here on are repeated forever.
    Cycle,
    /// No fair action is enabled, so the run stutters forever.
    DeadEnd,
}

/// An event that causes a process to act.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Mark {
    Delivery,
    Timeout,
    Crash,
    Recovery,
}

/// A line of text beside a process's lifeline.
#[derive(Debug)]
pub struct Line {
    pub kind: LineKind,
    pub text: String,
}

/// The kind of a line of text.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum LineKind {
    /// The heading of a step.
    Heading(Mark),
    /// A record has reached the disk.
    Durable,
    /// A record or a message was lost.
    Lost,
    /// A message is still on its way.
    InFlight,
}

/// The arrow of one message.
#[derive(Debug)]
pub struct Flight {
    pub from: usize,
    pub to: usize,
    /// The index of the diagram row (`Beat`) in which the message was sent.
    pub sent: usize,
    pub end: End,
    pub text: String,
}

/// The fate of a message.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum End {
    /// The message was received in the diagram row with this index.
    Delivered(usize),
    /// The message was lost in the diagram row with this index.
    Lost(usize),
}

/// An interval during which a process was down.
#[derive(Debug)]
pub struct Outage {
    pub lane: usize,
    pub from: usize,
    /// The diagram row in which the process recovered, or `None` if it stayed down.
    pub to: Option<usize>,
}

/// An operation of a client, from its invocation to its response.
#[derive(Debug)]
pub struct Span {
    pub lane: usize,
    /// The operations of different clients stand side by side.
    pub column: usize,
    pub from: usize,
    /// The diagram row of the response, or `None` if there is none.
    pub to: Option<usize>,
}

impl TurningPoint {
    fn text(&self) -> String {
        match self {
            Self::Stabilisation => "the system stabilises: no more faults".to_owned(),
            Self::Cycle => "the steps below repeat forever".to_owned(),
            Self::DeadEnd => "the run stutters forever".to_owned(),
        }
    }
}

impl Beat {
    /// Notes that the process `to` has not received `message`. If several processes have not
    /// received the same message, they share one line of text: "message ⇢ p1, p2".
    pub fn not_received(&mut self, kind: LineKind, message: &str, to: &str) {
        let start = format!("{message} ⇢ ");
        let mut lines = self.lines.iter_mut();
        match lines.find(|line| line.kind == kind && line.text.starts_with(&start)) {
            Some(line) => line.text += &format!(", {to}"),
            None => self.lines.push(Line {
                kind,
                text: start + to,
            }),
        }
    }
}
