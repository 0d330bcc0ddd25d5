//! Runs background searches for the Explorer's web page.

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use serde::Serialize;

use crate::properties::Progress;
use crate::reports::model_view::{Found, FoundVerdict, ModelView, Qualifications, Watched};
use crate::search::Settings;
use crate::search::distinct::lock;
use crate::search::panics::panic_message;

/// The Explorer's background searches of one model.
pub struct BackgroundSearches {
    pub exhibit: Arc<ModelView>,
    /// The most recently started search.
    search: Mutex<Option<Arc<BackgroundSearch>>>,
    known: Mutex<Known>,
    worst_cases: Mutex<BTreeMap<&'static str, Duration>>,
}

/// What all searches so far have found.
#[derive(Clone, Default, Serialize)]
pub struct Known {
    /// The verdict on each property, once there is one.
    pub verdicts: Vec<Option<FoundVerdict>>,
    /// For each property, the lines that explain its verdict, or why it has none.
    pub reasons: Vec<Vec<String>>,
    #[serde(flatten)]
    pub qualifications: Qualifications,
}

impl Known {
    /// Adds the findings of a search, except for the properties that are `settled`.
    fn add(&mut self, found: Found, settled: &[bool]) {
        let mut reasons = found.reasons.into_iter();
        for (claim, verdict) in found.verdicts.into_iter().enumerate().take(settled.len()) {
            let reason = reasons.next().unwrap_or_default();
            if !settled[claim] && (verdict.is_some() || self.verdicts[claim].is_none()) {
                self.verdicts[claim] = verdict;
                self.reasons[claim] = reason;
            }
        }
        let Qualifications {
            unchecked,
            assumptions,
        } = found.qualifications;
        if !unchecked.is_empty() || !assumptions.is_empty() {
            self.qualifications.unchecked = unchecked;
            self.qualifications.assumptions = assumptions;
        }
    }
}

#[derive(Default)]
pub struct BackgroundSearch {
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
    #[serde(flatten)]
    pub known: Known,
    #[serde(skip)]
    pub is_bounded: bool,
    #[serde(skip)]
    pub generated: usize,
    #[serde(skip)]
    pub phase: String,
    #[serde(skip)]
    pub worst_cases: BTreeMap<&'static str, Duration>,
}

impl BackgroundSearch {
    pub fn stop(&self) {
        self.interrupt.store(true, Ordering::Relaxed);
    }
}

impl BackgroundSearches {
    pub fn of(exhibit: &ModelView) -> Arc<Self> {
        let count = exhibit.claims().len();
        let known = Known {
            verdicts: vec![None; count],
            reasons: vec![Vec::new(); count],
            ..Known::default()
        };
        Arc::new(Self {
            exhibit: exhibit.shared(),
            search: Mutex::default(),
            worst_cases: Mutex::default(),
            known: Mutex::new(known),
        })
    }

    /// Starts a search. If `claim` gives a property's index, the search ends once that property is
    /// decided.
    pub fn start(
        self: &Arc<Self>,
        claim: Option<usize>,
        limits: &Settings<'static>,
    ) -> Arc<BackgroundSearch> {
        let search = Arc::new(BackgroundSearch {
            claim,
            ..BackgroundSearch::default()
        });
        *lock(&self.search) = Some(Arc::clone(&search));
        let (searches, running) = (Arc::clone(self), Arc::clone(&search));
        let limits = limits.clone();
        std::thread::spawn(move || searches.search(&running, limits));
        search
    }

    /// A search of all properties first stops at a violation, as `check` does. It thus shows the
    /// same counterexample as early. A second pass then decides the other properties.
    fn search(&self, search: &BackgroundSearch, mut limits: Settings<'static>) {
        limits.started = Some(Instant::now());
        let mut found = self.pass(search, &limits, search.claim.is_none());
        if search.claim.is_none() && found.as_ref().is_ok_and(|it| self.has_failed_early(it)) {
            found = self.pass(search, &limits, false);
        }
        *lock(&search.found) = Some(found);
    }

    fn has_failed_early(&self, found: &Found) -> bool {
        let mut properties = self.exhibit.claimed.properties.iter().zip(&found.verdicts);
        let has_failed = properties.any(|(property, verdict)| {
            (verdict.as_ref()).is_some_and(|it| it.holds != property.expected && it.run.is_some())
        });
        has_failed && !found.exhausted && found.verdicts.iter().any(Option::is_none)
    }

    /// Returns the result of one search, or the message of its panic.
    fn pass(
        &self,
        search: &BackgroundSearch,
        limits: &Settings<'static>,
        fails_fast: bool,
    ) -> Result<Found, String> {
        let note_phase = |phase: &str| phase.clone_into(&mut lock(&search.phase));
        let settings = Settings {
            stop_at: search
                .claim
                .map(|it| self.exhibit.claimed.properties[it].name),
            fails_fast,
            interrupt: Some(&search.interrupt),
            progress: Some(&|progress| *lock(&search.progress) = *progress),
            phases: Some(&note_phase),
            ..limits.clone()
        };
        // The user may be reading an earlier counterexample, so that one stays.
        let is_violated = |it: &Option<FoundVerdict>| it.as_ref().is_some_and(|it| !it.holds);
        let settled = Vec::from_iter(lock(&self.known).verdicts.iter().map(is_violated));
        let note = |found: Found| lock(&self.known).add(found, &settled);
        let watched = Watched {
            settings: &settings,
            early: Some(&note),
            worst_case: &|name, time| _ = lock(&self.worst_cases).insert(name, time),
        };
        let found = catch_unwind(AssertUnwindSafe(|| self.exhibit.typed.search(watched)));
        let found = found.map_err(|panic| panic_message(&*panic))?;
        note(found.clone());
        Ok(found)
    }

    /// Whether some search has started.
    pub fn has_begun(&self) -> bool {
        lock(&self.search).is_some()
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
            known: lock(&self.known).clone(),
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
