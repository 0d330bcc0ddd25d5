//! Makes the final verdicts. A search reports what it has found or not found, and these rules
//! decide what that proves. Reports only add words.

use std::io::{Write, stderr};

use stateright::Model;

use super::Task;
use super::methods::{Coverage, Strategy};
use super::stop::Stop;
use crate::properties::{Answer, End, Exploration, NO_DEADLOCK, Property, Run, SYMMETRIC, Verdict};
use crate::search::Engine;
use crate::search::actors::{DELIVERIES_END, Durations, Facts, Reduced};
use crate::search::erased::ErasedModel;
use crate::search::strays::StrayMessage;

const NO_STEP: &str = "The restrictions remove every step, so only the initial state was checked.";
const NOBODY_DOWN: &str = "Its list of actors that may stay down is empty.";
const NO_CRASH: &str = "It tolerates crashes that no run has, because the boundary excludes them.";
const NEVER_DUE: &str = "Its goal is never false after stabilisation.";
const NOT_TIMED: &str = "Timed runs need the default engine, and a property that cannot read the \
                         network: see `ModelCheck::invariant`. `sample` accepts any invariant.";
const DEADLOCK_IN_TIME: &str = "Time can keep a timer from ever firing, which this property does \
                                not notice. Check a `Liveness` property instead.";
pub(super) const HIDES_ACTORS: &str = "It may hold only because an actor crashes, or because a message arrives \
    again. The model wraps an `ActorModel`, so call `ModelCheck::actor_state`.";

/// The result of a check.
pub struct Checked {
    pub method: Strategy,
    pub found: Exploration<ErasedModel>,
    pub facts: Facts,
    /// Set if the search stopped where the user asked, or gave up.
    pub stop: Option<Stop>,
    /// Each property that these rules have made vacuous or undecided, with the reason.
    pub reasons: Vec<(&'static str, &'static str)>,
    /// Says which steps the user's restrictions removed.
    pub restrictions: Vec<String>,
}

pub(super) fn conclude(task: &Task<'_>, method: Strategy, result: Reduced<ErasedModel>) -> Checked {
    let mut checked = Checked {
        method,
        found: result.exploration,
        facts: result.facts,
        stop: None,
        reasons: Vec::new(),
        restrictions: Vec::new(),
    };
    checked.omit_deliveries_end();
    checked.apply_coverage(task);
    checked.apply_omitted_faults(task);
    checked.apply_timer_bounds(task);
    for name in withdraw_hidden(&mut checked.found, &task.check.needing_actor_state) {
        checked.facts.refuse(name, HIDES_ACTORS.to_owned(), false);
    }
    if let Some(why) = (task.check.guarded.as_ref()).and_then(|it| it.model.exceeded_cap()) {
        checked.withdraw_passes(&why, |_| true);
    }
    if let Some(phases) = task.phases()
        && let Some(why) = phases.ignored_duration()
    {
        checked.withdraw_stable_runs(&phases.throughout, &why);
    }
    checked.excuse_vacuity(task);
    if method.is_own_search()
        || task.settings.engine == Engine::Stateright && !checked.found.is_refused()
    {
        checked.apply_stop(task);
    }
    if method.is_own_search() || checked.facts.comparison.is_some() {
        checked.apply_restrictions(task);
    }
    // Unlike the other restrictions, these are known even if no search was exhaustive.
    if let Some(phases) = task.phases().filter(|_| checked.restrictions.is_empty())
        && matches!(method, Strategy::Walks(_))
    {
        checked.restrictions = phases.broken_links_in_words();
    }
    checked
}

/// Writes to standard error directly, because a test harness discards `eprintln!` if the test passes.
pub(super) fn note(text: &str) {
    let _ = writeln!(stderr(), "note: {text}");
}

pub fn note_strays(messages: &[StrayMessage]) {
    for message in messages {
        note(&message.to_string());
    }
}

pub(super) fn note_initial_goal(property: &str) {
    note(&format!(
        "{property:?} tests nothing, because its goal holds as soon as a run begins. \
         Did you mean `eventually_always` or `leads_to`?"
    ));
}

