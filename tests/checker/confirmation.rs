//! Stateright's search with reductions, and its comparison with our own.

use std::borrow::Cow;
use std::hash::{Hash, Hasher};

use quorate_checker::check::AnyModel;
use quorate_checker::report::{Outcome, Report, SAME_STATES};
use quorate_checker::{Engine, ModelCheck, Settings, actors};
use quorate_test_support::Text;
use stateright::Expectation;
use stateright::actor::{Actor, ActorModel, Id, Network, Out, model_timeout};

use crate::scripted::{ANY, Do, On, Scripts, addressed, lossy, script};
use crate::{panic_of, property, steps_to_violate};

pub fn confirm(check: &dyn AnyModel, threads: usize) -> Report {
    let settings = Settings {
        engine: Engine::Stateright,
        threads,
        ..Settings::default()
    };
    let named = ("model", String::new(), ().into());
    check.check_instance(named, &settings)
}

/// Whether this is a thread of Stateright's search.
pub fn is_in_stateright() -> bool {
    let thread = std::thread::current();
    thread.name().is_some_and(|it| it.starts_with("checker-"))
}

/// The first actor announces a restart, because it then finds its saved state. The second answers
/// without changing its state, and the answer takes the first to state 2.
fn answered_after_a_restart() -> Scripts {
    let first = script(&[
        (0, On::Start, &[Do::Become(1), Do::Save, Do::Send(1, 9)]),
        (1, On::Start, &[Do::Send(1, 0)]),
        (1, On::Message(1), &[Do::Become(2)]),
    ]);
    let second = script(&[
        (0, On::Message(0), &[Do::Send(0, 1)]),
        (0, On::Message(9), &[Do::Send(0, 8)]),
    ]);
    lossy([first, second]).max_crashes(1)
}

#[test]
fn a_counterexample_has_the_restarts_and_only_the_answers_that_it_needs() {
    let check = actors(answered_after_a_restart()).always("below 2", |it, _| *it[0] < 2);
    let report = confirm(&check, 1);
    let run = property(&report, "below 2")
        .counterexample
        .as_ref()
        .unwrap();
    let steps = Vec::from_iter(run.steps.iter().map(|it| it.action.as_str()));
    assert_eq!(steps.len(), 4, "{steps:?}");
    for (step, word) in steps
        .iter()
        .zip(["crashes", "re", "receives 0", "receives 1"])
    {
        step.assert_contains(word);
    }
    panic_of(|| check.assert_with_stateright()).assert_contains("below 2: violated");
}

#[test]
fn a_wrong_hint_about_spent_messages_hides_no_violation() {
    let check = actors(answered_after_a_restart())
        .always("below 2", |it, _| *it[0] < 2)
        .partial_synchrony()
        .spent(|_, message| *message == 1);
    assert_eq!(property(&confirm(&check, 1), "below 2").holds, Some(false));
}

#[test]
fn bounds_and_postponed_timers_restrict_both_searches() {
    let counter = script(&[
        (ANY, On::Start, &[Do::Set(0), Do::Set(1)]),
        (ANY, On::Timer(0), &[Do::Increment, Do::Set(0)]),
        (ANY, On::Timer(1), &[Do::Become(0)]),
    ]);
    let report = actors(lossy([counter]))
        .always("at most 3", |it, _| *it[0] <= 3)
        .partial_synchrony()
        .bound(|count| *count <= 3)
        .postpone("resets", |timer| *timer == 1)
        .assert_with_stateright();
    property(&report, SAME_STATES).reason[0].assert_contains("4 states");
}

#[track_caller]
fn assert_refused(check: &dyn AnyModel, cause: &str) {
    let report = confirm(check, 1);
    assert_eq!(report.outcome(), Outcome::NotExhausted, "{report:?}");
    report.properties[0].reason.concat().assert_contains(cause);
    report
        .stopped
        .unwrap()
        .to_string()
        .assert_contains("cannot check the model");
}

#[test]
fn a_model_that_the_reductions_do_not_suit_is_refused_with_the_cause() {
    let model = answered_after_a_restart;
    let holding = |model: Scripts| actors(model).always("true", |_, _| true);
    assert_refused(
        &holding(model().init_network(Network::new_ordered([]))),
        "duplicating",
    );
    let limited = model().within_boundary(|_, state| state.network.len() < 3);
    assert_refused(&holding(limited), "`ModelCheck::bound`");
    let always_up = model().within_boundary(|_, state| !state.crashed[0]);
    assert_refused(&holding(always_up), "`ModelCheck::bound`");
    let reading = || model().property(Expectation::Always, "up", |_, it| !it.crashed[0]);
    assert_refused(&actors(reading()), "'up' may read");
    assert_refused(&actors(reading()).ignore_network(), "'up' may read");
    assert_refused(&ModelCheck::new(reading()), "needs an `ActorModel`");
    panic_of(|| actors(reading()).assert_with_stateright()).assert_contains("'up' may read");
}

