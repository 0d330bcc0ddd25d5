//! Maps positions in the log to offsets in its file.
//!
//! A position is a byte offset from the start of the log's whole history. File offsets are reused,
//! but positions never are.

use std::io::{self, Read};
use std::ops::Range;

use serde::{Deserialize, Serialize};

use crate::storage::Disk;

/// The byte ranges (segments) that make up the log file, in the order in which the log fills them.
/// They cover the whole file and do not overlap.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Segments {
    /// The log position at which the first segment starts. The oldest frame starts there too.
    start: u64,
    offsets: Vec<Range<u64>>,
}

impl Segments {
    pub(super) fn start(&self) -> u64 {
        self.start
    }

    /// The total size of the segments, in bytes.
    pub(super) fn capacity(&self) -> u64 {
        self.offsets.iter().map(|it| it.end - it.start).sum()
    }

    /// The position after the last segment.
    pub(super) fn limit(&self) -> u64 {
        self.start + self.capacity()
    }

    /// Maps a range of log positions to ranges of file offsets, in log order. Positions outside the
    /// segments are skipped.
    pub(super) fn locate(&self, positions: Range<u64>) -> impl Iterator<Item = Range<u64>> {
        let mut next = self.start;
        self.offsets.iter().filter_map(move |segment| {
            let first = next;
            next += segment.end - segment.start;
            let (from, to) = (positions.start.max(first), positions.end.min(next));
            (from < to).then(|| segment.start + (from - first)..segment.start + (to - first))
        })
    }

    /// Adds a segment at the end of the file.
    pub(super) fn grow(&mut self, bytes: u64) {
        let end = self.capacity();
        self.push(end..end + bytes);
    }

    /// Frees the file space before log position `start`, and moves it to the log's end for reuse.
    pub(super) fn recycle(&mut self, start: u64) {
        let old = std::mem::replace(self, Self::empty(start));
        let (kept, freed) = (old.locate(start..u64::MAX), old.locate(0..start));
        kept.chain(freed).for_each(|segment| self.push(segment));
    }

    pub(super) fn empty(start: u64) -> Self {
        let offsets = Vec::new();
        Self { start, offsets }
    }

    fn push(&mut self, segment: Range<u64>) {
        match self.offsets.last_mut() {
            Some(last) if last.end == segment.start => last.end = segment.end,
            _ => self.offsets.push(segment),
        }
    }

    /// Returns a reader over the given range of log positions.
    pub(super) fn reader<'a>(&'a self, file: &'a dyn Disk, positions: Range<u64>) -> Cursor<'a> {
        Cursor {
            file,
            segments: self,
            positions,
        }
    }
}

pub(super) struct Cursor<'a> {
    file: &'a dyn Disk,
    segments: &'a Segments,
    /// The positions that remain to be read.
    positions: Range<u64>,
}

impl Read for Cursor<'_> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        let Some(offsets) = self.segments.locate(self.positions.clone()).next() else {
            return Ok(0);
        };
        let length = (offsets.end - offsets.start).min(out.len() as u64);
        self.file.read(offsets.start, &mut out[..length as usize])?;
        self.positions.start += length;
        Ok(length as usize)
    }
}
