//! Proxies that delay, limit or cut the links between processes on this machine.
//!
//! This module is public for `quorate-command`, which exports [`Link`] and [`Condition`]. The rest
//! may change in any release.

mod delayed;
pub mod precise_sleep;
mod proxy;

pub use delayed::DelayedNetwork;
pub use proxy::{Condition, Link};
