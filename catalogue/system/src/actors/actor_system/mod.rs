//! Runs a protocol in an `ActorModel`, bounded by an [`Environment`](crate::Environment).
//!
//! Each state is mirrored as a `SystemState`, so the properties of a `System` apply unchanged.

use std::fmt::{self, Debug};
use std::hash::{Hash, Hasher};
use std::sync::Arc;

use derive_where::derive_where;
use quorate::protocol::{ProcessId, ProcessSet, Protocol};
use stateright::actor::{ActorModel, ActorModelAction, ActorModelState, Id, LossyNetwork};
use stateright::{Model, Path};

use crate::environment::{Campaigns, Disk, Environment, NetworkKind};
use crate::model::shown::OfSystem;
use crate::model::{Application, System, SystemState};
use crate::processes::{Action, Envelope, Process};

mod checks;
mod conformance;
mod member;
mod network;

pub(crate) use conformance::{CONFORMANCE, conform};
use member::{ActorTimer, Member, Sent};

type State<P, A> = ActorModelState<Member<P, A>, History<P, A>>;
type ActorAction<P> = ActorModelAction<Sent<<P as Protocol>::Message>, ActorTimer<P>, ()>;

/// The processes of a [`System`] as the actors of Stateright's `ActorModel`.
///
/// The `ActorModel` holds the states, timers, storage and messages. It lists and executes every
/// delivery, drop, timeout, crash and recovery. This type adds what an `ActorModel` cannot express:
///
/// * The model's history holds the requests, outputs and fault counts, so that a crash cannot erase
///   them. A request reaches an actor as a timeout.
/// * Actions are disabled if they exceed the limits on crashes, drops, partitions or timers.
/// * Messages are lost if obsolete or over a network limit, and may be lost if the sender crashes.
/// * States omit the last delivered message and the volatile state of crashed actors.
///
/// This model accepts the same properties as its `System`. The two also have the same states,
/// unless [only one process may start elections](crate::Environment::has_one_campaigner). This
/// model enforces that restriction, but a plain `System` ignores it.
#[derive_where(Debug)]
pub struct ActorSystem<P: Protocol + 'static, A: Application<P> + 'static> {
    system: Arc<System<P, A>>,
    #[derive_where(skip)]
    actors: ActorModel<Member<P, A>, (), History<P, A>>,
}

/// The model's history variable: the requests, the outputs and the fault counts.
///
/// The wrapped [`SystemState`] also holds copies of the actors and the network, so that properties
/// can read them. Equality and hashing ignore these copies.
#[derive_where(Clone)]
pub struct History<P: Protocol + 'static, A: Application<P> + 'static>(SystemState<P, A>);

impl<P: Protocol + 'static, A: Application<P> + 'static> PartialEq for History<P, A> {
    fn eq(&self, other: &Self) -> bool {
        (self.0.view, self.0.counters()) == (other.0.view, other.0.counters())
    }
}

impl<P: Protocol + 'static, A: Application<P> + 'static> Hash for History<P, A> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        (self.0.view, self.0.counters()).hash(hasher);
    }
}

impl<P: Protocol + 'static, A: Application<P> + 'static> Debug for History<P, A> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        crate::model::state::write_rest(&self.0.view, self.0.counters(), self.0.processes.len(), f)
    }
}

/// Converts `action` for the `ActorModel`. Returns `None` if the action has no counterpart there.
fn actor_action<P: Protocol + 'static>(action: Action<P>) -> Option<ActorAction<P>> {
    let actor = |id: ProcessId| Id::from(id.index());
    Some(match action {
        Action::Deliver(envelope) => ActorModelAction::Deliver {
            src: actor(envelope.from),
            dst: actor(envelope.to),
            msg: Sent(envelope),
        },
        Action::Drop(envelope) => ActorModelAction::Drop(network::addressed(Sent(envelope))),
        Action::Timeout(id, timer) => {
            ActorModelAction::Timeout(actor(id), ActorTimer::Timer(P::Timer::clone(&timer)))
        }
        Action::Submit(id, request) => {
            ActorModelAction::Timeout(actor(id), ActorTimer::Request(P::Request::clone(&request)))
        }
        Action::Crash(id, _) => ActorModelAction::Crash(actor(id)),
        Action::Recover(id) => ActorModelAction::Recover(actor(id)),
        Action::Flush(_) | Action::Partition(_) | Action::Heal | Action::Stabilise => return None,
    })
}

