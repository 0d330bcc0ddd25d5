//! Compares what Stateright's search and our own have found.

use std::collections::HashSet;

use foldhash::quality::FixedState;

use super::tuple::Tuple;
use crate::properties::{Answer, Exploration};
use crate::search::actors::erased::Synchrony;

/// The result of comparing two exhaustive searches.
#[derive(Clone, Debug)]
pub struct Comparison {
    /// The number of tuples that Stateright has reached.
    pub tuples: usize,
    /// A sentence for each kind of difference. The searches agree if there is none.
    pub differences: Vec<String>,
}

/// The result of one search.
pub struct Side<'a> {
    pub checker: &'static str,
    pub tuples: HashSet<&'a Tuple, FixedState>,
    pub found: &'a Exploration<Synchrony>,
}

pub fn compare(stateright: &Side<'_>, quorate: &Side<'_>) -> Comparison {
    let mut differences = Vec::new();
    for (one, other) in [(stateright, quorate), (quorate, stateright)] {
        let mut missed = one.tuples.difference(&other.tuples);
        if let Some(example) = missed.next() {
            differences.push(format!(
                "{} misses {} of the {} states that {} reaches, such as {example:?}.",
                other.checker,
                1 + missed.count(),
                one.tuples.len(),
                one.checker,
            ));
        }
    }
    for (theirs, ours) in stateright
        .found
        .verdicts
        .iter()
        .zip(&quorate.found.verdicts)
    {
        if theirs.answer != ours.answer {
            let side = match theirs.answer {
                Answer::Holds => stateright,
                Answer::Fails | Answer::Undecided => quorate,
            };
            let name = theirs.property.name;
            differences.push(format!("Only {} finds that '{name}' holds.", side.checker));
        }
    }
    Comparison {
        tuples: stateright.tuples.len(),
        differences,
    }
}
