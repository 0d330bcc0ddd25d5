//! Prints instances, verdicts, counterexamples and mutants as human-readable text.

use itertools::Itertools;

use super::layout::{Table, count, counted, paragraph, print};
use super::line::CommandLine;
use super::printed_runs::PrintedRuns;
use super::verdict::{NOTHING_CHECKED, Shown, kind, rank};
use super::walked;
use crate::families::entry::Entry;
use crate::families::selection::Selection;
use crate::properties::Strength;
use crate::reports::facts;
use crate::reports::presentation::Presentation;
use crate::reports::report::{
    AddedTable, Cell, MutantReport, Outcome, PropertyReport, Report, Seeds,
};
use crate::search::panics::with_place;

/// Formats the number of states searched and, if the search stopped early, the reason.
pub fn search_line(report: &Report) -> String {
    let states = &report.states;
    let stopped = report.stopped.as_ref();
    let stopped = stopped.map(|why| match report.exhausted {
        true => ", within the model's boundary".to_owned(),
        false => format!(", stopped {why}"),
    });
    let mut size = counted(states.unique, "state");
    if report.is_merged {
        size += " (merged if only their messages differ)";
    } else if let Some(tuples) = report.tuples {
        size += &format!(
            " ({} distinct apart from their messages in flight)",
            count(tuples)
        );
    }
    format!(
        "{size}, {:.1} s{}",
        report.seconds,
        stopped.unwrap_or_default(),
    )
}

/// The verdict on an instance, in a word.
pub(crate) fn result(report: &Report) -> &'static str {
    match report.outcome() {
        Outcome::AsExpected => "passed",
        Outcome::NotExhausted => "UNDECIDED",
        Outcome::NotAsExpected => "FAILED",
    }
}

/// Prints the reports of one model.
pub struct Printer<'a> {
    line: &'a CommandLine,
    entry: &'a dyn Entry,
    presentation: Presentation,
}

impl<'a> Printer<'a> {
    pub fn new(line: &'a CommandLine, entry: &'a dyn Entry) -> Self {
        Self {
            line,
            entry,
            presentation: entry.presentation(),
        }
    }

    pub fn bounds(&self, report: &Report) {
        let bounds = (self.presentation.bounds)(&report.parameters);
        paragraph(&format!("{} {}: {bounds}.", report.model, report.instance));
    }

    /// Prints the bounds, verdicts, fairness assumptions and counterexamples of one instance.
    pub fn instance(&self, report: &Report) {
        self.bounds(report);
        // An instance's summary may not apply once the user overrides a parameter. An override also
        // changes the instance's name, so no summary is found.
        let mut listed = self.entry.instances().into_iter();
        if let Some(listed) = listed.find(|listed| listed.instance == report.instance) {
            paragraph(&format!("Purpose: {}.", listed.summary));
        }
        // The depth is meaningful only for a breadth-first search. If `tuples()` is `Some`, the
        // search pruned subsumed states, and such a search is not breadth-first.
        let depth = (report.tuples.is_none()).then(|| format!(", depth {}", report.states.depth));
        paragraph(&format!(
            "Search: {}; {} generated{}.\n",
            search_line(report),
            count(report.states.generated),
            depth.unwrap_or_default(),
        ));
        let mut table = Table::new(["verdict", "kind", "property"]);
        for property in report.properties.iter().sorted_by_key(|p| rank(p)) {
            let verdict = Shown::of(report, property).words().to_string();
            let title = property.title;
            table.row([&verdict, kind(property), title]);
        }
        for name in &report.unchecked {
            table.row(["not checked", "", self.presentation.title(name)]);
        }
        print(&format!("{table}\n"));
        print_assumptions(report);
        report.timing.into_iter().for_each(paragraph);
        (report.rounds.iter()).for_each(|it| paragraph(&format!("Rounds: {it}.")));
        (report.symmetry.iter()).for_each(|it| paragraph(&format!("Symmetry: {it}.")));
        if !report.reductions.is_empty() {
            paragraph(&format!("Reductions: {}.", report.reductions.join("; ")));
        }
        self.fairness(std::slice::from_ref(report));
        self.findings(report, |_| true);
    }

    pub(crate) fn searches(&self, reports: &[Report]) {
        let mut table = Table::new(["instance", "states", "generated", "verdicts", "s", "result"]);
        for report in reports {
            table.row([
                report.instance.clone(),
                count(report.states.unique),
                count(report.states.generated),
                count(report.properties.len()),
                format!("{:.1}", report.seconds),
                result(report).to_owned(),
            ]);
        }
        print(&format!("Instances of {}:\n{table}\n", self.entry.name()));
    }

