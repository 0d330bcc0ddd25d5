//! A set of features with at most one fault.

/// Features, a fault and a size, by their positions in a [`Declaration`].
#[derive(Clone, Copy, Debug, Default, Eq, Hash, PartialEq)]
pub struct Combination {
    /// A bit for each feature.
    features: u64,
    pub fault: Option<usize>,
    /// Whether liveness is checked as well as safety.
    pub is_live: bool,
    /// 0 for the base, and otherwise the position in `Declaration::sizes`, counted from 1.
    pub size: usize,
    /// Whether the bounds of `--deep` apply.
    pub is_deep: bool,
}

impl Combination {
    pub const LIVENESS: &str = "liveness";
    pub const DEEP: &str = "deep";
    /// Each feature and fault takes at least one of the 64 bits of a run's signs.
    pub const FEATURES_MAX: usize = 48;

    pub fn features(self) -> impl Iterator<Item = usize> + Clone {
        (0..Self::FEATURES_MAX).filter(move |at| self.features >> at & 1 == 1)
    }

    pub fn with(mut self, feature: usize) -> Self {
        self.features |= 1 << feature;
        self
    }

    /// Whether `self` has the fault and all the features of `other`. Liveness includes safety.
    pub fn covers(self, other: Self) -> bool {
        self.features & other.features == other.features
            && self.fault == other.fault
            && self.is_live >= other.is_live
    }

    /// Whether `self` is `other` with zero or more additional features.
    pub fn extends(self, other: Self) -> bool {
        self.covers(other) && self.is_live == other.is_live
    }
}
