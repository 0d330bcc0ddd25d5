//! Renders the HTML report's summary page, model pages and instance pages.

use itertools::Itertools;

use super::html::{Html, document, element, link, list, table};
use quorate_checker::Strength;
use quorate_checker::cli::layout::{count, counted};
use quorate_checker::cli::liveness;
use quorate_checker::cli::output::{evidence, search_line};
use quorate_checker::cli::summary::Judged;
use quorate_checker::cli::verdict::{Shown, kind, rank};
use quorate_checker::entry::Entry;
use quorate_checker::report::{MutantReport, Outcome, PropertyReport, Report};

/// The file names of a counterexample's HTML page and its Informal Trace Format export.
pub struct Trace {
    pub page: String,
    pub itf: String,
}

pub struct InstanceRow {
    pub file: String,
    pub counterexamples: usize,
}

/// A model's results, and the paths of their pages. Paths are relative to `folder`.
pub struct ModelPages<'a> {
    pub entry: &'static dyn Entry,
    pub folder: String,
    pub reports: &'a [Report],
    /// One row for each item of `reports`.
    pub instances: Vec<InstanceRow>,
    /// The file name and the title of each guided tour.
    pub tours: Vec<(String, &'static str)>,
    pub mutants: Vec<(MutantReport, Option<Trace>)>,
}

pub fn is_exhaustive(models: &[ModelPages<'_>]) -> bool {
    (models.iter().flat_map(|model| model.reports)).all(|report| report.exhausted)
}

pub fn result(outcome: Outcome, is_exhaustive: bool) -> &'static str {
    match outcome {
        Outcome::AsExpected if !is_exhaustive => {
            "Passed: no verdict was unexpected, but a search stopped early or at its depth bound."
        }
        Outcome::AsExpected => {
            "Passed: every search was exhaustive, and no verdict was unexpected."
        }
        Outcome::NotExhausted => "UNDECIDED: a search did not finish, or a property is undecided.",
        Outcome::NotAsExpected => "FAILED: a verdict is unexpected.",
    }
}

fn marked(outcome: Outcome, text: &str) -> Html {
    match outcome {
        Outcome::AsExpected => element("span class=\"holds\"", text),
        Outcome::NotExhausted => element("strong class=\"pending\"", text),
        Outcome::NotAsExpected => element("strong class=\"violated\"", text),
    }
}

fn outcome_word(outcome: Outcome) -> Html {
    marked(
        outcome,
        result(outcome, true).split(':').next().unwrap_or_default(),
    )
}

fn verdict(shown: Shown) -> Html {
    let text = shown.words().force_styling(false).to_string();
    match shown {
        Shown::ViolatedAsExpected => text.into(),
        Shown::Holds => marked(Outcome::AsExpected, &text),
        Shown::Undecided => marked(Outcome::NotExhausted, &text),
        _ => marked(Outcome::NotAsExpected, &text),
    }
}

fn totals<'a>(reports: impl Iterator<Item = &'a Report> + Clone) -> String {
    let sum = |of: fn(&Report) -> usize| reports.clone().map(of).sum();
    format!(
        "{}, {}, {}",
        counted(sum(|_| 1), "instance"),
        counted(sum(|report| report.properties.len()), "verdict"),
        counted(sum(|report| report.states.unique), "state"),
    )
}

/// Renders the front page. `is_whole` means that the results include every instance that runs by
/// default. Only then does the page show verdicts for each model's main properties.
pub fn summary(models: &[ModelPages<'_>], outcome: Outcome, is_whole: bool) -> String {
    let all = totals(models.iter().flat_map(|model| model.reports));
    let mut body = vec![
        element("p", marked(outcome, result(outcome, is_exhaustive(models)))),
        element(
            "p",
            format!("{all}. Each verdict applies within its instance's bounds."),
        ),
        element(
            "p",
            liveness::line(models.iter().flat_map(|model| model.reports)),
        ),
    ];
    let tours = models
        .iter()
        .flat_map(|model| model.tour_links(&format!("{}/", model.folder)));
    let tours = tours.collect_vec();
    if !tours.is_empty() {
        body.extend([element("h2", "Tours"), list(tours)]);
    }
    body.extend(models.iter().map(|model| model.section(is_whole)));
    document("", "Model checking report", body)
}

impl ModelPages<'_> {
    fn heading(&self) -> &'static str {
        self.entry
            .presentation()
            .heading
            .unwrap_or(self.entry.name())
    }

    fn tour_links(&self, prefix: &str) -> Vec<Html> {
        let tours = self.tours.iter();
        (tours.map(|(file, title)| link(&format!("{prefix}{file}"), title))).collect()
    }

    fn section(&self, is_whole: bool) -> Html {
        let url = |file: &str| format!("{}/{file}", self.folder);
        let instances = || self.reports.iter().zip(&self.instances);
        let instance_link =
            |(report, row): (&Report, &InstanceRow)| link(&url(&row.file), &report.instance);
        let headlines = self.entry.presentation().headlines.into_iter();
        let judged = headlines.filter_map(|it| Judged::of(it, self.reports).filter(|_| is_whole));
        let headlines = judged.map(|judged| {
            let name = judged.headline.instance;
            let instance = instances().find(|(report, _)| name == Some(&report.instance));
            let instance = instance.map(instance_link).unwrap_or_default();
            let text = judged.headline.text.into();
            vec![verdict(judged.shown), judged.kind.into(), text, instance]
        });
        let troubled = instances().filter(|(report, _)| report.outcome() != Outcome::AsExpected);
        let troubled = troubled.map(|it @ (report, _)| {
            let result = outcome_word(report.outcome());
            vec![
                result,
                "instance".into(),
                Html::default(),
                instance_link(it),
            ]
        });
        let rows = troubled.chain(headlines).collect_vec();
        let about = format!("{}: {}.", self.entry.summary(), totals(self.reports.iter()));
        let mut parts = vec![
            element("h2", link(&url(super::INDEX), self.heading())),
            element("p class=\"sentence\"", about),
        ];
        if !rows.is_empty() {
            parts.push(table(&["verdict", "kind", "property", "instance"], rows));
        }
        parts.into_iter().collect()
    }

    /// The page that lists the model's instances, tours and mutants.
    pub fn index(&self) -> String {
        let presentation = self.entry.presentation();
        let rows = self
            .reports
            .iter()
            .zip(&self.instances)
            .map(|(report, row)| {
                vec![
                    link(&row.file, &report.instance),
                    outcome_word(report.outcome()),
                    count(report.states.unique).into(),
                    count(row.counterexamples).into(),
                    (presentation.bounds)(&report.parameters).into(),
                ]
            });
        let headings = ["instance", "result", "states", "counterexamples", "bounds"];
        let mut body = vec![element(
            "p class=\"sentence\"",
            format!("{}.", self.entry.summary()),
        )];
        if !self.tours.is_empty() {
            body.extend([element("h2", "Tours"), list(self.tour_links(""))]);
        }
        body.extend([element("h2", "Instances"), table(&headings, rows)]);
        if !self.mutants.is_empty() {
            let rows = self.mutants.iter().map(|(mutant, trace)| {
                let found = if mutant.found { "found" } else { "not found" };
                vec![
                    mutant.mutant.into(),
                    marked(mutant.outcome(), found),
                    mutant.summary.into(),
                    presentation.title(mutant.breaks).into(),
                    trace.as_ref().map(Trace::links).unwrap_or_default(),
                ]
            });
            let headings = ["mutant", "result", "bug", "violates", "counterexample"];
            body.extend([element("h2", "Mutants"), table(&headings, rows)]);
        }
        document("../", self.heading(), body)
    }
}

