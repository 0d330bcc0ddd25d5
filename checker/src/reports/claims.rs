//! Computes the status of each property at each state of a run.

use std::panic::{AssertUnwindSafe, catch_unwind};

use quorate_engine::check::{is_witness, treatment};
use serde::Serialize;
use stateright::Model;

use super::presentation::Presentation;
use crate::properties::validate::{OUTLOOK_MAX, Outlook, Treated, outlook, steps};
use crate::properties::{Claimed, Condition, OnStep, Property, Run, Strength};
use crate::search::erased::ErasedModel;

/// The status of a property at one state of a run.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Standing {
    /// The state, or the step to it, satisfies the property.
    Holds,
    /// The property is violated by this state, by the preceding step, or by the whole infinite run.
    Violated,
    /// This state or the preceding step satisfies the reachability property.
    Example,
    /// Neither this state nor the preceding step satisfies the reachability property.
    Elsewhere,
    /// The liveness property is waiting for its goal.
    Pending,
    /// The liveness property has reached its goal.
    Met,
    /// The liveness property demands nothing yet, for example before its trigger.
    Idle,
    /// The liveness property demands nothing of this run, which has other faults than it tolerates.
    Exempt,
}

/// The status of a property at one state of a run, with an explanation.
#[derive(Clone, Debug, Eq, PartialEq, Serialize)]
pub struct Here {
    /// The property's status at this state.
    pub standing: Standing,
    /// The reason, in words.
    pub words: String,
}

impl Here {
    fn new(standing: Standing, words: impl Into<String>) -> Self {
        let words = words.into();
        Self { standing, words }
    }

    pub(crate) fn not_due() -> Self {
        Self::new(Standing::Idle, "applies only after stabilisation")
    }

    pub(crate) fn exempt() -> Self {
        let words = "does not apply to this run, which has other crashes or another client";
        Self::new(Standing::Exempt, words)
    }

    pub(crate) fn overdue() -> Self {
        Self::new(Standing::Violated, "this run has missed the deadline")
    }
}

/// The status of each property at each state of `run`, indexed as `[state][property]`. State 0 is
/// the initial state.
pub fn along(claimed: &Claimed<ErasedModel>, run: &Run<ErasedModel>) -> Vec<Vec<Here>> {
    let of_claims = claimed.properties.iter().map(|claim| {
        let mut along = of_claim(&claimed.model, claim, run);
        if let Some(begins) = run.cycle
            && let Some(reason) = never(&claim.condition)
            && is_witness(claimed.parts(), claim, run)
        {
            for here in &mut along[begins..] {
                *here = Here::new(Standing::Violated, reason);
            }
        }
        along
    });
    let of_claims: Vec<Vec<Here>> = of_claims.collect();
    let states = 0..=run.steps.len();
    let at = |state: usize| of_claims.iter().map(|along| along[state].clone()).collect();
    states.map(at).collect()
}

/// The reason why an infinite run violates a property. `None` if finite runs decide the property.
fn never<M: Model>(condition: &Condition<M>) -> Option<&'static str> {
    match condition {
        Condition::EventuallyAlways(_) => Some("false infinitely often in this run"),
        Condition::InfinitelyOften(_) => Some("never true again in this infinite run"),
        Condition::Eventually(_) | Condition::LeadsTo { .. } => {
            Some("this infinite run never reaches the goal")
        }
        Condition::Always(_)
        | Condition::Sometimes(_)
        | Condition::EveryStep(_)
        | Condition::SomeStep(_)
        | Condition::StaysReachable(_) => None,
    }
}

