//! Chooses random steps for the Explorer's Play button.
//!
//! The scheduler draws a class of actions by weight, then one action of that class. A uniform
//! choice would stall the protocol, because timers would fire about as often as messages arrive.

use fastrand::Rng;
use itertools::Itertools;
use serde::Serialize;

use crate::properties::Condition;
use crate::reports::model_view::ModelView;
use crate::reports::shown::{ActionKind, Intervention};
use crate::search::erased::{ErasedAction, ErasedState};

#[derive(Clone, Copy, Eq, Ord, PartialEq, PartialOrd)]
enum Class {
    /// Deliveries, disk writes, and actions that the model does not classify.
    Work,
    Request,
    Timer,
    Repair,
    /// A premature timeout, or a request that interferes with others, such as an abort.
    Disruption,
    Crash,
    Partition,
    /// Message loss, and any other fault.
    Loss,
    /// An action that leads to an equal state, such as the delivery of most duplicates.
    Idle,
}

/// The reason why the scheduler stopped before taking all requested steps.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Halt {
    /// The last step violated a property.
    Violation,
    /// No action is enabled, or only actions that the scheduler must not choose, such as a crash
    /// while fault injection is off.
    Idle,
}

/// The response of `/api/play`.
#[derive(Serialize)]
pub struct Played {
    /// One number per step: the position of the chosen action in the list of actions that were
    /// available at that step.
    actions: Vec<usize>,
    halt: Option<Halt>,
}

pub struct Scheduler<'a> {
    pub exhibit: &'a ModelView,
    pub injects_faults: bool,
    pub random: Rng,
}

impl Scheduler<'_> {
    /// Takes at most `steps` steps, and evaluates the safety properties after each step.
    pub fn play(&mut self, mut state: ErasedState, steps: usize) -> Played {
        let (mut actions, mut halt) = (Vec::new(), None);
        while halt.is_none() && actions.len() < steps {
            let mut successors = self.exhibit.successors(&state).collect_vec();
            let Some(number) = self.choose(&state, &successors) else {
                halt = Some(Halt::Idle);
                break;
            };
            let (action, next) = successors.swap_remove(number);
            halt = (self.violates(&state, &action, &next)).then_some(Halt::Violation);
            actions.push(number);
            state = next;
        }
        Played { actions, halt }
    }

    fn choose(
        &mut self,
        state: &ErasedState,
        successors: &[(ErasedAction, ErasedState)],
    ) -> Option<usize> {
        let classes = self.classes(state, successors);
        let is_busy = classes.contains(&Class::Work);
        let present = classes.iter().copied().sorted().dedup();
        let weighted = present.map(|class| (class, self.weight(class, is_busy)));
        let weighted = weighted.collect_vec();
        let class = match weighted.iter().map(|(_, weight)| weight).sum() {
            // Fault injection is off, but every enabled action counts as a fault. Allow a
            // `Disruption` (a premature timeout or a request such as an abort), because a stalled
            // run may need one to make progress.
            0 => Class::Disruption,
            total => {
                let (drawn, mut sum) = (self.random.u32(..total), 0);
                let chosen = weighted.into_iter().find(|(_, weight)| {
                    sum += weight;
                    drawn < sum
                });
                chosen?.0
            }
        };
        let numbers = classes.iter().positions(|other| *other == class);
        self.random.choice(numbers.collect_vec())
    }

    /// Returns the relative probability that the next action is of the kind `class`. Most steps are
    /// deliveries or disk writes (`Work`), with weight 1,000. The other weights are therefore
    /// roughly frequencies per 1,000 steps. `is_busy` says whether a `Work` action is enabled.
    fn weight(&self, class: Class, is_busy: bool) -> u32 {
        match class {
            Class::Work => 1000,
            Class::Request if is_busy => 40,
            Class::Request => 800,
            Class::Timer if !is_busy => 100,
            Class::Repair => 20,
            Class::Idle => 0,
            _ if !self.injects_faults => 0,
            Class::Timer | Class::Crash | Class::Partition => 6,
            Class::Disruption | Class::Loss => 15,
        }
    }

    fn classes(
        &self,
        state: &ErasedState,
        successors: &[(ErasedAction, ErasedState)],
    ) -> Vec<Class> {
        let typed = &self.exhibit.typed;
        let effects = successors.iter().map(|(it, _)| typed.intervention(it));
        let effects = effects.collect_vec();
        let classes = successors
            .iter()
            .zip(effects)
            .map(|((action, next), effect)| {
                let is_disruptive = typed.is_disruptive(state, action);
                match effect {
                    _ if next == state => Class::Idle,
                    Some(Intervention::Deliver(_)) => Class::Work,
                    Some(Intervention::Drop(_)) => Class::Loss,
                    Some(Intervention::Crash) => Class::Crash,
                    Some(Intervention::Partition { .. }) => Class::Partition,
                    Some(Intervention::Recover | Intervention::Heal) => Class::Repair,
                    Some(Intervention::Stabilise) | None => {
                        match typed.action(state, action).kind {
                            ActionKind::Fault if is_disruptive => Class::Loss,
                            ActionKind::Fault => Class::Repair,
                            _ if is_disruptive => Class::Disruption,
                            ActionKind::Request => Class::Request,
                            ActionKind::Timer => Class::Timer,
                            ActionKind::Delivery | ActionKind::Flush | ActionKind::Other => {
                                Class::Work
                            }
                        }
                    }
                }
            });
        classes.collect()
    }

    /// Whether this step newly violates a safety property.
    fn violates(&self, from: &ErasedState, action: &ErasedAction, to: &ErasedState) -> bool {
        let (model, properties, _) = self.exhibit.claimed.parts();
        properties.iter().any(|property| match &property.condition {
            Condition::Always(holds) => !holds(model, to) && holds(model, from),
            Condition::EveryStep(holds) => !holds(model, from, action, to),
            _ => false,
        })
    }
}
