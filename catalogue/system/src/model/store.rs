//! Stores the typed value behind each id, and converts states between typed values and ids.
//!
//! The values are [`Interned`], and are never freed. An id is valid only in the `System` that
//! assigned it, so a value from another `System` is interned again.

use std::hash::Hash;
use std::marker::PhantomData;
use std::sync::atomic::{AtomicU64, Ordering};

use derive_where::derive_where;
use quorate::protocol::{Data, ProcessId, Protocol};
use smallvec::SmallVec;

use super::state::ViewMemo;
use super::{Application, InternedView, Stage, System, SystemState};
use crate::ids::atomic_map::AtomicMap;
use crate::ids::derived::Derived;
use crate::ids::index::Index;
use crate::ids::interned::{Identity, Interned, content_hash};
use crate::ids::model::Network as Messages;
use crate::ids::state::{self, Counters, State, VIEW, cut_bits, cut_set, parts};
use crate::ids::tables::{MessageRecord, ProcessRecord, Tables, Timer, ViewRecord};
use crate::ids::{self, Id, Input, Message};
use crate::processes::network::InternedOutbox;
use crate::processes::process::TypedInput;
use crate::processes::{Action, Envelope, Envelopes, InternedProcess, Network, Outbox, Process};

/// Interns values, and looks them up by id.
///
/// Each value is stored with an *owner*, the process that it belongs to. Equal values with
/// different owners get different ids, such as the same request sent to two processes.
///
/// Each value also has metadata of type `M`. Lookups ignore the metadata, but compare a hash that
/// the caller supplies. To keep equal values with different metadata apart, include the metadata in
/// that hash.
#[derive_where(Default)]
pub(crate) struct Store<T: 'static, M: 'static = ()> {
    index: Index,
    values: boxcar::Vec<(ProcessId, Interned<T, M>)>,
}

/// The dummy owner of values that belong to no process.
const NOBODY: ProcessId = ProcessId(0);

fn index_hash(hash: u128, owner: ProcessId) -> u64 {
    hash as u64 ^ u64::from(owner.0)
}

impl<T, M> Store<T, M> {
    #[inline]
    pub fn get(&self, id: Id) -> Interned<T, M> {
        self.values[id as usize].1
    }

    pub fn owner(&self, id: Id) -> ProcessId {
        self.values[id as usize].0
    }
}

impl<T: Eq + Hash, M> Store<T, M> {
    fn find(&self, owner: ProcessId, hash: u128, value: &T) -> Option<Id> {
        self.index.find(index_hash(hash, owner), &|id| {
            let known = self.get(id);
            known.content_hash() == hash && (std::ptr::eq(&*known, value) || *known == *value)
        })
    }

    /// Adds `value`, unless another thread has just done so. If the value is new, calls `record`
    /// with the new id to build the metadata that is stored beside the value.
    fn add(&self, owner: ProcessId, hash: u128, value: T, record: &mut dyn FnMut(Id) -> M) -> Id {
        let value = std::cell::RefCell::new(Some(value));
        let is_equal = |id| {
            let known = self.get(id);
            known.content_hash() == hash && Some(&*known) == value.borrow().as_ref()
        };
        (self.index).intern(index_hash(hash, owner), &is_equal, &mut |id| {
            let value = value.take().expect("a value is stored once");
            let interned = Interned::with_hash(hash, value, record(id));
            self.values.push((owner, interned));
        })
    }
}

impl<T: Eq + Hash> Store<T> {
    pub fn intern(&self, owner: ProcessId, value: T) -> Id {
        self.add(owner, content_hash(&value), value, &mut |_| ())
    }

    pub fn interned(&self, owner: ProcessId, value: T) -> Interned<T> {
        self.get(self.intern(owner, value))
    }
}

impl<T: Clone + Eq + Hash> Store<T> {
    fn id_of(&self, owner: ProcessId, value: Interned<T>) -> Id {
        let known = self.find(owner, value.content_hash(), &value);
        known.unwrap_or_else(|| self.intern(owner, T::clone(&value)))
    }
}

#[derive_where(Default)]
pub(crate) struct Stores<P: Protocol + 'static> {
    system: SystemId,
    pub processes: Store<Process<P>, Identity>,
    pub network: NetworkStores<P::Message>,
    pub timers: Store<P::Timer>,
    /// For a request, `Store::owner` returns the process that receives it.
    pub requests: Store<P::Request>,
    /// Each value holds the outputs of one step. `Store::owner` returns the process that took the
    /// step.
    pub outputs: Store<Vec<P::Output>>,
}

