//! Gauges (*levels*) of a node's resource usage, from which a simulator detects leaks and stuck
//! jobs.

/// A node's current usage of one resource.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Level {
    /// A plural noun for what is counted, such as "waiting requests".
    pub name: &'static str,
    /// The current amount.
    pub amount: u64,
    /// The largest amount allowed *at rest*, that is, once all faults have ended and all requests
    /// have been answered.
    pub at_rest: u64,
}

impl Level {
    /// The name of the level that has the duration of the latest decree that a register has timed.
    pub const TIMED_DECREE: &str = "milliseconds of the timed decree";
}

/// A node's current usage of each tracked resource.
#[derive(Debug, Default)]
pub struct Levels(Vec<Level>);

impl Levels {
    /// Records a resource whose amount must be zero when the node is at rest.
    pub fn empty(&mut self, name: &'static str, amount: usize) {
        self.at_most(name, amount as u64, 0);
    }

    /// Records a resource whose amount must not exceed `at_rest` when the node is at rest.
    pub fn at_most(&mut self, name: &'static str, amount: u64, at_rest: u64) {
        self.0.push(Level {
            name,
            amount,
            at_rest,
        });
    }

    /// The levels that are too high for a node at rest.
    pub fn excess(&self) -> impl Iterator<Item = &Level> {
        self.0.iter().filter(|it| it.amount > it.at_rest)
    }
}
