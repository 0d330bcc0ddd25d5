//! The command `simulate`, which takes random walks.

use std::num::{NonZeroU32, NonZeroU64};

use itertools::Itertools;

use super::conclusion::{self, FAILED, MISSED};
use super::invocation::Invocation;
use super::layout::{count, counted, json, paragraph, print};
use super::program::{CommandLine, Format};
use super::progress::{Watch, print_between};
use super::report::{
    Printed, detail, item, json_of, print_heading, print_stray_messages, safety_in_words,
};
use super::subcommand::Verb;
use super::tally::Tally;
use super::verdict::{NOTHING_CHECKED, kind};
use super::{diagram, interrupt, walks};
use crate::families::built::{Label, Purpose};
use crate::families::entry::Entry;
use crate::properties::{End, Progress};
use crate::reports::report::{Outcome, PropertyReport, Seeds, Stop};
use crate::reports::summaries::UsageError;
use crate::reports::times::milliseconds;
use crate::search::actors::{Held, WalkedGoal};
use crate::search::{Settings, Walks};
use crate::tell;

/// The default of `--seeds`.
const SEEDS: u64 = 1000;

/// A simulation as the user has asked for it.
pub struct Simulation {
    entry: &'static dyn Entry,
    pub label: Label,
    first_seed: u64,
    walks: Walks,
    /// Whether `--time` is the usual end, because the user has given it without `--seeds`.
    is_timed: bool,
    /// See [`Tally::outcome`].
    demand: Option<u64>,
}

/// A simulation with its result.
pub struct Simulated {
    pub simulation: Simulation,
    pub tally: Tally,
}

pub fn run(invocation: &Invocation, entry: &'static dyn Entry) -> Result<Outcome, UsageError> {
    let options = &invocation.options;
    let simulation = Simulation::of(invocation, entry)?;
    interrupt::begin("simulation", 1);
    if options.format == Format::Table {
        simulation.print_heading();
    }
    let simulated = simulation.run(&options.limits.settings())?;
    let (outcome, sentence) = simulated.conclusion();
    interrupt::note(outcome);
    match options.format {
        Format::Json => simulated.print_json(),
        Format::Table => {
            simulated.print(&invocation.line, options.verbose);
            conclusion::print_sentence(outcome, sentence);
        }
    }
    if interrupt::is_set() {
        return Ok(interrupt::outcome());
    }
    let Tally { label, report, .. } = &simulated.tally;
    diagram::draw_first(invocation, [(label, report)], outcome)
}

impl Simulation {
    pub fn of(invocation: &Invocation, entry: &'static dyn Entry) -> Result<Self, UsageError> {
        let label = entry.build(&invocation.selection, Purpose::Simulate)?.label;
        let first_seed = *invocation.value("seed").unwrap_or(&0);
        let seeds_left = (u64::MAX - first_seed).saturating_add(1);
        let seeds = invocation.value::<NonZeroU64>("seeds");
        let is_timed = seeds.is_none() && invocation.options.limits.time.is_some();
        let count = match seeds {
            Some(seeds) => seeds.get(),
            None if is_timed => seeds_left,
            None => SEEDS.min(seeds_left),
        };
        if count > seeds_left {
            let why = format!("--seeds exceeds the largest seed, {}", u64::MAX);
            return Err(UsageError(why));
        }
        let steps = invocation.value::<NonZeroU32>("steps");
        let steps = steps.map_or(label.walking.steps, |it| it.get()) as usize;
        Ok(Self {
            entry,
            label,
            first_seed,
            walks: Walks { count, steps },
            is_timed,
            demand: invocation.value("witnesses").copied(),
        })
    }

    pub fn print_heading(&self) {
        let parts = ["random walks", &self.label.bounds].into_iter();
        print_heading(&self.label, &parts.filter(|it| !it.is_empty()).join(", "));
    }

    pub fn run(self, limits: &Settings<'_>) -> Result<Simulated, UsageError> {
        let watch = Watch::start(self.label.model.to_owned());
        let progress = |progress: &Progress| watch.report(progress);
        let settings = Settings {
            walks: Some(self.walks),
            first_seed: self.first_seed,
            progress: Some(&progress),
            ..limits.clone()
        };
        // Ctrl-C may end the program while it shrinks the run, so the seed is printed first.
        let announce = |property: &str, seed: Option<u64>| {
            interrupt::note_violation();
            let walk = seed.map_or("A walk".to_owned(), |seed| format!("Seed {seed}"));
            let title = self.label.presentation.title(property);
            print_between(|| tell!("{walk} has found a violation of “{title}”."));
        };
        let tally = walks::take(self.entry, &self.label.selection, &settings, &announce);
        watch.finish();
        Ok(Simulated {
            simulation: self,
            tally: tally?,
        })
    }
}

