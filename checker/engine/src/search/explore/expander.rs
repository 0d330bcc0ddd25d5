//! Keeps the frontier of a search, and expands the frontier with one [`Stepper`] per thread.

use std::collections::VecDeque;
use std::hash::Hash;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::Ordering;
use std::sync::{Mutex, MutexGuard};

use stateright::Model;

use super::{CHUNK, Expands, PanicSite, Part, Search, Witness};
use crate::search::graph::{OUTSIDE, Step};
use crate::search::panics::panic_message;
use crate::search::stepper::{Fingerprint, Stepper, Successor, Successors};
use crate::search::visited::{Level, Number, Visitor};

/// The number of states to expand before looking up their successors in the visited table. The
/// delay gives prefetching time to work. Keep the number small, because a thread that needs to grow
/// the table must wait for the other threads to finish their batches. This affects only speed.
const BATCH: usize = 8;

pub(super) struct Expander<'a, M: Model, S: Stepper<M>> {
    search: &'a Search<'a>,
    model: &'a M,
    steppers: Vec<Mutex<S>>,
    frontier: Frontier<S::Word>,
    next: Frontier<S::Word>,
}

/// A batch of states that await expansion. `words` holds their encodings, one after another.
/// `numbers` holds the temporary ids that the visited table gave them on insertion.
struct Chunk<W> {
    words: Vec<W>,
    numbers: Vec<Number>,
}

/// The states of one breadth-first level, in one queue per worker. A worker takes its own newest
/// states first, because they are still in its CPU cache.
struct Frontier<W>(Vec<Mutex<VecDeque<Chunk<W>>>>);

impl<W> Frontier<W> {
    fn new(workers: usize) -> Self {
        Self((0..workers).map(|_| Mutex::default()).collect())
    }

    fn of(&self, worker: usize) -> MutexGuard<'_, VecDeque<Chunk<W>>> {
        self.0[worker].lock().expect("nobody panics holding it")
    }

    fn take(&self, own: usize) -> Option<Chunk<W>> {
        let mine = self.of(own).pop_back();
        let mut others = (0..self.0.len()).filter(|&worker| worker != own);
        mine.or_else(|| others.find_map(|worker| self.of(worker).pop_front()))
    }
}

/// A state whose successors have been generated in the current batch.
struct Expanded {
    /// The state's index in the batch.
    at: usize,
    number: Number,
    /// The index in `successors.list` just past this state's last successor.
    end: usize,
    /// False if the model panicked while this state was expanded.
    is_complete: bool,
}

/// One thread's working data for one breadth-first level.
struct Worker<'a, M: Model, S: Stepper<M>> {
    search: &'a Search<'a>,
    stepper: MutexGuard<'a, S>,
    successors: Successors<'a>,
    next: VecDeque<Chunk<S::Word>>,
    part: Part,
    /// The number of new states that have not yet been added to the search's total.
    unique: usize,
    /// A reusable output buffer for `Stepper::mark` and `Stepper::keep`.
    indexes: Vec<usize>,
}

/// Runs the model's code, and catches a panic.
///
/// # Errors
///
/// Returns the panic message.
fn catching<T>(code: impl FnOnce() -> T) -> Result<T, String> {
    catch_unwind(AssertUnwindSafe(code)).map_err(|panic| panic_message(&*panic))
}

impl<'a, M: Model, S: Stepper<M>> Expander<'a, M, S> {
    pub fn new(search: &'a Search<'a>, model: &'a M, stepper: &dyn Fn() -> S) -> Self {
        let workers = search.settings.threads.max(1);
        Self {
            search,
            model,
            steppers: (0..workers).map(|_| Mutex::new(stepper())).collect(),
            frontier: Frontier::new(workers),
            next: Frontier::new(workers),
        }
    }

    fn worker(&self, own: usize) -> Worker<'_, M, S> {
        let search = self.search;
        let mut stepper = self.steppers[own].lock().expect("panics are caught");
        stepper.look_for(&search.open_properties());
        let classes = (!search.planes.is_empty()).then_some(&search.classes);
        Worker {
            search,
            stepper,
            successors: Successors::new(search.settings.fingerprint_bits, classes),
            next: VecDeque::new(),
            part: Part::default(),
            unique: 0,
            indexes: Vec::new(),
        }
    }
}

