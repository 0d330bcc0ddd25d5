//! Compares walks of random models with Stateright's own steps.

use std::borrow::Cow;
use std::hash::{BuildHasher, Hash};
use std::marker::PhantomData;
use std::sync::Arc;
use std::time::Duration;

use fastrand::Rng;
use foldhash::quality::FixedState;
use itertools::Itertools;
use stateright::Model;
use stateright::actor::{Actor, ActorModel, Id, LossyNetwork, Network, Out};

use super::faults::{Faults, Turn};
use super::judge::Judge;
use super::position::Position;
use super::simulation::walk_actors;
use super::stable_phase::Step;
use crate::properties::validate::validate;
use crate::properties::{Claimed, Condition, Property};
use crate::search::actors::erased::Synchrony;
use crate::search::actors::{
    Clause, Durations, Invariant, Liveness, PartialSynchrony, Scopes, kind,
};
use crate::search::{Settings, Walks};

/// Reacts to each state and input with commands that depend on its seed.
struct Random(u64);

impl Random {
    fn react(&self, state: &mut Cow<u8>, input: impl Hash, out: &mut Out<Self>) {
        let random = &mut Rng::with_seed(FixedState::default().hash_one((self.0, **state, input)));
        for _ in 0..random.u8(..5) {
            let (value, time) = (random.u8(..3), Duration::from_millis(random.u64(1..4)));
            match random.u8(..12) {
                0..3 => *state.to_mut() = random.u8(..12),
                3..6 => out.send(Id::from(usize::from(random.u8(..4))), value),
                6 | 7 => out.set_timer(value, time..2 * time),
                8 => out.cancel_timer(value),
                9 => out.choose_random(value.to_string(), (0..random.u8(..3)).collect()),
                _ => out.save(**state),
            }
        }
    }
}

impl Actor for Random {
    type Msg = u8;
    type State = u8;
    type Timer = u8;
    type Random = u8;
    type Storage = u8;

    fn on_start(&self, id: Id, saved: &Option<u8>, out: &mut Out<Self>) -> u8 {
        out.send(id, 0);
        out.set_timer(0, Duration::from_millis(1)..Duration::from_millis(2));
        saved.map_or(0, |saved| saved + 1) % 12
    }

    fn on_msg(&self, _: Id, state: &mut Cow<u8>, src: Id, msg: u8, out: &mut Out<Self>) {
        self.react(state, (src, msg), out);
    }

    fn on_timeout(&self, _: Id, state: &mut Cow<u8>, timer: &u8, out: &mut Out<Self>) {
        self.react(state, ("timeout", timer), out);
    }

    fn on_random(&self, _: Id, state: &mut Cow<u8>, choice: &u8, out: &mut Out<Self>) {
        self.react(state, ("choice", choice), out);
    }
}

type Actors = ActorModel<Random, usize, u8>;

fn scopes() -> Scopes {
    let new = || Invariant::<u8, u8>(Vec::new(), PhantomData);
    let invariants = [
        ("history", new().history(|all| *all != 30)),
        (
            "actor",
            new().each_actor(|own| own / 2, |own, all| (*own, all % 8) != (3, 5)),
        ),
        (
            "pair",
            new().each_pair(|own| own / 2, |one, other| (*one, *other) != (4, 2)),
        ),
        (
            "joint",
            new().jointly(|own| own % 2, |own, all| own != [&1; 3] || all % 3 != 0),
        ),
    ];
    let mut clauses = Vec::from(invariants.map(|(name, mut it)| (name, it.0.remove(0))));
    clauses.push(("change", Clause::step(|old: &u8, new| *old == new + 5)));
    Scopes {
        typed: clauses.iter().map(|it| it.0).collect(),
        clauses,
        ..Scopes::default()
    }
}

fn random_model(seed: u64, scopes: &Scopes) -> Claimed<Synchrony> {
    let random = &mut Rng::with_seed(seed);
    let networks = [
        Network::new_ordered([]),
        Network::new_unordered_duplicating([]),
        Network::new_unordered_nonduplicating([]),
    ];
    let model = Actors::new(if random.bool() { 6 } else { usize::MAX }, 0)
        .actors([0, 1, 2].map(|_| Random(random.u64(..))))
        .init_network(random.choice(networks).unwrap())
        .lossy_network(if random.bool() {
            LossyNetwork::Yes
        } else {
            LossyNetwork::No
        })
        .max_crashes(random.usize(..3))
        .within_boundary(|most, state| state.network.len() <= *most)
        .record_msg_in(|_, all, it| (*it.msg == 1).then_some(all * 2 % 31))
        .record_msg_out(|_, all, it| (*it.msg != 0).then_some((all + it.msg) % 31));
    let tolerated = model.max_crashes;
    let mut model = PartialSynchrony::new(Arc::new(model));
    // The clauses replace these conditions.
    for name in &scopes.typed {
        model
            .own
            .push(Property::holds(name, Condition::always(|_, _| true)));
    }
    model.own.push(Property::holds(
        "network",
        Condition::always(|_: &Actors, it| it.network.len() != 6),
    ));
    let sends_few =
        Condition::every_step(|_: &Actors, old, _, new| new.network.len() < old.network.len() + 3);
    model.own.push(Property::holds("step", sends_few));
    if random.bool() {
        model.bounds.push(Arc::new(|own| *own != 11));
        model
            .postponed
            .push(("last", Arc::new(|timer| *timer == 2)));
    }
    let mut goal = Liveness::leads_to("goal", |up| *up[0].1 == 3, |up| *up[0].1 > 5)
        .tolerating(tolerated, 0..3);
    if random.bool() {
        model.durations = Some(Durations::new(Duration::from_millis(1), false));
        goal = goal.within(Duration::from_millis(3));
    }
    model.add(goal);
    if random.bool() {
        model.check_throughout(scopes);
    }
    model.erased(scopes).claimed()
}

