//! Histories: the invocations and responses of operations, in real-time order.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use thiserror::Error;

/// A point in real time. One operation precedes another if it returned strictly before the other
/// was invoked. Two operations overlap if neither precedes the other.
pub type Moment = u64;

/// The id of a sequential client, which has at most one pending operation at a time.
pub type Session = u32;

/// The id of an object, such as a register, a key of a map, or a queue.
pub type Object = u32;

/// One operation: a request, and the response that it was given.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub struct Operation<Q, A> {
    /// The session that invoked it.
    pub session: Session,
    /// The object that it accesses.
    pub object: Object,
    /// When it was invoked.
    pub invoked: Moment,
    /// When it returned; `None` if its outcome is unknown.
    pub returned: Option<Moment>,
    /// The request.
    pub request: Q,
    /// The response, or `None` if the outcome is unknown. An operation with an unknown outcome may
    /// have taken effect at any time after its invocation, or never.
    pub response: Option<A>,
}

impl<Q, A> Operation<Q, A> {
    /// Whether this operation returned before the other was invoked.
    pub fn precedes(&self, other: &Self) -> bool {
        self.returned
            .is_some_and(|returned| returned < other.invoked)
    }
}

/// The operations of all sessions, sorted by invocation time.
///
/// Time is logical, and advances only when an invocation follows a response. A history therefore
/// uses as few timestamps as possible (Fishburn: *Interval Orders and Interval Graphs*, 1985,
/// section 2).
///
/// As a result, two histories compare equal if they have the same operations and the same
/// precedence order, so a model checker treats them as one state. The exception is
/// [`History::fail`]: it removes an operation without turning back the clock, so equivalent
/// histories may then differ.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub struct History<Q, A> {
    operations: Vec<Operation<Q, A>>,
    /// The index in `operations` of each session's pending operation.
    pending: BTreeMap<Session, usize>,
    phase: Moment,
    has_return: bool,
}

/// An event that would make the history ill-formed.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Error)]
pub enum HistoryError {
    /// The session's previous operation has not returned yet.
    #[error("session {0} already has a pending operation")]
    IsPending(Session),
    /// The session has no pending operation.
    #[error("session {0} has no pending operation")]
    IsIdle(Session),
}

impl<Q, A> Default for History<Q, A> {
    fn default() -> Self {
        Self {
            operations: Vec::new(),
            pending: BTreeMap::new(),
            phase: 0,
            has_return: false,
        }
    }
}

impl<Q, A> History<Q, A> {
    /// Creates an empty history.
    pub fn new() -> Self {
        Self::default()
    }

    /// The operations, sorted by invocation time and then by session.
    pub fn operations(&self) -> &[Operation<Q, A>] {
        &self.operations
    }

    /// Whether the session is still waiting for an operation to return.
    pub fn is_pending(&self, session: Session) -> bool {
        self.pending.contains_key(&session)
    }

    /// Records that `session` invoked an operation on `object`.
    ///
    /// # Errors
    ///
    /// If the session's last operation is pending.
    pub fn invoke(
        &mut self,
        session: Session,
        object: Object,
        request: Q,
    ) -> Result<(), HistoryError> {
        if self.is_pending(session) {
            return Err(HistoryError::IsPending(session));
        }
        if self.has_return {
            self.phase += 1;
            self.has_return = false;
        }
        // Sort simultaneous invocations by session, so that equivalent histories compare equal.
        let later = self.operations.iter().rev();
        let later = later
            .take_while(|other| other.invoked == self.phase && other.session > session)
            .count();
        let place = self.operations.len() - later;
        if later > 0 {
            for pending in self.pending.values_mut().filter(|at| **at >= place) {
                *pending += 1;
            }
        }
        self.operations.insert(
            place,
            Operation {
                session,
                object,
                invoked: self.phase,
                returned: None,
                request,
                response: None,
            },
        );
        self.pending.insert(session, place);
        Ok(())
    }

    /// Records the response to the session's pending operation.
    ///
    /// # Errors
    ///
    /// If the session has no pending operation.
    pub fn respond(&mut self, session: Session, response: A) -> Result<(), HistoryError> {
        let place = self.end(session)?;
        self.operations[place].returned = Some(self.phase);
        self.operations[place].response = Some(response);
        self.has_return = true;
        Ok(())
    }

    /// Removes the session's pending operation, which is known to have failed without effect.
    ///
    /// # Errors
    ///
    /// If the session has no pending operation.
    pub fn fail(&mut self, session: Session) -> Result<(), HistoryError> {
        let place = self.end(session)?;
        self.operations.remove(place);
        for pending in self.pending.values_mut().filter(|at| **at > place) {
            *pending -= 1;
        }
        Ok(())
    }

    /// Abandons the session's pending operation, so that the session may invoke another. The
    /// outcome stays unknown.
    ///
    /// # Errors
    ///
    /// If the session has no pending operation.
    pub fn give_up(&mut self, session: Session) -> Result<(), HistoryError> {
        self.end(session).map(|_| ())
    }

    fn end(&mut self, session: Session) -> Result<usize, HistoryError> {
        self.pending
            .remove(&session)
            .ok_or(HistoryError::IsIdle(session))
    }
}
