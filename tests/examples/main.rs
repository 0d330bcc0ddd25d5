//! The programs in `examples/`. The tutorial has its own suites, in `examples/tests/`.

mod chain;
mod election;
mod lease;
mod noraft;
mod program;
#[cfg(unix)]
mod standard_streams;
mod variants;
