//! Keys and values, which are any bytes, on the command line: as arguments, in files, and in results.

use std::ffi::OsString;
use std::fs::File;
use std::io::{self, Read};
use std::os::unix::ffi::OsStringExt;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail};
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use bstr::ByteVec;
use bytes::Bytes;
use clap::Args;
use quorate_command::user_file;
use quorate_node::key_value::VALUE_MAX;
use quorate_node::small_file::PRIVATE;
use serde_json::{Map, Value};

/// The path that stands for standard input, or output.
pub(crate) const STANDARD: &str = "-";

/// A value: an argument, or the contents of a file.
#[derive(Args, Clone, Debug)]
pub(crate) struct ValueArguments {
    /// The value.
    #[arg(required_unless_present = "from")]
    value: Option<OsString>,
    /// Read the value from this file (`-` is standard input).
    #[arg(long, value_name = "FILE", conflicts_with = "value")]
    from: Option<PathBuf>,
}

impl ValueArguments {
    /// The value. The argument may have escapes, the file has none.
    pub(crate) fn read(self, escaped: bool) -> Result<Bytes> {
        match (self.value, self.from) {
            (Some(value), _) => argument(value, escaped),
            (None, Some(file)) => read(&file),
            (None, None) => bail!("pass a value or --from FILE"),
        }
    }
}

/// A file, unless it is longer than a value may be.
fn read(file: &Path) -> Result<Bytes> {
    let what = || format!("cannot read {}", file.display());
    let bytes = match file == Path::new(STANDARD) {
        true => read_at_most(io::stdin().lock(), VALUE_MAX),
        false => File::open(file).and_then(|file| read_at_most(file, VALUE_MAX)),
    };
    let Some(bytes) = bytes.with_context(what)? else {
        bail!(
            "{} is too long: a value is limited to {VALUE_MAX} bytes",
            file.display()
        );
    };
    Ok(bytes.into())
}

/// All bytes of an input, or `None` if it has more than `bytes_max`. It may have no end.
pub(crate) fn read_at_most(input: impl Read, bytes_max: usize) -> io::Result<Option<Vec<u8>>> {
    let mut bytes = Vec::new();
    input.take(bytes_max as u64 + 1).read_to_end(&mut bytes)?;
    Ok((bytes.len() <= bytes_max).then_some(bytes))
}

/// Writes a value to a file, as it is.
pub(crate) fn write(file: &Path, value: &[u8]) -> Result<()> {
    match file == Path::new(STANDARD) {
        true => crate::output::write_all(value),
        false => user_file::write(file, value, PRIVATE)
            .with_context(|| format!("cannot write {}", file.display())),
    }
}

/// The bytes of an argument. Escapes in it are those that [`escape`] writes.
pub(crate) fn argument(argument: OsString, escaped: bool) -> Result<Bytes> {
    if !escaped {
        return Ok(argument.into_vec().into());
    }
    let Ok(text) = argument.into_string() else {
        bail!("an argument with escapes must be valid UTF-8: write other bytes as \\xNN");
    };
    Ok(Vec::unescape_bytes(text).into())
}

/// Bytes as text: control characters, backslashes, and all that is no UTF-8 are escaped.
pub(crate) fn escape(bytes: &[u8]) -> String {
    crate::output::escape_except(bytes, |character| match character {
        '\\' => Some("\\\\"),
        '\t' => Some("\\t"),
        '\n' => Some("\\n"),
        _ => None,
    })
}

/// A JSON object with bytes in it: as strings, or encoded in base64 under a name that says so.
pub(crate) fn object<'a>(
    fields: impl IntoIterator<Item = (&'a str, &'a [u8])>,
) -> Map<String, Value> {
    let fields = fields.into_iter();
    let fields = fields.map(|(name, bytes)| match str::from_utf8(bytes) {
        Ok(text) => (name.to_owned(), text.into()),
        Err(_) => (
            format!("{name}-base64"),
            BASE64_STANDARD.encode(bytes).into(),
        ),
    });
    fields.collect()
}
