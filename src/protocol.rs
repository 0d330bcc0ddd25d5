//! The vocabulary that every protocol shares: processes, inputs, effects, durability.
//!
//! A [`Protocol`] is rules and configuration. Its processes are plain values stepped by
//! [`Protocol::step`], which only reads its arguments: time is a timer that fired, chance is an input.
//! What a step wants done it tells as [`Effects`]; the [`HoldBack`] queue says when each may happen.

use alloc::string::String;
use alloc::vec::Vec;
use core::fmt::{self, Debug};
use core::hash::Hash;

use derive_where::derive_where;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

mod driver;
mod hold_back;
mod permutation;
mod process_set;
mod step;
mod timers;

pub use driver::{Driver, Outside};
pub use hold_back::{CarryOut, HoldBack, Holding, Pending, Release};
pub use permutation::{PerProcess, Permutation, Permute};
pub use process_set::ProcessSet;
pub(crate) use step::Step;
pub use timers::with_timers;

/// A process of a protocol: its index, from zero.
#[derive(Clone, Copy, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct ProcessId(pub u16);

impl ProcessId {
    /// The process as an index into a list of all processes.
    #[inline]
    pub fn index(self) -> usize {
        usize::from(self.0)
    }
}

impl Debug for ProcessId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0)
    }
}

/// The highest number, be it a term, a ballot or an index, that a process takes from another. No cluster ever counts so far:
/// whoever says more is mistaken, and to compute with it might overflow.
pub const NUMBER_MAX: u64 = 1 << 62;

/// The most by which one message raises a term or a ballot. Without this limit, one forged message could exhaust the numbers, and stop a cluster for
/// good. If forged messages have raised some processes above others, each further message closes a part of the gap.
pub const RAISE_MAX: u64 = 1 << 32;

/// The most writes, or entries of a log, that a process may miss. A number that is further ahead is forged.
pub(crate) const MISSED_MAX: u64 = 1 << 48;

/// Plain data that can be compared, hashed, encoded, and given to other threads, such as messages, records, requests, outputs and timers.
pub trait Data:
    Clone + Debug + Eq + Ord + Hash + Serialize + DeserializeOwned + Send + Sync + 'static
{
}
impl<T> Data for T where
    T: Clone + Debug + Eq + Ord + Hash + Serialize + DeserializeOwned + Send + Sync + 'static
{
}

/// A protocol: rules and configuration, and the one step function of all its processes.
///
/// Equal arguments give equal results: `step` has no other source of information.
///
/// No method has a default, so that a protocol around a protocol cannot forget to forward one.
///
/// One process asks, the other doubles numbers. They have no disks, and wait for nothing:
///
/// ```
/// use quorate::cluster::Cluster;
/// use quorate::protocol::{Effects, Input, ProcessId, Protocol, TimerKind};
///
/// const ASKS: ProcessId = ProcessId(0);
/// const DOUBLES: ProcessId = ProcessId(1);
///
/// struct Doubling;
///
/// impl Protocol for Doubling {
///     type State = ();
///     type Message = u64;
///     type Timer = ();
///     type Durable = ();
///     type Request = u64;
///     type Output = u64;
///
///     fn step(&self, me: ProcessId, _: &mut (), input: Input<Self>, effects: &mut dyn Effects<Self>) {
///         match input {
///             Input::Submit(number) => effects.send(DOUBLES, number),
///             Input::Receive { from, message } if me == DOUBLES => effects.send(from, 2 * message),
///             Input::Receive { message, .. } => effects.emit(message),
///             Input::Start(()) | Input::Timeout(()) | Input::Durable(_) => {}
///         }
///     }
///
///     fn processes(&self) -> usize {
///         2
///     }
///     fn name(&self, process: ProcessId) -> String {
///         format!("process {process:?}")
///     }
///     fn initial(&self, _: ProcessId) {}
///     fn timers(&self, _: &()) -> Vec<()> {
///         Vec::new()
///     }
///     fn timer_kind(&self, _: &(), _: &()) -> TimerKind {
///         TimerKind::Plain
///     }
///     fn durable(&self, _: &()) {}
/// }
///
/// let mut cluster = Cluster::new(Doubling, 0);
/// cluster.submit(ASKS, 21);
/// cluster.settle();
/// assert_eq!(cluster.outputs, [(ASKS, 42)]);
/// ```
pub trait Protocol {
    /// The state of a process while it is up. A crash loses it. Small and canonical: its hash is what a checker explores.
    type State: Clone + Debug + Eq + Hash;
    /// A message between processes.
    type Message: Data;
    /// A timer of a process.
    type Timer: Data;
    /// The contents of a process's disk. A protocol without disks has `()`.
    type Durable: DiskState;
    /// A request of the application to a process.
    type Request: Data;
    /// An output of a process to the application.
    type Output: Data;

