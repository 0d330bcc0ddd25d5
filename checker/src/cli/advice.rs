//! Reports how an inconclusive search was growing, and suggests commands to try.

use clap::{Command, ValueEnum};
use itertools::Itertools;
use serde_json::Value;

use super::invocation::Invocation;
use super::layout::{count, paragraph, print};
use super::options::Options;
use super::program::{CommandLine, quoted, short_name};
use super::search::Searched;
use super::subcommand::Verb;
use crate::families::built::{Label, Purpose};
use crate::families::entry::{Entry, find};
use crate::families::instances::DEFAULT;
use crate::families::selection::Selection;
use crate::properties::{End, Progress};
use crate::reports::report::{PropertyReport, Report, Stop, is_liveness};
use crate::search::memory_limit::MemoryLimit;
use crate::search::{Engine, Search, Settings};

/// The advice suggests at most this many ways to make the model smaller.
const BOUNDS_MAX: usize = 2;

/// The factor by which a suggested command raises a limit.
const MORE: usize = 4;

/// A search that left some property undecided.
pub struct Undecided<'a> {
    line: &'a CommandLine,
    options: &'a Options,
    settings: Settings<'static>,
    entry: &'static dyn Entry,
    label: &'a Label,
    report: &'a Report,
    samples: &'a [Progress],
}

impl<'a> Undecided<'a> {
    pub fn of(invocation: &'a Invocation, searched: &'a Searched) -> Self {
        let (line, label) = (&invocation.line, &searched.label);
        Self {
            line,
            options: &invocation.options,
            settings: invocation.options.limits.uninterrupted(),
            entry: find(line.models, label.model).expect("the program has the model"),
            label,
            report: &searched.report,
            samples: &searched.samples,
        }
    }

    pub fn print(&self) {
        let report = self.report;
        if report.is_complete() {
            // The advice below is to raise one of the model's bounds, so skip it if the model has
            // no numeric parameter. The text under each verdict already says what to do.
            if report.explains_undecided()
                || !(report.parameters.as_object().into_iter().flatten()).any(|it| it.1.is_number())
            {
                return;
            }
            return paragraph(&format!(
                "The search finished, but a bound of the model leaves a property open. \
                 A higher bound may decide it: `{} check {} --help` lists the bounds.",
                self.line.name,
                short_name(self.entry)
            ));
        }
        // A refusal has its own reason, which no limit and no size would change.
        if !report.has_reached_limit() {
            return;
        }
        let growth = growth(report.states.unique, report.seconds, self.samples);
        paragraph(&format!("The search {growth}"));
        let limit = MemoryLimit::of_system(self.settings.memory_max);
        if let Some(limit) = limit.filter(|_| report.stopped == Some(Stop::Search(End::Memory))) {
            paragraph(&format!("This process may use only {limit}."));
        }
        let walks = Vec::from_iter(self.walks());
        let choices = [
            ("Raise the limit", Vec::from_iter(self.with_higher_limit())),
            ("Lower a bound", self.smaller()),
            ("Take random walks, which prove nothing", walks),
        ];
        for (heading, commands) in choices.iter().filter(|(_, all)| !all.is_empty()) {
            print(&format!("{heading}:\n  {}", commands.join("\n  ")));
        }
    }

    fn is_safety_open(&self) -> bool {
        let is_safety = |it: &&PropertyReport| it.kind != "reduction" && !is_liveness(it.kind);
        (self.report.properties.iter().filter(is_safety)).any(|it| it.holds.is_none())
    }

    /// The `check` command for a selection, with the user's engine and properties.
    fn check(&self, selection: &Selection) -> String {
        let mut selection = selection.clone();
        // Without a flag, the command would run all default checks.
        if !selection.is_specific() && self.entry.instances().len() > 1 {
            selection = selection.in_instance(DEFAULT);
        }
        let mut command = self.line.command_for(Verb::Check, &selection);
        for text in &self.options.properties {
            command += &format!(" --property {}", quoted(text));
        }
        if self.options.only_safety {
            command += " --safety";
        }
        if self.report.engine != Engine::Quorate {
            command += &format!(" --engine {}", name_of(&self.report.engine));
            if self.options.confirms_liveness {
                command += " --confirm-liveness";
            }
        } else if self.settings.search != Search::Automatic {
            command += &format!(" --search {}", name_of(&self.settings.search));
        }
        command
    }

    /// Returns the `check` command with `flags` added, or `None` if the model rejects them.
    fn changed(&self, flags: &str) -> Option<String> {
        let selection = self.label.selection.with(flags);
        self.entry.build(&selection, Purpose::Check).ok()?;
        Some(self.check(&selection))
    }

    fn with_higher_limit(&self) -> Option<String> {
        let flag = match self.report.stopped? {
            Stop::Search(End::Time) => {
                format!("--time {}", self.report.seconds.ceil() as usize * MORE)
            }
            Stop::Search(End::Memory) => {
                let bytes = self.settings.memory_max.saturating_mul(2);
                let fits = MemoryLimit::of_system(bytes).is_none();
                fits.then(|| format!("--memory {}", bytes >> 20))?
            }
            Stop::States => {
                let given = Some(self.settings.states_max).filter(|it| *it < usize::MAX);
                let states = self.report.states.unique.max(given.unwrap_or(0));
                format!("--stop-at-states {}", states * MORE)
            }
            _ => return None,
        };
        Some(format!("{} {flag}", self.check(&self.label.selection)))
    }

