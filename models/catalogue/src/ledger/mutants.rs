//! Mutants of the ledger. Each must violate a given property in a given instance. See also
//! [`quorate_actors::mutants`] and [`crate::three_phase_commit::mutants`].

use quorate::ledger::{Ledger, Message, Output, Record};
use quorate::protocol::{Effect, Protocol};
use quorate::two_phase_commit::{self, TwoPhaseCommit};
use quorate_actors::mutants::{self, Mutant};

use super::{AGREEMENT, ATOMIC, HAS_WORK, UNLOCKS, UP_TO_DATE};

type State = <Ledger<TwoPhaseCommit> as Protocol>::State;
type Effects = Vec<Effect<Ledger<TwoPhaseCommit>>>;

fn without(effects: Effects, is_left_out: fn(&Effect<Ledger<TwoPhaseCommit>>) -> bool) -> Effects {
    let effects = effects.into_iter();
    effects.filter(|effect| !is_left_out(effect)).collect()
}

fn without_work(_: &State, _: &State, effects: Effects) -> Effects {
    without(effects, |effect| {
        matches!(effect, Effect::Append(Record::Work { .. }))
    })
}

fn without_applied(_: &State, _: &State, effects: Effects) -> Effects {
    without(effects, |effect| {
        matches!(effect, Effect::Append(Record::Applied { .. }))
    })
}

fn tells_what_is_in_doubt(_: &State, _: &State, mut effects: Effects) -> Effects {
    for effect in &mut effects {
        if let Effect::Emit(Output::Balance { balance, .. }) = effect {
            *balance = Ok(balance.clone().unwrap_or(0));
        }
    }
    effects
}

fn tells_early(_: &State, _: &State, mut effects: Effects) -> Effects {
    effects.sort_by_key(|effect| !matches!(effect, Effect::Emit(Output::Finished { .. })));
    effects
}

fn abandons_while_voting(_: &State, _: &State, effects: Effects) -> Effects {
    let abandon = |effect: &_| match *effect {
        Effect::Send {
            to,
            message: Message::Commitment(two_phase_commit::Message::Prepare { transaction, .. }),
        } => {
            let message = Message::Abandon { transaction };
            Some(Effect::Send { to, message })
        }
        _ => None,
    };
    let added: Effects = effects.iter().filter_map(abandon).collect();
    effects.into_iter().chain(added).collect()
}

fn omits_a_shard(_: &State, _: &State, mut effects: Effects) -> Effects {
    for effect in &mut effects {
        if let Effect::Persist(Record::Commitment(record)) = effect
            && let two_phase_commit::Record::Commit { participants, .. } = record
            && participants.len() > 1
        {
            participants.pop_last();
        }
    }
    effects
}

type Code = mutants::Code<Ledger<TwoPhaseCommit>, ()>;

/// All mutants.
pub fn all() -> Vec<Mutant<Ledger<TwoPhaseCommit>, ()>> {
    vec![
        Code::rewriting(without_work)
            .named(
                "work-not-written",
                HAS_WORK,
                "a shard does not log its pending changes",
            )
            .at("default"),
        Code::rewriting(without_applied)
            .named(
                "applied-not-written",
                HAS_WORK,
                "a shard does not log that it applied a transfer",
            )
            .at("default"),
        Code::rewriting(tells_what_is_in_doubt)
            .named(
                "balance-in-doubt-told",
                UP_TO_DATE,
                "a shard reports the balance of a locked account",
            )
            .at("read"),
        Code::rewriting(tells_early)
            .named(
                "told-before-decided",
                ATOMIC,
                "a client is answered before the decision is durable",
            )
            .at("default"),
        Code::rewriting(abandons_while_voting)
            .named(
                "abandons-while-voting",
                AGREEMENT,
                "the coordinator sends Abandon after it requests a commit",
            )
            .at("default"),
        Code::rewriting(omits_a_shard)
            .named(
                "commit-record-omits-shard",
                HAS_WORK,
                "the commit record omits one shard of the transaction",
            )
            .at("default"),
        Code::forgetting(|_| true)
            .named(
                "never-times-out",
                UNLOCKS,
                "no timer is set, so a lost message leaves an account locked",
            )
            .at("default"),
    ]
}
