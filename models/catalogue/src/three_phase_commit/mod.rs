//! Three-phase commit (Skeen, 1981) as a Stateright actor model.
//!
//! The coordinator collects the votes, as in two-phase commit. If all are Yes, it sends `PreCommit`,
//! and commits only once every running participant has acknowledged that. No process therefore
//! commits while a running one is uncertain. If the coordinator crashes, the participants elect
//! another one, which collects their states and decides. The properties follow Bernstein, Hadzilacos
//! and Goodman: *Concurrency Control and Recovery in Database Systems*, 1987, §7.3 and §7.5.
//!
//! # Assumptions
//!
//! The protocol is safe only with a perfect failure detector, so a *guard* wraps the `ActorModel`
//! and removes some of its actions:
//!
//! * A timer fires only while no message can arrive. It suspects a process only if that process is
//!   down or cut off.
//! * Crashes and lost messages are counted. A crash can also interrupt a broadcast: each message of
//!   the crashed process that is still in flight may be lost. The guard erases that process's memory,
//!   and a restart also lacks the writes that were not synced.
//! * Messages arrive in any order. The guard keeps the client's requests in flight, so each arrives
//!   at any moment, any number of times, or never.
//! * Liveness assumes that the other messages arrive, that timers fire, and that crashed processes
//!   recover, unless the instance keeps them down.
//!
//! [`instances`] has the sizes. The check expects a violation of agreement if there is a
//! partition, if `--timers asynchronous` removes the guard, or if participants decide alone. It
//! expects the processes to block if all of them can crash and recover.
//!
//! Without the guard, any message may be lost or duplicated, and only the coordinator's restarts are
//! counted. Liveness is checked only under the guard, and without a partition.

use std::sync::Arc;

use quorate::atomic_commit::Decision;
use quorate::mutant::Mutated;
use quorate::three_phase_commit::{Progress, Rules, Standing, State};
use quorate_actors::adapter::Node;
use quorate_actors::guard::failure_detector;
use quorate_checker::check::AnyModel;
use quorate_checker::{Condition, Guard, ModelCheck, Property};
use stateright::actor::{ActorModelState, LossyNetwork};

use crate::atomic_commit::actors::{FIRST, History, Model, model};
use crate::atomic_commit::{
    ABORTS, AGREEMENT, ALL_COMMIT, COMMITS, NAMES_ARE_UNIQUE, PROMISE_NEEDS_WORK, STABILITY,
    VALIDITY,
};
use crate::presentation::properties;

mod explanations;
mod family;
pub mod instances;
pub mod mutants;
pub mod parameters;
mod view;

use explanations::with_explanations;
pub use family::ThreePhaseCommitFamily;
use parameters::{OnFailure, Parameters, Timers};

properties! {
    /// Agreement. A partition violates it, because each side suspects the other and decides alone.
    pub AGREEMENT_PARTED = "agreement, though the network parts",
        title "Agreement despite a network partition",
        reason "Each side of a partition takes the other for crashed, and terminates the \
                transaction alone.";
    /// Agreement. It is violated when inaccurate timeouts cause false suspicions.
    pub AGREEMENT_ERRING = "agreement, though timers err",
        title "Agreement despite inaccurate timeouts",
        reason "A process that is wrongly suspected keeps running, so two coordinators can decide \
                differently.";
    /// Agreement, which is violated without the termination protocol.
    pub AGREEMENT_ALONE = "agreement without the termination protocol",
        reason "Each participant decides alone after a timeout, and only some may have received \
                PreCommit.";
    /// The safety part of non-blocking: no process commits while an operational one is uncertain.
    pub NONE_UNCERTAIN = "nobody commits while an operational process is uncertain (NB)",
        title "No process commits while an operational one is uncertain";
    /// Non-blocking: every participating process that stays up decides, even if others fail.
    pub NON_BLOCKING = "whoever does not fail decides: non-blocking",
        title "Every operational process eventually decides (non-blocking)";
    /// A recovered process eventually decides. This is the atomic commitment condition AC5 of
    /// Bernstein, Hadzilacos and Goodman.
    pub RECOVERED_LEARN = "whoever has failed and come back learns the outcome (AC5)",
        title "Every recovered process eventually learns the outcome (AC5)",
        reason "If all processes crash while they are undecided, none of them knows the outcome \
                afterwards.";
    TAKES_OVER = "a coordinator fails, and another terminates the transaction",
        title "A participant takes over as coordinator";
}

/// The protocol that the nodes run. The wrapper lets a mutant plant a bug.
pub type ThreePhaseCommit =
    Mutated<quorate::three_phase_commit::ThreePhaseCommit<&'static dyn Rules>>;

type Check = ModelCheck<Model<ThreePhaseCommit>>;
type Actors = ActorModelState<Node<ThreePhaseCommit>, History>;

/// The model with its properties and its faults.
pub(crate) fn check(size: &Parameters, protocol: &ThreePhaseCommit) -> Box<dyn AnyModel> {
    let is_guarded = size.timers == Timers::Accurate;
    let model = model(protocol, size.client(), size.duplicates || !is_guarded)
        .lossy_network(LossyNetwork::Yes)
        .max_crashes(size.crashes.into());
    let mut check = safety(with_explanations(model, size), size);
    if let Some(lost) = size.lost_writes.filter(|_| size.restarts()) {
        check = check.with_disks(lost.disks());
    }
    if is_guarded {
        return Box::new(liveness(check, size).guarded(guard(size, protocol)));
    }
    let last_epoch = 1 + u64::from(size.crashes);
    Box::new(
        check
            .partial_synchrony()
            .bound(move |it| it.epoch <= last_epoch),
    )
}