    /// Prints one table row per `(property, verdict)`, with the instances that gave that verdict.
    pub(crate) fn properties(&self, reports: &[Report]) {
        let all = || {
            let reports = reports.iter();
            reports.flat_map(|r| r.properties.iter().map(move |p| (r, p, Shown::of(r, p))))
        };
        let mut table = Table::new(["verdict", "kind", "property [instances]"]);
        let rows = all().unique_by(|(_, p, shown)| (p.name, *shown));
        let place = |name| all().position(|(_, p, _)| p.name == name);
        let rows = rows.sorted_by_cached_key(|(_, p, _)| (rank(p), place(p.name)));
        for (first, property, shown) in rows {
            let alike = all().filter(|(_, p, other)| (p.name, *other) == (property.name, shown));
            let instances = match (alike.count(), shown) {
                (1, _) => first.instance.clone(),
                (many, Shown::Holds) => counted(many, "instance"),
                (many, _) => format!("{} and {} more", first.instance, many - 1),
            };
            let title = property.title;
            let verdict = shown.words().to_string();
            let why = property.why_expected.as_ref();
            let why = why.map_or(String::new(), |why| format!("\n{why}"));
            table.row([
                &verdict,
                kind(property),
                &format!("{title} [{instances}]{why}"),
            ]);
        }
        print(&format!("Properties of {}:\n{table}\n", self.entry.name()));
    }

    /// Prints the fairness assumptions of the liveness properties.
    pub(crate) fn fairness(&self, reports: &[Report]) {
        let live = || reports.iter().filter(|report| report.has_liveness());
        let sets = live().map(|report| &report.fairness).unique();
        for set in sets.filter(|set| !set.is_empty()) {
            let sharing = live().filter(|report| report.fairness == *set);
            let scope = match reports.len() {
                1 => String::new(),
                _ => format!(" in {}", sharing.map(|report| &report.instance).join(", ")),
            };
            paragraph(&format!("Liveness{scope} assumes fairness of:"));
            for assumption in set {
                let strength = match assumption.strength {
                    Strength::Weak => "weak",
                    Strength::Strong => "strong",
                };
                let title = assumption.title;
                paragraph(&format!("  {title} ({strength})"));
            }
            print("");
        }
    }

    /// Prints every unexpected verdict. If `with_expected` is true, also prints the shortest
    /// counterexample of each expected violation.
    pub(crate) fn counterexamples(&self, reports: &[Report], with_expected: bool) {
        for report in reports {
            let is_wanted = |property: &PropertyReport| {
                property.holds.is_none()
                    || with_expected && has_shortest_run(reports, report, property)
            };
            if report.outcome() == Outcome::NotAsExpected
                || (report.properties.iter()).any(|p| has_evidence(p) && is_wanted(p))
            {
                self.bounds(report);
            }
            if let Some(why) = &report.stopped {
                paragraph(&format!(
                    "{} {}: the search stopped {why}.",
                    report.model, report.instance
                ));
            }
            self.findings(report, is_wanted);
        }
    }

    /// Prints any panic and all unexpected verdicts. `is_wanted` selects further verdicts to print.
    fn findings(&self, report: &Report, is_wanted: impl Fn(&PropertyReport) -> bool) {
        if let Some(panic) = &report.panic {
            paragraph(&format!(
                "The model panicked: {}",
                with_place(&panic.message)
            ));
            indented(&panic.lines());
            print("");
        }
        let mut printed = PrintedRuns::default();
        for property in &report.properties {
            let is_unexpected = property.outcome() == Outcome::NotAsExpected;
            let is_explained = has_evidence(property) || property.holds == Some(false);
            if is_unexpected || is_explained && is_wanted(property) {
                self.finding(report, property, &mut printed);
            }
        }
    }

