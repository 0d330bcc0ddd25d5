//! Records that nothing waits for: a node writes them together with others, or a little later, or when it stops.

use std::io::{self, LineWriter, Write};
use std::sync::Arc;
use std::time::{Duration, Instant};

use quorate::protocol::{Effect, Effects, Input, ProcessId, Protocol};
use quorate_node::runtime::{Host, NodeSettings, Process, Service, Trace};
use quorate_node::storage::Batch;
use quorate_node::transport::Outbox;
use tokio_util::sync::CancellationToken;

use crate::alone::{ME, run_alone};

/// Longer than any test takes.
const LONG: Duration = Duration::from_secs(3600);

/// A process that writes 1 down, lazily, when its timer expires; and, forced, what it is asked to.
struct Diary;

impl Protocol for Diary {
    type State = Vec<u8>;
    type Message = ();
    type Timer = ();
    type Durable = Vec<u8>;
    type Request = u8;
    type Output = ();

    fn processes(&self) -> usize {
        1
    }

    fn name(&self, _: ProcessId) -> String {
        "diary".to_owned()
    }

    fn initial(&self, _: ProcessId) -> Vec<u8> {
        Vec::new()
    }

    fn step(
        &self,
        _: ProcessId,
        written: &mut Vec<u8>,
        input: Input<Self>,
        effects: &mut dyn Effects<Self>,
    ) {
        match input {
            Input::Start(durable) => {
                *written = durable;
                effects.set_timer(());
            }
            Input::Timeout(()) => {
                written.push(1);
                effects.append(1);
            }
            Input::Submit(note) => {
                written.push(note);
                effects.persist(note);
            }
            Input::Receive { .. } | Input::Durable(_) => {}
        }
    }

    fn timers(&self, written: &Vec<u8>) -> Vec<()> {
        written.is_empty().then_some(()).into_iter().collect()
    }

    fn durable(&self, written: &Vec<u8>) -> Vec<u8> {
        written.clone()
    }
}

/// Nothing around a process.
struct Nobody;

impl Host<Diary> for Nobody {
    fn send(&mut self, _: ProcessId, (): ()) {}

    fn emit(&mut self, (): ()) {}

    fn duration(&mut self, _: &Vec<u8>, (): &()) -> Duration {
        LONG
    }

    fn step(&mut self, _: &Input<Diary>, _: &[Effect<Diary>]) {}

    fn durable(&mut self, _: usize) {}

    fn watches(&self) -> bool {
        false
    }
}

#[test]
fn a_disk_is_awaited_once_there_is_a_forced_record_and_then_takes_the_lazy_ones_too() {
    let now = Instant::now();
    let mut process = Process::start(Diary, ME, Vec::new(), now, &mut Nobody);
    process.step(Input::Timeout(()), now, &mut Nobody);
    assert!(process.has_more() && !process.is_log_awaited());
    process.step(Input::Submit(2), now, &mut Nobody);
    assert!(process.is_log_awaited());
    let given = process.give(&mut Batch::new()).expect("they are encoded");
    assert_eq!(given.records, 2);
    assert!(!process.has_more() && !process.is_log_awaited());
}

/// A service without clients. It may stop the node in the turn in which the process writes.
struct NoClients {
    stops: Option<CancellationToken>,
}

impl Service<Diary> for NoClients {
    type Request = ();

    fn ask(&mut self, _: &Vec<u8>, _: &Arc<Outbox>, (): ()) {}

    fn submit(&mut self, _: &Vec<u8>) -> Vec<u8> {
        Vec::new()
    }

    fn tell(&mut self, (): ()) {}

    fn leave(&mut self, _: &Vec<u8>) -> bool {
        true
    }

    fn turned(&mut self, written: &Vec<u8>) {
        if let Some(stop) = &self.stops
            && !written.is_empty()
        {
            stop.cancel();
        }
    }

    fn duration(&mut self, _: &Vec<u8>, (): &()) -> Duration {
        Duration::from_millis(1)
    }
}

/// A trace that stops the node once a record is durable.
struct StopsWhenDurable(CancellationToken);

impl Write for StopsWhenDurable {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        if String::from_utf8_lossy(line).contains("durable") {
            self.0.cancel();
        }
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// The records on the disk of a node that has written one lazy record, after it has stopped: in the same turn, or once the record was
/// durable.
async fn left_behind(lazy_max: Duration, stops_at_once: bool) -> Vec<u8> {
    let stop = CancellationToken::new();
    let service = NoClients {
        stops: stops_at_once.then(|| stop.clone()),
    };
    let settings = NodeSettings {
        lazy_max,
        ..NodeSettings::default()
    };
    let trace = StopsWhenDurable(stop.clone());
    let trace = (!stops_at_once).then(|| Trace::new(LineWriter::new(trace)));
    run_alone(Diary, service, settings, trace, stop).await
}

#[tokio::test]
async fn a_node_that_is_stopped_has_written_what_nothing_waited_for() {
    assert_eq!(left_behind(LONG, true).await, [1]);
}

#[tokio::test]
async fn what_nothing_waits_for_is_written_in_time() {
    assert_eq!(left_behind(Duration::from_millis(1), false).await, [1]);
}

#[tokio::test]
#[should_panic(expected = "NothingFits { limit: \"turn_max\" }")]
async fn a_node_refuses_a_limit_under_which_it_could_receive_nothing() {
    let stop = CancellationToken::new();
    let stops = Some(stop.clone());
    let settings = NodeSettings {
        turn_max: 0,
        ..NodeSettings::default()
    };
    run_alone(Diary, NoClients { stops }, settings, None, stop).await;
}
