//! The model of a sharded ledger. Despite faults, transfers are atomic and reads are never stale.

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools;
use quorate::atomic_commit::{COORDINATOR, Decision, TransactionId};
use quorate::ledger::{
    Amount, AtomicCommit, Change, Ledger, Message, Obstacle, Output, Request, Role, Shard, Ticket,
};
use quorate::protocol::{DiskState, ProcessId};
use quorate::three_phase_commit::Message::PreCommit;
use quorate_checker::shown::Fact;
use quorate_checker::{Claimed, Condition, Property};
use quorate_system::mutant::Like;
use quorate_system::scoped::{self, All, without_network};
use quorate_system::{Action, Application, Event, Process, Settling, System, SystemState};

use crate::atomic_commit::Shown;
use crate::presentation::properties;
use crate::{property, steps};

mod abstraction;
pub(crate) mod entry;
pub(crate) mod mutants;
pub mod parameters;
mod shown;

use parameters::{Parameters, SHARDS};

/// A ledger or a mutant ledger, built on any atomic commit protocol.
pub(crate) trait AnyLedger: Like<Ledger<Self::Commitment>> + 'static {
    /// The underlying atomic commit protocol.
    type Commitment: Checked;
}

/// An atomic commit protocol whose types can be shared between threads.
pub(crate) trait Checked:
    AtomicCommit<
        State: Shown + Send + Sync,
        Message: Send + Sync,
        Timer: Send + Sync,
        Durable: DiskState<Record: Send + Sync> + Send + Sync,
    > + 'static
{
}

impl<P> Checked for P where
    P: AtomicCommit<
            State: Shown + Send + Sync,
            Message: Send + Sync,
            Timer: Send + Sync,
            Durable: DiskState<Record: Send + Sync> + Send + Sync,
        > + 'static
{
}

impl<P: Checked> AnyLedger for Ledger<P> {
    type Commitment = P;
}

impl<P: Checked> AnyLedger for quorate_system::mutant::Mutated<Ledger<P>> {
    type Commitment = P;
}

/// The clients. They request each transfer once, and read at most one balance.
#[derive(Clone, Debug)]
pub(crate) struct Clients {
    /// The balance changes of each transfer, indexed by the transfer's request id (`Ticket`).
    pub transfers: Vec<Vec<Change>>,
    /// The shard and account whose balance is read, if any.
    pub reads: Option<(ProcessId, String)>,
}

/// The clients' requests and responses, and the shards' outputs.
#[derive(Clone, Debug, Default, Eq, Hash, PartialEq)]
pub(crate) struct View {
    /// The ids of the transfers that clients have requested.
    pub asked: BTreeSet<Ticket>,
    /// The outcomes that clients have received.
    pub finished: BTreeMap<Ticket, Decision>,
    /// The decisions that shards have reported, as `(transaction, shard, decision)`.
    pub decided: BTreeSet<(TransactionId, ProcessId, Decision)>,
    /// The transactions that were in doubt at some shard at some time.
    pub prepared: BTreeSet<TransactionId>,
    /// The transfers that a read of the balance must include, because their commits were
    /// acknowledged before the read began. `None` until the read begins.
    pub reads: Option<BTreeSet<Ticket>>,
    /// The balances that reads have returned.
    pub balances: BTreeSet<Amount>,
    /// Whether a shard has refused a read because a transaction had locked the account.
    pub was_withheld: bool,
}

impl View {
    fn done(&self) -> BTreeSet<Ticket> {
        let done = self.finished.iter();
        let done = done.filter(|(_, decision)| **decision == Decision::Commit);
        done.map(|(&ticket, _)| ticket).collect()
    }
}

impl<P: AnyLedger> Application<P> for Clients {
    type View = View;

    fn facts(&self, protocol: &P, _: &Process<P>, knows: &P::State) -> Vec<Fact> {
        shown::facts(protocol, knows)
    }

    fn recognises(&self, predicate: &str, action: &Action<P>, events: &[Event<P>]) -> bool {
        match (predicate, steps::submitted(action)) {
            ("first-transfer", Some(Request::Transfer { ticket: 0, .. }))
            | ("second-transfer", Some(Request::Transfer { ticket: 1, .. })) => true,
            ("balance", _) => {
                steps::outputs(events).any(|output| matches!(output, Output::Balance { .. }))
            }
            ("pre-commit", _) => steps::sent(events).any(|message| {
                matches!(
                    <dyn std::any::Any>::downcast_ref(message),
                    Some(Message::Commitment(PreCommit { .. }))
                )
            }),
            _ => false,
        }
    }

    fn initial(&self) -> View {
        View::default()
    }

    fn is_exhausted(&self, view: &View) -> bool {
        view.asked.len() == self.transfers.len()
    }

