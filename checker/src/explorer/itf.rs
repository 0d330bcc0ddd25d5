//! Exports a run in the Informal Trace Format (Apalache's ADR-015), which Quint's tools also read.
//!
//! Each panel of the Explorer, such as a process, becomes an ITF variable. The values in the panel
//! become the fields of that variable.
//!
//! An infinite run ends in a cycle, which four fields describe:
//!
//! * `loop`: the index at which the run continues after the trace's last state.
//! * `#meta.cycle-start`: the index of the cycle's first state.
//! * `#meta.cycle-description`: an explanation of the cycle.
//! * `#meta.cycle`: one of the following kinds.
//!
//! | `cycle` | meaning | `loop` |
//! | --- | --- | --- |
//! | `exact` | The last state equals the cycle's first state. | the cycle's second state |
//! | `stuttering` | The run stays in its last state, and takes no further action. | the last state |
//! | `renamed` | The last state equals the cycle's first state only up to renumbered terms or ballots, or permuted processes. The trace is a finite prefix of the run. | none |

use itertools::Itertools;
use serde_json::{Map, Value as Json, json};

use crate::properties::validate::steps;
use crate::reports::address::{NoSuchRun, RunNumbers};
use crate::reports::open_model::Opened;
use crate::reports::shown::{Log, Panel, Value};
use crate::reports::words::{Brackets, Part, Tree};
use crate::search::erased::ErasedState;

/// Quint's name for the variable that holds the last action.
const ACTION_TAKEN: &str = "mbt::actionTaken";

/// The field of `#meta` that explains how an infinite run continues.
pub(crate) const CYCLE_DESCRIPTION: &str = "cycle-description";

type Variables = Map<String, Json>;

impl Opened {
    #[doc(hidden)]
    pub fn itf(&self, numbers: &RunNumbers) -> Result<Json, NoSuchRun> {
        let about = &self.about;
        let mut states = self.itf_states(numbers)?;
        let names: Vec<String> = states
            .iter()
            .flat_map(Map::keys)
            .unique()
            .cloned()
            .collect();
        for (index, state) in states.iter_mut().enumerate() {
            // The format requires every variable in every state.
            for name in &names {
                state.entry(name).or_insert(json!({}));
            }
            state.insert("#meta".to_owned(), json!({ "index": index }));
        }
        let mutant = about.mutant.as_ref();
        let mutant = mutant.map_or_else(String::new, |it| format!(", mutant {}", it.mutant));
        let mut trace = json!({
            "#meta": {
                "format": "ITF",
                "format-description": "https://apalache-mc.org/docs/adr/015adr-trace.html",
                "source": about.model,
                "description": format!("instance {}{mutant}, run {numbers}", about.instance),
            },
            "vars": names,
            "states": states,
        });
        if let Some(start) = numbers.cycle {
            let end = numbers.actions.len();
            let (kind, description, successor) = if start == end {
                let description = format!("The run stutters forever in state {end}.");
                ("stuttering", description, Some(end))
            } else if self.repeats_exactly(numbers, start) {
                let description = format!("State {end} equals state {start}.");
                ("exact", description, Some(start + 1))
            } else {
                let description = format!(
                    "The run is infinite, but the trace has no loop: state {end} equals state \
                     {start} only up to a renaming, for example of terms, ballots or processes. \
                     The steps between them repeat forever, renamed each time."
                );
                ("renamed", description, None)
            };
            // The crate `itf` rejects metadata other than strings.
            trace["#meta"]["cycle"] = kind.into();
            trace["#meta"]["cycle-start"] = start.to_string().into();
            trace["#meta"][CYCLE_DESCRIPTION] = description.into();
            if let Some(successor) = successor {
                trace["loop"] = successor.into();
            }
        }
        Ok(trace)
    }

    fn itf_states(&self, numbers: &RunNumbers) -> Result<Vec<Variables>, NoSuchRun> {
        let (run, typed) = (
            numbers.follow(&self.exhibit.claimed.model)?,
            &self.exhibit.typed,
        );
        let actions = steps(&run).map(|(from, action, _)| typed.action(from, action).words);
        let actions = ["init".to_owned()].into_iter().chain(actions);
        let states = run.states().zip(actions).map(|(state, action)| {
            let mut variables = variables(state, &typed.panels(state));
            variables.insert(ACTION_TAKEN.to_owned(), action.into());
            variables
        });
        Ok(states.collect())
    }

