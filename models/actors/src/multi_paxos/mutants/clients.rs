//! Bugs in the reads and sessions of Multi-Paxos.

use quorate::multi_paxos::{Output, Rules, State};
use quorate::protocol::Effect;
use quorate::replicated_log::{self, ClientId, Index, Request, StateMachine};
use quorate_actors::logs::mutants::properties::LINEARIZABLE;
use quorate_actors::{with_constant, wrong_rule};

use super::super::assertions as asserted;
use super::{Bug, Effects, Mutants};

pub fn all<M: StateMachine>() -> Mutants<M> {
    vec![
        Bug::<M>::overriding(ReadsBeforeRecovery::RULE, &ReadsBeforeRecovery)
            .named(
                "reads-before-recovery",
                LINEARIZABLE,
                "a new leader serves reads before it has applied the recovered slots",
            )
            .at("reads"),
        with_constant!(Rules, fn may_use(ClientId, ClientId) -> bool = true)
            .named(
                "lets-strangers-in",
                asserted::APPLIES,
                "any client can use a session that it guesses",
            )
            .at("stranger"),
        Bug::<M>::rewriting(drops_reads)
            .named(
                "drops-pending-reads",
                asserted::READS,
                "a deposed leader neither answers nor refuses its pending reads",
            )
            .at("reads"),
    ]
}

fn drops_reads<M: StateMachine>(_: &State<M>, _: &State<M>, mut all: Effects<M>) -> Effects<M> {
    all.retain(|effect| {
        !matches!(
            effect,
            Effect::Emit(Output::Common(replicated_log::Output::Refused {
                request: Request::Read(_),
                ..
            }))
        )
    });
    all
}

wrong_rule!(ReadsBeforeRecovery for multi_paxos:
    fn read_slot(&self, commit: Index, _: Index) -> Index {
        commit
    }
);