impl<P: Protocol + 'static, A: Application<P> + 'static> ActorSystem<P, A> {
    /// Wraps the processes, application and environment of `system` in an `ActorModel`.
    ///
    /// # Panics
    ///
    /// If the disk is buffered. An `ActorModel` cannot delay a write to a later step.
    #[doc(hidden)]
    pub fn new(mut system: System<P, A>) -> Self {
        system.promises.misses_steps = true;
        let environment = system.environment().clone();
        assert!(
            environment.disk == Disk::Atomic,
            "Stateright's ActorModel has no buffered disk"
        );
        let system = Arc::new(system);
        let members = system.tables.process_ids().map(|me| Member {
            system: Arc::clone(&system),
            me,
        });
        let actors = ActorModel::new((), History(system.init_states().swap_remove(0)))
            .actors(members)
            .init_network(network::holding(environment.network, Vec::new()))
            .max_crashes(environment.down_max.into())
            .lossy_network(match environment.drops {
                0 => LossyNetwork::No,
                _ => LossyNetwork::Yes,
            });
        Self { system, actors }
    }

    /// Some environments let only process 0 start elections. In such an environment, this function
    /// returns false for the election timers of all other processes.
    fn may_fire(&self, state: &SystemState<P, A>, id: ProcessId, timer: &P::Timer) -> bool {
        id == ProcessId(0)
            || !self.system.environment().has_one_campaigner()
            || !self.begins_campaign(state, id, timer)
    }

    fn begins_campaign(&self, state: &SystemState<P, A>, id: ProcessId, timer: &P::Timer) -> bool {
        let process = state.processes[id.index()].state();
        process.is_some_and(|process| {
            self.system
                .protocol()
                .timer_kind(process, timer)
                .campaigns()
        })
    }

    /// Updates the history variable for `action`, for example by counting a crash. Also applies the
    /// effects that `ActorModel` cannot express, such as the loss of messages in a crash.
    fn record(&self, action: Action<P>, next: &mut State<P, A>) {
        let (system, history) = (&*self.system, &mut next.history.0);
        match action {
            Action::Submit(id, request) => {
                if let Some(view) = system.application().submitted(&history.view, id, &request) {
                    history.view = system.views.get(system.view_id(view));
                }
            }
            Action::Timeout(id, timer) => {
                if system.has_accurate_timers(history)
                    && system.environment().campaigns == Campaigns::InTurn
                    && self.begins_campaign(history, id, &timer)
                {
                    history.campaigned = Some(id);
                }
            }
            Action::Crash(id, lost) => {
                if system.tables.counts_crashes {
                    Environment::count(&mut history.crashes);
                }
                lost.iter()
                    .for_each(|lost| network::lose(&mut next.network, Sent(*lost)));
                let disk = next.actor_storages[id.index()].as_deref();
                let down =
                    Process::unstarted(id, disk.expect("an actor saves when it starts").clone());
                Arc::make_mut(&mut next.actor_states[id.index()]).process =
                    system.intern_process(down);
            }
            Action::Drop(_) => Environment::count(&mut history.drops),
            Action::Partition(cut) => {
                Environment::count(&mut history.partitions);
                history.cut = cut;
            }
            Action::Heal | Action::Stabilise => {
                history.cut = ProcessSet::default();
                history.stable |= action == Action::Stabilise;
            }
            Action::Deliver(_) | Action::Recover(_) | Action::Flush(_) => {}
        }
    }

    /// Finishes a step: moves the actors' outputs into the history variable, and enforces the
    /// network's limits. Returns `false` if the step is disabled because a link is full.
    fn settle(&self, state: &mut State<P, A>) -> bool {
        let (system, history) = (&*self.system, &mut state.history.0);
        for (actor, mirror) in state.actor_states.iter_mut().zip(&mut history.processes) {
            *mirror = actor.process;
            if actor.outputs.is_empty() {
                continue;
            }
            for output in std::mem::take(&mut Arc::make_mut(actor).outputs) {
                if let Some(view) = system.application().told(&history.view, mirror.id, &output) {
                    history.view = system.views.get(system.view_id(view));
                }
            }
        }
        let is_forgotten = |Sent(envelope)| self.is_forgotten(history, &envelope);
        network::bound(&mut state.network, system.environment(), &is_forgotten)
    }

    fn is_forgotten(&self, state: &SystemState<P, A>, envelope: &Envelope<P::Message>) -> bool {
        let application = self.system.application();
        let known = |id: ProcessId| state.processes[id.index()].knowledge();
        let is_obsolete_by = |rule| {
            application.is_past_for_receiver(rule, envelope, known(envelope.to))
                && application.is_past_for_sender(rule, envelope, known(envelope.from))
                && application.is_past_for_view(rule, envelope, &state.view)
        };
        application.forgets()
            && (application.is_lost(envelope) || (0..application.spent_rules()).any(is_obsolete_by))
    }

    fn mirror_network(&self, state: &mut State<P, A>) {
        let in_flight = network::in_flight(&state.network);
        let envelopes = in_flight.iter().map(|Sent(envelope)| *envelope);
        state.history.0.network = self.system.network_of(&envelopes.collect::<Vec<_>>());
    }
}

