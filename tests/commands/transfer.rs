//! Leadership transfer: on request, and when the leader's node is stopped.

use std::fs;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use quorate::protocol::ProcessId;
use quorate_node::key_value::Client;
use quorate_test_support::{Cluster, Running, serve};
use rustix::process::Signal;
use tokio::sync::mpsc;

use crate::load::Writers;
use crate::status::led_by_the_second;

/// An election timeout of ten minutes, in milliseconds: without a transfer, no such node would campaign.
pub const NEVER: u32 = 600_000;

/// A cluster led by node 0. The others have this election timeout, in milliseconds.
pub fn led_by_the_first(election: u32) -> (Cluster, Vec<Running>) {
    let cluster = Cluster::new();
    cluster.run().stop();
    let text = fs::read_to_string(cluster.file()).unwrap();
    let patient = text.replace(
        "election-milliseconds = 300",
        &format!("election-milliseconds = {election}"),
    );
    assert_ne!(text, patient, "{text}");
    let file = cluster.data().join("patient.toml");
    fs::write(&file, patient).unwrap();
    let start = |others: &Path| {
        Vec::from_iter((0..3).map(|node| {
            let data = cluster.data().join(format!("node-{node}"));
            let file = match node {
                0 => cluster.file(),
                _ => others.to_owned(),
            };
            Running::start_until(serve(&file, node, &data), "serving")
        }))
    };
    // Only node 0 will campaign, so its log must not lag: it leads, and stops after the others.
    let mut nodes = start(&cluster.file());
    cluster.prints(0, ["transfer-leadership", "--to", "0"]);
    nodes.truncate(1);
    nodes.remove(0).stop();
    let nodes = start(&file);
    cluster.prints(0, ["put", "key", "value"]);
    (cluster, nodes)
}

#[test]
fn leadership_goes_where_it_is_sent() {
    let (cluster, mut nodes) = led_by_the_first(NEVER);
    let transfer = |to: &[&str], status| {
        let arguments = ["transfer-leadership"].into_iter();
        cluster.prints(status, arguments.chain(to.iter().copied()))
    };
    for to in ["2", "1", "1", "0"] {
        assert_eq!(
            transfer(&["--to", to], 0),
            format!("node {to} is the leader\n")
        );
        assert_eq!(cluster.prints(0, ["get", "key"]), "value\n");
    }
    assert_ne!(transfer(&[], 0), "node 0 is the leader\n");
    transfer(&["--to", "0"], 0);
    // A transfer to a node that is down fails.
    nodes.remove(2);
    let output = cluster.ask(["transfer-leadership", "--to", "2"]);
    assert_eq!(output.status.code(), Some(4), "{output:?}");
    let told = String::from_utf8(output.stderr).unwrap();
    assert!(told.contains("leadership was not transferred"), "{told}");
    cluster.prints(0, ["put", "key", "other"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_that_is_told_to_stop_hands_over_first_and_every_write_is_answered() {
    let (cluster, mut nodes) = led_by_the_first(NEVER);
    let patience = Duration::from_secs(20);
    let client = Arc::new(Client::new(&cluster.name(), cluster.addresses(), patience));
    let is_over = Arc::new(AtomicBool::new(false));
    // Every writer has written once before the leader is told to stop.
    let (has_written, mut written_once) = mpsc::channel(4);
    let writers = (0..4).map(|writer| {
        let (client, is_over) = (Arc::clone(&client), Arc::clone(&is_over));
        let has_written = has_written.clone();
        tokio::spawn(async move {
            let mut session = client.session().await.unwrap();
            for written in 0.. {
                // The last write begins after the new leader has been seen.
                let is_last = is_over.load(Ordering::Relaxed);
                let key = format!("{writer}-{written}");
                session.put(key.into(), "value".into()).await.unwrap();
                if written == 0 {
                    has_written.send(()).await.unwrap();
                }
                if is_last {
                    break;
                }
            }
        })
    });
    let writers: Vec<_> = writers.collect();
    drop(has_written);
    for _ in &writers {
        written_once.recv().await.unwrap();
    }
    let before = client.status(ProcessId(0)).await.unwrap();
    assert_eq!(before.leader, Some(ProcessId(0)));
    nodes[0].child.signal(Signal::TERM);
    assert!(nodes[0].ends().0.success());
    // Another node led before the old leader's process ended.
    let after = client.status(ProcessId(1)).await.unwrap();
    assert_eq!(after.term, before.term + 1);
    assert!(after.leader.is_some_and(|leader| leader.0 > 0), "{after:?}");
    client.get("0-0".into()).await.unwrap();
    is_over.store(true, Ordering::Relaxed);
    for writer in writers {
        writer.await.unwrap();
    }
}

#[test]
fn under_write_load_every_successful_transfer_begins_a_new_term() {
    let (cluster, _nodes) = led_by_the_first(NEVER);
    // Away from node 0, which alone would give up a slow transfer.
    cluster.prints(0, ["transfer-leadership", "--to", "1"]);
    // Terms, not leaders: after a timeout the client retries, and leadership may then move back.
    let term = || {
        let status = cluster.ask(["status", "--format", "json"]).stdout;
        let nodes = serde_json::Deserializer::from_slice(&status).into_iter::<serde_json::Value>();
        nodes
            .filter_map(|node| node.unwrap()["term"].as_u64())
            .max()
    };
    let writers = Writers::start(&cluster);
    for _ in 0..20 {
        let before = term();
        if cluster.ask(["transfer-leadership"]).status.success() {
            assert!(term() > before);
        }
    }
    assert!(!writers.finish().is_empty());
}

#[test]
fn a_leader_without_a_quorum_does_not_confirm_a_transfer_to_itself() {
    let (cluster, mut nodes) = led_by_the_second(NEVER);
    drop((nodes.remove(2), nodes.remove(0)));
    cluster.prints(3, ["transfer-leadership", "--to", "1", "--timeout", "1"]);
}
