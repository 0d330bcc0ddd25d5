//! Samples runs in which messages take time.
//!
//! With delays, an adversary can split votes forever, and only randomness breaks the tie. The
//! result is therefore a distribution, as in chapter 9 of Ongaro's thesis. It is evidence, not
//! proof.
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
