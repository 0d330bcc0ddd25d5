//! A search for safety that skips a state if another has the same tuple and all of its messages.
//!
//! The *tuple* of a state is its processes, its view, its counters and its recorded messages. On a
//! set network a delivery removes nothing, so a state can take every step of a state with the same
//! tuple and fewer messages. Keeping only the maximal states therefore reaches every tuple.
//! `docs/reductions.md` has the conditions and the rest of the argument.
//!
//! States are expanded in batches. The threads only read the kept states, and their results are
//! inserted in the order of the batch, so nothing depends on the number of threads.

use std::sync::atomic::{AtomicUsize, Ordering};

use quorate_checker::stepper::Monitor;
use quorate_checker::subsumption::{Antichains, Candidate, Number, Queue};
use quorate_checker::{End, Progress, Settings};

use super::model::{Kind, Outline, Subject, outlines};

pub mod admission;
mod evidence;
mod expander;
mod messages;
pub mod probe;
pub mod replay;

use admission::{Declined, Method};
use expander::Expander;
use messages::Catalogue;

/// How many states of a batch a thread takes at a time.
const CHUNK: usize = 32;

/// The variants of the search.
#[derive(Clone, Copy, Eq, PartialEq)]
pub enum Mode {
    /// Every kept state is reachable.
    Exact,
    /// As `Exact`, but the search ends when every property has a witness.
    Confirming,
    /// The states of a tuple are united if they have the same keys. This adds unreachable states.
    Merging,
}

/// The result of a search.
pub struct Subsumed {
    pub end: End,
    /// `unique` counts the maximal states.
    pub progress: Progress,
    /// For each property: the first state whose expansion met a witness.
    pub witnesses: Vec<Option<Number>>,
    pub methods: Vec<Method>,
    pub kept: Antichains,
}

/// What the expansion of some states has produced.
#[derive(Default)]
struct Expansion {
    candidates: Vec<Candidate>,
    /// The index of a property, and the expanded state.
    witnesses: Vec<(usize, Number)>,
    generated: usize,
}

struct Search<'a> {
    outlines: Vec<Outline>,
    mode: Mode,
    settings: &'a Settings<'a>,
    expanders: Vec<Expander<'a>>,
    catalogue: Catalogue<'a>,
    queue: Queue,
    result: Subsumed,
}

/// Visits every tuple of a subject, and looks for witnesses of its first `count` properties.
///
/// # Errors
///
/// If the subject needs the full search.
pub fn search<'a>(
    subject: &'a dyn Subject,
    count: usize,
    mode: Mode,
    settings: &'a Settings<'a>,
) -> Result<Subsumed, Declined> {
    let methods = admission::admit(subject, count)?;
    let threads = 0..settings.options.threads.max(1);
    let mut search = Search {
        outlines: outlines(subject).collect(),
        mode,
        settings,
        expanders: threads.map(|_| Expander::new(subject, &methods)).collect(),
        catalogue: Catalogue::new(subject),
        queue: Queue::default(),
        result: Subsumed {
            end: End::Exhausted,
            progress: Progress::default(),
            witnesses: vec![None; count],
            methods,
            kept: Antichains::default(),
        },
    };
    search.result.end = search.run()?;
    Ok(search.result)
}

impl Search<'_> {
    fn run(&mut self) -> Result<End, Declined> {
        let mut monitor = Monitor::start(self.settings);
        let initial = probe::guarded(|| self.expanders[0].begin())?;
        self.insert(initial);
        loop {
            let progress = &mut self.result.progress;
            (progress.unique, progress.frontier) =
                (self.result.kept.states(), self.queue.waiting());
            monitor.report(progress);
            if self.has_found_enough() {
                return Ok(End::Found);
            }
            let batch = self.queue.batch(&self.result.kept);
            if batch.is_empty() {
                return Ok(End::Exhausted);
            }
            if let Some(end) = monitor.limit(self.result.kept.states(), 0) {
                return Ok(end);
            }
            for expansion in self.expand(&batch)? {
                self.insert(expansion);
            }
        }
    }

    fn has_found_enough(&self) -> bool {
        let Subsumed {
            witnesses, methods, ..
        } = &self.result;
        let ends_search = |(witness, outline): (&Option<Number>, &Outline)| {
            witness.is_some()
                && (self.settings.options.stop_at == Some(outline.name)
                    || self.settings.fails_fast && !outline.expects_witness())
        };
        match self.mode {
            Mode::Exact => witnesses.iter().zip(&self.outlines).any(ends_search),
            Mode::Confirming => (witnesses.iter().zip(methods))
                .all(|(witness, method)| witness.is_some() || *method == Method::Sample),
            Mode::Merging => false,
        }
    }

    /// The expansions of the chunks of a batch, in order.
    fn expand(&mut self, batch: &[Number]) -> Result<Vec<Expansion>, Declined> {
        let Subsumed {
            witnesses, kept, ..
        } = &self.result;
        let open: Vec<usize> = (0..witnesses.len())
            .filter(|index| witnesses[*index].is_none())
            .collect();
        let next = AtomicUsize::new(0);
        let work = |expander: &mut Expander<'_>| {
            expander.begin_batch(&open);
            let indexes = std::iter::repeat_with(|| next.fetch_add(1, Ordering::Relaxed));
            let chunks = indexes.map_while(|at| Some((at, batch.chunks(CHUNK).nth(at)?)));
            let expansions =
                chunks.map(|(at, chunk)| (at, probe::guarded(|| expander.expand(chunk, kept))));
            expansions.collect::<Vec<_>>()
        };
        let (first, others) = self.expanders.split_first_mut().expect("there is a thread");
        let mut expansions = std::thread::scope(|scope| {
            let others = others.iter_mut().take(batch.len() / (2 * CHUNK));
            let others: Vec<_> = others.map(|other| scope.spawn(|| work(other))).collect();
            let mut all = work(first);
            for other in others {
                all.extend(other.join().expect("panics of the model are caught"));
            }
            all
        });
        expansions.sort_unstable_by_key(|(at, _)| *at);
        expansions.into_iter().map(|(_, result)| result).collect()
    }

    fn insert(&mut self, expansion: Expansion) {
        let result = &mut self.result;
        result.progress.generated += expansion.generated;
        for (property, number) in expansion.witnesses {
            let outline = &self.outlines[property];
            if result.witnesses[property].is_none() {
                result.witnesses[property] = Some(number);
                // A merged state may be unreachable.
                if self.mode != Mode::Merging
                    && matches!(outline.kind, Kind::Always | Kind::EveryStep)
                {
                    self.settings.announce(outline.name, outline.expected);
                }
            }
        }
        let merges = self.mode == Mode::Merging;
        for candidate in expansion.candidates {
            let (progress, kept) = (candidate.progress, &mut result.kept);
            if let Some(number) = kept.insert(candidate, merges, &mut self.catalogue) {
                let messages = kept.state(number).1.len() as u32;
                self.queue.push(number, progress, messages, kept);
                result.progress.depth = result.progress.depth.max(kept.depth(number) as usize);
            }
        }
    }
}
