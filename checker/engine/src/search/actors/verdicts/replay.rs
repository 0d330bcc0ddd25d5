//! Converts the event sequences that searches return into runs of the model.

use std::panic::{AssertUnwindSafe, catch_unwind};

use stateright::Model;
use stateright::actor::{ActorModelAction, Envelope};

use super::findings::{Script, Stabilised, TimedEvent};
use crate::properties::{Panic, Run};
use crate::search::actors::erased::{Action, State, Synchrony};
use crate::search::actors::ids::IdModel;
use crate::search::actors::model::span::Ticks;
use crate::search::actors::model::{PhasedAction, waits};
use crate::search::erased::Key;
use crate::search::panics::{panic_message, probed};
use crate::search::short::sort_short;

/// Appends `action`, which must be enabled.
pub fn take(
    model: &Synchrony,
    run: &mut Run<Synchrony>,
    action: PhasedAction<Action>,
) -> Option<()> {
    let mut offered = Vec::new();
    model.actions(run.last(), &mut offered);
    let next = offered
        .contains(&action)
        .then(|| model.next_state(run.last(), action.clone()))??;
    run.steps.push((action, next));
    Some(())
}

/// Appends the steps that crash the `down` actors, stabilise the network, and empty it.
///
/// A lossy network is emptied by dropping its messages. A lossless network has to deliver those
/// that have not arrived yet. That can change the actors' states, so later steps may then fail.
pub fn stabilise(
    model: &Synchrony,
    run: &mut Run<Synchrony>,
    down: &[usize],
    client: Option<usize>,
) -> Option<()> {
    for actor in down {
        take(
            model,
            run,
            PhasedAction::Actors(ActorModelAction::Crash((*actor).into())),
        )?;
    }
    let stabilise = PhasedAction::Stabilise {
        down: down.iter().map(|actor| (*actor).into()).collect(),
        loses_messages: model.is_lossy() && run.last().actors.network.len() > 0,
        omits_duplicates: run.last().has_duplicates(),
        client: client.map(|property| model.liveness[property].name),
    };
    take(model, run, stabilise)?;
    let mut left: Vec<_> = run
        .last()
        .actors
        .network
        .iter_deliverable()
        .map(|it| it.to_cloned_msg())
        .collect();
    sort_short(&mut left, Clone::clone);
    left.into_iter().try_for_each(|Envelope { src, dst, msg }| {
        take(
            model,
            run,
            PhasedAction::Actors(ActorModelAction::Deliver { src, dst, msg }),
        )
    })
}

/// Appends `action` after a delay of `ticks`, inserting `Wait` steps if needed.
pub fn take_timed(
    model: &Synchrony,
    run: &mut Run<Synchrony>,
    (mut ticks, action): (Ticks, Action),
) -> Option<()> {
    let duration = |ticks: Ticks| model.durations().duration(ticks.into());
    loop {
        let (after, action) = (duration(ticks), action.clone());
        if take(model, run, PhasedAction::Timed { after, action }).is_some() {
            return Some(());
        }
        let wait = waits(ticks).last()?;
        take(model, run, PhasedAction::Wait(duration(wait)))?;
        ticks -= wait;
    }
}

/// Finds a message that the model declares obsolete and that has no effect on its receiver. The
/// search discards such messages after the network stabilises, if timers have durations.
fn obsolete_message(model: &Synchrony, state: &State) -> Option<Envelope<Key>> {
    let actors = (state.is_stable() && model.durations.is_some()).then_some(&state.actors)?;
    let is_obsolete = |&Envelope { src, dst, ref msg }: &Envelope<Key>| {
        let delivery = ActorModelAction::Deliver {
            src,
            dst,
            msg: msg.clone(),
        };
        model
            .obsolete
            .iter()
            .any(|it| it(&actors.actor_states[usize::from(dst)], msg))
            && model.model.next_state(actors, delivery).is_none()
    };
    actors
        .network
        .iter_deliverable()
        .map(|it| it.to_cloned_msg())
        .filter(is_obsolete)
        .min()
}

