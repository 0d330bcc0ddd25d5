//! A search by subsumption that stops because every property has its run.

use quorate_checker::report::Outcome;
use quorate_checker::{Liveness, actors};

use crate::scripted::Do::{Increment, Set};
use crate::scripted::On::{Start, Timer};
use crate::scripted::{ANY, Scripted, Scripts, lossy, script};

/// It counts forever, so only an early stop ends its search.
fn counter() -> Scripts {
    lossy([script(&[
        (0, Start, &[Set(0)]),
        (ANY, Timer(0), &[Increment, Set(0)]),
    ])])
}

#[test]
fn a_model_with_only_witnesses_passes() {
    let check = actors(counter()).sometimes("reaches 3", |all, _| *all[0] == 3);
    let report = check.assert_properties();
    assert!(report.tuples.is_some() && !report.exhausted);
    assert_eq!(report.outcome(), Outcome::AsExpected);
}

#[test]
fn a_model_with_only_expected_violations_passes() {
    let moves = Liveness::<Scripted>::eventually_always("moves", |all| *all[0].1 == 1);
    let check = actors(lossy([script(&[])])).partial_synchrony();
    let report = check.liveness(moves.expected_to_fail()).assert_properties();
    assert!(report.tuples.is_some() && !report.exhausted);
    assert_eq!(report.properties[0].holds, Some(false));
}