    fn requests(&self, view: &View, requests: &mut Vec<(ProcessId, Request)>) {
        for (ticket, changes) in (0..).zip(&self.transfers) {
            if !view.asked.contains(&ticket) {
                let changes = changes.clone();
                requests.push((COORDINATOR, Request::Transfer { ticket, changes }));
            }
        }
        if let Some((shard, account)) = &self.reads
            && view.reads.is_none()
        {
            let (ticket, account) = (Ticket::MAX, account.clone());
            requests.push((*shard, Request::Balance { ticket, account }));
        }
    }

    fn may_withhold(&self, _: ProcessId, _: &P::State, _: &P::Timer) -> bool {
        false
    }

    fn submitted(&self, view: &View, _: ProcessId, request: &Request) -> Option<View> {
        let mut view = view.clone();
        match request {
            Request::Transfer { ticket, .. } => {
                view.asked.insert(*ticket);
            }
            Request::Balance { .. } => view.reads = Some(view.done()),
        }
        Some(view)
    }

    fn told(&self, view: &View, process: ProcessId, output: &Output) -> Option<View> {
        let mut next = view.clone();
        match output {
            Output::Finished {
                ticket, decision, ..
            } => {
                next.finished.insert(*ticket, *decision);
            }
            Output::Balance { balance, .. } => match balance {
                Ok(balance) => drop(next.balances.insert(*balance)),
                Err(Obstacle::Locked { .. }) => next.was_withheld = true,
                Err(_) => {}
            },
            Output::Prepared(transaction) => drop(next.prepared.insert(*transaction)),
            Output::Decided(transaction, decision) => {
                next.decided.insert((*transaction, process, *decision));
            }
        }
        (next != *view).then_some(next)
    }
}

/// The model: a [`System`] of a ledger and its clients.
pub(crate) type Model<P> = System<P, Clients>;

/// The clients for these parameters. The first transfer credits two accounts on different shards.
/// The optional second transfer moves money from one account to the other.
pub(crate) fn clients<P: AtomicCommit>(parameters: &Parameters, ledger: &Ledger<P>) -> Clients {
    let change = |account: &str, by| Change {
        account: account.to_owned(),
        by,
    };
    let transfers = [
        vec![change("a", 2), change("b", 1)],
        vec![change("a", -1), change("b", 1)],
    ];
    let read = || (ledger.shard("b"), "b".to_owned());
    Clients {
        transfers: transfers[..parameters.transfers.into()].to_vec(),
        reads: parameters.reads.then(read),
    }
}

/// Builds the model and its properties.
pub(crate) fn model<P: AnyLedger>(
    parameters: &Parameters,
    clients: Clients,
    protocol: P,
) -> Claimed<Model<P>> {
    let properties = properties(parameters);
    let model = System::new(protocol, clients, parameters.environment.clone());
    property::claimed(model, properties, Vec::new())
}

properties! {
    /// Atomicity, judged when no transaction is in progress.
    pub ATOMIC = "when all is at rest each transfer is done on all accounts or on none",
        title "Each transfer is applied to all accounts or to none";
    /// Atomicity. A ledger on three-phase commit violates it after a false suspicion.
    pub ATOMIC_ERRING = "each transfer is done on all accounts or on none, though suspicions err",
        title "Transfers are atomic despite false suspicion",
        reason "Three-phase commit is atomic only if timeouts are accurate.";
    /// All shards report the same outcome for a transaction. This is condition AC1 in Bernstein,
    /// Hadzilacos, Goodman 1987, §7.3.
    pub AGREEMENT = "no transaction is committed at one shard and aborted at another (AC1)",
        title "Shards agree on the outcome of each transaction (AC1)";
    /// Agreement. A ledger on three-phase commit violates it after a false suspicion.
    pub AGREEMENT_ERRING = "shards agree on each transaction, though suspicions err",
        title "Shards agree on each outcome despite false suspicion",
        reason "Three-phase commit is atomic only if timeouts are accurate.";
    /// Overdrafts are declined.
    pub NO_DEBT = "no account has less than nothing",
        title "No balance is negative";
    /// Reads are not stale.
    pub UP_TO_DATE = "a balance has what was done before it was asked for",
        title "A read includes every transfer acknowledged before it";
    /// After a crash, a process recovers exactly the state that it believed to be durable.
    pub HAS_WORK = "whoever comes up again finds what it believes durable",
        title "Recovery restores exactly the durable state";
    UNLOCKS = "every running shard releases all locks",
        title "Every running shard eventually releases all locks";
    ALL_DONE = "all is done, and at rest",
        title "All transfers are committed and applied";
    IN_DOUBT = "something is in doubt",
        title "A transaction is in doubt";
    ABORTS = "something is not done",
        title "A transfer aborts";
}

