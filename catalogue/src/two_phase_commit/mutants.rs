//! Versions of two-phase commit with deliberate bugs, which the checker must detect.

use quorate::protocol::{Effect, ProcessId};
use quorate::two_phase_commit::{
    COORDINATOR, Decision, Durable, Phase, Published, Record, Rules, Standing, Timer,
    TransactionId, TwoPhaseCommit, Vote,
};
use quorate_system::mutant::Mutated;

use super::parameters::Parameters;
use super::{liveness, properties, protocol};
use crate::atomic_commit;
use crate::mutant::{self, constant_rule, not_forced, rule};

/// The protocol type that all mutants share. A mutant either overrides a method of `Rules`, or
/// injects its bug through the `Mutated` wrapper.
pub type MutatedTwoPhaseCommit = Mutated<TwoPhaseCommit<&'static dyn Rules>>;

/// The correct protocol. It has the same type as its mutants, so generic code is compiled once.
pub fn unmutated(parameters: &Parameters) -> MutatedTwoPhaseCommit {
    Mutated::of(protocol(parameters, &Published as &dyn Rules))
}

/// A mutant of two-phase commit.
pub type Mutant = mutant::Mutant<&'static dyn Rules, TwoPhaseCommit<&'static dyn Rules>>;
/// The bug that a mutant injects.
pub(crate) type Bug = crate::mutant::Bug<&'static dyn Rules, TwoPhaseCommit<&'static dyn Rules>>;

impl Mutant {
    /// Builds the protocol with this mutant's bug.
    pub fn protocol(&self, parameters: &Parameters) -> MutatedTwoPhaseCommit {
        self.bug
            .put_into(|wrong| protocol(parameters, wrong.unwrap_or(&Published)))
    }
}

type Effects = Vec<Effect<TwoPhaseCommit<&'static dyn Rules>>>;

/// Moves a coordinator's commit record after all other effects.
fn logged_last(mut effects: Effects) -> Effects {
    let is_commit = |effect: &_| matches!(effect, Effect::Persist(Record::Commit { .. }));
    effects.sort_by_key(is_commit);
    effects
}

fn coordinator_without_log(me: ProcessId, durable: &mut Durable) {
    if me == COORDINATOR {
        durable.committed.clear();
    }
}

fn participant_without_promises(me: ProcessId, durable: &mut Durable) {
    if me != COORDINATOR {
        durable.statuses.retain(|_, status| status.is_finished());
    }
}

fn participant_without_outcomes(me: ProcessId, durable: &mut Durable) {
    if me != COORDINATOR {
        durable.statuses.retain(|_, status| !status.is_finished());
    }
}

