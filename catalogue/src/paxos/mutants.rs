//! Paxos mutants. Each names the property that it violates and an instance that exposes its bug.

use quorate::paxos::{Ballot, Message, Paxos, Phase, Published, Quorums, Record, Rules, Timer};
use quorate::protocol::{Effect, ProcessId, ProcessSet};
use quorate_system::mutant::Mutated;
use quorate_system::reduction::SPENT;

use super::application::Value;
use super::parameters::Parameters;
use super::{liveness, properties, protocol};
use crate::mutant::{self, constant_rule, not_forced, rule, wrong_rule};

/// The protocol type that all mutants share. A mutant either overrides a method of `Rules`, or
/// injects its bug through the `Mutated` wrapper.
pub type MutatedPaxos = Mutated<Paxos<Value, &'static dyn Rules>>;

/// The correct protocol. It has the same type as its mutants, so generic code is compiled once.
pub fn unmutated(parameters: &Parameters) -> MutatedPaxos {
    Mutated::of(protocol(parameters, &Published as &dyn Rules))
}

/// A mutant of Paxos.
pub(crate) type Mutant = mutant::Mutant<&'static dyn Rules, Paxos<Value, &'static dyn Rules>>;
/// The bug that a mutant injects.
pub type Bug = crate::mutant::Bug<&'static dyn Rules, Paxos<Value, &'static dyn Rules>>;

impl Mutant {
    /// Builds the protocol with this mutant's bug.
    pub(crate) fn protocol(&self, parameters: &Parameters) -> MutatedPaxos {
        self.bug
            .put_into(|wrong| protocol(parameters, wrong.unwrap_or(&Published)))
    }
}

wrong_rule!(
    /// One acceptor is a quorum.
    pub(crate) OneIsEnough,
    fn is_quorum(&self, _: &Quorums, _: Phase, acceptors: ProcessSet) -> bool {
        !acceptors.is_empty()
    }
);

