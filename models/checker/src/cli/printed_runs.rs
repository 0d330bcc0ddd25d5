//! Remembers the counterexamples that a report has printed, so that it prints each only once.

use crate::reports::report::{PropertyReport, RunReport};

/// The runs that are printed so far, each with the title of its property.
#[derive(Debug, Default)]
pub struct PrintedRuns<'a>(Vec<(&'a RunReport, String)>);

impl<'a> PrintedRuns<'a> {
    /// The lines that replace the counterexample of `property`, if the same run is printed already.
    /// Otherwise the run counts as printed from now on, under `title`.
    pub fn reference(&mut self, property: &'a PropertyReport, title: &str) -> Option<Vec<String>> {
        let run = property.counterexample.as_ref()?;
        let Some((_, earlier)) = self.0.iter().find(|(printed, _)| *printed == run) else {
            self.0.push((run, title.to_owned()));
            return None;
        };
        let mut lines = vec![format!("The run is the same as for “{earlier}” above.")];
        lines.extend_from_slice(&property.reason);
        Some(lines)
    }
}
