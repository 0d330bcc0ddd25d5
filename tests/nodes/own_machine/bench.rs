//! `Deployment::bench`.

use std::cell::Cell;
use std::time::Duration;

use quorate::protocol::{Effects, Input, ProcessId, Protocol};
use quorate::replicated_log::{ClientId, Output, Proposal, Request};
use quorate_node::deployment::{Bench, Deployment, Error, Measurement};
use quorate_test_support::Text;

use super::deployed::{Log, on_both_logs};
use super::jobs::Jobs;

const DELAY: Duration = Duration::from_millis(10);

fn open(ticket: u64) -> Request<Jobs> {
    let client = ClientId([0; 16]);
    Request::Propose(vec![Proposal::OpenSession { client, ticket }])
}

fn answers<P: Log>(request: &Request<Jobs>, output: &P::Output) -> bool {
    matches!(output.clone().into(), Output::Opened { ticket, .. } if *request == open(ticket))
}

/// Sends every request to `target`, and asserts that no file stays behind.
fn measure<P: Log>(bench: Bench, target: u16, timeout: Duration) -> Result<Measurement, Error> {
    let directory = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let addresses = ["one.invalid:1", "two.invalid:1", "three.invalid:1"];
    let deployment = Deployment::new("jobs", P::of(3), addresses, answers::<P>).unwrap();
    let bench = bench
        .duration(Duration::from_millis(100))
        .directory(&directory);
    let measured = (deployment.timeout(timeout)).bench(&bench, |n| (ProcessId(target), open(n)));
    assert_eq!(directory.path().read_dir().unwrap().count(), 0);
    measured
}

fn the_chosen_leader_waits_for_its_links_and_its_work_is_counted<P: Log>() {
    let delay = |lower, higher| {
        assert!(lower < higher);
        if higher == 2 { DELAY } else { Duration::ZERO }
    };
    let bench = Bench::default().leader(ProcessId(2)).delays(delay);
    let measured = measure::<P>(bench, 2, Duration::from_secs(20)).unwrap();
    assert!(measured.throughput.median >= 2 * DELAY, "{measured}");
    assert!(!measured.to_string().contains("repeat"), "{measured}");
    // A commit needs a request to each follower, a response, and syncs on a majority.
    assert!(measured.messages_per_request >= 3.0, "{measured}");
    assert!(
        (1.5..6.0).contains(&measured.syncs_per_request),
        "{measured}"
    );
}

on_both_logs!(the_chosen_leader_waits_for_its_links_and_its_work_is_counted,);

#[test]
fn a_benchmark_that_cannot_work_names_the_cause() {
    let error = |bench, target| {
        let measured = measure::<quorate::raft::Raft<Jobs>>(bench, target, 20 * DELAY);
        measured.unwrap_err().to_string()
    };
    let led_by = |node| Bench::default().leader(ProcessId(node));
    error(led_by(0), 1).assert_contains("node 1 has answered no request");
    error(led_by(0), 1).assert_contains("NotLeader");
    error(led_by(3), 0).assert_contains("there is no node 3");
    error(led_by(0), 3).assert_contains("there is no node 3");
    error(led_by(0).rounds(0), 0).assert_contains("needs a round");
    error(led_by(0).clients(0), 0).assert_contains("needs a client");
}

/// Node 0 answers `false` at once, and `true` after a round trip to node 1. It never resends.
#[derive(Clone)]
struct Echo;

impl Protocol for Echo {
    type State = ();
    type Message = ();
    type Timer = ();
    type Durable = ();
    type Request = bool;
    type Output = ();

    fn step(&self, me: ProcessId, (): &mut (), input: Input<Self>, out: &mut dyn Effects<Self>) {
        match input {
            Input::Submit(true) => out.send(ProcessId(1), ()),
            Input::Receive { from, .. } if me == ProcessId(1) => out.send(from, ()),
            Input::Submit(false) | Input::Receive { .. } => out.emit(()),
            Input::Start(()) | Input::Timeout(()) | Input::Durable(_) => {}
        }
    }

    fn processes(&self) -> usize {
        2
    }

    fn name(&self, me: ProcessId) -> String {
        me.0.to_string()
    }

    fn initial(&self, _: ProcessId) {}

    fn timers(&self, (): &()) -> Vec<()> {
        Vec::new()
    }

    fn durable(&self, (): &()) {}
}

#[test]
fn a_benchmark_loses_no_message_to_a_link_that_is_still_connecting() {
    let addresses = ["one.invalid:1", "two.invalid:1"];
    let deployment = Deployment::new("echo", Echo, addresses, |_, ()| true).unwrap();
    let bench = Bench::default()
        .delays(|_, _| 5 * DELAY)
        .duration(Duration::from_millis(100))
        .directory(env!("CARGO_TARGET_TMPDIR"));
    // The first requests may be repeated, so they must not need the link.
    let request = |ticket| (ProcessId(0), ticket >= 8);
    let deployment = deployment.timeout(Duration::from_secs(20));
    deployment.bench(&bench, request).unwrap();
}

#[test]
fn failed_requests_are_counted_and_the_rounds_give_a_row_with_ranges() {
    let addresses = ["one.invalid:1", "two.invalid:1"];
    // Nothing answers a request that is `true`.
    let deployment = Deployment::new("echo", Echo, addresses, |lost, ()| !lost).unwrap();
    let bench = Bench::default()
        .rounds(2)
        .duration(Duration::from_millis(50))
        .directory(env!("CARGO_TARGET_TMPDIR"));
    let lost = Cell::new(0);
    let request = |ticket| {
        lost.update(|count| count + u64::from(ticket == 1));
        (ProcessId(0), ticket == 1)
    };
    let deployment = deployment.timeout(Duration::from_millis(500));
    let measured = deployment.bench(&bench, request).unwrap();
    assert_eq!(lost.get(), 2);
    let row: serde_json::Value = serde_json::from_str(&measured.json()).unwrap();
    assert_eq!([&row["errors"], &row["rounds"]], [2, 2], "{row}");
    assert!(row["operations_per_second_range"]["min"].as_f64() > Some(0.0));
    let text = measured.to_string();
    text.assert_contains_all(&[
        "The 2 rounds reached",
        "Failed requests: 2",
        "does not batch",
    ]);
}
