//! Prints the final summary: the verdicts of each model's main properties, and the totals.

use std::time::Duration;

use console::{measure_text_width, style};
use itertools::Itertools;

use super::layout::{self, counted, paragraph, print};
use super::line::CommandLine;
use super::verdict::{NOTHING_CHECKED, Shown, kind};
use crate::families::entry::Entry;
use crate::reports::presentation::{Headline, Presentation};
use crate::reports::report::{Outcome, Report, Stop};

/// The summary is laid out for this many columns, even on a wider terminal.
const WIDTH_MAX: usize = 80;

/// A property that the summary highlights, with its worst verdict across the checked instances.
pub struct Judged<'a> {
    pub headline: Headline,
    pub kind: &'static str,
    pub shown: Shown,
    /// The instance whose bounds are printed with the verdict. `None` unless the property holds.
    example: Option<&'a Report>,
}

impl<'a> Judged<'a> {
    pub fn of(headline: Headline, reports: &'a [Report]) -> Option<Self> {
        let is_named = |report: &&Report| {
            (headline.instance).is_none_or(|instance| instance == report.instance)
        };
        let mut verdicts = Vec::new();
        for report in reports.iter().filter(is_named) {
            for property in &report.properties {
                if (property.name, property.expected) != (headline.property, headline.expected) {
                    continue;
                }
                let shown = match Shown::of(report, property) {
                    // Do not trust "holds" if the instance has an unexpected verdict. The cause may
                    // be an unsound reduction, which would invalidate this verdict too.
                    Shown::Holds if report.outcome() == Outcome::NotAsExpected => Shown::Undecided,
                    shown => shown,
                };
                verdicts.push((kind(property), shown, report));
            }
        }
        let examples = verdicts.iter().map(|(.., report)| *report);
        let example = examples.max_by_key(|report| {
            (
                headline.bounds_of == Some(&report.instance),
                report.states.unique,
            )
        });
        let (kind, shown, _) = verdicts
            .into_iter()
            .max_by_key(|(_, shown, _)| match shown {
                Shown::Holds | Shown::ViolatedAsExpected => 0,
                Shown::Undecided => 1,
                Shown::Vacuous | Shown::HoldsUnexpectedly | Shown::Violated => 2,
            })?;
        Some(Self {
            headline,
            kind,
            shown,
            example: example.filter(|_| shown == Shown::Holds),
        })
    }

    fn bounds(&self, presentation: &Presentation) -> String {
        let bounds = self.example.zip(presentation.largest_bounds);
        let bounds = bounds.map(|(report, describe)| describe(&[&report.parameters]));
        bounds.map_or(String::new(), |bounds| format!(": {bounds}"))
    }

    fn text(&self) -> String {
        let text = self.headline.text;
        match self.shown {
            Shown::Holds => text.to_owned(),
            Shown::ViolatedAsExpected => format!("{text} (expected)"),
            Shown::HoldsUnexpectedly => format!("expected violation not found: {text}"),
            shown => format!("{}: {text}", shown.words()),
        }
    }
}

fn states(reports: &[Report]) -> usize {
    reports.iter().map(|report| report.states.unique).sum()
}

/// Prints `text`, and right-aligns the number of states on the same line.
fn print_with_states(text: &str, reports: &[Report]) {
    let states = match states(reports) {
        few @ ..100_000 => counted(few, "state"),
        many => format!("{:.1}M states", many as f64 / 1e6),
    };
    let used = measure_text_width(text) + states.len();
    let gap = layout::width().min(WIDTH_MAX).saturating_sub(used).max(1);
    paragraph(&format!("{text}{}{states}", " ".repeat(gap)));
}

type Checked<'a> = (&'a dyn Entry, &'a [Report]);

fn is_brief(entry: &dyn Entry) -> bool {
    entry.presentation().headlines.len() < 2
}

