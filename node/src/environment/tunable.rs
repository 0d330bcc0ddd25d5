//! Sizes and limits that are constant in a real node, but randomised in a simulation.

/// A size or a limit. A simulator may lower it for a whole run, so that even a short run reaches
/// the limit.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Tunable {
    /// A unique name.
    pub name: &'static str,
    /// The lowest value that a simulator may choose. A node must be safe and live even with this
    /// value.
    pub least: usize,
    /// The value that applies unless a simulator overrides it.
    pub default: usize,
}

impl Tunable {
    pub(crate) const fn new(name: &'static str, least: usize, default: usize) -> Self {
        Self {
            name,
            least,
            default,
        }
    }
}
