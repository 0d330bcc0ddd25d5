//! Interchangeable actors: the same results from fewer tuples, and a model that breaks each condition.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicUsize, Ordering};

use itertools::{Itertools, iproduct};
use quorate_checker::check::AnyModel;
use quorate_checker::report::SAME_STATES;
use quorate_checker::{
    Liveness, ModelCheck, PartialSynchrony, Renaming, Running, Search, Settings, actors,
};
use quorate_test_support::Text;
use stateright::actor::{Actor, ActorModel, Envelope, Id, LossyNetwork, Network, Out};

use crate::confirmation::confirm;
use crate::durations::{GOAL, milliseconds};
use crate::reports::{compared_with_symmetry, report_of, results};
use crate::scripted::{On, addressed};
use crate::{panic_of, property};

#[derive(Clone, Copy, Debug)]
enum Do {
    Become(u8),
    Broadcast(u8),
    Remember,
    /// To the remembered peer.
    Send(u8),
    Set(u32, u32),
    Save,
}

/// A level, and the remembered peer.
type State = (u8, Option<Id>);

#[derive(Clone, Debug)]
struct Peer {
    count: usize,
    rules: BTreeMap<(u8, On), Vec<Do>>,
}

impl Peer {
    fn react(&self, (me, sender): (Id, Id), state: &mut Cow<State>, on: On, out: &mut Out<Self>) {
        for action in self.rules.get(&(state.0, on)).into_iter().flatten() {
            match *action {
                Do::Become(level) => state.to_mut().0 = level,
                Do::Broadcast(message) => {
                    let others = (0..self.count).map(Id::from).filter(|it| *it != me);
                    others.for_each(|it| out.send(it, message));
                }
                Do::Remember => state.to_mut().1 = Some(sender),
                Do::Send(message) => state.1.into_iter().for_each(|it| out.send(it, message)),
                Do::Set(least, most) => out.set_timer((), milliseconds(least)..milliseconds(most)),
                Do::Save => out.save(**state),
            }
        }
    }
}

impl Actor for Peer {
    type Msg = u8;
    type Timer = ();
    type State = State;
    type Storage = State;
    type Random = ();

    fn on_start(&self, me: Id, saved: &Option<State>, out: &mut Out<Self>) -> State {
        let mut state = Cow::Owned(saved.unwrap_or_default());
        self.react((me, me), &mut state, On::Start, out);
        *state
    }

    fn on_msg(&self, me: Id, state: &mut Cow<State>, from: Id, message: u8, out: &mut Out<Self>) {
        self.react((me, from), state, On::Message(message), out);
    }

    fn on_timeout(&self, me: Id, state: &mut Cow<State>, (): &(), out: &mut Out<Self>) {
        self.react((me, me), state, On::Timer(0), out);
    }
}

/// The history is the set of the actors that have received the last message.
type Peers = ActorModel<Peer, (), BTreeSet<Id>>;
type Check = ModelCheck<PartialSynchrony<Peer, (), BTreeSet<Id>>>;

fn peers(count: usize, rules: BTreeMap<(u8, On), Vec<Do>>) -> Peers {
    ActorModel::new((), BTreeSet::new())
        .actors(vec![Peer { count, rules }; count])
        .lossy_network(LossyNetwork::Yes)
        .max_crashes(1)
        .record_msg_in(|_, history, it| (*it.msg == 1).then(|| history | &[it.dst].into()))
}

/// The first peer whose timer fires recruits the others, which answer it.
fn recruiting() -> Peers {
    use Do::*;
    let rules = [
        ((0, On::Start), vec![Set(2, 5)]),
        ((0, On::Timer(0)), vec![Become(2), Broadcast(0)]),
        ((0, On::Message(0)), vec![Become(1), Remember, Send(1)]),
        ((2, On::Message(1)), vec![Become(2)]),
    ];
    peers(3, rules.into())
}

