//! The sampler and the search of a model that is timed from its start take the same runs.

use quorate_checker::report::Outcome;
use quorate_checker::{Condition, Liveness, ModelCheck, Property, Running};
use quorate_reference::{Case, Peer, Transport};
use quorate_test_support::Text;
use stateright::Model;
use stateright::actor::{ActorModelAction, Envelope, LossyNetwork, Network};

use crate::declarations::heads;
use crate::durations::{GOAL, milliseconds};
use crate::panic_of;
use crate::sampling::{from_start, settings, some_actor_finishes, timed};
use crate::scripted::{ANY, Do::*, On::*, Scripts, lossy, script};

#[test]
fn the_first_messages_keep_their_number_and_on_ordered_links_their_order() {
    let outcomes = |[first, second]: [u8; 2]| {
        let actor = script(&[
            (0, Start, &[Send(0, first), Send(0, second)]),
            (0, Message(2), &[Become(1)]),
            (1, Message(second), &[Become(2)]),
        ]);
        let check = ModelCheck::new(lossy([actor])).always("below 2", |all, _| *all[0] < 2);
        let check = check
            .partial_synchrony()
            .timed_from_start()
            .assume_no_transient_faults()
            .ordered_links();
        [
            from_start(&check, [1, 9]).outcome(),
            check.check().outcome(),
        ]
    };
    assert_eq!(
        [[2, 2], [2, 1]].map(outcomes),
        [[Outcome::NotAsExpected; 2]; 2]
    );
    assert_eq!(outcomes([1, 2]), [Outcome::AsExpected; 2]);
}

/// A server grants a lease for 30 ms, and extends it when its holder renews it every 10 ms. A second
/// client asks for it every 25 ms. Both hold it after lost renewals, or after a restart of the server.
fn lease(model: impl FnOnce(Scripts) -> Scripts) -> ModelCheck<Scripts> {
    let server = script(&[
        (0, Message(0), &[Become(1), Send(1, 2), SetFor(0, 30, 30)]),
        (1, Message(0), &[SetFor(0, 30, 30)]),
        (1, Timer(0), &[Become(0)]),
        (0, Message(1), &[Become(2), Send(2, 2)]),
    ]);
    let client = |request, period| {
        let again = SetFor(0, period, period);
        script(&[
            (0, Start, &[again]),
            (ANY, Timer(0), &[Send(0, request), again]),
            (0, Message(2), &[Become(1)]),
        ])
    };
    let reliable = lossy([server, client(0, 10), client(1, 25)])
        .lossy_network(LossyNetwork::No)
        .init_network(Network::new_unordered_nonduplicating([]));
    ModelCheck::new(model(reliable)).always("one holder", |all, _| *all[1] + *all[2] < 2)
}

#[test]
fn delays_break_a_timed_model_until_the_user_gives_them_up() {
    let check = lease(|it| it.init_network(Network::new_unordered_duplicating([])));
    let check = check.partial_synchrony().timed_from_start();
    let report = check.clone().check();
    let run = report.properties[0].counterexample.as_ref().unwrap();
    let steps = run.actions().join("\n");
    steps.assert_contains_all(&["at 10 ms, actor 1's timer 0 fires", "at 25 ms, actor 2's"]);
    check.assume_no_transient_faults().assert_properties();
}

#[test]
fn the_liveness_of_a_timed_model_with_faults_is_undecided_until_the_user_gives_them_up() {
    type Add = fn(Scripts) -> Scripts;
    let faults: [(&str, Add); 3] = [
        ("lost messages", |it| it.lossy_network(LossyNetwork::Yes)),
        ("restarts", |it| it.max_crashes(1)),
        ("duplicated messages", |it| {
            it.init_network(Network::new_unordered_duplicating([]))
        }),
    ];
    for (fault, add) in faults {
        let held = Liveness::eventually_always(GOAL, |all| *all[1].1 == 1);
        let check = lease(add).partial_synchrony().timed_from_start();
        let check = check.liveness(held).skip(["one holder"]);
        let report = check.clone().check();
        assert_eq!(report.outcome(), Outcome::NotExhausted, "{fault}");
        let allowed = format!("The model allows {fault},");
        (crate::property(&report, GOAL).reason.concat())
            .assert_contains_all(&[&allowed, "`ModelCheck::assume_no_transient_faults`"]);
        check.assume_no_transient_faults().assert_properties();
    }
}

