//! Sizes that cannot be measured.

use super::Site;

#[test]
fn a_size_beyond_its_limit_is_a_usage_error_before_anything_starts() {
    let site = Site::new();
    for (flags, cause) in [
        ("--clients 0", "--clients"),
        ("--protocol paxos --clients 1,10000000", "--clients"),
        ("--clients 20000", "16384 sessions"),
        ("--connections 10000000", "--connections"),
        ("--value-bytes 1000000000000000", "--value-bytes"),
        ("--keys 1000000000000000", "--keys"),
        ("--nodes 65535", "--nodes"),
        ("--seconds 0", "--seconds"),
        ("--seconds 1000000000", "--seconds"),
        ("--clients 2000 --value-bytes 1000000", "lower --clients"),
        (
            "--read-percent 1 --keys 1000000000 --value-bytes 1000000",
            "lower --keys",
        ),
    ] {
        site.refuses(flags, 2, cause);
    }
}
