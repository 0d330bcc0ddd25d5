//! Generates an instance for each pair of a protocol's features.

use itertools::Itertools;
use quorate::protocol::Protocol;
use quorate_checker::instances::Sentence;

use super::ModelSize;
use super::features::Feature;
use super::instances::{InstanceOf, search};

/// The least size that meets the needs of two features.
#[derive(Debug)]
pub struct Least<S> {
    pub size: S,
    /// The approximate processor time of its check.
    pub seconds: f32,
    /// Whether the check must cover safety after stabilisation too.
    pub has_late_safety: bool,
}

/// Every pair of `features` for which `least` has a size. An instance is named like `reads+snapshots`.
///
/// This leaks the names, so call it only once for each protocol.
pub fn pairs<P: Protocol, N: Default, S: ModelSize>(
    features: &[Feature<P, N>],
    least: fn(&N) -> Option<Least<S>>,
) -> Vec<InstanceOf<S>> {
    let mut instances = Vec::new();
    let mut names = Vec::new();
    for [one, other] in features.iter().array_combinations() {
        let mut needs = N::default();
        (one.needs)(&mut needs);
        (other.needs)(&mut needs);
        let Some(least) = least(&needs) else {
            continue;
        };
        let name = format!("{}+{}", one.name, other.name).leak();
        let purpose = "the least size at which one run has both features";
        let mut instance = search(name, purpose, least.size).taking(least.seconds);
        instance.parameters.together = vec![one.name.to_owned(), other.name.to_owned()];
        instance.parameters.early_safety = !least.has_late_safety;
        instances.push(instance);
        names.extend([one.name, other.name]);
    }
    let text = format!(
        "It passes with {} pairs of these features, each at the least size at which one run has \
         both: {}.",
        instances.len(),
        names.iter().unique().join(", ")
    );
    Sentence::holds(text.leak()).further().shown_by(instances)
}
