//! `cargo test` does not compile these suites. An ignored test reports each as not run, and
//! `cargo test -- --ignored` runs it.

use std::process::Command;

fn assert_passes(suite: &str) {
    let status = Command::new(env!("CARGO"))
        .args(["test", "--workspace", "--test", suite])
        .status();
    assert!(status.unwrap().success());
}

#[test]
#[ignore = "needs a browser from tools/install: cargo test --test explorer"]
fn the_explorer_works_in_a_browser() {
    assert_passes("explorer");
}

#[test]
#[ignore = "needs TLC from tools/install: cargo test --test specs"]
fn the_models_agree_with_their_specs() {
    assert_passes("specs");
}

#[test]
#[ignore = "slow: cargo test --test models"]
fn the_engines_and_reductions_agree_and_find_every_mutant() {
    assert_passes("models");
}

#[test]
#[ignore = "slow: cargo test --test randomised"]
fn the_protocols_and_history_checks_withstand_random_input() {
    assert_passes("randomised");
}

#[test]
#[ignore = "slow: cargo test --test cluster"]
fn real_clusters_withstand_faults() {
    assert_passes("cluster");
}

#[test]
#[ignore = "slow: cargo test-programs"]
fn the_larger_models_and_the_quorate_program_work() {
    for suite in ["catalogue", "command_line", "commands", "histories"] {
        assert_passes(suite);
    }
}
