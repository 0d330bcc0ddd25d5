//! Detects a file's format, and parses the brackets, commas and comments around its events.

use super::columns::Columns;
use super::parsed::{Parsed, Problem, Step, line_end};
use super::record::Fields;
use super::{FileError, edn, json};

/// A format, with the state of its parser.
pub(super) enum Syntax {
    /// JSON objects or EDN maps.
    Maps {
        is_json: bool,
        /// The expected closing bracket, while the parser is inside a list or array of events.
        closing: Option<u8>,
    },
    Columns(Columns),
}

impl Syntax {
    /// Detects the file's format, or returns `None` if more text is needed.
    ///
    /// `text` begins at the file's first non-blank character, and `line` is that character's line
    /// number. `is_last` is true if `text` reaches the end of the file.
    pub fn detect(text: &str, is_last: bool, line: u64) -> Option<Self> {
        let mut marks = text.bytes().filter(|byte| !byte.is_ascii_whitespace());
        let is_json = match [marks.next(), marks.next(), marks.next()] {
            [_, _, None] if !is_last => return None,
            [Some(b'{'), Some(b'"' | b'\''), _] | [Some(b'['), Some(b'{'), Some(b'"' | b'\'')] => {
                true
            }
            [Some(b'{' | b'(' | b'#' | b';'), ..]
            | [
                Some(b'['),
                None | Some(b'{' | b'[' | b']' | b'#' | b';' | b','),
                _,
            ] => false,
            _ => return Columns::detect(text, is_last, line).map(Self::Columns),
        };
        let closing = None;
        Some(Self::Maps { is_json, closing })
    }

    pub fn name(&self) -> &'static str {
        match self {
            Self::Maps { is_json: true, .. } => "JSON",
            Self::Maps { is_json: false, .. } => "EDN",
            Self::Columns(columns) => columns.name(),
        }
    }

    /// Parses the event, comment or punctuation at the start of `text`. The caller must already
    /// have skipped any white space.
    pub fn next<'a>(&mut self, text: &'a str, is_last: bool, fields: &mut Fields<'a>) -> Parsed {
        let (is_json, closing) = match self {
            Self::Maps { is_json, closing } => (*is_json, closing),
            Self::Columns(columns) => return columns.next(text, is_last, fields),
        };
        match (text.as_bytes()[0], *closing) {
            (b'{', _) if is_json => return json::event(text, fields),
            (b'{' | b'#', _) if !is_json => return edn::event(text, fields),
            (b';', _) if !is_json => return line_end(text, 0, is_last).map(Step::Skip),
            (b',', _) => {}
            (b'[', None) => *closing = Some(b']'),
            (b'(', None) if !is_json => *closing = Some(b')'),
            (byte, Some(bracket)) if byte == bracket => *closing = None,
            _ => {
                let expected = match is_json {
                    true => "an object like {\"process\": 1, …}",
                    false => "a map like {:process 1, …}",
                };
                let found = &text[..text.ceil_char_boundary(1)];
                let message = format!("expected {expected}, found '{found}'");
                return Err(Problem::Invalid(0, message));
            }
        }
        Ok(Step::Skip(1))
    }

    /// Fails if the file has ended prematurely, for example before a closing bracket.
    pub fn finish(&self, line: u64) -> Result<(), FileError> {
        match self {
            Self::Maps { closing: None, .. } => Ok(()),
            Self::Maps {
                closing: Some(bracket),
                ..
            } => {
                let message = format!("the file ends before its '{}'", char::from(*bracket));
                Err(FileError::at(line, message))
            }
            Self::Columns(columns) => columns.finish(),
        }
    }
}
