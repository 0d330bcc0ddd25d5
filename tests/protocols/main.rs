//! What each protocol does, one sentence at a time: its processes stepped by hand, without an environment.

mod data_types;
mod driver;
mod harness;
mod ledger;
mod multi_paxos;
mod observed;
mod paxos;
mod process_set;
mod raft;
mod raft_allocations;
mod registers;
mod replication;
mod rollbacks;
mod senders;
mod setters;
mod slow_links;
mod three_phase_commit;
mod timing;
mod two_phase_commit;
mod two_phase_commit_messages;
mod two_phase_commit_recovery;
