//! The flag `--refinement`, which checks that the code follows its abstract protocol.
//!
//! [`quorate_proofs`] defines the abstract protocols. Each model's `abstraction.rs` maps the
//! implementation's steps to abstract actions.

use clap::{ArgAction, Args};
use itertools::Itertools;
use quorate_proofs::{Element, Evaluator, Specification};
use quorate_system::framework::Framework;
use serde::Serialize;

mod restarts;
pub(crate) mod settles;

pub use restarts::Restarts;
pub use settles::Settles;

/// The maximum number of voters that `--refinement` supports. The limit is low, because the check
/// enumerates all pairs of quorums.
const VOTERS_MAX: u16 = 11;

/// The parameters of the refinement check.
#[derive(Args, Clone, Debug, Default, Eq, PartialEq, Serialize)]
pub struct Refinement {
    /// Check that every step follows the abstract protocol that `prove` proves
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    pub refinement: bool,
}

impl Refinement {
    pub(crate) fn validate(&self, framework: Framework, symmetry: bool) -> Result<(), String> {
        if self.refinement && framework == Framework::ActorModel {
            return Err("--refinement needs --framework system".into());
        }
        if self.refinement && symmetry {
            return Err("--refinement needs --symmetry false".into());
        }
        Ok(())
    }

    pub(crate) fn validate_quorums(&self, voters: u16, is_unbounded: bool) -> Result<(), String> {
        if self.refinement && is_unbounded {
            return Err("--refinement needs a bound on terms or ballots: give 1 or more".into());
        }
        if self.refinement && voters > VOTERS_MAX {
            return Err(format!(
                "--refinement enumerates quorums: give at most {VOTERS_MAX} servers or acceptors"
            ));
        }
        Ok(())
    }
}

pub(crate) fn evaluator(text: &str, fixed: &[(&str, Vec<Element>)]) -> Evaluator {
    let specification = Specification::parse(text).expect("the abstract protocols are valid");
    Evaluator::new(specification, fixed)
}

/// All subsets of `members` with `size` elements, as bit masks.
///
/// The abstract protocol takes its quorums from here. If it used the implementation's `is_quorum`,
/// both would share any bug in that function, and the refinement check would miss the bug.
pub(crate) fn quorums(members: &[Element], size: usize) -> Vec<Element> {
    let sets = members.iter().combinations(size);
    sets.map(|set| set.into_iter().map(|member| 1 << member).sum())
        .collect()
}

/// Narrows a term, an index or a ballot to the abstract protocol's integer type.
pub(crate) fn number(number: u64) -> Element {
    Element::try_from(number).expect("the numbers of a model are small")
}
