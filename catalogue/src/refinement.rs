//! The command `refinement` compares two ways to detect a mutant: checking the property that the
//! mutant breaks, and checking that the protocol refines its abstract specification.

use clap::{Arg, ArgMatches, Command};
use quorate_actors::raft::assertions::names;
use quorate_checker::Settings;
use quorate_checker::cli::{AddedCommand, Format, json, paragraph, print};
use quorate_checker::entry::{Entry, MutantSummary, UsageError, find};
use quorate_checker::report::{MutantReport, Outcome};
use quorate_system::refinement::REFINES;
use serde::Serialize;

use crate::catalogue::MODELS;
use crate::{atomic_commit, ledger, paxos, raft};

/// The properties that `quorate-proofs` proves, either as theorems or as intermediate steps.
const PROVED: &[&str] = &[
    atomic_commit::AGREEMENT,
    atomic_commit::STABILITY,
    atomic_commit::VALIDITY,
    ledger::names::AGREEMENT,
    paxos::properties::AGREEMENT,
    paxos::properties::VALIDITY,
    paxos::properties::CHOSEN_ONCE,
    paxos::properties::ONE_VALUE_A_BALLOT,
    paxos::properties::LEARNED_IS_CHOSEN,
    paxos::properties::ANSWERS_ARE_DURABLE,
    raft::properties::ELECTION_SAFETY,
    raft::properties::LOG_MATCHING,
    raft::properties::LEADER_COMPLETENESS,
    raft::properties::STATE_MACHINE_SAFETY,
    raft::properties::TERMS_GROW,
    raft::properties::LOG_TERMS_GROW,
    raft::properties::ANSWERS_ARE_DURABLE,
    names::VOTES,
    names::MARKS_COMMITTED,
];

/// Overrides how some mutants are checked. Each row is (mutant, instance, extra flags, property).
///
/// A mutant declares one property that it violates. If that property is not in `PROVED`, the
/// command `refinement` normally skips the mutant. A row prevents this by naming a property in
/// `PROVED` that the mutant also violates.
const ALSO: &[(&str, &str, &str, &str)] = &[
    (
        "counts-old-promises",
        "two",
        "--crashes 0 --forgets-spent false",
        paxos::properties::CHOSEN_ONCE,
    ),
    (
        "counts-old-votes",
        "election",
        "--forgets-spent false",
        raft::properties::ELECTION_SAFETY,
    ),
    (
        "marks-leaders-commit",
        "heartbeats",
        "--unmarked-max 1",
        names::MARKS_COMMITTED,
    ),
    (
        "counts-refusals",
        "election",
        "--forgets-spent false",
        raft::properties::ELECTION_SAFETY,
    ),
];

/// Returns the mutants of `entry` that violate a property proved in `quorate-proofs`. Each mutant
/// comes with any extra flags that are needed to find the violation.
pub fn cases(entry: &dyn Entry) -> Vec<(MutantSummary, &'static str)> {
    let flags = entry.flags(Command::new("flags"));
    if !flags.get_arguments().any(|it| it.get_id() == "refinement") {
        return Vec::new();
    }
    // The table `ALSO` lists mutants by name, but mutants of different models may share a name. Use
    // a row of the table only if the row's instance belongs to this model.
    let instances = entry.instances();
    let is_own = |name: &str| instances.iter().any(|it| it.instance == name);
    let case = |mut mutant: MutantSummary| {
        let mut flags = "";
        if let Some(also) = ALSO.iter().find(|it| it.0 == mutant.mutant && is_own(it.1)) {
            (_, mutant.instance, flags, mutant.breaks) = *also;
        }
        PROVED.contains(&mutant.breaks).then_some((mutant, flags))
    };
    entry.mutants().into_iter().filter_map(case).collect()
}

/// The result of a breadth-first search for a violation that a mutant causes.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Detection {
    /// The number of distinct states that the search visited.
    pub states: usize,
    /// The report, with a shortest counterexample.
    #[serde(flatten)]
    pub report: MutantReport,
}

