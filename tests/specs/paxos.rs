//! `Paxos.tla` and the actor model of Paxos.

use std::ops::Range;

use quorate::paxos::{
    Acceptor, Ballot, Durable, Learner, Message, Output, Progress, Proposer, Record, Request,
    State as Memory, Vote,
};
use quorate::protocol::{ProcessId, ProcessSet};
use quorate_actors::adapter::{self, Code, MessageOf};
use quorate_actors::paxos::{Chosen, Paxos, QuorumSizes, Size, check};
use quorate_checker::Liveness;
use quorate_checker::check::AnyModel;
use quorate_engine::search::actors::erased::Action;
use stateright::actor::Id;

use super::deliveries::may_arrive;
use super::instance::Instance;
use super::spec::{Changed, Named, Spec, named};
use super::state::{State, Variables};
use super::translator::{Translator, process};
use super::value::{Fields, Value, process_id};

/// A property that the model does not claim, so that the checkers also agree on a violation.
const WITHOUT_QUORUM: &str = "a proposal leads to a decision, even without a quorum";

/// `Paxos.tla`.
pub struct PaxosSpec;

impl Spec for PaxosSpec {
    const NAME: &'static str = "Paxos";

    const MATTERS_IN: &'static [(&'static str, &'static str)] = &[
        ("Propose", "lossy"),
        ("Campaign", "rounds"),
        ("CountPromise", "lossy"),
        ("GiveUp", "rounds"),
        ("Resend", "lossy"),
        ("Phase1b", "lossy"),
        ("Phase2b", "lossy"),
        ("CountVote", "lossy"),
        ("Learn", "lossy"),
        ("Inquire", "restarts"),
        ("Answer", "restarts"),
        ("Flush", "live-one"),
        ("Crash", "live-one"),
        ("Recover", "live-one"),
        ("Drop", "lossy"),
    ];

    const FAIRNESS_MATTERS_IN: &'static [(&'static str, &'static str, &'static str)] = &[
        ("Receive", "live-one", "Decides"),
        ("Campaign", "live-one", "Decides"),
        ("Resend", "live-one", "Decides"),
        ("Inquire", "live-one", "Learns"),
        ("Flush", "live-one", "Decides"),
    ];

    const CHANGED: &'static [Changed] = &[
        Changed::without("one promise of a quorum")
            .replaces("HavePromised(S) == Cardinality(S) >= Quorum1")
            .by("HavePromised(S) == Cardinality(S) + 1 >= Quorum1")
            .violates("Refines", "flexible-duel"),
        Changed::without("the votes that promises report")
            .replaces("THEN <<Promise(a, m.from, m.bal, LastVote(a))>>")
            .by("THEN <<Promise(a, m.from, m.bal, NoVote)>>")
            .violates("Refines", "flexible-duel"),
        Changed::without("giving way to what promises report")
            .replaces("decree == IF adopted = NoVote THEN Proposal(p) ELSE adopted.val")
            .by("decree == Proposal(p)")
            .violates("Refines", "flexible-duel"),
        Changed::without("keeping promises")
            .replaces("accepts == m.bal >= maxBal[a]")
            .by("accepts == TRUE")
            .violates("Refines", "flexible-duel"),
        Changed::without("a campaign's being above what it has heard of")
            .replaces("NextBallot(p, Max(lastTried[p], progress[p].heard))")
            .by("NextBallot(p, lastTried[p])")
            .differs_in("four-ballots"),
        Changed::without("preferring the vote in the highest ballot")
            .replaces("IF m.vote.bal > k.adopted.bal THEN m.vote")
            .by("IF k.adopted = NoVote THEN m.vote")
            .differs_in("adopting"),
        Changed::without("giving up in phase 2")
            .replaces("progress[p].status \\in {\"trying\", \"polling\"}\n  IN")
            .by("progress[p].status = \"trying\"\n  IN")
            .differs_in("rounds"),
        Changed::without("accepting's being a promise")
            .replaces("IN  /\\ m.type = \"Accept\"\n      /\\ maxBal' = [maxBal EXCEPT ![a] = Max(@, m.bal)]")
            .by("IN  /\\ m.type = \"Accept\"\n      /\\ UNCHANGED maxBal")
            .differs_in("one"),
        Changed::without("counting votes of one ballot only")
            .replaces("next[a] = next[m.from]}")
            .by("next[a].val = m.val}")
            .differs_in("duel"),
        Changed::without("telling whoever still asks acceptors")
            .replaces("React(m, <<>>, <<Decision(l, Owner(m.bal), outcome[l])>>)")
            .by("React(m, <<>>, <<>>)")
            .differs_in("lossy"),
    ];

    const STEPS: &'static [&'static str] = &["Refines"];

    fn check(instance: &Instance) -> Box<dyn AnyModel> {
        assert_eq!(instance.count("Learners"), 1, "the model has one learner");
        let roles = Rendering::of(instance);
        let count = |name| u8::try_from(instance.count(name)).expect("few processes");
        let ballots = instance.number("BallotsMax");
        let quorums = QuorumSizes::new(instance.number("Quorum1"), instance.number("Quorum2"));
        let mut size = Size::default();
        size.proposers = count("Proposers");
        size.acceptors = count("Acceptors");
        size.quorums = Some(quorums);
        size.ballots = ballots.div_ceil(size.proposers);
        size.early_timers = instance.flag("Inquiries");
        size.lost_writes = instance.lost_writes();
        let mut check = check(size, Code::default());
        if instance.properties == ["DecidesWithoutQuorum"] {
            let decides = Liveness::eventually_always(WITHOUT_QUORUM, |running| {
                running.iter().all(|(_, state)| !is_undecided(state))
            });
            let acceptors = roles.acceptors.clone().map(usize::from);
            check = check.liveness(decides.tolerating(acceptors.len(), acceptors));
        }
        // `size.ballots` counts whole rounds, and the last one may be incomplete here.
        Box::new(check.bound(move |state| match state {
            Memory::Proposer(it) => roles.number(it.ballot()) <= ballots.into(),
            Memory::Acceptor(_) | Memory::Learner(_) => true,
        }))
    }

    fn allows(instance: &Instance, action: &Action) -> bool {
        let Action::Deliver { src, dst, msg } = action else {
            return true;
        };
        let adapter::Message::Peer(message) = msg.revealed::<MessageOf<Paxos>>() else {
            return true;
        };
        let (spec, from, to) = (Rendering::of(instance), process(*src), process(*dst));
        may_arrive(
            instance,
            spec.message(from, to, message),
            spec.id(from),
            spec.id(to),
        )
    }

    fn render(instance: &Instance, state: &State<'_>) -> Variables {
        Rendering::of(instance).state(state)
    }

    fn safety(_: &Instance) -> Vec<Named> {
        named(&[("Agreement", "agreement"), ("Validity", "validity")])
    }

    fn liveness(_: &Instance) -> Vec<Named> {
        named(&[
            ("Decides", "a proposed value leads to a decision"),
            ("Survives", "one running proposer is enough"),
            ("Learns", "a chosen value is learned"),
            ("DecidesWithoutQuorum", WITHOUT_QUORUM),
        ])
    }
}

