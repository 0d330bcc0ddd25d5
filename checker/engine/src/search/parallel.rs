//! Maps items in parallel. The result does not depend on the number of threads.

use std::panic::resume_unwind;
use std::sync::atomic::{AtomicUsize, Ordering};

/// Splits `items` into chunks of `size`, runs `work` on them in parallel, and returns the results
/// in order. Each thread uses one element of `workers` as its state, and processes its chunks in
/// ascending order.
pub fn map_chunks<W: Send, T: Sync, R: Send>(
    workers: &mut [W],
    (items, size): (&[T], usize),
    work: impl Fn(&mut W, &[T]) -> R + Sync,
) -> Vec<R> {
    let next = AtomicUsize::new(0);
    let run = |worker: &mut W| {
        let indexes = std::iter::repeat_with(|| next.fetch_add(1, Ordering::Relaxed));
        let chunks = indexes.map_while(|at| Some((at, items.chunks(size).nth(at)?)));
        let results = chunks.map(|(at, chunk)| (at, work(worker, chunk)));
        results.collect::<Vec<_>>()
    };
    let (first, others) = workers.split_first_mut().expect("there is a thread");
    let mut results = std::thread::scope(|scope| {
        let others = others.iter_mut().take(items.len() / (2 * size));
        let others: Vec<_> = others.map(|other| scope.spawn(|| run(other))).collect();
        let mut all = run(first);
        for other in others {
            all.extend(other.join().unwrap_or_else(|panic| resume_unwind(panic)));
        }
        all
    });
    results.sort_unstable_by_key(|(at, _)| *at);
    results.into_iter().map(|(_, result)| result).collect()
}
