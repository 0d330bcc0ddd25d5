//! The transitions of a system that *settles*: its unreliable network becomes synchronous.
//!
//! 1. At first, the system runs in its [`Environment`](crate::Environment), within all bounds.
//! 2. More processes may then crash, even beyond the crash limits, as long as the protocol is
//!    expected to stay live without them.
//! 3. The system stabilises. This loses the messages in flight, and crashed processes stay down.
//! 4. From then on, each message to a running process arrives once, in any order. Timeouts, retries
//!    and [new requests](crate::NewWork) occur only while no message is in flight. The model's
//!    bounds no longer disable timers. There are no other requests, and no faults.
//!
//! Losing the messages in phase 3 omits no behaviour. A message that would arrive between
//! stabilisation and the next timeout could equally arrive just before stabilisation.

use std::sync::atomic::Ordering;

use quorate::protocol::{ProcessId, ProcessSet};

use super::derived::Derived;
use super::state::{Counters, VIEW, parts, parts_mut};
use super::tables::{PartialSynchrony, Tables};
use super::{Action, Id, IdEvent, IdSystem, Input, Scratch, ViewUpdate, link};

impl Tables {
    /// Whether a partially synchronous model has stabilised its network or exceeded a crash limit.
    /// The search generates such states for the sake of liveness checks.
    ///
    /// Most safety properties are not checked in such states. However, running processes must still
    /// satisfy their invariants after stabilisation.
    pub fn has_left_bounds(&self, counters: Counters, down: usize) -> bool {
        let environment = &self.environment;
        self.settles.is_some()
            && (counters.stable
                || counters.crashes > environment.crashes
                || down > environment.down_max.into())
    }

    /// Runs `search` with two kinds of transition disabled: stabilisation of the network, and
    /// crashes beyond the crash limits. Only liveness checks need these transitions.
    pub fn within_bounds<T>(&self, search: impl FnOnce() -> T) -> T {
        let pause = |is_paused| {
            let settles = self.settles.as_ref();
            settles.is_some_and(|it| it.is_paused.swap(is_paused, Ordering::Relaxed))
        };
        let was_paused = pause(true);
        let result = search();
        pause(was_paused);
        result
    }
}

