//! Records what each property of an actor model reads, and the hints for a search by rounds.

use std::any::Any;
use std::sync::Arc;

use itertools::Itertools;
use stateright::Model;

use super::renaming::Renumbering;
use crate::properties::{Condition, Property};
use crate::search::actors::model::PartialSynchrony;
use crate::search::actors::model::scopes::{Clause, Reader, Round};
use crate::search::actors::model::types::{CheckableActor, History};
use crate::search::erased::ErasedState;
use crate::search::panics::described;

/// The user's hints for searching one round (term or ballot) at a time. See
/// `ModelCheck::rounds`.
#[derive(Clone)]
pub struct RoundHints {
    pub round: Reader<Round>,
    pub key: Reader<ErasedState>,
    pub history_key: Reader<ErasedState>,
    /// Set if the search must cover any number of rounds.
    pub renumbering: Option<Renumbering>,
}

/// Records which parts of a state each property of an `ActorModel` reads.
#[derive(Clone, Default)]
pub struct Scopes {
    /// The names of the properties that cannot read the network or see which actors have crashed,
    /// because their predicates do not receive that information.
    pub typed: Vec<&'static str>,
    /// `(property name, condition to search for)`. A property may have several conditions.
    pub clauses: Vec<(&'static str, Clause)>,
    /// True if the user has called `ignore_network`. That call promises that neither the properties
    /// nor the model's `within_boundary` predicate read the network.
    pub has_ignore_network: bool,
    /// The properties to which `ignore_network` does not apply. For example, "no deadlock" always
    /// reads the network.
    pub reads_network: Vec<&'static str>,
    /// The hints for a search that explores one round (term or ballot) at a time.
    pub rounds: Option<RoundHints>,
    /// Whether the user has called `ModelCheck::merging`.
    pub merges: bool,
    /// Describes the history at the end of a counterexample.
    pub describe_history: Option<Reader<Vec<String>>>,
    /// Each describes how the actors' states violate the property of that name.
    pub descriptions: Vec<(&'static str, Description)>,
    /// Named numbers in the history, which walks sum up.
    pub counters: Vec<(&'static str, Reader<u64>)>,
    /// Splits a state of the typed `ActorModel`. It is set if there are clauses.
    pub split: Option<fn(&ErasedState) -> Split<'_>>,
}

/// Receives actors' states, each with the number of its actor.
pub type Description = Arc<dyn Fn(&[(usize, &dyn Any)]) -> Vec<String> + Send + Sync>;

/// The actors' states and the history.
pub type Split<'a> = (Vec<&'a dyn Any>, &'a dyn Any);

impl Scopes {
    /// Says which conditions of the invariant `name` are false in a state, and for which actors.
    pub(crate) fn blame(
        &self,
        name: &str,
        (states, history): Split<'_>,
        actors: &[String],
    ) -> Vec<String> {
        let own = self
            .clauses
            .iter()
            .filter(|it| it.0 == name)
            .map(|it| &it.1);
        let own = own.collect_vec();
        let mut lines = Vec::new();
        for (number, clause) in (1..).zip(&own) {
            let Some(culprits) = clause.culprits(&states, history) else {
                continue;
            };
            let subject = match own.len() {
                1 => "The property".to_owned(),
                _ => format!("Condition {number} of the property"),
            };
            if matches!(clause, Clause::Actor(..) | Clause::Pair(..)) {
                let named = culprits.into_iter().map(|it| &actors[it]).join(" and ");
                lines.push(format!("{subject} is false for {named}."));
            } else if own.len() > 1 {
                lines.push(format!("{subject} is false."));
            }
        }
        if let Some(describe) = &self.describe_history {
            lines.extend(described("describe_history", || describe(history)));
        }
        lines
    }

    /// Whether none of `properties` can read the network. Liveness counts only if it is checked.
    pub fn hide_network<M: Model>(
        &self,
        properties: &[Property<M>],
        checks_liveness: bool,
    ) -> bool {
        properties.iter().all(|it| {
            self.typed.contains(&it.name) || !checks_liveness && it.condition.is_liveness()
        })
    }

    /// Whether the user has called `ModelCheck::any_rounds`.
    pub fn demands_all_rounds(&self) -> bool {
        self.rounds
            .as_ref()
            .is_some_and(|hints| hints.renumbering.is_some())
    }

    pub(crate) fn ignores_network(&self, name: &'static str) -> bool {
        self.typed.contains(&name) || self.has_ignore_network && !self.reads_network.contains(&name)
    }
}

impl<A: CheckableActor, C, H: History> PartialSynchrony<A, C, H> {
    /// Makes the safety properties also apply after stabilisation.
    pub(in crate::search::actors) fn check_throughout(&mut self, scopes: &Scopes) {
        self.stabilises = true;
        for Property {
            name, condition, ..
        } in &self.own
        {
            let ignores_network = match condition {
                Condition::Always(_) => scopes.ignores_network(name),
                Condition::EveryStep(_) => scopes.typed.contains(name),
                Condition::Sometimes(_) if self.is_timed_from_start => scopes.ignores_network(name),
                Condition::SomeStep(_) if self.is_timed_from_start => false,
                _ => continue,
            };
            if ignores_network {
                self.throughout.push(name);
            } else if !self.is_timed_from_start {
                self.throughout.push(name);
                self.reading_network.push(name);
            }
        }
    }
}
