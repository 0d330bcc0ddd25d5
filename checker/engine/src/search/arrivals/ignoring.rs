//! A model whose lossy network delivers a message even if its receiver ignores it.
//!
//! Deliveries on a lossy network are strongly fair. In Stateright, an ignored delivery is no step, so
//! that fairness would hold a message back until it has an effect. Here, the delivery is a step that
//! satisfies the fairness. It leads to the same state as the loss of the message.

use std::sync::Arc;

use stateright::Model;

use super::Ignored;
use super::text::drops_message_of;
use crate::properties::{Fairness, Predicate, Property, Run};
use crate::search::erased::{ErasedAction, ErasedModel, ErasedState, UnorderedNetwork};

pub struct Ignoring {
    model: ErasedModel,
    network: Arc<UnorderedNetwork>,
}

#[derive(Clone, Debug)]
pub struct Step {
    /// The action of the original model.
    action: ErasedAction,
    /// If `action` is a loss that stands for an ignored delivery, that delivery.
    delivery: Option<ErasedAction>,
    /// Whether the model may have refused the delivery for another reason.
    is_guess: bool,
}

impl Step {
    fn of(action: ErasedAction) -> Self {
        Self {
            action,
            delivery: None,
            is_guess: false,
        }
    }
}

impl Ignoring {
    /// Returns `None` unless the model has an unordered network that loses messages.
    pub fn of(model: &ErasedModel) -> Option<Self> {
        let network = model.unordered_network().filter(|it| it.is_lossy)?;
        Some(Self {
            model: model.clone(),
            network: Arc::clone(network),
        })
    }

    /// The same assumption, for which an ignored delivery counts as a delivery.
    pub fn fairness(fairness: &Fairness<ErasedModel>) -> Fairness<Self> {
        let class = Arc::clone(&fairness.class);
        Fairness {
            name: fairness.name,
            strength: fairness.strength,
            class: Arc::new(move |own, step| {
                class(&own.model, step.delivery.as_ref().unwrap_or(&step.action))
            }),
        }
    }

    /// The same property for this model.
    pub fn property(property: &Property<ErasedModel>) -> Property<Self> {
        property.map::<Self>(
            &|holds| {
                let holds = holds.clone();
                Predicate::new(Arc::new(move |own, state| holds(&own.model, state)))
            },
            &|holds| {
                let holds = holds.clone();
                Predicate::new(Arc::new(move |own, from, step, to| {
                    holds(&own.model, from, &step.action, to)
                }))
            },
            &|holds| {
                let holds = holds.clone();
                Predicate::new(Arc::new(move |own, state, case| {
                    holds(&own.model, state, case)
                }))
            },
        )
    }

    /// The same run in this model.
    pub fn run(run: &Run<ErasedModel>) -> Run<Self> {
        let steps = run.steps.iter().cloned();
        Run {
            initial: run.initial.clone(),
            steps: steps
                .map(|(action, next)| (Step::of(action), next))
                .collect(),
            cycle: run.cycle,
        }
    }

    /// The same run in the original model, where each ignored message is lost.
    pub fn original_run(run: &Run<Self>) -> Run<ErasedModel> {
        let steps = run.steps.iter().cloned();
        Run {
            initial: run.initial.clone(),
            steps: steps.map(|(step, next)| (step.action, next)).collect(),
            cycle: run.cycle,
        }
    }

    pub fn ignored_in(property: &'static str, run: &Run<Self>) -> Vec<Ignored> {
        let mut ignored = Vec::new();
        for (steps, (step, _)) in run.steps.iter().enumerate() {
            if let Some(delivery) = step.delivery.clone() {
                ignored.push(Ignored {
                    property,
                    steps,
                    delivery,
                });
            }
        }
        ignored
    }

    /// Whether the model may have refused, for another reason, a delivery that `run` ignores.
    pub fn rests_on_guess(run: &Run<Self>) -> bool {
        run.steps.iter().any(|(step, _)| step.is_guess)
    }
}

impl Model for Ignoring {
    type State = ErasedState;
    type Action = Step;

    fn init_states(&self) -> Vec<ErasedState> {
        self.model.init_states()
    }

    fn actions(&self, state: &ErasedState, steps: &mut Vec<Step>) {
        let mut offered = Vec::new();
        self.model.actions(state, &mut offered);
        steps.extend(offered.iter().cloned().map(Step::of));
        for delivery in &offered {
            let is_delivery = (self.network.identify)(delivery).is_some();
            if !is_delivery || self.model.next_state(state, delivery.clone()).is_some() {
                continue;
            }
            let is_ignored = self
                .network
                .reader
                .ignores(&self.model, (state, delivery), &offered);
            if is_ignored == Some(false) {
                continue;
            }
            for loss in offered.iter().filter(|it| drops_message_of(it, delivery)) {
                steps.push(Step {
                    action: loss.clone(),
                    delivery: Some(delivery.clone()),
                    is_guess: is_ignored.is_none(),
                });
            }
        }
    }

    fn next_state(&self, state: &ErasedState, step: Step) -> Option<ErasedState> {
        self.model.next_state(state, step.action)
    }

    fn within_boundary(&self, state: &ErasedState) -> bool {
        self.model.within_boundary(state)
    }
}
