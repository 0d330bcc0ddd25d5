//! Prints the sentences of a summary.

use std::time::Duration;

use console::style;

use super::finished::Finished;
use crate::cli::layout::{paragraph, print};
use crate::cli::program::CommandLine;
use crate::cli::verdict::kind;
use crate::families::checks::{Claim, Line, Row, Section};
use crate::reports::presentation::Headline;
use crate::reports::report::Outcome;

/// The results of `rows`, or `None` if one of them has not finished.
pub fn results_of<'a>(rows: &[Row], finished: &'a [Finished]) -> Option<Vec<&'a Finished>> {
    let result = |row: &Row| finished.iter().find(|it| it.row.words == row.words);
    rows.iter().map(result).collect()
}

pub fn print_heading(section: &Section) {
    paragraph(&format!("{}{}", style(&section.name).bold(), section.size));
}

/// Prints a sentence. `results` are those of its checks.
pub fn print_sentence(program: &CommandLine, line: &Line, results: &[&Finished]) {
    let has_passed = results.iter().all(|it| it.outcome == Outcome::AsExpected);
    let sentence = match &line.claim {
        Claim::Text { mark, text } if has_passed => {
            let reports = results.iter().filter_map(|it| it.searched());
            let times = reports
                .flat_map(|it| &it.worst_cases)
                .filter_map(|it| it.time);
            let time = seconds(times.max().unwrap_or_default());
            Some((*mark, text.replace("{time}", &time)))
        }
        Claim::Text { mark, text } => Some((*mark, text.replace("{time}", "a deadline"))),
        Claim::Headline(headline) => of_headline(headline, results),
    };
    match sentence {
        Some((_, text)) if !has_passed => {
            paragraph(&format!("  {} Not shown. {text}", style('?').yellow()));
        }
        Some(('✓', text)) => paragraph(&format!("  {} {text}", style('✓').green())),
        Some((mark, text)) => paragraph(&format!("  {mark} {text}")),
        None => {}
    }
    if let (Claim::Headline(headline), [only]) = (&line.claim, results)
        && !headline.expected
    {
        let command = program.command(&only.row.words);
        print(&format!("      {}", style(command).dim()));
    }
}

/// The mark and the words of a headline. `None` if no check has its property.
fn of_headline(headline: &Headline, results: &[&Finished]) -> Option<(char, String)> {
    let mut examples = Vec::new();
    for finished in results {
        let Some(report) = finished.searched() else {
            continue;
        };
        let mut properties = report.properties.iter();
        let property =
            properties.find(|it| (it.name, it.expected) == (headline.property, headline.expected));
        examples.extend(property.map(|it| (finished.label(), report, kind(it))));
    }
    let (label, report, kind) = examples.into_iter().max_by_key(|(_, report, _)| {
        let is_named = headline.bounds_of == Some(&report.instance);
        (is_named, report.states.unique)
    })?;
    let text = headline.text;
    if !headline.expected {
        return Some(('!', format!("Known limit: {text}.")));
    }
    let kind = kind[..1].to_uppercase() + &kind[1..];
    let sentence = match label.presentation.largest_bounds {
        Some(bounds) => format!("{kind}: {text}, with {}.", bounds(&[&report.parameters])),
        None => format!("{kind}: {text}."),
    };
    Some(('✓', sentence))
}

fn seconds(time: Duration) -> String {
    format!("{} s", time.as_millis() as f64 / 1000.0)
}
