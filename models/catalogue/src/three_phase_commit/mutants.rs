//! Variants of three-phase commit with deliberate bugs, which the checker must find.

use quorate::mutant::unforced;
use quorate::protocol::Effect;
use quorate::three_phase_commit::{
    Decision, Message, Published, Record, Rules, Standing, State, Termination, ThreePhaseCommit,
    Timer, Vote,
};
use quorate_actors::mutants::{self, Mutant};
use quorate_actors::{with_constant, with_rule};

use super::NON_BLOCKING;
use crate::atomic_commit;

type Effects = Vec<Effect<ThreePhaseCommit<&'static dyn Rules>>>;

/// Runs the three phases without the termination protocol, as many textbooks do.
#[derive(Clone, Copy, Debug)]
pub struct TimeoutsAlone;

impl Rules for TimeoutsAlone {
    fn coordinator_failed(&self, standing: Standing) -> Option<Decision> {
        Some(match standing {
            Standing::Committable => Decision::Commit,
            _ => Decision::Abort,
        })
    }
}

/// Injects a bug: a participant acknowledges the first `PreCommit`, but not a retransmitted one.
fn acknowledges_once(before: &State, after: &State, mut effects: Effects) -> Effects {
    let acknowledges = |effect: &Effect<_>| {
        matches!(
            effect,
            Effect::Send {
                message: Message::Acknowledge { .. },
                ..
            }
        )
    };
    if before == after {
        effects.retain(|effect| !acknowledges(effect));
    }
    effects
}

type Code = mutants::Code<ThreePhaseCommit<&'static dyn Rules>, dyn Rules>;

/// All mutants.
pub fn all() -> Vec<Mutant<ThreePhaseCommit<&'static dyn Rules>, dyn Rules>> {
    vec![
        Code::overriding(&["coordinator_failed"], &TimeoutsAlone)
            .named(
                "timeouts-alone",
                atomic_commit::AGREEMENT,
                "participants decide alone, without the termination protocol",
            )
            .at("default"),
        with_constant!(Rules, fn recovering() -> Option<Decision> = Some(Decision::Abort))
            .named(
                "recovering-aborts",
                atomic_commit::AGREEMENT,
                "a participant in doubt aborts when it recovers",
            )
            .at("recovering"),
        with_constant!(Rules, fn commits(usize, usize) -> bool = true)
            .named(
                "commits-without-acknowledgements",
                atomic_commit::AGREEMENT,
                "the coordinator commits before PreCommit is acknowledged by all",
            )
            .at("default"),
        with_rule!(
            Rules,
            fn epoch(&self, recovered: u64) -> u64 {
                recovered.max(1)
            }
        )
        .named(
            "epoch-reused",
            atomic_commit::NAMES_ARE_UNIQUE,
            "the coordinator reuses transaction ids after a restart",
        )
        .at("successive"),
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
            atomic_commit::PROMISE_NEEDS_WORK,
            "a participant votes Yes on an unknown transaction",
        )
        .at("recovering"),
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
            atomic_commit::STABILITY,
            "a participant votes Yes after it has aborted",
        )
        .at("recovering"),
        Code::rewriting(|_, _, effects| {
            unforced(effects, |record| matches!(record, Record::Prepared { .. }))
        })
        .named(
            "promise-not-forced",
            NON_BLOCKING,
            "a Yes vote is sent before the prepare record is durable",
        )
        .at("recovering"),
        Code::rewriting(|_, _, effects| {
            unforced(effects, |record| matches!(record, Record::Aborted { .. }))
        })
        .named(
            "own-abort-not-forced",
            atomic_commit::STABILITY,
            "a unilateral abort is reported before it is durable",
        )
        .at("duplicating"),
        Code::rewriting(|_, _, effects| {
            unforced(effects, |record| matches!(record, Record::Started { .. }))
        })
        .named(
            "epoch-not-forced",
            atomic_commit::NAMES_ARE_UNIQUE,
            "the coordinator uses an epoch before it is durable",
        )
        .at("successive"),
        Code::rewriting(acknowledges_once)
            .named(
                "acknowledges-once",
                NON_BLOCKING,
                "a resent PreCommit is not acknowledged",
            )
            .at("lossy"),
        Code::forgetting(|timer| matches!(timer, Timer::Resend { .. }))
            .named(
                "never-resends",
                NON_BLOCKING,
                "lost messages are never resent",
            )
            .at("lossy"),
        Code::forgetting(|timer| matches!(timer, Timer::Suspect { .. }))
            .named(
                "never-suspects",
                NON_BLOCKING,
                "no process suspects a failed coordinator",
            )
            .at("three"),
        with_rule!(
            Rules,
            fn pre_commits(&self, yes: usize, _: usize) -> bool {
                yes > 0
            }
        )
        .named(
            "any-yes-pre-commits",
            atomic_commit::VALIDITY,
            "the coordinator pre-commits on the first Yes vote",
        )
        .at("default"),
        with_constant!(Rules, fn deadline(usize, usize) -> Decision = Decision::Commit)
            .named(
                "deadline-commits",
                atomic_commit::VALIDITY,
                "the coordinator commits when the vote times out",
            )
            .at("default"),
        with_constant!(Rules, fn follows(bool) -> bool = true)
            .named(
                "failed-coordinators-obeyed",
                NON_BLOCKING,
                "a process obeys a coordinator that it suspects",
            )
            .at("recovering"),
        with_rule!(
            Rules,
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
        )
        .named(
            "committable-aborts",
            atomic_commit::AGREEMENT,
            "termination aborts despite a committable process (breaks TR4)",
        )
        .at("default"),
        with_rule!(
            Rules,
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
        )
        .named(
            "commits-over-uncertain",
            atomic_commit::AGREEMENT,
            "termination commits without a PreCommit round (breaks TR4)",
        )
        .at("three"),
        with_rule!(
            Rules,
            fn answer(&self, standing: Standing) -> Option<Decision> {
                match standing {
                    Standing::Uncertain => Some(Decision::Abort),
                    _ => Published.answer(standing),
                }
            }
        )
        .named(
            "uncertain-answers-abort",
            atomic_commit::AGREEMENT,
            "an uncertain participant answers an inquiry with Abort",
        )
        .at("recovering"),
    ]
}
