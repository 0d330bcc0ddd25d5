//! What the command line prints on standard output.

use std::io::Write;
use std::path::PathBuf;

use clap::ArgMatches;
use comfy_table::{CellAlignment, ContentArrangement, Table, presets};
use indicatif::HumanCount;
use itertools::Itertools;
use serde::Serialize;

use super::CommandLine;
use super::arguments::Format;
use crate::Strength;
use crate::entry::{Entry, UsageError};
use crate::explorer::{Opened, RunNumbers};
use crate::report::{
    AddedTable, Cell, CheckReport, Engine, MutantReport, Outcome, PropertyReport, json_line,
};
use crate::shown::Colours;

/// Writes to standard output. Whoever reads it may stop reading.
pub fn print(text: &str) {
    let _ = writeln!(std::io::stdout(), "{text}");
}

/// Prints an object on a line.
pub fn json(object: &impl Serialize) {
    print(&json_line(object));
}

/// A table that fits the terminal.
pub fn table(header: &[&str]) -> Table {
    let mut table = Table::new();
    table
        .load_style(presets::UTF8_FULL_CONDENSED)
        .set_content_arrangement(ContentArrangement::Dynamic)
        .set_header(header);
    table
}

pub fn count(number: usize) -> String {
    HumanCount(number as u64).to_string()
}

fn word(outcome: Outcome) -> &'static str {
    match outcome {
        Outcome::AsExpected => "as expected",
        Outcome::NotAsExpected => "NOT AS EXPECTED",
        Outcome::NotExhausted => "NOT EXHAUSTED",
    }
}

/// Draws the run that these flags describe, and writes the picture where they say.
pub fn diagram(opened: &Opened, flags: &ArgMatches) -> Result<(), UsageError> {
    let run: &RunNumbers = flags.get_one("run").expect("it is required");
    let width: u16 = *flags.get_one("width").expect("has a default");
    let colours = match flags.get_flag("light") {
        true => Colours::Light,
        false => Colours::Dark,
    };
    let diagram = opened.exhibit.diagram(run, width, colours);
    let diagram = diagram.map_err(|error| UsageError(error.to_string()))?;
    let no_diagram = || UsageError("this model draws no diagrams".to_owned());
    let diagram = diagram.ok_or_else(no_diagram)?;
    match flags.get_one::<PathBuf>("svg") {
        None => print(&diagram),
        Some(file) => std::fs::write(file, diagram + "\n").map_err(|error| {
            UsageError(format!("{} cannot be written: {error}", file.display()))
        })?,
    }
    Ok(())
}

/// Models, each in a line.
pub fn list_models(line: &CommandLine) {
    let mut models = table(&["model", "what it is", "instances", "mutants"]);
    for model in line.models {
        models.add_row([
            model.name(),
            model.summary(),
            &model.instances().len().to_string(),
            &model.mutants().len().to_string(),
        ]);
    }
    print(&format!(
        "{models}\nto see those of one: {} list MODEL",
        line.name
    ));
}

/// Models with their instances and mutants.
pub fn list(models: &[&dyn Entry], format: Format) {
    for model in models {
        if format == Format::Json {
            model.instances().iter().for_each(json);
            model.mutants().iter().for_each(json);
            continue;
        }
        print(&format!("{}: {}\n", model.name(), model.summary()));
        let mut instances = table(&["instance", "what it shows", "by default", "its parameters"]);
        for listed in model.instances() {
            let by_default = if listed.by_default { "yes" } else { "" };
            instances.add_row([listed.instance, listed.summary, by_default, &listed.flags]);
        }
        print(&instances.to_string());
        let mut mutants = table(&["mutant", "what it does wrong", "breaks", "in instance"]);
        for listed in model.mutants() {
            mutants.add_row([
                listed.mutant,
                listed.summary,
                listed.breaks,
                listed.instance,
            ]);
        }
        print(&mutants.to_string());
    }
}

/// A finished check in a line.
pub fn check_line(report: &CheckReport) -> String {
    let states = &report.states;
    let stopped = report.stopped.as_deref();
    format!(
        "{} states{}, {} generated, depth {}, {:.1} s, {}",
        count(states.unique),
        states
            .in_orbits
            .map_or(String::new(), |all| format!(" for {}", count(all))),
        count(states.generated),
        states.depth,
        report.seconds,
        stopped.map_or("exhausted".to_owned(), |why| format!("stopped {why}")),
    )
}

