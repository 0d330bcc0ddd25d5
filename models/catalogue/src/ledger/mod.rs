//! A sharded ledger as a Stateright actor model. Transfers are atomic, and reads are never stale.
//!
//! A coordinator sends each shard its part of a transfer. The shards lock their accounts, and an
//! atomic commit protocol decides. A shard refuses to report the balance of a locked account.
//!
//! Until the system stabilises, the network loses, duplicates and reorders messages, and timers fire
//! at any moment. Shards restart any number of times, and the coordinator once. With three-phase
//! commit, the check then expects a violation of atomicity. `--timers accurate` adds the guard of
//! [three-phase commit](crate::three_phase_commit#assumptions) instead, with one crash.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use itertools::Itertools;
use quorate::atomic_commit::{COORDINATOR, Decision};
use quorate::ledger::{self, Amount, AtomicCommit, Change, Request, Role, Shard, Ticket};
use quorate::mutant::Mutated;
use quorate::protocol::Protocol;
use quorate::two_phase_commit::TwoPhaseCommit;
use quorate_actors::adapter::{DefaultTimeouts, Message, Node, envelopes, names};
use quorate_actors::faults::{LostWrites, buffered, start_buffered};
use quorate_actors::guard::failure_detector;
use quorate_checker::check::AnyModel;
use quorate_checker::{Condition, Disks, Liveness, ModelCheck, Property};
use stateright::actor::{ActorModel, ActorModelAction, ActorModelState, Id, LossyNetwork, Network};

use crate::atomic_commit::actors::{Commitment, Numbering, Transactions};
use crate::presentation::properties;
use crate::refinement;
use crate::replication::scenario::Timers;

mod family;
mod history;
pub mod instances;
pub(crate) mod mutants;
pub mod parameters;
pub(crate) mod view;

pub(crate) use family::LedgerFamily;
use history::{History, READ_ACCOUNT, transfers};
use parameters::{Parameters, SHARDS};

