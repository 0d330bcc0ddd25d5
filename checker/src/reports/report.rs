//! The results of checks as data. The command line prints them as JSON lines or as tables.

use std::fmt::Debug;
use std::sync::atomic::Ordering;

pub use quorate_engine::check::Stop;
use serde::ser::SerializeMap;
use serde::{Serialize, Serializer};
use serde_json::Value;
use stateright::Model;

use super::address::{DEFAULT_ADDRESS, address_of_run};
use super::facts;
use super::presentation::Presentation;
pub use super::run::{RunReport, StepReport};
use super::summaries::{MutantSummary, Named};
pub use super::times::WorstCase;
use crate::properties::{Answer, End, Exploration, Panic, Parts, Run, Strength, Verdict};
use crate::search::actors::Walked;
pub use crate::search::strays::StrayMessage;
use crate::search::{Engine, Settings};

pub(crate) const DECLARED: &str = "The model declares that this property fails.";
const TO_BOUND: &str = "This run uses up a bound of the model before it reaches the goal:";

/// The name of the verdict that `--engine stateright` adds to a report, of the kind "reduction".
#[doc(hidden)]
pub const SAME_STATES: &str = "Stateright and Quorate reach the same states";

/// The name of the verdict that `--confirm-liveness` adds.
#[doc(hidden)]
pub const SAME_WORST_CASES: &str = "Stateright and Quorate find the same worst cases";

/// The verdicts on the assumptions of a search with subsumption, and of one that also merges states.
const SUBSUMES: &str = "no guard or invariant depends on a message's absence";
const MERGES: &str = "merged states only prove invariants";

/// Whether a [`PropertyReport::kind`] denotes a liveness property.
#[doc(hidden)]
pub fn is_liveness(kind: &str) -> bool {
    [
        "eventually",
        "leads to",
        "infinitely often",
        "eventually always",
        "stays reachable",
    ]
    .contains(&kind)
}

/// The result of checking one instance of one model. `--format json` prints it.
#[derive(Clone, Debug, Default, Serialize)]
#[non_exhaustive]
pub struct Report {
    /// The model's name.
    pub model: &'static str,
    /// The instance's name.
    pub instance: String,
    /// All parameters of the instance.
    pub parameters: Value,
    /// The engine that ran the search.
    pub engine: Engine,
    /// Whether every reachable state within the model's boundary was visited.
    pub exhausted: bool,
    /// Why the search stopped, if it did not visit every reachable state.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stopped: Option<Stop>,
    /// The panic that ended the search, if the model's code panicked.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub panic: Option<PanicReport>,
    /// The counts of visited states.
    pub states: States,
    /// The number of distinct states if the messages in flight are ignored. `None` unless the
    /// search used subsumption.
    ///
    /// Subsumption drops a state if another state differs only by having more messages in flight.
    /// That lowers [`States::unique`], but not this count.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tuples: Option<usize>,
    /// Whether the search merged states that differ only in their messages. A merged state has the
    /// messages of all those states, and may be unreachable.
    #[serde(skip)]
    pub is_merged: bool,
    /// An upper bound on the probability of a fingerprint collision.
    pub collision_chance: f64,
    /// The fairness assumptions of the liveness properties.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub fairness: Vec<FairnessReport>,
    /// The duration of the search, in seconds.
    pub seconds: f64,
    /// The verdict on each property that the engine can check. In JSON, the field
    /// `liveness_checked` follows it.
    #[serde(flatten, serialize_with = "with_liveness_checked")]
    pub properties: Vec<PropertyReport>,
    /// The properties that were skipped, because the engine or symmetry reduction does not support
    /// them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub unchecked: Vec<&'static str>,
    /// The worst-case time to reach each liveness goal, computed from the timers' durations.
    pub worst_cases: Vec<WorstCase>,
    /// The user can restrict an actor model, for example by bounding its states. These notes say
    /// which steps each restriction removed, and which timers never fired.
    pub restrictions: Vec<String>,
    /// The messages that actors send to an id that is no actor, no client and has no
    /// [name](crate::ModelCheck::actor_names). There is one for each sender and receiver.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub stray_messages: Vec<StrayMessage>,
    /// A note on how the search used symmetry between actors, or why it used none.
    pub symmetry: Option<String>,
    /// A note on how far the round-by-round search (`by_rounds`) got, or why it was not used.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rounds: Option<String>,
    /// The reductions with which `--engine stateright` has searched.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub reductions: Vec<&'static str>,
    /// An actor model's assumption about message delays.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub timing: Option<&'static str>,
    /// An actor model's assumption about the writes that a crash loses. `None` if no actor restarts.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub disks: Option<&'static str>,
    /// What happened in the random walks of an actor model.
    #[doc(hidden)]
    #[serde(rename = "walks", skip_serializing_if = "Option::is_none")]
    pub walked: Option<Walked>,
    /// The seeds of the random walks, if any were taken.
    #[serde(flatten)]
    pub seeds: Option<Seeds>,
    /// If the search stopped with [`Stop::Growth`], the lines of a warning that names the parts of
    /// the state that keep growing.
    #[serde(skip)]
    pub(crate) growth: Vec<String>,
    /// The unchecked demands that do not fail an assertion.
    #[serde(skip)]
    pub(crate) excused: Vec<&'static str>,
    /// Whether one of `unchecked` is a demand that the user has not deselected.
    #[serde(skip)]
    pub(crate) omits_demand: bool,
    /// The properties that are undecided for a cause which their verdicts name.
    #[serde(skip)]
    pub(crate) refused: Vec<&'static str>,
}

