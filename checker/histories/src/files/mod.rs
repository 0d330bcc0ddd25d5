//! Reads the events of a history file. The content determines the format, not the file's name.
//!
//! * **JSON**: objects such as
//!   `{"process": 3, "type": "invoke", "f": "write", "key": "x", "value": 5, "time": 12000}`, in
//!   sequence or in an array. `key`, `value` and `time` are optional, and other fields are ignored.
//! * **EDN**, as in Jepsen's `history.edn`: maps with the same fields, in sequence, in a vector or
//!   in a list.
//! * **Jepsen's `history.txt`**: lines such as `3 :invoke :write 5`.
//! * **Jepsen's log**: the same lines from the logger `jepsen.util` or `jepsen.print`.
//!
//! A file may be UTF-8, Latin-1, or UTF-16 with a byte order mark, and may be compressed with gzip.
//! Events of the process `nemesis`, which injects faults, are skipped.

mod columns;
pub(crate) mod edn;
mod encoding;
mod json;
mod parsed;
pub(crate) mod record;
mod syntax;
mod window;

use std::fmt;
use std::io::{self, BufRead, Read};

use thiserror::Error;

use self::parsed::{Problem, Step};
use self::record::{Fields, Record, Synonym};
use self::syntax::Syntax;
use self::window::Window;
use crate::event::Event;
use crate::text::abridged;

/// An event with the 1-based number of its first line.
#[doc(hidden)]
pub type Numbered = (u64, Event);

/// The events of a file. The first error ends the iteration.
pub(crate) type Events<'a> = Box<dyn Iterator<Item = Result<Numbered, FileError>> + 'a>;

/// The reason why a file is not a valid history.
#[derive(Clone, Debug, Eq, Error, PartialEq)]
pub struct FileError {
    /// The 1-based line number. `None` if the error concerns the whole file.
    pub line: Option<u64>,
    /// The error's text, without the line number.
    pub message: String,
}

/// The maximum length of an error message, in characters. A longer one is elided in the middle.
const MESSAGE_MAX: usize = 400;

impl FileError {
    pub(crate) fn at(line: u64, message: impl fmt::Display) -> Self {
        Self {
            line: Some(line),
            ..Self::of_file(message)
        }
    }

    pub(crate) fn of_file(message: impl fmt::Display) -> Self {
        Self {
            line: None,
            message: abridged(&message.to_string(), MESSAGE_MAX),
        }
    }
}

impl fmt::Display for FileError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.line {
            Some(line) => write!(f, "line {line}: {}", self.message),
            None => f.write_str(&self.message),
        }
    }
}

/// Parses the events of a file. A `broadcast` operation is returned as an `add` to a set.
///
/// A `drain` operation, which empties a queue, causes an error, because one [`Event`] cannot
/// represent several dequeues. Use [`read`](crate::read) for a file that contains a `drain`.
///
/// # Errors
///
/// If the file is empty or cannot be read. The iterator returns all later errors.
#[doc(hidden)]
pub fn events<'a>(input: impl BufRead + 'a) -> Result<Events<'a>, FileError> {
    let records = Parser::new(Box::new(input), false)?;
    Ok(Box::new(records.map(|record| match record? {
        record if record.synonym == Some(Synonym::Drain) => {
            Err(record.place.error("a drain is not a single event"))
        }
        record => Ok((record.place.line.into(), record.event)),
    })))
}

/// Whether the text has the type `invoke` anywhere, in any format. Every history with an operation
/// does, even if it cannot be parsed.
pub(crate) fn mentions_invocation(input: impl BufRead) -> io::Result<bool> {
    let (text, _) = encoding::decoded(Box::new(input))?;
    let mut recent = [0; 8];
    for byte in text.bytes() {
        recent.rotate_left(1);
        recent[7] = byte?;
        if recent.ends_with(b":invoke") || recent == *b"\"invoke\"" {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Iterates over the records of a file, and holds only the current record's text in memory.
pub(crate) struct Parser<'a> {
    window: Window<'a>,
    syntax: Syntax,
    is_gzip: bool,
    ignores_times: bool,
    previous_line: u32,
    is_cut_off: bool,
    is_over: bool,
}

pub(crate) struct Description {
    /// The format's name, such as "EDN (gzip)".
    pub format: String,
    /// Whether the parser has seen any event, even one from Jepsen's nemesis (fault injector).
    pub has_events: bool,
    /// The line number of the last event, if the file lacks its final newline. That event may be
    /// truncated. Set only for Jepsen's line-based formats: `history.txt` and the log.
    pub unterminated_line: Option<u32>,
}

impl<'a> Parser<'a> {
    pub fn new(input: Box<dyn BufRead + 'a>, ignores_times: bool) -> Result<Self, FileError> {
        let (input, is_gzip) = encoding::decoded(input).map_err(FileError::of_file)?;
        let mut window = Window::new(input);
        if !window.skip_space()? {
            return Err(FileError::of_file("the file has no events"));
        }
        let syntax = loop {
            match Syntax::detect(window.rest(), window.is_last(), window.line()) {
                Some(syntax) => break syntax,
                None => window.grow()?,
            }
        };
        Ok(Self {
            window,
            syntax,
            is_gzip,
            ignores_times,
            previous_line: 0,
            is_cut_off: false,
            is_over: false,
        })
    }

    pub fn description(&self) -> Description {
        Description {
            format: match self.is_gzip {
                true => format!("{} (gzip)", self.syntax.name()),
                false => self.syntax.name().to_owned(),
            },
            has_events: self.previous_line > 0,
            unterminated_line: self.is_cut_off.then_some(self.previous_line),
        }
    }

    fn read(&mut self) -> Result<Option<Record>, FileError> {
        let window = &mut self.window;
        while window.skip_space()? {
            let mut fields = Fields::default();
            match self
                .syntax
                .next(window.rest(), window.is_last(), &mut fields)
            {
                Ok(Step::Skip(length)) => window.advance(length),
                Ok(Step::Event(length)) => {
                    let place = window.place(self.previous_line);
                    self.previous_line = place.line;
                    let record = fields.into_record(place, self.ignores_times);
                    self.is_cut_off = window.is_last()
                        && matches!(self.syntax, Syntax::Columns(_))
                        && !window.rest().as_bytes()[length - 1..].contains(&b'\n');
                    window.advance(length);
                    if let Some(mut record) = record.map_err(|message| place.error(message))? {
                        record.is_json = matches!(self.syntax, Syntax::Maps { is_json: true, .. });
                        return Ok(Some(record));
                    }
                }
                Err(Problem::Incomplete) if window.is_last() => {
                    let place = window.place(self.previous_line);
                    return Err(place.error("the file ends in the middle of this event"));
                }
                Err(Problem::Incomplete) => window.grow()?,
                Err(Problem::Invalid(offset, message)) => {
                    window.advance(window.rest().floor_char_boundary(offset));
                    return Err(window.place(self.previous_line).error(message));
                }
                Err(Problem::File(error)) => return Err(error),
            }
        }
        self.syntax.finish(window.line()).map(|()| None)
    }
}

impl Iterator for Parser<'_> {
    type Item = Result<Record, FileError>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.is_over {
            return None;
        }
        let next = self.read().transpose();
        self.is_over = !matches!(next, Some(Ok(_)));
        next
    }
}
