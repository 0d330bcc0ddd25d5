//! A search tells the engine's own panics from the model's, and reports the model's with a run.

use std::borrow::Cow;
use std::time::Duration;

use quorate_checker::report::Report;
use quorate_checker::{
    Condition, Liveness, ModelCheck, Property, Settings, Walks, actors, explore, simulate,
};
use quorate_test_support::{Text, output_of_test, with_captured_output};
use stateright::actor::{Actor, ActorModel, Envelope, Id, Network, Out};

use crate::durations::GOAL;
use crate::panic_of;
use crate::sampling::{from_start, timed};
use crate::scripted::{Scripts, lossy, script};

const BLAME: &str = "the checker itself panicked at ";

/// Stands for a bug of the engine: an assertion in its source fails during a search.
fn fail_in_engine(label: &str) -> bool {
    let property = Property::<Scripts>::holds("p", Condition::stays_reachable(|_, _| true));
    property.refuse_stays_reachable(label);
    true
}

#[test]
fn a_panic_of_the_engine_is_no_result_of_a_search_a_walk_or_a_sample() {
    let model = lossy([script(&[])]);
    let properties = [Property::holds(
        "p",
        Condition::always(|_, _| fail_in_engine("a search")),
    )];
    let options = Settings::default();
    panic_of(|| explore(&model, &properties, &[], &options)).assert_contains(BLAME);
    let walks = Walks { count: 1, steps: 1 };
    panic_of(|| simulate(&model, &properties, walks, &options)).assert_contains(BLAME);
    let goal = Liveness::eventually_always(GOAL, |_| fail_in_engine("a sample"));
    panic_of(|| from_start(&timed(model).liveness(goal), [1, 1])).assert_contains(BLAME);
}

#[test]
fn a_model_is_blamed_for_its_panic_even_if_the_engine_once_had_the_same_message() {
    let model = lossy([script(&[])]);
    let search = |it| {
        explore(
            &model,
            &[Property::holds("p", it)],
            &[],
            &Settings::default(),
        )
    };
    search(Condition::always(|_, _| true));
    let message = panic_of(|| fail_in_engine("a twin"));
    let found = search(Condition::always(move |_, _| panic!("{message}")));
    assert!(found.panic.unwrap().message.starts_with("a twin"));
}

#[test]
fn a_panic_of_the_engine_in_every_fallback_ends_the_check() {
    with_captured_output(|| {
        let goal = Liveness::eventually_always(GOAL, |_| fail_in_engine("a fallback"));
        panic_of(|| timed(lossy([script(&[])])).liveness(goal).check()).assert_contains(BLAME);
    });
}

#[test]
fn the_note_on_a_fallback_blames_the_engine_for_its_panic() {
    let text = output_of_test("panics::a_panic_of_the_engine_in_every_fallback_ends_the_check");
    text.assert_contains(&format!("because {BLAME}"));
    assert!(!text.contains("the model panicked"), "{text}");
}

/// Counts its timeouts, and panics at the third, or at any message.
#[derive(Clone)]
struct Fragile;

impl Actor for Fragile {
    type Msg = ();
    type Timer = ();
    type State = u8;
    type Storage = ();
    type Random = ();

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> u8 {
        out.set_timer((), Duration::from_millis(1)..Duration::from_millis(2));
        0
    }

    fn on_msg(&self, _: Id, _: &mut Cow<u8>, _: Id, (): (), _: &mut Out<Self>) {
        panic!("a message");
    }

    fn on_timeout(&self, id: Id, count: &mut Cow<u8>, (): &(), out: &mut Out<Self>) {
        assert!(**count < 2, "the third timeout");
        *count.to_mut() += 1;
        self.on_start(id, &None, out);
    }
}

fn fragile() -> ModelCheck<ActorModel<Fragile>> {
    actors(ActorModel::new((), ()).actors([Fragile, Fragile]))
        .always("small", |all, ()| *all[0] < 3)
}

#[track_caller]
fn assert_panics_with_reductions(report: &Report) {
    assert!(report.tuples.is_some(), "the full search has run");
    let panic = report.panic.as_ref().unwrap();
    assert_eq!(panic.message, "the third timeout");
    panic.action.as_ref().unwrap().assert_contains("fires");
    assert!(report.properties.iter().all(|it| it.holds.is_none()));
}

#[test]
fn a_panic_of_a_handler_is_a_verdict_of_the_search_with_reductions() {
    with_captured_output(|| {
        assert_panics_with_reductions(&fragile().check());
        assert_panics_with_reductions(&fragile().partial_synchrony().merging().check());
        let symmetric = fragile().skip(["small"]).always("any", |_, ()| true);
        let report = symmetric.partial_synchrony().interchangeable(0..2).check();
        assert_panics_with_reductions(&report);
        report.symmetry.unwrap().assert_contains("2 permutations");
    });
}

#[test]
fn a_delivery_that_panics_is_reported_although_its_record_would_leave_the_boundary() {
    with_captured_output(|| {
        let message = Envelope {
            src: Id::from(1),
            dst: Id::from(0),
            msg: (),
        };
        let model = ActorModel::new((), 0_u8)
            .actor(Fragile)
            .init_network(Network::new_unordered_duplicating([message]))
            .record_msg_in(|(), count, _| Some(count + 1))
            .within_boundary(|(), state| state.history == 0);
        let check = actors(model).always("any", |_, _| true).ignore_network();
        let report = check
            .partial_synchrony()
            .postpone("timers", |()| true)
            .check();
        assert_eq!(report.panic.unwrap().message, "a message");
    });
}

#[test]
fn a_panic_after_stabilisation_is_a_verdict_of_the_search_with_reductions() {
    with_captured_output(|| {
        let check = fragile().partial_synchrony().postpone("timers", |()| true);
        let check = check.liveness(Liveness::eventually_always(GOAL, |all| *all[0].1 > 0));
        assert_panics_with_reductions(&check.clone().check());
        assert_panics_with_reductions(&check.safety_only_before_stabilisation().check());
    });
}

#[test]
fn a_panic_after_stabilisation_is_found_if_timers_take_turns() {
    with_captured_output(|| {
        let check = fragile().partial_synchrony().postpone("timers", |()| true);
        let check = check.liveness(Liveness::eventually_always(GOAL, |all| *all[0].1 > 0));
        let check = check.timers_take_turns().safety_only_before_stabilisation();
        assert_eq!(check.check().panic.unwrap().message, "the third timeout");
    });
}
