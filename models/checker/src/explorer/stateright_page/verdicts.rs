//! Converts the results of Quorate's search to the JSON of Stateright's Explorer.

use itertools::Itertools;
use serde_json::{Value, json};
use stateright::Model;

use super::narrated::{WIDTH, in_words};
use crate::explorer::searches::SearchView;
use crate::reports::address::RunNumbers;
use crate::reports::exhibit::{Exhibit, FoundVerdict, ShownClaim};
use crate::reports::shown::Colours;
use crate::reports::times::milliseconds;

pub struct Verdicts<'a> {
    pub exhibit: &'a Exhibit,
    pub search: SearchView,
    /// Whether properties appear under their titles, instead of their names.
    pub shows_titles: bool,
}

struct Listed<'a>(ShownClaim, Option<&'a FoundVerdict>);

impl Listed<'_> {
    fn is_of_states(&self) -> bool {
        ["always", "sometimes"].contains(&self.0.kind)
    }

    /// Returns the closest of Stateright's three kinds of property.
    fn expectation(&self) -> &'static str {
        match self.0.kind {
            "always" | "every step" | "stays reachable" => "Always",
            "sometimes" | "some step" => "Sometimes",
            _ => "Eventually",
        }
    }

    fn run(&self) -> Option<RunNumbers> {
        self.1?.run.as_ref()?.parse().ok()
    }
}

impl Verdicts<'_> {
    /// Pairs each property with its verdict. The `always` and `sometimes` properties come first, so
    /// that they have the same positions as in Stateright's own list of properties.
    fn listed(&self) -> impl Iterator<Item = Listed<'_>> {
        let all = self.exhibit.claims().into_iter().zip(&self.search.verdicts);
        let all = all.map(|(property, verdict)| Listed(property, verdict.as_ref()));
        all.sorted_by_key(|it| !it.is_of_states())
    }

    fn title(&self, Listed(property, _): &Listed<'_>) -> &'static str {
        if self.shows_titles {
            property.title
        } else {
            property.name
        }
    }

    fn row(&self, listed: &Listed<'_>) -> Value {
        let path = listed.run().map(|run| run.for_stateright().to_string());
        let title = self.title(listed);
        // The page writes "Always" before the title.
        let title = match listed.0.kind {
            "stays reachable" => format!("reachable: {title}"),
            _ => title.to_string(),
        };
        json!([listed.expectation(), title, path])
    }

    fn has_ended(&self) -> bool {
        self.search.exhausted || self.search.stopped.is_some()
    }

    fn summary(&self, listed: &Listed<'_>) -> String {
        let Listed(property, Some(verdict)) = listed else {
            return match (self.search.running, self.has_ended()) {
                (true, _) => "🔎 Searching",
                (false, true) => "❓ Undecided",
                (false, false) => "Not checked yet",
            }
            .to_owned();
        };
        let text = match (listed.expectation(), verdict.holds) {
            _ if verdict.vacuous => "❓ Holds vacuously",
            ("Sometimes", true) => "✅ Example found",
            ("Sometimes", false) => "⚠️ Example not found",
            (_, true) if property.kind == "stays reachable" => "✅ The goal stays reachable",
            ("Always", true) => "✅ Safety holds",
            ("Always", false) => "⚠️ Counterexample found",
            (_, true) => "✅ Liveness holds",
            (_, false) => "⚠️ Liveness violated",
        };
        let note = match (property.expected, verdict.holds) {
            (false, false) => " (expected)",
            (false, true) => " (unexpected)",
            (_, true) if verdict.run.is_some() && listed.expectation() == "Eventually" => {
                " (worst run)"
            }
            _ if verdict.run.is_none() && self.search.is_bounded => " within the bound",
            _ => "",
        };
        match self.search.worst_cases.get(property.name) {
            Some(time) => format!("{text} within {}{note}", milliseconds(*time)),
            None => format!("{text}{note}"),
        }
    }

    /// Builds the response to `/.status`. Stateright's format cannot say that a property is
    /// undecided, so the response has an additional field, `verdicts`, with each verdict in words.
    pub fn status(&self, model: &str) -> Value {
        let search = &self.search;
        let target: Option<RunNumbers> = (search.claim)
            .and_then(|claim| search.verdicts[claim].as_ref()?.run.as_ref()?.parse().ok());
        json!({
            "is_running": search.running,
            // A search may target one property, such as the one that a mutant should violate. The
            // page automatically opens the run that was found for that property.
            "opens": target.map(|run| run.for_stateright().to_string()),
            "done": search.exhausted || self.search.is_bounded,
            "model": model,
            "state_count": search.generated,
            "unique_state_count": search.states,
            "max_depth": search.depth,
            "properties": self.listed().map(|it| self.row(&it)).collect_vec(),
            "verdicts": self.listed().map(|it| self.summary(&it)).collect_vec(),
            // The page shows this field as the progress.
            "recent_path": match &search.stopped {
                Some(why) => format!("The search stopped {why}."),
                None if search.exhausted => "The search visited every state.".to_owned(),
                None if search.running => format!("Searching {}", search.phase).trim_end().to_owned(),
                None => "“Run to completion” checks the properties.".to_owned(),
            },
        })
    }

    /// Adds Quorate's verdicts and annotations to `steps`, which is Stateright's `/.states`
    /// response. That response lists the possible next steps after `run`.
    pub fn add_to(&self, run: &str, steps: &mut [Value]) {
        let before: Vec<usize> = run.split('/').filter_map(|it| it.parse().ok()).collect();
        let of_states = self.listed().filter(Listed::is_of_states);
        let properties: Value = of_states.map(|it| self.row(&it)).collect();
        for step in steps.iter_mut() {
            step["properties"] = properties.clone();
        }
        if before.is_empty() {
            for (step, state) in steps
                .iter_mut()
                .zip(self.exhibit.claimed.model.init_states())
            {
                if let Some(words) = in_words(self.exhibit, &state) {
                    step["outcome"] = words.into();
                }
            }
        }
        for listed in self.listed() {
            self.mark_cycle(&listed, &before, steps);
        }
    }

    /// Helps the user to follow the counterexample of the property `listed`. `before` is the path
    /// that the user has taken so far, and `steps` lists the possible next steps.
    ///
    /// If the counterexample starts with `before`, it continues with one of `steps`. That step gets
    /// a label if it starts the counterexample's cycle, closes the cycle or misses a deadline.
    fn mark_cycle(&self, listed: &Listed<'_>, before: &[usize], steps: &mut [Value]) -> Option<()> {
        let run = listed.run()?;
        let path = [&[run.initial], &run.actions[..]].concat();
        let (&index, rest) = path.strip_prefix(before)?.split_first()?;
        let is_late = listed.expectation() == "Eventually" && !listed.1?.holds;
        let mark = match (run.cycle.map(|it| it == before.len()), rest.is_empty()) {
            (Some(true), true) => "⟳ the run stays here forever",
            (Some(true), false) => "⟳ the cycle starts here",
            (Some(false), true) => "⟳ back at the start of the cycle",
            (None, true) if is_late => "⚠ the deadline has passed",
            _ => return None,
        };
        let step = steps.get_mut(index)?;
        let action =
            (step["action"].as_str()).map_or_else(|| format!("Init {index}"), str::to_owned);
        let title = self.title(listed);
        step["action"] = format!("{action} {mark}, violating “{title}”").into();
        if rest.is_empty() {
            step["svg"] = self
                .exhibit
                .diagram(&run, WIDTH, Colours::Dark)
                .ok()??
                .into();
        }
        Some(())
    }
}
