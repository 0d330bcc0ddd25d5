//! The steps of a guarded model.

use std::collections::BTreeSet;
use std::fmt::{self, Debug};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use itertools::Itertools;
use stateright::Model;
use stateright::actor::{Actor, ActorModelAction, Envelope, Id, LossyNetwork, Network};

use super::state::{GuardedState, bag_of};
use super::{Guard, Partition};
use crate::search::actors::erased::{Action, ActorsState, Canonical, ErasedActor, ErasedActors};
use crate::search::actors::model::Running;
use crate::search::actors::model::network::first_messages;
use crate::search::erased::{ErasedState, Key};

/// An `ActorModel` under a [`Guard`]. Create one with `ModelCheck::guarded`.
#[derive(Clone)]
pub struct Guarded {
    pub(crate) model: Arc<ErasedActors>,
    pub(super) guard: Guard<ErasedActor>,
    pub(super) crashes_max: usize,
    pub(super) losses_max: usize,
    /// The state of each actor before its first step, for [`Guard::erase_crashed_states`].
    blank: Vec<Arc<ErasedState>>,
    /// Whether a state shows which requests have had an effect. Only deadlocks depend on that.
    pub(crate) tracks_requests: bool,
    /// Whether duplicates can end. Only liveness depends on that.
    pub(crate) ends_duplicates: bool,
    /// Set once a search has met more equal messages than [`Guard::copies`] allows.
    pub(super) exceeds_cap: Arc<AtomicBool>,
    /// The guard does not use this. `Quotient` takes a plain function, which finds it here.
    pub(crate) canonical: Option<Canonical<ActorsState>>,
}

/// An action of [`Guarded`].
#[derive(Clone, Debug, Hash, PartialEq)]
pub enum GuardedAction {
    /// An action of the `ActorModel`.
    Actors(Action),
    /// The delivery of a message that has already arrived. It never has to happen.
    Duplicate(Action),
    /// The network stops duplicating messages. Endless duplicates could keep every timer waiting.
    EndDuplicates,
    /// These processes lose contact with the others.
    Partition(Vec<Id>),
}

impl GuardedAction {
    /// The action of the `ActorModel`, if this is one.
    pub fn of_actors(&self) -> Option<&Action> {
        match self {
            Self::Actors(action) | Self::Duplicate(action) => Some(action),
            Self::EndDuplicates | Self::Partition(_) => None,
        }
    }

    /// Whether this action prevents a deadlock.
    fn is_progress(&self) -> bool {
        use ActorModelAction::{Crash, Drop};
        matches!(self, Self::Actors(action) if !matches!(action, Crash(_) | Drop(_)))
    }
}

fn delivered(action: &Action) -> Option<Envelope<Key>> {
    let &ActorModelAction::Deliver { src, dst, ref msg } = action else {
        return None;
    };
    let msg = msg.clone();
    Some(Envelope { src, dst, msg })
}

