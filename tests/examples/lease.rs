//! The verdicts of `examples/lease.rs`.

use quorate_test_support::Text;

use crate::program::run;

#[test]
fn the_search_and_a_sample_refute_only_the_lease_that_counts_from_its_arrival() {
    let lease = |arguments: &str| {
        run(
            env!("CARGO_BIN_EXE_lease"),
            &Vec::from_iter(arguments.split(' ')),
        )
    };
    for command in ["check", "sample --delay-ms 1..20 --runs 20"] {
        let (status, text) = lease(&format!("request {command}"));
        assert_eq!(status, 0, "{text}");
        let (status, text) = lease(&format!("arrival {command}"));
        assert_eq!(status, 1, "{text}");
        text.assert_contains(" ms, client 1 receives Grant");
    }
}
