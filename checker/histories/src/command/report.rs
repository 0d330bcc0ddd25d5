//! Reports the verdicts on one file, as text or as JSON.

use std::fmt::Display;

use itertools::Itertools;
use quorate::consistency::{Budget, Consistency, Least};
use quorate_checker::cli::Format;
use quorate_checker::report::Outcome;
use serde::{Serialize, Serializer};

use super::question::Question;
use super::watch::{Message, Output};
use crate::datum::AsEdn;
use crate::history::{
    Assumptions, DEPENDS_ON_TIES, FileHistory, Finding, Hints, Judgement, Reason, ToldOperation,
    WithoutNilReads,
};
use crate::picture;
use crate::text::{abridged, counted};
use crate::workloads::{Summary, Workload};

/// The text report truncates long lists, such as the operations of a violation, to this length.
const SHOWN_MAX: usize = 24;

/// The maximum length of a key or a value in the text report, in characters.
const VALUE_MAX: usize = 200;

/// The reason why a history without results is undecided.
pub(super) const NO_EFFECT: &str = "nothing took effect";

/// The verdicts of `--consistency all`.
#[derive(Default)]
pub(super) struct Models {
    pub holding: Vec<Consistency>,
    pub violated: Vec<Consistency>,
    pub undecided: Vec<Consistency>,
}

impl Models {
    pub fn insert(&mut self, model: Consistency, holds: Option<bool>) {
        match holds {
            Some(true) => self.holding.push(model),
            Some(false) => self.violated.push(model),
            None => self.undecided.push(model),
        }
    }

    /// Infers whether the history satisfies the consistency model `model`. It does if a stronger
    /// model holds, and it does not if a weaker model is violated.
    pub fn implied(&self, model: Consistency) -> Option<bool> {
        if self.holding.iter().any(|holding| holding.implies(model)) {
            return Some(true);
        }
        (self.violated.iter().any(|weaker| model.implies(*weaker))).then_some(false)
    }

    fn strongest(&self) -> Vec<Consistency> {
        let is_strongest = |model: &Consistency| {
            let mut others = self.holding.iter().filter(|other| *other != model);
            !others.any(|other| other.implies(*model))
        };
        self.holding.iter().copied().filter(is_strongest).collect()
    }
}

#[derive(Serialize)]
struct JsonLine<'a> {
    file: &'a str,
    kind: &'static str,
    /// `None` if the verdict covers all objects in the history.
    #[serde(skip_serializing_if = "Option::is_none")]
    object: Option<&'a str>,
    operations: usize,
    #[serde(flatten)]
    answer: Answer<'a>,
    assumed: &'a Assumptions,
    /// The violation would disappear if the checked object started with this value (in EDN).
    #[serde(skip_serializing_if = "Option::is_none")]
    holds_with_initial: Option<String>,
    /// Whether the violation disappears if events with equal times are treated as concurrent.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    depends_on_ties: bool,
    /// If the violation depends on a read that returned nil, this is the verdict that the history
    /// would get with `--ignore-nil-reads`.
    #[serde(skip_serializing_if = "Option::is_none")]
    without_nil_reads: Option<WithoutNilReads>,
}

#[derive(Serialize)]
#[serde(untagged)]
enum Answer<'a> {
    Judgement {
        consistency: String,
        verdict: &'static str,
        #[serde(skip_serializing_if = "Option::is_none")]
        reason: Option<String>,
        #[serde(flatten)]
        evidence: Option<&'a Reason>,
        #[serde(skip_serializing_if = "Option::is_none")]
        violation: Option<&'a [ToldOperation]>,
    },
    Strongest {
        strongest: Vec<&'static str>,
        holding: Vec<&'static str>,
        violated: Vec<&'static str>,
        undecided: Vec<&'static str>,
        /// The reason for each undecided model.
        #[serde(serialize_with = "as_object", skip_serializing_if = "Vec::is_empty")]
        reasons: Vec<(&'static str, String)>,
    },
    Least {
        consistency: &'static str,
        verdict: &'static str,
        #[serde(skip_serializing_if = "Option::is_none")]
        reason: Option<String>,
        least: Option<u64>,
    },
    Workload {
        workload: String,
        verdict: &'static str,
        #[serde(skip_serializing_if = "Option::is_none")]
        reason: Option<&'static str>,
        #[serde(serialize_with = "as_object")]
        counts: Vec<(String, usize)>,
        #[serde(serialize_with = "as_object")]
        anomalies: Vec<(&'static str, &'a [String])>,
        #[serde(skip_serializing_if = "Option::is_none")]
        note: Option<&'static str>,
    },
}