impl IdSystem<'_> {
    /// Whether the network has become synchronous in `state`. This can happen only in a model that
    /// was built with `settle`. Setting `Environment::stabilises` is not enough.
    #[inline]
    pub fn has_settled(&self, state: &[Id]) -> bool {
        self.tables.settles.is_some() && Counters::read(state).stable
    }

    /// See [`Tables::has_left_bounds`].
    #[inline]
    pub fn has_left_bounds(&self, state: &[Id]) -> bool {
        self.tables.settles.is_some()
            && (self.tables).has_left_bounds(Counters::read(state), self.down(state).len())
    }

    /// A model may add a scripted client (`NewWork`) that starts once the network has stabilised.
    /// Returns that client's position in its script: requests sent plus responses received.
    #[inline]
    pub fn stage(&self, state: &[Id]) -> u8 {
        self.view(state[VIEW]).stage
    }

    /// Once the network has stabilised, a request is either a retry by the application, or a new
    /// request from a scripted client (`NewWork`). Returns true if `action` submits a new request.
    /// The network must have stabilised in `state`.
    #[inline]
    pub fn is_new_work(&self, state: &[Id], action: Action) -> bool {
        let Action::Submit(to, request) = action else {
            return false;
        };
        !(self.callbacks.is_retried(request)
            && self.view(state[VIEW]).requests.contains(&(to, request)))
    }

    /// The processes that are down.
    pub fn down(&self, state: &[Id]) -> ProcessSet {
        let processes = parts(state).0.iter().map(|id| self.process(*id));
        processes.filter(|it| !it.is_up).map(|it| it.id).collect()
    }

    /// Lists the enabled actions of a partially synchronous system.
    pub(super) fn settling_actions(
        &self,
        settles: &PartialSynchrony,
        state: &[Id],
        scratch: &mut Scratch,
        actions: &mut Vec<Action>,
    ) {
        if Counters::read(state).stable {
            self.arrivals(state, actions);
            if !actions.is_empty() {
                return;
            }
            let mut new = Vec::new();
            self.callbacks.new_requests(state, &mut new);
            // A model may add a client (`NewWork`) that sends a fixed sequence of requests once
            // faults have ended. `new` holds the requests that this client can send now.
            //
            // Once the client has started (stage > 0), its requests take priority: timeouts and
            // retries are enabled only while it has nothing to send.
            if new.is_empty() || self.stage(state) == 0 {
                self.timeouts(state, scratch, actions);
                let mut requests = Vec::new();
                if settles.retries {
                    self.requests(state, &mut requests);
                }
                let is_retried = |it: &Action| match it {
                    Action::Submit(_, id) => self.callbacks.is_retried(*id),
                    _ => false,
                };
                actions.extend(requests.into_iter().filter(is_retried));
            }
            return actions.extend(new);
        }
        if !self.has_left_bounds(state) {
            self.bounded_actions(state, scratch, actions);
        }
        if settles.is_paused.load(Ordering::Relaxed) {
            return;
        }
        let down = self.down(state);
        for id in self.tables.process_ids().filter(|id| !down.contains(*id)) {
            let more = down.iter().chain([id]).collect();
            if settles.tolerated.contains(&more) && !actions.contains(&self.crash(id)) {
                actions.push(self.crash(id));
            }
        }
        if settles.tolerated.contains(&down) {
            actions.push(Action::Stabilise);
        }
    }

    /// The action that crashes process `id` and leaves all its messages in flight.
    pub fn crash(&self, id: ProcessId) -> Action {
        Action::Crash(id, self.tables.intern_list(&[]))
    }

    /// Drops all messages in flight.
    pub(super) fn lose_all(&self, state: &mut [Id], scratch: &mut Scratch) {
        for outbox in parts_mut(state).1 {
            for message in &self.outbox(*outbox).in_flight {
                scratch.record(IdEvent::PushedOut(message.id));
            }
            *outbox = self.tables.intern_outbox(&[]);
        }
    }

    /// Applies `action` to a state in which the network has become synchronous.
    #[inline]
    pub(super) fn apply_settled(&self, state: &mut [Id], action: Action, scratch: &mut Scratch) {
        if let Action::Deliver(message) = action {
            let outbox = &mut parts_mut(state).1[message.from.index()];
            *outbox = self.without(*outbox, message);
        }
        let input = match self.is_new_work(state, action) {
            true => {
                state[VIEW] = self.callbacks.view_at(state[VIEW], self.stage(state) + 1);
                action.input()
            }
            false => self.apply_to_environment(state, action, scratch),
        };
        if let Some((id, input)) = input {
            self.step_settled(state, id, input, scratch);
        }
    }

    #[inline]
    fn step_settled(&self, state: &mut [Id], id: ProcessId, input: Input, scratch: &mut Scratch) {
        let (processes, outboxes) = parts_mut(state);
        let outcome = self.outcome(processes[id.index()], input);
        if let Some(id_events) = &mut scratch.id_events {
            let sent = outcome.sent.map_or(0, |it| self.tables.list(it).len());
            id_events.push(IdEvent::Step(
                processes[id.index()],
                input,
                vec![true; sent],
            ));
        }
        processes[id.index()] = outcome.process;
        if let Some(sent) = outcome.sent {
            let outbox = &mut outboxes[id.index()];
            *outbox = self.outbox_after(*outbox, Derived::SentOnce, sent, |in_flight| {
                let records = self.tables.list(sent).iter();
                let records = records.map(|id| self.tables.message(*id));
                for record in records.filter(|it| !(it.is_lost && self.tables.forgetting.is_on)) {
                    let network = self.tables.environment.network;
                    link::insert(in_flight, network, record.message, |one, other| {
                        self.callbacks.compare(one.id, other.id)
                    });
                }
            });
            for &message in &self.outbox(*outbox).in_flight {
                if !scratch.holds_messages && !self.process(processes[message.to.index()]).is_up {
                    *outbox = self.without(*outbox, message);
                }
            }
        }
        if let Some(outputs) = outcome.outputs
            && (!scratch.keeps_view || self.stage(state) > 0)
        {
            state[VIEW] = self.view_after(state[VIEW], ViewUpdate::Outputs(outputs));
        }
    }
}
