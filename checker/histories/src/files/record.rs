//! Interprets an event's fields, which mean the same in every format.

use std::borrow::Cow;
use std::fmt;
use std::num::NonZeroU32;

use super::FileError;
use crate::datum::Datum;
use crate::decimal::{Decimal, PLACES_MAX};
use crate::event::{Event, Function, Process};

/// The maximum time of an event, in nanoseconds. It is far below `u64::MAX`, so that later
/// additions to a time do not overflow.
const TIME_MAX: u64 = 1 << 62;

/// The position of an event in its file.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Place {
    /// The line number, from 1, saturating at `u32::MAX`. A `u32` keeps records cheap to move.
    pub line: u32,
    /// The byte column, from 1. `None` for the first event on a line.
    pub column: Option<NonZeroU32>,
}

impl Place {
    pub fn error(self, message: impl fmt::Display) -> FileError {
        match self.column {
            Some(column) => {
                FileError::at(self.line.into(), format!("{message} (at column {column})"))
            }
            None => FileError::at(self.line.into(), message),
        }
    }
}

/// An [`Event`] together with internal details, such as its position in the file.
#[derive(Debug)]
pub(crate) struct Record {
    pub place: Place,
    pub event: Event,
    /// The timestamp's fractional part, multiplied by 10^38. `event.time` has the integer part.
    pub fraction: u128,
    pub synonym: Option<Synonym>,
    /// Whether the event has `:final? true`, which Jepsen puts on the reads at the end of a test.
    pub is_final: bool,
    pub is_json: bool,
    /// True if this event invokes a read but does not say which key it reads. The key is then taken
    /// from the event that completes the read.
    pub lacks_key: bool,
}

/// An operation name that has no [`Function`] variant of its own, and is mapped to a similar one.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Synonym {
    /// `broadcast` is treated as an `add` to a set.
    Broadcast,
    /// `drain` is treated as a `dequeue` that is repeated until the queue is empty.
    Drain,
}

/// The fields of an event. A missing field is `None` or nil.
#[derive(Default)]
pub(super) struct Fields<'a> {
    pub process: Datum,
    pub kind: Option<Cow<'a, str>>,
    pub function: Option<Cow<'a, str>>,
    key: Datum,
    pub value: Datum,
    time: Datum,
    is_final: Datum,
    /// One bit for each field that has been parsed.
    seen: u8,
}

/// Where a parser stores the value of a field.
pub(super) enum Field<'f, 'a> {
    Word(&'f mut Option<Cow<'a, str>>),
    Value(&'f mut Datum),
    Ignored,
}

impl<'a> Fields<'a> {
    /// Returns where to store the field `name`. Fails if the event already has that field.
    #[inline(always)]
    pub fn field(&mut self, name: &str) -> Result<Field<'_, 'a>, String> {
        let (bit, field) = match name {
            "type" => (1, Field::Word(&mut self.kind)),
            "f" => (2, Field::Word(&mut self.function)),
            "process" => (4, Field::Value(&mut self.process)),
            "key" => (8, Field::Value(&mut self.key)),
            "value" => (16, Field::Value(&mut self.value)),
            "time" => (32, Field::Value(&mut self.time)),
            "final?" | "final" => (64, Field::Value(&mut self.is_final)),
            _ => return Ok(Field::Ignored),
        };
        if self.seen & bit != 0 {
            return Err(format!("duplicate field {name}"));
        }
        self.seen |= bit;
        Ok(field)
    }

