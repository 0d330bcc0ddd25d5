//! Builds the `Plan` of a search: the properties to check, and the `Method` that decides each one.

use itertools::Itertools;
use stateright::actor::{self, Network};

use super::Declined;
use super::erased::{RoundHints, Scopes};
use super::ids::Properties;
use super::ids::table::Id;
use super::model::DELIVERIES_END;
use super::model::span::Span;
use super::verdicts::findings::Method;
use crate::properties::{Condition, Parts, Property};
use crate::search::Settings;
use crate::search::actors::erased::Synchrony;
use crate::search::actors::ids::IdModel;
use crate::search::component_search::Mask;

/// A set of actors that stay down.
#[derive(Clone)]
pub struct Down {
    pub actors: Vec<usize>,
    /// The properties that must hold even while these actors are down.
    pub properties: Mask,
}

#[derive(Clone, Copy, Eq, PartialEq)]
pub enum Kind {
    EventuallyAlways,
    LeadsTo,
    /// A built-in check. After the network stabilises, safety must still hold, and the actors must
    /// not answer each other's messages forever.
    DeliveriesEnd,
}

/// A type-erased liveness property.
#[derive(Clone)]
pub struct Goal {
    /// The property's index among the model's liveness properties.
    pub property: usize,
    pub kind: Kind,
    /// Whether the property is expected to hold.
    pub expected: bool,
    pub ends_search: bool,
    /// The deadline in ticks.
    pub deadline: Option<i64>,
    /// A liveness property may assume that a client keeps resending requests. This field holds that
    /// client's retry interval and the ids of its messages.
    pub client: Option<(Span, Vec<Id>)>,
    /// Whether links are FIFO after the network stabilises. Element 0 applies until the first timer
    /// fires, and element 1 applies from then on.
    pub is_ordered: [bool; 2],
    /// True if all timers have just been set when the system stabilises.
    pub has_fresh_timers: bool,
}

impl Goal {
    /// Returns a copy with the same assumptions, but without the liveness condition and its
    /// deadline.
    pub fn never_due(&self) -> Self {
        Self {
            kind: Kind::DeliveriesEnd,
            deadline: None,
            ..self.clone()
        }
    }
}

/// Describes what a search checks. Each `Mask` field is a set of properties. Unless noted
/// otherwise, bit `i` stands for the property named `properties.names[i]`.
#[derive(Clone)]
pub struct Plan {
    pub properties: Properties,
    pub methods: Vec<Method>,
    /// The search stops as soon as one of these properties has an example or a counterexample.
    pub ending: Mask,
    /// The invariants and step properties. Reachability properties are not included.
    pub safety: Mask,
    pub expected: Mask,
    /// The safety properties that are checked both before and after the network stabilises.
    pub throughout: Mask,
    pub crashes_max: usize,
    /// Whether actors crash after stabilisation, one at a time. The sets in `downs` and
    /// `safety_downs` are then closed under subsets.
    pub crashes_later: bool,
    /// Whether the search discards obsolete messages between one timeout and the next. True if the
    /// model gives its timers durations and identifies obsolete messages with `ModelCheck::spent`.
    pub forgets_in_exchanges: bool,
    /// True if the user called `ModelCheck::ignore_network`. That call declares that the
    /// `ActorModel`'s state properties and `within_boundary` never read the network.
    pub has_ignore_network: bool,
    /// The leads-to properties. Bit `i` stands for the model's liveness property `i`.
    pub leads_to: Mask,
    /// Liveness is checked once for each of these sets of crashed actors. The first set is empty.
    pub downs: Vec<Down>,
    /// After the network stabilises, safety is checked with each of these sets of actors crashed.
    /// The sets are collected from all liveness properties, even those that are not being checked.
    ///
    /// A liveness property may declare a client that keeps sending requests, and safety must hold
    /// with that client too. For each bit `i` in `Down::properties`, the search checks safety with
    /// `goals[i].client`. If that client is `None`, the check runs without a client.
    pub safety_downs: Vec<Down>,
    /// The model's liveness properties, followed by one built-in check that the actors do not
    /// answer each other's messages forever. Empty if the model's timers have no durations.
    pub goals: Vec<Goal>,
    pub rounds: Option<RoundHints>,
    /// Whether to try the search that merges states first. It cannot continue after stabilisation.
    pub merges: bool,
}

