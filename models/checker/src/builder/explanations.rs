//! Adds reasons and advice to the verdicts on a user's model.

use std::panic::{AssertUnwindSafe, catch_unwind};

use itertools::Itertools;

use super::runner::Check;
use super::settling;
use crate::families::request::Report;
use crate::properties::{Checkable, DETERMINISTIC, SYMMETRIC, Strength};
use crate::reports::actors;
use crate::reports::ending::Stop;
use crate::reports::report::{CheckReport, PropertyReport, RunReport, WorstCase, is_liveness};
use crate::search::actors::Facts;

const HAS_DURATIONS: &str = "Tip: this verdict assumes that timers take turns, and ignores their \
                             durations. `ModelCheck::with_durations` checks those.";
const NEEDS_ORDER: &str = "The code must not depend on the order of a hash set or a hash map, on a \
                           clock or on a random number. Use a `BTreeSet` or a `BTreeMap`, or sort.";
const NO_STEP: &str = "The restrictions remove every step, so only the initial state was checked.";
const NOBODY_DOWN: &str = "Its list of actors that may stay down is empty.";
const NO_CRASH: &str = "It tolerates crashes that no run has, because the boundary excludes them.";
const NEVER_DUE: &str = "Its goal is never false after stabilisation.";
const NOT_LATER: &str = "`safety_after_stabilisation` skips it, because it may read the network: see \
                         `ModelCheck::invariant` and `ModelCheck::ignore_network`.";
const NOT_TIMED: &str = "Timed runs need the default engine, and a property that cannot read the \
                         network: see `ModelCheck::invariant`. `sample` accepts any invariant.";
const INSTANT: &str =
    "After stabilisation, messages take no time: they all arrive before the next timeout.";
const DECLARED: &str = "the properties and the boundary ignore the network (declared, and compared \
                        on an empty and a full one)";

impl<M: Checkable> Check<M> {
    /// Writes the note for a liveness counterexample. The note lists the fairness assumptions, and
    /// tells the user how to add stronger ones.
    fn fairness_note(&self, report: &CheckReport) -> Vec<String> {
        let assumed = report.fairness.iter().map(|it| match it.strength {
            Strength::Weak => format!("{} (weak)", it.name),
            Strength::Strong => format!("{} (strong)", it.name),
        });
        let assumed = match report.fairness.is_empty() {
            true => "none".to_owned(),
            false => { assumed }.join("; "),
        };
        let advice =
            |remedy| format!("If the real system cannot run like this, assume more with {remedy}.");
        let mut note = vec![format!("Fairness assumed: {assumed}.")];
        let unexpected = report.properties.iter().filter(|it| it.expected);
        let runs = unexpected.filter_map(|it| it.counterexample.as_ref());
        let cycles = runs.filter_map(|run| run.steps.get(run.cycle?..));
        let repeated = cycles.flatten().collect_vec();
        let remedy = match (&self.actors, self.default_strength) {
            _ if self.phases.is_some() => return Vec::new(),
            // The counterexample ends in a state where no fair action is enabled. Every action
            // except a fault is already fair, so do not suggest more fairness.
            (Some(_), Some(_)) if repeated.is_empty() => return note,
            (Some(_), Some(Strength::Strong)) => "`ModelCheck::fairness`",
            (Some(_), _) => "`ModelCheck::with_strong_fairness` or `ModelCheck::fairness`",
            (None, _) if actors::has_actor_actions::<M>() => {
                "`ModelCheck::actor_state`, which makes the wrapped actors fair"
            }
            (None, _) => "`ModelCheck::fairness`",
        };
        note.push(advice(remedy));
        if actors::is_actor_model::<M>() && repeated.into_iter().any(actors::is_fault) {
            note.push(
                "If crashes and losses eventually end, call `ModelCheck::partial_synchrony`."
                    .to_owned(),
            );
        }
        note
    }

