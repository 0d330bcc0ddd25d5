//! The contents of a sequence diagram, which [`Sequence::draw`] turns into SVG.
//!
//! This module is public for `quorate-system`, and may change in any release.

#![allow(missing_docs)]

mod drawing;
mod style;

pub(crate) use style::style;

/// The contents of a diagram. Lanes and beats are numbered from 0.
#[derive(Debug)]
pub struct Sequence {
    /// Whether the application has a lane. If so, the legend also explains buffered disks.
    pub has_application: bool,
    /// The processes' names.
    pub lanes: Vec<String>,
    pub beats: Vec<Beat>,
    pub flights: Vec<Flight>,
    pub outages: Vec<Outage>,
}

/// The events of one process at one moment.
#[derive(Debug, Default)]
pub struct Beat {
    /// The number of the step that this beat belongs to. The start is 0.
    pub step: usize,
    /// Whether this is the first beat of its step.
    pub is_first: bool,
    /// The process's lane; `None` if no process acts.
    pub lane: Option<usize>,
    /// The event that caused the process to act.
    pub mark: Option<Mark>,
    pub lines: Vec<Line>,
    /// The turning point that this beat marks, if any.
    pub turning_point: Option<TurningPoint>,
}

/// An event that affects all processes from this point on.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum TurningPoint {
    /// The network partitions into these sides.
    Partition(String),
    /// The partition heals.
    Healing,
    /// Nothing fails any more.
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
    Request,
    Timeout,
    Flush,
    Crash,
    Recovery,
}

/// A line of text beside a lane.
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
    /// A record is durable.
    Durable,
    /// A record is being written.
    Written,
    /// A record, or a message, is gone.
    Lost,
    /// The process outputs something to the application.
    Told,
    /// A message is still on its way.
    InFlight,
    /// A message was never received, and can no longer have an effect.
    Spent,
    /// An effect waits for a disk.
    HeldBack,
}

/// The arrow of one message.
#[derive(Debug)]
pub struct Flight {
    pub from: usize,
    pub to: usize,
    /// The beat in which the message was sent.
    pub sent: usize,
    pub end: End,
    pub text: String,
}

/// The fate of a message.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum End {
    /// The message was received in this beat.
    Delivered(usize),
    /// The network or the sender's crash lost the message in this beat.
    Lost(usize),
    /// The message was lost as it was sent.
    LostAtOnce,
    /// The model discarded the message, because it can no longer have an effect.
    Spent,
}

/// A time for which a process was down.
#[derive(Debug)]
pub struct Outage {
    pub lane: usize,
    pub from: usize,
    /// The beat in which the process recovered, or `None` if it stayed down.
    pub to: Option<usize>,
}

impl TurningPoint {
    /// The label beside the turning point's line.
    fn text(&self) -> String {
        match self {
            Self::Partition(sides) => format!("partition: {sides}"),
            Self::Healing => "the partition heals".to_owned(),
            Self::Stabilisation => "the system stabilises: no more faults".to_owned(),
            Self::Cycle => "the steps below repeat forever".to_owned(),
            Self::DeadEnd => "the run stutters forever".to_owned(),
        }
    }
}

impl Beat {
    /// Adds a line for an undelivered message. If the message already has a line, adds the
    /// recipient to it.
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
