//! A membership change that is under way must not cost the cluster its quorum.

use std::{fs, thread};

use quorate_test_support::{Cluster, Running, free_address, in_shell};

#[test]
fn a_learner_whose_disk_cannot_hold_the_data_is_not_promoted() {
    let cluster = Cluster::made(&["--nodes", "1"]);
    let _leader = cluster.start(0);
    let value = cluster.data().join("value");
    fs::write(&value, vec![b'x'; 1 << 20]).unwrap();
    for key in 0..12 {
        cluster.rows(&format!("put {key} --from {}", value.display()));
    }
    cluster.rows(&format!("member add {} --no-wait", free_address()));
    // Its file cannot grow beyond 6 MiB, in blocks of 512 bytes.
    let limited = in_shell("trap '' XFSZ; ulimit -f 12288", &cluster.join(1));
    let (_, error) = Running::start(limited).ends();
    assert!(error.contains("File too large"), "{error}");
    cluster.prints(0, ["put", "key", "value"]);
    assert_eq!(cluster.rows("member list")[1]["role"], "learner");
    cluster.rows("member remove 1");
    assert_eq!(cluster.members(), [0]);
}

/// Begins to replace node 2, restarts it with its data, and kills node 1.
fn writes_with_the_returned_member(leader: usize) {
    let cluster = Cluster::made(&[]);
    let mut nodes = cluster.serve_all();
    drop(nodes.pop());
    cluster.rows("member replace 2 --no-wait");
    cluster.elect(leader);
    let _returned = cluster.start(2);
    drop(nodes.pop());
    cluster.prints(0, ["put", "key", "value"]);
}

#[test]
fn a_member_that_returns_during_its_replacement_counts_for_commits() {
    writes_with_the_returned_member(0);
}

#[test]
fn a_member_that_returns_during_its_replacement_counts_for_elections() {
    writes_with_the_returned_member(1);
}

#[test]
fn of_two_concurrent_additions_one_succeeds_and_the_other_is_refused() {
    let cluster = &Cluster::made(&[]);
    let _nodes = cluster.serve_all();
    // The requests do not overlap in every round.
    for learner in 3..8 {
        let mut outputs = thread::scope(|scope| {
            let add = |address: String| {
                scope.spawn(move || cluster.ask(["member", "add", &address, "--no-wait"]))
            };
            let additions = [free_address(), free_address()].map(add);
            additions.map(|addition| addition.join().unwrap())
        });
        outputs.sort_by_key(|output| output.status.code());
        let statuses = outputs.each_ref().map(|output| output.status.code());
        assert_eq!(statuses, [Some(0), Some(4)], "{outputs:?}");
        // A timeout has the same exit status as a refusal, but does not name the learner.
        let cancel = format!("member remove {learner}");
        let error = String::from_utf8_lossy(&outputs[1].stderr);
        assert!(error.contains(&cancel), "{error}");
        cluster.rows(&cancel);
    }
}