fn as_object<S: Serializer>(
    entries: &[(impl Serialize, impl Serialize)],
    serializer: S,
) -> Result<S::Ok, S::Error> {
    serializer.collect_map(entries.iter().map(|(key, value)| (key, value)))
}

fn verdict(holds: Option<bool>) -> &'static str {
    match holds {
        Some(true) => "holds",
        Some(false) => "violated",
        None => "undecided",
    }
}

/// A verdict as text, followed by the reason if it is undecided.
fn explained(holds: Option<bool>, reason: Option<&str>) -> String {
    match reason {
        Some(reason) => format!("{}, because {reason}", verdict(holds)),
        None => verdict(holds).to_owned(),
    }
}

pub(super) struct Report<'a> {
    file: &'a str,
    history: &'a dyn FileHistory,
    budget: Budget,
    format: Format,
    output: &'a Output,
}

impl<'a> Report<'a> {
    /// Prints the report's heading. Then prints what the checker assumed about the file, such as
    /// its format and the object's initial value.
    pub fn begin(
        file: &'a str,
        history: &'a dyn FileHistory,
        question: Question,
        budget: Budget,
        format: Format,
        output: &'a Output,
    ) -> Self {
        let report = Self {
            file,
            history,
            budget,
            format,
            output,
        };
        let kind = history.object_kind();
        report.line(format!(
            "{file}: {kind}, {}, {}",
            counted(history.operations(), "operation"),
            counted(history.sessions(), "process"),
        ));
        let assumed = history.assumptions();
        let parts = [
            Some(format!("format {}", assumed.format)),
            assumed.object.map(|object| format!("object {object}")),
            assumed.keys.map(|keys| format!("keys {keys}")),
            (assumed.initial.as_ref()).map(|value| format!("initial value {value}")),
            assumed.reordered.then(|| "order by time".to_owned()),
        ];
        report.paragraph(format!("  assumed: {}", parts.iter().flatten().join(", ")));
        for note in &assumed.notes {
            report.note(note);
        }
        if !matches!(question, Question::Workload(_)) {
            let workloads = match kind {
                "set" => "set, set-full, g-set or broadcast",
                "counter" => "counter, g-counter or pn-counter",
                "queue" => "queue",
                _ => return report,
            };
            report.note(&format!(
                "To check eventual consistency instead, use --workload {workloads}."
            ));
        }
        report
    }

    fn line(&self, line: String) {
        if self.format == Format::Table {
            self.output.send(Message::Line(line));
        }
    }

    fn paragraph(&self, text: String) {
        if self.format == Format::Table {
            self.output.send(Message::Paragraph(text));
        }
    }

    fn note(&self, note: &str) {
        self.paragraph(format!("  note: {note}"));
    }

    /// Shows `check` as the current activity in the progress line.
    pub fn stage(&self, check: impl Display) {
        (self.output).send(Message::Stage(format!("checking {check}")));
    }

    fn outcome(&self, holds: Option<bool>) {
        self.output.send(Message::Outcome(match holds {
            Some(true) => Outcome::AsExpected,
            Some(false) => Outcome::NotAsExpected,
            None => Outcome::NotExhausted,
        }));
    }

    /// Why the check of `model` reached no verdict.
    fn reason(&self, model: Consistency) -> String {
        if self.history.has_results() {
            self.history.limit(model, self.budget)
        } else {
            NO_EFFECT.to_owned()
        }
    }

    fn object_line(&self, object: Option<&str>, operations: usize, text: &str) {
        self.line(match object.map(|object| abridged(object, VALUE_MAX)) {
            Some(object) => format!("  {object}: {text} ({})", counted(operations, "operation")),
            None => format!("  {text}"),
        });
    }

