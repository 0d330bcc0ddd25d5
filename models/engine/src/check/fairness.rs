//! The default fairness assumptions of an `ActorModel`, and the note on assumptions that overlap.

use std::any::type_name;
use std::collections::VecDeque;
use std::fmt::{self, Debug, Write};
use std::hash::Hash;
use std::io::{Write as _, stderr};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use derive_where::derive_where;
use stateright::Model;
use stateright::actor::{ActorModelAction, ActorModelState};

use super::duplicates::FIRST_COPIES;
use super::verdicts::note;
use crate::properties::{Checkable, Fairness, Strength};
use crate::search::FingerprintBits::Bits64;
use crate::search::distinct::Distinct;
use crate::search::fingerprint::{Fingerprint, fingerprint};

/// To learn whether the network can drop messages, `is_lossy` needs a state with a message in
/// flight. It gives up after visiting this many states. A note then says which fairness is assumed.
const PROBED_MAX: usize = 10_000;

type Projection<S> = dyn (Fn(&S) -> &dyn Debug) + Send + Sync;

/// Derives the fairness assumptions of a model whose actions are `ActorModelAction`s.
#[derive_where(Clone)]
pub struct Actors<M: Model> {
    /// Finds the `ActorModelState` in a state.
    state: Arc<Projection<M::State>>,
    /// Hashes an action. Equal actions must have equal hashes.
    hash: fn(&M::Action) -> Fingerprint,
    /// Whether the network drops messages. If `None`, `is_lossy` explores the model to find out.
    pub drops: Option<bool>,
}

impl<M: Checkable> Actors<M> {
    /// The constructor for callers that do not know the `ActorModel`'s type parameters. States and
    /// actions are then inspected through their `Debug` output.
    pub(crate) fn untyped() -> Self {
        Self {
            state: Arc::new(|state| state),
            hash: |action| hash_of_characters(action),
            drops: None,
        }
    }

    pub fn typed<S: Debug + 'static>(project: fn(&M::State) -> &S) -> Self
    where
        M::Action: Hash,
    {
        Self {
            state: Arc::new(move |state| project(state)),
            hash: |action| fingerprint(action, Bits64),
            drops: None,
        }
    }

    /// Returns the default fairness assumptions, which are documented at `ModelCheck`.
    pub(crate) fn fairness(&self, model: &M) -> Vec<Fairness<M>> {
        let mut deliveries = match probed(|| self.has_network(model, "Ordered")) {
            true => Fairness::weak("delivery on each link", |_, action: &M::Action| {
                link(action)
            }),
            false => self.each_action("delivery of each message", "Deliver"),
        };
        // A lossy network needs strong fairness. Dropping a message disables its delivery, so weak
        // fairness would allow a run that drops every retry.
        if self
            .drops
            .unwrap_or_else(|| probed(|| self.is_lossy(model)))
        {
            deliveries.strength = Strength::Strong;
        } else if probed(|| self.has_network(model, "UnorderedDuplicating")) {
            deliveries.name = FIRST_COPIES;
        }
        vec![
            deliveries,
            self.each_action("expiry of each timer", "Timeout"),
            self.each_action("recovery of each crashed actor", "Recover"),
            Fairness::weak("each pending random choice", |_, action: &M::Action| {
                choice(action)
            }),
        ]
    }

    /// Builds a weak fairness assumption that applies separately to each distinct action of the
    /// enum variant `variant`.
    fn each_action(&self, name: &'static str, variant: &'static str) -> Fairness<M> {
        let (actions, hash) = (Distinct::new(Bits64), self.hash);
        Fairness::weak(name, move |_, action: &M::Action| {
            is_variant(action, variant)
                .then(|| class(actions.identify(action, hash(action)).fingerprint))
        })
    }

    /// Whether the model's network is this variant of `Network`.
    fn has_network(&self, model: &M, variant: &str) -> bool {
        // The `ActorModelState`'s own fields have the least indentation.
        let text = |it: &M::State| format!("{:#?}", (self.state)(it));
        let field = format!("\n    network: {variant}(");
        (model.init_states().iter()).any(|it| text(it).contains(&field))
    }

    /// Detects a lossy network. Finds the first state with a message in flight, and checks whether
    /// that state enables a `Drop` action.
    fn is_lossy(&self, model: &M) -> bool {
        let (mut states, seen) = (VecDeque::from(model.init_states()), Distinct::new(Bits64));
        for _ in 0..PROBED_MAX {
            let Some(state) = states.pop_front() else {
                break;
            };
            let mut actions = Vec::new();
            model.actions(&state, &mut actions);
            let has = |variant| actions.iter().any(|action| is_variant(action, variant));
            if has("Drop") || has("Deliver") {
                return has("Drop");
            }
            states.extend(model.next_states(&state).into_iter().filter(|next| {
                model.within_boundary(next) && seen.identify(next, fingerprint(next, Bits64)).is_new
            }));
        }
        if !states.is_empty() {
            note(
                "no message is in flight in the first 10,000 states, so deliveries are only weakly \
                 fair. If the network loses messages, call `ModelCheck::with_strong_fairness`.",
            );
        }
        false
    }
}

