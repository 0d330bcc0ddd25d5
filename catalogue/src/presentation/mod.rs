//! Shared helpers for describing a model in reports, `--help` and the Explorer.

use itertools::Itertools;
use quorate_checker::explorer::About;
use quorate_checker::presentation::{FreePlay, Presentation};
use serde_json::Value;

mod bounds;
mod free_play;
mod titles;

pub(crate) use bounds::{Bounds, Sizes, count};
pub(crate) use free_play::{OPERATIONS, Play, REQUESTS, TERMS};
pub(crate) use titles::{Title, Titles, properties};

/// A group of related flags. `--help` and the Explorer show the groups in the order below.
#[derive(Clone, Copy, Eq, Ord, PartialEq, PartialOrd)]
pub(crate) enum Group {
    /// A model's five most important flags.
    Main,
    Processes,
    Clients,
    Protocol,
    Faults,
    Network,
    Timing,
    Checking,
}

impl Group {
    fn heading(self) -> &'static str {
        match self {
            Self::Main => "Main parameters",
            Self::Processes => "Processes",
            Self::Clients => "Clients",
            Self::Protocol => "Protocol",
            Self::Faults => "Faults",
            Self::Network => "Network and disks",
            Self::Timing => "Timing",
            Self::Checking => "Checking",
        }
    }
}

/// The flags that the models have in common, by group.
#[rustfmt::skip]
const SHARED: [(Group, &str); 4] = [
    (Group::Faults, "crashes down-max recovery any-restarts drops partitions one-way heals"),
    (Group::Network, "network copies-max link-max full-links disk pending-max"),
    (Group::Timing, "timers campaigns settles stabilises"),
    (Group::Checking, "refinement symmetry forgets-spent framework"),
];

/// Describes the instances of a model, given their parameters as JSON.
pub(crate) trait Described {
    /// The bounds of an instance, in words.
    fn bounds(parameters: &Value) -> Bounds;

    /// The relaxed bounds with which the Explorer lets a user play an instance.
    fn free_play(about: &About, parameters: &Value) -> FreePlay;
}

/// Builds a model's display settings. `flags` assigns the model's own flags to groups, and need not
/// list the flags that models share. `instances` names the instances to show first, separated by
/// spaces.
pub(crate) fn new<M: Described>(
    titles: &'static Titles,
    flags: &[(Group, &'static str)],
    instances: &'static str,
) -> Presentation {
    let mut groups = [&SHARED[..], flags].concat();
    groups.sort_by_key(|(group, _)| *group);
    let mut presentation = Presentation::default();
    (presentation.titles, presentation.reasons) = titles.texts(quorate_system::TITLES);
    presentation.parameter_groups = groups.iter().map(|it| (it.0.heading(), it.1)).collect();
    presentation.headline_instances = instances.split_whitespace().collect();
    presentation.bounds = |parameters| M::bounds(parameters).full;
    presentation.largest_bounds = Some(|all| all.iter().map(|it| M::bounds(it).brief).join("; "));
    presentation.free_play = Some(M::free_play);
    presentation
}

/// Like [`new`], for a Stateright model. `flags` lists all its flags.
pub(crate) fn of_actors<M: HasBounds>(
    titles: &'static Titles,
    flags: &[(Group, &'static str)],
    instances: &'static str,
) -> Presentation {
    let groups = flags.iter().sorted_by_key(|(group, _)| *group);
    let mut presentation = Presentation::default();
    (presentation.titles, presentation.reasons) = titles.texts("");
    presentation.parameter_groups = groups.map(|it| (it.0.heading(), it.1)).collect();
    presentation.headline_instances = instances.split_whitespace().collect();
    presentation.bounds = |parameters| M::bounds(parameters).full;
    presentation.largest_bounds = Some(|all| all.iter().map(|it| M::bounds(it).brief).join("; "));
    presentation
}

/// Describes the instances of a Stateright model, given their parameters as JSON.
pub(crate) trait HasBounds {
    /// The bounds of an instance, in words.
    fn bounds(parameters: &Value) -> Bounds;
}
