//! Holds a model that the Explorer is serving, with its background search and cached results.

use std::sync::{Arc, OnceLock};

use serde_json::{Value, json};

use super::bounds::{Bound, Relaxed, relaxations};
use super::parameters::parameters;
use super::searches::BackgroundSearches;
use super::state_graph::{STEPS_BEFORE, StateGraph};
use super::trail::Trail;
use crate::families::entry::Entry;
use crate::families::selection::Selection;
use crate::properties::Run;
use crate::reports::address::{NoSuchRun, RunNumbers};
use crate::reports::open_model::Opened;
use crate::search::erased::ErasedModel;

pub struct Exhibition {
    pub opened: Opened,
    /// Where the model came from. `None` if a program passed it to the server directly.
    pub origin: Option<(&'static dyn Entry, Selection)>,
    pub searches: Arc<BackgroundSearches>,
    relaxations: OnceLock<Vec<Relaxed>>,
    /// The cached graph of all reachable states, or `None` if the instance is too large.
    whole_graph: OnceLock<Option<StateGraph>>,
    trail: Trail,
}

impl Exhibition {
    pub fn new(opened: Opened, origin: Option<(&'static dyn Entry, Selection)>) -> Arc<Self> {
        Arc::new(Self {
            searches: BackgroundSearches::of(&opened.exhibit),
            opened,
            origin,
            relaxations: OnceLock::new(),
            whole_graph: OnceLock::new(),
            trail: Trail::default(),
        })
    }

    pub fn bounds(&self, numbers: &RunNumbers) -> Result<Vec<Bound>, NoSuchRun> {
        let relaxations = self.relaxations.get_or_init(|| match &self.origin {
            Some((entry, selection)) => relaxations(*entry, selection),
            None => Vec::new(),
        });
        self.opened.exhibit.bounds(relaxations, numbers)
    }

    /// See [`Trail::follow`].
    pub fn follow(&self, numbers: &RunNumbers, from: usize) -> Result<Run<ErasedModel>, NoSuchRun> {
        self.trail.follow(&self.opened.exhibit, numbers, from)
    }

    /// Replays a whole run, with its cycle.
    pub fn replay(&self, numbers: &RunNumbers) -> Result<Run<ErasedModel>, NoSuchRun> {
        let mut run = self.follow(numbers, 0)?;
        if let Some(begins) = numbers.cycle
            && run.states().nth(begins) != Some(run.last())
        {
            return Err(NoSuchRun::Cycle(begins));
        }
        run.cycle = numbers.cycle;
        Ok(run)
    }

    /// Builds the state graph for `/api/graph`. `numbers` identifies the run that the user is
    /// viewing. If the whole graph is too large, returns only the part around that run's last
    /// state.
    pub fn graph(&self, numbers: &RunNumbers) -> Result<Value, NoSuchRun> {
        let exhibit = &self.opened.exhibit;
        let end = self.follow(numbers, numbers.actions.len().saturating_sub(STEPS_BEFORE))?;
        let with_current = |graph: &StateGraph| {
            let current = graph.node_of(end.last())?;
            Some(json!({ "graph": graph, "current": current }))
        };
        let whole = self.whole_graph.get_or_init(|| StateGraph::whole(exhibit));
        let response = (whole.as_ref().and_then(with_current))
            .or_else(|| with_current(&StateGraph::around(exhibit, &end, numbers)));
        Ok(response.expect("the graph around a state has that state"))
    }

    /// The response of `/api/parameters`.
    pub fn parameters(&self) -> Option<Value> {
        let (entry, chosen) = self.origin.as_ref()?;
        let presentation = entry.presentation();
        let mut all = parameters(*entry, chosen);
        all.sort_by_key(|it| presentation.rank_of_parameter(&it.flag));
        Some(json!({ "query": chosen.query(), "all": all }))
    }
}
