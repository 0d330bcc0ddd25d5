//! The command `simulate`, which takes random walks.

use std::num::{NonZeroU32, NonZeroU64};

use clap::parser::ValueSource;
use clap::{ArgMatches, Args, Command, Subcommand};
use console::style;
use itertools::Itertools;
use quorate_checker::cli::layout::count;
use quorate_checker::cli::progress::Watch;
use quorate_checker::cli::{Format, interrupt, json, paragraph, print};
use quorate_checker::report::{Outcome, Report};
use quorate_checker::tell;
use quorate_checker::{Progress, Walks};
use serde_json::Value;

use super::check::Search;
use super::report::{Detail, detail, item, print_findings, safety_in_words};
use crate::selection::{Flags, Model, OwnRules, Simulation, Tally};
use crate::{paxos, two_phase_commit};

/// A model with the flags that a walk leaves to the user.
#[derive(Subcommand)]
pub enum Subject {
    /// Two-phase commit
    #[command(name = "2pc", alias = "two-phase-commit")]
    TwoPhaseCommit(Flags<two_phase_commit::Size>),
    /// Single-decree Paxos
    Paxos(Flags<paxos::Size>),
    /// Raft with the nodes' settings, clients and every feature
    Raft(Service),
    /// Multi-Paxos with the nodes' settings, clients and every feature
    MultiPaxos(Service),
}

#[derive(Args)]
pub struct Service {
    /// Number of servers [default: each walk draws 3 or 5]
    #[arg(long, value_parser = clap::value_parser!(u8).range(3..=9))]
    servers: Option<u8>,
    /// Plant a bug from `cargo actors mutants`
    #[arg(long, value_name = "NAME")]
    mutant: Option<String>,
}

#[derive(Args)]
#[command(next_help_heading = "Walks")]
pub struct WalkFlags {
    /// Seed of the first walk; each further walk takes the next number
    #[arg(long, global = true, value_name = "NUMBER", default_value_t = 0)]
    seed: u64,
    /// Number of walks [default: until --time or Ctrl-C]
    #[arg(long, global = true, value_name = "COUNT")]
    seeds: Option<NonZeroU64>,
    /// Maximum number of steps before a walk stabilises
    #[arg(long, global = true, value_name = "COUNT", default_value_t = NonZeroU32::new(Simulation::STEPS).expect("it is not 0"))]
    steps: NonZeroU32,
    /// Fail unless each witness occurs in this many walks, and all walks reach their goals
    #[arg(long, global = true, value_name = "COUNT")]
    witnesses: Option<u64>,
    #[arg(skip)]
    pub rules: Option<OwnRules>,
}

/// A simulation as the user has asked for it.
pub struct Job {
    pub simulation: Simulation,
    /// The model's flags, for the commands that a violation prints.
    pub flags: Vec<String>,
    /// See [`Tally::outcome`].
    pub demand: Option<u64>,
    /// Whether the user has given `--seeds`. Otherwise a limit is the usual end.
    has_count: bool,
}

/// The model's own flags on the command line, such as `--servers 5`. `matches` are the program's.
pub fn given_flags(matches: &ArgMatches) -> Vec<String> {
    let Some((name, matches)) = matches.subcommand().and_then(|(_, it)| it.subcommand()) else {
        return Vec::new();
    };
    let models = Model::augment_subcommands(Command::new(""));
    let mut flags = Vec::new();
    for flag in models
        .find_subcommand(name)
        .expect("it is a model")
        .get_arguments()
    {
        let id = flag.get_id().as_str();
        if !matches.ids().contains(flag.get_id())
            || matches.value_source(id) != Some(ValueSource::CommandLine)
        {
            continue;
        }
        let mut text = format!("--{}", flag.get_long().unwrap_or(id));
        if flag.get_action().takes_values() {
            let values = matches.get_raw(id).unwrap_or_default();
            text += &format!(" {}", values.map(|it| it.display()).join(","));
        }
        flags.push(text);
    }
    flags
}

