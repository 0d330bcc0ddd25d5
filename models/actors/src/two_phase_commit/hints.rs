//! Hints that reduce the search of the model of two-phase commit.
//!
//! The checker verifies the symmetry.

use quorate_actors::Check;
use quorate_actors::adapter::renamed;

use super::{History, Size, TwoPhaseCommit};

pub(super) fn with_hints(
    check: Check<TwoPhaseCommit, History>,
    size: Size,
) -> Check<TwoPhaseCommit, History> {
    check.interchangeable_by(1..=usize::from(size.participants), |it| {
        renamed(it).history(|history, to| History {
            voted_yes: history.voted_yes.iter().map(|id| to.of(*id)).collect(),
            decided: (history.decided.iter().map(|(id, it)| (to.of(*id), *it))).collect(),
        })
    })
}
