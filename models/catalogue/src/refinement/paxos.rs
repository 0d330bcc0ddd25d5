//! Maps the steps of Paxos to the actions of [`PAXOS`].

use itertools::Itertools;
use quorate::paxos::{
    Ballot, Durable, Learner, Message, Output, Progress, Proposer, Request, Rules, State,
};
use quorate::protocol::ProcessId;
use quorate_actors::adapter::{Code, names};
use quorate_actors::paxos::{self, Paxos, QuorumSizes, Size};
use quorate_actors::shown;
use quorate_checker::check::AnyModel;
use quorate_proofs::{Element, PAXOS};

use super::LEARNS;
use super::check::{Variation, refining};
use super::history::{AbstractState, Abstraction, Mapping};
use super::{evaluator, number, quorums};

pub fn check(size: Size, code: Code<Paxos, dyn Rules>) -> Box<dyn AnyModel> {
    let original = paxos::check(size, code);
    let names = names(&original.model().actor_model().actors);
    let mapping = PaxosMapping::new(size, names.clone());
    refining(
        &original,
        mapping,
        Variation::default(),
        move |_, state, _| {
            let name = |process: ProcessId| names[process.index()].clone();
            state.map_or_else(Vec::new, |it| shown::paxos::facts(&name, it))
        },
    )
}

struct PaxosMapping {
    abstraction: Abstraction,
    proposers: u64,
}

impl PaxosMapping {
    fn new(size: Size, names: Vec<String>) -> Self {
        let proposers = Element::from(size.proposers);
        let acceptors = (proposers..).take(size.acceptors.into()).collect_vec();
        let majority = size.acceptors / 2 + 1;
        let sizes = size.quorums.unwrap_or(QuorumSizes::new(majority, majority));
        let fixed = [
            ("phase_1_quorum", quorums(&acceptors, sizes.phase_1.into())),
            ("phase_2_quorum", quorums(&acceptors, sizes.phase_2.into())),
            ("acceptor", acceptors),
        ];
        let name = move |sort: &str, element: Element| match (sort, element.checked_sub(1)) {
            ("acceptor", _) => names[element as usize].clone(),
            ("value", _) => format!("value {:?}", char::from_u32(element).unwrap_or_default()),
            ("ballot", Some(earlier)) => {
                let ballot = Ballot {
                    round: (earlier / proposers + 1).into(),
                    proposer: ProcessId((earlier % proposers) as u16),
                };
                format!("ballot {ballot:?}")
            }
            _ => format!("{sort} {element}"),
        };
        Self {
            abstraction: Abstraction {
                evaluator: evaluator(PAXOS, &fixed),
                process_sort: "acceptor",
                name: Box::new(name),
                witnesses: vec![LEARNS],
            },
            proposers: proposers.into(),
        }
    }

    /// Numbers the ballots from 1, in their order.
    fn ballot(&self, ballot: Ballot) -> Element {
        number(ballot.round.saturating_sub(1) * self.proposers + u64::from(ballot.proposer.0) + 1)
    }

    fn vote(
        &self,
        state: &mut AbstractState<'_>,
        acceptor: ProcessId,
        ballot: Ballot,
        value: char,
    ) {
        let vote = [acceptor.0.into(), self.ballot(ballot), value.into()];
        // Skip a repeated vote. The acceptor may have promised a higher ballot since, and the
        // abstract `accept` would then be disabled.
        if !state.has("vote", &vote) {
            state.perform("accept", &vote);
        }
    }
}

pub fn learn(state: &mut AbstractState<'_>, value: Element) {
    state.perform("learn", &[value]);
    state.reach(LEARNS);
}

/// Compares the promise and the vote on an acceptor's disk with the abstract state. A vote is
/// `[ballot, value]`.
pub fn acceptor_mismatch(
    state: &AbstractState<'_>,
    acceptor: ProcessId,
    promised: Element,
    vote: Option<[Element; 2]>,
) -> Option<&'static str> {
    let own = [acceptor.0.into()];
    if state.tuples("left", &own).len() != promised as usize {
        return Some("An acceptor's disk has its highest promise.");
    }
    let latest = state.tuples("vote", &own).last().map(|it| [it[1], it[2]]);
    (vote != latest).then_some("An acceptor's disk has its latest vote.")
}

impl Mapping for PaxosMapping {
    type Protocol = Paxos;
    /// The value that a process takes to be chosen.
    type Memory = Option<char>;

    fn abstraction(&self) -> &Abstraction {
        &self.abstraction
    }

    fn submitted(&self, state: &mut AbstractState<'_>, request: &Request<char>) {
        if let Request::Propose(value) = *request {
            state.perform("request", &[value.into()]);
        }
    }

    fn stored(
        &self,
        state: &mut AbstractState<'_>,
        acceptor: ProcessId,
        _: &Durable<char>,
        disk: &Durable<char>,
    ) {
        if let Some((ballot, value)) = disk.accepted {
            self.vote(state, acceptor, ballot, value);
        }
        if let Some(ballot) = disk.promised {
            state.perform("promise", &[acceptor.0.into(), self.ballot(ballot)]);
        }
    }

    fn sent(
        &self,
        state: &mut AbstractState<'_>,
        from: ProcessId,
        _: ProcessId,
        message: &Message<char>,
    ) {
        match *message {
            Message::Promise { ballot, .. } => {
                state.perform("promise", &[from.0.into(), self.ballot(ballot)]);
            }
            Message::Accept { ballot, value } => {
                state.perform("propose", &[self.ballot(ballot), value.into()]);
            }
            Message::Accepted { ballot, value } => self.vote(state, from, ballot, value),
            Message::Decision { value } => learn(state, value.into()),
            Message::Prepare { .. } | Message::Rejected { .. } | Message::Inquire => {}
        }
    }

    fn emitted(&self, state: &mut AbstractState<'_>, _: ProcessId, output: &Output<char>) {
        if let Output::Chosen(value) = *output {
            learn(state, value.into());
        }
    }

    fn disk_mismatch(
        &self,
        state: &AbstractState<'_>,
        process: ProcessId,
        disk: &Durable<char>,
    ) -> Option<&'static str> {
        let promised = disk.promised.map_or(0, |ballot| self.ballot(ballot));
        let vote = (disk.accepted).map(|(ballot, value)| [self.ballot(ballot), value.into()]);
        acceptor_mismatch(state, process, promised, vote)
    }

    fn memory(state: &State<char>) -> Option<char> {
        match *state {
            State::Learner(Learner::Learned(value))
            | State::Proposer(Proposer {
                progress: Progress::Decided { value },
                ..
            }) => Some(value),
            _ => None,
        }
    }

    fn memory_mismatch(
        &self,
        state: &AbstractState<'_>,
        decision: &Option<char>,
    ) -> Option<&'static str> {
        let is_learned = state.has("learned", &[(*decision)?.into()]);
        (!is_learned).then_some("A process holds only a learned value as its decision.")
    }
}