/// Whether this is a proposer that has a proposal, but knows no decision.
fn is_undecided(state: &Memory<char>) -> bool {
    let Memory::Proposer(proposer) = state else {
        return false;
    };
    !matches!(proposer.progress, Progress::Idle | Progress::Decided { .. })
}

/// Who has which role.
struct Rendering {
    proposers: Range<u16>,
    acceptors: Range<u16>,
    learners: Range<u16>,
}

impl Rendering {
    fn of(instance: &Instance) -> Self {
        let first_acceptor = instance.count("Proposers");
        let first_learner = first_acceptor + instance.count("Acceptors");
        Self {
            proposers: 0..first_acceptor,
            acceptors: first_acceptor..first_learner,
            learners: first_learner..first_learner + instance.count("Learners"),
        }
    }

    fn state(&self, state: &State<'_>) -> Variables {
        // What a process that is down knows is what it knew before it first started.
        let knows = |id: ProcessId| state.memory::<Memory<char>>(Id::from(id.index())).cloned();
        let proposer = |id| match knows(id) {
            Some(Memory::Proposer(proposer)) => proposer,
            None => Proposer::default(),
            other => panic!("{id:?} is no proposer: {other:?}"),
        };
        let acceptor = |id| match knows(id) {
            Some(Memory::Acceptor(acceptor)) => acceptor,
            None => Acceptor::default(),
            other => panic!("{id:?} is no acceptor: {other:?}"),
        };
        let learner = |id| match knows(id) {
            Some(Memory::Learner(learner)) => learner,
            None => Learner::default(),
            other => panic!("{id:?} is no learner: {other:?}"),
        };
        let proposers = || self.proposers.clone().map(ProcessId);
        let acceptors = || self.acceptors.clone().map(ProcessId);
        let learners = || self.learners.clone().map(ProcessId);
        let informed = || proposers().chain(learners());
        let last_vote = |id| self.vote(acceptor(id).accepted);
        let outcome = |id: ProcessId| match self.proposers.contains(&id.0) {
            true => match proposer(id).progress {
                Progress::Decided { value } => Some(value),
                _ => None,
            },
            false => match learner(id) {
                Learner::Learned(value) => Some(value),
                Learner::Counting(_) => None,
            },
        };
        let told = state.history::<Chosen>().iter().map(|it| self.value(*it));
        let variables = [
            (
                "lastTried",
                each(proposers(), |id| self.last_tried(id, proposer(id).campaign)),
            ),
            (
                "progress",
                each(proposers(), |id| self.progress(&proposer(id).progress)),
            ),
            (
                "maxBal",
                each(acceptors(), |id| self.ballot(acceptor(id).promised)),
            ),
            ("maxVBal", each(acceptors(), |id| last_vote(id).0)),
            ("maxVal", each(acceptors(), |id| last_vote(id).1)),
            (
                "votes",
                each(learners(), |id| {
                    let learner = learner(id);
                    each(acceptors(), |acceptor| self.heard(&learner, acceptor))
                }),
            ),
            (
                "outcome",
                each(informed(), |id| {
                    outcome(id).map_or(NOTHING, |it| self.value(it))
                }),
            ),
            ("told", Value::set(told)),
            ("stable", false.into()),
        ];
        self.variables(state, variables)
    }