properties! {
    /// Atomicity, judged when no transaction is in progress.
    ATOMIC = "when all is at rest each transfer is done on all accounts or on none",
        title "Each transfer is applied to all accounts or to none";
    /// Atomicity. A ledger on three-phase commit violates it after a false suspicion.
    ATOMIC_ERRING = "each transfer is done on all accounts or on none, though suspicions err",
        title "Transfers are atomic despite false suspicion",
        reason "Three-phase commit is atomic only if timeouts are accurate.";
    /// All shards report the same outcome for a transaction. This is condition AC1 in Bernstein,
    /// Hadzilacos, Goodman 1987, §7.3.
    AGREEMENT = "no transaction is committed at one shard and aborted at another (AC1)",
        title "Shards agree on the outcome of each transaction (AC1)";
    /// Agreement. A ledger on three-phase commit violates it after a false suspicion.
    AGREEMENT_ERRING = "shards agree on each transaction, though suspicions err",
        title "Shards agree on each outcome despite false suspicion",
        reason "Three-phase commit is atomic only if timeouts are accurate.";
    /// Overdrafts are declined.
    NO_DEBT = "no account has less than nothing",
        title "No balance is negative";
    /// Reads are not stale.
    UP_TO_DATE = "a balance has what was done before it was asked for",
        title "A read includes every transfer acknowledged before it";
    /// The adapter asserts after each step that the records rebuild the durable state.
    HAS_WORK = "assertion: a record is missing",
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

/// The ledger on the atomic commit protocol `P`. The wrapper lets a mutant plant a bug.
type Ledger<P> = Mutated<ledger::Ledger<P>>;
type State<P> = ledger::State<<P as Protocol>::State>;
type Model<P> = ActorModel<Node<Ledger<P>>, (), History>;

/// Builds the actors, their network and their faults, without properties.
fn model<P: AtomicCommit + Commitment>(size: &Parameters, ledger: &Ledger<P>) -> Model<P> {
    let mut requests = Vec::new();
    for (ticket, changes) in (0..).zip(transfers(size.transfers, size.subsets)) {
        requests.push((COORDINATOR, Request::Transfer { ticket, changes }));
    }
    if size.reads {
        let (ticket, account) = (size.transfers.into(), READ_ACCOUNT.to_owned());
        requests.push((
            ledger.protocol.shard(READ_ACCOUNT),
            Request::Balance { ticket, account },
        ));
    }
    let admits: fn(&State<P>, &Request) -> bool = match size.successive {
        true => |state, it| admits(Transactions::Successive, &state.commitment, it),
        false => |state, it| admits(Transactions::Two, &state.commitment, it),
    };
    let nodes = Node::all(ledger, admits, DefaultTimeouts::of(ledger));
    let requests = envelopes(&nodes, requests.into_iter());
    let network = match size.timers {
        Timers::Asynchronous => Network::new_unordered_duplicating(requests),
        Timers::Accurate => Network::new_unordered_nonduplicating(requests),
    };
    ActorModel::new((), History::default())
        .actors(nodes)
        .init_network(network)
        .lossy_network(LossyNetwork::Yes)
        .max_crashes(usize::from(size.restarts))
        .record_msg_in(|_, history: &History, envelope| match envelope.msg {
            Message::Request(Request::Balance { .. }) => Some(history.with_read()),
            _ => None,
        })
        .record_msg_out(|_, history, envelope| match envelope.msg {
            Message::Output(output) => Some(history.with_output(envelope.src, output)),
            _ => None,
        })
}

/// The network repeats requests, so the coordinator begins each transfer only as one transaction.
fn admits(transactions: Transactions, state: &impl Numbering, request: &Request) -> bool {
    match request {
        Request::Transfer { ticket, .. } => transactions.ids()[*ticket as usize] == state.next(),
        Request::Balance { .. } => true,
    }
}

/// The model with its properties and bounds.
fn check<P: AtomicCommit + Commitment>(size: &Parameters, ledger: &Ledger<P>) -> Box<dyn AnyModel> {
    let model = model(size, ledger);
    let (names, own) = (names(&model.actors), ledger.clone());
    let (shown_names, described_names) = (names.clone(), names.clone());
    let check = ModelCheck::erased(model)
        .actor_names(names)
        .show_actors(move |_, state, _| state.map_or_else(Vec::new, |it| view::facts(&own, it)))
        .show_history(move |history| history.phrases(&shown_names))
        .describe_history(move |history| {
            vec![format!(
                "In this run, {}.",
                history.phrases(&described_names).join(", and ")
            )]
        });
    let mut check = safety(check, size);
    if let Some(lost) = size.lost_writes.filter(|_| size.restarts) {
        check = check.with_disks(disks(lost));
    }
    if size.timers == Timers::Accurate {
        // Retransmissions pile up at a process that is down.
        let guard = failure_detector(ledger).losses(0).merge_equal_messages();
        return Box::new(check.guarded(guard));
    }
    let mut check = check.partial_synchrony().bound(is_within_bounds);
    if size.is_atomic() {
        let mut unlocks = Liveness::eventually_always(UNLOCKS, |running: &[(_, &State<P>)]| {
            running
                .iter()
                .all(|(_, it)| shard(&it.role).is_none_or(has_no_lock))
        });
        if size.restarts {
            unlocks = unlocks.tolerating(1, 1..=SHARDS);
        }
        check = check.liveness(unlocks).safety_only_before_stabilisation();
    }
    Box::new(check)
}

/// The same runs, checked against the abstract two-phase commit.
fn check_refinement(size: &Parameters, ledger: Ledger<TwoPhaseCommit>) -> Box<dyn AnyModel> {
    let check = ModelCheck::erased(model(size, &ledger));
    let mut check = check.partial_synchrony().bound(is_within_bounds);
    if let Some(lost) = size.lost_writes.filter(|_| size.restarts) {
        check = check.with_disks(disks(lost));
    }
    refinement::ledger::check(&check, ledger, size.subsets)
}

/// The coordinator restarts at most once.
fn is_within_bounds<S: Numbering>(state: &ledger::State<S>) -> bool {
    state.commitment.next().epoch <= 2
}

/// Disks that keep few records unsynced. A shard writes a record for each duplicate of `Work` and
/// `Abandon`, so its queue would otherwise grow forever.
fn disks<P: AtomicCommit + Commitment>(lost: LostWrites) -> Disks<Node<Ledger<P>>> {
    const UNSYNCED_MAX: usize = 3;
    Disks::new(
        "a crash loses the writes that are not synced yet, which are at most 3 for each process",
        move |node, _, disk, saved, out| start_buffered((node, lost), disk, saved, out),
        move |node, disk, state, action, out| {
            buffered((node, lost), disk, state, action, out);
            while disk.unsynced() > UNSYNCED_MAX {
                let (actor, key, random) = (Id::from(0), String::new(), ());
                let sync = ActorModelAction::SelectRandom { actor, key, random };
                buffered((node, lost), disk, state, sync, out);
            }
        },
    )
}

/// What no run may violate, and the witnesses that the size allows the interesting runs.
fn safety<P: AtomicCommit + Commitment>(
    mut check: ModelCheck<Model<P>>,
    size: &Parameters,
) -> ModelCheck<Model<P>> {
    let ([atomic, agreement], all) = (size.atomicity(), transfers(size.transfers, size.subsets));
    let (count, own) = (all.len(), all.clone());
    check = match size.timers {
        Timers::Asynchronous => {
            check.always(atomic, move |it, history| is_atomic(&own, it, history))
        }
        // The guard erases the accounts of a crashed shard until it recovers.
        Timers::Accurate => {
            let condition =
                Condition::always(move |_, it: &ActorModelState<Node<Ledger<P>>, _>| {
                    it.crashed.contains(&true) || is_atomic(&own, &it.actor_states, &it.history)
                });
            check.property(Property::holds(atomic, condition))
        }
    };
    check = check
        .invariant(agreement, |it| it.history(History::agreement))
        .sometimes(ALL_DONE, move |states, history| {
            history.committed().len() == count && balances_at_rest(states).is_some()
        })
        .witness(IN_DOUBT, |it| it.history(|history| history.has_doubt))
        .witness(ABORTS, |it| {
            it.history(|history| history.finished.values().contains(&Decision::Abort))
        });
    if !size.is_atomic() {
        return check.expected_to_fail(atomic).expected_to_fail(agreement);
    }
    if size.reads {
        check = check.invariant(UP_TO_DATE, |it| {
            it.history(move |history| is_up_to_date(&all, history))
        });
    }
    check.invariant(NO_DEBT, |it| {
        it.each_actor(|state| has_no_debt(&state.role), |has_none, _| *has_none)
    })
}

fn shard(role: &Role) -> Option<&Shard> {
    match role {
        Role::Shard(shard) => Some(shard),
        Role::Coordinator(_) => None,
    }
}

fn has_no_lock(shard: &Shard) -> bool {
    let mut idle = Shard::default();
    idle.balances.clone_from(&shard.balances);
    *shard == idle
}

fn has_no_debt(role: &Role) -> bool {
    shard(role).is_none_or(|it| it.balances.values().all(|balance| *balance >= 0))
}

/// All balances, or `None` while a transfer is in progress.
fn balances_at_rest<S>(states: &[Arc<ledger::State<S>>]) -> Option<BTreeMap<String, Amount>> {
    let mut balances = BTreeMap::new();
    for state in states {
        match &state.role {
            Role::Shard(shard) if shard.work.is_empty() => balances.extend(shard.balances.clone()),
            Role::Coordinator(coordinator) if coordinator.transfers.is_empty() => {}
            Role::Shard(_) | Role::Coordinator(_) => return None,
        }
    }
    Some(balances)
}

/// Whether applying some subset of the transfers yields the balances. The subset must include every
/// transfer that was reported as committed, and none that was reported as aborted.
fn is_atomic<S>(
    transfers: &[Vec<Change>],
    states: &[Arc<ledger::State<S>>],
    history: &History,
) -> bool {
    let Some(balances) = balances_at_rest(states) else {
        return true;
    };
    let mut subsets = (0..).zip(transfers).powerset();
    subsets.any(|applied: Vec<(Ticket, &Vec<Change>)>| {
        let tickets: BTreeSet<Ticket> = applied.iter().map(|(ticket, _)| *ticket).collect();
        let mut sums: BTreeMap<String, Amount> = BTreeMap::new();
        for change in applied.iter().flat_map(|(_, changes)| *changes) {
            *sums.entry(change.account.clone()).or_default() += change.by;
        }
        let fits = |(ticket, decision): (&Ticket, &Decision)| {
            tickets.contains(ticket) == (*decision == Decision::Commit)
        };
        sums == balances && history.finished.iter().all(fits)
    })
}

/// Whether each read reflects the transfers that were acknowledged before the read began. Other
/// transfers can only raise that account's balance, so a lower bound suffices.
fn is_up_to_date(transfers: &[Vec<Change>], history: &History) -> bool {
    let (Some(before), Some(balance)) = (&history.before_read, history.least_balance) else {
        return true;
    };
    let changes = before
        .iter()
        .flat_map(|ticket| &transfers[*ticket as usize]);
    let credits = changes.filter(|change| change.account == READ_ACCOUNT);
    balance >= credits.map(|change| change.by).sum()
}
