//! Runs a short swarm test after the default checks. A *swarm* is a set of random walks. Each walk
//! enables a random subset of the model's optional features, such as leases or batching.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::time::Instant;

use itertools::Itertools;

use super::child;
use crate::features::swarm;
use quorate_checker::cli::CommandLine;
use quorate_checker::cli::layout::{count, paragraph, print};
use quorate_checker::cli::output::Printer;
use quorate_checker::cli::{json, lanes, progress};
use quorate_checker::entry::{Entry, UsageError};
use quorate_checker::report::{Outcome, Report, Seeds, Stop};
use quorate_checker::{End, Settings, Walks};

const WALKS: Walks = Walks {
    count: 100,
    steps: 2000,
};

/// With `--deep`, each model runs this many batches of `WALKS.count` random walks.
const DEEP_BATCHES: usize = 100;

/// A required event must occur within this many batches. Any change to a model changes its walks.
/// An event of one walk in 50 is missing from one batch in 8, but from ten batches almost never.
const EVENT_BATCHES: u64 = 10;

/// The result of the random walks through one model.
pub struct ShortSwarm<'a> {
    entry: &'a dyn Entry,
    report: Report,
    is_finished: bool,
}

impl<'a> ShortSwarm<'a> {
    pub fn run(
        entry: &'a dyn Entry,
        is_deep: bool,
        settings: &Settings<'_>,
    ) -> Result<Self, UsageError> {
        let start = Instant::now();
        let mut swarm = Self::batch(entry, 0, settings)?;
        swarm.find_missing_events(settings)?;
        let is_sum = swarm.is_finished_sum();
        for verdict in swarm.report.properties.iter_mut().filter(|_| is_sum) {
            if swarm::events(entry).contains(&verdict.name) {
                verdict.holds.get_or_insert(false);
            }
        }
        if is_deep && swarm.outcome() == Outcome::AsExpected {
            swarm.add_batches(DEEP_BATCHES - 1, start, settings)?;
        }
        Ok(swarm)
    }

    /// Whether all walks have ended without a violation, so that the report has their totals.
    fn is_finished_sum(&self) -> bool {
        self.is_finished && self.report.instance == swarm::NAME
    }

    /// The number of walks so far. Their seeds count up from 0.
    fn walks(&self) -> u64 {
        self.report.seeds.map_or(0, Seeds::count)
    }

    fn has_reached(&self, event: &str) -> bool {
        let mut verdicts = self.report.properties.iter();
        verdicts.any(|it| it.name == event && it.holds == Some(true))
    }

    /// Looks in later batches for the required events that the first has missed. The totals stay
    /// those of the first batch, unless a later one fails or is interrupted.
    fn find_missing_events(&mut self, settings: &Settings<'_>) -> Result<(), UsageError> {
        for number in 1..EVENT_BATCHES {
            let events = swarm::events(self.entry);
            let missing = events.filter(|it| !self.has_reached(it)).collect_vec();
            if missing.is_empty() || !self.is_finished_sum() {
                break;
            }
            let batch = Self::batch(self.entry, number * WALKS.count, settings)?;
            if !batch.is_finished_sum() {
                *self = batch;
                break;
            }
            for verdict in &mut self.report.properties {
                if missing.contains(&verdict.name) && batch.has_reached(verdict.name) {
                    let walks = batch.walks();
                    verdict.holds = Some(true);
                    verdict.reason = vec![format!("Reached within {walks} walks")];
                }
            }
        }
        Ok(())
    }

    /// Runs one batch of random walks in this process, with seeds from `first_seed` upwards.
    ///
    /// The result reports that all seeds from 0 were tested, including those below `first_seed`.
    /// For that to be true, the caller must already have run the lower seeds without a violation.
    fn batch(
        entry: &'a dyn Entry,
        first_seed: u64,
        settings: &Settings<'_>,
    ) -> Result<Self, UsageError> {
        let mut settings = settings.clone();
        settings.first_seed = first_seed;
        let mut report = swarm::run(entry, WALKS, &settings)?;
        if let Some(seeds) = &mut report.seeds {
            seeds.first_seed = 0;
        }
        let is_finished = report.stopped == Some(Stop::Search(End::Walks(WALKS.count)));
        Ok(Self {
            entry,
            report,
            is_finished,
        })
    }

