//! Bugs in the roles of two-phase commit, and in their use of the disk.

use quorate::mutant::unforced;
use quorate::protocol::{Effect, Input};
use quorate::two_phase_commit::{
    Decision, Message, Output, Phase, Progress, Published, Record, Rules, Standing, State, Status,
    Timer, TransactionId, Vote,
};
use quorate_actors::mutants::{Code, Mutant, in_records};
use quorate_actors::{with_constant, with_rule};

use super::TwoPhaseCommit;

type Bug = Code<TwoPhaseCommit, dyn Rules>;
type Mutants = Vec<Mutant<TwoPhaseCommit, dyn Rules>>;

/// The mutants of two-phase commit.
pub fn all() -> Vec<Mutant<TwoPhaseCommit, dyn Rules>> {
    itertools::concat([
        coordinator(),
        participant(),
        disks(),
        in_records("two-participants"),
        outputs(),
    ])
}

fn coordinator() -> Mutants {
    vec![
        with_constant!(Rules, fn epoch(u64) -> u64 = 1).named(
            "reuses-ids",
            "stability",
            "a restarted coordinator uses a transaction's id again",
        ),
        with_rule!(
            Rules,
            fn commits(&self, yes: usize, all: usize) -> bool {
                2 * yes > all
            }
        )
        .named(
            "majority-commits",
            "validity",
            "the coordinator commits once a majority has voted Yes",
        ),
        with_rule!(
            Rules,
            fn answer(&self, phase: Option<Phase>) -> Option<Decision> {
                (phase == Some(Phase::Committed)).then_some(Decision::Commit)
            }
        )
        .named(
            "presumes-nothing",
            "nobody stays in doubt",
            "the coordinator ignores inquiries about unknown transactions",
        ),
        Bug::forgetting(|timer| matches!(timer, Timer::Resend(_))).named(
            "never-resends",
            "the coordinator forgets",
            "the coordinator sends its commit only once",
        ),
        Bug::tampering(|state, input| {
            if let (State::Coordinator(own), Input::Receive { message, .. }) = (state, input)
                && let Message::Vote { transaction, .. } = message
            {
                transaction.epoch = own.epoch;
            }
        })
        .named(
            "counts-votes-of-an-earlier-run",
            "validity",
            "a restarted coordinator matches a vote by its transaction's number alone",
        )
        .at("transactions+new-epoch"),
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
        .at("two-participants"),
        with_constant!(Rules, fn deadline(usize, usize) -> Decision = Decision::Commit)
            .named(
                "missing-vote-is-yes",
                "validity",
                "a vote that times out counts as Yes",
            )
            .at("two-participants"),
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
        .at("two-participants"),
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
        .at("two-participants"),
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
        .at("two-participants"),
        with_constant!(Rules, fn forgets(usize) -> bool = true)
            .named(
                "forgets-before-all-acknowledge",
                "agreement",
                "the coordinator forgets a commit after one acknowledgement",
            )
            .at("two-participants"),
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
        .at("two-participants"),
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
        .at("three-transactions"),
        Bug::retiming(|_, input, timers, range| {
            if let Input::Receive {
                message: Message::Inquire { transaction, .. },
                ..
            } = *input
            {
                let timer = Timer::Deadline(transaction);
                timers.push((timer.clone(), Some(range(&timer))));
            }
        })
        .named(
            "inquiry-restarts-deadline",
            "nobody stays in doubt",
            "each inquiry restarts the coordinator's deadline",
        ),
        Bug::tampering(|state, input| {
            if let Input::Receive {
                from,
                message: Message::Acknowledge { transaction },
            } = input
                && let State::Coordinator(own) = state
                && let Some(Progress::Committed { unacknowledged, .. }) =
                    own.transactions.get(transaction)
                && unacknowledged.first() != Some(from)
            {
                // Change the id to an unknown transaction, so that the coordinator ignores the message.
                transaction.number = 0;
            }
        })
        .named(
            "acknowledges-in-order",
            "the coordinator forgets",
            "the coordinator ignores an acknowledgement that overtakes a lower participant's",
        )
        .at("delays"),
    ]
}

