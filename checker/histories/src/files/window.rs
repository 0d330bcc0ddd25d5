//! Buffers the part of a file that has been read but not yet parsed.

use std::io::{BufRead, ErrorKind};
use std::num::NonZeroU32;

use super::FileError;
use super::record::Place;

/// The maximum length of an event or a log line, in bytes.
const EVENT_MAX: usize = 64 << 20;

/// The maximum number of bytes that one read adds to the window.
const CHUNK: usize = 64 << 10;

/// If an incomplete event has fewer bytes than this, the parser retries after every read, so that
/// an error in a live stream is reported promptly. For a longer event, the parser retries only when
/// the buffered text has doubled.
const SHORT: usize = 4 << 10;

pub(super) struct Window<'a> {
    input: Box<dyn BufRead + 'a>,
    buffer: String,
    /// The bytes of an incomplete character that follows `buffer`.
    undecoded: Vec<u8>,
    /// The number of bytes of `buffer` that have been parsed.
    parsed: usize,
    line: u64,
    /// The number of bytes of the current line that have been parsed.
    column: u64,
    is_last: bool,
}

impl<'a> Window<'a> {
    pub fn new(input: Box<dyn BufRead + 'a>) -> Self {
        Self {
            input,
            buffer: String::new(),
            undecoded: Vec::new(),
            parsed: 0,
            line: 1,
            column: 0,
            is_last: false,
        }
    }

    /// The text that has not been parsed yet. At the end of the file it has one extra space, which
    /// terminates the last token.
    pub fn rest(&self) -> &str {
        &self.buffer[self.parsed..]
    }

    /// Whether [`rest`](Self::rest) reaches the end of the file.
    pub fn is_last(&self) -> bool {
        self.is_last
    }

    pub fn line(&self) -> u64 {
        self.line
    }

    /// The current position in the file. `previous_line` is the line of the previous event. The
    /// column is included only if it is needed to distinguish two events on the same line.
    pub fn place(&self, previous_line: u32) -> Place {
        let column = u32::try_from(self.column + 1).ok();
        let line = u32::try_from(self.line).unwrap_or(u32::MAX);
        let column = column.filter(|_| line == previous_line);
        Place {
            line,
            column: column.and_then(NonZeroU32::new),
        }
    }

    pub fn advance(&mut self, length: usize) {
        let mut passed = &self.buffer.as_bytes()[self.parsed..self.parsed + length];
        // Find newlines with `contains` and `skip_until`, which are faster than a loop over bytes.
        while passed.contains(&b'\n') {
            passed.skip_until(b'\n').ok();
            self.line += 1;
            self.column = 0;
        }
        self.column += passed.len() as u64;
        self.parsed += length;
    }

    /// Skips white space, and returns whether anything follows it.
    pub fn skip_space(&mut self) -> Result<bool, FileError> {
        loop {
            match self.rest().as_bytes() {
                [b'\n', ..] => {
                    self.parsed += 1;
                    self.line += 1;
                    self.column = 0;
                }
                [byte, ..] if byte.is_ascii_whitespace() => {
                    self.parsed += 1;
                    self.column += 1;
                }
                [] if self.is_last => return Ok(false),
                [] => self.grow()?,
                _ => return Ok(true),
            }
        }
    }

    /// Reads more input, for when the buffer ends in the middle of an event.
    ///
    /// The caller then parses that event again from its start, so many small reads would take
    /// quadratic time. For a long event, this method therefore reads until the buffer has doubled.
    pub fn grow(&mut self) -> Result<(), FileError> {
        self.buffer.drain(..self.parsed);
        self.parsed = 0;
        let wanted = match self.buffer.len() {
            length @ ..SHORT => length + 1,
            length @ ..EVENT_MAX => (2 * length).min(EVENT_MAX),
            _ => {
                let message = format!("the event or line is longer than {} MiB", EVENT_MAX >> 20);
                return Err(FileError::at(self.line, message));
            }
        };
        while self.buffer.len() < wanted && !self.is_last {
            match self.input.fill_buf() {
                Ok([]) => {
                    self.buffer.extend(self.undecoded.drain(..).map(char::from));
                    self.buffer.push(' ');
                    self.is_last = true;
                }
                Ok(bytes) => {
                    let length = bytes.len().min(CHUNK).min(EVENT_MAX - self.buffer.len());
                    self.undecoded.extend_from_slice(&bytes[..length]);
                    decode(&mut self.undecoded, &mut self.buffer);
                    self.input.consume(length);
                }
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) => return Err(FileError::at(self.line, error)),
            }
        }
        Ok(())
    }
}

/// Moves `bytes` into `text`, except for an incomplete last character. Bytes that are not UTF-8 are
/// read as Latin-1, so they remain distinct from each other.
fn decode(bytes: &mut Vec<u8>, text: &mut String) {
    if let Ok(valid) = str::from_utf8(bytes) {
        text.push_str(valid);
        return bytes.clear();
    }
    let mut invalid: &[u8] = &[];
    for chunk in bytes.utf8_chunks() {
        text.extend(invalid.iter().copied().map(char::from));
        text.push_str(chunk.valid());
        invalid = chunk.invalid();
    }
    *bytes = invalid.to_vec();
}
