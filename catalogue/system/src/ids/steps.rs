//! Lists the enabled actions of a state, and applies them.

use quorate::protocol::ProcessId;

use super::derived::Derived;
use super::obsolete::Touched;
use super::state::{self, Counters, State, VIEW, cut_bits, parts, parts_mut};
use super::{Action, Id, IdEvent, IdSystem, Input, Message, Scratch, ViewUpdate, link};
use crate::environment::cuts::{cuts, one_way_cuts};
use crate::environment::{Environment, FullLinks, NetworkKind};

impl IdSystem<'_> {
    /// Builds an initial state by starting every process.
    pub fn initial(&self, view: Id, scratch: &mut Scratch) -> State {
        let tables = self.tables;
        let mut state = state::without_parts(view, Counters::default());
        state.extend(tables.process_ids().map(|id| self.callbacks.unstarted(id)));
        state.extend(tables.process_ids().map(|_| tables.intern_outbox(&[])));
        for id in tables.process_ids() {
            self.step_process(&mut state, id, Input::Start, scratch);
        }
        self.forget(&mut state, Touched::All, scratch);
        self.push_out(&mut state, None, scratch);
        state
    }

    /// Appends the enabled actions. Their order must stay stable, because the Explorer's URLs for
    /// runs depend on it.
    pub fn actions(&self, state: &[Id], scratch: &mut Scratch, actions: &mut Vec<Action>) {
        match &self.tables.settles {
            Some(settles) => self.settling_actions(settles, state, scratch, actions),
            None => self.bounded_actions(state, scratch, actions),
        }
    }

    /// Appends the inputs, timeouts and faults that are enabled within the environment's bounds.
    #[inline]
    pub(super) fn bounded_actions(
        &self,
        state: &[Id],
        scratch: &mut Scratch,
        actions: &mut Vec<Action>,
    ) {
        self.inputs(state, actions);
        self.timeouts(state, scratch, actions);
        self.faults(state, actions);
    }

    /// The enabled actions.
    pub fn enabled(&self, state: &[Id]) -> Vec<Action> {
        let mut actions = Vec::with_capacity(16);
        self.actions(state, &mut Scratch::default(), &mut actions);
        actions
    }

    pub(super) fn inputs(&self, state: &[Id], actions: &mut Vec<Action>) {
        self.requests(state, actions);
        self.arrivals(state, actions);
    }

    #[inline]
    pub(super) fn requests(&self, state: &[Id], actions: &mut Vec<Action>) {
        for &(process, request) in &self.view(state[VIEW]).requests {
            if self.process(parts(state).0[process.index()]).takes_input {
                actions.push(Action::Submit(process, request));
            }
        }
    }

    /// Appends the enabled message deliveries and disk flushes.
    #[inline]
    pub(super) fn arrivals(&self, state: &[Id], actions: &mut Vec<Action>) {
        let environment = &self.tables.environment;
        let (counters, (processes, outboxes)) = (Counters::read(state), parts(state));
        let takes_input = |id: ProcessId| self.process(processes[id.index()]).takes_input;
        for &outbox in outboxes {
            let in_flight = &self.outbox(outbox).in_flight;
            for message in link::deliverable(in_flight, environment.network) {
                let is_cut = counters.is_cut(environment.one_way, message.from, message.to);
                if !is_cut && takes_input(message.to) {
                    actions.push(Action::Deliver(message));
                }
            }
        }
        for &process in processes {
            let process = self.process(process);
            if process.has_pending {
                actions.push(Action::Flush(process.id));
            }
        }
    }

    pub(super) fn faults(&self, state: &[Id], actions: &mut Vec<Action>) {
        let environment = &self.tables.environment;
        let (counters, (processes, outboxes)) = (Counters::read(state), parts(state));
        if counters.drops < environment.drops && !counters.stable {
            for &outbox in outboxes {
                let in_flight = &self.outbox(outbox).in_flight;
                actions.extend(link::deliverable(in_flight, environment.network).map(Action::Drop));
            }
        }
        let down = processes.iter().filter(|id| !self.process(**id).is_up);
        let may_crash = counters.crashes < environment.crashes
            && !counters.stable
            && down.count() < usize::from(environment.down_max);
        for (&process, &outbox) in processes.iter().zip(outboxes) {
            let process = self.process(process);
            if process.is_up && may_crash {
                let losses = self.crash_losses(outbox).iter();
                actions.extend(losses.map(|&lost| Action::Crash(process.id, lost)));
            } else if !process.is_up && environment.recovery {
                actions.push(Action::Recover(process.id));
            }
        }
        if counters.cut != 0 {
            if environment.heals {
                actions.push(Action::Heal);
            }
        } else if counters.partitions < environment.partitions && !counters.stable {
            let partition = |cut| Action::Partition(cut_bits(cut));
            match environment.one_way {
                false => actions.extend(cuts(processes.len()).map(partition)),
                true => actions.extend(one_way_cuts(processes.len()).map(partition)),
            }
        }
        if environment.stabilises && !counters.stable {
            actions.push(Action::Stabilise);
        }
    }

    /// Applies an enabled action, and writes the next state. Returns `false` if the action changes
    /// nothing, or if a full link blocks it.
    #[inline]
    pub fn step(
        &self,
        state: &[Id],
        action: Action,
        next: &mut [Id],
        scratch: &mut Scratch,
    ) -> bool {
        self.apply(state, action, next, scratch) && !self.overflows(next)
    }

    pub fn after(&self, state: &[Id], action: Action, scratch: &mut Scratch) -> Option<State> {
        let mut next = State::from(state);
        self.step(state, action, &mut next, scratch).then_some(next)
    }

    /// Whether an enabled action leaves the state unchanged. The search adds no state for such a
    /// step, but still evaluates all step properties on it.
    pub fn stutters(&self, state: &[Id], action: Action) -> bool {
        let mut next = State::from(state);
        !self.apply(state, action, &mut next, &mut Scratch::default())
    }

    pub fn explain(&self, state: &[Id], action: Action) -> Option<(State, Vec<IdEvent>)> {
        let mut scratch = Scratch::recording();
        let next = self.after(state, action, &mut scratch)?;
        Some((next, scratch.id_events.unwrap_or_default()))
    }

    /// Whether a full link blocks some enabled action.
    pub fn is_held_up(&self, state: &[Id]) -> bool {
        let (mut scratch, mut next) = (Scratch::default(), State::from(state));
        self.enabled(state).into_iter().any(|action| {
            self.apply(state, action, &mut next, &mut scratch) && self.overflows(&next)
        })
    }

    /// Applies an action, even if a link overflows. Returns whether the state changes.
    fn apply(&self, state: &[Id], action: Action, next: &mut [Id], scratch: &mut Scratch) -> bool {
        if self.has_settled(state) {
            next.copy_from_slice(state);
            self.apply_settled(next, action, scratch);
            return next != state;
        }
        if let Action::Deliver(message) = action
            && self.is_ignored(state, message)
        {
            return false;
        }
        next.copy_from_slice(state);
        if let Some((id, input)) = self.apply_to_environment(next, action, scratch) {
            self.step_process(next, id, input, scratch);
            let ((processes, outboxes), (after, sent)) = (parts(state), parts(next));
            let touched = if self.tables.forgetting.by_view && next[VIEW] != state[VIEW] {
                Some(Touched::All)
            } else if after[id.index()] != processes[id.index()] {
                Some(Touched::Process(id))
            } else {
                (sent[id.index()] != outboxes[id.index()]).then_some(Touched::Outbox(id))
            };
            if let Some(touched) = touched {
                self.forget(next, touched, scratch);
                self.push_out(next, Some(id), scratch);
            }
        }
        next.iter()
            .zip(state)
            .any(|(after, before)| after != before)
    }

    /// Whether delivering `message` changes nothing. That is common with `NetworkKind::Set`, which
    /// redelivers messages. Detecting it early saves copying the state.
    #[inline]
    fn is_ignored(&self, state: &[Id], message: Message) -> bool {
        self.tables.environment.network == NetworkKind::Set && {
            let (to, (processes, outboxes)) = (message.to.index(), parts(state));
            let outcome = self.outcome(processes[to], Input::Receive(message.id));
            outcome.process == processes[to]
                && outcome.outputs.is_none()
                && (outcome.sent)
                    .is_none_or(|sent| self.with_sent(outboxes[to], sent) == outboxes[to])
        }
    }

    #[inline(always)]
    fn with_sent(&self, outbox: Id, sent: Id) -> Id {
        self.outbox_after(outbox, Derived::Sent, sent, |in_flight| {
            self.send_all(in_flight, sent);
        })
    }

    /// Returns one flag per message in `sent`: true if the network accepted the message.
    fn send_all(&self, in_flight: &mut Vec<Message>, sent: Id) -> Vec<bool> {
        let sent = self.tables.list(sent).iter();
        sent.map(|message| self.send(in_flight, *message)).collect()
    }

    /// Applies the part of `action` that affects the network, the counters and the application. If
    /// the action also makes a process take a step, returns that process and its input. The caller
    /// must then run the step.
    #[inline]
    pub(super) fn apply_to_environment(
        &self,
        state: &mut [Id],
        action: Action,
        scratch: &mut Scratch,
    ) -> Option<(ProcessId, Input)> {
        let tables = self.tables;
        match action {
            Action::Deliver(message) => {
                if tables.environment.network != NetworkKind::Set {
                    let outbox = &mut parts_mut(state).1[message.from.index()];
                    *outbox = self.without(*outbox, message);
                }
            }
            Action::Timeout(id, timer) => self.note_campaign(state, id, timer),
            Action::Submit(_, request) => {
                state[VIEW] = self.view_after(state[VIEW], ViewUpdate::Submitted(request));
            }
            Action::Flush(_) | Action::Recover(_) => {}
            Action::Crash(id, lost) => {
                let outbox = &mut parts_mut(state).1[id.index()];
                *outbox = self.outbox_after(*outbox, Derived::Crashed, lost, |in_flight| {
                    link::remove_last(in_flight, &tables.messages_of(tables.list(lost)));
                });
                if tables.counts_crashes {
                    Counters::update(state, |counters| Environment::count(&mut counters.crashes));
                }
            }
            Action::Drop(message) => {
                let outbox = &mut parts_mut(state).1[message.from.index()];
                *outbox = self.without(*outbox, message);
                Counters::update(state, |counters| Environment::count(&mut counters.drops));
            }
            Action::Partition(cut) => {
                Counters::update(state, |counters| {
                    counters.cut = cut;
                    Environment::count(&mut counters.partitions);
                });
                scratch.record(IdEvent::Partitioned(cut));
            }
            Action::Heal => heal(state, scratch),
            Action::Stabilise => {
                heal(state, scratch);
                if tables.settles.is_some() {
                    self.lose_all(state, scratch);
                }
                Counters::update(state, |counters| counters.stable = true);
                scratch.record(IdEvent::Stabilised);
            }
        }
        action.input()
    }

    #[inline(always)]
    fn step_process(&self, state: &mut [Id], id: ProcessId, input: Input, scratch: &mut Scratch) {
        let (processes, outboxes) = parts_mut(state);
        let (process, outbox) = (&mut processes[id.index()], &mut outboxes[id.index()]);
        let outcome = self.outcome(*process, input);
        if let Some(id_events) = &mut scratch.id_events {
            id_events.push(self.event_of_step(*process, input, *outbox));
        }
        *process = outcome.process;
        if let Some(sent) = outcome.sent {
            *outbox = self.with_sent(*outbox, sent);
        }
        if let Some(outputs) = outcome.outputs {
            state[VIEW] = self.view_after(state[VIEW], ViewUpdate::Outputs(outputs));
        }
    }

    #[cold]
    fn event_of_step(&self, process: Id, input: Input, outbox: Id) -> IdEvent {
        let mut in_flight = self.outbox(outbox).in_flight.to_vec();
        let sent = self.outcome(process, input).sent;
        let accepted = sent.map(|sent| self.send_all(&mut in_flight, sent));
        IdEvent::Step(process, input, accepted.unwrap_or_default())
    }

    #[inline]
    fn overflows(&self, state: &[Id]) -> bool {
        let mut outboxes = parts(state).1.iter();
        self.tables.environment.full_links == FullLinks::HoldUp
            && outboxes.any(|outbox| self.outbox(*outbox).is_overfull)
    }

    /// Implements `FullLinks::PushOut`: a link that exceeds its capacity drops its oldest messages.
    /// The caller must first discard the messages that can no longer have an effect, so that they
    /// do not displace useful ones.
    #[inline(always)]
    fn push_out(&self, state: &mut [Id], actor: Option<ProcessId>, scratch: &mut Scratch) {
        let (tables, link_max) = (self.tables, self.tables.environment.link_max);
        if link_max == 0 || tables.environment.full_links != FullLinks::PushOut {
            return;
        }
        // Normally, only the acting process's outgoing links can overflow. With `keeps_spent`,
        // however, a link also holds obsolete messages, and limits their number separately. A step
        // can make a message on any link obsolete, so every link must then be checked.
        let senders = match actor.filter(|_| !tables.forgetting.keeps_spent) {
            Some(actor) => actor.index()..actor.index() + 1,
            None => 0..tables.process_count,
        };
        for sender in senders {
            let outbox = parts(state).1[sender];
            if self.outbox(outbox).is_overfull {
                parts_mut(state).1[sender] = self.pushed_out(state, outbox, scratch);
            }
        }
    }

    fn pushed_out(&self, state: &[Id], outbox: Id, scratch: &mut Scratch) -> Id {
        let (tables, outbox) = (self.tables, self.outbox(outbox));
        let (link_max, keeps_spent) = (tables.environment.link_max, tables.forgetting.keeps_spent);
        let is_table_enough = !keeps_spent && scratch.id_events.is_none();
        let mut compute = || {
            let (kept, lost) = link::push_out(&outbox.in_flight, link_max, |message| {
                keeps_spent && self.is_spent(state, message, scratch)
            });
            for message in lost {
                scratch.record(IdEvent::PushedOut(message.id));
            }
            tables.intern_outbox(&kept)
        };
        match is_table_enough {
            true => outbox.derived.derive(Derived::PushedOut, 0, compute),
            false => compute(),
        }
    }
}

fn heal(state: &mut [Id], scratch: &mut Scratch) {
    if Counters::read(state).cut != 0 {
        Counters::update(state, |counters| counters.cut = 0);
        scratch.record(IdEvent::Healed);
    }
}
