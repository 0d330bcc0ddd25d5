//! Searches the states before stabilisation, when the network may delay and duplicate messages.
//!
//! | module | job |
//! | --- | --- |
//! | `subsumption` (uses `moves`, `bits`) | keeps only the states with maximal message sets |
//! | `prefix` (uses `steps`) | drives `subsumption`, and evaluates the properties |
//! | `conditions`, `obligations` | check that the reductions are sound for the model |
//! | `runs` | rebuilds and shortens the run to a state |

pub mod bits;
mod conditions;
pub mod merging;
pub mod moves;
pub mod obligations;
pub mod prefix;
mod runs;
pub mod steps;
pub mod subsumption;
