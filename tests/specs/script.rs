//! How `specs/tlc` finds an instance and its spec.

use std::fs;
use std::path::Path;

use libtest_mimic::{Failed, Trial};

use super::instance::{folder, specs};
use super::{Availability, Scratch, tlc};

const SPEC: &str = "ActorFairness";
const FILE: &str = "ActorFairness.unordered.cfg";
const STATES: usize = 20;

pub fn trials(tlc: &Availability) -> [Trial; 2] {
    let found = "specs/tlc finds an instance and its spec without their folder";
    let unknown = "specs/tlc rejects an unknown instance and lists the known ones";
    [
        tlc.trial(found.to_owned(), false, needs_no_folder),
        Trial::test(unknown, rejects_an_unknown_instance),
    ]
}

fn needs_no_folder() -> Result<(), Failed> {
    let configuration = fs::read_to_string(folder(SPEC).join(FILE))?;
    let own = Scratch::of_module(SPEC, "own", "", &configuration)?;
    fs::remove_file(own.directory.join(format!("{SPEC}.tla")))?;
    for argument in [Path::new(FILE), &specs().join(FILE), &own.configuration] {
        assert_eq!(tlc::run(argument, None)?.distinct, STATES);
    }
    Ok(())
}

fn rejects_an_unknown_instance() -> Result<(), Failed> {
    for (name, listed) in [
        ("Raft.tow.cfg", "specs/raft/Raft.two.cfg"),
        ("Rat.two.cfg", "specs/raft/Raft.*.cfg"),
    ] {
        let error = tlc::run(Path::new(name), None).expect_err("an unknown instance");
        for expected in ["exit status: 1", &format!("no instance {name};"), listed] {
            assert!(error.contains(expected), "{error}");
        }
    }
    Ok(())
}
