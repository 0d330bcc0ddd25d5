//! Checks again what holds only because an unordered network without losses delivers a message
//! that has already arrived.
//!
//! Stateright keeps such a message in flight in two cases: a duplicating network keeps every
//! message, and any unordered network keeps a message whose handler does nothing. Fairness on
//! Stateright's states would force the network to deliver it again. A real network need not.
//!
//! A search of the model itself comes first, so that its states are counted as Stateright counts
//! them. Its violations are real, because it assumes more. Its passes are checked again on
//! [`Tracking`], which pairs each state with the messages that have arrived.

use stateright::Model;

use super::Settings;
use super::erased::{ErasedAction, ErasedModel};
use super::identities::Comparison;
use super::model_stepper::explore_model;
use crate::properties::validate::{Treated, treated, validate};
use crate::properties::{
    Answer, Condition, End, Exploration, Fairness, NO_DEADLOCK, Parts, Property, Run,
};

mod graph;
mod network;
pub mod text;
mod tracking;

pub use network::{ByValue, LosslessNetwork, Reader};
use tracking::Tracking;

/// The name of the default assumption about deliveries on a duplicating network.
pub const FIRST_COPIES: &str = "delivery of each message, but not of its duplicates";
/// The name of the default assumption about deliveries on any other unordered network.
pub const DELIVERIES: &str = "delivery of each message";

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

fn is_delivery_assumption(it: &Fairness<ErasedModel>) -> bool {
    [FIRST_COPIES, DELIVERIES].contains(&it.name)
}

fn is_eventually(property: &Property<ErasedModel>) -> bool {
    matches!(property.condition, Condition::Eventually(_))
}

/// Checks the liveness properties that `found` has not refuted once more, and also the absence of
/// deadlocks.
pub fn check_again(
    (model, _, fairness): Parts<'_, ErasedModel>,
    found: &mut Exploration<ErasedModel>,
    settings: &Settings<'_>,
) -> Remarks {
    let mut remarks = Remarks::default();
    let Some(mut tracking) = Tracking::of(model, fairness) else {
        return remarks;
    };
    if !matches!(found.end, End::Exhausted | End::Boundary(_)) {
        return remarks;
    }
    let demands_deliveries = fairness.iter().any(is_delivery_assumption);
    let mut open = Vec::new();
    for verdict in found
        .verdicts
        .iter()
        .filter(|it| it.answer != Answer::Fails)
    {
        let condition = &verdict.property.condition;
        let needs_fairness = condition.is_liveness() && !condition.is_stays_reachable();
        if (needs_fairness && demands_deliveries) || verdict.property.name == NO_DEADLOCK {
            open.push(verdict.property.clone());
        }
    }
    let mut settings = settings.clone();
    (settings.progress, settings.finishes, settings.stop_at) = (None, None, None);
    // A tracked state has the fingerprint of the model's state, which is unique.
    settings.comparison = Comparison::Never;
    if open.iter().all(is_eventually) {
        // Nothing that follows its goal matters to an `eventually`, so each gets a shorter search.
        for property in open {
            tracking.end_at_goal_of(&property);
            search(&tracking, &[property], &settings, found, &mut remarks);
        }
    } else {
        search(&tracking, &open, &settings, found, &mut remarks);
    }
    remarks
}

/// Replaces each verdict in `found` that `tracking` does not confirm.
fn search(
    tracking: &Tracking,
    properties: &[Property<ErasedModel>],
    settings: &Settings<'_>,
    found: &mut Exploration<ErasedModel>,
    remarks: &mut Remarks,
) {
    let mut settings = settings.clone();
    settings.time_max = (settings.time_max).map(|it| it.saturating_sub(found.progress.elapsed));
    let lifted = Vec::from_iter(properties.iter().map(Tracking::property));
    let again = explore_model((tracking, &lifted, &tracking.fairness()), None, &settings);
    found.progress.elapsed += again.progress.elapsed;
    let meets_limit = !matches!(again.end, End::Exhausted | End::Boundary(_) | End::Found);
    if meets_limit {
        found.end = again.end;
    }
    for verdict in &mut found.verdicts {
        let property = verdict.property.name;
        let Some(own) = again.verdict(property) else {
            continue;
        };
        let why_undecided = match own.counterexample() {
            Some(run) if tracking.rests_on_guess(run) => Some(HIDES_STEPS),
            Some(_) => None,
            None if meets_limit => Some(MEETS_LIMIT),
            None if tracking.is_ambiguous() => Some(AMBIGUOUS),
            None if own.holds() => continue,
            None => None,
        };
        (verdict.answer, verdict.is_vacuous) = (own.answer, false);
        verdict.witness = own.witness.as_ref().map(|it| tracking.untracked(it));
        if let Some(why) = why_undecided {
            (verdict.answer, verdict.witness) = (Answer::Undecided, None);
            remarks.undecided.push((property, why));
        } else if let Some(run) = own.counterexample() {
            remarks.ignored.extend(tracking.ignored_in(property, run));
        }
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
    tracked_run(parts, run).is_some_and(|(tracking, own)| {
        let lifted = Tracking::property(property);
        validate(&tracking, &lifted, &tracking.fairness(), &own).is_ok()
    })
}

/// How the cycle of `run` treats each fairness assumption. Unlike [`treated`], this knows that a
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
    match tracked_run(parts, run) {
        Some((tracking, own)) => of_cycle(&tracking, &tracking.fairness(), &own),
        None => of_cycle(model, fairness, run),
    }
}
