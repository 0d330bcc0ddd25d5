//! Liveness properties of two-phase commit, including their expected violations.
//!
//! Conditions AC4 and AC5 come from Bernstein, Hadzilacos, Goodman: *Concurrency Control and
//! Recovery in Database Systems*, 1987, §7.3. The book discusses blocking in §7.4.
//! `specs/two-phase-commit/TwoPhaseCommit.tla` has the same properties.

use quorate::protocol::ProcessId;
use quorate::two_phase_commit::{COORDINATOR, Phase, Progress, State, Status, TransactionId};
use quorate_checker::{Fairness, Property, Strength};
use quorate_system::framework::RequestOrder;
use quorate_system::scoped::{running_eventually_always, without_network};
use quorate_system::{NetworkKind, Process, Settling, System, Timers};

use super::new_work;
use super::parameters::Parameters;
use super::properties::{AnyTwoPhaseCommit, Model, ModelState};
use crate::atomic_commit::ALL_COMMIT;
use crate::atomic_commit::cases::{epochs, participant, process, transaction};
use crate::presentation::properties;
use crate::property;

pub(super) const BLOCKS: &str = "A prepared participant may neither commit nor abort alone, so it \
                                 blocks while the coordinator is down.";

properties! {
    pub(super) DOUBT_ENDS = "no running participant stays in doubt",
        title "No running participant stays in doubt (partial synchrony)";
    pub(super) SERVES = "a new transaction of the running participants commits",
        title "A new transaction commits (partial synchrony)";
    /// If failures are repaired, every prepared participant outputs an outcome and stores it. This
    /// is condition AC5 of Bernstein, Hadzilacos and Goodman.
    pub IN_DOUBT_DECIDES = "whoever is in doubt decides (AC5)",
        title "Every prepared participant eventually decides (AC5)";
    /// The coordinator eventually deletes each commit record from its disk.
    pub COMMIT_FORGOTTEN = "a commit is forgotten when all have acknowledged it",
        title "The coordinator eventually forgets every commit";
    /// Non-blocking: no prepared participant waits for a crashed process. Two-phase commit is known
    /// to violate this property.
    pub NON_BLOCKING = "nobody in doubt waits for a process that is down for good",
        title "Prepared participants decide despite a permanent crash",
        reason BLOCKS;
    /// Cooperative termination: if one surviving participant knows the outcome, then every
    /// surviving participant that voted Yes learns the outcome.
    pub ONE_KNOWS_ALL_LEARN = "if one participant knows, whoever is in doubt learns",
        title "If a live participant has decided, its peers decide too",
        reason "A prepared participant learns from its peers only with --cooperative, and only if \
                it can reach them.";
    /// The coordinator and every prepared participant decide. Presumed abort violates this
    /// property, because a coordinator that crashes before committing forgets the transaction.
    pub EVERYBODY_DECIDES = "everybody who took part decides",
        title "The coordinator, too, decides every prepared transaction",
        reason "Under presumed abort, a coordinator that crashes before it commits forgets the \
                transaction and never decides it; prepared participants still ask, and abort.";
}

