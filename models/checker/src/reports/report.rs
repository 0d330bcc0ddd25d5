//! The results of checks as data. The command line prints them as JSON lines or as tables.

use std::fmt::Debug;
use std::slice;

use serde::Serialize;
use serde_json::Value;
use stateright::Model;

use super::address::{DEFAULT_ADDRESS, address_of_run};
use super::ending::{Stop, Subsumption};
use super::facts;
use super::listed::Named;
pub use super::run::{LINK_IS_FULL, RunReport, StepReport};
pub use super::times::WorstCase;
use crate::properties::{Answer, Claimed, Exploration, Panic, Parts, Run, Strength, Verdict};

const TO_BOUND: &str = "This run uses up a bound of the model before it reaches the goal:";

/// The name of the verdict that `--engine stateright` adds to a report, of the kind "reduction".
pub const SAME_STATES: &str = "Stateright and Quorate reach the same states";

/// The name of the verdict that `--confirm-liveness` adds.
pub const SAME_WORST_CASES: &str = "Stateright and Quorate find the same worst cases";

/// Whether a [`PropertyReport::kind`] denotes a liveness property.
pub(crate) fn is_liveness(kind: &str) -> bool {
    [
        "eventually",
        "leads to",
        "infinitely often",
        "eventually always",
        "stays reachable",
    ]
    .contains(&kind)
}

/// The result of checking one instance of one model.
#[derive(Clone, Debug, Serialize)]
pub struct CheckReport {
    /// The model's name.
    pub model: &'static str,
    /// The instance's name.
    pub instance: String,
    /// All parameters of the instance.
    pub parameters: serde_json::Value,
    /// The engine that ran the search.
    pub engine: Engine,
    /// Whether every reachable state was visited.
    pub exhausted: bool,
    /// Why the search stopped, if it was not exhaustive.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stopped: Option<String>,
    /// The panic that ended the search, if the model's code panicked.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub panic: Option<PanicReport>,
    /// The counts of visited states.
    pub states: States,
    /// An upper bound on the probability of a fingerprint collision.
    pub collision_chance: f64,
    /// The fairness assumptions of the liveness properties.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub fairness: Vec<FairnessReport>,
    /// The duration of the search, in seconds.
    pub seconds: f64,
    /// The verdict on each property that the engine can check.
    pub properties: Vec<PropertyReport>,
    /// The properties that were skipped, because the engine or symmetry reduction does not support
    /// them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub unchecked: Vec<&'static str>,
}

/// The search that visits the states.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, clap::ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum Engine {
    /// Quorate's breadth-first search, which checks every kind of property.
    #[default]
    Quorate,
    /// Stateright's breadth-first search; state properties only.
    StaterightBfs,
    /// Stateright's depth-first search; state properties only.
    StaterightDfs,
}

/// How many states were visited.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct States {
    /// Distinct states.
    pub unique: usize,
    /// The number of generated states, including initial states and duplicates.
    pub generated: usize,
    /// The number of breadth-first levels. For Stateright's depth-first search, it is the number of
    /// states on the longest run that was explored.
    pub depth: usize,
    /// With symmetry reduction, the total number of states in the orbits of the visited states.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub in_orbits: Option<usize>,
}

/// A fairness assumption.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq, Serialize)]
pub struct FairnessReport {
    /// The assumption's name.
    pub name: &'static str,
    /// Weak or strong fairness.
    pub strength: Strength,
}

/// A panic of the model's own code.
#[derive(Clone, Debug, Serialize)]
pub struct PanicReport {
    /// The message of the panic.
    pub message: String,
    /// A shortest run to the state in which the panic occurred. `None` if the engine recorded no
    /// run.
    pub run: Option<RunReport>,
    /// The action during which the panic occurred, if any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub action: Option<String>,
}

impl PanicReport {
    /// The report of a panic that ended a search.
    pub fn new<M: Model<Action: Debug>>(
        panic: &Panic<M>,
        model: &M,
        describe: impl FnOnce(&M, &Run<M>) -> RunReport,
    ) -> Self {
        Self {
            message: panic.message.clone(),
            run: panic.run.as_ref().map(|run| describe(model, run)),
            action: panic
                .action
                .as_ref()
                .map(|action| model.format_action(action)),
        }
    }

