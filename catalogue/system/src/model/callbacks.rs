//! Implements `Callbacks`. The search works on interned ids and caches the result of each step.
//! When a result is not cached yet, these callbacks run the protocol or the application.

use std::cmp::Ordering;
use std::panic::{AssertUnwindSafe, catch_unwind};

use quorate::protocol::{self, Effect, EffectList, Permutation, ProcessId, Protocol, TimerKind};
use quorate_checker::panic_message;

use super::store::Stores;
use super::{Application, Stage, System};
use crate::ids::interned::{content_hash, size};
use crate::ids::model::Network;
use crate::ids::obsolete_check::{Fault, Probed};
use crate::ids::state::{VIEW, cut_set, parts};
use crate::ids::tables::Tables;
use crate::ids::{Action, Callbacks, Id, IdEvent, Input, Outcome, Part, RuleOperand, ViewUpdate};
use crate::processes::process::Observer;
use crate::processes::text::Notation;
use crate::processes::{Envelope, Event, Process};

impl<P: Protocol + 'static, A: Application<P> + 'static> Callbacks for System<P, A> {
    fn unstarted(&self, id: ProcessId) -> Id {
        self.process_id(Process::unstarted(id, self.application.disk(id)))
    }

    fn step(&self, process: Id, input: Input) -> Outcome {
        let cause = (
            self.stores.processes.get(process),
            self.stores.typed_input(input),
        );
        let (after, events) =
            self.promises
                .watch(&self.tables, (process, input), cause, &|observer| {
                    (self.stores).step((&self.protocol, &self.tables), process, input, observer)
                });
        let message_id = |envelope| self.message_id(envelope);
        let (sent, outputs) = (self.stores).releases(&self.tables, after.id, events, &message_id);
        Outcome {
            process: self.process_id(after),
            sent,
            outputs,
        }
    }

    fn view_after(&self, view: Id, update: ViewUpdate) -> Id {
        let (before, stores) = (self.views.get(view), &self.stores);
        let mut after;
        let mut stage = before.memo().stage;
        match update {
            ViewUpdate::Submitted(id) => {
                let (process, request) = (stores.requests.owner(id), stores.requests.get(id));
                after = self.application.submitted(&before, process, &request);
            }
            ViewUpdate::Outputs(id) => {
                let outputs = &*stores.outputs.get(id);
                after = None;
                // A liveness check may start an extra client after faults have stopped. From then
                // on (`stage.has_begun()`), the regular clients need to see outputs only if they
                // retry their requests.
                let is_needed = !stage.has_begun() || self.is_retried.is_some();
                let by = stores.outputs.owner(id);
                for output in outputs.iter().filter(|_| is_needed) {
                    let view = after.as_ref().unwrap_or(&*before);
                    after = self.application.told(view, by, output).or(after);
                }
                if let Some(work) = &self.new_work {
                    stage = (outputs.iter()).fold(stage, |stage, it| work.after(stage, by, it));
                }
            }
        }
        if after.is_none() && stage == before.memo().stage {
            return view;
        }
        self.view_id_with(after.unwrap_or_else(|| A::View::clone(&before)), stage)
    }

    fn exercises(&self, feature: &str, before: Id, after: Id) -> bool {
        let [before, after] = [before, after].map(|id| self.stores.processes.get(id));
        let states = before.state().zip(after.state());
        states.is_some_and(|(before, after)| self.application.exercises(feature, before, after))
    }

    fn compare(&self, one: Id, other: Id) -> Ordering {
        let envelopes = &self.stores.network.envelopes;
        Envelope::cmp(&envelopes.get(one), &envelopes.get(other))
    }

    fn timer_kind(&self, process: Id, timer: Id) -> TimerKind {
        let process = self.stores.processes.get(process);
        let state = process.state().expect("a process with a timer is up");
        self.protocol
            .timer_kind(state, &self.stores.timers.get(timer))
    }

    fn withholds(
        &self,
        (state, network): (&[Id], Network),
        timers: &[(ProcessId, Id)],
        withheld: &mut [bool],
    ) {
        let (state, environment) = (self.typed_with(state, network), &self.tables.environment);
        for (at, &(process, timer)) in timers.iter().enumerate() {
            let timer = self.stores.timers.get(timer);
            withheld[at] = (self.application).withholds(environment, &state, process, &timer);
        }
    }

