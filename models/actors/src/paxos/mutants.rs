//! Bugs in the roles of Paxos, in its quorums, and in its use of the disk.

use quorate::mutant::unforced;
use quorate::paxos::{
    Ballot, Learner, Message, Output, Phase, Published, Quorums, Record, Request, Rules, State,
    Timer,
};
use quorate::protocol::{Data, Effect, Input, ProcessId, ProcessSet};

use super::{Code, DECIDES, Mutant, PaxosOn, with_constant, with_rule};
use crate::features::pairs;
use crate::sizes;

type Bug<V> = Code<PaxosOn<V>, dyn Rules>;
type Mutants<V> = Vec<Mutant<PaxosOn<V>, dyn Rules>>;

pub fn all<V: Data + Default>() -> Mutants<V> {
    let groups = [acceptor(), proposer(), learner(), quorums(), disks()];
    groups.into_iter().flatten().collect()
}

fn acceptor<V: Data>() -> Mutants<V> {
    vec![
        with_rule!(
            Rules,
            fn accepts(&self, promised: Option<Ballot>, _: Option<Ballot>, ballot: Ballot) -> bool {
                promised < Some(ballot)
            }
        )
        .named(
            "rejects-its-promise",
            DECIDES,
            "an acceptor rejects the ballot it promised",
        )
        .at(pairs::of_paxos("rivals,small-phase-2")),
        with_rule!(
            Rules,
            fn accepts(&self, _: Option<Ballot>, accepted: Option<Ballot>, ballot: Ballot) -> bool {
                accepted <= Some(ballot)
            }
        )
        .named(
            "compares-with-accepted",
            "agreement",
            "an acceptor checks its last accepted ballot instead of its promise",
        )
        .at(pairs::of_paxos("rivals,small-phase-2")),
        with_constant!(Rules, fn accepts(Option<Ballot>, Option<Ballot>, Ballot) -> bool = true)
            .named(
                "accepts-anything",
                "an acceptor's response states its promise and its vote",
                "an acceptor accepts every proposal",
            )
            .at(pairs::of_paxos("rivals,small-phase-2")),
        with_rule!(
            Rules,
            fn promises(&self, promised: Option<Ballot>, _: Ballot) -> bool {
                promised.is_none()
            }
        )
        .named(
            "keeps-its-first-promise",
            DECIDES,
            "an acceptor makes only one promise",
        )
        .at(pairs::of_paxos("rivals,small-phase-2")),
        with_rule!(
            Rules,
            fn promises(&self, _: Option<Ballot>, _: Ballot) -> bool {
                true
            },
            fn promised(&self, _: Phase, _: Option<Ballot>, ballot: Ballot) -> Option<Ballot> {
                Some(ballot)
            }
        )
        .named(
            "promises-any-ballot",
            "promises never decrease",
            "a late Prepare lowers an acceptor's promise",
        )
        .at(pairs::of_paxos("rivals,small-phase-2")),
        with_rule!(
            Rules,
            fn promised(
                &self,
                phase: Phase,
                before: Option<Ballot>,
                ballot: Ballot,
            ) -> Option<Ballot> {
                match phase {
                    Phase::One => before,
                    _ => Published.promised(phase, before, ballot),
                }
            }
        )
        .named(
            "promise-not-recorded",
            "agreement",
            "an acceptor does not record its promise",
        )
        .at(pairs::of_paxos("rivals,small-phase-2")),
        with_rule!(
            Rules,
            fn promised(
                &self,
                phase: Phase,
                before: Option<Ballot>,
                ballot: Ballot,
            ) -> Option<Ballot> {
                match phase {
                    Phase::Two => before,
                    _ => Published.promised(phase, before, ballot),
                }
            }
        )
        .with_diverging_disk()
        .named(
            "accepting-is-no-promise",
            "agreement",
            "accepting does not raise the promised ballot",
        )
        .at(sizes::THREE_PROPOSERS),
        with_constant!(Rules, fn reports(Ballot) -> bool = false)
            .named(
                "promise-omits-accepted",
                "agreement",
                "a promise omits the accepted value",
            )
            .at(pairs::of_paxos("rivals,small-phase-2")),
    ]
}