    /// Formats the run that led to the panic.
    pub fn lines(&self) -> Vec<String> {
        let Some(run) = &self.run else {
            return vec!["this engine does not record the run".to_owned()];
        };
        let mut lines = run.actions();
        match &self.action {
            Some(action) => {
                let number = run.steps.len() + 1;
                lines.push(format!("{number:>3}. {action}: the model panics"));
            }
            None if lines.is_empty() => lines.push("in an initial state".to_owned()),
            None => {}
        }
        lines
    }
}

/// The verdict on one property.
#[derive(Clone, Debug, Serialize)]
pub struct PropertyReport {
    /// The property's name.
    pub name: &'static str,
    /// One of "always", "sometimes", "every step", "some step", "eventually", "leads to",
    /// "infinitely often", "eventually always", "stays reachable", or "reduction" (a reduction's
    /// soundness check).
    pub kind: &'static str,
    /// Whether the property was expected to hold.
    pub expected: bool,
    /// Whether the property holds. `None` if it is undecided.
    pub holds: Option<bool>,
    /// Whether the property holds vacuously, which does not count as a pass.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub vacuous: bool,
    /// A run that violates the property.
    pub counterexample: Option<RunReport>,
    /// Lines that explain the verdict. They say why the property is violated or undecided, or they
    /// qualify a property that holds, as in "within 300 ms of stabilisation".
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub reason: Vec<String>,
    /// The URL of the counterexample in the Explorer, the checker's web interface. The URL works
    /// while the Explorer serves this instance at the default address.
    #[serde(skip)]
    pub address: Option<String>,
}

impl PropertyReport {
    pub(crate) fn is_of_subsumption(&self) -> bool {
        Subsumption::NAMES.contains(&self.name)
    }

    /// True if the property holds only vacuously, and should therefore fail the check.
    ///
    /// The exception is a property that checks the soundness of a state-space reduction. There, a
    /// vacuous verdict is harmless: it means that the reduction removed nothing.
    pub(crate) fn is_worthless(&self) -> bool {
        self.vacuous && self.kind != "reduction"
    }
}

/// The result of checking one mutant.
#[derive(Clone, Debug, Serialize)]
pub struct MutantReport {
    /// The model's name.
    pub model: &'static str,
    /// The mutant's name.
    pub mutant: &'static str,
    /// The property that the mutant must violate.
    pub breaks: &'static str,
    /// The instance in which the violation must be found.
    pub instance: &'static str,
    /// Whether the violation was found.
    pub found: bool,
    /// The panic that ended the search, if the mutant's code panicked.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub panic: Option<PanicReport>,
    /// The length of the shortest counterexample.
    pub steps: Option<usize>,
    /// The duration of the search, in seconds.
    pub seconds: f64,
    /// A one-line description of the injected bug.
    #[serde(skip)]
    pub summary: &'static str,
    /// True if the search visited every state or if it found the violation.
    #[serde(skip)]
    pub complete: bool,
    /// The shortest counterexample.
    pub counterexample: Option<RunReport>,
    /// Lines that explain the result, such as details of the violation, or why the search was
    /// inconclusive.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub reason: Vec<String>,
    /// The URL of the counterexample in the Explorer, the checker's web interface. The URL works
    /// while the Explorer serves this mutant at the default address.
    #[serde(skip)]
    pub address: Option<String>,
}

/// A model-specific table that supplements the standard report of a check. Tables with the same
/// heading are printed as one, even if they belong to different models.
#[derive(Clone, Debug)]
pub struct AddedTable {
    /// The sentence above the table.
    pub heading: String,
    /// The names of the columns.
    pub columns: Vec<&'static str>,
    /// The rows, each with one cell per column.
    pub rows: Vec<Vec<Cell>>,
    /// A note below the table.
    pub footing: Option<&'static str>,
    /// The table's data as serialised JSON objects. `--format json` prints one object per line.
    pub objects: Vec<String>,
    /// Whether all searches behind the table were exhaustive.
    pub is_complete: bool,
}

