//! How long each timer runs.

use super::{State, Timer};
use crate::timing::{Durations, PaxosTimeouts, Timeouts, exactly};

impl PaxosTimeouts {
    pub(crate) fn of_round(&self, round: u64, timer: Timer) -> Durations {
        match timer {
            Timer::Campaign => {
                let doublings = round.saturating_sub(1).min(Self::DOUBLINGS_MAX.into());
                let least = self.campaign.saturating_mul(1 << doublings);
                least..=least.saturating_mul(2)
            }
            Timer::Resend | Timer::Inquire => exactly(self.resend),
        }
    }
}

/// The round of a proposer's latest ballot, or 0 if there is no such ballot.
fn round<V>(state: &State<V>) -> u64 {
    match state {
        State::Proposer(proposer) => proposer.ballot().map_or(0, |it| it.round),
        State::Acceptor(_) | State::Learner(_) => 0,
    }
}

impl<V> Timeouts<State<V>, Timer> for PaxosTimeouts {
    fn range(&self, state: &State<V>, timer: &Timer) -> Durations {
        self.of_round(round(state), *timer)
    }
}
