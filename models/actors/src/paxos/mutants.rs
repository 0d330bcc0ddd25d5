//! Bugs in the roles of Paxos, in its quorums, and in its use of the disk.

use std::time::Duration;

use quorate::mutant::unforced;
use quorate::paxos::{
    Ballot, Learner, Message, Output, Phase, Published, Quorums, Record, Request, Rules, State,
    Timer,
};
use quorate::protocol::{Effect, Input, ProcessId, ProcessSet};
use quorate_actors::mutants::{Code, Mutant, forget, in_records, received, stretch};
use quorate_actors::{with_constant, with_rule};

use super::Paxos;

const DECIDES: &str = "a proposed value leads to a decision";

type Bug = Code<Paxos, dyn Rules>;
type Mutants = Vec<Mutant<Paxos, dyn Rules>>;

/// The mutants of Paxos.
pub fn all() -> Vec<Mutant<Paxos, dyn Rules>> {
    itertools::concat([
        proposer(),
        acceptor(),
        learner(),
        quorums(),
        disks(),
        in_records("retries+restarts"),
    ])
}

fn proposer() -> Mutants {
    vec![
        with_constant!(Rules, fn adopts(Option<Ballot>, Ballot, usize) -> bool = false).named(
            "keeps-own-value",
            "agreement",
            "a proposer ignores the values that promises report",
        ),
        Bug::tampering(|_, input| {
            if let Input::Receive {
                message: Message::Promise { ballot, accepted },
                ..
            } = input
            {
                accepted.get_or_insert((*ballot, char::default()));
            }
        })
        .named(
            "adopts-a-default",
            "validity",
            "a promise without a vote reports a default value",
        ),
        with_rule!(
            Rules,
            fn adopts(&self, held: Option<Ballot>, offered: Ballot, _: usize) -> bool {
                held.is_none_or(|held| offered < held)
            }
        )
        .named(
            "adopts-the-lowest-vote",
            "agreement",
            "a proposer adopts the vote of the lowest ballot",
        )
        .at("three-proposers"),
        with_constant!(Rules, fn counts_promise(Option<Ballot>, Ballot) -> bool = true)
            .named(
                "counts-old-promises",
                "agreement",
                "a proposer counts a promise for its earlier ballot",
            )
            .at("rivals+retries"),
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
        .at("rivals+small-phase-2"),
        with_constant!(Rules, fn gives_up(Option<Ballot>, Ballot) -> bool = true)
            .named(
                "gives-up-for-earlier-ballots",
                "a proposer gives up only a rejected ballot",
                "a stale rejection makes a proposer abandon its current ballot",
            )
            .at("rivals+retries"),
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
        .at("three-proposers"),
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
        .at("rivals+small-phase-2"),
        Bug::rewriting(|_, _, mut effects| {
            for effect in &mut effects {
                if let Effect::Send { message, .. } = effect
                    && let Message::Accept { value, .. } = message
                {
                    *value = char::default();
                }
            }
            effects
        })
        .named(
            "proposes-empty-value",
            "validity",
            "a proposer sends an empty value in phase 2",
        )
        .at("rivals+small-phase-2"),
        Bug::forgetting(|timer| *timer == Timer::Resend)
            .named(
                "never-resends",
                DECIDES,
                "a proposer never resends lost messages",
            )
            .at("rivals+small-phase-2"),
        Bug::forgetting(|timer| *timer == Timer::Campaign)
            .named(
                "never-campaigns-again",
                DECIDES,
                "a rejected proposer never tries again",
            )
            .at("rivals+small-phase-2"),
        Bug::rewriting(|_, after, mut effects| {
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
        .at("rivals+small-phase-2"),
        Bug::retiming(|_, _, timers, _| {
            stretch::<Paxos>(timers, 10, |timer, _| *timer == Timer::Campaign);
        })
        .named(
            "long-back-off",
            DECIDES,
            "a rejected proposer waits ten times as long as its settings say",
        ),
        Bug::retiming(|_, input, timers, _| {
            if let Some(Message::Rejected { .. }) = received(input) {
                timers.retain(|(timer, range)| *timer != Timer::Campaign || range.is_none());
            }
        })
        .named(
            "gives-up-when-rejected",
            "one running proposer is enough",
            "a rejected proposer sets no timer, and relies on its rival",
        ),
        Bug::retiming(|_, _, timers, _| {
            let at_once = Duration::from_millis(1);
            for range in timers
                .iter_mut()
                .filter(|it| it.0 == Timer::Campaign)
                .flat_map(|it| &mut it.1)
            {
                *range = at_once..=at_once;
            }
        })
        .named(
            "no-back-off",
            DECIDES,
            "a rejected proposer starts its next ballot at once",
        )
        .at("delays"),
    ]
}

fn acceptor() -> Mutants {
    vec![
        with_rule!(
            Rules,
            fn promises(&self, promised: Option<Ballot>, ballot: Ballot) -> bool {
                promised < Some(ballot)
            }
        )
        .named(
            "promises-once",
            DECIDES,
            "an acceptor does not repeat a promise that was lost",
        ),
        // An acceptor has no timers, so it ignores this input.
        Bug::tampering(|state, input| {
            if let (State::Acceptor(_), Input::Receive { message, .. }) = (state, &input)
                && *message == Message::Inquire
            {
                *input = Input::Timeout(Timer::Inquire);
            }
        })
        .named(
            "ignores-inquiries",
            "a chosen value is learned",
            "an acceptor does not repeat its vote for a learner that asks",
        ),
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
        .at("rivals+small-phase-2"),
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
        .at("rivals+small-phase-2"),
        with_constant!(Rules, fn accepts(Option<Ballot>, Option<Ballot>, Ballot) -> bool = true)
            .named(
                "accepts-anything",
                "an acceptor's response states its promise and its vote",
                "an acceptor accepts every proposal",
            )
            .at("rivals+small-phase-2"),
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
        .at("rivals+small-phase-2"),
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
        .at("rivals+small-phase-2"),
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
        .at("rivals+small-phase-2"),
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
        .at("three-proposers"),
        with_constant!(Rules, fn reports(Ballot) -> bool = false)
            .named(
                "promise-omits-accepted",
                "agreement",
                "a promise omits the accepted value",
            )
            .at("rivals+small-phase-2"),
    ]
}

fn learner() -> Mutants {
    vec![
        with_constant!(Rules, fn counts(Ballot, Ballot) -> bool = true)
            .named(
                "counts-across-ballots",
                "a decision rests on a quorum of equal votes",
                "a learner adds up votes from different ballots",
            )
            .at("rivals+small-phase-1"),
        Bug::forgetting(|timer| *timer == Timer::Inquire)
            .named(
                "never-inquires",
                DECIDES,
                "a learner never asks for a missed decision",
            )
            .at("rivals+small-phase-2"),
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
        .at("two-learners"),
    ]
}

fn quorums() -> Mutants {
    vec![
        with_rule!(
            Rules,
            fn is_quorum(&self, quorums: &Quorums, _: Phase, set: ProcessSet) -> bool {
                set.len() == quorums.acceptors()
            }
        )
        .named(
            "needs-all-acceptors",
            DECIDES,
            "a quorum needs every acceptor",
        ),
        with_rule!(
            Rules,
            fn is_quorum(&self, quorums: &Quorums, phase: Phase, acceptors: ProcessSet) -> bool {
                phase == Phase::One || Published.is_quorum(quorums, phase, acceptors)
            }
        )
        .named("skips-phase-1", "agreement", "a proposer skips phase 1")
        .at("rivals+small-phase-2"),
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
        .at("rivals+small-phase-2"),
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
        .at("rivals+small-phase-2"),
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
        .at("flexible-quorums"),
        with_rule!(
            Rules,
            fn is_quorum(&self, quorums: &Quorums, _: Phase, acceptors: ProcessSet) -> bool {
                quorums.is_quorum(Phase::One, acceptors)
            }
        )
        .named(
            "uses-phase-1-quorums",
            "agreement",
            "a value is chosen once a quorum of phase 1 has voted for it",
        )
        .at("rivals+small-phase-1"),
        with_rule!(
            Rules,
            fn is_quorum(&self, quorums: &Quorums, _: Phase, acceptors: ProcessSet) -> bool {
                quorums.is_quorum(Phase::Two, acceptors)
            }
        )
        .named(
            "uses-phase-2-quorums",
            "agreement",
            "a proposer ends phase 1 once a quorum of phase 2 has promised",
        )
        .at("rivals+small-phase-2"),
    ]
}

fn disks() -> Mutants {
    vec![
        Bug::tampering(forget).named("no-storage", "agreement", "a restart loses the disk"),
        Bug::recovering(|_, disk| disk.promised = None)
            .named(
                "restart-loses-promise",
                "agreement",
                "a restart loses an acceptor's promise",
            )
            .at("rivals+small-phase-2"),
        Bug::recovering(|_, disk| disk.accepted = None)
            .named(
                "restart-loses-accepted",
                "agreement",
                "a restart loses an acceptor's accepted value",
            )
            .at("rivals+small-phase-2"),
        Bug::recovering(|_, disk| (disk.promised, disk.accepted) = (None, None))
            .named(
                "restart-loses-both",
                "agreement",
                "a restart loses an acceptor's whole state",
            )
            .at("rivals+small-phase-2"),
        Bug::recovering(|_, disk| disk.campaign = None)
            .named(
                "restart-reuses-ballot",
                "agreement",
                "a restarted proposer reuses a ballot",
            )
            .at("two-learners"),
        Bug::rewriting(|_, _, effects| {
            unforced(effects, |it| matches!(it, Record::Promised { .. }))
        })
        .named(
            "promise-not-forced",
            "agreement",
            "a promise is sent before it is durable",
        )
        .at("rivals+lost-writes"),
        Bug::rewriting(|_, _, effects| {
            unforced(effects, |it| matches!(it, Record::Accepted { .. }))
        })
        .named(
            "acceptance-not-forced",
            "agreement",
            "an acceptance is sent before it is durable",
        )
        .at("rivals+lost-writes"),
        Bug::rewriting(|_, _, effects| {
            unforced(effects, |it| matches!(it, Record::Campaign { .. }))
        })
        .named(
            "ballot-not-forced",
            "a ballot, promise or vote is forced before it is sent",
            "a Prepare is sent before its ballot is durable",
        )
        .at("rivals+small-phase-2"),
    ]
}
