//! Runs background searches for the Explorer's web page.

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use serde::Serialize;

use crate::properties::Progress;
use crate::reports::exhibit::{Exhibit, Found, FoundVerdict, Watched};
use crate::search::Settings;
use crate::search::distinct::lock;
use crate::search::panics::panic_message;

/// The Explorer's background searches of one model.
pub struct Searches {
    pub exhibit: Arc<Exhibit>,
    /// The most recently started search.
    search: Mutex<Option<Arc<Search>>>,
    /// The verdict on each property, once there is one.
    verdicts: Mutex<Vec<Option<FoundVerdict>>>,
    worst_cases: Mutex<BTreeMap<&'static str, Duration>>,
}

#[derive(Default)]
pub struct Search {
    claim: Option<usize>,
    interrupt: AtomicBool,
    progress: Mutex<Progress>,
    phase: Mutex<String>,
    /// The search's result, or its panic message. `None` while the search is running.
    found: Mutex<Option<Result<Found, String>>>,
}

/// The progress of a search, and the verdicts so far.
#[derive(Serialize)]
pub struct SearchView {
    pub running: bool,
    pub claim: Option<usize>,
    pub states: usize,
    pub depth: usize,
    pub seconds: f64,
    pub exhausted: bool,
    pub stopped: Option<String>,
    pub verdicts: Vec<Option<FoundVerdict>>,
    #[serde(skip)]
    pub is_bounded: bool,
    #[serde(skip)]
    pub generated: usize,
    #[serde(skip)]
    pub phase: String,
    #[serde(skip)]
    pub worst_cases: BTreeMap<&'static str, Duration>,
}

impl Search {
    pub fn stop(&self) {
        self.interrupt.store(true, Ordering::Relaxed);
    }
}

impl Searches {
    pub fn of(exhibit: &Exhibit) -> Arc<Self> {
        Arc::new(Self {
            exhibit: exhibit.shared(),
            search: Mutex::default(),
            worst_cases: Mutex::default(),
            verdicts: Mutex::new(vec![None; exhibit.claims().len()]),
        })
    }

    /// Starts a search. If `claim` gives a property's index, the search ends once that property is
    /// decided.
    pub fn start(
        self: &Arc<Self>,
        claim: Option<usize>,
        limits: &Settings<'static>,
    ) -> Arc<Search> {
        let search = Arc::new(Search {
            claim,
            ..Search::default()
        });
        *lock(&self.search) = Some(Arc::clone(&search));
        let (searches, running) = (Arc::clone(self), Arc::clone(&search));
        let limits = limits.clone();
        std::thread::spawn(move || searches.search(&running, limits));
        search
    }

    fn search(&self, search: &Search, limits: Settings<'static>) {
        let note_phase = |phase: &str| phase.clone_into(&mut lock(&search.phase));
        let settings = Settings {
            stop_at: search
                .claim
                .map(|it| self.exhibit.claimed.properties[it].name),
            interrupt: Some(&search.interrupt),
            progress: Some(&|progress| *lock(&search.progress) = *progress),
            phases: Some(&note_phase),
            ..limits
        };
        let note = |found: Found| {
            for (known, found) in lock(&self.verdicts).iter_mut().zip(found.verdicts) {
                *known = found.or(known.take());
            }
        };
        let watched = Watched {
            settings: &settings,
            early: Some(&note),
            worst_case: &|name, time| _ = lock(&self.worst_cases).insert(name, time),
        };
        let found = catch_unwind(AssertUnwindSafe(|| self.exhibit.typed.search(watched)));
        found.iter().cloned().for_each(note);
        *lock(&search.found) = Some(found.map_err(|panic| panic_message(&*panic)));
    }

    pub fn stop(&self) {
        if let Some(search) = &*lock(&self.search) {
            search.stop();
        }
    }

    pub fn view(&self) -> SearchView {
        let latest = lock(&self.search).clone();
        let has_begun = latest.is_some();
        let search = latest.unwrap_or_default();
        let progress = *lock(&search.progress);
        let found = lock(&search.found);
        let view = SearchView {
            running: has_begun && found.is_none(),
            claim: search.claim,
            states: progress.unique,
            generated: progress.generated,
            depth: progress.depth,
            seconds: progress.elapsed.as_secs_f64(),
            exhausted: false,
            stopped: None,
            is_bounded: false,
            phase: lock(&search.phase).clone(),
            worst_cases: lock(&self.worst_cases).clone(),
            verdicts: lock(&self.verdicts).clone(),
        };
        match &*found {
            None => view,
            Some(Ok(found)) => SearchView {
                states: found.states,
                depth: found.depth,
                seconds: found.seconds,
                exhausted: found.exhausted,
                stopped: found.stopped.clone(),
                is_bounded: found.is_bounded,
                ..view
            },
            Some(Err(why)) => SearchView {
                stopped: Some(format!("because of a panic: {why}")),
                ..view
            },
        }
    }
}
