//! Turns any [`Protocol`] into a `stateright::Model` with a network, disks, timers and faults.
//!
//! Start with [`ProtocolCheck`], which needs only a protocol, its requests and its properties. For
//! your own application, build a [`System`] and pass it to [`explore`] or [`entry::in_system`].
//!
//! ```no_run
//! use quorate::protocol::{ProcessId, Protocol};
//! use quorate_system::ProtocolCheck;
//!
//! fn assert_responds<P>(protocol: P, request: P::Request)
//! where
//!     P: Protocol<State: Send + Sync, Durable: Sync> + Clone + Send + Sync + 'static,
//! {
//!     ProtocolCheck::new(protocol)
//!         .request(ProcessId(0), request)
//!         .sometimes("a process responds", |state| !state.view.outputs.is_empty())
//!         .assert_properties();
//! }
//! ```
//!
//! A [`System`] combines three parts:
//!
//! * The [`Protocol`] is the same code that runs on nodes.
//! * The [`Application`] submits requests. It records outputs in its *view*, which properties read.
//! * The [`Environment`] sets the kind of network, disks and timers, and bounds the faults.
//!
//! The documentation of [`System`] has a complete example.
//!
//! [`Protocol`]: quorate::protocol::Protocol
//!
//! # States and steps
//!
//! A state holds each process's volatile state (unless the process is down), its disk and its
//! unflushed writes. It also holds the messages in flight, the current partition, the application's
//! view and the number of faults so far. The running timers are derived from the processes' states.
//!
//! Every step is an [`Action`], such as a delivery, a timeout or a crash. Bounds disable actions,
//! so the search never generates a state beyond a bound. `Model::next_state` returns `None` for an
//! action that changes nothing. [`explore`] and the command line still check such an action against
//! step properties and `promises`, so it can be the last step of a counterexample.
//!
//! [`System`] is the typed interface to an engine that works on interned ids and look-up tables.
//! The engine runs the protocol's code once for each distinct step of a process, and caches the
//! result. [`explore`] searches with this engine, and [`scoped`] builds the properties that it
//! evaluates fastest.
//!
//! # Modules
//!
//! * [`settle`] checks liveness on an unreliable network that may stabilise in any state.
//! * [`mutant`] injects a bug into a protocol without changing the protocol's code.
//! * [`mod@entry`] adds a system to the checker's command line.
//! * [`reduction`] checks that no behaviour is lost by symmetry or by removing obsolete messages.
//! * [`promises`] checks assertions about single steps, such as when a message may be sent.
//! * [`renumbering`] and [`other_words`] renumber ballots and terms to keep the state space finite.
//! * [`framework`] runs a model as a [`System`] or as an [`ActorSystem`], which uses Stateright's
//!   `ActorModel`.

// The layers, in order, are `environment`, `ids`, `processes`, `model`, `reductions`, `actors` and
// `checks`. Each imports only from earlier layers.
mod actors;
mod checks;
mod environment;
mod ids;
mod model;
mod processes;
mod reductions;

pub use actors::actor_system::ActorSystem;
pub use checks::protocol_check::{ProtocolCheck, ProtocolState};
pub use checks::subject::{Searchable, explore};
pub use checks::{TITLES, entry};
pub use environment::cuts::PROCESSES_MAX;
pub use environment::{Campaigns, Disk, Environment, FullLinks, NetworkKind, Timers, framework};
pub use ids::interned::{Interned, Interner};
pub use model::script::{Observed, Script};
pub use model::{
    Application, InternedView, NewWork, Settling, Step, System, SystemState, promises, scoped,
    settle,
};
pub use processes::{
    Action, Envelope, Envelopes, Event, InternedProcess, Knowledge, Network, Process, mutant,
    other_words,
};
pub use reductions::renumbering::{Number, Renumbering};
pub use reductions::symmetry::Permutable;
pub use reductions::{reduction, renumbering};

// Only Quorate's own tests and benchmarks use these.
#[doc(hidden)]
pub use {
    environment::cuts::cuts,
    ids::interned::Memo,
    ids::obsolete_check::{Fault, ObsoleteCheckResult},
    model::diagram::{RecordedStep, Recording, sequence_diagram},
    model::shown::{OfSystem, Processes},
    reductions::symmetry::orbits,
};