/// What no run may violate, and the witnesses that the size allows the interesting runs.
fn safety(mut check: Check, size: &Parameters) -> Check {
    let (participants, agreement) = (size.participants, size.agreement());
    check = check
        .invariant(agreement, |it| it.history(History::agreement))
        .invariant(VALIDITY, |it| {
            it.history(move |it| it.validity(participants))
        })
        .invariant(NAMES_ARE_UNIQUE, |it| it.history(|it| !it.reuses_id))
        .every_change(PROMISE_NEEDS_WORK, votes_only_after_work)
        .witness(COMMITS, |it| {
            it.history(|it| it.with(Decision::Commit).count() > 0)
        })
        .witness(ABORTS, |it| {
            it.history(|it| it.with(Decision::Abort).count() > 0)
        });
    if agreement != AGREEMENT {
        check = check.expected_to_fail(agreement);
    }
    // Once agreement has failed, a process that loses its abort record can learn the other outcome.
    if agreement == AGREEMENT || !size.restarts() {
        check = check.invariant(STABILITY, |it| it.history(History::stability));
    }
    if size.on_failure == OnFailure::Terminate {
        if !size.suspects_wrongly() {
            check = check.always(NONE_UNCERTAIN, none_uncertain);
        }
        if participants > 1 && (size.crashes > 0 || size.suspects_wrongly()) {
            check = check.sometimes(TAKES_OVER, |all, _| {
                all[1..].iter().any(|it| coordinates(it))
            });
        }
    }
    check
}

/// What must happen on every fair run. A crashed process has no transactions until it recovers.
fn liveness(mut check: Check, size: &Parameters) -> Check {
    if size.is_non_blocking() {
        check = check.property(eventually_none(NON_BLOCKING, |it| {
            matches!(it, Progress::Undecided(_))
        }));
    }
    if size.has_recovery_goal() {
        check = check.property(eventually_none(RECOVERED_LEARN, |it| {
            matches!(it, Progress::Recovering { .. })
        }));
        if u16::from(size.crashes) > size.participants {
            check = check.expected_to_fail(RECOVERED_LEARN);
        }
    }
    if size.crashes == 0 && size.losses == 0 && !size.partition && !size.aborts {
        check = check.leads_to(
            ALL_COMMIT,
            |_, it| all_will_vote_yes(it),
            |_, it| all_have_committed(it),
        );
    }
    check
}

/// The faults that the guard allows.
fn guard(size: &Parameters, protocol: &ThreePhaseCommit) -> Guard<Node<ThreePhaseCommit>> {
    // The properties of states are about operational processes, as in the spec.
    let mut guard = failure_detector(protocol)
        .erase_crashed_states()
        .crashes(size.crashes.into())
        .losses(size.losses.into());
    // Retransmissions pile up at a process that is down until it recovers.
    if size.restarts() || size.merges_equal_messages {
        guard = guard.merge_equal_messages();
    }
    if !size.recovery {
        guard = guard.without_recovery();
    }
    if size.partition {
        guard = guard.partition();
    }
    guard
}

/// Eventually, and from then on, no transaction of any process has this progress.
fn eventually_none(
    name: &'static str,
    is_it: fn(&Progress) -> bool,
) -> Property<Model<ThreePhaseCommit>> {
    let condition = Condition::eventually_always(move |_, actors: &Actors| {
        let mut states = actors.actor_states.iter();
        !states.any(|state| state.transactions.values().any(is_it))
    });
    Property::holds(name, condition)
}

fn none_uncertain(all: &[Arc<State>], history: &History) -> bool {
    let mut committed = history.with(Decision::Commit);
    committed.all(|(id, _)| all.iter().all(|it| it.standing(id) != Standing::Uncertain))
}

/// A process becomes uncertain, which is to vote Yes, only if it still has the transaction's work.
fn votes_only_after_work(before: &State, after: &State) -> bool {
    after.transactions.keys().all(|&id| {
        after.standing(id) != Standing::Uncertain
            || matches!(before.standing(id), Standing::Working | Standing::Uncertain)
    })
}

/// Whether a process collects responses as the coordinator of some transaction.
fn coordinates(state: &State) -> bool {
    let mut transactions = state.transactions.values();
    transactions.any(|it| matches!(it, Progress::Undecided(it) if it.round.is_some()))
}

/// The coordinator has asked for the votes on the first transaction, and all participants have its
/// work.
fn all_will_vote_yes(actors: &Actors) -> bool {
    let mut standings = actors.actor_states.iter().map(|it| it.standing(FIRST));
    standings.next() == Some(Standing::Uncertain) && standings.all(|it| it == Standing::Working)
}

fn all_have_committed(actors: &Actors) -> bool {
    let mut states = actors.actor_states.iter();
    states.all(|it| it.standing(FIRST) == Standing::Committed)
}