#[test]
fn every_walk_is_a_run_of_the_model_and_shows_exactly_what_that_run_shows() {
    let scopes = scopes();
    let (mut kinds, mut shown) = (Vec::new(), Vec::new());
    for seed in 0..180 {
        let model = &random_model(seed, &scopes).model;
        let mut position = Position::initial(model, &scopes).unwrap();
        let mut faults = Faults::new(&position, Rng::with_seed(seed), 60, seed % 2 == 0);
        faults.restarts_at_once = seed % 5 == 0;
        let mut judge = Judge::new(&model.model, &scopes, model.own.iter().enumerate());
        judge.observe(&mut position.state.actors, None, |index| {
            panic!("the initial state shows {index}")
        });
        let mut open = Vec::from_iter(0..model.own.len());
        loop {
            let before = position.state.clone();
            match faults.turn(&mut position) {
                Turn::Over => break,
                Turn::Idle => {
                    assert_eq!(position.state, before, "seed {seed}");
                    continue;
                }
                Turn::Stepped => {}
            }
            let action = position.actions.last().unwrap();
            let (step, mut enabled) = (Step::Actors(action.clone()), Vec::new());
            model.actions(&before, &mut enabled);
            assert!(enabled.contains(&step), "seed {seed}: {step:?}");
            let next = model.next_state(&before, step).unwrap();
            assert_eq!(position.state, next, "seed {seed}: {action:?}");
            assert_eq!(
                position.state.actors.random_choices,
                next.actors.random_choices
            );
            kinds.push(kind(action));

            let is_shown = |index: &mut usize| {
                let condition = &model.own[*index].condition;
                condition.is_shown_by(&model.model, &next.actors)
                    || condition.is_shown_by_step(
                        &model.model,
                        &before.actors,
                        action,
                        &next.actors,
                    )
            };
            let expected = open.extract_if(.., is_shown).collect_vec();
            let mut observed = Vec::new();
            judge.observe(&mut position.state.actors, Some(action), |index| {
                observed.push(index)
            });
            assert_eq!(observed, expected, "seed {seed}");
            shown.extend(expected);
        }
        assert!(!faults.restarts_at_once || position.crashed().is_empty());
    }
    let (kinds, shown) = (kinds.iter().counts(), shown.iter().counts());
    assert!(
        kinds.len() == 6 && kinds.values().all(|it| *it >= 45),
        "{kinds:?}"
    );
    assert!(
        shown.len() == 7 && shown.values().all(|it| *it >= 9),
        "{shown:?}"
    );
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn each_shrunk_counterexample_is_valid_and_the_same_on_any_number_of_threads() {
    let scopes = scopes();
    let (mut late, mut stuck, mut unsafe_runs) = (0, 0, 0);
    for seed in 0..120 {
        let claimed = random_model(seed, &scopes);
        let (model, properties, fairness) = claimed.parts();
        let property = &properties[(seed as usize % 14).min(7)];
        let walk = |threads| {
            let settings = Settings {
                threads,
                ..Settings::default()
            };
            let parts = (model, std::slice::from_ref(property), fairness);
            walk_actors(
                parts,
                &scopes,
                true,
                Walks {
                    count: 6,
                    steps: 40,
                },
                &settings,
            )
        };
        let one = walk(1);
        assert!(one.exploration.panic.is_none());
        let run = one.exploration.verdicts[0].counterexample();
        if seed % 5 == 0 {
            let three = walk(3);
            assert_eq!(one.facts.walked, three.facts.walked);
            let other = three.exploration.verdicts[0].counterexample();
            assert_eq!(run.map(|it| &it.steps), other.map(|it| &it.steps));
        }
        let Some(run) = run else { continue };
        if !one.facts.late.is_empty() {
            assert!(model.is_overdue(run.last(), "goal"));
            late += 1;
            continue;
        }
        assert_eq!(
            validate(model, property, fairness, run),
            Ok(()),
            "seed {seed}"
        );
        match run.cycle {
            Some(_) => stuck += 1,
            None => unsafe_runs += 1,
        }
    }
    assert!(
        late >= 2 && stuck >= 2 && unsafe_runs >= 15,
        "{late} {stuck} {unsafe_runs}"
    );
}