    fn allows_unstable_campaign(&self, state: &[Id], process: ProcessId) -> bool {
        (self.unstable_campaigns.as_ref()).is_none_or(|allows| allows(self, state, process))
    }

    fn is_retried(&self, request: Id) -> bool {
        (self.is_retried).is_some_and(|is_retried| is_retried(&self.stores.requests.get(request)))
    }

    fn new_requests(&self, state: &[Id], actions: &mut Vec<Action>) {
        let Some(work) = &self.new_work else {
            return;
        };
        let processes = parts(state).0.iter();
        let all: Vec<_> = processes.map(|id| self.stores.processes.get(*id)).collect();
        let running: Vec<_> = all.iter().map(|it| &**it).filter(|it| it.is_up()).collect();
        for (to, request) in work.requests(self.views.get(state[VIEW]).memo().stage, &running) {
            actions.push(Action::Submit(to, self.stores.requests.intern(to, request)));
        }
    }

    fn view_at(&self, view: Id, stage: u8) -> Id {
        let view = self.views.get(view);
        self.view_id_with(A::View::clone(&view), Stage::at(stage))
    }

    fn is_recorded(&self, message: Id) -> bool {
        self.application.is_recorded(&self.envelope(message))
    }

    fn merge_key(&self, message: Id) -> Option<u64> {
        self.application.merge_key(&self.envelope(message))
    }

    fn progress(&self, part: Part) -> u32 {
        match part {
            Part::Process(id) => {
                (self.application).progress(self.stores.processes.get(id).knowledge())
            }
            Part::View(id) => size(&*self.views.get(id)),
            Part::Message(_) => 0,
        }
    }

    fn past(&self, message: Id, operand: RuleOperand, parts: &[Id], rules: &mut [u64]) {
        let (application, envelope) = (
            &self.application,
            self.stores.network.envelopes.get(message),
        );
        let process = |part| self.stores.processes.get(part);
        for (at, &part) in parts.iter().enumerate() {
            for rule in 0..self.tables.forgetting.rules {
                let is_past = match operand {
                    RuleOperand::Sender => {
                        application.is_past_for_sender(rule, &envelope, process(part).knowledge())
                    }
                    RuleOperand::Receiver => {
                        application.is_past_for_receiver(rule, &envelope, process(part).knowledge())
                    }
                    RuleOperand::View => {
                        application.is_past_for_view(rule, &envelope, &self.views.get(part))
                    }
                };
                rules[at] |= u64::from(is_past) << rule;
            }
        }
    }

    fn with_other_numbers(&self, sent: &[Id]) -> Vec<Id> {
        let (mut typed, mut others) = (Vec::new(), Vec::new());
        for &id in sent {
            typed.push(self.stores.network.envelopes.get(id));
        }
        for envelope in self.application.with_other_numbers(&typed) {
            others.push(self.message_id(envelope));
        }
        others
    }

    fn state_hash(&self, process: Id) -> u128 {
        content_hash(&self.stores.processes.get(process).state())
    }

    fn probe(&self, process: Id, messages: &[Id]) -> Probed {
        let answer_id =
            |answer| (!self.application.is_lost(&answer)).then(|| self.message_id(answer));
        (self.stores).probe(
            (&self.protocol, Notation(A::shown)),
            process,
            messages,
            &answer_id,
        )
    }

    fn permuted(&self, part: Part, permutation: &Permutation) -> Id {
        let permuting = self.permuting.as_ref();
        (permuting.expect("the system was made for orbits").part)(self, part, permutation)
    }
}