#[test]
fn the_crash_of_its_holder_blocks_a_lock_unless_it_expires() {
    let check = |expiry| {
        let server = script(&[
            (0, Message(0), &[Become(1), expiry]),
            (1, Message(1), &[Become(0), Cancel(0)]),
            (1, Timer(0), &[Become(0)]),
        ]);
        let client = script(&[
            (0, Start, &[SetFor(0, 50, 60)]),
            (0, Timer(0), &[Send(0, 0), SetFor(1, 10, 10)]),
            (0, Timer(1), &[Send(0, 1)]),
        ]);
        let is_freed = Liveness::leads_to(GOAL, |all| *all[0].1 == 1, |all| *all[0].1 == 0);
        let check = timed(lossy([server, client]).max_crashes(1))
            .timed_from_start()
            .assume_no_transient_faults();
        check.liveness(is_freed.tolerating(1, [1]))
    };
    let sampled = |expiry| {
        check(expiry)
            .sample(&settings([0, 0], &[]))
            .unwrap()
            .outcome()
    };
    assert_eq!(
        [Cancel(0), SetFor(0, 30, 30)].map(sampled),
        [Outcome::NotAsExpected, Outcome::AsExpected]
    );
    let run = check(Cancel(0)).check().properties.remove(0).counterexample;
    run.unwrap()
        .actions()
        .concat()
        .assert_contains_all(&["timer 0 fires", "actor 1 crashes"]);
    check(SetFor(0, 30, 30)).check().properties[0].reason[0].assert_contains("within 30 ms");
}

#[test]
fn a_fair_coin_shows_heads_but_not_by_any_deadline() {
    for again in [SetFor(0, 2, 3), Choose(0, 1)] {
        let actor = script(&[
            (0, Start, &[again]),
            (0, Timer(0), &[Choose(0, 1)]),
            (0, Random(0), &[again]),
            (0, Random(1), &[Become(1)]),
        ]);
        let check = ModelCheck::new(lossy([actor]))
            .fairness(heads())
            .partial_synchrony()
            .with_durations();
        check
            .clone()
            .liveness(some_actor_finishes())
            .assert_properties();
        let late = check.liveness(some_actor_finishes().within(milliseconds(50)));
        panic_of(|| late.assert_properties()).assert_contains("the fairness of heads");
    }
}

#[test]
fn an_assertion_stops_at_the_first_violation_of_an_endless_model() {
    let counter = script(&[
        (0, Start, &[SetFor(0, 1, 1)]),
        (ANY, Timer(0), &[Increment, SetFor(0, 1, 1)]),
    ]);
    let check = ModelCheck::new(lossy([counter]))
        .always("small", |all, _| *all[0] < 2)
        .always("shallow", |all, _| *all[0] < 5_000);
    let timed = check
        .clone()
        .partial_synchrony()
        .timed_from_start()
        .assume_no_transient_faults();
    let message = panic_of(|| timed.assert_properties());
    message.assert_contains_all(&["small: violated", "first counterexample"]);
    assert!(!message.contains("shallow: violated"), "{message}");
    panic_of(|| check.state_limit(10_000).assert_properties())
        .assert_contains_all(&["small: violated", "first counterexample"]);
}

#[test]
fn every_sampled_step_is_a_step_of_stateright() {
    let is_step = Condition::every_step(|model: &quorate_reference::Model, from, action, to| {
        let (mut from, mut enabled) = (from.clone(), Vec::new());
        let delivered = match *action {
            ActorModelAction::Deliver { src, dst, msg } => Some(Envelope { src, dst, msg }),
            _ => None,
        };
        match (&mut from.network, delivered.filter(|it| it.src == 9.into())) {
            (Network::UnorderedNonDuplicating(bag), Some(request)) => _ = bag.insert(request, 1),
            (Network::UnorderedDuplicating(..), _) => return true,
            _ => {}
        }
        model.actions(&from, &mut enabled);
        let next = model.next_state(&from, action.clone());
        let next = next.or_else(|| model.next_state(&from, ActorModelAction::Drop(delivered?)));
        enabled.contains(action) && next.unwrap_or(from) == *to
    });
    for seed in 0..60 {
        let mut case = Case::random(&mut fastrand::Rng::with_seed(seed));
        case.transport = Transport::Duplicating;
        case.crashes = 1;
        case.requests.clear();
        let model = case.model();
        let liveness =
            Liveness::eventually_always(GOAL, |all: &Running<'_, Peer>| all[0].1.level > 0)
                .with_client(milliseconds(3), case.requests_of(0))
                .tolerating(1, [1]);
        let mut settings = settings([0, 3], &[]);
        (settings.runs, settings.horizon) = (3, milliseconds(20));
        let check = ModelCheck::new(model).property(Property::holds("step", is_step.clone()));
        let report = check
            .partial_synchrony()
            .with_durations()
            .liveness(liveness)
            .sample(&settings)
            .unwrap();
        assert_eq!(
            (&report.panic, &report.observations[0].counterexample),
            (&None, &None),
            "{seed}"
        );
    }
}

#[test]
fn an_erased_model_does_not_escape_a_deadlock_by_crashing() {
    let check = ModelCheck::erased(lossy([script(&[])]).max_crashes(1));
    let report = check.deadlock_free(|_, _| false).check();
    assert_eq!(report.properties[0].holds, Some(false));
}
