//! A message that its receiver ignores has arrived, although Stateright keeps it in flight.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::fmt::{self, Debug};
use std::hash::Hash;
use std::marker::PhantomData;

use quorate_checker::check::AnyModel;
use quorate_checker::{
    Condition, Fairness, Liveness, ModelCheck, Property, Quorate, Running, actors,
};
use quorate_test_support::Text;
use stateright::actor::{
    Actor, ActorModel, ActorModelAction, ActorModelState, Id, LossyNetwork, Network, Out,
    model_timeout,
};
use stateright::util::HashableHashSet;
use stateright::{Checker, Expectation, Model};

use crate::duplicates::simulate;
use crate::durations::GOAL;
use crate::scripted::Do::*;
use crate::scripted::On::*;
use crate::scripted::{ANY, Scripted, Scripts, addressed, lossy, script};
use crate::{panic_of, property};

type State = ActorModelState<Scripted, BTreeSet<u8>>;
type Action = <Scripts as Model>::Action;

pub fn lossless(actors: impl IntoIterator<Item = Scripted>, duplicates: bool) -> Scripts {
    let network = if duplicates {
        Network::new_unordered_duplicating([])
    } else {
        Network::new_unordered_nonduplicating([])
    };
    lossy(actors)
        .lossy_network(LossyNetwork::No)
        .init_network(network)
}

pub fn is_served(_: &Scripts, state: &State) -> bool {
    *state.actor_states[0] == 9
}

/// A server that ignores requests until it has booted. It then serves the `needed`th request. A
/// patient client sends its requests again when the server announces itself.
pub fn booting(duplicates: bool, needed: u8, is_patient: bool) -> Scripts {
    let server = script(&[
        (0, Start, &[Set(0)]),
        (0, Timer(0), &[Become(9 - needed), Send(1, 1)]),
        (7, Message(0), &[Become(8)]),
        (8, Message(0), &[Become(9)]),
    ]);
    let requests = vec![Send(0, 0); needed.into()];
    let mut client = script(&[(0, Start, &requests)]);
    if is_patient {
        client
            .0
            .insert((0, Message(1)), [vec![Become(1)], requests].concat());
    }
    lossless([server, client], duplicates)
}

fn builders(model: impl Fn() -> Scripts) -> [ModelCheck<Scripts>; 3] {
    [
        ModelCheck::new(model()),
        actors(model()),
        ModelCheck::erased(model()),
    ]
}

#[test]
fn a_request_that_a_booting_server_ignores_is_not_served_without_a_retry() {
    for (duplicates, needed) in [(true, 1), (false, 1), (false, 2)] {
        for is_patient in [false, true] {
            let plain = || booting(duplicates, needed, is_patient);
            let model = || plain().property(Expectation::Eventually, GOAL, is_served);
            for check in builders(model) {
                assert_eq!(property(&check.check(), GOAL).holds, Some(is_patient));
            }
            for check in builders(plain) {
                let report = check.deadlock_free(is_served).check();
                assert_eq!(property(&report, "no deadlock").holds, Some(is_patient));
            }
            let phased = actors(plain()).deadlock_free(is_served).partial_synchrony();
            assert_eq!(
                property(&phased.check(), "no deadlock").holds,
                Some(is_patient)
            );

            let ours = model().quorate().spawn_bfs().join();
            assert_eq!(ours.discovery(GOAL).is_none(), is_patient);
            let all = model().property(Expectation::Always, "true", |_, _| true);
            let theirs = all.checker().spawn_bfs().join();
            assert_eq!(ours.unique_state_count(), theirs.unique_state_count());
        }
    }
}

#[test]
fn a_counterexample_names_the_ignored_message_and_opens_in_the_explorer() {
    for duplicates in [false, true] {
        let model =
            || booting(duplicates, 1, false).property(Expectation::Eventually, GOAL, is_served);
        let check = actors(model()).actor_names(["the server", "the client"]);
        let report = check.clone().check();
        let verdict = property(&report, GOAL);
        verdict.reason.concat().assert_contains_all(&[
            "Before step 1, the server receives 0 from the client, and ignores it.",
            "assume_redelivery",
        ]);
        assert!(
            check
                .exhibit(None)
                .confirms(GOAL, verdict.address.as_ref().unwrap())
        );
        panic_of(|| model().quorate().spawn_bfs().join().assert_properties())
            .assert_contains_all(&["After 0 actions, Deliver", "assume_redelivery"]);
    }
}