/// All mutants.
pub const MUTANTS: &[Mutant] = &[
    mutant::named("rejects-its-promise")
        .summary("an acceptor rejects the ballot it promised")
        .violates(properties::CHOSEN, "two-ballots")
        .bug(rule!(
            fn accepts(&self, promised: Option<Ballot>, _: Option<Ballot>, ballot: Ballot) -> bool {
                promised < Some(ballot)
            }
        )),
    mutant::named("compares-with-accepted")
        .summary("an acceptor checks its last accepted ballot instead of its promise")
        .violates(properties::CHOSEN_ONCE, "two-ballots")
        .bug(rule!(
            fn accepts(&self, _: Option<Ballot>, accepted: Option<Ballot>, ballot: Ballot) -> bool {
                accepted <= Some(ballot)
            }
        )),
    mutant::named("accepts-anything")
        .summary("an acceptor accepts every proposal")
        .violates(properties::CHOSEN_ONCE, "two-ballots")
        .bug(constant_rule!(fn accepts(Option<Ballot>, Option<Ballot>, Ballot) -> bool = true)),
    mutant::named("promises-once")
        .summary("an acceptor makes only one promise")
        .violates(properties::ADOPTS, "two-ballots")
        .bug(rule!(
            fn promises(&self, promised: Option<Ballot>, _: Ballot) -> bool {
                promised.is_none()
            }
        )),
    mutant::named("promise-not-recorded")
        .summary("an acceptor does not record its promise")
        .violates(properties::CHOSEN_ONCE, "two-ballots")
        .bug(rule!(
            fn promised(
                &self,
                phase: Phase,
                before: Option<Ballot>,
                ballot: Ballot,
            ) -> Option<Ballot> {
                match phase {
                    Phase::One => before,
                    Phase::Two => Published.promised(phase, before, ballot),
                }
            }
        )),
    mutant::named("accepting-is-no-promise")
        .summary("accepting does not raise the promised ballot")
        .violates(properties::CHOSEN_ONCE, "default")
        .bug(rule!(
            fn promised(
                &self,
                phase: Phase,
                before: Option<Ballot>,
                ballot: Ballot,
            ) -> Option<Ballot> {
                match phase {
                    Phase::One => Published.promised(phase, before, ballot),
                    Phase::Two => before,
                }
            }
        )),
    mutant::named("promise-omits-accepted")
        .summary("a promise omits the accepted value")
        .violates(properties::CHOSEN_ONCE, "two-ballots")
        .bug(constant_rule!(fn reports(Ballot) -> bool = false)),
    mutant::named("counts-earlier-promises")
        .summary("a proposer counts promises for earlier ballots")
        .violates(SPENT, "two")
        .bug(constant_rule!(fn counts_promise(Option<Ballot>, Ballot) -> bool = true)),
    mutant::named("gives-up-for-earlier-ballots")
        .summary("a stale rejection makes a proposer abandon its current ballot")
        .violates(SPENT, "two")
        .bug(constant_rule!(fn gives_up(Option<Ballot>, Ballot) -> bool = true)),
    mutant::named("adopts-first")
        .summary("a proposer adopts the first reported value")
        .violates(properties::CHOSEN_ONCE, "default")
        .bug(rule!(
            fn adopts(&self, held: Option<Ballot>, _: Ballot, _: usize) -> bool {
                held.is_none()
            }
        )),
    mutant::named("adopts-lowest")
        .summary("a proposer adopts the lowest ballot's value")
        .violates(properties::CHOSEN_ONCE, "default")
        .bug(rule!(
            fn adopts(&self, held: Option<Ballot>, offered: Ballot, _: usize) -> bool {
                held.is_none_or(|held| offered < held)
            }
        )),
    mutant::named("adopts-if-all-accepted")
        .summary("a proposer adopts a value only if the first promise reports one")
        .violates(properties::CHOSEN_ONCE, "three-two-ballots")
        .bug(rule!(
            fn adopts(&self, held: Option<Ballot>, offered: Ballot, earlier: usize) -> bool {
                match held {
                    None => earlier == 0,
                    Some(_) => Published.adopts(held, offered, earlier),
                }
            }
        )),
    mutant::named("skips-phase-1")
        .summary("a proposer skips phase 1")
        .violates(properties::CHOSEN_ONCE, "two-ballots")
        .bug(rule!(
            fn is_quorum(&self, quorums: &Quorums, phase: Phase, acceptors: ProcessSet) -> bool {
                phase == Phase::One || Published.is_quorum(quorums, phase, acceptors)
            }
        )),
    mutant::named("two-values-in-one-ballot")
        .summary("proposers share ballot numbers")
        .violates(properties::ONE_VALUE_A_BALLOT, "two-ballots")
        .bug(rule!(
            fn ballot(
                &self,
                last: Option<Ballot>,
                heard: Option<Ballot>,
                proposer: ProcessId,
            ) -> Ballot {
                Ballot {
                    proposer: ProcessId(0),
                    ..Published.ballot(last, heard, proposer)
                }
            }
        )),
    mutant::named("half-is-a-quorum")
        .summary("half of the acceptors count as a quorum")
        .violates(properties::AGREEMENT, "two-learners")
        .bug(rule!(
            fn is_quorum(&self, quorums: &Quorums, _: Phase, acceptors: ProcessSet) -> bool {
                acceptors.len() >= quorums.acceptors() / 2
            }
        )),
    mutant::named("one-is-a-quorum")
        .summary("one acceptor counts as a quorum")
        .violates(properties::AGREEMENT, "two-learners")
        .bug(OneIsEnough::BUG),
    mutant::named("quorums-need-not-intersect")
        .summary("quorums need not intersect: 2 of 4 acceptors in each phase")
        .violates(properties::CHOSEN_ONCE, "flexible")
        .bug(rule!(
            fn is_quorum(&self, _: &Quorums, _: Phase, acceptors: ProcessSet) -> bool {
                acceptors.len() >= 2
            }
        )),
    mutant::named("restart-loses-promise")
        .summary("a restart loses an acceptor's promise")
        .violates(properties::CHOSEN_ONCE, "crash")
        .bug(Bug::Recovered(|_, durable| durable.promised = None)),
    mutant::named("restart-loses-accepted")
        .summary("a restart loses an acceptor's accepted value")
        .violates(properties::CHOSEN_ONCE, "crash")
        .bug(Bug::Recovered(|_, durable| durable.accepted = None)),
    mutant::named("restart-loses-both")
        .summary("a restart loses an acceptor's whole state")
        .violates(properties::CHOSEN_ONCE, "crash")
        .bug(Bug::Recovered(|_, durable| {
            durable.promised = None;
            durable.accepted = None;
        })),
    mutant::named("restart-reuses-ballot")
        .summary("a restarted proposer reuses a ballot")
        .violates(properties::ONE_VALUE_A_BALLOT, "crash-any")
        .bug(Bug::Recovered(|_, durable| durable.campaign = None)),
    mutant::named("promise-not-forced")
        .summary("a promise is sent before it is durable")
        .violates(properties::ANSWERS_ARE_DURABLE, "buffered")
        .bug(not_forced!(Record::Promised { .. })),
    mutant::named("acceptance-not-forced")
        .summary("an acceptance is sent before it is durable")
        .violates(properties::ANSWERS_ARE_DURABLE, "buffered")
        .bug(not_forced!(Record::Accepted { .. })),
    mutant::named("counts-across-ballots")
        .summary("a learner adds up votes from different ballots")
        .violates(properties::LEARNED_IS_CHOSEN, "three-two-ballots")
        .bug(constant_rule!(fn counts(Ballot, Ballot) -> bool = true)),
    mutant::named("learns-from-one")
        .summary("reads return a value that only one acceptor has accepted")
        .violates(properties::LINEARIZABLE, "register")
        .bug(OneIsEnough::BUG),
    mutant::named("proposes-empty-value")
        .summary("a proposer sends an empty value in phase 2")
        .violates(properties::VALIDITY, "two-ballots")
        .bug(Bug::Effects(|_, _, mut effects| {
            for effect in &mut effects {
                if let Effect::Send {
                    message: Message::Accept { value, .. },
                    ..
                } = effect
                {
                    *value = 0;
                }
            }
            effects
        })),
    mutant::named("never-resends")
        .summary("a proposer never resends lost messages")
        .violates(liveness::PROGRESS, "back-off-asynchronous")
        .bug(Bug::Forgotten(|timer| *timer == Timer::Resend)),
    mutant::named("never-campaigns-again")
        .summary("a rejected proposer never tries again")
        .violates(liveness::PROGRESS, "back-off-asynchronous")
        .bug(Bug::Forgotten(|timer| *timer == Timer::Campaign)),
    mutant::named("never-inquires")
        .summary("a learner never asks for a missed decision")
        .violates(liveness::PROGRESS_OF_LEADER, "leader-recovering")
        .bug(Bug::Forgotten(|timer| *timer == Timer::Inquire)),
];
