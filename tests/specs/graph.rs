//! Graphs of states, from the model and from TLC, and where they differ.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::fmt::Write;

use super::state::Variables;
use super::value::Value;

/// How many differences are shown.
const SHOWN_MAX: usize = 3;

/// A state: for each variable, in order of their names, `name = value`, values in canonical form.
type State = Vec<String>;

/// All states that were met, in the model or by TLC, each once.
#[derive(Debug, Default)]
pub struct States {
    states: Vec<State>,
    indices: HashMap<State, usize>,
}

/// The steps from one state: the index of each other state that they reach, with an action's name.
pub type Steps = BTreeMap<usize, String>;

/// States, as indices into [`States`], with their steps. Steps that change nothing are left out.
#[derive(Debug, Default)]
pub struct Graph {
    pub initial: BTreeSet<usize>,
    steps: BTreeMap<usize, Steps>,
}

impl States {
    pub fn index(&mut self, variables: &Variables) -> usize {
        let lines = variables.iter();
        let state: State = lines
            .map(|(name, value)| format!("{name} = {value}"))
            .collect();
        let states = &mut self.states;
        *self.indices.entry(state).or_insert_with_key(|state| {
            states.push(state.clone());
            states.len() - 1
        })
    }
}

impl Graph {
    /// How many states it has.
    pub fn states(&self) -> usize {
        self.steps.len()
    }

    /// How many pairs of states it has of which a step leads from one to the other.
    pub fn steps(&self) -> usize {
        self.steps.values().map(Steps::len).sum()
    }

    /// Adds a state with all its steps.
    ///
    /// # Errors
    ///
    /// If the state has been added with other steps.
    pub fn add(&mut self, from: usize, steps: Steps, states: &States) -> Result<(), String> {
        let Some(known) = self.steps.get(&from) else {
            self.steps.insert(from, steps);
            return Ok(());
        };
        let mut all = known.iter().chain(&steps);
        match all.find(|(to, _)| !known.contains_key(to) || !steps.contains_key(to)) {
            None => Ok(()),
            Some((to, action)) => Err(format!(
                "two states of the model are one in the spec, but only one has this step: {action}\n{}",
                states.step(from, *to)
            )),
        }
    }

    /// TLC's graph, from what `-dump dot,actionlabels` writes.
    ///
    /// # Errors
    ///
    /// If a line is not understood.
    pub fn of_dump(dump: &str, states: &mut States) -> Result<Self, String> {
        let mut graph = Self::default();
        let mut indices = HashMap::new();
        let mut steps = Vec::new();
        for line in dump.lines() {
            let Some((left, attributes)) = line.split_once(" [label=\"") else {
                continue;
            };
            if let Some((from, to)) = left.split_once(" -> ") {
                let (action, _) = attributes.split_once('"').ok_or(line)?;
                steps.push((from, to, action));
            } else {
                let (state, _) = attributes.rsplit_once('"').ok_or(line)?;
                // The initial states have a `style` after their label.
                let is_initial = attributes.contains("\",style");
                let state = state.split("\",style").next().unwrap_or(state);
                let variables = Value::parse_state(&unescape(state))?;
                let index = states.index(&variables);
                indices.insert(left, index);
                graph.steps.entry(index).or_default();
                if is_initial {
                    graph.initial.insert(index);
                }
            }
        }
        let index = |state: &str| match indices.get(state) {
            Some(&index) => Ok(index),
            None => Err(format!("TLC dumped a step, and not its state {state}")),
        };
        for (from, to, action) in steps {
            let (from, to) = (index(from)?, index(to)?);
            if from != to {
                let steps = graph.steps.entry(from).or_default();
                steps.entry(to).or_insert_with(|| action.to_owned());
            }
        }
        Ok(graph)
    }
}

/// What a label of a dot file says.
fn unescape(label: &str) -> String {
    let mut characters = label.chars();
    let mut text = String::new();
    while let Some(character) = characters.next() {
        text.push(match character {
            '\\' => match characters.next() {
                Some('n') => '\n',
                Some(escaped) => escaped,
                None => '\\',
            },
            plain => plain,
        });
    }
    text
}

/// What one of the two has and the other lacks: the first few, or nothing.
pub fn difference(states: &States, model: &Graph, spec: &Graph) -> Option<String> {
    let mut text = String::new();
    for (has, graph, lacks, other) in [
        ("the model", model, "the spec", spec),
        ("the spec", spec, "the model", model),
    ] {
        for initial in graph.initial.difference(&other.initial) {
            writeln!(text, "{has} has an initial state that {lacks} has not:").expect("text");
            text += &states.step(*initial, *initial);
        }
        let (mut shown, mut lacking) = (0, 0);
        for (from, steps) in &graph.steps {
            let Some(others) = other.steps.get(from) else {
                lacking += 1;
                continue;
            };
            for (to, action) in steps {
                if !others.contains_key(to) && shown < SHOWN_MAX {
                    writeln!(text, "{has} has a step that {lacks} has not: {action}")
                        .expect("text");
                    text += &states.step(*from, *to);
                    shown += 1;
                }
            }
        }
        if lacking > 0 {
            writeln!(text, "{has} has {lacking} states that {lacks} has not").expect("text");
        }
    }
    (!text.is_empty()).then_some(text)
}

impl States {
    fn step(&self, from: usize, to: usize) -> String {
        let mut text = String::new();
        for (before, after) in self.states[from].iter().zip(&self.states[to]) {
            writeln!(text, "     {before}").expect("text");
            if before != after {
                writeln!(text, "  →  {after}").expect("text");
            }
        }
        text
    }
}
