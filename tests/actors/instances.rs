//! The commands that are printed from the instances.

use itertools::Itertools;
use quorate_actors::multi_paxos::MultiPaxosFamily;
use quorate_actors::paxos::PaxosFamily;
use quorate_actors::raft::RaftFamily;
use quorate_actors::two_phase_commit::TwoPhaseCommitFamily;
use quorate_checker::entry::{Family, Offered, Purpose};
use serde_json::json;

use crate::sizes::models;

fn assert_that_flags_parse_back<F: Family>(family: &F) {
    use quorate_checker::entry::Entry;
    for listed in Entry::instances(family) {
        let mut selection = family.selection();
        selection.flags = listed.flags.clone();
        let parsed = family.parameters(&selection, Purpose::Check).unwrap();
        assert_eq!(json!(parsed), listed.parameters, "{}", listed.instance);
    }
}

#[test]
fn the_flags_that_are_printed_for_each_instance_parse_back_to_its_parameters() {
    assert_that_flags_parse_back(&TwoPhaseCommitFamily);
    assert_that_flags_parse_back(&PaxosFamily);
    assert_that_flags_parse_back(&RaftFamily::NEW);
    assert_that_flags_parse_back(&MultiPaxosFamily::NEW);
}

#[test]
fn no_two_instances_of_a_protocol_have_the_same_name_or_the_same_command() {
    for model in models() {
        let names = model.entry.instances().into_iter().map(|it| it.instance);
        assert_eq!(names.duplicates().collect_vec(), [""; 0]);
        let commands = model.rows().into_iter().map(|row| row.command);
        assert_eq!(commands.duplicates().collect_vec(), [""; 0]);
    }
}
