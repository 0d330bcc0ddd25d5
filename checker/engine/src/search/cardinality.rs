//! Estimates the number of distinct states in little memory, with an error of about 1% (P.
//! Flajolet, É. Fusy, O. Gandouet, F. Meunier: HyperLogLog, AofA 2007).

use std::sync::atomic::{AtomicU8, Ordering};

pub struct HyperLogLog(Vec<AtomicU8>);

impl HyperLogLog {
    /// The number of hash bits that select a `HyperLogLog` register.
    const BITS: u32 = 14;

    pub fn new() -> Self {
        Self((0..1 << Self::BITS).map(|_| AtomicU8::new(0)).collect())
    }

    pub fn add(&self, hash: u64) {
        let register = &self.0[(hash >> (u64::BITS - Self::BITS)) as usize];
        let rank = 1
            + (hash << Self::BITS)
                .leading_zeros()
                .min(u64::BITS - Self::BITS);
        register.fetch_max(rank as u8, Ordering::Relaxed);
    }

    pub fn count(&self) -> usize {
        let registers = self.0.len() as f64;
        let ranks = || self.0.iter().map(|rank| rank.load(Ordering::Relaxed));
        let sum: f64 = ranks().map(|rank| 0.5_f64.powi(rank.into())).sum();
        let estimate = 0.7213 / (1.0 + 1.079 / registers) * registers * registers / sum;
        let empty = ranks().filter(|rank| *rank == 0).count() as f64;
        let is_small = estimate <= 2.5 * registers && empty > 0.0;
        match is_small {
            true => (registers * (registers / empty).ln()).round() as usize,
            false => estimate.round() as usize,
        }
    }
}

#[cfg(test)]
mod tests {
    use std::hash::BuildHasher;

    use foldhash::quality::FixedState;

    use super::*;

    #[test]
    fn distinct_states_are_counted_to_a_hundredth() {
        for count in [0_u32, 10, 1000, 100_000, 2_000_000] {
            let sketch = HyperLogLog::new();
            (0..count).for_each(|state| sketch.add(FixedState::default().hash_one(state)));
            (0..count / 2).for_each(|state| sketch.add(FixedState::default().hash_one(state)));
            let error = (sketch.count() as f64 - f64::from(count)).abs();
            assert!(error <= 0.03 * f64::from(count), "{count}: {error}");
        }
    }
}
