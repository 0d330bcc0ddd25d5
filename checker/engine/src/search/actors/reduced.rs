//! Runs the searches that use state-space reduction: first safety, then liveness.
//!
//! The safety search uses *subsumption*: it skips a state if another state differs only by having
//! more messages in flight.

use std::sync::Arc;

use itertools::Itertools;
use stateright::actor::Network;

use super::before_stabilisation::merging;
use super::erased::Scopes;
use super::ids::group::Group;
use super::ids::{Cache, IdModel, locals};
use super::phases::{self, Publish, Searched};
use super::plan::Plan;
use super::verdicts::conclusions::{Conclusions, Reduced, empty_exploration};
use super::verdicts::findings::Finding;
use super::verdicts::replay;
use super::{Declined, guarded};
use crate::properties::{End, Exploration, Parts};
use crate::search::Settings;
use crate::search::actors::erased::Synchrony;
use crate::search::component_search::{Mask, each};
use crate::search::monitor::Monitor;
use crate::search::short::Short;
use crate::tell;

const UNCONFIRMED_PANIC: &str = "the run to a panic of the model cannot be replayed";

/// A callback that receives verdicts before the search ends.
pub type Early<'a, M> = Option<&'a dyn Fn(Reduced<M>)>;

/// A callback that converts a search result to verdicts and stores them. It fails if an example or
/// a counterexample cannot be replayed on the model.
type Conclude<'a> = dyn FnMut(Searched) -> Result<(), Declined> + 'a;

/// Checks that permuting the interchangeable actors preserves the initial state, the sets of actors
/// that may stay down, and the clients' requests. Records the first asymmetry in `cache.group`.
fn check_symmetry(cache: &mut Cache, plan: &Plan) {
    let [tuple, envelopes] = <[_; 2]>::from(cache.model.initial()).map(<[_]>::to_vec);
    let (group, names) = (Arc::clone(&cache.group), &plan.properties.liveness);
    if group.order() > 1 && cache.model.model.has_ages() {
        group.refute(|| "some timers are never early or never late".to_owned());
    }
    if !cache.is_closed(&envelopes) || cache.fixing_tuple(&tuple, &[]) != group.all_swaps() {
        group.refute(|| "the actors differ in the initial state".to_owned());
    }
    for downs in [&plan.downs, &plan.safety_downs] {
        for (down, by) in downs.iter().cartesian_product(&group.generators) {
            let image = down
                .actors
                .iter()
                .map(|it| group.actor(*it, by.number))
                .sorted_short()
                .collect_vec();
            let tolerant = downs
                .iter()
                .find(|it| it.actors == image)
                .map_or(0, |it| it.properties);
            if let Some(index) = each(down.properties & !tolerant).next() {
                let name = names
                    .get(index)
                    .map_or("a property".to_owned(), |it| format!("'{it}'"));
                group.refute(|| format!("{name} lets only some actors stay down"));
            }
        }
    }
    for (goal, name) in plan.goals.iter().zip(names) {
        if goal
            .client
            .as_ref()
            .is_some_and(|it| !cache.is_closed(&it.1))
        {
            group.refute(|| format!("the client of '{name}' prefers an actor"));
        }
    }
}

/// Searches with merging if the plan allows it, and without if that leaves any doubt. The limits
/// apply to both searches together.
fn by_subsumption(
    cache: Cache,
    plan: &Plan,
    settings: &Settings<'_>,
    publish: Publish<'_>,
    restart: &dyn Fn(),
) -> Result<Searched, Declined> {
    let monitor = Monitor::start(settings);
    if plan.merges {
        match guarded(|| merging::search(cache.fork(Mask::MAX), plan, &monitor, publish)) {
            Ok(searched) => return Ok(searched),
            Err(Declined(why)) => {
                cache.group.check()?;
                tell!("note: merging is not used, because {why}");
                restart();
            }
        }
    }
    phases::search(cache, plan, monitor, publish)
}

/// Searches with symmetry reduction over `sets` of interchangeable actors. If the search ends in an
/// error that the reduction may have caused, searches again without the reduction.
///
/// Returns a note for the report that says how symmetry was used, or why it was not used.
fn search(
    (model, sets, plan): (&IdModel, &[&[usize]], &Plan),
    settings: &Settings<'_>,
    (publish, conclude, restart): (Publish<'_>, &mut Conclude<'_>, &dyn Fn()),
) -> Result<Option<String>, Declined> {
    let actors = locals(model.initial().0).len();
    let cache = |sets| {
        Cache::new(
            model.fork(),
            Group::new(actors, sets),
            plan.properties.clone(),
        )
    };
    let mut attempt = |mut cache: Cache| {
        check_symmetry(&mut cache, plan);
        cache.group.check()?;
        conclude(match &plan.rounds {
            Some(hints) => super::rounds::search(&cache, plan, hints, settings, publish)?,
            None => by_subsumption(cache, plan, settings, publish, restart)?,
        })
    };
    let symmetric = cache(sets);
    let group = Arc::clone(&symmetric.group);
    let why = match guarded(|| attempt(symmetric)) {
        result if group.order() == 1 => return result.map(|()| None),
        Ok(()) => {
            let order = group.order();
            return Ok(Some(format!(
                "{order} permutations, checked in every step and property"
            )));
        }
        Err(why) if plan.rounds.is_some() && group.check().is_ok() => return Err(why),
        Err(why) => group.check().err().unwrap_or(why).0,
    };
    let note = format!("not used, because {why}");
    if settings.explains_search {
        tell!("note: symmetry is {note}");
    }
    restart();
    attempt(cache(&[])).map(|()| Some(note))
}

