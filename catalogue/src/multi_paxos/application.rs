//! Runs the Raft model's clients on Multi-Paxos, and records the chosen values.

use std::collections::BTreeMap;
use std::fmt::{self, Debug};
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

use itertools::Itertools;
use quorate::multi_paxos::{
    Ballot, Durable, Message, Output, Published, Record, Role, Rules, Slot, State,
};
use quorate::protocol::{DiskState, ProcessId};
use quorate::raft::Raft;
use quorate::replicated_log::{self, Batch, Entry, Register, Request, Timer};
use quorate_actors::shown::multi_paxos as shown;
use quorate_checker::shown::Fact;
use quorate_system::{Action, Application, Envelope, Event, Knowledge, Process};

use super::parameters::Parameters;
use super::{Paxos, situations};
use crate::raft::{application as raft, batches};
use crate::register;

/// The search discards obsolete messages according to numbered rules. Rule 0 discards responses,
/// such as `Promise`. Rule 1 discards requests, such as `Prepare`.
const REQUESTS: usize = 1;

/// With `--star`, the network is a star with server 0 at its centre. Every other server starts out
/// having accepted this log entry in this ballot.
pub(super) const STAR_VOTE: (Ballot, Entry<u8>) = (
    2,
    Entry::Command {
        origin: None,
        command: 9,
    },
);

#[derive(Clone, Debug)]
pub(super) struct Clients {
    pub parameters: Parameters,
    shared: raft::Clients,
}

/// The model's history variables, which record what has happened so far. Crashes do not erase them.
#[derive(Clone, Eq, Hash, PartialEq)]
pub(super) struct View {
    pub clients: raft::View,
    /// Each (slot, value) that a server has reported as chosen. A server also reports the value's
    /// ballot, and the map keeps the lowest ballot reported.
    pub chosen: BTreeMap<(Slot, Entry<u8>), Ballot>,
}

impl Clients {
    pub fn new(parameters: &Parameters) -> Self {
        Self {
            parameters: parameters.clone(),
            shared: raft::Clients(parameters.of_raft()),
        }
    }

    fn shared(&self) -> &impl Application<Raft<Register>, View = raft::View> {
        &self.shared
    }
}

impl View {
    fn with_clients(&self, clients: raft::View) -> Self {
        let chosen = self.chosen.clone();
        Self { clients, chosen }
    }
}

impl Application<Paxos> for Clients {
    type View = View;

    fn initial(&self) -> View {
        View {
            clients: self.shared().initial(),
            chosen: BTreeMap::new(),
        }
    }

    fn disk(&self, server: ProcessId) -> Durable<Register> {
        let mut disk = Durable::default();
        if self.parameters.star {
            let (ballot, entry) = STAR_VOTE;
            disk.apply(&Record::Promised { ballot, commit: 0 });
            let entries =
                Batch::new(ballot, Vec::from_iter((server.0 > 0).then_some(entry))).into();
            disk.apply(&Record::Accepted { after: 0, entries });
        }
        disk
    }

    fn requests(&self, view: &View, requests: &mut Vec<(ProcessId, Request<Register>)>) {
        self.shared().requests(&view.clients, requests);
        if self.parameters.batches {
            batches::add(&self.shared, &view.clients, requests);
        }
        let Parameters {
            servers, ballots, ..
        } = self.parameters;
        // A leadership transfer makes its target start a new ballot, but the model allows no ballot
        // above `ballots`. Remove the transfer if any possible target would exceed that limit.
        requests.retain(|(leader, request)| {
            let (Request::Transfer(to), Some(led)) = (request, view.clients.last_led(*leader))
            else {
                return true;
            };
            let others = (0..servers).map(ProcessId).filter(|it| it != leader);
            (others.filter(|it| to.is_none_or(|to| to == *it)))
                .all(|target| Published.ballot(led, target, servers.into()) <= ballots)
        });
    }

    fn is_disruptive(&self, view: &View, to: ProcessId, request: &Request<Register>) -> bool {
        self.shared().is_disruptive(&view.clients, to, request)
    }

    fn submitted(&self, view: &View, to: ProcessId, request: &Request<Register>) -> Option<View> {
        Some(view.with_clients(self.shared().submitted(&view.clients, to, request)?))
    }

    fn told(&self, view: &View, by: ProcessId, output: &Output<Register>) -> Option<View> {
        match output {
            Output::Chosen { first, entries } => {
                let mut next = view.clone();
                let votes = entries
                    .batches()
                    .flat_map(|it| it.iter().map(|entry| (it.term(), entry)));
                for (slot, (ballot, entry)) in (*first..).zip(votes) {
                    let lowest = next.chosen.entry((slot, entry.clone())).or_insert(ballot);
                    *lowest = ballot.min(*lowest);
                }
                (next != *view).then_some(next)
            }
            Output::Common(replicated_log::Output::Committed { .. }) => None,
            Output::Common(output) => {
                Some(view.with_clients(self.shared().told(&view.clients, by, output)?))
            }
            _ => None,
        }
    }

