//! No single request stops a cluster, or gets a wrong reply.

use std::mem::ManuallyDrop;
use std::time::Duration;

use futures_util::future::join_all;
use quorate::replicated_log::{Output, Request};
use quorate_node::state_machine::{CallError, ProcessId};
use quorate_test_support::eventually;

use super::deployed::{self, Deployed, describe, describe_with_pre_vote, propose, timers};
use super::jobs::{
    Command, Feature, Folded, Fragile, GRANT, NewVariant, OMITTING, OUT_OF_RANGE, SLOW,
    WHOLE_TUPLE, add, assert_fails, nested, sparse,
};
use super::own_process::{counted, in_own_process};
use super::served::{self, Log, Served};

const LEVELS_MAX: usize = 3072;
/// More than a4e64bba could commit.
const STORED_LEVELS: usize = 40_000;

served::on_both_logs! {
    a_panic_in_a_query_or_in_decoding_fails_only_its_own_request,
    a_panic_in_apply_names_the_position_of_its_command,
    a_command_beyond_the_limit_on_nesting_is_refused,
    a_store_with_a_command_beyond_the_limit_on_nesting_opens,
    a_reply_that_the_codec_turns_into_another_is_an_error,
    a_reply_that_omits_a_field_is_an_error,
    #[ignore = "slow: .ci/run runs it"]
    a_leader_with_a_command_that_only_it_can_decode_gives_way,
    #[ignore = "slow: .ci/run runs it"]
    slow_queries_run_once_although_their_attempts_time_out,
    concurrent_commands_wait_for_a_session_instead_of_evicting_one,
}

deployed::on_both_logs! {
    a_deployment_refuses_a_query_that_panics,
    a_deployment_refuses_a_request_beyond_the_limit_on_nesting,
    a_deployment_opens_a_store_with_a_command_beyond_the_limit_on_nesting,
    a_deployment_reports_a_reply_that_is_too_long_or_changed,
    a_deployment_refuses_a_request_that_omits_a_field,
    a_deployment_encodes_a_deep_request_without_its_callers_stack,
    #[ignore = "slow: .ci/run runs it"]
    a_deployed_leader_with_a_command_that_only_it_can_decode_gives_way,
}

fn a_panic_in_a_query_or_in_decoding_fails_only_its_own_request(log: Log) {
    let served = Served::new(log.of(1), 1);
    assert_fails(
        served.run(served.client.query(&OUT_OF_RANGE)),
        "no effect: the query has panicked: the index is out of range",
    );
    assert_fails(
        served.run(served.client.execute(&Command::Fragile(Fragile))),
        "no effect: decoding the command has panicked: a value is unexpected",
    );
    assert_eq!(served.execute(add(1)), 1);
}

fn a_panic_in_apply_names_the_position_of_its_command(log: Log) {
    let mut served = Served::new(log.of(1), 1);
    served.execute(add(1));
    let position = served.status(0).commit + 1;
    let node = served.nodes.remove(&0).unwrap();
    let ended = served.run(async {
        tokio::select! {
            ended = node.wait() => ended,
            reply = served.client.execute(&Command::Panic) => panic!("{reply:?}"),
        }
    });
    let cause = format!("the command at index {position} of the log: a job has failed");
    assert_fails(ended, &cause);
}

fn a_command_beyond_the_limit_on_nesting_is_refused(log: Log) {
    let mut served = Served::new(log.of(1), 1);
    for levels in [LEVELS_MAX + 1, 1_000_000] {
        let command = ManuallyDrop::new(nested(levels));
        assert_fails(
            served.run(served.client.execute(&command)),
            "no effect: a value is nested more than 3072 levels deep",
        );
    }
    served.execute(nested(LEVELS_MAX));
    served.start(0).unwrap();
    assert_eq!(served.execute(add(1)), 1);
}

fn a_store_with_a_command_beyond_the_limit_on_nesting_opens(log: Log) {
    let (mut served, feature) = (Served::new(log.of(1), 1), Feature::unique());
    served.execute(Command::Unfold(Folded(feature, STORED_LEVELS)));
    served.execute(add(1));
    feature.retire();
    served.start(0).unwrap();
    assert_eq!(served.execute(add(1)), 2);
}

fn a_reply_that_the_codec_turns_into_another_is_an_error(log: Log) {
    let served = Served::new(log.of(1), 1);
    assert_fails(served.run(served.client.query(&GRANT)), "skipped variant");
    let executed = served.run(served.client.execute(&Command::Fetch(GRANT)));
    assert!(matches!(executed, Err(CallError::Unknown { .. })));
    // This reply loses a skipped field, which is intended.
    served.run(served.client.query(&SLOW)).unwrap();
}

fn a_reply_that_omits_a_field_is_an_error(log: Log) {
    let served = Served::new(log.of(1), 1);
    // A tuple that has arrived whole does not vouch for one that omits a field.
    served.run(served.client.query(&WHOLE_TUPLE)).unwrap();
    for query in OMITTING {
        let cause = "skip_serializing_if";
        assert_fails(served.run(served.client.query(&query)), cause);
        let command = Command::Fetch(query);
        assert_fails(served.run(served.client.execute(&command)), cause);
    }
}

const GIVES_WAY: [&str; 2] = [
    "cannot decode a message from node 0",
    "as a leader or a candidate",
];

