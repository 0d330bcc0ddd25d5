//! The hold-back queue, which delays messages and outputs until earlier forced records are durable.
//!
//! The queue enforces the write-ahead rule for all protocols. Models and nodes use the same queue,
//! so the model checker covers this code too.

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use derive_where::derive_where;
use smallvec::SmallVec;

use super::{Effect, Effects, Permute, ProcessId, Protocol, RecordOf};

/// An effect that the queue can hold back and later release.
#[derive_where(Clone, Debug, Eq, Hash, PartialEq)]
#[derive(Permute)]
pub enum Release<P: Protocol + ?Sized> {
    /// Send this message.
    Send {
        /// The receiver.
        to: ProcessId,
        /// The message.
        message: P::Message,
    },
    /// Emit this output to the application.
    Emit(P::Output),
    /// Deliver [`Input::Durable`](super::Input::Durable) with this position to the process, after
    /// all other effects that are released at the same time.
    Durable(u64),
}

/// Carries out the effects that the queue releases.
pub trait CarryOut<P: Protocol + ?Sized> {
    /// Sends a message.
    fn send(&mut self, to: ProcessId, message: P::Message);
    /// Emits an output to the application.
    fn emit(&mut self, output: P::Output);
    /// Delivers [`Input::Durable`](super::Input::Durable) with this position to the process, after
    /// all other effects that are released at the same time.
    fn report_durable(&mut self, position: u64);
    /// Starts or restarts a timer.
    fn set_timer(&mut self, timer: P::Timer);
    /// Stops a timer.
    fn cancel_timer(&mut self, timer: P::Timer);
}

impl<P: Protocol + ?Sized> Release<P> {
    /// Passes the effect to `driver`.
    pub fn carry_out(self, driver: &mut impl CarryOut<P>) {
        match self {
            Release::Send { to, message } => driver.send(to, message),
            Release::Emit(output) => driver.emit(output),
            Release::Durable(position) => driver.report_durable(position),
        }
    }
}

/// Collects released effects for inspection. Ignores timers, which are never held back.
impl<P: Protocol + ?Sized> CarryOut<P> for Vec<Release<P>> {
    fn send(&mut self, to: ProcessId, message: P::Message) {
        self.push(Release::Send { to, message });
    }

    fn emit(&mut self, output: P::Output) {
        self.push(Release::Emit(output));
    }

    fn report_durable(&mut self, position: u64) {
        self.push(Release::Durable(position));
    }

    fn set_timer(&mut self, _: P::Timer) {}

    fn cancel_timer(&mut self, _: P::Timer) {}
}

/// A record that is not yet known to be durable.
#[derive_where(Clone, Debug, Eq, Hash, PartialEq)]
#[derive(Permute)]
pub struct Pending<P: Protocol + ?Sized> {
    /// The record, which is being written or is waiting to be written.
    pub record: RecordOf<P>,
    /// Whether later messages and outputs must wait until the record is durable.
    pub forced: bool,
    /// The effects to release once the record is durable, in order.
    pub releases: SmallVec<Release<P>, 1>,
}

/// The hold-back queue of one process: its pending records, and the effects that wait for them.
///
/// Every message and output waits for the *last* pending forced record, even if an earlier step
/// wrote that record. Messages and outputs are therefore released in the order in which they were
/// requested. A lazy record is written in order, but delays no message or output. A crash drops the
/// queue.
#[derive_where(Clone, Debug, Default, Eq, Hash, PartialEq)]
pub struct HoldBack<P: Protocol + ?Sized> {
    pending: VecDeque<Pending<P>>,
}

impl<P: Protocol + ?Sized> HoldBack<P> {
    /// Creates an empty queue.
    pub fn new() -> Self {
        Self::default()
    }

    /// Returns a sink for a step's effects. The sink queues records and any effects that must wait,
    /// and passes the other effects to `driver` immediately.
    pub fn taking<'a, D: CarryOut<P>>(&'a mut self, driver: &'a mut D) -> Holding<'a, P, D> {
        Holding {
            hold_back: self,
            driver,
        }
    }