/// Of a claim in so many instances each is named.
const NAMED_MAX: usize = 2;

/// How sure the counts are, and what claims about fair runs rest on.
fn assumptions(reports: &[CheckReport]) {
    let chance: f64 = reports.iter().map(|report| report.collision_chance).sum();
    print(&format!(
        "chance that two states were taken for one, in all: at most {chance:.1e}"
    ));
    let is_fair = |report: &&CheckReport| !report.fairness.is_empty();
    let fair = reports.iter().filter(is_fair);
    let by_fairness = fair.into_group_map_by(|report| (report.model, report.fairness.clone()));
    for (model, fairness) in (reports.iter().map(|r| (r.model, r.fairness.clone()))).unique() {
        let Some(reports) = by_fairness.get(&(model, fairness.clone())) else {
            continue;
        };
        let instances = reports.iter().map(|report| report.instance.as_str());
        let assumed = fairness.iter().map(|assumption| match assumption.strength {
            Strength::Weak => format!("{} (weak)", assumption.name),
            Strength::Strong => format!("{} (strong)", assumption.name),
        });
        print(&format!(
            "{model} {}: claims about fair runs assume fairness of {}",
            instances.collect::<Vec<_>>().join(", "),
            assumed.collect::<Vec<_>>().join(", "),
        ));
    }
}

/// Finished checks: a table of instances, a table of claims, and each counterexample.
pub fn checks(line: &CommandLine, reports: &[CheckReport]) {
    let header = [
        "model",
        "instance",
        "states",
        "generated",
        "depth",
        "seconds",
        "exhausted",
        "claims",
    ];
    let mut instances = table(&header);
    for column in 2..=5 {
        if let Some(column) = instances.column_mut(column) {
            column.set_cell_alignment(CellAlignment::Right);
        }
    }
    for report in reports {
        let total = report.properties.len();
        let as_expected = |p: &&PropertyReport| report.outcome_of(p) == Outcome::AsExpected;
        let expected = report.properties.iter().filter(as_expected).count();
        instances.add_row([
            report.model.to_owned(),
            report.instance.clone(),
            count(report.states.unique),
            count(report.states.generated),
            report.states.depth.to_string(),
            format!("{:.1}", report.seconds),
            if report.exhausted { "yes" } else { "NO" }.to_owned(),
            format!("{expected} of {total} {}", word(report.outcome())),
        ]);
    }
    print(&instances.to_string());
    for report in reports {
        if let Some(summary) = summary(line, report) {
            print(&format!("{} {}: {summary}", report.model, report.instance));
        }
        if let Some(all) = report.states.in_orbits {
            print(&format!(
                "{} {}: by symmetry these states stand for {}",
                report.model,
                report.instance,
                count(all)
            ));
        }
    }
    claims(reports);
    assumptions(reports);
    // Of what is expected to fail, one run is enough to read.
    runs(line, reports, |report, property| {
        is_shortest(reports, report, property)
    });
}

/// Prints each result that is not as expected, with its runs.
pub fn exceptions(line: &CommandLine, reports: &[CheckReport]) {
    runs(line, reports, |_, _| false);
}

/// Random walks, and what they have shown.
pub fn simulated(line: &CommandLine, report: &CheckReport) {
    let steps = report.states.generated;
    print(&format!(
        "{} {}: {} steps, {} a second, about {} distinct states, runs of at most {} steps",
        report.model,
        report.instance,
        count(steps),
        count((steps as f64 / report.seconds.max(1e-3)) as usize),
        count(report.states.unique),
        count(report.states.depth - 1),
    ));
    exceptions(line, std::slice::from_ref(report));
    let unseen = report.properties.iter().filter(|property| {
        property.holds.is_none() && ["sometimes", "some step"].contains(&property.kind)
    });
    let unseen = unseen.map(|property| property.name).join("; ");
    if !unseen.is_empty() {
        print(&format!("no walk has shown: {unseen}"));
    }
    if report.outcome() == Outcome::NotExhausted {
        print("no walk refutes a claim, which proves nothing: `check` visits every state");
    }
}