#[derive_where(Default)]
pub(crate) struct NetworkStores<M: 'static> {
    pub envelopes: Store<Envelope<M>>,
    /// Each entry lists the messages that are lost in one crash.
    losses: Store<Vec<Interned<Envelope<M>>>>,
    /// An outbox holds one sender's messages in flight. The search stores it as a list of message
    /// ids. This field caches the outboxes that have been converted back to typed messages.
    outboxes: boxcar::Vec<InternedOutbox<M>>,
}

/// A unique id of a `System`, used to detect values that another system interned.
struct SystemId(u64);

impl Default for SystemId {
    fn default() -> Self {
        static SYSTEMS: AtomicU64 = AtomicU64::new(0);
        Self(SYSTEMS.fetch_add(1, Ordering::Relaxed))
    }
}

impl<M: Data> NetworkStores<M> {
    fn id(&self, tables: &Tables, envelope: Envelope<M>, is_lost: bool) -> Id {
        let (hash, (from, to)) = (content_hash(&envelope), envelope.link());
        self.envelopes.add(NOBODY, hash, envelope, &mut |id| {
            tables.messages.push(MessageRecord {
                hash,
                message: Message { id, from, to },
                is_lost,
                derived: AtomicMap::default(),
            });
        })
    }

    fn typed_outbox(&self, tables: &Tables, system: u64, id: Id) -> InternedOutbox<M> {
        let record = tables.outbox(id);
        let index = record.derived.derive(Derived::Typed, 0, || {
            let in_flight = record.in_flight.iter();
            let in_flight = in_flight.map(|message| self.envelopes.get(message.id));
            let outbox = Outbox::of(in_flight.collect());
            let outbox = Interned::with_hash(record.hash, outbox, Identity { system, id });
            self.outboxes.push(outbox) as Id
        });
        self.outboxes[index as usize]
    }

    fn typed_losses(&self, messages: &[Id]) -> Envelopes<M> {
        let lost = messages.iter().map(|id| self.envelopes.get(*id));
        self.losses.interned(NOBODY, lost.collect())
    }
}