fn all_act() -> Liveness<Peer> {
    Liveness::eventually_always(GOAL, |running: &Running<'_, Peer>| {
        running.iter().all(|it| it.1.0 > 0)
    })
}

fn timed(model: Peers) -> Check {
    let check = actors(model).stop_early(false);
    check.partial_synchrony().with_durations()
}

fn request(to: usize) -> Envelope<u8> {
    addressed(9, to, 0)
}

#[track_caller]
fn assert_refuted(make: impl Fn() -> Check, why: &str) {
    let (with, without) = compared_with_symmetry(&make(), &make().without_symmetry(), why);
    with.symmetry
        .as_ref()
        .unwrap()
        .assert_contains_all(&["not used", why]);
    assert_eq!(with.tuples, without.tuples);
}

#[test]
fn rewrite_and_closures_give_the_same_results_from_fewer_tuples() {
    let plain = || timed(recruiting()).liveness(all_act().tolerating(1, 0..3));
    let closures = plain().interchangeable_by(0..3, |it| {
        it.state(|state, to| (state.0, state.1.map(|id| to.of(id))))
            .history(|ids, to| ids.iter().map(|id| to.of(*id)).collect())
    });
    let (rewritten, without) =
        compared_with_symmetry(&plain().interchangeable(0..3), &plain(), "Rewrite");
    let (renamed, _) = compared_with_symmetry(&closures, &plain(), "closures");
    assert_eq!(rewritten.worst_cases[0].time, Some(milliseconds(5)));
    assert_eq!(rewritten.tuples, renamed.tuples);
    assert!(rewritten.tuples.unwrap() * 4 < without.tuples.unwrap());
    renamed.symmetry.unwrap().assert_contains("6 permutations");
}

#[test]
fn a_counterexample_under_symmetry_is_a_run_of_the_model() {
    let check = actors(recruiting())
        .always("few answers", |_, answered| answered.len() < 3)
        .stop_early(false)
        .partial_synchrony()
        .with_durations()
        .interchangeable(0..3)
        .liveness(all_act().within(milliseconds(4)).tolerating(1, 0..3));
    let report = report_of(&check, Search::Automatic);
    report
        .symmetry
        .as_ref()
        .unwrap()
        .assert_contains("6 permutations");
    for name in ["few answers", GOAL] {
        let address = property(&report, name).address.as_ref().unwrap();
        assert!(check.exhibit(None).confirms(name, address), "{name}");
    }
}

#[test]
fn an_actor_with_other_code_refutes_the_symmetry() {
    let differing = |on: On, does: &'static [Do]| {
        move || {
            let mut model = recruiting();
            model.actors[2].rules.insert((0, on), does.to_vec());
            timed(model).interchangeable(0..3).liveness(all_act())
        }
    };
    assert_refuted(differing(On::Timer(0), &[]), "differs from its image");
    assert_refuted(differing(On::Start, &[Do::Set(2, 6)]), "initial state");
}

#[test]
fn a_renaming_that_misses_an_id_refutes_the_symmetry() {
    let check = || timed(recruiting()).liveness(all_act());
    let forgetful = || check().interchangeable_by(0..3, |it: Renaming<_, _>| it);
    assert_refuted(forgetful, "differs from its image");
}

#[test]
fn a_renaming_that_loses_a_field_refutes_the_symmetry() {
    let lossy = || {
        let check = timed(recruiting()).liveness(all_act());
        check.interchangeable_by(0..3, |it| {
            it.state(|state, to| (state.0.min(1), state.1.map(|id| to.of(id))))
                .history(|ids, to| ids.iter().map(|id| to.of(*id)).collect())
        })
    };
    let (with, _) = compared_with_symmetry(&lossy(), &lossy().without_symmetry(), "a lost level");
    with.symmetry.as_ref().unwrap().assert_contains("not used");
}

