//! Every claim of three-phase commit comes out as expected under every combination of small parameters, and
//! not only in the instances that have names.

use itertools::iproduct;
use quorate_checker::Settings;
use quorate_checker::report::Outcome;

use crate::named;

/// Checks each of `faults` with both kinds of client, and with and without the termination protocol.
fn assert_all(participants: u16, faults: &[&str]) {
    for (faults, aborts, on_failure) in
        iproduct!(faults, [false, true], ["terminate", "decide-alone"])
    {
        let flags = format!(
            "--participants {participants} --aborts {aborts} --on-failure {on_failure} {faults}"
        );
        let report = named::check("3pc", "failure-free", &flags, &Settings::default()).unwrap();
        let properties = report.properties.iter();
        let unexpected = properties.filter(|it| it.holds != Some(it.expected));
        let unexpected: Vec<_> = unexpected.map(|it| it.name).collect();
        assert_eq!(
            report.outcome(),
            Outcome::AsExpected,
            "{flags}: {unexpected:?}"
        );
    }
}

#[test]
fn every_claim_is_as_expected_with_1_participant_and_any_of_the_faults() {
    let crashes = [
        "",
        "--crashes 1",
        "--crashes 1 --recovery false",
        "--crashes 1 --lost-writes none",
        "--crashes 2",
        "--crashes 2 --recovery false",
    ];
    let networks = ["", "--losses 1", "--duplicates true", "--partition true"];
    let all: Vec<_> = iproduct!(crashes, networks)
        .map(|(crashes, network)| format!("{crashes} {network}"))
        .collect();
    assert_all(1, &all.iter().map(String::as_str).collect::<Vec<_>>());
    assert_all(
        1,
        &["--timers asynchronous", "--timers asynchronous --crashes 1"],
    );
}

#[test]
fn every_claim_is_as_expected_with_2_participants_and_one_fault() {
    let faults = [
        "",
        "--crashes 1",
        "--crashes 1 --recovery false",
        "--losses 1",
        "--partition true",
    ];
    assert_all(2, &faults);
}
