//! The model of operators, addresses and disks.

use quorate_checker::Settings;

use crate::named;

#[test]
fn a_search_whose_earlier_changes_were_refused_does_not_pass() {
    let report = named::check(
        "roster",
        "cancel",
        "--before remove:0",
        &Settings::default(),
    );
    let properties = report.unwrap().properties.into_iter();
    let violated = properties.filter(|property| property.holds == Some(false));
    assert_eq!(
        Vec::from_iter(violated.map(|property| property.name)),
        ["the first write and the earlier changes were accepted"]
    );
}