/// These methods are on `Stores<P>` instead of `System<P, A>`, so that they are not compiled again
/// for each `A`.
impl<P: Protocol + 'static> Stores<P> {
    fn step(
        &self,
        (protocol, tables): (&P, &Tables),
        process: Id,
        input: Input,
        observer: Option<Observer<'_, P>>,
    ) -> (Process<P>, Vec<Event<P>>) {
        let process = self.processes.get(process);
        process.after(
            self.typed_input(input),
            protocol,
            &tables.environment,
            observer,
        )
    }

    /// Interns two lists: the messages that a step sent, and the step's outputs. Returns the id of
    /// each list, or `None` if there is nothing to store.
    fn releases(
        &self,
        tables: &Tables,
        process: ProcessId,
        events: Vec<Event<P>>,
        message_id: &dyn Fn(Envelope<P::Message>) -> Id,
    ) -> (Option<Id>, Option<Id>) {
        let (mut sent, mut outputs) = (Vec::new(), Vec::new());
        for event in events {
            match event {
                Event::Sent(envelope, _) => sent.push(message_id(envelope)),
                Event::Told(_, output) => outputs.push(output),
                _ => {}
            }
        }
        (
            (!sent.is_empty()).then(|| tables.intern_list(&sent)),
            (!outputs.is_empty()).then(|| self.outputs.intern(process, outputs)),
        )
    }

    /// Converts events that hold interned ids into events that hold the protocol's own values. The
    /// cache stores a step's result but not its events, so this method runs each step again.
    pub(crate) fn events(&self, system: (&P, &Tables), id_events: Vec<IdEvent>) -> Vec<Event<P>> {
        let mut events = Vec::new();
        for id_event in id_events {
            match id_event {
                IdEvent::Step(process, input, accepted) => {
                    let mut accepted = accepted.into_iter();
                    for mut event in self.step(system, process, input, None).1 {
                        if let Event::Sent(_, went_out) = &mut event {
                            *went_out = accepted.next().expect("steps are deterministic");
                        }
                        events.push(event);
                    }
                }
                IdEvent::PushedOut(message) => {
                    let envelope = self.network.envelopes.get(message);
                    events.push(Event::PushedOut(Envelope::clone(&envelope)));
                }
                IdEvent::Partitioned(cut) => events.push(Event::Partitioned(cut_set(cut))),
                IdEvent::Healed => events.push(Event::Healed),
                IdEvent::Stabilised => events.push(Event::Stabilised),
            }
        }
        events
    }

    fn probe(
        &self,
        (protocol, notation): (&P, Notation),
        receiver: Id,
        messages: &[Id],
        answer_id: &dyn Fn(Envelope<P::Message>) -> Option<Id>,
    ) -> Probed {
        let process = self.processes.get(receiver);
        let before = process.state().expect("it takes input");
        let (mut state, mut effects, mut probed) =
            (before.clone(), EffectList::new(), Probed::default());
        for (index, &message) in messages.iter().enumerate() {
            let Envelope { from, message, .. } =
                Envelope::clone(&self.network.envelopes.get(message));
            let input = protocol::Input::Receive { from, message };
            let step = || protocol.step(process.id, &mut state, input, &mut effects);
            if let Err(panic) = catch_unwind(AssertUnwindSafe(step)) {
                probed.fault = Some((index, Fault::Panics(receiver, panic_message(&*panic))));
                break;
            }
            let (known, mut consequences) = (probed.answers.len(), Vec::new());
            for effect in effects.drain() {
                match effect {
                    Effect::Send { to, message } => {
                        let from = process.id;
                        if let Some(answer) = answer_id(Envelope { from, to, message }) {
                            probed.answers.push((index, answer));
                        }
                    }
                    Effect::Persist(record) | Effect::Append(record) => {
                        consequences.push(format!("write {}", notation.debug(&record)));
                    }
                    Effect::Emit(output) => {
                        consequences.push(format!("emit {}", notation.debug(&output)))
                    }
                    Effect::ReportDurable(position) => {
                        consequences.push(format!("request a durability report for {position}"));
                    }
                    // A process's state determines which timers are set. The code below detects any
                    // change of state, so timers need no check of their own.
                    Effect::SetTimer(_) | Effect::CancelTimer(_) => {}
                }
            }
            if state != *before {
                consequences.push(format!("change its state to {}", notation.debug(&state)));
            }
            if !consequences.is_empty() {
                probed.answers.truncate(known);
                probed.fault = Some((index, Fault::Changes(receiver, consequences)));
                break;
            }
        }
        probed
    }
}