    /// Runs `batches` more batches of random walks, each in a child process.
    fn add_batches(
        &mut self,
        batches: usize,
        start: Instant,
        settings: &Settings<'_>,
    ) -> Result<(), UsageError> {
        let (name, mut result) = (self.entry.name(), Ok(()));
        let work = |index: usize| passes_in_child(name, (index as u64 + 1) * WALKS.count, settings);
        lanes::in_order(batches, settings.threads, work, |passed| {
            result = self.add_batch(passed, settings);
            let is_late = (settings.time_max).is_some_and(|time| start.elapsed() >= time);
            if is_late && self.outcome() == Outcome::AsExpected {
                self.report.stopped = Some(Stop::Search(End::Time));
                self.is_finished = false;
            }
            match (&result, self.outcome()) {
                (Ok(()), Outcome::AsExpected) => ControlFlow::Continue(()),
                _ => ControlFlow::Break(()),
            }
        });
        self.report.seconds = start.elapsed().as_secs_f64();
        result
    }

    /// Updates the totals after a child process has run a batch of walks.
    ///
    /// `passed` holds the child's state counts, or is `None` if the child failed. After a failure,
    /// this process repeats the batch to get a full report.
    fn add_batch(
        &mut self,
        passed: Option<child::States>,
        settings: &Settings<'_>,
    ) -> Result<(), UsageError> {
        let (unique, generated, depth) = if let Some(states) = passed {
            (states.unique, states.generated, states.depth)
        } else {
            let batch = Self::batch(self.entry, self.walks(), settings)?;
            if batch.outcome() != Outcome::AsExpected {
                *self = batch;
                return Ok(());
            }
            let states = batch.report.states;
            (states.unique, states.generated, states.depth)
        };
        let sum = &mut self.report.states;
        sum.unique += unique;
        sum.generated += generated;
        sum.depth = sum.depth.max(depth);
        let walks = self.walks() + WALKS.count;
        self.report.seeds = Seeds::of(0, walks);
        self.report.stopped = Some(Stop::Search(End::Walks(walks)));
        progress::log(&format!(
            "swarm of {}: {} walks",
            self.entry.name(),
            count(walks as usize)
        ));
        Ok(())
    }

    /// The overall result. Random walks are never exhaustive, so finishing all walks without a
    /// violation counts as a pass.
    pub fn outcome(&self) -> Outcome {
        match self.report.outcome() {
            Outcome::NotExhausted if self.is_finished => Outcome::AsExpected,
            outcome => outcome,
        }
    }

    /// Prints the report under the key `swarm`, so that programs do not mistake it for an exhaustive
    /// search.
    pub fn print_json(&self) {
        json(&BTreeMap::from([("swarm", &self.report)]));
    }

    /// Explains a failure. Prints either a counterexample and the command that reproduces it, or
    /// the reachability properties that no walk satisfied.
    pub fn print_violation(&self, line: &CommandLine) {
        if self.outcome() == Outcome::NotAsExpected && !self.report.shows_bug() {
            for missing in (self.report.properties.iter()).filter(|it| it.holds == Some(false)) {
                let title = missing.title;
                paragraph(&format!(
                    "No walk of {} reached: {title}",
                    self.entry.name()
                ));
            }
        } else if self.outcome() == Outcome::NotAsExpected {
            Printer::new(line, self.entry).violations(&self.report);
            print(&format!(
                "To repeat the walk: {} simulate {} --swarm --seed {} --seeds 1 --steps {}\n",
                line.name,
                self.entry.name(),
                self.walks() - 1,
                WALKS.steps
            ));
        }
    }
}

/// Runs one batch of walks in a child process. Returns the state counts if every walk finished
/// without a violation.
fn passes_in_child(model: &str, first_seed: u64, settings: &Settings<'_>) -> Option<child::States> {
    let arguments = [
        "simulate",
        model,
        "--swarm",
        &format!("--seed={first_seed}"),
        &format!("--seeds={}", WALKS.count),
        &format!("--steps={}", WALKS.steps),
    ];
    let child = child::run(&arguments, settings)?;
    let is_finished = child.has_stopped(Stop::Search(End::Walks(WALKS.count)));
    (is_finished && child.has(Outcome::AsExpected)).then_some(child.states)
}

