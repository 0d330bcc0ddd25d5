//! The command `refinement` runs the negative controls. It compares two ways to detect a mutant:
//! checking the property that the mutant breaks, and checking the refinement.

use clap::{Arg, ArgMatches, Command};
use itertools::Itertools;
use quorate_checker::Settings;
use quorate_checker::cli::{AddedCommand, Format, json, paragraph, print};
use quorate_checker::entry::{MutantSummary, UsageError};
use quorate_checker::instances::DEFAULT;
use quorate_checker::report::{MutantReport, Outcome};
use serde::Serialize;

use crate::catalogue;
use crate::refinement::REFINES;

/// A mutant that must violate the refinement.
#[derive(Clone, Copy, Debug)]
pub struct Control {
    /// The model's name in the catalogue.
    pub model: &'static str,
    /// The mutant's name.
    pub mutant: &'static str,
    /// The size at which the refinement check detects the mutant.
    pub flags: &'static str,
    /// The guard or the rule that the mutant must violate.
    pub failure: &'static str,
}

/// All negative controls.
pub fn controls() -> Vec<Control> {
    let lines = include_str!("refinement_controls.txt").lines();
    let lines = lines.filter(|line| !line.is_empty() && !line.starts_with('#'));
    let controls = lines.tuples().map(|(heading, failure)| {
        let (names, flags) = heading.split_once(':').expect("a colon ends the names");
        let (model, mutant) = names.split_once(' ').expect("a model and a mutant");
        Control {
            model,
            mutant,
            flags,
            failure: failure.trim(),
        }
    });
    controls.collect()
}

impl Control {
    /// Searches for a violation of the refinement. The mutant counts as found only if it fails in
    /// the expected way.
    ///
    /// # Errors
    ///
    /// If the model lacks the mutant or a flag.
    pub fn by_refinement(&self, settings: &Settings<'_>) -> Result<MutantReport, UsageError> {
        let mut mutant = self.summary()?;
        (mutant.breaks, mutant.instance) = (REFINES, "refinement");
        let mut flags = self.flags.to_owned();
        if self.model != "ledger" {
            mutant.instance = DEFAULT;
            flags += " --refinement";
            if !flags.contains("--lost-writes") {
                flags += " --lost-writes none";
            }
        }
        let entry = catalogue::model(self.model)?;
        let mut report = entry.check_mutant_in(&mutant, &flags, settings)?;
        report.found &= report.reason.iter().any(|it| it.ends_with(self.failure));
        Ok(report)
    }

    /// Searches for a violation of the mutant's own property, at the mutant's own size.
    fn by_property(&self, settings: &Settings<'_>) -> Result<MutantReport, UsageError> {
        catalogue::model(self.model)?.check_mutant(self.mutant, settings)
    }

    fn summary(&self) -> Result<MutantSummary, UsageError> {
        let all = catalogue::model(self.model)?.mutants();
        let found = all.iter().find(|it| it.mutant == self.mutant).cloned();
        found.ok_or_else(|| {
            UsageError::unknown("mutant", self.mutant, all.iter().map(|it| it.mutant))
        })
    }
}

/// The result of a search for a violation that a mutant causes.
#[derive(Serialize)]
struct Detection {
    /// The number of distinct states that the search visited.
    states: usize,
    #[serde(flatten)]
    report: MutantReport,
}

impl Detection {
    fn of(report: MutantReport) -> Self {
        let states = report.states;
        Self { states, report }
    }

    fn columns(&self) -> String {
        let steps = match self.report.steps {
            _ if !self.report.found => "MISSED".to_owned(),
            Some(steps) => steps.to_string(),
            None => "-".to_owned(),
        };
        format!("{steps:>7} {:>10}", self.states)
    }

    fn print_run(&self) {
        let runs = self.report.counterexample.iter();
        for (number, step) in (1..).zip(runs.flat_map(|run| &run.steps)) {
            paragraph(&format!("{number:3}. {}", step.action));
            for event in &step.events {
                paragraph(&format!("       {event}"));
            }
        }
        if let Some(line) = self.report.reason.last() {
            paragraph(line);
        }
    }
}

/// The results of searching twice for a mutant's bug.
#[derive(Serialize)]
struct Comparison {
    /// The search for a violation of the property that the mutant is known to break.
    without: Detection,
    /// The search for a violation of the refinement.
    with: Detection,
}

/// The command `refinement`.
#[derive(Clone, Copy, Debug)]
pub struct RefinementCommand;

impl AddedCommand for RefinementCommand {
    fn command(&self) -> Command {
        let model = Arg::new("model").value_name("MODEL");
        let mutant = Arg::new("mutant").long("mutant").value_name("NAME");
        Command::new("refinement")
            .about("Compare how early mutants are detected with and without refinement")
            .arg(model.help("2pc, paxos, raft, multi-paxos or ledger [default: all five]"))
            .arg(mutant.help("Only this mutant, with its counterexample to the refinement"))
    }

    fn run(&self, _: &str, matches: &ArgMatches, format: Format) -> Result<Outcome, UsageError> {
        let mutant = matches.get_one::<String>("mutant");
        let (mut model, mut outcome) = ("", Outcome::AsExpected);
        let settings = Settings::default();
        for control in chosen(matches.get_one("model"), mutant)? {
            let comparison = Comparison {
                without: Detection::of(control.by_property(&settings)?),
                with: Detection::of(control.by_refinement(&settings)?),
            };
            let Comparison { without, with } = &comparison;
            if !(without.report.found && with.report.found) {
                outcome = Outcome::NotAsExpected;
            }
            if format == Format::Json {
                json(&comparison);
                continue;
            }
            if std::mem::replace(&mut model, control.model) != model {
                print(&format!(
                    "{:32} {:>18}  {:>18}",
                    "", "by property", "by refinement"
                ));
                print(&format!(
                    "{model:32}   steps     states    steps     states"
                ));
            }
            let columns = [without, with].map(Detection::columns);
            print(&format!("  {:30} {}", control.mutant, columns.join("  ")));
            if mutant.is_some() {
                with.print_run();
            }
        }
        Ok(outcome)
    }
}

fn chosen(model: Option<&String>, mutant: Option<&String>) -> Result<Vec<Control>, UsageError> {
    let mut controls = controls();
    if let Some(name) = model {
        let model = catalogue::model(name)?.name();
        controls.retain(|it| it.model == model);
    }
    if controls.is_empty() {
        let why = "this model has no abstract protocol of its own: give 2pc, paxos, raft, \
                   multi-paxos or ledger";
        return Err(UsageError(why.to_owned()));
    }
    let Some(name) = mutant else {
        return Ok(controls);
    };
    // Both names denote one bug.
    let name = if name == "ignores-voted-for" {
        "votes-twice"
    } else {
        name
    };
    let known = Vec::from_iter(controls.iter().map(|it| it.mutant));
    controls.retain(|it| it.mutant == name);
    if controls.is_empty() {
        return Err(UsageError::unknown("negative control", name, known));
    }
    Ok(controls)
}