    /// The model proposes A, B and so on, and the spec counts down to 1.
    fn value(&self, letter: char) -> Value {
        (u64::from(self.proposers.end) - (u64::from(letter) - u64::from('A'))).into()
    }

    /// A ballot's number.
    fn number(&self, ballot: Option<Ballot>) -> u64 {
        let Some(Ballot { round, proposer }) = ballot else {
            return 0;
        };
        (round - 1) * u64::from(self.proposers.end) + u64::from(proposer.0) + 1
    }

    fn ballot(&self, ballot: Option<Ballot>) -> Value {
        self.number(ballot).into()
    }

    /// The ballot of a vote, and the value.
    fn vote(&self, vote: Option<Vote<char>>) -> (Value, Value) {
        match vote {
            Some((ballot, voted)) => (self.ballot(Some(ballot)), self.value(voted)),
            None => (NOTHING, NOTHING),
        }
    }

    fn vote_record(&self, vote: Option<Vote<char>>) -> Value {
        let (bal, val) = self.vote(vote);
        Value::record([("bal", bal), ("val", val)])
    }

    /// A proposer's last ballot. What it proposes is always the same.
    fn last_tried(&self, of: ProcessId, campaign: Option<Vote<char>>) -> Value {
        campaign.map_or(NOTHING, |(ballot, proposal)| {
            self.campaign(of, ballot, proposal)
        })
    }

    fn campaign(&self, of: ProcessId, ballot: Ballot, proposal: char) -> Value {
        assert_eq!(u32::from(proposal), u32::from('A') + u32::from(of.0));
        self.ballot(Some(ballot))
    }