fn properties<P: AnyLedger>(parameters: &Parameters) -> Vec<Property<Model<P>>> {
    let mut properties = match parameters.is_atomic() {
        true => vec![
            property::always(ATOMIC, is_atomic),
            property::every_view(AGREEMENT, agrees),
            Property::holds(NO_DEBT, scoped::processes(All, has_no_debt)),
            property::every_view(UP_TO_DATE, is_up_to_date),
        ],
        false => vec![
            Property::fails(ATOMIC_ERRING, Condition::always(is_atomic)),
            Property::fails(AGREEMENT_ERRING, scoped::views(All, agrees)),
        ],
    };
    properties.extend([
        Property::holds(HAS_WORK, scoped::recovery_reads_back()),
        property::sometimes(
            ALL_DONE,
            |model: &Model<P>, state: &SystemState<P, Clients>| {
                let all = model.application().transfers.len();
                state.view.done().len() == all && balances(state).is_some()
            },
        ),
        property::some_view(IN_DOUBT, |_: &Model<P>, view| !view.prepared.is_empty()),
    ]);
    if parameters.may_abort() {
        properties.push(property::some_view(ABORTS, |_: &Model<P>, view| {
            let mut decisions = view.finished.values();
            decisions.any(|decision| *decision == Decision::Abort)
        }));
    }
    properties.into_iter().map(without_network).collect()
}

/// Returns the liveness property and its assumption: once faults end, every process recovers,
/// except that one shard may stay down.
fn goals<P: AnyLedger>() -> (Vec<Property<Model<P>>>, Settling<P>) {
    let is_idle = |process: &&Process<P>| match process.state().map(|state| &state.role) {
        Some(Role::Shard(shard)) => {
            let mut idle = Shard::default();
            idle.balances.clone_from(&shard.balances);
            *shard == idle
        }
        Some(Role::Coordinator(_)) | None => true,
    };
    let unlocks = scoped::running_eventually_always(move |running| running.iter().all(is_idle));
    let shards = (1..).map(ProcessId).take(SHARDS);
    (
        vec![Property::holds(UNLOCKS, unlocks)],
        Settling::default().tolerating(1, shards),
    )
}

/// Returns all balances if the system is quiescent, and `None` otherwise. Quiescent means that
/// every process is up and no transfer is in progress.
fn balances<P: AnyLedger>(state: &SystemState<P, Clients>) -> Option<BTreeMap<String, Amount>> {
    let mut balances = BTreeMap::new();
    for process in &state.processes {
        match &process.state()?.role {
            Role::Shard(shard) => {
                if !shard.work.is_empty() {
                    return None;
                }
                balances.extend(shard.balances.clone());
            }
            Role::Coordinator(coordinator) if !coordinator.transfers.is_empty() => return None,
            Role::Coordinator(_) => {}
        }
    }
    Some(balances)
}

/// Whether applying some subset of the transfers yields the current balances. The subset must
/// include every transfer that was reported as committed, and none that was reported as aborted.
fn is_atomic<P: AnyLedger>(model: &Model<P>, state: &SystemState<P, Clients>) -> bool {
    let Some(balances) = balances(state) else {
        return true;
    };
    let finished = &state.view.finished;
    let all = (0..).zip(&model.application().transfers);
    let mut done = all.powerset();
    done.any(|done: Vec<(Ticket, &Vec<Change>)>| {
        let tickets: BTreeSet<Ticket> = done.iter().map(|(ticket, _)| *ticket).collect();
        let mut sums: BTreeMap<String, Amount> = BTreeMap::new();
        for change in done.iter().flat_map(|(_, changes)| *changes) {
            *sums.entry(change.account.clone()).or_default() += change.by;
        }
        let fits = |(ticket, decision): (&Ticket, &Decision)| {
            tickets.contains(ticket) == (*decision == Decision::Commit)
        };
        sums == balances && finished.iter().all(fits)
    })
}

fn agrees<P: AnyLedger>(_: &Model<P>, view: &View) -> bool {
    let decided = view.decided.iter();
    let decisions = decided.map(|(transaction, _, decision)| (transaction, decision));
    let decisions: BTreeSet<_> = decisions.collect();
    decisions
        .iter()
        .map(|(transaction, _)| transaction)
        .all_unique()
}

fn has_no_debt<P: AnyLedger>(process: &Process<P>) -> bool {
    match process.state().map(|state| &state.role) {
        Some(Role::Shard(shard)) => shard.balances.values().all(|balance| *balance >= 0),
        Some(Role::Coordinator(_)) | None => true,
    }
}

/// Whether each read reflects the transfers that were acknowledged before the read began.
///
/// The read may also see other transfers. No transfer debits the account being read, so those other
/// transfers can only raise the balance. It therefore suffices to check a lower bound.
fn is_up_to_date<P: AnyLedger>(model: &Model<P>, view: &View) -> bool {
    let Clients { transfers, reads } = model.application();
    let (Some((_, account)), Some(done)) = (reads, &view.reads) else {
        return true;
    };
    let changes = (0..)
        .zip(transfers)
        .filter(|(ticket, _)| done.contains(ticket));
    let changes = changes.flat_map(|(_, changes)| changes);
    let changes = changes.filter(|change| change.account == *account);
    let least: Amount = changes.map(|change| change.by).sum();
    let mut balances = view.balances.iter();
    balances.all(|balance| *balance >= least)
}