    /// The run `numbers` ends in a cycle that begins at step `start`. Returns whether a second pass
    /// through the cycle exports exactly the same values as the first pass.
    ///
    /// Comparing the model's states with `==` is not enough, because under symmetry reduction `==`
    /// compares their canonical forms.
    fn repeats_exactly(&self, numbers: &RunNumbers, start: usize) -> bool {
        let (end, mut twice) = (numbers.actions.len(), numbers.clone());
        twice.actions.extend_from_within(start..);
        let Ok(mut states) = self.itf_states(&twice) else {
            return false;
        };
        // The first pass through the cycle begins at `states[start]`, and the second at
        // `states[end]`. Each state records the action that led to it. The first pass is entered
        // from outside the cycle, so these two actions may differ. Ignore that difference.
        states[start][ACTION_TAKEN] = states[end][ACTION_TAKEN].clone();
        let mut states: Vec<Json> = states.into_iter().map(Json::from).collect();
        states.iter_mut().for_each(sort_unordered);
        states[start..=end] == states[end..]
    }
}

/// Sorts the sets and maps in a value, because equal hash tables may print in different orders.
fn sort_unordered(value: &mut Json) {
    match value {
        Json::Array(items) => items.iter_mut().for_each(sort_unordered),
        Json::Object(fields) => {
            for (name, field) in fields {
                sort_unordered(field);
                if let ("#set" | "#map", Json::Array(items)) = (name.as_str(), field) {
                    items.sort_by_cached_key(Json::to_string);
                }
            }
        }
        _ => {}
    }
}

fn variables(state: &ErasedState, panels: &[Panel]) -> Variables {
    if let [panel] = panels
        && panel.name == "state"
    {
        // This is the Explorer's default panel, which holds the whole state. The panel flattens
        // small values into strings, but the export needs their structure. Recover the structure
        // from the state's `Debug` output.
        return match tree(&Tree::of(state)) {
            Json::Object(fields) if is_record(&fields) => fields,
            other => Map::from_iter([(panel.name.clone(), other)]),
        };
    }
    record(panels.iter().map(|panel| {
        let facts = panel.facts.iter();
        let facts = facts.map(|fact| (fact.name.as_str(), value(&fact.value)));
        let down = (!panel.around).then_some(("down", panel.down.into()));
        (panel.name.as_str(), record(facts.chain(down)).into())
    }))
}

fn is_record(fields: &Map<String, Json>) -> bool {
    !fields.is_empty() && !(fields.keys()).any(|key| key.starts_with('#') || key == "tag")
}

/// Builds an ITF record, and turns the field names into distinct identifiers.
fn record<'a>(fields: impl Iterator<Item = (&'a str, Json)>) -> Map<String, Json> {
    let mut record = Map::new();
    for (name, value) in fields {
        let words = name.split(|c: char| !c.is_alphanumeric());
        let mut name = words.filter(|word| !word.is_empty()).join("_");
        if name.is_empty() {
            name += "value";
        }
        // Avoid duplicate names. Avoid the name `tag` too, because ITF readers treat a record with
        // a `tag` field as an enum variant.
        while record.contains_key(&name) || name == "tag" {
            name.push('_');
        }
        record.insert(name, value);
    }
    record
}

fn integer(number: impl ToString) -> Json {
    json!({ "#bigint": number.to_string() })
}

fn scalar(text: &str) -> Json {
    match text.parse::<i128>() {
        Ok(number) => integer(number),
        Err(_) if text == "yes" || text == "no" => (text == "yes").into(),
        Err(_) => text.into(),
    }
}

fn value(value: &Value) -> Json {
    match value {
        Value::Words(words) => scalar(words),
        Value::Lines(lines) => lines.iter().map(|line| scalar(line)).collect(),
        Value::Tree(parts) => tree(parts),
        Value::Log(entries) => log(entries),
    }
}

fn log(log: &Log) -> Json {
    let entries = log.entries.iter();
    let entries = entries
        .map(|it| json!({ "term": integer(it.term), "value": it.words, "durable": it.durable }));
    let marks = (log.marks.iter()).map(|mark| (mark.name.as_str(), integer(mark.index)));
    let parts = [
        ("snapshot", integer(log.snapshot)),
        ("entries", entries.collect()),
    ];
    record(parts.into_iter().chain(marks)).into()
}

