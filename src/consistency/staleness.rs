//! Bounded staleness: by time (Δ-atomicity) and by number of writes (k-atomicity).

use alloc::vec::Vec;
use core::marker::PhantomData;
use core::num::NonZeroU32;

use super::history::Moment;
use super::search::{self, Budget, Exhausted, Found};
use super::specification::{Access, AsRegister, Call, Specification};
use super::verdict::{Explanation, Finding, WrongPart};

/// Moves each read's invocation `delta` earlier. This may break session order, which is harmless
/// because [`DeltaAtomic`](super::Consistency::DeltaAtomic) depends only on real time.
pub(super) fn with_earlier_reads<S: Specification>(
    specification: &S,
    operations: &[&Call<S>],
    delta: Moment,
) -> Vec<Call<S>> {
    let earlier = |operation: &&Call<S>| {
        let mut operation = Call::<S>::clone(operation);
        if specification.is_read(&operation.request, operation.response.as_ref()) {
            operation.invoked = operation.invoked.saturating_sub(delta);
        }
        operation
    };
    operations.iter().map(earlier).collect()
}

/// A register whose reads may return any of the last `k` values written. A history is
/// [`KAtomic`](super::Consistency::KAtomic) if and only if it is linearizable for this object.
pub(super) struct LastWrites<'a, S: Specification> {
    register: &'a AsRegister<'a, S>,
    k: usize,
    specification: PhantomData<&'a S>,
}

impl<'a, S: Specification> LastWrites<'a, S> {
    /// Returns `None` if the object is not a register.
    pub(super) fn new(specification: &'a S, k: NonZeroU32) -> Option<Self> {
        Some(Self {
            register: specification.as_register()?,
            k: usize::try_from(k.get()).unwrap_or(usize::MAX),
            specification: PhantomData,
        })
    }

    pub(super) fn find(
        &self,
        operations: &[&Call<S>],
        budget: &mut Budget,
    ) -> Result<Finding, Exhausted> {
        Ok(match search::search(self, operations, budget)? {
            Found::Order(order) => Finding::Holds(Explanation::of_order(order)),
            Found::Stuck(place) => Finding::Wrong(WrongPart::UntilReturn(place)),
        })
    }
}

impl<S: Specification> Specification for LastWrites<'_, S> {
    /// The last `k` values, oldest first.
    type State = Vec<S::Value>;
    type Request = S::Request;
    type Response = S::Response;
    type Value = core::convert::Infallible;

    fn initial(&self) -> Vec<S::Value> {
        alloc::vec![self.register.initial_value().clone()]
    }

    fn step(
        &self,
        values: &Vec<S::Value>,
        request: &S::Request,
        response: Option<&S::Response>,
    ) -> Option<Vec<S::Value>> {
        match self.register.access(request, response)? {
            Access::Read(value) => values.contains(value).then(|| values.clone()),
            Access::Unread => Some(values.clone()),
            Access::Write(value) => {
                let forgotten = (values.len() + 1).saturating_sub(self.k);
                let mut values = values[forgotten..].to_vec();
                values.push(value.clone());
                Some(values)
            }
            Access::Swap { .. } | Access::FailedSwap { .. } => None,
        }
    }

    fn size(&self, values: &Vec<S::Value>) -> usize {
        values.len()
    }

    fn is_read(&self, request: &S::Request, response: Option<&S::Response>) -> bool {
        let access = self.register.access(request, response);
        matches!(access, Some(Access::Read(_) | Access::Unread))
    }

    fn as_register(&self) -> Option<&AsRegister<'_, Self>> {
        None
    }
}
