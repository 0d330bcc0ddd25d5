//! What a system remembers: the parts of its states, and what becomes of each.
//!
//! A part belongs to the system that made it, for what becomes of it depends on protocol, application and
//! environment. One that another system made is made anew.

use std::collections::BTreeSet;
use std::hash::Hash;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering};

use derive_where::derive_where;
use quorate::protocol::{ProcessId, Protocol};

use super::interned::{Interned, Interner, Memo, content_hash};
use super::network::{Envelopes, InternedOutbox, Outbox, OutboxMemo, Traffic};
use super::process::{Happening, InternedProcess, Outcome, ProcessMemo};
use super::view::{self, InternedView, News, ViewMemo};
use super::{Application, Envelope, Event, Process, System, SystemState};

/// Every distinct part of a state that a system has met.
#[derive_where(Default)]
pub(super) struct Memory<P: Protocol + 'static, A: Application<P> + 'static> {
    system: SystemId,
    processes: Interner<Process<P>, ProcessMemo<P>>,
    outboxes: Interner<Outbox<P::Message>, OutboxMemo<P::Message>>,
    views: Interner<A::View, ViewMemo<P, A>>,
    envelopes: Interner<Envelope<P::Message>, ()>,
    timers: Interner<P::Timer, ()>,
    requests: Interner<P::Request, ()>,
    sent: Interner<Vec<Interned<Envelope<P::Message>>>, ()>,
    told: Interner<Vec<P::Output>, ()>,
    numbers_in_processes: Memo<InternedProcess<P>, Numbers>,
    numbers_in_messages: Memo<Interned<Envelope<P::Message>>, Numbers>,
    renumbered_processes: Renumbered<InternedProcess<P>>,
    renumbered_outboxes: Renumbered<InternedOutbox<P::Message>>,
}

/// Renumbered parts, by the original part and the hash of the [`Renumbering`].
type Renumbered<T> = Memo<(T, u128), T>;

/// A number that canonical forms replace, with its owner or its kind: a ballot, a term.
pub type Number = (u64, u16);

/// The numbers in a part of a state, each once, in order.
pub type Numbers = Interned<Vec<Number>>;

/// A map from the numbers in states to other numbers. In one system, renumberings that hash alike must renumber alike.
#[derive(Debug)]
pub struct Renumbering<N> {
    numbers: N,
    hash: u128,
}

impl<N: Hash> Renumbering<N> {
    /// A renumbering by these numbers.
    pub fn new(numbers: N) -> Self {
        let hash = content_hash(&numbers);
        Self { numbers, hash }
    }
}

/// A number that no other system has.
struct SystemId(u64);

impl Default for SystemId {
    fn default() -> Self {
        static SYSTEMS: AtomicU64 = AtomicU64::new(0);
        Self(SYSTEMS.fetch_add(1, Ordering::Relaxed))
    }
}

impl<P: Protocol + 'static, A: Application<P> + 'static> System<P, A> {
    /// A process as this system's states have it.
    pub fn intern_process(&self, process: Process<P>) -> InternedProcess<P> {
        self.memory.processes.intern(process, |process| {
            let timers = match process.state() {
                Some(knows) => {
                    let mut timers = self.protocol.timers(knows);
                    timers.retain(|timer| self.application.permits(process.id, knows, timer));
                    timers
                }
                None => Vec::new(),
            };
            let timers = timers.into_iter();
            ProcessMemo {
                system: self.memory.system.0,
                takes_input: process.takes_input(&self.environment),
                timers: timers.map(|timer| self.intern_timer(timer)).collect(),
                reads_back: process.reads_back(&self.protocol),
                forms: OnceLock::new(),
                outcomes: Memo::default(),
            }
        })
    }

    /// Every distinct process that it has met.
    pub(super) fn all_processes(&self) -> Vec<InternedProcess<P>> {
        self.memory.processes.all()
    }

    /// Every distinct view that it has met.
    pub(super) fn all_views(&self) -> Vec<InternedView<P, A>> {
        self.memory.views.all()
    }

