//! Finds the actions that are disabled only by a bound of the model, such as `--crashes 1`.
//!
//! A model does not say why an action is disabled. This module therefore builds variants of the
//! model, changing one parameter at a time. In each variant, it replays the steps that the user has
//! taken in the Explorer. If an additional action is then enabled, the parameter's old value must
//! have disabled that action. The method works for every model.

use std::collections::HashSet;
use std::panic::{AssertUnwindSafe, catch_unwind};

use itertools::Itertools;
use serde::Serialize;
use serde_json::Value;

use super::parameters::{Parameter, parameters};
use crate::families::entry::Entry;
use crate::families::selection::Selection;
use crate::properties::validate::steps;
use crate::reports::address::{NoSuchRun, RunNumbers};
use crate::reports::model_view::ModelView;
use crate::reports::shown::{ActionKind, Intervention, Panel, ShownAction};
use crate::search::erased::ErasedState;

/// A variant of the user's model in which a bound is raised or an option is changed.
pub struct Relaxed {
    changes: Vec<Change>,
    query: String,
    exhibit: ModelView,
}

#[derive(Clone, Serialize)]
struct Change {
    flag: String,
    from: Value,
    to: String,
}

/// Actions that a bound of the model, such as `--crashes 1`, disables in one state. `changes` lists
/// the parameter changes that would enable those actions.
#[derive(Serialize)]
pub struct Bound {
    changes: Vec<Change>,
    /// The URL query that opens the model with `changes` applied.
    query: String,
    /// The steps that the user has taken, replayed in the changed model and encoded for a URL.
    run: String,
    actions: Vec<Disabled>,
}

#[derive(Serialize)]
struct Disabled {
    #[serde(flatten)]
    action: ShownAction,
    intervention: Option<Intervention>,
}

impl Change {
    fn of(parameter: &Parameter) -> Vec<Self> {
        let values = match &parameter.value {
            Value::Number(number) => {
                let higher = number.as_u64().and_then(|number| number.checked_add(1));
                Vec::from_iter(higher.map(|higher| higher.to_string()))
            }
            Value::Bool(is_on) => vec![(!is_on).to_string()],
            value => (parameter.choices.iter())
                .filter(|choice| value != *choice)
                .cloned()
                .collect(),
        };
        let change = |to| Self {
            flag: parameter.flag.clone(),
            from: parameter.value.clone(),
            to,
        };
        values.into_iter().map(change).collect()
    }
}

/// Builds variants of the selected model. Each variant changes one parameter, or several if the
/// single change would be invalid.
///
/// The variants with the fewest changes come first. Among those with equally many changes, numeric
/// changes come first, because most bounds are numbers.
pub fn relaxations(entry: &dyn Entry, selection: &Selection) -> Vec<Relaxed> {
    let changes = parameters(entry, selection);
    let (numbers, choices): (Vec<Change>, Vec<Change>) =
        (changes.iter().flat_map(Change::of)).partition(|change| change.from.is_number());
    let open = |changes: Vec<Change>| {
        let selection = (changes.iter()).fold(selection.clone(), |it, change| {
            it.with(&format!("{}={}", change.flag, change.to))
        });
        let opened = catch_unwind(AssertUnwindSafe(|| entry.open(&selection)));
        let opened = opened.map_err(|_| String::new())?.map_err(|why| why.0)?;
        Ok::<_, String>(Relaxed {
            changes,
            query: selection.query(),
            exhibit: opened.exhibit,
        })
    };
    // Raising one bound alone may fail, as in "--quorum 3 exceeds --servers 2". In that
    // case, retry and also raise every flag that the error names.
    let raised = numbers.iter().filter_map(|change| {
        let with_those_named = |why: String| {
            let is_named = |other: &&Change| why.split(' ').contains(other.flag.as_str());
            let others = numbers.iter().filter(is_named);
            let all = [change].into_iter().chain(others);
            open(all.unique_by(|it| &it.flag).cloned().collect())
        };
        open(vec![change.clone()]).or_else(with_those_named).ok()
    });
    let switched = choices.iter().filter_map(|it| open(vec![it.clone()]).ok());
    let all = raised.chain(switched);
    all.sorted_by_key(|it| it.changes.len()).collect()
}

impl ModelView {
    /// Finds the model's bounds, such as `--crashes 1`, that disable actions in the last state of a
    /// run. Each disabled action is listed under only one bound.
    pub(super) fn bounds(
        &self,
        relaxations: &[Relaxed],
        numbers: &RunNumbers,
    ) -> Result<Vec<Bound>, NoSuchRun> {
        let run = numbers.follow(&self.claimed.model)?;
        let taken = steps(&run).map(|(from, action, _)| self.typed.action(from, action).words);
        let taken: Vec<String> = taken.collect();
        let taken: Vec<&str> = taken.iter().map(String::as_str).collect();
        let processes = self.processes(run.last());
        let in_flight = self.typed.scene(run.last()).unwrap_or_default().messages;
        let mut known: HashSet<String> = self.enabled(run.last()).map(|it| it.key()).collect();
        let mut bound = |relaxed: &Relaxed| {
            let exhibit = &relaxed.exhibit;
            let same = exhibit.replay(numbers.initial, &taken).ok()?;
            if exhibit.processes(same.last()) != processes {
                return None;
            }
            let is_number = relaxed.changes[0].from.is_number();
            let actions = exhibit.enabled(same.last()).filter(|it| {
                let applies = match &it.intervention {
                    Some(Intervention::Deliver(message) | Intervention::Drop(message)) => {
                        in_flight.contains(message)
                    }
                    _ => true,
                };
                // Report a disabled client request only if a numeric parameter, such as
                // `--commands`, disables it. A non-numeric parameter is not a bound on requests: it
                // selects a different workload.
                let is_bound = is_number || it.action.kind != ActionKind::Request;
                applies && is_bound && known.insert(it.key())
            });
            let actions: Vec<Disabled> = actions.collect();
            (!actions.is_empty()).then(|| Bound {
                changes: relaxed.changes.clone(),
                query: relaxed.query.clone(),
                run: RunNumbers::of(&exhibit.claimed.model, &same).to_string(),
                actions,
            })
        };
        // Changing a parameter may make the model panic. Skip any such variant of the model.
        let bounds = relaxations.iter();
        Ok((bounds.filter_map(|it| catch_unwind(AssertUnwindSafe(|| bound(it))).ok()?)).collect())
    }

    fn processes(&self, state: &ErasedState) -> Vec<Panel> {
        let mut panels = self.typed.panels(state);
        panels.retain(|panel| !panel.around);
        panels
    }

    fn enabled<'a>(&'a self, state: &'a ErasedState) -> impl Iterator<Item = Disabled> + 'a {
        self.successors(state).map(|(action, _)| Disabled {
            action: self.typed.action(state, &action),
            intervention: self.typed.intervention(&action),
        })
    }
}

impl Disabled {
    /// Returns the key for detecting duplicate actions. All crashes of one process share a key,
    /// because they differ only in which messages are lost.
    fn key(&self) -> String {
        match self.intervention {
            Some(Intervention::Crash) => format!("crash of {:?}", self.action.process),
            _ => self.action.words.clone(),
        }
    }
}
