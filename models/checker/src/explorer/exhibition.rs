//! A model that is open in the server, with its background search and its cached results.

use std::sync::{Arc, Mutex, OnceLock};

use super::bounds::{Bound, Relaxed, relaxations};
use super::error::ServeError;
use super::searches::Searches;
use super::state_graph::StateGraph;
use super::stateright_page::StaterightPage;
use crate::families::entry::Entry;
use crate::families::selection::Selection;
use crate::reports::address::{NoSuchRun, RunNumbers};
use crate::reports::opened::Opened;
use crate::search::distinct::lock;
use crate::search::limits::Limits;

pub struct Exhibition {
    pub opened: Opened,
    /// Where the model came from. `None` if a program passed it to the server directly.
    pub origin: Option<(&'static dyn Entry, Selection)>,
    pub searches: Arc<Searches>,
    stateright: Mutex<Option<StaterightPage>>,
    relaxations: OnceLock<Vec<Relaxed>>,
    graph: OnceLock<StateGraph>,
}

impl Exhibition {
    pub fn new(opened: Opened, origin: Option<(&'static dyn Entry, Selection)>) -> Arc<Self> {
        Arc::new(Self {
            searches: Searches::of(&opened.exhibit),
            opened,
            origin,
            stateright: Mutex::default(),
            relaxations: OnceLock::new(),
            graph: OnceLock::new(),
        })
    }

    /// Stateright's Explorer of this model, which starts on first use.
    pub fn stateright(&self, limits: Limits) -> Result<StaterightPage, ServeError> {
        let mut page = lock(&self.stateright);
        match &*page {
            // Stateright's server ends if it runs out of file descriptors.
            Some(page) if !page.has_ended() => Ok(page.clone()),
            _ => {
                let opened = StaterightPage::serve(&self.opened.exhibit, limits)?;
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
