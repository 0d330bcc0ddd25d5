//! Runs the first phase, which searches the runs before stabilisation on a duplicating network.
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
