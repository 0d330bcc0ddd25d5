//! Results of `Deployment::bench` that could mislead.

use std::time::Duration;

use quorate::paxos::{Output, Paxos, Quorums, Request};
use quorate::protocol::ProcessId;
use quorate_node::deployment::{Bench, Deployment, Error, Measurement};
use quorate_test_support::Text;

/// Measures single-decree Paxos, with one process in each role.
fn measure(bench: Bench) -> Result<Measurement, Error> {
    let paxos = Paxos::<u64>::new(1, 1, Quorums::majorities(1).unwrap()).unwrap();
    let answers = |_: &Request<u64>, output: &Output<u64>| matches!(output, Output::Chosen(_));
    let addresses = ["one.invalid:1", "two.invalid:1", "three.invalid:1"];
    let deployment = Deployment::new("decree", paxos, addresses, answers)?;
    let bench = bench.duration(Duration::from_millis(50));
    deployment.bench(&bench, |n| (ProcessId(0), Request::Propose(n)))
}

fn on_disk() -> Bench {
    Bench::default().directory(env!("CARGO_TARGET_TMPDIR"))
}

#[test]
#[cfg(target_os = "linux")]
fn a_directory_in_memory_is_refused() {
    let error = measure(Bench::default().directory("/dev/shm")).unwrap_err();
    let error = error.to_string();
    error.assert_contains_all(&["where nothing is synced", "`Bench::directory`"]);
}

#[test]
fn a_result_says_that_the_nodes_only_repeat_their_decision_and_has_two_significant_digits() {
    let mut measured = measure(on_disk()).unwrap();
    let text = measured.to_string();
    text.assert_contains("repeat an earlier decision");
    (measured.messages_per_request, measured.syncs_per_request) = (0.0432, 12.34);
    let text = measured.to_string();
    text.assert_contains("0.043 messages and 12.3 syncs");
}

#[test]
fn too_many_clients_are_refused() {
    let error = measure(on_disk().clients(100_001)).unwrap_err();
    error.to_string().assert_contains("at most 100000 clients");
}