impl Trace {
    fn links(&self) -> Html {
        let links = [
            link(&self.page, "step through"),
            ", ".into(),
            link(&self.itf, "ITF"),
        ];
        links.into_iter().collect()
    }
}

/// Renders the page of an instance. `traces[i]` names the counterexample files of
/// `report.properties[i]`, if there are any.
pub fn instance(
    entry: &dyn Entry,
    report: &Report,
    purpose: Option<&str>,
    traces: &[Option<Trace>],
) -> String {
    let presentation = entry.presentation();
    let purpose = purpose.map(|purpose| format!("Purpose: {purpose}."));
    let lines = purpose.into_iter().chain([
        format!("Bounds: {}.", (presentation.bounds)(&report.parameters)),
        format!("Search: {}.", search_line(report)),
        liveness::line([report]),
    ]);
    let back = link(super::INDEX, &format!("All instances of {}", report.model));
    let mut body = vec![element(
        "p",
        marked(report.outcome(), result(report.outcome(), report.exhausted)),
    )];
    body.extend(lines.map(|line| element("p", line)));
    if let Some(panic) = &report.panic {
        let message = format!("The model panicked: {}", panic.message);
        body.extend([element("p", message), text_lines(panic.lines())]);
    }
    let properties = report.properties.iter().zip(traces);
    let is_expected = |property: &PropertyReport| property.outcome() == Outcome::AsExpected;
    let properties = properties.sorted_by_key(|(p, _)| (is_expected(p), p.holds, rank(p)));
    let rows = properties.map(|(property, trace)| {
        let shown = verdict(Shown::of(report, property));
        let title = property.title.into();
        let why = text_lines(Vec::from_iter(property.why_expected.clone()));
        let evidence = [why, evidence_cell(property, trace.as_ref())];
        let evidence = evidence.into_iter().collect();
        vec![shown, kind(property).into(), title, evidence]
    });
    let unchecked = report.unchecked.iter().map(|name| {
        let title = presentation.title(name).into();
        vec![
            "not checked".into(),
            Html::default(),
            title,
            Html::default(),
        ]
    });
    let headings = ["verdict", "kind", "property", "counterexample"];
    body.extend([
        element("h2", "Verdicts"),
        table(&headings, rows.chain(unchecked)),
    ]);
    if report.has_liveness() && !report.fairness.is_empty() {
        let assumptions = report.fairness.iter().map(|it| {
            let strength = if it.strength == Strength::Weak {
                "weak"
            } else {
                "strong"
            };
            format!("{} ({strength})", presentation.title(it.name)).into()
        });
        body.extend([element("h2", "Fairness assumptions"), list(assumptions)]);
    }
    body.push(element("p", back));
    document(
        "../",
        &format!("{} {}", report.model, report.instance),
        body,
    )
}

fn evidence_cell(property: &PropertyReport, trace: Option<&Trace>) -> Html {
    let has_failed = property.holds == Some(false) || property.outcome() == Outcome::NotAsExpected;
    match trace {
        Some(trace) => [trace.links(), text_lines(property.reason.clone())]
            .into_iter()
            .collect(),
        None if has_failed => text_lines(evidence(property)),
        None => text_lines(property.reason.clone()),
    }
}

fn text_lines(lines: Vec<String>) -> Html {
    lines
        .into_iter()
        .map(|line| element("p class=\"why\"", line))
        .collect()
}