    /// Queues one effect, or passes it to `driver` if it need not wait.
    pub fn push(&mut self, effect: Effect<P>, driver: &mut impl CarryOut<P>) {
        self.taking(driver).push(effect);
    }

    /// Reports that the `count` oldest pending records have become durable. Returns them, oldest
    /// first, with the effects that they release. A record stays in the queue until the iterator
    /// yields it.
    ///
    /// # Panics
    ///
    /// If fewer than `count` records are pending.
    pub fn durable(&mut self, count: usize) -> impl Iterator<Item = Pending<P>> + use<'_, P> {
        assert!(
            count <= self.pending.len(),
            "{count} records reported durable, {} pending",
            self.pending.len()
        );
        (0..count).map_while(|_| self.pending.pop_front())
    }

    /// The pending records, oldest first.
    pub fn pending(&self) -> impl ExactSizeIterator<Item = &Pending<P>> {
        self.pending.iter()
    }

    /// Whether everything written so far is durable.
    pub fn is_empty(&self) -> bool {
        self.pending.is_empty()
    }

    /// How many records are pending.
    pub fn len(&self) -> usize {
        self.pending.len()
    }

    /// Whether `effect` is a message or an output that equals one in the queue. A model may drop
    /// such an effect if its network duplicates messages, which keeps the queue finite.
    pub fn has_copy(&self, effect: &Effect<P>) -> bool {
        let mut waiting = self.pending.iter().flat_map(|it| &it.releases);
        waiting.any(|release| match (release, effect) {
            (
                Release::Send { to, message },
                Effect::Send {
                    to: other,
                    message: new,
                },
            ) => to == other && message == new,
            (Release::Emit(output), Effect::Emit(new)) => output == new,
            _ => false,
        })
    }

    fn write(&mut self, record: RecordOf<P>, forced: bool) {
        self.pending.push_back(Pending {
            record,
            forced,
            releases: SmallVec::new(),
        });
    }

    /// The newest pending forced record, which new messages and outputs must wait for.
    #[inline]
    fn last_forced(&mut self) -> Option<&mut Pending<P>> {
        let place = (0..self.pending.len()).rfind(|place| self.pending[*place].forced)?;
        Some(&mut self.pending[place])
    }
}

/// A sink for a step's effects, returned by [`HoldBack::taking`].
#[derive(Debug)]
pub struct Holding<'a, P: Protocol + ?Sized, D> {
    hold_back: &'a mut HoldBack<P>,
    driver: &'a mut D,
}

// An effect that need not wait goes straight to the driver. Wrapping it in a `Release` first would
// move the message, which is expensive.
impl<P: Protocol + ?Sized, D: CarryOut<P>> Effects<P> for Holding<'_, P, D> {
    fn persist(&mut self, record: RecordOf<P>) {
        self.hold_back.write(record, true);
    }

    fn append(&mut self, record: RecordOf<P>) {
        self.hold_back.write(record, false);
    }

    fn report_durable(&mut self, position: u64) {
        match self.hold_back.pending.back_mut() {
            Some(last) => last.releases.push(Release::Durable(position)),
            None => self.driver.report_durable(position),
        }
    }

    fn send(&mut self, to: ProcessId, message: P::Message) {
        match self.hold_back.last_forced() {
            Some(last) => last.releases.push(Release::Send { to, message }),
            None => self.driver.send(to, message),
        }
    }

    fn emit(&mut self, output: P::Output) {
        match self.hold_back.last_forced() {
            Some(last) => last.releases.push(Release::Emit(output)),
            None => self.driver.emit(output),
        }
    }

    fn set_timer(&mut self, timer: P::Timer) {
        self.driver.set_timer(timer);
    }

    fn cancel_timer(&mut self, timer: P::Timer) {
        self.driver.cancel_timer(timer);
    }
}
