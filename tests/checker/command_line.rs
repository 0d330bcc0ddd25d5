//! The flags of the command line that override the builder.

use quorate_test_support::with_captured_output;

use crate::scripted::{Do, On, lossy, script};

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
