//! Maps the steps of Paxos to the actions of [`PAXOS`].

use itertools::Itertools;
use quorate::paxos::{
    Ballot, Learner, Message, Output, Progress, Proposer, Record, Request, State,
};
use quorate::protocol::ProcessId;
use quorate_proofs::{Element, Evaluator, PAXOS};
use quorate_system::refinement::{AbstractState, Abstraction};
use quorate_system::{Envelope, Event, Process};

use super::application::{Clients, Value};
use super::letters::Letter;
use super::parameters::Parameters;
use super::properties::AnyPaxos;
use crate::refinable::{evaluator, number, quorums};

pub(super) struct Mapping {
    evaluator: Evaluator,
    clients: Clients,
}

/// The action of the abstract protocol that an event of the implementation corresponds to.
enum Meaning {
    Promises(ProcessId, Ballot),
    Proposes(Ballot, Value),
    Votes(ProcessId, Ballot, Value),
    Learns(Value),
}

fn meaning<P: AnyPaxos>(event: &Event<P>) -> Option<Meaning> {
    Some(match *event {
        Event::Durable(acceptor, Record::Promised { ballot }) => {
            Meaning::Promises(acceptor, ballot)
        }
        Event::Durable(acceptor, Record::Accepted { ballot, value }) => {
            Meaning::Votes(acceptor, ballot, value)
        }
        Event::Sent(
            Envelope {
                from, ref message, ..
            },
            _,
        ) => match *message {
            Message::Promise { ballot, .. } => Meaning::Promises(from, ballot),
            Message::Accept { ballot, value } => Meaning::Proposes(ballot, value),
            Message::Accepted { ballot, value } => Meaning::Votes(from, ballot, value),
            Message::Decision { value } => Meaning::Learns(value),
            Message::Prepare { .. } | Message::Rejected { .. } | Message::Inquire => return None,
        },
        Event::Told(_, Output::Chosen(value)) => Meaning::Learns(value),
        _ => return None,
    })
}

impl Mapping {
    pub fn new(parameters: &Parameters) -> Self {
        let acceptors = (Element::from(parameters.proposers)..).take(parameters.acceptors.into());
        let acceptors = acceptors.collect_vec();
        let [one, two] = [parameters.phase_1, parameters.phase_2].map(|size| match size {
            0 => quorums(&acceptors, acceptors.len() / 2 + 1),
            size => quorums(&acceptors, size.into()),
        });
        let fixed = [
            ("acceptor", acceptors),
            ("phase_1_quorum", one),
            ("phase_2_quorum", two),
        ];
        Self {
            evaluator: evaluator(PAXOS, &fixed),
            clients: super::clients(parameters),
        }
    }

    fn ballot(&self, ballot: Ballot) -> Element {
        number(self.clients.rank(ballot))
    }
}

impl<P: AnyPaxos> Abstraction<P> for Mapping {
    fn evaluator(&self) -> &Evaluator {
        &self.evaluator
    }

    fn element(&self, sort: &str, element: Element) -> String {
        if sort == "value" {
            return format!("value {:?}", Letter(element));
        }
        if sort != "ballot" {
            return format!("{sort} {element}");
        }
        let (earlier, proposers) = (element - 1, Element::from(self.clients.proposers));
        let ballot = Ballot {
            round: (earlier / proposers + 1).into(),
            proposer: ProcessId((earlier % proposers) as u16),
        };
        format!("ballot {ballot:?}")
    }

    fn observes(&self, event: &Event<P>) -> bool {
        meaning(event).is_some()
    }

    fn submitted(&self, state: &mut AbstractState<'_>, request: &Request<Value>) {
        if let Request::Propose(value) = *request {
            state.perform("request", &[value.into()]);
        }
    }

    fn happened(&self, state: &mut AbstractState<'_>, event: &Event<P>, _: &[Event<P>]) {
        match meaning(event).expect("the event is observed") {
            Meaning::Promises(acceptor, ballot) => {
                state.perform("promise", &[acceptor.0.into(), self.ballot(ballot)]);
            }
            Meaning::Proposes(ballot, value) => {
                state.perform("propose", &[self.ballot(ballot), value.into()]);
            }
            Meaning::Votes(acceptor, ballot, value) => {
                let vote = [acceptor.0.into(), self.ballot(ballot), value.into()];
                // Skip a repeated vote. The acceptor may have promised a higher ballot since, and
                // the abstract `accept` would then be disabled.
                if !state.has("vote", &vote) {
                    state.perform("accept", &vote);
                }
            }
            Meaning::Learns(value) => state.perform("learn", &[value.into()]),
        }
    }

    fn mismatch(&self, state: &AbstractState<'_>, process: &Process<P>) -> Option<&'static str> {
        let (disk, own) = (&process.durable, [process.id.0.into()]);
        let promised = disk.promised.map_or(0, |ballot| self.ballot(ballot));
        if state.tuples("left", &own).len() != promised as usize {
            return Some("An acceptor's disk has its highest promise.");
        }
        let accepted = (disk.accepted).map(|(ballot, value)| [self.ballot(ballot), value.into()]);
        if state
            .tuples("vote", &own)
            .last()
            .map(|vote| [vote[1], vote[2]])
            != accepted
        {
            return Some("An acceptor's disk has its latest vote.");
        }
        match process.state()? {
            State::Learner(Learner::Learned(value))
            | State::Proposer(Proposer {
                progress: Progress::Decided { value },
                ..
            }) if !state.has("learned", &[(*value).into()]) => {
                Some("A process holds only a learned value as its decision.")
            }
            _ => None,
        }
    }
}