fn proposer<V: Data + Default>() -> Mutants<V> {
    vec![
        with_rule!(
            Rules,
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
        )
        .named(
            "two-values-in-one-ballot",
            "a Prepare has a ballot of its sender's own, which is never used again",
            "proposers share ballot numbers",
        )
        .at(pairs::of_paxos("rivals,small-phase-2")),
        with_constant!(Rules, fn gives_up(Option<Ballot>, Ballot) -> bool = true)
            .named(
                "gives-up-for-earlier-ballots",
                "a proposer gives up only a rejected ballot",
                "a stale rejection makes a proposer abandon its current ballot",
            )
            .at(pairs::of_paxos("rivals,retries")),
        with_rule!(
            Rules,
            fn adopts(&self, held: Option<Ballot>, _: Ballot, _: usize) -> bool {
                held.is_none()
            }
        )
        .named(
            "adopts-first",
            "agreement",
            "a proposer adopts the first reported value",
        )
        .at(sizes::THREE_PROPOSERS),
        with_rule!(
            Rules,
            fn adopts(&self, held: Option<Ballot>, offered: Ballot, earlier: usize) -> bool {
                match held {
                    None => earlier == 0,
                    Some(_) => Published.adopts(held, offered, earlier),
                }
            }
        )
        .named(
            "adopts-if-all-accepted",
            "agreement",
            "a proposer adopts a value only if the first promise reports one",
        )
        .at(pairs::of_paxos("rivals,small-phase-2")),
        Bug::<V>::rewriting(|_, _, mut effects| {
            for effect in &mut effects {
                if let Effect::Send { message, .. } = effect
                    && let Message::Accept { value, .. } = message
                {
                    *value = V::default();
                }
            }
            effects
        })
        .named(
            "proposes-empty-value",
            "validity",
            "a proposer sends an empty value in phase 2",
        )
        .at(pairs::of_paxos("rivals,small-phase-2")),
        Bug::<V>::forgetting(|timer| *timer == Timer::Resend)
            .named(
                "never-resends",
                DECIDES,
                "a proposer never resends lost messages",
            )
            .at(pairs::of_paxos("rivals,small-phase-2")),
        Bug::<V>::forgetting(|timer| *timer == Timer::Campaign)
            .named(
                "never-campaigns-again",
                DECIDES,
                "a rejected proposer never tries again",
            )
            .at(pairs::of_paxos("rivals,small-phase-2")),
        Bug::<V>::rewriting(|_, after, mut effects| {
            if let State::Proposer(_) = after {
                effects.retain(|it| !matches!(it, Effect::Emit(Output::Chosen(_))));
            }
            effects
        })
        .named(
            "decision-not-reported",
            "a process reports the value that it knows",
            "a proposer does not tell its application which value is chosen",
        )
        .at(pairs::of_paxos("rivals,small-phase-2")),
    ]
}

fn learner<V: Data>() -> Mutants<V> {
    vec![
        with_constant!(Rules, fn counts(Ballot, Ballot) -> bool = true)
            .named(
                "counts-across-ballots",
                "a decision rests on a quorum of equal votes",
                "a learner adds up votes from different ballots",
            )
            .at(pairs::of_paxos("rivals,small-phase-1")),
        Bug::<V>::forgetting(|timer| *timer == Timer::Inquire)
            .named(
                "never-inquires",
                DECIDES,
                "a learner never asks for a missed decision",
            )
            .at(pairs::of_paxos("rivals,small-phase-2")),
    ]
}

