//! Bugs that need more servers or longer logs than the exhaustive checks have.

use quorate::protocol::{Input, ProcessSet};
use quorate::raft::{
    Configuration, Membership, Message, Published, Purpose, Role, Rules, Stage, Timer,
};
use quorate_actors::logs::mutants::Machine;
use quorate_actors::logs::mutants::properties::{COUNTS_RESPONSES, RESPONDS};
use quorate_actors::logs::mutants::summaries::IGNORES_CHUNKS;
use quorate_actors::mutants::stretch;
use quorate_actors::with_rule;

use super::{Bug, Mutants, Raft};

pub fn all() -> Mutants<Machine> {
    vec![
        Bug::<Machine>::retiming(|server, _, timers, _| {
            let factor = server.log.last().index.max(1) as u32;
            stretch::<Raft<Machine>>(timers, factor, |timer, _| *timer == Timer::Election);
        })
        .named(
            "backs-off-by-index",
            RESPONDS,
            "the election timeout grows with the index of the last entry",
        )
        .at("walks"),
        with_rule!(
            Rules,
            fn is_quorum(&self, voters: &Configuration, purpose: Purpose, set: ProcessSet) -> bool {
                purpose == Purpose::Leading && set.len() > 1 || voters.is_quorum(set)
            }
        )
        .named(
            "leads-with-one-follower",
            RESPONDS,
            "CheckQuorum: one follower's responses keep a leader of five in office",
        )
        .at("walks"),
        with_rule!(
            Rules,
            fn has_quorum(&self, members: Membership, purpose: Purpose, set: ProcessSet) -> bool {
                let is_enough =
                    members.stage == Stage::CatchingUp && 2 * set.len() > members.voters.len();
                purpose == Purpose::Reading && is_enough
                    || Published.has_quorum(members, purpose, set)
            }
        )
        .named(
            "learners-confirm-reads",
            "only voters confirm a read",
            "a learner counts towards the quorum of a read",
        )
        .at("walks"),
        Bug::<Machine>::amending(|before, input, after| {
            if let Input::Receive { message, .. } = input
                && let Message::Received { .. } = message
                && let (Role::Leader(old), Role::Leader(new)) = (&before.role, &mut after.role)
            {
                new.heard = old.heard;
            }
        })
        .named("ignores-chunk-responses", COUNTS_RESPONSES, IGNORES_CHUNKS)
        .at("walks"),
    ]
}
