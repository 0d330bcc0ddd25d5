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
//! # The language
//!
//! In this section, `prove` is the command `cargo catalogue prove`.
//!
//! * `sort NAME: X, Y`: A non-empty set of any size, and the variables that range over it.
//! * `sort NAME ordered: X`: A totally ordered sort. It has `<`, `<=`, `>`, `>=` and the least
//!   element `0`.
//! * `sort NAME of SORT: X`: A family of subsets of `SORT`, such as quorums. `in` tests membership.
//! * `relation NAME(SORT, …)`: A relation with up to four arguments, none of them a set.
//! * `define NAME(x: SORT, …) = FORMULA`: An abbreviation.
//! * `axiom "…" FORMULA`: An assumption about the sorts. `prove` prints it, because it may exclude
//!   some sizes of a sort.
//! * `assumption "…"`: A modelling assumption in prose, such as which faults can occur. `prove`
//!   only prints it.
//! * `initially "…" FORMULA`: A condition on the initial state. A relation starts empty unless such
//!   a condition mentions it. A relation that is mentioned may start with any contents that satisfy
//!   all the conditions.
//! * `action NAME(x: SORT, …)`: An action. Its `require "…" FORMULA`, `remove` and `add` lines
//!   follow in this order.
//! * `add NAME(…) if FORMULA`: Adds the matching tuples; `remove` removes them. The optional
//!   condition reads the state before the action, and has no quantifiers.
//! * `invariant "…" FORMULA`: A conjunct of the inductive invariant.
//! * `property "…" FORMULA`: A consequence of the invariant.
//!
//! A relation, definition or action without parameters needs no parentheses. `=` and `!=` compare
//! two elements of the same sort. They cannot compare sets, such as quorums.
//!
//! In order of decreasing precedence, the operators are `not`, `and`, `or`, and then `implies` and
//! `iff`. `forall X, Y.` and `exists X.` extend as far right as possible. A variable without a
//! quantifier is universally quantified over its whole statement. `#` begins a comment.
//!
//! Every specification must be in EPR with stratified quantifier alternations, a decidable fragment
//! of first-order logic. For example, if one formula says that each server has a quorum and another
//! that each quorum has a server, `prove` refuses the specification and prints the cycle between
//! the two sorts.
//!
//! # Vacuous proofs
//!
//! A proof fails if the axioms contradict the initial conditions, if no action can change the
//! initial state, or if an action is provably never enabled. [`prove`] reports these
//! findings as warnings:
//!
//! * An action's updates provably never change the state.
//! * A sort can have only one element.
//! * An action with updates has a guard that the invariant does not need.
//! * A bounded search does not reach an action. The bounds grow until they cover all runs of 10
//!   steps with 4 elements of each sort, or until a search takes over 10 s. The warning states the
//!   largest bounds that were fully searched.
//!
//! If the solver times out or answers *unknown*, the proof normally fails. Two kinds of query give
//! only a warning instead: the check for unnecessary guards, and a bounded search with larger
//! bounds than the initial ones.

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
pub use proof::prove;
pub use solver::{Solver, SolverError};
pub use specification::{Specification, SpecificationError};
pub use verdict::{Failure, Proof, Warning};

/// The source of the two-phase commit specification.
pub const TWO_PHASE_COMMIT: &str = include_str!("protocols/two_phase_commit.spec");
/// The source of the Paxos specification.
pub const PAXOS: &str = include_str!("protocols/paxos.spec");
/// The source of the Raft specification.
pub const RAFT: &str = include_str!("protocols/raft.spec");

/// All specifications, as `(model name, source)`.
pub const PROTOCOLS: &[(&str, &str)] = &[
    ("two-phase-commit", TWO_PHASE_COMMIT),
    ("paxos", PAXOS),
    ("raft", RAFT),
];