    /// Suggests commands that check a smaller model. Each command lowers one bound, such as the
    /// number of crashes. Bounds that exceed their default value are suggested first.
    fn smaller(&self) -> Vec<String> {
        let entry = self.entry;
        let usual = entry.build(&entry.selection(), Purpose::Check);
        let usual = usual.map(|it| it.label.parameters).unwrap_or_default();
        let all = self.report.parameters.as_object().into_iter().flatten();
        let numbers = all.filter_map(|(name, value)| Some((name, Value::as_u64(value)?)));
        let is_raised = |name: &str, value| usual[name].as_u64().is_some_and(|it| it < value);
        // Suggest lowering only bounds. Other numeric parameters, such as a link's capacity, define
        // the model's behaviour. A parameter counts as a bound if lowering it changes the text in
        // which the report describes the bounds.
        let is_described = |name: &str, value: u64| {
            let flag = format!("--{} {}", name.replace('_', "-"), value - 1);
            let built = entry.build(&self.label.selection.with(&flag), Purpose::Check);
            built.is_ok_and(|it| it.label.bounds != self.label.bounds)
        };
        let mut lowered = numbers
            .filter(|(name, value)| *value > 1 || is_raised(name, *value))
            .filter(|(name, value)| is_described(name, *value))
            .sorted_by_key(|(name, value)| (!is_raised(name, *value), std::cmp::Reverse(*value)))
            .map(|(name, value)| format!("--{} {}", name.replace('_', "-"), value - 1))
            .collect_vec();
        let flags = entry.flags(Purpose::Check, Command::new(entry.name()));
        if flags.get_arguments().any(|it| it.get_id() == "depth") {
            // A depth bound cannot prove liveness, so suggest `--depth` only if a safety property
            // is undecided. A depth bound also disables subsumption, so do not suggest it if the
            // search used subsumption (`tuples()` is then `Some`).
            let depth = self.report.states.depth.saturating_sub(2);
            let applies = depth > 0
                && self.is_safety_open()
                && self.report.engine == Engine::Quorate
                && self.report.tuples.is_none();
            lowered = Vec::from_iter(applies.then(|| format!("--depth {depth}")));
        }
        let valid = lowered.iter().filter_map(|flag| self.changed(flag));
        valid.take(BOUNDS_MAX).collect()
    }

    /// The `simulate` command for this size, if safety is open and the model takes those flags.
    fn walks(&self) -> Option<String> {
        let selection = &self.label.selection;
        let is_useful =
            self.is_safety_open() && self.entry.build(selection, Purpose::Simulate).is_ok();
        is_useful.then(|| self.line.command_for(Verb::Simulate, selection))
    }
}

fn name_of(value: &impl ValueEnum) -> String {
    let value = value.to_possible_value();
    value.map_or(String::new(), |it| it.get_name().to_owned())
}

/// The recent rate of a search, and whether its frontier was growing.
fn growth(states: usize, seconds: f64, samples: &[Progress]) -> String {
    let last = samples.last();
    let halfway = last.and_then(|last| samples.iter().rfind(|it| it.elapsed <= last.elapsed / 2));
    let rate = |states: usize, seconds: f64| {
        let rate = count((states as f64 / seconds.max(1e-3)) as usize);
        format!("was still finding {rate} states per second")
    };
    // Some phases of a search have no frontier.
    let has_trend = |(one, other): &(&Progress, &Progress)| {
        one.frontier != other.frontier && one.frontier.min(other.frontier) > 0
    };
    let Some((halfway, last)) = halfway.zip(last).filter(has_trend) else {
        return format!("{}.", rate(states, seconds));
    };
    let (trend, outlook) = match last.frontier < halfway.frontier {
        true => ("shrank", "so it may finish with a higher limit"),
        false => ("grew", "so most states are probably still ahead"),
    };
    format!(
        "{}. In its second half, the frontier {trend} from {} to {} states, {outlook}.",
        rate(
            last.unique.saturating_sub(halfway.unique),
            (last.elapsed - halfway.elapsed).as_secs_f64()
        ),
        count(halfway.frontier),
        count(last.frontier),
    )
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn the_rate_and_the_trend_are_those_of_the_second_half() {
        let at = |seconds, unique, frontier| Progress {
            unique,
            frontier,
            elapsed: Duration::from_secs(seconds),
            ..Progress::default()
        };
        let of = |last| {
            growth(
                0,
                0.0,
                &[at(1, 10, 1), at(2, 9000, 500), at(4, 12_000, last)],
            )
        };
        assert!(of(900).contains("1,500 states per second"), "{}", of(900));
        assert!(of(900).contains("grew from 500 to 900") && of(900).contains("still ahead"));
        assert!(of(70).contains("shrank from 500 to 70") && of(70).contains("may finish"));
        for frontier in [0, 500] {
            assert!(!of(frontier).contains("frontier"), "{}", of(frontier));
        }
        assert_eq!(
            growth(50, 0.5, &[]),
            "was still finding 100 states per second."
        );
    }
}
