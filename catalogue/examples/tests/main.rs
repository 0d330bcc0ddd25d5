//! The example of `System`, and the parts of `ProtocolCheck` that it introduces.

#[path = "../high_water.rs"]
#[expect(dead_code, reason = "the tests do not call `main`")]
mod example;
mod missing_sync;
mod model;
mod protocol_check;

use example::high_water;