impl Detection {
    /// Searches for a violation of the mutant's target property (`mutant.breaks`). If
    /// `by_refinement` is set, searches for a violation of the refinement property instead.
    ///
    /// # Errors
    ///
    /// If the mutant and its flags do not come from [`cases`] for this model.
    pub fn of(
        entry: &dyn Entry,
        (mutant, flags): &(MutantSummary, &str),
        by_refinement: bool,
    ) -> Result<Self, UsageError> {
        let mut mutant = mutant.clone();
        if by_refinement {
            mutant.breaks = REFINES;
        }
        let flags = format!("{flags} --refinement {by_refinement}");
        let report = entry.check_mutant_in(&mutant, &flags, &Settings::default())?;
        let states = report.states;
        Ok(Self { states, report })
    }

    fn columns(&self) -> String {
        let steps = self.report.steps;
        let steps = steps.map_or("MISSED".to_owned(), |steps| steps.to_string());
        format!("{steps:>7} {:>10}", self.states)
    }
}

/// The results of searching twice for a mutant's bug: once with the refinement check, and once
/// without. Both searches use the same instance.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub(crate) struct Comparison {
    /// The search for a violation of the property that the mutant is known to break.
    pub without: Detection,
    /// The search for a violation of the refinement.
    pub with: Detection,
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
            .arg(model.help("2pc, paxos, raft or ledger [default: all four]"))
            .arg(mutant.help("Only this mutant, with its counterexample to the refinement"))
    }

    fn run(&self, _: &str, matches: &ArgMatches, format: Format) -> Result<Outcome, UsageError> {
        let mutant = matches.get_one::<String>("mutant");
        let (mut model, mut are_found) = ("", true);
        for (entry, case) in chosen(matches.get_one("model"), mutant)? {
            let comparison = Comparison {
                without: Detection::of(entry, &case, false)?,
                with: Detection::of(entry, &case, true)?,
            };
            let Comparison { without, with } = &comparison;
            are_found &= without.report.found && with.report.found;
            if format == Format::Json {
                json(&comparison);
                continue;
            }
            if std::mem::replace(&mut model, entry.name()) != model {
                print(&format!(
                    "{:32} {:>18}  {:>18}",
                    "", "by property", "by refinement"
                ));
                print(&format!(
                    "{model:32}   steps     states    steps     states"
                ));
            }
            let (name, columns) = (case.0.mutant, [without, with].map(Detection::columns));
            print(&format!("  {name:30} {}", columns.join("  ")));
            let run = with
                .report
                .counterexample
                .iter()
                .filter(|_| mutant.is_some());
            for (number, step) in (1..).zip(run.flat_map(|run| &run.steps)) {
                paragraph(&format!("{number:3}. {}", step.action));
                (step.events.iter()).for_each(|event| paragraph(&format!("       {event}")));
            }
        }
        Ok(match are_found {
            true => Outcome::AsExpected,
            false => Outcome::NotAsExpected,
        })
    }
}

type Case = (&'static dyn Entry, (MutantSummary, &'static str));

fn chosen(model: Option<&String>, mutant: Option<&String>) -> Result<Vec<Case>, UsageError> {
    let models = match model {
        Some(name) => vec![find(MODELS, name)?],
        None => MODELS.to_vec(),
    };
    let of_model = |entry| cases(entry).into_iter().map(move |case| (entry, case));
    let (chosen, others): (Vec<Case>, _) = (models.into_iter().flat_map(of_model))
        .partition(|(_, case)| mutant.is_none_or(|name| name == case.0.mutant));
    match (mutant, &chosen[..], &others[..]) {
        (_, [], []) => Err(UsageError(
            "this model has no abstract protocol of its own: give 2pc, paxos, raft or ledger"
                .to_owned(),
        )),
        (Some(name), [], _) => {
            let known = others.iter().map(|(_, case)| case.0.mutant);
            Err(UsageError::unknown(
                "mutant of a proved property",
                name,
                known,
            ))
        }
        _ => Ok(chosen),
    }
}
