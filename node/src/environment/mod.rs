//! The interface through which nodes and clients reach clocks, tasks, threads, sockets and files.
//!
//! Each function uses the operating system, unless a [`Simulator`] is installed on the calling
//! thread. One build therefore serves both production and simulation. Internal sizes and limits are
//! [`Tunable`]s, which a simulator randomises.
//!
//! `clippy.toml` keeps other modules from bypassing this one. The exceptions are `tls`,
//! `deployment`, `links` and `small_file`, which are not simulated.
//!
//! The public items exist for `quorate-simulation`, and may change in any release.

#![expect(clippy::disallowed_methods, reason = "this module wraps them")]

mod cleaner;
mod files;
mod levels;
mod network;
mod rarely;
mod simulator;
mod tasks;
mod threads;
mod time;
mod tunable;
mod worker;

pub(crate) use cleaner::drop_in_background;
pub use files::{Access, FileSystem, create_directory, is_lost_and_found};
pub use levels::{Level, Levels};
pub use network::{Accept, Halves, Listener, Reader, Stream, Writer, connect_tcp};
pub(crate) use network::{bind_tcp, look_up};
pub(crate) use rarely::{Rarely, rarely};
pub use simulator::{Milestone, Pending, Simulator, install};
pub(crate) use simulator::{cache_bytes, file_system, reach, roster_rules, secret, simulator};
pub(crate) use tasks::{spawn, spawn_until};
pub(crate) use threads::{STACK_BYTES, on_large_stack, thread_builder};
pub use time::{Elapsed, elapsed, now, sleep, timeout};
pub(crate) use time::{Timer, block_for, continuous_now, deadline_in, sleep_until, timeout_at};
pub use tunable::Tunable;
pub(crate) use worker::Worker;
