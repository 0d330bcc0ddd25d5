//! Gets a second opinion on invariants and witnesses from Stateright's own checker.
//!
//! Stateright's breadth-first search exhausts a reduced `model`. Our engine then searches the
//! declared one, with its own reductions, and the `comparison` demands that both have reached the
//! same set of tuples. Equal verdicts alone would be agreement on one bit.
//!
//! Stateright's search trusts the hint `spent`, and our engine verifies it. If the hint is wrong,
//! both search again without it. A counterexample needs no hint, because `runs` replays it.

use stateright::Model;
use stateright::actor::Network;

use super::Declined;
use super::erased::{Scopes, Synchrony};
use super::reduced::reduce;
use super::verdicts::conclusions::{Facts, Reduced};
use crate::properties::{Property, Verdict};
use crate::search::Settings;
use crate::search::as_stateright::PROPERTIES_MAX;

mod comparison;
mod model;
mod runs;
mod search;
mod tuple;

pub use comparison::Comparison;
use comparison::{Side, compare, tuples_of};
use model::RULES;
use search::{BreadthFirst, Search};

struct Confirmation<'a> {
    /// The invariants and the witnesses.
    properties: Vec<Property<Synchrony>>,
    scopes: &'a Scopes,
    settings: &'a Settings<'a>,
    breadth_first: &'a BreadthFirst<'a>,
}

/// Checks the invariants and the witnesses among `properties`, before stabilisation.
///
/// # Errors
///
/// If the reductions do not apply to the model.
pub fn confirm(
    model: &Synchrony,
    properties: &[Property<Synchrony>],
    scopes: &Scopes,
    settings: &Settings<'_>,
    breadth_first: &BreadthFirst<'_>,
) -> Result<Reduced<Synchrony>, Declined> {
    let mut properties = properties.to_vec();
    properties.retain(|it| it.condition.is_of_states());
    let confirmation = Confirmation {
        properties,
        scopes,
        settings,
        breadth_first,
    };
    confirmation.check_conditions(model)?;
    let mut model = model.clone();
    model.throughout.clear();
    match confirmation.search_twice(&model) {
        Err(Declined(why)) if !model.obsolete.is_empty() => {
            model.forget_marks();
            let result = confirmation.search_twice(&model.keeping_obsolete())?;
            eprintln!("note: `spent` is not used, because {why}");
            Ok(result)
        }
        result => result,
    }
}

impl Confirmation<'_> {
    /// The conditions of the five rules, apart from those that only the search can test.
    fn check_conditions(&self, model: &Synchrony) -> Result<(), Declined> {
        let mut names = self.properties.iter().map(|it| it.name);
        let why = if !matches!(model.model.init_network, Network::UnorderedDuplicating(..)) {
            "it needs a duplicating network".to_owned()
        } else if model.model.actors.iter().any(|it| it.is_wrapped()) {
            "it needs disks that lose no writes".to_owned()
        } else if model.is_timed_from_start {
            "it cannot search runs that are timed from their start".to_owned()
        } else if self.scopes.demands_all_rounds() {
            "it needs a bound on the terms or ballots".to_owned()
        } else if let Some(name) = names.find(|it| !self.scopes.typed.contains(it)) {
            format!(
                "'{name}' may read the network, the timers or the crashes: add it with \
                 `ModelCheck::always` or `ModelCheck::sometimes`"
            )
        } else if self.properties.len() >= PROPERTIES_MAX {
            format!("it takes fewer than {PROPERTIES_MAX} invariants and witnesses")
        } else if model.init_states().is_empty() {
            "the initial state is outside the boundary".to_owned()
        } else {
            return Ok(());
        };
        Err(Declined(why))
    }

    /// Searches with Stateright. If that search is exhaustive, repeats it with our engine.
    fn search_twice(&self, model: &Synchrony) -> Result<Reduced<Synchrony>, Declined> {
        let search = Search::new(model, self.settings);
        let mut found = search.run(&self.properties, self.breadth_first)?;
        let mut facts = Facts {
            reductions: RULES.to_vec(),
            ..Facts::default()
        };
        if model.obsolete.is_empty() {
            facts.reductions.remove(2);
        }
        if found.exhausted() {
            let ours = self.search_with_quorate(model)?;
            found.end = ours.exploration.end;
            if found.exhausted() {
                let stateright = Side {
                    checker: "Stateright",
                    tuples: search.reduced.take_tuples(),
                    found: &found,
                };
                let quorate = Side {
                    checker: "Quorate",
                    tuples: tuples_of(&ours.facts.reached),
                    found: &ours.exploration,
                };
                facts.comparison = Some(compare(&stateright, &quorate));
                facts.symmetry = ours.facts.symmetry;
            }
            found.progress.elapsed += ours.exploration.progress.elapsed;
        }
        let is_exhausted = found.exhausted();
        for it in &mut found.verdicts {
            *it = Verdict::new(it.property.clone(), it.witness.take(), is_exhausted);
        }
        Ok(Reduced {
            exploration: found,
            facts,
        })
    }

    /// Runs the search by subsumption to its end. Rounds and merging are off, because they do not
    /// reach exactly the model's tuples.
    fn search_with_quorate(&self, model: &Synchrony) -> Result<Reduced<Synchrony>, Declined> {
        let mut scopes = self.scopes.clone();
        (scopes.rounds, scopes.merges) = (None, false);
        let mut settings = self.settings.clone();
        (settings.fails_fast, settings.stops_when_decided) = (false, false);
        (settings.options.stop_at, settings.states_max) = (None, usize::MAX);
        reduce((model, &self.properties, &[]), &scopes, (&settings, None))
    }
}