fn follow(
    ids @ IdModel { model, .. }: &IdModel,
    run: &mut Run<Synchrony>,
    moves: &[TimedEvent],
) -> Option<()> {
    for &(delay, event) in moves {
        for action in ids.actions(event) {
            match delay {
                // The client sends nothing to an actor that has just crashed.
                Some(_) if run.last().actors.crashed[event.0] => {}
                Some(ticks) => take_timed(model, run, (ticks, action))?,
                None => take(model, run, PhasedAction::Actors(action))?,
            }
        }
        // The search discards messages that can no longer have an effect, but the model keeps them
        // in its network. Deliver those messages now to get rid of them.
        while let Some(Envelope { src, dst, msg }) = obsolete_message(model, run.last()) {
            take(
                model,
                run,
                PhasedAction::Actors(ActorModelAction::Deliver { src, dst, msg }),
            )?;
        }
    }
    Some(())
}

/// `run` holds the steps up to the moment when the network stabilises. This function appends the
/// later `steps`, or returns `None` if one of them is not enabled.
pub fn continued(
    ids @ IdModel { model, .. }: &IdModel,
    mut run: Run<Synchrony>,
    Stabilised { steps, cycle, .. }: &Stabilised,
) -> Option<Run<Synchrony>> {
    let (stem, lap) = steps.split_at(cycle.unwrap_or(steps.len()));
    follow(ids, &mut run, stem)?;
    // The search that found the cycle ignores some parts of a state, so one lap may not return the
    // model to exactly the same state. For example, the search ignores which variant of
    // Stateright's `Network` enum holds the messages. It also ignores the status of the leads-to
    // properties that it is not checking, and the history. Replay laps until one ends in a state
    // where a lap began. If none does, the run fails its validation, and the verdict says so.
    const LAPS_MAX: usize = 32;
    let mut beginnings = Vec::new();
    for _ in 0..LAPS_MAX * usize::from(cycle.is_some()) {
        let (first, mut lap) = (run.last().clone(), lap.to_vec());
        run.cycle = Some(run.steps.len());
        beginnings.push((first.clone(), run.cycle));
        // A cycle may consist of one timeout that leads back to the same state. The fairness check
        // would take that for stuttering, and would reject the run if another timer can fire. To
        // avoid this, split the step in two: wait one tick, and then take the timeout.
        let is_other = |(action, next): &(_, _)| {
            matches!(action, PhasedAction::Timed { .. }) && *next != first
        };
        if let [(Some(ticks @ 1..), _)] = &mut lap[..]
            && model.next_steps(&first).iter().any(is_other)
        {
            take(
                model,
                &mut run,
                PhasedAction::Wait(model.durations().resolution),
            )?;
            *ticks -= 1;
        }
        follow(ids, &mut run, &lap)?;
        if let Some((_, at)) = beginnings.iter().find(|it| it.0 == *run.last()) {
            run.cycle = *at;
            break;
        }
    }
    Some(run)
}

/// Replays the events in `script` from the initial state. Returns `None` if a step is not enabled.
pub fn run_of(ids @ IdModel { model, .. }: &IdModel, script: &Script) -> Option<Run<Synchrony>> {
    let mut run = Run::of(model.init_states().pop()?);
    let prefix: Vec<TimedEvent> = script.prefix.iter().map(|event| (None, *event)).collect();
    follow(ids, &mut run, &prefix)?;
    let Some(stable) = &script.stable else {
        return Some(run);
    };
    stabilise(model, &mut run, &stable.down, stable.client)?;
    continued(ids, run, stable)
}

/// Replays `script` until the model panics. Returns `None` if it does not.
pub fn panic_of(
    ids @ IdModel { model, .. }: &IdModel,
    script: &Script,
) -> Option<Panic<Synchrony>> {
    let mut run = Run::of(model.init_states().pop()?);
    let prefix: Vec<TimedEvent> = script.prefix.iter().map(|event| (None, *event)).collect();
    let replay = || {
        follow(ids, &mut run, &prefix)?;
        let stable = script.stable.as_ref()?;
        stabilise(model, &mut run, &stable.down, stable.client)?;
        follow(ids, &mut run, &stable.steps)
    };
    let panic = catch_unwind(AssertUnwindSafe(replay)).err()?;
    let last = match &script.stable {
        Some(stable) => stable.steps.last()?.1,
        None => *script.prefix.last()?,
    };
    // Other enabled actions may panic too, so try only those of the script's last event.
    let (own, mut offered) = (ids.actions(last), Vec::new());
    probed(|| {
        model.actions(run.last(), &mut offered);
        true
    });
    let action = offered.into_iter().find(|offer| match offer {
        PhasedAction::Actors(action) | PhasedAction::Timed { action, .. } => own.contains(action),
        _ => false,
    });
    Some(Panic {
        message: panic_message(&*panic),
        run: Some(run),
        action,
    })
}
