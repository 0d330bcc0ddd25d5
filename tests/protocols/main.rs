//! What each protocol does, one sentence at a time: its processes stepped by hand, without an environment.

mod consistency;
mod data_types;
mod driver;
mod forged_numbers;
mod harness;
mod ledger;
mod paxos;
mod process_set;
mod raft;
mod raft_allocations;
mod registers;
mod replication;
mod senders;
mod strange_messages;
mod three_phase_commit;
mod two_phase_commit;
mod two_phase_commit_messages;
mod two_phase_commit_recovery;
