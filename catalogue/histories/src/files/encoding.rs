//! Converts gzip and UTF-16 to plain UTF-8.

use std::io::{self, BufRead, BufReader, Cursor, Read};

use flate2::bufread::MultiGzDecoder;

type Input<'a> = Box<dyn BufRead + 'a>;

/// A gzip file may expand to this many bytes, plus [`EXPANSION_MAX`] times its own size.
const EXPANSION_FREE: u64 = 64 << 20;

/// The highest accepted compression ratio. Real histories reach about 10 to 30, whereas a gzip bomb
/// can reach about 1,000.
const EXPANSION_MAX: u64 = 200;

/// The first bytes of formats that are recognised but not read, and the advice for each.
const UNSUPPORTED: [(&[u8], &str); 8] = [
    (b"\xff\xfe\0\0", "UTF-32; convert it to UTF-8"),
    (b"\0\0\xfe\xff", "UTF-32; convert it to UTF-8"),
    (b"\x28\xb5\x2f\xfd", "compressed with zstd; decompress it"),
    (b"\xfd7zX", "compressed with xz; decompress it"),
    (b"BZh", "compressed with bzip2; decompress it"),
    (b"\x1f\x8b", "compressed with gzip twice; decompress it"),
    (b"PK\x03\x04", "a zip archive; unpack it"),
    (b"JEPSEN", "in Jepsen's binary format; use history.edn"),
];

/// Decompresses `input` and converts it to UTF-8, as needed. Also returns the names of the
/// encodings that were removed, for example `["gzip", "UTF-16"]`.
pub(super) fn decoded(input: Input<'_>) -> io::Result<(Input<'_>, Vec<&'static str>)> {
    let mut encodings = Vec::new();
    let (mut start, mut input) = peeked(input)?;
    if start.starts_with(b"\x1f\x8b") {
        encodings.push("gzip");
        let gzip = Gzip {
            decoder: MultiGzDecoder::new(input.take(u64::MAX)),
            produced: 0,
        };
        (start, input) = peeked(Box::new(BufReader::with_capacity(1 << 16, gzip)))?;
    }
    let mut unsupported = UNSUPPORTED.iter();
    if let Some((_, advice)) = unsupported.find(|(magic, _)| start.starts_with(magic)) {
        return Err(io::Error::other(format!("the file is {advice}")));
    }
    // Detect UTF-16 by its byte order mark, or by the zero bytes in two leading ASCII characters.
    let unit: fn([u8; 2]) -> u16 = match start[..] {
        [0xff, 0xfe, ..] | [1..0x80, 0, 1..0x80, 0, ..] => u16::from_le_bytes,
        [0xfe, 0xff, ..] | [0, 1..0x80, 0, 1..0x80, ..] => u16::from_be_bytes,
        _ => return Ok((input, encodings)),
    };
    encodings.push("UTF-16");
    let text = Utf16 {
        input,
        unit,
        undecoded: Vec::new(),
        decoded: Cursor::default(),
    };
    Ok((Box::new(BufReader::new(text)), encodings))
}

fn peeked(mut input: Input<'_>) -> io::Result<(Vec<u8>, Input<'_>)> {
    let mut start = Vec::new();
    input.by_ref().take(6).read_to_end(&mut start)?;
    Ok((start.clone(), Box::new(Cursor::new(start).chain(input))))
}

struct Gzip<'a> {
    /// `Take` serves as a counter of compressed bytes. Its limit starts at `u64::MAX`, and falls by
    /// one for each byte read.
    decoder: MultiGzDecoder<io::Take<Input<'a>>>,
    produced: u64,
}

impl Read for Gzip<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let length = self.decoder.read(buffer);
        let length =
            length.map_err(|error| io::Error::new(error.kind(), format!("gzip: {error}")))?;
        self.produced += length as u64;
        let consumed = u64::MAX - self.decoder.get_ref().limit();
        if self.produced > EXPANSION_FREE + EXPANSION_MAX * consumed {
            return Err(io::Error::other(format!(
                "the gzip data expands to more than {} MiB plus {EXPANSION_MAX} times its size; \
                 if that is intended, decompress it first",
                EXPANSION_FREE >> 20
            )));
        }
        Ok(length)
    }
}

struct Utf16<'a> {
    input: Input<'a>,
    unit: fn([u8; 2]) -> u16,
    /// The bytes of an incomplete character.
    undecoded: Vec<u8>,
    decoded: Cursor<String>,
}

impl Read for Utf16<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let invalid = || io::Error::other("invalid UTF-16");
        while self.decoded.fill_buf()?.is_empty() {
            let bytes = self.input.fill_buf()?;
            let length = bytes.len().min(1 << 16);
            if length == 0 {
                return self.undecoded.is_empty().then_some(0).ok_or_else(invalid);
            }
            self.undecoded.extend_from_slice(&bytes[..length]);
            self.input.consume(length);
            let (pairs, _) = self.undecoded.as_chunks();
            let mut units: Vec<u16> = pairs.iter().copied().map(self.unit).collect();
            units.pop_if(|unit| matches!(unit, 0xd800..0xdc00));
            self.decoded = Cursor::new(String::from_utf16(&units).map_err(|_| invalid())?);
            self.undecoded.drain(..2 * units.len());
        }
        self.decoded.read(buffer)
    }
}
