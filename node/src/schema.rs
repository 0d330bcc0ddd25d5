//! The version and the layouts of a user's application, which stores and handshakes compare.

use std::collections::BTreeSet;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::layout::Types;

/// What decides whether two programs can exchange values. The layouts show whether both read the
/// same bytes alike. Only the user's version can say that both also apply them alike.
#[derive(Clone, Debug, Default)]
pub struct Schema {
    pub(crate) version: Version,
    pub(crate) types: Arc<Types>,
}

impl Schema {
    pub(crate) fn new(types: Types) -> Self {
        Self {
            version: Version::default(),
            types: Arc::new(types),
        }
    }

    pub(crate) fn types_mut(&mut self) -> &mut Types {
        Arc::make_mut(&mut self.types)
    }
}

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
