//! Lets the fast engine in `crate::ids` search an [`ActorSystem`].
//!
//! Stateright's `ActorModel` copies a whole state per step, whereas the engine caches steps in
//! tables. This module adds two properties to check that the engine behaves like the `ActorModel`:
//!
//! 1. The `ActorModel` can reproduce each step of a process that the engine caches.
//! 2. In a sample of the states, the engine and the `ActorModel` enable the same steps.

use std::sync::Arc;

use quorate::protocol::Protocol;
use quorate_checker::{Claimed, Condition, Property};
use stateright::Model;
use stateright::actor::{ActorModelAction, Timers};

use super::member::{ActorTimer, MemberState, Sent};
use super::{ActorSystem, History, State, actor_action, network};
use crate::environment::NetworkKind;
use crate::ids::interned::content_hash;
use crate::model::{Application, System, SystemState};
use crate::processes::process::TypedInput;
use crate::processes::{Action, Envelope, Event, InternedProcess, Process};

/// The names of the properties which check that a `System` behaves like its `ActorModel` version.
pub(crate) const CONFORMANCE: [&str; 2] = [
    "the ActorModel takes each step of a process",
    "the ActorModel has the same transitions",
];

/// Transitions are compared in 1 of every `SAMPLED` states, chosen by content hash. Keep the number
/// in sync with `checks/titles.txt`.
const SAMPLED: u128 = 64;

/// Adds two properties to `checked`. They assert that `checked` takes the same steps as `actors`,
/// which must be the same system expressed as a Stateright `ActorModel`.
pub(crate) fn conform<P, A>(checked: &mut Claimed<System<P, A>>, actors: ActorSystem<P, A>)
where
    P: Protocol<State: Send + Sync, Durable: Sync> + Send + Sync + 'static,
    A: Application<P, View: Send + Sync> + Send + Sync + 'static,
{
    let (system, actors) = (&mut checked.model, Arc::new(actors));
    system.tables.has_one_campaigner = system.environment().has_one_campaigner();
    let (of_steps, initial) = (
        Arc::clone(&actors),
        actors.actors.init_states().swap_remove(0),
    );
    let takes_step = system.audit_steps(
        CONFORMANCE[0],
        Box::new(move |step, (after, events)| of_steps.takes(initial.clone(), step, after, events)),
    );
    let has_same_steps = Condition::always(move |system, state: &SystemState<P, A>| {
        !content_hash(state).is_multiple_of(SAMPLED) || actors.has_steps_of(system, state)
    });
    (checked.properties).extend([takes_step, Property::holds(CONFORMANCE[1], has_same_steps)]);
}

impl<P: Protocol + 'static, A: Application<P> + 'static> ActorSystem<P, A> {
    fn timers_of(&self, process: &Process<P>) -> Timers<ActorTimer<P>> {
        let mut timers = Timers::new();
        if let Some(state) = process.state() {
            for timer in self.system.protocol().timers(state) {
                timers.set(ActorTimer::Timer(timer));
            }
        }
        timers
    }

    /// Overwrites one actor's state, timers, storage and crash flag with those of `process`.
    fn put(&self, state: &mut State<P, A>, process: InternedProcess<P>) {
        let (at, outputs) = (process.id.index(), Vec::new());
        state.actor_states[at] = Arc::new(MemberState { process, outputs });
        state.timers_set[at] = self.timers_of(&process);
        state.crashed[at] = !process.is_up();
        state.actor_storages[at] = Some(Arc::new(process.durable.clone()));
    }

    /// Whether the timers, storage and crash flag in `state` match `process`.
    fn surrounds(&self, state: &State<P, A>, process: &Process<P>) -> bool {
        let at = process.id.index();
        state.timers_set[at] == self.timers_of(process)
            && state.crashed[at] != process.is_up()
            && state.actor_storages[at].as_deref() == Some(&process.durable)
    }

    /// Whether the `ActorModel` can reproduce a step. Given `typed_input`, `process` must reach the
    /// state `after`, and must emit the messages and outputs listed in `events`. `state` supplies
    /// the states of the other actors.
    fn takes(
        &self,
        mut state: State<P, A>,
        (process, typed_input): (InternedProcess<P>, TypedInput<P>),
        after: &Process<P>,
        events: &[Event<P>],
    ) -> bool {
        let (id, mut in_flight) = (process.id, Vec::new());
        let action = match typed_input {
            TypedInput::Receive(envelope) => {
                in_flight.push(Sent(envelope));
                actor_action(Action::<P>::Deliver(envelope))
            }
            TypedInput::Timeout(timer) => actor_action(Action::<P>::Timeout(id, timer)),
            TypedInput::Submit(request) => actor_action(Action::<P>::Submit(id, request)),
            TypedInput::Start => actor_action(Action::<P>::Recover(id)),
            TypedInput::Crash => Some(ActorModelAction::Crash(id.index().into())),
            TypedInput::Flush => None,
        };
        self.put(&mut state, process);
        // The code below reads the network to see which messages the step sent. Use a FIFO network,
        // because it keeps every message, including duplicates.
        state.network = network::holding(NetworkKind::Fifo, in_flight);
        let (mut sent, mut outputs): (Vec<&Envelope<_>>, _) = (Vec::new(), Vec::new());
        for event in events {
            match event {
                Event::Sent(envelope, _) => {
                    sent.insert(sent.partition_point(|it| it.to <= envelope.to), envelope);
                }
                Event::Told(_, output) => outputs.push(output),
                _ => {}
            }
        }
        let Some(next) = action.and_then(|action| self.actors.next_state(&state, action)) else {
            return *after == *process && sent.is_empty() && outputs.is_empty();
        };
        let actor = &next.actor_states[id.index()];
        self.surrounds(&next, after)
            && (!after.is_up() || *actor.process == *after)
            && actor.outputs.iter().eq(outputs)
            && network::in_flight(&next.network)
                .iter()
                .map(|it| &*it.0)
                .eq(sent)
    }

    /// Converts `state` to an `ActorModel` state. Another `System` may have interned the parts of
    /// `state`, so they are first interned again in `self.system`.
    fn lifted(&self, state: &SystemState<P, A>) -> State<P, A> {
        let own = self.system.typed(&self.system.ids_of(state));
        let (count, process) = (own.processes.len(), own.processes[0]);
        let in_flight = own.network.in_flight().map(Sent).collect();
        let (outputs, kind) = (Vec::new(), self.system.environment().network);
        let first = Arc::new(MemberState { process, outputs });
        let mut lifted = State {
            actor_states: vec![first; count],
            network: network::holding(kind, in_flight),
            timers_set: vec![Timers::new(); count],
            random_choices: vec![Default::default(); count],
            crashed: vec![false; count],
            actor_storages: vec![None; count],
            history: History(own.clone()),
        };
        for &process in &own.processes {
            self.put(&mut lifted, process);
        }
        lifted
    }

    fn has_steps_of(&self, system: &System<P, A>, state: &SystemState<P, A>) -> bool {
        let (lifted, mut own, mut expected) = (self.lifted(state), Vec::new(), Vec::new());
        self.actions(&lifted, &mut own);
        system.actions(state, &mut expected);
        let agrees = |action: &Action<P>| {
            let next = self.next_state(&lifted, *action);
            next.map(|next| next.history.0) == system.next_state(state, *action)
        };
        own == expected && own.iter().all(agrees)
    }
}
