//! `cargo test` does not compile these suites. An ignored test reports each as not run, and
//! `cargo test -- --ignored` runs it.

use std::process::Command;

use quorate_test_support::words;

use crate::metadata::root;

fn assert_passes(arguments: &str) {
    let mut cargo = Command::new(env!("CARGO"));
    cargo.args(words(arguments)).current_dir(root());
    assert!(cargo.status().unwrap().success());
}

#[test]
#[ignore = "slow: cargo test --test commands"]
fn the_quorate_program_works() {
    assert_passes("test --test commands");
}

#[test]
#[ignore = "slow: cargo test --test randomised"]
fn the_protocols_and_history_checks_withstand_random_input() {
    assert_passes("test --test randomised");
}

#[test]
#[ignore = "slow: cargo test --test cluster"]
fn real_clusters_withstand_faults() {
    assert_passes("test --test cluster");
}

#[test]
#[ignore = "slow: cargo test-catalogue"]
fn the_catalogue_works() {
    assert_passes("test-catalogue");
}

#[test]
#[ignore = "slow: cargo test-catalogue --test models"]
fn the_engines_and_reductions_agree_and_find_every_mutant() {
    assert_passes("test-catalogue --test models");
}

#[test]
#[ignore = "needs TLC from tools/install: cargo test-catalogue --test specs"]
fn the_models_agree_with_their_specs() {
    assert_passes("test-catalogue --test specs");
}

#[test]
#[ignore = "needs a browser from tools/install: cargo test -p quorate-explorer-tests"]
fn the_explorer_works_in_a_browser() {
    assert_passes("test -p quorate-explorer-tests");
}