    fn finding<'r>(
        &self,
        report: &Report,
        property: &'r PropertyReport,
        printed: &mut PrintedRuns<'r>,
    ) {
        let title = property.title;
        let verdict = Shown::of(report, property).words();
        paragraph(&format!("{title}: {verdict}"));
        indented(property.why_expected.as_slice());
        let reference = printed.reference(property, title);
        indented(&reference.unwrap_or_else(|| evidence(property)));
        if let Some(address) = &property.address {
            self.link(&report.arguments(), address);
        }
        print("");
    }

    /// Prints the command and the URL that open a counterexample in the Explorer. The lines are not
    /// wrapped, so that they can be copied.
    fn link(&self, arguments: &[String], address: &str) {
        // Name the model in the URL's query, so that the link also works in an Explorer that was
        // started with another model.
        let query = Selection::of_arguments(arguments).query();
        print(&format!(
            "  Explore: {} explore {}\n  Open:    {}",
            self.line.name,
            arguments.join(" "),
            address.replacen('#', &format!("?{query}#"), 1),
        ));
    }

    /// Prints the bounds of an instance, and its unexpected verdicts.
    pub fn violations(&self, report: &Report) {
        self.bounds(report);
        self.findings(report, |_| false);
    }

    /// Prints the result of random walks.
    pub fn walks(&self, report: &Report) {
        let steps = report.states.generated;
        paragraph(&format!(
            "Random walks: {} steps ({} per second), about {}, longest run {}.",
            count(steps),
            count((steps as f64 / report.seconds.max(1e-3)) as usize),
            counted(report.states.unique, "distinct state"),
            counted(report.states.depth - 1, "step"),
        ));
        if let Some(why) = &report.stopped {
            paragraph(&format!("The simulation stopped {why}."));
        }
        self.findings(report, |_| false);
        for line in walked::findings(report) {
            paragraph(&line);
        }
        print_assumptions(report);
        report.timing.into_iter().for_each(paragraph);
        let has_failed = report.outcome() == Outcome::NotAsExpected;
        print_seeds(report.seeds, has_failed);
        if !has_failed && report.states.unique == 0 {
            paragraph("Nothing was checked, because no initial state is within the boundary.");
        } else if !has_failed {
            let passed =
                "No walk found an unexpected violation, which proves nothing: use `check`.";
            paragraph(walked::given_up(report).as_deref().unwrap_or(passed));
        }
        for name in &report.unchecked {
            paragraph(&format!("Not checked: {}", self.presentation.title(name)));
            if let Some(property) = report.properties.iter().find(|it| it.name == *name) {
                indented(&property.reason);
            }
        }
        for line in walked::unchecked_liveness(report) {
            paragraph(&line);
        }
    }

    /// Prints a mutant and its shortest counterexample.
    pub(crate) fn mutant(&self, report: &MutantReport) {
        paragraph(&format!("{}: {}", report.mutant, report.summary));
        let (title, instance) = (report.breaks_title, report.instance);
        let result = match (report.steps, &report.panic) {
            (Some(steps), _) => format!("violated in {instance}, {}", counted(steps, "step")),
            _ if report.found => format!("violated in {instance}"),
            _ if report.complete => format!("not violated in {instance}: the mutant SURVIVES"),
            (_, Some(panic)) => format!(
                "the mutant PANICS in {instance}: {}",
                with_place(&panic.message)
            ),
            (_, None) => format!("undecided in {instance}: the search did not finish"),
        };
        paragraph(&format!("{title}: {result}"));
        match (&report.counterexample, &report.panic) {
            (Some(run), _) => indented(&run.narrated()),
            (None, Some(panic)) => indented(&panic.lines()),
            (None, None) if report.found && report.reason.is_empty() => {
                print("  The mutant can never reach this event.");
            }
            (None, None) => {}
        }
        indented(&report.reason);
        if let Some(address) = &report.address {
            let arguments = [report.model, "--mutant", report.mutant];
            self.link(&arguments.map(str::to_owned), address);
        }
        print("");
    }
}

fn print_assumptions(report: &Report) {
    if !report.restrictions.is_empty() {
        paragraph(&format!(
            "Restrictions: {}.",
            report.restrictions.join("; ")
        ));
    }
    if let Some(disks) = report.disks {
        paragraph(&format!("Assumption: {disks}."));
    }
}

/// Prints the range of seeds that the random walks used. If `is_found`, the last walk found a
/// violation, so this also prints how to repeat that walk.
pub(crate) fn print_seeds(seeds: Option<Seeds>, is_found: bool) {
    let Some(Seeds {
        first_seed,
        last_seed,
    }) = seeds
    else {
        return;
    };
    match first_seed == last_seed {
        true => print(&format!("Seed: {first_seed}.")),
        false => print(&format!("Seeds: {first_seed} to {last_seed}.")),
    }
    if is_found {
        print(&format!(
            "To repeat the last walk alone, add: --seed {last_seed} --seeds 1"
        ));
    }
}

/// The counterexample of a property, and the reason for its verdict.
pub fn evidence(property: &PropertyReport) -> Vec<String> {
    let mut lines = match &property.counterexample {
        Some(run) if property.expected => run.narrated(),
        Some(run) if property.reason.is_empty() => {
            let state = facts::listed("Final state:", [run.final_state()]);
            [run.actions(), state].concat()
        }
        Some(run) => run.actions(),
        None if property.reason.is_empty() => vec![explanation(property).to_owned()],
        // The reason of a witness says only where the search has looked for it.
        None if property.kind == "sometimes"
            && property.holds == Some(false)
            && property.expected =>
        {
            vec![explanation(property).to_owned()]
        }
        None => Vec::new(),
    };
    lines.extend_from_slice(&property.reason);
    lines
}

