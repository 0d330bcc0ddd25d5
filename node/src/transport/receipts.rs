//! Detects a connection between peers that has stalled without closing.
//!
//! TCP cannot do this, because a proxy may acknowledge bytes that it never forwards. The listener
//! therefore reports how many bytes it has read. These *receipts* travel back on the same
//! connection, so they never queue behind messages.
//!
//! The dialling side also probes an idle connection. Two followers exchange no messages, and would
//! otherwise notice a dead connection only during an election.

use std::convert::Infallible;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use super::connection::Frame;
use super::control::Control;
use super::meter::Meter;
use super::{Error, Outbox, Receiver, Sender};
use crate::environment::{Tunable, sleep};

/// How often each side looks at its counts within one stall timeout.
const CHECKS: usize = 10;
/// The dialling side gives up after this many checks in a row without progress. Unlike a deadline,
/// a count does not blame the peer for a pause of this process.
const CHECKS_MAX: Tunable = Tunable::new("checks without a receipt", CHECKS, CHECKS);

/// Sends receipts as the listening side, until a write fails.
pub(super) async fn send(sender: &mut Sender, read: &Meter, stall_timeout: Duration) {
    let mut reported = 0;
    loop {
        sleep(stall_timeout / CHECKS as u32).await;
        let count = read.get();
        if count != reported && sender.control(Control::Receipt(count)).await.is_err() {
            return;
        }
        reported = count;
    }
}

/// Sends a few bytes whenever the connection has been idle for a fifth of the stall timeout, so that
/// a receipt becomes due.
pub(super) async fn probe(outbox: &Outbox, written: &Meter, stall_timeout: Duration) -> Infallible {
    loop {
        let before = written.get();
        sleep(stall_timeout / 5).await;
        if written.get() == before && outbox.unsent() == 0 {
            // The listener reads and ignores this frame.
            outbox.put_control(Control::Receipt(0));
        }
    }
}

/// Reads receipts as the dialling side, until the connection ends or stalls.
pub(super) async fn watch(
    receiver: &mut Receiver,
    written: &Meter,
    stall_timeout: Duration,
) -> Error {
    let confirmed = AtomicU64::new(0);
    let receive = async {
        loop {
            match receiver.peer_frame(&|_, _| ()).await {
                Ok(Some(Frame::Control(Control::Receipt(count)))) => {
                    confirmed.store(count, Ordering::Relaxed);
                }
                end => return end.err().unwrap_or(Error::Closed),
            }
        }
    };
    let stall = async {
        let (mut before, mut checks) = (0, 0);
        while checks < CHECKS_MAX.get() {
            let is_outstanding = written.get() > before;
            sleep(stall_timeout / CHECKS as u32).await;
            let count = confirmed.load(Ordering::Relaxed);
            checks = if is_outstanding && count == before {
                checks + 1
            } else {
                0
            };
            before = count;
        }
        let seconds = stall_timeout.as_secs();
        Error::Stalled { seconds }
    };
    tokio::select! {
        biased;
        error = receive => error,
        error = stall => error,
    }
}
