//! The flags and the links of the command line.

use quorate_test_support::{Text, checking_output, with_captured_output};

use crate::scripted::{ANY, Do, On, lossy, script};

#[test]
fn the_default_memory_as_a_flag_overrides_the_limit_of_the_builder() {
    with_captured_output(|| {
        let counter = script(&[
            (0, On::Start, &[Do::Set(0)]),
            (0, On::Timer(0), &[Do::Become(1)]),
        ]);
        let check = quorate_checker::actors(lossy([counter.clone(), counter]))
            .deadlock_free(|_, _| true)
            .memory_limit(1);
        let status = |line: &str| check.clone().main_with_args(line.split(' '));
        assert_eq!(
            ["p check", "p check --memory 8192"].map(status),
            [3.into(), 0.into()]
        );
    });
}

#[test]
fn a_run_that_is_too_long_for_the_explorer_gets_no_link() {
    let body = || {
        let counter = script(&[
            (0, On::Start, &[Do::Set(0)]),
            (ANY, On::Timer(0), &[Do::Increment, Do::Set(0)]),
        ]);
        for steps in [5000, 5001] {
            let model =
                lossy([counter.clone()]).within_boundary(|_, it| *it.actor_states[0] < 5002);
            let check = quorate_checker::actors(model).always("small", move |it, _| *it[0] < steps);
            assert_eq!(check.main_with_args(["p", "check"]), 1.into());
        }
    };
    checking_output(body, |text| {
        assert_eq!(text.matches("Open:").count(), 1);
        text.assert_contains("The Explorer opens at most 5,000 steps, and this run has 5,001.");
    });
}
