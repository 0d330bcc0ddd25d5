//! A disk with less free space than a snapshot needs.

use std::cell::Cell;
use std::fs;
use std::path::Path;
use std::process::Command;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use quorate_node::environment::sleep;
use quorate_node::key_value::{self, Client, MemberSettings, PROTOCOL, Session};
use quorate_node::storage::{DiskSpace, free_bytes};
use quorate_simulation::harness::{self, CLUSTER, Defects};
use quorate_simulation::{Event, Outcome, Violation};
use quorate_test_support::{Cluster, Running, Text, eventually, quorate};

fn key(number: u8) -> Bytes {
    vec![number].into()
}

fn value() -> Bytes {
    vec![1; 20_000].into()
}

/// Starts a simulated node, and stores 1 MB in 50 keys. Each start reads `snapshot_bytes`.
async fn start_and_fill(snapshot_bytes: Rc<Cell<u64>>) -> Session {
    let cluster = harness::Cluster::start(harness::directed_plan(), 1, move |boot| {
        let mut settings = MemberSettings::default();
        settings.service.snapshot_bytes = snapshot_bytes.get();
        Box::pin(async move {
            let mut site = boot.site(PROTOCOL).await?;
            site.settings = Default::default();
            settings.disk = DiskSpace::watch(Path::new("data"), 1 << 17);
            boot.run(key_value::assemble(site, settings).await?).await
        })
    });
    let client = Client::new(CLUSTER, cluster.addresses.clone(), Duration::from_secs(10));
    let mut session = Arc::new(client).session().await.unwrap();
    for number in 0..50 {
        session.put(key(number), value()).await.unwrap();
    }
    session
}

#[test]
fn snapshots_that_follow_each_other_at_once_need_space_for_only_two_copies() {
    // redb touches new blocks of its sparse file although it has free pages. At this size, most
    // seeds therefore postpone a snapshot until the file has shrunk, with only one copy stored.
    let outcome = harness::simulate(2, Defects::default(), async {
        let snapshot_bytes = Rc::new(Cell::new(300_000));
        let mut session = start_and_fill(Rc::clone(&snapshot_bytes)).await;
        let _filled = harness::leave_free(0, 2_800_000);
        snapshot_bytes.set(1);
        harness::kill(0);
        for _ in 0..40 {
            session.put(key(0), value()).await.unwrap();
        }
    });
    assert_eq!(outcome.violations, [].into());
    assert_eq!(outcome.events.get(&Event::BlobPostponed), None);
    assert!(outcome.events[&Event::LogReplaced] > 10);
}

/// Stores 1 MB, leaves 0.5 MB free, and restarts the node with a snapshot due. Then reads, makes
/// room, and writes.
fn outgrow_simulated_disk(defects: Defects, deletes: bool) -> Outcome {
    harness::simulate(0, defects, async move {
        let snapshot_bytes = Rc::new(Cell::new(u64::MAX));
        let mut session = start_and_fill(Rc::clone(&snapshot_bytes)).await;
        let client = Arc::clone(session.client());
        let filled = harness::leave_free(0, 500_000);
        snapshot_bytes.set(500_000);
        harness::kill(0);
        sleep(Duration::from_secs(2)).await;
        assert_eq!(client.get(key(0)).await.expect("a read"), Some(value()));
        let refusal = session.put(key(0), value()).await.unwrap_err();
        assert!(refusal.why().contains("disk is nearly full"), "{refusal}");
        if deletes {
            for number in 1..50 {
                assert!(session.delete(key(number)).await.unwrap());
            }
        } else {
            drop(filled);
        }
        sleep(Duration::from_secs(5)).await;
        session.put(key(0), value()).await.unwrap();
    })
}

#[test]
fn a_snapshot_that_does_not_fit_waits_until_keys_are_deleted_or_space_is_freed() {
    for deletes in [true, false] {
        let outcome = outgrow_simulated_disk(Defects::default(), deletes);
        assert_eq!(outcome.violations, [].into());
        assert!(outcome.events[&Event::BlobPostponed] > 0);
    }
    let mut defects = Defects::default();
    defects.hides_full_disks = true;
    let violations = outgrow_simulated_disk(defects, true).violations;
    assert!(
        violations.contains_key(&Violation::ReserveUsedUp),
        "{violations:?}"
    );
}

struct Mounted<'a>(&'a Path);

impl Drop for Mounted<'_> {
    fn drop(&mut self) {
        Command::new("umount")
            .arg("--lazy")
            .arg(self.0)
            .status()
            .unwrap();
    }
}

#[test]
#[ignore = "needs root: .ci/nightly runs it"]
fn a_restored_node_on_a_small_disk_keeps_its_reserve_and_says_how_much_space_it_needs() {
    let (source, cluster) = (Cluster::made(&["--nodes", "1"]), Cluster::new());
    let [value, backup] = ["value", "backup"].map(|name| source.data().join(name));
    let [value, backup] = [&value, &backup].map(|it| it.to_str().unwrap());
    fs::write(value, vec![b'x'; 1_000_000]).unwrap();
    let keys = Vec::from_iter((0..32).map(|key: u8| key.to_string()));
    let _source = source.start(0);
    keys.iter()
        .for_each(|key| drop(source.prints(0, ["put", key, "--from", value])));
    source.prints(0, ["backup", "--to", backup]);

    let data = cluster.data();
    fs::create_dir(&data).unwrap();
    let mut mount = Command::new("mount");
    let mounted = mount
        .args(["-t", "tmpfs", "-o", "size=62m", "tmpfs"])
        .arg(&data)
        .status();
    assert!(mounted.unwrap().success(), "only root can mount a disk");
    let _mounted = Mounted(&data);
    let mut restore = quorate([
        "restore",
        "--no-tls",
        "--nodes",
        "1",
        "--room-bytes",
        "0",
        "--from",
        backup,
    ]);
    let port = cluster.addresses()[0].port().to_string();
    restore.args(["--port", &port, "--directory"]).arg(&data);
    assert!(restore.output().unwrap().status.success());
    cluster.edit("snapshot-bytes = 67108864", "snapshot-bytes = 4194304");
    cluster.edit("reserve-bytes = 268435456", "reserve-bytes = 16777216");

    let put = || cluster.ask(["put", "0", "--from", value]).status.code();
    let mut node = cluster.start(0);
    eventually(|| put() == Some(4));
    node.says("is postponed until")
        .assert_contains(" MiB more are free");
    assert!(free_bytes(&data).unwrap() >= 16 << 20);
    drop(node);
    let _node = Running::start(cluster.serve(0));
    assert_eq!(cluster.prints(0, ["get", "31"]).len(), 1_000_001);
    keys[2..]
        .iter()
        .for_each(|key| drop(cluster.prints(0, ["delete", key])));
    eventually(|| free_bytes(&data).unwrap() > 50 << 20 && put() == Some(0));
}
