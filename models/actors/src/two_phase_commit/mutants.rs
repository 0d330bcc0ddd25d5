//! Bugs in the roles of two-phase commit, and in their use of the disk.

use quorate::mutant::unforced;
use quorate::protocol::{Effect, Input};
use quorate::two_phase_commit::{
    Decision, Message, Output, Phase, Progress, Published, Record, Rules, Standing, State, Timer,
    Vote,
};

use super::{Code, Mutant, with_constant, with_rule};
use crate::features::pairs;
use crate::sizes;
use crate::two_phase_commit::TwoPhaseCommit;

type Bug = Code<TwoPhaseCommit, dyn Rules>;
type Mutants = Vec<Mutant<TwoPhaseCommit, dyn Rules>>;

pub fn all() -> Mutants {
    let groups = [coordinator(), participant(), disks(), outputs()];
    groups.into_iter().flatten().collect()
}

fn coordinator() -> Mutants {
    vec![
        with_rule!(
            Rules,
            fn commits(&self, yes: usize, _: usize) -> bool {
                yes > 0
            }
        )
        .named(
            "any-yes-commits",
            "a coordinator commits only when all have voted yes",
            "the coordinator commits on the first Yes vote",
        )
        .at(sizes::TWO_PARTICIPANTS),
        with_constant!(Rules, fn deadline(usize, usize) -> Decision = Decision::Commit)
            .named(
                "missing-vote-is-yes",
                "validity",
                "a vote that times out counts as Yes",
            )
            .at(sizes::TWO_PARTICIPANTS),
        with_rule!(
            Rules,
            fn commits(&self, _: usize, _: usize) -> bool {
                false
            },
            fn deadline(&self, yes: usize, participants: usize) -> Decision {
                match yes == participants {
                    true => Decision::Commit,
                    false => Decision::Abort,
                }
            }
        )
        .named(
            "commits-at-deadline",
            "no step towards a commit is delayed (AC4)",
            "the coordinator counts the votes only at its deadline",
        )
        .at(sizes::TWO_PARTICIPANTS),
        with_rule!(
            Rules,
            fn answer(&self, phase: Option<Phase>) -> Option<Decision> {
                match phase {
                    Some(Phase::Voting) => Some(Decision::Abort),
                    _ => Published.answer(phase),
                }
            }
        )
        .named(
            "abort-while-voting",
            "agreement",
            "an inquiry is answered with Abort during the vote",
        )
        .at(sizes::TWO_PARTICIPANTS),
        with_rule!(
            Rules,
            fn answer(&self, phase: Option<Phase>) -> Option<Decision> {
                match phase {
                    None => Some(Decision::Commit),
                    _ => Published.answer(phase),
                }
            }
        )
        .named(
            "presumed-commit",
            "agreement",
            "the coordinator presumes Commit for unknown transactions",
        )
        .at(sizes::TWO_PARTICIPANTS),
        with_constant!(Rules, fn forgets(usize) -> bool = true)
            .named(
                "forgets-before-all-acknowledge",
                "agreement",
                "the coordinator forgets a commit after one acknowledgement",
            )
            .at(sizes::TWO_PARTICIPANTS),
        Bug::tampering(|state, input| {
            if let (State::Coordinator(own), Input::Receive { from, message }) = (state, input)
                && let Message::Vote { transaction, .. } = message
                && let Some(Progress::Committed { unacknowledged, .. }) =
                    own.transactions.get_mut(transaction)
            {
                unacknowledged.remove(from);
            }
        })
        .named(
            "late-vote-acknowledges",
            "a coordinator forgets a commit only when all have acknowledged it",
            "a vote that arrives again after the commit counts as an acknowledgement",
        )
        .at(sizes::TWO_PARTICIPANTS),
        Bug::rewriting(|_, _, mut effects| {
            for effect in &mut effects {
                if let Effect::Send { message, .. } = effect
                    && let Message::Prepare {
                        transaction,
                        retired_below,
                        ..
                    } = message
                {
                    *retired_below = *transaction;
                }
            }
            effects
        })
        .named(
            "retires-all-earlier",
            "a Prepare retires only finished transactions",
            "a Prepare retires every earlier transaction, even an unfinished one",
        )
        .at(sizes::THREE_TRANSACTIONS),
    ]
}