/// A cell of a table.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Cell {
    /// A number.
    Number(usize),
    /// Text.
    Words(String),
}

impl std::fmt::Display for Cell {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Cell::Number(number) => write!(f, "{number}"),
            Cell::Words(words) => f.write_str(words),
        }
    }
}

/// Serialises `data` as one line of JSON.
pub fn json_line(data: &impl Serialize) -> String {
    serde_json::to_string(data).expect("reports are plain data")
}

/// The overall result of a check, ordered from best to worst.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum Outcome {
    /// Every property has its expected verdict.
    AsExpected,
    /// Nothing unexpected was found, but the search is incomplete or a property is undecided.
    NotExhausted,
    /// A verdict is unexpected or vacuous, or the model panicked.
    NotAsExpected,
}

impl Outcome {
    /// The exit code of the command line.
    pub fn exit_code(self) -> u8 {
        match self {
            Outcome::AsExpected => 0,
            Outcome::NotAsExpected => 1,
            Outcome::NotExhausted => 3,
        }
    }
}

impl CheckReport {
    /// Records that the search used subsumption, which skips a state if another state differs only
    /// by having more messages in flight. The record is stored as an entry in `properties`.
    ///
    /// `tuples` is the number of distinct states if the messages in flight are ignored. `is_merged`
    /// says whether the search also merged states by taking the union of their message sets.
    #[doc(hidden)]
    pub fn note_subsumption(&mut self, tuples: usize, is_merged: bool) {
        let (name, reason) = Subsumption { tuples, is_merged }.verdict();
        self.note_reduction(name, vec![reason]);
    }

    /// Lists an assumption of the search, which holds if the search was exhaustive.
    pub(crate) fn note_reduction(&mut self, name: &'static str, reason: Vec<String>) {
        self.properties.push(PropertyReport {
            name,
            kind: "reduction",
            expected: true,
            holds: self.exhausted.then_some(true),
            vacuous: false,
            counterexample: None,
            reason,
            address: None,
        });
    }

    pub(crate) fn subsumption(&self) -> Option<Subsumption> {
        let mut verdicts = self.properties.iter();
        verdicts.find_map(|it| Subsumption::of_released(it.name, &it.reason))
    }

    pub(crate) fn stop(&self) -> Option<Stop> {
        Stop::of_released(self.stopped.as_deref()?)
    }

    /// The number of distinct states if the messages in flight are ignored. `None` unless the
    /// search used subsumption.
    ///
    /// Subsumption drops a state if another state differs only by having more messages in flight.
    /// That lowers [`States::unique`]. It does not lower this count, because the two states are
    /// equal once their messages are ignored.
    pub fn tuples(&self) -> Option<usize> {
        self.subsumption().map(|it| it.tuples)
    }

    /// Whether the search merged states by taking the union of their message sets. A merged state
    /// may be unreachable.
    pub fn is_merged(&self) -> bool {
        self.subsumption().is_some_and(|it| it.is_merged)
    }

    pub(crate) fn has_liveness(&self) -> bool {
        self.properties.iter().any(|it| is_liveness(it.kind))
    }

    /// Whether the report has liveness properties, and all of them are decided.
    pub(crate) fn decides_liveness(&self) -> bool {
        let is_open = |it: &PropertyReport| is_liveness(it.kind) && it.holds.is_none();
        self.has_liveness() && !self.properties.iter().any(is_open)
    }

    /// The overall result. If `properties` is empty, nothing was checked, and the result is never
    /// `AsExpected`.
    pub fn outcome(&self) -> Outcome {
        self.outcome_if(self.exhausted || self.stop().is_some_and(Stop::is_requested))
    }

    /// Like `outcome`, but the caller decides whether the search counts as complete.
    pub(crate) fn outcome_if(&self, is_complete: bool) -> Outcome {
        let properties = self.properties.iter().map(|p| self.outcome_of(p));
        let least = match (&self.panic, is_complete && !self.properties.is_empty()) {
            (Some(_), _) => Outcome::NotAsExpected,
            (None, true) => Outcome::AsExpected,
            (None, false) => Outcome::NotExhausted,
        };
        properties.fold(least, Outcome::max)
    }

