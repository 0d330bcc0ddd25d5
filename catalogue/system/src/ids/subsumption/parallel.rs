//! Processes chunks of a list in parallel. The result does not depend on the number of threads.

use quorate_checker::subsumption;

use super::admission::Declined;
use super::probe::guarded;

/// Like [`subsumption::map_chunks`], but returns `Declined` if `work` panics.
///
/// Also returns `Declined` if `work` tries to read the messages of a state from which the search
/// has removed the network.
pub fn map_chunks<W: Send, T: Sync, R: Send>(
    workers: &mut [W],
    (items, size): (&[T], usize),
    work: impl Fn(&mut W, &[T]) -> R + Sync,
) -> Result<Vec<R>, Declined> {
    let work = |worker: &mut W, chunk: &[T]| guarded(|| work(worker, chunk));
    let results = subsumption::map_chunks(workers, (items, size), work);
    results.into_iter().collect()
}