pub fn mask(indexes: impl Iterator<Item = usize>) -> Mask {
    indexes.map(|index| 1 << index).sum()
}

fn method(
    model: &Synchrony,
    scopes: &Scopes,
    Property {
        name, condition, ..
    }: &Property<Synchrony>,
) -> Result<Method, Declined> {
    let is_typed = scopes.typed.contains(name);
    match (
        model.liveness.iter().position(|it| it.name == *name),
        condition,
    ) {
        (Some(own), _) => Ok(Method::Liveness(own)),
        _ if *name == DELIVERIES_END => Ok(Method::DeliveriesEnd),
        (_, Condition::Always(_) | Condition::Sometimes(_)) if scopes.ignores_network(name) => {
            Ok(Method::States)
        }
        (_, Condition::EveryStep(_)) if is_typed => Ok(Method::Steps),
        (_, Condition::Always(_) | Condition::Sometimes(_)) => Err(Declined(format!(
            "'{name}' may read the network: see `ModelCheck::always` and `ModelCheck::ignore_network`"
        ))),
        _ => Err(Declined(format!(
            "'{name}' needs every state with its messages"
        ))),
    }
}

/// Each property lists the sets of crashed actors that it tolerates. This function inverts that
/// mapping: it returns each set with the properties that tolerate it.
fn downs<'a>(
    model: &Synchrony,
    properties: impl Iterator<Item = (usize, &'a [Vec<actor::Id>])>,
) -> Vec<Down> {
    let mut all = vec![Down {
        actors: Vec::new(),
        properties: 0,
    }];
    for (index, sets) in properties {
        for actors in sets
            .iter()
            .map(|set| set.iter().copied().map_into().collect_vec())
        {
            match all.iter_mut().find(|it| it.actors == actors) {
                Some(known) => known.properties |= 1 << index,
                None => all.push(Down {
                    actors,
                    properties: 1 << index,
                }),
            }
        }
    }
    let subsets = all
        .iter()
        .flat_map(|it| it.actors.iter().copied().powerset());
    for actors in subsets
        .take_while(|_| model.is_timed_from_start)
        .collect_vec()
    {
        if all.iter().all(|it| it.actors != actors) {
            all.push(Down {
                actors,
                properties: 0,
            });
        }
    }
    all
}

fn goal(model: &Synchrony, ids: &mut IdModel, (property, ends_search): (usize, bool)) -> Goal {
    let (durations, liveness) = (model.durations(), model.liveness.get(property));
    let is_ordered = matches!(model.model.init_network, Network::Ordered(_));
    Goal {
        property,
        kind: match liveness.map(|it| &it.trigger) {
            Some(Some(_)) => Kind::LeadsTo,
            Some(None) => Kind::EventuallyAlways,
            None => Kind::DeliveriesEnd,
        },
        expected: liveness.is_none_or(|it| it.expected),
        ends_search,
        deadline: (liveness.and_then(|it| it.deadline))
            .map(|it| durations.ticks(it).min(1 << 62) as i64),
        client: (liveness.and_then(|_| model.client_of(property)))
            .map(|(span, all)| (span, all.into_iter().map(|it| ids.envelope(it)).collect())),
        has_fresh_timers: model.is_timed_from_start,
        is_ordered: [
            is_ordered || model.is_timed_from_start && model.orders_links(),
            model.orders_links(),
        ],
    }
}

