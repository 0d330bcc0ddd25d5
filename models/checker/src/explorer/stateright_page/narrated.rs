//! Wraps a model so that Stateright's page shows Quorate's descriptions and sequence diagrams.

use std::sync::Arc;

use itertools::Itertools;
use stateright::{Model, Path};

use crate::properties::Run;
use crate::reports::exhibit::Exhibit;
use crate::reports::shown::{ActionKind, Colours, Fact, Value};
use crate::search::erased::{ErasedAction, ErasedState};

/// The width of a diagram, in pixels.
pub const WIDTH: u16 = 760;

pub(super) struct Narrated(pub Arc<Exhibit>);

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
    /// An action with its source state, which is needed to describe the action.
    type Action = (ErasedState, ErasedAction);

    fn init_states(&self) -> Vec<ErasedState> {
        self.0.claimed.model.init_states()
    }

    fn actions(&self, state: &ErasedState, actions: &mut Vec<Self::Action>) {
        actions.extend(
            self.0
                .successors(state)
                .map(|(action, _)| (state.clone(), action)),
        );
    }

    fn next_state(&self, state: &ErasedState, (_, action): Self::Action) -> Option<ErasedState> {
        self.0.claimed.model.next_state(state, action)
    }

    fn format_action(&self, (state, action): &Self::Action) -> String {
        let shown = self.0.typed.action(state, action);
        match (shown.process, shown.kind) {
            (None, ActionKind::Other) => self.0.claimed.model.format_action(action),
            _ => shown.words,
        }
    }

    fn format_step(&self, state: &ErasedState, (_, action): Self::Action) -> Option<String> {
        let Some(next) = in_words(
            &self.0,
            &self.0.claimed.model.next_state(state, action.clone())?,
        ) else {
            return self.0.claimed.model.format_step(state, action);
        };
        let events = self.0.typed.events(state, &action).join("\n");
        Some(format!("{events}\n\n{next}").trim_start().to_owned())
    }

    fn as_svg(&self, path: Path<ErasedState, Self::Action>) -> Option<String> {
        let (states, actions): (Vec<_>, Vec<_>) = path.into_vec().into_iter().unzip();
        let mut states = states.into_iter();
        let mut run = Run::of(states.next()?);
        run.steps
            .extend(actions.into_iter().flatten().map(|it| it.1).zip(states));
        let diagram = self.0.typed.diagram(&run, WIDTH, Colours::Dark);
        diagram.or_else(|| {
            let (model, actions) = (&self.0.claimed.model, run.steps.iter().map(|it| &it.0));
            model.as_svg(Path::from_actions(model, run.initial.clone(), actions)?)
        })
    }
}
