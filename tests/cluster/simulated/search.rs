//! The search for a seed that shows a bug.

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::thread;

const SEEDS_MAX: u64 = 3000;

/// Returns the lowest seed that has evidence of a bug.
pub fn first_seed(evidence: impl Fn(u64) -> Option<String> + Sync) -> Result<u64, String> {
    let (next, end) = (AtomicU64::new(0), AtomicU64::new(SEEDS_MAX));
    let search = || {
        let seeds = std::iter::repeat_with(|| next.fetch_add(1, Relaxed));
        let mut seeds = seeds.take_while(|seed| *seed < end.load(Relaxed));
        let (seed, evidence) = seeds.find_map(|seed| Some((seed, evidence(seed)?)))?;
        end.fetch_min(seed, Relaxed);
        Some((seed, evidence))
    };
    let found = thread::scope(|scope| {
        let spawn = |_| scope.spawn(search);
        let threads =
            Vec::from_iter((0..thread::available_parallelism().unwrap().get()).map(spawn));
        threads
            .into_iter()
            .filter_map(|it| it.join().unwrap())
            .min()
    });
    let (seed, evidence) = found.ok_or(format!("not found in {SEEDS_MAX} seeds"))?;
    println!("{} seeds: {}", seed + 1, evidence.lines().next().unwrap());
    Ok(seed)
}
