//! A protocol whose process requests exactly the effects that it is told to.

use std::collections::BTreeMap;
use std::fmt::{self, Debug};

use quorate::protocol::{Effects, Input, ProcessId, Protocol};
use serde::{Deserialize, Serialize};

use super::PROCESS;

#[derive(Clone, Copy, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum Kind {
    ForcedRecord,
    LazyRecord,
    Message,
    Output,
    /// A report of durability.
    Report,
    /// The same, at which the process requests further effects.
    AwaitedReport,
    Timer,
    Cancellation,
}

impl Kind {
    pub const ALL: [Self; 8] = [
        Self::ForcedRecord,
        Self::LazyRecord,
        Self::Message,
        Self::Output,
        Self::Report,
        Self::AwaitedReport,
        Self::Timer,
        Self::Cancellation,
    ];

    pub fn numbered(self, number: u8) -> Numbered {
        Numbered { kind: self, number }
    }
}

/// An effect. No two of a run are equal.
#[derive(Clone, Copy, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct Numbered {
    pub kind: Kind,
    number: u8,
}

impl Numbered {
    /// The effects that the process requests once this one is carried out.
    pub fn reaction(self) -> Vec<Self> {
        match self.kind {
            Kind::AwaitedReport => vec![
                Kind::ForcedRecord.numbered(self.number),
                Kind::Message.numbered(self.number),
            ],
            _ => Vec::new(),
        }
    }
}

impl Debug for Numbered {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let kind = match self.kind {
            Kind::ForcedRecord => "forced record",
            Kind::LazyRecord => "lazy record",
            Kind::Message => "message",
            Kind::Output => "output",
            Kind::Report => "report",
            Kind::AwaitedReport => "awaited report",
            Kind::Timer => "timer",
            Kind::Cancellation => "cancellation",
        };
        write!(f, "{kind} {}", self.number)
    }
}

/// A request lists the effects of its step, and the disk lists those of the first step.
#[derive(Clone, Copy, Debug)]
pub struct Script;

impl Protocol for Script {
    /// The reports that have not arrived, by their positions.
    type State = BTreeMap<u64, Numbered>;
    type Message = Numbered;
    type Timer = Numbered;
    type Durable = Vec<Numbered>;
    type Request = Vec<Numbered>;
    type Output = Numbered;

    fn processes(&self) -> usize {
        1
    }

    fn name(&self, _: ProcessId) -> String {
        "the process".to_owned()
    }

    fn initial(&self, _: ProcessId) -> Self::State {
        BTreeMap::new()
    }

    fn step(
        &self,
        _: ProcessId,
        reports: &mut Self::State,
        input: Input<Self>,
        effects: &mut dyn Effects<Self>,
    ) {
        let requested = match input {
            Input::Start(requested) | Input::Submit(requested) => requested,
            Input::Durable(position) => {
                let unknown = Kind::Report.numbered(position as u8);
                let report = reports.remove(&position).unwrap_or(unknown);
                // A timer never waits, so this one shows the moment at which the report arrives.
                effects.set_timer(report);
                report.reaction()
            }
            Input::Receive { .. } | Input::Timeout(_) => Vec::new(),
        };
        for effect in requested {
            match effect.kind {
                Kind::ForcedRecord => effects.persist(effect),
                Kind::LazyRecord => effects.append(effect),
                Kind::Message => effects.send(PROCESS, effect),
                Kind::Output => effects.emit(effect),
                Kind::Report | Kind::AwaitedReport => {
                    reports.insert(effect.number.into(), effect);
                    effects.report_durable(effect.number.into());
                }
                Kind::Timer => effects.set_timer(effect),
                Kind::Cancellation => effects.cancel_timer(effect),
            }
        }
    }

    fn timers(&self, _: &Self::State) -> Vec<Numbered> {
        Vec::new()
    }

    fn durable(&self, _: &Self::State) -> Vec<Numbered> {
        Vec::new()
    }
}
