//! The display settings that all replication models share.

use quorate_checker::presentation::Presentation;
use quorate_checker::quotient::SAME_STEPS;

use super::model::{AGREEMENT, COMPLETES};
use super::promise;
use crate::presentation::{self, Group, Title, Titles};

pub(crate) const TITLES: &[&[Title]] = &[
    promise::TITLES,
    &[
        Title::of(COMPLETES).title("All operations of some workload complete"),
        Title::of(AGREEMENT).title("Agreement: no two nodes learn different values"),
        Title::of(SAME_STEPS).title("The quotient preserves transitions (sampled: 1 class in 8)"),
    ],
];

/// Builds a replication model's display settings. `flags` assigns the model's own command-line
/// flags to sections of `--help`. This function adds the flags that all replication models share.
pub(super) fn new(
    titles: &'static Titles,
    flags: &[(Group, &'static str)],
    instances: &'static str,
) -> Presentation {
    let shared = [
        (
            Group::Faults,
            "restarts lost-writes gone-for-good partition",
        ),
        (Group::Timing, "timers terms"),
        (Group::Checking, "keeps"),
    ];
    presentation::new(titles, &[flags, &shared].concat(), instances)
}

/// The presentation of what all replication models share.
pub(super) fn plain() -> Presentation {
    static PLAIN: Titles = Titles::of(TITLES);
    new(&PLAIN, &[], "")
}
