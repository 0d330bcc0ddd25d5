//! Properties of three-phase commit. The protocol is atomic and non-blocking if timeouts never
//! mistake a slow process for a crashed one. Otherwise, violations are expected.
//!
//! The properties follow Bernstein, Hadzilacos, Goodman: *Concurrency Control and Recovery in
//! Database Systems*, 1987, §7.3 and §7.5.

use quorate::protocol::ProcessId;
use quorate::three_phase_commit::{
    Progress, Remembered, Standing, ThreePhaseCommit, TransactionId,
};
use quorate_checker::{Fairness, Property, Strength};
use quorate_system::framework::{Framework, RequestOrder};
use quorate_system::mutant::Like;
use quorate_system::scoped::{self, All, without_network};
use quorate_system::{Disk, NetworkKind, Process, System, SystemState, Timers};

use super::Model;
use super::parameters::{OnFailure, Parameters};
use crate::atomic_commit::application::Clients;
use crate::atomic_commit::cases::{epochs, process, transaction};
use crate::atomic_commit::{
    ABORTS, AGREEMENT, ALL_COMMIT, COMMITS, NAMES_ARE_UNIQUE, PROMISE_NEEDS_WORK,
    RECOVERY_READS_BACK, STABILITY, VALIDITY, aborts, agreement, commits, stability, validity,
};
use crate::presentation::properties;
use crate::property;

/// Three-phase commit, or one of its mutants.
pub trait AnyThreePhaseCommit: Like<ThreePhaseCommit> + 'static {}
impl<P: Like<ThreePhaseCommit> + 'static> AnyThreePhaseCommit for P {}

type ModelState<P> = SystemState<P, Clients>;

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

/// The properties that apply under these parameters, with their expected verdicts.
pub(crate) fn properties<P: AnyThreePhaseCommit>(
    parameters: &Parameters,
) -> Vec<Property<Model<P>>> {
    let environment = &parameters.environment;
    let crashes = environment.crashes > 0;
    let is_atomic = is_atomic(parameters);
    let mut properties = vec![
        property::every_view(VALIDITY, |model: &Model<P>, view| {
            validity(view, model.application().participants)
        }),
        Property::holds(RECOVERY_READS_BACK, scoped::recovery_reads_back()),
        property::every_view(NAMES_ARE_UNIQUE, |_: &Model<P>, view| !view.name_reused),
        property::every_process_step(PROMISE_NEEDS_WORK, promise_needs_work),
        property::some_view(COMMITS, |_: &Model<P>, view| commits(view)),
    ];
    if let Some(expected) = is_atomic {
        let condition = scoped::views(All, |_: &Model<P>, view| agreement(view));
        properties.push(Property {
            expected,
            ..Property::holds(agreement_name(parameters, expected), condition)
        });
    }
    if is_atomic == Some(true) && parameters.on_failure == OnFailure::Terminate {
        properties.push(property::always(NONE_UNCERTAIN, none_uncertain));
    }
    // `STABILITY` says that decisions are final. Skip it if agreement may fail and a crash can also
    // lose unflushed records. A process could then abort, lose its abort record in a crash, and
    // commit after recovery.
    if is_atomic == Some(true) || !crashes || environment.disk == Disk::Atomic {
        properties.push(property::every_view(STABILITY, |_: &Model<P>, view| {
            stability(view)
        }));
    }
    let suspects = crashes || !is_synchronous(parameters);
    if (environment.timers != Timers::Never && suspects) || parameters.aborts {
        properties.push(property::some_view(ABORTS, |_: &Model<P>, view| {
            aborts(view)
        }));
    }
    let terminates_together =
        parameters.on_failure == OnFailure::Terminate && parameters.participants > 1;
    if terminates_together && environment.timers != Timers::Never && suspects {
        properties.push(property::sometimes(TAKES_OVER, terminates));
    }
    properties.extend(claims(parameters).into_iter().filter_map(|claim| {
        let expected = is_expected(parameters, claim.name)?;
        Some(Property { expected, ..claim })
    }));
    properties.into_iter().map(without_network).collect()
}

