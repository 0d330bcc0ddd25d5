//! The actors of an atomic commit protocol, their client, and what that client observes.

use std::collections::BTreeSet;

use quorate::atomic_commit::{COORDINATOR, Decision, Output, Request, TransactionId};
use quorate::protocol::{DiskState, ProcessId, Protocol};
use quorate::timing::{CommitTimeouts, Timeouts};
use quorate::{three_phase_commit, two_phase_commit};
use quorate_actors::adapter::{Message, MessageOf, Node, envelopes, names};
use quorate_checker::ModelCheck;
use stateright::actor::{ActorModel, Envelope, Id, Network};

use super::Shown;

/// Two-phase or three-phase commit, or a mutant.
pub trait Commitment:
    Protocol<
        Request = Request,
        Output = Output,
        State: Numbering + Shown + Send + Sync,
        Durable: DiskState<Record: Send + Sync> + Send + Sync,
    > + Clone
    + Send
    + Sync
    + 'static
{
}

impl<P> Commitment for P where
    P: Protocol<
            Request = Request,
            Output = Output,
            State: Numbering + Shown + Send + Sync,
            Durable: DiskState<Record: Send + Sync> + Send + Sync,
        > + Clone
        + Send
        + Sync
        + 'static
{
}

/// The state of a process that may be the coordinator.
pub trait Numbering {
    /// The id of the next transaction that it would begin. A participant has the epoch 0.
    fn next(&self) -> TransactionId;
}

impl Numbering for two_phase_commit::State {
    fn next(&self) -> TransactionId {
        match self {
            Self::Coordinator(it) => id(it.epoch, it.begun + 1),
            Self::Participant(_) => id(0, 1),
        }
    }
}

impl Numbering for three_phase_commit::State {
    fn next(&self) -> TransactionId {
        id(self.epoch, self.begun + 1)
    }
}

const fn id(epoch: u64, number: u64) -> TransactionId {
    TransactionId { epoch, number }
}

pub(crate) const FIRST: TransactionId = id(1, 1);

/// The transactions that the coordinator may begin.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Transactions {
    One,
    Two,
    /// The second transaction begins after the coordinator's first restart.
    Successive,
}

impl Transactions {
    pub fn of(count: u8, successive: bool) -> Self {
        match (count, successive) {
            (1, _) => Self::One,
            (_, false) => Self::Two,
            (_, true) => Self::Successive,
        }
    }

    pub fn ids(self) -> &'static [TransactionId] {
        match self {
            Self::One => const { &[FIRST] },
            Self::Two => const { &[FIRST, id(1, 2)] },
            Self::Successive => const { &[FIRST, id(2, 1)] },
        }
    }

    /// The network repeats `Begin`, so the coordinator must ignore all but these.
    fn admits(self, state: &impl Numbering, request: &Request) -> bool {
        *request != Request::Begin || self.ids().contains(&state.next())
    }
}

/// What the client may request. Each request arrives at any moment, any number of times, or never.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Client {
    pub transactions: Transactions,
    /// Whether it may also ask any process to abort.
    pub aborts: bool,
}

impl Client {
    fn requests(self, processes: usize) -> Vec<(ProcessId, Request)> {
        let participants: BTreeSet<_> = (1..processes as u16).map(ProcessId).collect();
        let mut requests = vec![(COORDINATOR, Request::Begin)];
        for &transaction in self.transactions.ids() {
            requests.extend(
                participants
                    .iter()
                    .map(|it| (*it, Request::Work(transaction))),
            );
            let commit = Request::Commit {
                transaction,
                participants: participants.clone(),
            };
            requests.push((COORDINATOR, commit));
            if self.aborts {
                let all = (0..processes as u16).map(ProcessId);
                requests.extend(all.map(|it| (it, Request::Abort(transaction))));
            }
        }
        requests
    }
}

pub(crate) type Model<P> = ActorModel<Node<P>, (), History>;

/// Builds the actors and their network, which loses nothing.
pub(crate) fn model<P: Commitment>(protocol: &P, client: Client, duplicates: bool) -> Model<P>
where
    CommitTimeouts: Timeouts<P::State, P::Timer>,
{
    let admits: fn(&P::State, &Request) -> bool = match client.transactions {
        Transactions::One => |state, it| Transactions::One.admits(state, it),
        Transactions::Two => |state, it| Transactions::Two.admits(state, it),
        Transactions::Successive => |state, it| Transactions::Successive.admits(state, it),
    };
    let nodes = Node::all(protocol, admits, CommitTimeouts::default());
    let requests = envelopes(&nodes, client.requests(nodes.len()).into_iter());
    let network = match duplicates {
        true => Network::new_unordered_duplicating(requests),
        false => Network::new_unordered_nonduplicating(requests),
    };
    ActorModel::new((), History::default())
        .actors(nodes)
        .init_network(network)
        .record_msg_out(record::<P>)
}

