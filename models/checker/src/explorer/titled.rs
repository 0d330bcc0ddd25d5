//! Adds human-readable titles to the Explorer's JSON, next to the names that programs rely on.
//!
//! The public structs cannot gain fields without breaking their users, so these types wrap them.

use serde::Serialize;
use serde_json::{Value, json};

use crate::families::entry::Entry;
use crate::reports::claims::Kept;
use crate::reports::exhibit::{ShownClaim, ShownRun};
use crate::reports::listed::MutantSummary;
use crate::reports::opened::{About, Opened};
use crate::reports::presentation::Presentation;

/// Maps the names of a model's properties and fairness assumptions to human-readable titles.
pub struct Titles(Option<Presentation>);

#[derive(Serialize)]
struct Titled<T> {
    #[serde(flatten)]
    item: T,
    title: &'static str,
}

/// A mutant with the title of the property that it must violate.
#[derive(Serialize)]
pub struct TitledMutant {
    #[serde(flatten)]
    mutant: MutantSummary,
    breaks_title: &'static str,
}

#[derive(Serialize)]
struct TitledAbout {
    #[serde(flatten)]
    rest: About,
    #[serde(skip_serializing_if = "Option::is_none")]
    mutant: Option<TitledMutant>,
}

/// Serialises like [`ShownRun`], but each fairness assumption also has a title.
#[derive(Serialize)]
pub struct TitledRun {
    #[serde(flatten)]
    rest: ShownRun,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    fairness: Vec<Titled<Kept>>,
}

impl Titles {
    pub fn of(entry: Option<&dyn Entry>) -> Self {
        Self(entry.map(Entry::presentation))
    }

    pub fn title<'a>(&self, name: &'a str) -> &'a str {
        self.0.as_ref().map_or(name, |titles| titles.title(name))
    }

    /// The response of `/api/subject`.
    pub fn subject(&self, opened: &Opened) -> Value {
        json!({
            "about": self.about(opened.about.clone()),
            "claims": self.properties(opened.exhibit.claims()),
        })
    }

    fn properties(&self, properties: Vec<ShownClaim>) -> Vec<Titled<ShownClaim>> {
        let titled = properties.into_iter().map(|item| Titled {
            title: self.title(item.name),
            item,
        });
        titled.collect()
    }

    pub fn mutant(&self, mutant: MutantSummary) -> TitledMutant {
        TitledMutant {
            breaks_title: self.title(mutant.breaks),
            mutant,
        }
    }

    fn about(&self, mut about: About) -> TitledAbout {
        TitledAbout {
            mutant: about.mutant.take().map(|mutant| self.mutant(mutant)),
            rest: about,
        }
    }

    pub fn run(&self, mut run: ShownRun) -> TitledRun {
        let fairness = std::mem::take(&mut run.fairness).into_iter();
        let fairness = fairness.map(|item| Titled {
            title: self.title(item.name),
            item,
        });
        TitledRun {
            fairness: fairness.collect(),
            rest: run,
        }
    }
}
