//! Hints that reduce the search of the model of two-phase commit.
//!
//! The checker verifies the symmetry.

use quorate_actors::adapter::renamed;

use super::{History, Phased, Size};

pub(super) fn with_hints(check: Phased, size: Size) -> Phased {
    let check = check.stop_early(true);
    check.interchangeable_by(1..=usize::from(size.participants), |it| {
        renamed(it).history(|history, to| {
            let mut renamed = History {
                has_new_epoch: history.has_new_epoch,
                observations: history.observations.clone(),
                ..History::default()
            };
            for &(transaction, id) in &history.voted_yes {
                renamed.voted_yes.insert((transaction, to.of(id)));
            }
            for &(transaction, id, decision) in &history.decided {
                renamed.decided.insert((transaction, to.of(id), decision));
            }
            for &(transaction, id) in &history.voted_no_early {
                renamed.voted_no_early.insert((transaction, to.of(id)));
            }
            for &(transaction, id) in &history.refused_early {
                renamed.refused_early.insert((transaction, to.of(id)));
            }
            renamed
        })
    })
}