fn with_liveness_checked<S: Serializer>(all: &[PropertyReport], to: S) -> Result<S::Ok, S::Error> {
    let mut fields = to.serialize_map(Some(2))?;
    fields.serialize_entry("properties", all)?;
    fields.serialize_entry("liveness_checked", &decides_liveness(all))?;
    fields.end()
}

/// Whether there are liveness properties, and all of them are decided.
pub(crate) fn decides_liveness(properties: &[PropertyReport]) -> bool {
    let mut liveness = properties
        .iter()
        .filter(|it| is_liveness(it.kind))
        .peekable();
    liveness.peek().is_some() && liveness.all(|it| it.holds.is_some())
}

/// The seeds of the random walks that were taken. If a violation ends the simulation, the last walk
/// is the one that found it.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize)]
pub struct Seeds {
    /// The seed of the first walk.
    pub first_seed: u64,
    /// The seed of the last walk.
    pub last_seed: u64,
}

impl Seeds {
    /// The seeds of `count` walks, or `None` if there are none.
    #[doc(hidden)]
    pub fn of(first_seed: u64, count: u64) -> Option<Self> {
        Some(Self {
            first_seed,
            last_seed: first_seed + count.checked_sub(1)?,
        })
    }

    /// The number of walks.
    pub fn count(self) -> u64 {
        self.last_seed - self.first_seed + 1
    }
}

/// How many states were visited.
#[derive(Clone, Copy, Debug, Default, Serialize)]
pub struct States {
    /// Distinct states.
    pub unique: usize,
    /// The number of generated states, including initial states and duplicates.
    pub generated: usize,
    /// The number of breadth-first levels. For Stateright's depth-first search, it is the number of
    /// states on the longest run that was explored.
    pub depth: usize,
}

/// A fairness assumption.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq, Serialize)]
pub struct FairnessReport {
    /// The assumption's name.
    pub name: &'static str,
    /// Weak or strong fairness.
    pub strength: Strength,
    /// The assumption's [title](Presentation::titles), or else its name.
    pub title: &'static str,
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
    fn new<M: Model<Action: Debug>>(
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
    /// Whether the property holds in a model that is too small for any bug to violate it.
    #[serde(rename = "trivial", skip_serializing_if = "std::ops::Not::not")]
    pub is_trivial: bool,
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
    /// The property's [title](Presentation::titles), or else its name.
    pub title: &'static str,
    /// The [explanation](Presentation::reasons) of an expected violation.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub why_expected: Option<String>,
}

impl PropertyReport {
    /// The verdict on a property that is expected to hold, without a run or a reason.
    #[doc(hidden)]
    pub fn new(name: &'static str, kind: &'static str, holds: Option<bool>) -> Self {
        Self {
            name,
            kind,
            expected: true,
            holds,
            vacuous: false,
            is_trivial: false,
            counterexample: None,
            reason: Vec::new(),
            address: None,
            title: name,
            why_expected: None,
        }
    }

    fn of<M: Model<State: PartialEq, Action: Clone + Debug + PartialEq>>(
        verdict: &Verdict<M>,
        model: &M,
        describe: &impl Fn(&M, &Run<M>) -> RunReport,
    ) -> Self {
        let property = &verdict.property;
        let holds = (verdict.answer != Answer::Undecided).then(|| verdict.holds());
        let mut report = Self {
            expected: property.expected,
            vacuous: verdict.is_vacuous,
            is_trivial: false,
            ..Self::new(property.name, property.condition.kind(), holds)
        };
        let Some(run) = verdict.witness.as_ref().filter(|_| !verdict.holds()) else {
            return report;
        };
        let described = describe(model, run);
        if verdict.answer == Answer::Fails {
            report.reason = facts::of(model, property, run, &described);
            report.counterexample = Some(described);
        } else {
            report.reason = [vec![TO_BOUND.to_owned()], described.actions()].concat();
        }
        report.address = Some(address_of_run(DEFAULT_ADDRESS, model, run));
        report
    }

