//! Lays out text and tables to fit the terminal. No word or number is ever broken.

use std::borrow::Cow;
use std::fmt::{self, Display};
use std::fs::File;
use std::io::{self, ErrorKind, Seek, Write};
use std::path::Path;
use std::sync::OnceLock;

use comfy_table::{
    CellAlignment, ColumnConstraint, ContentArrangement, ContentLineStyle, LineStyle, TableStyle,
    Width,
};
use console::{Term, measure_text_width};
use indicatif::HumanCount;
use itertools::Itertools;
use serde::Serialize;
use textwrap::WordSplitter;

use crate::reports::report::json_line;
use crate::reports::summaries::UsageError;

/// The spaces between two columns.
const GAP: usize = 2;

/// A rule below the headings, and no other lines.
const STYLE: TableStyle = TableStyle::new()
    .header_lines(ContentLineStyle::none().junction(' '))
    .header_separator(LineStyle::none().fill('─').junction(' '))
    .content_lines(ContentLineStyle::none().junction(' '));

/// The width of the output: `COLUMNS` if it is set, else the terminal's width, else 80.
pub(super) fn width() -> usize {
    let columns = std::env::var("COLUMNS").ok();
    let columns = columns.and_then(|text| text.parse().ok());
    let terminal = || Some(usize::from(Term::stdout().size_checked()?.1));
    columns.filter(|&n| n > 0).or_else(terminal).unwrap_or(80)
}

/// The first error of a write to standard output.
static OUTPUT_ERROR: OnceLock<io::Error> = OnceLock::new();

/// Fails if some output has been lost, for example on a full disk.
pub(super) fn check_output() -> Result<(), UsageError> {
    match OUTPUT_ERROR.get() {
        Some(error) => Err(UsageError(format!("the output cannot be written: {error}"))),
        None => Ok(()),
    }
}

/// Prints a line on standard output. If that fails, the command line later exits with an error. A
/// closed pipe is no error.
pub fn print(text: &str) {
    // The test harness captures only the output of `println!`.
    if cfg!(test) {
        return println!("{text}");
    }
    if let Err(error) = writeln!(io::stdout(), "{text}")
        && error.kind() != ErrorKind::BrokenPipe
    {
        OUTPUT_ERROR.get_or_init(|| error);
    }
}

/// Prints `object` as one line of JSON.
pub fn json(object: &impl Serialize) {
    print(&json_line(object));
}

/// Prints text, wrapped to the terminal's width. The continuation of an indented line is indented
/// further.
pub fn paragraph(text: &str) {
    let width = width();
    for line in text.split('\n') {
        let words = line.trim_start_matches(' ');
        let indent = &line[..line.len() - words.len()];
        if measure_text_width(line) <= width {
            print(line);
            continue;
        }
        let hanging = if indent.is_empty() { "" } else { "    " };
        let lines = wrap(words, width.saturating_sub(indent.len() + hanging.len()));
        print(&format!(
            "{indent}{}",
            lines.join(&format!("\n{indent}{hanging}"))
        ));
    }
}

/// Splits text into lines at spaces. A word that is wider than `width` gets a line of its own.
pub fn wrap(text: &str, width: usize) -> Vec<String> {
    let options = textwrap::Options::new(width)
        .word_splitter(WordSplitter::NoHyphenation)
        .break_words(false);
    let lines = textwrap::wrap(text, options);
    lines.into_iter().map(Cow::into_owned).collect()
}

/// Truncates `text` at a word boundary to fit `width`, and adds an ellipsis if it was too long.
pub(super) fn shortened(text: &str, width: usize) -> String {
    match measure_text_width(text) <= width {
        true => text.to_owned(),
        false => format!("{}…", wrap(text, width.saturating_sub(1))[0]),
    }
}

/// A number with thousands separators.
pub fn count(number: usize) -> String {
    HumanCount(number as u64).to_string()
}

