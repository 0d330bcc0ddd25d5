//! Symmetry reduction leaves nothing out: the sizes of all orbits add up to the states without it, runs are as short, mutants are found, and a protocol
//! or a claim that prefers a process is refused.

use std::collections::BTreeSet;

use clap::{ArgMatches, Command};
use quorate::protocol::{ProcessId, ProcessSet};
use quorate::raft::{Configuration, Published, Purpose, Role, Rules};
use quorate_checker::entry::{Entry, Family, find};
use quorate_checker::instances::instance;
use quorate_checker::quotient::SAME_STEPS;
use quorate_checker::report::{Outcome, Report};
use quorate_checker::{Condition, Property, Settings};
use quorate_models::catalogue::MODELS;
use quorate_models::paxos::entry::PaxosEntry;
use quorate_models::raft::entry::RaftEntry;
use quorate_models::raft::mutants::MutatedRaft;
use quorate_models::two_phase_commit::entry::TwoPhaseCommitEntry;
use quorate_models::{paxos, raft, two_phase_commit};
use quorate_system::mutant::Mutated;
use quorate_system::reduction::{INTERCHANGEABLE, SPENT};
use quorate_system::{SystemState, explore, orbits};

use crate::combinations::is_generated;
use crate::setters::RaftSetters;

/// The models that have interchangeable processes.
const SYMMETRIC: [&str; 3] = ["two-phase-commit", "paxos", "raft"];
/// The instances outside the default run that are also compared.
const ON_REQUEST: [&str; 20] = [
    "no-crash",
    "no-crash-3",
    "cooperative-2",
    "cooperative-3",
    "successive",
    "small",
    "overlap-crash",
    "snapshot-late",
    "snapshots-two",
    "catches-up-by-snapshot",
    "bag",
    "buffered-disk",
    "fifo",
    "lossy-bag",
    "lossy-cooperative",
    "two-transactions",
    "heartbeats",
    "snapshot-cut-short",
    "snapshot-three",
    "snapshots",
];

fn flags(model: &dyn Entry, flags: &[&str]) -> ArgMatches {
    let command = model.flags(Command::new("flags").no_binary_name(true));
    command.get_matches_from(flags)
}

/// The number of states of an instance in which messages that wait for a disk have no order, unless they are for one receiver. Symmetry does not see
/// that order.
macro_rules! states_without_order {
    ($protocol:ident, $instance:expr) => {{
        let parameters = $protocol::parameters::INSTANCES.parameters($instance);
        let protocol = $protocol::mutants::unmutated(&parameters);
        let claimed = orbits($protocol::model(&parameters, protocol), Vec::new());
        let found = explore(&claimed.model, &[], &[], &Settings::default());
        assert!(found.exhausted());
        found.progress.unique
    }};
}

/// Checks an instance without symmetry and with it, and compares. Returns whether there is symmetry to be had.
fn assert_orbits_add_up(model: &str, instance: &str) -> bool {
    let model = find(MODELS, model).expect("a model");
    let check = |symmetry| {
        let flags = flags(model, &["--symmetry", symmetry]);
        model.check(instance, &flags, &Settings::default())
    };
    let Ok(orbits) = check("true") else {
        return false;
    };
    // Subsumption does not count the states of the orbits.
    if orbits.tuples.is_some() {
        return false;
    }
    let whole = check("false").expect("a listed instance");
    let name = format!("{} {instance}", model.name());
    assert_eq!(orbits.outcome(), Outcome::AsExpected, "{name}: {orbits:#?}");
    let states = match &whole.parameters["disk"] {
        disk if *disk == "atomic" => whole.states.unique,
        _ => match model.name() {
            "two-phase-commit" => states_without_order!(two_phase_commit, instance),
            "paxos" => states_without_order!(paxos, instance),
            _ => states_without_order!(raft, instance),
        },
    };
    assert!(states <= whole.states.unique, "{name}");
    assert_eq!(orbits.states.in_orbits, Some(states), "{name}");
    let steps = |report: &Report, name: &str| {
        let property = report.properties.iter().find(|found| found.name == name)?;
        Some((property.counterexample.as_ref()).map(|run| run.steps.len()))
    };
    for property in &orbits.properties {
        if [SAME_STEPS, INTERCHANGEABLE].contains(&property.name) {
            continue;
        }
        let [with, without] = [&orbits, &whole].map(|report| steps(report, property.name));
        assert_eq!(with, without, "{name}: {}", property.name);
    }
    let of_fair_runs: BTreeSet<&str> = orbits.unchecked.into_iter().collect();
    let checked = orbits.properties.len() - 2 + of_fair_runs.len();
    assert_eq!(checked, whole.properties.len(), "{name}");
    true
}