    fn progress(&self, progress: &Progress<char>) -> Value {
        let (mut promised, mut vote) = (ProcessSet::default(), None);
        let (mut decree, mut above) = (NOTHING, None);
        let status = match progress {
            Progress::Idle | Progress::Decided { .. } => "idle",
            Progress::Preparing { promises, adopted } => {
                (promised, vote) = (*promises, *adopted);
                "trying"
            }
            Progress::Accepting { value: asked } => {
                decree = self.value(*asked);
                "polling"
            }
            Progress::Waiting { heard } => {
                above = Some(*heard);
                "waiting"
            }
        };
        Value::record([
            ("status", status.into()),
            ("promises", Value::set(promised.iter().map(process_id))),
            ("adopted", self.vote_record(vote)),
            ("decree", decree),
            ("heard", self.ballot(above)),
        ])
    }

    /// What a learner has heard of an acceptor.
    fn heard(&self, learner: &Learner<char>, acceptor: ProcessId) -> Value {
        self.vote_record(match learner {
            Learner::Counting(votes) => votes.get(&acceptor).copied(),
            Learner::Learned(_) => None,
        })
    }
}

impl Translator<Paxos> for Rendering {
    const HAS_LAZY_RECORDS: bool = false;

    fn disk(&self, of: ProcessId, durable: &Durable<char>) -> Value {
        let (max_v_bal, max_val) = self.vote(durable.accepted);
        Value::record([
            ("lastTried", self.last_tried(of, durable.campaign)),
            ("maxBal", self.ballot(durable.promised)),
            ("maxVBal", max_v_bal),
            ("maxVal", max_val),
        ])
    }

    fn output(&self, of: ProcessId, output: &Output<char>) -> Value {
        let Output::Chosen(chosen) = output else {
            panic!("the spec has no {output:?}");
        };
        Value::record([
            ("type", "Output".into()),
            ("from", process_id(of)),
            ("val", self.value(*chosen)),
        ])
    }

    fn record(&self, of: ProcessId, record: &Record<char>) -> Value {
        match record {
            Record::Campaign { ballot, proposal } => Value::record([
                ("type", "Campaign".into()),
                ("bal", self.campaign(of, *ballot, *proposal)),
            ]),
            Record::Promised { ballot } => Value::record([
                ("type", "Promised".into()),
                ("bal", self.ballot(Some(*ballot))),
            ]),
            Record::Accepted {
                ballot,
                value: voted,
            } => Value::record([
                ("type", "Accepted".into()),
                ("bal", self.ballot(Some(*ballot))),
                ("val", self.value(*voted)),
            ]),
        }
    }

    fn request(&self, _: ProcessId, request: &Request<char>) -> (&'static str, Fields) {
        let Request::Propose(proposed) = request else {
            panic!("the spec has no {request:?}");
        };
        ("Propose", vec![("val", self.value(*proposed))])
    }

    fn message(
        &self,
        _: ProcessId,
        _: ProcessId,
        message: &Message<char>,
    ) -> (&'static str, Fields) {
        let ballot = |ballot: &Ballot| self.ballot(Some(*ballot));
        match message {
            Message::Prepare { ballot: asked } => ("Prepare", vec![("bal", ballot(asked))]),
            Message::Promise {
                ballot: promised,
                accepted,
            } => (
                "Promise",
                vec![
                    ("bal", ballot(promised)),
                    ("vote", self.vote_record(*accepted)),
                ],
            ),
            Message::Accept {
                ballot: asked,
                value: proposed,
            } => (
                "Accept",
                vec![("bal", ballot(asked)), ("val", self.value(*proposed))],
            ),
            Message::Accepted {
                ballot: cast,
                value: voted,
            } => (
                "Accepted",
                vec![("bal", ballot(cast)), ("val", self.value(*voted))],
            ),
            Message::Rejected {
                ballot: rejected,
                promised,
            } => (
                "Rejected",
                vec![("bal", ballot(rejected)), ("promised", ballot(promised))],
            ),
            Message::Decision { value: chosen } => ("Decision", vec![("val", self.value(*chosen))]),
            Message::Inquire => ("Inquire", vec![]),
        }
    }
}

/// No ballot, and no value.
const NOTHING: Value = Value::Integer(0);

/// A function of these processes.
fn each(processes: impl Iterator<Item = ProcessId>, value: impl Fn(ProcessId) -> Value) -> Value {
    Value::function(processes.map(|id| (process_id(id), value(id))))
}
