//! The driver steps a process, and holds back each effect that depends on a pending record.
//!
//! Models, nodes, tests and benchmarks all use this driver, so the model checker covers the loop
//! that real servers run.
//!
//! The driver performs no I/O and has no clock. The caller encodes and stores the records, and
//! tracks how many records it has passed to the disk.

use derive_where::derive_where;
use smallvec::SmallVec;

use super::{CarryOut, Effect, EffectList, HoldBack, Input, ProcessId, Protocol, RecordOf};

/// A running process: its state and its hold-back queue.
///
/// These two fields are the driver's whole state, so the model checker can identify a driver by
/// hashing them.
///
/// In this example, a Paxos acceptor sends its promise only after the promise is durable:
///
/// ```
/// use quorate::paxos::{Ballot, Durable, Message, Output, Paxos, Quorums, Timer};
/// use quorate::protocol::{Driver, Input, Outside, ProcessId};
///
/// /// Keeps the messages that are sent.
/// #[derive(Default)]
/// struct Sent(Vec<Message<u8>>);
///
/// impl Outside<Paxos<u8>> for Sent {
///     fn send(&mut self, _: ProcessId, message: Message<u8>) {
///         self.0.push(message);
///     }
///     fn emit(&mut self, _: Output<u8>) {}
///     fn set_timer(&mut self, _: Timer) {}
///     fn cancel_timer(&mut self, _: Timer) {}
/// }
///
/// let paxos = Paxos::new(1, 0, Quorums::majorities(3)?)?;
/// let proposer = paxos.proposers().next().expect("there is one");
/// let acceptor = paxos.acceptors().next().expect("there are three");
/// let mut sent = Sent::default();
/// let mut driver = Driver::start(&paxos, acceptor, Durable::default(), &mut sent);
///
/// let ballot = Ballot { round: 1, proposer };
/// let message = Message::Prepare { ballot };
/// driver.step(&paxos, acceptor, Input::Receive { from: proposer, message }, &mut sent);
/// // The record has to be written first,
/// assert_eq!((driver.pending().len(), sent.0.len()), (1, 0));
/// // and once it is durable,
/// driver.durable(&paxos, acceptor, 1, &mut sent);
/// assert_eq!(sent.0, [Message::Promise { ballot, accepted: None }]);
/// # Ok::<(), quorate::paxos::ConfigurationError>(())
/// ```
#[derive_where(Clone, Debug, Eq, Hash, PartialEq)]
pub struct Driver<P: Protocol> {
    /// The process's state.
    pub state: P::State,
    /// The pending records, and the effects that wait for them.
    pub hold_back: HoldBack<P>,
}

/// The environment of a process. It sends messages, delivers outputs and runs timers. It may also
/// inspect each step.
pub trait Outside<P: Protocol> {
    /// Sends a message. It may be lost, duplicated or reordered.
    fn send(&mut self, to: ProcessId, message: P::Message);

    /// Hands an output to the application.
    fn emit(&mut self, output: P::Output);

    /// Starts a timer, or restarts it.
    fn set_timer(&mut self, timer: P::Timer);

    /// Stops a timer.
    fn cancel_timer(&mut self, timer: P::Timer);

    /// Called for each record that becomes durable, oldest first, before the driver releases the
    /// effects that were waiting for it.
    fn record_durable(&mut self, _record: RecordOf<P>) {}

    /// Whether the driver should call [`Outside::look`] and [`Outside::admits`] in each step.
    fn looks(&self) -> bool {
        false
    }

    /// Lets a model plant a bug in a step's effects, just before [`Outside::look`].
    #[doc(hidden)]
    fn rewrite(&mut self, _state: &P::State, _effects: &mut EffectList<P>) {}

    /// Inspects a step, before any of its effects enters the hold-back queue.
    fn look(&mut self, _input: &Input<P>, _state: &P::State, _effects: &[Effect<P>]) {}

    /// Whether an effect may enter the hold-back queue. If not, the driver drops the effect.
    fn admits(&mut self, _queue: &HoldBack<P>, _effect: &Effect<P>) -> bool {
        true
    }
}

impl<P: Protocol> Driver<P> {
    /// Starts a process from the contents of its disk. This is rule 1 of [the driver
    /// contract](crate#the-driver-contract).
    pub fn start(
        protocol: &P,
        me: ProcessId,
        durable: P::Durable,
        outside: &mut impl Outside<P>,
    ) -> Self {
        let mut driver = Self {
            state: protocol.initial(me),
            hold_back: HoldBack::new(),
        };
        driver.step(protocol, me, Input::Start(durable), outside);
        driver
    }

