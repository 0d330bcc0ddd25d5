//! A reply, a request or an output arrives as its author intended, or as an error.

use std::collections::BTreeMap;
use std::time::Duration;

use quorate::protocol::ProcessId;
use quorate_test_support::{Text, free_addresses};

use super::bank::{self, Call, Reply, serve_alone, withdraw, withdrawals};
use super::relay::{Heavy, Output, Relays, Request};
use super::samples::{FIXED, KINDS, Sample, must_arrive};
use crate::own_machine::jobs::assert_fails;
use crate::own_machine::own_process::in_own_process;
use crate::own_machine::served::Served;

/// Sends the sample with a seed, and describes what has arrived.
type Route<'a> = &'a dyn Fn(u64) -> Result<String, String>;

/// Runs `test` on each way in which a value with skipped fields may travel.
fn on_each_route(test: impl Fn(&str, Route<'_>)) {
    let (served, relays) = (serve_alone(), Relays::new());
    let describe_reply = |reply| match reply {
        Ok(Reply::Sample(sample)) => Ok(format!("{sample:?}")),
        Ok(other) => panic!("{other:?}"),
        Err(error) => Err(format!("{error}")),
    };
    let client = relays.describe().client().unwrap();
    let submit = |request| match client.submit(ProcessId(0), &request) {
        Ok(Output::Sample(sample)) => Ok(format!("{sample:?}")),
        Ok(Output::Described(sample)) => Ok(sample),
        Ok(other) => panic!("{other:?}"),
        Err(error) => Err(format!("{error}")),
    };
    test("the reply to a query", &|seed| {
        describe_reply(served.run(served.client.query(&Call::Sample(seed))))
    });
    test("the reply to a command", &|seed| {
        describe_reply(served.run(served.client.execute(&Call::Sample(seed))))
    });
    test("an output", &|seed| submit(Request::Generate(seed)));
    test("a request", &|seed| {
        submit(Request::Describe(Sample::of(seed)))
    });
}

#[test]
fn each_value_arrives_as_intended_or_as_an_error_whatever_came_before() {
    // Nodes report each value that they cannot send.
    in_own_process(&[], || {
        on_each_route(|name, route| {
            let mut seeds = Vec::from_iter((0..12 * KINDS).chain(0..12 * KINDS));
            fastrand::Rng::with_seed(1).shuffle(&mut seeds);
            let mut has_arrived = BTreeMap::new();
            for seed in seeds {
                let (sample, result) = (Sample::of(seed), route(seed));
                match &result {
                    Ok(arrived) => assert_eq!(*arrived, sample.clone().intended(), "{name}"),
                    Err(error) => assert!(!must_arrive(seed), "{name}: {sample:?}: {error}"),
                }
                let earlier = has_arrived.insert(seed, result.is_ok());
                assert_ne!(earlier, Some(result.is_err()), "{name}: {sample:?}");
            }
        });
    });
}

#[test]
fn a_value_that_would_arrive_as_another_is_an_error_even_after_a_similar_one_has_passed() {
    on_each_route(|name, route| {
        let results = FIXED.map(route);
        let have_arrived = results.each_ref().map(Result::is_ok);
        let expected = [false, false, true, false, true, false];
        assert_eq!(have_arrived, expected, "{name}: {results:#?}");
        for error in results.into_iter().filter_map(Result::err) {
            error.assert_contains("postcard does not preserve a value of");
        }
    });
}

#[test]
fn an_output_beyond_the_limit_on_nesting_is_an_error_even_on_a_small_stack() {
    in_own_process(&[], || {
        let relays = Relays::new();
        std::thread::scope(|scope| {
            let caller = std::thread::Builder::new().stack_size(256 << 10);
            let caller = caller.spawn_scoped(scope, || {
                assert_fails(relays.submit(Request::Nest(5000)), "3072 levels deep");
                assert_eq!(relays.submit(Request::Mark).unwrap(), Output::Done);
            });
            caller.unwrap().join().unwrap();
        });
    });
}

#[test]
fn a_timeout_without_a_limit_is_accepted() {
    let cluster = bank::describe(&free_addresses(1)).timeout(Duration::MAX);
    let served = Served::new(cluster, 1);
    let client = &served.client;
    assert_eq!(served.run(client.execute(&withdraw())), Ok(withdrawals(1)));
    assert_eq!(served.run(client.query(&withdraw())), Ok(withdrawals(1)));
    served.run(client.status(ProcessId(0))).unwrap();
    let mut relays = Relays::new();
    let deployment = relays.describe().timeout(Duration::MAX);
    relays.start_as(&deployment, 0).unwrap();
    let client = deployment.client().unwrap();
    assert_eq!(
        client.submit(ProcessId(0), &Request::Mark).unwrap(),
        Output::Done
    );
}

#[test]
fn a_value_that_exhausts_the_stack_is_not_called_too_deep() {
    let heavy = (0..1000).fold(Heavy(None), |inner, _| Heavy(Some(Box::new(inner))));
    let error = Relays::new().submit(Request::Lift(heavy)).unwrap_err();
    error
        .to_string()
        .assert_contains("more than 16 MiB of stack");
    error.to_string().assert_lacks("3072");
}
