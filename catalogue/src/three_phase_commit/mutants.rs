//! Variants of three-phase commit with deliberate bugs, which the checker must find.

use quorate::protocol::Effect;
use quorate::three_phase_commit::{
    Decision, Message, Published, Record, Rules, Standing, State, Termination, ThreePhaseCommit,
    Timer, Vote,
};

use super::names;
use crate::atomic_commit;
use crate::mutant::{self, constant_rule, not_forced, rule, sent_message, wrong_rule};

/// A mutant of three-phase commit.
pub(crate) type Mutant = mutant::Mutant<&'static dyn Rules, ThreePhaseCommit<&'static dyn Rules>>;
/// The bug that a mutant injects.
pub(crate) type Bug = crate::mutant::Bug<&'static dyn Rules, ThreePhaseCommit<&'static dyn Rules>>;

type Effects = Vec<Effect<ThreePhaseCommit<&'static dyn Rules>>>;

wrong_rule!(
    /// Runs the three phases without the termination protocol, as many textbooks do.
    pub TimeoutsAlone,
    fn coordinator_failed(&self, standing: Standing) -> Option<Decision> {
        Some(match standing {
            Standing::Committable => Decision::Commit,
            _ => Decision::Abort,
        })
    }
);

/// Injects a bug: a participant acknowledges the first `PreCommit`, but not a retransmitted one.
fn acknowledges_once(before: &State, after: &State, mut effects: Effects) -> Effects {
    let acknowledges =
        |effect: &Effect<_>| matches!(sent_message(effect), Some(Message::Acknowledge { .. }));
    if before == after {
        effects.retain(|effect| !acknowledges(effect));
    }
    effects
}

/// All mutants.
pub const MUTANTS: &[Mutant] = &[
    mutant::named("timeouts-alone")
        .summary("participants decide alone, without the termination protocol")
        .violates(atomic_commit::AGREEMENT, "default")
        .bug(TimeoutsAlone::BUG),
    mutant::named("recovering-aborts")
        .summary("a participant in doubt aborts when it recovers")
        .violates(atomic_commit::AGREEMENT, "recovering")
        .bug(constant_rule!(fn recovering() -> Option<Decision> = Some(Decision::Abort))),
    mutant::named("commits-without-acknowledgements")
        .summary("the coordinator commits before PreCommit is acknowledged by all")
        .violates(atomic_commit::AGREEMENT, "default")
        .bug(constant_rule!(fn commits(usize, usize) -> bool = true)),
    mutant::named("epoch-reused")
        .summary("the coordinator reuses transaction ids after a restart")
        .violates(atomic_commit::NAMES_ARE_UNIQUE, "successive")
        .bug(rule!(
            fn epoch(&self, recovered: u64) -> u64 {
                recovered.max(1)
            }
        )),
    mutant::named("yes-without-work")
        .summary("a participant votes Yes on an unknown transaction")
        .violates(atomic_commit::PROMISE_NEEDS_WORK, "recovering")
        .bug(rule!(
            fn vote(&self, standing: Standing) -> Option<Vote> {
                match standing {
                    Standing::Unknown => Some(Vote::Yes),
                    _ => Published.vote(standing),
                }
            }
        )),
    mutant::named("yes-after-abort")
        .summary("a participant votes Yes after it has aborted")
        .violates(atomic_commit::STABILITY, "recovering")
        .bug(rule!(
            fn vote(&self, standing: Standing) -> Option<Vote> {
                match standing {
                    Standing::Aborted => Some(Vote::Yes),
                    _ => Published.vote(standing),
                }
            }
        )),
    mutant::named("promise-not-forced")
        .summary("a Yes vote is sent before the prepare record is durable")
        .violates(names::NON_BLOCKING, "recovering")
        .bug(not_forced!(Record::Prepared { .. })),
    mutant::named("own-abort-not-forced")
        .summary("a unilateral abort is reported before it is durable")
        .violates(atomic_commit::STABILITY, "duplicating")
        .bug(not_forced!(Record::Aborted { .. })),
    mutant::named("epoch-not-forced")
        .summary("the coordinator uses an epoch before it is durable")
        .violates(atomic_commit::NAMES_ARE_UNIQUE, "successive")
        .bug(not_forced!(Record::Started { .. })),
    mutant::named("acknowledges-once")
        .summary("a resent PreCommit is not acknowledged")
        .violates(names::NON_BLOCKING, "lossy")
        .bug(Bug::Effects(acknowledges_once)),
    mutant::named("never-resends")
        .summary("lost messages are never resent")
        .violates(names::NON_BLOCKING, "lossy")
        .bug(Bug::Forgotten(|timer| {
            matches!(timer, Timer::Resend { .. })
        })),
    mutant::named("never-suspects")
        .summary("no process suspects a failed coordinator")
        .violates(names::NON_BLOCKING, "three")
        .bug(Bug::Forgotten(|timer| {
            matches!(timer, Timer::Suspect { .. })
        })),
    mutant::named("any-yes-pre-commits")
        .summary("the coordinator pre-commits on the first Yes vote")
        .violates(atomic_commit::VALIDITY, "default")
        .bug(rule!(
            fn pre_commits(&self, yes: usize, _: usize) -> bool {
                yes > 0
            }
        )),
    mutant::named("deadline-commits")
        .summary("the coordinator commits when the vote times out")
        .violates(atomic_commit::VALIDITY, "default")
        .bug(constant_rule!(fn deadline(usize, usize) -> Decision = Decision::Commit)),
    mutant::named("failed-coordinators-obeyed")
        .summary("a process obeys a coordinator that it suspects")
        .violates(names::NON_BLOCKING, "recovering")
        .bug(constant_rule!(fn follows(bool) -> bool = true)),
    mutant::named("committable-aborts")
        .summary("termination aborts despite a committable process (breaks TR4)")
        .violates(atomic_commit::AGREEMENT, "default")
        .bug(rule!(
            fn terminates(
                &self,
                aborted: usize,
                committed: usize,
                committable: usize,
            ) -> Termination {
                match Published.terminates(aborted, committed, committable) {
                    Termination::PreCommit => Termination::Decide(Decision::Abort),
                    decide @ Termination::Decide(_) => decide,
                }
            }
        )),
    mutant::named("commits-over-uncertain")
        .summary("termination commits without a PreCommit round (breaks TR4)")
        .violates(atomic_commit::AGREEMENT, "three")
        .bug(rule!(
            fn terminates(
                &self,
                aborted: usize,
                committed: usize,
                committable: usize,
            ) -> Termination {
                match Published.terminates(aborted, committed, committable) {
                    Termination::PreCommit => Termination::Decide(Decision::Commit),
                    decide @ Termination::Decide(_) => decide,
                }
            }
        )),
    mutant::named("uncertain-answers-abort")
        .summary("an uncertain participant answers an inquiry with Abort")
        .violates(atomic_commit::AGREEMENT, "recovering")
        .bug(rule!(
            fn answer(&self, standing: Standing) -> Option<Decision> {
                match standing {
                    Standing::Uncertain => Some(Decision::Abort),
                    _ => Published.answer(standing),
                }
            }
        )),
];
