//! The layout of every table that the program prints.

use comfy_table::{Cell, CellAlignment, Row, Table, presets};
use textwrap::{Options, WordSplitter};

/// The maximum width of a line. Only a word that is too long by itself can exceed it.
pub(crate) const WIDTH: usize = 80;
/// The space between two columns.
const GAP: usize = 2;
/// Cells up to this width never wrap.
const UNWRAPPED_MAX: usize = 26;

#[derive(Clone)]
struct Column<'a> {
    heading: &'a str,
    cells: Vec<&'a str>,
    width: usize,
}

impl<'a> Column<'a> {
    /// A column of the smallest width that breaks no word and wraps no short cell.
    fn new(heading: &'a str, cells: Vec<&'a str>) -> Self {
        let texts = cells.iter().chain([&heading]);
        let longest_word = longest(texts.flat_map(|text| text.split(' ')));
        let width = longest_word.max(longest(cells.iter().copied()).min(UNWRAPPED_MAX));
        Self {
            heading,
            cells,
            width,
        }
    }

    /// Numbers, with or without a unit, are aligned on the right.
    fn alignment(&self) -> CellAlignment {
        let is_number = |cell: &&str| {
            let first = cell.split(' ').next().unwrap_or_default();
            first.parse::<f64>().is_ok()
        };
        match self.cells.iter().any(is_number) {
            true => CellAlignment::Right,
            false => CellAlignment::Left,
        }
    }
}

/// Lays out the contents of a table within [`WIDTH`] columns. A table that is too wide is split
/// into several, and each of them repeats the first `keys` columns.
pub(crate) fn layout(table: &Table, keys: usize) -> String {
    let texts = |row: &Row| Vec::from_iter(row.cell_iter().map(Cell::content));
    let headings = table.header().map(texts).unwrap_or_default();
    let rows: Vec<_> = table.row_iter().map(texts).collect();
    let mut columns = headings.iter().enumerate().map(|(index, heading)| {
        let cells = rows.iter().map(|row| row.get(index));
        let cells = cells.map(|cell| cell.map_or("-", String::as_str));
        Column::new(heading, cells.collect())
    });
    let keys: Vec<_> = columns.by_ref().take(keys).collect();
    let (mut parts, mut part) = (Vec::new(), keys.clone());
    for column in columns {
        if part.len() > keys.len() && width(&part) + GAP + column.width > WIDTH {
            parts.push(render(part, rows.len()));
            part = keys.clone();
        }
        part.push(column);
    }
    parts.push(render(part, rows.len()));
    parts.join("\n\n")
}

/// Renders columns that fit side by side.
fn render(mut columns: Vec<Column<'_>>, rows: usize) -> String {
    // Spare width goes to wrapped cells first, and then to the headings if all of them fit.
    for index in 0..columns.len() {
        let spare = WIDTH.saturating_sub(width(&columns));
        let column = &mut columns[index];
        let wanted = longest(column.cells.iter().copied());
        column.width = wanted.clamp(column.width, column.width + spare);
    }
    let mut widened = columns.clone();
    for column in &mut widened {
        column.width = column.width.max(longest([column.heading]));
    }
    if width(&widened) <= WIDTH {
        columns = widened;
    }
    let mut table = Table::new();
    table.load_style(presets::NOTHING);
    table.add_row(
        columns
            .iter()
            .map(|it| wrap(it.heading, it.width).join("\n")),
    );
    table.add_row(columns.iter().map(|it| "─".repeat(it.width)));
    for row in 0..rows {
        table.add_row(
            columns
                .iter()
                .map(|it| wrap(it.cells[row], it.width).join("\n")),
        );
    }
    for (shown, column) in table.column_iter_mut().zip(&columns) {
        shown.set_padding((0, GAP as u16));
        shown.set_cell_alignment(column.alignment());
    }
    table.trim_fmt()
}

/// Breaks a text at spaces into lines of at most `width` characters.
pub(crate) fn wrap(text: &str, width: usize) -> Vec<String> {
    let options = Options::new(width)
        .break_words(false)
        .word_splitter(WordSplitter::NoHyphenation);
    textwrap::wrap(text, options)
        .into_iter()
        .map(String::from)
        .collect()
}

fn width(columns: &[Column<'_>]) -> usize {
    let widths = columns.iter().map(|column| column.width + GAP);
    widths.sum::<usize>().saturating_sub(GAP)
}

fn longest<'a>(texts: impl IntoIterator<Item = &'a str>) -> usize {
    let widths = texts.into_iter().map(|text| text.chars().count());
    widths.max().unwrap_or_default()
}