#[test]
fn a_property_that_prefers_an_actor_only_after_stabilisation_refutes_the_symmetry() {
    for leader in 0..3 {
        let is_led =
            move |levels: Vec<u8>| (0..3).all(|it| levels[it] == 1 + u8::from(it == leader));
        let late = |check: Check| check.postpone("timers", |()| true).interchangeable(0..3);
        let goal = || {
            late(timed(recruiting())).with_liveness(|it| {
                it.eventually_always(GOAL, move |all| {
                    !is_led(all.iter().map(|it| it.1.0).collect())
                })
            })
        };
        assert_refuted(goal, "'goal' prefers an actor");
        let invariant = || {
            let check = actors(recruiting()).always("other", move |all, _| {
                !is_led(all.iter().map(|it| it.0).collect())
            });
            late(check.partial_synchrony().with_durations()).safety_after_stabilisation()
        };
        assert_refuted(invariant, "'other' prefers an actor");
    }
}

/// Its timer names itself.
#[derive(Clone)]
struct Named;

impl Actor for Named {
    type Msg = ();
    type Timer = usize;
    type State = bool;
    type Storage = ();
    type Random = ();

    fn on_start(&self, me: Id, _: &Option<()>, out: &mut Out<Self>) -> bool {
        out.set_timer(me.into(), milliseconds(1)..milliseconds(2));
        false
    }

    fn on_timeout(&self, _: Id, has_fired: &mut Cow<bool>, _: &usize, _: &mut Out<Self>) {
        *has_fired.to_mut() = true;
    }
}

#[test]
fn postponing_the_timer_of_one_actor_refutes_the_symmetry() {
    for late in 0..2 {
        let check = || {
            actors(ActorModel::new((), ()).actors([Named, Named]))
                .always("at most one", |all, ()| !(*all[0] && *all[1]))
                .partial_synchrony()
                .postpone("one timer", move |timer| *timer == late)
                .interchangeable_by(0..2, |it| it.timer(|id, to| to.of(Id::from(*id)).into()))
        };
        let (with, _) = compared_with_symmetry(&check(), &check().without_symmetry(), "postpone");
        with.symmetry
            .as_ref()
            .unwrap()
            .assert_contains("`postpone` prefers");
    }
}