fn tree(node: &Tree) -> Json {
    let (name, brackets, parts) = match node {
        Tree::Leaf(text) => return scalar(text),
        Tree::Node {
            name,
            brackets,
            parts,
        } => (name, brackets, parts),
    };
    let values = || parts.iter().map(|part| tree(&part.value)).collect_vec();
    let labels = || parts.iter().map(label);
    let is_labelled = parts.iter().any(|part| part.label.is_some());
    let contents = match brackets {
        Brackets::Curly if !name.is_empty() => return record(labels().zip(values())).into(),
        Brackets::Curly if is_labelled => {
            json!({ "#map": labels().map(scalar).zip(values()).collect_vec() })
        }
        Brackets::Curly => json!({ "#set": values() }),
        Brackets::Square => values().into(),
        Brackets::Round if parts.len() == 1 && !name.is_empty() => tree(&parts[0].value),
        Brackets::Round => json!({ "#tup": values() }),
    };
    match name.is_empty() {
        true => contents,
        false => json!({ "tag": name, "value": contents }),
    }
}

fn label(part: &Part) -> &str {
    part.label.as_deref().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use stateright::Model;

    use super::*;
    use crate::families::check::any_model;
    use crate::properties::{Checkable, Claimed};
    use crate::reports::summaries::About;
    use crate::search::quotient::Quotient;

    /// Three symmetric processes pass a token around. The state is the token's holder.
    struct Ring;

    impl Model for Ring {
        type State = u8;
        type Action = ();

        fn init_states(&self) -> Vec<u8> {
            vec![0]
        }

        fn actions(&self, _: &u8, actions: &mut Vec<()>) {
            actions.push(());
        }

        fn next_state(&self, holder: &u8, (): ()) -> Option<u8> {
            Some((holder + 1) % 3)
        }
    }

    /// Exports `run`, and returns the trace's `#meta.cycle` and `loop` fields.
    fn exported<M: Checkable>(model: fn() -> M, run: &str) -> Json {
        let claimed = move || Claimed {
            model: model(),
            properties: Vec::new(),
            fairness: Vec::new(),
        };
        let opened = Opened {
            about: About::default(),
            exhibit: any_model(claimed).exhibit(None),
        };
        let trace = opened.itf(&run.parse().unwrap()).unwrap();
        json!([trace["#meta"]["cycle"], trace["loop"]])
    }

    #[test]
    fn a_cycle_is_a_loop_only_if_it_closes_without_symmetry() {
        let symmetric = || Quotient::new(Ring, |_, _| 0);
        assert_eq!(exported(|| Ring, "0/0/0/0?cycle=0"), json!(["exact", 1]));
        assert_eq!(
            exported(symmetric, "0/0/0/0/0?cycle=1"),
            json!(["exact", 2])
        );
        assert_eq!(
            exported(symmetric, "0/0/0?cycle=1"),
            json!(["renamed", null])
        );
        assert_eq!(exported(symmetric, "0/0?cycle=1"), json!(["stuttering", 1]));
        assert_eq!(exported(symmetric, "0/0"), json!([null, null]));
    }

    #[test]
    fn sets_and_maps_compare_equal_in_any_order_but_lists_do_not() {
        let sorted = |text| {
            let mut value = tree(&Tree::read(text));
            sort_unordered(&mut value);
            value
        };
        assert_eq!(
            sorted("[{1: {2, 3}, 4: {5}}]"),
            sorted("[{4: {5}, 1: {3, 2}}]")
        );
        assert_ne!(sorted("[1, 2]"), sorted("[2, 1]"));
    }

    #[test]
    fn rust_values_become_the_corresponding_itf_values() {
        let text =
            r#"S { tag: -1, on: true, by_key: {1: "a"}, all: {2}, list: [Put(3, x)], one: Id(4) }"#;
        let expected = json!({
            "tag_": { "#bigint": "-1" },
            "on": true,
            "by_key": { "#map": [[{ "#bigint": "1" }, "a"]] },
            "all": { "#set": [{ "#bigint": "2" }] },
            "list": [{ "tag": "Put", "value": { "#tup": [{ "#bigint": "3" }, "x"] } }],
            "one": { "tag": "Id", "value": { "#bigint": "4" } },
        });
        assert_eq!(tree(&Tree::read(text)), expected);
    }
}
