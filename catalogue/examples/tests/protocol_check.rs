//! The parts of `ProtocolCheck` that the example does not use.

use quorate::protocol::ProcessId;
use quorate_checker::{Condition, Property};
use quorate_system::{Environment, ProtocolCheck, ProtocolState, Script, System};

use crate::high_water::HighWater;

fn one_request() -> ProtocolCheck<HighWater> {
    ProtocolCheck::new(HighWater).request(ProcessId(0), 7)
}

fn all_have_it(state: &ProtocolState<HighWater>) -> bool {
    state.live().all(|(_, node)| node.mark == 7)
}

#[test]
fn a_request_is_submitted_as_often_as_it_is_listed() {
    one_request()
        .request(ProcessId(0), 7)
        .always("at most twice", |s| s.view.submitted.len() <= 2)
        .leads_to("twice", |_| true, |s| s.view.submitted.len() == 2)
        .assert_properties();
}

#[test]
fn a_crash_does_not_erase_outputs() {
    let keeps_outputs =
        Condition::<System<HighWater, Script<_>>>::every_step(|_, before, _, after| {
            before.view.outputs.is_subset(&after.view.outputs)
        });
    one_request()
        .environment(Environment {
            crashes: 1,
            ..Environment::default()
        })
        .property(Property::holds("outputs stay", keeps_outputs))
        .sometimes("a node is down after its output", |s| {
            !s.processes[0].is_up() && s.view.outputs.contains(&(ProcessId(0), 7))
        })
        .assert_properties();
}

#[test]
fn liveness_that_fails_only_at_the_bound_on_timers_is_undecided() {
    let lossy = Environment {
        drops: 1,
        ..Environment::default()
    };
    let check = (one_request().environment(lossy)).leads_to("spreads", |_| true, all_have_it);
    let verdict = |check: ProtocolCheck<HighWater>| {
        let properties = check.check().properties;
        let property = properties.iter().find(|p| p.name == "spreads");
        property.unwrap().holds
    };
    assert_eq!(verdict(check.clone()), Some(true));
    assert_eq!(verdict(check.bound_timers(|_, _, _| false)), None);
}

#[test]
#[should_panic(expected = "the application submits 7 to node 0")]
fn a_failed_assertion_shows_the_counterexample() {
    (one_request().always("nothing spreads", |s| !all_have_it(s))).assert_properties();
}

#[test]
#[should_panic(expected = "there is no process 3")]
fn a_request_to_an_unknown_process_is_refused() {
    let _ = one_request().request(ProcessId(3), 1);
}

#[test]
#[should_panic(expected = "two properties are named \"same\"")]
fn a_repeated_property_name_is_refused() {
    let _ = (one_request().always("same", |_| true)).sometimes("same", |_| true);
}
