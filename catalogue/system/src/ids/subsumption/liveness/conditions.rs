//! When faults stop (*stabilisation*), messages may still be in flight. They are delivered before
//! the next timeout. The main liveness search never sees those deliveries, because it starts from
//! states with an empty network. This module checks them separately.

use foldhash::HashSet;
use itertools::Itertools;
use quorate::protocol::ProcessSet;
use quorate_checker::subsumption::Antichains;
use quorate_checker::synchronous::cascades::{Cascades, Reaction};

use super::goals::{Goals, Seen};
use crate::ids::cache::Cache;
use crate::ids::evaluator::all_but_network;
use crate::ids::state::{Counters, State, parts};
use crate::ids::{Action, Id, IdSystem, Input, Scratch};

fn maximal(kept: &Antichains) -> impl Iterator<Item = (&[Id], &[Id])> {
    let numbers = (0..kept.next_number()).filter(|it| kept.is_maximal(*it));
    numbers.map(|number| kept.state(number))
}

/// Looks for a delivery or disk flush that can trigger itself through a chain of messages. Such a
/// cycle could keep the network from draining after stabilisation.
///
/// This function can ignore the messages that the model declares obsolete, because
/// `check_forgetting` verifies that they cause no such cycle.
pub fn endless_step(system: &IdSystem<'_>, kept: &Antichains) -> Option<Action> {
    let tables = system.tables;
    let (mut steps, mut known) = (Vec::new(), HashSet::default());
    for process in tables.all_processes() {
        for (input, outcome) in tables.process(process).known_steps() {
            let received = match input {
                Input::Receive(_) if outcome.process == process && outcome.sent.is_none() => {
                    continue;
                }
                Input::Receive(message) => Some(message),
                Input::Flush => None,
                _ => continue,
            };
            // Add the step once for each permutation of the process ids, because a search with
            // symmetry reduction explores only one of these variants.
            for at in 0..tables
                .symmetry
                .as_ref()
                .map_or(1, |it| it.permutations.len())
            {
                let message = |id| {
                    if at == 0 {
                        id
                    } else {
                        system.permuted_messages(id)[at]
                    }
                };
                let states = [process, outcome.process].map(|id| {
                    if at == 0 {
                        id
                    } else {
                        system.permuted_process(id, at)
                    }
                });
                let received = received.map(message);
                if known.insert((states[0], received)) {
                    let sent = outcome.sent.iter().flat_map(|list| tables.list(*list));
                    steps.push((states, received, sent.map(|id| message(*id)).collect_vec()));
                } else if at == 0 {
                    break;
                }
            }
        }
    }
    // Model a flush as a message from a process to itself. The process sends it whenever a step
    // leaves a write pending.
    let messages = tables.messages.count();
    let reactions = steps.into_iter().map(|(states, received, sent)| {
        let after = tables.process(states[1]);
        let flush = messages + after.id.index();
        let writes = after.has_pending && (states[0] != states[1] || received.is_none());
        Reaction {
            states: states.map(|id| id as usize),
            received: received.map_or(flush, |id| id as usize),
            sent: (sent.into_iter().map(|id| id as usize))
                .chain(writes.then_some(flush))
                .collect(),
        }
    });
    let mut cascades = Cascades::new(tables.processes.count(), &reactions.collect_vec());
    let endless = maximal(kept).find_map(|(tuple, _)| cascades.endless(parts(tuple).0))?;
    Some(match endless.checked_sub(messages) {
        Some(process) => Action::Flush(tables.process_ids().nth(process)?),
        None => Action::Deliver(tables.message(endless as Id).message),
    })
}

/// Answers two questions for each property "P leads to Q". Is there a state in which P holds but Q
/// does not? From such a state, can P become false before Q holds?
///
/// Examines all steps before stabilisation, and the deliveries and disk flushes that directly
/// follow stabilisation.
pub fn obligations(goals: &Goals<'_>, kept: &Antichains) -> Seen {
    let (system, mut seen) = (&goals.subject.system(), Seen::default());
    let (tables, mut cache) = (system.tables, Cache::default());
    let mut evaluator = |state: &[Id]| {
        cache.recall(all_but_network(system, state), || {
            let marks = goals.marks(state);
            (marks, goals.is_asymmetric_in(system, state, marks))
        })
    };
    let mut note = |from: &[Id], to: &[Id]| {
        let [before, after] = [from, to].map(&mut evaluator);
        seen.step(before.0, after.0);
        // If permuting the process ids in either state changes the value of a liveness predicate,
        // record the step under every other permutation too.
        if before.1 || after.1 {
            for at in 1..system.symmetry().permutations.len() {
                let [before, after] = [from, to].map(|state| {
                    let mut permuted = State::from(state);
                    system.permute(state, at, &mut permuted);
                    evaluator(&permuted).0
                });
                seen.step(before, after);
            }
        }
    };
    // If a crash enables no timeout and does not affect the application, the safety search does not
    // store the resulting state. Rebuild those states from the stored ones, by crashing each set of
    // processes that may be down together.
    let environment = &tables.environment;
    let down_max = usize::from(environment.down_max.min(environment.crashes));
    let sets = (0..=down_max).flat_map(|size| tables.process_ids().combinations(size));
    let tolerated = tables.settles.iter().flat_map(|it| &it.tolerated).copied();
    let sets = (sets.map(ProcessSet::from_iter).chain(tolerated).unique()).collect_vec();
    let (mut scratch, mut actions) = (Scratch::hiding_network(), Vec::new());
    let step = |state: &[Id], action, scratch: &mut Scratch| {
        let mut next = State::from(state);
        system.step_recording(state, action, &mut next, scratch, |_| false);
        next
    };
    for ((tuple, messages), down) in maximal(kept).cartesian_product(&sets) {
        let mut state = State::from(tuple);
        for id in down.without(system.down(tuple)).iter() {
            state = step(&state, system.crash(id), &mut scratch);
        }
        actions.clear();
        system.actions(&state, &mut scratch, &mut actions);
        system.arrivals(&state, &mut actions);
        let messages = messages.iter().map(|id| tables.message(*id).message);
        actions
            .extend((messages.filter(|it| system.can_deliver(&state, *it))).map(Action::Deliver));
        for &action in &actions {
            let next = step(&state, action, &mut scratch);
            note(&state, &next);
            if matches!(action, Action::Deliver(_) | Action::Flush(_)) {
                let [from, to] = [state.clone(), next].map(|mut state| {
                    Counters::update(&mut state, |it| (it.stable, it.cut) = (true, 0));
                    state
                });
                note(&from, &to);
            }
        }
    }
    seen
}
