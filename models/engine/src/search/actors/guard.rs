//! The *guard*: a model that wraps an `ActorModel`, and makes its timeouts accurate.
//!
//! Some protocols are safe only if a timeout proves a failure. The guard removes the other
//! timeouts, and counts the faults. It has no reduction, so a search visits every state.

use std::fmt::{self, Debug};
use std::hash::{Hash, Hasher};
use std::sync::Arc;

use derive_where::derive_where;
use itertools::Itertools;
use stateright::Model;
use stateright::actor::{Actor, ActorModelAction, Envelope, Id, LossyNetwork, Network};

use super::erased::{Action, ActorsState, Canonical, ErasedActor, ErasedActors};
use super::model::{IsDue, OnValue, Running};
use crate::properties::{Fairness, Strength};
use crate::search::FingerprintBits::Bits64;
use crate::search::distinct::Distinct;
use crate::search::erased::{ErasedState, Key};
use crate::search::fingerprint::fingerprint;

/// The assumptions of `ModelCheck::guarded`, whose documentation describes them.
#[derive_where(Clone, Debug)]
#[must_use = "pass it to `ModelCheck::guarded`"]
pub struct Guard<A: Actor> {
    #[derive_where(skip(Debug))]
    due: Vec<IsDue<A>>,
    #[derive_where(skip(Debug))]
    early: Vec<(&'static str, OnValue<A::Timer>)>,
    faults: Faults,
}

/// The part of a [`Guard`] that does not depend on the actors' types.
#[derive(Clone, Debug, Default)]
struct Faults {
    processes: usize,
    crashes: Option<usize>,
    losses: Option<usize>,
    stays_down: bool,
    partition: Partition,
}

#[derive(Clone, Debug, Default, PartialEq)]
enum Partition {
    #[default]
    Never,
    AtAnyTime,
    FromStart(Vec<Id>),
}

impl<A: Actor> Guard<A> {
    /// The actors with an id below `processes` are the protocol's processes. Every other id belongs
    /// to a client, which need not be an actor.
    pub fn new(processes: usize) -> Self {
        let faults = Faults {
            processes,
            ..Faults::default()
        };
        Self {
            due: Vec::new(),
            early: Vec::new(),
            faults,
        }
    }

    /// Lets a timer fire only if `is_due(reachable, owner, timer)` is true. `reachable` has the
    /// running processes on the owner's side of a partition, the owner included. For a perfect
    /// failure detector, return false if the suspect is among them. Calls are cumulative.
    pub fn due(
        mut self,
        is_due: impl Fn(&Running<'_, A>, Id, &A::Timer) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.due.push(Arc::new(is_due));
        self
    }

    /// Lets these timers fire while messages are in flight. `name` labels them in reports.
    pub fn early(
        mut self,
        name: &'static str,
        is_early: impl Fn(&A::Timer) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.early.push((name, Arc::new(is_early)));
        self
    }

    /// Sets the number of crashes in a run. The default is the model's `max_crashes`, which also
    /// limits how many processes are down at once.
    pub fn crashes(mut self, count: usize) -> Self {
        self.faults.crashes = Some(count);
        self
    }

    /// Keeps each crashed process down forever. By default, it eventually recovers.
    pub fn without_recovery(mut self) -> Self {
        self.faults.stays_down = true;
        self
    }

    /// Sets the number of messages that the network may lose, besides those of a crashed sender.
    /// The default is 1 if the model's network is lossy, and otherwise 0.
    pub fn losses(mut self, count: usize) -> Self {
        self.faults.losses = Some(count);
        self
    }

    /// Lets the processes split into any two groups, at any moment and permanently.
    pub fn partition(mut self) -> Self {
        self.faults.partition = Partition::AtAnyTime;
        self
    }

    /// Separates these processes from the others, from the start and permanently. Panics if one of
    /// them is a client.
    pub fn partitioned(mut self, group: impl IntoIterator<Item = impl Into<Id>>) -> Self {
        let group = group.into_iter().map(Into::into).collect_vec();
        let are_processes = group.iter().all(|id| *id < self.faults.processes.into());
        assert!(are_processes, "{group:?} are not all processes");
        self.faults.partition = Partition::FromStart(group);
        self
    }
}

/// An `ActorModel` under a [`Guard`]. Create one with `ModelCheck::guarded`.
#[derive(Clone)]
pub struct Guarded {
    pub(crate) model: Arc<ErasedActors>,
    guard: Guard<ErasedActor>,
    crashes_max: usize,
    losses_max: usize,
    /// The state of each actor before its first step. A crash resets the actor to it.
    blank: Vec<Arc<ErasedState>>,
    /// The guard does not use this. `Quotient` takes a plain function, which finds it here.
    pub(crate) canonical: Option<Canonical<ActorsState>>,
}

/// A state of [`Guarded`].
#[derive(Clone, Debug)]
pub struct GuardedState {
    #[doc(hidden)]
    pub actors: ActorsState,
    /// The processes on one side of the partition. Without a partition, it is empty.
    #[doc(hidden)]
    pub apart: Vec<Id>,
    processes: usize,
    #[doc(hidden)]
    pub crashes: usize,
    #[doc(hidden)]
    pub losses: usize,
    /// The messages of the last step that can never arrive. Only reports read them, so they do not
    /// distinguish states.
    #[doc(hidden)]
    pub undeliverable: Vec<Envelope<Key>>,
}

impl GuardedState {
    fn identity(&self) -> (&ActorsState, &[Id], usize, usize) {
        (&self.actors, &self.apart, self.crashes, self.losses)
    }

