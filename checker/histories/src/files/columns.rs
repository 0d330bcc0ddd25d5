//! Parses Jepsen's `history.txt` and `jepsen.log`.
//!
//! Both files write an event as columns, such as `0 :invoke :read nil`: the process, the type, the
//! function, the value and an optional error. In `jepsen.log`, the columns follow a prefix such as
//! `INFO jepsen.util -`.

use std::borrow::Cow;

use super::parsed::{Parsed, Problem, Step, line_end};
use super::record::Fields;
use super::{FileError, edn};
use crate::datum::Datum;

const LEVELS: [&str; 5] = ["TRACE", "DEBUG", "INFO", "WARN", "ERROR"];

/// The number of lines, such as a build tool's output, that may precede a log's first entry.
const PREAMBLE_MAX: u32 = 1000;

pub(super) enum Columns {
    /// The format of Jepsen's `history.txt`.
    Table {
        /// Whether the previous event's text may continue on the next line. Error messages and
        /// nemesis events can span several lines.
        may_continue: bool,
    },
    /// The text before the first log entry.
    Preamble { first_line: u64, lines: u32 },
    /// The format of `jepsen.log`.
    Log,
}

impl Columns {
    /// Detects the format from the first line. Returns `None` if that line is incomplete.
    pub fn detect(text: &str, is_last: bool, first_line: u64) -> Option<Self> {
        let line = &text[..line_end(text, 0, is_last).ok()?];
        Some(match has_type(line) {
            true => Self::Table {
                may_continue: false,
            },
            false => Self::Preamble {
                first_line,
                lines: 0,
            },
        })
    }

    pub fn name(&self) -> &'static str {
        match self {
            Self::Table { .. } => "Jepsen table",
            Self::Preamble { .. } | Self::Log => "Jepsen log",
        }
    }

    pub fn next<'a>(&mut self, text: &'a str, is_last: bool, fields: &mut Fields<'a>) -> Parsed {
        let end = line_end(text, 0, is_last)?;
        let line = &text[..end];
        let columns = match self {
            Self::Table { may_continue: true } if !has_type(line) && !line.contains("\t:") => None,
            Self::Table { .. } => Some(line),
            Self::Preamble { .. } | Self::Log => logged_event(line),
        };
        if let Self::Preamble { lines, .. } = self {
            *lines += 1;
            if columns.is_some() || LEVELS.iter().any(|level| line.contains(level)) {
                *self = Self::Log;
            } else if *lines > PREAMBLE_MAX {
                self.finish().map_err(Problem::File)?;
            }
        }
        let Some(columns) = columns else {
            return Ok(Step::Skip(end));
        };
        let (step, has_more) = event(text, columns, end, is_last, fields)?;
        if let Self::Table { may_continue } = self {
            *may_continue = has_more;
        }
        Ok(step)
    }

    /// Fails if the file has ended before its first log entry.
    pub fn finish(&self) -> Result<(), FileError> {
        match self {
            Self::Preamble { first_line, .. } => Err(FileError::at(
                *first_line,
                "expected JSON, EDN, a Jepsen log, or columns like `0 :invoke :read nil`",
            )),
            Self::Table { .. } | Self::Log => Ok(()),
        }
    }
}

fn has_type(columns: &str) -> bool {
    let second = columns.split_ascii_whitespace().nth(1);
    matches!(second, Some(":invoke" | ":ok" | ":fail" | ":info"))
}

/// Returns the event text of a log line, or `None` if the line is not an event. Jepsen logs events
/// through `jepsen.util` or, in recent versions, `jepsen.print`. Both loggers print other messages
/// too.
fn logged_event(line: &str) -> Option<&str> {
    let message = line.match_indices('.').find_map(|(at, _)| {
        let (namespace, rest) = line.split_at(at + 1);
        let rest = rest
            .strip_prefix("util")
            .or_else(|| rest.strip_prefix("print"))?;
        let rest = rest.strip_prefix([':', ' ', '\t'])?;
        namespace.ends_with("jepsen.").then_some(rest)
    })?;
    let message = message.trim_ascii_start();
    let message = message.strip_prefix("- ").unwrap_or(message);
    // Treat any message whose first column is a process number as an event. An event with a damaged
    // type then causes an error instead of being skipped.
    let is_numbered = || {
        let process = message.split('\t').next();
        process.is_some_and(|process| process.trim().parse::<i64>().is_ok())
    };
    (has_type(message) || is_numbered()).then_some(message)
}

/// Parses the event on the first line of `text` into `fields`. `columns` is that line without any
/// logging prefix, and `columns_end` is the offset in `text` at which the line ends.
///
/// The returned flag is true if the event ends in unstructured text, such as an error message.
fn event<'a>(
    text: &'a str,
    columns: &'a str,
    columns_end: usize,
    is_last: bool,
    fields: &mut Fields<'a>,
) -> Result<(Step, bool), Problem> {
    let invalid = |message| Problem::Invalid(0, message);
    let mut rest = columns.trim_ascii_start();
    let mut column = |name| {
        let length = rest.bytes().position(|byte| byte.is_ascii_whitespace());
        let (column, after) = rest.split_at(length.unwrap_or(rest.len()));
        rest = after.trim_ascii_start();
        match column {
            "" => Err(invalid(format!("the {name} is missing"))),
            column => Ok(column),
        }
    };
    let keyword = |column: &'a str| match column.strip_prefix(':') {
        Some(name) => Ok(name),
        None => Err(invalid(format!(
            "expected a keyword like :invoke, found {column}"
        ))),
    };
    let process = column("process")?;
    let process = match process.trim_start_matches(':') {
        "nemesis" => return Ok((Step::Skip(columns_end), true)),
        name => (process.parse()).map_or_else(|_| Datum::Name(name.to_owned()), Datum::Integer),
    };
    let kind = keyword(column("type")?)?;
    let function = keyword(column("function")?)?;
    if rest.is_empty() {
        return Err(invalid("the value is missing".into()));
    }
    let (value, value_end) = edn::value_at(text, columns_end - rest.len())?;
    let end = line_end(text, value_end, is_last)?;
    let after = &text[value_end..end];
    let has_error = !after.trim_ascii().is_empty();
    let may_have_error = match kind {
        "fail" | "info" => true,
        "ok" => after.starts_with('\t'),
        _ => false,
    };
    if has_error && !may_have_error {
        let after = after.trim_ascii();
        return Err(invalid(format!("unexpected text after the value: {after}")));
    }
    fields.process = process;
    fields.kind = Some(Cow::Borrowed(kind));
    fields.function = Some(Cow::Borrowed(function));
    fields.value = value;
    Ok((Step::Event(end), has_error))
}
