//! The verdicts of `examples/lease.rs`.

use quorate_test_support::Text;

use crate::program::run;

#[test]
fn only_a_lease_that_counts_from_its_arrival_is_violated_and_only_with_delays() {
    let lease = |arguments: &str| {
        run(
            env!("CARGO_BIN_EXE_lease"),
            &Vec::from_iter(arguments.split(' ')),
        )
    };
    let sample = "sample --delay-ms 1..20 --runs 20";
    for arguments in ["request", "arrival", &format!("request {sample}")] {
        let (status, text) = lease(arguments);
        assert_eq!(status, 0, "{text}");
    }
    let (status, text) = lease(&format!("arrival {sample}"));
    assert_eq!(status, 1, "{text}");
    text.assert_contains(" ms, client 1 receives Grant");
}