impl Simulated {
    /// Whether a limit has ended the walks before they found a violation or took all their seeds.
    pub fn is_cut_short(&self) -> bool {
        let (tally, simulation) = (&self.tally, &self.simulation);
        let has_given_up = (tally.report.walked.as_ref()).is_some_and(|it| it.given_up > 0);
        let has_run_out = match simulation.is_timed {
            true => tally.report.stopped == Some(Stop::Search(End::Memory)) || interrupt::is_set(),
            false => {
                let has_seeds_left = (1..simulation.walks.count).contains(&tally.walks());
                tally.report.has_reached_limit() || has_seeds_left && !has_given_up
            }
        };
        has_run_out && !tally.has_violation()
    }

    /// Fewer walks cannot be expected to show each witness often enough.
    fn demand(&self) -> Option<u64> {
        self.simulation.demand.filter(|_| !self.is_cut_short())
    }

    pub fn conclusion(&self) -> (Outcome, &'static str) {
        let report = &self.tally.report;
        let sentence = match self.tally.outcome(self.demand()) {
            Outcome::NotAsExpected => return (Outcome::NotAsExpected, FAILED),
            _ if self.is_cut_short() && self.simulation.is_timed => {
                "UNDECIDED: the simulation has stopped before its --time."
            }
            _ if self.is_cut_short() => {
                "UNDECIDED: a limit has stopped the simulation before its --seeds."
            }
            Outcome::AsExpected if self.tally.label.mutant.is_some() => MISSED,
            Outcome::AsExpected => {
                let passed =
                    "No walk found an unexpected violation, which is evidence and no proof.";
                return (Outcome::AsExpected, passed);
            }
            Outcome::NotExhausted
                if report.properties.is_empty() && report.unchecked.is_empty() =>
            {
                NOTHING_CHECKED
            }
            Outcome::NotExhausted if report.states.unique == 0 => {
                "UNDECIDED: no initial state is within the model's boundary."
            }
            Outcome::NotExhausted if !self.tally.has_checked_property() => {
                "UNDECIDED: the walks have checked no property."
            }
            Outcome::NotExhausted => "UNDECIDED: a walk ended before its goal.",
        };
        (Outcome::NotExhausted, sentence)
    }

    pub fn print_json(&self) {
        let tally = &self.tally;
        let mut line = json_of(&tally.label, &tally.report);
        if let Some(operations) = tally.operations() {
            line["operations"] = operations.into();
        }
        for (event, count) in tally.counts() {
            line["walks"]["shown"][event] = count.into();
        }
        if tally.disks.len() > 1 {
            line["disks"] = tally.disks.keys().join("; or ").into();
        }
        json(&line);
    }

    /// Prints all that stands between the heading and the conclusion.
    pub fn print(&self, line: &CommandLine, is_verbose: bool) {
        let (tally, report) = (&self.tally, &self.tally.report);
        if tally.has_violation() {
            let printed = Printed {
                line,
                label: &tally.label,
                report,
                is_alone: true,
                is_verbose,
            };
            printed.print_findings();
        } else {
            self.print_verdicts(is_verbose);
        }
        for (disks, walks) in &tally.disks {
            let share = share(*walks, tally.walks());
            item("assumption", &format!("{disks} ({share} walks)"));
        }
        if tally.label.environment.is_none() {
            let assumptions = report.restrictions.iter().map(String::as_str);
            (assumptions.chain(report.timing)).for_each(|it| item("assumption", it));
        }
        print_stray_messages(&report.stray_messages);
        self.print_extent();
        if tally.has_violation() && tally.label.walking.draws {
            item("drawn", &tally.label.bounds);
        }
        let last_seed = report.seeds.map(|it| it.last_seed);
        let given_up = report.walked.as_ref().and_then(|it| it.first_given_up);
        if let Some(seed) = last_seed.filter(|_| tally.has_violation()).or(given_up) {
            print(&format!(
                "  Repeat:  {} --seed {seed} --seeds 1 --steps {}",
                line.command_for(Verb::Simulate, &self.simulation.label.selection),
                self.simulation.walks.steps
            ));
        }
    }