/// Returns all liveness properties. Each is marked as expected to hold, even if `parameters` allow
/// a violation. The function `properties` corrects those expectations.
pub fn claims<P: AnyThreePhaseCommit>(parameters: &Parameters) -> Vec<Property<Model<P>>> {
    let processes = usize::from(parameters.participants) + 1;
    let transactions = epochs(&parameters.environment) * usize::from(parameters.transactions);
    let properties = [
        property::leads_to(
            NON_BLOCKING,
            transactions * processes,
            |model: &Model<P>, state, case| {
                let (transaction, process) = process(model.application(), case);
                is_operational(state, process, transaction)
            },
            |model: &Model<P>, state, case| {
                let (transaction, process) = process(model.application(), case);
                !is_operational(state, process, transaction)
            },
        ),
        property::leads_to(
            RECOVERED_LEARN,
            transactions * processes,
            |model: &Model<P>, state, case| {
                let (transaction, process) = process(model.application(), case);
                is_in_doubt(state, process, transaction)
            },
            |model: &Model<P>, state, case| {
                let (transaction, process) = process(model.application(), case);
                !is_in_doubt(state, process, transaction)
            },
        ),
        property::leads_to(
            ALL_COMMIT,
            transactions,
            |model: &Model<P>, state, case| {
                let transaction = transaction(model.application(), case);
                is_operational(state, ProcessId(0), transaction)
            },
            |model: &Model<P>, state, case| {
                let transaction = transaction(model.application(), case);
                let told = state.view.transactions.get(&transaction);
                let everybody = usize::from(model.application().participants) + 1;
                told.is_some_and(|told| told.committed.len() == everybody)
            },
        ),
    ];
    properties.map(without_network).into()
}

/// The expected verdict of a liveness property, or `None` if the property is not checked.
fn is_expected(parameters: &Parameters, claim: &str) -> Option<bool> {
    let environment = &parameters.environment;
    let fails = environment.crashes > 0
        || environment.drops > 0
        || environment.partitions > 0
        || parameters.aborts;
    match claim {
        NON_BLOCKING => {
            let terminates = parameters.on_failure == OnFailure::Terminate;
            (terminates && is_synchronous(parameters)).then_some(true)
        }
        RECOVERED_LEARN => {
            let recovers = environment.crashes > 0 && environment.recovery;
            // A recovered process learns the outcome from the others. That is guaranteed only if
            // some process never crashes. The `+ 1` counts the coordinator.
            let somebody_never_fails =
                usize::from(environment.crashes) < usize::from(parameters.participants) + 1;
            (recovers && is_synchronous(parameters)).then_some(somebody_never_fails)
        }
        _ => {
            let is_in_time = environment.timers != Timers::Asynchronous;
            let is_orderly = parameters.requests == RequestOrder::Orderly;
            (!fails && is_in_time && is_orderly).then_some(true)
        }
    }
}

/// The fairness assumptions of the properties.
pub(crate) fn fairness<P: AnyThreePhaseCommit>(parameters: &Parameters) -> Vec<Fairness<Model<P>>> {
    let environment = &parameters.environment;
    let mut fairness = vec![System::deliveries()];
    // Without failures and aborts, no message has to be resent. Progress then does not depend on
    // timers, so they need no fairness assumption.
    let fails = environment.crashes > 0 || environment.drops > 0 || environment.partitions > 0;
    let aborts = parameters.aborts || parameters.requests == RequestOrder::Any;
    if environment.timers != Timers::Never && (fails || aborts) {
        // Timers need strong fairness. With `Timers::Accurate`, they are enabled only while the
        // system is idle, so one timer can repeatedly disable another by firing first.
        fairness.push(property::timers(Strength::Strong));
    }
    fairness.extend(System::fair_environment(environment));
    fairness
}

/// Whether failures can be distinguished from delays.
pub(crate) fn is_synchronous(parameters: &Parameters) -> bool {
    let environment = &parameters.environment;
    environment.timers == Timers::Accurate && environment.partitions == 0
}

