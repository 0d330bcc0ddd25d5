//! What the instances of the membership model do not show by themselves.

use quorate::protocol::{ProcessId, ProcessSet};
use quorate_checker::{Condition, Property, Settings};
use quorate_models::catalogue;
use quorate_models::membership::mutants::{Bug, MUTANTS};
use quorate_models::membership::parameters::INSTANCES;
use quorate_models::membership::{Model, ModelState, model};
use quorate_system::{Action, explore};
use stateright::Model as _;

use crate::named;

/// Server 1 alone has the joint entry, and the learner alone receives the no-op of term 2.
const STRANDING: [&str; 9] = [
    "the application submits Propose",
    "server 4 receives AppendEntries",
    "server 2 receives AppendEntries",
    "server 1 receives Appended(term 1, up to 2) from server 2",
    "server 1 receives Appended(term 1, up to 2) from server 4",
    "server 2's timer Election fires",
    "server 3 receives RequestVote",
    "server 2 receives Vote",
    "server 4 receives AppendEntries(term 2",
];

/// The state after the first action that is wanted with its next state.
fn step(
    model: &Model,
    state: &ModelState,
    is_wanted: impl Fn(&<Model as stateright::Model>::Action, &ModelState) -> bool,
) -> ModelState {
    let mut actions = Vec::new();
    model.actions(state, &mut actions);
    let next = |action| {
        model
            .next_state(state, action)
            .filter(|next| is_wanted(&action, next))
    };
    actions
        .into_iter()
        .find_map(next)
        .expect("such an action is enabled")
}

/// Whether servers 1, 3 and 4 can complete the replacement of server 3 once server 2 has failed.
fn survivors_complete_the_replacement(bug: Option<Bug>) -> bool {
    let mut parameters = INSTANCES.parameters("replace");
    (parameters.terms, parameters.early) = (3, "all".parse().expect("servers"));
    (
        parameters.environment.crashes,
        parameters.environment.recovery,
    ) = (1, false);
    let mut system = model(&parameters, bug).model;
    let mut state = system.init_states().remove(0);
    for text in STRANDING {
        state = step(&system, &state, |action, _| {
            system.format_action(action).starts_with(text)
        });
    }
    let failed = ProcessId(1);
    state = step(&system, &state, |action, next| {
        matches!(action, Action::Crash(server, _) if *server == failed)
            && next
                .network
                .in_flight()
                .all(|envelope| envelope.from != failed)
    });
    system.begin_at(state);
    let goal = ProcessSet::from_iter([0, 1, 3].map(ProcessId));
    let completes = Condition::sometimes(move |_: &Model, state: &ModelState| {
        (state.live())
            .any(|(_, server)| server.members(parameters.voters.0).committed.voters == goal)
    });
    let found = explore(
        &system,
        &[Property::holds("completes", completes)],
        &[],
        &Settings::default(),
    );
    assert!(found.exhausted());
    found.verdicts[0].holds()
}

#[test]
fn a_replacement_survives_the_crash_of_a_second_leader_only_if_the_learner_may_campaign() {
    let mutant = MUTANTS
        .iter()
        .find(|it| it.name == "learner-never-campaigns");
    assert!(!survivors_complete_the_replacement(Some(
        mutant.expect("a mutant").bug
    )));
    assert!(survivors_complete_the_replacement(None));
}

#[test]
fn the_single_server_bug_loses_entries_with_four_voters_but_not_with_three() {
    let membership = catalogue::model("membership").expect("a model");
    let mutant = named::mutant(membership, "single-server-change");
    let is_found = |flags| {
        let report = membership.check_mutant_in(&mutant, flags, &Settings::default());
        let report = report.expect("valid flags");
        assert!(report.found || report.complete, "{report:#?}");
        report.found
    };
    assert!(is_found(""));
    assert!(!is_found("--voters 1,2,3 --goals 1,2/2,3 --early all"));
}

#[test]
fn invalid_servers_and_starts_are_refused_with_the_reason() {
    let membership = catalogue::model("membership").expect("a model");
    for (flags, reason) in [
        ("--voters 0,1", "`0` is not a server"),
        ("--goals 1,2/x", "`x` is not a server"),
        ("--voters none", "at least one server"),
        ("--voters 2 --start elected", "add it to --voters"),
        ("--goals none --start joint", "needs a first goal"),
    ] {
        let error = membership.model_with(flags).err().expect(flags);
        assert!(error.0.contains(reason), "{flags}: {error}");
    }
}
