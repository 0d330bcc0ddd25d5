//! Remembers the steps of each state of a model. Many tracked states share one such state, so the
//! model's code runs only once for all of them.

use std::collections::HashMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, OnceLock};

use stateright::Model;

use super::text::is_fault;
use crate::properties::Fairness;
use crate::search::FingerprintBits::Bits64;
use crate::search::distinct::{Distinct, lock};
use crate::search::erased::{ErasedAction, ErasedModel, ErasedState, UnorderedNetwork};
use crate::search::fingerprint::{Fingerprint, fingerprint};

/// A state of the model.
pub struct Node {
    pub state: ErasedState,
    /// No other node has this fingerprint.
    pub fingerprint: Fingerprint,
    pub is_within_boundary: bool,
    expansion: OnceLock<Expansion>,
}

#[derive(Default)]
pub struct Expansion {
    pub edges: Vec<Edge>,
    pub ignored: Vec<IgnoredMessage>,
}

/// A message in flight in one state.
pub struct Message {
    pub id: u64,
    /// The number by which [`Graph::sent`] names the message, if it can.
    pub key: Option<u64>,
    pub delivery: ErasedAction,
    copies: OnceLock<usize>,
}

pub struct IgnoredMessage {
    pub message: Message,
    /// Whether the model may have refused the delivery for another reason.
    pub is_guess: bool,
}

pub struct Edge {
    pub action: ErasedAction,
    pub target: usize,
    /// The message that the step delivers.
    pub message: Option<Message>,
    /// Whether the step changes at most the last delivered message.
    pub is_idle: bool,
    pub is_fault: bool,
    /// The action's class in each fairness assumption.
    pub classes: Vec<Option<u64>>,
    sent: OnceLock<Option<Vec<u64>>>,
}

pub struct Graph {
    pub model: ErasedModel,
    pub fairness: Vec<Fairness<ErasedModel>>,
    pub network: Arc<UnorderedNetwork>,
    nodes: boxcar::Vec<Node>,
    states: Distinct<ErasedState>,
    indexes: Mutex<HashMap<Fingerprint, usize>>,
    /// The key of each message, and the message of each key.
    keys: Mutex<Keys>,
    /// Set if the text of the model may hide a violation.
    is_ambiguous: AtomicBool,
}

#[derive(Default)]
struct Keys {
    by_id: HashMap<u64, Option<u64>>,
    ids: HashMap<u64, u64>,
}

impl Graph {
    pub fn of(model: &ErasedModel, fairness: &[Fairness<ErasedModel>]) -> Option<Self> {
        Some(Self {
            network: Arc::clone(model.unordered_network().filter(|it| !it.is_lossy)?),
            model: model.clone(),
            fairness: fairness.to_vec(),
            nodes: boxcar::Vec::new(),
            states: Distinct::new(Bits64),
            indexes: Mutex::default(),
            keys: Mutex::default(),
            is_ambiguous: AtomicBool::new(false),
        })
    }

    pub fn is_ambiguous(&self) -> bool {
        self.is_ambiguous.load(Ordering::Relaxed)
    }

    pub fn node(&self, index: usize) -> &Node {
        &self.nodes[index]
    }

    pub fn index_of(&self, state: ErasedState) -> usize {
        let hash = fingerprint(&state, Bits64);
        let fingerprint = self.states.identify(&state, hash).fingerprint;
        if let Some(index) = lock(&self.indexes).get(&fingerprint) {
            return *index;
        }
        let node = Node {
            is_within_boundary: self.model.within_boundary(&state),
            state,
            fingerprint,
            expansion: OnceLock::new(),
        };
        let mut indexes = lock(&self.indexes);
        *(indexes.entry(fingerprint)).or_insert_with(|| self.nodes.push(node))
    }

    pub fn expansion(&self, index: usize) -> &Expansion {
        let node = self.node(index);
        node.expansion.get_or_init(|| self.expand(&node.state))
    }

    fn expand(&self, state: &ErasedState) -> Expansion {
        let (model, reader) = (&self.model, &self.network.reader);
        let (mut offered, mut expansion) = (Vec::new(), Expansion::default());
        model.actions(state, &mut offered);
        for action in &offered {
            let message = self.message(action);
            if let Some(next) = model.next_state(state, action.clone()) {
                let classes = self.fairness.iter().map(|it| (it.class)(model, action));
                expansion.edges.push(Edge {
                    action: action.clone(),
                    message,
                    is_idle: reader.are_alike(state, &next),
                    is_fault: is_fault(action),
                    classes: classes.collect(),
                    target: self.index_of(next),
                    sent: OnceLock::new(),
                });
            } else if let Some(message) = message {
                let is_ignored = reader.ignores(model, (state, action), &offered);
                if is_ignored != Some(false) {
                    let is_guess = is_ignored.is_none();
                    expansion.ignored.push(IgnoredMessage { message, is_guess });
                }
            }
        }
        expansion
    }

    fn message(&self, action: &ErasedAction) -> Option<Message> {
        let id = (self.network.identify)(action)?;
        Some(Message {
            id,
            key: self.key(action, id),
            delivery: action.clone(),
            copies: OnceLock::new(),
        })
    }

    /// Only a duplicating network needs keys, because the others show each send in their state.
    fn key(&self, delivery: &ErasedAction, id: u64) -> Option<u64> {
        if !self.network.duplicates {
            return None;
        }
        let Keys { by_id, ids } = &mut *lock(&self.keys);
        *by_id.entry(id).or_insert_with(|| {
            let key = self.network.reader.key(delivery, id)?;
            if ids.insert(key, id).is_some() {
                self.is_ambiguous.store(true, Ordering::Relaxed);
            }
            Some(key)
        })
    }

    /// The keys of the messages that an edge of the node `index` sends, if the model shows them.
    pub fn sent<'a>(&self, index: usize, edge: &'a Edge) -> Option<&'a [u64]> {
        let UnorderedNetwork {
            reader, identify, ..
        } = &*self.network;
        let step = (&self.node(index).state, &edge.action);
        let read = || reader.sent(&self.model, step, &**identify);
        edge.sent.get_or_init(read).as_deref()
    }

    /// How many copies of a message of the node `index` are in flight.
    pub fn copies(&self, index: usize, message: &Message) -> usize {
        if self.network.duplicates {
            return 1;
        }
        *message.copies.get_or_init(|| {
            let state = &self.node(index).state;
            let copies = self.network.reader.copies(state, &message.delivery);
            if copies.is_none() {
                self.is_ambiguous.store(true, Ordering::Relaxed);
            }
            copies.unwrap_or(1)
        })
    }
}