/// All liveness properties, each marked as expected to hold.
pub fn claims<P: AnyTwoPhaseCommit>(parameters: &Parameters) -> Vec<Property<Model<P>>> {
    let participants = usize::from(parameters.participants);
    let transactions = epochs(&parameters.environment) * usize::from(parameters.transactions);
    let each = participants * transactions;
    let pairs = each * participants;
    let processes = each + transactions;
    let properties = [
        property::leads_to(
            IN_DOUBT_DECIDES,
            each,
            |model: &Model<P>, state, case| {
                let (t, p) = participant(model.application(), case);
                in_doubt(state, p, t)
            },
            |model: &Model<P>, state, case| {
                let (t, p) = participant(model.application(), case);
                decided(state, p, t) && !in_doubt(state, p, t)
            },
        ),
        property::leads_to(
            COMMIT_FORGOTTEN,
            transactions,
            |model: &Model<P>, state, case| {
                remembers_commit(state, transaction(model.application(), case))
            },
            |model: &Model<P>, state, case| {
                !remembers_commit(state, transaction(model.application(), case))
            },
        ),
        property::leads_to(
            NON_BLOCKING,
            each,
            |model: &Model<P>, state, case| {
                let (t, p) = participant(model.application(), case);
                in_doubt(state, p, t)
            },
            |model: &Model<P>, state, case| {
                let (t, p) = participant(model.application(), case);
                decided(state, p, t) || !is_up(state, p)
            },
        ),
        property::leads_to(
            ONE_KNOWS_ALL_LEARN,
            pairs,
            |model: &Model<P>, state, case| {
                let (t, p, q) = pair(model, case);
                in_doubt(state, p, t) && decided(state, q, t)
            },
            |model: &Model<P>, state, case| {
                let (t, p, q) = pair(model, case);
                decided(state, p, t) || !is_up(state, p) || !is_up(state, q)
            },
        ),
        property::leads_to(
            EVERYBODY_DECIDES,
            processes,
            |model: &Model<P>, state, case| {
                let (t, p) = process(model.application(), case);
                let told = state.view.transactions.get(&t);
                told.is_some_and(|told| {
                    let prepared = told.prepared;
                    prepared.contains(p) || (p == COORDINATOR && !prepared.is_empty())
                })
            },
            |model: &Model<P>, state, case| {
                let (t, p) = process(model.application(), case);
                decided(state, p, t)
            },
        ),
        property::leads_to(
            ALL_COMMIT,
            transactions,
            |model: &Model<P>, state, case| {
                let knows = state.processes[COORDINATOR.index()].state();
                matches!(knows, Some(State::Coordinator(coordinator)) if matches!(
                    coordinator.transactions.get(&transaction(model.application(), case)).map(Progress::phase),
                    Some(Phase::Voting)
                ))
            },
            |model: &Model<P>, state, case| {
                let told = state
                    .view
                    .transactions
                    .get(&transaction(model.application(), case));
                let everybody = usize::from(model.application().participants) + 1;
                told.is_some_and(|told| told.committed.len() == everybody)
            },
        ),
    ];
    properties.map(without_network).into()
}

/// The properties that apply under these parameters, with their expected verdicts.
pub fn properties<P: AnyTwoPhaseCommit>(parameters: &Parameters) -> Vec<Property<Model<P>>> {
    let environment = &parameters.environment;
    let crashes = environment.crashes > 0;
    let times_out = environment.timers != Timers::Never;
    let for_good = crashes && !environment.recovery;
    let parts = environment.partitions > 0;
    let parted_for_good = parts && !environment.heals;
    let expected = |name: &str| match name {
        IN_DOUBT_DECIDES | COMMIT_FORGOTTEN => {
            (times_out && !for_good && !parted_for_good).then_some(true)
        }
        // The protocol blocks if the coordinator stays down.
        NON_BLOCKING => (times_out && for_good).then_some(false),
        ONE_KNOWS_ALL_LEARN => {
            (times_out && for_good && parameters.participants > 1 && environment.drops > 0)
                .then_some(parameters.cooperative && !parted_for_good)
        }
        // A coordinator that crashes before logging a decision forgets the transaction, and so
        // never decides it.
        EVERYBODY_DECIDES => (times_out && crashes && environment.recovery).then_some(false),
        // A commit is guaranteed only without failures, so skip this property if any can occur.
        // Expect a violation with asynchronous timers, because a premature timeout causes an abort.
        ALL_COMMIT => {
            let is_orderly = parameters.requests == RequestOrder::Orderly && !parameters.aborts;
            let fails = is_lossy(parameters) || parts || environment.stabilises;
            (is_orderly && !fails).then_some(environment.timers != Timers::Asynchronous)
        }
        _ => None,
    };
    let claims = claims(parameters).into_iter();
    claims
        .filter_map(|claim| {
            let expected = expected(claim.name)?;
            Some(Property { expected, ..claim })
        })
        .collect()
}