impl<P: Protocol + 'static> Stores<P> {
    fn identity(&self, id: Id) -> Identity {
        let system = self.system.0;
        Identity { system, id }
    }

    fn own(&self, identity: &Identity) -> Option<Id> {
        (identity.system == self.system.0).then_some(identity.id)
    }

    fn process_id(
        &self,
        (protocol, tables): (&P, &Tables),
        process: Process<P>,
        bounds: &TimerBounds<'_, P>,
    ) -> Id {
        let hash = content_hash(&process);
        if let Some(id) = self.processes.find(NOBODY, hash, &process) {
            return id;
        }
        let mut timers = Vec::new();
        if let Some(knows) = process.state() {
            for timer in protocol.timers(knows) {
                let (is_permitted, may_be_withheld) = bounds(knows, &timer);
                timers.push(Timer {
                    id: self.timers.intern(NOBODY, timer),
                    is_permitted,
                    may_be_withheld,
                });
            }
        }
        let mut record = Some(ProcessRecord::new(
            (hash, process.id),
            process.driver.as_ref().map(|_| process.pending_len()),
            process.reads_back(protocol),
            timers,
            &tables.environment,
        ));
        self.processes.add(NOBODY, hash, process, &mut |id| {
            tables
                .processes
                .push(record.take().expect("a process is stored once"));
            self.identity(id)
        })
    }

    pub fn typed_processes(&self, ids: &[Id]) -> SmallVec<InternedProcess<P>, 8> {
        let mut processes = SmallVec::new();
        for &id in ids {
            processes.push(self.processes.get(id));
        }
        processes
    }

    fn typed_network(&self, tables: &Tables, ids: &[Id]) -> Network<P::Message> {
        let mut outboxes = SmallVec::new();
        for &id in ids {
            outboxes.push(self.network.typed_outbox(tables, self.system.0, id));
        }
        Network { outboxes }
    }

    pub fn typed_action(&self, tables: &Tables, action: ids::Action) -> Action<P> {
        let envelope = |message: Message| self.network.envelopes.get(message.id);
        match action {
            ids::Action::Deliver(message) => Action::Deliver(envelope(message)),
            ids::Action::Drop(message) => Action::Drop(envelope(message)),
            ids::Action::Timeout(id, timer) => Action::Timeout(id, self.timers.get(timer)),
            ids::Action::Submit(id, request) => Action::Submit(id, self.requests.get(request)),
            ids::Action::Flush(id) => Action::Flush(id),
            ids::Action::Crash(id, lost) => {
                Action::Crash(id, self.network.typed_losses(tables.list(lost)))
            }
            ids::Action::Recover(id) => Action::Recover(id),
            ids::Action::Partition(cut) => Action::Partition(cut_set(cut)),
            ids::Action::Heal => Action::Heal,
            ids::Action::Stabilise => Action::Stabilise,
        }
    }

    fn action_id(
        &self,
        tables: &Tables,
        action: Action<P>,
        message_id: &dyn Fn(Interned<Envelope<P::Message>>) -> Id,
    ) -> ids::Action {
        let message = |envelope| tables.message(message_id(envelope)).message;
        match action {
            Action::Deliver(envelope) => ids::Action::Deliver(message(envelope)),
            Action::Drop(envelope) => ids::Action::Drop(message(envelope)),
            Action::Timeout(id, timer) => {
                ids::Action::Timeout(id, self.timers.id_of(NOBODY, timer))
            }
            Action::Submit(id, request) => {
                ids::Action::Submit(id, self.requests.id_of(id, request))
            }
            Action::Flush(id) => ids::Action::Flush(id),
            Action::Crash(id, lost) => {
                let lost: Vec<Id> = lost.iter().map(|lost| message_id(*lost)).collect();
                ids::Action::Crash(id, tables.intern_list(&lost))
            }
            Action::Recover(id) => ids::Action::Recover(id),
            Action::Partition(cut) => ids::Action::Partition(cut_bits(cut)),
            Action::Heal => ids::Action::Heal,
            Action::Stabilise => ids::Action::Stabilise,
        }
    }

    pub fn typed_input(&self, input: Input) -> TypedInput<P> {
        match input {
            Input::Start => TypedInput::Start,
            Input::Receive(message) => TypedInput::Receive(self.network.envelopes.get(message)),
            Input::Timeout(timer) => TypedInput::Timeout(self.timers.get(timer)),
            Input::Submit(request) => TypedInput::Submit(self.requests.get(request)),
            Input::Flush => TypedInput::Flush,
            Input::Crash => TypedInput::Crash,
        }
    }
}

impl<P: Protocol + 'static, A: Application<P> + 'static> System<P, A> {
    /// Interns a process for use in this system's states.
    #[doc(hidden)]
    pub fn intern_process(&self, process: Process<P>) -> InternedProcess<P> {
        self.stores.processes.get(self.process_id(process))
    }

    pub(crate) fn process_id(&self, process: Process<P>) -> Id {
        let (id, application) = (process.id, &self.application);
        let bounds = |knows: &P::State, timer: &P::Timer| {
            let is_permitted = application.permits(id, knows, timer);
            (
                is_permitted,
                is_permitted && application.may_withhold(id, knows, timer),
            )
        };
        (self.stores).process_id((&self.protocol, &self.tables), process, &bounds)
    }

    pub(crate) fn message_id(&self, envelope: Envelope<P::Message>) -> Id {
        let is_lost = self.application.is_lost(&envelope);
        self.stores.network.id(&self.tables, envelope, is_lost)
    }

    pub(crate) fn view_id(&self, view: A::View) -> Id {
        self.view_id_with(view, Stage::default())
    }

    /// Interns the application's state `view`, together with `stage`, the progress of the scripted
    /// client (`NewWork`) that makes requests once the network has stabilised.
    pub(crate) fn view_id_with(&self, view: A::View, stage: Stage) -> Id {
        let mut hash = content_hash(&view);
        if stage.has_begun() {
            hash = content_hash(&(hash, stage.position()));
        }
        if let Some(id) = self.views.find(NOBODY, hash, &view) {
            return id;
        }
        let (mut typed, mut requests) = (Vec::new(), Vec::new());
        self.application.requests(&view, &mut typed);
        if let Some(change) = &self.more_requests {
            change(&view, &mut typed);
        }
        for (process, request) in typed {
            requests.push((process, self.stores.requests.intern(process, request)));
        }
        self.views.add(NOBODY, hash, view, &mut |id| {
            self.tables
                .views
                .push(ViewRecord::new(hash, &requests, stage.position()));
            ViewMemo {
                identity: self.stores.identity(id),
                stage,
                system: PhantomData,
            }
        })
    }

