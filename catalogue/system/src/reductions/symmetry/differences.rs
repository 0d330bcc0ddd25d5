//! Checks that a model is symmetric. This module repeats each step of the search under every
//! permutation of the interchangeable processes. Permuting before the step must give the same
//! result as permuting after it.

use std::panic::{AssertUnwindSafe, catch_unwind};

use quorate::protocol::{Permutation, Permute, ProcessId};
use quorate_checker::panic_message;
use quorate_checker::short::{Short, sort_short};

use super::{Permutable, permuted_process};
use crate::ids::{Id, Input, Outcome, ViewUpdate};
use crate::model::{Application, System};
use crate::processes::process::{InternedProcess, TypedInput};
use crate::processes::{Envelope, Event};

type Difference = Result<(), Vec<String>>;

impl<P, A> System<P, A>
where
    P: Permutable + 'static,
    A: Application<P, View: Permute> + 'static,
{
    /// Describes the first asymmetry found. The result is empty if there is none.
    pub(super) fn differences(&self) -> Vec<String> {
        let (processes, views) = (self.tables.all_processes(), self.tables.all_views());
        let of_processes = || {
            let mut processes = processes.iter();
            processes.try_for_each(|process| self.compare_process(*process))
        };
        let of_views = || {
            let mut views = views.iter();
            views.try_for_each(|view| self.compare_view(*view))
        };
        let found = of_processes().and_then(|()| of_views());
        found.err().unwrap_or_default()
    }

    fn permutation(&self, at: usize) -> &Permutation {
        &self.on_ids().symmetry().permutations[at].0
    }

    fn permitted_timers(&self, process: Id, to: &Permutation) -> Vec<P::Timer> {
        let timers = self.tables.process(process).timers.iter();
        let timers = timers.filter(|timer| timer.is_permitted);
        let timers = timers.map(|timer| self.stores.timers.get(timer.id).permuted(to));
        timers.sorted_short().collect()
    }

    fn compare_process(&self, id: Id) -> Difference {
        let (system, record) = (self.on_ids(), self.tables.process(id));
        let steps = record.known_steps();
        if steps.is_empty() {
            return Ok(());
        }
        for at in system.symmetry().others(record.hash) {
            let other_id = system.permuted_process(id, at);
            let [process, other] = [id, other_id].map(|id| self.stores.processes.get(id));
            let differ = |what: String| {
                let names = [process, other].map(|process| self.protocol.name(process.id));
                let [one, another] = names;
                vec![
                    format!(
                        "{one}, {:?}, is not symmetric to {another}, {:?}",
                        *process, *other
                    ),
                    what,
                ]
            };
            let timers = self.permitted_timers(id, self.permutation(at));
            if self.permitted_timers(other_id, self.permutation(0)) != timers {
                return Err(differ("different timers are enabled".to_owned()));
            }
            for (input, outcome) in &steps {
                self.compare_step(other, *input, *outcome, at)
                    .map_err(differ)?;
            }
        }
        Ok(())
    }

    /// The search saw a process handle `input` and produce `outcome`. This function checks that the
    /// step is symmetric under `self.permutation(at)`. `other` is the permuted process before the
    /// step. Given the permuted input, `other` must produce the permuted outcome.
    fn compare_step(
        &self,
        other: InternedProcess<P>,
        input: Input,
        outcome: Outcome,
        at: usize,
    ) -> Result<(), String> {
        let (to, stores) = (self.permutation(at), &self.stores);
        let (typed_input, what) = match stores.typed_input(input) {
            TypedInput::Start => (TypedInput::Start, "a start".to_owned()),
            TypedInput::Receive(envelope) => {
                let permuted = self.envelope(self.message_id(envelope.permuted(to)));
                (TypedInput::Receive(permuted), format!("{envelope:?}"))
            }
            TypedInput::Timeout(timer) => {
                let permuted = stores.timers.interned(other.id, timer.permuted(to));
                (TypedInput::Timeout(permuted), format!("timeout {timer:?}"))
            }
            TypedInput::Submit(request) => {
                let permuted = stores.requests.interned(other.id, request.permuted(to));
                (TypedInput::Submit(permuted), format!("{request:?}"))
            }
            TypedInput::Flush => (TypedInput::Flush, "a flush".to_owned()),
            TypedInput::Crash => (TypedInput::Crash, "a crash".to_owned()),
        };
        let after = || other.after(typed_input, &self.protocol, self.environment(), None);
        let (after, events) = catch_unwind(AssertUnwindSafe(after))
            .map_err(|panic| format!("{what}: one panics: {}", panic_message(&*panic)))?;
        let stay = self.permutation(0);
        let after = permuted_process(&after, stay);
        let expected = permuted_process(&stores.processes.get(outcome.process), to);
        if after != expected {
            return Err(format!(
                "{what}: one reaches {after:?}, but the other reaches {expected:?}",
            ));
        }
        let (mut sent, mut told) = (Vec::new(), Vec::new());
        for event in events {
            match event {
                Event::Sent(envelope, _) => sent.push(envelope),
                Event::Told(_, output) => told.push(output),
                _ => {}
            }
        }
        let expected = outcome.sent.iter().flat_map(|sent| self.tables.list(*sent));
        let mut expected: Vec<Envelope<P::Message>> = expected
            .map(|message| self.envelope(*message).permuted(to))
            .collect();
        // Sort by link before comparing, because the order of sends on different links is not
        // observable.
        sort_short(&mut sent, Envelope::link);
        sort_short(&mut expected, Envelope::link);
        if sent != expected {
            return Err(format!(
                "{what}: one sends {sent:?}, but the other sends {expected:?}"
            ));
        }
        let expected = outcome
            .outputs
            .map(|outputs| self.permuted_outputs(outputs, to));
        let expected = expected.unwrap_or_default();
        match told == expected {
            true => Ok(()),
            false => Err(format!(
                "{what}: one outputs {told:?}, but the other outputs {expected:?}"
            )),
        }
    }

    fn permuted_outputs(&self, outputs: Id, to: &Permutation) -> Vec<P::Output> {
        let outputs = self.stores.outputs.get(outputs);
        outputs.iter().map(|output| output.permuted(to)).collect()
    }

    /// Compares the application state `id` with each permuted copy of it. The copy must enable the
    /// same requests and have the same successors, apart from the permutation of process ids.
    fn compare_view(&self, id: Id) -> Difference {
        let (system, stores, record) = (self.on_ids(), &self.stores, self.tables.view(id));
        for at in system.symmetry().others(record.hash) {
            let (to, other_id) = (self.permutation(at), system.permuted_view(id, at));
            let [view, other] = [id, other_id].map(|id| self.views.get(id));
            let differ = |what| {
                vec![
                    format!(
                        "the application's view {:?} is not symmetric to {:?}",
                        *view, *other
                    ),
                    what,
                ]
            };
            let requests = |view: Id, to: &Permutation| {
                let requests = self
                    .tables
                    .view(view)
                    .requests
                    .iter()
                    .map(|(process, request)| {
                        (
                            process.permuted(to),
                            stores.requests.get(*request).permuted(to),
                        )
                    });
                requests
                    .sorted_short()
                    .collect::<Vec<(ProcessId, P::Request)>>()
            };
            let [expected, found] = [requests(id, to), requests(other_id, self.permutation(0))];
            if expected != found {
                return Err(differ(format!(
                    "one enables the requests {expected:?}, but the other enables {found:?}"
                )));
            }
            for (update, next) in record.known_steps() {
                let update = match update {
                    ViewUpdate::Submitted(request) => {
                        let process = stores.requests.owner(request).permuted(to);
                        let request = stores.requests.get(request).permuted(to);
                        ViewUpdate::Submitted(stores.requests.intern(process, request))
                    }
                    ViewUpdate::Outputs(outputs) => {
                        let process = stores.outputs.owner(outputs).permuted(to);
                        let outputs = self.permuted_outputs(outputs, to);
                        ViewUpdate::Outputs(stores.outputs.intern(process, outputs))
                    }
                };
                let expected = self.views.get(next).permuted(to);
                let found = self.views.get(system.view_after(other_id, update));
                if expected != *found {
                    return Err(differ(format!(
                        "one becomes {expected:?}, but the other becomes {:?}",
                        *found
                    )));
                }
            }
        }
        Ok(())
    }
}
