//! A retransmission timeout that adapts to how long decrees (Paxos instances) take.
//!
//! Under overload, a fixed timeout would resend messages that are merely queued at a peer, and so
//! lengthen the queue. A node cannot prevent that overload by limiting its own requests, because
//! all other nodes also send proposals to the peer.

use std::time::{Duration, Instant};

use bytes::Bytes;
use quorate::registers::{Register, State};
use quorate::timing::{PaxosTimeouts, STRETCH_MAX};

use super::Name;
use crate::environment::{Level, Levels, Tunable, elapsed, now};

/// The longest timeout, as a multiple of the shortest.
const FACTOR_MAX: Tunable = Tunable::new("growth of the resend timeout", 1, STRETCH_MAX as usize);

#[derive(Debug)]
pub(super) struct ResendTimeout {
    least: Duration,
    /// The register whose decree is being measured, and the start of the measurement.
    timed: Option<(Name, Instant)>,
    /// The result of the latest completed measurement.
    latest: Duration,
}

impl ResendTimeout {
    pub(super) fn new(least: Duration) -> Self {
        Self {
            least,
            timed: None,
            latest: Duration::ZERO,
        }
    }

    /// Returns the resend timeout. If no measurement is in progress, also starts measuring how long
    /// this register's decree takes.
    ///
    /// The timeout is the larger of two values, capped at [`Self::longest`]:
    ///
    /// * three times the latest measurement;
    /// * `least * (1 + MiB of pending requests)`, because large values take longer.
    pub(super) fn stretch(
        &mut self,
        name: &Name,
        least: Duration,
        pending_bytes: usize,
    ) -> Duration {
        self.timed.get_or_insert_with(|| (name.clone(), now()));
        let by_size = least.saturating_mul(1 + (pending_bytes >> 20) as u32);
        (3 * self.latest).max(by_size).min(self.longest())
    }

    /// Ends the measurement if its decree has finished or stalled. Called after each iteration of
    /// the event loop.
    pub(super) fn update(&mut self, state: &State<Name, Bytes>) {
        let Some((name, since)) = &self.timed else {
            return;
        };
        match (state.get(name), elapsed(*since)) {
            (Some(Register::Open(_)), took) if took < self.longest() => return,
            // Discard the measurement. A decree this slow lacks a quorum or a proposer, so its
            // duration says nothing about the load.
            (Some(Register::Open(_)), _) => {}
            (Some(Register::Chosen(_)) | None, took) => self.latest = took,
        }
        self.timed = None;
    }

    pub(super) fn add_levels(&self, levels: &mut Levels) {
        let [latest, usual] = [self.latest, self.least.max(PaxosTimeouts::default().resend)];
        let [latest, usual] = [latest, usual].map(|it| it.as_millis() as u64);
        levels.at_most(Level::TIMED_DECREE, latest, usual);
    }

    fn longest(&self) -> Duration {
        self.least.saturating_mul(FACTOR_MAX.get() as u32)
    }
}
