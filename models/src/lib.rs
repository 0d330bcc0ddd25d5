//! The models of Quorate's protocols: applications, properties, instances and mutants.
//!
//! * [`two_phase_commit`], [`three_phase_commit`], [`paxos`] and [`raft`] are the core protocols.
//! * [`atomic_commit`] has the application and the properties that the commit protocols share.
//! * [`ledger`] is accounts over shards, above one of the commit protocols.
//! * [`registers`] is write-once registers, above Paxos. [`register`] is their specification.
//! * [`replication`] is replicated objects, and the atlas of their guarantees.
//! * [`sketches`] is three protocols as a textbook prints them.
//! * [`museum`] lists bugs of public implementations of Raft.
//! * [`catalogue`] lists all models for the command line, with help from [`mod@entry`] and
//!   [`mutant`].
//!
//! The environment that they run in is the package [`quorate_system`]. Depend on that package to
//! check a protocol of your own. Its modules are re-exported here.

pub use quorate_system as system;
pub use quorate_system::{actor, adversary, cost, framework, other_words, reduction};

pub mod atomic_commit;
pub mod catalogue;
pub mod entry;
pub mod ledger;
pub mod museum;
pub mod mutant;
pub mod paxos;
pub mod raft;
pub mod register;
pub mod registers;
pub mod replication;
pub mod sketches;
pub mod three_phase_commit;
pub mod two_phase_commit;