    /// Every distinct message that it has met: all that were ever sent.
    pub(super) fn all_envelopes(&self) -> Vec<Interned<Envelope<P::Message>>> {
        self.memory.envelopes.all()
    }

    /// The numbers in a process that canonical form replaces. `list` finds them, once for each process: a system has one such form.
    pub fn numbers_in_process(
        &self,
        process: InternedProcess<P>,
        list: impl FnOnce(&Process<P>) -> BTreeSet<Number>,
    ) -> Numbers {
        let numbers = &self.memory.numbers_in_processes;
        numbers.recall(process, || Interned::new(Vec::from_iter(list(&process))))
    }

    /// The numbers in a message. `list` finds them, once for each message.
    pub fn numbers_in_message(
        &self,
        envelope: Interned<Envelope<P::Message>>,
        list: impl FnOnce(&P::Message) -> BTreeSet<Number>,
    ) -> Numbers {
        let numbers = &self.memory.numbers_in_messages;
        numbers.recall(envelope, || {
            Interned::new(Vec::from_iter(list(&envelope.message)))
        })
    }

    /// A state with other numbers in the place of its own. `at` returns the renumbering of a process and its outbox. `process` and `message`
    /// apply a renumbering, and their results are remembered.
    pub fn renumbered<'a, N: 'a>(
        &self,
        state: &SystemState<P, A>,
        at: impl Fn(ProcessId) -> &'a Renumbering<N>,
        process: impl Fn(&Process<P>, &N) -> Process<P>,
        message: impl Fn(&P::Message, &N) -> P::Message,
    ) -> SystemState<P, A> {
        let mut next = state.clone();
        let outboxes = next.network.outboxes.iter_mut();
        for (known, outbox) in next.processes.iter_mut().zip(outboxes) {
            let Renumbering { numbers, hash } = at(known.id);
            let memory = &self.memory;
            *known = (memory.renumbered_processes).recall((*known, *hash), || {
                self.intern_process(process(known, numbers))
            });
            *outbox = (memory.renumbered_outboxes).recall((*outbox, *hash), || {
                let other = outbox.map(self.environment.network, |envelope| {
                    let &Envelope { from, to, .. } = &**envelope;
                    let message = message(&envelope.message, numbers);
                    self.intern_envelope(Envelope { from, to, message })
                });
                self.intern_outbox(other)
            });
        }
        next
    }

    /// An outbox as this system's states have it.
    pub(super) fn intern_outbox(&self, outbox: Outbox<P::Message>) -> InternedOutbox<P::Message> {
        self.memory.outboxes.intern(outbox, |outbox| OutboxMemo {
            system: self.memory.system.0,
            deliverable: outbox.deliverable(self.environment.network).collect(),
            longest_link: outbox.links().map(<[_]>::len).max().unwrap_or(0),
            parts: Default::default(),
            forms: OnceLock::new(),
            after: Memo::default(),
        })
    }

    /// A view as this system's states have it.
    pub(super) fn intern_view(&self, view: A::View) -> InternedView<P, A> {
        self.memory.views.intern(view, |view| {
            let mut requests = Vec::new();
            self.application.requests(view, &mut requests);
            let requests = requests.into_iter();
            let request = |(process, request)| (process, self.intern_request(request));
            ViewMemo {
                system: self.memory.system.0,
                requests: requests.map(request).collect(),
                forms: OnceLock::new(),
                after: Memo::default(),
            }
        })
    }

    /// A message as this system's states have it.
    pub(super) fn intern_envelope(
        &self,
        envelope: Envelope<P::Message>,
    ) -> Interned<Envelope<P::Message>> {
        self.memory.envelopes.intern(envelope, |_| ())
    }

    /// A timer as this system's states have it.
    pub(super) fn intern_timer(&self, timer: P::Timer) -> Interned<P::Timer> {
        self.memory.timers.intern(timer, |_| ())
    }

    /// A request as this system's states have it.
    pub(super) fn intern_request(&self, request: P::Request) -> Interned<P::Request> {
        self.memory.requests.intern(request, |_| ())
    }

