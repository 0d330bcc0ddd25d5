//! Checks that each step of an actor model is a sequence of actions of a proved abstract protocol.
//!
//! The check runs the actors, the network, the faults, the bounds and the hints of an existing
//! model. It replaces only the history and the properties:
//!
//! * `observed.rs` makes each actor report its disk whenever a record becomes durable.
//! * `history.rs` holds the abstract state. A `Mapping` turns each request, message, output and
//!   change of a disk into abstract actions, whose guards the evaluator of [`quorate_proofs`] checks.
//! * `check.rs` demands that no guard fails, and that the processes agree with the abstract state.
//!
//! Each protocol has a file with its `Mapping`.

use itertools::Itertools;
use quorate_proofs::{Element, Evaluator, Specification};

use crate::presentation::properties;

mod check;
mod history;
pub(crate) mod ledger;
pub(crate) mod multi_paxos;
mod observed;
mod operator;
pub(crate) mod paxos;
pub(crate) mod raft;
pub(crate) mod two_phase_commit;

pub(crate) use operator::{Operator, TITLES as OPERATOR_TITLES};

properties! {
    /// Every abstract action of a step is enabled, and the processes then agree with the abstract
    /// state.
    pub REFINES = "refinement", title "Refinement: every step follows the abstract protocol";
    /// The witness of Paxos and Multi-Paxos.
    LEARNS = "a value is learned";
    /// The witness of Raft.
    APPLIES = "a server applies an entry";
    /// The witnesses of two-phase commit and the ledger.
    COMMITS = "a participant commits";
    FOLLOWS_ABORT = "a participant aborts after its Yes vote";
    DROPS_WORK = "a shard drops abandoned work";
    ON_A_SUBSET = "a transfer commits on only some of the shards";
}

fn evaluator(text: &str, fixed: &[(&str, Vec<Element>)]) -> Evaluator {
    let specification = Specification::parse(text).expect("the abstract protocols are valid");
    let evaluator = Evaluator::new(specification, fixed);
    if let Some(axiom) = evaluator.violated_axiom() {
        panic!("the instance violates an axiom: {axiom}");
    }
    evaluator
}

/// All subsets of `members` with `size` elements, as bit masks.
///
/// The abstract protocol takes its quorums from here. If it used the implementation's `is_quorum`,
/// both would share any bug in that function, and the refinement check would miss the bug.
fn quorums(members: &[Element], size: usize) -> Vec<Element> {
    let sets = members.iter().combinations(size);
    sets.map(|set| set.into_iter().map(|member| 1 << member).sum())
        .collect()
}

/// Narrows a term, an index or a ballot to the abstract protocol's integer type.
fn number(number: u64) -> Element {
    Element::try_from(number).expect("the numbers of a model are small")
}
