//! Gets a second opinion on invariants and witnesses from Stateright's own checker.
//!
//! Stateright's breadth-first search exhausts a reduced `model`. Our engine then searches the
//! declared one, with its own reductions, and the `comparison` demands that both have reached the
//! same set of tuples. Equal verdicts alone would be agreement on one bit.
//!
//! Stateright's search trusts the hint `spent`, and our engine verifies it. If the hint is wrong,
//! both search again without it. A counterexample needs no hint, because `runs` replays it.
//!
//! If the user asks for it, `liveness` then confirms the liveness properties.

use std::time::Instant;

use stateright::Model;
use stateright::actor::Network;

use super::erased::{Scopes, Synchrony};
use super::full::explore_by_ticks;
use super::reduced::reduce;
use super::verdicts::conclusions::{Facts, Reduced};
use super::{DELIVERIES_END, Declined};
use crate::properties::{Answer, Exploration, NO_DEADLOCK, Parts, Progress, Property, Verdict};
use crate::search::Settings;
use crate::search::as_stateright::PROPERTIES_MAX;
use crate::tell;

mod comparison;
mod liveness;
mod model;
mod numbering;
mod runs;
mod search;
mod tuple;

pub use comparison::Comparison;
use comparison::{Side, compare};
pub use liveness::{Agreement, Opinion};
use model::RULES;
use search::{BreadthFirst, Search};
use tuple::Tuple;

const DISAGREES: &str = "Neither checker finds a run for it, but they reach different states.";

struct Confirmation<'a> {
    /// The invariants and the witnesses.
    properties: Vec<Property<Synchrony>>,
    scopes: &'a Scopes,
    settings: &'a Settings<'a>,
    breadth_first: &'a BreadthFirst<'a>,
}

/// Checks the invariants and the witnesses among `properties`, before stabilisation. With
/// [`Settings::confirms_liveness`], also checks each `Liveness` property.
///
/// # Errors
///
/// If the reductions do not apply to the model.
pub(crate) fn confirm(
    (model, all, fairness): Parts<'_, Synchrony>,
    scopes: &Scopes,
    settings: &Settings<'_>,
    breadth_first: &BreadthFirst<'_>,
) -> Result<Reduced<Synchrony>, Declined> {
    let mut properties = all.to_vec();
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
    let mut result = match confirmation.search_twice(&model.stabilising(false)) {
        Err(Declined(why)) if !model.obsolete.is_empty() => {
            model.forget_marks();
            model = model.keeping_obsolete();
            let result = confirmation.search_twice(&model.stabilising(false))?;
            tell!("note: `spent` is not used, because {why}");
            result
        }
        result => result?,
    };
    if settings.confirms_liveness {
        let is_declared = |name: &str| model.liveness.iter().any(|it| it.name == name);
        let mut goals = all.to_vec();
        goals.retain(|it| is_declared(it.name) || it.name == DELIVERIES_END);
        confirmation.add_liveness((&model, &goals, fairness), &mut result);
        let mut own = all.to_vec();
        own.retain(|it| {
            it.condition.is_liveness() && goals.iter().all(|goal| goal.name != it.name)
        });
        add_unconfirmed((&model, &own, fairness), settings, &mut result.exploration);
    }
    Ok(result)
}

/// Decides the `ActorModel`'s own liveness properties with our engine alone. They have no worst
/// case that Stateright could confirm.
fn add_unconfirmed(
    parts @ (_, properties, _): Parts<'_, Synchrony>,
    settings: &Settings<'_>,
    found: &mut Exploration<Synchrony>,
) {
    if properties.is_empty() || !found.exhausted() {
        let undecided = |it: &Property<Synchrony>| Verdict::new(it.clone(), None, false);
        return found.verdicts.extend(properties.iter().map(undecided));
    }
    let mut own = explore_by_ticks(parts, settings);
    found.progress.elapsed += own.progress.elapsed;
    adopt_end(found, &mut own);
    found.verdicts.extend(own.verdicts);
}

/// Lets a check end as its `later` search did. If that one stopped, the counts become its own too.
fn adopt_end(found: &mut Exploration<Synchrony>, later: &mut Exploration<Synchrony>) {
    (found.end, found.panic) = (later.end, later.panic.take());
    if !later.exhausted() {
        found.progress = Progress {
            elapsed: found.progress.elapsed,
            ..later.progress
        };
    }
}

