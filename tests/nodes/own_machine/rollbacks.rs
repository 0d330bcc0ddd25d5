//! A node of a user's machine that is started on an older copy of its directory.

use std::fs;

use quorate_node::state_machine::Error;
use quorate_node::storage::Contradiction;
use quorate_test_support::{Text, eventually};

use super::jobs::Command;
use super::served::{Log, Served, on_both_logs};

on_both_logs! {
    a_follower_on_an_older_copy_stops_with_advice_that_fits_its_log,
}

fn a_follower_on_an_older_copy_stops_with_advice_that_fits_its_log(log: Log) {
    let mut served = Served::new(log.of(3), 0);
    let directory = served.directory.path().join("node-2");
    let copy = directory.with_extension("copy");
    fs::create_dir(&copy).unwrap();
    for file in fs::read_dir(&directory).unwrap() {
        let file = file.unwrap();
        fs::copy(file.path(), copy.join(file.file_name())).unwrap();
    }
    for node in 0..3 {
        served.start(node).unwrap();
    }
    served.elect(0);
    served.execute(Command::Add("job".into()));
    eventually(|| served.status(0).matched.iter().all(|(_, index)| *index > 0));
    served.stop(2);
    fs::remove_dir_all(&directory).unwrap();
    fs::rename(&copy, &directory).unwrap();

    let stopped = served.start(2).and_then(|()| {
        let node = served.nodes.remove(&2).unwrap();
        served.run(node.wait())
    });
    for error in [stopped.unwrap_err(), served.start(2).unwrap_err()] {
        let text = error.to_string();
        let Error::Contradicted { cause, .. } = error else {
            panic!("{text}");
        };
        assert!(matches!(cause, Contradiction::OlderCopy(_)), "{text}");
        assert_eq!(text.contains("Client::replace"), matches!(log, Log::Raft));
        text.assert_lacks("backup");
    }
    assert_eq!(served.execute(Command::Add("job".into())), 2);
}
