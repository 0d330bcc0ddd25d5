//! Prints the sentences of a summary.

use std::time::Duration;

use console::style;

use super::finished::Finished;
use crate::cli::layout::{paragraph, print};
use crate::cli::program::CommandLine;
use crate::cli::verdict::kind;
use crate::families::checks::{Claim, Line, Row, Section};
use crate::families::sentence::SentenceKind;
use crate::reports::presentation::Headline;
use crate::reports::report::Outcome;

/// The results of `rows`, or `None` if one of them has not finished.
pub fn results_of<'a>(rows: &[Row], finished: &'a [Finished]) -> Option<Vec<&'a Finished>> {
    let result = |row: &Row| finished.iter().find(|it| it.row.words == row.words);
    rows.iter().map(result).collect()
}

pub fn print_heading(section: &Section) {
    paragraph(&format!("{}{}", style(section.name).bold(), section.size));
}

/// Prints a sentence. `results` are those of its checks.
pub fn print_sentence(program: &CommandLine, line: &Line, results: &[&Finished]) {
    let has_passed = results.iter().all(|it| it.outcome == Outcome::AsExpected);
    let (mark, text) = match line.claim {
        Claim::Sentence(sentence) => (sentence.mark(), sentence.text()),
        Claim::Headline(headline) => match of_headline(headline, results) {
            Some(text) => ('✓', text),
            None => return,
        },
    };
    if has_passed {
        let reports = results.iter().filter_map(|it| it.searched());
        let cases = reports.flat_map(|it| &it.worst_cases);
        let longest = cases.filter_map(|it| it.time).max().unwrap_or_default();
        let text = text.replace("{time}", &seconds(longest));
        let mark = if mark == '✓' {
            style(mark).green()
        } else {
            style(mark)
        };
        paragraph(&format!("  {mark} {text}"));
    } else {
        let text = text.replace("{time}", "a deadline");
        paragraph(&format!("  {} Not shown. {text}", style('?').yellow()));
    }
    // The command of a named instance is short, and prints the run that shows the limit.
    if let (Claim::Sentence(sentence), [only]) = (line.claim, results)
        && sentence.kind == SentenceKind::Limit
        && only.label().selection.instance.is_some()
    {
        let command = program.command(&only.row.words);
        print(&format!("      {}", style(command).dim()));
    }
}

/// The words of a headline. `None` if no check expects its property to hold.
fn of_headline(headline: Headline, results: &[&Finished]) -> Option<String> {
    let reports = results.iter().filter_map(|it| it.searched());
    let mut properties = reports.flat_map(|it| &it.properties);
    let kind = kind(properties.find(|it| it.name == headline.property && it.expected)?);
    let kind = kind[..1].to_uppercase() + &kind[1..];
    Some(format!("{kind}: {}.", headline.text))
}

fn seconds(time: Duration) -> String {
    format!("{} s", time.as_millis() as f64 / 1000.0)
}