impl Confirmation<'_> {
    /// The conditions of the five rules, apart from those that only the search can test.
    fn check_conditions(&self, model: &Synchrony) -> Result<(), Declined> {
        let mut names = self.properties.iter().map(|it| it.name);
        let why = if !matches!(model.model.init_network, Network::UnorderedDuplicating(..)) {
            "it needs a duplicating network".to_owned()
        } else if model.model.actors.iter().any(|it| it.is_wrapped()) {
            "it needs disks that lose no writes, such as those of `ProtocolModel::atomic_disks`"
                .to_owned()
        } else if model.is_timed_from_start {
            "it cannot search runs that are timed from their start".to_owned()
        } else if model.has_ages() {
            "it cannot search timers that are never early or never late".to_owned()
        } else if self.scopes.demands_all_rounds() {
            "it needs a bound on the terms or ballots".to_owned()
        } else if self.properties.iter().any(|it| it.name == NO_DEADLOCK) {
            format!(
                "'{NO_DEADLOCK}' depends on the messages in flight: skip it here, and check it with \
                 the default engine"
            )
        } else if let Some(name) = names.find(|it| !self.scopes.typed.contains(it)) {
            format!(
                "'{name}' may read the network, the timers or the crashes: add it with \
                 `ModelCheck::always` or `ModelCheck::sometimes`"
            )
        } else if self.properties.len() >= PROPERTIES_MAX {
            format!("it takes fewer than {PROPERTIES_MAX} invariants and witnesses")
        } else if self.settings.confirms_liveness && model.liveness.is_empty() {
            "it has no `Liveness` property to confirm".to_owned()
        } else if model.init_states().is_empty() {
            "the initial state is outside the boundary".to_owned()
        } else {
            return Ok(());
        };
        Err(Declined(why))
    }

    /// Searches with Stateright. If that search is exhaustive, repeats it with our engine.
    fn search_twice(&self, model: &Synchrony) -> Result<Reduced<Synchrony>, Declined> {
        let search = Search::new(model, self.settings, None);
        let mut found = search.run(&self.properties, self.breadth_first)?;
        let mut facts = Facts {
            reductions: RULES.to_vec(),
            ..Facts::default()
        };
        if model.obsolete.is_empty() {
            facts.reductions.remove(2);
        }
        let mut is_proof = false;
        if found.exhausted() {
            let mut ours = self.search_with_quorate(model)?;
            adopt_end(&mut found, &mut ours.exploration);
            found.progress.elapsed += ours.exploration.progress.elapsed;
            if found.exhausted() {
                let their_tuples = search.reduced.take_tuples();
                let our_tuples = Vec::from_iter(ours.facts.reached.iter().map(Tuple::of));
                let stateright = Side {
                    checker: "Stateright",
                    tuples: their_tuples.iter().map(|it| &**it).collect(),
                    found: &found,
                };
                let quorate = Side {
                    checker: "Quorate",
                    tuples: our_tuples.iter().collect(),
                    found: &ours.exploration,
                };
                let comparison = compare(&stateright, &quorate);
                is_proof = comparison.differences.is_empty();
                facts.comparison = Some(comparison);
                facts.symmetry = ours.facts.symmetry;
            }
            // A run has been replayed, so it counts whichever checker has found it.
            for (theirs, ours) in found
                .verdicts
                .iter_mut()
                .zip(&mut ours.exploration.verdicts)
            {
                theirs.witness = theirs.witness.take().or(ours.witness.take());
            }
        }
        for it in &mut found.verdicts {
            *it = Verdict::new(it.property.clone(), it.witness.take(), is_proof);
            if it.answer == Answer::Undecided && facts.comparison.is_some() {
                facts.refuse(it.property.name, DISAGREES.to_owned(), false);
            }
        }
        Ok(Reduced {
            exploration: found,
            facts,
        })
    }

    /// Adds the verdicts on the liveness properties in `parts`. They are undecided unless the search
    /// of safety was exhaustive.
    fn add_liveness(&self, parts: Parts<'_, Synchrony>, result: &mut Reduced<Synchrony>) {
        let Reduced { exploration, facts } = result;
        if exploration.exhausted() && !parts.1.is_empty() {
            let start = Instant::now();
            let confirmed =
                liveness::confirm(parts, self.scopes, self.settings, self.breadth_first);
            exploration.progress.elapsed += start.elapsed();
            match confirmed {
                Ok(mut own) => {
                    adopt_end(exploration, &mut own.exploration);
                    exploration.verdicts.extend(own.exploration.verdicts);
                    facts.settled = own.facts.settled;
                    facts.late = own.facts.late;
                    facts.opinions = own.facts.opinions;
                    facts.refused.extend(own.facts.refused);
                    return;
                }
                Err(Declined(why)) => {
                    let why = format!(
                        "Stateright cannot confirm liveness, because {why}. Quorate's engine alone \
                         may decide it, or print a run."
                    );
                    for property in parts.1.iter().filter(|it| it.name != DELIVERIES_END) {
                        facts.refuse(property.name, why.clone(), false);
                    }
                }
            }
        }
        for property in parts.1 {
            let undecided = Verdict::new(property.clone(), None, false);
            exploration.verdicts.push(undecided);
        }
    }

    /// Runs the search by subsumption to its end. Rounds and merging are off, because they do not
    /// reach exactly the model's tuples.
    fn search_with_quorate(&self, model: &Synchrony) -> Result<Reduced<Synchrony>, Declined> {
        let mut scopes = self.scopes.clone();
        (scopes.rounds, scopes.merges) = (None, false);
        let mut settings = self.settings.clone();
        (settings.fails_fast, settings.stops_when_decided) = (false, false);
        (settings.stop_at, settings.states_max) = (None, usize::MAX);
        reduce((model, &self.properties, &[]), &scopes, (&settings, None))
    }
}
