//! Frames: the encoding of one batch in the log file.
//!
//! A frame begins with three little-endian `u64`: its tag, the length of its payload, and the
//! payload's XXH3 hash, which is seeded with the tag. The payload is a postcard list of entries.
//! Zeros pad the frame to a multiple of eight bytes.
//!
//! The tag is the frame's log position XOR the store's secret salt. Positions are never
//! reused, so an old frame in recycled space is never valid. Clients do not know the salt, so they
//! cannot write a value that passes for a frame.
//!
//! Recovery stops at the first invalid frame, and must decide whether that frame is torn or
//! damaged. A crash can tear only the last frame, so a valid tag later in the log proves damage.
//! Checksums are not chained, because recovery must recognise frames that follow a damaged frame.

use std::io::{self, BufReader, Read};
use std::ops::Range;

use quorate::codec;
use twox_hash::XxHash3_64;

use super::Layout;
use super::segments::Cursor;
use crate::environment::{Milestone, Tunable, reach};
use crate::storage::entry::Entry;
use crate::storage::{Disk, Error};

const WORD: usize = size_of::<u64>();
const HEADER: usize = 3 * WORD;
/// The size of the shortest frame, in bytes.
pub(in crate::storage) const FRAME_MIN: u64 = (HEADER + WORD) as u64;
/// The size of the read buffer, in 8-byte words.
const BUFFER: Tunable = Tunable::new("words in a read of the log", 64, 1 << 15);

pub(super) fn encode(salt: u64, position: u64, entries: &[Entry]) -> Result<Vec<u8>, Error> {
    let length = postcard::serialized_size(entries);
    let length = length
        .map_err(codec::encoding_cause)
        .map_err(Error::NotEncoded)?;
    let mut frame = vec![0; HEADER + length.next_multiple_of(WORD)];
    let (header, rest) = frame.split_at_mut(HEADER);
    let payload = postcard::to_slice(entries, rest)
        .map_err(codec::encoding_cause)
        .map_err(Error::NotEncoded)?;
    let tag = position ^ salt;
    let hash = XxHash3_64::oneshot_with_seed(tag, payload);
    let words = [tag, length as u64, hash].map(u64::to_le_bytes);
    header.copy_from_slice(words.as_flattened());
    Ok(frame)
}

/// Reads consecutive frames.
pub(super) struct Frames<'a> {
    bytes: BufReader<Cursor<'a>>,
    salt: u64,
    /// The positions that remain to be read, starting at the end of the last valid frame.
    positions: Range<u64>,
}

impl<'a> Frames<'a> {
    pub(super) fn new(file: &'a dyn Disk, layout: &'a Layout, positions: Range<u64>) -> Self {
        let buffer = buffer_bytes(positions.end - positions.start);
        let cursor = layout.segments.reader(file, positions.clone());
        Self {
            bytes: BufReader::with_capacity(buffer, cursor),
            salt: layout.salt,
            positions,
        }
    }

    /// The position after the last valid frame.
    pub(super) fn position(&self) -> u64 {
        self.positions.start
    }

    /// Reads the entries of the next frame. Returns `None` if there is no valid frame, after which
    /// the caller must stop reading.
    pub(super) fn read(&mut self) -> io::Result<Option<Vec<Entry>>> {
        let left = self.positions.end - self.positions.start;
        let Some(payload_max) = left.checked_sub(HEADER as u64) else {
            return Ok(None);
        };
        let mut header = [[0; WORD]; 3];
        self.bytes.read_exact(header.as_flattened_mut())?;
        let [tag, length, hash] = header.map(u64::from_le_bytes);
        if tag != self.position() ^ self.salt || length > payload_max {
            return Ok(None);
        }
        let mut padded = vec![0; (length as usize).next_multiple_of(WORD)];
        self.bytes.read_exact(&mut padded)?;
        let payload = &padded[..length as usize];
        if hash != XxHash3_64::oneshot_with_seed(tag, payload) {
            return Ok(None);
        }
        let entries = postcard::from_bytes(payload);
        let entries = entries.map_err(|error| {
            io::Error::new(io::ErrorKind::InvalidData, codec::decoding_cause(error))
        })?;
        self.positions.start += (HEADER + padded.len()) as u64;
        Ok(Some(entries))
    }
}

fn buffer_bytes(available: u64) -> usize {
    available.min((BUFFER.get() * WORD) as u64) as usize
}

/// Writes a frame that [`encode`] has made for this position.
pub(super) fn write(
    file: &dyn Disk,
    layout: &Layout,
    position: u64,
    frame: &[u8],
) -> io::Result<()> {
    let mut rest = frame;
    for offsets in layout
        .segments
        .locate(position..position + frame.len() as u64)
    {
        if rest.len() < frame.len() {
            reach(Milestone::BatchSplit);
        }
        let part;
        (part, rest) = rest.split_at((offsets.end - offsets.start) as usize);
        file.write(offsets.start, part)?;
    }
    Ok(())
}

/// Whether a frame begins at this position.
pub(super) fn exists_at(file: &dyn Disk, layout: &Layout, position: u64) -> io::Result<bool> {
    let mut tag = [0; WORD];
    (layout.segments.reader(file, position..u64::MAX)).read_exact(&mut tag)?;
    Ok(u64::from_le_bytes(tag) == position ^ layout.salt)
}

/// Whether any frame begins after this position, even an incomplete one.
pub(super) fn exists_after(file: &dyn Disk, layout: &Layout, position: u64) -> io::Result<bool> {
    let mut position = position + WORD as u64;
    let mut bytes = layout.segments.reader(file, position..u64::MAX);
    let mut buffer = vec![0; buffer_bytes(layout.segments.capacity())];
    loop {
        // Segments are aligned to words, so no tag is split between two reads.
        let length = bytes.read(&mut buffer)?;
        if length == 0 {
            return Ok(false);
        }
        for word in buffer[..length].as_chunks::<WORD>().0 {
            if u64::from_le_bytes(*word) == position ^ layout.salt {
                return Ok(true);
            }
            position += WORD as u64;
        }
    }
}
