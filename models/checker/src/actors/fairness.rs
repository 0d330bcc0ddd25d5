//! The default fairness assumptions of an `ActorModel`.

use std::collections::{HashSet, VecDeque};
use std::fmt::Debug;
use std::panic::{AssertUnwindSafe, catch_unwind};

use super::reading::{Action, Network, State};
use crate::fingerprint::fingerprint;
use crate::{Checkable, Fairness, FingerprintBits, Strength};

/// The number of states that are searched for a first message.
const PROBED_MAX: usize = 10_000;

/// The assumptions that [`crate::ModelCheck`] documents.
pub fn fairness<M: Checkable>(model: &M) -> Vec<Fairness<M>> {
    let is_ordered = |state| State::read(state).network == Network::Ordered;
    let deliveries = match model.init_states().iter().any(|state| is_ordered(state)) {
        true => weak("delivery on each link", "Deliver", Some(", msg: ")),
        false => weak("delivery of each message", "Deliver", None),
    };
    // A drop disables a delivery, so weak fairness would let a lossy network lose every retry.
    let strength = match is_lossy(model) {
        true => Strength::Strong,
        false => Strength::Weak,
    };
    vec![
        Fairness {
            strength,
            ..deliveries
        },
        weak("expiry of each timer", "Timeout", None),
        weak("recovery of each crashed actor", "Recover", None),
        weak(
            "each pending random choice",
            "SelectRandom",
            Some(", random: "),
        ),
    ]
}

/// Weak fairness of one variant of `ActorModelAction`. Two actions are in the same class if they print
/// alike up to `ignored_field`.
fn weak<M: Checkable>(
    name: &'static str,
    variant: &'static str,
    ignored_field: Option<&'static str>,
) -> Fairness<M> {
    Fairness::weak(name, move |_, action: &M::Action| {
        class(action, variant, ignored_field)
    })
}

fn class(action: &dyn Debug, variant: &str, ignored_field: Option<&str>) -> Option<u64> {
    let text = format!("{action:?}");
    let fields = text.strip_prefix(variant)?;
    let end = ignored_field.and_then(|field| fields.find(field));
    let significant = &fields[..end.unwrap_or(fields.len())];
    Some(fingerprint(&significant, FingerprintBits::Bits64) as u64)
}

/// Whether the network can drop the first message that is sent.
fn is_lossy<M: Checkable>(model: &M) -> bool {
    let probe = || {
        let mut states = VecDeque::from(model.init_states());
        let mut seen = HashSet::new();
        while let Some(state) = states.pop_front().filter(|_| seen.len() < PROBED_MAX) {
            if !seen.insert(fingerprint(&state, FingerprintBits::Bits64)) {
                continue;
            }
            if !State::read(&state).in_flight.is_empty() {
                let mut actions = Vec::new();
                model.actions(&state, &mut actions);
                let is_drop = |action| matches!(Action::read(action), Action::Drop(_));
                return actions.iter().any(|action| is_drop(action));
            }
            let next = model.next_states(&state).into_iter();
            states.extend(next.filter(|state| model.within_boundary(state)));
        }
        false
    };
    // The search meets the same panic, and reports it with a run.
    catch_unwind(AssertUnwindSafe(probe)).unwrap_or(false)
}
