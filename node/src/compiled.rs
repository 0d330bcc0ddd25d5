//! Boxed futures, which keep dependent crates from recompiling this crate's async code.

use std::pin::Pin;

/// A boxed future. An `async fn` is compiled again in every crate that awaits it, at that crate's
/// optimisation level. A function that returns this type instead is compiled only in this crate.
pub(crate) type Compiled<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;
