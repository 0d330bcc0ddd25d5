//! Subsumption: skips a state if another state differs only by having more messages in flight.
//!
//! A state's *tuple* holds the processes, the application, the fault counters and the messages that
//! satisfy `Application::is_recorded`. Only states with equal tuples are compared.
//!
//! * **Claim:** the search still reaches every tuple. The network is a set from which a delivery
//!   removes nothing, so a state can take every step of a state that it subsumes.
//! * **Condition:** no step or property depends on the absence of a message outside the tuple.
//!   `docs/evidence/reductions.md` has the details and the rest of the argument.
//! * **Checked:** by `admission` before the search, and by `probe` during it.
//!
//! States are expanded in batches. Worker threads only read the stored states, and their results
//! are inserted in batch order. The outcome is therefore the same for any number of threads, with
//! one exception: the liveness search may hit the state limit at a different point.

use std::sync::atomic::{AtomicUsize, Ordering};

use quorate_checker::stepper::Monitor;
use quorate_checker::subsumption::{Antichains, Candidate, Number, Queue};
use quorate_checker::{End, Growth, Progress, Settings};

use super::model::{Kind, Outline, Subject, outlines};

pub mod admission;
mod evidence;
mod expander;
pub mod liveness;
mod messages;
mod parallel;
pub mod probe;
pub mod replay;

use admission::{Declined, Method};
use expander::Expander;
use liveness::Liveness;
use messages::MessageCache;

/// How many states of a batch a thread takes at a time.
const CHUNK: usize = 32;

#[derive(Clone, Copy, Eq, PartialEq)]
pub enum Mode {
    /// Never merges states, so every stored state is reachable.
    Exact,
    /// Like `Exact`, but stops once every property has an example or a counterexample.
    Confirming,
    /// Merges states that differ only in their messages, where `Application::merge_key` allows it.
    /// The merged state has all their messages, and may be unreachable.
    Merging,
}

pub struct Subsumed<'a> {
    pub end: End,
    /// The search statistics. `progress.unique` counts only the states that no other state
    /// subsumes.
    pub progress: Progress,
    /// For each property, the first state whose expansion found an example or a counterexample.
    pub witnesses: Vec<Option<Number>>,
    pub methods: Vec<Method>,
    pub kept: Antichains,
    /// The liveness search, if there is a liveness property.
    pub liveness: Option<Liveness<'a>>,
    /// The deepest state, if the search stopped because [`Growth`] suspects an infinite state
    /// space.
    pub grown: Option<Number>,
}

/// The liveness search stores only the states with no message in flight. The *transient* states
/// between them are not stored, but visiting them can dominate the running time. The limit on the
/// number of states therefore applies to them too: this many transient states count as one state.
const TRANSIENT_PER_STATE: usize = 50;

#[derive(Default)]
struct Expansion {
    candidates: Vec<Candidate>,
    /// The examples and counterexamples found, as `(property index, state being expanded)`.
    witnesses: Vec<(usize, Number)>,
    generated: usize,
}

struct Search<'a> {
    outlines: Vec<Outline>,
    mode: Mode,
    settings: &'a Settings<'a>,
    expanders: Vec<Expander<'a>>,
    message_cache: MessageCache<'a>,
    queue: Queue,
    monitor: Monitor<'a>,
    /// The number of states that the liveness search has passed through without storing them.
    transient: AtomicUsize,
    result: Subsumed<'a>,
}

/// A callback that receives the result of the safety search. The safety and liveness searches share
/// a cache of transitions. The callback runs between the two searches, so it does not see the
/// transitions that the liveness search adds.
pub type Inspect<'i> = Option<&'i mut dyn FnMut(&Subsumed<'_>)>;

/// Runs the subsumption search on the first `count` properties of `subject`.
///
/// Safety and liveness checking are normally interleaved, which finds violations sooner. If the
/// callback `inspect` is given, the order is: check safety, call `inspect`, check liveness.
///
/// # Errors
///
/// If subsumption does not apply to `subject`.
pub fn search<'a>(
    subject: &'a dyn Subject,
    count: usize,
    mode: Mode,
    settings: &'a Settings<'a>,
    inspect: Inspect<'_>,
) -> Result<Subsumed<'a>, Declined> {
    let methods = admission::admit(subject, count)?;
    let threads = 0..settings.threads.max(1);
    let liveness = Liveness::new(
        subject,
        count,
        (threads.len(), settings),
        mode != Mode::Merging,
    )?;
    let mut search = Search {
        monitor: Monitor::start(settings),
        transient: AtomicUsize::new(0),
        outlines: outlines(subject).collect(),
        mode,
        settings,
        expanders: threads.map(|_| Expander::new(subject, &methods)).collect(),
        message_cache: MessageCache::new(subject),
        queue: Queue::default(),
        result: Subsumed {
            end: End::Exhausted,
            progress: Progress::default(),
            witnesses: vec![None; count],
            methods,
            kept: Antichains::default(),
            liveness,
            grown: None,
        },
    };
    search.result.end = search.run(inspect.is_none())?;
    let Subsumed {
        end,
        kept,
        liveness,
        ..
    } = &search.result;
    let is_exhausted = *end == End::Exhausted;
    let complete = liveness.as_ref().filter(|_| is_exhausted);
    let endless = probe::guarded(|| complete.and_then(|it| it.endless_deliveries(kept)))?;
    if let Some(inspect) = inspect {
        inspect(&search.result);
    }
    if is_exhausted {
        search.result.end = search.advance_liveness()?.unwrap_or(End::Exhausted);
    }
    let Subsumed {
        end,
        kept,
        liveness,
        progress,
        ..
    } = &mut search.result;
    if let Some(liveness) = liveness {
        match (*end, endless) {
            (End::Exhausted, endless) => liveness.conclude(kept, endless)?,
            (End::Memory, Some(why)) => liveness.refuse_open(&why),
            _ => {}
        }
    }
    search.monitor.report(progress);
    // The search has run out of memory, but it may already have found a violation. In
    // `Mode::Merging` that violation may be spurious, because merged states can be unreachable.
    // Return `End::Found`, so that the caller rechecks the violation without merging.
    if mode == Mode::Merging && search.result.end == End::Memory && search.suspects_violation() {
        search.result.end = End::Found;
    }
    Ok(search.result)
}

