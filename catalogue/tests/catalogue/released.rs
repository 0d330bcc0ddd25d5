//! The released types of entries, which have only the released parameters.

use quorate_checker::entry::Entry;
use quorate_models::{catalogue, ledger, paxos, raft, two_phase_commit};

#[test]
fn a_released_entry_lists_the_instances_that_need_no_added_flag_and_no_subsumption() {
    let entries: [(&dyn Entry, _, _); 4] = [
        (
            &two_phase_commit::entry::TwoPhaseCommitEntry,
            "gone-for-good",
            "five",
        ),
        (&paxos::entry::PaxosEntry, "duel", "back-off-three"),
        (&raft::entry::RaftEntry, "split-votes", "three-terms"),
        (&ledger::entry::LedgerEntry, "two-transfers", "refinement"),
    ];
    for (released, kept, added) in entries {
        let has = |entry: &dyn Entry, name| entry.instances().iter().any(|it| it.instance == name);
        let whole = catalogue::model(released.name()).unwrap();
        assert!(has(released, kept) && !has(released, added) && has(whole, added));
        let mut mutants = whole.mutants();
        mutants.retain(|it| {
            !["two-commands", "unlocks", "snapshot-restart", "ties"].contains(&it.instance)
        });
        assert_eq!(released.mutants().len(), mutants.len());
    }
}
