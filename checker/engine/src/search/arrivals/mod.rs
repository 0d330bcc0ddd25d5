//! Checks again what holds only because an unordered network delivers a message that has already
//! arrived.
//!
//! Stateright keeps such a message in flight in two cases: a duplicating network keeps every
//! message, and any unordered network keeps a message whose handler does nothing. Fairness on
//! Stateright's states would force the network to deliver it again. A real network need not.
//!
//! A search of the model itself comes first, so that its states are counted as Stateright counts
//! them. Its violations are real, because it assumes more. Its passes are checked again on
//! `Tracking`, which pairs each state with the messages that have arrived, or on `Ignoring` if the
//! network loses messages.

use std::hash::Hash;

use stateright::Model;

use super::Settings;
use super::erased::{ErasedAction, ErasedModel};
use super::model_stepper::explore_model;
use crate::properties::validate::{Treated, treated, validate};
use crate::properties::{
    Answer, Condition, End, Exploration, Fairness, NO_DEADLOCK, Parts, Property, Run, Verdict,
};

mod consuming;
mod graph;
mod ignoring;
pub mod text;
mod tracking;
mod values;

use consuming::Consuming;
use ignoring::Ignoring;
use tracking::Tracking;
pub use values::ByValue;

/// Liveness is decided only when a search ends, but most counterexamples are short. The search of
/// arrivals therefore first looks for one among this many states.
const EARLY_STATES: usize = 2048;

const HIDES_STEPS: &str = "It holds only if a message that has arrived is sent again, or if a \
    delivery that the model refuses is not an ignored message. The model's text does not show \
    that. Use `quorate_checker::actors`, or forward `Model::format_step` to the `ActorModel`. \
    `assume_redelivery` assumes instead that every message arrives again.";
const AMBIGUOUS: &str = "It may depend on which messages are sent again, but the model's text is \
    ambiguous, for example because different messages print alike. Use `quorate_checker::actors`, \
    which compares values. `assume_redelivery` assumes instead that every message arrives again.";
const MEETS_LIMIT: &str = "It holds if every message arrives again, which `assume_redelivery` \
    assumes. The search without that assumption has reached a limit.";

/// The advice below a counterexample in which a message is ignored.
pub const IGNORED_ADVICE: &str = "A real network has then delivered that message, although \
    Stateright keeps it in flight. If the model relies on Stateright's rule, call \
    `assume_redelivery`.";

/// A message that a counterexample never delivers again, because its receiver has ignored it.
#[derive(Clone, Debug)]
pub struct Ignored {
    pub property: &'static str,
    /// How many steps of the run precede the arrival.
    pub steps: usize,
    pub delivery: ErasedAction,
}

/// What explains the verdicts that [`check_again`] has changed.
#[derive(Default)]
pub struct Remarks {
    /// Each property that is now undecided, with the reason.
    pub undecided: Vec<(&'static str, &'static str)>,
    pub ignored: Vec<Ignored>,
}

fn is_eventually(property: &Property<ErasedModel>) -> bool {
    matches!(property.condition, Condition::Eventually(_))
}

/// Checks the liveness properties that `found` has not refuted once more, and also the absence of
/// deadlocks.
pub fn check_again(
    (model, _, fairness): Parts<'_, ErasedModel>,
    found: &mut Exploration<ErasedModel>,
    is_selected: fn(&Property<ErasedModel>) -> bool,
    settings: &Settings<'_>,
) -> Remarks {
    let mut remarks = Remarks::default();
    if model.unordered_network().is_none()
        || !matches!(found.end, End::Exhausted | End::Boundary(_))
    {
        return remarks;
    }
    let (mut open, mut reachable) = (Vec::new(), Vec::new());
    for verdict in &found.verdicts {
        let (property, condition) = (&verdict.property, &verdict.property.condition);
        if verdict.answer == Answer::Fails || !is_selected(property) {
            continue;
        }
        if condition.is_stays_reachable() {
            reachable.push(property.clone());
        } else if condition.is_liveness() || property.name == NO_DEADLOCK {
            open.push(property.clone());
        }
    }
    let mut settings = settings.clone();
    (settings.progress, settings.finishes, settings.stop_at) = (None, None, None);
    let Some(mut tracking) = Tracking::of(model, fairness) else {
        // A loss reaches every state that an ignored delivery does, so only fair runs differ.
        open.retain(|it| it.condition.is_liveness());
        if let Some(ignoring) = Ignoring::of(model).filter(|_| !open.is_empty()) {
            search_with_losses(&ignoring, (&open, fairness), &settings, found, &mut remarks);
        }
        return remarks;
    };
    // A tracked state has the fingerprint of the model's state, which is unique.
    settings.trusts_hash = true;
    if open.iter().all(is_eventually) {
        // Nothing that follows its goal matters to an `eventually`, so each gets a shorter search.
        for property in open {
            tracking.end_at_goal_of(&property);
            search(&tracking, &[property], &settings, found, &mut remarks);
        }
    } else {
        search(&tracking, &open, &settings, found, &mut remarks);
    }
    // On a network that duplicates, a run can really deliver any message again.
    if let Some(consuming) = Consuming::of(model).filter(|_| !reachable.is_empty()) {
        search_reachability(&consuming, &reachable, &settings, found, &mut remarks);
    }
    remarks
}

