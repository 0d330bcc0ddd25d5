//! The weights that one walk draws for itself.
//!
//! Each walk turns some kinds of step off, because one kind often hides the bugs of another (A.
//! Groce, C. Zhang, E. Eide, Y. Chen, J. Regehr: Swarm Testing, ISSTA 2012).

use fastrand::Rng;

use crate::search::erased::Key;

/// A probability, in thousandths.
#[derive(Clone, Copy)]
pub struct Chance(u32);

impl Chance {
    pub fn occurs(self, random: &mut Rng) -> bool {
        random.u32(..1000) < self.0
    }
}

pub struct Habits {
    /// For each turn of the scheduler.
    pub crash: Chance,
    pub recovery: Chance,
    pub cut: Chance,
    /// For each message.
    pub loss: Chance,
    pub duplicate: Chance,
    pub long_delay: Chance,
    /// The weights of timeouts and of random choices, relative to [`Self::DELIVERIES`].
    pub timeouts: u64,
    pub choices: u64,
    /// With more deliverable messages, timers hardly fire. Heartbeats and retries would otherwise
    /// take most steps, and few operations would complete.
    pub backlog: usize,
    /// Whether each link delivers in order, even if the model's network need not.
    pub keeps_order: bool,
    /// Whether a timer fires more often the shorter it is.
    pub prefers_short_timers: bool,
    /// Whether delivered messages stay in a duplicating network, for a property that reads it.
    pub leaves_messages: bool,
    /// Whether a lossy link drops messages once it holds many.
    pub limits_links: bool,
    /// Decides the habits that have no field.
    seed: u64,
}

pub fn one_of<T: Copy, const N: usize>(random: &mut Rng, options: [T; N]) -> T {
    options[random.u32(..N as u32) as usize]
}

/// A number from 1 to `most`, of which each order of magnitude is about equally likely.
pub fn any_magnitude(random: &mut Rng, most: usize) -> usize {
    let most = most.max(1) as u64;
    let limit = most >> random.u32(..=most.ilog2());
    random.u64(limit / 2 + 1..=limit) as usize
}

/// The index of one of `weights`, or `None` if all are 0.
pub fn weighted(random: &mut Rng, weights: &[u64]) -> Option<usize> {
    let last = weights.iter().sum::<u64>().checked_sub(1)?;
    let mut rest = random.u64(..=last);
    for (index, weight) in weights.iter().enumerate() {
        match rest.checked_sub(*weight) {
            Some(less) => rest = less,
            None => return Some(index),
        }
    }
    None
}

impl Habits {
    pub const DELIVERIES: u64 = 256;

    pub fn draw(random: &mut Rng, reads_network: bool) -> Self {
        Self {
            crash: Chance(one_of(random, [0, 0, 2, 5, 15, 60])),
            recovery: Chance(one_of(random, [10, 100, 1000])),
            cut: Chance(one_of(random, [0, 3, 10, 30, 100])),
            loss: Chance(one_of(random, [0, 0, 20, 50, 200])),
            duplicate: Chance(one_of(random, [0, 0, 20, 100, 300])),
            long_delay: Chance(one_of(random, [0, 10, 100])),
            timeouts: one_of(random, [8, 24, 64, 160]),
            choices: one_of(random, [32, 128, 512]),
            backlog: one_of(random, [1, 2, 4, 8, 48]),
            keeps_order: random.bool(),
            prefers_short_timers: random.u32(..4) > 0,
            leaves_messages: random.bool() && reads_network,
            limits_links: random.u32(..4) > 0,
            seed: random.u64(..),
        }
    }

    /// How many copies may follow the message of this turn at once. `None` in most walks.
    pub fn copies(&self, turn: usize) -> Option<usize> {
        if !self.seed.is_multiple_of(8) {
            return None;
        }
        let random = &mut Rng::with_seed(self.seed ^ turn as u64);
        Some(one_of(random, [0, 1, 2, 3, 6, 12, 24, 48]))
    }

    /// The weight of a kind of timer, which is its enum variant. A kind that is turned off still
    /// fires if no other timer is pending.
    pub fn of_timer(&self, timer: &Key) -> u64 {
        let kind = Rng::with_seed(timer.kind() as u64).u64(..);
        let random = &mut Rng::with_seed(kind ^ self.seed);
        one_of(random, [1, 256, 256, 1024, 1024, 1024, 4096, 4096])
    }
}