fn quorums<V: Data>() -> Mutants<V> {
    vec![
        with_rule!(
            Rules,
            fn is_quorum(&self, quorums: &Quorums, phase: Phase, acceptors: ProcessSet) -> bool {
                phase == Phase::One || Published.is_quorum(quorums, phase, acceptors)
            }
        )
        .named("skips-phase-1", "agreement", "a proposer skips phase 1")
        .at(pairs::of_paxos("rivals,small-phase-2")),
        with_rule!(
            Rules,
            fn is_quorum(&self, quorums: &Quorums, _: Phase, acceptors: ProcessSet) -> bool {
                acceptors.len() >= quorums.acceptors() / 2
            }
        )
        .named(
            "half-is-a-quorum",
            "an Accept has the highest vote that a quorum has reported",
            "half of the acceptors count as a quorum",
        )
        .at(pairs::of_paxos("rivals,small-phase-2")),
        with_rule!(
            Rules,
            fn is_quorum(&self, _: &Quorums, _: Phase, acceptors: ProcessSet) -> bool {
                !acceptors.is_empty()
            }
        )
        .named(
            "one-is-a-quorum",
            "agreement",
            "one acceptor counts as a quorum",
        )
        .at(pairs::of_paxos("rivals,small-phase-2")),
        with_rule!(
            Rules,
            fn is_quorum(&self, _: &Quorums, _: Phase, acceptors: ProcessSet) -> bool {
                acceptors.len() >= 2
            }
        )
        .named(
            "quorums-need-not-intersect",
            "agreement",
            "quorums need not intersect: 2 of 4 acceptors in each phase",
        )
        .at(sizes::FLEXIBLE_QUORUMS),
    ]
}

fn disks<V: Data>() -> Mutants<V> {
    vec![
        Bug::<V>::recovering(|_, disk| disk.promised = None)
            .named(
                "restart-loses-promise",
                "agreement",
                "a restart loses an acceptor's promise",
            )
            .at(pairs::of_paxos("rivals,small-phase-2")),
        Bug::<V>::recovering(|_, disk| disk.accepted = None)
            .named(
                "restart-loses-accepted",
                "agreement",
                "a restart loses an acceptor's accepted value",
            )
            .at(pairs::of_paxos("rivals,small-phase-2")),
        Bug::<V>::recovering(|_, disk| (disk.promised, disk.accepted) = (None, None))
            .named(
                "restart-loses-both",
                "agreement",
                "a restart loses an acceptor's whole state",
            )
            .at(pairs::of_paxos("rivals,small-phase-2")),
        Bug::<V>::recovering(|_, disk| disk.campaign = None)
            .named(
                "restart-reuses-ballot",
                "agreement",
                "a restarted proposer reuses a ballot",
            )
            .at(sizes::TWO_LEARNERS),
        Bug::<V>::rewriting(|_, _, effects| {
            unforced(effects, |it| matches!(it, Record::Promised { .. }))
        })
        .named(
            "promise-not-forced",
            "agreement",
            "a promise is sent before it is durable",
        )
        .at(pairs::of_paxos("rivals,lost-writes")),
        Bug::<V>::rewriting(|_, _, effects| {
            unforced(effects, |it| matches!(it, Record::Accepted { .. }))
        })
        .named(
            "acceptance-not-forced",
            "agreement",
            "an acceptance is sent before it is durable",
        )
        .at(pairs::of_paxos("rivals,lost-writes")),
        Bug::<V>::rewriting(|_, _, effects| {
            unforced(effects, |it| matches!(it, Record::Campaign { .. }))
        })
        .named(
            "ballot-not-forced",
            "a ballot, promise or vote is forced before it is sent",
            "a Prepare is sent before its ballot is durable",
        )
        .at(pairs::of_paxos("rivals,small-phase-2")),
    ]
}

/// Bugs that only a read shows.
pub fn reads() -> Mutants<char> {
    vec![
        Bug::tampering(|state, input| {
            if let (State::Learner(learner), Input::Submit(Request::Read)) = (state, input)
                && let Learner::Counting(votes) = learner
                && let Some((_, value)) = votes.values().max()
            {
                *learner = Learner::Learned(*value);
            }
        })
        .named(
            "reads-a-single-vote",
            "a decision rests on a quorum of equal votes",
            "reads return a value that only one acceptor has accepted",
        )
        .at(sizes::TWO_LEARNERS),
    ]
}
