//! Takes an actor model's steps before stabilisation, in place.

use itertools::Itertools;
use stateright::Model;
use stateright::actor::{ActorModelAction, Envelope, Id, Network};

use crate::search::actors::erased::{Action, Scopes, State, Synchrony};
use crate::search::actors::model::network;
use crate::search::actors::model::step::actor_of;
use crate::search::erased::Key;

pub type Message = Envelope<Key>;

pub fn delivery(Envelope { src, dst, msg }: Message) -> Action {
    ActorModelAction::Deliver { src, dst, msg }
}

/// The message that `action` delivers.
pub fn delivered(action: &Action) -> Option<Message> {
    match action {
        ActorModelAction::Deliver { src, dst, msg } => Some(Envelope {
            src: *src,
            dst: *dst,
            msg: msg.clone(),
        }),
        _ => None,
    }
}

/// A state, and the steps that have led to it.
#[derive(Clone)]
pub struct Position<'a> {
    pub model: &'a Synchrony,
    pub state: State,
    pub actions: Vec<Action>,
    /// The action that is being taken, to which a panic is attributed.
    pub trying: Option<Action>,
    /// Whether a duplicating network names its last delivery, as it does without partial synchrony.
    pub names_last_delivery: bool,
    boundary_ignores_network: bool,
    /// Most models have no boundary. A step saves its state only once one has been met.
    has_met_boundary: bool,
}

impl<'a> Position<'a> {
    /// Returns `None` if the initial state is outside the model's bounds.
    pub fn initial(model: &'a Synchrony, scopes: &Scopes) -> Option<Self> {
        Some(Self {
            model,
            state: model.init_states().pop()?,
            actions: Vec::new(),
            trying: None,
            names_last_delivery: false,
            boundary_ignores_network: scopes.has_ignore_network,
            has_met_boundary: false,
        })
    }

    pub fn is_up(&self, id: Id) -> bool {
        self.state.actors.crashed.get(usize::from(id)) == Some(&false)
    }

    pub fn crashed(&self) -> Vec<Id> {
        self.state
            .actors
            .crashed
            .iter()
            .positions(|it| *it)
            .map_into()
            .collect()
    }

    /// Takes a step, and returns the messages that it sends. Returns `None` and changes nothing if
    /// the model has no such step.
    pub fn take(&mut self, action: &Action) -> Option<Vec<Message>> {
        if !self.is_enabled(action) {
            return None;
        }
        self.trying = Some(action.clone());
        let sent = self.take_within_boundary(action);
        let taken = self.trying.take();
        if sent.is_some() {
            self.actions.extend(taken);
        }
        sent
    }

    /// Whether a step would change the state of an actor or the history.
    pub fn is_changed_by(&mut self, action: &Action) -> bool {
        let mut trial = Self {
            state: self.state.clone(),
            actions: Vec::new(),
            trying: None,
            ..*self
        };
        self.trying = Some(action.clone());
        let is_taken = trial.is_enabled(action) && trial.apply(action).is_some();
        self.trying = None;
        let (old, new) = (&self.state.actors, &trial.state.actors);
        is_taken && (old.actor_states != new.actor_states || old.history != new.history)
    }

    /// Whether `Model::actions` lists the action.
    fn is_enabled(&self, action: &Action) -> bool {
        let actors = &self.state.actors;
        match action {
            _ if self.model.is_timed_from_start => false,
            _ if !Synchrony::is_in_time(&self.state, action) => false,
            ActorModelAction::Deliver { dst, .. } => {
                self.is_up(*dst)
                    && delivered(action).is_some_and(|it| network::offers(&actors.network, &it))
            }
            ActorModelAction::Drop(message) => {
                self.model.is_lossy() && network::offers(&actors.network, message)
            }
            ActorModelAction::Timeout(id, timer) => {
                actors.timers_set[usize::from(*id)].iter().contains(timer)
                    && !self.model.is_postponed(timer)
            }
            ActorModelAction::Crash(id) => {
                self.is_up(*id) && self.crashed().len() < self.model.model.max_crashes
            }
            ActorModelAction::Recover(id) => !self.is_up(*id),
            ActorModelAction::SelectRandom { actor, key, random } => {
                let options = actors.random_choices[usize::from(*actor)].map.get(key);
                options.is_some_and(|options| options.contains(random))
            }
        }
    }

    fn take_within_boundary(&mut self, action: &Action) -> Option<Vec<Message>> {
        let saved = self.has_met_boundary.then(|| self.state.clone());
        let sent = self.apply(action)?;
        let is_unseen =
            self.boundary_ignores_network && matches!(action, ActorModelAction::Drop(_));
        if is_unseen || self.is_within_boundary() {
            return Some(sent);
        }
        self.has_met_boundary = true;
        match saved {
            Some(state) => self.state = state,
            None => self.rebuild_state(),
        }
        None
    }

    fn is_within_boundary(&mut self) -> bool {
        let (model, actors) = (&*self.model.model, &mut self.state.actors);
        if self.boundary_ignores_network {
            network::hidden(actors, |actors| Model::within_boundary(model, actors))
        } else {
            Model::within_boundary(model, actors)
        }
    }

    fn rebuild_state(&mut self) {
        self.state = self
            .model
            .init_states()
            .pop()
            .expect("the walk has begun there");
        for action in self.actions.clone() {
            self.apply(&action);
        }
    }

    fn apply(&mut self, action: &Action) -> Option<Vec<Message>> {
        let sent = match action {
            ActorModelAction::Drop(message) => {
                network::take(&mut self.state.actors.network, message.clone())?;
                Vec::new()
            }
            _ => self.step_actor(actor_of(action)?, action)?,
        };
        self.state.pending = self.model.pending(Some(&self.state), &self.state);
        Some(sent)
    }

    fn step_actor(&mut self, id: Id, action: &Action) -> Option<Vec<Message>> {
        let (model, actors, index) = (self.model, &mut self.state.actors, usize::from(id));
        let old = &*actors.actor_states[index];
        let reaction = model.react(id, (old, &actors.actor_storages[index]), action);
        let exceeds_bound = reaction
            .state()
            .is_some_and(|new| !model.is_within_bound(new));
        if exceeds_bound {
            return None;
        }
        if model.is_no_op(old, action, &reaction) {
            self.state = model.after_ignoring(&self.state, action)?;
            return Some(Vec::new());
        }
        if let Some(message) = delivered(action) {
            match &mut actors.network {
                Network::UnorderedDuplicating(_, last) => {
                    *last = self.names_last_delivery.then_some(message)
                }
                other => network::take(other, message)?,
            }
        }
        if let ActorModelAction::Recover(_) = action {
            actors.crashed[index] = false;
        }
        model.note_arrivals(&mut self.state, (id, action), &reaction.out);
        Some(
            model
                .apply(&mut self.state, (id, Some(action)), &reaction)
                .sent,
        )
    }
}
