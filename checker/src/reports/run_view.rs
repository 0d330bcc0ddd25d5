//! Describes a run for the Explorer: its states, their next actions, and what the run violates.

use serde::Serialize;
use stateright::Model;

use super::address::{Leads, NoSuchRun, RunNumbers, numbered};
use super::claims::{Here, Kept, Standing, along, kept};
use super::model_view::ModelView;
use super::shown::{Intervention, Panel, Scene, Scope, ShownAction};
use crate::properties::validate::steps;
use crate::properties::{Claimed, Run, classes_of};
use crate::search::erased::{ErasedModel, ErasedState};

/// A run as the Explorer shows it.
#[derive(Clone, Debug, Serialize)]
pub struct ShownRun {
    /// The states, beginning with the initial state.
    pub states: Vec<ShownState>,
    /// For an infinite run, the number of steps before its cycle.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cycle: Option<usize>,
    /// For an infinite run, whether it satisfies each fairness assumption.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub fairness: Vec<Kept>,
    /// The number of initial states that the model has.
    pub initial_states: usize,
    /// The properties that the run violates.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub violations: Vec<Violation>,
}

/// A state of a run, and the step to it.
#[derive(Clone, Debug, Serialize)]
pub struct ShownState {
    /// The action that led to this state. `None` for the initial state.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub action: Option<ShownAction>,
    /// The events that `action` caused, as sentences.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub events: Vec<String>,
    /// The state's contents, grouped into panels for display.
    pub panels: Vec<Panel>,
    /// The status of each property in this state, in the order of the properties.
    pub claims: Vec<Here>,
    /// The possible actions.
    pub next: Vec<Next>,
}

/// A possible action.
#[derive(Clone, Debug, Serialize)]
pub struct Next {
    /// The action.
    #[serde(flatten)]
    pub action: ShownAction,
    /// The actions that change the current state are numbered from 0, and this is the action's
    /// number. `None` if the action changes nothing.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub number: Option<usize>,
    /// The panic message, if this action makes the model panic.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub panic: Option<String>,
    /// Whether a fairness assumption covers the action.
    pub fair: bool,
    /// Whether the action is enabled, but leads to an equal state.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_idle: bool,
    /// Whether only a bound of the model disables the action.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_bounded: bool,
}

/// The data from which the Explorer draws the cluster in one state.
#[derive(Serialize)]
pub(crate) struct Picture {
    scene: Option<Scene>,
    /// The user can trigger some actions directly from the drawing: deliveries, faults and repairs.
    /// This list has one element per action in [`ShownState::next`]. The element is `None` if the
    /// drawing does not offer that action.
    pub interventions: Vec<Option<Intervention>>,
}

/// A property that a run violates.
#[derive(Clone, Debug, Serialize)]
pub struct Violation {
    /// The index of the property.
    pub claim: usize,
    /// The step that completes the counterexample.
    pub step: usize,
    /// Sentences that say how the run violates the property.
    pub lines: Vec<String>,
}

impl ModelView {
    /// Replays the run that `numbers` encodes, and describes each of its states.
    ///
    /// # Errors
    ///
    /// If there is no such run.
    pub fn run(&self, numbers: &RunNumbers) -> Result<ShownRun, NoSuchRun> {
        Ok(self.describe(&numbers.follow(&self.claimed.model)?, 0))
    }

    /// Describes `run`, but omits its first `from` states.
    pub(crate) fn describe(&self, run: &Run<ErasedModel>, from: usize) -> ShownRun {
        let claims = self.claims_along(run);
        let violations = self.violations(run, &claims);
        let arrivals = steps(run).map(|(before, action, _)| Some((before, action)));
        let arrivals = std::iter::once(None).chain(arrivals);
        let mut states = Vec::new();
        for (state, step, claims) in itertools::izip!(run.states(), arrivals, claims).skip(from) {
            states.push(ShownState {
                action: step.map(|(before, action)| self.typed.action(before, action)),
                events: match step {
                    Some((before, action)) => self.typed.events(before, action),
                    None => Vec::new(),
                },
                panels: self.typed.panels(state),
                claims,
                next: self.next(state),
            });
        }
        ShownRun {
            states,
            cycle: run.cycle,
            fairness: kept(&self.claimed, &self.presentation, run),
            initial_states: self.claimed.model.init_states().len(),
            violations,
        }
    }

    /// The status of each property in each state, indexed as `[state][property]`.
    fn claims_along(&self, run: &Run<ErasedModel>) -> Vec<Vec<Here>> {
        let mut claims = along(&self.claimed, run);
        for (state, claims) in run.states().zip(&mut claims) {
            for (property, here) in self.claimed.properties.iter().zip(claims) {
                if self.typed.is_overdue(state, property.name) {
                    *here = Here::overdue();
                } else if here.standing != Standing::Violated {
                    match self.typed.scope(state, property.name) {
                        Scope::Inside => {}
                        Scope::Later => *here = Here::not_due(),
                        Scope::Outside => *here = Here::exempt(),
                    }
                }
            }
        }
        claims
    }

    fn violations(&self, run: &Run<ErasedModel>, claims: &[Vec<Here>]) -> Vec<Violation> {
        let mut violations = Vec::new();
        for (claim, property) in self.claimed.properties.iter().enumerate() {
            let is_violated = |here: &Vec<Here>| here[claim].standing == Standing::Violated;
            let Some(first) = claims.iter().position(is_violated) else {
                continue;
            };
            // An infinite run needs its whole cycle.
            let cycle = run.cycle.filter(|_| property.condition.is_liveness());
            let step = cycle.map_or(first, |_| run.steps.len());
            let counterexample = Run {
                initial: run.initial.clone(),
                steps: run.steps[..step].to_vec(),
                cycle,
            };
            let lines = self.typed.explain(&counterexample, claim);
            violations.push(Violation { claim, step, lines });
        }
        violations
    }

    /// The data for drawing the cluster in each state of `run`, except for its first `from` states.
    pub(crate) fn scenes(&self, run: &Run<ErasedModel>, from: usize) -> Vec<Picture> {
        let pictures = run.states().skip(from).map(|state| Picture {
            scene: self.typed.scene(state),
            interventions: (self.actions(state).iter())
                .map(|action| self.typed.intervention(action))
                .collect(),
        });
        pictures.collect()
    }

    pub(crate) fn next(&self, state: &ErasedState) -> Vec<Next> {
        let Claimed {
            model, fairness, ..
        } = &self.claimed;
        let mut all = Vec::new();
        for (action, leads) in numbered(model, state) {
            let mut next = Next {
                action: self.typed.action(state, &action),
                number: None,
                panic: None,
                fair: !classes_of(fairness, model, &action).is_empty(),
                is_idle: false,
                is_bounded: false,
            };
            match leads {
                Leads::On(number) => {
                    next.number = Some(number);
                    next.is_idle = model.next_state(state, action).as_ref() == Some(state);
                }
                Leads::Nowhere => next.is_bounded = self.typed.exceeds_bounds(state, &action),
                Leads::ToPanic(message) => next.panic = Some(message),
            }
            all.push(next);
        }
        all
    }
}
