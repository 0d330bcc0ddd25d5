//! Converts gzip and UTF-16 to plain UTF-8.

use std::io::{self, BufRead, BufReader, Cursor, Read};

use encoding_rs_io::DecodeReaderBytesBuilder;
use flate2::bufread::MultiGzDecoder;

type Input<'a> = Box<dyn BufRead + 'a>;

/// A gzip file may expand to this many bytes, plus [`EXPANSION_MAX`] times its own size.
const EXPANSION_FREE: u64 = 64 << 20;

/// The highest accepted compression ratio. Real histories reach about 10 to 30, whereas a gzip bomb
/// can reach about 1,000.
const EXPANSION_MAX: u64 = 200;

/// The first bytes of formats that are recognised but not read, and the advice for each.
const UNSUPPORTED: [(&[u8], &str); 6] = [
    (b"\x28\xb5\x2f\xfd", "compressed with zstd; decompress it"),
    (b"\xfd7zX", "compressed with xz; decompress it"),
    (b"BZh", "compressed with bzip2; decompress it"),
    (b"\x1f\x8b", "compressed with gzip twice; decompress it"),
    (b"PK\x03\x04", "a zip archive; unpack it"),
    (b"JEPSEN", "in Jepsen's binary format; use history.edn"),
];

/// Decompresses `input` and converts it to UTF-8, as needed. Also returns whether it was
/// compressed.
pub(super) fn decoded(input: Input<'_>) -> io::Result<(Input<'_>, bool)> {
    let (mut start, mut input) = peeked(input)?;
    let is_gzip = start.starts_with(b"\x1f\x8b");
    if is_gzip {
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
    let text = DecodeReaderBytesBuilder::new()
        .utf8_passthru(true)
        .strip_bom(true)
        .build(input);
    Ok((Box::new(BufReader::with_capacity(1 << 16, text)), is_gzip))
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
