//! The page of Stateright's Explorer, on Quorate's server.
//!
//! Stateright's own server cannot decide liveness, and it replays and draws a whole run for each
//! possible step. The script `page/stateright.js` therefore fills the page from Quorate's routes.

use serde::Serialize;
use stateright::{Model, Path};

use crate::properties::Run;
use crate::properties::validate::steps;
use crate::reports::model_view::ModelView;
use crate::search::erased::ErasedModel;

pub mod files;
mod verdicts;

pub use verdicts::Verdicts;

/// What Stateright's own server would show of a run's last state.
#[derive(Serialize)]
pub struct Plain {
    /// The `Debug` output.
    state: String,
    /// The model's `format_step`.
    outcome: Option<String>,
    /// The model's `as_svg`.
    svg: Option<String>,
}

impl Plain {
    pub fn of(exhibit: &ModelView, run: &Run<ErasedModel>) -> Self {
        let model = &exhibit.claimed.model;
        let last_step = steps(run).last();
        let actions = run.steps.iter().map(|(action, _)| action);
        let path = Path::from_actions(model, run.initial.clone(), actions);
        Self {
            state: format!("{:#?}", run.last()),
            outcome: last_step
                .and_then(|(from, action, _)| model.format_step(from, action.clone())),
            svg: path.and_then(|path| model.as_svg(path)),
        }
    }
}
