//! Maps Multi-Paxos, restricted to one slot, to the actions of single-decree [`PAXOS`].

use itertools::Itertools;
use quorate::multi_paxos::{Ballot, Durable, Message, Output, Rules, Slot};
use quorate::protocol::ProcessId;
use quorate::replicated_log::{Entries, Entry, Proposal, Register, Request};
use quorate_actors::adapter::Code;
use quorate_actors::multi_paxos::{self, MultiPaxos, Size};
use quorate_actors::shown;
use quorate_checker::check::AnyModel;
use quorate_proofs::{Element, PAXOS};

use super::LEARNS;
use super::check::refining;
use super::history::{AbstractState, Abstraction, Mapping};
use super::operator::{COMPACTS, INSTALLS, Operator, TRANSFERS};
use super::paxos::{acceptor_mismatch, learn};
use super::raft::value_of;
use super::{evaluator, number, quorums};

pub fn check(
    size: Size,
    operator: Operator,
    slot: Slot,
    code: Code<MultiPaxos, dyn Rules>,
) -> Box<dyn AnyModel> {
    let servers = (0..size.servers).map(Element::from).collect_vec();
    let majorities = quorums(&servers, servers.len() / 2 + 1);
    let fixed = [
        ("acceptor", servers),
        ("phase_1_quorum", majorities.clone()),
        ("phase_2_quorum", majorities),
    ];
    let mapping = SlotMapping {
        abstraction: Abstraction {
            evaluator: evaluator(PAXOS, &fixed),
            process_sort: "acceptor",
            name: Box::new(|sort, element| match sort {
                "acceptor" => format!("server {}", element + 1),
                _ => format!("{sort} {element}"),
            }),
            witnesses: [vec![LEARNS], operator.witnesses(size.servers)].concat(),
        },
        servers: size.servers.into(),
        slot,
    };
    let (original, variation) = (
        multi_paxos::check(size, code),
        operator.variation(size.servers),
    );
    refining(&original, mapping, variation, shown::multi_paxos::of_actor)
}

struct SlotMapping {
    abstraction: Abstraction,
    servers: u64,
    slot: Slot,
}

impl SlotMapping {
    /// Finds the value for `self.slot` in `entries`, which start at slot `after + 1`.
    fn value_in(&self, after: Slot, entries: &Entries<u8>) -> Option<Element> {
        let mut values = entries.batches().flat_map(|it| it.iter().map(value_of));
        values.nth(usize::try_from(self.slot.checked_sub(after + 1)?).ok()?)
    }

    /// The ballot and the value of a server's vote, unless a snapshot has replaced it.
    fn vote_on(&self, disk: &Durable<Register>) -> Option<[Element; 2]> {
        let mut votes = disk.log.votes();
        let (_, ballot, entry) = votes.find(|(slot, ..)| *slot == self.slot)?;
        (self.slot > disk.log.before()).then(|| [number(ballot), value_of(entry)])
    }
}

fn promise(state: &mut AbstractState<'_>, server: ProcessId, ballot: Ballot) {
    state.perform("promise", &[server.0.into(), number(ballot)]);
}

fn propose(state: &mut AbstractState<'_>, ballot: Element, value: Element) {
    if !state.has("proposal", &[ballot, value]) {
        state.perform("propose", &[ballot, value]);
    }
}

/// A faulty server may send `Accepted` before it stores its vote. The leader still counts that vote,
/// so it enters the abstract state.
fn acknowledge(state: &mut AbstractState<'_>, server: ProcessId, ballot: Ballot) {
    let (server, ballot) = (server.0.into(), number(ballot));
    // Once the value is learned, the slot may be committed. A correct server acknowledges committed
    // slots without voting again.
    if !state.has("vote", &[server, ballot]) && !state.has("learned", &[]) {
        let proposal = state.tuples("proposal", &[ballot]).first();
        let value = proposal.map_or(0, |it| it[1]);
        state.perform("accept", &[server, ballot, value]);
    }
}

impl Mapping for SlotMapping {
    type Protocol = MultiPaxos;
    type Memory = ();

    fn abstraction(&self) -> &Abstraction {
        &self.abstraction
    }

    fn submitted(&self, state: &mut AbstractState<'_>, request: &Request<Register>) {
        let Request::Propose(proposals) = request else {
            return;
        };
        for proposal in proposals {
            if let Proposal::Command { origin, command } = *proposal {
                state.perform("request", &[value_of(&Entry::Command { origin, command })]);
            }
        }
    }

    fn stored(
        &self,
        state: &mut AbstractState<'_>,
        server: ProcessId,
        before: &Durable<Register>,
        after: &Durable<Register>,
    ) {
        if let Some([ballot, value]) = self.vote_on(after)
            && self.vote_on(before) != Some([ballot, value])
        {
            // In abstract Paxos, a proposal must precede the votes for it. A real leader may store
            // its own vote before it sends the proposal.
            if u64::from(ballot - 1) % self.servers == u64::from(server.0) {
                propose(state, ballot, value);
            }
            state.perform("accept", &[server.0.into(), ballot, value]);
        }
        promise(state, server, after.promised);
        if after.snapshot.is_some() {
            state.reach(COMPACTS);
        }
        if after.log.before() > before.log.last() {
            state.reach(INSTALLS);
        }
    }

    fn sent(
        &self,
        state: &mut AbstractState<'_>,
        from: ProcessId,
        _: ProcessId,
        message: &Message<Register>,
    ) {
        match *message {
            Message::Prepare { ballot, .. }
            | Message::PrepareHolding { ballot, .. }
            | Message::Promise { ballot, .. }
            | Message::Compacted { ballot, .. } => promise(state, from, ballot),
            Message::Accept {
                ballot,
                after,
                ref entries,
                ..
            } => {
                if let Some(value) = self.value_in(after, entries) {
                    propose(state, number(ballot), value);
                }
            }
            Message::Accepted {
                ballot, through, ..
            } if through >= self.slot => acknowledge(state, from, ballot),
            Message::TimeoutNow { .. } => state.reach(TRANSFERS),
            _ => {}
        }
    }

    fn emitted(&self, state: &mut AbstractState<'_>, _: ProcessId, output: &Output<Register>) {
        if let Output::Chosen { first, entries } = output
            && let Some(value) = self.value_in(first - 1, entries)
        {
            learn(state, value);
        }
    }

    fn disk_mismatch(
        &self,
        state: &AbstractState<'_>,
        server: ProcessId,
        disk: &Durable<Register>,
    ) -> Option<&'static str> {
        let mut vote = self.vote_on(disk);
        if self.slot <= disk.log.before() {
            if !state.has("learned", &[]) {
                return Some("A snapshot covers only chosen slots.");
            }
            // The snapshot replaces the vote, so only the promise remains to be compared.
            let latest = state.tuples("vote", &[server.0.into()]).last();
            vote = latest.map(|it| [it[1], it[2]]);
        }
        acceptor_mismatch(state, server, number(disk.promised), vote)
    }
}
