//! Interns the parts of a system's state, and caches their transitions. The parts are process
//! states, messages, each sender's messages in flight, and the state of the model's clients.

use std::hash::{Hash, Hasher};
use std::sync::OnceLock;
use std::sync::atomic::AtomicBool;

use quorate::protocol::{ProcessId, ProcessSet, TimerKind};
use smallvec::SmallVec;

use super::atomic_map::AtomicMap;
use super::derived::Derived;
use super::index::{ID_BITS, Records};
use super::interned::content_hash;
use super::number_tables::NumberTables;
use super::permutations::Symmetry;
use super::{Id, IdSystem, Input, Message, Outcome, ViewUpdate, link};
use crate::environment::{Environment, NetworkKind};

/// Encodes `None` where an `AtomicMap` stores an optional id.
const NONE: Id = Id::MAX;

/// A system's settings and interned values, independent of the protocol's types.
pub struct Tables {
    pub environment: Environment,
    pub process_count: usize,
    pub forgetting: Forgetting,
    /// Whether crashes count against the limit `Environment::crashes`. If not, a process may
    /// restart any number of times.
    pub counts_crashes: bool,
    /// True if the model declares that its liveness properties apply only after the network has
    /// stabilised. That is, in each property "P leads to Q", P is false until then.
    pub triggers_are_stable: bool,
    /// Whether only the first process may start elections.
    pub has_one_campaigner: bool,
    /// True once an [assertion on protocol steps](crate::promises) has failed.
    pub has_broken_promise: AtomicBool,
    /// The partial synchrony settings, if [`crate::settle`] was called.
    pub settles: Option<PartialSynchrony>,
    pub symmetry: Option<Symmetry>,
    pub numbers: NumberTables,
    pub processes: boxcar::Vec<ProcessRecord>,
    pub views: boxcar::Vec<ViewRecord>,
    pub messages: boxcar::Vec<MessageRecord>,
    pub outboxes: Records<OutboxRecord>,
    lists: Records<Box<[Id]>>,
}

/// The configuration of [partial synchrony](super::settling).
pub struct PartialSynchrony {
    /// The sets of processes that may stay down forever once the network has stabilised. Every
    /// subset of a listed set is listed too.
    pub tolerated: Vec<ProcessSet>,
    /// Whether clients may retry requests once the network has stabilised. The model selects those
    /// requests with `Settling::retrying`.
    pub retries: bool,
    /// A model may have a scripted client (`NewWork`) that starts once the network has stabilised.
    /// This field counts the requests and responses in the script. It is 0 if there is no script.
    pub last_stage: u8,
    /// Whether the safety search defaults to `Mode::Merging`. That mode merges states that differ
    /// only in their messages, so it may visit unreachable states.
    pub prefers_merging: bool,
    /// Liveness checks need two kinds of action that safety checks do not: `Stabilise`, and crashes
    /// that exceed the model's crash limit. While this flag is true, both kinds are disabled.
    /// `Tables::within_bounds` sets the flag for the duration of a search.
    pub is_paused: AtomicBool,
}

/// Controls which messages the search discards. A model can declare a message *lost* (the network
/// never delivers it) or *obsolete* (delivering it can no longer change any process's state).
#[derive(Clone, Copy)]
pub struct Forgetting {
    /// Whether lost and obsolete messages are removed from states.
    pub is_on: bool,
    /// The number of rules that the model defines for recognising obsolete messages.
    pub rules: usize,
    /// Whether the clients' state can affect which messages are obsolete.
    pub by_view: bool,
    /// If true, obsolete messages stay in flight, and `is_on` applies only to lost messages.
    pub keeps_spent: bool,
}

/// One state of one process, with its disk.
#[repr(C)]
pub struct ProcessRecord {
    pub hash: u128,
    pub id: ProcessId,
    pub is_up: bool,
    /// Whether the process is up and has fewer than `pending_max` unflushed disk records.
    pub takes_input: bool,
    pub has_pending: bool,
    /// Whether the disk, once flushed, matches the part of the process's in-memory state that
    /// should be durable (`Protocol::durable`).
    pub reads_back: bool,
    /// The timers that are set.
    pub timers: Box<[Timer]>,
    /// Caches the `Outcome` of handling each `Input` in this process state.
    pub steps: AtomicMap<3, 8>,
    /// The kind of each entry of `timers`, computed on demand. A model that assumes accurate
    /// timeouts uses the kind to decide when a timer may fire.
    pub timer_kinds: OnceLock<Box<[TimerKind]>>,
    pub derived: AtomicMap<1, 4>,
}

