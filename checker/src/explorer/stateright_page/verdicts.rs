//! Converts the results of Quorate's search to the JSON of Stateright's Explorer.

use itertools::Itertools;
use serde_json::{Value, json};

use crate::explorer::searches::SearchView;
use crate::reports::model_view::{FoundVerdict, ModelView, ShownClaim};
use crate::reports::times::milliseconds;

pub struct Verdicts<'a> {
    pub exhibit: &'a ModelView,
    pub search: SearchView,
    /// Whether properties appear under their titles, instead of their names.
    pub shows_titles: bool,
}

struct Listed<'a> {
    /// The index of the property.
    claim: usize,
    property: ShownClaim,
    verdict: Option<&'a FoundVerdict>,
}

impl Listed<'_> {
    fn is_of_states(&self) -> bool {
        ["always", "sometimes"].contains(&self.property.kind)
    }

    /// Returns the closest of Stateright's three kinds of property.
    fn expectation(&self) -> &'static str {
        match self.property.kind {
            "always" | "every step" | "stays reachable" => "Always",
            "sometimes" | "some step" => "Sometimes",
            _ => "Eventually",
        }
    }

    fn run(&self) -> Option<&str> {
        self.verdict?.run.as_deref()
    }

    fn is_unexpected_violation(&self) -> bool {
        self.property.expected && self.verdict.is_some_and(|it| !it.holds)
    }
}

impl Verdicts<'_> {
    /// Pairs each property with its verdict. The `always` and `sometimes` properties come first, so
    /// that they have the same positions as in Stateright's own list of properties.
    fn listed(&self) -> impl Iterator<Item = Listed<'_>> {
        let all = self.exhibit.claims().into_iter().enumerate();
        let all = all.map(|(claim, property)| Listed {
            claim,
            property,
            verdict: self.search.known.verdicts[claim].as_ref(),
        });
        all.sorted_by_key(|it| !it.is_of_states())
    }

    fn title(&self, Listed { property, .. }: &Listed<'_>) -> &'static str {
        if self.shows_titles {
            property.title
        } else {
            property.name
        }
    }

    fn row(&self, listed: &Listed<'_>) -> Value {
        let title = self.title(listed);
        // The page writes "Always" before the title.
        let title = match listed.property.kind {
            "stays reachable" => format!("reachable: {title}"),
            _ => title.to_string(),
        };
        json!([listed.expectation(), title, listed.run()])
    }

    fn has_ended(&self) -> bool {
        self.search.exhausted || self.search.stopped.is_some()
    }

    fn summary(&self, listed: &Listed<'_>) -> String {
        let Listed {
            property,
            verdict: Some(verdict),
            ..
        } = listed
        else {
            return match (self.search.running, self.has_ended()) {
                (true, _) => "… Searching",
                (false, true) => "? Undecided",
                (false, false) => "Not checked yet",
            }
            .to_owned();
        };
        let text = match (listed.expectation(), verdict.holds) {
            _ if verdict.vacuous => "? Holds vacuously",
            ("Sometimes", true) => "✓ Example found",
            ("Sometimes", false) => "✗ Example not found",
            (_, true) if property.kind == "stays reachable" => "✓ The goal stays reachable",
            ("Always", true) => "✓ Safety holds",
            ("Always", false) => "✗ Counterexample found",
            (_, true) => "✓ Liveness holds",
            (_, false) => "✗ Liveness violated",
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
        let is_complete = search.exhausted || search.is_bounded;
        let undecided = self.listed().filter(|it| it.verdict.is_none()).count();
        // The page opens the run of the property that a mutant should violate, or else that of a bug.
        let opened = self.listed().find(|it| match search.claim {
            Some(claim) => it.claim == claim && it.verdict.is_some_and(|it| !it.holds),
            None => it.is_unexpected_violation() && it.run().is_some(),
        });
        json!({
            "is_running": search.running,
            "opens": opened.as_ref().and_then(Listed::run),
            "done": is_complete && undecided == 0,
            "search": search,
            "claims": self.listed().map(|it| it.claim).collect_vec(),
            "model": model,
            "state_count": search.generated,
            "unique_state_count": search.states,
            "max_depth": search.depth,
            "properties": self.listed().map(|it| self.row(&it)).collect_vec(),
            "verdicts": self.listed().map(|it| self.summary(&it)).collect_vec(),
            // The page shows this field as the progress.
            "recent_path": match &search.stopped {
                Some(why) => format!("The search stopped {why}."),
                None if search.exhausted && undecided > 0 => {
                    "The search ended without deciding every property.".to_owned()
                }
                None if search.exhausted => "The search visited every state.".to_owned(),
                None if search.running => format!("Searching {}", search.phase).trim_end().to_owned(),
                None => "“Run to completion” checks the properties.".to_owned(),
            },
        })
    }
}
