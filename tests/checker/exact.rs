//! States and messages are told apart by `==`, whatever they hash or print.

use std::borrow::Cow;
use std::fmt::Debug;
use std::hash::Hash;

use quorate_checker::quotient::Quotient;
use quorate_checker::report::{Outcome, Report};
use quorate_checker::{CheckableActor, Condition, ModelCheck, Quorate, Settings, actors, explore};
use quorate_test_support::{Text, with_captured_output};
use stateright::Expectation::{Always, Eventually, Sometimes};
use stateright::actor::{Actor, ActorModel, ActorModelState, Id, LossyNetwork, Out, model_timeout};
use stateright::util::HashableHashSet;
use stateright::{Checker, Model, Property};

use crate::actors::*;
use crate::{panic_of, property};

/// The report of the typed search, which must agree with the general one.
pub fn both_ways<A, H>(model: &ActorModel<A, (), H>) -> Report
where
    A: CheckableActor + Clone,
    H: Clone + Debug + Hash + PartialEq + Send + Sync + 'static,
{
    let results = |report: &Report| {
        let verdicts = report.properties.iter().map(|it| {
            let finite = it.counterexample.as_ref().filter(|run| run.cycle.is_none());
            (it.holds, finite.map(|run| run.steps.len()))
        });
        let verdicts: Vec<_> = verdicts.collect();
        // Only the typed call knows that a network without messages is lossy. The strengths may
        // therefore differ, and so may the remark on duplicates that follows a comma.
        let fairness = report.fairness.iter();
        let fairness: Vec<_> = fairness.map(|it| it.name.split(',').next()).collect();
        format!("{:?}", (report.states, &report.stopped, fairness, verdicts))
    };
    let typed = actors(model.clone()).stop_early(false).check();
    assert_eq!(
        results(&typed),
        results(&ModelCheck::new(model.clone()).check())
    );
    typed
}

/// Passes a token, which is a running timer, to the other actor.
#[derive(Clone)]
struct Runner;

impl Actor for Runner {
    type Msg = ();
    type State = ();
    type Timer = ();
    type Storage = ();
    type Random = ();

    fn on_start(&self, id: Id, _: &Option<()>, out: &mut Out<Self>) {
        if id == Id::from(0) {
            out.set_timer((), model_timeout());
        }
    }

    fn on_timeout(&self, id: Id, _: &mut Cow<()>, (): &(), out: &mut Out<Self>) {
        out.send(Id::from(1 - usize::from(id)), ());
    }

    fn on_msg(&self, _: Id, _: &mut Cow<()>, _: Id, (): (), out: &mut Out<Self>) {
        out.set_timer((), model_timeout());
    }
}

fn has_passed(_: &ActorModel<Runner>, state: &ActorModelState<Runner>) -> bool {
    state.timers_set[1].iter().count() == 1
}

#[test]
fn states_that_differ_only_in_the_owner_of_a_timer_are_distinct() {
    let model = ActorModel::new((), ())
        .actors([Runner, Runner])
        .init_network(network(ORDERED))
        .property(Sometimes, "can pass", has_passed);
    let theirs = model.clone().checker().spawn_bfs().join();
    assert_eq!(theirs.unique_state_count(), 2);
    let hashed = ModelCheck::new(model.clone()).trust_hash().check();
    assert_eq!(property(&hashed, "can pass").holds, Some(false));
    assert_eq!(
        explore(&model, &[], &[], &Settings::default())
            .progress
            .unique,
        4
    );
    let report = both_ways(&model.property(Eventually, "passes", has_passed));
    assert_eq!(
        (report.states.unique, report.outcome()),
        (4, Outcome::AsExpected)
    );
}

type Sets = (HashableHashSet<u8>, HashableHashSet<u8>);

/// Moves a token between two sets forever, as a plain model and as an actor.
#[derive(Clone)]
struct Juggler;

impl Model for Juggler {
    type State = Sets;
    type Action = ();

    fn init_states(&self) -> Vec<Sets> {
        vec![([1].into_iter().collect(), HashableHashSet::new())]
    }

    fn actions(&self, _: &Sets, actions: &mut Vec<()>) {
        actions.push(());
    }

    fn next_state(&self, (left, right): &Sets, (): ()) -> Option<Sets> {
        Some((right.clone(), left.clone()))
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always("left", |_, it: &Sets| it.1.is_empty()),
            Property::eventually("dropped", |_, it: &Sets| it.0 == it.1),
        ]
    }
}

impl Actor for Juggler {
    type Msg = ();
    type State = Sets;
    type Timer = ();
    type Storage = ();
    type Random = ();

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> Sets {
        out.set_timer((), model_timeout());
        self.init_states().remove(0)
    }