/// Whether the search should stop, now that it has finished with the property `outline`.
/// `is_witness` is true if the search found an example or a counterexample, and false if the search
/// could not decide the property.
fn ends_search(settings: &Settings<'_>, outline: &Outline, is_witness: bool) -> bool {
    settings.stop_at == Some(outline.name)
        || is_witness && Growth::ends_search(settings, outline.name)
        || settings.fails_fast && is_witness && !outline.expects_witness()
}

impl Search<'_> {
    fn run(&mut self, checks_liveness: bool) -> Result<End, Declined> {
        let initial = probe::guarded(|| self.expanders[0].begin())?;
        self.insert(initial);
        let mut growth = Growth::new(self.settings);
        loop {
            let progress = &mut self.result.progress;
            (progress.unique, progress.frontier) =
                (self.result.kept.states(), self.queue.waiting());
            self.monitor.report(progress);
            if checks_liveness && let Some(end) = self.advance_liveness()? {
                return Ok(end);
            }
            if self.has_found_enough() {
                return Ok(End::Found);
            }
            if growth.is_suspected(&self.result.progress) {
                let kept = &self.result.kept;
                self.result.grown = (0..kept.next_number()).max_by_key(|it| kept.depth(*it));
                return Ok(End::Interrupted);
            }
            let batch = self.queue.batch(&self.result.kept);
            if batch.is_empty() {
                return Ok(End::Exhausted);
            }
            if let Some(end) = self.monitor.limit(self.result.kept.states(), 0) {
                return Ok(end);
            }
            for expansion in self.expand(&batch)? {
                self.insert(expansion);
            }
            // The batch may be incomplete, so an empty queue would prove nothing.
            if let Some(end) = self.monitor.cancellation() {
                return Ok(end);
            }
        }
    }

    fn advance_liveness(&mut self) -> Result<Option<End>, Declined> {
        let Subsumed {
            kept,
            liveness,
            progress,
            witnesses,
            ..
        } = &mut self.result;
        let Some(liveness) = liveness else {
            return Ok(None);
        };
        let monitor = &self.monitor;
        let all_transient = &self.transient;
        let limit = |states: usize, transient: usize| {
            let transient = transient + all_transient.fetch_add(transient, Ordering::Relaxed);
            monitor.report(&mut Progress {
                unique: progress.unique + states,
                ..*progress
            });
            monitor.limit(states.max(transient / TRANSIENT_PER_STATE), 0)
        };
        let is_enough = |(index, is_witness): (usize, bool)| {
            self.mode == Mode::Exact
                && ends_search(self.settings, &self.outlines[index], is_witness)
        };
        liveness.advance(kept, witnesses, monitor, &limit, &is_enough)
    }

    fn suspects_violation(&self) -> bool {
        let mut witnesses = self.result.witnesses.iter().zip(&self.outlines);
        witnesses.any(|(witness, outline)| witness.is_some() && !outline.expects_witness())
            || (self.result.liveness.iter()).any(|it| it.found().next().is_some())
    }

    fn has_found_enough(&self) -> bool {
        let Subsumed {
            witnesses,
            methods,
            liveness,
            ..
        } = &self.result;
        let found = || {
            let witnessed = (0..witnesses.len()).filter(|it| witnesses[*it].is_some());
            (witnessed.map(|it| (it, true))).chain(liveness.iter().flat_map(Liveness::found))
        };
        match self.mode {
            Mode::Exact => found()
                .any(|(it, is_witness)| ends_search(self.settings, &self.outlines[it], is_witness)),
            Mode::Confirming => (0..witnesses.len())
                .all(|index| found().any(|it| it.0 == index) || methods[index] == Method::Sample),
            Mode::Merging => {
                found().any(|it| Growth::ends_search(self.settings, self.outlines[it.0].name))
            }
        }
    }

    fn expand(&mut self, batch: &[Number]) -> Result<Vec<Expansion>, Declined> {
        let Subsumed {
            witnesses, kept, ..
        } = &self.result;
        let open: Vec<usize> = (0..witnesses.len())
            .filter(|index| witnesses[*index].is_none())
            .collect();
        self.expanders
            .iter_mut()
            .for_each(|it| it.begin_batch(&open));
        parallel::map_chunks(&mut self.expanders, (batch, CHUNK), |expander, chunk| {
            expander.expand(chunk, kept, &self.monitor)
        })
    }

    fn insert(&mut self, expansion: Expansion) {
        let result = &mut self.result;
        result.progress.generated += expansion.generated;
        for (property, number) in expansion.witnesses {
            let outline = &self.outlines[property];
            if result.witnesses[property].is_none() {
                result.witnesses[property] = Some(number);
                // `Mode::Merging` combines the messages of several states into one state, which may
                // be unreachable. A violation in that mode may be spurious, so it is not announced.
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
            if let Some(number) = kept.insert(candidate, merges, &mut self.message_cache) {
                let messages = kept.state(number).1.len() as u32;
                self.queue.push(number, progress, messages, kept);
                result.progress.depth = result.progress.depth.max(kept.depth(number) as usize);
            }
        }
    }
}