    /// Fills in each property's `reason`, and appends `why_undecided` if the property is undecided.
    pub(super) fn explain(&self, report: &mut CheckReport, why_undecided: &[&str]) {
        let fairness = self.fairness_note(report);
        report.unchecked.retain(|name| *name != SYMMETRIC);
        for property in &mut report.properties {
            let mut kinds = self.phases.iter().flat_map(|phases| &phases.kinds);
            if let Some((_, kind)) = kinds.find(|(name, _)| *name == property.name) {
                property.kind = kind;
            }
            // As in Stateright, an `eventually` property passes normally if its goal already holds
            // in the initial state. Report it as vacuous only if the model has no states.
            property.vacuous &= property.kind != "eventually" || report.states.unique == 0;
            if property.name == SYMMETRIC {
                (property.kind, property.vacuous) = ("reduction", false);
            }
            if property.name == DETERMINISTIC {
                let last = property
                    .counterexample
                    .as_ref()
                    .and_then(|run| run.steps.last());
                property.reason.push(match last {
                    Some(step) => format!(
                        "This step has different results in equal states: {}.",
                        step.action
                    ),
                    None => "The initial state differs from one call to the next.".to_owned(),
                });
                property.reason.push(NEEDS_ORDER.to_owned());
            }
            if property.holds.is_none() {
                property
                    .reason
                    .extend(why_undecided.iter().map(ToString::to_string));
            }
            let run = property.counterexample.as_ref();
            if property.expected && run.is_some_and(|run| run.cycle.is_some()) {
                property.reason.extend(fairness.clone());
            }
        }
    }

    /// Some verdicts mean that the search found nothing: no violation of a safety property, or no
    /// example of a reachability property. For each such verdict, this function notes where the
    /// search looked, such as "before stabilisation".
    ///
    /// `throughout` names the properties that were also checked after the network stabilised.
    pub(super) fn explain_scopes(&self, report: &mut Report, throughout: &[&str]) {
        let Some(phases) = &self.phases else { return };
        let stabilises = report.has_liveness() || !throughout.is_empty();
        report.timing = stabilises.then_some(INSTANT);
        if phases.had_representative {
            let why = "not used, because `partial_synchrony` needs `ModelCheck::interchangeable` instead of a representative";
            report.symmetry.get_or_insert_with(|| {
                eprintln!("note: symmetry is {why}");
                why.to_owned()
            });
        }
        for property in &mut report.check.properties {
            let is_absent = match property.kind {
                "always" | "every step" => property.holds == Some(true),
                "sometimes" | "some step" => property.holds == Some(false),
                _ => false,
            };
            let scope = match throughout.contains(&property.name) {
                true if self.is_timed_from_start() => "in timed runs without faults or delays",
                false
                    if self.is_timed_from_start()
                        && (is_absent
                            || phases.skipped.contains(&property.name)
                                && property.holds.is_none()) =>
                {
                    (property.holds, property.vacuous, property.reason) =
                        (None, false, vec![NOT_TIMED.to_owned()]);
                    continue;
                }
                true => "before and after stabilisation",
                false => "before stabilisation",
            };
            property.reason.extend(is_absent.then(|| scope.to_owned()));
            if is_absent && phases.skipped.contains(&property.name) {
                eprintln!(
                    "warning: {:?} is checked only before stabilisation. {NOT_LATER}",
                    property.name
                );
                property.reason.push(NOT_LATER.to_owned());
            }
        }
    }

    /// Reports what the user excluded from the search, for example with `within_boundary` or
    /// `postpone`. A passing property is marked as vacuous if those exclusions left it untested.
    pub(super) fn explain_restrictions(&self, report: &mut Report, model: &M, throughout: &[&str]) {
        let is_cut = report.stop.is_some() && report.stop != Some(Stop::Decided);
        let mut removes_all = is_cut && report.states.unique <= model.init_states().len();
        let mut vacuous = Vec::new();
        if let Some(phases) = self.phases.as_ref().filter(|_| report.exhausted) {
            let found = (phases.restrictions)(model);
            removes_all = found.remove_all;
            vacuous.push((found.tolerate_nobody, NOBODY_DOWN));
            if report.tuples().is_none() {
                vacuous.extend([(found.lack_crashes, NO_CRASH), (found.never_due, NEVER_DUE)]);
            }
            report.restrictions = found.lines;
        }
        for property in (report.check.properties.iter_mut()).filter(|it| it.holds == Some(true)) {
            let why = match property.kind {
                "always" | "every step" if removes_all && !throughout.contains(&property.name) => {
                    NO_STEP
                }
                _ if let Some((_, why)) =
                    vacuous.iter().find(|it| it.0.contains(&property.name)) =>
                {
                    why
                }
                _ => continue,
            };
            property.vacuous = true;
            property.reason = vec![why.to_owned()];
        }
    }

