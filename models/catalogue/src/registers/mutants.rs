//! Versions of the register protocol with deliberate bugs, which the checker must detect. Mutants
//! of the underlying Paxos are in [`quorate_actors::mutants`].

use quorate::paxos;
use quorate::protocol::{Effect, Protocol};
use quorate::registers::{Durable, Kept, Message};
use quorate_actors::mutants::{self, Mutant};

use super::LINEARIZABLE;
use crate::register::Value;
use crate::replication::Key;
use crate::replication::model::AGREEMENT;
use crate::replication::write_once::Registers;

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

type Code = mutants::Code<Registers, ()>;

/// All mutants.
pub fn all() -> Vec<Mutant<Registers, ()>> {
    vec![
        Code::rewriting(hides_accepted)
            .named(
                "accepted-hidden",
                LINEARIZABLE,
                "a node hides its accepted value from readers",
            )
            .at("read-crash"),
        Code::rewriting(accepts_lazily)
            .named(
                "own-acceptance-not-awaited",
                LINEARIZABLE,
                "a node sends Accept before its own acceptance is durable",
            )
            .at("default"),
        // This mutant lets nodes learn two different values, which violates agreement. Linearizability
        // still holds, because no client sees the second value: the node that learns that value has
        // lost its client's request in a crash.
        Code::rewriting(promises_lazily)
            .named(
                "own-promise-not-awaited",
                AGREEMENT,
                "a node sends Prepare before its own promise is durable",
            )
            .at("default"),
        Code::recovering(|_, durable: &mut Durable<Key, Value>| {
            let is_open = |kept: &Kept<Value>| matches!(kept, Kept::Decree(_));
            durable.0.retain(|_, kept| is_open(kept));
        })
        .named(
            "chosen-forgotten",
            LINEARIZABLE,
            "a restart loses the chosen value",
        )
        .at("read-crash"),
    ]
}
