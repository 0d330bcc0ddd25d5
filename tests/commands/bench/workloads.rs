//! The open loop, mixes and skewed keys.

use std::num::NonZeroU32;
use std::time::Duration;
use std::{fs, io};

use quorate_command::load::{Load, Measured, Pacing};
use quorate_test_support::Text;

use super::{Site, json_lines, number};

#[path = "../../../node/command/src/bench/zipf.rs"]
mod zipf;

/// Measures 100 ms of an open loop at 1,000 operations per second.
async fn open_loop(clients: usize, operation: impl AsyncFn(&mut ()) -> io::Result<()>) -> Measured {
    let load = Load {
        system: "mock",
        work: "nothing",
        processes: &[],
        metrics: &[],
        time: Duration::from_millis(100),
    };
    let mut pacing = Pacing::default();
    (pacing.rate, pacing.warm_up) = (NonZeroU32::new(1000), Duration::ZERO);
    let mut clients = vec![(); clients];
    let sample = load.measure(pacing, &mut clients, operation).await;
    sample.unwrap().measured
}

#[tokio::test]
async fn an_open_loop_does_not_exceed_its_rate() {
    let rate = open_loop(4, async |()| Ok(())).await.operations_per_second;
    assert!(0.0 < rate && rate <= 1000.0, "{rate}");
}

#[tokio::test]
async fn an_open_loop_counts_the_time_that_an_operation_waits_for_a_client() {
    let slow_service = async |(): &mut ()| {
        tokio::time::sleep(Duration::from_millis(5)).await;
        Ok(())
    };
    // The last operation ends after 200 ms. It is at most the 41st, so it was due by 40 ms.
    let measured = open_loop(1, slow_service).await;
    assert!(measured.p999_milliseconds >= 159.0, "{measured:?}");
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn a_rate_that_the_cluster_cannot_reach_causes_a_warning() {
    let (_, errors) = Site::new().run("--nodes 1 --rate 1000000000");
    errors.assert_contains("warning: Raft put with --clients 1 reached only");
}

#[test]
fn skewed_keys_follow_zipfs_distribution() {
    const DRAWS: u32 = 40_000;
    fastrand::seed(1);
    for (count, exponent) in [(1, 1.0), (5, 0.0), (5, 0.99), (5, 1.0), (8, 2.5), (2, 10.0)] {
        let mut shares = vec![0.0; count];
        for _ in 0..DRAWS {
            shares[zipf::draw(count as u64, exponent) as usize] += 1.0 / f64::from(DRAWS);
        }
        let weights = (1..=count).map(|rank| (rank as f64).powf(-exponent));
        let sum: f64 = weights.clone().sum();
        for (share, weight) in shares.iter().zip(weights) {
            assert!(
                (share - weight / sum).abs() < 0.01,
                "{exponent}: {shares:?}"
            );
        }
    }
}

#[test]
fn a_skewed_load_of_reads_first_writes_every_key_and_then_reads_mostly_the_first() {
    let site = Site::new();
    let rows = site.rows("--nodes 1 --read-percent 100 --skew 10 --clients 16 --history h");
    assert_eq!(Vec::from_iter(rows.iter().map(|row| &row["work"])), ["get"]);
    let mut events = json_lines(&fs::read_to_string(site.path("h")).unwrap());
    events.retain(|event| event["type"] == "ok");
    let (reads, writes): (Vec<_>, Vec<_>) = events.iter().partition(|it| it["f"] == "read");
    assert_eq!(writes.len(), 10);
    assert!(reads.iter().all(|read| !read["value"].is_null()));
    let of_first = reads.iter().filter(|read| read["key"] == "key-00000000");
    assert!(2 * of_first.count() > reads.len());
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn each_service_runs_a_mix_on_a_hot_key() {
    let flags = "--read-percent 50 --skew 10 --clients 8 --rounds 1";
    let rows = Site::new().rows(&format!(
        "--protocol paxos,2pc,quorum --quorums 2,2 {flags}"
    ));
    let works = Vec::from_iter(rows.iter().map(|row| &row["work"]));
    assert_eq!(works, ["write+read", "transfer+balance", "write+read"]);
    assert!(
        rows.iter()
            .all(|row| number(&row["operations_per_second"]) > 0.0)
    );
}
