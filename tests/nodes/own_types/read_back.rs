//! A `Deployment` and its model read back what the protocol stores and sends.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;

use quorate::protocol::ProcessId;
use quorate_actors::ProtocolModel;
use quorate_test_support::{Text, eventually};

use super::bank::{Edited, Operation};
use super::relay::{Output, Relay, Relays, Request};
use crate::own_machine::jobs::assert_fails;
use crate::own_machine::own_process::{counted, in_own_process};

const REFUSED: &str = "quorate_snapshots_refused_total";
const OMITS_THE_MARK: &str = "relay::Disk` does not rebuild the disk";

fn send_vote(to: u16, candidate: u8) -> Request {
    let to = ProcessId(to);
    Request::SendVote { to, candidate }
}

/// Node 0 must stop with this cause, instead of responding.
fn assert_stops(relays: &mut Relays, request: Request, cause: &str) {
    let deployment = relays.describe().timeout(Duration::from_secs(5));
    let response = deployment.client().unwrap().submit(ProcessId(0), &request);
    assert_fails(response, "the connection was lost");
    assert_fails(relays.servers.remove(&0).unwrap().wait(), cause);
}

#[test]
fn a_node_stops_instead_of_acknowledging_a_record_that_would_change() {
    let cause = "a record cannot be stored: a value of `nodes::own_types::relay::Record`";
    in_own_process(&[cause], || {
        let mut relays = Relays::new();
        // This vote survives, and does not vouch for the next one.
        relays.submit(Request::StoreVote { candidate: 0 }).unwrap();
        assert_stops(&mut relays, Request::StoreVote { candidate: 7 }, cause);
        relays.start(0).unwrap();
    });
}

#[test]
fn a_node_stops_instead_of_sending_a_message_that_would_change() {
    let cause = "a message cannot be sent: a value of `nodes::own_types::relay::Message`";
    in_own_process(&[cause], || {
        let mut relays = Relays::new();
        // A message to the process itself is not encoded.
        relays.submit(send_vote(0, 7)).unwrap();
        assert_stops(&mut relays, send_vote(1, 7), cause);
    });
}

/// Marks the disk, lets `compact` provoke checkpoints, and restarts the node.
fn assert_keeps_its_log(compact: impl Fn(&Relays)) {
    in_own_process(&[OMITS_THE_MARK], || {
        let (mut relays, deposit) = (Relays::new(), Operation::Deposit(1));
        relays.submit(Request::Mark).unwrap();
        compact(&relays);
        relays.submit(Request::Store(Edited(deposit))).unwrap();
        relays.start(0).unwrap();
        let disk = Output::Disk {
            operations: vec![Edited(deposit)],
            is_marked: true,
        };
        assert_eq!(relays.submit(Request::Read).unwrap(), disk);
    });
}

#[test]
fn a_checkpoint_that_omits_a_field_does_not_replace_the_log_and_is_tried_again() {
    assert_keeps_its_log(|relays| {
        for _ in 0..200 {
            relays.submit(Request::Pad(100_000)).unwrap();
            if counted(REFUSED) >= 2 {
                break;
            }
        }
    });
}

#[test]
fn a_record_that_sums_up_the_log_is_appended_if_the_checkpoint_omits_a_field() {
    assert_keeps_its_log(|relays| {
        relays.submit(Request::SumUp).unwrap();
    });
}

#[test]
fn a_complete_checkpoint_replaces_the_log() {
    in_own_process(&[], || {
        let mut relays = Relays::new();
        relays.submit(Request::SumUp).unwrap();
        eventually(|| {
            for _ in 0..20 {
                relays.submit(Request::Pad(100_000)).unwrap();
            }
            relays.servers.clear();
            let is_short = relays.stored_records() < 20;
            relays.start(0).unwrap();
            is_short
        });
        assert_eq!(counted(REFUSED), 0);
    });
}

/// Checks a model with one request, and returns its failure.
fn failure_of_model(request: Request) -> Option<String> {
    let check = ProtocolModel::new(Relay)
        .request(ProcessId(0), request)
        .check()
        .sometimes("the request is done", |_, outputs| !outputs.is_empty())
        .always("there are two nodes", |nodes, _| nodes.len() == 2);
    let panic = catch_unwind(AssertUnwindSafe(|| check.assert_properties())).err()?;
    Some(*panic.downcast::<String>().unwrap())
}

#[test]
fn the_model_fails_if_a_record_or_a_message_would_change() {
    in_own_process(&[], || {
        for (request, value) in [
            (Request::StoreVote { candidate: 7 }, "the record Vote("),
            (send_vote(1, 7), "the message Vote("),
        ] {
            let failure = failure_of_model(request).expect("the model has passed");
            failure.assert_contains_all(&[value, "candidate: 7", "such as a skipped field"]);
        }
        for request in [
            Request::StoreVote { candidate: 0 },
            send_vote(1, 0),
            send_vote(0, 7),
        ] {
            assert_eq!(failure_of_model(request), None);
        }
    });
}
