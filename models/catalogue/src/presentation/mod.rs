//! Shared helpers for describing a model in reports, `--help` and the Explorer.

use itertools::Itertools;
use quorate_checker::presentation::Presentation;

mod bounds;
mod titles;

pub(crate) use bounds::Bounds;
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
            Self::Timing => "Timing",
            Self::Checking => "Checking",
        }
    }
}

/// Builds a model's display settings. `flags` assigns the model's flags to groups. `instances` names
/// the instances to show first, separated by spaces.
pub(crate) fn new(
    titles: &'static Titles,
    flags: &[(Group, &'static str)],
    instances: &'static str,
) -> Presentation {
    let groups = flags.iter().sorted_by_key(|(group, _)| *group);
    let mut presentation = Presentation::default();
    (presentation.titles, presentation.reasons) = titles.texts();
    presentation.parameter_groups = groups.map(|it| (it.0.heading(), it.1)).collect();
    presentation.guides = Some(concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/guide"));
    presentation.headline_instances = instances.split_whitespace().collect();
    presentation
}
