//! Replays a guided tour to find the URL of each *stop*, which is a state with commentary.

use crate::families::entry::{Entry, Subject, no_flags};
use crate::reports::address::RunNumbers;
use crate::reports::listed::UsageError;
use crate::reports::tours::{Stop, Tour};

impl Tour {
    /// Replays the tour on the model of `entry`. Returns each state that has commentary, in order.
    ///
    /// # Errors
    ///
    /// If the model has no such run.
    pub fn stops(&self, entry: &dyn Entry) -> Result<Vec<Stop>, UsageError> {
        let mut stops = Vec::new();
        for run in &self.runs {
            let subject = Subject::named(run.instance, run.mutant);
            let opened = entry.open(subject, &no_flags(entry))?;
            let followed = opened.exhibit.numbers_of(run.initial, &run.actions);
            let numbers = followed.map_err(|error| {
                UsageError(format!("tour {} of {}: {error}", self.name, entry.name()))
            })?;
            let numbers = RunNumbers {
                cycle: run.cycle,
                ..numbers
            };
            let named = [("instance", run.instance), ("mutant", run.mutant)];
            let named = named
                .iter()
                .filter_map(|(kind, name)| Some((kind, (*name)?)));
            let named = named.map(|(kind, name)| format!("&{kind}={name}"));
            let subject = format!(
                "model={}{}&tour={}",
                entry.name(),
                named.collect::<String>(),
                self.name
            );
            stops.extend(run.texts.iter().map(|(at, text)| Stop {
                subject: subject.clone(),
                run: numbers.to_string(),
                at: *at,
                text: text.clone(),
            }));
        }
        Ok(stops)
    }
}
