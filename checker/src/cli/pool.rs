//! Runs several searches at a time, and reports them in order.
//!
//! One search does not keep all threads busy. The threads wait for each other after every
//! breadth-first level, small levels have too little work, and the threads share tables.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc::channel;

/// Runs `work` for each index below `count`, on `lanes` threads. `report` gets each index with its
/// result as soon as that is known, until it returns `ControlFlow::Break`.
pub fn as_finished<T: Send>(
    count: usize,
    lanes: usize,
    work: impl Fn(usize) -> T + Sync,
    mut report: impl FnMut(usize, T) -> ControlFlow<()>,
) {
    if lanes <= 1 {
        let _ = (0..count).try_for_each(|index| report(index, work(index)));
        return;
    }
    let (next, work) = (&AtomicUsize::new(0), &work);
    std::thread::scope(|scope| {
        let (sender, results) = channel();
        for sender in std::iter::repeat_n(sender, lanes) {
            scope.spawn(move || {
                let indexes = std::iter::repeat_with(|| next.fetch_add(1, Ordering::Relaxed));
                let mut indexes = indexes.take_while(|index| *index < count);
                let _ = indexes.try_for_each(|index| sender.send((index, work(index))).ok());
            });
        }
        for (index, result) in results {
            if report(index, result).is_break() {
                return next.store(count, Ordering::Relaxed);
            }
        }
    });
}

/// Like [`as_finished`], but `report` gets the results in the order of their indexes.
pub fn in_order<T: Send>(
    count: usize,
    lanes: usize,
    work: impl Fn(usize) -> T + Sync,
    mut report: impl FnMut(T) -> ControlFlow<()>,
) {
    let (mut waiting, mut due) = (BTreeMap::new(), 0);
    as_finished(count, lanes, work, |index, result| {
        waiting.insert(index, result);
        while let Some(result) = waiting.remove(&due) {
            due += 1;
            report(result)?;
        }
        ControlFlow::Continue(())
    });
}

#[cfg(test)]
mod tests {
    use std::sync::Barrier;

    use super::*;

    #[test]
    fn results_are_reported_in_order_until_the_report_breaks() {
        // Make the items finish out of order. One of the two threads blocks in item 0 until the
        // other thread has finished item 1 and started item 2.
        let barrier = Barrier::new(2);
        let work = |index| {
            if [0, 2].contains(&index) {
                barrier.wait();
            }
            index
        };
        let mut reported = Vec::new();
        in_order(100, 2, work, |index| {
            reported.push(index);
            match index {
                4 => ControlFlow::Break(()),
                _ => ControlFlow::Continue(()),
            }
        });
        assert_eq!(reported, [0, 1, 2, 3, 4]);
    }
}