/// Withdraws each pass among the properties that need a wrapper's actors, and returns their names.
pub(super) fn withdraw_hidden<M: Model>(
    found: &mut Exploration<M>,
    names: &[&str],
) -> Vec<&'static str> {
    let mut withdrawn = Vec::new();
    for it in &mut found.verdicts {
        if it.answer == Answer::Holds && names.contains(&it.property.name) {
            leave_undecided(it);
            withdrawn.push(it.property.name);
        }
    }
    withdrawn
}

fn leave_undecided<M: Model>(verdict: &mut Verdict<M>) {
    (verdict.answer, verdict.is_vacuous) = (Answer::Undecided, false);
}

fn is_safety(verdict: &Verdict<ErasedModel>) -> bool {
    !verdict.property.condition.is_liveness() && !verdict.property.condition.witness_is_example()
}

impl Checked {
    /// Whether the search visited every state within the model's boundary.
    pub fn is_exhausted(&self) -> bool {
        self.stop.is_none() && matches!(self.found.end, End::Exhausted | End::Boundary(_))
    }

    /// A copy of the search's result, with the number of random walks.
    pub fn searched(&self) -> (Exploration<ErasedModel>, Option<u64>) {
        let run = |it: &Run<ErasedModel>| Run {
            initial: it.initial.clone(),
            steps: it.steps.clone(),
            cycle: it.cycle,
        };
        (
            self.found.map(&Clone::clone, &run, &|it| Some(it.clone())),
            self.facts.walks,
        )
    }

    /// The built-in property has a verdict only if it is violated or cannot be checked.
    fn omit_deliveries_end(&mut self) {
        let is_refused = self
            .facts
            .refused
            .iter()
            .any(|it| it.name == DELIVERIES_END);
        (self.found.verdicts).retain(|it| {
            it.property.name != DELIVERIES_END || it.answer == Answer::Fails || is_refused
        });
    }

    /// Finding nothing proves nothing if the search covers no run.
    fn apply_coverage(&mut self, task: &Task<'_>) {
        for it in &mut self.found.verdicts {
            let name = it.property.name;
            if it.witness.is_none()
                && task.names.contains(&name)
                && !it.property.condition.is_liveness()
                && self.method.coverage(task.check, name) == Coverage::NoRun
            {
                leave_undecided(it);
                self.reasons.push((name, NOT_TIMED));
            }
        }
    }

    /// Finding nothing proves nothing if the search leaves out faults that the model allows.
    fn apply_omitted_faults(&mut self, task: &Task<'_>) {
        let faults = task
            .phases()
            .map_or_else(Vec::new, |it| it.omitted_faults());
        if faults.is_empty() {
            return;
        }
        let why = format!(
            "The model allows {}, but liveness is checked only in timed runs without them. To give \
             these faults up, call `ModelCheck::assume_no_transient_faults`.",
            faults.join(" and ")
        );
        self.withdraw_passes(&why, |it| it.condition.is_liveness());
    }

    /// Withdraws the passes that the timers which are never early or never late put in doubt.
    fn apply_timer_bounds(&mut self, task: &Task<'_>) {
        let Some(phases) = task.phases().filter(|it| it.has_ages()) else {
            return;
        };
        self.withdraw_passes(DEADLOCK_IN_TIME, |it| it.name == NO_DEADLOCK);
        if let Some(why) = phases.durations.as_ref().and_then(Durations::refused_bound) {
            self.withdraw_passes(why, |_| true);
        }
    }

    /// Leaves each selected property undecided that has neither an example nor a counterexample.
    fn withdraw_passes(&mut self, why: &str, is_selected: fn(&Property<ErasedModel>) -> bool) {
        let is_exhausted = self.is_exhausted();
        let verdicts = self.found.verdicts.iter_mut();
        for it in verdicts.filter(|it| is_selected(&it.property)) {
            let rests_on_absence = match it.answer {
                Answer::Holds => !it.property.condition.witness_is_example(),
                Answer::Fails => it.witness.is_none(),
                Answer::Undecided => is_exhausted && it.witness.is_none(),
            };
            if rests_on_absence {
                let name = it.property.name;
                leave_undecided(it);
                it.witness = None;
                self.facts.settled.retain(|it| it.measured.name != name);
                self.facts.refuse(name, why.to_owned(), false);
            }
        }
    }

