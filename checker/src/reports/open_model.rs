//! Describes the model that is open in the Explorer.

use std::fmt::{self, Debug};
use std::path::{Path, PathBuf};

use serde_json::{Value, json};

use super::model_view::ModelView;
use super::summaries::About;

/// A model that is open in the Explorer.
pub struct Opened {
    /// The names of the model, the instance and the mutant.
    pub about: About,
    /// The type-erased model with its properties.
    pub exhibit: ModelView,
}

impl Opened {
    /// The response of `/api/subject`.
    pub(crate) fn subject(&self) -> Value {
        let mut about = json!(self.about);
        if let Some(mutant) = &self.about.mutant {
            about["mutant"] = mutant.with_title(self.exhibit.presentation.title(mutant.breaks));
        }
        let (claims, presentation) = (self.exhibit.claims(), &self.exhibit.presentation);
        let why_expected = claims.iter().map(|claim| match claim.expected {
            true => None,
            false => presentation.reason(self.about.model, claim.name),
        });
        json!({
            "about": about,
            "claims": claims,
            "why_expected": Vec::from_iter(why_expected),
            "notes": self.exhibit.notes,
            "has_guide": self.guide().is_some(),
        })
    }

    /// The model's page of the guide. An installed program may have outlived its sources.
    pub(crate) fn guide(&self) -> Option<PathBuf> {
        let directory = Path::new(self.exhibit.presentation.guides?);
        let pages = [self.about.model, "README"].map(|name| directory.join(format!("{name}.md")));
        pages.into_iter().find(|page| page.is_file())
    }
}

impl Debug for Opened {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Opened")
            .field("about", &self.about)
            .finish_non_exhaustive()
    }
}
