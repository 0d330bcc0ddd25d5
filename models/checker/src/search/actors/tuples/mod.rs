//! Safety by subsumption, and liveness from every tuple, for actors on a duplicating network.
//!
//! | module | job |
//! | --- | --- |
//! | `code` | calls the model, and gives ids to its values |
//! | `prefix`, on `moves` and `bits` | finds every tuple before stabilisation |
//! | `starts` | searches the runs after stabilisation from each tuple |
//! | `stable` and `timed`, on `configurations` and `lists` | have those runs, with turns or with durations |
//! | `search` | runs both, on one thread |
//! | `full` | starts `timed` from every state, for the models that have no such reduction |
//! | `replay`, `conclusions` | turn the `findings` into runs of the model, and into verdicts |

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use itertools::Itertools;
use stateright::actor::{ActorModel, Network};

use super::parts::{CheckableActor, History, Tables};
use super::synchrony::{DELIVERIES_END, PartialSynchrony, PhasedAction};
use crate::properties::{
    Condition, End, Exploration, Memory, Parts, Progress, Property, Run, Verdict,
};
use crate::search::Settings;
use crate::search::explore::panic_message;
use crate::search::synchronous::Mask;

mod bits;
mod code;
mod conclusions;
mod configurations;
mod findings;
mod full;
mod lists;
mod moves;
mod prefix;
mod replay;
mod search;
mod stable;
mod starts;
mod timed;

use code::TypedCode;
use conclusions::Conclusions;
pub use conclusions::{Facts, Measured, Settled};
use configurations::Down;
use findings::Method;
pub use full::explore_timed;
use prefix::Outline;
use search::Plan;
use timed::{Goal, Kind, Timed};

/// Why a model needs the full search.
#[derive(Debug)]
pub struct Declined(pub String);

impl Declined {
    fn new(why: &str) -> Self {
        Self(why.to_owned())
    }
}

/// What is known about the properties of an `ActorModel`.
#[derive(Clone, Default)]
pub struct Scopes {
    /// The properties whose types hide the network and the crashes.
    pub typed: Vec<&'static str>,
    /// Whether the user has declared that the others, and the boundary, ignore the network.
    pub is_declared: bool,
    /// The exceptions to that declaration.
    pub reads_network: Vec<&'static str>,
}

impl Scopes {
    pub fn ignores_network(&self, name: &'static str) -> bool {
        self.typed.contains(&name) || self.is_declared && !self.reads_network.contains(&name)
    }
}

/// The result of a search from tuples.
pub struct Reduced<M: stateright::Model> {
    pub exploration: Exploration<M>,
    pub facts: Facts,
}

