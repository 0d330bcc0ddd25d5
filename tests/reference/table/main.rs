//! The table of the reference. Each test is one way to check a model, as a user calls it, with the
//! runs that this way claims to cover. `laws.rs` compares it with the reference on random models.
//!
//! A new search, wrapper or reduction needs a row here, and a bug in `tools/planted` that its row finds.
//! `disks.rs` has the row that needs a `Protocol`.

mod calls;
mod claims;
mod laws;

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;

use fastrand::Rng;
use quorate_checker::{
    Beginning, Engine, ModelCheck, Quorate, Sampling, Search, Settings, Walks, actors,
};
use quorate_reference::{Case, Event, Model, Runs, Timers, Transport};
use stateright::Checker;
use stateright::actor::{ActorModelAction, Envelope};

use calls::{Actors, declared, guarded, phased, settings, verdicts, whole_properties};
use laws::{Coverage, Row, Task, Verdict};

/// The properties that read the history, one actor or a pair of actors.
const SCOPED: &[&str] = &["history", "actor", "pair", "witness"];
const STEPS: &[&str] = &["step"];
const JOINT: &[&str] = &["sum"];
/// This invariant tells the actors apart.
const ONE_ID: &[&str] = &["id"];
const CRASHED: &[&str] = &["crashed"];
const DEADLOCK: &[&str] = &["no deadlock"];
const GOALS: &[&str] = &["settles", "leads to"];
const LIVENESS: &[&str] = &["eventually", "often", "settles", "leads to"];
const POSSIBILITY: &[&str] = &["reachable"];

/// The full search of an `ActorModel`. Each other row says how it differs.
const FULL: Row = Row {
    models: 30,
    states_max: 400,
    case: Case::random,
    runs: claims::all_runs,
    properties: &[
        SCOPED,
        STEPS,
        JOINT,
        ONE_ID,
        CRASHED,
        DEADLOCK,
        LIVENESS,
        POSSIBILITY,
    ],
    check: |task| checked(&declared(ModelCheck::new(task.case.model()), task), task),
    coverage: Coverage::EachTuple,
};

/// The search by subsumption, before stabilisation.
const REDUCED: Row = Row {
    case: |random| duplicating(Case::random(random)),
    runs: claims::early_runs,
    properties: &[SCOPED, STEPS, JOINT],
    check: |task| checked(&phased(task), task),
    ..FULL
};

/// The search of `Liveness` properties, whose timers have durations.
const TIMED: Row = Row {
    models: 20,
    // Clocks multiply the states of the reference, but not those of the checker.
    states_max: 1500,
    case: |random| mostly_unreliable(Case::random(random), random),
    runs: claims::runs_with_durations,
    properties: &[SCOPED, STEPS, JOINT, GOALS],
    ..REDUCED
};

/// The search of `Liveness` properties, whose timers take turns.
const TURNS: Row = Row {
    states_max: 500,
    runs: claims::runs_with_turns,
    ..TIMED
};

/// The search in which some timers are never early or never late.
const CLOCKED: Row = Row {
    models: 15,
    states_max: 1200,
    case: |random| mostly_unreliable(Case::random(random), random).with_racing_timers(random),
    runs: claims::runs_with_clocks,
    ..REDUCED
};

const GUARDED: Row = Row {
    models: 150,
    states_max: 200,
    runs: claims::guarded_runs,
    properties: &[SCOPED, STEPS, JOINT, ONE_ID, CRASHED, DEADLOCK, LIVENESS],
    check: |task| checked(&guarded(task), task),
    ..FULL
};

fn checked(check: &impl quorate_checker::check::AnyModel, task: &Task) -> Vec<Verdict> {
    verdicts(check, &settings(task))
}

fn searched_fully(check: &impl quorate_checker::check::AnyModel, task: &Task) -> Vec<Verdict> {
    let search = Search::Full;
    verdicts(
        check,
        &Settings {
            search,
            ..settings(task)
        },
    )
}