/// Checks safety and liveness without visiting every state.
///
/// The safety search skips a state if another state differs only by having more messages in flight.
/// The liveness search starts from each reachable state, with that state's messages removed.
///
/// # Errors
///
/// If the model needs a full search instead. For example, if a property panics, this search cannot
/// report the run that leads to the panic.
pub(crate) fn explore_tuples(
    parts @ (model, properties, fairness): Parts<'_, Synchrony>,
    scopes: &Scopes,
    settings: (&Settings<'_>, Early<'_, Synchrony>),
) -> Result<Reduced<Synchrony>, Declined> {
    let why = match reduce(parts, scopes, settings) {
        Err(Declined(why)) if !model.obsolete.is_empty() => why,
        result => return result,
    };
    model.forget_marks();
    let reduced = reduce(
        (&model.keeping_obsolete(), properties, fairness),
        scopes,
        settings,
    )?;
    tell!("note: `spent` is not used, because {why}");
    Ok(reduced)
}

pub fn reduce(
    parts @ (model, properties, _): Parts<'_, Synchrony>,
    scopes: &Scopes,
    (settings, early): (&Settings<'_>, Early<'_, Synchrony>),
) -> Result<Reduced<Synchrony>, Declined> {
    guarded(|| {
        let mut ids = IdModel::new(model, properties)?;
        let mut plan = Plan::new(parts, &mut ids, scopes, settings)?;
        // The search by rounds also takes steps that no run has, so it gives up at a panic.
        if plan.rounds.is_none() {
            plan.catch_panics(settings);
        }
        if !matches!(model.model.init_network, Network::UnorderedDuplicating(..)) {
            return Err(Declined::new("it needs a duplicating network"));
        }
        // The search has no state in which an actor is down, and its timers would hold time back.
        if !model.has_pauses() && model.model.max_crashes > 0 {
            return Err(Declined::new("the actors can crash, but cannot pause"));
        }
        let (forked, ids) = (ids.fork(), std::cell::RefCell::new(ids));
        let concluded = |Searched {
                             end,
                             progress,
                             facts,
                             findings,
                             panic,
                         }| {
            let (ids, mut conclusions) = (&mut *ids.borrow_mut(), Conclusions { parts, facts });
            ids.update();
            // A search that is aimed at one property reports a panic only if it finds nothing else.
            let panic = panic.filter(|_| settings.stop_at.is_none() || end != End::Found);
            let panic = panic.map(|script| replay::panic_of(ids, &script));
            let panic = panic.map(|it| it.ok_or_else(|| Declined::new(UNCONFIRMED_PANIC)));
            let panic = panic.transpose()?;
            let verdicts = properties.iter().zip(findings).map(|(property, finding)| {
                let finding = match finding {
                    Finding::Witness(script) => Finding::Witness(script),
                    _ if panic.is_some() => Finding::Unknown,
                    other => other,
                };
                conclusions.verdict(property, finding.map(|it| replay::run_of(ids, &it)))
            });
            let mut verdicts: Vec<_> = verdicts.try_collect()?;
            conclusions.apply_refusal(&mut verdicts);
            let exploration = Exploration {
                progress,
                end: panic.as_ref().map_or(end, |_| End::Panicked),
                panic,
                verdicts,
                ..empty_exploration()
            };
            Ok(Reduced {
                exploration,
                facts: conclusions.facts,
            })
        };
        let publish = |searched| _ = early.map(|early| concluded(searched).map(early));
        let (sets, mut reduced) = (
            Vec::from_iter(model.interchangeable.iter().map(|it| &it.0[..])),
            None,
        );
        let conclude = &mut |searched| concluded(searched).map(|it| reduced = Some(it));
        let publish: Publish<'_> = early.and(Some(&publish));
        let symmetry = search(
            (&forked, &sets, &plan),
            settings,
            (publish, conclude, &|| model.forget_marks()),
        )?;
        let mut reduced = reduced.expect("the search has concluded");
        reduced.facts.symmetry = symmetry;
        Ok(reduced)
    })
}
