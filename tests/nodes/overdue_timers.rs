//! A process keeps its protocol's clock assumptions.

use std::time::{Duration, Instant};

use quorate::protocol::{Effect, Input, ProcessId};
use quorate::raft::{Durable, Limits, Message, Output, Raft, Register, Request, State, Timer};
use quorate::timing::{LEASE, PROMISE};
use quorate_node::runtime::{ClockReading, Host, Process};

type Protocol = Raft<Register>;

const MS: Duration = Duration::from_millis(1);

/// A host whose user wants every timer to last for an hour.
#[derive(Default)]
struct Machine {
    suspended: Duration,
    inputs: Vec<Input<Protocol>>,
}

impl Host<Protocol> for Machine {
    fn send(&mut self, _: ProcessId, _: Message<Register>) {}

    fn emit(&mut self, _: Output<Register>) {}

    fn duration(&mut self, _: &State<Register>, _: &Timer) -> Duration {
        Duration::from_hours(1)
    }

    fn read_clocks(&mut self, now: Instant) -> ClockReading {
        ClockReading {
            continuous: now + self.suspended,
            monotonic: now,
        }
    }

    fn step(&mut self, input: &Input<Protocol>, _: &[Effect<Protocol>]) {
        self.inputs.push(input.clone());
    }

    fn durable(&mut self, _: usize) {}

    fn watches(&self) -> bool {
        true
    }
}

fn start(now: Instant, host: &mut Machine) -> Process<Protocol> {
    let raft = Raft::new(1, Limits::default()).unwrap().with_leases(true);
    Process::start(raft, ProcessId(0), Durable::default(), now, host)
}

fn read() -> Input<Protocol> {
    Input::Submit(Request::Read(vec![(0, ())]))
}

/// The inputs of a leader that gets a read after this much of its lease.
fn inputs_after(awake: Duration, suspended: Duration) -> Vec<Input<Protocol>> {
    let (host, started) = (&mut Machine::default(), Instant::now());
    let mut process = start(started, host);
    let elected = started + Duration::from_hours(1);
    process.fire(elected, host);
    process.step(read(), elected, host);
    host.inputs.clear();
    host.suspended = suspended;
    process.step(read(), elected + awake, host);
    host.inputs.clone()
}

#[test]
fn an_overdue_lease_fires_before_any_other_input_even_after_a_suspend() {
    let expired = [Input::Timeout(Timer::Lease), read()];
    assert_eq!(inputs_after(LEASE - MS, Duration::ZERO), [read()]);
    assert_eq!(inputs_after(LEASE + MS, Duration::ZERO), expired);
    assert_eq!(inputs_after(2 * MS, LEASE - MS), expired);
}

#[test]
fn a_promise_lasts_as_long_as_in_the_model_whatever_the_host_wants() {
    let (host, started) = (&mut Machine::default(), Instant::now());
    assert_eq!(start(started, host).next_timer(), Some(started + PROMISE));
}