    /// Finishes the report of one verdict. The text format prints `hints`, the likely causes of a
    /// violation. The JSON format prints `answer` and `hints` together on one line.
    ///
    /// `part` is (name of the checked object, number of checked operations).
    fn end(&self, part: (Option<&str>, usize), answer: Answer<'_>, hints: &Hints) {
        let initial = (hints.initial.as_ref()).map(|initial| AsEdn(initial).to_string());
        let (effect, violation) = match answer {
            Answer::Judgement { .. } | Answer::Workload { .. } => {
                ("This violation disappears", "This violation")
            }
            _ => (
                "The history is linearizable",
                "The violation of linearizability",
            ),
        };
        if let Some(initial) = &initial {
            let initial = abridged(initial, VALUE_MAX);
            self.line(format!("  note: {effect} with --initial '{initial}'."));
        }
        if let Some(verdict) = hints.without_nil_reads {
            let rest = match verdict {
                WithoutNilReads::Holds => "finds no violation",
                WithoutNilReads::Violated => "finds another violation",
                WithoutNilReads::Undecided => "needs more --steps to decide",
            };
            self.note(&format!(
                "{violation} depends on a read of nil, which Knossos accepts in any state. With \
                 --ignore-nil-reads, the check does the same and {rest}."
            ));
        }
        if hints.depends_on_ties {
            self.note(match self.history.assumptions().overlaps_ties {
                true => {
                    "The verdict depends on a tie: several processes complete an operation and \
                     invoke the next one at the same time. Record finer times."
                }
                false => {
                    "The violation depends on a tie: events with the same time were taken in the \
                     order of their lines. If that order is arbitrary, use --overlap-ties."
                }
            });
        }
        if self.format == Format::Json {
            let line = JsonLine {
                file: self.file,
                kind: self.history.object_kind(),
                object: part.0,
                operations: part.1,
                answer,
                assumed: self.history.assumptions(),
                holds_with_initial: initial,
                depends_on_ties: hints.depends_on_ties,
                without_nil_reads: hints.without_nil_reads,
            };
            let line = serde_json::to_string(&line).expect("all keys are strings");
            self.output.send(Message::Json(line));
        }
    }

    /// Prints the verdict in `judgement`, and returns a title for a diagram of the history.
    pub fn judgement(
        &self,
        consistency: Consistency,
        judgement: &Judgement,
        hints: &Hints,
    ) -> String {
        let (holds, evidence, violation) = match &judgement.finding {
            Finding::Holds(evidence) => (Some(true), Some(evidence), None),
            Finding::Violated(operations) => (Some(false), None, Some(&operations[..])),
            Finding::Undecided => (None, None, None),
        };
        let reason = match holds {
            Some(_) => None,
            None if hints.depends_on_ties => Some(DEPENDS_ON_TIES.to_owned()),
            None => Some(self.reason(consistency)),
        };
        let text = match (holds, evidence.and_then(|evidence| evidence.implied_by)) {
            (Some(true), Some(stronger)) => format!("{consistency}, because it is {stronger}"),
            (Some(true), None) => consistency.to_string(),
            (Some(false), _) => format!("not {consistency}"),
            (None, _) => format!("{consistency}: {}", explained(holds, reason.as_deref())),
        };
        let object = judgement.object.as_deref();
        self.outcome(holds);
        self.object_line(object, judgement.operations, &text);
        if let Some(operations) = violation {
            self.violation(operations);
        }
        let answer = Answer::Judgement {
            consistency: consistency.to_string(),
            verdict: verdict(holds),
            reason,
            evidence,
            violation,
        };
        self.end((object, judgement.operations), answer, hints);
        let object = object.map(|object| format!(", {object}"));
        format!("{}{}: {text}", self.file, object.unwrap_or_default())
    }

    fn violation(&self, operations: &[ToldOperation]) {
        let hidden = operations.len().saturating_sub(SHOWN_MAX);
        if hidden > 0 {
            self.line(format!(
                "    {} omitted (--format json and --svg show all)",
                counted(hidden, "earlier operation")
            ));
        }
        for line in picture::text(&operations[hidden..]).lines() {
            self.line(format!("    {line}"));
        }
        if self.history.assumptions().reordered {
            self.note("If the lines are in order and the times are wrong, use --ignore-times.");
        }
        match self.history.object_kind() {
            "set" => self.note("The reads leave out elements whose operations are not shown."),
            "multi-register" => self.note(
                "Reads and writes of other keys may be omitted. The history may still satisfy a \
                 weaker isolation level.",
            ),
            _ => {}
        }
    }

    /// Reports one verdict of `--consistency all`. In JSON format, the verdict goes to standard
    /// error, so that standard output has one line for each file.
    pub fn model(&self, model: Consistency, holds: Option<bool>) {
        let file = self.file;
        let reason = holds.is_none().then(|| self.reason(model));
        let verdict = explained(holds, reason.as_deref());
        self.output.send(match self.format {
            Format::Table => Message::Line(format!("  {model}: {verdict}")),
            Format::Json => Message::Aside(format!("{file}: {model}: {verdict}")),
        });
    }

