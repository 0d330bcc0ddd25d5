//! Sequential specifications: how an object behaves when operations run one at a time.

use alloc::vec::Vec;
use core::fmt::Debug;
use core::hash::Hash;
use core::ops::Range;

use super::history::Operation;
use super::sets::SetProcedures;

/// An operation with the request and response types of the specification `S`.
pub type Call<S> = Operation<<S as Specification>::Request, <S as Specification>::Response>;

/// The sequential behaviour of one object (Herlihy, Wing 1990, section 2.2). In a history of
/// several objects, each object follows the specification independently.
pub trait Specification {
    /// The state of the object.
    type State: Clone + Debug + Eq + Hash;
    /// A request to the object.
    type Request: Clone + Debug + Eq + Hash;
    /// A response of the object.
    type Response: Clone + Debug + Eq + Hash;
    /// The value type of a register, or [`core::convert::Infallible`] for other objects.
    type Value: Clone + Debug + Eq + Hash;

    /// The state before all operations.
    fn initial(&self) -> Self::State;

    /// The state after `request`, or `None` if the request and response are illegal in `state`.
    /// `response` is `None` if the outcome is unknown, in which case any response is allowed.
    fn step(
        &self,
        state: &Self::State,
        request: &Self::Request,
        response: Option<&Self::Response>,
    ) -> Option<Self::State>;

    /// The number of values in a state. Override this if states can be large. When a search saves a
    /// large state, it deducts this size from its budget, which limits its memory use.
    fn size(&self, _state: &Self::State) -> usize {
        1
    }

    /// Whether an operation with this request and response always leaves the state unchanged, as a
    /// read or a failed compare-and-swap does.
    fn is_read(&self, request: &Self::Request, response: Option<&Self::Response>) -> bool;

    /// The object as a register, if it is one.
    fn as_register(&self) -> Option<&AsRegister<'_, Self>>;

    /// The procedures that apply only to sets. Only [`Set`](super::Set) overrides this method.
    #[doc(hidden)]
    fn as_set(&self) -> Option<&dyn SetProcedures<Self::State, Self::Request, Self::Response>> {
        None
    }

    /// Shrinks a history by removing independent parts of the object, such as keys or elements. The
    /// removal must keep every legal sequence of operations legal.
    ///
    /// Parts are numbered in order of first use, and `_parts` is the range to remove. Returns
    /// `None` if no part is in that range.
    #[doc(hidden)]
    fn without_parts(&self, _: &[Call<Self>], _parts: Range<usize>) -> Option<Vec<Call<Self>>> {
        None
    }

    /// Shrinks a history by removing its first `_rounds` rounds. A *round* is a sequence of
    /// operations that restores the initial state, such as an acquire and a release of a mutex. The
    /// removal must preserve linearizability. Returns `None` if the history has too few rounds.
    #[doc(hidden)]
    fn without_rounds(&self, _: &[Call<Self>], _rounds: usize) -> Option<Vec<Call<Self>>> {
        None
    }
}

/// A view of a specification as a register.
pub type AsRegister<'a, S> = dyn Accesses<
        Request = <S as Specification>::Request,
        Response = <S as Specification>::Response,
        Value = <S as Specification>::Value,
    > + 'a;

/// Describes an object as a register. This lets the checker apply register-only consistency models,
/// use faster decision procedures, and report smaller counterexamples.
pub trait Accesses {
    /// A request to the register.
    type Request;
    /// A response of the register.
    type Response;
    /// A value of the register.
    type Value;

    /// Classifies the operation, or returns `None` if it is not a read, a write or a swap.
    fn access<'a>(
        &self,
        request: &'a Self::Request,
        response: Option<&'a Self::Response>,
    ) -> Option<Access<&'a Self::Value>>;

    /// The register's initial value.
    fn initial_value(&self) -> &Self::Value;

    /// The request that writes this value, and its response.
    fn write(&self, value: &Self::Value) -> (Self::Request, Self::Response);
}

/// An operation on a register.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub enum Access<V> {
    /// A write.
    Write(V),
    /// A read, and the value that it returned.
    Read(V),
    /// A read whose outcome is unknown.
    Unread,
    /// A compare-and-swap that succeeded, or whose outcome is unknown.
    Swap {
        /// The value that it expected to find.
        expected: V,
        /// The value that it wrote.
        new: V,
    },
    /// A compare-and-swap that failed because the register did not hold the expected value.
    FailedSwap {
        /// The value that it expected to find.
        expected: V,
    },
}

/// Classifies an operation as a register access, if the object is a register.
pub(super) fn access<'a, S: Specification>(
    specification: &S,
    call: &'a Call<S>,
) -> Option<Access<&'a S::Value>> {
    let register = specification.as_register()?;
    register.access(&call.request, call.response.as_ref())
}