/// Formats a count with its noun, such as "1 state" or "2 properties". The noun must be regular.
pub fn counted(number: usize, noun: &str) -> String {
    match (number, noun.strip_suffix('y')) {
        (1, _) => format!("1 {noun}"),
        _ if noun.ends_with("ch") => format!("{} {noun}es", count(number)),
        (_, Some(stem)) => format!("{} {stem}ies", count(number)),
        (_, None) => format!("{} {noun}s", count(number)),
    }
}

/// A table that fits the terminal.
///
/// Cells wrap at spaces, and columns of numbers are aligned to the right. A table that is still too
/// wide is split into several tables, and each repeats the first column.
#[derive(Clone, Debug)]
pub struct Table {
    /// The headings, then the rows.
    rows: Vec<Vec<String>>,
}

impl Table {
    /// A table with these headings and no rows.
    pub fn new(headings: impl IntoIterator<Item = impl Into<String>>) -> Self {
        Self {
            rows: vec![headings.into_iter().map(Into::into).collect()],
        }
    }

    /// Adds a row. Missing cells are empty, and cells without a heading are dropped.
    pub fn row(&mut self, cells: impl IntoIterator<Item = impl Into<String>>) -> &mut Self {
        let mut row: Vec<String> = cells.into_iter().map(Into::into).collect();
        row.resize(self.rows[0].len(), String::new());
        self.rows.push(row);
        self
    }

    /// The width of the longest word in a column.
    fn narrowest(&self, column: usize) -> usize {
        let words = self
            .rows
            .iter()
            .flat_map(|row| row[column].split([' ', '\n']));
        words.map(measure_text_width).max().unwrap_or(0)
    }

    fn is_numeric(&self, column: usize) -> bool {
        let mut characters = self.rows[1..].iter().flat_map(|row| row[column].chars());
        characters.all(|c| c.is_ascii_digit() || ",.".contains(c))
    }

    fn render(&self, width: usize) -> String {
        let narrowest: Vec<usize> = (0..self.rows[0].len())
            .map(|column| self.narrowest(column))
            .collect();
        let mut groups = vec![(0..narrowest.len().min(1)).collect_vec()];
        for column in 1..narrowest.len() {
            let group = groups.last_mut().expect("there is a first group");
            let used: usize = group.iter().map(|&other| narrowest[other] + GAP).sum();
            match group.len() == 1 || used + narrowest[column] <= width {
                true => group.push(column),
                false => groups.push(vec![0, column]),
            }
        }
        let tables = groups.iter();
        let mut tables = tables.map(|columns| self.render_columns(columns, &narrowest, width));
        tables.join("\n\n")
    }

    fn render_columns(&self, columns: &[usize], narrowest: &[usize], width: usize) -> String {
        let cells = |row: &Vec<String>| columns.iter().map(|&at| row[at].clone()).collect_vec();
        let mut table = comfy_table::Table::new();
        table
            .load_style(STYLE)
            .set_content_arrangement(ContentArrangement::Dynamic)
            .set_width(u16::try_from(width).unwrap_or(u16::MAX))
            .set_header(cells(&self.rows[0]))
            .add_rows(self.rows[1..].iter().map(cells));
        for (column, &at) in table.column_iter_mut().zip(columns) {
            // The style puts one space between two columns, and the padding adds the other.
            let padding = u16::from(Some(&at) != columns.last());
            let least = u16::try_from(narrowest[at]).unwrap_or(u16::MAX);
            let least = Width::Fixed(least.saturating_add(padding));
            column.set_padding((0, padding));
            column.set_constraint(ColumnConstraint::LowerBoundary(least));
            if self.is_numeric(at) {
                column.set_cell_alignment(CellAlignment::Right);
            }
        }
        table.trim_fmt()
    }
}

impl Display for Table {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.render(width()))
    }
}

/// Writes a file in place, as `cp` does. That is not atomic, but a full disk leaves the old contents.
/// If the path leads to standard output or standard error, the contents follow the earlier output.
pub fn write_file(file: &Path, contents: &str) -> Result<(), UsageError> {
    let written = match standard_stream(file) {
        Some(mut stream) => stream.write_all(contents.as_bytes()),
        None => overwrite(file, contents.as_bytes()),
    };
    written.map_err(|error| unwritable(file, &error))
}