fn method<A: CheckableActor, C, H: History>(
    model: &PartialSynchrony<A, C, H>,
    scopes: &Scopes,
    Property {
        name, condition, ..
    }: &Property<PartialSynchrony<A, C, H>>,
) -> Result<Method, Declined> {
    let is_typed = scopes.typed.contains(name);
    match (
        model.liveness.iter().position(|it| it.name == *name),
        condition,
    ) {
        (Some(own), _) => Ok(Method::Liveness(own)),
        _ if *name == DELIVERIES_END => Ok(Method::Cascades),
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

fn plan<A: CheckableActor, C, H: History>(
    (model, properties, _): Parts<'_, PartialSynchrony<A, C, H>>,
    scopes: &Scopes,
    settings: &Settings<'_>,
) -> Result<Plan, Declined> {
    if properties.len().max(model.liveness.len()) > Mask::BITS as usize {
        return Err(Declined(format!(
            "it takes at most {} properties",
            Mask::BITS
        )));
    }
    let methods: Vec<Method> = properties
        .iter()
        .map(|it| method(model, scopes, it))
        .try_collect()?;
    let mask =
        |indexes: &mut dyn Iterator<Item = usize>| indexes.map(|index| 1 << index).sum::<Mask>();
    let of = |wanted| mask(&mut methods.iter().positions(|method| *method == wanted));
    let selected = || {
        (model.liveness.iter().enumerate()).filter(|it| methods.contains(&Method::Liveness(it.0)))
    };
    let none = Vec::new();
    let sets = std::iter::once(&none)
        .chain(selected().flat_map(|(_, it)| &it.down))
        .unique();
    let downs = sets.map(|set| Down {
        actors: set.iter().copied().map_into().collect(),
        properties: mask(
            &mut selected()
                .filter(|(_, it)| it.down.contains(set))
                .map(|it| it.0),
        ),
    });
    let ends_search = properties.iter().map(|it| {
        let is_unexpected = it.expected != it.condition.witness_is_example();
        settings.options.stop_at == Some(it.name) || settings.fails_fast && is_unexpected
    });
    let leads_to = mask(&mut model.liveness.iter().positions(|it| it.trigger.is_some()));
    let refutable = properties.iter().enumerate().filter(|(at, it)| {
        matches!(methods[*at], Method::States | Method::Steps) && !it.condition.witness_is_example()
    });
    Ok(Plan {
        refutable: refutable
            .map(|(at, it)| (at, it.name, it.expected))
            .collect(),
        outline: Outline {
            crashes_max: model.model.max_crashes,
            of_states: of(Method::States),
            of_steps: of(Method::Steps),
            is_declared: scopes.is_declared,
        },
        downs: downs.collect(),
        liveness: (model.liveness.len(), leads_to),
        properties: methods.iter().copied().zip(ends_search).collect(),
    })
}

/// The selected liveness properties of a model with durations.
fn goals<A: CheckableActor, C, H: History>(
    model: &PartialSynchrony<A, C, H>,
    code: &mut TypedCode<'_, A, C, H>,
    methods: &[(Method, bool)],
) -> Vec<Goal> {
    let durations = model.durations();
    let is_ordered = matches!(model.model.init_network, Network::Ordered(_));
    let selected = methods
        .iter()
        .filter_map(|&(method, ends_search)| match method {
            Method::Liveness(property) => Some((property, &model.liveness[property], ends_search)),
            _ => None,
        });
    let goals = selected.map(|(property, liveness, ends_search)| Goal {
        property,
        kind: match liveness.trigger {
            Some(_) => Kind::LeadsTo,
            None => Kind::EventuallyAlways,
        },
        expected: liveness.expected,
        ends_search,
        deadline: (liveness.deadline).map(|it| durations.ticks(it).min(1 << 62) as i64),
        client: (model.client_of(property))
            .map(|(span, all)| (span, all.into_iter().map(|it| code.envelope(it)).collect())),
        is_ordered: [is_ordered, is_ordered || durations.orders_links],
    });
    goals.collect()
}

fn reduce<A: CheckableActor, C, H: History>(
    parts @ (model, properties, _): Parts<'_, PartialSynchrony<A, C, H>>,
    scopes: &Scopes,
    settings: &Settings<'_>,
) -> Result<Reduced<PartialSynchrony<A, C, H>>, Declined> {
    let (tables, plan) = (Tables::default(), plan(parts, scopes, settings)?);
    if !matches!(model.model.init_network, Network::UnorderedDuplicating(..)) {
        return Err(Declined::new("it needs a duplicating network"));
    }
    let mut code = TypedCode::new(model, properties, &tables)?;
    let timed =
        (model.durations.is_some()).then(|| Timed::new(goals(model, &mut code, &plan.properties)));
    let searched = search::search(&mut code, (plan, timed), settings)?;
    let mut conclusions = Conclusions {
        parts,
        is_exhausted: matches!(searched.end, End::Exhausted | End::Boundary(_)),
        facts: Facts {
            tuples: Some(searched.tuples),
            ..Facts::default()
        },
    };
    let verdicts = properties
        .iter()
        .zip(searched.findings)
        .map(|(property, finding)| {
            conclusions.verdict(
                property,
                finding.map(|it| replay::run_of(model, &code, &it)),
            )
        });
    let mut verdicts: Vec<_> = verdicts.try_collect()?;
    conclusions.apply_refusal(&mut verdicts);
    let exploration = Exploration {
        progress: searched.progress,
        end: searched.end,
        verdicts,
        ..blank()
    };
    Ok(Reduced {
        exploration,
        facts: conclusions.facts,
    })
}

/// The result of an exhaustive search without states or properties.
fn blank<M: stateright::Model>() -> Exploration<M> {
    Exploration {
        progress: Progress::default(),
        end: End::Exhausted,
        verdicts: Vec::new(),
        steps: 0,
        classes: 0,
        memory: Memory::default(),
        fingerprint_bits: 128,
        panic: None,
    }
}

/// Checks a model by subsumption, and its liveness from every tuple.
///
/// # Errors
///
/// If the model needs the full search, which also reports a panic with its run.
pub fn explore_tuples<A: CheckableActor, C, H: History>(
    _: &Arc<PartialSynchrony<A, C, H>>,
    parts: Parts<'_, PartialSynchrony<A, C, H>>,
    scopes: &Scopes,
    settings: &Settings<'_>,
) -> Result<Reduced<PartialSynchrony<A, C, H>>, Declined> {
    let reduced = catch_unwind(AssertUnwindSafe(|| reduce(parts, scopes, settings)));
    reduced.unwrap_or_else(|panic| {
        Err(Declined(format!(
            "the model panicked: {}",
            panic_message(&*panic)
        )))
    })
}

/// [`explore_tuples`] for a model that never stabilises.
pub fn explore_actor_tuples<A: CheckableActor, C: 'static, H: History + 'static>(
    model: &Arc<ActorModel<A, C, H>>,
    (_, properties, _): Parts<'_, ActorModel<A, C, H>>,
    scopes: &Scopes,
    settings: &Settings<'_>,
) -> Result<Reduced<ActorModel<A, C, H>>, Declined> {
    let mut phased = PartialSynchrony::new(Arc::clone(model));
    let lifted = properties.iter().map(|it| phased.lift(it)).collect_vec();
    let phased = Arc::new(phased);
    let Reduced {
        exploration: found,
        facts,
    } = explore_tuples(&phased, (&phased, &lifted, &[]), scopes, settings)?;
    // The `ActorModel` also remembers the last delivery, so it takes the steps again.
    let own_run = |run: Run<PartialSynchrony<A, C, H>>| {
        let mut own = Run::of(run.initial.actors);
        for (action, _) in run.steps {
            if let PhasedAction::Actors(action) = action {
                let next = stateright::Model::next_state(&**model, own.last(), action.clone());
                own.steps
                    .push((action, next.expect("the run has been replayed")));
            }
        }
        own
    };
    let verdicts = found
        .verdicts
        .into_iter()
        .zip(properties)
        .map(|(verdict, property)| Verdict {
            property: property.clone(),
            answer: verdict.answer,
            is_vacuous: verdict.is_vacuous,
            witness: verdict.witness.map(own_run),
        });
    let exploration = Exploration {
        progress: found.progress,
        end: found.end,
        verdicts: verdicts.collect(),
        steps: 0,
        classes: 0,
        memory: found.memory,
        fingerprint_bits: found.fingerprint_bits,
        panic: None,
    };
    Ok(Reduced { exploration, facts })
}