#[test]
fn the_orbits_have_as_many_states_as_there_are_without_symmetry() {
    for (model, instances) in [
        (
            "two-phase-commit",
            &["default", "cooperative-buffered", "any-order"][..],
        ),
        ("paxos", &["two-buffered", "inquiring"]),
        ("raft", &["election-crash", "reads-late"]),
    ] {
        for instance in instances {
            let is_symmetric = assert_orbits_add_up(model, instance);
            assert!(is_symmetric, "{model} {instance}");
        }
    }
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn in_each_default_instance_the_orbits_have_as_many_states_as_there_are_without_symmetry() {
    let mut compared = 0;
    for name in SYMMETRIC {
        let model = find(MODELS, name).expect("a model");
        for listed in model
            .instances()
            .into_iter()
            .filter(|it| !is_generated(it.instance))
        {
            compared += usize::from(
                (listed.by_default || ON_REQUEST.contains(&listed.instance))
                    && assert_orbits_add_up(name, listed.instance),
            );
        }
    }
    assert!(compared >= 60, "{compared}");
}

/// Looks for each mutant without symmetry and with it, where it can be had with symmetry. Returns how many were compared.
fn assert_mutants_are_found<F: Family>(with_symmetry: fn(&mut F::Parameters)) -> usize {
    let instances = F::instances();
    // An instance that names a reduced search is too large for the full one.
    let is_large = |name| {
        instances
            .iter()
            .any(|it| it.name == name && it.search.is_some())
    };
    let mut found = 0;
    for mutant in F::mutants()
        .into_iter()
        .filter(|it| !is_generated(it.instance) && !is_large(it.instance))
    {
        let instance = instance(F::NAME, mutant.instance, F::instances()).expect("an instance");
        let mut parameters = instance.parameters.clone();
        with_symmetry(&mut parameters);
        // Runs that show claims about spent messages are those of the whole model.
        if F::validate(&parameters).is_err() || mutant.breaks == SPENT {
            continue;
        }
        let find = |parameters: &F::Parameters| {
            let model = F::mutant(parameters, mutant.mutant).expect("a mutant");
            model.check_mutant(&mutant, &Settings::default())
        };
        let without = find(&instance.parameters);
        let run = without.counterexample.as_ref();
        if run.is_some_and(|run| run.cycle.is_some()) {
            // Symmetry leaves out claims about fair runs.
            continue;
        }
        let with = find(&parameters);
        assert!(with.found, "{} {}", F::NAME, mutant.mutant);
        assert_eq!(with.steps, without.steps, "{} {}", F::NAME, mutant.mutant);
        found += 1;
    }
    found
}

#[test]
fn mutants_of_two_phase_commit_are_found_with_symmetry_in_as_few_steps() {
    let found = assert_mutants_are_found::<TwoPhaseCommitEntry>(|it| it.symmetry = true);
    assert!(found > 10, "{found}");
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn mutants_of_paxos_and_raft_are_found_with_symmetry_in_as_few_steps() {
    let found = [
        assert_mutants_are_found::<PaxosEntry>(|it| it.symmetry = true),
        assert_mutants_are_found::<RaftEntry>(|it| it.symmetry = true),
    ];
    assert!(found.iter().sum::<usize>() > 40, "{found:?}");
}

/// Rules by which the vote of the first server is a quorum.
struct FirstServerIsEnough;

impl Rules for FirstServerIsEnough {
    fn is_quorum(&self, of: &Configuration, purpose: Purpose, servers: ProcessSet) -> bool {
        servers.contains(ProcessId(0)) || Published.is_quorum(of, purpose, servers)
    }
}

/// The differences between three servers that elect by these rules, and whether states that are taken for one have the same steps and meet the same
/// claims. `claim` is added to the claims.
fn differences(
    rules: &'static dyn Rules,
    claim: Option<Property<raft::Model<MutatedRaft>>>,
) -> (Vec<String>, bool) {
    let parameters = raft::parameters::Parameters::default()
        .with_terms(3)
        .with_commands(0)
        .with_replicates(false);
    let protocol = Mutated::of(raft::protocol(&parameters, rules));
    let mut claimed = raft::model(&parameters, protocol);
    claimed.properties.extend(claim);
    let claimed = orbits(claimed, parameters.interchangeable());
    let found = explore(
        &claimed.model,
        &claimed.properties,
        &[],
        &Settings::default(),
    );
    assert!(found.exhausted());
    let differences = claimed.model.model.check_symmetry();
    let same_steps = found.verdict(SAME_STEPS).expect("it is claimed").holds();
    (differences.expect("it has symmetry"), same_steps)
}

#[test]
fn a_protocol_that_prefers_a_server_is_refused() {
    assert_eq!(differences(&Published, None), (vec![], true));
    let (differences, same_steps) = differences(&FirstServerIsEnough, None);
    assert!(!same_steps);
    assert!(
        differences[0].contains("is not symmetric to"),
        "{differences:?}"
    );
}

#[test]
fn a_claim_that_names_a_server_is_refused() {
    let first_never_leads = Condition::always(
        |_: &raft::Model<MutatedRaft>, state: &SystemState<_, raft::application::Clients>| {
            let first = state.processes[0].state();
            first.is_none_or(|first| !matches!(first.role, Role::Leader(_)))
        },
    );
    let claim = Property::fails("the first server never leads", first_never_leads);
    let (differences, same_steps) = differences(&Published, Some(claim));
    assert!(differences.is_empty() && !same_steps);
}