    /// The result for this property. An undecided property gives [`Outcome::NotExhausted`].
    pub fn outcome(&self) -> Outcome {
        match self.holds {
            None => Outcome::NotExhausted,
            Some(holds) if holds == self.expected && !self.is_worthless() => Outcome::AsExpected,
            Some(_) => Outcome::NotAsExpected,
        }
    }

    pub(crate) fn is_of_subsumption(&self) -> bool {
        [SUBSUMES, MERGES].contains(&self.name)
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
#[derive(Clone, Debug, Default, Serialize)]
#[non_exhaustive]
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
    /// The [title](Presentation::titles) of the property that the mutant must violate.
    pub breaks_title: &'static str,
    /// The number of distinct states that the search visited.
    #[serde(skip)]
    pub states: usize,
    /// The seeds of the random walks, if any were taken.
    #[serde(flatten)]
    pub seeds: Option<Seeds>,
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
#[doc(hidden)]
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

impl Report {
    /// The overall result. If `properties` is empty, nothing was checked, and the result is never
    /// `AsExpected`.
    pub fn outcome(&self) -> Outcome {
        let least = if self.panic.is_some() {
            Outcome::NotAsExpected
        } else if self.is_complete() && !self.properties.is_empty() && !self.omits_demand {
            Outcome::AsExpected
        } else {
            Outcome::NotExhausted
        };
        let properties = self.properties.iter().map(PropertyReport::outcome);
        properties.fold(least, Outcome::max)
    }

    /// True if the search visited every state or if it stopped where the user asked.
    pub(crate) fn is_complete(&self) -> bool {
        self.exhausted || self.stopped.is_some_and(Stop::is_requested)
    }

    /// Whether the model has a liveness property that this search has checked.
    pub(crate) fn has_liveness(&self) -> bool {
        self.properties.iter().any(|it| is_liveness(it.kind))
    }

    /// Whether the search stopped at a limit, which a smaller model or a higher limit may avoid.
    #[doc(hidden)]
    pub fn has_reached_limit(&self) -> bool {
        match self.stopped {
            Some(Stop::Search(end)) => matches!(end, End::Memory | End::Time | End::Interrupted),
            stop => matches!(stop, Some(Stop::States | Stop::Growth)),
        }
    }

    /// Whether the verdict of each undecided property names the cause.
    pub(crate) fn explains_undecided(&self) -> bool {
        let mut undecided = self.properties.iter().filter(|it| it.holds.is_none());
        !self.refused.is_empty() && undecided.all(|it| self.refused.contains(&it.name))
    }

    /// Whether some run violates a property unexpectedly, or makes the model panic. A failed
    /// reachability property does not count, because it has no run that demonstrates a bug.
    pub(crate) fn shows_bug(&self) -> bool {
        let is_bug = |it: &PropertyReport| {
            it.expected && it.holds == Some(false) && !["sometimes", "some step"].contains(&it.kind)
        };
        self.panic.is_some() || self.properties.iter().any(is_bug)
    }

    /// Whether the planted bug has shown: in a run, or by making its witness unreachable.
    pub(crate) fn shows(&self, mutant: &MutantSummary) -> bool {
        let is_broken = |it: &PropertyReport| it.name == mutant.breaks && it.holds == Some(false);
        self.shows_bug() || self.properties.iter().any(is_broken)
    }

    /// The result for `mutant`, whose model this report is about.
    #[doc(hidden)]
    pub fn into_mutant(self, mutant: &MutantSummary) -> MutantReport {
        let mut verdicts = self.properties.into_iter();
        let verdict = verdicts.find(|verdict| verdict.name == mutant.breaks);
        let (holds, counterexample, reason, address) = verdict
            .map(|it| (it.holds, it.counterexample, it.reason, it.address))
            .unwrap_or_default();
        let steps = counterexample.as_ref().map(|run| run.steps.len());
        let fails_assertion = (self.panic.as_ref().zip(mutant.assertion()))
            .is_some_and(|(panic, message)| panic.message.contains(message));
        MutantReport {
            model: mutant.model,
            mutant: mutant.mutant,
            breaks: mutant.breaks,
            instance: mutant.instance,
            // Do not test `counterexample` here. A mutant is also caught if it makes a required
            // state unreachable, and that failure has no counterexample.
            found: holds == Some(false) || fails_assertion,
            panic: self.panic,
            steps,
            seconds: self.seconds,
            summary: mutant.summary,
            // A finished search can still leave the property undecided: a run may have hit a bound
            // of the model, or a reduction may have failed its soundness check. In those cases
            // `holds` is `None` and `reason` is not empty, and the result counts as incomplete.
            complete: (holds.is_some() || reason.is_empty())
                && matches!(
                    self.stopped,
                    None | Some(Stop::Search(End::Found) | Stop::Decided)
                ),
            counterexample,
            reason,
            address,
            breaks_title: mutant.breaks,
            states: self.states.unique,
            seeds: self.seeds,
        }
    }
}

/// The methods that build a report.
#[doc(hidden)]
impl Report {
    /// Turns a search's result into a report. `describe` formats a run.
    pub(crate) fn new<M: Model<State: PartialEq, Action: Clone + Debug + PartialEq>>(
        (name, instance, parameters): Named,
        (model, properties, fairness): Parts<'_, M>,
        exploration: &Exploration<M>,
        describe: impl Fn(&M, &Run<M>) -> RunReport,
    ) -> Self {
        let names = properties.iter().map(|property| property.name);
        let unchecked = names.filter(|name| exploration.verdict(name).is_none());
        let fairness = fairness.iter().map(|assumption| FairnessReport {
            name: assumption.name,
            strength: assumption.strength,
            title: assumption.name,
        });
        let verdicts = exploration.verdicts.iter();
        let (progress, panic) = (exploration.progress, exploration.panic.as_ref());
        Self {
            model: name,
            instance,
            parameters,
            exhausted: exploration.exhausted(),
            stopped: (!exploration.exhausted()).then_some(Stop::Search(exploration.end)),
            panic: panic.map(|panic| PanicReport::new(panic, model, &describe)),
            states: States {
                unique: progress.unique,
                generated: progress.generated,
                depth: progress.depth,
            },
            collision_chance: exploration.collision_chance(),
            fairness: fairness.collect(),
            seconds: progress.elapsed.as_secs_f64(),
            properties: verdicts
                .map(|it| PropertyReport::of(it, model, &describe))
                .collect(),
            unchecked: unchecked.collect(),
            ..Self::default()
        }
    }

    /// Adds the titles, and the explanation of each expected violation.
    pub fn present(&mut self, presentation: &Presentation) {
        for assumption in &mut self.fairness {
            assumption.title = presentation.title(assumption.name);
        }
        for property in &mut self.properties {
            property.title = presentation.title(property.name);
            if property.holds == Some(false) && !property.expected {
                let reason = presentation.reason(self.model, property.name);
                property.why_expected = Some(reason.unwrap_or_else(|| DECLARED.to_owned()));
            }
        }
    }

    /// Records that the search used subsumption, and lists its assumption as a verdict.
    pub fn note_subsumption(&mut self, tuples: usize, is_merged: bool) {
        (self.tuples, self.is_merged) = (Some(tuples), is_merged);
        let name = if is_merged { MERGES } else { SUBSUMES };
        self.note_reduction(name, vec![format!("{tuples} tuples")]);
    }

    /// Lists an assumption of the search, which holds if the search was exhaustive.
    pub(crate) fn note_reduction(&mut self, name: &'static str, reason: Vec<String>) {
        self.properties.push(PropertyReport {
            reason,
            ..PropertyReport::new(name, "reduction", self.exhausted.then_some(true))
        });
    }

    /// Changes the stop reason to `Stop::States` if the state limit was exceeded. The search itself
    /// reports `End::Memory` for both the state limit and the memory limit.
    pub(crate) fn note_states_max(&mut self, settings: &Settings<'_>) {
        let is_exceeded = self.states.unique > settings.states_max
            || (settings.exceeds_states_max).is_some_and(|flag| flag.load(Ordering::Relaxed));
        if is_exceeded && self.stopped == Some(Stop::Search(End::Memory)) {
            self.stopped = Some(Stop::States);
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

#[cfg(test)]
mod tests {
    use super::*;

    fn report(exhausted: bool, expected: bool, holds: Option<bool>) -> Report {
        let property = PropertyReport {
            expected,
            ..PropertyReport::new("a property", "always", holds)
        };
        Report {
            exhausted,
            properties: vec![property],
            ..Report::default()
        }
    }

    #[test]
    fn a_claim_that_comes_out_otherwise_is_exit_code_1_and_an_undecided_one_3() {
        let exit_code = |report: Report| report.outcome().exit_code();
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
                found,
                panic,
                complete,
                ..MutantReport::default()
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