/// A timer that is set.
#[derive(Clone, Copy)]
pub struct Timer {
    pub id: Id,
    /// Whether [`crate::Application::permits`] lets the timer fire.
    pub is_permitted: bool,
    /// Whether `Application::withholds` might block the timer, depending on the global state.
    pub may_be_withheld: bool,
}

/// One state of the model's clients (an `Application::View`).
pub struct ViewRecord {
    pub hash: u128,
    /// The requests that the clients may submit in this state, as `(receiver, request id)`.
    pub requests: Box<[(ProcessId, Id)]>,
    /// The progress of the scripted client (`NewWork`) that starts once the network has stabilised:
    /// the number of requests that it has sent, plus the number of responses that it has received.
    pub stage: u8,
    pub derived: AtomicMap<1, 4>,
}

/// A message.
pub struct MessageRecord {
    pub hash: u128,
    pub message: Message,
    /// Whether the model declares that the network always loses this message.
    pub is_lost: bool,
    pub derived: AtomicMap<1, 4>,
}

/// The messages in flight from one sender.
#[repr(C)]
pub struct OutboxRecord {
    pub hash: u128,
    /// A mask of the receivers. Bit `id % 64` is set if some message is addressed to process `id`.
    pub receivers: u64,
    pub in_flight: SmallVec<Message, 4>,
    /// Whether a link has more messages than the environment allows.
    pub is_overfull: bool,
    /// Whether this outbox has a message that the network always loses.
    pub has_lost: bool,
    pub derived: AtomicMap<1, 8>,
}

impl Input {
    #[inline]
    fn key(self) -> u32 {
        let (kind, id) = match self {
            Self::Receive(message) => (1, message),
            Self::Timeout(timer) => (2, timer),
            Self::Submit(request) => (3, request),
            Self::Start => (4, 0),
            Self::Flush => (5, 0),
            Self::Crash => (6, 0),
        };
        kind << ID_BITS | id
    }

    fn of_key(key: u32) -> Self {
        let id = key % (1 << ID_BITS);
        match key >> ID_BITS {
            1 => Self::Receive(id),
            2 => Self::Timeout(id),
            3 => Self::Submit(id),
            4 => Self::Start,
            5 => Self::Flush,
            _ => Self::Crash,
        }
    }
}

impl Outcome {
    #[inline]
    fn of_words([process, sent, outputs]: [u32; 3]) -> Self {
        Self {
            process,
            sent: (sent != NONE).then_some(sent),
            outputs: (outputs != NONE).then_some(outputs),
        }
    }
}

impl ProcessRecord {
    /// `pending` is the number of unflushed disk records, or `None` if the process is down.
    pub fn new(
        (hash, id): (u128, ProcessId),
        pending: Option<usize>,
        reads_back: bool,
        timers: Vec<Timer>,
        environment: &Environment,
    ) -> Self {
        Self {
            hash,
            id,
            is_up: pending.is_some(),
            takes_input: pending.is_some_and(|count| count < environment.pending_max.into()),
            has_pending: pending > Some(0),
            reads_back,
            timers: timers.into(),
            steps: AtomicMap::default(),
            timer_kinds: OnceLock::new(),
            derived: AtomicMap::default(),
        }
    }

    pub fn known_steps(&self) -> Vec<(Input, Outcome)> {
        let steps = self.steps.pairs();
        let steps = steps.map(|(key, words)| (Input::of_key(key), Outcome::of_words(words)));
        steps.collect()
    }
}

impl ViewRecord {
    pub fn new(hash: u128, requests: &[(ProcessId, Id)], stage: u8) -> Self {
        Self {
            hash,
            requests: requests.into(),
            stage,
            derived: AtomicMap::default(),
        }
    }