/// The name of the agreement property. If a violation is expected, the name states its cause.
fn agreement_name(parameters: &Parameters, holds: bool) -> &'static str {
    if holds {
        AGREEMENT
    } else if parameters.on_failure == OnFailure::DecideAlone {
        AGREEMENT_ALONE
    } else if parameters.environment.timers == Timers::Accurate {
        AGREEMENT_PARTED
    } else if parameters.framework == Framework::ActorModel {
        // A violation is expected here too. Programs match on the name, which omits the cause.
        AGREEMENT
    } else {
        AGREEMENT_ERRING
    }
}

/// Whether the protocol is expected to be atomic, or `None` if atomicity is not checked.
fn is_atomic(parameters: &Parameters) -> Option<bool> {
    let environment = &parameters.environment;
    let errs = environment.timers == Timers::Asynchronous
        || (environment.timers == Timers::Accurate && environment.partitions > 0);
    let crashes = environment.crashes > 0;
    match parameters.on_failure {
        OnFailure::Terminate => Some(!errs),
        OnFailure::DecideAlone if errs => Some(false),
        OnFailure::DecideAlone if !crashes => Some(true),
        // Atomicity fails only if a crash interrupts a broadcast, so that one participant gets the
        // message and another does not. With `NetworkKind::Set`, a crash never removes messages
        // from the network, so it cannot interrupt a broadcast.
        OnFailure::DecideAlone => {
            let is_cut_short = environment.network != NetworkKind::Set;
            let is_noticed = environment.timers == Timers::Accurate;
            let fails = is_cut_short && is_noticed && parameters.participants > 1;
            fails.then_some(false)
        }
    }
}

/// Whether `process` has joined `transaction`, has not failed since joining, and is undecided.
fn is_operational<P: AnyThreePhaseCommit>(
    state: &ModelState<P>,
    process: ProcessId,
    transaction: TransactionId,
) -> bool {
    let knows = state.processes[process.index()].state();
    knows.is_some_and(|knows| {
        matches!(
            knows.transactions.get(&transaction),
            Some(Progress::Undecided(_))
        )
    })
}

/// Whether the process's disk records its participation but no outcome.
fn is_in_doubt<P: AnyThreePhaseCommit>(
    state: &ModelState<P>,
    process: ProcessId,
    transaction: TransactionId,
) -> bool {
    let durable = &state.processes[process.index()].durable;
    matches!(
        durable.transactions.get(&transaction),
        Some(Remembered::Prepared { .. })
    )
}

/// No process has output a commit while an operational process is uncertain.
pub fn none_uncertain<P: AnyThreePhaseCommit>(_: &Model<P>, state: &ModelState<P>) -> bool {
    let committed = state.view.transactions.iter();
    let mut committed = committed.filter(|(_, told)| !told.committed.is_empty());
    committed.all(|(&transaction, _)| {
        let mut live = state.live();
        live.all(|(_, knows)| knows.standing(transaction) != Standing::Uncertain)
    })
}

/// Checks that a participant votes Yes (becomes `Uncertain`) only from the state `Working`.
fn promise_needs_work<P: AnyThreePhaseCommit>(before: &Process<P>, now: &Process<P>) -> bool {
    // Skip crashes and recoveries. A recovery only restores earlier Yes votes.
    let (Some(before), Some(now)) = (before.state(), now.state()) else {
        return true;
    };
    now.transactions.keys().all(|&transaction| {
        let promises = now.standing(transaction) == Standing::Uncertain;
        let standing = before.standing(transaction);
        !promises || matches!(standing, Standing::Working | Standing::Uncertain)
    })
}

/// Whether a participant has taken over as the coordinator, to run the termination protocol.
fn terminates<P: AnyThreePhaseCommit>(_: &Model<P>, state: &ModelState<P>) -> bool {
    state.live().any(|(id, knows)| {
        id != ProcessId(0)
            && knows.transactions.values().any(|progress| {
                matches!(progress, Progress::Undecided(undecided) if undecided.round.is_some())
            })
    })
}