    fn on_timeout(&self, _: Id, sets: &mut Cow<Sets>, (): &(), out: &mut Out<Self>) {
        out.set_timer((), model_timeout());
        *sets.to_mut() = self.next_state(sets, ()).unwrap();
    }
}

#[test]
fn a_plain_model_whose_states_hash_alike_has_its_violation_and_its_cycle() {
    let report = ModelCheck::new(Juggler).check();
    let run = |name| property(&report, name).counterexample.clone().unwrap();
    assert_eq!(run("left").steps[0].events, ["[0] loses 1", "[1] gains 1"]);
    assert_eq!(
        (run("dropped").steps.len(), run("dropped").cycle),
        (2, Some(0))
    );
    let merged = ModelCheck::new(Juggler).trust_hash().check();
    assert_eq!(crate::steps_to_violate(property(&merged, "dropped")), 1);
}

#[test]
fn local_states_that_hash_alike_are_distinct() {
    let model = ActorModel::new((), ()).actors([Juggler, Juggler]);
    let report =
        both_ways(&model.property(Always, "left", |_, it| it.actor_states[1].1.is_empty()));
    assert_eq!(report.states.unique, 4);
    let run = property(&report, "left").counterexample.as_ref().unwrap();
    assert_eq!(
        run.steps[0].events,
        [
            "actor 1: [0] loses 1",
            "actor 1: [1] gains 1",
            "actor 1 sets the timer ()"
        ]
    );
}

#[test]
fn messages_whose_texts_are_permutations_have_their_own_fairness() {
    let messages = [Raw("{a,b}"), Raw("{b,a}"), Raw("other")].map(|it| (1, it));
    let model = greeting(DUPLICATING, &messages).property(Eventually, "arrives", |_, it| {
        *it.actor_states[1] == Raw("{b,a}")
    });
    actors(model.clone()).assert_properties();
    // The text cannot tell these two messages from one hash set that prints in two orders.
    let by_text = ModelCheck::new(model);
    assert_eq!(property(&by_text.clone().check(), "arrives").holds, None);
    by_text.assume_redelivery().assert_properties();
}

/// Reacts to each input in a way that a seed chooses.
#[derive(Clone)]
struct Arbitrary(u64);

impl Arbitrary {
    fn react(&self, input: u8, state: &mut Cow<u8>, out: &mut Out<Self>) {
        let seed = self.0 << 16 | u64::from(input) << 8 | u64::from(**state);
        let mut random = fastrand::Rng::with_seed(seed);
        for _ in 0..random.u8(0..4) {
            let bit = random.u8(0..2);
            match random.u8(0..9) {
                0..3 => out.send([0, 0, 1, 1, 9][random.usize(0..5)].into(), bit),
                3 => out.set_timer(bit, model_timeout()),
                4 => out.cancel_timer(bit),
                5 => out.choose_random("coin", vec![0, bit]),
                6 => out.save(bit),
                _ => *state.to_mut() = bit,
            }
        }
    }
}

impl Actor for Arbitrary {
    type Msg = u8;
    type State = u8;
    type Timer = u8;
    type Storage = u8;
    type Random = u8;

    fn on_start(&self, _: Id, saved: &Option<u8>, out: &mut Out<Self>) -> u8 {
        out.set_timer(0, model_timeout());
        saved.unwrap_or(0)
    }

    fn on_msg(&self, _: Id, state: &mut Cow<u8>, _: Id, message: u8, out: &mut Out<Self>) {
        self.react(message, state, out);
    }

    fn on_timeout(&self, _: Id, state: &mut Cow<u8>, timer: &u8, out: &mut Out<Self>) {
        self.react(2 + timer, state, out);
    }

    fn on_random(&self, _: Id, state: &mut Cow<u8>, option: &u8, out: &mut Out<Self>) {
        self.react(4 + option, state, out);
    }
}

#[test]
fn the_typed_search_has_the_counts_and_verdicts_of_the_general_one_on_random_actors() {
    let (mut states, mut verdicts) = (0, std::collections::BTreeSet::new());
    for seed in 0..72 {
        let model = ActorModel::new((), 0_u8)
            .actors([Arbitrary(2 * seed), Arbitrary(2 * seed + 1)])
            .init_network(network(NETWORKS[seed as usize % 3]))
            .lossy_network([LossyNetwork::No, LossyNetwork::Yes][seed as usize % 2])
            .max_crashes((seed % 5 == 0).into())
            .record_msg_in(|_, parity, it| Some(parity ^ it.msg))
            .record_msg_out(|_, _, it| (it.src == it.dst).then_some(0))
            .within_boundary(|_, it| it.network.len() <= 2)
            .property(Always, "safe", |_, it| {
                it.network.len() + usize::from(it.history) < 3
            })
            .property(Eventually, "live", |_, it| {
                *it.actor_states[0] + *it.actor_states[1] > 0
            });
        let report = both_ways(&model);
        states += report.states.unique;
        verdicts.extend(report.properties.iter().map(|it| (it.name, it.holds)));
    }
    assert!(
        states > 2_000 && verdicts.len() == 5,
        "{states} {verdicts:?}"
    );
}

