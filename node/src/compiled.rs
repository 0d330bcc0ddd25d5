//! Futures whose code is compiled in this package.

use std::pin::Pin;

/// A boxed future. Every package that awaits an `async fn` compiles it again, at its own level of
/// optimisation. A function that returns this type is compiled only here.
pub(crate) type Compiled<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;
