//! Random actor models, and a naive search that says what each of Quorate's searches must find.
//!
//! | module | purpose |
//! | --- | --- |
//! | `generator` | draws a [`Case`]: actors whose handlers are tables, with their network and faults |
//! | `properties` | draws the properties of a case |
//! | `world` | a whole state, and what one handler does to it |
//! | `runs` | the [`Runs`] that each kind of search claims to cover |
//! | `search` | visits every state of those runs, and looks for fair cycles |
//!
//! The runs are written from the manual and from the assumptions that reports print. Never copy them
//! from a search, because the reference would then repeat that search's mistakes.

mod generator;
mod properties;
mod runs;
mod search;
mod world;

pub use generator::{Case, History, Model, Peer, State, Transport};
pub use properties::{Predicate, Property, Tuple, View};
pub use runs::{Guard, Runs, Stabilisation, TimerBounds, Timers};
pub use search::{Graph, Wait};
pub use world::Event;
