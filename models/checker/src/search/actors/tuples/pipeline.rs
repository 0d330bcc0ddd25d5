//! Lets other threads run the lanes while the first thread finds more tuples.
//!
//! Each lane visits the tuples in their order. The search reads only the results up to a *horizon*, which
//! depends only on the number of tuples, so nothing depends on the number of threads.

use std::any::Any;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::SeqCst};
use std::time::Duration;

use itertools::Itertools;

use super::findings::Method;
use super::group::Tuple;
use super::lane::Lane;
use crate::search::actors::table::Id;
use crate::search::distinct::lock;
use crate::search::monitor::Monitor;
use crate::search::subsumption::Number;

/// A thread visits so many tuples before it chooses a lane again.
const CHUNK: usize = 64;
/// The pause of a thread that has no lane.
const PAUSE: Duration = Duration::from_micros(500);

pub struct Pipeline<'a, 'b> {
    monitor: &'a Monitor<'b>,
    methods: Vec<Method>,
    /// Each with the number of tuples that it has visited.
    lanes: Vec<(Mutex<Lane<'a>>, AtomicUsize)>,
    /// The first state of each tuple, and the words of all tuples.
    tuples: Mutex<(Vec<Number>, Vec<Id>)>,
    /// The number of the first lanes, which check liveness.
    pub live: usize,
    /// By property: the first state from which a run violates it.
    witnesses: Mutex<Vec<Option<Number>>>,
    panic: Mutex<Option<Box<dyn Any + Send>>>,
    pub has_reached_limit: AtomicBool,
    /// The number of other threads that are in a lane.
    pub busy: AtomicUsize,
    pub is_closed: AtomicBool,
}

impl<'a, 'b> Pipeline<'a, 'b> {
    pub fn new(monitor: &'a Monitor<'b>, methods: Vec<Method>, lanes: Vec<Lane<'a>>) -> Self {
        Self {
            monitor,
            witnesses: Mutex::new(vec![None; methods.len()]),
            methods,
            live: lanes.iter().take_while(|it| !it.checks_safety()).count(),
            lanes: (lanes
                .into_iter()
                .map(|it| (Mutex::new(it), AtomicUsize::new(0))))
            .collect(),
            tuples: Mutex::default(),
            panic: Mutex::default(),
            has_reached_limit: AtomicBool::new(false),
            busy: AtomicUsize::new(0),
            is_closed: AtomicBool::new(false),
        }
    }

    pub fn add(&self, fresh: impl Iterator<Item = (Number, Tuple)>) {
        let (numbers, words) = &mut *lock(&self.tuples);
        for (number, tuple) in fresh {
            numbers.push(number);
            words.extend_from_slice(&tuple);
        }
    }

    /// Advances the free one of the first `lanes` that is furthest behind, up to `count` tuples. Returns
    /// whether there was one.
    fn advance(&self, lanes: usize, count: usize, busy: &AtomicUsize) -> bool {
        let count = count.min(lock(&self.tuples).0.len());
        let lanes = self
            .lanes
            .iter()
            .take(lanes)
            .map(|it| (it.1.load(SeqCst), it))
            .sorted_by_key(|it| it.0);
        let mut behind = lanes.filter(|it| it.0 < count);
        let Some((mut lane, visited)) =
            behind.find_map(|(_, it)| Some((it.0.try_lock().ok()?, &it.1)))
        else {
            return false;
        };
        let first = visited.load(SeqCst).min(count);
        let (numbers, words, width) = {
            let (numbers, words) = &*lock(&self.tuples);
            let (width, end) = (words.len() / numbers.len(), count.min(first + CHUNK));
            (
                numbers[first..end].to_vec(),
                words[first * width..end * width].to_vec(),
                width,
            )
        };
        busy.fetch_add(1, SeqCst);
        lane.code.update();
        for (number, tuple) in numbers.iter().zip(words.chunks(width)) {
            lane.visit_tuple(self.monitor, *number, tuple);
        }
        busy.fetch_sub(1, SeqCst);
        for (index, first) in lock(&self.witnesses).iter_mut().enumerate() {
            let own = lane.witness(index, self.methods[index]).map(|it| it.0);
            *first = first.iter().copied().chain(own).min();
        }
        self.has_reached_limit
            .fetch_or(lane.has_reached_limit(), SeqCst);
        visited.fetch_add(numbers.len(), SeqCst);
        true
    }

    /// The work of another thread.
    pub fn serve(&self) {
        let served = catch_unwind(AssertUnwindSafe(|| {
            while !self.is_closed.load(SeqCst) {
                if !self.advance(usize::MAX, usize::MAX, &self.busy) {
                    std::thread::sleep(PAUSE);
                }
            }
        }));
        if let Err(panic) = served {
            lock(&self.panic).get_or_insert(panic);
        }
    }

    /// Waits until the first `lanes` have visited `count` tuples, or a limit is reached. Returns
    /// the first state of the last of them.
    pub fn catch_up(&self, lanes: usize, count: usize, mut report: impl FnMut()) -> Option<Number> {
        let own = AtomicUsize::new(0);
        while self
            .lanes
            .iter()
            .take(lanes)
            .any(|it| it.1.load(SeqCst) < count)
            && !self.has_reached_limit.load(SeqCst)
        {
            if let Some(panic) = lock(&self.panic).take() {
                resume_unwind(panic);
            }
            if !self.advance(lanes, count, &own) && !self.advance(lanes, usize::MAX, &own) {
                std::thread::sleep(PAUSE);
            }
            report();
        }
        lock(&self.tuples).0[..count].last().copied()
    }

    pub fn has_witness(&self, index: usize, horizon: Number) -> bool {
        lock(&self.witnesses)[index].is_some_and(|it| it <= horizon)
    }

    /// The lanes, and the words of all tuples.
    pub fn finish(self) -> (Vec<Lane<'a>>, Vec<Id>) {
        if let Some(panic) = lock(&self.panic).take() {
            resume_unwind(panic);
        }
        let words = std::mem::take(&mut lock(&self.tuples).1);
        let lanes = self
            .lanes
            .into_iter()
            .map(|it| it.0.into_inner().expect("no lane has panicked"));
        (lanes.collect(), words)
    }
}
