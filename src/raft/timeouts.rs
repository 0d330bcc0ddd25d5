//! How long a server's timers run in each state.

use super::{Follower, Role, State};
use crate::replicated_log::{StateMachine, Timer};
use crate::timing::{Durations, LogTimeouts, Timeouts};

impl<M: StateMachine> Timeouts<State<M>, Timer> for LogTimeouts {
    fn range(&self, state: &State<M>, timer: &Timer) -> Durations {
        match state.role {
            Role::Leader(_) | Role::Follower(Follower { leader: Some(_) }) => self.of_server(timer),
            _ => {
                let terms = state.term.saturating_sub(state.log.last().term);
                let factor = 2_u32.saturating_pow(self.raft_doublings(terms));
                let election = self.election.saturating_mul(factor);
                Self { election, ..*self }.of_server(timer)
            }
        }
    }
}
