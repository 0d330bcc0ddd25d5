//! A node replaces its long log by a checkpoint, and goes on meanwhile.

use std::sync::{Arc, Condvar, Mutex};
use std::time::Duration;

use quorate::protocol::{DiskState, Effects, Input, ProcessId, Protocol};
use quorate_node::runtime::{NodeSettings, Service};
use quorate_node::transport::Outbox;
use tokio_util::sync::CancellationToken;

use crate::alone::run_alone;

/// Longer than the test takes.
const LONG: Duration = Duration::from_secs(120);
/// The first checkpoint is held up until so many additions are acknowledged: far more than fit into the log.
const HELD_UNTIL: u64 = 100;

struct Progress {
    /// The sum that was acknowledged last.
    acknowledged: u64,
    /// How often a checkpoint of at least `HELD_UNTIL` was applied. The first time only checks it. The
    /// second time reads it from the store.
    applied: u32,
}

static PROGRESS: Mutex<Progress> = Mutex::new(Progress {
    acknowledged: 0,
    applied: 0,
});
static PROGRESSED: Condvar = Condvar::new();

/// The sum of all records: none may be lost, or folded twice.
#[derive(Clone, Debug, Default, Eq, Hash, PartialEq)]
struct Sum(u64);

impl DiskState for Sum {
    type Record = u64;

    fn apply(&mut self, record: &u64) {
        let is_held = |progress: &mut Progress| progress.acknowledged < HELD_UNTIL;
        let waited = PROGRESSED.wait_timeout_while(PROGRESS.lock().unwrap(), LONG, is_held);
        let (mut progress, waited) = waited.unwrap();
        assert!(!waited.timed_out(), "the node waits for its checkpoint");
        if *record >= HELD_UNTIL {
            progress.applied += 1;
        }
        self.0 += record;
    }

    fn records(&self) -> Vec<u64> {
        vec![self.0]
    }

    fn sums_up(_: &u64) -> bool {
        false
    }
}

/// A process that adds 1 for each request, and outputs the sum once it is durable.
struct Counter;

impl Protocol for Counter {
    type State = u64;
    type Message = ();
    type Timer = ();
    type Durable = Sum;
    type Request = ();
    type Output = u64;

    fn processes(&self) -> usize {
        1
    }

    fn name(&self, _: ProcessId) -> String {
        "counter".to_owned()
    }

    fn initial(&self, _: ProcessId) -> u64 {
        0
    }

    fn step(
        &self,
        _: ProcessId,
        sum: &mut u64,
        input: Input<Self>,
        effects: &mut dyn Effects<Self>,
    ) {
        if let Input::Start(_) | Input::Submit(()) = input {
            *sum += 1;
            effects.persist(1);
            effects.emit(*sum);
        }
    }

    fn timers(&self, _: &u64) -> Vec<()> {
        Vec::new()
    }

    fn durable(&self, _: &u64) -> Sum {
        panic!("the node stands still while its state is copied");
    }
}

/// Requests one addition after the other, until a checkpoint of those that came during the first one is read back.
struct Adds {
    requests: Vec<()>,
    stop: CancellationToken,
}

impl Service<Counter> for Adds {
    type Request = ();

    fn ask(&mut self, _: &u64, _: &Arc<Outbox>, (): ()) {}

    fn submit(&mut self, _: &u64) -> Vec<()> {
        std::mem::take(&mut self.requests)
    }

    fn tell(&mut self, sum: u64) {
        let mut progress = PROGRESS.lock().unwrap();
        progress.acknowledged = sum;
        PROGRESSED.notify_all();
        match progress.applied < 2 {
            true => self.requests.push(()),
            false => self.stop.cancel(),
        }
    }

    fn turned(&mut self, _: &u64) {}

    fn leave(&mut self, _: &u64) -> bool {
        true
    }

    fn duration(&mut self, _: &u64, (): &()) -> Duration {
        LONG
    }
}

#[tokio::test]
async fn a_node_acknowledges_writes_during_a_checkpoint_and_keeps_each_once() {
    let stop = CancellationToken::new();
    let service = Adds {
        requests: Vec::new(),
        stop: stop.clone(),
    };
    let settings = NodeSettings {
        log_bytes_max: 20,
        ..NodeSettings::default()
    };
    let run = tokio::time::timeout(LONG, run_alone(Counter, service, settings, None, stop));
    let records = run.await.expect("checkpoints are written");
    assert!(records[0] >= HELD_UNTIL, "{records:?}");
    let acknowledged = PROGRESS.lock().unwrap().acknowledged;
    assert_eq!(records.iter().sum::<u64>(), acknowledged);
}