    pub fn strongest(&self, models: &Models, hints: &Hints) {
        let names = |models: &[Consistency]| -> Vec<&str> {
            let all = Consistency::ALL.into_iter();
            let selected = all.filter(|model| models.contains(model));
            selected.map(Consistency::name).collect()
        };
        let (strongest, undecided) = (names(&models.strongest()), names(&models.undecided));
        self.outcome(undecided.is_empty().then_some(true));
        self.paragraph(match strongest.is_empty() {
            true => "  strongest: none".to_owned(),
            false => format!("  strongest: {}", strongest.join(", ")),
        });
        if !undecided.is_empty() {
            self.paragraph(format!("  undecided: {}", undecided.join(", ")));
        }
        let reasons = models.undecided.iter();
        let reasons = reasons.map(|model| (model.name(), self.reason(*model)));
        let answer = Answer::Strongest {
            strongest,
            holding: names(&models.holding),
            violated: names(&models.violated),
            undecided,
            reasons: reasons.collect(),
        };
        self.end((None, self.history.operations()), answer, hints);
    }

    /// Δ-atomicity and k-atomicity each have a parameter that limits how stale a read may be.
    /// Reports the smallest value of that parameter for which the history is consistent. `family`
    /// is the name of the consistency model.
    pub fn least(&self, family: &'static str, parameter: &str, least: Least<u64>, hints: &Hints) {
        // Both models are checked by a search for a linearization.
        let reason = (least == Least::Undecided).then(|| self.reason(Consistency::Linearizable));
        let (holds, least, text) = match least {
            Least::Is(least) => {
                let text = format!("{family}: the smallest {parameter} is {least}");
                (Some(true), Some(least), text)
            }
            Least::None => {
                let text = format!("not {family} for any {parameter}");
                (Some(false), None, text)
            }
            Least::Undecided => {
                let text = format!("{family}: {}", explained(None, reason.as_deref()));
                (None, None, text)
            }
        };
        self.outcome(holds);
        self.line(format!("  {text}"));
        let answer = Answer::Least {
            consistency: family,
            verdict: verdict(holds),
            reason,
            least,
        };
        self.end((None, self.history.operations()), answer, hints);
    }

    pub fn workload(&self, workload: Workload, summary: &Summary) {
        let (holds, reason) = match (summary.is_violated(), summary.undecided) {
            (true, _) => (Some(false), None),
            (false, None) => (Some(true), None),
            (false, reason) => (None, reason),
        };
        let (object, workload) = (summary.object.as_deref(), workload.name());
        let text = format!("workload {workload}: {}", explained(holds, reason));
        self.outcome(holds);
        self.object_line(object, summary.operations, &text);
        let counts = summary.counts.iter();
        let mut checked = counts.clone().map(|(noun, count)| counted(*count, noun));
        self.line(format!("    checked: {}", checked.join(", ")));
        for anomaly in summary.anomalies.iter().filter(|a| !a.items.is_empty()) {
            let (name, meaning, count) = (anomaly.name, anomaly.meaning, anomaly.items.len());
            let allowed = if anomaly.is_violation {
                ""
            } else {
                "; allowed"
            };
            let shown = anomaly.items.iter().take(SHOWN_MAX);
            let mut shown = shown.map(|item| abridged(item, VALUE_MAX)).join(", ");
            if count > SHOWN_MAX {
                shown += ", … (--format json lists all)";
            }
            self.paragraph(format!("    {count} {name} ({meaning}{allowed}): {shown}"));
        }
        let note = summary.has_guessed_final_reads.then_some(
            "The final reads were guessed, because no successful read is marked :final?. They are \
             each process's last read, if it succeeded and began after the last add.",
        );
        if let Some(note) = note {
            self.note(note);
        }
        let anomalies = summary.anomalies.iter();
        let answer = Answer::Workload {
            note,
            workload,
            verdict: verdict(holds),
            reason,
            counts: (counts.map(|(noun, count)| (noun.replace(' ', "_") + "s", *count))).collect(),
            anomalies: anomalies.map(|a| (a.name, &a.items[..])).collect(),
        };
        self.end((object, summary.operations), answer, &summary.hints);
    }
}
