//! Turns a file into a history. This module parses the file, infers the keys and the object type,
//! and matches each invocation with its response.

use std::io::BufRead;
use std::sync::mpsc;
use std::thread;

use quorate::consistency::{Counter, Map, MultiRegister, Mutex, Register, Set};

use super::guess::{self, Keys, Records, Source};
use super::typed::build;
use super::{FileHistory, ObjectKind, Reading};
use crate::datum::DatumId;
use crate::files::{Description, FileError, Parser};
use crate::queue::DrainableQueue;

/// The number of events that the parsing thread sends at once.
const BLOCK: usize = 1024;

/// The number of blocks that may wait in the channel.
const BLOCKS_MAX: usize = 4;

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
    let mut parser = Parser::new(Box::new(input), reading.ignores_times)?;
    let history = history(reading, Box::new(&mut parser))?;
    Ok(described(history, parser.description()))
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
    thread::scope(|scope| {
        let (sender, blocks) = mpsc::sync_channel(BLOCKS_MAX);
        let parsing = scope.spawn(move || {
            let mut parser = Parser::new(Box::new(input), reading.ignores_times)?;
            loop {
                let mut block = Vec::with_capacity(BLOCK);
                block.extend(parser.by_ref().take(BLOCK));
                // Stop at the end of the file, or if the receiving thread has failed.
                if block.is_empty() || sender.send(block).is_err() {
                    return Ok(parser.description());
                }
            }
        });
        let history = history(reading, Box::new(blocks.into_iter().flatten()));
        let parsed = parsing.join().expect("the parser does not panic")?;
        Ok(described(history?, parsed))
    })
}

fn described(mut history: Box<dyn FileHistory>, file: Description) -> Box<dyn FileHistory> {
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

fn history(reading: &Reading, source: Source<'_>) -> Result<Box<dyn FileHistory>, FileError> {
    let keys = match (reading.is_keyed, reading.has_no_keys) {
        (true, _) => Some(Keys::Given),
        (_, true) => Some(Keys::Ignored),
        _ => None,
    };
    let mut records = Records::new(source, keys)?;
    let kind = match reading.object {
        Some(kind) => kind,
        None => guess::object(&mut records, reading)?,
    };
    let build = match kind {
        ObjectKind::Register => build::<Register<DatumId>>,
        ObjectKind::MultiRegister => build::<MultiRegister<DatumId>>,
        ObjectKind::Map => build::<Map>,
        ObjectKind::Counter => build::<Counter>,
        ObjectKind::Set => build::<Set<DatumId>>,
        ObjectKind::Queue => build::<DrainableQueue>,
        ObjectKind::Mutex => build::<Mutex>,
    };
    let mut history = build(&mut records, reading)?;
    records.keys.describe(history.assumptions_mut());
    Ok(history)
}