    /// Steps the process with `input`. If the process requests a durability report while no record
    /// is pending, this also delivers the report, in a further step.
    #[inline(always)]
    pub fn step(
        &mut self,
        protocol: &P,
        me: ProcessId,
        input: Input<P>,
        outside: &mut impl Outside<P>,
    ) {
        let mut reports = Reports::new();
        self.step_once(protocol, me, input, &mut reports, outside);
        self.step_reports(protocol, me, &mut reports, outside);
    }

    /// Reports that the `count` oldest pending records are durable, and releases the effects that
    /// waited for those records. Messages and outputs go first, and then any `Input::Durable`.
    ///
    /// # Panics
    ///
    /// If fewer than `count` records are pending.
    pub fn durable(
        &mut self,
        protocol: &P,
        me: ProcessId,
        count: usize,
        outside: &mut impl Outside<P>,
    ) {
        let mut reports = Reports::new();
        let mut releasing = Releasing {
            outside: &mut *outside,
            reports: &mut reports,
        };
        for mut pending in self.hold_back.durable(count) {
            releasing.outside.record_durable(pending.record);
            // Use `pop`, which copies an effect fewer times than an iterator does. Reversing is
            // cheap, because most records release only one effect.
            pending.releases.reverse();
            while let Some(release) = pending.releases.pop() {
                release.carry_out(&mut releasing);
            }
        }
        self.step_reports(protocol, me, &mut reports, outside);
    }

    /// Reports that all pending records are durable, including any that the process writes as a
    /// result. This models a disk without latency.
    #[inline]
    pub fn all_durable(&mut self, protocol: &P, me: ProcessId, outside: &mut impl Outside<P>) {
        while !self.hold_back.is_empty() {
            self.durable(protocol, me, self.hold_back.len(), outside);
        }
    }

    /// The records that are not durable yet, oldest first.
    pub fn pending(&self) -> impl ExactSizeIterator<Item = &RecordOf<P>> {
        self.hold_back.pending().map(|pending| &pending.record)
    }

    #[inline]
    fn step_reports(
        &mut self,
        protocol: &P,
        me: ProcessId,
        reports: &mut Reports,
        outside: &mut impl Outside<P>,
    ) {
        let mut next = 0;
        while let Some(&position) = reports.get(next) {
            next += 1;
            let input = Input::Durable(position);
            self.step_once(protocol, me, input, reports, outside);
        }
    }

    fn step_once(
        &mut self,
        protocol: &P,
        me: ProcessId,
        input: Input<P>,
        reports: &mut Reports,
        outside: &mut impl Outside<P>,
    ) {
        let Self { state, hold_back } = self;
        let looked_at = outside.looks().then(|| input.clone());
        let mut releasing = Releasing { outside, reports };
        let Some(input_before) = looked_at else {
            // The effects go straight into the queue, which avoids an intermediate list.
            let effects = &mut hold_back.taking(&mut releasing);
            return protocol.step(me, state, input, effects);
        };
        let mut effects = EffectList::new();
        protocol.step(me, state, input, &mut effects);
        let outside = &mut *releasing.outside;
        outside.rewrite(state, &mut effects);
        outside.look(&input_before, state, effects.as_slice());
        for effect in effects.drain() {
            if releasing.outside.admits(hold_back, &effect) {
                hold_back.push(effect, &mut releasing);
            }
        }
    }
}

/// The positions to deliver as `Input::Durable`, in order. There is rarely more than one.
type Reports = SmallVec<u64, 1>;

/// Carries out released effects, and collects the durability reports.
struct Releasing<'a, O> {
    outside: &'a mut O,
    reports: &'a mut Reports,
}

impl<P: Protocol, O: Outside<P>> CarryOut<P> for Releasing<'_, O> {
    fn send(&mut self, to: ProcessId, message: P::Message) {
        self.outside.send(to, message);
    }

    fn emit(&mut self, output: P::Output) {
        self.outside.emit(output);
    }

    fn report_durable(&mut self, position: u64) {
        self.reports.push(position);
    }

    fn set_timer(&mut self, timer: P::Timer) {
        self.outside.set_timer(timer);
    }

    fn cancel_timer(&mut self, timer: P::Timer) {
        self.outside.cancel_timer(timer);
    }
}
