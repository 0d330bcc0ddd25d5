//! Says in sentences why a run violates a property.

use itertools::Itertools;
use quorate::paxos::{Learner, Progress, State};
use quorate::protocol::ProcessId;
use quorate_actors::adapter::{Node, names};
use quorate_checker::{ModelCheck, Running};
use stateright::actor::ActorModel;

use super::{
    Chosen, DECIDES, LEARNED, Paxos, SURVIVES, Size, Unphased, agreement, can_lose_all_proposers,
};

/// Begins a check of `model` whose reports name the actors and explain each violation.
pub(super) fn with_explanations(
    model: ActorModel<Node<Paxos>, (), Chosen>,
    size: Size,
) -> Unphased {
    let names = names(&model.actors);
    let mut goals = vec![DECIDES, SURVIVES];
    if can_lose_all_proposers(size) {
        goals.push(LEARNED);
    }
    let mut check = ModelCheck::erased(model);
    for goal in goals {
        let names = names.clone();
        check = check.describe_violation(goal, move |running| waits(&names, running));
    }
    check
        .actor_names(names.clone())
        .show_actors(move |_, state, _| {
            let name = |process: ProcessId| names[process.index()].clone();
            state.map_or_else(Vec::new, |state| super::view::facts(&name, state))
        })
        .show_history(|chosen| {
            chosen
                .iter()
                .map(|it| format!("{it:?} was learned"))
                .collect()
        })
        .describe_history(conflicts)
        .describe_violation("validity", |_| {
            vec!["No proposer has received the chosen value from the client.".to_owned()]
        })
}

fn conflicts(chosen: &Chosen) -> Vec<String> {
    if agreement(chosen) {
        return Vec::new();
    }
    let values = chosen.iter().map(|it| format!("{it:?}")).join(" and ");
    vec![format!("The values {values} were chosen.")]
}

/// A sentence for each proposer and learner that has not heard which value is chosen.
fn waits(names: &[String], running: &Running<'_, Node<Paxos>>) -> Vec<String> {
    let mut lines = Vec::new();
    for (id, state) in running {
        let wait = match state {
            State::Proposer(proposer) => match &proposer.progress {
                Progress::Idle | Progress::Decided { .. } => continue,
                Progress::Preparing { promises, .. } => {
                    let acceptors = promises.iter().map(|it| &names[it.index()]).join(", ");
                    format!("more promises than those of {{{acceptors}}}")
                }
                Progress::Accepting { value } => format!("a quorum to accept {value:?}"),
                Progress::Waiting { .. } => "its next ballot".to_owned(),
            },
            State::Learner(Learner::Counting(_)) => {
                "the votes of a quorum in one ballot".to_owned()
            }
            State::Learner(Learner::Learned(_)) | State::Acceptor(_) => continue,
        };
        let name = &names[usize::from(*id)];
        lines.push(format!(
            "At the end, {name} knows no chosen value, and waits for {wait}."
        ));
    }
    lines
}