impl<P: Protocol + 'static, A: Application<P> + 'static> Model for ActorSystem<P, A> {
    type State = State<P, A>;
    type Action = Action<P>;

    fn init_states(&self) -> Vec<Self::State> {
        let with_view = |view| {
            let mut state = self.actors.init_states().swap_remove(0);
            state.history.0.view = self.system.views.get(self.system.view_id(view));
            self.settle(&mut state);
            self.mirror_network(&mut state);
            state
        };
        self.system
            .application()
            .initials()
            .into_iter()
            .map(with_view)
            .collect()
    }

    fn actions(&self, state: &Self::State, actions: &mut Vec<Action<P>>) {
        let (environment, history) = (self.system.environment(), &state.history.0);
        // The `ActorModel` does not model client requests, accurate timers, partitions, or message
        // loss in a crash. So use the `System`'s actions (`assumed`) to filter and complete the
        // `ActorModel`'s actions (`offered`).
        let (mut assumed, mut offered) = (Vec::new(), Vec::new());
        self.system.actions(history, &mut assumed);
        self.actors.actions(state, &mut offered);
        let assumed = || assumed.iter().copied();
        let process = |id: Id| history.processes[usize::from(id)].id;
        actions.extend(assumed().filter(|action| matches!(action, Action::Submit(..))));
        for action in offered {
            match action {
                ActorModelAction::Deliver {
                    dst,
                    msg: Sent(envelope),
                    ..
                } => {
                    let is_cut = self.system.is_cut(history, envelope.from, envelope.to);
                    if !is_cut && !state.crashed[usize::from(dst)] {
                        actions.push(Action::Deliver(envelope));
                    }
                }
                ActorModelAction::Drop(envelope)
                    if history.drops < environment.drops && !history.stable =>
                {
                    actions.push(Action::Drop(envelope.msg.0));
                }
                ActorModelAction::Timeout(id, ActorTimer::Timer(set))
                    if self.may_fire(history, process(id), &set) =>
                {
                    let is_it = |action: &Action<P>| matches!(action, Action::Timeout(of, timer) if *of == process(id) && **timer == set);
                    actions.extend(assumed().find(is_it));
                }
                ActorModelAction::Crash(id) => {
                    let is_it = |action: &Action<P>| matches!(action, Action::Crash(of, _) if *of == process(id));
                    actions.extend(assumed().filter(is_it));
                }
                ActorModelAction::Recover(id) if environment.recovery => {
                    actions.push(Action::Recover(process(id)));
                }
                _ => {}
            }
        }
        let is_of_environment = |action: &Action<P>| {
            matches!(
                action,
                Action::Partition(_) | Action::Heal | Action::Stabilise
            )
        };
        actions.extend(assumed().filter(is_of_environment));
        // An Explorer URL identifies each action by its position in this list. Sort the list in the
        // `System`'s order, so that a run has the same URL in both models.
        actions.sort_by_cached_key(|action| assumed().position(|other| other == *action));
    }

    fn next_state(&self, state: &Self::State, action: Action<P>) -> Option<Self::State> {
        let stepped = actor_action(action).and_then(|action| self.actors.next_state(state, action));
        let mut next = match (stepped, action) {
            (Some(next), _) => next,
            (None, Action::Deliver(_)) if self.system.environment().network == NetworkKind::Set => {
                return None;
            }
            // The receiver ignored the message, so the `ActorModel` left it in the network. Drop it
            // explicitly, because a delivery must consume the message.
            (None, Action::Deliver(ignored)) => self
                .actors
                .next_state(state, actor_action(Action::<P>::Drop(ignored))?)?,
            (None, _) => state.clone(),
        };
        self.record(action, &mut next);
        if !self.settle(&mut next) || next == *state {
            return None;
        }
        self.mirror_network(&mut next);
        Some(next)
    }

    fn format_action(&self, action: &Action<P>) -> String {
        self.system.format_action(action)
    }

    fn format_step(&self, state: &Self::State, action: Action<P>) -> Option<String> {
        self.system.format_step(&state.history.0, action)
    }

    fn as_svg(&self, path: Path<Self::State, Action<P>>) -> Option<String> {
        let steps = path.into_vec().into_iter();
        Some(
            self.system.diagram_of(
                steps
                    .map(|(state, action)| (state.history.0, action))
                    .collect(),
            ),
        )
    }
}

impl<P: Protocol + 'static, A: Application<P> + 'static> OfSystem for ActorSystem<P, A> {
    type Protocol = P;
    type Application = A;

    fn system(&self) -> &System<P, A> {
        &self.system
    }

    fn of_system(state: &State<P, A>) -> &SystemState<P, A> {
        &state.history.0
    }
}