#[test]
fn the_typed_search_names_the_action_that_panics() {
    let model = greeting(UNORDERED, &[(1, Raw("hello")), (2, POISON)]);
    let report = actors(model.property(Always, "true", |_, _| true)).check();
    assert_eq!(
        report.panic.unwrap().action.unwrap(),
        "actor 2 receives poison from actor 0"
    );
}

/// Adds a bit that each step flips, and forwards no property.
struct Wrapper(ActorModel<Peer>);

impl Model for Wrapper {
    type State = (ActorModelState<Peer>, bool);
    type Action = <ActorModel<Peer> as Model>::Action;

    fn init_states(&self) -> Vec<Self::State> {
        vec![(self.0.init_states().remove(0), false)]
    }

    fn actions(&self, state: &Self::State, actions: &mut Vec<Self::Action>) {
        self.0.actions(&state.0, actions);
    }

    fn next_state(&self, state: &Self::State, action: Self::Action) -> Option<Self::State> {
        Some((self.0.next_state(&state.0, action)?, !state.1))
    }
}

fn wrapped() -> ModelCheck<Wrapper> {
    ModelCheck::new(Wrapper(
        upload(DUPLICATING, true).lossy_network(LossyNetwork::Yes),
    ))
}

#[test]
fn a_wrapper_gets_the_fairness_of_actors_from_the_method_that_its_violation_names() {
    let check = wrapped().leads_to("acknowledged", |_, _| true, |_, it| is_acked(&it.0));
    let message = panic_of(|| check.clone().assert_properties());
    let assumed = "Fairness assumed: the next-state relation (weak).";
    message.assert_contains_all(&[assumed, "`ModelCheck::actor_state`"]);
    check.actor_state(|(actors, _)| actors).assert_properties();
}

#[test]
fn a_wrapper_does_not_pass_liveness_or_deadlocks_without_the_state_of_its_actors() {
    let model = || Wrapper(upload(DUPLICATING, true));
    let is_done = |_: &Wrapper, it: &<Wrapper as Model>::State| is_acked(&it.0);
    let goal = || quorate_checker::Property::holds("acked", Condition::stays_reachable(is_done));
    let check = ModelCheck::new(model())
        .property(goal())
        .deadlock_free(is_done);
    let report = check.check();
    for verdict in &report.properties {
        assert_eq!(verdict.holds, None);
        verdict
            .reason
            .concat()
            .assert_contains("`ModelCheck::actor_state`");
    }
    assert_eq!(report.properties.len(), 2);
    let checker = model().quorate().property(goal()).spawn_bfs().join();
    panic_of(|| checker.assert_properties()).assert_contains("`ModelCheck::actor_state`");
}

#[test]
fn a_check_of_nothing_never_passes() {
    with_captured_output(|| {
        panic_of(|| wrapped().assert_properties()).assert_contains("No property was checked");
        for arguments in [
            "p",
            "p check --engine stateright-bfs",
            "p simulate --seeds 1",
        ] {
            assert_eq!(
                wrapped().main_with_args(arguments.split(' ')),
                3.into(),
                "{arguments}"
            );
        }
    });
}

#[test]
fn a_quotient_has_its_models_properties_and_reports_a_violation_or_a_cycle_that_it_hides() {
    let holding = |canonical| {
        let report = ModelCheck::new(Quotient::new(Juggler, canonical)).check();
        Vec::from_iter(report.properties.iter().map(|it| it.holds.unwrap()))
    };
    assert_eq!(holding(|_, sets| sets.clone()), [false, false, true, true]);
    assert_eq!(
        holding(|model, _| model.init_states().remove(0))[2..],
        [false, false]
    );
}

#[test]
fn an_actor_model_that_exceeds_the_memory_is_pointed_to_the_typed_call() {
    let message = panic_of(|| {
        ModelCheck::new(dice(ORDERED))
            .memory_limit(1)
            .assert_properties()
    });
    message.assert_contains("`quorate_checker::actors` needs far less memory");
}

#[test]
fn the_check_of_symmetry_covers_the_initial_state() {
    with_captured_output(|| {
        let check = ModelCheck::new(Juggler)
            .symmetry_fn(|_| (HashableHashSet::new(), [1].into_iter().collect()));
        assert_eq!(
            check.main_with_args(["p", "check", "--property", "left"]),
            1.into()
        );
    });
}
