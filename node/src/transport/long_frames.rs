//! The memory budget for members' frames above `frame_max`, which only a user's values need.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use super::Error;
use super::control::LONG_FRAME_MAX;
use super::meter::Meter;
use crate::environment::sleep;

/// The budget is counted in units of this many bytes.
const UNIT: usize = 1 << 10;

/// All connections of a node share room for one frame of the greatest length.
#[derive(Clone, Debug)]
pub(super) struct LongFrames {
    free: Arc<Semaphore>,
    stall_timeout: Duration,
}

/// A received frame, with its share of the budget.
pub(super) struct LongFrame {
    pub(super) bytes: Vec<u8>,
    pub(super) share: OwnedSemaphorePermit,
}

impl LongFrames {
    pub(super) fn new(stall_timeout: Duration) -> Self {
        Self {
            free: Arc::new(Semaphore::new(LONG_FRAME_MAX.div_ceil(UNIT))),
            stall_timeout,
        }
    }

    /// Waits until the budget has `length` bytes, and then runs `read`. Fails if `received` stops
    /// growing, so that a dead connection does not keep its share.
    pub(super) async fn receive(
        &self,
        length: usize,
        received: Meter,
        read: impl Future<Output = Result<Vec<u8>, Error>>,
    ) -> Result<LongFrame, Error> {
        if length > LONG_FRAME_MAX {
            return Err(Error::TooLong {
                max: LONG_FRAME_MAX,
            });
        }
        let share = Arc::clone(&self.free).acquire_many_owned(length.div_ceil(UNIT) as u32);
        let share = share.await.expect("the budget is never closed");
        tokio::select! {
            biased;
            bytes = read => Ok(LongFrame { bytes: bytes?, share }),
            () = self.until_stalled(received) => Err(Error::Silent),
        }
    }

    async fn until_stalled(&self, received: Meter) {
        loop {
            let before = received.get();
            sleep(self.stall_timeout).await;
            if received.get() == before {
                return;
            }
        }
    }
}
