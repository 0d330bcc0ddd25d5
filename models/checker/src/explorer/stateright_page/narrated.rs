//! Wraps a model so that Stateright's page shows Quorate's descriptions and sequence diagrams.

use std::sync::{Arc, Mutex};

use itertools::Itertools;
use stateright::{Model, Path};

use crate::properties::Run;
use crate::reports::exhibit::Exhibit;
use crate::reports::shown::{ActionKind, Colours, Fact, Value};
use crate::search::distinct::lock;
use crate::search::erased::{ErasedAction, ErasedState};

/// The width of a diagram, in pixels.
pub const WIDTH: u16 = 760;

pub(super) struct Narrated {
    pub exhibit: Arc<Exhibit>,
    pub focus: Arc<Focus>,
}

/// Stateright describes and draws every step that can follow a run, which is slow for a long run.
/// This lets a request that needs only one of them skip the others.
#[derive(Default)]
pub(super) struct Focus {
    /// Held during a request, so that each request has its own `step`.
    request: Mutex<()>,
    step: Mutex<Option<usize>>,
}

impl Focus {
    /// Makes a request to Stateright that needs the step with this index, or else all steps.
    pub fn on<T>(&self, step: Option<usize>, request: impl FnOnce() -> T) -> T {
        let _guard = lock(&self.request);
        *lock(&self.step) = step;
        request()
    }

    fn skips(&self, index: usize) -> bool {
        lock(&self.step).is_some_and(|step| step != index)
    }
}

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Step {
    /// The source state, which is needed to describe the action.
    from: ErasedState,
    action: ErasedAction,
    /// The position among the steps from that state.
    index: usize,
}

/// Formats `state` as text, with a section for each of its UI panels (such as one per process).
/// Returns `None` if the state has fewer than two panels.
pub fn in_words(exhibit: &Exhibit, state: &ErasedState) -> Option<String> {
    let panels = Some(exhibit.typed.panels(state)).filter(|panels| panels.len() > 1)?;
    let mut parts = panels.iter().map(|panel| {
        let down = if panel.down { " (down)" } else { "" };
        match panel.facts.iter().map(line).join("\n    ") {
            none if none.is_empty() && panel.around => format!("{}: nothing", panel.name),
            facts => format!("{}{down}\n    {facts}", panel.name),
        }
    });
    Some(parts.join("\n"))
}

fn line(fact: &Fact) -> String {
    let value = match &fact.value {
        Value::Log(log) => {
            let mut entries = log
                .entries
                .iter()
                .map(|it| format!("{} in term {}", it.words, it.term));
            let mut marks = log
                .marks
                .iter()
                .map(|it| format!("\n    {}: {}", it.name, it.index));
            format!("[{}]{}", entries.join(", "), marks.join(""))
        }
        value => Fact::new("", value.clone()).to_string(),
    };
    match fact.name.as_str() {
        "" => value,
        name => format!("{name}: {value}"),
    }
}

impl Model for Narrated {
    type State = ErasedState;
    type Action = Step;

    fn init_states(&self) -> Vec<ErasedState> {
        self.exhibit.claimed.model.init_states()
    }

    fn actions(&self, state: &ErasedState, actions: &mut Vec<Self::Action>) {
        for (index, (action, _)) in self.exhibit.successors(state).enumerate() {
            let from = state.clone();
            actions.push(Step {
                from,
                action,
                index,
            });
        }
    }

    fn next_state(&self, state: &ErasedState, step: Step) -> Option<ErasedState> {
        self.exhibit.claimed.model.next_state(state, step.action)
    }

    fn format_action(&self, Step { from, action, .. }: &Step) -> String {
        let shown = self.exhibit.typed.action(from, action);
        match (shown.process, shown.kind) {
            (None, ActionKind::Other) => self.exhibit.claimed.model.format_action(action),
            _ => shown.words,
        }
    }

    fn format_step(&self, state: &ErasedState, Step { action, index, .. }: Step) -> Option<String> {
        if self.focus.skips(index) {
            return None;
        }
        let Some(next) = in_words(
            &self.exhibit,
            &self
                .exhibit
                .claimed
                .model
                .next_state(state, action.clone())?,
        ) else {
            return self.exhibit.claimed.model.format_step(state, action);
        };
        let events = self.exhibit.typed.events(state, &action).join("\n");
        Some(format!("{events}\n\n{next}").trim_start().to_owned())
    }

    fn as_svg(&self, path: Path<ErasedState, Self::Action>) -> Option<String> {
        let (states, actions): (Vec<_>, Vec<_>) = path.into_vec().into_iter().unzip();
        let last = actions.iter().flatten().next_back();
        if last.is_some_and(|step| self.focus.skips(step.index)) {
            return None;
        }
        let mut states = states.into_iter();
        let mut run = Run::of(states.next()?);
        run.steps.extend(
            actions
                .into_iter()
                .flatten()
                .map(|it| it.action)
                .zip(states),
        );
        let diagram = self.exhibit.typed.diagram(&run, WIDTH, Colours::Dark);
        diagram.or_else(|| {
            let (model, actions) = (
                &self.exhibit.claimed.model,
                run.steps.iter().map(|it| &it.0),
            );
            model.as_svg(Path::from_actions(model, run.initial.clone(), actions)?)
        })
    }
}
