//! Takes long random walks through an actor model. A step updates one actor in place, so its cost
//! does not depend on the length of the run.
//!
//! | module | job |
//! | --- | --- |
//! | `position` | takes the model's steps before stabilisation, in place |
//! | `weights`, `partitions`, `queue` | hold a walk's weights, its lasting faults and its messages |
//! | `faults` | chooses the steps before stabilisation, also for the sampler |
//! | `stable_phase` | stabilises a walk, and waits for the liveness goals |
//! | `goals`, `cycles` | tell when a goal has held for long enough, or never will |
//! | `judge` | evaluates the properties whose inputs have changed |
//! | `walk` | joins those parts into one walk |
//! | `shrink`, `episodes`, `follower` | shorten a counterexample |
//! | `replay` | repeats a counterexample with `Model::next_state` |
//! | `simulation` | takes many walks on all threads, and sums them up |

mod cycles;
mod episodes;
pub mod faults;
mod follower;
mod goals;
pub mod judge;
mod partitions;
pub mod position;
mod queue;
mod replay;
mod shrink;
pub mod simulation;
mod stable_phase;
mod walk;
mod weights;

pub use replay::NOT_REPLAYED;

#[cfg(test)]
mod tests;
