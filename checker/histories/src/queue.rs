//! A queue that can be drained.
//!
//! A `drain` is a sequence of dequeues, the last of which finds the queue empty. Other operations
//! may take effect between these dequeues, so each may take effect at any time during the drain.
//! Their times therefore cannot order them, and the specification does so instead.

use std::collections::{BTreeMap, VecDeque};
use std::convert::Infallible;
use std::ops::Range;

use hashbrown::{HashMap, HashSet};
use itertools::Itertools;
use quorate::consistency::{AsRegister, Call, Queue, QueueRequest, QueueResponse, Specification};

use crate::datum::DatumId;

/// A [`Queue`] that accepts the dequeues of a drain only in their order.
#[derive(Default)]
pub(crate) struct DrainableQueue(Queue<DatumId>);

/// The position of a dequeue within its drain.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub(crate) struct Turn {
    /// Identifies the drain.
    pub drain: usize,
    /// The number of the drain's dequeues that precede this one.
    pub position: usize,
    pub is_last: bool,
}

#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub(crate) struct Request {
    pub operation: QueueRequest<DatumId>,
    /// `None` if the operation's times alone order it.
    pub turn: Option<Turn>,
}

#[derive(Clone, Debug, Default, Eq, Hash, PartialEq)]
pub(crate) struct State {
    elements: VecDeque<DatumId>,
    /// For each drain that has begun and not ended, the position of its next dequeue.
    positions: BTreeMap<usize, usize>,
}

impl Specification for DrainableQueue {
    type State = State;
    type Request = Request;
    type Response = QueueResponse<DatumId>;
    type Value = Infallible;

    fn initial(&self) -> State {
        State::default()
    }

    fn step(
        &self,
        state: &State,
        request: &Request,
        response: Option<&Self::Response>,
    ) -> Option<State> {
        let mut positions = state.positions.clone();
        if let Some(turn) = request.turn {
            if positions.remove(&turn.drain).unwrap_or(0) != turn.position {
                return None;
            }
            if !turn.is_last {
                positions.insert(turn.drain, turn.position + 1);
            }
        }
        let elements = self.0.step(&state.elements, &request.operation, response)?;
        Some(State {
            elements,
            positions,
        })
    }

    fn size(&self, state: &State) -> usize {
        state.elements.len() + state.positions.len()
    }

    /// A dequeue with a turn is never a read, because it advances its drain.
    fn is_read(&self, request: &Request, response: Option<&Self::Response>) -> bool {
        request.turn.is_none() && self.0.is_read(&request.operation, response)
    }

    fn as_register(&self) -> Option<&AsRegister<'_, Self>> {
        None
    }

    fn without_parts(&self, calls: &[Call<Self>], parts: Range<usize>) -> Option<Vec<Call<Self>>> {
        let elements = calls.iter().filter_map(element).unique();
        let omitted: HashSet<DatumId> = elements.skip(parts.start).take(parts.len()).collect();
        if omitted.is_empty() {
            return None;
        }
        let mut kept = calls.to_vec();
        kept.retain(|call| element(call).is_none_or(|element| !omitted.contains(&element)));
        // Close the gaps, because a dequeue would wait forever for an omitted one. The last dequeue
        // of a drain has no element, so it is always kept.
        let mut positions: HashMap<usize, usize> = HashMap::new();
        for turn in kept.iter_mut().flat_map(|call| &mut call.request.turn) {
            let next = positions.entry(turn.drain).or_default();
            turn.position = *next;
            *next += 1;
        }
        Some(kept)
    }
}

fn element(call: &Call<DrainableQueue>) -> Option<DatumId> {
    match (&call.request.operation, &call.response) {
        (QueueRequest::Enqueue(element), _) => Some(*element),
        (QueueRequest::Dequeue, Some(QueueResponse::Dequeued(element))) => *element,
        (QueueRequest::Dequeue, _) => None,
    }
}
