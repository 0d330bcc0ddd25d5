//! Subsumption reaches the tuples of the full search and finds its violations. It leaves to the full
//! search whatever can tell that a message is absent.

use std::collections::BTreeSet;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher, Hash};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};

use itertools::Itertools;
use quorate::protocol::{Permutation, Permute, ProcessId, ProcessSet};
use quorate::raft::{Message, Output, Register, Request, Role, State, Term, Timer};
use quorate_checker::check::AnyModel;
use quorate_checker::entry::{Entry, parsed_flags};
use quorate_checker::instances::with_flags;
use quorate_checker::quotient::SAME_STEPS;
use quorate_checker::report::{Outcome, PropertyReport, Report};
use quorate_checker::{Claimed, Condition, Property, Search, Settings};
use quorate_models::catalogue::{MODELS, model};
use quorate_models::raft::mutants::MutatedRaft;
use quorate_models::{paxos, raft, two_phase_commit};
use quorate_system::entry::{in_system, in_system_or_orbits};
use quorate_system::scoped::{self, All, without_network};
use quorate_system::{
    Application, Envelope, Environment, Permutable, ProtocolCheck, System, SystemState,
};

use crate::named;
use crate::setters::MutantSummarySetters;

fn settings(search: Search) -> Settings<'static> {
    Settings {
        search,
        ..Settings::default()
    }
}

fn run(model: &dyn AnyModel, settings: &Settings<'_>) -> Report {
    let named = ("test", "test".to_owned(), serde_json::Value::Null);
    model.check_instance(named, settings)
}

fn check(name: &str, instance: &str, flags: &str, settings: &Settings<'_>) -> Report {
    named::check(name, instance, flags, settings).unwrap()
}

fn verdict<'a>(report: &'a Report, name: &str) -> &'a PropertyReport {
    report.properties.iter().find(|it| it.name == name).unwrap()
}

/// The verdicts on the model's own safety and reachability properties.
fn verdicts(report: &Report) -> BTreeSet<(&'static str, Option<bool>)> {
    let kinds = ["always", "sometimes", "every step", "some step"];
    let own = report.properties.iter();
    let own = own.filter(|it| kinds.contains(&it.kind) && it.name != SAME_STEPS);
    own.map(|it| (it.name, it.holds)).collect()
}

type Tuples = Arc<Mutex<BTreeSet<u64>>>;

/// Replaces the liveness properties by one that records each tuple under these permutations.
fn recording<P: Permutable + 'static, A: Application<P, View: Permute> + 'static>(
    mut checked: Claimed<System<P, A>>,
    permutations: Vec<Permutation>,
    tuples: Tuples,
) -> Claimed<System<P, A>> {
    fn hash(value: impl Hash) -> u64 {
        BuildHasherDefault::<DefaultHasher>::new().hash_one(value)
    }
    let record = Condition::always(move |_, state: &SystemState<P, A>| {
        for to in &permutations {
            let processes = state.processes().map(|(id, process)| {
                let knows = process.state().map(|knows| knows.permuted(to));
                // Symmetry ignores the order of the messages that wait for a disk.
                let exact = (permutations.len() == 1).then_some(process);
                let disk = (process.durable.permuted(to), process.pending_len());
                hash((id.permuted(to), knows, disk, exact))
            });
            let view = A::View::permuted(&state.view, to);
            let tuple = hash((processes.sorted().collect_vec(), view, state.crashes));
            tuples.lock().unwrap().insert(tuple);
        }
        true
    });
    checked.properties.retain(|it| !it.condition.is_liveness());
    (checked.properties).push(without_network(Property::holds("recorded", record)));
    checked
}

fn permutations(processes: usize, interchangeable: Option<&[ProcessSet]>) -> Vec<Permutation> {
    let all = (0..).map(ProcessId).take(processes).permutations(processes);
    let keeps_roles = |to: &Vec<ProcessId>| {
        (0..).map(ProcessId).zip(to).all(|(from, to)| {
            let mut sets = interchangeable.into_iter().flatten();
            from == *to || sets.any(|set| set.contains(from) && set.contains(*to))
        })
    };
    all.filter(keeps_roles).map(Permutation::new).collect()
}