/// Prints the results of the random walks. Consecutive models with the same result share a line.
pub fn print_summary(swarms: &[ShortSwarm<'_>]) {
    let result =
        |swarm: &ShortSwarm<'_>| (swarm.outcome(), swarm.report.shows_bug(), swarm.walks());
    for alike in swarms.chunk_by(|one, other| result(one) == result(other)) {
        let (outcome, has_bug, walks) = result(&alike[0]);
        let result = match outcome {
            Outcome::AsExpected => "no violation",
            Outcome::NotExhausted => "UNFINISHED",
            Outcome::NotAsExpected if has_bug => "a VIOLATION",
            Outcome::NotAsExpected => "a required event NEVER OCCURRED",
        };
        let models = match alike {
            [one] => format!("of {} with random features", one.entry.name()),
            all => format!(
                "each of {}",
                all.iter().map(|it| it.entry.name()).join(", ")
            ),
        };
        let walks = count(walks as usize);
        paragraph(&format!("Also {walks} random walks {models}: {result}."));
    }
}

#[cfg(test)]
mod tests {
    use clap::{ArgAction, Args};
    use quorate_test_support::with_captured_output;
    use serde::Serialize;
    use stateright::Model;

    use super::*;
    use crate::command_line::dispatch;
    use crate::features::FeatureFiles;
    use quorate_checker::check::{AnyModel, any_model};
    use quorate_checker::entry::Family;
    use quorate_checker::features::Features;
    use quorate_checker::instances::{DEFAULT, Instance};
    use quorate_checker::{Claimed, Condition, Property};

    /// A counter that overflows only if `fast` is set and `extra` is large.
    #[derive(Args, Clone, Copy, Default, Serialize)]
    struct Counter {
        #[arg(long, action = ArgAction::Set)]
        fast: bool,
        #[arg(long)]
        extra: u8,
    }

    impl Model for Counter {
        type State = u8;
        type Action = ();

        fn init_states(&self) -> Vec<u8> {
            vec![0]
        }

        fn actions(&self, count: &u8, actions: &mut Vec<()>) {
            actions.extend((*count == 0).then_some(()));
        }

        fn next_state(&self, _: &u8, (): ()) -> Option<u8> {
            Some(1 + u8::from(self.fast) + self.extra)
        }
    }

    struct Counters<const MAX: u8>;

    impl<const MAX: u8> Family for Counters<MAX> {
        type Parameters = Counter;
        const NAME: &'static str = "counter";
        const SUMMARY: &'static str = "counts";
        const FEATURES: Option<&'static dyn Features> = Some(&FeatureFiles {
            swarm: "always: --extra 1\nsometimes: --fast true\n\
                                     sometimes: --extra 2 | --extra 3\nreaches: full",
            ..FeatureFiles::EMPTY
        });

        fn instances() -> Vec<Instance<Counter>> {
            vec![Instance::new(DEFAULT, "no feature", Counter::default())]
        }

        fn model(&model: &Counter) -> Box<dyn AnyModel> {
            any_model(move || Claimed {
                model,
                properties: [Property::holds(
                    "small",
                    Condition::always(|_, n| *n <= MAX),
                )]
                .into_iter()
                .chain(
                    (model.extra > 0)
                        .then(|| Property::holds("full", Condition::sometimes(|_, n| *n == MAX))),
                )
                .collect(),
                fairness: Vec::new(),
            })
        }
    }

    fn outcome(models: &'static [&'static dyn Entry], words: &str) -> Result<Outcome, UsageError> {
        let line = CommandLine {
            name: "test",
            about: "A test",
            version: "0",
            models,
            commands: &[],
        };
        let words = ["test"].into_iter().chain(words.split_whitespace());
        dispatch(&line, words.map(Into::into).collect())
    }

    #[test]
    fn the_default_run_fails_on_a_bug_that_needs_two_features_which_no_instance_combines() {
        with_captured_output(|| {
            for (words, expected) in [
                ("check counter --instance default", Outcome::AsExpected),
                ("simulate counter", Outcome::AsExpected),
                ("", Outcome::NotAsExpected),
                ("simulate counter --swarm", Outcome::NotAsExpected),
            ] {
                assert_eq!(
                    outcome(&[&Counters::<4>], words).expect(words),
                    expected,
                    "{words}"
                );
                assert_eq!(
                    outcome(&[&Counters::<5>], words).expect(words),
                    Outcome::AsExpected,
                    "{words}"
                );
            }
        });
    }

    #[test]
    fn the_first_failing_seed_is_the_same_for_any_threads_and_fails_alone() {
        with_captured_output(|| {
            let [one, four] = [1, 4].map(|threads| {
                let settings = Settings {
                    threads,
                    ..Settings::default()
                };
                let swarm = ShortSwarm::run(&Counters::<4>, false, &settings).expect("valid flags");
                (swarm.walks() - 1, swarm.report.instance)
            });
            assert_eq!(one, four);
            assert_eq!(one.1, "default extra=3 fast=true");
            let alone = format!("simulate counter --swarm --seed {} --seeds 1", one.0);
            assert_eq!(
                outcome(&[&Counters::<4>], &alone).expect("valid flags"),
                Outcome::NotAsExpected
            );
        });
    }

    #[test]
    fn a_swarm_counts_the_walks_with_an_event_and_the_default_run_fails_without_one() {
        with_captured_output(|| {
            let walks = |entry| {
                let swarm =
                    ShortSwarm::run(entry, false, &Settings::default()).expect("valid flags");
                let event = swarm.report.properties.last().expect("the event");
                let number = event.reason[0].split(' ').find_map(|it| it.parse().ok());
                (swarm.outcome(), number.expect("a count"))
            };
            assert!(matches!(
                walks(&Counters::<5>),
                (Outcome::AsExpected, 5..25)
            ));
            assert_eq!(walks(&Counters::<6>), (Outcome::NotAsExpected, 0));
            let failed = outcome(&[&Counters::<6>], "").expect("valid flags");
            assert_eq!(failed, Outcome::NotAsExpected);
        });
    }

    #[test]
    fn later_batches_supply_a_missing_event_and_report_their_own_violations() {
        let continued_by = |entry: &'static dyn Entry| {
            let settings = Settings::default();
            let mut swarm = ShortSwarm::batch(&Counters::<6>, 0, &settings).expect("valid flags");
            assert!(!swarm.has_reached("full"));
            swarm.entry = entry;
            swarm.find_missing_events(&settings).expect("valid flags");
            swarm
        };
        let reached = continued_by(&Counters::<5>);
        assert!(reached.has_reached("full"));
        assert_eq!(reached.outcome(), Outcome::AsExpected);
        assert_eq!(reached.walks(), 100);

        let violated = continued_by(&Counters::<4>);
        assert!(violated.report.shows_bug());
        assert!(violated.walks() > 100);
    }

    #[test]
    fn batches_add_up_to_one_long_swarm_and_a_later_batch_reports_its_failing_seed() {
        let mut settings = Settings::default();
        let mut sum = ShortSwarm::run(&Counters::<5>, false, &settings).expect("valid flags");
        sum.add_batches(2, Instant::now(), &settings)
            .expect("valid flags");
        let walks = Walks {
            count: 300,
            ..WALKS
        };
        let whole = swarm::run(&Counters::<5>, walks, &settings).expect("valid flags");
        assert_eq!(sum.outcome(), Outcome::AsExpected);
        assert_eq!(sum.report.states.generated, whole.states.generated);
        assert_eq!(sum.report.stopped, whole.stopped);

        sum.entry = &Counters::<4>;
        sum.add_batch(None, &settings).expect("valid flags");
        settings.first_seed = 300;
        let failed = swarm::run(sum.entry, walks, &settings).expect("valid flags");
        assert_eq!(sum.outcome(), Outcome::NotAsExpected);
        assert_eq!(sum.walks(), failed.seeds.expect("a walk").last_seed + 1);
    }

    #[test]
    fn an_interrupted_swarm_is_no_success() {
        let (mut settings, interrupt) = (Settings::default(), true.into());
        settings.interrupt = Some(&interrupt);
        let swarm = ShortSwarm::run(&Counters::<5>, false, &settings).expect("valid flags");
        assert_eq!(swarm.outcome(), Outcome::NotExhausted);
    }
}
