//! How long each timer runs.

use super::{Register, State, Timer};
use crate::paxos;
use crate::protocol::Data;
use crate::timing::{Durations, PaxosTimeouts, Timeouts, exactly};

impl<K: Data, V: Data> Timeouts<State<K, V>, Timer<K>> for PaxosTimeouts {
    fn range(&self, state: &State<K, V>, timer: &Timer<K>) -> Durations {
        let Timer::Decree { key, role, timer } = timer else {
            return exactly(self.resend);
        };
        match (*timer == paxos::Timer::Campaign).then(|| state.get(key)) {
            Some(Some(Register::Open(decree))) => self.range(decree.role(*role), timer),
            _ => self.of_round(0, *timer),
        }
    }
}
