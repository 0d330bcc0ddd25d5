//! Runs independent solver queries on several threads.

use std::sync::atomic::{AtomicUsize, Ordering};

use crate::Failure;

/// Runs `tasks` until one fails. Returns all results in order, or the first failure in task order.
pub(crate) fn run_all<T: Sync, R: Send>(
    tasks: &[T],
    threads: usize,
    run: impl Fn(&T) -> Result<R, Failure> + Sync,
) -> Result<Vec<R>, Failure> {
    let next = AtomicUsize::new(0);
    let run_next = || {
        let index = next.fetch_add(1, Ordering::Relaxed);
        let result = run(tasks.get(index)?);
        if result.is_err() {
            next.store(tasks.len(), Ordering::Relaxed);
        }
        Some((index, result))
    };
    let work = || Vec::from_iter(std::iter::from_fn(run_next));
    let mut results: Vec<_> = std::thread::scope(|scope| {
        let workers: Vec<_> = (0..threads.max(1)).map(|_| scope.spawn(work)).collect();
        let results = workers.into_iter().flat_map(|worker| {
            (worker.join()).unwrap_or_else(|panic| std::panic::resume_unwind(panic))
        });
        results.collect()
    });
    results.sort_by_key(|(index, _)| *index);
    results.into_iter().map(|(_, result)| result).collect()
}
