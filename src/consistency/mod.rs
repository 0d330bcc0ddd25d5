//! Histories of operations, and the consistency models that they satisfy.
//!
//! * [`History`] records the invocations and responses of sessions in real-time order.
//! * [`Specification`] defines the sequential behaviour of an object. [`Register`],
//!   [`MultiRegister`], [`Map`], [`Counter`], [`Set`], [`Queue`] and [`Mutex`] implement it.
//! * [`Consistency`] lists and defines the models.
//! * [`judge`] checks a history and returns evidence: an order of the operations, or a small
//!   violation. [`satisfies`] returns only the verdict.
//! * [`least_delta`] and [`least_k`] measure how stale the reads are.
//!
//! ```
//! use quorate::consistency::{
//!     Budget, Consistency, History, Register, RegisterRequest, RegisterResponse, Verdict, judge,
//! };
//!
//! let mut history = History::new();
//! history.invoke(1, 0, RegisterRequest::Write('a'))?;
//! history.respond(1, RegisterResponse::Written)?;
//! history.invoke(2, 0, RegisterRequest::Read)?;
//! history.respond(2, RegisterResponse::Value('-'))?;
//!
//! let register = Register { initial: '-' };
//! let verdicts = judge(Consistency::Linearizable, &register, history.operations(), Budget::new(1_000))?;
//! // Linearizability is local, so each object has its own verdict.
//! assert!(matches!(&verdicts[&Some(0)], Verdict::Violated(violation) if violation.operations.len() == 2));
//! // Sequential consistency may order the read before the write.
//! let verdicts = judge(Consistency::Sequential, &register, history.operations(), Budget::new(1_000))?;
//! assert!(matches!(&verdicts[&None], Verdict::Holds(_)));
//! # Ok::<(), Box<dyn core::error::Error>>(())
//! ```

mod causal;
mod causal_search;
mod guarantees;
mod history;
mod judge;
mod least;
mod linearizability;
mod minimise;
mod model;
mod objects;
mod orders;
mod procedures;
mod registers;
mod regular;
mod search;
mod sets;
mod specification;
mod staleness;
mod two_atomic;
mod verdict;
mod zones;

pub use guarantees::{Arbitration, Guarantee};
pub use history::{History, HistoryError, Moment, Object, Operation, Session};
pub use judge::{Inapplicable, judge, satisfies};
pub use least::{Least, least_delta, least_k};
pub use model::Consistency;
pub use objects::{
    Counter, CounterRequest, CounterResponse, Map, MapRequest, MapResponse, MultiRegister, Mutex,
    MutexRequest, MutexResponse, Part, Queue, QueueRequest, QueueResponse, Register,
    RegisterRequest, RegisterResponse, Set, SetRequest, SetResponse,
};
pub use regular::Agreement;
pub use search::Budget;
pub use specification::{Access, Accesses, AsRegister, Call, Specification};
pub use verdict::{Explanation, Verdict, Violation};
