//! Says in sentences why a run violates a property.

use itertools::Itertools;
use quorate::protocol::ProcessId;
use quorate_actors::adapter::{Node, names};
use quorate_checker::ModelCheck;
use stateright::actor::ActorModel;

use super::{Chosen, Paxos, Unphased, agreement};

/// Begins a check of `model` whose reports name the actors and explain each violation.
pub(super) fn with_explanations(model: ActorModel<Node<Paxos>, (), Chosen>) -> Unphased {
    let names = names(&model.actors);
    ModelCheck::erased(model)
        .actor_names(names.clone())
        .show_actors(move |_, state, _| {
            let name = |process: ProcessId| names[process.index()].clone();
            state.map_or_else(Vec::new, |state| super::view::facts(&name, state))
        })
        .show_history(|chosen| {
            chosen
                .iter()
                .map(|it| format!("{it:?} was chosen"))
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