impl Job {
    pub fn new(subject: Subject, walk: &WalkFlags, flags: Vec<String>) -> Result<Self, String> {
        let (mut model, servers) = match subject {
            Subject::TwoPhaseCommit(own) => (Model::TwoPhaseCommit(own), None),
            Subject::Paxos(own) => (Model::Paxos(own), None),
            Subject::Raft(own) => (Model::Raft(Flags::planting(own.mutant)), own.servers),
            Subject::MultiPaxos(own) => {
                (Model::MultiPaxos(Flags::planting(own.mutant)), own.servers)
            }
        };
        if let Some(rules) = &walk.rules {
            model.follow(rules);
        }
        let seeds_left = (u64::MAX - walk.seed).saturating_add(1);
        let count = walk.seeds.map_or(seeds_left, NonZeroU64::get);
        if count > seeds_left {
            return Err(format!("--seeds exceeds the largest seed, {}", u64::MAX));
        }
        let steps = walk.steps.get() as usize;
        Ok(Self {
            simulation: Simulation {
                model,
                servers,
                first_seed: walk.seed,
                walks: Walks { count, steps },
            },
            flags,
            demand: walk.witnesses,
            has_count: walk.seeds.is_some(),
        })
    }

    pub fn run(&self, search: &Search) -> Result<Outcome, String> {
        interrupt::listen();
        interrupt::begin("simulation", 1);
        if search.format == Format::Table {
            self.print_heading()?;
        }
        let tally = self.walk(search)?;
        let mut outcome = tally.outcome(self.demand);
        let is_cut_short = self.has_count
            && tally.violation.is_none()
            && tally.walks < self.simulation.walks.count;
        if is_cut_short {
            outcome = tally.outcome(None).max(Outcome::NotExhausted);
        }
        interrupt::note(outcome);
        match search.format {
            Format::Json => self.print_json(&tally),
            Format::Table => {
                self.print(&tally, search.verbose);
                let conclusion = match outcome {
                    Outcome::AsExpected => style(
                        "No walk found an unexpected violation, which is evidence and no proof.",
                    )
                    .green(),
                    Outcome::NotAsExpected => style("FAILED: a verdict was unexpected.").red(),
                    Outcome::NotExhausted if is_cut_short => {
                        style("UNDECIDED: a limit has stopped the simulation before its --seeds.")
                            .yellow()
                    }
                    Outcome::NotExhausted => {
                        style("UNDECIDED: a walk ended before its goal.").yellow()
                    }
                };
                paragraph(&conclusion.to_string());
            }
        }
        Ok(if interrupt::is_set() {
            interrupt::outcome()
        } else {
            outcome
        })
    }

    pub fn walk(&self, search: &Search) -> Result<Tally, String> {
        let watch = Watch::start(self.simulation.model.names().command.to_owned());
        let progress = |progress: &Progress| watch.report(progress);
        let mut settings = search.limits();
        settings.progress = Some(&progress);
        settings.interrupt = Some(search.interrupt());
        // Ctrl-C may end the program while it shrinks the run, so the seed is printed first.
        let announce = |seed| tell!("Seed {seed} has found a violation.");
        let tally = self.simulation.run(&settings, &announce);
        watch.finish();
        tally.map_err(|error| error.0)
    }

    fn print_heading(&self) -> Result<(), String> {
        let Simulation { model, servers, .. } = &self.simulation;
        let mutant = model.mutant().map_err(|error| error.0)?;
        let size = if model.is_log() {
            let servers = servers.map_or("3 or 5".to_owned(), |it| it.to_string());
            format!("{servers} servers with the nodes' settings, 3 clients")
        } else {
            model.bounds()
        };
        paragraph(&format!(
            "{}: random walks, {size}",
            style(model.names().heading).bold()
        ));
        if let Some(mutant) = mutant {
            paragraph(&format!("  planted bug: {}", mutant.summary));
        }
        Ok(())
    }

    fn print_json(&self, tally: &Tally) {
        let mut line = serde_json::json!(tally);
        line["model"] = self.simulation.model.names().report.into();
        line["last_seed"] = tally.last_seed().into();
        line["violation"] = serde_json::json!(tally.violation);
        json(&line);
    }