    /// The number of processes. Their ids are `0..processes()`.
    fn processes(&self) -> usize;

    /// The process's name for people: its role, and a number where there are several.
    fn name(&self, process: ProcessId) -> String;

    /// The state of `me` before its [`Input::Start`].
    fn initial(&self, me: ProcessId) -> Self::State;

    /// Takes one step of `me`: changes `state` and tells what is to be done, in order.
    fn step(
        &self,
        me: ProcessId,
        state: &mut Self::State,
        input: Input<Self>,
        effects: &mut dyn Effects<Self>,
    );

    /// The timers that are set in `state`, in order. A driver that follows
    /// [`Effect::SetTimer`] and [`Effect::CancelTimer`] has exactly these running; a checker reads
    /// them off the state, so that they are not part of what it explores.
    fn timers(&self, state: &Self::State) -> Vec<Self::Timer>;

    /// The meaning of a timer that is set in `state`. Only an environment with accurate timers asks for it; a driver with a clock
    /// does not.
    fn timer_kind(&self, state: &Self::State, timer: &Self::Timer) -> TimerKind;

    /// The contents that the disk has, according to `state`, once all records that the process has written are durable. Checked:
    /// the fold of the pending records onto the durable ones equals this.
    fn durable(&self, state: &Self::State) -> Self::Durable;
}

/// The contents of a disk: the fold of the records that were written to it. The default is an empty disk.
pub trait DiskState: Clone + Debug + Default + Eq + Hash + Send + 'static {
    /// A record that a process writes to its disk.
    type Record: Data;

    /// Folds one record into it. Total: any record may follow any other.
    fn apply(&mut self, record: &Self::Record);

    /// The fewest records whose fold is this, in an order in which they may be written: what a disk may hold in place of all
    /// that was written before.
    fn records(&self) -> Vec<Self::Record>;

    /// Whether a record makes most of the earlier records needless: then it is time to replace the log by the fewest
    /// records.
    fn sums_up(record: &Self::Record) -> bool;
}

/// The records of a protocol.
pub type RecordOf<P> = <<P as Protocol>::Durable as DiskState>::Record;

/// No record: of a protocol without disks.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub enum NoRecord {}

impl DiskState for () {
    type Record = NoRecord;

    fn apply(&mut self, record: &NoRecord) {
        match *record {}
    }

    fn records(&self) -> Vec<NoRecord> {
        Vec::new()
    }

    fn sums_up(record: &NoRecord) -> bool {
        match *record {}
    }
}

/// A disk that holds each record that was ever written.
impl<R: Data> DiskState for Vec<R> {
    type Record = R;

    fn apply(&mut self, record: &R) {
        self.push(record.clone());
    }

    fn records(&self) -> Vec<R> {
        self.clone()
    }

    fn sums_up(_: &R) -> bool {
        false
    }
}

/// A disk that holds the last record that was written.
impl<R: Data> DiskState for Option<R> {
    type Record = R;

    fn apply(&mut self, record: &R) {
        *self = Some(record.clone());
    }

    fn records(&self) -> Vec<R> {
        self.iter().cloned().collect()
    }

    /// Replacing the log at every write would cost more than the occasional checkpoint.
    fn sums_up(_: &R) -> bool {
        false
    }
}

/// The meaning of a timer, for an environment whose timers are accurate.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum TimerKind {
    /// Time has passed.
    Plain,
    /// A failure detector: nothing was heard of this process for too long. An accurate timer fires only if the process is
    /// down, or cut off from the one that suspects it.
    Suspects(ProcessId),
    /// Begins a campaign: the process tries to lead, which may thwart others that try. Accurate timers begin one campaign at
    /// a time.
    Campaigns {
        /// The epoch (a term) whose leader the process waits for; 0 where leaders send no heartbeats.
        epoch: u64,
    },
    /// A heartbeat: it restarts, at each process that it reaches, a timer that would campaign in this epoch or in an earlier
    /// one. An accurate such timer does not fire meanwhile: it is the longer one.
    Heartbeat {
        /// The epoch of the leader.
        epoch: u64,
    },
}

impl TimerKind {
    /// Whether it begins a campaign.
    pub fn campaigns(self) -> bool {
        matches!(self, Self::Campaigns { .. })
    }

    /// Whether this is a heartbeat that restarts the other timer.
    pub fn restarts(self, other: Self) -> bool {
        match (self, other) {
            (Self::Heartbeat { epoch }, Self::Campaigns { epoch: of }) => epoch >= of,
            _ => false,
        }
    }
}

