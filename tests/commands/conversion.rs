//! Conversions between store formats, on a simulated file system.

use std::cell::Cell;
use std::path::Path;
use std::rc::Rc;
use std::time::Duration;

use quorate::protocol::ProcessId;
use quorate::two_phase_commit::{Record, TransactionId, TwoPhaseCommit};
use quorate_node::environment::sleep;
use quorate_node::storage::{Batch, Store};
use quorate_simulation::harness::{self, Cluster, Defects};
use quorate_simulation::{Plan, Protocol};
use quorate_test_support::quorate;

const ME: ProcessId = ProcessId(0);

#[derive(Default)]
struct Progress {
    has_written: Cell<bool>,
    has_converted: Cell<bool>,
    has_read_back: Cell<bool>,
}

/// Writes records, converts the store there and back, and cuts the power after so many changes of
/// the disk. Returns whether the conversions had finished by then.
fn convert_until(seed: u64, changes: u32) -> bool {
    let progress = Rc::new(Progress::default());
    let shared = Rc::clone(&progress);
    let outcome = harness::simulate(seed, Defects::default(), async move {
        Cluster::start(Plan::new(seed, Protocol::Paxos), 1, move |boot| {
            let progress = Rc::clone(&shared);
            Box::pin(async move {
                let mut store = boot.site("test").await?.store;
                let records = [1, 2, 3].map(|number| Record::Committed {
                    transaction: TransactionId { epoch: 1, number },
                });
                if progress.has_written.replace(true) {
                    let read = store.read::<TwoPhaseCommit>(ME)?;
                    progress.has_read_back.set(read == records);
                    return std::future::pending().await;
                }
                for record in &records {
                    let mut batch = Batch::new();
                    batch.append::<TwoPhaseCommit>(ME, record)?;
                    store.write(batch)?;
                }
                drop(store);
                let _fuse = harness::crash_after(0, changes, harness::cut_power);
                Store::remove_log_file(Path::new("data"))?;
                Store::add_log_file(Path::new("data"), 8192)?;
                progress.has_converted.set(true);
                harness::cut_power(0);
                std::future::pending().await
            })
        });
        sleep(Duration::from_secs(1)).await;
    });
    let place = format!("seed {seed}, after {changes} changes");
    assert_eq!(outcome.violations, [].into(), "{place}");
    assert!(progress.has_read_back.get(), "{place}");
    progress.has_converted.get()
}

#[test]
fn a_power_cut_at_any_point_of_either_conversion_loses_no_record() {
    for seed in 0..4 {
        let cuts = (0..).take_while(|changes| !convert_until(seed, *changes));
        assert!(cuts.count() > 50);
    }
}

#[test]
#[ignore = "needs root: .ci/nightly runs it"]
fn the_files_that_root_adds_to_a_store_belong_to_its_owner() {
    use std::os::unix::fs::{MetadataExt, chown};
    let cluster = quorate_test_support::Cluster::made(&["--nodes", "1"]);
    let convert = |flag| {
        let mut command = quorate(["convert", flag, "--directory"]);
        assert!(
            command
                .arg(cluster.node(0))
                .output()
                .unwrap()
                .status
                .success()
        );
    };
    convert("--downgrade");
    std::fs::remove_file(cluster.node(0).join("quorate.mark")).unwrap();
    chown(cluster.node(0).join("quorate.redb"), Some(1234), Some(5678)).expect("root");
    convert("--room-bytes=4096");
    for name in ["quorate.wal", "quorate.mark"] {
        let file = cluster.node(0).join(name).metadata().unwrap();
        let found = (file.uid(), file.gid(), file.mode() & 0o777);
        assert_eq!(found, (1234, 5678, 0o600), "{name}");
    }
}