/// Compares subsumption, with or without symmetry, with the full search without it.
macro_rules! assert_same_tuples {
    ($protocol:ident, $name:expr, $instance:expr, $flags:expr, $is_symmetric:expr) => {{
        let named = $protocol::parameters::INSTANCES.parameters($instance);
        let flags = parsed_flags(model($name).unwrap(), $flags).unwrap();
        let parameters = with_flags(named, &flags).unwrap();
        let alike = $is_symmetric.then(|| parameters.interchangeable());
        let [full, subsumed] = [Search::Full, Search::Subsumption].map(|search| {
            let (parameters, tuples) = (parameters.clone(), Tuples::default());
            let (recorded, sets) = (Arc::clone(&tuples), alike.clone());
            let orbits = alike.clone().filter(|_| search != Search::Full);
            let model = in_system_or_orbits(orbits, move || {
                let protocol = $protocol::mutants::unmutated(&parameters);
                let checked = $protocol::model(&parameters, protocol);
                let all = permutations(checked.model.names().len(), sets.as_deref());
                recording(checked, all, Arc::clone(&recorded))
            });
            let report = run(&*model, &settings(search));
            (report, std::mem::take(&mut *tuples.lock().unwrap()))
        });
        let name = format!("{} {} {}", $name, $instance, $flags);
        assert!(full.0.exhausted && subsumed.0.exhausted, "{name}");
        assert!(subsumed.0.tuples.is_some(), "{name} got the full search");
        assert_eq!(verdicts(&subsumed.0), verdicts(&full.0), "{name}");
        assert_eq!(subsumed.0.outcome(), full.0.outcome(), "{name}");
        assert_eq!(subsumed.1.len(), full.1.len(), "{name}");
        assert!(subsumed.1 == full.1, "{name}");
    }};
}

#[test]
fn subsumption_reaches_exactly_the_tuples_of_the_full_search() {
    for is_symmetric in [false, true] {
        for (instance, flags) in [
            ("replication", "--terms 1 --crashes 1"),
            ("replication", "--terms 1 --partitions 1"),
            (
                "replication",
                "--terms 1 --commands 0 --crashes 2 --down-max 2",
            ),
            (
                "replication",
                "--servers 2 --heartbeats --crashes 1 --recovery false",
            ),
            ("election-crash", ""),
            ("reads-late", ""),
            ("snapshot-first", ""),
        ] {
            assert_same_tuples!(raft, "raft", instance, flags, is_symmetric);
        }
        for instance in ["two", "two-buffered", "inquiring"] {
            assert_same_tuples!(paxos, "paxos", instance, "", is_symmetric);
        }
        for instance in ["default", "two-crashes", "cooperative-buffered"] {
            assert_same_tuples!(two_phase_commit, "2pc", instance, "", is_symmetric);
        }
    }
}

