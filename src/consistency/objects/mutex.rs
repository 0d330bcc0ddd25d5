//! A lock.

use alloc::vec::Vec;
use core::convert::Infallible;

use super::super::specification::{AsRegister, Call, Specification};

/// A lock that is initially free. It does not track its holder, so any session may release it.
#[derive(Clone, Debug, Default, Eq, Hash, PartialEq)]
pub struct Mutex;

/// Requests of a [`Mutex`].
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub enum MutexRequest {
    /// Takes the lock, which must be free.
    Acquire,
    /// Frees the lock, which must be held.
    Release,
}

/// The response to a successful [`Mutex`] operation.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub struct MutexResponse;

impl Specification for Mutex {
    /// Whether the lock is held.
    type State = bool;
    type Request = MutexRequest;
    type Response = MutexResponse;
    type Value = Infallible;

    fn initial(&self) -> bool {
        false
    }

    fn step(
        &self,
        is_held: &bool,
        request: &MutexRequest,
        _: Option<&MutexResponse>,
    ) -> Option<bool> {
        match request {
            MutexRequest::Acquire => (!is_held).then_some(true),
            MutexRequest::Release => is_held.then_some(false),
        }
    }

    fn is_read(&self, _: &MutexRequest, _: Option<&MutexResponse>) -> bool {
        false
    }

    fn as_register(&self) -> Option<&AsRegister<'_, Self>> {
        None
    }

    /// For each round, removes the earliest acquire and the earliest release, by return time.
    ///
    /// A linearizable history stays linearizable. Suppose that acquire A is removed, but the
    /// linearization begins with acquire B. B returns no earlier than A, so B can move to A's
    /// position. The same argument applies to releases.
    fn without_rounds(&self, calls: &[Call<Self>], rounds: usize) -> Option<Vec<Call<Self>>> {
        let mut kept = Vec::from_iter(calls.iter().cloned().map(Some));
        for request in [MutexRequest::Acquire, MutexRequest::Release] {
            let equal = (calls.iter().enumerate()).filter(|(_, call)| call.request == request);
            let mut returns = Vec::from_iter(equal.filter_map(|(at, it)| Some((it.returned?, at))));
            returns.sort_unstable();
            for (_, at) in returns.get(..rounds)? {
                kept[*at] = None;
            }
        }
        Some(kept.into_iter().flatten().collect())
    }
}