    /// Suggests `ModelCheck::with_durations` if the actors give their timers durations but the
    /// check ignores those durations.
    pub(super) fn suggest_durations(&self, report: &mut CheckReport) {
        let is_decided = |it: &PropertyReport| is_liveness(it.kind) && it.holds.is_some();
        let first = report.properties.iter_mut().find(|it| is_decided(it));
        if let Some((phases, first)) = self.phases.as_ref().zip(first)
            && !(phases.has_durations)(&self.model)
            && catch_unwind(AssertUnwindSafe(|| (phases.sets_durations)(&self.model)))
                .unwrap_or(false)
        {
            first.reason.push(HAS_DURATIONS.to_owned());
        }
    }

    pub(super) fn explain_facts(
        &self,
        report: &mut Report,
        facts: &Facts,
        worst_runs: Vec<(&str, RunReport)>,
    ) {
        let view = self.actor_view();
        let names = view.as_ref().map_or(&[][..], |it| it.names());
        let is_ordered = (self.phases.as_ref()).is_some_and(|it| (it.orders_links)(&self.model));
        for property in &mut report.check.properties {
            if let Some(refusal) = facts.refused.iter().find(|it| it.name == property.name) {
                // The first line of `reason` is a default explanation, which blames a bound.
                // Replace it with the actual reason why this property is undecided.
                let run = std::mem::take(&mut property.reason).into_iter().skip(1);
                property.reason = std::iter::once(refusal.why.clone()).chain(run).collect();
                if refusal.is_of_tuples {
                    property
                        .reason
                        .push("--search full does not have this condition.".to_owned());
                }
            }
            if let Some((run, deadline)) = facts.late.iter().find(|it| it.0.name == property.name) {
                property.reason = vec![settling::late(run, *deadline)];
            }
            let Some(settled) = (facts.settled.iter()).find(|it| it.measured.name == property.name)
            else {
                continue;
            };
            property
                .reason
                .push(settling::reason(settled, names, is_ordered));
            let run = worst_runs
                .iter()
                .find(|it| it.0 == property.name)
                .map(|it| &it.1);
            if let Some(run) = run.filter(|_| self.choices.flags.worst_run == Some(true)) {
                property.reason.push("The worst run:".to_owned());
                property.reason.extend(run.actions());
            }
            report
                .worst_cases
                .extend(settled.timeouts.is_none().then(|| WorstCase {
                    property: property.name,
                    time: settled.measured.time,
                    deadline: settled.deadline,
                    run: run.cloned(),
                }));
        }
        let Some(tuples) = facts.tuples else {
            return;
        };
        report.note_subsumption(tuples, false);
        report.rounds.clone_from(&facts.rounds);
        report.symmetry.clone_from(&facts.symmetry);
        // The last property is built in, and says that subsumption was sound. It can pass if no
        // verdict relies on subsumption. That is the case after `Stop::Decided`: each of the user's
        // properties has an example or a counterexample that was replayed on the model.
        if report.stop == Some(Stop::Decided)
            && let Some(subsumed) = report.check.properties.last_mut()
        {
            subsumed.holds = Some(true);
        }
        if self.scopes.has_ignore_network {
            let subsumed = report
                .properties
                .last()
                .expect("a verdict was added")
                .clone();
            report.check.properties.push(PropertyReport {
                name: DECLARED,
                reason: Vec::new(),
                ..subsumed
            });
        }
    }
}