/// Makes `first` print a note, once, when it covers an action that `later` covers too.
pub(super) fn watch_overlap<M: Checkable>(first: &mut Fairness<M>, later: Fairness<M>) {
    let name = first.name;
    let class_of = Arc::clone(&first.class);
    let is_watching = AtomicBool::new(true);
    first.class = Arc::new(move |model, action| {
        let class = class_of(model, action)?;
        if !is_watching.load(Ordering::Relaxed) {
            return Some(class);
        }
        match catch_unwind(AssertUnwindSafe(|| (later.class)(model, action))) {
            Ok(None) => {}
            Ok(Some(_)) => {
                if is_watching.swap(false, Ordering::Relaxed) {
                    // A test harness discards `eprintln!` if the test passes.
                    let _ = writeln!(
                        stderr(),
                        "note: the fairness assumptions {name:?} and {:?} both cover {action:?}. \
                         Unlike in TLA+, only the first applies, so the second demands one of its \
                         other actions.",
                        later.name
                    );
                }
            }
            // `later` may rely on the precedence, and reject the actions of `first`.
            Err(_) => is_watching.store(false, Ordering::Relaxed),
        }
        Some(class)
    });
}

fn class(fingerprint: Fingerprint) -> u64 {
    (fingerprint >> 64) as u64
}

/// Formats `value` with `Debug`, and calls `take` on each string that the formatter writes, such as
/// a field name. Stops when `take` returns false.
fn scan(value: &dyn Debug, take: impl FnMut(&str) -> bool) {
    struct Scanner<F>(F);
    impl<F: FnMut(&str) -> bool> Write for Scanner<F> {
        fn write_str(&mut self, piece: &str) -> fmt::Result {
            (self.0)(piece).then_some(()).ok_or(fmt::Error)
        }
    }
    // An error only means that `take` has stopped the output.
    let _ = write!(Scanner(take), "{value:?}");
}

fn is_variant(action: &dyn Debug, variant: &str) -> bool {
    let mut is_it = false;
    scan(action, |first| {
        is_it = first == variant;
        false
    });
    is_it
}

/// Hashes the `Debug` output of `value`. The hash ignores the order of the characters, because
/// equal hash sets can print in different orders.
fn hash_of_characters(value: &dyn Debug) -> Fingerprint {
    let mut sum = 0_u64;
    scan(value, |piece| {
        let hashes = piece.bytes().map(|byte| class(fingerprint(&byte, Bits64)));
        sum = hashes.fold(sum, u64::wrapping_add);
        true
    });
    fingerprint(&sum, Bits64)
}

/// If `action` is a delivery, identifies its link by hashing the sender and the receiver.
///
/// A delivery prints as `Deliver { src: .., dst: .., msg: .. }`, so this function hashes the
/// `Debug` output only up to the word `msg`.
fn link(action: &dyn Debug) -> Option<u64> {
    is_variant(action, "Deliver").then(|| {
        let mut hash = 0;
        scan(action, |piece| {
            hash = fingerprint(&(hash, piece), Bits64);
            piece != "msg"
        });
        class(hash)
    })
}

/// For a `SelectRandom` action, hashes the actor and the key that names the random choice. The hash
/// omits the chosen value, so fairness requires only that the actor eventually picks some value.
fn choice(action: &dyn Debug) -> Option<u64> {
    let text = is_variant(action, "SelectRandom").then(|| format!("{action:?}"))?;
    let (actor_and_key, _) = text.split_once("\", random: ")?;
    Some(class(fingerprint(&actor_and_key, Bits64)))
}

/// Runs `probe`, and returns false if the model panics. The panic can be ignored here, because the
/// search will hit it again and report it with a trace.
pub fn probed(probe: impl FnOnce() -> bool) -> bool {
    catch_unwind(AssertUnwindSafe(probe)).unwrap_or(false)
}

/// Whether `M` has the state and action types of an `ActorModel`. This can also be true of a model
/// that wraps an `ActorModel`.
pub fn is_actor_model<M: Model>() -> bool {
    is_like::<M::State, ActorModelState<()>>() && has_actor_actions::<M>()
}

/// Whether `M` has the action type of an `ActorModel`. Its state type may differ.
pub fn has_actor_actions<M: Model>() -> bool {
    is_like::<M::Action, ActorModelAction<(), (), ()>>()
}

/// Whether two types differ at most in their type parameters.
fn is_like<T, U>() -> bool {
    type_name::<T>().split('<').next() == type_name::<U>().split('<').next()
}