/// Subsumption needs this network.
fn duplicating(mut case: Case) -> Case {
    case.transport = Transport::Duplicating;
    case
}

/// The search from tuples needs a network that duplicates and loses messages.
fn unreliable(mut case: Case) -> Case {
    case.is_lossy = true;
    duplicating(case)
}

fn mostly_unreliable(case: Case, random: &mut Rng) -> Case {
    if random.bool() {
        unreliable(case)
    } else {
        case
    }
}

#[test]
fn check_agrees_with_the_reference() {
    FULL.assert_laws();
}

/// An `ActorModel` behind types of its own, so that the checker takes it for a plain model.
struct Plain(Model);

#[derive(Clone, Debug, Hash, PartialEq)]
struct PlainState(Actors);

#[derive(Clone, Debug, PartialEq)]
struct PlainAction(ActorModelAction<u8, u8, u8>);

impl stateright::Model for Plain {
    type State = PlainState;
    type Action = PlainAction;

    fn init_states(&self) -> Vec<PlainState> {
        self.0.init_states().into_iter().map(PlainState).collect()
    }

    fn actions(&self, state: &PlainState, actions: &mut Vec<PlainAction>) {
        let mut own = Vec::new();
        self.0.actions(&state.0, &mut own);
        actions.extend(own.into_iter().map(PlainAction));
    }

    fn next_state(&self, state: &PlainState, action: PlainAction) -> Option<PlainState> {
        self.0.next_state(&state.0, action.0).map(PlainState)
    }
}

fn event(action: &ActorModelAction<u8, u8, u8>) -> Event {
    match *action {
        ActorModelAction::Deliver { src, dst, msg } => Event::Deliver(Envelope { src, dst, msg }),
        ActorModelAction::Drop(envelope) => Event::Drop(envelope),
        ActorModelAction::Timeout(id, timer) => Event::Timeout(id.into(), timer),
        ActorModelAction::SelectRandom { actor, random, .. } => Event::Choose(actor.into(), random),
        ActorModelAction::Crash(id) => Event::Crash(id.into()),
        ActorModelAction::Recover(id) => Event::Recover(id.into()),
    }
}

#[test]
fn the_check_of_a_plain_model_agrees_with_the_reference() {
    let check = |task: &Task| {
        let properties = whole_properties(task, |state: &PlainState| calls::view(&state.0));
        let check = ModelCheck::new(Plain(task.case.model()));
        checked(
            &properties.into_iter().fold(check, ModelCheck::property),
            task,
        )
    };
    let properties = &[SCOPED, STEPS, JOINT, ONE_ID, CRASHED];
    Row {
        properties,
        check,
        ..FULL
    }
    .assert_laws();
}

/// An `ActorModel` whose states are behind a type of their own.
struct Wrapper(Model);

impl stateright::Model for Wrapper {
    type State = PlainState;
    type Action = ActorModelAction<u8, u8, u8>;

    fn init_states(&self) -> Vec<PlainState> {
        self.0.init_states().into_iter().map(PlainState).collect()
    }

    fn actions(&self, state: &PlainState, actions: &mut Vec<Self::Action>) {
        self.0.actions(&state.0, actions);
    }

    fn next_state(&self, state: &PlainState, action: Self::Action) -> Option<PlainState> {
        self.0.next_state(&state.0, action).map(PlainState)
    }

    fn format_step(&self, state: &PlainState, action: Self::Action) -> Option<String> {
        self.0.format_step(&state.0, action)
    }
}

