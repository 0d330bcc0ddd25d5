//! The results that the parsers of all formats return.

use super::FileError;

/// The reason why a parser returned nothing.
#[derive(Debug)]
pub(crate) enum Problem {
    /// The parser reached the end of its text, and may succeed with more.
    Incomplete,
    /// The text is invalid. The fields are the byte offset of the error, and the error message.
    Invalid(usize, String),
    /// The error is in a line that the parser has already consumed. The `FileError` names the line.
    File(FileError),
}

/// The item that a parser consumed, with its length in bytes.
pub(super) enum Step {
    /// One event of the history, such as an invocation or a response.
    Event(usize),
    /// Text between events.
    Skip(usize),
}

pub(super) type Parsed = Result<Step, Problem>;

/// The limit on nested collections and tags, which bounds a parser's recursion.
const NESTING_MAX: usize = 128;

/// Fails if the value at the byte offset `at` is nested too deeply.
pub(super) fn check_depth(depth: usize, at: usize) -> Result<(), Problem> {
    if depth > NESTING_MAX {
        let message = format!("values are nested more than {NESTING_MAX} levels deep");
        return Err(Problem::Invalid(at, message));
    }
    Ok(())
}

/// Returns the offset in `text` of the next CR or LF, searching from offset `from`. `is_last` means
/// that no more input follows `text`, so the final line needs no terminator.
pub(super) fn line_end(text: &str, from: usize, is_last: bool) -> Result<usize, Problem> {
    let is_end = |byte: &u8| matches!(byte, b'\n' | b'\r');
    match text.as_bytes()[from..].iter().position(is_end) {
        Some(length) => Ok(from + length),
        None if is_last => Ok(text.len()),
        None => Err(Problem::Incomplete),
    }
}
