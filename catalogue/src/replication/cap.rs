//! Illustrates the CAP theorem. For each replicated object, such as a register built on Raft, a
//! table shows whether a partition costs it availability or linearizability.

use clap::{ArgMatches, Command};
use quorate_checker::cli::output::tables;
use quorate_checker::cli::{AddedCommand, Format, print};
use quorate_checker::entry::UsageError;
use quorate_checker::report::{AddedTable, Cell, Outcome, RunReport, json_line};
use quorate_system::adversary::{Attack, GivenUp};
use quorate_system::mutant::{Bug, Mutated};
use serde::Serialize;

use super::atlas::{ROWS, WAYS};
use super::atlas_table::title;
use super::cut::ToAttack;
use super::interface::Visitor;
use super::object::WriteOnceRegisters;
use super::write_once::parameters as write_once;
use crate::paxos::mutants::MUTANTS as MUTANTS_OF_PAXOS;
use crate::raft::cut::attacks_on;
use crate::raft::mutants::MUTANTS as MUTANTS_OF_RAFT;

/// The command `cap`.
#[derive(Clone, Copy, Debug)]
pub struct CapCommand;

impl AddedCommand for CapCommand {
    fn command(&self) -> Command {
        Command::new("cap").about("Show what each replicated object gives up in a partition")
    }

    fn run(&self, _: &str, _: &ArgMatches, format: Format) -> Result<Outcome, UsageError> {
        let (objects, mutants) = attack_all()?;
        let table = cap(&objects);
        match format {
            Format::Table => tables(std::slice::from_ref(&table)),
            Format::Json => table.objects.iter().for_each(|object| print(object)),
        }
        let all = objects.iter().chain(&mutants);
        let are_decided = all.clone().all(Attacks::are_decided);
        let escapes: Vec<&str> = all
            .filter(|attacks| attacks.escapes())
            .map(|attacks| attacks.name)
            .collect();
        if format == Format::Table {
            print(&match &escapes[..] {
                [] if !are_decided => "Undecided: a search reached its limit.".to_owned(),
                [] => format!(
                    "All objects and all {} mutants give up availability or linearizability.",
                    mutants.len()
                ),
                _ => format!(
                    "UNEXPECTED: found neither blocking nor a stale read (contrary to CAP) in: {}",
                    escapes.join(", ")
                ),
            });
        }
        Ok(match (escapes.is_empty(), are_decided) {
            (false, _) => Outcome::NotAsExpected,
            (true, false) => Outcome::NotExhausted,
            (true, true) => Outcome::AsExpected,
        })
    }
}

/// The results of all attacks on one replicated object or mutant. An *attack* partitions the
/// network, writes on one side, and then reads on the other.
#[derive(Debug)]
pub struct Attacks {
    /// The name of the object or mutant.
    pub name: &'static str,
    /// One result for each choice of partition, writer and reader.
    pub attacks: Vec<Attack>,
}

impl Attacks {
    fn given_up(&self, what: GivenUp) -> Option<(usize, usize)> {
        let shortest = self.run(what)?;
        Some((self.runs(what).count(), shortest.steps.len()))
    }

    fn run(&self, what: GivenUp) -> Option<&RunReport> {
        let runs = self.runs(what);
        runs.min_by_key(|run| run.steps.len())
    }

    fn runs(&self, what: GivenUp) -> impl Iterator<Item = &RunReport> {
        let given_up = self.attacks.iter().filter_map(|it| it.given_up.as_ref());
        given_up.filter_map(move |(given_up, run)| (*given_up == what).then_some(run))
    }

    fn line(&self) -> AttacksLine<'_> {
        AttacksLine {
            object: self.name,
            attacks: self.attacks.len(),
            availability: self
                .given_up(GivenUp::Availability)
                .map_or(0, |(count, _)| count),
            linearizability: self
                .given_up(GivenUp::Linearizability)
                .map_or(0, |(count, _)| count),
            waits: self.run(GivenUp::Availability),
            misses: self.run(GivenUp::Linearizability),
        }
    }

    fn are_decided(&self) -> bool {
        self.attacks.iter().all(|attack| attack.is_decided)
    }

    /// True if, for some partition, an exhaustive search found neither a blocked client nor a stale
    /// read. The CAP theorem says that this cannot happen.
    fn escapes(&self) -> bool {
        let mut attacks = self.attacks.iter();
        attacks.any(|attack| attack.is_decided && attack.given_up.is_none())
    }
}

