//! The searches, which turn a model and its properties into an [`Exploration`](crate::Exploration).
//!
//! | job | modules |
//! | --- | --- |
//! | safety | `explore`, which uses `stepper`, `visited` and `fingerprint` |
//! | computing successors in any model | `model_stepper`, which uses `identities` |
//! | the searches of an `ActorModel` | `actors` |
//! | liveness | `liveness`, which uses `components` and `graph` |
//! | liveness under partial synchrony (`ActorModel` and `System`) | `synchronous` |
//! | reductions | `quotient`, `subsumption` |
//! | random walks | `simulate`, `together` |
//! | Stateright's searches | `stateright_engine`, which uses `as_stateright` and `erased` |

pub(crate) mod actors;
pub(crate) mod as_stateright;
mod ceilings;
mod components;
pub(crate) mod distinct;
pub(crate) mod erased;
pub(crate) mod explore;
pub(crate) mod fingerprint;
mod graph;
pub(crate) mod growth;
pub(crate) mod identities;
pub(crate) mod limits;
mod liveness;
pub(crate) mod memory_limit;
pub(crate) mod model_stepper;
pub(crate) mod monitor;
mod options;
pub mod quotient;
mod segmented;
mod settings;
pub(crate) mod simulate;
pub(crate) mod stateright_engine;
pub mod stepper;
pub mod subsumption;
pub mod synchronous;
pub(crate) mod together;
mod visited;

pub use options::{FingerprintBits, Options, Walks};
pub(crate) use settings::Listener;
pub use settings::{Search, Settings};