/// A state whose hash ignores its value.
#[derive(Clone, Debug, PartialEq)]
struct Unhashed(u32);

impl Hash for Unhashed {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

#[derive(Clone)]
enum Odd {
    CountsToThree,
    /// Counts only to 1 on Stateright's threads, which stands for a bug in that search.
    StopsForStateright,
    /// Answers each number with the next, up to this one.
    Echoes(u32),
    PanicsAt(u32),
}

impl Actor for Odd {
    type Msg = u32;
    type Timer = ();
    type State = Unhashed;
    type Storage = ();
    type Random = ();

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> Unhashed {
        if let Self::CountsToThree | Self::StopsForStateright = self {
            out.set_timer((), model_timeout());
        }
        Unhashed(0)
    }

    fn on_timeout(&self, _: Id, count: &mut Cow<Unhashed>, (): &(), out: &mut Out<Self>) {
        let stops = matches!(self, Self::StopsForStateright) && is_in_stateright();
        count.to_mut().0 = (count.0 + 1).min(if stops { 1 } else { 3 });
        out.set_timer((), model_timeout());
    }

    fn on_msg(&self, id: Id, _: &mut Cow<Unhashed>, _: Id, number: u32, out: &mut Out<Self>) {
        match *self {
            Self::Echoes(last) if number >= last => {}
            Self::PanicsAt(last) if number == last => panic!("it got {number}"),
            _ => out.send(id, number + 1),
        }
    }
}

fn odd(actor: Odd, requests: &[u32]) -> ModelCheck<ActorModel<Odd>> {
    let requests = requests.iter().map(|it| addressed(0, 0, *it));
    let model = ActorModel::new((), ()).actor(actor);
    let model = model.init_network(Network::new_unordered_duplicating(requests));
    ModelCheck::erased(model).always("at most 3", |it, ()| it[0].0 <= 3)
}

#[test]
fn stateright_tells_states_apart_even_if_their_hashes_are_equal() {
    let report = odd(Odd::CountsToThree, &[]).assert_with_stateright();
    property(&report, SAME_STATES).reason[0].assert_contains("4 states");
    let check = odd(Odd::CountsToThree, &[]).always("below 3", |it, ()| it[0].0 < 3);
    assert_eq!(
        steps_to_violate(property(&confirm(&check, 1), "below 3")),
        3
    );
}

#[test]
fn a_disagreement_fails_the_check_and_keeps_the_counterexample_of_either_search() {
    let check = odd(Odd::StopsForStateright, &[]).always("below 3", |it, ()| it[0].0 < 3);
    let report = confirm(&check, 1);
    assert_eq!(steps_to_violate(property(&report, "below 3")), 3);
    assert_eq!(property(&report, "at most 3").holds, None);
    let comparison = property(&report, SAME_STATES);
    assert_eq!(comparison.holds, Some(false));
    comparison.reason[0].assert_contains("Stateright misses 2 of the 4 states that Quorate");
}

#[test]
fn a_violation_ends_the_search_early_only_once_every_property_is_decided() {
    let check = odd(Odd::CountsToThree, &[])
        .always("below 1", |it, ()| it[0].0 < 1)
        .always("below 3", |it, ()| it[0].0 < 3)
        .stop_early(true);
    let report = confirm(&check, 1);
    let verdicts = ["below 1", "below 3", "at most 3"].map(|it| property(&report, it).holds);
    assert_eq!(verdicts, [Some(false), Some(false), Some(true)]);
}

#[test]
fn a_panic_of_a_handler_has_its_run() {
    let panic = confirm(&odd(Odd::PanicsAt(2), &[0]), 1).panic.unwrap();
    assert_eq!(panic.message, "it got 2");
    assert_eq!(panic.run.unwrap().steps.len(), 2);
    panic.action.unwrap().assert_contains("receives 2");
}

#[test]
fn endless_answers_are_refused() {
    odd(Odd::Echoes(100), &[0]).assert_with_stateright();
    // Each request begins its own chain, so that the limit is reached in a few rounds.
    let requests = Vec::from_iter((0..64).map(|it| it * 1000));
    assert_refused(&odd(Odd::Echoes(u32::MAX), &requests), "more than 4096");
}