/// The runs of what did not come out as expected, and of the other claims that are named.
fn runs(
    line: &CommandLine,
    reports: &[CheckReport],
    is_shown: impl Fn(&CheckReport, &PropertyReport) -> bool,
) {
    for report in reports {
        if let Some(why) = &report.stopped {
            print(&format!(
                "{} {}: stopped {why}",
                report.model, report.instance
            ));
        }
        if let Some(panic) = &report.panic {
            print(&format!(
                "{} {}: the model's own code panicked: {}",
                report.model, report.instance, panic.message
            ));
            indented(&panic.lines());
        }
        for property in &report.properties {
            if report.outcome_of(property) != Outcome::AsExpected || is_shown(report, property) {
                counterexample(line, report, property);
            }
        }
    }
    let unchecked = reports.iter().flat_map(|report| {
        let why = match report.engine {
            Engine::Quorate => "symmetry leaves out claims about fair runs",
            Engine::StaterightBfs | Engine::StaterightDfs => {
                "Stateright has no properties of steps and of fair runs"
            }
        };
        report.unchecked.iter().map(move |name| (why, name))
    });
    for (why, name) in unchecked.unique() {
        print(&format!("not checked, for {why}: {name}"));
    }
}

/// The summary of an instance, if it was checked with its own parameters.
fn summary(line: &CommandLine, report: &CheckReport) -> Option<&'static str> {
    let mut models = line.models.iter();
    let model = models.find(|model| model.name() == report.model)?;
    let mut instances = model.instances().into_iter();
    let listed = instances.find(|listed| listed.instance == report.instance);
    listed.map(|listed| listed.summary)
}

fn claims(reports: &[CheckReport]) {
    let mut claims = table(&["model", "claim", "kind", "expected", "verdict"]);
    let all = reports
        .iter()
        .flat_map(|report| report.properties.iter().map(move |p| (report, p)));
    let named = all.into_group_map_by(|(report, p)| (report.model, p.name, p.kind, p.expected));
    // In the order in which the models state them.
    let order = reports
        .iter()
        .flat_map(|r| {
            r.properties
                .iter()
                .map(move |p| (r.model, p.name, p.kind, p.expected))
        })
        .unique();
    for key @ (model, name, kind, expected) in order {
        let checked = &named[&key];
        let verdict = |wanted: Outcome| {
            let instances = checked.iter().filter(|(r, p)| r.outcome_of(p) == wanted);
            let instances: Vec<&str> = instances.map(|(r, _)| r.instance.as_str()).collect();
            (!instances.is_empty()).then(|| instances.join(", "))
        };
        let verdict = if let Some(different) = verdict(Outcome::NotAsExpected) {
            format!("NOT AS EXPECTED in {different}")
        } else if let Some(undecided) = verdict(Outcome::NotExhausted) {
            format!("UNDECIDED in {undecided}")
        } else {
            match checked.len() {
                few @ 1..=NAMED_MAX => {
                    let instances = checked.iter().take(few).map(|(r, _)| r.instance.as_str());
                    let instances: Vec<&str> = instances.collect();
                    format!("as expected in {}", instances.join(", "))
                }
                many => format!("as expected in {many} instances"),
            }
        };
        let expected = if expected { "holds" } else { "fails" };
        claims.add_row([model, name, kind, expected, &verdict]);
    }
    print(&claims.to_string());
}

/// Whether no other instance has a shorter counterexample to the same claim.
pub fn is_shortest(
    reports: &[CheckReport],
    report: &CheckReport,
    property: &PropertyReport,
) -> bool {
    let length = |p: &PropertyReport| p.counterexample.as_ref().map(|run| run.steps.len());
    let runs = reports.iter().filter(|other| other.model == report.model);
    let runs = runs.flat_map(|other| other.properties.iter().map(move |p| (other, p)));
    let of_claim = runs.filter(|(_, p)| p.name == property.name && p.counterexample.is_some());
    let shortest = of_claim.min_by_key(|(_, p)| length(p));
    shortest.is_none_or(|(other, _)| other.instance == report.instance)
}

