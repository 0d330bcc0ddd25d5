//! The version of a user's application, which stores and handshakes compare.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

/// An application that states no version has the default one, which is 0. The encoding is stored
/// and sent, so it must not change.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
pub(crate) struct Version {
    pub(crate) number: u32,
    /// The other versions that encode and apply commands as this one does.
    compatible: BTreeSet<u32>,
}

impl Version {
    pub(crate) fn new(number: u32, compatible: impl IntoIterator<Item = u32>) -> Self {
        let compatible = compatible.into_iter().collect();
        Self { number, compatible }
    }

    /// One side's word suffices, because an older program cannot know of a newer one.
    pub(crate) fn agrees_with(&self, other: &Self) -> bool {
        self.number == other.number
            || self.compatible.contains(&other.number)
            || other.compatible.contains(&self.number)
    }
}
