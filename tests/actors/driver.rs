//! The check of the driver against its contract.

use quorate_actors::driver::DriverFamily;
use quorate_checker::entry::Entry;
use quorate_test_support::Text;

use crate::exits_with;

#[test]
fn the_driver_keeps_its_contract_and_each_planted_bug_violates_it() {
    exits_with(0, "check driver --effects 4");
    for mutant in Entry::mutants(&DriverFamily) {
        let text = exits_with(1, &format!("check driver --mutant {}", mutant.mutant));
        let text = Vec::from_iter(text.split_whitespace()).join(" ");
        text.assert_contains(&format!("{} (violated)", mutant.breaks));
    }
}
