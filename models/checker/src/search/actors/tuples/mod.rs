//! Safety by subsumption, and liveness from every tuple, for actors on a duplicating network.
//!
//! | module | job |
//! | --- | --- |
//! | `code` | calls the model, and gives ids to its values |
//! | `group` | the canonical forms under symmetry |
//! | `prefix`, on `successors`, `moves` and `bits` | finds every tuple before stabilisation |
//! | `lane` | searches the runs after stabilisation from each tuple |
//! | `stable` and `timed`, on `configurations` and `lists` | have those runs, with turns or with durations |
//! | `search`, on `pipeline` and `obligations` | runs both, and checks the conditions of this method |
//! | `full` | starts `timed` from every state, for the models that have no such reduction |
//! | `replay`, `conclusions` | turn the `findings` into runs of the model, and into verdicts |

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use itertools::Itertools;
use stateright::actor::{ActorModel, Id, Network};

use super::parts::{CheckableActor, History, Tables};
use super::synchrony::{DELIVERIES_END, PartialSynchrony, PhasedAction};
use crate::properties::{
    Condition, End, Exploration, Memory, Parts, Progress, Property, Run, Verdict,
};
use crate::search::Settings;
use crate::search::explore::panic_message;
use crate::search::synchronous::{Mask, each};

mod bits;
mod code;
mod conclusions;
mod configurations;
mod findings;
mod full;
mod group;
mod lane;
mod lists;
mod moves;
mod obligations;
mod pipeline;
mod prefix;
mod replay;
mod search;
mod stable;
mod successors;
mod timed;

use code::TypedCode;
use conclusions::Conclusions;
pub use conclusions::{Facts, Measured, Settled};
use configurations::{Configurations, Down, Safety};
use findings::Method;
pub use full::explore_timed;
use group::Permuter;
use lane::{Lane, Timers, Turns};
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

/// The sets of actors that stay down for these properties, each of which has its index and its sets.
fn downs<'a>(properties: impl Iterator<Item = (usize, &'a [Vec<Id>])>) -> Vec<Down> {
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
    all
}

fn plan<A: CheckableActor, C, H: History>(
    (model, properties, _): Parts<'_, PartialSynchrony<A, C, H>>,
    scopes: &Scopes,
    settings: &Settings<'_>,
) -> Result<Plan, Declined> {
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
    let mask =
        |indexes: &mut dyn Iterator<Item = usize>| indexes.map(|index| 1 << index).sum::<Mask>();
    let of = |wanted| mask(&mut methods.iter().positions(|method| *method == wanted));
    let selected = || {
        (model.liveness.iter().enumerate()).filter(|it| methods.contains(&Method::Liveness(it.0)))
    };
    let downs = downs(selected().map(|(index, it)| (index, &it.down[..])));
    let throughout = mask(
        &mut properties
            .iter()
            .positions(|it| model.throughout.contains(&it.name)),
    );
    if throughout != 0 && model.durations.is_none() {
        return Err(Declined::new(
            "safety after stabilisation needs `ModelCheck::with_durations`",
        ));
    }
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
        downs,
        throughout,
        liveness: (model.liveness.len(), leads_to),
        properties: methods.iter().copied().zip(ends_search).collect(),
    })
}

/// The liveness property with this index. One beyond the last has no client, and no goal.
fn goal<A: CheckableActor, C, H: History>(
    model: &PartialSynchrony<A, C, H>,
    code: &mut TypedCode<'_, A, C, H>,
    (property, ends_search): (usize, bool),
) -> Goal {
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
            .map(|(span, all)| (span, all.into_iter().map(|it| code.envelope(it)).collect())),
        is_ordered: [is_ordered, is_ordered || durations.orders_links],
    }
}

