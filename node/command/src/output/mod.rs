//! Results on standard output, notes on standard error, and the exit status. Macros such as `println!` panic if a line cannot be written; these
//! functions do not.

use std::borrow::Cow;
use std::fmt::Display;
use std::io::{self, IsTerminal, Write};
use std::process::ExitCode;

use anyhow::{Context, Result};
use comfy_table::Table;
use quorate::protocol::ProcessId;
use quorate_node::transport::CallError;
use serde::Serialize;
use serde_json::{Map, Value};

pub(crate) use self::hints::quoted;
use self::table::{WIDTH, layout, wrap};

pub(crate) mod hints;
pub(crate) mod table;

/// The format of results.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, clap::ValueEnum)]
pub(crate) enum Format {
    /// Human-readable text and tables.
    #[default]
    Text,
    /// One JSON object per line.
    Json,
}

impl Format {
    /// Prints a result: its text, or its JSON.
    pub(crate) fn print(self, text: impl AsRef<[u8]>, json: impl Serialize) -> Result<()> {
        match self {
            Self::Text => write_all(&[text.as_ref(), b"\n"].concat()),
            Self::Json => print_json(&[json]),
        }
    }

    /// Confirms a request that has no other result. For people, the exit status does.
    pub(crate) fn print_done(self) -> Result<()> {
        match self {
            Self::Text => Ok(()),
            Self::Json => print_json(&[serde_json::json!({"done": true})]),
        }
    }
}

/// Writes to standard output.
pub(crate) fn write_all(bytes: &[u8]) -> Result<()> {
    let mut output = io::stdout().lock();
    let bytes = harmless(bytes, &output);
    let written = output.write_all(&bytes).and_then(|()| output.flush());
    written.context("cannot write to standard output")
}

/// Escapes the bytes that a terminal could take for commands. Pipes and files get them unchanged.
fn harmless<'a>(bytes: &'a [u8], output: &impl IsTerminal) -> Cow<'a, [u8]> {
    match output.is_terminal() {
        true => escape_except(bytes, |character| match character {
            '\t' => Some("\t"),
            '\n' => Some("\n"),
            _ => None,
        })
        .into_bytes()
        .into(),
        false => bytes.into(),
    }
}

/// Writes control characters and invalid UTF-8 as `\xNN`, unless `spelling` has another spelling.
pub(crate) fn escape_except(bytes: &[u8], spelling: fn(char) -> Option<&'static str>) -> String {
    let mut escaped = String::with_capacity(bytes.len());
    let in_hex = |escaped: &mut String, bytes: &[u8]| {
        escaped.extend(bytes.iter().map(|byte| format!("\\x{byte:02x}")));
    };
    for chunk in bytes.utf8_chunks() {
        for character in chunk.valid().chars() {
            match spelling(character) {
                Some(text) => escaped.push_str(text),
                None if character.is_control() => {
                    in_hex(&mut escaped, character.encode_utf8(&mut [0; 4]).as_bytes());
                }
                None => escaped.push(character),
            }
        }
        in_hex(&mut escaped, chunk.invalid());
    }
    escaped
}

/// Prints a line to standard output. Commands that it suggests are [completed](hints).
pub(crate) fn print_line(line: impl Display) -> Result<()> {
    write_all(hints::complete(&format!("{line}\n")).as_bytes())
}

/// Prints a table within 80 columns. Its first `keys` columns identify a row.
pub(crate) fn print_table(table: &Table, keys: usize) -> Result<()> {
    write_all(format!("{}\n", layout(table, keys)).as_bytes())
}

/// Prints each row as a line of JSON.
pub(crate) fn print_json(rows: &[impl Serialize]) -> Result<()> {
    let mut lines = String::new();
    for row in rows {
        lines += &serde_json::to_string(row)?;
        lines.push('\n');
    }
    if io::stdout().is_terminal() {
        // serde_json leaves DEL and the C1 controls unescaped, and `\xNN` is not JSON.
        for control in '\u{7f}'..='\u{9f}' {
            lines = lines.replace(control, &format!("\\u{:04x}", u32::from(control)));
        }
    }
    write_all(lines.as_bytes())
}

/// A table of results.
#[derive(Debug)]
pub(crate) struct Rows {
    /// The JSON keys, with spaces for hyphens.
    columns: &'static [&'static str],
    headings: &'static [&'static str],
    /// The number of leading columns that identify a row.
    keys: usize,
    rows: Vec<(Vec<Value>, Option<String>)>,
}

