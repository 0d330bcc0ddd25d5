//! Turns a file into a history. This module parses the file, infers the keys and the object type,
//! and matches each invocation with its response.

use std::io::BufRead;
use std::sync::mpsc;
use std::thread;

use quorate::consistency::{Counter, Map, MultiRegister, Mutex, Queue, Register, Set};

use super::guess::{self, Keys, Records, Source};
use super::typed::build;
use super::{Checked, FileHistory, ObjectKind, Reading};
use crate::datum::DatumId;
use crate::files::{Description, FileError, Parser};

/// The number of events that the parsing thread sends at once.
const BLOCK: usize = 1024;

/// The number of blocks that may wait in the channel.
const BLOCKS_MAX: usize = 4;

/// Extends the public [`Reading`] options with those that only the command line offers.
#[derive(Clone, Debug, Default)]
pub(crate) struct Options {
    pub reading: Reading,
    /// Disables the interpretation of two-element values as `[key value]` (`--no-keys`).
    pub has_no_keys: bool,
    pub ignores_times: bool,
    pub ignores_nil_reads: bool,
    /// If a file is sorted by time, events with equal times are normally ordered by line. This
    /// option treats such events as concurrent instead.
    pub overlaps_ties: bool,
}

impl From<&Reading> for Options {
    fn from(reading: &Reading) -> Self {
        Self {
            reading: reading.clone(),
            ..Self::default()
        }
    }
}

/// Reads a history that is still being written. If an event is invalid, this function fails without
/// waiting for the end of the input.
///
/// # Errors
///
/// If the input is not a valid history, or is ambiguous. For example, it may be unclear whether a
/// two-element list is a `[key value]` pair or an ordinary value.
pub fn read_live(
    input: impl BufRead,
    reading: &Reading,
) -> Result<Box<dyn FileHistory>, FileError> {
    Ok(Options::from(reading).read_live(Box::new(input))?)
}

/// Reads a complete history. One thread parses the events, and another pairs them into operations.
///
/// # Errors
///
/// If the input is not a valid history, or is ambiguous. For example, it may be unclear whether a
/// two-element list is a `[key value]` pair or an ordinary value.
pub fn read(
    input: impl BufRead + Send,
    reading: &Reading,
) -> Result<Box<dyn FileHistory>, FileError> {
    Ok(Options::from(reading).read(Box::new(input))?)
}

fn described(mut history: Box<dyn Checked>, file: Description) -> Box<dyn Checked> {
    let assumptions = history.assumptions_mut();
    (assumptions.format, assumptions.has_events) = (file.format, file.has_events);
    assumptions.notes.extend(file.unterminated_line.map(|line| {
        format!(
            "The last event, on line {line}, has no newline. If the file was cut off, remove that \
             line, because an incomplete value can change the verdict."
        )
    }));
    history
}

impl Options {
    /// See [`read_live`].
    pub fn read_live(&self, input: Box<dyn BufRead + '_>) -> Result<Box<dyn Checked>, FileError> {
        let mut parser = Parser::new(input, self.ignores_times)?;
        let history = self.history(Box::new(&mut parser))?;
        Ok(described(history, parser.description()))
    }

    /// See [`read`].
    pub fn read(&self, input: Box<dyn BufRead + Send + '_>) -> Result<Box<dyn Checked>, FileError> {
        thread::scope(|scope| {
            let (sender, blocks) = mpsc::sync_channel(BLOCKS_MAX);
            let parsing = scope.spawn(move || {
                let mut parser = Parser::new(input, self.ignores_times)?;
                loop {
                    let mut block = Vec::with_capacity(BLOCK);
                    block.extend(parser.by_ref().take(BLOCK));
                    // Stop at the end of the file, or if the receiving thread has failed.
                    if block.is_empty() || sender.send(block).is_err() {
                        return Ok(parser.description());
                    }
                }
            });
            let history = self.history(Box::new(blocks.into_iter().flatten()));
            let parsed = parsing.join().expect("the parser does not panic")?;
            Ok(described(history?, parsed))
        })
    }

    fn history(&self, source: Source<'_>) -> Result<Box<dyn Checked>, FileError> {
        let keys = match (self.reading.is_keyed, self.has_no_keys) {
            (true, _) => Some(Keys::Given),
            (_, true) => Some(Keys::Ignored),
            _ => None,
        };
        let mut records = Records::new(source, keys)?;
        let kind = match self.reading.object {
            Some(kind) => kind,
            None => guess::object(&mut records, &self.reading)?,
        };
        let build = match kind {
            ObjectKind::Register => build::<Register<DatumId>>,
            ObjectKind::MultiRegister => build::<MultiRegister<DatumId>>,
            ObjectKind::Map => build::<Map>,
            ObjectKind::Counter => build::<Counter>,
            ObjectKind::Set => build::<Set<DatumId>>,
            ObjectKind::Queue => build::<Queue<DatumId>>,
            ObjectKind::Mutex => build::<Mutex>,
        };
        let mut history = build(&mut records, self)?;
        records.keys.describe(history.assumptions_mut());
        Ok(history)
    }
}