    /// Outputs as this system's states have them.
    pub(super) fn intern_outputs(&self, outputs: Vec<P::Output>) -> Interned<Vec<P::Output>> {
        self.memory.told.intern(outputs, |_| ())
    }

    fn envelopes(&self, envelopes: Vec<Interned<Envelope<P::Message>>>) -> Envelopes<P::Message> {
        self.memory.sent.intern(envelopes, |_| ())
    }

    /// This system's equal of a process.
    #[inline]
    pub(super) fn own_process(&self, process: InternedProcess<P>) -> InternedProcess<P> {
        match process.memo().system == self.memory.system.0 {
            true => process,
            false => self.intern_process(Process::clone(&process)),
        }
    }

    /// This system's equal of an outbox.
    #[inline]
    pub(super) fn own_outbox(
        &self,
        outbox: InternedOutbox<P::Message>,
    ) -> InternedOutbox<P::Message> {
        match outbox.memo().system == self.memory.system.0 {
            true => outbox,
            false => self.intern_outbox(Outbox::clone(&outbox)),
        }
    }

    /// This system's equal of a view.
    #[inline]
    pub(super) fn own_view(&self, view: InternedView<P, A>) -> InternedView<P, A> {
        match view.memo().system == self.memory.system.0 {
            true => view,
            false => self.intern_view(A::View::clone(&view)),
        }
    }

    /// The outcome of a happening at a process.
    pub(super) fn outcome(
        &self,
        process: InternedProcess<P>,
        happening: Happening<P>,
    ) -> Outcome<P> {
        let process = self.own_process(process);
        process.memo().outcomes.recall(happening, || {
            let (process, events) = process.after(happening, &self.protocol, &self.environment);
            let (mut sent, mut told) = (Vec::new(), Vec::new());
            for event in events {
                match event {
                    Event::Sent(envelope, _) => sent.push(self.intern_envelope(envelope)),
                    Event::Told(_, output) => told.push(output),
                    Event::Wrote(..)
                    | Event::Durable(..)
                    | Event::Lost(..)
                    | Event::PushedOut(_)
                    | Event::Partitioned(_)
                    | Event::Healed
                    | Event::Stabilised => {}
                }
            }
            Outcome {
                process: self.intern_process(process),
                sent: (!sent.is_empty()).then(|| self.envelopes(sent)),
                told: (!told.is_empty()).then(|| self.intern_outputs(told)),
            }
        })
    }

    /// The outbox after this change.
    pub(super) fn outbox_after(
        &self,
        outbox: InternedOutbox<P::Message>,
        traffic: Traffic<P::Message>,
    ) -> InternedOutbox<P::Message> {
        let outbox = self.own_outbox(outbox);
        outbox.memo().after.recall(traffic, || {
            let mut outbox = Outbox::clone(&outbox);
            match traffic {
                Traffic::Send(envelopes) => {
                    for &envelope in envelopes.iter() {
                        outbox.send(&self.environment, envelope);
                    }
                }
                Traffic::Remove(envelope) => outbox.remove(envelope),
                Traffic::TakeAlong(envelopes) => outbox.remove_last(&envelopes),
            }
            self.intern_outbox(outbox)
        })
    }

    /// The view after this change.
    pub(super) fn view_after(&self, view: InternedView<P, A>, news: News<P>) -> InternedView<P, A> {
        let view = self.own_view(view);
        view.memo().after.recall(news, || match news {
            News::Submitted(process, request) => {
                let after = self.application.submitted(&view, process, &request);
                after.map_or(view, |after| self.intern_view(after))
            }
            News::Told(process, outputs) => self.intern_view(view::told(
                &self.application,
                &view,
                process,
                outputs.iter(),
            )),
        })
    }

    /// The lists of messages that a crash of an outbox's sender may take along, one of them empty.
    pub(super) fn parts(
        &self,
        outbox: InternedOutbox<P::Message>,
    ) -> &'static [Envelopes<P::Message>] {
        let outbox = self.own_outbox(outbox);
        outbox.memo().parts.get_or_init(|| {
            let parts = outbox.parts(self.environment.network).into_iter();
            parts.map(|part| self.envelopes(part)).collect()
        })
    }
}