    /// Withdraws each verdict that rests on the runs after stabilisation. `throughout` has the safety
    /// properties that are checked in those.
    fn withdraw_stable_runs(&mut self, throughout: &[&str], why: &str) {
        for verdict in &mut self.found.verdicts {
            let name = verdict.property.name;
            let is_late_pass = throughout.contains(&name) && verdict.witness.is_none();
            if verdict.property.condition.is_liveness() || is_late_pass {
                leave_undecided(verdict);
                verdict.witness = None;
                self.facts.settled.retain(|it| it.measured.name != name);
                self.facts.refuse(name, why.to_owned(), false);
            }
        }
    }

    /// As in Stateright, an `eventually` property passes if its goal holds initially, unless the
    /// model has no states. The test of symmetry also passes if it has nothing to test.
    fn excuse_vacuity(&mut self, task: &Task<'_>) {
        for Verdict {
            property,
            is_vacuous,
            ..
        } in &mut self.found.verdicts
        {
            let kind =
                (task.check.declared_kind(property.name)).unwrap_or(property.condition.kind());
            let holds_initially = kind == "eventually" && self.found.progress.unique > 0;
            // Under a depth bound of 0, no state is examined, so every goal looks vacuous.
            if *is_vacuous && holds_initially && task.settings.depth_max > 0 {
                note_initial_goal(property.name);
            }
            *is_vacuous &= property.name != SYMMETRIC && !holds_initially;
        }
    }

    /// Under a depth bound, only a safety property that is expected to hold passes without a run.
    fn apply_stop(&mut self, task: &Task<'_>) {
        let found = &mut self.found;
        let mut open = (found.verdicts.iter_mut())
            .filter(|it| it.witness.is_none() || it.answer == Answer::Undecided);
        match found.end {
            _ if self.facts.has_given_up => self.stop = Some(Stop::AllRounds),
            End::Found if open.all(|it| it.property.name == SYMMETRIC) => {
                found.verdicts.retain(|it| it.witness.is_some());
                self.stop = Some(Stop::Decided);
            }
            End::Boundary(_) if found.progress.frontier > 0 => {
                open.filter(|it| !is_safety(it) || !it.as_expected())
                    .for_each(leave_undecided);
                self.stop = Some(Stop::Depth(task.settings.depth_max));
            }
            _ => {}
        }
    }

    /// A pass is vacuous if the user's restrictions, such as `within_boundary` or `postpone`, have
    /// left the property untested.
    fn apply_restrictions(&mut self, task: &Task<'_>) {
        let mut removes_all = matches!(self.found.end, End::Boundary(_))
            && self.found.progress.unique <= task.model.init_states().len();
        let mut vacuous = Vec::new();
        if let Some(phases) = task.phases().filter(|_| self.is_exhausted()) {
            let found = phases.restrictions();
            (removes_all, self.restrictions) = (found.remove_all, found.lines);
            vacuous.push((found.tolerate_nobody, NOBODY_DOWN));
            if self.facts.tuples.is_none() && self.method.is_own_search() {
                vacuous.extend([(found.lack_crashes, NO_CRASH), (found.never_due, NEVER_DUE)]);
            }
        }
        for it in self.found.verdicts.iter_mut().filter(|it| it.holds()) {
            let name = it.property.name;
            let why = match self.method.coverage(task.check, name) {
                Coverage::AllRuns | Coverage::BeforeStabilisation | Coverage::TimedWithFaults
                    if removes_all && is_safety(it) && name != SYMMETRIC =>
                {
                    Some(NO_STEP)
                }
                _ => vacuous
                    .iter()
                    .find(|it| it.0.contains(&name))
                    .map(|it| it.1),
            };
            it.is_vacuous |= why.is_some();
            self.reasons.extend(why.map(|it| (name, it)));
        }
    }
}