fn participant() -> Mutants {
    vec![
        with_rule!(
            Rules,
            fn in_doubt(&self, _: usize) -> Option<Decision> {
                Some(Decision::Abort)
            }
        )
        .named(
            "aborts-in-doubt",
            "agreement",
            "a participant in doubt aborts after a timeout",
        ),
        with_constant!(Rules, fn retired(TransactionId, TransactionId) -> bool = false)
            .named(
                "forgets-what-it-retired",
                "stability",
                "a participant treats a transaction that it has forgotten as a new one",
            )
            .at("transactions+second-restart"),
        with_rule!(
            Rules,
            fn retired(&self, id: TransactionId, watermark: TransactionId) -> bool {
                id <= watermark
            }
        )
        .named(
            "retires-the-watermark",
            "only decided transactions are retired",
            "a participant also refuses the oldest transaction that is still in progress",
        )
        .at("transactions+second-restart"),
        Bug::tampering(presume_abort).with_amend(forget_vote).named(
            "forgets-its-no",
            "a No vote aborts",
            "a participant votes No on an unknown transaction, and Yes once its work has arrived",
        ),
        with_constant!(Rules, fn keeps_for_peers(bool) -> bool = false)
            .named(
                "retires-before-its-peers",
                "agreement",
                "a participant forgets a commit that a peer may still ask about",
            )
            .at("transactions+cooperative"),
        Bug::tampering(|state, input| {
            if let (State::Participant(own), Input::Receive { message, .. }) = (state, input)
                && let Message::Prepare { retired_below, .. } = message
                && own
                    .statuses
                    .range(..*retired_below)
                    .any(|(_, it)| it.is_finished())
            {
                own.statuses
                    .retain(|id, it| id >= retired_below || it.is_finished());
            }
        })
        .named(
            "retires-in-doubt",
            "a participant in doubt remembers",
            "a participant that forgets finished transactions also forgets older ones in doubt",
        )
        .at("three-transactions"),
        with_constant!(Rules, fn answer_peer(Standing) -> Option<Decision> = None)
            .named(
                "ignores-its-peers",
                "a participant blocks only if all do",
                "a participant does not answer a peer in doubt",
            )
            .at("transactions+cooperative"),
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
        .at("two-participants"),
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
        .at("two-participants"),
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
        .at("two-participants"),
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
        .at("two-participants"),
        with_constant!(Rules, fn in_doubt(usize) -> Option<Decision> = Some(Decision::Commit))
            .named(
                "in-doubt-commits",
                "a prepared participant finishes only as it is told",
                "a prepared participant commits on a timeout",
            )
            .at("two-participants"),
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
        .at("three-transactions"),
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
        .at("transactions+cooperative"),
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
        .at("transactions+cooperative"),
        Bug::forgetting(|timer| matches!(timer, Timer::Inquire(_)))
            .named(
                "no-inquiry",
                "nobody stays in doubt",
                "a participant in doubt never asks for the outcome",
            )
            .at("two-participants"),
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
            .at("two-participants"),
        Bug::recovering(|_, disk| disk.statuses.retain(|_, status| status.is_finished()))
            .named(
                "promise-forgotten",
                "agreement",
                "a participant loses its prepare records in a crash",
            )
            .at("two-participants"),
        Bug::recovering(|_, disk| disk.statuses.retain(|_, status| !status.is_finished()))
            .named(
                "outcome-forgotten",
                "agreement",
                "a participant loses its outcome records in a crash",
            )
            .at("two-participants"),
        Bug::rewriting(|_, _, mut effects| {
            effects.sort_by_key(|it| matches!(it, Effect::Persist(Record::Commit { .. })));
            effects
        })
        .named(
            "commit-sent-before-logged",
            "agreement",
            "the coordinator sends Commit before logging it",
        )
        .at("two-participants"),
        Bug::rewriting(|_, _, effects| unforced(effects, |it| matches!(it, Record::Commit { .. })))
            .named(
                "decision-not-forced",
                "a new promise or commit is forced before it is sent",
                "the coordinator writes its commit record lazily",
            )
            .at("two-participants"),
        Bug::rewriting(|_, _, effects| {
            unforced(effects, |it| matches!(it, Record::Started { .. }))
        })
        .named(
            "epoch-not-forced",
            "stability",
            "the coordinator uses an epoch before it is durable",
        )
        .at("two-participants"),
        Bug::rewriting(|_, _, effects| {
            unforced(effects, |it| matches!(it, Record::Prepared { .. }))
        })
        .named(
            "promise-not-forced",
            "agreement",
            "a Yes vote is sent before the prepare record is durable",
        )
        .at("two-participants"),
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
        .at("two-participants"),
        with_constant!(Rules, fn forces_own_abort() -> bool = false)
            .named(
                "own-abort-not-forced",
                "agreement",
                "a unilateral abort is reported before it is durable",
            )
            .at("two-participants"),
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
        .at("three-transactions"),
        Bug::rewriting(|_, _, mut effects| {
            effects.retain(|it| !matches!(it, Effect::Emit(Output::Decided(_, Decision::Abort))));
            effects
        })
        .named(
            "abort-not-reported",
            "each change of a transaction is reported",
            "a process does not tell its application of an abort",
        )
        .at("two-participants"),
    ]
}

/// A participant takes an unknown transaction for an aborted one, so it votes No without a record.
fn presume_abort(state: &mut State, input: &mut Input<TwoPhaseCommit>) {
    if let (State::Participant(own), Input::Receive { message, .. }) = (state, input)
        && let Message::Prepare { transaction, .. } = *message
        && transaction >= own.watermark
    {
        let status = own.statuses.entry(transaction);
        status.or_insert(Status::Aborted);
    }
}

/// Makes that transaction unknown again after the vote.
fn forget_vote(before: &State, input: &Input<TwoPhaseCommit>, after: &mut State) {
    if let (State::Participant(before), State::Participant(after)) = (before, after)
        && let Input::Receive { message, .. } = input
        && let Message::Prepare { transaction, .. } = message
        && !before.statuses.contains_key(transaction)
    {
        after.statuses.remove(transaction);
    }
}
