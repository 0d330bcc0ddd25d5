//! Implements *free play*, the Explorer mode that lifts a model's bounds. Runs can then be very
//! long, so the page loads only a few states at a time.
//!
//! Free play uses the same model as the checker, with the parameters that [`FreePlay`] gives.

use itertools::Itertools;
use serde::Serialize;
use serde_json::Value;

use crate::families::entry::Entry;
use crate::families::selection::Selection;
use crate::properties::validate::steps;
use crate::properties::{Condition, Run};
use crate::reports::claims::along;
use crate::reports::exhibit::Exhibit;
use crate::reports::listed::UsageError;
use crate::reports::opened::Opened;
use crate::reports::presentation::FreePlay;
use crate::reports::shown::{ActionKind, Intervention, Scene};
use crate::reports::shown_run::{Next, ShownState};
use crate::search::erased::ErasedModel;

/// The part of a URL's query that selects free play.
pub const QUERY: &str = "play=free";

/// The settings of a model in free play, the Explorer mode that lifts the model's bounds.
pub struct Free {
    /// The model and flags that the user chose, plus the flags that free play adds.
    pub selection: Selection,
    pub play: FreePlay,
}

impl Free {
    /// Opens the chosen model with its bounds lifted. Only its safety properties are kept.
    pub fn open(entry: &dyn Entry, chosen: &Selection) -> Result<(Opened, Self), UsageError> {
        let missing = || UsageError(format!("{} has no free play", entry.name()));
        let declared = entry.presentation().free_play.ok_or_else(missing)?;
        // First open the model without the user's flags, because those flags may be valid only
        // after the bounds are lifted.
        let plain = Selection {
            flags: Vec::new(),
            ..chosen.clone()
        };
        let about = plain.open(entry)?.about;
        let parameters = entry.parameters(plain.subject(), &plain.matches(entry)?);
        let mut parameters = parameters.filter(Value::is_object).ok_or_else(missing)?;
        for (flag, value) in &chosen.flags {
            parameters[flag.trim_start_matches('-').replace('-', "_")] =
                serde_json::from_str(value).unwrap_or_else(|_| value.as_str().into());
        }
        let play = declared(&about, &parameters);
        let is_given = |flag: &str| chosen.flags.iter().any(|(given, _)| given == flag);
        let defaults = pairs(&play.defaults).filter(|(flag, _)| !is_given(flag));
        let flags = defaults.chain(pairs(&play.fixed));
        let selection = flags.fold(chosen.clone(), |it, (flag, value)| it.with(flag, value));
        let mut exhibit = selection.open(entry)?.exhibit;
        (exhibit.claimed.properties)
            .retain(|it| matches!(it.condition, Condition::Always(_) | Condition::EveryStep(_)));
        Ok((Opened { about, exhibit }, Self { selection, play }))
    }

    /// Whether the Explorer's free-play mode fixes the value of `flag`, so that the user cannot
    /// change it.
    pub fn fixes(&self, flag: &str) -> bool {
        pairs(&self.play.fixed).any(|(fixed, _)| fixed == flag)
    }
}

fn pairs(flags: &str) -> impl Iterator<Item = (&str, &str)> {
    flags.split_whitespace().tuples()
}

/// One state in the response of `/api/window`, with the data for drawing the cluster.
#[derive(Serialize)]
pub struct WindowState {
    #[serde(flatten)]
    state: ShownState,
    scene: Option<Scene>,
    /// For each action in `state.next`, the delivery, fault or recovery that it represents, if any.
    interventions: Vec<Option<Intervention>>,
    /// If the run has reached one of the model's limits, a sentence that names the limit.
    limit: Option<&'static str>,
}

impl Exhibit {
    pub(super) fn window(&self, part: &Run<ErasedModel>, skipped: usize) -> Vec<WindowState> {
        let arrivals = steps(part).map(|(from, action, _)| Some((from, action)));
        let arrivals = [None].into_iter().chain(arrivals);
        let states = part.states().zip(arrivals).zip(along(&self.claimed, part));
        let states = states.skip(skipped).map(|((state, arrival), claims)| {
            // Hide client requests that change nothing, because a long run accumulates thousands of
            // them.
            let is_listed = |(_, next): &(_, Next)| {
                next.number.is_some()
                    || next.panic.is_some()
                    || next.action.kind != ActionKind::Request
            };
            let actions = self.actions(state).into_iter().zip(self.next(state));
            let (interventions, next) = (actions.filter(is_listed))
                .map(|(action, next)| (self.typed.intervention(&action), next))
                .unzip();
            WindowState {
                state: ShownState {
                    action: arrival.map(|(from, action)| self.typed.action(from, action)),
                    events: (arrival.map(|(from, action)| self.typed.events(from, action)))
                        .unwrap_or_default(),
                    panels: self.typed.panels(state),
                    claims,
                    next,
                },
                scene: self.typed.scene(state),
                interventions,
                limit: self.typed.limit(state),
            }
        });
        states.collect()
    }
}