impl<M, S> Expands for Expander<'_, M, S>
where
    M: Model<State: Hash> + Sync,
    S: Stepper<M>,
{
    fn begin(&self) {
        let mut worker = self.worker(0);
        let initial = catching(|| self.model.init_states());
        let initial = initial.unwrap_or_else(|message| {
            self.search.caught_in(PanicSite::Initial(None), message);
            Vec::new()
        });
        for (index, state) in initial.into_iter().enumerate() {
            if let Err(message) = catching(|| worker.begin_with(self.model, state)) {
                self.search
                    .caught_in(PanicSite::Initial(Some(index)), message);
                break;
            }
        }
        worker.count();
        *self.next.of(0) = worker.next;
    }

    fn advance(&self) -> usize {
        let mut states = 0;
        for worker in 0..self.next.0.len() {
            let chunks = std::mem::take(&mut *self.next.of(worker));
            for chunk in &chunks {
                states += chunk.numbers.len();
            }
            *self.frontier.of(worker) = chunks;
        }
        states
    }

    fn expand(&self, own: usize, level: &Level) -> Part {
        let mut worker = self.worker(own);
        while let Some(chunk) = self.frontier.take(own) {
            if self.search.is_stopped() {
                break;
            }
            worker.expand_chunk(chunk, level);
        }
        *self.next.of(own) = worker.next;
        worker.part
    }
}

