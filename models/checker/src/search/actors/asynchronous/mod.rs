//! Searches the asynchronous phase, which ends at stabilisation. The network is duplicating.
//!
//! | module | job |
//! | --- | --- |
//! | `subsumption` (uses `moves`, `bits`) | keeps only the states with maximal message sets |
//! | `prefix` (uses `steps`) | drives that search, and evaluates the properties |
//! | `conditions`, `obligations` | check the conditions of the reductions |
//! | `runs` | rebuilds and shortens the run to a state |

pub mod bits;
mod conditions;
pub mod moves;
pub mod obligations;
pub mod prefix;
mod runs;
pub mod steps;
pub mod subsumption;