/// The searches after stabilisation: for liveness and for safety, each without and with actors down.
fn lanes<'a, A: CheckableActor, C: Send + Sync, H: History>(
    model: &PartialSynchrony<A, C, H>,
    code: &TypedCode<'a, A, C, H>,
    plan: &Plan,
) -> Vec<Lane<'a>> {
    // For safety, the properties without a client share one search.
    let (plain, nobody) = (model.liveness.len(), [Vec::new()]);
    let runs = (model.liveness.iter().enumerate())
        .map(|(at, it)| (it.client.as_ref().map_or(plain, |_| at), &it.down[..]));
    let safety = (plan.throughout != 0).then(|| {
        let [of_states, of_steps] =
            [plan.outline.of_states, plan.outline.of_steps].map(|it| it & plan.throughout);
        (
            downs(runs.chain([(plain, &nobody[..])])),
            Some(Safety {
                of_states,
                of_steps,
                sees_crashes: plan.outline.is_declared,
            }),
        )
    });
    let mut lanes = Vec::new();
    for (all, safety) in [(plan.downs.clone(), None)].into_iter().chain(safety) {
        for downs in [0..1, 1..all.len()]
            .into_iter()
            .filter(|it| all[it.clone()].iter().any(|it| it.properties != 0))
        {
            let mut code = code.fork();
            let goals = each(all[0].properties).map(|property| match safety {
                None => goal(
                    model,
                    &mut code,
                    (
                        property,
                        plan.properties
                            .contains(&(Method::Liveness(property), true)),
                    ),
                ),
                Some(_) => Goal {
                    kind: Kind::DeliveriesEnd,
                    deadline: None,
                    ..goal(model, &mut code, (property, false))
                },
            });
            let timers = match model.durations {
                Some(_) => Timers::Timed(Box::new(Timed::new(goals.collect()))),
                None => Timers::InTurns(Box::new(Turns::new(plan.liveness.0, plan.liveness.1))),
            };
            lanes.push(Lane {
                configurations: Configurations::new(&mut code, all.clone(), safety),
                code: Box::new(code),
                downs,
                timers,
            });
        }
    }
    lanes
}

/// Searches again without symmetry if the code refutes it.
fn reduce<A: CheckableActor, C: Send + Sync, H: History>(
    parts @ (model, properties, _): Parts<'_, PartialSynchrony<A, C, H>>,
    scopes: &Scopes,
    settings: &Settings<'_>,
) -> Result<Reduced<PartialSynchrony<A, C, H>>, Declined> {
    let (tables, plan) = (Tables::default(), plan(parts, scopes, settings)?);
    if !matches!(model.model.init_network, Network::UnorderedDuplicating(..)) {
        return Err(Declined::new("it needs a duplicating network"));
    }
    let code = || TypedCode::new(model, properties, &tables);
    let symmetric = code()?.with_symmetry();
    let group = Arc::clone(symmetric.group());
    let attempt = match group.fault.get() {
        Some(fault) => Err(Declined(fault.clone())),
        None => guarded(|| reduce_with(parts, symmetric, &plan, settings)),
    };
    let why = match attempt {
        Err(Declined(why)) if group.order() > 1 => group.fault.get().cloned().unwrap_or(why),
        attempt => return attempt,
    };
    let note = format!("not used, because {why}");
    if settings.explains_search {
        eprintln!("note: symmetry is {note}");
    }
    model.forget_marks();
    let mut reduced = reduce_with(parts, code()?, &plan, settings)?;
    reduced.facts.symmetry = Some(note);
    Ok(reduced)
}

fn guarded<T>(search: impl FnOnce() -> Result<T, Declined>) -> Result<T, Declined> {
    let panicked = |it: Box<_>| {
        Err(Declined(format!(
            "the model panicked: {}",
            panic_message(&*it)
        )))
    };
    catch_unwind(AssertUnwindSafe(search)).unwrap_or_else(panicked)
}

fn reduce_with<A: CheckableActor, C: Send + Sync, H: History>(
    parts @ (model, properties, _): Parts<'_, PartialSynchrony<A, C, H>>,
    mut code: TypedCode<'_, A, C, H>,
    plan: &Plan,
    settings: &Settings<'_>,
) -> Result<Reduced<PartialSynchrony<A, C, H>>, Declined> {
    let lanes = lanes(model, &code, plan);
    let searched = search::search(&mut code, (plan, lanes), settings)?;
    let (order, is_sampled) = (code.group().order(), code.group().is_sampled());
    let how = match (is_sampled, plan.throughout) {
        (true, _) => "checked on a sample",
        (false, 0) => "checked in every step and property",
        (false, _) => "checked in every step, and on a sample for safety after stabilisation",
    };
    let mut conclusions = Conclusions {
        parts,
        is_exhausted: matches!(searched.end, End::Exhausted | End::Boundary(_)),
        facts: Facts {
            tuples: Some(searched.tuples),
            symmetry: (order > 1).then(|| format!("{order} permutations, {how}")),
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
pub fn explore_tuples<A: CheckableActor, C: Send + Sync, H: History>(
    _: &Arc<PartialSynchrony<A, C, H>>,
    parts: Parts<'_, PartialSynchrony<A, C, H>>,
    scopes: &Scopes,
    settings: &Settings<'_>,
) -> Result<Reduced<PartialSynchrony<A, C, H>>, Declined> {
    guarded(|| reduce(parts, scopes, settings))
}

/// [`explore_tuples`] for a model that never stabilises.
pub fn explore_actor_tuples<A: CheckableActor, C: Send + Sync + 'static, H: History + 'static>(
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