impl Guarded {
    /// `model` must be the erased form of a model of the actors `A`.
    pub(crate) fn new<A: Actor + 'static>(model: Arc<ErasedActors>, typed: Guard<A>) -> Self {
        let mut guard = Guard::new(0);
        guard.faults = typed.faults;
        for is_due in typed.due {
            guard = guard.due(move |running: &Running<'_, ErasedActor>, id, timer: &Key| {
                let running = running.iter().map(|(id, state)| (*id, state.revealed()));
                is_due(&running.collect_vec(), id, timer.revealed())
            });
        }
        for (name, is_early) in typed.early {
            guard = guard.early(name, move |timer: &Key| is_early(timer.revealed()));
        }
        let (faults, actors) = (&guard.faults, model.actors.len());
        assert!(
            faults.processes <= actors,
            "the guard has {} processes, but the model has only {actors} actors",
            faults.processes
        );
        assert!(
            !matches!(model.init_network, Network::Ordered(_)),
            "the guard needs an unordered network"
        );
        let crashes_max = faults.crashes.unwrap_or(model.max_crashes);
        assert!(
            crashes_max == 0 || model.max_crashes > 0,
            "the guard's crashes need a model with `max_crashes`"
        );
        let is_lossy = model.lossy_network == LossyNetwork::Yes;
        Self {
            crashes_max,
            losses_max: faults.losses.unwrap_or(usize::from(is_lossy)),
            blank: model.init_states().remove(0).actor_states,
            tracks_requests: false,
            ends_duplicates: false,
            exceeds_cap: Arc::default(),
            canonical: None,
            model,
            guard,
        }
    }

    /// The number of actors that are not clients.
    pub(super) fn processes(&self) -> usize {
        self.guard.faults.processes
    }

    /// Whether a crash resets the state of a process.
    #[doc(hidden)]
    pub fn erases_crashed_states(&self) -> bool {
        self.guard.faults.erases_crashed_states
    }

    pub(crate) fn merges_equal_messages(&self) -> bool {
        self.guard.faults.merges_equal_messages
    }

    pub(crate) fn duplicates(&self) -> bool {
        matches!(self.model.init_network, Network::UnorderedDuplicating(..))
    }

    fn is_process(&self, id: Id) -> bool {
        usize::from(id) < self.processes()
    }

    fn is_actor(&self, id: Id) -> bool {
        usize::from(id) < self.model.actors.len()
    }

    /// Each send of the ids below this one is owed one arrival. The other ids send *requests*, which
    /// stay in the network, and arrive any number of times or never.
    #[doc(hidden)]
    pub fn first_requester(&self) -> usize {
        if self.guard.faults.repeats_requests {
            self.processes()
        } else {
            self.model.actors.len()
        }
    }

    fn is_request(&self, src: Id) -> bool {
        usize::from(src) >= self.first_requester()
    }

    /// Whether some step that is no fault leads to another state.
    pub(crate) fn can_progress(&self, state: &GuardedState) -> bool {
        let mut actions = Vec::new();
        self.actions(state, &mut actions);
        actions.retain(|action| action.is_progress());
        let mut successors = actions
            .into_iter()
            .filter_map(|it| self.next_state(state, it));
        successors.any(|next| !next.is_like(state))
    }

    /// Tells the arrival that a send is owed from a further one.
    fn classified(&self, state: &GuardedState, action: Action) -> GuardedAction {
        let is_duplicate = !state.arrived.is_empty()
            && delivered(&action).is_some_and(|envelope| {
                let is_owed =
                    !self.is_request(envelope.src) && state.owed().contains_key(&envelope);
                !is_owed && state.arrived.contains(&envelope)
            });
        if is_duplicate {
            GuardedAction::Duplicate(action)
        } else {
            GuardedAction::Actors(action)
        }
    }

    /// Whether the network, and not a client, repeats a message.
    fn duplicates_message(&self, action: &GuardedAction) -> bool {
        matches!(action, GuardedAction::Duplicate(ActorModelAction::Deliver { src, .. }) if !self.is_request(*src))
    }

    /// The actor whose work this is: an owed delivery of its message, or its random choice, such as
    /// the end of a sync.
    fn worker(&self, action: &GuardedAction) -> Option<Id> {
        use ActorModelAction::{Deliver, SelectRandom};
        match *action {
            GuardedAction::Actors(Deliver { src, .. }) if !self.is_request(src) => Some(src),
            GuardedAction::Actors(SelectRandom { actor, .. }) => Some(actor),
            _ => None,
        }
    }

    /// Accurate timers outlast all work, except that a process does not wait for a client.
    /// `first_worker` is the lowest id of an actor that has work.
    fn is_idle_for(&self, owner: Id, first_worker: Option<Id>) -> bool {
        first_worker.is_none_or(|id| self.is_process(owner) && !self.is_process(id))
    }

    fn is_due(&self, state: &GuardedState, owner: Id, timer: &Key) -> bool {
        let mut reachable = Vec::new();
        for (id, own) in (0..self.processes()).zip(&state.actors.actor_states) {
            if !state.is_down(id.into()) && !state.separates(owner, id.into()) {
                reachable.push((id.into(), &**own));
            }
        }
        let mut guards = self.guard.due.iter();
        guards.all(|is_due| is_due(&reachable, owner, timer))
    }

    fn allows(&self, state: &GuardedState, action: &Action, first_worker: Option<Id>) -> bool {
        match action {
            ActorModelAction::Timeout(owner, timer) => {
                let is_early = self.guard.early.iter().any(|(_, is_it)| is_it(timer));
                (is_early || self.is_idle_for(*owner, first_worker))
                    && self.is_due(state, *owner, timer)
            }
            ActorModelAction::Crash(id) => self.is_process(*id) && state.crashes < self.crashes_max,
            ActorModelAction::Recover(_) => !self.guard.faults.stays_down,
            // The guard adds its own losses.
            ActorModelAction::Drop(_) => false,
            ActorModelAction::Deliver { .. } | ActorModelAction::SelectRandom { .. } => true,
        }
    }

    /// A crash can interrupt a broadcast, so any message of a crashed sender may be lost.
    fn losses(&self, state: &GuardedState) -> Vec<Envelope<Key>> {
        let may_be_lost = state.owed().keys().filter(|it| {
            !self.is_request(it.src) && (state.losses < self.losses_max || state.is_down(it.src))
        });
        may_be_lost.cloned().sorted().collect()
    }

    fn deliver(
        &self,
        state: &GuardedState,
        envelope: Envelope<Key>,
        action: Action,
    ) -> Option<GuardedState> {
        let before = state.without_duplicates();
        let stepped = self.model.next_state(&before, action);
        if self.is_request(envelope.src) {
            let mut next = state.with_actors(stepped?);
            if self.tracks_requests {
                next.arrived.insert(envelope.clone());
            }
            *bag_of(&mut next.actors).entry(envelope).or_default() += 1;
            return Some(next);
        }
        // Stateright keeps an ignored message in flight, but it has arrived.
        let ignored = || {
            self.model
                .next_state(&before, ActorModelAction::Drop(envelope.clone()))
        };
        let mut next = state.with_actors(stepped.or_else(ignored)?);
        if self.duplicates() {
            next.arrived.insert(envelope);
        }
        Some(next)
    }

    fn deliver_again(&self, state: &GuardedState, action: Action) -> Option<GuardedState> {
        let mut before = state.without_duplicates().into_owned();
        *bag_of(&mut before).entry(delivered(&action)?).or_default() += 1;
        Some(state.with_actors(self.model.next_state(&before, action)?))
    }

    fn step(&self, state: &GuardedState, action: Action) -> Option<GuardedState> {
        if let Some(envelope) = delivered(&action) {
            return self.deliver(state, envelope, action);
        }
        let stepped = self
            .model
            .next_state(&state.without_duplicates(), action.clone());
        let mut next = state.with_actors(stepped?);
        match action {
            ActorModelAction::Drop(Envelope { src, .. }) if !state.is_down(src) => next.losses += 1,
            ActorModelAction::Crash(id) => {
                next.crashes += 1;
                if self.erases_crashed_states() {
                    let id = usize::from(id);
                    next.actors.actor_states[id] = Arc::clone(&self.blank[id]);
                }
            }
            _ => {}
        }
        Some(next)
    }

    fn step_with_effect(
        &self,
        state: &GuardedState,
        action: GuardedAction,
    ) -> Option<GuardedState> {
        let mut next = match action {
            GuardedAction::Actors(action) => self.step(state, action)?,
            GuardedAction::Duplicate(action) => self.deliver_again(state, action)?,
            GuardedAction::EndDuplicates => GuardedState {
                duplicates: false,
                ..state.with_actors(state.without_duplicates().into_owned())
            },
            GuardedAction::Partition(apart) => GuardedState {
                apart,
                ..state.with_actors(state.without_duplicates().into_owned())
            },
        };
        next.has_idled = false;
        Some(self.tidied(next))
    }

    /// A message can never arrive if its receiver is no actor, is cut off, or stays down.
    fn can_arrive(&self, state: &GuardedState, envelope: &Envelope<Key>) -> bool {
        let is_gone = state.is_down(envelope.dst) && self.guard.faults.stays_down;
        self.is_actor(envelope.dst) && !is_gone && !state.separates(envelope.src, envelope.dst)
    }

    /// Finishes a step, which has left only the owed copies in the network.
    fn tidied(&self, mut state: GuardedState) -> GuardedState {
        let mut owed = std::mem::take(bag_of(&mut state.actors));
        let undeliverable = owed.extract_if(|it, _| !self.can_arrive(&state, it));
        state.undeliverable = undeliverable.map(|(envelope, _)| envelope).collect();
        // While the network duplicates, one copy stands for any number of them.
        let merges = self.merges_equal_messages() || state.duplicates;
        for (envelope, copies) in owed.iter_mut() {
            if merges || self.is_request(envelope.src) {
                *copies = 1;
            }
        }
        *bag_of(&mut state.actors) = owed;
        let mut arrived = std::mem::take(&mut state.arrived);
        arrived.retain(|it| self.can_arrive(&state, it));
        state.arrived = arrived;
        if self.duplicates() {
            state.add_duplicates();
        }
        state
    }

    /// The actors after their start, on a network that counts equal messages.
    fn started(&self) -> ActorsState {
        let mut actors = self.model.init_states().remove(0);
        if self.duplicates() {
            actors.network = Network::new_unordered_nonduplicating(first_messages(&self.model));
        }
        actors
    }
}