    /// Returns `None` for an event of the nemesis.
    #[inline]
    pub fn into_record(self, place: Place, ignores_times: bool) -> Result<Option<Record>, String> {
        let process = match self.process {
            Datum::Nil => return Err("the event has no process".into()),
            Datum::Text(name) if name == ":nemesis" => return Ok(None),
            process => Process::try_from(process)?,
        };
        if process.is_nemesis() {
            return Ok(None);
        }
        let function = word(&self.function, "f");
        if let Some(workload) = transactional(function.as_deref().unwrap_or(""), &self.value) {
            return Err(refusal(workload));
        }
        let kind = word(&self.kind, "type")?.parse()?;
        let (function, synonym) = match function? {
            "broadcast" => (Function::Add, Some(Synonym::Broadcast)),
            "drain" => (Function::Dequeue, Some(Synonym::Drain)),
            name => match name.parse() {
                Ok(function) => (function, None),
                Err(unknown) => return Err(format!("{unknown}, broadcast, drain")),
            },
        };
        let time = match ignores_times {
            true => None,
            false => time(&self.time)?,
        };
        Ok(Some(Record {
            place,
            event: Event {
                process,
                kind,
                function,
                key: self.key,
                value: self.value,
                time: time.map(|(whole, _)| whole),
            },
            fraction: time.map_or(0, |(_, fraction)| fraction),
            synonym,
            is_final: matches!(self.is_final, Datum::Bool(true)),
            is_json: false,
            lacks_key: false,
        }))
    }
}

/// Strips a leading colon from `field`. Some EDN-to-JSON converters leave one on keywords.
fn word<'a>(field: &'a Option<Cow<'_, str>>, name: &str) -> Result<&'a str, String> {
    match field {
        Some(word) => Ok(word.strip_prefix(':').unwrap_or(word)),
        None => Err(format!(
            "the event needs the field {name}: a keyword in EDN, or a string in JSON"
        )),
    }
}

/// Parses a timestamp into its integer part and its fraction, as [`Decimal::fixed_point`] does.
fn time(datum: &Datum) -> Result<Option<(u64, u128)>, String> {
    let refusal = |rule: fmt::Arguments<'_>| {
        format!("time must {rule}; --ignore-times uses the order of the lines instead")
    };
    let time = match datum {
        // Jepsen writes -1 for a missing time.
        Datum::Nil | Datum::Integer(-1) => return Ok(None),
        Datum::Integer(time @ 0..) => (time.unsigned_abs(), 0),
        // Some JSON writers quote large numbers.
        Datum::Text(text) | Datum::Other(text)
            if let Ok(time) = Decimal::parse_edn(text)
                && !time.is_negative() =>
        {
            let too_precise = || refusal(format_args!("have at most {PLACES_MAX} decimal places"));
            time.fixed_point().ok_or_else(too_precise)?
        }
        _ => {
            return Err(refusal(format_args!(
                "be a non-negative number, not {datum}"
            )));
        }
    };
    match time {
        (..=TIME_MAX, _) => Ok(Some(time)),
        _ => Err(format!("time must be at most {TIME_MAX} nanoseconds")),
    }
}

/// If an event belongs to one of Jepsen's transactional workloads that this crate cannot check,
/// returns the workload's name.
fn transactional(function: &str, value: &Datum) -> Option<&'static str> {
    match function {
        "transfer" => return Some("bank"),
        "send" | "poll" | "assign" | "subscribe" => return Some("kafka"),
        _ => {}
    }
    let Datum::List(steps) = value else {
        return None;
    };
    // A transaction is a list of steps such as `[:append 1 2]`. A test that uses
    // `jepsen.independent` wraps that list as `[key steps]`, so unwrap it.
    let steps = match &steps[..] {
        [key, Datum::List(steps)] if !matches!(key, Datum::List(_)) => steps,
        steps => steps,
    };
    steps.iter().find_map(|step| {
        let Datum::List(step) = step else {
            return None;
        };
        let [Datum::Name(name) | Datum::Text(name), arguments @ ..] = &step[..] else {
            return None;
        };
        match (name.trim_start_matches(':'), arguments.len(), function) {
            ("append", 2, _) => Some("list-append"),
            ("send" | "poll", _, "txn" | "") => Some("kafka"),
            // A list of reads and writes is unsupported, unless the operation is named `txn`. The
            // checker treats such a `txn` as one operation on several registers.
            ("r" | "w", 2, function) if function != "txn" => Some("read-write transaction"),
            _ => None,
        }
    })
}

/// The error message for a transactional workload.
pub(crate) fn refusal(workload: &str) -> String {
    format!(
        "this is a {workload} history, and transactional workloads are not supported; check it \
         with Elle (https://github.com/jepsen-io/elle) or elle-cli"
    )
}