fn participant() -> Mutants {
    vec![
        with_rule!(
            Rules,
            fn vote(&self, standing: Standing) -> Option<Vote> {
                match standing {
                    Standing::Aborted => Some(Vote::Yes),
                    _ => Published.vote(standing),
                }
            }
        )
        .named(
            "yes-after-abort",
            "agreement",
            "a participant votes Yes after it has aborted",
        )
        .at(sizes::TWO_PARTICIPANTS),
        with_rule!(
            Rules,
            fn vote(&self, standing: Standing) -> Option<Vote> {
                match standing {
                    Standing::Unknown => Some(Vote::Yes),
                    _ => Published.vote(standing),
                }
            }
        )
        .named(
            "yes-without-work",
            "a participant prepares only work that it has",
            "a participant votes Yes after losing its work in a crash",
        )
        .at(sizes::TWO_PARTICIPANTS),
        with_rule!(
            Rules,
            fn vote(&self, standing: Standing) -> Option<Vote> {
                match standing {
                    Standing::Committed => Some(Vote::Yes),
                    _ => Published.vote(standing),
                }
            }
        )
        .named(
            "prepares-again",
            "a decision is never undone",
            "a repeated Prepare puts a committed participant in doubt again",
        )
        .at(sizes::TWO_PARTICIPANTS),
        with_rule!(
            Rules,
            fn vote(&self, standing: Standing) -> Option<Vote> {
                match standing {
                    Standing::Working => Some(Vote::No),
                    _ => Published.vote(standing),
                }
            }
        )
        .named(
            "no-with-work",
            "no abort without cause (AC4)",
            "a participant votes No although it could commit",
        )
        .at(sizes::TWO_PARTICIPANTS),
        with_constant!(Rules, fn in_doubt(usize) -> Option<Decision> = Some(Decision::Commit))
            .named(
                "in-doubt-commits",
                "a prepared participant finishes only as it is told",
                "a prepared participant commits on a timeout",
            )
            .at(sizes::TWO_PARTICIPANTS),
        with_rule!(
            Rules,
            fn in_doubt(&self, peers: usize) -> Option<Decision> {
                // All votes are then Yes, but the coordinator may still have aborted.
                (peers == 0).then_some(Decision::Commit)
            }
        )
        .named(
            "prepared-peers-decide",
            "agreement",
            "a lone prepared participant commits without the coordinator",
        )
        .at(sizes::THREE_TRANSACTIONS),
        with_rule!(
            Rules,
            fn answer_peer(&self, standing: Standing) -> Option<Decision> {
                match standing {
                    Standing::Prepared => Some(Decision::Commit),
                    _ => Published.answer_peer(standing),
                }
            }
        )
        .named(
            "uncertain-peer-commits",
            "a vote, decision, acknowledgement or inquiry states its sender's status",
            "a peer in doubt answers an inquiry with Commit",
        )
        .at(pairs::of_commit("transactions,cooperative")),
        with_rule!(
            Rules,
            fn answer_peer(&self, standing: Standing) -> Option<Decision> {
                match standing {
                    Standing::Prepared => Some(Decision::Abort),
                    _ => Published.answer_peer(standing),
                }
            }
        )
        .named(
            "uncertain-peer-aborts",
            "agreement",
            "a peer in doubt answers an inquiry with Abort",
        )
        .at(pairs::of_commit("transactions,cooperative")),
        Bug::forgetting(|timer| matches!(timer, Timer::Inquire(_)))
            .named(
                "no-inquiry",
                "nobody stays in doubt",
                "a participant in doubt never asks for the outcome",
            )
            .at(sizes::TWO_PARTICIPANTS),
    ]
}

fn disks() -> Mutants {
    vec![
        Bug::recovering(|_, disk| disk.committed.clear())
            .named(
                "coordinator-keeps-no-log",
                "agreement",
                "the coordinator loses its commit records in a crash",
            )
            .at(sizes::TWO_PARTICIPANTS),
        Bug::recovering(|_, disk| disk.statuses.retain(|_, status| status.is_finished()))
            .named(
                "promise-forgotten",
                "agreement",
                "a participant loses its prepare records in a crash",
            )
            .at(sizes::TWO_PARTICIPANTS),
        Bug::recovering(|_, disk| disk.statuses.retain(|_, status| !status.is_finished()))
            .named(
                "outcome-forgotten",
                "agreement",
                "a participant loses its outcome records in a crash",
            )
            .at(sizes::TWO_PARTICIPANTS),
        Bug::rewriting(|_, _, mut effects| {
            effects.sort_by_key(|it| matches!(it, Effect::Persist(Record::Commit { .. })));
            effects
        })
        .named(
            "commit-sent-before-logged",
            "agreement",
            "the coordinator sends Commit before logging it",
        )
        .at(sizes::TWO_PARTICIPANTS),
        Bug::rewriting(|_, _, effects| unforced(effects, |it| matches!(it, Record::Commit { .. })))
            .named(
                "decision-not-forced",
                "a new promise or commit is forced before it is sent",
                "the coordinator writes its commit record lazily",
            )
            .at(sizes::TWO_PARTICIPANTS),
        Bug::rewriting(|_, _, effects| {
            unforced(effects, |it| matches!(it, Record::Started { .. }))
        })
        .named(
            "epoch-not-forced",
            "stability",
            "the coordinator uses an epoch before it is durable",
        )
        .at(sizes::TWO_PARTICIPANTS),
        Bug::rewriting(|_, _, effects| {
            unforced(effects, |it| matches!(it, Record::Prepared { .. }))
        })
        .named(
            "promise-not-forced",
            "agreement",
            "a Yes vote is sent before the prepare record is durable",
        )
        .at(sizes::TWO_PARTICIPANTS),
        with_rule!(
            Rules,
            fn forces(&self, record: &Record) -> bool {
                !matches!(record, Record::Committed { .. }) && Published.forces(record)
            }
        )
        .named(
            "commit-not-forced",
            "stability",
            "a commit is acknowledged before it is durable",
        )
        .at(sizes::TWO_PARTICIPANTS),
        with_constant!(Rules, fn forces_own_abort() -> bool = false)
            .named(
                "own-abort-not-forced",
                "agreement",
                "a unilateral abort is reported before it is durable",
            )
            .at(sizes::TWO_PARTICIPANTS),
    ]
}

fn outputs() -> Mutants {
    vec![
        Bug::rewriting(|_, _, mut effects| {
            for effect in &mut effects {
                if let Effect::Emit(Output::Begun(transaction)) = effect {
                    transaction.number = 1;
                }
            }
            effects
        })
        .named(
            "repeats-the-first-id",
            "a new transaction has a new id",
            "the coordinator reports its first transaction's id for each later one",
        )
        .at(sizes::THREE_TRANSACTIONS),
        Bug::rewriting(|_, _, mut effects| {
            effects.retain(|it| !matches!(it, Effect::Emit(Output::Decided(_, Decision::Abort))));
            effects
        })
        .named(
            "abort-not-reported",
            "each change of a transaction is reported",
            "a process does not tell its application of an abort",
        )
        .at(sizes::TWO_PARTICIPANTS),
    ]
}
