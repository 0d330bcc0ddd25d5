//! Versions of the register protocol with deliberate bugs, which the checker must detect. Mutants
//! of the underlying Paxos are in [`crate::paxos::mutants`].

use crate::mutant::Bug;
use quorate::paxos;
use quorate::protocol::{Effect, Protocol};
use quorate::registers::{Durable, Kept, Message};

use super::LINEARIZABLE;
use crate::mutant;
use crate::register::Value;
use crate::replication::Key;
use crate::replication::model::AGREEMENT;
use crate::replication::write_once::Registers;

/// A mutant of the register protocol.
///
/// The first type argument is for mutants that override a method of their protocol's `Rules` trait.
/// The register protocol has no such trait, so the argument is `()`.
pub type Mutant = mutant::Mutant<(), Registers>;

type State = <Registers as Protocol>::State;
type Effects = Vec<Effect<Registers>>;

/// Rewrites one step's `effects` so that the node does not wait for its disk writes to be durable.
/// Changes the step only if it sends a message that satisfies `sends`.
fn does_not_wait(effects: Effects, sends: fn(&paxos::Message<Value>) -> bool) -> Effects {
    let is_sent = effects.iter().any(|effect| match effect {
        Effect::Send {
            message: Message::Decree { message, .. },
            ..
        } => sends(message),
        _ => false,
    });
    let rewrite = |effect| match effect {
        Effect::Persist(record) if is_sent => Effect::Append(record),
        other => other,
    };
    effects.into_iter().map(rewrite).collect()
}

fn hides_accepted(_: &State, _: &State, mut effects: Effects) -> Effects {
    for effect in &mut effects {
        if let Effect::Send { message, .. } = effect
            && let Message::Vote { accepted, .. } = message
        {
            *accepted = None;
        }
    }
    effects
}

fn accepts_lazily(_: &State, _: &State, effects: Effects) -> Effects {
    does_not_wait(effects, |sent| {
        matches!(sent, paxos::Message::Accept { .. })
    })
}

fn promises_lazily(_: &State, _: &State, effects: Effects) -> Effects {
    does_not_wait(effects, |sent| {
        matches!(sent, paxos::Message::Prepare { .. })
    })
}

/// All mutants.
pub const MUTANTS: &[Mutant] = &[
    mutant::named("accepted-hidden")
        .summary("a node hides its accepted value from readers")
        .violates(LINEARIZABLE, "read-crash")
        .bug(Bug::Effects(hides_accepted)),
    mutant::named("own-acceptance-not-awaited")
        .summary("a node sends Accept before its own acceptance is durable")
        .violates(LINEARIZABLE, "default")
        .bug(Bug::Effects(accepts_lazily)),
    // This mutant lets nodes learn two different values, which violates agreement. Linearizability
    // still holds, because no client sees the second value: the node that learns that value has
    // lost its client's request in a crash.
    mutant::named("own-promise-not-awaited")
        .summary("a node sends Prepare before its own promise is durable")
        .violates(AGREEMENT, "default")
        .bug(Bug::Effects(promises_lazily)),
    mutant::named("chosen-forgotten")
        .summary("a restart loses the chosen value")
        .violates(LINEARIZABLE, "read-crash")
        .bug(Bug::Recovered(|_, durable: &mut Durable<Key, Value>| {
            let is_open = |kept: &Kept<Value>| matches!(kept, Kept::Decree(_));
            durable.0.retain(|_, kept| is_open(kept));
        })),
];