impl Plan {
    pub fn new(
        (model, properties, _): Parts<'_, Synchrony>,
        ids: &mut IdModel,
        scopes: &Scopes,
        settings: &Settings<'_>,
    ) -> Result<Self, Declined> {
        if properties
            .len()
            .max(model.liveness.len() + usize::from(!model.throughout.is_empty()))
            > Mask::BITS as usize
        {
            return Err(Declined(format!(
                "it takes at most {} properties",
                Mask::BITS
            )));
        }
        let methods: Vec<Method> = properties
            .iter()
            .map(|it| method(model, scopes, it))
            .try_collect()?;
        let those = |has: &dyn Fn(&Property<_>) -> bool| mask(properties.iter().positions(has));
        let throughout = those(&|it| model.throughout.contains(&it.name));
        if throughout != 0 && model.durations.is_none() {
            return Err(Declined::new(
                "safety after stabilisation needs durations for all timers; without them, see `ModelCheck::safety_only_before_stabilisation`",
            ));
        }
        let ending = those(&|it| {
            let is_unexpected = it.expected != it.condition.witness_is_example();
            settings.stop_at == Some(it.name) || settings.fails_fast && is_unexpected
        });
        let bit = |own| mask(methods.iter().positions(|it| *it == Method::Liveness(own)));
        let (liveness, plain, nobody) = (
            model.liveness.iter().enumerate(),
            model.liveness.len(),
            [Vec::new()],
        );
        let runs = (liveness.clone())
            .map(|(at, it)| (it.client.as_ref().map_or(plain, |_| at), &it.down[..]));
        let goals = (0..=plain).filter(|_| model.durations.is_some());
        let clauses = scopes
            .clauses
            .iter()
            .map(|(name, clause)| (those(&|it| it.name == *name), clause.clone()));
        Ok(Self {
            properties: Properties {
                names: properties.iter().map(|it| it.name).collect(),
                liveness: model.liveness.iter().map(|it| it.name).collect(),
                clauses: clauses.filter(|it| it.0 != 0).collect(),
                unscoped: those(&|it| {
                    !it.condition.is_liveness() && scopes.clauses.iter().all(|own| own.0 != it.name)
                }),
                panic: 0,
            },
            ending,
            safety: those(&|it| !it.condition.is_liveness() && !it.condition.witness_is_example()),
            expected: those(&|it| it.expected),
            throughout,
            crashes_max: model.model.max_crashes,
            crashes_later: model.is_timed_from_start,
            forgets_in_exchanges: model.durations.is_some() && !model.obsolete.is_empty(),
            has_ignore_network: scopes.has_ignore_network,
            leads_to: mask(model.liveness.iter().positions(|it| it.trigger.is_some())),
            downs: downs(
                model,
                liveness
                    .filter(|it| bit(it.0) != 0)
                    .map(|(at, it)| (at, &it.down[..])),
            ),
            safety_downs: downs(
                model,
                runs.chain([(plain, &nobody[..])])
                    .filter(|_| throughout != 0),
            ),
            goals: goals
                .map(|own| goal(model, ids, (own, bit(own) & ending != 0)))
                .collect(),
            merges: scopes.merges && (throughout | those(&|it| it.condition.is_liveness())) == 0,
            methods,
            rounds: scopes.rounds.clone(),
        })
    }

    /// Makes a step that panics a finding. It ends the search, unless that is aimed at one property.
    pub fn catch_panics(&mut self, settings: &Settings<'_>) {
        let unused_bit = Mask::checked_shl(1, self.methods.len() as u32);
        self.properties.panic = unused_bit.unwrap_or(0);
        if settings.stop_at.is_none() {
            self.ending |= self.properties.panic;
        }
    }

    /// True if the search can stop. `witnessed` is the set of properties for which the search has
    /// found an example or a counterexample.
    pub fn is_ended_by(&self, witnessed: Mask, settings: &Settings<'_>) -> bool {
        let wanted = mask(
            self.methods
                .iter()
                .positions(|it| *it != Method::DeliveriesEnd),
        );
        witnessed & self.ending != 0 || settings.stops_when_decided && wanted & !witnessed == 0
    }

    /// Reports the safety properties in `witnessed` as violated, while the search continues.
    pub fn announce(&self, witnessed: Mask, settings: &Settings<'_>) {
        for index in crate::search::component_search::each(witnessed & self.safety) {
            settings.announce(
                self.properties.names[index],
                self.expected >> index & 1 == 1,
            );
        }
    }
}