/// The status of one property at each state of the run.
fn of_claim<M: Model<State: PartialEq>>(model: &M, claim: &Property<M>, run: &Run<M>) -> Vec<Here> {
    let states: Vec<&M::State> = run.states().collect();
    let of_states = |of_state: &dyn Fn(usize, &M::State) -> Here| {
        let states = states.iter().enumerate();
        states.map(|(at, state)| of_state(at, state)).collect()
    };
    let of_steps = |holds: &OnStep<M>, first: Here, yes: Here, no: Here| {
        let steps = steps(run).map(|(from, action, to)| match holds(model, from, action, to) {
            true => yes.clone(),
            false => no.clone(),
        });
        std::iter::once(first).chain(steps).collect()
    };
    // The model may panic in a later state, which must not hide this one.
    let look_ahead = |state: &M::State| {
        catch_unwind(AssertUnwindSafe(|| outlook(model, claim, state))).unwrap_or(Outlook::Unknown)
    };
    match &claim.condition {
        Condition::Always(holds) => of_states(&|_, state| match holds(model, state) {
            true => Here::new(Standing::Holds, "true in this state"),
            false => Here::new(Standing::Violated, "false in this state"),
        }),
        Condition::Sometimes(holds) => of_states(&|_, state| match holds(model, state) {
            true => Here::new(Standing::Example, "this state is an example"),
            false => Here::new(Standing::Elsewhere, "this state is not an example"),
        }),
        Condition::EveryStep(holds) => of_steps(
            holds,
            Here::new(Standing::Holds, "no step has been taken yet"),
            Here::new(Standing::Holds, "true for the last step"),
            Here::new(Standing::Violated, "false for the last step"),
        ),
        Condition::SomeStep(holds) => of_steps(
            holds,
            Here::new(Standing::Elsewhere, "no step has been taken yet"),
            Here::new(Standing::Example, "the last step is an example"),
            Here::new(Standing::Elsewhere, "the last step is not an example"),
        ),
        Condition::Eventually(goal) => {
            let met = states.iter().position(|state| goal(model, state));
            of_states(&|at, _| match met.filter(|met| *met <= at) {
                Some(met) => Here::new(Standing::Met, format!("became true {}", after(met))),
                None => Here::new(Standing::Pending, "not true yet"),
            })
        }
        Condition::StaysReachable(_) => of_states(&|_, state| match look_ahead(state) {
            Outlook::Goal(0) => Here::new(Standing::Met, "the goal holds here"),
            Outlook::Goal(1) => Here::new(Standing::Holds, "the goal is 1 step away"),
            Outlook::Goal(far) => {
                Here::new(Standing::Holds, format!("the goal is {far} steps away"))
            }
            Outlook::Lost => Here::new(Standing::Violated, "no run from here reaches the goal"),
            Outlook::Unknown => {
                let words = format!("no goal was found among up to {OUTLOOK_MAX} nearest states");
                Here::new(Standing::Pending, words)
            }
        }),
        Condition::LeadsTo {
            cases,
            trigger,
            goal,
        } => {
            let case_of = |case: usize| match cases {
                1 => String::new(),
                _ => format!(" (case {} of {cases})", case + 1),
            };
            of_states(&|at, _| {
                let so_far = &states[..=at];
                // The property has several (trigger, goal) pairs, numbered by `case`. A pair is
                // waiting if its trigger has held and its goal has not held since. `waits` finds
                // the position in the run at which the wait began.
                let waits = |case: usize| {
                    let goals = so_far.iter().rposition(|state| goal(model, state, case));
                    let next = goals.map_or(0, |goal| goal + 1);
                    let asks = so_far[next..].iter().position(|s| trigger(model, s, case));
                    asks.map(|asks| (next + asks, case))
                };
                if let Some((since, case)) = (0..*cases).filter_map(waits).min() {
                    let words = format!(
                        "triggered {}{}; the goal is not reached yet",
                        after(since),
                        case_of(case)
                    );
                    return Here::new(Standing::Pending, words);
                }
                let was_asked =
                    (0..*cases).any(|case| so_far.iter().any(|s| trigger(model, s, case)));
                match was_asked {
                    true => Here::new(Standing::Met, "the goal followed every trigger so far"),
                    false => Here::new(Standing::Idle, "the trigger has not occurred yet"),
                }
            })
        }
        Condition::InfinitelyOften(goal) => of_states(&|at, state| {
            if goal(model, state) {
                return Here::new(Standing::Met, "true here; it must be true infinitely often");
            }
            let last = states[..at].iter().rposition(|state| goal(model, state));
            let words = match last {
                Some(last) => format!("last true {}; it must become true again", after(last)),
                None => "not true yet".to_owned(),
            };
            Here::new(Standing::Pending, words)
        }),
        Condition::EventuallyAlways(goal) => of_states(&|at, state| {
            if !goal(model, state) {
                return Here::new(
                    Standing::Pending,
                    "false here; it must become true and stay true",
                );
            }
            let before = states[..at].iter().rposition(|state| !goal(model, state));
            let since = match before {
                None => "the start".to_owned(),
                Some(before) => format!("step {}", before + 1),
            };
            Here::new(
                Standing::Met,
                format!("true since {since}; it must stay true"),
            )
        }),
    }
}

fn after(steps: usize) -> String {
    match steps {
        0 => "at the start".to_owned(),
        steps => format!("after step {steps}"),
    }
}

/// Whether an infinite run satisfies a fairness assumption, and why.
#[derive(Clone, Debug, Eq, PartialEq, Serialize)]
pub struct Kept {
    /// The assumption's name.
    pub name: &'static str,
    /// The strength of the assumption.
    pub strength: Strength,
    /// Whether the run satisfies the assumption.
    pub kept: bool,
    /// A phrase that explains why the run does or does not satisfy the assumption.
    pub words: &'static str,
    /// The assumption's title, or else its name.
    pub title: &'static str,
}

/// Evaluates each fairness assumption on an infinite run. The result is empty for a finite run.
pub fn kept(
    claimed: &Claimed<ErasedModel>,
    presentation: &Presentation,
    run: &Run<ErasedModel>,
) -> Vec<Kept> {
    if run.cycle.is_none() {
        return Vec::new();
    }
    let treated = treatment(claimed.parts(), run);
    let assumed = claimed.fairness.iter().zip(treated);
    let kept = assumed.map(|(assumption, treated)| Kept {
        name: assumption.name,
        title: presentation.title(assumption.name),
        strength: assumption.strength,
        kept: treated != Treated::PutOffForEver,
        words: match treated {
            Treated::Disabled => "no such action is enabled in the cycle",
            Treated::Taken => "every enabled action is taken",
            Treated::Interrupted => "every action is taken or is repeatedly disabled",
            Treated::PutOffForEver => "an action is enabled but never taken, which is not fair",
        },
    });
    kept.collect()
}
