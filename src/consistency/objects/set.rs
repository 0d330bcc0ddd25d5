//! A set.

use alloc::collections::BTreeSet;
use alloc::vec::Vec;
use core::convert::Infallible;
use core::fmt::Debug;
use core::hash::Hash;
use core::marker::PhantomData;
use core::ops::Range;

use super::super::sets::{SetProcedures, element};
use super::super::specification::{AsRegister, Call, Specification};
use super::numbered;

/// A set that is initially empty.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub struct Set<V>(PhantomData<V>);

impl<V> Default for Set<V> {
    fn default() -> Self {
        Self(PhantomData)
    }
}

/// Requests of a [`Set`].
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub enum SetRequest<V> {
    /// Returns all elements.
    Read,
    /// Adds an element, if it is not there.
    Add(V),
    /// Removes an element, if it is there.
    Remove(V),
}

/// Responses of a [`Set`].
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub enum SetResponse<V> {
    /// The elements that a read returned.
    Elements(BTreeSet<V>),
    /// An addition or removal completed.
    Done,
}

impl<V: Clone + Debug + Hash + Ord> Specification for Set<V> {
    type State = BTreeSet<V>;
    type Request = SetRequest<V>;
    type Response = SetResponse<V>;
    type Value = Infallible;

    fn initial(&self) -> BTreeSet<V> {
        BTreeSet::new()
    }

    fn step(
        &self,
        state: &BTreeSet<V>,
        request: &SetRequest<V>,
        response: Option<&SetResponse<V>>,
    ) -> Option<BTreeSet<V>> {
        match (request, response) {
            (SetRequest::Read, Some(SetResponse::Elements(elements))) => {
                (elements == state).then(|| state.clone())
            }
            (SetRequest::Read, None) => Some(state.clone()),
            (SetRequest::Add(element), Some(SetResponse::Done) | None) => {
                let mut state = state.clone();
                state.insert(element.clone());
                Some(state)
            }
            (SetRequest::Remove(element), Some(SetResponse::Done) | None) => {
                let mut state = state.clone();
                state.remove(element);
                Some(state)
            }
            _ => None,
        }
    }

    fn size(&self, state: &BTreeSet<V>) -> usize {
        state.len()
    }

    fn is_read(&self, request: &SetRequest<V>, _: Option<&SetResponse<V>>) -> bool {
        *request == SetRequest::Read
    }

    fn as_register(&self) -> Option<&AsRegister<'_, Self>> {
        None
    }

    fn as_set(&self) -> Option<&dyn SetProcedures<Self::State, Self::Request, Self::Response>> {
        Some(self)
    }

    fn without_parts(&self, calls: &[Call<Self>], parts: Range<usize>) -> Option<Vec<Call<Self>>> {
        let omitted = numbered(calls.iter().filter_map(element), parts)?;
        let mut kept = calls.to_vec();
        kept.retain(|call| element(call).is_none_or(|element| !omitted.contains(element)));
        self.project(calls, &mut kept);
        Some(kept)
    }
}
