//! The results as one HTML page, which loads nothing else and has no scripts.

use std::collections::BTreeSet;

use anyhow::Result;
use html_escape::encode_text;
use quorate_command::load::{Access, Range, Ranges, colour};

use super::results::Results;
use super::rows::Row;
use super::setup::Facts;
use super::summary::{self, Section, short};
use super::sweep::Sweep;
use super::{Arguments, warnings};

const STYLE: &str = include_str!("report.css");

pub(super) fn page(arguments: &Arguments, results: &Results) -> Result<String> {
    let setup = &results.setup;
    let warnings = warnings::all(arguments, results);
    let sections = summary::sections(arguments, results);
    let mut machine = setup.machine.clone();
    machine.insert("Quorate".to_owned(), setup.program.clone());
    machine.extend((setup.sync_milliseconds).map(|it| ("sync time".to_owned(), short(it) + " ms")));
    let mut workload = setup.workload.clone();
    if results
        .rows
        .iter()
        .all(|row| row.workload.value_bytes.is_none())
    {
        workload.remove("value size");
    }
    let machine_title = match arguments.config {
        Some(_) => "Machine of the clients",
        None => "Machine",
    };
    let body = [
        "<h1>Quorate benchmark</h1>".to_owned(),
        element("pre", &setup.command),
        folded(&warnings),
        each(&sections, section),
        "<h2>Throughput</h2><p>Operations per second: higher is better.".to_owned(),
        "A bar shows the median, and a black line the range of the rounds.</p>".to_owned(),
        charts(results, |it| it.operations_per_second_range),
        "<h2>Median latency</h2><p>Milliseconds: lower is better.</p>".to_owned(),
        charts(results, |it| it.p50_milliseconds_range),
        "<h2>99th percentile of latency</h2><p>Milliseconds: lower is better.</p>".to_owned(),
        charts(results, |it| it.p99_milliseconds_range),
        plot_heading(arguments).to_owned(),
        results.plot(arguments)?,
        facts("Workload", &workload),
        facts(machine_title, &machine),
    ];
    Ok(format!(
        "<!DOCTYPE html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n\
         <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n\
         <title>Quorate benchmark</title>\n<style>\n{STYLE}</style>\n</head>\n\
         <body>\n{}\n</body>\n</html>\n",
        body.join("\n")
    ))
}

/// One line that opens, so that many warnings do not push the results out of view.
fn folded(warnings: &[String]) -> String {
    if warnings.is_empty() {
        return String::new();
    }
    format!(
        "<details class=\"warning\"><summary>Warnings about these results: {}</summary>\
         <ul>{}</ul></details>",
        warnings.len(),
        each(warnings, |it| element("li", it)),
    )
}

fn plot_heading(arguments: &Arguments) -> &'static str {
    match arguments.sweep() {
        Some(Sweep::Nodes) => "<h2>Throughput and latency against the number of nodes</h2>",
        Some(Sweep::Delay) => "<h2>Throughput and latency against the delay</h2>",
        Some(Sweep::ValueSize) => "<h2>Throughput and latency against the size of values</h2>",
        None => "<h2>Latency against throughput</h2><p>Each point is one number of clients.</p>",
    }
}

fn element(tag: &str, text: &str) -> String {
    format!("<{tag}>{}</{tag}>", encode_text(text))
}

fn each<T>(items: impl IntoIterator<Item = T>, html: impl Fn(T) -> String) -> String {
    items.into_iter().map(html).collect()
}

fn section(section: &Section) -> String {
    let row = |row: &Vec<String>| format!("<tr>{}</tr>\n", each(row, |it| element("td", it)));
    format!(
        "{}\n<table>\n<tr>{}</tr>\n{}</table>\n<ul>{}</ul>",
        element("h2", section.title),
        each(&section.headings, |it| element("th", it)),
        each(&section.rows, row),
        each(&section.notes, |it| element("li", it)),
    )
}

fn facts(title: &str, facts: &Facts) -> String {
    let pairs = each(facts, |(name, value)| {
        element("dt", name) + &element("dd", value)
    });
    format!("{}<dl>{pairs}</dl>", element("h2", title))
}

/// A bar chart of one figure for each number of clients. Writes and reads have separate charts,
/// because reads would dwarf the writes.
fn charts(results: &Results, figure: fn(&Ranges) -> Range) -> String {
    let group = |row: &Row| (Access::of(&row.summary.median), row.summary.median.clients);
    let groups: BTreeSet<_> = results.rows.iter().map(group).collect();
    let titled = Vec::from_iter(results.rows.iter().map(Row::titled));
    let chart = |(kind, clients)| {
        let rows = results
            .rows
            .iter()
            .filter(|row| group(row) == (kind, clients));
        let scale = rows
            .clone()
            .map(|row| figure(&row.summary.ranges).max)
            .fold(f64::MIN_POSITIVE, f64::max);
        let bars = each(rows, |row| {
            bar(
                row,
                figure(&row.summary.ranges),
                scale,
                colour(&titled, row.title),
            )
        });
        let plural = if clients == 1 { "" } else { "s" };
        format!(
            "<figure><figcaption>{kind:?}, {clients} client{plural}</figcaption>\n{bars}</figure>\n"
        )
    };
    format!("<div class=\"charts\">\n{}</div>", each(groups, chart))
}

fn bar(row: &Row, range: Range, scale: f64, (red, green, blue): (u8, u8, u8)) -> String {
    let [min, median, max] = [range.min, range.median, range.max].map(|it| 100.0 * it / scale);
    format!(
        "{}<div class=\"track\"><div class=\"bar\" \
         style=\"width:{median:.1}%;background:#{red:02X}{green:02X}{blue:02X}\"></div>\
         <div class=\"range\" style=\"left:{min:.1}%;width:{:.1}%\"></div></div>{}\n",
        element(
            "span",
            &format!("{} {}", row.label, row.summary.median.work)
        ),
        max - min,
        element("b", &short(range.median)),
    )
}