/// What a second search has found about one property, in terms of the original model.
struct Second {
    property: &'static str,
    answer: Answer,
    witness: Option<Run<ErasedModel>>,
    ignored: Vec<Ignored>,
    /// Whether the counterexample needs something that the model does not show.
    rests_on_guess: bool,
    is_ambiguous: bool,
    meets_limit: bool,
}

impl Second {
    /// Replaces the first search's verdict, unless this one confirms it.
    fn correct(self, found: &mut Exploration<ErasedModel>, remarks: &mut Remarks) {
        let why_undecided = match self.answer {
            Answer::Fails if self.rests_on_guess => Some(HIDES_STEPS),
            Answer::Fails => None,
            _ if self.meets_limit => Some(MEETS_LIMIT),
            _ if self.is_ambiguous => Some(AMBIGUOUS),
            Answer::Holds => return,
            _ => None,
        };
        let mut verdicts = found.verdicts.iter_mut();
        let verdict = verdicts.find(|it| it.property.name == self.property);
        let verdict = verdict.expect("the first search has the property");
        (verdict.answer, verdict.witness) = (self.answer, self.witness);
        verdict.is_vacuous = false;
        if let Some(why) = why_undecided {
            (verdict.answer, verdict.witness) = (Answer::Undecided, None);
            remarks.undecided.push((self.property, why));
        } else {
            remarks.ignored.extend(self.ignored);
        }
    }
}

/// Searches within the time that `found` has left. Also returns whether a limit stops the search.
fn explore_again<M>(
    parts: Parts<'_, M>,
    settings: &Settings<'_>,
    found: &mut Exploration<ErasedModel>,
) -> (Vec<Verdict<M>>, bool)
where
    M: Model<State: Clone + Hash + PartialEq + Send + Sync, Action: Clone + Send> + Sync,
{
    let mut settings = settings.clone();
    settings.time_max = (settings.time_max).map(|it| it.saturating_sub(found.progress.elapsed));
    let again = explore_model(parts, None, &settings);
    found.progress.elapsed += again.progress.elapsed;
    let meets_limit = !matches!(again.end, End::Exhausted | End::Boundary(_) | End::Found);
    if meets_limit {
        found.end = again.end;
    }
    (again.verdicts, meets_limit)
}

/// Replaces each verdict in `found` that `tracking` does not confirm.
fn search(
    tracking: &Tracking,
    properties: &[Property<ErasedModel>],
    settings: &Settings<'_>,
    found: &mut Exploration<ErasedModel>,
    remarks: &mut Remarks,
) {
    let lifted = Vec::from_iter(properties.iter().map(Tracking::property));
    let parts = (tracking, &lifted[..], &tracking.fairness()[..]);
    let early = explore_model(parts, None, &settings.clone().with_states_max(EARLY_STATES));
    found.progress.elapsed += early.progress.elapsed;
    let is_refuted = |it: &Verdict<Tracking>| {
        (it.counterexample()).is_some_and(|run| !tracking.rests_on_guess(run))
    };
    let is_complete = matches!(early.end, End::Exhausted | End::Boundary(_));
    let (verdicts, meets_limit) = if is_complete || early.verdicts.iter().all(is_refuted) {
        (early.verdicts, false)
    } else {
        explore_again(parts, settings, found)
    };
    for verdict in verdicts {
        let (property, run) = (verdict.property.name, verdict.counterexample());
        let second = Second {
            property,
            answer: verdict.answer,
            witness: verdict.witness.as_ref().map(|it| tracking.untracked(it)),
            ignored: run.map_or_else(Vec::new, |it| tracking.ignored_in(property, it)),
            rests_on_guess: run.is_some_and(|it| tracking.rests_on_guess(it)),
            is_ambiguous: tracking.is_ambiguous(),
            meets_limit,
        };
        second.correct(found, remarks);
    }
}