/// Returns the liveness property: eventually, no running participant remains in the prepared state.
/// The property assumes that faults end and that the coordinator recovers. Up to half of the
/// participants may stay down.
pub(super) fn goals<P: AnyTwoPhaseCommit>(
    parameters: &Parameters,
) -> (Vec<Property<Model<P>>>, Settling<P>) {
    let is_over = running_eventually_always(|running: &[&Process<P>]| {
        let mut statuses = running.iter().flat_map(|it| it.durable.statuses.values());
        !statuses.any(|status| matches!(status, Status::Prepared { .. }))
    });
    let (half, participants) = (parameters.participants / 2, 1..=parameters.participants);
    let settling = Settling::default().tolerating(half.into(), participants.map(ProcessId));
    let settling = match parameters.participants {
        ..=new_work::PARTICIPANTS_MAX => settling.serving(new_work::transaction(SERVES)),
        _ => settling,
    };
    (vec![Property::holds(DOUBT_ENDS, is_over)], settling)
}

/// The fairness assumptions that the properties may need under these parameters.
pub fn fairness<P: AnyTwoPhaseCommit>(parameters: &Parameters) -> Vec<Fairness<Model<P>>> {
    let environment = &parameters.environment;
    let mut fairness = vec![System::deliveries()];
    if environment.timers != Timers::Never && is_lossy(parameters) {
        // With `Timers::Accurate`, and after stabilisation, timers are enabled only while the
        // system is idle. A participant that keeps asking for the outcome then disables the
        // coordinator's timer again and again. Only strong fairness forces that timer to fire.
        let only_at_rest = environment.timers == Timers::Accurate || environment.stabilises;
        fairness.push(Fairness {
            strength: match only_at_rest {
                true => Strength::Strong,
                false => Strength::Weak,
            },
            ..System::timers()
        });
    }
    fairness.extend(System::fair_environment(environment));
    fairness
}

/// Whether the network or a crash can lose a message.
fn is_lossy(parameters: &Parameters) -> bool {
    let environment = &parameters.environment;
    environment.crashes > 0 || environment.drops > 0 || environment.network != NetworkKind::Set
}

/// `ONE_KNOWS_ALL_LEARN` is checked once for each combination of a transaction and two
/// participants. Returns combination number `case`. The two participants may be the same, and the
/// property then holds trivially.
fn pair<P: AnyTwoPhaseCommit>(
    model: &Model<P>,
    case: usize,
) -> (TransactionId, ProcessId, ProcessId) {
    let participants = usize::from(model.application().participants);
    let (transaction, first) = participant(model.application(), case / participants);
    let second = ProcessId((case % participants + 1) as u16);
    (transaction, first, second)
}

fn is_up<P: AnyTwoPhaseCommit>(state: &ModelState<P>, process: ProcessId) -> bool {
    state.processes[process.index()].is_up()
}

/// Whether the participant's disk records its Yes vote but no outcome.
fn in_doubt<P: AnyTwoPhaseCommit>(
    state: &ModelState<P>,
    participant: ProcessId,
    transaction: TransactionId,
) -> bool {
    let durable = &state.processes[participant.index()].durable;
    matches!(
        durable.statuses.get(&transaction),
        Some(Status::Prepared { .. })
    )
}

/// Whether the process has output an outcome.
fn decided<P: AnyTwoPhaseCommit>(
    state: &ModelState<P>,
    process: ProcessId,
    transaction: TransactionId,
) -> bool {
    let told = state.view.transactions.get(&transaction);
    told.is_some_and(|told| told.has_decided(process))
}

/// Whether the coordinator's disk still has the commit record.
fn remembers_commit<P: AnyTwoPhaseCommit>(
    state: &ModelState<P>,
    transaction: TransactionId,
) -> bool {
    let durable = &state.processes[COORDINATOR.index()].durable;
    durable.committed.contains_key(&transaction)
}