fn a_leader_with_a_command_that_only_it_can_decode_gives_way(log: Log) {
    in_own_process(&GIVES_WAY, || {
        let first = log.of(3).version(1, []);
        let mut served = Served::new(first.clone(), 3);
        served.cluster = first.version(2, [1]);
        served.start(0).unwrap();
        // The upgraded node serves with only one other node, as long as both decode all commands.
        served.stop(2);
        served.elect(0);
        assert_eq!(served.execute(add(1)), 1);
        served.cluster = served.cluster.clone().version(1, []);
        served.start(2).unwrap();
        served.elect(0);
        let early = served.run(served.client.execute(&Command::New(NewVariant(0))));
        assert_fails(early, "postcard cannot decode");
        assert_eq!(served.execute(add(1)), 2);
        // Node 0 follows again, because nothing commits without it.
        served.write_until(|| served.status(0).commit >= served.status(1).commit);
        served.stop(2);
        assert_eq!(served.execute(add(1)), 3);
    });
}

fn slow_queries_run_once_although_their_attempts_time_out(log: Log) {
    in_own_process(&[], || {
        let served = Served::new(log.of(3).election_timeout(Duration::from_secs(5)), 3);
        served.execute(add(1));
        let replies = served.run(join_all((0..100).map(|_| served.client.query(&SLOW))));
        assert!(replies.iter().all(Result::is_ok));
        assert_eq!(counted("slow_queries"), 100);
    });
}

fn concurrent_commands_wait_for_a_session_instead_of_evicting_one(log: Log) {
    let served = Served::new(log.of(1).sessions_max(16), 1);
    let command = add(1);
    let replies = served.run(join_all((0..200).map(|_| served.client.execute(&command))));
    assert!(replies.iter().all(Result::is_ok));
    assert_eq!(served.execute(add(1)), 201);
    // Besides the commands, the log has at most 16 sessions and the leader's first entry.
    let entries = served.status(0).commit;
    assert!(entries <= 201 + 17, "{entries}");
}

fn a_deployment_refuses_a_query_that_panics<P: deployed::Log>() {
    let query = Request::Read(vec![(0, OUT_OF_RANGE)]);
    let follower = Deployed::<P>::new(describe(3), 1);
    assert!(matches!(
        follower.submit(0, &query),
        Ok(Output::Refused { .. })
    ));
    let cluster = Deployed::<P>::alone();
    cluster.execute(add(1));
    assert_fails(
        cluster.submit(0, &query),
        "panicked: the index is out of range",
    );
    let fragile = propose(None, Command::Fragile(Fragile));
    assert_fails(cluster.submit(0, &fragile), "the connection was lost");
    assert_eq!(cluster.execute(add(1)), 2);
}

fn a_deployment_refuses_a_request_beyond_the_limit_on_nesting<P: deployed::Log>() {
    let cluster = Deployed::<P>::alone();
    for levels in [LEVELS_MAX + 1, 1_000_000] {
        let request = ManuallyDrop::new(propose(None, nested(levels)));
        assert_fails(cluster.submit(0, &request), "more than 3072 levels deep");
    }
    assert_eq!(cluster.execute(nested(3000)), 0);
}

fn a_deployment_opens_a_store_with_a_command_beyond_the_limit_on_nesting<P: deployed::Log>() {
    let (mut cluster, feature) = (Deployed::<P>::alone(), Feature::unique());
    cluster.execute(Command::Unfold(Folded(feature, STORED_LEVELS)));
    cluster.execute(add(1));
    feature.retire();
    cluster.start(0).unwrap();
    assert_eq!(cluster.execute(add(1)), 2);
}

fn a_deployment_reports_a_reply_that_is_too_long_or_changed<P: deployed::Log>() {
    let cluster = Deployed::<P>::alone();
    for (query, cause) in [
        (9_000_000, "cannot send its response"),
        (GRANT, "skipped variant"),
        (OMITTING[0], "skip_serializing_if"),
        (OMITTING[1], "skip_serializing_if"),
    ] {
        let request = propose(Some(cluster.open()), Command::Fetch(query));
        let error = cluster.submit(0, &request).unwrap_err().to_string();
        assert!(error.contains("the outcome is unknown"), "{error}");
        assert!(error.contains(cause), "{error}");
    }
}

fn a_deployment_refuses_a_request_that_omits_a_field<P: deployed::Log>() {
    let cluster = Deployed::<P>::alone();
    cluster.execute(add(1));
    let request = propose(None, Command::Sparse(sparse()));
    assert_fails(cluster.submit(0, &request), "skip_serializing_if");
}

fn a_deployment_encodes_a_deep_request_without_its_callers_stack<P: deployed::Log>() {
    in_own_process(&[], || {
        let cluster = Deployed::<P>::alone();
        let (client, request) = (&cluster.client, propose(Some(cluster.open()), nested(3000)));
        std::thread::scope(|scope| {
            let caller = std::thread::Builder::new().stack_size(256 << 10);
            let submit = || client.submit(ProcessId(0), &request).map(drop);
            let caller = caller.spawn_scoped(scope, submit).unwrap();
            caller.join().unwrap().unwrap();
        });
    });
}

fn a_deployed_leader_with_a_command_that_only_it_can_decode_gives_way<P: deployed::Log>() {
    in_own_process(&GIVES_WAY[1..], || {
        let deployment = describe_with_pre_vote::<P>(3).timers(timers(300));
        let cluster = Deployed::new(deployment.timeout(Duration::from_secs(1)), 3);
        // Only a leader answers the query, and accepts the command.
        eventually(|| {
            (0..3).any(|node| {
                let request = propose(None, Command::New(NewVariant(node)));
                let read = cluster.submit(node, &Request::Read(vec![(0, 0)]));
                matches!(read, Ok(Output::Answered { .. }))
                    && !matches!(cluster.submit(node, &request), Ok(Output::Refused { .. }))
            })
        });
        assert!(matches!(
            cluster.at_leader(&propose(None, add(1))),
            Output::Committed { .. }
        ));
    });
}