fn allows_subsumption(parameters: &serde_json::Value) -> bool {
    let is = |name: &str, value: serde_json::Value| parameters[name] == value;
    is("network", "set".into())
        && is("drops", 0.into())
        && is("stabilises", false.into())
        && (is("timers", "asynchronous".into()) || is("timers", "never".into()))
        && !is("framework", "actor-model".into())
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn subsumption_reaches_the_tuples_of_every_default_instance_that_allows_it() {
    macro_rules! compare_all {
        ($protocol:ident, $name:expr) => {{
            let mut all = $protocol::parameters::INSTANCES.all();
            all.retain(|it| it.by_default && allows_subsumption(&it.summary("").parameters));
            // An instance that names a reduced search is too large for the full one.
            all.retain(|it| it.search.is_none());
            for listed in &all {
                assert_same_tuples!($protocol, $name, listed.name, "", false);
            }
            assert!(all.len() >= 8, "{}", $name);
        }};
    }
    compare_all!(raft, "raft");
    compare_all!(paxos, "paxos");
    compare_all!(two_phase_commit, "2pc");
}

#[test]
fn the_counts_of_raft_replication_are_those_of_an_independent_prototype() {
    let report = check("raft", "replication", "", &settings(Search::Subsumption));
    assert_eq!(report.outcome(), Outcome::AsExpected);
    assert_eq!(
        (report.states.unique, report.tuples),
        (44_055, Some(26_994))
    );
}

#[test]
fn a_named_instance_keeps_its_count_and_a_changed_one_gets_subsumption_with_symmetry() {
    let automatic = settings(Search::Automatic);
    let named = check("raft", "election", "", &automatic);
    assert_eq!((named.states.unique, named.tuples), (15_790, None));
    for (flags, is_symmetric) in [("--terms 2", true), ("--terms 2 --symmetry false", false)] {
        let changed = check("raft", "election", flags, &automatic);
        assert!(changed.tuples.is_some(), "{flags}");
        assert_eq!(changed.parameters["symmetry"], is_symmetric);
    }
    let with_liveness = check("2pc", "default", "--participants 2", &automatic);
    assert_eq!(with_liveness.tuples, None);
    assert!(with_liveness.unchecked.is_empty());
    let by_a_program = check("raft", "election", "--terms 2", &Settings::default());
    assert_eq!(by_a_program.tuples, None);
}

#[test]
fn subsumption_finds_every_mutant_whose_instance_allows_it() {
    let mut count = 0;
    for entry in MODELS {
        let instances = entry.instances();
        for mutant in entry.mutants() {
            let listed = instances.iter().find(|it| it.instance == mutant.instance);
            if listed.is_some_and(|listed| allows_subsumption(&listed.parameters)) {
                let report = entry.check_mutant(mutant.mutant, &settings(Search::Subsumption));
                assert!(report.unwrap().found, "{} survives", mutant.mutant);
                count += 1;
            }
        }
    }
    assert!(count >= 60, "only {count} mutants");
}

fn finds(entry: &dyn Entry, mutant: &str, instance: &'static str, breaks: Option<&'static str>) {
    let listed = named::mutant(entry, mutant);
    let breaks = breaks.unwrap_or(listed.breaks);
    let moved = listed.with_instance(instance).with_breaks(breaks);
    let report = (entry.check_mutant_in(&moved, "", &Settings::default())).unwrap();
    assert!(
        report.counterexample.is_some(),
        "{mutant} survives {instance}"
    );
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn the_default_run_finds_the_mutants_of_the_instances_that_it_leaves_to_headlines() {
    let entry = model("raft").unwrap();
    let instances = entry.instances();
    let is_default = |name| {
        instances
            .iter()
            .any(|it| it.instance == name && it.by_default)
    };
    assert!(
        ["four-terms", "three-terms", "leads-again-two"]
            .into_iter()
            .all(is_default)
    );
    for mutant in entry.mutants() {
        match mutant.instance {
            "figure-8" => finds(entry, mutant.mutant, "four-terms", None),
            "commands" => finds(entry, mutant.mutant, "three-terms", None),
            "heartbeats" if mutant.mutant != "heartbeat-commits-too-much" => {
                finds(entry, mutant.mutant, "mix-95", None);
            }
            "heartbeats" => finds(entry, mutant.mutant, "mix-112", None),
            "overlap-crash" => finds(entry, mutant.mutant, "overlap-failover", None),
            "snapshot-late" => finds(entry, mutant.mutant, "snapshot-two-terms", None),
            "leads-again" => {
                let promise = "a leader records only what a follower has reported";
                finds(entry, mutant.mutant, "leads-again-two", Some(promise));
            }
            // `settling.rs` finds these in default instances.
            "catches-up" | "catches-up-by-snapshot" | "elected-pre-vote" => {}
            other => assert!(is_default(other), "{other}"),
        }
    }
}

#[test]
fn a_report_does_not_depend_on_the_number_of_threads() {
    let mutant = raft::mutants::MUTANTS
        .iter()
        .find(|it| it.name == "any-log-will-do");
    let (mutant, parameters) = (mutant.unwrap(), raft::parameters::Parameters::default());
    let model = in_system(move || raft::model(&parameters, mutant.protocol(&parameters)));
    for search in [Search::Subsumption, Search::Merging] {
        let mut reports = [1, 2, 5].into_iter().map(|threads| {
            let mut settings = settings(search);
            settings.threads = threads;
            let mut report = run(&*model, &settings);
            // Smaller searches have batches for only one thread.
            assert!(report.tuples > Some(16_384), "{:?}", report.tuples);
            assert!(verdict(&report, mutant.breaks).counterexample.is_some());
            report.seconds = 0.0;
            serde_json::to_string(&report).unwrap()
        });
        assert!(reports.all_equal(), "{search:?}");
    }
}

/// Elections in two terms. The view has the leader of each term, and no message is a key.
struct Elections {
    /// Whether a server campaigns only while no message is in flight.
    waits: bool,
}

type Electing = System<MutatedRaft, Elections>;
type ElectingState = SystemState<MutatedRaft, Elections>;

impl Application<MutatedRaft> for Elections {
    type View = BTreeSet<(Term, ProcessId)>;

    fn initial(&self) -> Self::View {
        BTreeSet::new()
    }

    fn requests(&self, _: &Self::View, _: &mut Vec<(ProcessId, Request<Register>)>) {}

    fn submitted(&self, _: &Self::View, _: ProcessId, _: &Request<Register>) -> Option<Self::View> {
        None
    }

    fn told(
        &self,
        view: &Self::View,
        id: ProcessId,
        told: &Output<Register>,
    ) -> Option<Self::View> {
        let Output::Leads { term } = told else {
            return None;
        };
        Some(view.iter().copied().chain([(*term, id)]).collect())
    }

    fn forgets(&self) -> bool {
        true
    }

    fn is_lost(&self, envelope: &Envelope<Message<Register>>) -> bool {
        matches!(envelope.message, Message::AppendEntries { .. })
    }

    fn permits(&self, _: ProcessId, knows: &State<Register>, timer: &Timer) -> bool {
        *timer == Timer::Election && knows.term < 2
    }

    fn withholds(&self, _: &Environment, state: &ElectingState, _: ProcessId, _: &Timer) -> bool {
        self.waits && state.network.in_flight().next().is_some()
    }
}

fn elections(
    waits: bool,
    condition: impl Fn() -> Condition<Electing> + 'static,
    search: Search,
) -> Report {
    let model = in_system(move || {
        let protocol = raft::mutants::unmutated(&Default::default());
        Claimed {
            model: System::new(protocol, Elections { waits }, Environment::default()),
            properties: vec![Property::holds("property", condition())],
            fairness: Vec::new(),
        }
    });
    run(&*model, &settings(search))
}

fn has_one_leader_a_term(view: &BTreeSet<(Term, ProcessId)>) -> bool {
    view.iter().map(|(term, _)| term).all_unique()
}

#[test]
fn what_reads_the_network_without_a_scope_gets_the_full_search() {
    let ignores_it = || Condition::always(|_, it: &ElectingState| has_one_leader_a_term(&it.view));
    assert!(
        elections(false, ignores_it, Search::Subsumption)
            .tuples
            .is_some()
    );
    assert_eq!(
        elections(true, ignores_it, Search::Subsumption).tuples,
        None
    );
    // Only a state that is not maximal violates this: a server in term 2 rejects a late request.
    let all_are_answered = || {
        Condition::always(|_, state: &ElectingState| {
            let in_flight = || state.network.in_flight();
            in_flight().all(|request| {
                let voter = state.processes[request.to.index()].state();
                !matches!(request.message, Message::RequestVote { term: 1, .. })
                    || voter.is_some_and(|voter| voter.term < 2)
                    || in_flight().any(|response| {
                        response.link() == (request.to, request.from)
                            && matches!(response.message, Message::Vote { .. })
                    })
            })
        })
    };
    let report = elections(false, all_are_answered, Search::Subsumption);
    assert_eq!(
        (report.tuples, report.properties[0].holds),
        (None, Some(false))
    );
    let compares_it =
        || Condition::always(|_, it: &ElectingState| it.network == it.clone().network);
    assert_eq!(
        elections(false, compares_it, Search::Subsumption).tuples,
        None
    );
    let of_steps = || Condition::every_step(|_, _: &ElectingState, _, _| true);
    assert_eq!(elections(false, of_steps, Search::Subsumption).tuples, None);
}

#[test]
fn a_violation_that_only_merged_states_have_is_not_reported() {
    static VIOLATIONS: AtomicUsize = AtomicUsize::new(0);
    let safety = || {
        scoped::views(All, |_: &Electing, view| {
            let holds = has_one_leader_a_term(view);
            VIOLATIONS.fetch_add(usize::from(!holds), Ordering::Relaxed);
            holds
        })
    };
    let report = elections(false, safety, Search::Merging);
    assert!(report.is_merged && VIOLATIONS.load(Ordering::Relaxed) > 0);
    assert_eq!(report.outcome(), Outcome::AsExpected, "{report:#?}");
}

#[test]
fn merging_has_the_verdicts_of_subsumption_with_fewer_states() {
    let [exact, merged] = [Search::Subsumption, Search::Merging].map(|search| {
        check(
            "raft",
            "replication",
            "--symmetry --crashes 1",
            &settings(search),
        )
    });
    assert_eq!(merged.outcome(), Outcome::AsExpected, "{merged:#?}");
    assert_eq!(verdicts(&merged), verdicts(&exact));
    assert!(merged.is_merged && merged.states.unique < exact.states.unique);
}

#[test]
fn an_invariant_that_names_a_server_fails_the_check_of_symmetry() {
    let parameters = raft::parameters::INSTANCES.parameters("election");
    for server in 0..3 {
        let parameters = parameters.clone();
        let model = in_system_or_orbits(Some(parameters.interchangeable()), move || {
            let mut checked = raft::model(&parameters, raft::mutants::unmutated(&parameters));
            let never_leads = scoped::processes::<MutatedRaft, _>(All, move |process| {
                let leads = |knows: &State<Register>| matches!(knows.role, Role::Leader(_));
                process.id.0 != server || !process.state().is_some_and(leads)
            });
            checked
                .properties
                .push(Property::holds("it never leads", never_leads));
            checked
        });
        let report = run(&*model, &settings(Search::Subsumption));
        assert_eq!(verdict(&report, SAME_STEPS).holds, Some(false), "{server}");
    }
}

#[test]
fn a_counterexample_is_shortest_or_says_that_it_may_not_be() {
    let entry = model("raft").unwrap();
    let [full, subsumed] = [Search::Full, Search::Subsumption]
        .map(|search| (entry.check_mutant("ignores-voted-for", &settings(search))).unwrap());
    assert_eq!(subsumed.steps, full.steps);
    assert_eq!(subsumed.reason[0], "These facts break the property:");
    let moved = named::mutant(entry, "checks-no-term").with_instance("three-terms");
    let late = (entry.check_mutant_in(&moved, "--symmetry false", &Settings::default())).unwrap();
    assert!(
        late.found && late.reason[0].contains("shortened by removing steps"),
        "{:?}",
        late.reason
    );
}

#[test]
fn any_number_of_restarts_is_finite_and_independent_of_the_number_of_crashes() {
    let report = |flags: &str, search| {
        let flags = format!("--servers 2 {flags}");
        let report = check("raft", "replication", &flags, &settings(search));
        assert_eq!(report.outcome(), Outcome::AsExpected, "{report:#?}");
        report
    };
    let all_up = report("--crashes 1 --any-restarts", Search::Subsumption).tuples;
    assert!(all_up > report("--crashes 0", Search::Subsumption).tuples);
    assert_eq!(
        all_up,
        report(
            "--any-restarts --crashes 2 --down-max 2",
            Search::Subsumption
        )
        .tuples
    );
    assert!(
        Some(
            report("--crashes 1 --any-restarts", Search::Full)
                .states
                .unique
        ) > all_up
    );
    for (flags, needed) in [
        ("", "--crashes 1"),
        ("--crashes 1 --recovery false", "--recovery true"),
        ("--crashes 1 --timers accurate", "--timers asynchronous"),
    ] {
        let refused = model("raft")
            .unwrap()
            .model_with(&format!("--any-restarts true {flags}"));
        assert!(refused.err().unwrap().0.contains(needed), "{flags}");
    }
}

#[test]
fn a_protocol_check_of_safety_uses_subsumption() {
    let protocol = raft::protocol(&Default::default(), quorate::raft::Published);
    let report = ProtocolCheck::new(protocol)
        .bound_timers(|_, knows, timer| *timer == Timer::Election && knows.term < 1)
        .always("one leader", |state| {
            let outputs = state.view.outputs.iter();
            outputs
                .filter(|(_, it)| matches!(it, Output::Leads { .. }))
                .count()
                <= 1
        })
        .assert_properties();
    assert!(report.tuples.is_some());
}
