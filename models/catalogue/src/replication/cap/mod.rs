//! Illustrates the CAP theorem. For each replicated object, such as a register built on Raft, a
//! table shows whether a partition costs it availability or linearizability.

use std::ops::ControlFlow;
use std::thread::available_parallelism;

use clap::builder::PossibleValuesParser;
use clap::{Arg, ArgMatches, Command};
use quorate::mutant::Mutated;
use quorate_checker::cli::{AddedCommand, Format, evidence, pool, print, print_tables};
use quorate_checker::entry::UsageError;
use quorate_checker::report::{AddedTable, Cell, Outcome, PropertyReport, RunReport, json_line};
use serde::Serialize;

use super::atlas::{ROWS, WAYS};
use super::atlas_table::title;
use super::family::Object;
use super::write_once::parameters as write_once;

pub(super) mod attack;
mod raft;

pub use attack::{Attack, GivenUp};

/// Limits the search of an object. It exhausts each of them long before.
const STATES_MAX: usize = 100_000;
/// Limits the search of a mutant, whose states may be infinite. It only has to give up something.
const MUTANT_STATES_MAX: usize = 300;

/// The command `cap`.
#[derive(Clone, Copy, Debug)]
pub struct CapCommand;

impl AddedCommand for CapCommand {
    fn command(&self) -> Command {
        let object = Arg::new("object")
            .long("object")
            .value_name("NAME")
            .value_parser(PossibleValuesParser::new(
                ROWS.iter().map(|row| row.short_name),
            ))
            .help("Attack only this object, and print its shortest runs");
        Command::new("cap")
            .about("Show what each replicated object gives up in a partition")
            .arg(object)
    }

    fn run(&self, _: &str, matches: &ArgMatches, format: Format) -> Result<Outcome, UsageError> {
        if let Some(name) = matches.get_one::<String>("object") {
            return show_one(name, format);
        }
        let (objects, mutants) = attack_all()?;
        let table = cap(&objects);
        match format {
            Format::Table => print_tables(std::slice::from_ref(&table)),
            Format::Json => table.objects.iter().for_each(|object| print(object)),
        }
        let all = objects.iter().chain(&mutants);
        let are_decided = table.is_complete && mutants.iter().all(Attacks::all_give_up);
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

/// Prints the shortest run for each guarantee that one object gives up.
fn show_one(short_name: &str, format: Format) -> Result<Outcome, UsageError> {
    let row = ROWS.iter().find(|row| row.short_name == short_name);
    let row = row.expect("the parser accepts only these names");
    let attacks = Attacks {
        name: row.name,
        attacks: row.model.object(row.instance, None)?.attack(STATES_MAX),
    };
    if format == Format::Json {
        print(&json_line(&attacks.line()));
    }
    for (what, consequence) in [
        (GivenUp::Linearizability, "a read is stale"),
        (GivenUp::Availability, "a client waits forever"),
    ] {
        if format == Format::Table
            && let Some((attack, property)) = attacks.shortest(what)
        {
            let (count, all) = (attacks.violations(what).count(), attacks.attacks.len());
            print(&format!(
                "{}: {consequence} in {count} of {all} scenarios.",
                title(row.name)
            ));
            print(&format!(
                "In the shortest run, a partition separates {}.",
                attack.partition
            ));
            for line in evidence(property) {
                print(&format!("  {line}"));
            }
            print("");
        }
    }
    Ok(match (attacks.escapes(), attacks.are_decided()) {
        (true, _) => Outcome::NotAsExpected,
        (false, false) => Outcome::NotExhausted,
        (false, true) => Outcome::AsExpected,
    })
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
        Some((self.violations(what).count(), shortest.steps.len()))
    }

    fn run(&self, what: GivenUp) -> Option<&RunReport> {
        self.shortest(what)?.1.counterexample.as_ref()
    }

    fn shortest(&self, what: GivenUp) -> Option<(&Attack, &PropertyReport)> {
        let steps = |it: &PropertyReport| it.counterexample.as_ref().map(|run| run.steps.len());
        self.violations(what).min_by_key(|(_, it)| steps(it))
    }

    fn violations(&self, what: GivenUp) -> impl Iterator<Item = (&Attack, &PropertyReport)> {
        self.attacks.iter().filter_map(move |attack| {
            let (given_up, property) = attack.given_up.as_ref()?;
            (*given_up == what).then_some((attack, property))
        })
    }

    /// Whether each scenario has a stale read, or a client that waits forever.
    pub fn all_give_up(&self) -> bool {
        self.attacks.iter().all(|attack| attack.given_up.is_some())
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
    let mut objects = Vec::new();
    for row in ROWS.iter() {
        objects.push((row.name, row.model.object(row.instance, None)?));
    }
    let mut mutants: Vec<(_, Box<dyn Object>)> = Vec::new();
    for model in WAYS {
        for it in model
            .mutants()
            .iter()
            .filter(|it| !ENDLESS.contains(&it.mutant))
        {
            mutants.push((it.mutant, model.object(it.instance, Some(it.mutant))?));
        }
    }
    for it in quorate_actors::raft::mutants::on_registers() {
        if it.code.can_be_injected() {
            mutants.push((it.name, Box::new(raft::without_disks(&it.code))));
        }
    }
    for it in quorate_actors::paxos::mutants::all() {
        if !it.code.overridden().is_empty() {
            let protocol = write_once::Parameters::default().protocol(it.code.rules);
            mutants.push((it.name, Box::new(Mutated::of(protocol))));
        }
    }
    Ok((
        attack_each(&objects, STATES_MAX),
        attack_each(&mutants, MUTANT_STATES_MAX),
    ))
}

/// Attacks one object on each core at a time.
fn attack_each(objects: &[(&'static str, Box<dyn Object>)], states_max: usize) -> Vec<Attacks> {
    let (cores, mut all) = (available_parallelism().map_or(1, usize::from), Vec::new());
    let attack = |index: usize| Attacks {
        name: objects[index].0,
        attacks: objects[index].1.attack(states_max),
    };
    pool::in_order(objects.len(), cores, attack, |attacks| {
        all.push(attacks);
        ControlFlow::Continue(())
    });
    all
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