/// Begins the check of `model`, and says how its states are shown.
pub(crate) fn shown<P: Commitment>(model: Model<P>) -> ModelCheck<Model<P>> {
    let names = names(&model.actors);
    let own = names.clone();
    ModelCheck::erased(model)
        .actor_names(names)
        .show_actors(|_, state, _| state.map_or_else(Vec::new, Shown::facts))
        .show_history(move |history| history.phrases(&own))
}

/// What the processes have reported to the client. A crash does not erase it.
#[derive(Clone, Debug, Default, Hash, PartialEq)]
pub struct History {
    begun: BTreeSet<TransactionId>,
    /// Whether the coordinator has given one id to two transactions.
    pub reuses_id: bool,
    pub voted_yes: BTreeSet<(TransactionId, Id)>,
    pub decided: BTreeSet<(TransactionId, Id, Decision)>,
}

pub(crate) fn record<P: Protocol<Output = Output>>(
    _: &(),
    history: &History,
    envelope: Envelope<&MessageOf<P>>,
) -> Option<History> {
    let Message::Output(output) = envelope.msg else {
        return None;
    };
    let mut next = history.clone();
    match *output {
        Output::Begun(transaction) => next.reuses_id |= !next.begun.insert(transaction),
        Output::Prepared(transaction) => _ = next.voted_yes.insert((transaction, envelope.src)),
        Output::Decided(transaction, decision) => {
            next.decided.insert((transaction, envelope.src, decision));
        }
        Output::Working(_) | Output::Refused(..) => return None,
    }
    Some(next)
}

impl History {
    /// The transactions that some process has decided in this way, each with that process.
    pub fn with(&self, wanted: Decision) -> impl Iterator<Item = (TransactionId, Id)> + Clone {
        let decided = self.decided.iter().filter(move |it| it.2 == wanted);
        decided.map(|&(transaction, process, _)| (transaction, process))
    }

    /// Each process that has committed a transaction, with each one that has aborted it.
    pub fn conflicts(&self) -> impl Iterator<Item = (Id, Id)> {
        let pairs = itertools::iproduct!(self.with(Decision::Commit), self.with(Decision::Abort));
        pairs.filter_map(|((transaction, committer), (other, aborter))| {
            (transaction == other).then_some((committer, aborter))
        })
    }

    /// AC1: no two processes decide differently.
    pub fn agreement(&self) -> bool {
        self.conflicts()
            .all(|(committer, aborter)| committer == aborter)
    }

    /// AC2: no process reverses its decision.
    pub fn stability(&self) -> bool {
        self.conflicts()
            .all(|(committer, aborter)| committer != aborter)
    }

    /// AC3: a transaction commits only if every participant has voted Yes.
    pub fn validity(&self, participants: u16) -> bool {
        self.with(Decision::Commit).all(|(transaction, _)| {
            let mut all = (1..=usize::from(participants)).map(Id::from);
            all.all(|participant| self.voted_yes.contains(&(transaction, participant)))
        })
    }

    /// The participants that have voted Yes, and have reported no decision since.
    pub fn in_doubt(&self) -> impl Iterator<Item = Id> {
        let is_decided = |transaction, process| {
            let mut decided = self.decided.iter();
            decided.any(|it| (it.0, it.1) == (transaction, process))
        };
        let waiting = self
            .voted_yes
            .iter()
            .filter(move |it| !is_decided(it.0, it.1));
        waiting.map(|(_, participant)| *participant)
    }

    pub fn phrases(&self, names: &[String]) -> Vec<String> {
        let mut phrases = Vec::from_iter(self.begun.iter().map(|it| format!("{it} begins")));
        for (transaction, process) in &self.voted_yes {
            phrases.push(format!(
                "{} votes Yes on {transaction}",
                names[usize::from(*process)]
            ));
        }
        phrases.extend(self.decisions(names));
        phrases
    }

    /// Each decision as a clause.
    pub fn decisions(&self, names: &[String]) -> Vec<String> {
        let clause = |(transaction, process, decision): &(TransactionId, Id, Decision)| {
            let verb = match decision {
                Decision::Commit => "commits",
                Decision::Abort => "aborts",
            };
            format!("{} {verb} {transaction}", names[usize::from(*process)])
        };
        self.decided.iter().map(clause).collect()
    }
}