#[test]
fn a_copy_that_is_sent_after_an_ignored_one_must_still_arrive() {
    // The server needs two equal requests. It may ignore the first, and only one more follows.
    for later in [1, 2] {
        let mut model = booting(false, 2, false);
        let again = [vec![Become(1)], vec![Send(0, 0); later]].concat();
        model.actors[1] = script(&[(0, Start, &[Send(0, 0)]), (0, Message(1), &again)]);
        let model = || {
            model
                .clone()
                .property(Expectation::Eventually, GOAL, is_served)
        };
        for check in builders(model) {
            assert_eq!(property(&check.check(), GOAL).holds, Some(later == 2));
        }
    }
}

#[test]
fn an_actor_that_is_down_ignores_nothing() {
    for duplicates in [false, true] {
        let server = script(&[(0, Message(0), &[Become(9), Save])]);
        let model = || {
            let client = script(&[(0, Start, &[Send(0, 0), Become(1), Save])]);
            let model = lossless([server.clone(), client], duplicates).max_crashes(1);
            model.property(Expectation::Eventually, GOAL, is_served)
        };
        for check in builders(model) {
            let report = check.with_strong_fairness().check();
            assert_eq!(property(&report, GOAL).holds, Some(true), "{report:?}");
        }
    }
}

#[test]
fn partial_synchrony_lets_a_message_be_ignored_before_its_sender_restarts() {
    for (duplicates, is_prompt) in itertools::iproduct!([false, true], [false, true]) {
        // The client sends at once, and again after the server is up. A restart cancels its timer.
        let server = script(&[
            (0, Start, &[Set(0)]),
            (0, Timer(0), &[Become(8), Save, Send(1, 1)]),
            (8, Start, &[Send(1, 1)]),
            (8, Message(0), &[Become(9), Save]),
        ]);
        let mut client = script(&[
            (0, Start, &[Send(0, 0), Become(1), Save]),
            (1, Message(1), &[Set(0)]),
            (1, Timer(0), &[Send(0, 0)]),
        ]);
        if is_prompt {
            client.0.insert((1, Message(1)), vec![Send(0, 0)]);
        }
        let model = lossless([server, client], duplicates)
            .max_crashes(1)
            .within_boundary(|_, it| it.network.len() <= 3);
        let is_served = |it: &Running<'_, Scripted>| *it[0].1 == 9;
        let check = actors(model).partial_synchrony();
        let check = check.liveness(Liveness::eventually_always(GOAL, is_served));
        assert_eq!(
            property(&check.clone().check(), GOAL).holds,
            Some(is_prompt)
        );
        check.clone().assume_redelivery().assert_properties();
        if is_prompt {
            assert_ne!(property(&simulate(&check), GOAL).holds, Some(false));
        }
    }
}

#[test]
fn a_goal_does_not_stay_reachable_by_a_copy_that_has_been_ignored() {
    for (needed, is_patient) in itertools::iproduct!([1, 2], [false, true]) {
        for check in builders(|| booting(false, needed, is_patient)) {
            let report = check.stays_reachable(GOAL, is_served).check();
            let verdict = property(&report, GOAL);
            assert_eq!(verdict.holds, Some(is_patient));
            assert_eq!(verdict.reason.concat().contains("ignores it"), !is_patient);
        }
    }
}

#[test]
fn a_users_own_fairness_does_not_demand_an_ignored_message() {
    for (duplicates, is_patient) in itertools::iproduct!([false, true], [false, true]) {
        let deliveries = Fairness::weak("deliveries", |_, action: &Action| {
            matches!(action, ActorModelAction::Deliver { dst, .. } if *dst == 0.into()).then_some(0)
        });
        let check = actors(booting(duplicates, 1, is_patient)).fairness(deliveries);
        let check = check.property(Property::holds(GOAL, Condition::eventually(is_served)));
        assert_eq!(
            property(&check.clone().check(), GOAL).holds,
            Some(is_patient)
        );
        check.assume_redelivery().assert_properties();
    }
}

/// A message of the protocols below.
trait Request: Clone + Debug + Eq + Hash + Ord + std::marker::Send + Sync + 'static {
    fn request() -> Self;
    /// What the client sends in place of a retry.
    fn other() -> Self;
}

#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
enum Relayed {
    Request,
    Send(Id, Box<Relayed>),
}

impl Request for Relayed {
    fn request() -> Self {
        Self::Request
    }

    fn other() -> Self {
        Self::Send(Id::from(1), Box::new(Self::Request))
    }
}

impl Request for HashableHashSet<u32> {
    fn request() -> Self {
        (0..20).collect()
    }

    fn other() -> Self {
        Self::new()
    }
}

/// Different values print alike.
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd)]
struct Secret(bool);

impl Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Secret")
    }
}

