//! Bugs in Raft's leadership transfers.

use quorate::protocol::Effect;
use quorate::raft::{Index, Message, Rules, State, StateMachine};
use quorate_actors::{with_constant, wrong_rule};

use super::super::assertions::names;
use super::{Bug, Effects, IgnoresVotedFor, Mutants, each_sent, leader, unsent};

pub fn all<M: StateMachine>() -> Mutants<M> {
    vec![
        Bug::<M>::overriding(IgnoresVotedFor::RULE, &IgnoresVotedFor)
            .named(
                "ignores-voted-for",
                "Election Safety",
                "a server votes for both the target of a transfer and its rival",
            )
            .at("transfer"),
        Bug::<M>::overriding(TransferSkipsLogCheck::RULE, &TransferSkipsLogCheck)
            .named(
                "transfer-skips-log-check",
                names::VOTES,
                "votes in a leadership transfer skip the comparison of logs",
            )
            .at("transfer+heartbeats"),
        with_constant!(Rules, fn may_take_over(Index, Index) -> bool = true)
            .named(
                "hands-over-early",
                names::REPLICATES,
                "a leader transfers to a lagging server",
            )
            .at("transfer"),
        Bug::rewriting(tells_once)
            .named(
                "hands-over-once",
                names::HANDS_OVER,
                "a leader never resends a lost TimeoutNow",
            )
            .at("transfer"),
        Bug::rewriting(compares_with_length)
            .named(
                "transfer-compares-length",
                names::HANDS_OVER,
                "a transfer compares the match index with the log's length",
            )
            .at("transfer"),
        Bug::rewriting(asks_as_others_do)
            .named(
                "no-vote-in-transfer",
                names::TAKES_OVER,
                "followers deny votes to the target of a transfer",
            )
            .at("transfer"),
    ]
}

/// The leader sends `TimeoutNow` only in the step in which a target with its whole log is found.
fn tells_once<M: StateMachine>(
    before: &State<M>,
    after: &State<M>,
    effects: Effects<M>,
) -> Effects<M> {
    let ready_target = |server: &State<M>| {
        let leader = leader(server)?;
        let target = leader.transfer?.to?;
        (leader.progress[target].matched == server.log.last().index).then_some(target)
    };
    let mut effects = unsent(effects, |it| matches!(it, Message::TimeoutNow { .. }));
    if let (None, Some(to)) = (ready_target(before), ready_target(after)) {
        let message = Message::TimeoutNow { term: after.term };
        effects.push(Effect::Send { to, message });
    }
    effects
}

/// After a compaction, a log's length is less than its last index.
fn compares_with_length<M: StateMachine>(
    _: &State<M>,
    after: &State<M>,
    mut effects: Effects<M>,
) -> Effects<M> {
    if let Some(leader) = leader(after) {
        let length = after.log.entries().count() as Index;
        effects.retain(|effect| match effect {
            Effect::Send {
                to,
                message: Message::TimeoutNow { .. },
            } => leader.progress[*to].matched == length,
            _ => true,
        });
    }
    effects
}

/// The target sends an ordinary `RequestVote`, which servers that follow the old leader ignore.
fn asks_as_others_do<M: StateMachine>(
    _: &State<M>,
    _: &State<M>,
    effects: Effects<M>,
) -> Effects<M> {
    each_sent(effects, |message| {
        if let Message::RequestVoteInTransfer { term, last } = *message {
            *message = Message::RequestVote { term, last };
        }
    })
}

wrong_rule!(TransferSkipsLogCheck for raft:
    fn compares_logs_in_transfer(&self) -> bool {
        false
    }
);
