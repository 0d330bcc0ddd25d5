//! Says how reports and the Explorer show the model's states, and explains its counterexamples.

use itertools::Itertools;
use quorate::mutant::Mutated;
use quorate::protocol::{ProcessId, Protocol};
use quorate_checker::shown::{Fact, Operation};
use quorate_checker::{ModelCheck, Running};
use stateright::actor::Id;

use super::Replicated;
use super::history::{History, phrase};
use super::promise::Promise;
use super::site::{Member, State};
use super::types::{Model, Unphased, copies};

/// Begins the check of `model`.
pub(super) fn with_explanations<P: Replicated>(
    model: Model<P>,
    protocol: &Mutated<P>,
) -> Unphased<P> {
    let processes = (0..).map(ProcessId).take(protocol.processes());
    let names = processes.map(|id| protocol.name(id));
    let own = protocol.protocol.clone();
    let mut names = Vec::from_iter(names.chain(["clients".to_owned()]));
    if matches!(&model.actors[0], Member::Site(site) if site.observer.is_some()) {
        names.push("observer".to_owned());
    }
    ModelCheck::erased(model)
        .actor_names(names)
        .show_actors(move |id, state, _| state.map_or_else(Vec::new, |it| facts(&own, id, it)))
        .show_history(History::phrases)
        .show_operations(Id::from(protocol.processes()), invoked)
        .describe_history(operations)
}

/// Explains the violations of the properties that read the replicas or the waiting clients.
pub(super) fn explain_states<P: Replicated>(
    mut check: Unphased<P>,
    protocol: &P,
    promises: &[Promise],
) -> Unphased<P> {
    for promise in promises {
        let own = protocol.clone();
        check = match promise {
            Promise::Available => {
                check.describe_violation(promise.name(), move |it| waiting(&own, it))
            }
            _ => check.describe_violation(promise.name(), move |it| replicas(&own, it)),
        };
    }
    check
}

fn process(id: Id) -> ProcessId {
    ProcessId(usize::from(id) as u16)
}

fn facts<P: Replicated>(protocol: &P, id: Id, state: &State<P>) -> Vec<Fact> {
    let Some(site) = state.site() else {
        let meaning = "The clients choose a workload, and send each operation to its process.";
        return vec![Fact::new("role", "chooses the workload").meaning(meaning)];
    };
    let mut facts = protocol.facts(process(id), &site.process);
    if !site.waiting.is_empty() {
        let waiting = site
            .waiting
            .values()
            .map(|it| format!("client {}", it.client));
        facts.push(
            Fact::new("waiting", waiting.collect_vec())
                .meaning("These clients have no response yet."),
        );
    }
    facts
}

fn invoked(history: &History) -> Vec<Operation> {
    let operations = history.operations().iter().map(|operation| Operation {
        client: operation.session as usize,
        words: phrase(operation),
        has_returned: operation.response.is_some(),
    });
    operations.collect()
}

/// Lists the operations. Each names the latest operation of another client that precedes it.
fn operations(history: &History) -> Vec<String> {
    let all = history.operations();
    let mut lines = Vec::new();
    for operation in all.iter().sorted_by_key(|it| it.invoked) {
        let earlier = all
            .iter()
            .filter(|it| it.session != operation.session && it.precedes(operation));
        lines.push(match earlier.max_by_key(|it| it.returned) {
            Some(earlier) => format!("- {}, after {}", phrase(operation), phrase(earlier)),
            None => format!("- {}", phrase(operation)),
        });
    }
    if !lines.is_empty() {
        lines.insert(0, "The clients' operations:".to_owned());
    }
    lines
}

fn waiting<P: Replicated>(protocol: &P, running: &Running<'_, Member<P>>) -> Vec<String> {
    let mut lines = Vec::new();
    for (id, state) in running {
        for it in state
            .site()
            .into_iter()
            .flat_map(|site| site.waiting.values())
        {
            let (client, action, name) = (
                it.client,
                it.operation.action.words(it.operation.key),
                protocol.name(process(*id)),
            );
            lines.push(format!(
                "Client {client} {action}, and {name} has not responded."
            ));
        }
    }
    lines
}

fn replicas<P: Replicated>(protocol: &P, running: &Running<'_, Member<P>>) -> Vec<String> {
    let (mut held, mut states) = (Vec::new(), Vec::new());
    for (id, state) in running {
        if let (Some(copies), Some(site)) = (copies(protocol, *id, state), state.site()) {
            held.push((protocol.name(process(*id)), copies));
            states.push(&site.process);
        }
    }
    if held.iter().map(|(_, copies)| copies).all_equal() {
        return Vec::new();
    }
    let held = held.iter().map(|(name, copies)| {
        let values = copies
            .iter()
            .map(|(key, value)| format!("{key} = {value:?}"));
        match copies.is_empty() {
            true => format!("{name} holds only initial values"),
            false => format!("{name} holds {}", values.format(" and ")),
        }
    });
    let mut lines = vec![format!("At the end, {}.", held.format("; "))];
    lines.extend(P::why_different(&states).map(str::to_owned));
    lines
}