/// Without `actor_state`, the fairness is not that of actors, so only a pass is compared.
#[test]
fn a_wrapper_agrees_with_the_reference() {
    let check = |task: &Task| {
        let properties = whole_properties(task, |state: &PlainState| calls::view(&state.0));
        let check = ModelCheck::new(Wrapper(task.case.model()));
        let check = properties.into_iter().fold(check, ModelCheck::property);
        if !task.seed.is_multiple_of(4) {
            return checked(&check.actor_state(|it| &it.0), task);
        }
        let mut verdicts = checked(&check, task);
        for it in verdicts.iter_mut().filter(|it| LIVENESS.contains(&it.name)) {
            if it.holds == Some(false) {
                *it = Verdict::undecided(it.name);
            }
        }
        verdicts
    };
    let properties = &[SCOPED, LIVENESS, POSSIBILITY];
    Row {
        properties,
        check,
        ..FULL
    }
    .assert_laws();
}

#[test]
fn quorate_agrees_with_the_reference() {
    let check = |task: &Task| {
        let mut builder = task.case.model().quorate().threads(settings(task).threads);
        for property in whole_properties(task, calls::view) {
            builder = builder.property(property);
        }
        let checker = builder
            .target_state_count(10 * calls::STATES_MAX)
            .spawn_bfs()
            .join();
        let mut all = Vec::new();
        for &(name, _) in &task.properties {
            let run = checker.discovery(name).map(stateright::Path::into_actions);
            let passes =
                || catch_unwind(AssertUnwindSafe(|| checker.assert_no_discovery(name))).is_ok();
            let is_witness = name == "witness";
            all.push(Verdict {
                name,
                holds: match &run {
                    Some(_) => Some(is_witness),
                    None => passes().then_some(!is_witness),
                },
                text: format!("{run:?}"),
                counterexample: run.map(|actions| actions.iter().map(event).collect()),
                wait: None,
            });
        }
        all
    };
    let properties = &[SCOPED, STEPS, JOINT, ONE_ID, CRASHED, LIVENESS, POSSIBILITY];
    Row {
        properties,
        check,
        ..FULL
    }
    .assert_laws();
}

#[test]
fn actors_agrees_with_the_reference() {
    let check = |task: &Task| checked(&declared(actors(task.case.model()), task), task);
    // With a property of steps, the search is that of `check`. Without one, it interns states.
    let properties = &[SCOPED, JOINT, ONE_ID, CRASHED, LIVENESS, POSSIBILITY];
    Row {
        check,
        models: 15,
        ..FULL
    }
    .assert_laws();
    Row {
        check,
        properties,
        ..FULL
    }
    .assert_laws();
}

#[test]
fn an_erased_model_agrees_with_the_reference() {
    let check = |task: &Task| checked(&declared(ModelCheck::erased(task.case.model()), task), task);
    Row { check, ..FULL }.assert_laws();
}

/// The manual says that a wrong declaration can go unnoticed, so this row makes only true ones.
#[test]
fn symmetry_agrees_with_the_reference() {
    Row {
        // Stateright's `Representative` panics on an id that belongs to no actor.
        case: |random| {
            let mut case = Case::symmetric(random);
            case.requests.clear();
            case
        },
        properties: &[SCOPED, STEPS, JOINT, CRASHED, DEADLOCK],
        check: |task| {
            let check = declared(ModelCheck::new(task.case.model()), task).symmetry();
            verdicts(
                &check,
                &Settings {
                    states_max: 40,
                    ..settings(task)
                },
            )
        },
        // The test of the declaration takes far longer than the search.
        models: 10,
        states_max: 30,
        coverage: Coverage::OwnProperties,
        ..FULL
    }
    .assert_laws();
}

#[test]
fn subsumption_agrees_with_the_reference() {
    Row {
        runs: claims::all_runs,
        properties: &[SCOPED, STEPS, JOINT, ONE_ID],
        check: |task| checked(&declared(actors(task.case.model()), task), task),
        ..REDUCED
    }
    .assert_laws();
}

#[test]
fn bounds_and_postponed_timers_agree_with_the_reference() {
    let case = |random: &mut Rng| mostly_unreliable(Case::random(random), random);
    Row { case, ..REDUCED }.assert_laws();
}

