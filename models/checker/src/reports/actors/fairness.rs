//! The default fairness assumptions of an `ActorModel`.

use std::collections::{HashSet, VecDeque};
use std::fmt::Debug;
use std::hash::BuildHasher;
use std::mem::take;
use std::panic::{AssertUnwindSafe, catch_unwind};

use foldhash::quality::FixedState;
use itertools::Itertools;

use super::reading::{Action, Network, State};
use crate::properties::{Checkable, Fairness, Strength};
use crate::search::FingerprintBits;
use crate::search::fingerprint::fingerprint;

/// The number of states that are searched for a first message.
const PROBED_MAX: usize = 10_000;

/// The assumptions that [`crate::ModelCheck`] documents.
pub fn fairness<M: Checkable>(model: &M) -> Vec<Fairness<M>> {
    let deliveries = match probed(|| is_ordered(model)) {
        true => weak("delivery on each link", "Deliver", Some(", msg: ")),
        false => weak("delivery of each message", "Deliver", None),
    };
    // A drop disables a delivery, so weak fairness would let a lossy network lose every retry.
    let strength = match probed(|| is_lossy(model)) {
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
    Some(FixedState::default().hash_one(with_sorted_sets(significant)))
}

/// Sorts the members between each pair of braces, because equal hash sets and hash maps can print
/// them in different orders.
fn with_sorted_sets(text: &str) -> String {
    // For each open bracket: the text before it, and its finished members.
    let mut open: Vec<(String, Vec<String>)> = Vec::new();
    let mut member = String::new();
    for character in text.chars() {
        match (character, open.last_mut()) {
            ('(' | '[' | '{', _) => open.push((take(&mut member), Vec::new())),
            (',', Some((_, members))) => members.push(take(&mut member)),
            (')' | ']' | '}', Some(_)) => {
                let (before, mut members) = open.pop().expect("a bracket is open");
                members.push(member);
                if character == '}' {
                    members.sort_unstable_by(|a, b| a.trim().cmp(b.trim()));
                }
                let members = members.iter().map(|member| member.trim()).join(",");
                member = format!("{before}({members}{character}");
            }
            _ => member.push(character),
        }
    }
    match open.is_empty() {
        true => member,
        false => text.to_owned(),
    }
}

/// The result of a probe, or false if the model panics. The search meets the same panic, and reports
/// it with a run.
fn probed(probe: impl FnOnce() -> bool) -> bool {
    catch_unwind(AssertUnwindSafe(probe)).unwrap_or(false)
}

fn is_ordered<M: Checkable>(model: &M) -> bool {
    let is_ordered = |state: &M::State| State::read(state).network == Network::Ordered;
    model.init_states().iter().any(is_ordered)
}

/// Whether the network can drop the first message that is sent.
fn is_lossy<M: Checkable>(model: &M) -> bool {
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
}
