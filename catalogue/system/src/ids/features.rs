//! Detects the steps that use a protocol feature, such as pre-vote, or inject a fault.

use std::cell::LazyCell;
use std::collections::HashMap;

use quorate_checker::features::{Sign, occur_together};

use super::evaluator::action_key;
use super::model::{Subject, claimed};
use super::state::{Counters, parts};
use super::{Action, Id};

/// The fault in which a timer fires while a message is in flight.
const FALSE_TIMEOUTS: &str = "false-timeouts";
/// The fault in which a message is delivered while a different one is in flight on the same link.
const REORDERING: &str = "reordering";

/// Whether a single run exercises several features and faults, such as pre-vote and a crash. Each
/// element of `signs` is a test that detects one feature or fault in a step. Returns `None` if the
/// search is inconclusive.
pub fn are_exercised_together(
    subject: &dyn Subject,
    signs: &[Sign],
    states_max: usize,
) -> Option<bool> {
    // Caches the features that each step exercises. The key includes the state of the acting
    // process, even if the step changes nothing. For example, a pre-vote request may leave a Raft
    // server's state unchanged, but that state decides whether the server grants the request.
    let mut known = HashMap::new();
    let model = claimed(subject).model;
    let environment = &subject.system().tables.environment;
    let budget = (
        environment.crashes,
        environment.drops,
        environment.partitions,
    );
    let found = occur_together(&model, signs.len(), states_max, &mut |from, action, to| {
        let (from, to) = (&from.ids, &to.ids);
        // No fault occurs after stabilisation, so runs that stabilise early would swamp the search
        // with fault-free steps. Allow stabilisation only once all permitted faults have occurred.
        let used = Counters::read(from);
        if *action == Action::Stabilise && (used.crashes, used.drops, used.partitions) != budget {
            return None;
        }
        let mut processes = parts(from)
            .0
            .iter()
            .copied()
            .zip(parts(to).0.iter().copied());
        let changed = processes.find(|(before, after)| before != after);
        let before = action.process().map(|id| parts(from).0[id.index()]);
        let of_process = *known
            .entry((action_key(*action), before, changed))
            .or_insert_with(|| of_process(subject, signs, (from, *action), changed));
        Some(of_process | of_network(subject, signs, from, *action))
    });
    // The search above skipped the runs in which the network stabilises before all permitted faults
    // have occurred. One of those runs might exercise all the features. So if the network can
    // stabilise, finding no run is inconclusive.
    found.filter(|is_found| *is_found || !environment.stabilises)
}

fn of_process(
    subject: &dyn Subject,
    signs: &[Sign],
    (state, action): (&[Id], Action),
    changed: Option<(Id, Id)>,
) -> u64 {
    let sentences = LazyCell::new(|| subject.sentences(state, action));
    Sign::bits(signs, |sign| match (sign, changed) {
        (Sign::Text(text), _) => sentences.iter().any(|sentence| sentence.contains(text)),
        (Sign::Predicate(name), _) => subject.recognises(name, state, action),
        (Sign::Named(name), Some((before, after))) => {
            subject.system().callbacks.exercises(name, before, after)
        }
        _ => false,
    })
}

fn of_network(subject: &dyn Subject, signs: &[Sign], state: &[Id], action: Action) -> u64 {
    let system = subject.system();
    let in_flight = || (parts(state).1.iter()).flat_map(|outbox| &system.outbox(*outbox).in_flight);
    Sign::bits(signs, |sign| match (sign, action) {
        (Sign::Named(FALSE_TIMEOUTS), Action::Timeout(..)) => in_flight().next().is_some(),
        (Sign::Named(REORDERING), Action::Deliver(message)) => in_flight()
            .any(|other| (other.from, other.to) == (message.from, message.to) && *other != message),
        _ => false,
    })
}
