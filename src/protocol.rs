//! The vocabulary that every protocol shares: processes, inputs, effects, durability.
//!
//! A [`Protocol`] value holds the rules and the configuration. The state of each process is a plain
//! value that [`Protocol::step`] updates. A step depends only on its arguments, so time and
//! randomness reach it only through inputs. The step requests [`Effects`], and the [`HoldBack`]
//! queue decides when each may be carried out.

use alloc::string::String;
use alloc::vec::Vec;
use core::fmt::{self, Debug};
use core::hash::Hash;
use core::ops::RangeInclusive;
use core::time::Duration;

use derive_where::derive_where;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::codec;

pub(crate) mod alarm;
mod clocks;
mod driver;
mod hold_back;
mod permutation;
mod process_set;
mod step;
mod timers;
mod value_checks;

pub use clocks::ClockAssumptions;
pub use driver::{Driver, Outside};
pub use hold_back::{CarryOut, HoldBack, Holding, Pending, Release};
pub use permutation::{PerProcess, Permutation, Permute};
pub use process_set::ProcessSet;
pub(crate) use step::Step;
pub use timers::with_timers;
#[doc(hidden)]
pub use value_checks::{CheckpointCheck, ValueChecks};

/// The id of a process, counted from 0.
#[derive(Clone, Copy, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct ProcessId(pub u16);

impl ProcessId {
    /// Returns the id as an index into a list of all processes.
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

/// The highest term, ballot or index that a process accepts from a peer. No real cluster reaches
/// it. Rejecting higher numbers prevents arithmetic overflow.
pub const NUMBER_MAX: u64 = 1 << 62;

/// The maximum amount by which one message can raise a process's term or ballot. A process that
/// lags by more catches up over several messages.
///
/// The limit keeps one forged message from using up all terms or ballots, which would stop the
/// cluster permanently.
pub const RAISE_MAX: u64 = 1 << 32;

/// The maximum number of writes or log entries by which a process can plausibly lag. A sequence
/// number or index that is further ahead is assumed to be forged.
pub(crate) const MISSED_MAX: u64 = 1 << 48;

/// Plain data that can be compared, hashed, serialised and sent between threads. Messages, records,
/// requests, outputs and timers are all `Data`.
pub trait Data:
    Clone + Debug + Eq + Ord + Hash + Serialize + DeserializeOwned + Send + Sync + 'static
{
}
impl<T> Data for T where
    T: Clone + Debug + Eq + Ord + Hash + Serialize + DeserializeOwned + Send + Sync + 'static
{
}

/// A protocol's rules and configuration, with the step function that all its processes run.
///
/// `step` must be deterministic: its result depends only on its arguments.
///
/// A protocol that wraps another should also forward the methods that have defaults. It must
/// forward [`Protocol::clock_assumptions`].
///
/// In this example, one process sends a number and the other doubles it. Neither uses a disk or a
/// timer:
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
///     fn durable(&self, _: &()) {}
/// }
///
/// let mut cluster = Cluster::new(Doubling, 0);
/// cluster.submit(ASKS, 21);
/// cluster.settle();
/// assert_eq!(cluster.outputs, [(ASKS, 42)]);
/// ```
pub trait Protocol {
    /// The volatile state of a process, which a crash loses. Keep it small and canonical, because
    /// the model checker identifies states by their hashes.
    type State: Clone + Debug + Eq + Hash;
    /// A message between processes.
    type Message: Data;
    /// A timer of a process.
    type Timer: Data;
    /// The contents of a process's disk. Use `()` if the protocol stores nothing.
    type Durable: DiskState;
    /// A request from the application to a process.
    type Request: Data;
    /// An output from a process to the application.
    type Output: Data;

    /// Whether [`Protocol::check_request`] checks every value that can reach a record or a message,
    /// so that a node need not read those back. This may change in any release.
    #[doc(hidden)]
    const CHECKS_ITS_VALUES: bool = false;

    /// The number of processes. Their ids are `0..processes()`.
    fn processes(&self) -> usize;

    /// The display name of a process: its role, with a number if several processes have that role.
    fn name(&self, process: ProcessId) -> String;

    /// The state of the process `me` before it handles [`Input::Start`].
    fn initial(&self, me: ProcessId) -> Self::State;

    /// Handles one input at the process `me`. Updates `state`, and requests effects in order.
    fn step(
        &self,
        me: ProcessId,
        state: &mut Self::State,
        input: Input<Self>,
        effects: &mut dyn Effects<Self>,
    );

