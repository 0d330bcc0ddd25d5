//! Samples runs in which messages take time.
//!
//! With worst-case delays, the time to reach a goal may have no upper bound. For example, Raft's
//! elections can end in split votes forever. Sampling measures the distribution of the time
//! instead, as in chapter 9 of Ongaro's thesis. The result is evidence, not proof.
//!
//! | module | job |
//! | --- | --- |
//! | `course` | holds a run's parameters and results |
//! | `world` | schedules one run, taking events in the order of their sampled times |
//! | `trial` | begins a run, injects any faults, and measures the time to reach the goal |
//! | `confidence` | tests whether the required fraction of runs meets the deadline |

pub mod confidence;
pub mod course;
pub mod trial;
pub mod world;