    /// The cached updates of this application state, each with the id of the resulting state.
    pub fn known_steps(&self) -> Vec<(ViewUpdate, Id)> {
        let steps = self.derived.pairs().filter_map(|(key, [after])| {
            let id = key % (1 << ID_BITS);
            match key >> ID_BITS {
                kind if kind == Derived::Submitted as u32 => {
                    Some((ViewUpdate::Submitted(id), after))
                }
                kind if kind == Derived::Outputs as u32 => Some((ViewUpdate::Outputs(id), after)),
                _ => None,
            }
        });
        steps.collect()
    }
}

/// Hashes a list of messages exactly as a [`crate::Outbox`] with those messages is hashed.
struct OutboxContents<'a>(&'a Tables, &'a [Message]);

impl Hash for OutboxContents<'_> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        hasher.write_usize(self.1.len());
        for message in self.1 {
            hasher.write_u128(self.0.message(message.id).hash);
        }
    }
}

impl Tables {
    pub fn new(environment: Environment, process_count: usize, forgetting: Forgetting) -> Self {
        assert!(
            forgetting.rules <= 64,
            "an application has at most 64 rules for spent messages"
        );
        Self {
            environment,
            process_count,
            forgetting,
            counts_crashes: true,
            triggers_are_stable: false,
            has_one_campaigner: false,
            has_broken_promise: AtomicBool::new(false),
            settles: None,
            symmetry: None,
            numbers: NumberTables::default(),
            processes: boxcar::Vec::new(),
            views: boxcar::Vec::new(),
            messages: boxcar::Vec::new(),
            outboxes: Records::default(),
            lists: Records::default(),
        }
    }

    pub fn process_ids(&self) -> impl Iterator<Item = ProcessId> + use<> {
        let count = u16::try_from(self.process_count).expect("ids are 16 bits");
        (0..count).map(ProcessId)
    }

    pub fn names(&self, name: &dyn Fn(ProcessId) -> String) -> Vec<String> {
        self.process_ids().map(name).collect()
    }

    #[inline]
    pub fn process(&self, id: Id) -> &ProcessRecord {
        &self.processes[id as usize]
    }

    #[inline]
    pub fn view(&self, id: Id) -> &ViewRecord {
        &self.views[id as usize]
    }

    #[inline]
    pub fn message(&self, id: Id) -> &MessageRecord {
        &self.messages[id as usize]
    }

    #[inline]
    pub fn outbox(&self, id: Id) -> &OutboxRecord {
        self.outboxes.get(id)
    }

    #[inline]
    pub fn list(&self, id: Id) -> &[Id] {
        self.lists.get(id)
    }

    pub fn all_processes(&self) -> Vec<Id> {
        let mut all: Vec<Id> = (0..self.processes.count() as Id).collect();
        all.sort_unstable_by_key(|id| self.process(*id).hash);
        all
    }

    pub fn all_views(&self) -> Vec<Id> {
        let mut all: Vec<Id> = (0..self.views.count() as Id).collect();
        all.sort_unstable_by_key(|id| self.view(*id).hash);
        all
    }

    pub fn intern_list(&self, ids: &[Id]) -> Id {
        self.lists.intern(ids, |list| list, || ids.into())
    }

    pub fn messages_of(&self, ids: &[Id]) -> Vec<Message> {
        ids.iter().map(|id| self.message(*id).message).collect()
    }

    /// Interns an outbox. `in_flight` must be ordered as `link::sort` orders messages.
    pub fn intern_outbox(&self, in_flight: &[Message]) -> Id {
        let link_max = usize::from(self.environment.link_max);
        let record = || OutboxRecord {
            hash: content_hash(&OutboxContents(self, in_flight)),
            receivers: (in_flight.iter()).fold(0, |bits, sent| bits | 1 << (sent.to.0 % 64)),
            in_flight: SmallVec::from(in_flight),
            is_overfull: link_max > 0 && link::links(in_flight).any(|link| link.len() > link_max),
            has_lost: (in_flight.iter()).any(|message| self.message(message.id).is_lost),
            derived: AtomicMap::default(),
        };
        (self.outboxes).intern(in_flight, |outbox| &outbox.in_flight, record)
    }
}