/// Like [`search`], for a network that loses messages.
fn search_with_losses(
    ignoring: &Ignoring,
    (properties, fairness): (&[Property<ErasedModel>], &[Fairness<ErasedModel>]),
    settings: &Settings<'_>,
    found: &mut Exploration<ErasedModel>,
    remarks: &mut Remarks,
) {
    let lifted = Vec::from_iter(properties.iter().map(Ignoring::property));
    let fairness = Vec::from_iter(fairness.iter().map(Ignoring::fairness));
    let (verdicts, meets_limit) = explore_again((ignoring, &lifted, &fairness), settings, found);
    for verdict in verdicts {
        let (property, run) = (verdict.property.name, verdict.counterexample());
        let second = Second {
            property,
            answer: verdict.answer,
            witness: verdict.witness.as_ref().map(Ignoring::original_run),
            ignored: run.map_or_else(Vec::new, |it| Ignoring::ignored_in(property, it)),
            rests_on_guess: run.is_some_and(Ignoring::rests_on_guess),
            is_ambiguous: false,
            meets_limit,
        };
        second.correct(found, remarks);
    }
}

/// Like [`search`], for properties of the kind `stays_reachable`.
fn search_reachability(
    consuming: &Consuming,
    properties: &[Property<ErasedModel>],
    settings: &Settings<'_>,
    found: &mut Exploration<ErasedModel>,
    remarks: &mut Remarks,
) {
    let lifted = Vec::from_iter(properties.iter().map(Consuming::property));
    let (verdicts, meets_limit) = explore_again((consuming, &lifted, &[]), settings, found);
    for verdict in verdicts {
        let (property, run) = (verdict.property.name, verdict.counterexample());
        let (witness, ignored) = run.map(|it| consuming.original_run(property, it)).unzip();
        let second = Second {
            property,
            answer: verdict.answer,
            witness,
            ignored: ignored.unwrap_or_default(),
            rests_on_guess: run.is_some_and(|it| consuming.rests_on_guess(it)),
            is_ambiguous: consuming.is_ambiguous(),
            meets_limit,
        };
        second.correct(found, remarks);
    }
}

/// The model and a run, if the network need not deliver every message in flight.
fn tracked_run(
    (model, _, fairness): Parts<'_, ErasedModel>,
    run: &Run<ErasedModel>,
) -> Option<(Tracking, Run<Tracking>)> {
    let tracking = Tracking::of(model, fairness)?;
    let own = tracking.tracked(run)?;
    Some((tracking, own))
}

/// Whether `run` is an example or a counterexample of `property`. Unlike [`validate`], this knows
/// that a message need not arrive again.
pub fn is_witness(
    parts @ (model, _, fairness): Parts<'_, ErasedModel>,
    property: &Property<ErasedModel>,
    run: &Run<ErasedModel>,
) -> bool {
    if validate(model, property, fairness, run).is_ok() {
        return true;
    }
    if let Some(ignoring) = Ignoring::of(model) {
        let fairness = Vec::from_iter(fairness.iter().map(Ignoring::fairness));
        let property = Ignoring::property(property);
        return validate(&ignoring, &property, &fairness, &Ignoring::run(run)).is_ok();
    }
    tracked_run(parts, run).is_some_and(|(tracking, own)| {
        let lifted = Tracking::property(property);
        validate(&tracking, &lifted, &tracking.fairness(), &own).is_ok()
    })
}

/// How the cycle of `run` treats each fairness assumption. Unlike `treated`, this knows that a
/// message need not arrive again.
pub fn treatment(
    parts @ (model, _, fairness): Parts<'_, ErasedModel>,
    run: &Run<ErasedModel>,
) -> Vec<Treated> {
    fn of_cycle<M: Model<State: PartialEq, Action: Clone>>(
        model: &M,
        fairness: &[Fairness<M>],
        run: &Run<M>,
    ) -> Vec<Treated> {
        let cycle = run.states().skip(run.cycle.unwrap_or(run.steps.len()));
        treated(model, fairness, &Vec::from_iter(cycle))
    }
    if let Some(ignoring) = Ignoring::of(model) {
        let fairness = Vec::from_iter(fairness.iter().map(Ignoring::fairness));
        return of_cycle(&ignoring, &fairness, &Ignoring::run(run));
    }
    match tracked_run(parts, run) {
        Some((tracking, own)) => of_cycle(&tracking, &tracking.fairness(), &own),
        None => of_cycle(model, fairness, run),
    }
}