    /// The command-line arguments that select this model, this instance and its overridden
    /// parameters.
    pub fn arguments(&self) -> Vec<String> {
        // `self.instance` is the instance's name, followed by `name=value` for each override.
        let mut words = self.instance.split(' ');
        let instance = words.next().unwrap_or_default();
        let changed = words.filter_map(|word| Some(word.split_once('=')?.0));
        let flags = changed.flat_map(|name| {
            let values = match &self.parameters[name] {
                Value::Array(values) => &values[..],
                value => slice::from_ref(value),
            };
            let flag = format!("--{}", name.replace('_', "-"));
            let texts = values.iter().map(|value| match value {
                Value::String(text) => text.clone(),
                other => other.to_string(),
            });
            texts.flat_map(move |text| [flag.clone(), text])
        });
        let named = [self.model, "--instance", instance].map(str::to_owned);
        named.into_iter().chain(flags).collect()
    }

    /// The result for one property. An undecided property gives [`Outcome::NotExhausted`].
    pub fn outcome_of(&self, property: &PropertyReport) -> Outcome {
        match property.holds {
            None => Outcome::NotExhausted,
            Some(holds) if holds == property.expected && !property.is_worthless() => {
                Outcome::AsExpected
            }
            Some(_) => Outcome::NotAsExpected,
        }
    }
}

impl MutantReport {
    /// The overall result. The check fails if the mutant survives, or panics before it is detected.
    pub fn outcome(&self) -> Outcome {
        match (self.found, self.complete, &self.panic) {
            (true, ..) => Outcome::AsExpected,
            (false, true, _) | (false, _, Some(_)) => Outcome::NotAsExpected,
            (false, false, None) => Outcome::NotExhausted,
        }
    }
}

/// Turns a search's result into a report. `describe` formats a run.
pub fn check_report<M>(
    named: Named,
    engine: Engine,
    claimed: &Claimed<M>,
    exploration: &Exploration<M>,
    describe: impl Fn(&M, &Run<M>) -> RunReport,
) -> CheckReport
where
    M: Model<State: PartialEq, Action: Clone + Debug + PartialEq>,
{
    report_of_parts(named, engine, claimed.parts(), exploration, None, describe)
}