/// The hint is true if no later level has a rule for the message, and is otherwise mostly false.
fn with_spent(task: &Task) -> calls::Phased {
    let peer = task.case.actors[task.seed as usize % 2].clone();
    phased(task).spent(move |state, message| peer.ignores(state, *message))
}

#[test]
fn spent_messages_agree_with_the_reference_whether_or_not_the_hint_is_true() {
    let check = |task: &Task| checked(&with_spent(task), task);
    Row { check, ..REDUCED }.assert_laws();
    Row { check, ..TIMED }.assert_laws();
}

#[test]
fn merging_agrees_with_the_reference() {
    let check = |task: &Task| checked(&phased(task).merging(), task);
    Row {
        check,
        models: 60,
        ..REDUCED
    }
    .assert_laws();
}

fn with_all_interchangeable(task: &Task) -> Vec<Verdict> {
    checked(
        &phased(task).interchangeable(0..task.case.actors.len()),
        task,
    )
}

#[test]
fn interchangeable_actors_agree_with_the_reference() {
    let case = |random: &mut Rng| unreliable(Case::symmetric(random));
    let check = with_all_interchangeable;
    Row {
        case,
        check,
        models: 50,
        ..REDUCED
    }
    .assert_laws();
    Row {
        case,
        check,
        ..TIMED
    }
    .assert_laws();
}

#[test]
fn a_false_symmetry_agrees_with_the_reference() {
    let properties = &[SCOPED, STEPS, JOINT, ONE_ID];
    let check = with_all_interchangeable;
    Row {
        properties,
        check,
        models: 50,
        ..REDUCED
    }
    .assert_laws();
}

/// A step that lowers a level makes the hint false. `tests/checker` has models with real rounds.
#[test]
fn rounds_agree_with_the_reference_whether_or_not_the_hints_are_true() {
    let check = |task: &Task| {
        let has_key = task.seed.is_multiple_of(2);
        let mut check = phased(task).rounds(
            |own| own.level.into(),
            move |own| own.peer.filter(|_| has_key),
        );
        if task.case.is_symmetric {
            check = check.interchangeable(0..task.case.actors.len());
        }
        checked(&check.by_rounds(), task)
    };
    Row {
        check,
        properties: &[SCOPED, STEPS],
        coverage: Coverage::OwnProperties,
        ..REDUCED
    }
    .assert_laws();
}

#[test]
fn liveness_with_turns_agrees_with_the_reference() {
    Row {
        models: 30,
        ..TURNS
    }
    .assert_laws();
    // Without invariants after stabilisation, the search starts from tuples.
    Row {
        properties: &[GOALS],
        coverage: Coverage::OwnProperties,
        ..TURNS
    }
    .assert_laws();
}

#[test]
fn liveness_with_durations_agrees_with_the_reference() {
    TIMED.assert_laws();
    // Without invariants after stabilisation, the search skips some orders of deliveries.
    Row {
        models: 50,
        properties: &[GOALS],
        coverage: Coverage::OwnProperties,
        ..TIMED
    }
    .assert_laws();
}

#[test]
fn the_full_search_with_durations_agrees_with_the_reference() {
    let check = |task: &Task| searched_fully(&phased(task), task);
    Row { check, ..TIMED }.assert_laws();
}

#[test]
fn safety_after_stabilisation_without_liveness_agrees_with_the_reference() {
    Row {
        runs: claims::runs_with_late_timers,
        properties: &[SCOPED, STEPS, JOINT],
        check: |task| checked(&phased(task).safety_after_stabilisation(), task),
        ..TIMED
    }
    .assert_laws();
}