    pub fn print(&self, tally: &Tally, is_verbose: bool) {
        let detailed = Detail {
            is_alone: true,
            is_verbose,
        };
        match &tally.violation {
            Some(report) => print_findings(&self.simulation.model, report, detailed),
            None => self.print_counts(tally, is_verbose),
        }
        for (disks, &walks) in &tally.disks {
            let share = format!(
                "{} of {} walks",
                count(walks as usize),
                count(tally.walks as usize)
            );
            item("assumption", &format!("{disks} ({share})"));
        }
        let speed = tally.steps as f64 / tally.seconds.max(1e-3);
        item(
            "walks",
            &format!(
                "seeds {} to {}, {} steps ({} per second)",
                tally.first_seed,
                tally.last_seed(),
                count(tally.steps),
                count(speed as usize),
            ),
        );
        if self.simulation.model.is_log() {
            detail(&format!(
                "{} operations returned during faults",
                count(tally.operations as usize)
            ));
        }
        if let Some(report) = &tally.violation {
            self.print_commands(report, tally.last_seed());
        } else if let Some(seed) = tally.unreached_seed {
            self.print_repeat(seed);
        }
    }

    fn print_counts(&self, tally: &Tally, is_verbose: bool) {
        let safety = safety_in_words(&self.simulation.model, &tally.invariants, is_verbose);
        item("≈ safety", &safety);
        for (name, goal) in &tally.goals {
            item(
                if goal.unreached == 0 {
                    "≈ liveness"
                } else {
                    "? liveness"
                },
                name,
            );
            detail(&format!(
                "in {} of {} walks, within {} ms",
                count(goal.reached as usize),
                count((goal.reached + goal.unreached) as usize),
                count(goal.longest_milliseconds),
            ));
        }
        for (name, &walks) in &tally.witnesses {
            let label = match walks {
                _ if Some(walks) < self.demand => "✗ too rare",
                0 => "? witness",
                _ => "✓ witness",
            };
            item(
                label,
                &format!(
                    "{name} ({} of {})",
                    count(walks as usize),
                    count(tally.walks as usize)
                ),
            );
        }
    }

    fn command(&self, verb: &str) -> String {
        let name = super::name();
        let words = [&name, verb, self.simulation.model.names().command];
        words
            .into_iter()
            .chain(self.flags.iter().map(String::as_str))
            .join(" ")
    }

    fn print_repeat(&self, seed: u64) {
        let steps = self.simulation.walks.steps;
        print(&format!(
            "  Repeat:  {} --seed {seed} --seeds 1 --steps {steps}",
            self.command("simulate")
        ));
    }

    /// The commands are not wrapped, so that they can be copied.
    fn print_commands(&self, report: &Report, seed: u64) {
        let mut flags = self.flags.clone();
        if self.simulation.model.is_log() {
            item("drawn", &in_words(&report.parameters));
            flags.push(format!("--walk {seed}"));
        }
        let launch = super::launch(&self.simulation.model, &flags);
        let explore = format!("{} {}", launch.command, launch.size);
        self.print_repeat(seed);
        let mut unexpected = report.properties.iter().filter(|it| it.expected);
        if let Some(address) = unexpected.find_map(|it| it.address.as_ref()) {
            print(&format!("  Explore: {explore} --time 1"));
            print(&format!("       or: {explore} --quorate"));
            let address = address.replacen('#', &format!("?{}#", launch.query()), 1);
            print(&format!("  Open:    {address}"));
        }
    }
}

/// The parameters that are set, such as "servers 3, tail 2".
pub fn in_words(parameters: &Value) -> String {
    let mut parts = Vec::new();
    for (name, value) in parameters.as_object().into_iter().flatten() {
        let name = name.replace('_', " ");
        match value {
            _ if name == "postponed timers" => {}
            Value::Null | Value::Bool(false) => {}
            Value::Bool(true) => parts.push(name),
            Value::Array(items) if items.is_empty() => {}
            Value::Array(items) => parts.push(format!("{name} {}", items.iter().join(" "))),
            _ => parts.push(format!("{name} {value}")),
        }
    }
    parts.join(", ").replace('"', "")
}
