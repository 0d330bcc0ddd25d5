//! Replays a guided tour to find the URL of each *stop*, which is a state with commentary.

use crate::families::entry::Entry;
use crate::reports::address::RunNumbers;
use crate::reports::summaries::UsageError;
use crate::reports::tours::{Tour, TourStop};

impl Tour {
    /// Replays the tour on the model of `entry`. Returns each state that has commentary, in order.
    ///
    /// # Errors
    ///
    /// If the model has no such run.
    pub fn stops(&self, entry: &dyn Entry) -> Result<Vec<TourStop>, UsageError> {
        let mut stops = Vec::new();
        for run in &self.runs {
            let mut selection = entry.selection();
            selection.instance = run.instance.map(str::to_owned);
            selection.mutant = run.mutant.map(str::to_owned);
            let opened = entry.open(&selection)?;
            let followed = opened.exhibit.numbers_of(run.initial, &run.actions);
            let numbers = followed.map_err(|error| {
                UsageError(format!("tour {} of {}: {error}", self.name, entry.name()))
            })?;
            let numbers = RunNumbers {
                cycle: run.cycle,
                ..numbers
            };
            let subject = format!("{}&tour={}", selection.query(), self.name);
            stops.extend(run.texts.iter().map(|(at, text)| TourStop {
                subject: subject.clone(),
                run: numbers.to_string(),
                at: *at,
                text: text.clone(),
            }));
        }
        Ok(stops)
    }
}
