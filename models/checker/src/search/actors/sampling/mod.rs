//! Samples runs in which messages take time.
//!
//! Worst-case delays can split votes forever, so the time to reach a goal has no upper bound.
//! Sampling measures the distribution of that time, as in chapter 9 of Ongaro's thesis. The result
//! is evidence, not proof.
//!
//! | module | job |
//! | --- | --- |
//! | `settings` | holds the sampling options |
//! | `world` | simulates one run, taking events in the order of their sampled times |
//! | `trial` | begins a run, injects its failure, and measures the time to reach the goal |
//! | `confidence` | tests whether the required fraction of runs meets the deadline |

pub mod confidence;
pub mod settings;
pub mod trial;
pub mod world;
