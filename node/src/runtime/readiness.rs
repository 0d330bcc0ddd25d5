//! The flag behind a readiness probe.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// Whether a node is ready for clients: it has recovered its state, it is not stopping, and its
/// service [is ready](super::Service::is_ready). Clones share the flag, which is initially false.
#[derive(Clone, Debug, Default)]
pub struct Readiness(Arc<AtomicBool>);

impl Readiness {
    /// Whether the node was ready after the latest iteration of its event loop.
    pub fn is_ready(&self) -> bool {
        self.0.load(Ordering::Relaxed)
    }

    pub(super) fn set(&self, is_ready: bool) {
        self.0.store(is_ready, Ordering::Relaxed);
    }
}
