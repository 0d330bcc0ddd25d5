//! `cargo plain`: the models that Stateright checks alone.

mod command;
mod goals;
mod paxos;
mod raft;
mod two_phase_commit;

use std::collections::BTreeSet;
use std::fmt::{Debug, Display};
use std::hash::Hash;

use quorate::protocol::Protocol;
use quorate_plain::adapter::Process;
use quorate_plain::check::{Output, check};
use stateright::actor::ActorModel;
use stateright::{Checker, Expectation, Model};

type PlainModel<P, C, H> = ActorModel<Process<P>, C, H>;

#[track_caller]
fn report_of<P, C, H>(model: &PlainModel<P, C, H>, passes: bool) -> String
where
    P: Protocol<State: Send + Sync, Durable: Sync> + Clone + Send + Sync + 'static,
    C: Clone + Display + Send + Sync + 'static,
    H: Clone + Debug + Hash + PartialEq + Send + Sync + 'static,
{
    let mut report = Vec::new();
    let mut out = Output {
        report: &mut report,
        progress: &mut std::io::sink(),
    };
    let has_passed = check(model, &mut out).unwrap();
    let report = String::from_utf8(report).unwrap();
    assert_eq!(has_passed, passes, "{report}");
    report
}

/// Asserts that each property of `correct` fails in the broken model that is listed with its name.
fn assert_each_property_fails<P, C, H>(
    correct: PlainModel<P, C, H>,
    broken: Vec<(&str, PlainModel<P, C, H>)>,
) where
    P: Protocol<State: Send + Sync, Durable: Sync> + Send + Sync + 'static,
    C: Send + Sync + 'static,
    H: Clone + Debug + Hash + PartialEq + Send + Sync + 'static,
{
    let declared: BTreeSet<&str> = correct.properties.iter().map(|it| it.name).collect();
    let listed: BTreeSet<&str> = broken.iter().map(|(name, _)| *name).collect();
    assert_eq!(listed, declared);

    for (name, mut model) in broken {
        model.properties.retain(|property| property.name == name);
        let property = model.properties[0].clone();
        let checker = model.checker().spawn_bfs().join();
        let is_discovered = checker.discovery(property.name).is_some();
        if property.expectation == Expectation::Sometimes {
            assert!(!is_discovered, "'{name}' has an example");
        } else {
            assert!(is_discovered, "'{name}' has no counterexample");
        }
    }
}

/// Takes the steps that Stateright's Explorer labels with these texts, and returns the last state.
fn state_after<M: Model>(model: &M, steps: &[&str]) -> M::State
where
    M::Action: Debug,
{
    let mut state = model.init_states().remove(0);
    for step in steps {
        let mut actions = Vec::new();
        model.actions(&state, &mut actions);
        let labels: Vec<String> = actions.iter().map(|it| model.format_action(it)).collect();
        let Some(index) = labels.iter().position(|label| label == step) else {
            panic!("{step} is not among {labels:#?}");
        };
        let next = model.next_state(&state, actions.remove(index));
        state = next.unwrap_or_else(|| panic!("{step} has no effect"));
    }
    state
}
