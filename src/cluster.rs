//! A single-threaded, in-memory cluster for examples, tests and benchmarks.
//!
//! The caller chooses each event: a request, a timeout, a crash, a restart, or the delivery, loss
//! or duplication of a message. Alternatively, [`Cluster::happen`] chooses an event at random, and
//! the same seed gives the same run. Each process runs on the same [`Driver`] as in the model
//! checker and in a real node.
//!
//! If the protocol has [clock assumptions](Protocol::clock_assumptions), the expiry of a never-early
//! timer lets its duration pass. A process then fires its overdue never-late timers before it takes
//! any other step.
//!
//! ```
//! use quorate::cluster::Cluster;
//! use quorate::paxos::{Output, Paxos, Quorums, Request};
//!
//! // A proposer, three acceptors, and a learner.
//! let paxos = Paxos::new(1, 1, Quorums::majorities(3)?)?;
//! let proposer = paxos.proposers().next().expect("there is one");
//! let mut cluster = Cluster::new(paxos, 0);
//! cluster.submit(proposer, Request::Propose("blue".to_owned()));
//! cluster.settle();
//! let chosen = Output::Chosen("blue".to_owned());
//! assert!(cluster.outputs.iter().all(|(_, output)| *output == chosen));
//! assert_eq!(cluster.outputs.len(), 2, "the proposer's and the learner's");
//! # Ok::<(), quorate::paxos::ConfigurationError>(())
//! ```

use alloc::collections::VecDeque;
use alloc::vec::Vec;
use core::fmt::{self, Debug};

use derive_where::derive_where;
use fastrand::Rng;

use crate::protocol::{DiskState, Driver, Input, Outside, ProcessId, Protocol, RecordOf};

mod clock;

use clock::Clock;

/// A message in flight.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Envelope<M> {
    /// Its sender.
    pub from: ProcessId,
    /// Its receiver.
    pub to: ProcessId,
    /// The message.
    pub message: M,
}

/// The processes of a protocol, their disks, and the messages in flight.
pub struct Cluster<P: Protocol> {
    protocol: P,
    processes: Vec<Machine<P>>,
    /// The messages in flight, oldest first.
    pub in_flight: VecDeque<Envelope<P::Message>>,
    /// The outputs of all processes, oldest first. They accumulate until the caller removes them.
    pub outputs: Vec<(ProcessId, P::Output)>,
    /// If `true`, written records become durable only on [`Cluster::flush`], instead of at once.
    pub disks_are_slow: bool,
    keeps_disks: bool,
    chance: Rng,
    /// Set if the protocol has clock assumptions.
    clock: Option<Clock<P>>,
}

struct Machine<P: Protocol> {
    /// `None` while the process is down.
    driver: Option<Driver<P>>,
    disk: P::Durable,
}

/// The environment of one process during a step.
struct Around<'a, P: Protocol> {
    me: ProcessId,
    in_flight: &'a mut VecDeque<Envelope<P::Message>>,
    outputs: &'a mut Vec<(ProcessId, P::Output)>,
    /// `None` in a cluster without disks.
    disk: Option<&'a mut P::Durable>,
    clock: Option<&'a mut Clock<P>>,
}

impl<P: Protocol> Outside<P> for Around<'_, P> {
    fn send(&mut self, to: ProcessId, message: P::Message) {
        let from = self.me;
        self.in_flight.push_back(Envelope { from, to, message });
    }

    fn emit(&mut self, output: P::Output) {
        self.outputs.push((self.me, output));
    }

    fn set_timer(&mut self, timer: P::Timer) {
        if let Some(clock) = &mut self.clock {
            clock.note_set(timer);
        }
    }

    // `Cluster::timers` derives the running timers from the process's state.
    fn cancel_timer(&mut self, _: P::Timer) {}

    fn record_durable(&mut self, record: RecordOf<P>) {
        if let Some(disk) = &mut self.disk {
            disk.apply(&record);
        }
    }
}

/// The relative probability of each kind of event in [`Cluster::happen`]. Zero means never.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Weights {
    /// A random message in flight is delivered.
    pub deliver: u32,
    /// A message is lost.
    pub lose: u32,
    /// A message is duplicated.
    pub duplicate: u32,
    /// A random running timer expires.
    pub expire: u32,
    /// The oldest pending record of a process becomes durable.
    pub flush: u32,
    /// A process crashes.
    pub crash: u32,
    /// A crashed process restarts.
    pub restart: u32,
}

impl Default for Weights {
    /// Weights that favour progress, with occasional faults.
    fn default() -> Self {
        Self {
            deliver: 100,
            lose: 5,
            duplicate: 5,
            expire: 10,
            flush: 50,
            crash: 1,
            restart: 20,
        }
    }
}

/// An event of a random run.
#[derive_where(Clone, Debug, Eq, PartialEq)]
pub enum Event<P: Protocol> {
    /// The message was delivered, or dropped if its receiver was down.
    Delivered(Envelope<P::Message>),
    /// The message was lost.
    Lost(Envelope<P::Message>),
    /// A copy of the message was added to the network.
    Duplicated(Envelope<P::Message>),
    /// The process's timer expired.
    Expired(ProcessId, P::Timer),
    /// The process's oldest pending record became durable.
    Flushed(ProcessId),
    /// The process crashed.
    Crashed(ProcessId),
    /// The process restarted.
    Restarted(ProcessId),
}