/// All mutants.
pub const MUTANTS: &[Mutant] = &[
    mutant::named("coordinator-keeps-no-log")
        .summary("the coordinator loses its commit records in a crash")
        .violates(atomic_commit::AGREEMENT, "small")
        .bug(Bug::Recovered(coordinator_without_log)),
    mutant::named("commit-sent-before-logged")
        .summary("the coordinator sends Commit before logging it")
        .violates(atomic_commit::AGREEMENT, "small-buffered")
        .bug(Bug::Effects(|_, _, effects| logged_last(effects))),
    mutant::named("forgets-before-all-acknowledge")
        .summary("the coordinator forgets a commit after one acknowledgement")
        .violates(atomic_commit::AGREEMENT, "no-crash")
        .bug(constant_rule!(fn forgets(usize) -> bool = true)),
    mutant::named("own-abort-not-forced")
        .summary("a unilateral abort is reported before it is durable")
        .violates(atomic_commit::AGREEMENT, "small-buffered")
        .bug(constant_rule!(fn forces_own_abort() -> bool = false)),
    mutant::named("outcome-forgotten-too-early")
        .summary("a late Prepare is accepted after the outcome was forgotten")
        .violates(atomic_commit::STABILITY, "successive")
        .bug(constant_rule!(fn retired(TransactionId, TransactionId) -> bool = false)),
    mutant::named("retires-despite-peers")
        .summary("a participant forgets a commit about which a peer may still inquire")
        .violates(atomic_commit::AGREEMENT, "cooperative-retiring")
        .bug(constant_rule!(fn keeps_for_peers(bool) -> bool = false)),
    mutant::named("in-doubt-aborts")
        .summary("a prepared participant aborts on a timeout")
        .violates(atomic_commit::AGREEMENT, "no-crash")
        .bug(constant_rule!(fn in_doubt(usize) -> Option<Decision> = Some(Decision::Abort))),
    mutant::named("in-doubt-commits")
        .summary("a prepared participant commits on a timeout")
        .violates(atomic_commit::VALIDITY, "no-crash")
        .bug(constant_rule!(fn in_doubt(usize) -> Option<Decision> = Some(Decision::Commit))),
    mutant::named("any-yes-commits")
        .summary("the coordinator commits on the first Yes vote")
        .violates(atomic_commit::VALIDITY, "no-crash")
        .bug(rule!(
            fn commits(&self, yes: usize, _: usize) -> bool {
                yes > 0
            }
        )),
    mutant::named("majority-commits")
        .summary("the coordinator commits on a majority of Yes votes")
        .violates(atomic_commit::VALIDITY, "no-crash-3")
        .bug(rule!(
            fn commits(&self, yes: usize, participants: usize) -> bool {
                yes > participants / 2
            }
        )),
    mutant::named("missing-vote-is-yes")
        .summary("a vote that times out counts as Yes")
        .violates(atomic_commit::VALIDITY, "no-crash")
        .bug(constant_rule!(fn deadline(usize, usize) -> Decision = Decision::Commit)),
    mutant::named("yes-after-abort")
        .summary("a participant votes Yes after it has aborted")
        .violates(atomic_commit::AGREEMENT, "no-crash")
        .bug(rule!(
            fn vote(&self, standing: Standing) -> Option<Vote> {
                match standing {
                    Standing::Aborted => Some(Vote::Yes),
                    _ => Published.vote(standing),
                }
            }
        )),
    mutant::named("prepared-peers-decide")
        .summary("a lone prepared participant commits without the coordinator")
        .violates(atomic_commit::AGREEMENT, "lone-participant")
        .bug(rule!(
            fn in_doubt(&self, peers: usize) -> Option<Decision> {
                // The bug: a prepared participant commits on its own if it is the only participant.
                // All votes are then Yes, but the coordinator may still have aborted.
                (peers == 0).then_some(Decision::Commit)
            }
        )),
    mutant::named("epoch-reused")
        .summary("the coordinator reuses transaction ids after a restart")
        .violates(atomic_commit::NAMES_ARE_UNIQUE, "successive-crash")
        .bug(rule!(
            fn epoch(&self, recovered: u64) -> u64 {
                recovered.max(1)
            }
        )),
    mutant::named("epoch-not-forced")
        .summary("the coordinator uses an epoch before it is durable")
        .violates(atomic_commit::NAMES_ARE_UNIQUE, "successive-crash")
        .bug(not_forced!(Record::Started { .. })),
    mutant::named("yes-without-work")
        .summary("a participant votes Yes after losing its work in a crash")
        .violates(atomic_commit::PROMISE_NEEDS_WORK, "small")
        .bug(rule!(
            fn vote(&self, standing: Standing) -> Option<Vote> {
                match standing {
                    Standing::Unknown => Some(Vote::Yes),
                    _ => Published.vote(standing),
                }
            }
        )),
    mutant::named("no-with-work")
        .summary("a participant votes No although it could commit")
        .violates(properties::NO_ABORT_WITHOUT_CAUSE, "failure-free")
        .bug(rule!(
            fn vote(&self, standing: Standing) -> Option<Vote> {
                match standing {
                    Standing::Working => Some(Vote::No),
                    _ => Published.vote(standing),
                }
            }
        )),
    mutant::named("abort-while-voting")
        .summary("an inquiry is answered with Abort during the vote")
        .violates(atomic_commit::AGREEMENT, "no-crash")
        .bug(rule!(
            fn answer(&self, phase: Option<Phase>) -> Option<Decision> {
                match phase {
                    Some(Phase::Voting) => Some(Decision::Abort),
                    _ => Published.answer(phase),
                }
            }
        )),
    mutant::named("presumed-commit")
        .summary("the coordinator presumes Commit for unknown transactions")
        .violates(atomic_commit::AGREEMENT, "no-crash")
        .bug(rule!(
            fn answer(&self, phase: Option<Phase>) -> Option<Decision> {
                match phase {
                    None => Some(Decision::Commit),
                    _ => Published.answer(phase),
                }
            }
        )),
    mutant::named("uncertain-peer-commits")
        .summary("a peer in doubt answers an inquiry with Commit")
        .violates(atomic_commit::VALIDITY, "cooperative-3")
        .bug(rule!(
            fn answer_peer(&self, standing: Standing) -> Option<Decision> {
                match standing {
                    Standing::Prepared => Some(Decision::Commit),
                    _ => Published.answer_peer(standing),
                }
            }
        )),
    mutant::named("uncertain-peer-aborts")
        .summary("a peer in doubt answers an inquiry with Abort")
        .violates(atomic_commit::AGREEMENT, "cooperative-2")
        .bug(rule!(
            fn answer_peer(&self, standing: Standing) -> Option<Decision> {
                match standing {
                    Standing::Prepared => Some(Decision::Abort),
                    _ => Published.answer_peer(standing),
                }
            }
        )),
    mutant::named("promise-not-forced")
        .summary("a Yes vote is sent before the prepare record is durable")
        .violates(atomic_commit::AGREEMENT, "small-buffered")
        .bug(not_forced!(Record::Prepared { .. })),
    mutant::named("commit-not-forced")
        .summary("a commit is acknowledged before it is durable")
        .violates(atomic_commit::STABILITY, "small-buffered")
        .bug(rule!(
            fn forces(&self, record: &Record) -> bool {
                !matches!(record, Record::Committed { .. }) && Published.forces(record)
            }
        )),
    mutant::named("promise-forgotten")
        .summary("a participant loses its prepare records in a crash")
        .violates(atomic_commit::AGREEMENT, "small")
        .bug(Bug::Recovered(participant_without_promises)),
    mutant::named("outcome-forgotten")
        .summary("a participant loses its outcome records in a crash")
        .violates(atomic_commit::AGREEMENT, "small")
        .bug(Bug::Recovered(participant_without_outcomes)),
    mutant::named("commit-sent-once")
        .summary("the coordinator never resends an unacknowledged Commit")
        .violates(liveness::COMMIT_FORGOTTEN, "lossy")
        .bug(Bug::Forgotten(|timer| matches!(timer, Timer::Resend(_)))),
    mutant::named("no-inquiry")
        .summary("a participant in doubt never asks for the outcome")
        .violates(liveness::IN_DOUBT_DECIDES, "lossy")
        .bug(Bug::Forgotten(|timer| matches!(timer, Timer::Inquire(_)))),
];
