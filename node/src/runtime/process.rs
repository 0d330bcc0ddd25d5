//! A process on a clock and a disk, without any I/O: its driver, the timers that are set, and the records that its disk was
//! given.

use std::time::{Duration, Instant};

use quorate::protocol::{DiskState, Driver, Effect, Input, Outside, ProcessId, Protocol, RecordOf};
use smallvec::SmallVec;

use super::Timers;

/// The host of a process: carries out its sends and outputs, and chooses how long its timers run.
pub trait Host<P: Protocol> {
    /// Sends a message to another process, or loses it.
    fn send(&mut self, to: ProcessId, message: P::Message);

    /// Hands an output to the application.
    fn emit(&mut self, output: P::Output);

    /// How long a timer runs that is set now.
    fn duration(&mut self, timer: &P::Timer) -> Duration;

    /// Like [`Host::duration`], for timers whose length depends on the state after the step.
    fn duration_in(&mut self, _state: &P::State, timer: &P::Timer) -> Duration {
        self.duration(timer)
    }

    /// A step was taken, and these are its effects. None of them is carried out yet.
    fn step(&mut self, input: &Input<P>, effects: &[Effect<P>]);

    /// The `count` oldest records have become durable. What waited for them is carried out next.
    fn durable(&mut self, count: usize);

    /// Whether [`Host::step`] is called.
    fn watches(&self) -> bool;
}

/// Encodes and stores the records of a process, in order.
pub trait Log<P: Protocol> {
    /// Why a record is not taken.
    type Error;

    /// Takes a record, behind all others of the process.
    ///
    /// # Errors
    ///
    /// If it is not taken.
    fn append(&mut self, process: ProcessId, record: &RecordOf<P>) -> Result<(), Self::Error>;

    /// Whether the log is prepared for a record: [`Log::append`] replaces earlier records by it, although it comes behind them.
    fn is_prepared(&self, _record: &RecordOf<P>) -> bool {
        false
    }

    /// Takes the fewest records whose fold is this ([`DiskState::records`]), in place of all others of the process.
    ///
    /// # Errors
    ///
    /// If they are not taken.
    fn replace(&mut self, process: ProcessId, durable: &P::Durable) -> Result<(), Self::Error>;
}

/// A process that is up.
#[derive(Debug)]
pub struct Process<P: Protocol> {
    protocol: P,
    me: ProcessId,
    driver: Driver<P>,
    timers: Timers<P::Timer>,
    /// How many of the pending records the log was given.
    given: usize,
}

/// The result of giving records to the log.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Given {
    /// How many records the log had not been given before. They become durable with this write.
    pub records: usize,
    /// Whether the log was replaced.
    pub replaced: bool,
}

/// A host with a clock.
struct Clocked<'a, P: Protocol, H> {
    host: &'a mut H,
    timers: &'a mut Timers<P::Timer>,
    /// The timers that the step has set. They start when it has ended.
    set: SmallVec<[P::Timer; 2]>,
}

impl<'a, P: Protocol, H: Host<P>> Clocked<'a, P, H> {
    fn new(host: &'a mut H, timers: &'a mut Timers<P::Timer>) -> Self {
        let set = SmallVec::new();
        Self { host, timers, set }
    }

    fn start_timers(self, state: &P::State, now: Instant) {
        for timer in self.set {
            let after = self.host.duration_in(state, &timer);
            self.timers.set(timer, now, after);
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
    }

    fn looks(&self) -> bool {
        self.host.watches()
    }

    fn look(&mut self, input: &Input<P>, _: &P::State, effects: &[Effect<P>]) {
        self.host.step(input, effects);
    }
}

impl<P: Protocol> Process<P> {
    /// Comes up, with what is on its disk.
    pub fn start(
        protocol: P,
        me: ProcessId,
        durable: P::Durable,
        now: Instant,
        host: &mut impl Host<P>,
    ) -> Self {
        let mut timers = Timers::default();
        let mut outside = Clocked::new(host, &mut timers);
        let driver = Driver::start(&protocol, me, durable, &mut outside);
        outside.start_timers(&driver.state, now);
        Self {
            protocol,
            me,
            driver,
            timers,
            given: 0,
        }
    }

    /// Lets all timers run longer: while the process was busy, it has not waited.
    pub fn delay_timers(&mut self, by: Duration) {
        self.timers.delay(by);
    }

    /// Takes a step.
    pub fn step(&mut self, input: Input<P>, now: Instant, host: &mut impl Host<P>) {
        let mut outside = Clocked::new(host, &mut self.timers);
        (self.driver).step(&self.protocol, self.me, input, &mut outside);
        outside.start_timers(&self.driver.state, now);
    }

    /// Steps the process with each timer that has expired by now.
    pub fn fire(&mut self, now: Instant, host: &mut impl Host<P>) {
        while let Some(timer) = self.timers.fired(now) {
            self.step(Input::Timeout(timer), now, host);
        }
    }

    /// The disk has made the `count` oldest records durable.
    ///
    /// # Panics
    ///
    /// If its log was not given as many.
    pub fn durable(&mut self, count: usize, now: Instant, host: &mut impl Host<P>) {
        assert!(
            count <= self.given,
            "{count} records durable, {} given to the log",
            self.given
        );
        self.given -= count;
        host.durable(count);
        let mut outside = Clocked::new(host, &mut self.timers);
        (self.driver).durable(&self.protocol, self.me, count, &mut outside);
        outside.start_timers(&self.driver.state, now);
    }

    /// Gives the log what it was not given; or, if a record among that sums the log up, replaces it by the fewest
    /// records whose fold is the same.
    ///
    /// # Errors
    ///
    /// If the log does not take a record.
    pub fn give<L: Log<P>>(&mut self, log: &mut L) -> Result<Given, L::Error> {
        if (self.unwritten()).any(|it| P::Durable::sums_up(it) && !log.is_prepared(it)) {
            log.replace(self.me, &self.protocol.durable(&self.driver.state))?;
            return Ok(self.all_given(true));
        }
        for record in self.unwritten() {
            log.append(self.me, record)?;
        }
        Ok(self.all_given(false))
    }

    /// The records that the log was not given.
    pub(super) fn unwritten(&self) -> impl Iterator<Item = &RecordOf<P>> {
        self.driver.pending().skip(self.given)
    }

    pub(super) fn timer_count(&self) -> usize {
        self.timers.count()
    }

    fn all_given(&mut self, replaced: bool) -> Given {
        let records = self.pending() - self.given;
        self.given += records;
        Given { records, replaced }
    }

    /// Whether there are records that the log was not given.
    pub fn has_more(&self) -> bool {
        self.pending() > self.given
    }

    /// Whether anything waits for a record that the log was not given: later messages and outputs, or a report of durability.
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

    /// How many records are pending.
    pub fn pending(&self) -> usize {
        self.driver.hold_back.len()
    }
}
