//! Says in sentences why a run violates a property.

use std::fmt::Debug;

use itertools::Itertools;
use quorate_actors::adapter::{Node, names};
use quorate_actors::alarms::{self, NO_ALARM};
use quorate_actors::logs::waits;
use quorate_checker::{ModelCheck, Running};
use stateright::actor::ActorModel;

use super::{
    Chosen, History, MultiPaxos, SUBMITTED, Size, Unphased, chosen, goals, is_level, new_command,
    office,
};

/// A sentence for each slot in which two values were chosen.
pub fn disagreements<C: Debug>(history: &Chosen<C>) -> Vec<String> {
    let mut lines = Vec::new();
    for ((slot, one), (next_slot, other)) in chosen(history).tuple_windows() {
        if slot == next_slot {
            lines.push(format!(
                "In slot {slot}, the values {one:?} and {other:?} were both chosen."
            ));
        }
    }
    lines
}

/// A phrase for each value that was proposed or chosen.
pub fn in_words<C: Debug>(history: &Chosen<C>) -> Vec<String> {
    let phrases = history.iter().map(|(slot, value)| match *slot {
        SUBMITTED => format!("{value:?} was proposed"),
        slot => format!("{value:?} was chosen for slot {slot}"),
    });
    phrases.collect()
}

fn conflicts(history: &History) -> Vec<String> {
    let mut lines = disagreements(history);
    for (slot, value) in chosen(history) {
        if !history.contains(&(SUBMITTED, value.clone())) {
            lines.push(format!(
                "In slot {slot}, {value:?} was chosen, but the client never proposed it."
            ));
        }
    }
    lines
}

/// Begins a check of `model` whose reports name the actors and explain each violation.
pub(super) fn with_explanations(
    model: ActorModel<Node<MultiPaxos>, (), History>,
    size: Size,
) -> Unphased {
    let [settles, applies] = goals(size);
    let names = names(&model.actors);
    ModelCheck::erased(model)
        .actor_names(names)
        .show_actors(super::view::of_actor)
        .show_history(|history| in_words(history))
        .describe_history(conflicts)
        .describe_violation(NO_ALARM, |servers| {
            alarms::describe(servers, |server| server.alarm)
        })
        .describe_violation(settles, move |running| {
            let lines = office(size).describe(running, "ballot", |leader, server| {
                let lack = "has not committed the leader's whole log in the leader's ballot";
                (!is_level(leader, server)).then_some(lack)
            });
            with_waits(lines, running)
        })
        .describe_violation(applies, move |running| {
            let lines = office(size).describe(running, "ballot", |_, server| {
                let has_applied = server.applied.machine.0.contains(&new_command(size));
                (!has_applied).then_some("has not applied the new command")
            });
            with_waits(lines, running)
        })
}

/// Adds what each server waits for, unless there are no `lines`, because the goal holds.
fn with_waits(mut lines: Vec<String>, running: &Running<'_, Node<MultiPaxos>>) -> Vec<String> {
    if !lines.is_empty() {
        lines.extend(
            running
                .iter()
                .filter_map(|(id, it)| waits::in_multi_paxos(*id, it)),
        );
    }
    lines
}