/// Standard output or standard error, if `path` leads to it. Opening `/dev/stdout` again would
/// write at the start of the log to which it leads.
#[cfg(unix)]
fn standard_stream(path: &Path) -> Option<File> {
    use std::os::fd::AsFd;
    use std::os::unix::fs::MetadataExt;

    let named = path.metadata().ok()?;
    for descriptor in [io::stdout().as_fd(), io::stderr().as_fd()] {
        if let Ok(stream) = descriptor.try_clone_to_owned().map(File::from)
            && let Ok(open) = stream.metadata()
            && (open.dev(), open.ino()) == (named.dev(), named.ino())
        {
            return Some(stream);
        }
    }
    None
}

#[cfg(not(unix))]
fn standard_stream(_: &Path) -> Option<File> {
    None
}

/// Fails if `file` cannot be written, so that a long command does not find that out at its end.
pub fn require_writable(file: &Path) -> Result<(), UsageError> {
    let tried = match File::options().write(true).create_new(true).open(file) {
        Ok(_) => std::fs::remove_file(file),
        // Opening and closing a pipe would end its reader.
        Err(_) if file.exists() && !file.is_file() && !file.is_dir() => Ok(()),
        Err(error) if error.kind() == ErrorKind::AlreadyExists => {
            let mut options = File::options();
            options.append(true).create(true).open(file).map(drop)
        }
        Err(error) => Err(error),
    };
    tried.map_err(|error| unwritable(file, &error))
}

fn unwritable(file: &Path, error: &io::Error) -> UsageError {
    UsageError(format!("{} cannot be written: {error}", file.display()))
}

fn overwrite(path: &Path, contents: &[u8]) -> io::Result<()> {
    let mut file = File::options()
        .write(true)
        .create(true)
        .truncate(false)
        .open(path)?;
    let old = file.metadata()?;
    if !old.is_file() {
        return file.write_all(contents);
    }
    // Only the part beyond the old end needs more space, so it is written first.
    let (within, beyond) = contents.split_at(contents.len().min(old.len() as usize));
    file.seek(io::SeekFrom::End(0))?;
    if let Err(error) = file.write_all(beyond) {
        let _ = file.set_len(old.len());
        return Err(error);
    }
    file.rewind()?;
    file.write_all(within)?;
    file.set_len(contents.len() as u64)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn table() -> Table {
        let mut table = Table::new(["instance", "purpose", "states", "generated"]);
        table.row([
            "replication",
            "a command is committed",
            "417,759",
            "2,918,335",
        ]);
        table.row(["élection", "one leader", "15"]);
        table
    }

    #[test]
    fn a_table_that_fits_has_one_line_for_each_row_and_aligns_numbers_right() {
        let expected = "\
instance     purpose                  states  generated
──────────── ─────────────────────── ──────── ─────────
replication  a command is committed  417,759  2,918,335
élection     one leader                   15";
        assert_eq!(table().render(55), expected);
    }

    #[test]
    fn a_table_keeps_every_word_whole_at_any_width_and_fits_where_two_columns_do() {
        let table = table();
        for width in 0..60 {
            let text = table.render(width);
            let printed: Vec<&str> = text.split_whitespace().collect();
            for word in table
                .rows
                .iter()
                .flatten()
                .flat_map(|c| c.split_whitespace())
            {
                assert!(printed.contains(&word), "{word} at {width}:\n{text}");
            }
            let widest = text.lines().map(measure_text_width).max();
            assert!(widest <= Some(width.max(22)), "at {width}:\n{text}");
        }
    }

    #[test]
    fn a_shortened_text_ends_at_a_word() {
        assert_eq!(shortened("2,918,335 states", 16), "2,918,335 states");
        assert_eq!(shortened("2,918,335 states", 15), "2,918,335…");
    }
}
