//! A queue.

use alloc::collections::VecDeque;
use alloc::vec::Vec;
use core::convert::Infallible;
use core::fmt::Debug;
use core::hash::Hash;
use core::marker::PhantomData;
use core::ops::Range;

use super::super::history::Operation;
use super::super::specification::{AsRegister, Call, Specification};
use super::numbered;

/// A FIFO queue that is initially empty.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub struct Queue<V>(PhantomData<V>);

impl<V> Default for Queue<V> {
    fn default() -> Self {
        Self(PhantomData)
    }
}

/// Requests of a [`Queue`].
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub enum QueueRequest<V> {
    /// Adds an element at the end.
    Enqueue(V),
    /// Removes the first element, if there is one.
    Dequeue,
}

/// Responses of a [`Queue`].
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub enum QueueResponse<V> {
    /// An enqueue completed.
    Enqueued,
    /// The dequeued element, or `None` if the queue was empty.
    Dequeued(Option<V>),
}

impl<V: Clone + Debug + Eq + Hash> Specification for Queue<V> {
    type State = VecDeque<V>;
    type Request = QueueRequest<V>;
    type Response = QueueResponse<V>;
    type Value = Infallible;

    fn initial(&self) -> VecDeque<V> {
        VecDeque::new()
    }

    fn step(
        &self,
        state: &VecDeque<V>,
        request: &QueueRequest<V>,
        response: Option<&QueueResponse<V>>,
    ) -> Option<VecDeque<V>> {
        let mut state = state.clone();
        match (request, response) {
            (QueueRequest::Enqueue(element), Some(QueueResponse::Enqueued) | None) => {
                state.push_back(element.clone());
            }
            (QueueRequest::Dequeue, Some(QueueResponse::Dequeued(element))) => {
                if state.pop_front() != *element {
                    return None;
                }
            }
            (QueueRequest::Dequeue, None) => {
                state.pop_front();
            }
            _ => return None,
        }
        Some(state)
    }

    fn size(&self, state: &VecDeque<V>) -> usize {
        state.len()
    }

    fn is_read(&self, _: &QueueRequest<V>, response: Option<&QueueResponse<V>>) -> bool {
        response == Some(&QueueResponse::Dequeued(None))
    }

    fn as_register(&self) -> Option<&AsRegister<'_, Self>> {
        None
    }

    fn without_parts(&self, calls: &[Call<Self>], parts: Range<usize>) -> Option<Vec<Call<Self>>> {
        let omitted = numbered(calls.iter().filter_map(element), parts)?;
        let mut kept = calls.to_vec();
        kept.retain(|call| element(call).is_none_or(|element| !omitted.contains(element)));
        Some(kept)
    }
}

fn element<V>(call: &Operation<QueueRequest<V>, QueueResponse<V>>) -> Option<&V> {
    match (&call.request, &call.response) {
        (QueueRequest::Enqueue(element), _) => Some(element),
        (QueueRequest::Dequeue, Some(QueueResponse::Dequeued(element))) => element.as_ref(),
        (QueueRequest::Dequeue, _) => None,
    }
}
