//! A set of protocol features to check together, plus at most one kind of fault.

/// A choice of features, fault and instance size, as indices into the model's [`Declaration`].
#[derive(Clone, Copy, Debug, Default, Eq, Hash, PartialEq)]
pub struct Combination {
    /// Bit `i` is set if the combination includes feature `i`.
    features: u64,
    pub fault: Option<usize>,
    /// Whether liveness is checked as well as safety.
    pub is_live: bool,
    /// Selects the instance's bounds: 0 is the base instance, and `n` is
    /// `Declaration::sizes[n - 1]`.
    pub size: usize,
    /// Whether the bounds of `--deep` apply.
    pub is_deep: bool,
}

impl Combination {
    pub const LIVENESS: &str = "liveness";
    pub const DEEP: &str = "deep";
    /// Must stay below 64, because the search tracks a run's features and fault in a 64-bit mask.
    pub const FEATURES_MAX: usize = 48;

    pub fn features(self) -> impl Iterator<Item = usize> + Clone {
        (0..Self::FEATURES_MAX).filter(move |at| self.features >> at & 1 == 1)
    }

    pub fn with(mut self, feature: usize) -> Self {
        self.features |= 1 << feature;
        self
    }

    /// True if checking `self` also checks `other`: `self` has the same fault, has at least the
    /// same features, and checks liveness if `other` does.
    pub fn covers(self, other: Self) -> bool {
        self.features & other.features == other.features
            && self.fault == other.fault
            && self.is_live >= other.is_live
    }

    /// Like `covers`, but `self` and `other` must also agree on whether liveness is checked.
    pub fn extends(self, other: Self) -> bool {
        self.covers(other) && self.is_live == other.is_live
    }
}