    fn is_exhausted(&self, view: &View) -> bool {
        self.shared().is_exhausted(&view.clients)
    }

    fn exercises(&self, feature: &str, before: &State<Register>, now: &State<Register>) -> bool {
        situations::exercises(feature, before, now)
    }

    fn recognises(&self, predicate: &str, action: &Action<Paxos>, events: &[Event<Paxos>]) -> bool {
        situations::recognises(predicate, action, events)
    }

    fn facts(&self, _: &Paxos, process: &Process<Paxos>, state: &State<Register>) -> Vec<Fact> {
        shown::facts(process.id, state, &process.durable)
    }

    fn facts_on_disk(&self, disk: &Durable<Register>) -> Vec<Fact> {
        shown::facts_on_disk(disk)
    }

    fn permits(&self, server: ProcessId, state: &State<Register>, timer: &Timer) -> bool {
        let Parameters {
            servers, ballots, ..
        } = self.parameters;
        match timer {
            Timer::Election => Published.ballot(state.promised, server, servers.into()) <= ballots,
            Timer::Heartbeat | Timer::Silence => self.parameters.heartbeats,
        }
    }

    fn may_withhold(&self, _: ProcessId, _: &State<Register>, _: &Timer) -> bool {
        false
    }

    fn forgets(&self) -> bool {
        true
    }

    fn is_lost(&self, Envelope { from, to, message }: &Envelope<Message<Register>>) -> bool {
        let is_response = matches!(message, Message::Accepted { .. } | Message::Missing { .. });
        self.parameters.star && from.0 > 0 && to.0 > 0
            || self.parameters.first_unheard && to.0 == 0 && is_response
    }

    fn spent_rules(&self) -> usize {
        usize::from(self.parameters.forgets_spent) * (REQUESTS + 1)
    }

    /// Even an outdated request can draw a rejection, which may tell the sender about a higher
    /// ballot. A request can therefore be discarded only after its sender has promised the highest
    /// ballot that the model allows. For a response, the sender's state does not matter.
    fn is_past_for_sender(
        &self,
        rule: usize,
        _: &Envelope<Message<Register>>,
        sender: Knowledge<'_, Paxos>,
    ) -> bool {
        rule != REQUESTS || sender.durable.promised >= self.parameters.ballots
    }

    /// Whether the receiver has left the ballot or phase in which the message matters. Once the
    /// result is true it stays true, because a server never returns to an earlier ballot or phase.
    fn is_past_for_receiver(
        &self,
        rule: usize,
        Envelope { from, message, .. }: &Envelope<Message<Register>>,
        receiver: Knowledge<'_, Paxos>,
    ) -> bool {
        let (ballot, promised) = (message.ballot(), receiver.durable.promised);
        let in_ballot = receiver.state.filter(|it| it.promised == ballot);
        let role = in_ballot.map(|it| &it.role);
        match message {
            Message::Prepare { .. }
            | Message::PrepareHolding { .. }
            | Message::RequestPreVoteHolding { .. }
            | Message::Learn { .. }
            | Message::Accept { .. }
            | Message::Commit { .. }
            | Message::Install { .. }
            | Message::RequestPreVote { .. } => rule == REQUESTS && ballot < promised,
            _ if rule == REQUESTS || ballot > promised => false,
            Message::Promise { .. } | Message::Compacted { .. } => {
                !matches!(role, Some(Role::Candidate(it)) if !it.promises.contains(*from))
            }
            Message::Rejected { .. } => true,
            Message::PreVote { .. } | Message::TimeoutNow { .. } => ballot < promised,
            _ => !matches!(role, Some(Role::Candidate(_) | Role::Leader(_))),
        }
    }

    /// The over-approximating search merges states that differ only in their messages. It calls
    /// this function on each message, and merges two states only if they have the same set of keys.
    /// Promises and proposals get keys, so that differences in those messages keep states apart.
    fn merge_key(&self, envelope: &Envelope<Message<Register>>) -> Option<u64> {
        let hasher = BuildHasherDefault::<DefaultHasher>::new();
        match &envelope.message {
            Message::Promise { .. } | Message::Compacted { .. } => Some(hasher.hash_one(envelope)),
            Message::Accept {
                ballot,
                after,
                entries,
                ..
            } => {
                let last = entries.batches().last()?.last();
                Some(hasher.hash_one((ballot, after + entries.len() as Slot, last)))
            }
            _ => None,
        }
    }

    fn progress(&self, server: Knowledge<'_, Paxos>) -> u32 {
        let (promised, last) = (server.durable.promised, server.durable.log.last());
        u32::try_from(12 * (promised + last)).unwrap_or(u32::MAX)
    }
}

impl Debug for View {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let chosen = (self.chosen.keys()).map(|(slot, entry)| format!("{entry:?} in slot {slot}"));
        match self.chosen.is_empty() {
            true => write!(f, "nothing chosen"),
            false => write!(f, "chosen: {}", chosen.format(", ")),
        }?;
        register::append(f, self.clients.history.as_ref(), |value| value)
    }
}