/// Like [`check_report`]. If `only` names a property, the report omits all other verdicts.
pub(crate) fn report_of_parts<M>(
    (name, instance, parameters): Named,
    engine: Engine,
    (model, properties, fairness): Parts<'_, M>,
    exploration: &Exploration<M>,
    only: Option<&str>,
    describe: impl Fn(&M, &Run<M>) -> RunReport,
) -> CheckReport
where
    M: Model<State: PartialEq, Action: Clone + Debug + PartialEq>,
{
    let panic = exploration.panic.as_ref();
    let panic = panic.map(|panic| PanicReport::new(panic, model, &describe));
    let property = |verdict: &Verdict<M>| {
        let run = verdict.counterexample();
        let to_bound = (verdict.witness.as_ref()).filter(|_| verdict.answer == Answer::Undecided);
        let reason =
            to_bound.map(|run| [vec![TO_BOUND.to_owned()], describe(model, run).actions()]);
        let counterexample = run.map(|run| describe(model, run));
        let facts = run.zip(counterexample.as_ref());
        let facts = facts.map(|(run, it)| facts::of(model, &verdict.property, run, it));
        PropertyReport {
            name: verdict.property.name,
            kind: verdict.property.condition.kind(),
            expected: verdict.property.expected,
            holds: match verdict.answer {
                Answer::Holds => Some(true),
                Answer::Fails => Some(false),
                Answer::Undecided => None,
            },
            vacuous: verdict.is_vacuous,
            counterexample,
            reason: facts.unwrap_or_else(|| reason.unwrap_or_default().concat()),
            address: run
                .or(to_bound)
                .map(|run| address_of_run(DEFAULT_ADDRESS, model, run)),
        }
    };
    let names = properties.iter().map(|property| property.name);
    let unchecked = names.filter(|name| exploration.verdict(name).is_none());
    let progress = exploration.progress;
    CheckReport {
        model: name,
        instance,
        parameters,
        engine,
        exhausted: exploration.exhausted(),
        stopped: exploration.end.stopped(),
        panic,
        states: States {
            unique: progress.unique,
            generated: progress.generated,
            depth: progress.depth,
            in_orbits: None,
        },
        collision_chance: exploration.collision_chance(),
        fairness: (fairness.iter())
            .map(|assumption| FairnessReport {
                name: assumption.name,
                strength: assumption.strength,
            })
            .collect(),
        seconds: progress.elapsed.as_secs_f64(),
        properties: (exploration.verdicts.iter())
            .filter(|verdict| only.is_none_or(|name| name == verdict.property.name))
            .map(property)
            .collect(),
        unchecked: unchecked.collect(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn report(exhausted: bool, expected: bool, holds: Option<bool>) -> CheckReport {
        CheckReport {
            model: "a model",
            instance: "an instance".into(),
            parameters: serde_json::Value::Null,
            engine: Engine::Quorate,
            exhausted,
            stopped: None,
            panic: None,
            states: States {
                unique: 1,
                generated: 1,
                depth: 1,
                in_orbits: None,
            },
            collision_chance: 0.0,
            fairness: Vec::new(),
            seconds: 0.0,
            unchecked: Vec::new(),
            properties: vec![PropertyReport {
                name: "a property",
                kind: "always",
                expected,
                holds,
                vacuous: false,
                counterexample: None,
                reason: Vec::new(),
                address: None,
            }],
        }
    }

    #[test]
    fn a_claim_that_comes_out_otherwise_is_exit_code_1_and_an_undecided_one_3() {
        let exit_code = |report: CheckReport| report.outcome().exit_code();
        assert_eq!(exit_code(report(true, true, Some(true))), 0);
        assert_eq!(exit_code(report(true, true, Some(false))), 1);
        // The property holds, although a violation was expected.
        assert_eq!(exit_code(report(true, false, Some(true))), 1);
        // A counterexample counts even if the search is incomplete.
        assert_eq!(exit_code(report(false, true, Some(false))), 1);
        // The property is undecided, because the search hit a bound of the model or was stopped.
        assert_eq!(exit_code(report(true, true, None)), 3);
        assert_eq!(exit_code(report(false, true, None)), 3);
        // A vacuous property fails the check.
        let mut vacuous = report(true, true, Some(true));
        vacuous.properties[0].vacuous = true;
        assert_eq!(exit_code(vacuous), 1);
        // A panic fails the check regardless of earlier verdicts.
        let mut panicked = report(false, true, Some(true));
        panicked.panic = Some(panic_report());
        assert_eq!(exit_code(panicked), 1);
        // Every verdict is the expected one, but not every state was visited.
        assert_eq!(exit_code(report(false, true, Some(true))), 3);
    }

    #[test]
    fn a_mutant_that_survives_or_panics_is_exit_code_1_and_an_unfinished_search_3() {
        let exit_code = |found, complete, panic| {
            let report = MutantReport {
                model: "a model",
                mutant: "a mutant",
                breaks: "a property",
                instance: "an instance",
                found,
                panic,
                steps: None,
                seconds: 0.0,
                summary: "",
                complete,
                counterexample: None,
                reason: Vec::new(),
                address: None,
            };
            report.outcome().exit_code()
        };
        assert_eq!(exit_code(true, true, None), 0);
        assert_eq!(exit_code(false, true, None), 1);
        assert_eq!(exit_code(false, false, None), 3);
        assert_eq!(exit_code(true, false, Some(panic_report())), 0);
        assert_eq!(exit_code(false, false, Some(panic_report())), 1);
    }

    fn panic_report() -> PanicReport {
        PanicReport {
            message: "a bug".to_owned(),
            run: None,
            action: None,
        }
    }
}