impl Model for Guarded {
    type State = GuardedState;
    type Action = GuardedAction;

    fn init_states(&self) -> Vec<GuardedState> {
        let apart = match &self.guard.faults.partition {
            Partition::FromStart(group) => group.clone(),
            Partition::Never | Partition::AtAnyTime => Vec::new(),
        };
        vec![self.tidied(GuardedState {
            actors: self.started(),
            owed: None,
            arrived: BTreeSet::new(),
            duplicates: self.duplicates(),
            has_idled: false,
            apart,
            processes: self.processes(),
            crashes: 0,
            losses: 0,
            undeliverable: Vec::new(),
        })]
    }

    fn actions(&self, state: &GuardedState, actions: &mut Vec<GuardedAction>) {
        let mut own = Vec::new();
        self.model.actions(&state.actors, &mut own);
        own.retain(
            |it| !matches!(it, ActorModelAction::Deliver { dst, .. } if state.is_down(*dst)),
        );
        let mut own = own
            .into_iter()
            .map(|it| self.classified(state, it))
            .collect_vec();
        let first_worker = own.iter().filter_map(|it| self.worker(it)).min();
        own.retain(|it| {
            it.of_actors()
                .is_some_and(|it| self.allows(state, it, first_worker))
        });
        if !state.duplicates {
            own.retain(|it| !self.duplicates_message(it));
        }
        actions.append(&mut own);
        if state.duplicates && self.ends_duplicates {
            actions.push(GuardedAction::EndDuplicates);
        }
        let losses = self.losses(state).into_iter().map(ActorModelAction::Drop);
        actions.extend(losses.map(GuardedAction::Actors));
        if self.guard.faults.partition == Partition::AtAnyTime && state.apart.is_empty() {
            // Each group omits process 0, so that no partition occurs twice.
            let groups = (1..self.processes()).map(Id::from).powerset().skip(1);
            actions.extend(groups.map(GuardedAction::Partition));
        }
    }

    fn next_state(&self, state: &GuardedState, action: GuardedAction) -> Option<GuardedState> {
        let is_timeout = matches!(action, GuardedAction::Actors(ActorModelAction::Timeout(..)));
        match self.step_with_effect(state, action) {
            None if is_timeout => Some(state.after_idle_timeout()),
            Some(next) if is_timeout && next.is_like(state) => Some(state.after_idle_timeout()),
            next => next,
        }
    }

    fn within_boundary(&self, state: &GuardedState) -> bool {
        if !Model::within_boundary(&*self.model, &state.actors) {
            return false;
        }
        let is_within = state
            .owed()
            .values()
            .all(|it| *it <= self.guard.faults.copies_max);
        if !is_within {
            self.exceeds_cap.store(true, Ordering::Relaxed);
        }
        is_within
    }
}

impl Debug for Guarded {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.guard.fmt(f)
    }
}
