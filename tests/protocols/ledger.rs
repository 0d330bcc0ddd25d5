//! Accounts over shards: where each is, and who takes whose word. Every run of small ledgers, and bugs, are in `cargo catalogue`.

use quorate::atomic_commit::{COORDINATOR, Decision, TransactionId};
use quorate::cluster::Cluster;
use quorate::ledger::{AtomicCommit, Change, Ledger, Message, Obstacle, Output, Request};
use quorate::protocol::{ProcessId, Protocol};
use quorate::three_phase_commit::ThreePhaseCommit;
use quorate::two_phase_commit::TwoPhaseCommit;
use quorate_protocol_tests::addressed;

fn ledger() -> Ledger<TwoPhaseCommit> {
    Ledger::new(TwoPhaseCommit::new(2).unwrap())
}

/// As the models rely on.
#[test]
fn accounts_are_at_both_shards() {
    let ledger = ledger();
    assert_ne!(ledger.shard("a"), ledger.shard("b"));
}

#[test]
fn only_a_shard_has_balances_and_only_a_coordinator_transfers() {
    let ledger = ledger();
    assert_eq!(ledger.name(ProcessId(0)), "coordinator");
    assert_eq!(ledger.name(ProcessId(2)), "shard 2");
}

fn change(account: &str) -> Change {
    Change {
        account: account.to_owned(),
        by: 1,
    }
}

#[test]
fn a_transfer_without_changes_or_with_two_of_one_account_is_refused() {
    for changes in [vec![], vec![change("a"), change("b"), change("a")]] {
        let mut cluster = Cluster::new(ledger(), 0);
        cluster.submit(COORDINATOR, Request::Transfer { ticket: 7, changes });
        let refused = Output::Finished {
            ticket: 7,
            transaction: None,
            decision: Decision::Abort,
            obstacle: Some(Obstacle::Malformed),
        };
        assert_eq!(cluster.outputs, [(COORDINATOR, refused)]);
        assert!(cluster.in_flight.is_empty());
    }
}

#[test]
fn whoever_has_too_little_is_told_so_at_once() {
    let mut cluster = Cluster::new(ledger(), 0);
    let withdrawal = Change {
        by: -1,
        ..change("a")
    };
    let changes = vec![withdrawal, change("b")];
    cluster.submit(COORDINATOR, Request::Transfer { ticket: 7, changes });
    // No timer expires meanwhile.
    cluster.settle();
    let finished = cluster.outputs.iter().find_map(|(_, output)| match output {
        Output::Finished {
            decision, obstacle, ..
        } => Some((*decision, obstacle.clone())),
        _ => None,
    });
    let account = "a".to_owned();
    let insufficient = Some(Obstacle::Insufficient { account });
    assert_eq!(finished, Some((Decision::Abort, insufficient)));
}

#[test]
fn a_shard_takes_work_from_the_coordinator_alone() {
    let mut cluster = Cluster::new(ledger(), 0);
    let [shard, other] = [1, 2].map(ProcessId);
    let transaction = TransactionId {
        epoch: 1,
        number: 1,
    };
    let work = Message::Work {
        transaction,
        changes: vec![change("a")],
    };
    for (from, responses) in [(other, 0), (COORDINATOR, 1)] {
        cluster.deliver(addressed(from, shard, work.clone()));
        assert_eq!(cluster.in_flight.len(), responses);
    }
    // Nor does another take it away.
    let before = cluster.state(shard).cloned();
    cluster.deliver(addressed(other, shard, Message::Abandon { transaction }));
    assert!(cluster.state(shard).cloned() == before);
}

#[test]
fn a_shard_knows_the_balances_of_its_own_accounts_alone() {
    let mut cluster = Cluster::new(ledger(), 0);
    let own = cluster.protocol().shard("a");
    for shard in [1, 2].map(ProcessId) {
        let account = "a".to_owned();
        cluster.submit(shard, Request::Balance { ticket: 7, account });
        let balance = if shard == own {
            Ok(0)
        } else {
            Err(Obstacle::Role)
        };
        let told = Output::Balance { ticket: 7, balance };
        assert_eq!(cluster.outputs.pop(), Some((shard, told)));
    }
}

#[test]
fn declined_transfers_leave_nothing_in_memory_or_on_disk() {
    fn decline<P: AtomicCommit>(commitment: P) {
        let mut cluster = Cluster::new(Ledger::new(commitment), 0);
        // The coordinator counts its transactions, so only its disk stays equal.
        let remembered = |cluster: &Cluster<Ledger<P>>| {
            let state = |process| cluster.state(ProcessId(process)).unwrap().clone();
            (cluster.protocol().durable(&state(0)), state(1), state(2))
        };
        cluster.settle();
        let before = remembered(&cluster);
        for ticket in 0..3 {
            // One shard declines, and the other one works.
            let mut changes = vec![change("a"), change("b")];
            changes[0].by = -1;
            cluster.submit(COORDINATOR, Request::Transfer { ticket, changes });
            cluster.settle();
            assert_eq!(remembered(&cluster), before);
        }
    }
    decline(TwoPhaseCommit::new(2).unwrap());
    decline(ThreePhaseCommit::new(2).unwrap());
}
