//! How long a server's timers run in each state.

use super::State;
use crate::replicated_log::{StateMachine, Timer};
use crate::timing::{Durations, LogTimeouts, Timeouts};

impl<M: StateMachine> Timeouts<State<M>, Timer> for LogTimeouts {
    fn range(&self, state: &State<M>, timer: &Timer) -> Durations {
        let range = self.of_server(timer);
        let factor = 2_u32.saturating_pow(state.leaderless.saturating_sub(1).into());
        range.start().saturating_mul(factor)..=range.end().saturating_mul(factor)
    }
}
