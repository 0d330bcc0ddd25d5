//! Maps Multi-Paxos, restricted to one slot, to the actions of single-decree [`PAXOS`].
//!
//! A server must store each promise or vote on disk before sending it. The mapping performs the
//! abstract action at the write or at the send, whichever comes first. If a faulty server sends
//! first, the abstract state gets ahead of the disk, and the check reports a mismatch.

use itertools::Itertools;
use quorate::multi_paxos::{Ballot, Message, Output, Record, Slot};
use quorate::protocol::ProcessId;
use quorate::replicated_log::{Entries, Entry, Proposal, Register, Request};
use quorate_proofs::{Element, Evaluator, PAXOS};
use quorate_system::refinement::{AbstractState, Abstraction};
use quorate_system::{Event, Process};

use super::Paxos;
use super::parameters::Parameters;
use crate::raft::value_of;
use crate::refinable::{evaluator, number, quorums};

pub(super) struct Mapping {
    evaluator: Evaluator,
    servers: u64,
    slot: Slot,
}

/// An event of Multi-Paxos, seen as an event of the single-decree Paxos for `Mapping::slot`.
enum Meaning {
    Promises(ProcessId, Ballot),
    Proposes(Ballot, Element),
    Votes(ProcessId, Ballot, Element),
    Acknowledges(ProcessId, Ballot),
    Learns(Element),
}

impl Mapping {
    pub fn new(parameters: &Parameters) -> Self {
        let servers = (0..parameters.servers).map(Element::from).collect_vec();
        let majorities = quorums(&servers, servers.len() / 2 + 1);
        let fixed = [
            ("acceptor", servers),
            ("phase_1_quorum", majorities.clone()),
            ("phase_2_quorum", majorities),
        ];
        Self {
            evaluator: evaluator(PAXOS, &fixed),
            servers: parameters.servers.into(),
            slot: parameters.slot,
        }
    }

    /// Finds the ballot and value for `self.slot` in `entries`, which start at slot `after + 1`.
    fn vote(&self, after: Slot, entries: &Entries<u8>) -> Option<(Ballot, Element)> {
        let mut votes = (entries.batches())
            .flat_map(|batch| batch.iter().map(|entry| (batch.term(), value_of(entry))));
        votes.nth(usize::try_from(self.slot.checked_sub(after + 1)?).ok()?)
    }

    fn meaning(&self, event: &Event<Paxos>) -> Option<Meaning> {
        Some(match event {
            Event::Durable(server, Record::Promised { ballot, .. }) => {
                Meaning::Promises(*server, *ballot)
            }
            Event::Durable(server, Record::Accepted { after, entries }) => {
                let (ballot, value) = self.vote(*after, entries)?;
                Meaning::Votes(*server, ballot, value)
            }
            Event::Sent(envelope, _) => match &envelope.message {
                Message::Prepare { ballot, .. }
                | Message::PrepareHolding { ballot, .. }
                | Message::Promise { ballot, .. }
                | Message::Compacted { ballot, .. } => Meaning::Promises(envelope.from, *ballot),
                Message::Accept {
                    ballot,
                    after,
                    entries,
                    ..
                } => Meaning::Proposes(*ballot, self.vote(*after, entries)?.1),
                Message::Accepted {
                    ballot, through, ..
                } if *through >= self.slot => Meaning::Acknowledges(envelope.from, *ballot),
                _ => return None,
            },
            Event::Told(_, Output::Chosen { first, entries }) => {
                Meaning::Learns(self.vote(first - 1, entries)?.1)
            }
            _ => return None,
        })
    }
}

fn propose(state: &mut AbstractState<'_>, ballot: Ballot, value: Element) {
    if !state.has("proposal", &[number(ballot), value]) {
        state.perform("propose", &[number(ballot), value]);
    }
}

impl Abstraction<Paxos> for Mapping {
    fn evaluator(&self) -> &Evaluator {
        &self.evaluator
    }

    fn element(&self, sort: &str, element: Element) -> String {
        format!("{sort} {}", element + Element::from(sort == "acceptor"))
    }

    fn observes(&self, event: &Event<Paxos>) -> bool {
        self.meaning(event).is_some()
    }

    fn submitted(&self, state: &mut AbstractState<'_>, request: &Request<Register>) {
        let Request::Propose(proposals) = request else {
            return;
        };
        for proposal in proposals {
            let entry = match *proposal {
                Proposal::Command { origin, command } => Entry::Command { origin, command },
                Proposal::OpenSession { client, ticket } => Entry::OpenSession {
                    client,
                    ticket,
                    sessions_max: 0,
                },
            };
            state.perform("request", &[value_of(&entry)]);
        }
    }

    fn happened(&self, state: &mut AbstractState<'_>, event: &Event<Paxos>, _: &[Event<Paxos>]) {
        match self.meaning(event).expect("the event is observed") {
            Meaning::Promises(server, ballot) => {
                state.perform("promise", &[server.0.into(), number(ballot)]);
            }
            Meaning::Proposes(ballot, value) => propose(state, ballot, value),
            Meaning::Votes(server, ballot, value) => {
                // In abstract Paxos, a proposal must precede the votes for it. A real leader may
                // store its own vote before it sends the proposal. So if the voter is the leader of
                // this ballot, perform the proposal first.
                if (ballot - 1) % self.servers == u64::from(server.0) {
                    propose(state, ballot, value);
                }
                state.perform("accept", &[server.0.into(), number(ballot), value]);
            }
            // A faulty server may send `Accepted` before it stores its vote. The leader still
            // counts that vote, so add the vote to the abstract state.
            //
            // Skip this once the slot's value has been learned. The slot may then be committed, and
            // a correct server acknowledges committed slots without voting again.
            Meaning::Acknowledges(server, ballot) => {
                let voter = [server.0.into(), number(ballot)];
                if !state.has("vote", &voter) && !state.has("learned", &[]) {
                    let proposal = state.tuples("proposal", &voter[1..]).first();
                    let value = proposal.map_or(0, |it| it[1]);
                    state.perform("accept", &[voter[0], voter[1], value]);
                }
            }
            Meaning::Learns(value) => state.perform("learn", &[value]),
        }
    }

    fn mismatch(&self, state: &AbstractState<'_>, server: &Process<Paxos>) -> Option<&'static str> {
        let (disk, own) = (&server.durable, [server.id.0.into()]);
        if state.tuples("left", &own).len() as u64 != disk.promised {
            return Some("An acceptor's disk has its highest promise.");
        }
        if self.slot <= disk.log.before() {
            return (!state.has("learned", &[])).then_some("A snapshot covers only chosen slots.");
        }
        let stored = disk.log.votes().find(|(slot, ..)| *slot == self.slot);
        let stored = stored.map(|(_, ballot, entry)| [number(ballot), value_of(entry)]);
        let latest = state.tuples("vote", &own).last().map(|it| [it[1], it[2]]);
        (stored != latest).then_some("An acceptor's disk has its latest vote.")
    }
}
