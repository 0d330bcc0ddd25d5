//! Mutants of the ledger. Each must violate a given property in a given instance. See also
//! [`crate::two_phase_commit::mutants`] and [`crate::three_phase_commit::mutants`].

use crate::mutant::Bug;
use quorate::ledger::{Ledger, Message, Output, Record};
use quorate::protocol::{Effect, Protocol};
use quorate::two_phase_commit::{self, TwoPhaseCommit};

use super::names::{AGREEMENT, ATOMIC, HAS_WORK, UNLOCKS, UP_TO_DATE};
use crate::mutant;

/// A mutant of the ledger that uses two-phase commit.
pub type Mutant = mutant::Mutant<(), Ledger<TwoPhaseCommit>>;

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

/// All mutants.
pub const MUTANTS: &[Mutant] = &[
    mutant::named("work-not-written")
        .summary("a shard does not log its pending changes")
        .violates(HAS_WORK, "default")
        .bug(Bug::Effects(without_work)),
    mutant::named("applied-not-written")
        .summary("a shard does not log that it applied a transfer")
        .violates(HAS_WORK, "default")
        .bug(Bug::Effects(without_applied)),
    mutant::named("balance-in-doubt-told")
        .summary("a shard reports the balance of a locked account")
        .violates(UP_TO_DATE, "read")
        .bug(Bug::Effects(tells_what_is_in_doubt)),
    mutant::named("told-before-decided")
        .summary("a client is answered before the decision is durable")
        .violates(ATOMIC, "default")
        .bug(Bug::Effects(tells_early)),
    mutant::named("abandons-while-voting")
        .summary("the coordinator sends Abandon after it requests a commit")
        .violates(AGREEMENT, "default")
        .bug(Bug::Effects(abandons_while_voting)),
    mutant::named("commit-record-omits-shard")
        .summary("the commit record omits one shard of the transaction")
        .violates(HAS_WORK, "default")
        .bug(Bug::Effects(omits_a_shard)),
    mutant::named("never-times-out")
        .summary("no timer is set, so a lost message leaves an account locked")
        .violates(UNLOCKS, "default")
        .bug(Bug::Forgotten(|_| true)),
];