impl<P: Protocol> Cluster<P> {
    /// Starts all processes with empty disks. `seed` determines the choices of [`Self::happen`].
    pub fn new(protocol: P, seed: u64) -> Self {
        Self::start(protocol, seed, true)
    }

    /// Like [`Self::new`], but discards records once they are durable, so no process can restart.
    /// Intended for benchmarks.
    pub fn without_disks(protocol: P, seed: u64) -> Self {
        Self::start(protocol, seed, false)
    }

    fn start(protocol: P, seed: u64, keeps_disks: bool) -> Self {
        let machine = |_| Machine {
            driver: None,
            disk: P::Durable::default(),
        };
        let mut cluster = Self {
            processes: (0..protocol.processes()).map(machine).collect(),
            clock: protocol.clock_assumptions().map(Clock::new),
            protocol,
            in_flight: VecDeque::new(),
            outputs: Vec::new(),
            disks_are_slow: false,
            keeps_disks,
            chance: Rng::with_seed(seed),
        };
        for process in cluster.ids() {
            cluster.come_up(process);
        }
        cluster
    }

    /// The protocol.
    pub fn protocol(&self) -> &P {
        &self.protocol
    }

    /// The ids of all processes.
    pub fn ids(&self) -> impl Iterator<Item = ProcessId> + use<P> {
        (0..).map(ProcessId).take(self.processes.len())
    }

    /// The state of a process, if it is up.
    pub fn state(&self, process: ProcessId) -> Option<&P::State> {
        self.driver(process).map(|driver| &driver.state)
    }

    /// The driver of a process, if it is up.
    pub fn driver(&self, process: ProcessId) -> Option<&Driver<P>> {
        self.processes[process.index()].driver.as_ref()
    }

    /// The contents of a process's disk.
    pub fn disk(&self, process: ProcessId) -> &P::Durable {
        &self.processes[process.index()].disk
    }

    /// Returns the running timers of a process. A process that is down has none.
    pub fn timers(&self, process: ProcessId) -> Vec<P::Timer> {
        let state = self.state(process);
        state.map_or_else(Vec::new, |state| self.protocol.timers(state))
    }

    /// Submits a request to a process. The request is dropped if the process is down.
    pub fn submit(&mut self, process: ProcessId, request: P::Request) {
        self.step(process, Input::Submit(request));
    }

    /// Fires a timer of a process.
    ///
    /// # Panics
    ///
    /// If the timer is not set.
    pub fn expire(&mut self, process: ProcessId, timer: P::Timer) {
        assert!(
            self.timers(process).contains(&timer),
            "{timer:?} is not set at {}",
            self.protocol.name(process)
        );
        self.fire(process, timer);
    }

    /// Delivers a message, which need not be in flight. It is dropped if the receiver is down, or
    /// does not exist.
    pub fn deliver(&mut self, envelope: Envelope<P::Message>) {
        let Envelope { from, to, message } = envelope;
        if to.index() < self.processes.len() {
            self.step(to, Input::Receive { from, message });
        }
    }

    /// Delivers the oldest message in flight. Returns `false` if there is none.
    pub fn deliver_next(&mut self) -> bool {
        let next = self.in_flight.pop_front();
        next.map(|envelope| self.deliver(envelope)).is_some()
    }

    /// Delivers messages, oldest first, until none is in flight.
    pub fn settle(&mut self) {
        while self.deliver_next() {}
    }

    /// Makes up to `count` pending records of a process durable, oldest first.
    pub fn flush(&mut self, process: ProcessId, count: usize) {
        self.fire_overdue(process);
        self.drive(process, |protocol, driver, around| {
            if let Some(driver) = driver {
                let count = count.min(driver.hold_back.len());
                driver.durable(protocol, around.me, count, around);
            }
        });
    }

    /// Crashes a process. It loses its in-memory state and any records that are not yet durable.
    pub fn crash(&mut self, process: ProcessId) {
        self.processes[process.index()].driver = None;
    }

    /// Restarts a process from its disk. A running process is crashed first.
    ///
    /// # Panics
    ///
    /// If the cluster was created by [`Self::without_disks`].
    pub fn restart(&mut self, process: ProcessId) {
        assert!(self.keeps_disks, "this cluster keeps no disks");
        self.crash(process);
        self.come_up(process);
    }

