//! The searches, which turn a model and its properties into an [`Exploration`](crate::Exploration).
//!
//! | job | modules |
//! | --- | --- |
//! | safety | `explore`, which uses `stepper`, `visited` and `fingerprint` |
//! | computing successors in any model | `model_stepper`, which uses `identities` and `recomputed` |
//! | the searches of an `ActorModel` | `actors` |
//! | liveness | `liveness`, which uses `components` and `graph` |
//! | liveness under partial synchrony | `synchronous` |
//! | reductions | `quotient` |
//! | random walks | `simulate` |
//! | Stateright's searches | `stateright_engine`, which uses `as_stateright` and `erased` |

pub mod actors;
pub mod arrivals;
pub mod as_stateright;
mod cardinality;
pub mod component_search;
mod components;
pub mod distinct;
pub mod erased;
pub mod explore;
pub mod fingerprint;
mod graph;
pub mod growth;
pub mod identities;
mod liveness;
pub mod memory_limit;
pub mod model_stepper;
pub mod monitor;
pub mod panics;
pub mod parallel;
mod process_limits;
pub mod quotient;
mod recomputed;
mod segmented;
mod settings;
pub mod short;
pub mod simulate;
pub mod stateright_engine;
pub mod stepper;
pub mod strays;
mod timeout;
mod visited;

pub use settings::{Engine, FingerprintBits, Search, Settings, Walks};
