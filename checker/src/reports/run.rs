//! Describes a run of a model in words.

use std::fmt::Debug;

use serde::Serialize;
use stateright::Model;

use super::changes::changed_fields;
use super::folding::{repeated_steps, repetitions};
use super::words::words;
use crate::properties::Run;
use crate::properties::validate::steps;

/// The middle of the event in which an actor gets a new state.
pub(super) const BECOMES: &str = "'s state becomes ";

/// A run with more steps than this shows only its first and its last [`SHOWN_OF_LONG`] steps.
const STEPS_MAX: usize = 2000;
const SHOWN_OF_LONG: usize = 20;

/// An initial state, and the steps from it.
#[derive(Clone, Debug, Eq, PartialEq, Serialize)]
pub struct RunReport {
    /// The initial state, as lines of text.
    pub initial: Vec<String>,
    /// The steps, in order.
    pub steps: Vec<StepReport>,
    /// For an infinite run, the number of steps before its cycle. The remaining steps repeat
    /// forever. If no steps remain, the run stutters in its last state.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cycle: Option<usize>,
}

/// A step of a run.
#[derive(Clone, Debug, Eq, PartialEq, Serialize)]
pub struct StepReport {
    /// The action, in words.
    pub action: String,
    /// The events that occur during this step, if the model reports them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub events: Vec<String>,
    /// The next state, line by line.
    pub state: Vec<String>,
}

impl RunReport {
    /// Describes a run of any model: each action as the model formats it, the fields that the
    /// action changes, and the resulting state.
    pub(crate) fn of<M: Model<State: Debug, Action: Debug>>(model: &M, run: &Run<M>) -> Self {
        let steps = steps(run).map(|(before, action, state)| StepReport {
            action: model.format_action(action),
            events: changed_fields(before, state).unwrap_or_default(),
            state: vec![words(state)],
        });
        Self {
            initial: vec![words(&run.initial)],
            steps: steps.collect(),
            cycle: run.cycle,
        }
    }

    /// One numbered line for each action.
    pub fn actions(&self) -> Vec<String> {
        self.lines(false)
    }

    /// The run as lines of text: the actions, their events, and the final state.
    pub fn narrated(&self) -> Vec<String> {
        let mut lines = self.lines(true);
        lines.extend(listed("Final state:", [self.final_state()]));
        lines
    }

    /// A long run of actors in a few lines: its timeouts and faults, and the messages that change a
    /// state. Lost messages, and steps that repeat earlier ones, are left out. A step that changes the
    /// first word of a state, such as a server's role, names the new word.
    ///
    /// This method is public for `quorate-actors`, and may change in any release.
    pub(crate) fn outline(&self) -> Vec<String> {
        let texts = self.steps.iter().map(|it| (&it.action, &it.events[..]));
        let is_repeated = repetitions(&Vec::from_iter(texts), self.cycle);
        let mut lines = Vec::new();
        for (at, step) in self.steps.iter().enumerate() {
            if self.cycle == Some(at) {
                lines.push("     The following steps repeat forever:".to_owned());
            }
            let change = step.events.iter().find_map(|it| it.split_once(BECOMES));
            let is_message = step.action.contains(" from ");
            if is_repeated[at] || is_message && change.is_none() {
                continue;
            }
            let mut line = format!("{:>3}. {}", at + 1, step.action);
            if let Some((actor, state)) = change {
                let old = self.state(at).iter().find_map(|it| it.strip_prefix(actor));
                if old.map(first_word) != Some(first_word(state)) {
                    line += &format!(", and it becomes {}", first_word(state));
                }
            }
            lines.push(line);
        }
        lines
    }

    /// The state after `steps` steps.
    pub(crate) fn state(&self, steps: usize) -> &[String] {
        let last = steps.checked_sub(1);
        last.map_or(&self.initial, |last| &self.steps[last].state)
    }

    /// The state after the last step.
    pub fn final_state(&self) -> &[String] {
        self.state(self.steps.len())
    }

    fn lines(&self, with_events: bool) -> Vec<String> {
        let mut lines = Vec::new();
        let texts = self.steps.iter().map(|it| (&it.action, &it.events[..]));
        let is_folded = repeated_steps(&Vec::from_iter(texts), self.cycle);
        let is_long = is_folded.iter().filter(|it| !**it).count() > STEPS_MAX;
        for (at, step) in self.steps.iter().enumerate() {
            if self.cycle == Some(at) {
                lines.push("     The following steps repeat forever:".to_owned());
            }
            if is_long && (SHOWN_OF_LONG..self.steps.len() - SHOWN_OF_LONG).contains(&at) {
                lines.extend(
                    (at == SHOWN_OF_LONG)
                        .then(|| "     … (--format json has all steps)".to_owned()),
                );
                continue;
            }
            if is_folded[at] {
                if !is_folded[at - 1] {
                    let count = is_folded[at..].iter().take_while(|it| **it).count();
                    lines.push(format!("     … {count} steps that repeat earlier ones"));
                }
                continue;
            }
            lines.push(format!("{:>3}. {}", at + 1, step.action));
            if with_events {
                lines.extend(step.events.iter().map(|event| format!("       {event}")));
            }
        }
        lines.extend(
            self.cycle
                .map(|begins| format!("     {}", self.end(begins))),
        );
        lines
    }

    /// Describes the cycle of an infinite run. `begins` is the number of steps before the cycle.
    fn end(&self, begins: usize) -> String {
        let start = match begins {
            _ if begins >= self.steps.len() => {
                return "The run stutters forever: no fair action is enabled.".to_owned();
            }
            0 => "the initial state".to_owned(),
            _ => format!("the state after step {begins}"),
        };
        match self.state(begins) == self.final_state() {
            true => format!("The run is back in {start}."),
            false => format!("The run is back in {start}, up to renumbering or symmetry."),
        }
    }
}

fn first_word(text: &str) -> &str {
    text.trim_start()
        .split([' ', ','])
        .next()
        .unwrap_or_default()
}

/// Indents the lines in `parts`, and puts `heading` above them.
pub fn listed<'a>(heading: &str, parts: impl IntoIterator<Item = &'a [String]>) -> Vec<String> {
    let lines = parts.into_iter().flatten();
    let lines = lines.map(|line| format!("     {line}"));
    std::iter::once(heading.to_owned()).chain(lines).collect()
}