    /// Performs a random enabled event, chosen according to `weights`. Returns `None` if no event
    /// with a positive weight is enabled.
    ///
    /// # Panics
    ///
    /// If the event is a restart, and the cluster was created by [`Self::without_disks`].
    pub fn happen(&mut self, weights: &Weights) -> Option<Event<P>> {
        let (up, down): (Vec<_>, Vec<_>) = self.ids().partition(|id| self.state(*id).is_some());
        let timers = up.iter().flat_map(|id| {
            let timers = self.timers(*id).into_iter();
            timers.map(|timer| (*id, timer))
        });
        let mut timers: Vec<_> = timers.collect();
        let pending = |id: &ProcessId| self.driver(*id).is_some_and(|d| !d.hold_back.is_empty());
        let writing: Vec<_> = up.iter().copied().filter(pending).collect();
        let flying = self.in_flight.len();
        let kinds = [
            (weights.deliver, flying),
            (weights.lose, flying),
            (weights.duplicate, flying),
            (weights.expire, timers.len()),
            (weights.flush, writing.len()),
            (weights.crash, up.len()),
            (weights.restart, down.len()),
        ];
        let weight = |(weight, count): (u32, usize)| match count {
            0 => 0,
            _ => u64::from(weight),
        };
        let sum: u64 = kinds.into_iter().map(weight).sum();
        if sum == 0 {
            return None;
        }
        let mut left = self.chance.u64(..sum);
        let kind = kinds.into_iter().position(|kind| {
            let is_it = left < weight(kind);
            left = left.saturating_sub(weight(kind));
            is_it
        });
        let kind = kind.expect("less than the sum");
        let which = self.chance.usize(..kinds[kind].1);
        Some(match kind {
            0 => {
                let envelope = self.take_out(which);
                self.deliver(envelope.clone());
                Event::Delivered(envelope)
            }
            1 => Event::Lost(self.take_out(which)),
            2 => {
                let envelope = self.in_flight[which].clone();
                self.in_flight.push_back(envelope.clone());
                Event::Duplicated(envelope)
            }
            3 => {
                let (process, timer) = timers.swap_remove(which);
                self.fire(process, timer.clone());
                Event::Expired(process, timer)
            }
            4 => {
                self.flush(writing[which], 1);
                Event::Flushed(writing[which])
            }
            5 => {
                self.crash(up[which]);
                Event::Crashed(up[which])
            }
            _ => {
                self.restart(down[which]);
                Event::Restarted(down[which])
            }
        })
    }

    fn take_out(&mut self, place: usize) -> Envelope<P::Message> {
        self.in_flight.remove(place).expect("a message in flight")
    }

    fn come_up(&mut self, process: ProcessId) {
        let durable = self.processes[process.index()].disk.clone();
        self.drive(process, |protocol, driver, around| {
            *driver = Some(Driver::start(protocol, around.me, durable, around));
        });
    }

    fn fire(&mut self, process: ProcessId, timer: P::Timer) {
        let Some(clock) = &mut self.clock else {
            return self.step(process, Input::Timeout(timer));
        };
        clock.wait_for(process, &timer);
        let deadlines = clock.deadlines(process, &timer);
        self.fire_overdue(process);
        // An overdue timer may have been this one, or may have cancelled or restarted it.
        let is_same = |clock: &Clock<P>| clock.deadlines(process, &timer) == deadlines;
        if self.clock.as_ref().is_some_and(is_same) && self.timers(process).contains(&timer) {
            self.step_at_once(process, Input::Timeout(timer));
        }
    }

    #[inline]
    fn fire_overdue(&mut self, process: ProcessId) {
        let Some(clock) = &self.clock else {
            return;
        };
        for timer in clock.overdue(process) {
            if self.timers(process).contains(&timer) {
                self.step_at_once(process, Input::Timeout(timer));
            }
        }
    }

    #[inline]
    fn step(&mut self, process: ProcessId, input: Input<P>) {
        self.fire_overdue(process);
        self.step_at_once(process, input);
    }

    #[inline]
    fn step_at_once(&mut self, process: ProcessId, input: Input<P>) {
        self.drive(process, |protocol, driver, around| {
            if let Some(driver) = driver {
                driver.step(protocol, around.me, input, around);
            }
        });
    }

    /// Calls `act` on a process, and then makes its records durable unless `disks_are_slow` is set.
    #[inline(always)]
    fn drive(
        &mut self,
        process: ProcessId,
        act: impl FnOnce(&P, &mut Option<Driver<P>>, &mut Around<'_, P>),
    ) {
        let Machine { driver, disk } = &mut self.processes[process.index()];
        let mut around = Around {
            me: process,
            in_flight: &mut self.in_flight,
            outputs: &mut self.outputs,
            disk: self.keeps_disks.then_some(disk),
            clock: self.clock.as_mut(),
        };
        act(&self.protocol, driver, &mut around);
        let Some(driver) = driver else {
            return;
        };
        if !self.disks_are_slow {
            driver.all_durable(&self.protocol, process, &mut around);
        }
        if let Some(clock) = &mut self.clock {
            clock.start_timers(&self.protocol, process, &driver.state);
        }
    }
}

/// Prints one line for each process and for each message in flight.
impl<P: Protocol> Debug for Cluster<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for id in self.ids() {
            let name = self.protocol.name(id);
            match self.state(id) {
                Some(state) => writeln!(f, "{name}: {state:?}")?,
                None => writeln!(f, "{name}: down")?,
            }
        }
        for Envelope { from, to, message } in &self.in_flight {
            let (from, to) = (self.protocol.name(*from), self.protocol.name(*to));
            writeln!(f, "from {from} to {to}: {message:?}")?;
        }
        Ok(())
    }
}
