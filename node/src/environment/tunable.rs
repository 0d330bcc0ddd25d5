//! Sizes and limits that are constant in a real node, but randomised in a simulation.

/// A size or a limit. A simulator may lower it for a whole run, so that even a short run reaches
/// the limit.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Tunable {
    /// A unique name.
    pub name: &'static str,
    /// The lowest value with which a node must still be correct and live.
    pub least: usize,
    /// The value in a real node.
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
