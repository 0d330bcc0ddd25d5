//! A model that is open in the server, with its background search and its cached results.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

use serde::Serialize;

use super::bounds::{Bound, Relaxed, relaxations};
use super::error::ServeError;
use super::state_graph::StateGraph;
use super::stateright_page::{StaterightPage, serve_stateright};
use crate::families::entry::Entry;
use crate::families::selection::Selection;
use crate::properties::Progress;
use crate::reports::address::{NoSuchRun, RunNumbers};
use crate::reports::exhibit::{Found, FoundVerdict};
use crate::reports::opened::Opened;
use crate::search::Options;
use crate::search::explore::panic_message;
use crate::search::limits::Limits;

pub struct Exhibition {
    pub opened: Opened,
    /// Where the model came from. `None` if a program passed it to the server directly.
    pub origin: Option<(&'static dyn Entry, Selection)>,
    /// The latest search.
    search: Mutex<Option<Arc<Search>>>,
    /// The verdict on each property, once there is one.
    verdicts: Mutex<Vec<Option<FoundVerdict>>>,
    stateright: Mutex<Option<StaterightPage>>,
    relaxations: OnceLock<Vec<Relaxed>>,
    graph: OnceLock<StateGraph>,
}

/// A background search.
#[derive(Default)]
pub struct Search {
    claim: Option<usize>,
    interrupt: AtomicBool,
    progress: Mutex<Progress>,
    /// The result, or the message of a panic.
    found: Mutex<Option<Result<Found, String>>>,
}

/// The progress of a search, and the verdicts so far.
#[derive(Serialize)]
pub struct SearchView {
    running: bool,
    claim: Option<usize>,
    states: usize,
    depth: usize,
    seconds: f64,
    exhausted: bool,
    stopped: Option<String>,
    verdicts: Vec<Option<FoundVerdict>>,
}

/// Ignores poisoning, because each lock protects a single assignment.
pub fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Search {
    pub fn stop(&self) {
        self.interrupt.store(true, Ordering::Relaxed);
    }
}

impl Exhibition {
    pub fn new(opened: Opened, origin: Option<(&'static dyn Entry, Selection)>) -> Arc<Self> {
        let properties = opened.exhibit.claims().len();
        Arc::new(Self {
            opened,
            origin,
            search: Mutex::default(),
            verdicts: Mutex::new(vec![None; properties]),
            stateright: Mutex::default(),
            relaxations: OnceLock::new(),
            graph: OnceLock::new(),
        })
    }

    /// Starts a search of all states, or one that ends when this property is decided.
    pub fn start_search(self: &Arc<Self>, claim: Option<usize>, limits: Limits) -> Arc<Search> {
        let search = Arc::new(Search {
            claim,
            ..Search::default()
        });
        *lock(&self.search) = Some(Arc::clone(&search));
        let (exhibition, running) = (Arc::clone(self), Arc::clone(&search));
        std::thread::spawn(move || exhibition.search(&running, limits));
        search
    }

    fn search(&self, search: &Search, limits: Limits) {
        let options = Options {
            interrupt: Some(&search.interrupt),
            progress: Some(&|progress| *lock(&search.progress) = *progress),
            ..limits.options()
        };
        let exhibit = &self.opened.exhibit;
        let found = catch_unwind(AssertUnwindSafe(|| exhibit.search(search.claim, &options)));
        if let Ok(found) = &found {
            let mut known = lock(&self.verdicts);
            for (known, found) in known.iter_mut().zip(&found.verdicts) {
                if found.is_some() {
                    known.clone_from(found);
                }
            }
        }
        *lock(&search.found) = Some(found.map_err(|panic| panic_message(&*panic)));
    }

    pub fn stop_search(&self) {
        if let Some(search) = &*lock(&self.search) {
            search.stop();
        }
    }

    pub fn search_view(&self) -> SearchView {
        let latest = lock(&self.search).clone();
        let has_begun = latest.is_some();
        let search = latest.unwrap_or_default();
        let progress = *lock(&search.progress);
        let found = lock(&search.found);
        let view = SearchView {
            running: has_begun && found.is_none(),
            claim: search.claim,
            states: progress.unique,
            depth: progress.depth,
            seconds: progress.elapsed.as_secs_f64(),
            exhausted: false,
            stopped: None,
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
                ..view
            },
            Some(Err(why)) => SearchView {
                stopped: Some(format!("because of a panic: {why}")),
                ..view
            },
        }
    }

    /// Stateright's Explorer of this model, which starts on first use.
    pub fn stateright(&self, limits: Limits) -> Result<StaterightPage, ServeError> {
        let mut page = lock(&self.stateright);
        match &*page {
            // Stateright's server ends if it runs out of file descriptors.
            Some(page) if !page.has_ended() => Ok(page.clone()),
            _ => {
                let opened = serve_stateright(&self.opened.exhibit.claimed, limits)?;
                Ok(page.insert(opened).clone())
            }
        }
    }

    pub fn bounds(&self, numbers: &RunNumbers) -> Result<Vec<Bound>, NoSuchRun> {
        let relaxations = self.relaxations.get_or_init(|| match &self.origin {
            Some((entry, selection)) => relaxations(*entry, selection),
            None => Vec::new(),
        });
        self.opened.exhibit.bounds(relaxations, numbers)
    }

    pub fn graph(&self) -> &StateGraph {
        (self.graph).get_or_init(|| StateGraph::of(&self.opened.exhibit))
    }
}