/// A row of the CAP table, for JSON output.
#[derive(Serialize)]
struct AttacksLine<'a> {
    object: &'static str,
    attacks: usize,
    /// The number of partition scenarios in which a client waited forever.
    availability: usize,
    /// The number of partition scenarios in which a read was stale.
    linearizability: usize,
    /// A shortest run in which a client waits forever.
    #[serde(skip_serializing_if = "Option::is_none")]
    waits: Option<&'a RunReport>,
    /// A shortest run with a stale read.
    #[serde(skip_serializing_if = "Option::is_none")]
    misses: Option<&'a RunReport>,
}

/// These mutants are skipped because their state spaces are infinite. A blocked write is resent
/// forever, and these mutants treat each copy as a new write.
const ENDLESS: [&str; 2] = ["repeated-write-applied", "repeated-write-proposed"];

/// Runs every partition scenario. Returns two lists of results: one for the correct protocols, and
/// one for their mutants.
///
/// # Errors
///
/// If a named instance does not exist.
pub fn attack_all() -> Result<(Vec<Attacks>, Vec<Attacks>), UsageError> {
    let objects = ROWS.iter().map(|object| {
        let attacks = object.model.attack(object.instance, None)?;
        Ok(Attacks {
            name: object.name,
            attacks,
        })
    });
    let mutants = WAYS.into_iter().flat_map(|model| {
        let mutants = model.mutants().into_iter();
        let mutants = mutants.filter(|mutant| !ENDLESS.contains(&mutant.mutant));
        mutants.map(move |mutant| {
            let attacks = model.attack(mutant.instance, Some(mutant.mutant))?;
            Ok(Attacks {
                name: mutant.mutant,
                attacks,
            })
        })
    });
    let of_raft = MUTANTS_OF_RAFT.iter().map(|mutant| {
        Ok(Attacks {
            name: mutant.name,
            attacks: attacks_on(mutant),
        })
    });
    let of_paxos = MUTANTS_OF_PAXOS.iter().filter_map(|mutant| {
        let Bug::Rule(_, rules) = mutant.bug else {
            return None;
        };
        let protocol = move || Mutated::of(write_once::Parameters::default().protocol(rules));
        Some(Ok(Attacks {
            name: mutant.name,
            attacks: ToAttack.visit(WriteOnceRegisters, protocol),
        }))
    });
    let mutants = mutants.chain(of_raft).chain(of_paxos);
    Ok((
        objects.collect::<Result<_, _>>()?,
        mutants.collect::<Result<_, _>>()?,
    ))
}

/// Tabulates whether each replicated object loses availability or linearizability in a partition.
pub fn cap(objects: &[Attacks]) -> AddedTable {
    let row = |attacks: &Attacks| {
        let given_up = |what| match attacks.given_up(what) {
            Some((count, steps)) => format!("{count} ({steps})"),
            None => "–".to_owned(),
        };
        vec![
            Cell::Words(title(attacks.name).to_owned()),
            Cell::Number(attacks.attacks.len()),
            Cell::Words(given_up(GivenUp::Availability)),
            Cell::Words(given_up(GivenUp::Linearizability)),
        ]
    };
    AddedTable {
        heading: "CAP: partition the network, write on one side, then read on the other".to_owned(),
        columns: vec!["object", "scenarios", "unavailable", "stale read"],
        rows: objects.iter().map(row).collect(),
        footing: Some(
            "A scenario is a choice of partition, writer and reader.\n\
             n (k): in n scenarios, with a shortest run of k steps; LWW: last writer wins",
        ),
        objects: objects
            .iter()
            .map(|attacks| json_line(&attacks.line()))
            .collect(),
        is_complete: objects.iter().all(Attacks::are_decided),
    }
}