    fn print_verdicts(&self, is_verbose: bool) {
        let (tally, report) = (&self.tally, &self.tally.report);
        let is_checked = |it: &&PropertyReport| !report.unchecked.contains(&it.name);
        let checked = || report.properties.iter().filter(is_checked);
        let invariants = checked().filter(|it| kind(it) == "safety" && it.expected);
        let mut names = Vec::new();
        for property in invariants {
            if property.title == property.name {
                names.push(property.name);
            } else {
                item("≈ safety", property.title);
            }
        }
        if !names.is_empty() {
            let words = safety_in_words(&tally.label, &names, is_verbose);
            item("≈ safety", &words);
        }
        for (property, goal) in tally.goals() {
            let is_shown = goal.unreached == 0 && goal.reached > 0;
            let mark = if is_shown { '≈' } else { '?' };
            item(&format!("{mark} liveness"), property.title);
            detail(&goal_in_words(goal));
        }
        let witnesses = tally.witnesses().map(|(it, walks)| (it.title, walks));
        for (title, walks) in witnesses.chain(tally.counts()).sorted() {
            let label = match walks {
                _ if Some(walks) < self.demand() => "✗ too rare",
                0 => "? witness",
                _ => "✓ witness",
            };
            match report.walked {
                Some(_) => item(label, &format!("{title} ({})", share(walks, tally.walks()))),
                None => item(label, title),
            }
        }
        for property in checked().filter(|it| kind(it) == "liveness" && tally.goal(it).is_none()) {
            item("not checked", property.title);
            detail("Random walks cannot decide this liveness property.");
        }
        for name in &report.unchecked {
            item("not checked", tally.label.presentation.title(name));
            let properties = report.properties.iter().filter(|it| it.name == *name);
            properties
                .flat_map(|it| &it.reason)
                .for_each(|it| detail(it));
        }
    }

    fn print_extent(&self) {
        let (tally, report) = (&self.tally, &self.tally.report);
        let Some(Seeds {
            first_seed,
            last_seed,
        }) = report.seeds
        else {
            return;
        };
        let steps = report.states.generated;
        let speed = count((steps as f64 / report.seconds.max(1e-3)) as usize);
        let steps = counted(steps, "step");
        let text = format!("seeds {first_seed} to {last_seed}, {steps} ({speed} per second)");
        item("walks", &text);
        if let Some(operations) = tally.operations() {
            let operations = counted(operations as usize, "operation");
            detail(&format!("{operations} returned during faults"));
        }
        if let Some(why) = report.stopped.filter(|_| report.has_reached_limit()) {
            detail(&format!("The simulation stopped {why}."));
        }
        let Some(walked) = &report.walked else {
            return;
        };
        if walked.cut_short > 0 {
            paragraph(&format!(
                "  In {} walks, the steps ran out before the deliveries had ended or the longest \
                 timer had fired twice. A higher --steps goes further.",
                share(walked.cut_short, tally.walks())
            ));
        }
        if walked.given_up > 0 {
            paragraph(&format!(
                "  {} gave up after {} steps. By then, the deliveries had not ended, or a goal had \
                 not held for twice as long as the longest timer. A walk waits longer with a higher \
                 --steps, and always until a goal's deadline. `check` follows every run.",
                counted(walked.given_up as usize, "walk"),
                count(walked.patience),
            ));
        }
    }
}

fn goal_in_words(goal: &WalkedGoal) -> String {
    let walks = goal.reached + goal.unreached;
    if walks == 0 {
        return "no walk waited for this goal".to_owned();
    }
    let mut words = format!("in {} walks", share(goal.reached, walks));
    if goal.reached > 0 && !goal.was_false {
        words += ", but never awaited";
    } else if let Some(wait) = goal.longest_wait {
        words += &format!(", within {}", milliseconds(wait));
    }
    let watched = match goal.shortest_hold {
        Some(Held::Time(time)) => milliseconds(time),
        Some(Held::Timeouts(timeouts)) => counted(timeouts as usize, "timeout"),
        _ => return words,
    };
    format!("{words}, and then watched for at least {watched}")
}

fn share(part: u64, all: u64) -> String {
    format!("{} of {}", count(part as usize), count(all as usize))
}
