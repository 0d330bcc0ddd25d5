//! Abstract two-phase commit, Paxos and Raft, with safety proofs for any number of nodes.
//!
//! A [`Specification`] has relations, guarded actions, properties and an inductive invariant. Two
//! back ends read it:
//!
//! * [`prove`] asks a [`Solver`] whether the invariant is inductive and implies the properties.
//! * An [`Evaluator`] performs actions on finite states. The model checker uses it to check that
//!   each step of the Rust code is a sequence of abstract actions.
//!
//! ```
//! use quorate_proofs::{Evaluator, Specification};
//!
//! let lock = Specification::parse(
//!     r#"sort client: C, D
//!        relation holds(client)
//!        action acquire(c: client)
//!            require "The lock is free." not holds(C)
//!            add holds(c)
//!        invariant "At most one client holds the lock." holds(C) and holds(D) implies C = D"#,
//! )?;
//! let evaluator = Evaluator::new(lock, &[]);
//! let mut state = evaluator.initial();
//! assert_eq!(evaluator.perform(&mut state, "acquire", &[1]), Ok(()));
//! assert_eq!(evaluator.perform(&mut state, "acquire", &[2]), Err("The lock is free."));
//! # Ok::<(), quorate_proofs::SpecificationError>(())
//! ```
//!
//! `docs/evidence/proofs.md` describes the language.

mod counterexample;
mod evaluate;
mod fragment;
mod parallel;
mod parse;
mod proof;
mod query;
mod reachability;
mod smt;
mod solver;
mod specification;
mod tokens;
mod verdict;

pub use counterexample::Counterexample;
pub use evaluate::{Element, Evaluator, State, Tuple};
pub use proof::{prove, prove_with_warnings};
pub use solver::{Solver, SolverError};
pub use specification::{Specification, SpecificationError};
pub use verdict::{Failure, Proof, Warning};

/// The text of the abstract two-phase commit.
pub const TWO_PHASE_COMMIT: &str = include_str!("protocols/two_phase_commit.spec");
/// The text of the abstract Paxos.
pub const PAXOS: &str = include_str!("protocols/paxos.spec");
/// The text of the abstract Raft.
pub const RAFT: &str = include_str!("protocols/raft.spec");

/// Each abstract protocol, with the name of its model.
pub const PROTOCOLS: &[(&str, &str)] = &[
    ("two-phase-commit", TWO_PHASE_COMMIT),
    ("paxos", PAXOS),
    ("raft", RAFT),
];