#[test]
fn each_part_of_a_check_that_prefers_an_actor_refutes_the_symmetry() {
    let with = |liveness: fn() -> Liveness<Peer>| {
        move || {
            timed(recruiting())
                .interchangeable(0..3)
                .liveness(liveness())
        }
    };
    let first = || Liveness::eventually_always(GOAL, |all: &Running<'_, Peer>| all[0].1.0 == 2);
    assert_refuted(with(first), "'goal' prefers an actor");
    assert_refuted(with(|| all_act().tolerating(1, [0])), "only some actors");
    let asked = || all_act().with_client(milliseconds(3), [request(0)]);
    assert_refuted(with(asked), "the client of 'goal'");
    let due = || with(all_act)().due(|_, id, ()| id != Id::from(0));
    assert_refuted(due, "`due` prefers an actor");
    let bound = || with(all_act)().bound(|state| state.1 != Some(Id::from(0)));
    assert_refuted(bound, "differs from its image");
    let invariant = || {
        let check = actors(recruiting()).always("last", |all, _| all[2].0 != 1 || all[0].0 == 2);
        check.partial_synchrony().interchangeable(0..3)
    };
    assert_refuted(invariant, "'last' prefers an actor");
    let network = || {
        let model = recruiting().init_network(Network::new_unordered_duplicating([request(1)]));
        timed(model).interchangeable(0..3).liveness(all_act())
    };
    assert_refuted(network, "initial state");
}

#[test]
fn an_unknown_or_repeated_interchangeable_actor_is_refused() {
    let unknown = panic_of(|| timed(recruiting()).interchangeable(0..4));
    unknown.assert_contains_all(&["actor 3", "only 3 actors"]);
    let twice = panic_of(|| (timed(recruiting()).interchangeable(0..2)).interchangeable(1..3));
    twice.assert_contains("actor 1 is in two sets");
}

/// A message causes only higher ones, so every exchange ends.
fn random_rules(random: &mut fastrand::Rng) -> BTreeMap<(u8, On), Vec<Do>> {
    let mut rules = BTreeMap::new();
    for (level, on) in iproduct!(0..3, [On::Timer(0), On::Message(0), On::Message(1)]) {
        let (least, is_timeout) = (random.u32(1..4), on == On::Timer(0));
        let sent = u8::from(!is_timeout);
        let sends = u8::from(on != On::Message(1));
        let possible = [
            (60, Do::Become(2.min(level + 1))),
            (8, Do::Become(0)),
            (if level == 0 { 40 * sent } else { 0 }, Do::Remember),
            (if is_timeout { 60 } else { 0 }, Do::Broadcast(sent)),
            (40 * sends, Do::Send(sent)),
            (60 - 45 * sent, Do::Set(least, least + random.u32(..2))),
            (5, Do::Save),
        ];
        let does = possible.into_iter().filter(|it| random.u8(..100) < it.0);
        rules.insert((level, on), does.map(|it| it.1).collect());
    }
    rules.insert((0, On::Start), vec![Do::Set(1, 3)]);
    rules
}

fn with_properties(model: Peers) -> ModelCheck<Peers> {
    let count = model.actors.len();
    actors(model)
        .always("somebody is not told", move |_, told| told.len() < count)
        .invariant("levels are close", |it| {
            it.each_pair(|own| own.0, |one, other| *one < other + 2)
        })
        .invariant("nobody remembers a told one", |it| {
            it.each_actor(
                |own| own.1,
                |peer, told| peer.is_none_or(|id| !told.contains(&id)),
            )
        })
        .every_change("levels rise", |before, after| before.0 <= after.0)
        .sometimes("two remember one", |all, _| {
            !all.iter().filter_map(|it| it.1).all_unique()
        })
}

/// Compares a random model of `count` peers with the searches that know no symmetry. Returns whether
/// it was small enough for that.
fn agrees_with_brute_force(seed: u64, count: usize, states_max: usize) -> bool {
    let case = format!("seed {seed} with {count} actors");
    let mut rules = random_rules(&mut fastrand::Rng::with_seed(seed));
    // Five timers that run forever would have too many zones.
    for ((_, on), does) in &mut rules {
        does.retain(|it| count <= 3 || *on == On::Start || !matches!(it, Do::Set(..)));
    }
    let check = with_properties(peers(count, rules).max_crashes(0)).stop_early(false);
    let check = check.partial_synchrony().interchangeable(0..count);
    let plain = check.clone().without_symmetry().state_limit(states_max);
    let without = report_of(&plain, Search::Automatic);
    if !without.exhausted || without.tuples < Some(2 << count) {
        return false;
    }
    let with = report_of(&check, Search::Automatic);
    assert_eq!(results(&with), results(&without), "{case}");
    assert!(with.tuples < without.tuples, "{case}");
    let full = report_of(&plain, Search::Full);
    if full.exhausted {
        for own in &full.properties {
            assert_eq!(property(&with, own.name).holds, own.holds, "{case}");
        }
    }
    // Stateright's search must reach exactly the images of the canonical tuples.
    let confirmed = confirm(&check, 1);
    assert_eq!(
        property(&confirmed, SAME_STATES).holds,
        Some(true),
        "{case}"
    );
    confirmed.symmetry.unwrap().assert_contains("permutations");

    let timed = check.with_durations().postpone("timers", |()| true);
    let timed = timed.ordered_links().liveness(all_act());
    let timed = timed.safety_only_before_stabilisation();
    let without = report_of(&timed.clone().without_symmetry(), Search::Automatic);
    if property(&without, GOAL).holds.is_some() {
        let with = report_of(&timed, Search::Automatic);
        assert_eq!(results(&with), results(&without), "{case}");
    }
    true
}

fn compare_with_brute_force(models: usize, states_max: usize) {
    for count in 2..=5 {
        let agreeing = (0..2000).filter(|seed| agrees_with_brute_force(*seed, count, states_max));
        assert_eq!(agreeing.take(models).count(), models, "{count} actors");
    }
}

#[test]
fn random_models_of_two_to_five_actors_agree_with_brute_force() {
    compare_with_brute_force(3, 300);
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn many_random_models_of_two_to_five_actors_agree_with_brute_force() {
    compare_with_brute_force(40, 3000);
}

#[test]
fn eight_actors_are_permuted_with_about_one_call_for_each_image() {
    static CALLS: AtomicUsize = AtomicUsize::new(0);
    let rules = [
        ((0, On::Start), vec![Do::Set(1, 1)]),
        (
            (0, On::Timer(0)),
            vec![Do::Become(1), Do::Remember, Do::Send(0)],
        ),
    ];
    let model = peers(8, rules.into()).max_crashes(0);
    let model = model.record_msg_out(|_, history, it| {
        CALLS.fetch_add(1, Ordering::Relaxed);
        Some(history | &[it.src].into())
    });
    let check = actors(model).invariant("small", |it| it.history(|all| all.len() <= 8));
    let report = check
        .partial_synchrony()
        .interchangeable(0..8)
        .assert_properties();
    report
        .symmetry
        .unwrap()
        .assert_contains("40320 permutations");
    assert_eq!(report.tuples, Some(9));
    // Each of the 256 histories can record each of the 8 actors.
    assert!(CALLS.load(Ordering::Relaxed) <= 256 * 8, "{CALLS:?}");
}

#[test]
fn reports_do_not_depend_on_the_number_of_threads() {
    for seed in 0..8 {
        let [one, four] = [1, 4].map(|threads| {
            let settings = Settings {
                threads,
                ..Settings::default()
            };
            let named = ("model", String::new(), serde_json::json!({}));
            let count = 2 + seed as usize % 2;
            let model = peers(count, random_rules(&mut fastrand::Rng::with_seed(seed)));
            let check = with_properties(model).stop_early(false).partial_synchrony();
            let check = check
                .interchangeable(0..count)
                .postpone("timers", |()| true);
            let report = check.liveness(all_act()).check_instance(named, &settings);
            let runs = report.properties.iter().map(|it| &it.address).collect_vec();
            let counts = (report.states.unique, report.tuples);
            format!("{} {counts:?} {runs:?}", results(&report))
        });
        assert_eq!(one, four, "seed {seed}");
    }
}

#[test]
fn one_slow_timer_refutes_the_symmetry_of_four_or_five_actors() {
    for (count, slow) in iproduct!(4..=5, 0..4) {
        let check = || {
            let rules = [
                ((0, On::Start), vec![Do::Set(1, 1)]),
                ((0, On::Timer(0)), vec![Do::Become(1), Do::Set(100, 100)]),
                ((1, On::Timer(0)), vec![Do::Become(2)]),
            ];
            let mut model = peers(count, rules.into()).max_crashes(0);
            model.actors[slow]
                .rules
                .get_mut(&(0, On::Timer(0)))
                .unwrap()[1] = Do::Set(900, 900);
            timed(model).interchangeable(0..count).with_liveness(|it| {
                it.eventually_always(GOAL, |all| all.iter().all(|it| it.1.0 == 2))
                    .within(milliseconds(500))
            })
        };
        assert_refuted(check, "differs from its image");
    }
}

#[test]
fn a_property_that_prefers_one_of_24_arrangements_refutes_the_symmetry() {
    for levels in (0..4).permutations(4).step_by(5) {
        let check = || {
            let mut rules = BTreeMap::from([((0, On::Start), vec![Do::Set(1, 1)])]);
            rules.extend(
                (0..3).map(|it| ((it, On::Timer(0)), vec![Do::Become(it + 1), Do::Set(1, 1)])),
            );
            let levels = levels.clone();
            actors(peers(4, rules))
                .always("other", move |all, _| {
                    all.iter().map(|it| it.0).ne(levels.clone())
                })
                .partial_synchrony()
                .interchangeable(0..4)
        };
        assert_refuted(check, "'other' prefers an actor");
    }
}

#[test]
fn a_view_that_prefers_an_actor_refutes_the_symmetry() {
    for id in (0..3).map(Id::from) {
        let check = || {
            let check = actors(recruiting()).invariant("other", |it| {
                it.each_actor(move |own| own.1 != Some(id), |is_other, _| *is_other)
            });
            check.partial_synchrony().interchangeable(0..3)
        };
        assert_refuted(check, "'other' prefers an actor");
    }
}

#[test]
fn an_invariant_about_the_crash_of_one_interchangeable_actor_is_violated_for_each_actor() {
    use stateright::actor::ActorModelState;
    fn is_safe<const ACTOR: usize>(_: &Peers, it: &ActorModelState<Peer, BTreeSet<Id>>) -> bool {
        !it.crashed[ACTOR] || it.actor_states[ACTOR].0 <= it.actor_states[1 - ACTOR].0
    }
    for holds in [is_safe::<0>, is_safe::<1>] {
        let rules = [
            ((0, On::Start), vec![Do::Set(1, 1)]),
            ((0, On::Timer(0)), vec![Do::Become(1)]),
        ];
        let model = peers(2, rules.into()).property(stateright::Expectation::Always, GOAL, holds);
        let report = actors(model)
            .ignore_network()
            .partial_synchrony()
            .interchangeable(0..2)
            .check();
        assert_eq!(property(&report, GOAL).holds, Some(false));
    }
}

#[test]
fn a_round_or_a_key_that_prefers_an_actor_refutes_the_symmetry() {
    let follows_first = |own: &State| own.1 == Some(0.into());
    let check = actors(recruiting().max_crashes(0)).invariant(GOAL, |it| it.history(|_| true));
    let check = check.partial_synchrony().interchangeable(0..3);
    for (check, note) in [
        (
            check.clone().rounds(|own| own.0.into(), |own| own.1),
            "6 permutations",
        ),
        (
            check.clone().rounds(|own| own.0.into(), follows_first),
            "different keys",
        ),
        (
            check.rounds(move |own| follows_first(own).into(), |_| ()),
            "different rounds",
        ),
    ] {
        report_of(&check.by_rounds(), Search::Automatic)
            .symmetry
            .unwrap()
            .assert_contains(note);
    }
}

/// The search compares millions of images before it reaches the state that tells the actors apart.
#[test]
#[ignore = "takes a minute: .ci/nightly runs it"]
fn an_invariant_that_reads_one_actor_is_refuted_however_late_the_asymmetry_shows() {
    const LAST: u8 = 50;
    let mut rules = BTreeMap::from([((0, On::Start), vec![Do::Set(1, 1)])]);
    for level in 0..LAST {
        rules.insert(
            (level, On::Timer(0)),
            vec![Do::Become(level + 1), Do::Set(1, 1)],
        );
    }
    // Each position is the one that a canonical state gives the highest or the lowest level.
    for actor in [0, 3] {
        let check = actors(peers(4, rules.clone()).max_crashes(0))
            .always("it", move |all, _| {
                let levels = Vec::from_iter(all.iter().map(|it| it.0));
                let others = levels.iter().filter(|it| **it == LAST - 1).count();
                !(levels[actor] == LAST && others == 2 && levels.contains(&(LAST - 3)))
            })
            .partial_synchrony()
            .interchangeable(0..4);
        assert_eq!(
            property(&report_of(&check, Search::Automatic), "it").holds,
            Some(false)
        );
    }
}