/// Why a check did not pass, with its counterexamples. `None` if it passed.
pub(crate) fn failure(report: &Report) -> Option<String> {
    let skipped = report
        .unchecked
        .iter()
        .filter(|it| !report.excused.contains(it));
    let advice = "This search cannot check it. Use another, or call `ModelCheck::skip`.";
    let mut parts =
        Vec::from_iter(skipped.map(|it| (format!("{it}: not checked"), vec![advice.to_owned()])));
    if report.outcome() == Outcome::AsExpected && parts.is_empty() {
        return None;
    }
    if let Some(panic) = &report.panic {
        parts.push((
            format!("The model panicked: {}", with_place(&panic.message)),
            panic.lines(),
        ));
    }
    let mut printed = PrintedRuns::default();
    for property in &report.properties {
        if property.outcome() != Outcome::AsExpected {
            let verdict = Shown::of(report, property).words().force_styling(false);
            let is_explained = property.holds.is_some() || has_evidence(property);
            let lines = match printed.reference(property, property.name) {
                Some(reference) => reference,
                None if is_explained => evidence(property),
                None => Vec::new(),
            };
            parts.push((format!("{}: {verdict}", property.name), lines));
        }
    }
    if report.properties.is_empty() {
        parts.push((NOTHING_CHECKED.to_owned(), Vec::new()));
    }
    parts.push((format!("Search: {}.", search_line(report)), Vec::new()));
    let text = |(heading, lines)| std::iter::once(heading).chain(lines).join("\n  ");
    Some(parts.into_iter().map(text).join("\n"))
}

fn has_evidence(property: &PropertyReport) -> bool {
    property.counterexample.is_some()
        || !property.reason.is_empty() && !property.is_of_subsumption()
}

/// Explains an unexpected verdict that has no counterexample.
fn explanation(property: &PropertyReport) -> &'static str {
    match (property.holds, property.vacuous, property.kind) {
        (Some(true), true, "always") => "The model has no initial state.",
        (Some(true), true, "every step") => "The model takes no step.",
        (Some(true), true, _) => "The property is vacuously true: its trigger never occurs.",
        (Some(true), false, "sometimes" | "some step") => "This event should be unreachable.",
        (Some(true), false, _) => "A violation was expected, but there is none.",
        _ if !property.expected => "No run reaches this event.",
        _ => "This event is unreachable. The instance is too small, or the protocol has a bug.",
    }
}

/// Whether `report` has the shortest counterexample for `property` among `reports`. On a tie, the
/// first report wins. Also true if no report has a counterexample.
fn has_shortest_run(reports: &[Report], report: &Report, property: &PropertyReport) -> bool {
    let runs = reports.iter().filter_map(|other| {
        let same = other.properties.iter().find(|p| p.name == property.name)?;
        Some((other, same.counterexample.as_ref()?.steps.len()))
    });
    let shortest = runs.min_by_key(|(_, steps)| *steps);
    shortest.is_none_or(|(other, _)| other.instance == report.instance)
}

fn indented(lines: &[String]) {
    for line in lines {
        paragraph(&format!("  {line}"));
    }
}

/// Prints the custom tables that models add to the standard report. Tables with the same heading
/// are printed as one.
pub fn tables(added: &[AddedTable]) {
    for first in added.iter().unique_by(|added| &added.heading) {
        let mut table = Table::new(first.columns.iter().copied());
        let alike = added.iter().filter(|added| added.heading == first.heading);
        for row in alike.flat_map(|added| &added.rows) {
            table.row(row.iter().map(|cell| match cell {
                Cell::Number(number) => count(*number),
                Cell::Words(words) => words.clone(),
            }));
        }
        paragraph(&first.heading);
        print(&table.to_string());
        first.footing.into_iter().for_each(paragraph);
        print("");
    }
}

/// Prints a row for each mutant, and the number of mutants that were detected.
pub(crate) fn mutants(reports: &[MutantReport]) {
    for reports in reports.chunk_by(|one, next| one.model == next.model) {
        let mut table = Table::new(["mutant", "instance", "steps", "s", "found"]);
        for report in reports {
            table.row([
                report.mutant.to_owned(),
                report.instance.to_owned(),
                report.steps.map(count).unwrap_or_default(),
                format!("{:.1}", report.seconds),
                if report.found { "yes" } else { "NO" }.to_owned(),
            ]);
        }
        print(&format!("Mutants of {}:\n{table}\n", reports[0].model));
    }
    let found = reports.iter().filter(|report| report.found).count();
    print(&format!(
        "Found {found} of {}.",
        counted(reports.len(), "mutant")
    ));
}