    /// Whether the partition lies between two processes. Clients reach both sides.
    #[doc(hidden)]
    pub fn separates(&self, one: Id, other: Id) -> bool {
        let are_processes = usize::from(one.max(other)) < self.processes;
        are_processes && self.apart.contains(&one) != self.apart.contains(&other)
    }

    pub(crate) fn with_actors(&self, actors: ActorsState) -> Self {
        Self {
            actors,
            apart: self.apart.clone(),
            undeliverable: Vec::new(),
            ..*self
        }
    }

    fn is_down(&self, id: Id) -> bool {
        self.actors.crashed.get(usize::from(id)) == Some(&true)
    }
}

impl PartialEq for GuardedState {
    fn eq(&self, other: &Self) -> bool {
        self.identity() == other.identity()
    }
}

impl Eq for GuardedState {}

impl Hash for GuardedState {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.identity().hash(hasher);
    }
}

/// An action of [`Guarded`].
#[derive(Clone, Debug, Hash, PartialEq)]
pub enum GuardedAction {
    /// An action of the `ActorModel`.
    Actors(Action),
    /// These processes lose contact with the others.
    Partition(Vec<Id>),
}

fn duplicates(actors: &ActorsState) -> bool {
    matches!(actors.network, Network::UnorderedDuplicating(..))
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
            canonical: None,
            model,
            guard,
        }
    }

    /// The number of actors that are not clients.
    #[doc(hidden)]
    pub fn processes(&self) -> usize {
        self.guard.faults.processes
    }

    fn is_process(&self, id: Id) -> bool {
        usize::from(id) < self.processes()
    }

    /// Whether an action is the work of a process: a delivery from another one, or a random choice
    /// such as the end of a sync. Accurate timers outlast all such work.
    fn is_work(&self, action: &Action) -> bool {
        match action {
            ActorModelAction::Deliver { src, .. } => self.is_process(*src),
            ActorModelAction::SelectRandom { actor, .. } => self.is_process(*actor),
            _ => false,
        }
    }

    /// Whether no work is left. A duplicating network keeps every message, so only a delivery that
    /// still has an effect counts there.
    fn is_idle(&self, state: &GuardedState, enabled: &[Action]) -> bool {
        let mut work = enabled.iter().filter(|it| self.is_work(it));
        if !duplicates(&state.actors) {
            return work.next().is_none();
        }
        work.all(|it| self.step(state, it).is_none_or(|next| next == *state))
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

    fn allows(&self, state: &GuardedState, action: &Action, is_idle: bool) -> bool {
        match action {
            ActorModelAction::Timeout(owner, timer) => {
                let is_early = self.guard.early.iter().any(|(_, is_it)| is_it(timer));
                (is_idle || is_early) && self.is_due(state, *owner, timer)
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
        let in_flight = state.actors.network.iter_deliverable();
        let may_be_lost = in_flight.filter(|it| {
            self.is_process(it.src) && (state.losses < self.losses_max || state.is_down(it.src))
        });
        may_be_lost.map(|it| it.to_cloned_msg()).sorted().collect()
    }

    fn step(&self, state: &GuardedState, action: &Action) -> Option<GuardedState> {
        let mut stepped = self.model.next_state(&state.actors, action.clone());
        if let ActorModelAction::Deliver { src, dst, msg } = action.clone() {
            let envelope = Envelope { src, dst, msg };
            match &mut stepped {
                // Stateright keeps an ignored message in flight, so the network would never be idle.
                None if self.is_process(src) && !duplicates(&state.actors) => {
                    stepped =
                        (self.model).next_state(&state.actors, ActorModelAction::Drop(envelope));
                }
                // A client may repeat its request.
                Some(next) if !self.is_process(src) => {
                    if let Network::UnorderedNonDuplicating(bag) = &mut next.network {
                        bag.insert(envelope, 1);
                    }
                }
                _ => {}
            }
        }
        let mut next = state.with_actors(stepped?);
        match *action {
            ActorModelAction::Drop(Envelope { src, .. }) if !state.is_down(src) => next.losses += 1,
            // Stateright keeps the memory of a crashed actor, which would multiply the states.
            ActorModelAction::Crash(id) => {
                let id = usize::from(id);
                next.actors.actor_states[id] = Arc::clone(&self.blank[id]);
                next.crashes += 1;
            }
            _ => {}
        }
        Some(self.tidied(next))
    }

    /// Takes the messages that can never arrive out of the network, and merges equal messages.
    fn tidied(&self, mut state: GuardedState) -> GuardedState {
        let in_flight = state.actors.network.iter_deliverable();
        let undeliverable = in_flight.filter(|it| {
            let is_gone = state.is_down(it.dst) && self.guard.faults.stays_down;
            let is_response = self.is_process(it.src) && !self.is_process(it.dst);
            is_response || is_gone || state.separates(it.src, it.dst)
        });
        let undeliverable = undeliverable.map(|it| it.to_cloned_msg()).collect_vec();
        match &mut state.actors.network {
            Network::UnorderedNonDuplicating(bag) => {
                bag.retain(|envelope, _| !undeliverable.contains(envelope));
                bag.values_mut().for_each(|copies| *copies = 1);
            }
            Network::UnorderedDuplicating(set, last_delivered) => {
                set.retain(|envelope| !undeliverable.contains(envelope));
                *last_delivered = None;
            }
            Network::Ordered(_) => unreachable!("the constructor refuses it"),
        }
        state.undeliverable = undeliverable;
        state
    }

    /// The fairness of the guard's actions, for a model `M` that has the same actions. Faults and
    /// clients' requests never have to happen.
    pub(crate) fn fairness<M: Model<Action = GuardedAction>>(&self) -> Vec<Fairness<M>> {
        use ActorModelAction::{Deliver, Recover, SelectRandom, Timeout};
        use GuardedAction::Actors;
        let (processes, timers) = (self.processes(), Distinct::new(Bits64));
        let deliveries = Fairness::weak("delivery on each link", move |_, action| match action {
            Actors(Deliver { src, dst, .. }) if usize::from(*src) < processes => {
                Some((usize::from(*src) * processes + usize::from(*dst)) as u64)
            }
            _ => None,
        });
        let choices = Fairness::weak(
            "each sync or random choice",
            move |_, action| match action {
                Actors(SelectRandom { actor, .. }) if usize::from(*actor) < processes => {
                    Some(usize::from(*actor) as u64)
                }
                _ => None,
            },
        );
        let recoveries =
            Fairness::weak("recovery of each crashed actor", |_, action| match action {
                Actors(Recover(id)) => Some(usize::from(*id) as u64),
                _ => None,
            });
        let mut timeouts = Fairness::weak("expiry of each timer", move |_, action| match action {
            Actors(timeout @ Timeout(..)) => {
                let timer = timers.identify(timeout, fingerprint(timeout, Bits64));
                Some((timer.fingerprint >> 64) as u64)
            }
            _ => None,
        });
        // The messages of one timeout disable all other timers for a while.
        timeouts.strength = Strength::Strong;
        let mut fairness = vec![deliveries, timeouts, choices];
        if self.crashes_max > 0 && !self.guard.faults.stays_down {
            fairness.push(recoveries);
        }
        fairness
    }

    /// The guard's assumptions, as lines of a report.
    #[doc(hidden)]
    pub fn assumptions(&self) -> Vec<String> {
        let faults = &self.guard.faults;
        let mut lines = vec!["a timer fires only while no message can arrive".to_owned()];
        for (name, _) in &self.guard.early {
            lines.push(format!("{name} may also fire while messages are in flight"));
        }
        if !self.guard.due.is_empty() {
            lines.push("no timer suspects a process that its owner can reach".to_owned());
        }
        lines.push(match (self.crashes_max, !faults.stays_down) {
            (0, _) => "no process crashes".to_owned(),
            (1, true) => "one process may crash, and it recovers".to_owned(),
            (1, false) => "one process may crash, and it stays down".to_owned(),
            (most, true) => format!("there are at most {most} crashes, and each process recovers"),
            (most, false) => format!("at most {most} processes crash, and they stay down"),
        });
        lines.push(match (self.losses_max, self.crashes_max) {
            (0, 0) => "no message is lost".to_owned(),
            (0, _) => "only the messages of a crashed sender can be lost".to_owned(),
            (1, _) => "one message of a running sender can be lost".to_owned(),
            (most, _) => format!("at most {most} messages of running senders are lost"),
        });
        if faults.partition != Partition::Never {
            lines.push("a partition never heals".to_owned());
        }
        lines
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
            actors: self.model.init_states().remove(0),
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
        let is_idle = self.is_idle(state, &own);
        own.retain(|action| self.allows(state, action, is_idle));
        own.extend(self.losses(state).into_iter().map(ActorModelAction::Drop));
        actions.extend(own.into_iter().map(GuardedAction::Actors));
        if self.guard.faults.partition == Partition::AtAnyTime && state.apart.is_empty() {
            // Each group omits process 0, so that no partition occurs twice.
            let groups = (1..self.processes()).map(Id::from).powerset().skip(1);
            actions.extend(groups.map(GuardedAction::Partition));
        }
    }

    fn next_state(&self, state: &GuardedState, action: GuardedAction) -> Option<GuardedState> {
        match action {
            GuardedAction::Actors(action) => self.step(state, &action),
            GuardedAction::Partition(apart) => Some(self.tidied(GuardedState {
                apart,
                ..state.clone()
            })),
        }
    }

    fn within_boundary(&self, state: &GuardedState) -> bool {
        Model::within_boundary(&*self.model, &state.actors)
    }
}

impl Debug for Guarded {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.guard.fmt(f)
    }
}