impl<M: Model<State: Hash>, S: Stepper<M>> Worker<'_, M, S> {
    fn begin_with(&mut self, model: &M, state: M::State) {
        if !model.within_boundary(&state) {
            self.search.cut.fetch_add(1, Ordering::Relaxed);
            return;
        }
        self.successors.generated += 1;
        let bits = self.search.settings.fingerprint_bits;
        let fingerprint = self.stepper.fingerprint(&state, bits);
        let visit = self.search.visited.visitor().visit(fingerprint, 0);
        if visit.is_new {
            let candidate = self.stepper.propose(state);
            self.keep(candidate, None, fingerprint, visit.number);
        }
    }

    fn count(&mut self) {
        let generated = std::mem::take(&mut self.successors.generated);
        let unique = std::mem::take(&mut self.unique);
        let search = self.search;
        search.generated.fetch_add(generated, Ordering::Relaxed);
        search.unique.fetch_add(unique, Ordering::Relaxed);
    }

    fn expand_chunk(&mut self, chunk: Chunk<S::Word>, level: &Level) {
        let (search, width) = (self.search, self.stepper.width());
        let numbers: Vec<Number> = chunk.numbers.iter().map(|at| level.number(*at)).collect();
        let mut words = chunk.words.into_iter();
        let mut batch = Vec::with_capacity(BATCH);
        let together = if S::OWNS_MEMORY { 1 } else { BATCH };
        let mut expanded = 0;
        'chunk: for numbers in numbers.chunks(BATCH) {
            let mut visitor = search.visited.visitor();
            for numbers in numbers.chunks(together) {
                if let Some(end) = search.monitor.cancellation() {
                    search.stop(end);
                    break 'chunk;
                }
                self.expand_together(words.as_slice(), numbers, &mut batch, &mut visitor);
                words.by_ref().take(numbers.len() * width).for_each(drop);
                expanded += numbers.len();
            }
        }
        self.count();
        search.expanded.fetch_add(expanded, Ordering::Relaxed);
    }

    /// Expands the first states of `words`, and then visits their successors. `batch` is a buffer.
    fn expand_together(
        &mut self,
        words: &[S::Word],
        numbers: &[Number],
        batch: &mut Vec<Expanded>,
        visitor: &mut Visitor<'_>,
    ) {
        let width = self.stepper.width();
        let state = |at: usize| &words[at * width..][..width];
        self.stepper.clear();
        self.successors.list.clear();
        for (at, &number) in numbers.iter().enumerate() {
            // `caught_at` is the lowest number of any state in which the model has panicked. The
            // search reports only that state's panic, so it skips states with higher numbers.
            if number <= self.search.caught_at.load(Ordering::Relaxed) {
                let begin = self.successors.list.len();
                let is_complete = self.generate(state(at), number, visitor);
                for successor in &self.successors.list[begin..] {
                    visitor.prefetch(successor.fingerprint);
                }
                batch.push(Expanded {
                    at,
                    number,
                    end: self.successors.list.len(),
                    is_complete,
                });
            }
        }
        let mut begin = 0;
        for expanded in batch.drain(..) {
            self.visit_all(state(expanded.at), &expanded, begin, visitor);
            begin = expanded.end;
        }
    }

    /// Generates the successors of `state`, and records which liveness predicates hold in `state`.
    /// Returns `false` if the model panicked.
    fn generate(&mut self, state: &[S::Word], number: Number, visitor: &mut Visitor<'_>) -> bool {
        let search = self.search;
        self.successors.begun = 0;
        let result = catching(|| {
            if !search.planes.is_empty() {
                self.indexes.clear();
                self.stepper.mark(state, &search.planes, &mut self.indexes);
                let marks = self.indexes.iter().map(|plane| (*plane as u32, number));
                self.part.marks.extend(marks);
            }
            if S::OWNS_MEMORY {
                let is_visited = &mut |fingerprint| visitor.contains(fingerprint);
                self.stepper
                    .expand_unless_visited(state, &mut self.successors, is_visited);
            } else {
                self.stepper.expand(state, &mut self.successors);
            }
        });
        while let Some((property, target)) = self.successors.witnessed.pop() {
            search.witness(property, Witness::Step(number, target));
        }
        let place = PanicSite::Expanding(number, self.successors.begun as usize);
        let result = result.map_err(|message| search.caught_in(place, message));
        result.is_ok()
    }

    /// Visits the successors of `state`, which start at `successors.list[begin]`.
    fn visit_all(
        &mut self,
        state: &[S::Word],
        expanded: &Expanded,
        begin: usize,
        visitor: &mut Visitor<'_>,
    ) {
        let keeps_steps = !self.search.planes.is_empty() && self.stepper.keeps_steps(state);
        if keeps_steps {
            self.part.expansion.begin(expanded.number);
        }
        let mut begun = 0;
        let result = catching(|| {
            for at in begin..expanded.end {
                let successor = self.successors.list[at];
                begun = successor.begun as usize;
                let target = self.visit(&successor, state, expanded.number, visitor);
                if keeps_steps {
                    let class = successor.class;
                    self.part.expansion.step(Step { target, class });
                }
            }
        });
        if keeps_steps && !(expanded.is_complete && result.is_ok()) {
            self.part.expansion.take_back();
        }
        if let Err(message) = result {
            let place = PanicSite::Expanding(expanded.number, begun);
            self.search.caught_in(place, message);
        }
    }

    /// Inserts a successor into the visited table, and returns its id there. Returns `OUTSIDE` if
    /// the successor is outside the model's boundary.
    #[inline]
    fn visit(
        &mut self,
        successor: &Successor,
        parent: &[S::Word],
        number: Number,
        visitor: &mut Visitor<'_>,
    ) -> Number {
        let Some(candidate) = successor.candidate else {
            self.search.cut.fetch_add(1, Ordering::Relaxed);
            return OUTSIDE;
        };
        let fingerprint = successor.fingerprint;
        if S::DEFERS_BOUNDARY
            && !visitor.contains(fingerprint)
            && !self.stepper.is_within_boundary(candidate as usize)
        {
            self.search.cut.fetch_add(1, Ordering::Relaxed);
            self.successors.generated -= 1;
            return OUTSIDE;
        }
        let visit = visitor.visit(fingerprint, number);
        if visit.is_new {
            self.keep(candidate as usize, Some(parent), fingerprint, visit.number);
        }
        visit.number
    }

    /// Evaluates the properties on a new state, and adds the state to the next frontier.
    fn keep(
        &mut self,
        candidate: usize,
        parent: Option<&[S::Word]>,
        fingerprint: Fingerprint,
        number: Number,
    ) {
        self.unique += 1;
        let is_full = |chunk: &Chunk<S::Word>| chunk.numbers.len() == CHUNK;
        if self.next.back().is_none_or(is_full) {
            self.next.push_back(Chunk {
                words: Vec::with_capacity(CHUNK * self.stepper.width()),
                numbers: Vec::with_capacity(CHUNK),
            });
        }
        let chunk = self.next.back_mut().expect("a chunk has space");
        self.indexes.clear();
        self.stepper
            .keep(candidate, parent, &mut chunk.words, &mut self.indexes);
        chunk.numbers.push(number);
        for &property in &self.indexes {
            self.search.witness(property, Witness::State(fingerprint));
        }
    }
}