    /// The timers that are set in `state`, in order. A driver that obeys [`Effect::SetTimer`] and
    /// [`Effect::CancelTimer`] has exactly these timers running. The in-memory cluster reads
    /// this list, whereas nodes and actor models follow the effects.
    fn timers(&self, state: &Self::State) -> Vec<Self::Timer>;

    /// Classifies a timer that is set in `state`, so that a model with accurate timeouts knows when
    /// the timer may fire. By default, every timer is [`TimerKind::Plain`].
    fn timer_kind(&self, state: &Self::State, timer: &Self::Timer) -> TimerKind {
        let _ = (state, timer);
        TimerKind::Plain
    }

    /// The durable part of `state`. The disk has these contents once all pending records are
    /// durable. The model checker verifies this by applying the pending records to the disk.
    fn durable(&self, state: &Self::State) -> Self::Durable;

    /// Checks that all values which `request` would store or replicate survive the [`codec`]. A
    /// driver that encodes should refuse the request otherwise. By default, every request passes.
    ///
    /// This changes no state, so a driver can survive a panic here. The logs' leaders therefore also run a
    /// request's queries, and discard the replies.
    ///
    /// # Errors
    ///
    /// If such a value is too long, or does not read back.
    fn check_request(
        &self,
        state: &Self::State,
        request: &Self::Request,
    ) -> Result<(), codec::Error> {
        let _ = (state, request);
        Ok(())
    }

    /// The durations of `timer` that suit a local network, for a driver whose user has chosen none.
    /// `state` is the state after the step that set the timer.
    fn default_timeout(
        &self,
        state: &Self::State,
        timer: &Self::Timer,
    ) -> Option<RangeInclusive<Duration>> {
        let _ = (state, timer);
        None
    }

    /// The timers on which the protocol's safety depends. By default, there are none.
    ///
    /// These timers always last for their [`default_timeout`](Self::default_timeout), so that no
    /// setting of a node can depart from the durations that were checked.
    fn clock_assumptions(&self) -> Option<ClockAssumptions<Self::Timer>> {
        None
    }

    /// Panics if `state` violates an assumption of the protocol's own code. The model checker calls
    /// this after every step, in every build profile, and a node never does.
    fn assert_consistent(&self, state: &Self::State) {
        let _ = state;
    }

    /// Whether this is Raft with leases, on which a node's peers and its store must agree. This may
    /// change in any release.
    #[doc(hidden)]
    fn has_leases(&self) -> bool {
        false
    }

    /// Whether a node may drop `message` to turn away from its sender: it comes from a leader or a
    /// candidate, and Pre-Vote keeps a minority from disturbing the others. This may change in any
    /// release.
    #[doc(hidden)]
    fn claims_leadership(&self, message: &Self::Message) -> bool {
        let _ = message;
        false
    }

    /// Whether `message` carries a chunk of a snapshot. This may change in any release.
    #[doc(hidden)]
    fn has_snapshot_chunk(message: &Self::Message) -> bool {
        let _ = message;
        false
    }

    /// What an output of a replicated log tells its node. This may change in any release.
    #[doc(hidden)]
    fn log_event(output: &Self::Output) -> Option<LogEvent> {
        let _ = output;
        None
    }
}

/// The result of [`Protocol::log_event`]. This may change in any release.
#[doc(hidden)]
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
#[non_exhaustive]
pub enum LogEvent {
    /// The server has committed an entry.
    Committed,
    /// The state machine cannot restore a snapshot that the server has received.
    RejectedSnapshot,
    /// The server has stopped, so its node must stop too.
    Alarm(alarm::Alarm),
}

/// The contents of a disk, obtained by applying its records in order. The default is an empty disk.
pub trait DiskState: Clone + Debug + Default + Eq + Hash + Send + 'static {
    /// A record that a process writes to its disk.
    type Record: Data;

    /// Applies one record. This method must accept any sequence of records.
    fn apply(&mut self, record: &Self::Record);

    /// A minimal sequence of records that rebuilds this value. A checkpoint may replace all earlier
    /// records with this sequence. If it rebuilds another value, a node keeps its log.
    fn records(&self) -> Vec<Self::Record>;

    /// Whether a record makes most earlier records obsolete, as a snapshot does. The store should
    /// then replace its log with [`Self::records`].
    fn sums_up(record: &Self::Record) -> bool;
}

/// The type of the records that the protocol `P` writes to disk.
pub type RecordOf<P> = <<P as Protocol>::Durable as DiskState>::Record;

/// The uninhabited record type of a protocol without disks.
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

    /// Returns `false`, although each record supersedes all earlier ones. With `true`, the store
    /// would rewrite its log at every write, which costs more than an occasional checkpoint.
    fn sums_up(_: &R) -> bool {
        false
    }
}