fn counterexample(line: &CommandLine, report: &CheckReport, property: &PropertyReport) {
    let is_missing = property.counterexample.is_none() && property.reason.is_empty();
    if report.outcome_of(property) != Outcome::NotAsExpected && is_missing {
        return;
    }
    let heading = format!("{} {}: {}", report.model, report.instance, property.name);
    if is_missing {
        let reason = match property.holds {
            Some(true) if property.vacuous => match property.kind {
                "always" => "holds, but of no state: the model has no initial state",
                "every step" => "holds, but of no step: the model takes none",
                _ => "holds, but asks for nothing: its trigger never occurs",
            },
            Some(true) => "holds",
            _ => NEVER_HAPPENS,
        };
        return print(&format!("{heading}: {reason}"));
    }
    let expected = match report.outcome_of(property) {
        Outcome::AsExpected => ", as expected",
        _ => "",
    };
    print(&format!("{heading}: a counterexample{expected}"));
    // Of what should not be, all is told.
    let lines = property.counterexample.as_ref().map(|run| match expected {
        "" => run.narrated(),
        _ => run.actions(),
    });
    for line in lines.iter().flatten().chain(&property.reason) {
        print(line);
    }
    if let Some(address) = &property.address {
        let arguments = report.arguments().join(" ");
        print(&format!(
            "  to see it: {} explore {arguments}\n  and open   {address}",
            line.name
        ));
    }
}

/// Of what was claimed to happen some time. A protocol that has stopped to do something is a bug as well.
const NEVER_HAPPENS: &str =
    "never happens: the instance is too weak to show it, or the protocol or the model has a bug";

fn indented(lines: &[String]) {
    for line in lines {
        print(&format!("  {line}"));
    }
}

/// The tables of models beside their checks. Tables with the same heading are printed as one.
pub fn tables(added: &[AddedTable]) {
    let headings = added.iter().map(|added| &added.heading).unique();
    for heading in headings {
        let alike = added.iter().filter(|added| added.heading == *heading);
        let alike: Vec<&AddedTable> = alike.collect();
        let rows: Vec<&Vec<Cell>> = alike.iter().flat_map(|added| &added.rows).collect();
        let mut told = table(&alike[0].columns);
        for (number, column) in told.column_iter_mut().enumerate() {
            let is_number = |row: &&Vec<Cell>| matches!(row[number], Cell::Number(_));
            if rows.iter().all(is_number) {
                column.set_cell_alignment(CellAlignment::Right);
            }
        }
        for row in rows {
            told.add_row(row.iter().map(|cell| match cell {
                Cell::Number(number) => count(*number),
                Cell::Words(words) => words.clone(),
            }));
        }
        let footing = alike[0].footing.map(|footing| format!("\n{footing}"));
        print(&format!("{heading}\n{told}{}", footing.unwrap_or_default()));
    }
}

/// One mutant, with its shortest counterexample.
pub fn mutant(line: &CommandLine, report: &MutantReport) {
    print(&format!("{}: {}", report.mutant, report.summary));
    let (breaks, instance) = (report.breaks, report.instance);
    let Some(steps) = report.steps else {
        let why = match (report.found, report.complete) {
            (true, _) => format!("breaks {breaks} in {instance}: it never happens"),
            (false, true) => format!("SURVIVES in {instance}: {breaks} is not broken"),
            (false, false) => match &report.panic {
                Some(panic) => format!("PANICS in {instance}: {}", panic.message),
                None => format!("NOT EXHAUSTED in {instance}: {breaks} is not broken"),
            },
        };
        print(&format!("  {why}"));
        indented(&report.reason);
        if let Some(panic) = &report.panic {
            indented(&panic.lines());
        }
        print("");
        return;
    };
    print(&format!(
        "  breaks {breaks} in {steps} steps, in {instance}:"
    ));
    indented(&report.reason);
    if let Some(run) = &report.counterexample {
        indented(&run.narrated());
    }
    if let Some(address) = &report.address {
        print(&format!(
            "  to see it: {} explore {} --mutant {}\n  and open   {address}\n",
            line.name, report.model, report.mutant
        ));
    }
}

/// All mutants, in a table.
pub fn mutants(reports: &[MutantReport]) {
    let mut mutants = table(&[
        "model", "mutant", "breaks", "instance", "steps", "seconds", "found",
    ]);
    for report in reports {
        mutants.add_row([
            report.model.to_owned(),
            report.mutant.to_owned(),
            report.breaks.to_owned(),
            report.instance.to_owned(),
            report
                .steps
                .map(|steps| steps.to_string())
                .unwrap_or_default(),
            format!("{:.1}", report.seconds),
            if report.found { "yes" } else { "NO" }.to_owned(),
        ]);
    }
    print(&mutants.to_string());
}
