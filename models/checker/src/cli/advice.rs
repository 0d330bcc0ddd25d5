//! Reports how an inconclusive search was growing, and suggests commands to try.

use std::borrow::Cow;

use clap::{Command, ValueEnum};
use itertools::Itertools;
use serde_json::Value;

use super::layout::{count, paragraph, print};
use super::line::CommandLine;
use super::plan::Planned;
use crate::families::assumptions::FlagList;
use crate::families::entry::{Subject, no_flags};
use crate::families::instances::DEFAULT;
use crate::properties::{End, Progress};
use crate::reports::report::{PropertyReport, Report, Stop, is_liveness};
use crate::search::memory_limit::MemoryLimit;
use crate::search::{Engine, Settings};

/// The advice suggests at most this many ways to make the model smaller.
const BOUNDS_MAX: usize = 2;

/// The factor by which a suggested command raises a limit.
const MORE: usize = 4;

/// A search that left some property undecided.
pub struct Undecided<'a> {
    pub line: &'a CommandLine,
    pub settings: &'a Settings<'a>,
    pub planned: &'a Planned<'a>,
    pub report: &'a Report,
    /// Whether the command checks only this instance.
    pub is_alone: bool,
    pub samples: &'a [Progress],
}

impl Undecided<'_> {
    pub fn print(&self) {
        let report = self.report;
        let name = match self.is_alone {
            true => String::new(),
            false => format!(" of {} {}", report.model, report.instance),
        };
        if report.is_complete() {
            // The advice below is to raise one of the model's bounds, so skip it if the model has
            // no numeric parameter. The text under each verdict already says what to do.
            if report.explains_undecided()
                || !(report.parameters.as_object().into_iter().flatten()).any(|it| it.1.is_number())
            {
                return;
            }
            return paragraph(&format!(
                "The search{name} finished, but a bound of the model leaves a property open. \
                 A higher bound may decide it: `{} check {} --help` lists the bounds.",
                self.line.name, report.model
            ));
        }
        // A refusal has its own reason, which no limit and no size would change.
        if !report.has_reached_limit() {
            return;
        }
        let growth = growth(report.states.unique, report.seconds, self.samples);
        paragraph(&format!("\nThe search{name} {growth}"));
        let limit = MemoryLimit::of_system(self.settings.memory_max);
        if let Some(limit) = limit.filter(|_| report.stopped == Some(Stop::Search(End::Memory))) {
            paragraph(&format!("This process may use only {limit}."));
        }
        let walks = Vec::from_iter(self.is_safety_open().then(|| self.walks()));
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

    fn given(&self) -> FlagList {
        FlagList::given(self.planned.entry, &self.planned.flags)
    }

    /// Formats a command line. `flags` are the model's flags, and `own` are the subcommand's flags.
    fn command(&self, verb: &str, flags: &FlagList, own: &str) -> String {
        let (entry, instance) = (self.planned.entry, &self.planned.instance);
        let mut words = vec![verb.to_owned(), entry.name().to_owned()];
        // With no flags, `check MODEL` can run several instances. In that case the command must
        // name its instance, even if that instance is `DEFAULT`.
        if instance != DEFAULT || flags.0.is_empty() && entry.instances().len() > 1 {
            words.extend(["--instance".to_owned(), instance.clone()]);
        }
        words.extend(flags.words());
        for name in self
            .planned
            .properties
            .iter()
            .flatten()
            .filter(|_| verb == "check")
        {
            words.extend(["--property".to_owned(), (*name).to_owned()]);
        }
        let words = words.iter().map(|word| quoted(word)).join(" ");
        format!("{} {words} {own}", self.line.name)
            .trim_end()
            .to_owned()
    }

    /// Returns the `check` command with `flags` added, or `None` if the model rejects them.
    fn changed(&self, flags: &str) -> Option<String> {
        let (entry, flags) = (self.planned.entry, FlagList::of_text(flags));
        let flags = self.given().with(&flags);
        let subject = Subject::Instance(&self.planned.instance);
        entry.open(subject, &flags.parsed(entry).ok()?).ok()?;
        Some(self.command("check", &flags, ""))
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
        let search = self.settings.search.to_possible_value()?;
        let engine = self.settings.engine.to_possible_value()?;
        let mut kept = match (search.get_name(), engine.get_name()) {
            ("auto", "quorate") => String::new(),
            (search, "quorate") => format!(" --search {search}"),
            (_, engine) => format!(" --engine {engine}"),
        };
        if self.settings.confirms_liveness {
            kept.push_str(" --confirm-liveness");
        }
        Some(self.command("check", &self.given(), &(flag + &kept)))
    }

    /// Suggests commands that check a smaller model. Each command lowers one bound, such as the
    /// number of crashes. Bounds that exceed their default value are suggested first.
    fn smaller(&self) -> Vec<String> {
        let entry = self.planned.entry;
        let usual = entry.parameters(Subject::Instance(DEFAULT), &no_flags(entry));
        let usual = usual.unwrap_or_default();
        let all = self.report.parameters.as_object().into_iter().flatten();
        let numbers = all.filter_map(|(name, value)| Some((name, Value::as_u64(value)?)));
        let is_raised = |name: &str, value| usual[name].as_u64().is_some_and(|it| it < value);
        // Suggest lowering only bounds. Other numeric parameters, such as a link's capacity, define
        // the model's behaviour. A parameter counts as a bound if lowering it changes the text in
        // which the report describes the bounds.
        let is_described = |name: &str, value: u64| {
            let mut lower = self.report.parameters.clone();
            lower[name] = (value - 1).into();
            let presentation = entry.presentation();
            let describe = |it: &Value| match presentation.largest_bounds {
                Some(describe) => describe(&[it]),
                None => (presentation.bounds)(it),
            };
            describe(&lower) != describe(&self.report.parameters)
        };
        let mut lowered = numbers
            .filter(|(name, value)| *value > 1 || is_raised(name, *value))
            .filter(|(name, value)| is_described(name, *value))
            .sorted_by_key(|(name, value)| (!is_raised(name, *value), std::cmp::Reverse(*value)))
            .map(|(name, value)| format!("--{} {}", name.replace('_', "-"), value - 1))
            .collect_vec();
        let flags = entry.flags(Command::new(entry.name()));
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

    fn walks(&self) -> String {
        self.command("simulate", &self.given(), "")
    }
}

/// The recent rate of a search, and whether its frontier was growing.
fn growth(states: usize, seconds: f64, samples: &[Progress]) -> String {
    let last = samples.last();
    let halfway = last.and_then(|last| samples.iter().rfind(|it| it.elapsed <= last.elapsed / 2));
    let rate = |states: usize, seconds: f64| {
        let rate = count((states as f64 / seconds.max(1e-3)) as usize);
        format!("was still finding {rate} states per second")
    };
    let Some((halfway, last)) = halfway.zip(last) else {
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

/// Quotes a word for a POSIX shell.
fn quoted(word: &str) -> Cow<'_, str> {
    // Only a null character is refused, and no shell could pass that on.
    shlex::try_quote(word).unwrap_or(Cow::Borrowed(word))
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
        assert_eq!(
            growth(50, 0.5, &[]),
            "was still finding 100 states per second."
        );
    }

    #[test]
    fn a_value_that_a_shell_would_interpret_is_quoted() {
        assert_eq!(quoted("0:wx/1:+xa"), "0:wx/1:+xa");
        assert_eq!(quoted("it's $HOME"), r#""it's "'$HOME'"#);
    }
}
