//! The display settings that all replication models share.

use quorate_checker::presentation::Presentation;
use quorate_checker::quotient::SAME_STEPS;
use serde_json::Value;

use super::model::{AGREEMENT, COMPLETES};
use super::promise;
use crate::presentation::{self, Bounds, Group, HasBounds, Sizes, Title, Titles};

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
    presentation::new::<AnyProtocol>(titles, &[flags, &shared].concat(), instances)
}

/// The presentation of what all replication models share.
pub(super) fn plain() -> Presentation {
    static PLAIN: Titles = Titles::of(TITLES);
    new(&PLAIN, &[], "")
}

/// Stands for all replication models, which describe their instances alike.
struct AnyProtocol;

impl HasBounds for AnyProtocol {
    fn bounds(parameters: &Value) -> Bounds {
        // Only the write-once registers have `--nodes`.
        let term = match parameters["nodes"].is_number() {
            true => "round",
            false => "term",
        };
        let restarts = match parameters["timers"] == "accurate" {
            true => "1 crash",
            false => "any restarts",
        };
        let has_partition = parameters["partition"].get(0).is_some();
        Sizes::of(parameters)
            .main("nodes", "node")
            .main("processes", "process")
            .main("replicas", "replica")
            .main("terms", term)
            .other("clients", "client workload")
            .main_when("restarts", true, restarts)
            .main_when("restarts", false, "no crash")
            .when("gone_for_good", true, "one process may stay down")
            .note(has_partition.then(|| "a permanent partition".to_owned()))
            .main_when("timers", "accurate", "synchrony")
            .when(
                "timers",
                "asynchronous",
                "lost and duplicated messages until the system stabilises",
            )
            .only()
    }
}
