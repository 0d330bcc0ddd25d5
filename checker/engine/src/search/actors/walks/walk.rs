//! One walk: it has faults, stabilises if the model does, and notes what it shows.

use fastrand::Rng;
use stateright::actor::ActorModelAction;

use super::faults::{Faults, Turn};
use super::judge::Judge;
use super::position::{Message, Position};
use super::stable_phase::{Ending, Fate, Step, draw_down};
use crate::properties::Property;
use crate::search::actors::erased::{Action, Scopes, Synchrony};
use crate::search::monitor::Monitor;

/// One in this many walks goes on after its goals have settled, for up to `Walks::steps` steps,
/// because a counter may undo a goal later than any timer. This affects only how soon a walk does.
const LONG_EVERY: u32 = 8;

/// What all walks of a simulation share.
pub struct Ground<'a> {
    pub model: &'a Synchrony,
    /// Results name a property by its index in this list.
    pub properties: &'a [Property<Synchrony>],
    pub scopes: &'a Scopes,
    /// The selected liveness properties, as indexes of `model.liveness`.
    pub goals: Vec<usize>,
    /// See [`Position::names_last_delivery`].
    pub names_last_delivery: bool,
    /// The most steps before a walk waits for its goals.
    pub steps_max: usize,
    pub monitor: &'a Monitor<'a>,
}

impl Ground<'_> {
    pub fn index_of(&self, name: &str) -> Option<usize> {
        self.properties
            .iter()
            .position(|property| property.name == name)
    }

    pub fn is_stopped(&self) -> bool {
        self.monitor.limit(0, 0).is_some()
    }
}

/// The first `length` steps of a walk are an example or a counterexample of a property.
#[derive(Clone, Copy)]
pub struct Shown {
    pub property: usize,
    pub length: usize,
}

/// A panic of the model's code.
pub struct Caught {
    pub message: String,
    /// `None` if the initial state could not be built.
    pub steps: Option<Vec<Step>>,
    /// `None` if a property has panicked.
    pub trying: Option<Step>,
    pub ending_seed: u64,
}

/// A walk before stabilisation.
#[derive(Clone)]
pub struct Walk<'a> {
    ground: &'a Ground<'a>,
    pub position: Position<'a>,
    judge: Judge<'a>,
    pub shown: Vec<Shown>,
    /// The properties whose example or counterexample ends the walk.
    decisive: &'a [usize],
}

impl<'a> Walk<'a> {
    /// Returns `None` if the model has no initial state. Call [`Self::observe`] next.
    pub fn new(ground: &'a Ground<'a>, decisive: &'a [usize]) -> Option<Self> {
        let mut position = Position::initial(ground.model, ground.scopes)?;
        position.names_last_delivery = ground.names_last_delivery;
        let own = ground
            .model
            .own
            .iter()
            .filter(|property| !property.condition.is_liveness());
        let selected = own.filter_map(|property| Some((ground.index_of(property.name)?, property)));
        Some(Self {
            ground,
            position,
            judge: Judge::new(&ground.model.model, ground.scopes, selected),
            shown: Vec::new(),
            decisive,
        })
    }

    pub fn judge_only(&mut self, property: usize) {
        self.judge.retain(&[self.ground.properties[property].name]);
    }

    /// Evaluates the properties on the position's last step.
    pub fn observe(&mut self) {
        let Position { state, actions, .. } = &mut self.position;
        let length = actions.len();
        let note = |property| self.shown.push(Shown { property, length });
        self.judge.observe(&mut state.actors, actions.last(), note);
    }

    pub fn is_decisive(&self, shown: &Shown) -> bool {
        self.decisive.contains(&shown.property)
    }

    pub fn is_decided(&self) -> bool {
        self.shown.iter().any(|shown| self.is_decisive(shown))
    }

    pub fn may_go_on(&self) -> bool {
        !self.is_decided() && !self.ground.is_stopped()
    }

    /// Like [`Position::take`].
    pub fn take(&mut self, action: &Action) -> Option<Vec<Message>> {
        let sent = self.position.take(action)?;
        self.observe();
        Some(sent)
    }

    pub fn suffer(&mut self, faults: &mut Faults) {
        while self.may_go_on() {
            match faults.turn(&mut self.position) {
                Turn::Stepped => self.observe(),
                Turn::Idle => {}
                Turn::Over => break,
            }
        }
    }

    /// Leaves a random set of actors down that some goal tolerates. Returns `None` if the walk does
    /// not stabilise. Pass the result to [`Self::finish`].
    pub fn prepare_ending(&mut self, mut random: Rng) -> Option<Ending<'a>> {
        let Ground { model, goals, .. } = self.ground;
        if !model.stabilises || !self.may_go_on() {
            return None;
        }
        let down = draw_down(model, goals, &mut random);
        for id in self.position.crashed() {
            if !down.contains(&id) {
                self.take(&ActorModelAction::Recover(id));
            }
        }
        for id in down {
            self.take(&ActorModelAction::Crash(id));
        }
        // A model that is timed from its start has had no step yet.
        let steps_max = self.ground.steps_max;
        let steps_min = if model.is_timed_from_start || random.u32(..LONG_EVERY) == 0 {
            Faults::any_length(&mut random, steps_max)
        } else {
            0
        };
        Some(Ending::new(
            model,
            goals,
            self.position.state.clone(),
            random,
            steps_min..=steps_max,
        ))
    }

    /// Returns the fates of the goals, or none if the walk was cut short.
    pub fn finish(&mut self, ending: &mut Ending<'_>) -> Vec<(&'static str, Fate)> {
        self.judge.retain(&self.ground.model.throughout);
        let mut length = self.position.actions.len();
        while self.may_go_on() && ending.step() {
            length += 1;
            let action = match ending.steps.last() {
                Some(Step::Actors(action) | Step::Timed { action, .. }) => Some(action),
                _ => None,
            };
            let note = |property| self.shown.push(Shown { property, length });
            self.judge.observe(&mut ending.state.actors, action, note);
        }
        if !self.may_go_on() {
            return Vec::new();
        }
        let mut fates = Vec::new();
        for (name, fate, steps) in ending.fates() {
            if let Fate::Overdue | Fate::Never = fate {
                let property = self.ground.index_of(name).expect("the goal is selected");
                let length = self.position.actions.len() + steps;
                self.shown.push(Shown { property, length });
            }
            fates.push((name, fate));
        }
        fates
    }

    /// The step during which the model has panicked.
    pub fn trying(&self, ending: Option<&Ending<'_>>) -> Option<Step> {
        let late = ending.and_then(|ending| ending.trying.clone());
        late.or(self.position.trying.clone().map(Step::Actors))
    }

    /// All steps of the walk.
    pub fn into_steps(self, ending: Option<Ending<'_>>) -> Vec<Step> {
        let mut steps: Vec<Step> = self
            .position
            .actions
            .into_iter()
            .map(Step::Actors)
            .collect();
        if let Some(ending) = ending {
            steps.extend(ending.steps);
        }
        steps
    }
}
