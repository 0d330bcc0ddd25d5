//! Turns the results of the partial-synchrony liveness search into verdicts, and validates each
//! counterexample.

use quorate_checker::quotient::{Quotient, SAME_STEPS};
use quorate_checker::report::{PropertyReport, Report};
use quorate_checker::settled::Settled;
use quorate_checker::{Answer, Condition, Verdict, validate};

use crate::environment::Campaigns;
use crate::ids::model::{IdModel, Kind, Parts, Subject, lifted, outlines};
use crate::ids::scope::Reads;
use crate::ids::subsumption::Mode;
use crate::ids::subsumption::liveness::{Finding, Liveness};
use crate::ids::tables::Tables;
use crate::reductions::reduction::KIND;

/// The name of a built-in property: after stabilisation, the processes must not exchange messages
/// forever without waiting for a timer. Reports list this property only when it is violated.
const DELIVERIES_END: &str = "after stabilisation, deliveries end";

const ENDLESS: &str = "After stabilisation, deliveries go on forever, so no timer fires again.";
const UNCONFIRMED: &str =
    "The search found a run that misses the goal, but a replay does not confirm it.";
const REACHED_BEFORE: &str = "A run can stay outside the goal forever, but may have reached it before. \
    A search from tuples needs a goal that lasts or recurs.";
/// Explains why an invariant is undecided. If an over-approximating search reports this text, the
/// checker runs an exact search next.
pub(super) const UNCONFIRMED_INVARIANT: &str =
    "The search found a violation after stabilisation, but a replay does not confirm it.";
const ONLY_BEFORE: &str = "Checked only before stabilisation.";
const WHEN_QUIESCENT: &str =
    "Checked before stabilisation, and after it whenever no message is in flight.";

/// Liveness results that the report needs in addition to the verdicts.
#[derive(Default)]
pub(super) struct Notes {
    settled: Vec<Settled>,
    /// The undecided properties, each with the reason.
    refused: Vec<(&'static str, String)>,
    endless: Option<PropertyReport>,
    /// The indexes of the invariants that were checked after stabilisation.
    pub evaluated: Vec<usize>,
    /// True if the search may have skipped some orders of message delivery. An invariant that
    /// compares two processes is then fully checked only in states with no message in flight.
    pub skips_pairs: bool,
}

/// Appends the verdicts of the liveness properties to `verdicts`. Also revises the verdicts of
/// invariants that are violated only after stabilisation.
pub(super) fn add_verdicts<'a>(
    (model, properties, fairness): Parts<'_, 'a>,
    liveness: &Liveness<'_>,
    mode: Mode,
    verdicts: &mut Vec<Verdict<IdModel<'a>>>,
) -> Notes {
    let (subject, mut notes) = (model.model.0, Notes::default());
    let tables = subject.system().tables;
    // Counterexamples are validated without symmetry reduction, because fairness assumptions and
    // leads-to goals refer to specific processes.
    let unreduced = &Quotient::new(model.model, |_, state| state.clone());
    (notes.evaluated, notes.skips_pairs) = (liveness.evaluated.clone(), liveness.skips_pairs());
    for (&index, run) in &liveness.violations {
        let verdict = &mut verdicts[index];
        if verdict.witness.is_some() {
            continue;
        }
        let run = run.clone().filter(|run| {
            validate(
                unreduced,
                &verdict.property,
                &[],
                &lifted(unreduced, run.clone()),
            )
            .is_ok()
        });
        verdict.answer = match run {
            Some(_) => Answer::Fails,
            None => {
                let name = verdict.property.name;
                notes.refused.push((name, UNCONFIRMED_INVARIANT.to_owned()));
                Answer::Undecided
            }
        };
        verdict.witness = run.map(|run| lifted(model, run));
    }
    for (index, property) in properties.iter().enumerate().skip(verdicts.len()) {
        let mut verdict = Verdict {
            property: property.clone(),
            answer: Answer::Undecided,
            is_vacuous: false,
            witness: None,
        };
        let mut refuse = |why: &str| notes.refused.push((property.name, why.to_owned()));
        let finding = liveness.findings().find(|(found, _)| *found == index);
        let run = match finding.map(|(_, finding)| finding.clone()) {
            Some(Finding::Holds { wait, is_vacuous }) => {
                (verdict.answer, verdict.is_vacuous) = (Answer::Holds, is_vacuous);
                let (wait, (down_max, assumptions)) =
                    (wait.unwrap_or_default(), assumptions(tables));
                notes.settled.extend((!is_vacuous).then(|| Settled {
                    property: property.name,
                    timeouts: wait.timeouts,
                    campaigns: wait.campaigns,
                    down_max,
                    states: liveness.states(),
                    assumptions,
                }));
                None
            }
            None => None,
            // A search that merges states may visit unreachable ones, so this finding may be
            // spurious. An exact search runs next and gives the verdict.
            Some(_) if mode == Mode::Merging => None,
            Some(Finding::Violated(run)) => {
                let is_valid = |run: &_| {
                    validate(
                        unreduced,
                        property,
                        fairness,
                        &lifted(unreduced, Clone::clone(run)),
                    )
                    .is_ok()
                };
                let run = run.filter(is_valid);
                match run {
                    Some(_) => verdict.answer = Answer::Fails,
                    None if matches!(property.condition, Condition::Eventually(_)) => {
                        refuse(REACHED_BEFORE)
                    }
                    None => refuse(UNCONFIRMED),
                }
                run
            }
            Some(Finding::Endless(run)) => {
                refuse(ENDLESS);
                notes.endless = Some(PropertyReport {
                    counterexample: Some(subject.describe(&run)),
                    ..PropertyReport::new(DELIVERIES_END, KIND, Some(false))
                });
                Some(run)
            }
            Some(Finding::Refused(why, run)) => {
                refuse(&why);
                run
            }
        };
        verdict.witness = run.map(|run| lifted(model, run));
        verdicts.push(verdict);
    }
    notes
}

