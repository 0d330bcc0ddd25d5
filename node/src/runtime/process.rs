//! Adds timers and a [`Log`] to a protocol's driver. This module performs no I/O, so tests can
//! drive it.

use std::time::{Duration, Instant};

use quorate::protocol::{DiskState, Driver, Effect, Input, Outside, ProcessId, Protocol, RecordOf};
use smallvec::SmallVec;

use super::Timers;
use super::bounded_timers::{BoundedTimers, ClockReading};

/// The environment of a process. It sends messages, delivers outputs and chooses timer durations.
pub trait Host<P: Protocol> {
    /// Sends a message to another process. The message may be lost.
    fn send(&mut self, to: ProcessId, message: P::Message);

    /// Hands an output to the application.
    fn emit(&mut self, output: P::Output);

    /// The duration of a timer that is being set. `state` is the state after the step. This is not
    /// called for a timer that the protocol's clock assumptions cover.
    fn duration(&mut self, state: &P::State, timer: &P::Timer) -> Duration;

    /// Reads the clocks before a step of a protocol with clock assumptions. `now` is the time that
    /// the caller has given for that step.
    fn read_clocks(&mut self, now: Instant) -> ClockReading {
        ClockReading {
            continuous: now,
            monotonic: now,
        }
    }

    /// Observes a step, before any of its effects are carried out.
    fn step(&mut self, input: &Input<P>, effects: &[Effect<P>]);

    /// Called when the `count` oldest pending records are durable, before the effects that waited
    /// for them are released.
    fn durable(&mut self, count: usize);

    /// Whether [`Host::step`] should be called for each step.
    fn watches(&self) -> bool;
}

/// Encodes and stores the records of a process, in order.
pub trait Log<P: Protocol> {
    /// The error of a failed write.
    type Error;

    /// Appends a record to the process's log.
    ///
    /// # Errors
    ///
    /// If the record cannot be encoded or stored.
    fn append(&mut self, process: ProcessId, record: &RecordOf<P>) -> Result<(), Self::Error>;

    /// Whether this snapshot record was stored in advance. If so, [`Log::append`] compacts the log
    /// with it, and [`Log::replace`] is not needed.
    fn is_prepared(&self, _record: &RecordOf<P>) -> bool {
        false
    }

    /// Replaces the process's log with the [records](DiskState::records) of `durable`.
    ///
    /// # Errors
    ///
    /// If a record cannot be encoded or stored.
    fn replace(&mut self, process: ProcessId, durable: &P::Durable) -> Result<(), Self::Error>;
}

/// A running process.
#[derive(Debug)]
pub struct Process<P: Protocol> {
    protocol: P,
    me: ProcessId,
    driver: Driver<P>,
    timers: Timers<P::Timer>,
    /// Set if the protocol has clock assumptions.
    bounded: Option<BoundedTimers<P>>,
    /// The number of pending records that have been passed to the log.
    given: usize,
}

/// The result of [`Process::give`].
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Given {
    /// The number of records newly passed to the log. They are durable once the write completes.
    pub records: usize,
    /// Whether the log was replaced.
    pub replaced: bool,
}

/// Combines a host with the process's timers to implement `Outside` for the driver.
struct Clocked<'a, P: Protocol, H> {
    host: &'a mut H,
    timers: &'a mut Timers<P::Timer>,
    bounded: &'a mut Option<BoundedTimers<P>>,
    /// The timers that the current step has set. They start after the step, because their durations
    /// may depend on the new state.
    set: SmallVec<P::Timer, 2>,
}

impl<'a, P: Protocol, H: Host<P>> Clocked<'a, P, H> {
    fn new(
        host: &'a mut H,
        timers: &'a mut Timers<P::Timer>,
        bounded: &'a mut Option<BoundedTimers<P>>,
    ) -> Self {
        Self {
            host,
            timers,
            bounded,
            set: SmallVec::new(),
        }
    }

    fn start_timers(self, protocol: &P, state: &P::State, now: Instant) {
        for timer in self.set {
            if let Some(bounded) = self.bounded.as_mut().filter(|it| it.covers(&timer)) {
                bounded.start(protocol, state, timer, self.timers);
            } else {
                let after = self.host.duration(state, &timer);
                self.timers.set(timer, now, after);
            }
        }
    }
}

impl<P: Protocol, H: Host<P>> Outside<P> for Clocked<'_, P, H> {
    fn send(&mut self, to: ProcessId, message: P::Message) {
        self.host.send(to, message);
    }

    fn emit(&mut self, output: P::Output) {
        self.host.emit(output);
    }

    fn set_timer(&mut self, timer: P::Timer) {
        self.set.push(timer);
    }

    fn cancel_timer(&mut self, timer: P::Timer) {
        self.set.retain(|set| *set != timer);
        self.timers.cancel(&timer);
        if let Some(bounded) = self.bounded {
            bounded.cancel(&timer);
        }
    }

    fn looks(&self) -> bool {
        self.host.watches()
    }

    fn look(&mut self, input: &Input<P>, _: &P::State, effects: &[Effect<P>]) {
        self.host.step(input, effects);
    }
}

impl<P: Protocol> Process<P> {
    /// Starts a process from its recovered durable state.
    pub fn start(
        protocol: P,
        me: ProcessId,
        durable: P::Durable,
        now: Instant,
        host: &mut impl Host<P>,
    ) -> Self {
        let mut timers = Timers::default();
        let assumptions = protocol.clock_assumptions();
        let mut bounded = assumptions.map(|it| BoundedTimers::new(it, host.read_clocks(now)));
        let mut outside = Clocked::new(host, &mut timers, &mut bounded);
        let driver = Driver::start(&protocol, me, durable, &mut outside);
        outside.start_timers(&protocol, &driver.state, now);
        Self {
            protocol,
            me,
            driver,
            timers,
            bounded,
            given: 0,
        }
    }