impl IdSystem<'_> {
    /// Applies `change` to `outbox`, and caches the result under the key `(kind, argument)`.
    #[inline]
    pub fn outbox_after(
        &self,
        outbox: Id,
        kind: Derived,
        argument: Id,
        change: impl FnOnce(&mut Vec<Message>),
    ) -> Id {
        let outbox = self.outbox(outbox);
        outbox.derived.derive(kind, argument, || {
            let mut in_flight = outbox.in_flight.to_vec();
            change(&mut in_flight);
            self.tables.intern_outbox(&in_flight)
        })
    }

    /// Removes the oldest copy of `message` from `outbox`, and returns the new outbox's id.
    #[inline]
    pub fn without(&self, outbox: Id, message: Message) -> Id {
        self.outbox_after(outbox, Derived::Removed, message.id, |in_flight| {
            link::remove(in_flight, message);
        })
    }

    /// A crash may lose some of the sender's messages in flight (`outbox`). Returns one id for each
    /// set of messages that may be lost. `Tables::list` maps that id to the messages' ids.
    pub fn crash_losses(&self, outbox: Id) -> &[Id] {
        let outbox = self.outbox(outbox);
        self.tables
            .list(outbox.derived.derive(Derived::CrashLosses, 0, || {
                let environment = &self.tables.environment;
                let losses = match environment.drops {
                    // Normally there is one crash action for each set of messages that the crash
                    // may lose. With unlimited drops, one crash that loses nothing is enough,
                    // because `Drop` actions can then lose the same messages.
                    Environment::UNLIMITED => vec![Vec::new()],
                    _ => link::crash_losses(&outbox.in_flight, environment.network),
                };
                let lists = losses.iter().map(|lost| {
                    let ids: Vec<Id> = lost.iter().map(|message| message.id).collect();
                    self.tables.intern_list(&ids)
                });
                self.tables.intern_list(&lists.collect::<Vec<Id>>())
            }))
    }

    #[inline(always)]
    pub fn outcome(&self, process: Id, input: Input) -> Outcome {
        Outcome::of_words(self.process(process).steps.recall(input.key(), || {
            let outcome = self.callbacks.step(process, input);
            let [sent, outputs] = [outcome.sent, outcome.outputs].map(|id| id.unwrap_or(NONE));
            [outcome.process, sent, outputs]
        }))
    }

    #[inline]
    pub fn view_after(&self, view: Id, update: ViewUpdate) -> Id {
        let (kind, argument) = match update {
            ViewUpdate::Submitted(request) => (Derived::Submitted, request),
            ViewUpdate::Outputs(outputs) => (Derived::Outputs, outputs),
        };
        let derived = &self.view(view).derived;
        derived.derive(kind, argument, || self.callbacks.view_after(view, update))
    }

    /// Adds `message` to `in_flight`. Returns false instead if `in_flight` already holds as many
    /// copies of the message as the environment allows.
    pub fn send(&self, in_flight: &mut Vec<Message>, message: Id) -> bool {
        let message = self.tables.message(message).message;
        let by_value = |one: Message, other: Message| self.callbacks.compare(one.id, other.id);
        link::send(in_flight, &self.tables.environment, message, by_value)
    }

    /// Applies `replace` to each message of `outbox`, and returns the id of the resulting outbox.
    pub fn map_outbox(&self, outbox: Id, replace: &dyn Fn(Id) -> Id) -> Id {
        let tables = self.tables;
        let old = tables.outbox(outbox).in_flight.iter();
        let new = old.map(|message| tables.message(replace(message.id)).message);
        let mut in_flight: Vec<Message> = new.collect();
        let by_value = |one: Message, other: Message| self.callbacks.compare(one.id, other.id);
        let kind = match tables.settles {
            // `link::sort` removes duplicates from a `Set` network. Under partial synchrony, every
            // copy is delivered after stabilisation, so sort as a `Bag` to keep the duplicates.
            Some(_) => NetworkKind::Bag,
            None => tables.environment.network,
        };
        link::sort(&mut in_flight, kind, by_value);
        tables.intern_outbox(&in_flight)
    }
}