/// An input of a process: each makes it take one step.
#[derive_where(Clone, Debug, Eq, PartialEq)]
pub enum Input<P: Protocol + ?Sized> {
    /// The process comes up, for the first time or after a crash, and finds this on its disk.
    Start(P::Durable),
    /// A message arrives.
    Receive {
        /// The sender.
        from: ProcessId,
        /// The message.
        message: P::Message,
    },
    /// A timer that was set has fired, and is set no more.
    Timeout(P::Timer),
    /// The application asks for something.
    Submit(P::Request),
    /// All records that were written before [`Effects::report_durable`] was called with this position
    /// are durable.
    Durable(u64),
}

/// One thing that a step wants done.
#[derive_where(Clone, Debug, Eq, PartialEq)]
pub enum Effect<P: Protocol + ?Sized> {
    /// Write a *forced* record: nothing that follows may be sent or emitted before it is durable.
    Persist(RecordOf<P>),
    /// Write a *lazy* record: durable some time, after all records before it; nothing waits for it.
    Append(RecordOf<P>),
    /// When all records so far are durable, step the process with [`Input::Durable`] of this position.
    ReportDurable(u64),
    /// Send a message. It may be lost, duplicated or overtaken.
    Send {
        /// The receiver.
        to: ProcessId,
        /// The message.
        message: P::Message,
    },
    /// Tell the application. At least once: a restart may tell it again.
    Emit(P::Output),
    /// Start a timer, or start it anew. At once, and forgotten in a crash.
    SetTimer(P::Timer),
    /// Stop a timer. At once.
    CancelTimer(P::Timer),
}

/// The receiver of a step's effects, in order: a list, or a driver that carries them out. See [`Effect`] for the meaning of each.
pub trait Effects<P: Protocol + ?Sized> {
    /// [`Effect::Persist`].
    fn persist(&mut self, record: RecordOf<P>);

    /// [`Effect::Append`].
    fn append(&mut self, record: RecordOf<P>);

    /// [`Effect::ReportDurable`].
    fn report_durable(&mut self, position: u64);

    /// [`Effect::Send`].
    fn send(&mut self, to: ProcessId, message: P::Message);

    /// [`Effect::Emit`].
    fn emit(&mut self, output: P::Output);

    /// [`Effect::SetTimer`].
    fn set_timer(&mut self, timer: P::Timer);

    /// [`Effect::CancelTimer`].
    fn cancel_timer(&mut self, timer: P::Timer);

    /// Any of these.
    fn push(&mut self, effect: Effect<P>) {
        match effect {
            Effect::Persist(record) => self.persist(record),
            Effect::Append(record) => self.append(record),
            Effect::ReportDurable(position) => self.report_durable(position),
            Effect::Send { to, message } => self.send(to, message),
            Effect::Emit(output) => self.emit(output),
            Effect::SetTimer(timer) => self.set_timer(timer),
            Effect::CancelTimer(timer) => self.cancel_timer(timer),
        }
    }
}

impl<P: Protocol + ?Sized> dyn Effects<P> + '_ {
    /// One [`Effect::Send`] of the same message to each of `to`.
    pub fn send_all(&mut self, to: impl IntoIterator<Item = ProcessId>, message: &P::Message) {
        for to in to {
            self.send(to, message.clone());
        }
    }
}

/// The effects of a step as a list, for a caller that inspects them before it carries them out.
#[derive_where(Clone, Debug, Default, Eq, PartialEq)]
pub struct EffectList<P: Protocol + ?Sized>(Vec<Effect<P>>);

impl<P: Protocol + ?Sized> EffectList<P> {
    /// No effects.
    pub fn new() -> Self {
        Self::default()
    }

    /// The effects so far.
    pub fn as_slice(&self) -> &[Effect<P>] {
        &self.0
    }

    /// Takes the effects out, one after the other, and keeps the room for more.
    pub fn drain(&mut self) -> impl Iterator<Item = Effect<P>> + use<'_, P> {
        self.0.drain(..)
    }

    /// Takes the effects out, leaving none.
    pub fn take(&mut self) -> Vec<Effect<P>> {
        core::mem::take(&mut self.0)
    }
}

impl<P: Protocol + ?Sized> Effects<P> for EffectList<P> {
    fn persist(&mut self, record: RecordOf<P>) {
        self.push(Effect::Persist(record));
    }

    fn append(&mut self, record: RecordOf<P>) {
        self.push(Effect::Append(record));
    }

    fn report_durable(&mut self, position: u64) {
        self.push(Effect::ReportDurable(position));
    }

    fn send(&mut self, to: ProcessId, message: P::Message) {
        self.push(Effect::Send { to, message });
    }

    fn emit(&mut self, output: P::Output) {
        self.push(Effect::Emit(output));
    }

    fn set_timer(&mut self, timer: P::Timer) {
        self.push(Effect::SetTimer(timer));
    }

    fn cancel_timer(&mut self, timer: P::Timer) {
        self.push(Effect::CancelTimer(timer));
    }

    fn push(&mut self, effect: Effect<P>) {
        self.0.push(effect);
    }
}