/// Adds a caveat to each passing invariant whose check skipped some post-stabilisation states.
pub(super) fn note_coverage(
    subject: &dyn Subject,
    evaluated: &[usize],
    skips_pairs: bool,
    report: &mut Report,
) {
    if subject.system().tables.settles.is_none() {
        return;
    }
    for (index, outline) in outlines(subject).enumerate() {
        let line = match outline.kind {
            _ if outline.name == SAME_STEPS => continue,
            Kind::Always if !evaluated.contains(&index) => ONLY_BEFORE,
            Kind::EveryStep => ONLY_BEFORE,
            Kind::Always if skips_pairs && outline.goal.reads == Reads::EachPair => WHEN_QUIESCENT,
            _ => continue,
        };
        // Leave unexpected and vacuous verdicts alone. The report generates an explanation for
        // them, but only if their `reason` is empty.
        let holding = (report.properties.iter_mut())
            .filter(|it| it.holds == Some(true) && it.expected && !it.vacuous);
        for verdict in holding.filter(|it| it.name == outline.name) {
            verdict.reason.push(line.to_owned());
        }
    }
}

fn assumptions(tables: &Tables) -> (usize, Vec<String>) {
    let settles = tables.settles.as_ref().expect("the system settles");
    let down_max = settles
        .tolerated
        .iter()
        .map(|it| it.len())
        .max()
        .unwrap_or(0);
    let clauses = [
        match (settles.retries, settles.last_stage) {
            (true, _) => "faults and duplication end, and clients retry",
            (false, 0) => "faults, duplication and new requests end",
            (false, _) => "faults and duplication end, and one new client makes requests",
        },
        &match down_max {
            0 => "every process recovers".to_owned(),
            1 => "at most 1 process that the model tolerates stays down".to_owned(),
            most => format!("at most {most} processes that the model tolerates stay down"),
        },
        "timers then fire only when no message is in flight, without the model's bounds",
        match tables.environment.campaigns {
            Campaigns::InTurn => "campaigns take turns",
            Campaigns::Leader => "only the first running process campaigns",
        },
    ];
    (down_max, clauses.map(str::to_owned).into())
}

impl Notes {
    pub fn add_to(self, report: &mut Report) {
        self.settled
            .into_iter()
            .for_each(|it| report.note_settled(it));
        for verdict in &mut report.properties {
            if let Some((_, why)) = self.refused.iter().find(|it| it.0 == verdict.name) {
                // By default, the first line of `reason` says that the property is undecided
                // because a run reached a bound of the model. Here the real cause is `why`, so
                // replace that line.
                let run = verdict.reason.split_off(verdict.reason.len().min(1));
                verdict.reason = [vec![why.clone()], run].concat();
            }
        }
        report.properties.extend(self.endless);
    }
}