/// Prints the summary of the last model in `checked`. `all` lists every model of the run, and
/// `checked` lists the models that have finished so far.
pub(crate) fn model(line: &CommandLine, all: &[&dyn Entry], checked: &[Checked<'_>]) {
    let &(entry, reports) = checked.last().expect("a model was checked");
    let brief = all.iter().filter(|entry| is_brief(**entry));
    let name_width = brief.map(|entry| measure_text_width(entry.name())).max();
    if let Some(width) = name_width.filter(|_| is_brief(entry)) {
        let (name, presentation) = (entry.name(), entry.presentation());
        let text = format!("{name:width$} {}", in_a_line(&presentation, reports));
        return match presentation.largest_bounds {
            Some(_) => paragraph(&text),
            None => print_with_states(&text, reports),
        };
    }
    in_full(line, entry, reports);
    let shares = |entry: &&dyn Entry| entry.presentation().shared.is_some();
    let is_last = shares(&entry) && !all[checked.len()..].iter().any(shares);
    // A blank line normally separates the models. If any model has a one-line summary (`name_width`
    // is `Some`), omit the blank lines to help the output fit on one screen.
    match shared_line(line, checked).filter(|_| is_last) {
        Some(shared) => paragraph(&shared),
        None if name_width.is_none() => print(""),
        None => {}
    }
}

pub(crate) fn shows_liveness(checked: &[Checked<'_>]) -> bool {
    let has_line = |&(entry, reports): &Checked<'_>| {
        let headlines = entry.presentation().headlines.into_iter();
        let mut judged = headlines.filter_map(|it| Judged::of(it, reports));
        !is_brief(entry) && judged.any(|it| it.kind == "liveness")
    };
    checked.len() > 1 && checked.iter().any(has_line)
}

/// Prints the legend for ✓ and ✗.
pub(crate) fn legend(all: &[&dyn Entry]) {
    match (all.iter()).any(|entry| entry.presentation().largest_bounds.is_some()) {
        true => paragraph(
            "✓ holds, ✗ violated. Each ✓ names the main bounds of one exhausted instance.",
        ),
        false => print("✓ holds, ✗ violated."),
    }
}

/// Several models may check the same property. Returns one line with their combined verdict, or
/// `None` if no model in `checked` has a verdict for such a property.
fn shared_line(line: &CommandLine, checked: &[Checked<'_>]) -> Option<String> {
    let judged = checked.iter().filter_map(|&(entry, reports)| {
        let presentation = entry.presentation();
        let judged = Judged::of(presentation.shared?, reports)?;
        let name = presentation.alias.unwrap_or(entry.name());
        Some((name, judged.bounds(&presentation), judged))
    });
    let worst = judged.max_set_by_key(|(.., judged)| judged.shown != Shown::Holds);
    let (models, (_, bounds, judged)) = (worst.iter().map(|it| it.0).join(", "), worst.last()?);
    let text = judged.text().replace("{models}", &models);
    let text = text.replace("{program}", line.name);
    Some(format!("{} {text}{bounds}", judged.shown.mark()))
}

fn in_full(line: &CommandLine, entry: &dyn Entry, reports: &[Report]) {
    let presentation = entry.presentation();
    let heading = style(presentation.heading.unwrap_or(entry.name())).bold();
    let instances = counted(reports.len(), "instance");
    print_with_states(&format!("{heading}: {instances}"), reports);
    let headlines = presentation.headlines.iter();
    let judged = headlines.filter_map(|headline| Judged::of(*headline, reports));
    let mut judged = judged.peekable();
    while let Some(first) = judged.next() {
        let (mark, bounds) = (first.shown.mark(), first.bounds(&presentation));
        let holds_alike = |next: &Judged<'_>| {
            (first.shown, next.shown) == (Shown::Holds, Shown::Holds)
                && next.bounds(&presentation) == bounds
        };
        // Print a safety and a liveness property on one line if their text and bounds are equal.
        let other_kind = judged.next_if(|next| {
            holds_alike(next) && next.kind != first.kind && next.text() == first.text()
        });
        let kind = other_kind.map_or(first.kind, |_| "safe+live");
        let mut text = format!("  {mark} {kind:<9} {}", first.text());
        // Properties of one kind that hold within the same bounds share a line.
        while let Some(next) = judged.next_if(|next| {
            holds_alike(next)
                && next.kind == kind
                && measure_text_width(&format!("{text}, {}{bounds}", next.text())) <= WIDTH_MAX
        }) {
            text = format!("{text}, {}", next.text());
        }
        text.push_str(&bounds);
        paragraph(&text);
        if let (Shown::ViolatedAsExpected, Some(instance)) = (first.shown, first.headline.instance)
        {
            let model = presentation.alias.unwrap_or(entry.name());
            let command = format!("{} check {model} --instance {instance}", line.name);
            print(&format!("{:14}{}", "", style(command).dim()));
        }
    }
    if let Some(trouble) = trouble(reports) {
        paragraph(&format!("  {trouble}"));
    }
}

fn in_a_line(presentation: &Presentation, reports: &[Report]) -> String {
    if let Some(trouble) = trouble(reports) {
        return trouble;
    }
    let headline = presentation.headlines.first();
    if let Some(judged) = headline.and_then(|headline| Judged::of(*headline, reports)) {
        let (mark, bounds) = (judged.shown.mark(), judged.bounds(presentation));
        return format!("{mark} {}{bounds}", judged.text());
    }
    let properties = reports.iter().flat_map(|report| &report.properties);
    let (hold, violated): (Vec<_>, Vec<_>) = properties.partition(|p| p.holds == Some(true));
    let (hold, violated) = (hold.len(), violated.len());
    format!("{hold} ✓, {violated} ✗ (expected)")
}

fn trouble(reports: &[Report]) -> Option<String> {
    let counts = reports.iter().counts_by(|r| r.outcome().exit_code());
    let instances = |outcome: Outcome| {
        let number = counts.get(&outcome.exit_code())?;
        Some(counted(*number, "instance"))
    };
    let failed = instances(Outcome::NotAsExpected);
    let failed = failed.map(|text| style(format!("{text} FAILED")).red().bold());
    let undecided = instances(Outcome::NotExhausted);
    let undecided = undecided.map(|text| style(format!("{text} UNDECIDED")).yellow().bold());
    let text = failed.into_iter().chain(undecided).join(", ");
    (!text.is_empty()).then_some(text)
}

/// The end of the line of totals. It is empty if no two states could collide.
pub fn collision_risk(chance: f64) -> String {
    if chance > 0.0 {
        format!(", collision risk {chance:.0e}")
    } else {
        String::new()
    }
}

/// The conclusion of a run in which every instance has passed. `passed` begins the sentence, and
/// `searches` names the searches of `reports`.
pub fn passed(reports: &[Report], passed: &str, searches: &str) -> String {
    let mut unfinished = reports.iter().filter(|report| !report.exhausted);
    let text = match unfinished.find_map(|report| report.stopped) {
        Some(why @ Stop::Decided) => format!("{passed}: the search stopped {why}"),
        Some(why) => {
            format!("{passed} within a bound: the search stopped {why}, and checked no longer run")
        }
        None => format!("{passed}: {searches} was exhaustive, and no verdict was unexpected"),
    };
    style(text).green().to_string()
}

/// Prints the totals and the overall result, which is `conclusion` if every instance has passed.
pub(crate) fn totals(reports: &[Report], elapsed: Duration, conclusion: &str) {
    let chance: f64 = reports.iter().map(|report| report.collision_chance).sum();
    let verdicts = reports.iter().map(|report| report.properties.len()).sum();
    // Omit the tenths of a second for a long run, so that the line fits in 80 columns.
    let decimals = usize::from(elapsed.as_secs() < 99);
    let risk = collision_risk(chance);
    paragraph(&format!(
        "{}, {}, {}, {:.decimals$} s{risk}.",
        counted(reports.len(), "instance"),
        counted(verdicts, "verdict"),
        counted(states(reports), "state"),
        elapsed.as_secs_f64(),
    ));
    paragraph(&format!(
        "{}.",
        trouble(reports).as_deref().unwrap_or(conclusion)
    ));
    if reports.iter().any(|report| report.properties.is_empty()) {
        paragraph(NOTHING_CHECKED);
    }
    if (reports.iter()).any(|report| report.exhausted && report.stopped.is_some()) {
        paragraph("The verdicts cover only the states within the model's boundary.");
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::reports::report::PropertyReport;

    fn report(instance: &str, verdicts: &[(&'static str, bool, Option<bool>)]) -> Report {
        let property = |&(name, expected, holds)| PropertyReport {
            expected,
            ..PropertyReport::new(name, "always", holds)
        };
        let mut report = Report::default();
        report.instance = instance.to_owned();
        report.exhausted = verdicts.iter().all(|(_, _, holds)| holds.is_some());
        report.properties = verdicts.iter().map(property).collect();
        report
    }

    #[test]
    fn a_headline_holds_only_if_every_instance_that_expects_it_has_passed() {
        let with_second = |verdicts: &[_]| {
            let reports = [
                report("a", &[("p", true, Some(true))]),
                report("b", verdicts),
            ];
            Judged::of(Headline::holds("p", ""), &reports).map(|judged| judged.shown)
        };
        let holds = ("p", true, Some(true));
        assert_eq!(with_second(&[holds]), Some(Shown::Holds));
        assert_eq!(
            with_second(&[("p", false, Some(false))]),
            Some(Shown::Holds)
        );
        assert_eq!(
            with_second(&[("p", true, Some(false))]),
            Some(Shown::Violated)
        );
        assert_eq!(with_second(&[("p", true, None)]), Some(Shown::Undecided));
        let broken = ("reduction", true, Some(false));
        assert_eq!(with_second(&[holds, broken]), Some(Shown::Undecided));
    }

    #[test]
    fn an_expected_violation_is_a_headline_only_if_its_instance_found_it() {
        let shown = |instance, holds| {
            let reports = [report(instance, &[("p", false, holds)])];
            Judged::of(Headline::violated_in("p", "a", ""), &reports).map(|judged| judged.shown)
        };
        assert_eq!(shown("a", Some(false)), Some(Shown::ViolatedAsExpected));
        assert_eq!(shown("a", Some(true)), Some(Shown::HoldsUnexpectedly));
        assert_eq!(shown("b", Some(false)), None);
    }
}
