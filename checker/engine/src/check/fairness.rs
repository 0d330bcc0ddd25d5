//! The default fairness assumptions of an `ActorModel`, and what they assume about its network.

use std::any::type_name;
use std::collections::VecDeque;
use std::fmt::Debug;
use std::hash::Hash;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, LazyLock};

use derive_where::derive_where;
use stateright::Model;
use stateright::actor::{ActorModelAction, ActorModelState};

use super::verdicts::note;
use crate::properties::{Checkable, Fairness, Strength};
use crate::search::FingerprintBits::Bits64;
use crate::search::arrivals::text::{ByText, is_variant, note_in_flight, scan};
use crate::search::distinct::Distinct;
use crate::search::erased::{ErasedAction, ErasedState, Reader, UnorderedNetwork};
use crate::search::fingerprint::{Fingerprint, fingerprint};
use crate::search::panics::probed;
use crate::search::strays::{Strays, Visitor};

/// To learn whether the network can drop messages, `is_lossy` needs a state with a message in
/// flight. It gives up after visiting this many states. A note then says which fairness is assumed.
const PROBED_MAX: usize = 10_000;

/// Reading a state's text takes longer than searching the state. After this many states, the search
/// for stray messages therefore reads only one in this many. Nothing delivers such a message, so
/// later states have it too.
const READ_INTERVAL: usize = 512;

const REDELIVERIES: &str = "delivery of each message in flight, even if it has arrived before";
/// The name of the default assumption about deliveries on a duplicating network.
const FIRST_COPIES: &str = "delivery of each message, but not of its duplicates";
/// The name of the default assumption about deliveries on any other unordered network.
const DELIVERIES: &str = "delivery of each message";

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
    /// Set if the model's types are known. Otherwise its text is read.
    pub reader: Option<Arc<dyn Reader>>,
    /// Shows [`Strays`] the messages in flight. It is set if the model's types are known.
    pub(crate) note_in_flight: Option<fn(&M::State, &Strays)>,
}

impl<M: Checkable> Actors<M> {
    /// The constructor for callers that do not know the `ActorModel`'s type parameters. States and
    /// actions are then inspected through their `Debug` output.
    pub(crate) fn untyped() -> Self {
        Self {
            state: Arc::new(|state| state),
            hash: |action| hash_of_characters(action),
            drops: None,
            reader: None,
            note_in_flight: None,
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
            reader: None,
            note_in_flight: None,
        }
    }

    /// A visitor that looks for stray messages.
    pub(crate) fn visitor(&self, strays: &Arc<Strays>) -> Visitor<M::State> {
        let strays = Arc::clone(strays);
        if let Some(note) = self.note_in_flight {
            return Arc::new(move |state| note(state, &strays));
        }
        let project = Arc::clone(&self.state);
        let visits = AtomicUsize::new(0);
        Arc::new(move |state| {
            let visit = visits.fetch_add(1, Ordering::Relaxed);
            if visit < READ_INTERVAL || visit.is_multiple_of(READ_INTERVAL) {
                probed(|| note_in_flight(project(state), &strays).is_some());
            }
        })
    }

    /// Returns the default fairness assumptions, which are documented at `ModelCheck`. `own` are
    /// the user's. With `redelivers`, a message that has arrived must arrive again.
    pub(crate) fn fairness(
        &self,
        model: &M,
        own: &[Fairness<M>],
        redelivers: bool,
    ) -> Vec<Fairness<M>> {
        let mut deliveries = match probed(|| self.has_network(model, "Ordered")) {
            true => Fairness::weak("delivery on each link", |_, action: &M::Action| {
                link(action)
            }),
            false => self.each_action(DELIVERIES, "Deliver"),
        };
        // A lossy network needs strong fairness. Dropping a message disables its delivery, so weak
        // fairness would allow a run that drops every retry.
        if self.drops(model) {
            deliveries.strength = Strength::Strong;
        } else if redelivers {
            deliveries.name = REDELIVERIES;
        } else if probed(|| self.has_network(model, "UnorderedDuplicating")) {
            deliveries.name = FIRST_COPIES;
        }
        vec![
            deliveries.except(own),
            self.each_action("expiry of each timer", "Timeout")
                .except(own),
            self.each_action("recovery of each crashed actor", "Recover")
                .except(own),
            // Without the options that `own` covers, this would demand one of the other options.
            Fairness::weak("each pending random choice", |_, action: &M::Action| {
                choice(action)
            }),
        ]
    }

    fn drops(&self, model: &M) -> bool {
        self.drops
            .unwrap_or_else(|| probed(|| self.is_lossy(model)))
    }

    /// The model's network, if it is unordered.
    pub(crate) fn unordered_network(&self, model: &Arc<M>) -> Option<UnorderedNetwork> {
        let duplicates = probed(|| self.has_network(model, "UnorderedDuplicating"));
        let is_unordered =
            duplicates || probed(|| self.has_network(model, "UnorderedNonDuplicating"));
        if !is_unordered {
            return None;
        }
        let is_lossy = self.drops(model);
        let (class, model) = (
            self.each_action(DELIVERIES, "Deliver").class,
            Arc::clone(model),
        );
        let project = Arc::clone(&self.state);
        let print = move |state: &ErasedState| format!("{:?}", project(state.revealed()));
        Some(UnorderedNetwork {
            duplicates,
            is_lossy,
            identify: Box::new(move |action: &ErasedAction| class(&model, action.revealed())),
            reader: (self.reader.clone()).unwrap_or_else(|| Arc::new(ByText(Box::new(print)))),
        })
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

fn class(fingerprint: Fingerprint) -> u64 {
    (fingerprint >> 64) as u64
}

/// Hashes the `Debug` output of `value`. The hash ignores the order of the characters, because
/// equal hash sets can print in different orders.
fn hash_of_characters(value: &dyn Debug) -> Fingerprint {
    static BYTE_HASHES: LazyLock<[u64; 256]> =
        LazyLock::new(|| std::array::from_fn(|byte| class(fingerprint(&byte, Bits64))));
    let mut sum = 0_u64;
    scan(value, |piece| {
        let hashes = piece.bytes().map(|byte| BYTE_HASHES[usize::from(byte)]);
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