    pub(crate) fn id_of_process(&self, process: InternedProcess<P>) -> Id {
        let own = self.stores.own(process.memo());
        own.unwrap_or_else(|| self.process_id(Process::clone(&process)))
    }

    pub(crate) fn id_of_message(&self, envelope: Interned<Envelope<P::Message>>) -> Id {
        let envelopes = &self.stores.network.envelopes;
        let known = envelopes.find(NOBODY, envelope.content_hash(), &envelope);
        known.unwrap_or_else(|| self.message_id(Envelope::clone(&envelope)))
    }

    pub(crate) fn id_of_view(&self, view: InternedView<P, A>) -> Id {
        let own = self.stores.own(&view.memo().identity);
        own.unwrap_or_else(|| self.view_id_with(A::View::clone(&view), view.memo().stage))
    }

    fn id_of_outbox(&self, outbox: InternedOutbox<P::Message>) -> Id {
        self.stores.own(outbox.memo()).unwrap_or_else(|| {
            let mut ids = Vec::new();
            for envelope in outbox.in_flight() {
                ids.push(self.id_of_message(envelope));
            }
            self.tables.intern_outbox(&self.tables.messages_of(&ids))
        })
    }

    /// Builds a network from `in_flight`, which must be ordered as `link::sort` orders messages.
    pub(crate) fn network_of(
        &self,
        in_flight: &[Interned<Envelope<P::Message>>],
    ) -> Network<P::Message> {
        let (tables, mut rest) = (&self.tables, in_flight);
        let mut outboxes: SmallVec<Id, 8> = SmallVec::new();
        for sender in tables.process_ids() {
            let own;
            (own, rest) = rest.split_at(rest.partition_point(|envelope| envelope.from == sender));
            let own = own
                .iter()
                .map(|envelope| tables.message(self.id_of_message(*envelope)).message);
            outboxes.push(tables.intern_outbox(&own.collect::<SmallVec<Message, 8>>()));
        }
        self.stores.typed_network(tables, &outboxes)
    }

    pub(crate) fn id_of_action(&self, action: Action<P>) -> ids::Action {
        let message_id = |envelope| self.id_of_message(envelope);
        self.stores.action_id(&self.tables, action, &message_id)
    }

    pub(crate) fn ids_of(&self, typed: &SystemState<P, A>) -> State {
        let mut state = state::without_parts(self.id_of_view(typed.view), typed.counters());
        for &process in &typed.processes {
            state.push(self.id_of_process(process));
        }
        for &outbox in typed.network.outboxes() {
            state.push(self.id_of_outbox(outbox));
        }
        state
    }

    pub(crate) fn envelope(&self, id: Id) -> Interned<Envelope<P::Message>> {
        self.stores.network.envelopes.get(id)
    }

    pub(crate) fn action(&self, action: ids::Action) -> Action<P> {
        self.stores.typed_action(&self.tables, action)
    }

    pub(crate) fn typed(&self, state: &[Id]) -> SystemState<P, A> {
        self.typed_with(state, Messages::Shown)
    }

    pub(crate) fn typed_with(&self, state: &[Id], messages: Messages) -> SystemState<P, A> {
        let ((processes, outboxes), counters) = (parts(state), Counters::read(state));
        SystemState {
            processes: self.stores.typed_processes(processes),
            network: match messages {
                Messages::Shown => self.stores.typed_network(&self.tables, outboxes),
                Messages::Hidden => Network::hidden(),
            },
            view: self.views.get(state[VIEW]),
            crashes: counters.crashes,
            drops: counters.drops,
            partitions: counters.partitions,
            cut: cut_set(counters.cut),
            stable: counters.stable,
            campaigned: counters.campaigned,
        }
    }
}

/// Returns `(is_permitted, may_be_withheld)` for a timer. `is_permitted` says that the process's
/// own state lets the timer fire (`Application::permits`). `may_be_withheld` says that the rest of
/// the system's state could still block the timer (`Application::may_withhold`).
type TimerBounds<'a, P> =
    dyn Fn(&<P as Protocol>::State, &<P as Protocol>::Timer) -> (bool, bool) + 'a;