/// A timer without a duration may have any. Other verdicts than passes come from the timed model.
#[test]
fn a_pass_with_some_durations_missing_agrees_with_the_reference() {
    let check = |task: &Task| {
        let mut mixed = task.clone();
        mixed.case.remove_first_durations();
        let of_mixed = checked(&phased(&mixed), &mixed);
        let mut timed = task.clone();
        // Only a check that decides everything claims to have seen each tuple.
        if of_mixed.iter().all(|it| it.holds.is_some()) {
            timed.seen = None;
        }
        let mut verdicts = checked(&phased(&timed), &timed);
        for passed in of_mixed.into_iter().filter(|it| it.holds == Some(true)) {
            if passed.name != "witness" {
                verdicts.retain(|it| it.name != passed.name);
                verdicts.push(passed);
            }
        }
        verdicts
    };
    Row {
        case: |random| (TIMED.case)(random).with_quiet_first_level(),
        runs: claims::runs_with_late_timers,
        check,
        ..TIMED
    }
    .assert_laws();
}

/// Redelivery can only remove deadlocks, and `actors` knows the types that show which. Only a pass
/// that it contradicts is therefore taken from `ModelCheck::new`.
#[test]
fn a_deadlock_despite_redelivery_agrees_with_the_reference() {
    let check = |task: &Task| {
        let [untyped, typed] = [ModelCheck::new, actors].map(|make: fn(_) -> _| {
            checked(
                &declared(make(task.case.model()), task).assume_redelivery(),
                task,
            )
        });
        let holds = |verdicts: &[Verdict]| verdicts.iter().all(|it| it.holds == Some(true));
        if holds(&untyped) == holds(&typed) {
            (FULL.check)(task)
        } else {
            untyped
        }
    };
    Row {
        case: |random| duplicating(Case::random(random)),
        properties: &[DEADLOCK],
        coverage: Coverage::OwnProperties,
        check,
        ..FULL
    }
    .assert_laws();
}

#[test]
fn deadlocks_under_partial_synchrony_agree_with_the_reference() {
    for row in [TURNS, TIMED] {
        Row {
            models: 15,
            properties: &[DEADLOCK, SCOPED, GOALS],
            ..row
        }
        .assert_laws();
    }
}

#[test]
fn a_model_s_own_liveness_under_partial_synchrony_agrees_with_the_reference() {
    let properties = &[SCOPED, STEPS, CRASHED, LIVENESS];
    Row {
        properties,
        runs: claims::runs_with_all_up,
        ..TIMED
    }
    .assert_laws();
}

#[test]
fn timed_from_start_agrees_with_the_reference() {
    Row {
        models: 50,
        case: Case::random,
        runs: claims::timed_runs,
        ..TIMED
    }
    .assert_laws();
}

#[test]
fn timed_from_start_with_faults_agrees_with_the_reference() {
    Row {
        runs: claims::timed_runs_with_faults,
        ..CLOCKED
    }
    .assert_laws();
}

#[test]
fn one_sided_timers_agree_with_the_reference() {
    CLOCKED.assert_laws();
}

#[test]
fn merged_states_and_spent_messages_with_one_sided_timers_agree_with_the_reference() {
    Row {
        case: |random| unreliable(Case::random(random)).with_racing_timers(random),
        check: |task| checked(&with_spent(task).merging(), task),
        models: 10,
        ..CLOCKED
    }
    .assert_laws();
}

#[test]
fn liveness_after_one_sided_timers_agrees_with_the_reference() {
    Row {
        runs: claims::stabilising_runs_with_clocks,
        properties: &[SCOPED, GOALS],
        models: 8,
        states_max: 2000,
        ..CLOCKED
    }
    .assert_laws();
}

#[test]
fn the_guard_agrees_with_the_reference() {
    GUARDED.assert_laws();
}

#[test]
fn the_reductions_of_the_guard_agree_with_the_reference() {
    Row {
        runs: claims::reduced_guarded_runs,
        models: 40,
        ..GUARDED
    }
    .assert_laws();
}

#[test]
fn the_engine_stateright_agrees_with_the_reference() {
    let check = |task: &Task| {
        let engine = Engine::Stateright;
        verdicts(
            &with_spent(task),
            &Settings {
                engine,
                ..settings(task)
            },
        )
    };
    Row {
        check,
        properties: &[SCOPED, JOINT, ONE_ID],
        ..REDUCED
    }
    .assert_laws();
}