impl Rows {
    pub(crate) fn new(columns: &'static [&'static str]) -> Self {
        Self {
            columns,
            headings: columns,
            keys: 1,
            rows: Vec::new(),
        }
    }

    /// Sets the headings of the text table. The JSON keys stay the same.
    pub(crate) fn with_headings(self, headings: &'static [&'static str]) -> Self {
        Self { headings, ..self }
    }

    /// Sets the number of leading columns that identify a row.
    pub(crate) fn with_keys(self, keys: usize) -> Self {
        Self { keys, ..self }
    }

    /// Adds a row: its first cells, and the others or the reason why they are missing.
    pub(crate) fn add<const N: usize, const M: usize>(
        &mut self,
        first: [Value; N],
        others: Result<[Value; M], String>,
    ) {
        let mut cells = Vec::from(first);
        let error = others.map(|others| cells.extend(others)).err();
        let error = error.map(|error| hints::complete(&error));
        self.rows.push((cells, error));
    }

    /// Adds the row of a node: its number, its address, and its status or the reason why that is not known.
    pub(crate) fn add_node<const N: usize>(
        &mut self,
        node: ProcessId,
        address: impl Display,
        status: Result<[Value; N], CallError>,
    ) {
        let status = status.map_err(|error| error.why().to_owned());
        self.add([node.0.into(), address.to_string().into()], status);
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.rows.is_empty()
    }

    /// Prints the table followed by the errors of its rows, or each row as a JSON object.
    pub(crate) fn print(self, format: Format) -> Result<()> {
        if format == Format::Json {
            let rows = self.rows.into_iter().map(|(cells, error)| {
                let names = self.columns.iter().map(|column| column.replace(' ', "-"));
                let error = error.map(|error| ("error".to_owned(), error.into()));
                names.zip(cells).chain(error).collect::<Map<_, _>>()
            });
            return print_json(&Vec::from_iter(rows));
        }
        let mut table = Table::new();
        table.set_header(self.headings);
        let mut errors = Vec::new();
        for (cells, error) in self.rows {
            if let (Some(error), Some(key)) = (error, cells.first()) {
                errors.extend(wrap(&format!("{} {key}: {error}", self.headings[0]), WIDTH));
            }
            let cells = cells.into_iter().map(|cell| match cell {
                Value::String(text) => text,
                Value::Null => String::new(),
                other => other.to_string(),
            });
            table.add_row(cells);
        }
        print_table(&table, self.keys)?;
        (errors.iter()).try_for_each(|line| write_all(format!("{line}\n").as_bytes()))
    }
}

/// Writes a line to standard error. A command goes on if that fails. Commands that the line
/// suggests are [completed](hints).
pub(crate) fn note(line: impl Display) {
    note_verbatim(hints::complete(&line.to_string()));
}

/// Like [`note`], for a line with a user's data, which must stay unchanged.
pub(crate) fn note_verbatim(line: impl Display) {
    // In one write: standard error has no buffer, and the nodes of a cluster share it.
    let (mut errors, line) = (io::stderr(), format!("{line}\n"));
    let _ = errors.write_all(&harmless(line.as_bytes(), &errors));
}

/// The exit status of a command. 2 is that of wrong usage.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Exit {
    Done = 0,
    /// The command failed in another way than these.
    Failed = 1,
    /// The request may have taken effect, or may still do so.
    Unknown = 3,
    /// The request was rejected, or no node answered in time. It has no effect.
    Unavailable = 4,
    /// The object does not exist.
    Absent = 5,
    /// The condition was not met.
    NotMet = 6,
    /// A certificate was refused or lacks a role, or only one side uses TLS. Nothing has changed.
    Denied = 7,
}

impl Exit {
    /// The status of a command that lacks responses because of these errors.
    pub(crate) fn unanswered<'a>(errors: impl IntoIterator<Item = &'a CallError>) -> Self {
        match errors.into_iter().any(CallError::is_denied) {
            true => Self::Denied,
            false => Self::Unavailable,
        }
    }

    /// Done, if this is so.
    pub(crate) fn done_if(is_done: bool, otherwise: Self) -> Self {
        match is_done {
            true => Self::Done,
            false => otherwise,
        }
    }
}

impl From<Exit> for ExitCode {
    fn from(exit: Exit) -> Self {
        ExitCode::from(exit as u8)
    }
}