impl Request for Secret {
    fn request() -> Self {
        Self(true)
    }

    fn other() -> Self {
        Self(false)
    }
}

/// Actor 1 serves the second request that it receives. Actor 0 sends one, and then acts on a timer.
struct Peer<M> {
    retries: bool,
    message: PhantomData<M>,
}

impl<M: Request> Actor for Peer<M> {
    type Msg = M;
    type Timer = M;
    type State = u8;
    type Storage = ();
    type Random = ();

    fn on_start(&self, id: Id, _: &Option<()>, out: &mut Out<Self>) -> u8 {
        if id == Id::from(0) {
            out.send(Id::from(1), M::request());
            out.set_timer(M::other(), model_timeout());
        }
        0
    }

    fn on_timeout(&self, _: Id, phase: &mut Cow<u8>, timer: &M, out: &mut Out<Self>) {
        *phase.to_mut() ^= 1;
        let message = if self.retries {
            M::request()
        } else {
            M::other()
        };
        out.send(Id::from(1), message);
        out.set_timer(timer.clone(), model_timeout());
    }

    fn on_msg(&self, _: Id, count: &mut Cow<u8>, _: Id, message: M, _: &mut Out<Self>) {
        if message == M::request() && **count < 2 {
            *count.to_mut() += 1;
        }
    }
}

/// The verdicts with the model's text, and with its values.
fn verdicts<M: Request>(retries: bool) -> [Option<bool>; 2] {
    let model = || {
        let message = PhantomData::<M>;
        ActorModel::new((), ())
            .actors([0, 1].map(|_| Peer { retries, message }))
            .property(Expectation::Eventually, GOAL, |_, it| {
                *it.actor_states[1] == 2
            })
    };
    [ModelCheck::new(model()), actors(model())].map(|it| property(&it.check(), GOAL).holds)
}

#[test]
fn a_timer_or_a_relayed_message_that_prints_like_a_retry_is_none() {
    assert_eq!(verdicts::<Relayed>(false), [Some(false); 2]);
    assert_eq!(verdicts::<Relayed>(true), [Some(true); 2]);
}

#[test]
fn a_retry_of_a_hash_set_counts_in_whatever_order_it_prints() {
    for _ in 0..10 {
        assert_eq!(verdicts::<HashableHashSet<u32>>(true), [Some(true); 2]);
    }
    assert_eq!(verdicts::<HashableHashSet<u32>>(false), [Some(false); 2]);
}

#[test]
fn different_messages_that_print_alike_leave_a_pass_undecided_unless_values_are_compared() {
    assert_eq!(verdicts::<Secret>(false), [None, Some(false)]);
}

#[test]
fn twenty_messages_of_which_any_reaches_the_goal_need_few_states() {
    let model = || {
        let mut server = script(&[]);
        for message in 0..20 {
            server.0.insert((ANY, Message(message)), vec![Become(9)]);
        }
        let requests = (0..20).map(|message| addressed(1, 0, message));
        let model = lossless([server], true);
        model.init_network(Network::new_unordered_duplicating(requests))
    };
    let eventually = || model().property(Expectation::Eventually, GOAL, is_served);
    for check in builders(eventually) {
        assert_eq!(check.state_limit(100).assert_properties().states.unique, 21);
    }
    let check = actors(model()).leads_to(GOAL, |_, _| true, is_served);
    check.state_limit(100).assert_properties();
}

/// At each timeout, the actor sends itself a request (0) and a reset (1). It accepts the request only
/// until the reset arrives.
#[test]
fn a_lossy_network_does_not_hold_a_message_back_until_it_has_an_effect() {
    let actor = script(&[
        (0, Start, &[Set(0)]),
        (ANY, Timer(0), &[Become(1), Send(0, 0), Send(0, 1), Set(0)]),
        (1, Message(0), &[Become(2)]),
        (1, Message(1), &[Become(0)]),
    ]);
    let is_served = |_: &Scripts, state: &State| *state.actor_states[0] == 2;
    let model = || lossy([actor.clone()]).property(Expectation::Eventually, GOAL, is_served);
    for check in [
        actors(model()),
        ModelCheck::new(model()),
        ModelCheck::erased(model()),
    ] {
        let report = check.check();
        assert_eq!(property(&report, GOAL).holds, Some(false));
        property(&report, GOAL)
            .reason
            .concat()
            .assert_contains("and ignores it");
    }
    assert!(
        model()
            .quorate()
            .spawn_bfs()
            .join()
            .discovery(GOAL)
            .is_some()
    );
    actors(model()).assume_redelivery().assert_properties();
}
