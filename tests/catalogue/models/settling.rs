//! Liveness from every tuple agrees with the full search on the real protocols.
//!
//! `tests/stateright/settling.rs` has a control for each condition of the method.

use std::collections::{BTreeSet, HashSet};
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::sync::{Arc, Mutex};

use quorate::protocol::{ProcessId, Protocol};
use quorate_checker::entry::parsed_flags;
use quorate_checker::instances::with_flags;
use quorate_checker::report::{MutantReport, Outcome};
use quorate_checker::{Claimed, Condition, Engine, Property, Search, Settings};
use quorate_models::catalogue::model;
use quorate_models::{paxos, raft, two_phase_commit};
use quorate_system::scoped::{running_eventually_always, without_network};
use quorate_system::{
    Action, Application, Process, Settling, System, SystemState, explore, settle,
};
use quorate_test_support::Text;
use stateright::Model;

use crate::named;
use crate::setters::{MutantSummarySetters, RaftSetters};

const RAFT: &str = "one leader stays, and all running servers commit its log";
const PAXOS: &str =
    "if a running proposer has a value, every running learner and such proposer learns";
const COMMIT: &str = "no running participant stays in doubt";

fn mutant_in(
    (name, mutant): (&str, &str),
    (instance, flags): (&'static str, &str),
    breaks: Option<&'static str>,
    search: Search,
) -> MutantReport {
    let (entry, mut settings) = (model(name).unwrap(), Settings::default());
    settings.search = search;
    // Some mutants let terms grow forever.
    let settings = settings.with_states_max(20_000);
    let listed = named::mutant(entry, mutant);
    let breaks = breaks.unwrap_or(listed.breaks);
    let moved = listed.with_instance(instance).with_breaks(breaks);
    entry.check_mutant_in(&moved, flags, &settings).unwrap()
}

fn grows(report: &MutantReport) -> bool {
    (report.reason.first()).is_some_and(|it| it.contains("may grow forever"))
}

#[test]
fn the_search_from_tuples_exposes_every_mutant_that_the_full_search_finds_under_partial_synchrony()
{
    let moving = "--goals 2 --commands 0 --pre-vote true --crashes 1 --settles true";
    let (mut violated, mut growing) = (0, Vec::new());
    for name in ["two-phase-commit", "paxos", "raft", "membership", "ledger"] {
        let (entry, instances) = (model(name).unwrap(), model(name).unwrap().instances());
        for listed in entry.mutants() {
            let own = instances.iter().find(|it| it.instance == listed.instance);
            let is_of_safety = listed.mutant == "pre-vote-term-not-forced";
            if own.unwrap().parameters["stabilises"] != true || is_of_safety {
                continue;
            }
            let (place, breaks) = match (name, listed.mutant) {
                ("paxos", _) => (("early-inquiries", ""), Some(PAXOS)),
                ("raft", "pre-candidates-refuse") => (("as-deployed", ""), Some(RAFT)),
                ("raft", "never-sends-snapshots") => (("snapshot-restart", ""), Some(RAFT)),
                ("raft", _) => (("two-commands", ""), Some(RAFT)),
                _ => (("one-to-two", moving), None),
            };
            let report = mutant_in((name, listed.mutant), place, breaks, Search::Subsumption);
            assert!(report.address.is_some(), "{} survives", listed.mutant);
            match report.counterexample {
                Some(run) => {
                    let stabilises = |it: &&String| it.contains("the system stabilises");
                    assert_eq!(run.actions().iter().filter(stabilises).count(), 1);
                    assert!(run.cycle.is_some());
                    violated += 1;
                }
                None if grows(&report) => {
                    assert_eq!(report.outcome(), Outcome::NotExhausted);
                    growing.push(listed.mutant);
                }
                None => panic!("{report:?}"),
            }
        }
    }
    assert!(violated >= 10, "{violated}");
    // No state repeats in their runs, because terms are not renumbered after stabilisation.
    assert_eq!(
        growing,
        [
            "does-not-count-itself",
            "keeps-its-vote",
            "wants-a-longer-log"
        ]
    );
}

#[test]
fn each_mutant_has_the_same_verdict_from_tuples_with_symmetry_as_in_the_full_search() {
    let mut verdicts = [0, 0];
    for (name, instance, flags, goal) in [
        ("two-phase-commit", "five", "--participants 2", COMMIT),
        (
            "paxos",
            "early-inquiries",
            "--acceptors 2 --proposers 1 --inquiries false",
            PAXOS,
        ),
        (
            "raft",
            "two-commands",
            "--servers 2 --terms 1 --commands 1",
            RAFT,
        ),
    ] {
        for listed in model(name).unwrap().mutants() {
            let check = |symmetry: bool, search| {
                let flags = format!("{flags} --symmetry {symmetry}");
                mutant_in(
                    (name, listed.mutant),
                    (instance, &flags),
                    Some(goal),
                    search,
                )
            };
            let reduced = check(true, Search::Subsumption);
            let is_decided = |it: &MutantReport| it.found || it.complete;
            let full = is_decided(&reduced).then(|| check(false, Search::Full));
            if let Some(full) = full.filter(is_decided) {
                assert_eq!(reduced.found, full.found, "{}", listed.mutant);
                verdicts[usize::from(full.found)] += 1;
            }
        }
    }
    assert!(verdicts[0] >= 80 && verdicts[1] >= 10, "{verdicts:?}");
}

type Tuples = BTreeSet<u64>;

fn hash<P: Protocol>(running: &[&Process<P>]) -> u64 {
    BuildHasherDefault::<DefaultHasher>::new().hash_one(running)
}

/// The running processes of each first quiescent state after stabilisation.
/// At most one process is down, and it is among the first `fallible`.
fn first_quiescent<P: Protocol, A: Application<P>>(system: &System<P, A>, fallible: u16) -> Tuples {
    let (mut open, mut found) = (system.init_states(), Tuples::new());
    let mut seen = HashSet::new();
    while let Some(state) = open.pop() {
        let steps = system.next_steps(&state);
        let is_busy =
            |(it, _): &(Action<P>, _)| matches!(it, Action::Deliver(_) | Action::Flush(_));
        if state.stable && !steps.iter().any(is_busy) {
            let running = state.processes().map(|it| it.1).filter(|it| it.is_up());
            if state
                .processes()
                .all(|(id, it)| it.is_up() || id.0 < fallible)
            {
                found.insert(hash(&running.collect::<Vec<_>>()));
            }
            continue;
        }
        // Any number of losses is allowed, so their count does not matter.
        let next = (steps.into_iter()).map(|(_, next)| SystemState { drops: 0, ..next });
        open.extend(next.filter(|it| seen.insert(it.clone())));
    }
    found
}

/// The running processes of the tuples from which the search has started.
fn starts<P: Protocol, A: Application<P>>(
    mut checked: Claimed<System<P, A>>,
    fallible: u16,
) -> Tuples
where
    System<P, A>: Sync,
{
    let (tuples, stable) = <(Arc<Mutex<Tuples>>, Arc<Mutex<Tuples>>)>::default();
    let (all, seen) = (tuples.clone(), stable.clone());
    let record = Condition::always(move |_, state: &SystemState<P, A>| {
        let processes = || state.processes().map(|it| it.1);
        for down in processes().map(|it| Some(it.id)).chain([None]) {
            let running = processes().filter(|it| it.is_up() && Some(it.id) != down);
            all.lock()
                .unwrap()
                .insert(hash(&running.collect::<Vec<_>>()));
        }
        true
    });
    let goal = running_eventually_always(move |running| {
        seen.lock().unwrap().insert(hash(running));
        true
    });
    checked.properties = vec![
        without_network(Property::holds("tuples", record)),
        Property::holds("goal", goal),
    ];
    let fallible = (0..fallible).map(ProcessId);
    settle(&mut checked, Settling::default().tolerating(1, fallible));
    let (model, properties, fairness) = checked.parts();
    let found = explore(model, properties, fairness, &Settings::default());
    assert!(found.verdicts.iter().all(|it| it.holds()));
    &*tuples.lock().unwrap() & &*stable.lock().unwrap()
}

#[test]
fn the_first_quiescent_states_of_a_lossy_network_without_duplicates_are_among_the_starts() {
    macro_rules! compare {
        ($protocol:ident, $name:expr, $flags:expr, $fallible:expr) => {{
            let built = |more: &str| {
                let flags = parsed_flags(model($name).unwrap(), &format!("{} {more}", $flags));
                let parameters = $protocol::parameters::Parameters::default();
                let parameters = with_flags(parameters, &flags.unwrap()).unwrap();
                $protocol::model(&parameters, $protocol::mutants::unmutated(&parameters))
            };
            let reference = built("--crashes 1 --network bag --drops 255 --stabilises true");
            let first = first_quiescent(&reference.model, $fallible);
            assert!(
                first.len() > 20 && first.is_subset(&starts(built("--crashes 1"), $fallible)),
                $name
            );
            assert!(
                !first.is_subset(&starts(built("--crashes 0"), $fallible)),
                $name
            );
        }};
    }
    compare!(
        two_phase_commit,
        "2pc",
        "--participants 1 --disk buffered",
        2
    );
    compare!(paxos, "paxos", "--acceptors 1 --ballots 2", 2);
    compare!(raft, "raft", "--servers 2 --terms 1", 0);
}

#[test]
fn the_full_search_checks_spent_messages_only_within_the_bounds() {
    let flags = "--servers 2 --terms 1 --crashes 1 --settles true";
    let report = named::check("raft", "replication", flags, &Settings::default()).unwrap();
    assert_eq!(
        (report.outcome(), report.tuples),
        (Outcome::AsExpected, None)
    );
    assert!(report.properties.iter().any(|it| it.name == RAFT));
}

#[test]
fn only_a_search_by_subsumption_judges_liveness_on_orbits() {
    let entry = model("paxos").unwrap();
    let flags = parsed_flags(entry, "--acceptors 2 --inquiries false").unwrap();
    let check = |engine, search| {
        let settings = Settings {
            search,
            ..Settings::default()
        };
        (entry.check(
            "early-inquiries",
            &flags,
            &Settings {
                engine,
                ..settings.clone()
            },
        ))
        .unwrap()
    };
    let full = check(Engine::Quorate, Search::Full);
    let by_stateright = check(Engine::StaterightBfs, Search::Full);
    assert!(full.unchecked.contains(&PAXOS) && by_stateright.unchecked.contains(&PAXOS));
    assert_eq!(full.states.unique, by_stateright.states.unique);
    assert!(
        check(Engine::Quorate, Search::Subsumption)
            .unchecked
            .is_empty()
    );
    let place = ("early-inquiries", "");
    assert!(mutant_in(("paxos", "never-resends"), place, Some(PAXOS), Search::Full).found);
}

#[test]
fn a_jammed_window_lets_all_servers_commit_one_log_until_a_new_client_writes() {
    let parameters = raft::parameters::Parameters::default()
        .with_servers(2)
        .with_terms(1)
        .with_commands(2);
    let jams = raft::mutants::MUTANTS
        .iter()
        .find(|it| it.name == "jams-window");
    let mut checked = raft::model(&parameters, jams.unwrap().protocol(&parameters));
    let all_commit =
        running_eventually_always(|running: &[&Process<raft::mutants::MutatedRaft>]| {
            let states = || running.iter().filter_map(|it| it.state());
            let last = states().map(|it| it.log.last().index).max();
            last > Some(0) && states().all(|it| Some(it.commit) == last)
        });
    checked.properties = vec![Property::holds("goal", all_commit)];
    settle(&mut checked, Settling::default());
    let (model, properties, fairness) = checked.parts();
    let found = explore(model, properties, fairness, &Settings::default());
    assert!(found.verdicts[0].holds());

    let place = ("two-commands", "--servers 2 --terms 1");
    let report = mutant_in(("raft", "jams-window"), place, None, Search::Subsumption);
    let last = report
        .counterexample
        .unwrap()
        .steps
        .pop()
        .unwrap()
        .state
        .join("\n");
    last.assert_contains_all(&["2 in flight", "responses, and waits"]);
}

#[test]
fn a_window_beyond_the_limits_violates_an_invariant() {
    let parameters = |in_flight_max| raft::parameters::Parameters {
        servers: 2,
        terms: 1,
        commands: 2,
        in_flight_max,
        ..Default::default()
    };
    let fits = [1, 2].map(|used| {
        let checked = raft::model(&parameters(1), raft::mutants::unmutated(&parameters(used)));
        let found = explore(
            &checked.model,
            &checked.properties,
            &[],
            &Settings::default(),
        );
        let verdict = found
            .verdict(quorate_checker::Growth::WITHIN_LIMITS)
            .unwrap();
        (verdict.holds(), verdict.counterexample().is_some())
    });
    assert_eq!(fits, [(true, false), (false, true)]);
}

#[test]
fn some_bugs_leave_nobody_in_doubt_but_keep_a_new_transaction_from_committing() {
    for mutant in ["reuses-ids", "no-with-work"] {
        let found = [
            "a new transaction of the running participants commits",
            COMMIT,
        ]
        .map(|goal| {
            let place = ("new-transaction", "");
            mutant_in(("2pc", mutant), place, Some(goal), Search::Subsumption).found
        });
        assert_eq!(found, [true, false], "{mutant}");
    }
}
