//! A disk that is rolled back, which must raise an alarm, and bugs that raise a false one.

use quorate::replicated_log::{Index, StateMachine};
use quorate::{multi_paxos, raft};

use super::{Code, MultiPaxos, Mutant, Raft, forget, with_constant};
use crate::alarms::NO_ALARM;
use crate::sizes;

const ROLLS_BACK: &str = "a server restarts on the oldest copy of its disk";

pub fn raft<M: StateMachine>() -> Vec<Mutant<Raft<M>, dyn raft::Rules>> {
    vec![
        Code::tampering(forget)
            .named("rolls-back-its-disk", NO_ALARM, ROLLS_BACK)
            .at(sizes::TWO_DEPLOYED_SERVERS),
        with_constant!(raft::Rules, fn is_final(Index, Index) -> bool = true)
            .named(
                "stops-at-any-conflict",
                NO_ALARM,
                "a follower raises an alarm if a leader contradicts an uncommitted entry",
            )
            .at(sizes::LOST_WRITES),
    ]
}

pub fn multi_paxos<M: StateMachine>() -> Vec<Mutant<MultiPaxos<M>, dyn multi_paxos::Rules>> {
    vec![
        Code::recovering(|_, disk| *disk = multi_paxos::Durable::default())
            .named("rolls-back-its-disk", NO_ALARM, ROLLS_BACK)
            .at(sizes::LOST_COMMITS),
    ]
}
