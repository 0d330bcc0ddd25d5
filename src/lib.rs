//! Consensus, atomic commit and replication protocols as deterministic state machines. They include
//! Paxos, Multi-Paxos, Raft, two-phase commit and three-phase commit.
//!
//! The same code is model-checked with Stateright (`quorate-actors`) and runs on real disks and
//! sockets (`quorate-node`). This example runs Paxos in memory, with one acceptor down:
//!
//! ```
//! use quorate::cluster::Cluster;
//! use quorate::paxos::{Output, Paxos, Quorums, Request};
//!
//! // One proposer, one learner and three acceptors.
//! let paxos = Paxos::new(1, 1, Quorums::majorities(3)?)?;
//! let proposer = paxos.proposers().next().unwrap();
//! let acceptor = paxos.acceptors().next().unwrap();
//! let learner = paxos.learners().next().unwrap();
//!
//! let mut cluster = Cluster::new(paxos, 0);
//! cluster.crash(acceptor);
//! cluster.submit(proposer, Request::Propose("blue".to_owned()));
//! cluster.settle(); // Delivers messages until none is in flight.
//!
//! let chosen = Output::Chosen("blue".to_owned());
//! assert!(cluster.outputs.contains(&(learner, chosen)));
//! # Ok::<(), quorate::paxos::ConfigurationError>(())
//! ```
//!
//! # Protocols
//!
//! A [`Protocol`](protocol::Protocol) has one step function. It takes the state of a process and
//! one [`Input`](protocol::Input), such as a message, a timeout or a request. It updates the state
//! and requests [`Effects`](protocol::Effects): write a record, send a message, set a timer, or
//! emit an output to the application. A step performs no I/O and uses no clock, randomness or
//! threads. The crate is `no_std`.
//!
//! A protocol writes two kinds of record. A *forced* record must be durable before any later
//! message or output leaves the process. A *lazy* record has no such requirement. Records of
//! both kinds become durable in the order in which they were written.
//!
//! # The driver contract
//!
//! A *driver* runs a process and carries out its effects. The checked properties apply to your
//! system only if its driver follows the rules below. [`Driver`](protocol::Driver) implements them,
//! and you supply the disk, the network and the clock.
//!
//! 1. **Recover.** Start from the default [`Durable`](protocol::Protocol::Durable) value, and apply
//!    every durable record with [`DiskState::apply`](protocol::DiskState::apply). Then step the
//!    [initial state](protocol::Protocol::initial) with [`Input::Start`](protocol::Input::Start).
//! 2. **Step.** Pass one input at a time to [`Protocol::step`](protocol::Protocol::step).
//! 3. **Queue the effects.** Set and cancel timers immediately. Push all other effects, in order,
//!    into the process's [`HoldBack`](protocol::HoldBack) queue.
//! 4. **Write, then release.** Make the queue's records durable in order, in batches of any size,
//!    and report the size of each batch to the queue. Send a message or emit an output only when
//!    the queue releases it. The queue may also release a durability report. Carry out the other
//!    released effects first, and then pass the report to the process as an input.
//! 5. **Restart after a crash.** Deliver nothing to a process that is down. A crash loses the state
//!    and the queue, so begin again at rule 1. Records that were not yet reported durable may be
//!    lost, but the surviving records must be a prefix of those written.
//! 6. **Keep the clock assumptions**, if the protocol
//!    [has any](protocol::Protocol::clock_assumptions). Read the time after an input has arrived
//!    and before its step, from a clock that also runs while the machine is suspended. First fire
//!    each never-late timer that has expired by that time. Start the step's timers at that time.
//!
//! The network may lose, duplicate and reorder messages. Outputs are delivered at least once, so
//! the application must tolerate duplicates.
//!
//! # Modules
//!
//! | Module | Contents |
//! | --- | --- |
//! | [`protocol`] | The `Protocol` trait, inputs, effects, the hold-back queue and the driver |
//! | [`cluster`] | An in-memory cluster for examples and tests |
//! | [`timing`] | The durations of all timers |
//! | [`paxos`] | Single-decree Paxos |
//! | [`raft`] | Raft, which replicates a state machine |
//! | [`multi_paxos`] | Multi-Paxos, which replicates the same state machines |
//! | [`replicated_log`] | State machines, sessions, snapshots and limits for Raft and Multi-Paxos |
//! | [`roster`] | The members of a Raft cluster: addresses, disks, admission and changes |
//! | [`two_phase_commit`] | Two-phase commit with presumed abort |
//! | [`three_phase_commit`] | Three-phase commit with its termination protocol |
//! | [`atomic_commit`] | The requests and outputs that both commit protocols share |
//! | [`ledger`] | Sharded accounts, built on either commit protocol |
//! | [`registers`] | Write-once registers, built on Paxos |
//! | [`replication`] | Quorum, primary-backup, log-based and causal replication, and CRDTs |
//! | [`consistency`] | Checkers that test a history against a consistency model |

#![no_std]

extern crate alloc;
// The code that `#[derive(Permute)]` generates refers to `quorate`, even inside this crate.
extern crate self as quorate;

pub mod atomic_commit;
pub mod cluster;
pub mod codec;
pub mod consistency;
mod deployed;
pub mod ledger;
pub mod multi_paxos;
#[doc(hidden)]
pub mod mutant;
pub mod paxos;
pub mod protocol;
pub mod raft;
pub mod registers;
pub mod replicated_log;
pub mod replication;
pub mod roster;
pub mod three_phase_commit;
pub mod timing;
pub mod two_phase_commit;

/// Shows a checker whether this package has overflow checks.
#[doc(hidden)]
#[inline(never)]
pub fn increment(number: u8) -> u8 {
    number + 1
}