#[test]
fn liveness_that_stateright_confirms_agrees_with_the_reference() {
    let check = |task: &Task| {
        let settings = Settings {
            engine: Engine::Stateright,
            confirms_liveness: true,
            ..settings(task)
        };
        verdicts(&phased(task), &settings)
    };
    Row {
        case: |random| unreliable(Case::random(random)),
        properties: &[GOALS],
        check,
        coverage: Coverage::OwnProperties,
        ..TIMED
    }
    .assert_laws();
}

/// A simulation ends at its first violation, so each property gets its own.
fn simulated(check: &impl quorate_checker::check::AnyModel, task: &Task) -> Vec<Verdict> {
    let mut all = Vec::new();
    for &(name, _) in &task.properties {
        let names = [name];
        let settings = Settings {
            walks: Some(Walks {
                count: 8,
                steps: 20,
            }),
            first_seed: task.seed,
            properties: Some(&names),
            ..settings(task)
        };
        all.extend(
            verdicts(check, &settings)
                .into_iter()
                .filter(|it| it.name == name),
        );
    }
    all
}

#[test]
fn simulate_agrees_with_the_reference() {
    let coverage = Coverage::SomeRuns;
    Row {
        models: 10,
        properties: &[SCOPED, STEPS, CRASHED, DEADLOCK],
        check: |task| simulated(&declared(actors(task.case.model()), task), task),
        coverage,
        ..FULL
    }
    .assert_laws();
    let check = |task: &Task| simulated(&phased(task), task);
    for row in [TURNS, TIMED] {
        Row {
            models: 8,
            properties: &[JOINT, GOALS],
            check,
            coverage,
            ..row
        }
        .assert_laws();
    }
    Row {
        models: 8,
        properties: &[JOINT, STEPS],
        check,
        coverage,
        ..CLOCKED
    }
    .assert_laws();
}

/// Without delays, a sample takes the runs that the exhaustive search covers.
#[test]
fn sample_agrees_with_the_reference() {
    let check = |task: &Task| {
        let mut settings = Sampling::with_delays(Duration::ZERO..=Duration::ZERO);
        let is_timed =
            matches!(&task.runs, Runs::Stabilising(it) if it.timers == Timers::FromStart);
        let later = if is_timed {
            Beginning::Crashes
        } else {
            Beginning::Faults
        };
        settings.from = vec![Beginning::Start, later];
        settings.runs = 5;
        settings.seed = task.seed;
        settings.horizon = Duration::from_millis(30);
        settings.threads = 1.try_into().ok();
        let report = phased(task).sample(&settings).unwrap();
        assert_eq!(report.panic, None);
        let mut all = Vec::new();
        for &(name, _) in &task.properties {
            let mut verdict = Verdict::undecided(name);
            for it in report.observations.iter().filter(|it| it.property == name) {
                verdict.holds = it.seed.map(|_| it.is_witness);
                verdict.counterexample = it.counterexample.as_ref().map(calls::events);
                verdict.text = format!("{it:?}");
            }
            for it in report
                .distributions
                .iter()
                .filter(|it| it.property == name && it.runs > 0)
            {
                verdict.wait = verdict
                    .wait
                    .max(Some(calls::wait(it.max.unwrap_or(settings.horizon))));
                if it.dead_ends + it.late > 0 {
                    verdict.holds = Some(false);
                }
                verdict.text = format!("{it:?}");
            }
            all.push(verdict);
        }
        all
    };
    // A sample also looks for witnesses after stabilisation, which the reference does not.
    let properties: &[&[&str]] = &[&["history", "actor", "pair"], STEPS, JOINT, GOALS];
    let row = Row {
        check,
        properties,
        runs: claims::sampled_runs,
        coverage: Coverage::SomeRuns,
        ..TIMED
    };
    row.assert_laws();
    Row {
        runs: claims::timed_runs,
        ..row
    }
    .assert_laws();
}