    /// Postpones all timers, so that time spent on work such as recovery does not count towards a
    /// timeout. A never-late timer still fires before any input that comes after its first deadline.
    pub(crate) fn delay_timers(&mut self, by: Duration) {
        self.timers.delay(by);
    }

    /// Steps the process with one input, after any never-late timer that is overdue.
    pub fn step(&mut self, input: Input<P>, now: Instant, host: &mut impl Host<P>) {
        self.fire_overdue(now, host);
        self.step_at_once(input, now, host);
    }

    /// Must precede each step.
    #[inline]
    fn fire_overdue(&mut self, now: Instant, host: &mut impl Host<P>) {
        let Some(bounded) = &mut self.bounded else {
            return;
        };
        bounded.before_step(host.read_clocks(now));
        while let Some(timer) = self.bounded.as_mut().and_then(BoundedTimers::overdue) {
            self.timers.cancel(&timer);
            self.step_at_once(Input::Timeout(timer), now, host);
        }
    }

    fn step_at_once(&mut self, input: Input<P>, now: Instant, host: &mut impl Host<P>) {
        let mut outside = Clocked::new(host, &mut self.timers, &mut self.bounded);
        (self.driver).step(&self.protocol, self.me, input, &mut outside);
        outside.start_timers(&self.protocol, &self.driver.state, now);
    }

    /// Steps the process with each timer that has expired by now.
    pub fn fire(&mut self, now: Instant, host: &mut impl Host<P>) {
        // The limit ends the loop even if a timer of no duration sets itself again.
        for _ in 0..self.timers.count() {
            self.fire_overdue(now, host);
            let Some(timer) = self.timers.fired(now) else {
                break;
            };
            if let Some(bounded) = &mut self.bounded {
                bounded.cancel(&timer);
            }
            self.step_at_once(Input::Timeout(timer), now, host);
        }
    }

    /// Reports that the `count` oldest pending records are durable, and releases the effects that
    /// waited for them.
    ///
    /// # Panics
    ///
    /// If fewer than `count` pending records have been passed to the log.
    pub fn durable(&mut self, count: usize, now: Instant, host: &mut impl Host<P>) {
        assert!(
            count <= self.given,
            "{count} records durable, {} given to the log",
            self.given
        );
        self.fire_overdue(now, host);
        self.given -= count;
        host.durable(count);
        let mut outside = Clocked::new(host, &mut self.timers, &mut self.bounded);
        (self.driver).durable(&self.protocol, self.me, count, &mut outside);
        outside.start_timers(&self.protocol, &self.driver.state, now);
    }

    /// Passes the new records to the log, normally by appending them. If the records include a
    /// snapshot that was not [prepared](Log::is_prepared), this method replaces the whole log with
    /// the current durable state instead.
    ///
    /// # Errors
    ///
    /// If a record cannot be encoded or stored.
    pub fn give<L: Log<P>>(&mut self, log: &mut L) -> Result<Given, L::Error> {
        match self.replacement(log) {
            Some(durable) => self.replace(log, &durable),
            None => self.append(log),
        }
    }

    /// The durable state that should replace the log, if a new record sums it up.
    pub(super) fn replacement(&self, log: &impl Log<P>) -> Option<P::Durable> {
        let sums_up = |record| P::Durable::sums_up(record) && !log.is_prepared(record);
        let is_due = self.unwritten().any(sums_up);
        is_due.then(|| self.protocol.durable(&self.driver.state))
    }

    pub(super) fn replace<L: Log<P>>(
        &mut self,
        log: &mut L,
        durable: &P::Durable,
    ) -> Result<Given, L::Error> {
        log.replace(self.me, durable)?;
        Ok(self.all_given(true))
    }

    pub(super) fn append<L: Log<P>>(&mut self, log: &mut L) -> Result<Given, L::Error> {
        for record in self.unwritten() {
            log.append(self.me, record)?;
        }
        Ok(self.all_given(false))
    }

    /// The records that have not been passed to the log yet.
    pub(super) fn unwritten(&self) -> impl Iterator<Item = &RecordOf<P>> {
        self.driver.pending().skip(self.given)
    }

    pub(super) fn protocol(&self) -> &P {
        &self.protocol
    }

    pub(super) fn timer_count(&self) -> usize {
        self.timers.count()
    }

    fn all_given(&mut self, replaced: bool) -> Given {
        let records = self.pending() - self.given;
        self.given += records;
        Given { records, replaced }
    }

    /// Whether any records have not been passed to the log yet.
    pub fn has_more(&self) -> bool {
        self.pending() > self.given
    }

    /// Whether the log should be written now, because some unwritten record is forced or is holding
    /// back an effect.
    pub fn is_log_awaited(&self) -> bool {
        let mut records = self.driver.hold_back.pending().skip(self.given);
        records.any(|pending| pending.forced || !pending.releases.is_empty())
    }

    /// When the next timer expires.
    pub fn next_timer(&self) -> Option<Instant> {
        self.timers.next()
    }

    /// The process's state.
    pub fn state(&self) -> &P::State {
        &self.driver.state
    }

    /// The id of this process.
    pub fn me(&self) -> ProcessId {
        self.me
    }

    /// The number of records that are not durable yet.
    pub fn pending(&self) -> usize {
        self.driver.hold_back.len()
    }
}
