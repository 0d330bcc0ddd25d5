//! Processes chunks of a list in parallel. The result does not depend on the number of threads.

use quorate_checker::subsumption;

use super::admission::Declined;
use super::probe::guarded;

/// Like [`subsumption::map_chunks`], but returns `Declined` if `work` panics.
///
/// The search also requires some predicates to ignore the messages in flight, and calls them on
/// states without a network. If such a predicate reads the network, the result is `Declined` too.
pub fn map_chunks<W: Send, T: Sync, R: Send>(
    workers: &mut [W],
    (items, size): (&[T], usize),
    work: impl Fn(&mut W, &[T]) -> R + Sync,
) -> Result<Vec<R>, Declined> {
    let work = |worker: &mut W, chunk: &[T]| guarded(|| work(worker, chunk));
    let results = subsumption::map_chunks(workers, (items, size), work);
    results.into_iter().collect()
}
