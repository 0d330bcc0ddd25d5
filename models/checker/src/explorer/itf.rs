//! Exports a run in the Informal Trace Format (Apalache's ADR-015), which Quint's tools also read.
//!
//! Each panel of the Explorer becomes a variable, and each of its facts a field.

use itertools::Itertools;
use serde_json::{Map, Value as Json, json};

use crate::properties::validate::steps;
use crate::reports::address::{NoSuchRun, RunNumbers};
use crate::reports::opened::Opened;
use crate::reports::shown::{Log, Panel, Value};
use crate::reports::words::{Brackets, Part, Tree};
use crate::search::erased::ErasedState;

/// Quint's name for the variable that holds the last action.
const ACTION_TAKEN: &str = "mbt::actionTaken";

impl Opened {
    pub(crate) fn itf(&self, numbers: &RunNumbers) -> Result<Json, NoSuchRun> {
        let (about, exhibit) = (&self.about, &self.exhibit);
        let run = numbers.follow(&exhibit.claimed.model)?;
        let actions = steps(&run).map(|(from, action, _)| exhibit.typed.action(from, action).words);
        let actions = ["init".to_owned()].into_iter().chain(actions);
        let mut states: Vec<Map<String, Json>> = Vec::new();
        for (state, action) in run.states().zip(actions) {
            let mut variables = variables(state, &exhibit.typed.panels(state));
            variables.insert(ACTION_TAKEN.to_owned(), action.into());
            states.push(variables);
        }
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
        if let Some(cycle) = run.cycle {
            // The last state equals the state after step `cycle`, so it has the same successor.
            trace["loop"] = (cycle + 1).min(run.steps.len()).into();
        }
        Ok(trace)
    }
}

fn variables(state: &ErasedState, panels: &[Panel]) -> Map<String, Json> {
    if let [panel] = panels
        && panel.name == "state"
    {
        // The model has no processes. Its panel abbreviates small values, so read the state itself.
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

/// A record whose field names are distinct identifiers.
fn record<'a>(fields: impl Iterator<Item = (&'a str, Json)>) -> Map<String, Json> {
    let mut record = Map::new();
    for (name, value) in fields {
        let words = name.split(|c: char| !c.is_alphanumeric());
        let mut name = words.filter(|word| !word.is_empty()).join("_");
        if name.is_empty() {
            name += "value";
        }
        // A reader takes a record with the field `tag` for a variant.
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
    use super::*;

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