/// The purpose of a timer. It determines when the timer may fire in a model with accurate timeouts.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum TimerKind {
    /// An ordinary timeout, which implies nothing about other processes.
    Plain,
    /// A failure detector's timeout: the timer's owner suspects the given process. An accurate
    /// timer fires only if the suspect is down or is partitioned from the owner.
    Suspects(ProcessId),
    /// An election timeout: the process campaigns to become leader. Concurrent campaigns may
    /// preempt each other, so a model with accurate timers allows only one at a time.
    Campaigns {
        /// The epoch (term or ballot) in which the process expects a leader's heartbeats, or 0 if
        /// the protocol has no heartbeats.
        epoch: u64,
    },
    /// A leader's heartbeat interval. A heartbeat restarts the receiver's election timer, unless
    /// that timer has a later epoch than the leader. An accurate election timeout is longer than
    /// the heartbeat interval, so it does not expire while heartbeats arrive.
    Heartbeat {
        /// The epoch of the leader.
        epoch: u64,
    },
}

impl TimerKind {
    /// Whether the timer starts a campaign.
    pub fn campaigns(self) -> bool {
        matches!(self, Self::Campaigns { .. })
    }
}

/// An input to a process. Each input causes one step.
#[derive_where(Clone, Debug, Eq, PartialEq)]
pub enum Input<P: Protocol + ?Sized> {
    /// The process starts or restarts with these disk contents.
    Start(P::Durable),
    /// A message arrives.
    Receive {
        /// The sender.
        from: ProcessId,
        /// The message.
        message: P::Message,
    },
    /// A timer has fired, and is no longer set.
    Timeout(P::Timer),
    /// The application submits a request.
    Submit(P::Request),
    /// Answers a call to [`Effects::report_durable`]: all records written before the call are now
    /// durable. The number is the call's `position` argument.
    Durable(u64),
}

/// An action that a step requests from its driver.
#[derive_where(Clone, Debug, Eq, PartialEq)]
pub enum Effect<P: Protocol + ?Sized> {
    /// Write a *forced* record. All later messages and outputs are held back until it is durable.
    Persist(RecordOf<P>),
    /// Write a *lazy* record. It eventually becomes durable, after all earlier records. No message
    /// or output waits for it.
    Append(RecordOf<P>),
    /// Deliver [`Input::Durable`] once all records written so far are durable. The number is a
    /// position of the protocol's choice, such as a log index, and is passed back unchanged.
    ReportDurable(u64),
    /// Send a message. It may be lost, duplicated or reordered. A process may send itself a message,
    /// which arrives in a later step. A message to a process that does not exist is lost.
    Send {
        /// The receiver.
        to: ProcessId,
        /// The message.
        message: P::Message,
    },
    /// Emit an output to the application. The output may be repeated after a restart.
    Emit(P::Output),
    /// Start or restart a timer immediately. Timers do not survive a crash.
    SetTimer(P::Timer),
    /// Cancel a timer immediately.
    CancelTimer(P::Timer),
}

/// A sink that receives a step's effects in order. It may collect them in a list, or carry them out
/// directly. See [`Effect`] for the meaning of each.
pub trait Effects<P: Protocol + ?Sized> {
    /// Writes a record that later messages and outputs wait for. See [`Effect::Persist`].
    fn persist(&mut self, record: RecordOf<P>);

    /// Writes a record without delaying messages or outputs. See [`Effect::Append`].
    fn append(&mut self, record: RecordOf<P>);

    /// Requests a notification once all records so far are durable. See [`Effect::ReportDurable`].
    fn report_durable(&mut self, position: u64);

    /// Sends a message. See [`Effect::Send`].
    fn send(&mut self, to: ProcessId, message: P::Message);

    /// Emits an output to the application. See [`Effect::Emit`].
    fn emit(&mut self, output: P::Output);

    /// Starts or restarts a timer. See [`Effect::SetTimer`].
    fn set_timer(&mut self, timer: P::Timer);

    /// Cancels a timer. See [`Effect::CancelTimer`].
    fn cancel_timer(&mut self, timer: P::Timer);

    /// Passes an effect to the corresponding method.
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
    /// Sends a copy of `message` to each of the given processes. See [`Effect::Send`].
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
    /// Creates an empty list.
    pub fn new() -> Self {
        Self::default()
    }

    /// The effects collected so far, in order.
    pub fn as_slice(&self) -> &[Effect<P>] {
        &self.0
    }

    /// Removes and yields the effects in order. The list keeps its capacity.
    pub fn drain(&mut self) -> impl Iterator<Item = Effect<P>> + use<'_, P> {
        self.0.drain(..)
    }

    /// Returns all effects, leaving the list empty.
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
