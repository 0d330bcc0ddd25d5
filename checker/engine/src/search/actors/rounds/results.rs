//! Collects the findings and the counts of a search by rounds.

use super::round_search::Visit;
use crate::properties::{End, Progress};
use crate::search::actors::model::scopes::Round;
use crate::search::actors::phases::Searched;
use crate::search::actors::plan::mask;
use crate::search::actors::verdicts::conclusions::Facts;
use crate::search::actors::verdicts::findings::{Finding, Script};
use crate::search::component_search::{Mask, each};
use crate::search::monitor::Monitor;

pub struct Results {
    pub findings: Vec<Finding<Script>>,
    /// The properties that the search still tries to decide.
    pub open: Mask,
    /// The properties that have an example or a counterexample.
    pub witnessed: Mask,
    pub progress: Progress,
    /// The highest round up to which the search is complete.
    pub finished: Option<Round>,
    tuples: usize,
}

impl Results {
    pub fn new(properties: usize) -> Self {
        Self {
            findings: vec![Finding::Unknown; properties],
            open: mask(0..properties),
            witnessed: 0,
            progress: Progress::default(),
            finished: None,
            tuples: 0,
        }
    }

    pub fn decide(&mut self, properties: Mask, finding: &Finding<Script>) {
        for property in each(properties) {
            self.findings[property] = finding.clone();
        }
        self.open &= !properties;
        if let Finding::Witness(_) = finding {
            self.witnessed |= properties;
        }
    }

    /// Whether each property has an example or a counterexample.
    pub fn has_all_runs(&self) -> bool {
        self.witnessed == mask(0..self.findings.len())
    }

    pub fn count(&mut self, visit: &Visit) {
        self.progress.unique += visit.progress.unique;
        self.progress.generated += visit.progress.generated;
        self.progress.depth = self.progress.depth.max(visit.progress.depth);
        self.tuples += visit.tuples;
    }

    pub fn searched(&self, end: End, monitor: &Monitor<'_>) -> Searched {
        let rounds = match self.finished {
            Some(round) => format!("finished up to round {round}"),
            None => "none finished".to_owned(),
        };
        Searched {
            end,
            findings: self.findings.clone(),
            panic: None,
            progress: Progress {
                elapsed: monitor.elapsed(),
                ..self.progress
            },
            facts: Facts {
                tuples: Some(self.tuples),
                rounds: Some(rounds),
                ..Facts::default()
            },
        }
    }
}
