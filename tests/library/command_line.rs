//! The command line that a user's program gives to a model.

use std::ffi::OsString;
use std::process::ExitCode;

use quorate_actors::mutants::Code;
use quorate_actors::paxos;
use quorate_actors::paxos::PaxosFamily;
use quorate_checker::cli::CommandLine;
use quorate_test_support::{Text, checking_output, output_of_test, with_captured_output};

#[test]
fn a_search_by_subsumption_stops_at_the_limit_on_states() {
    with_captured_output(|| {
        let check = paxos::check(paxos::Size::default(), Code::default());
        let status = check.main_with_args(["paxos", "check", "--stop-at-states", "50", "-v"]);
        assert_eq!(status, 3.into());
    });
}

#[test]
fn a_search_of_actors_by_subsumption_is_offered_neither_merging_nor_a_depth_bound() {
    let test = "command_line::a_search_by_subsumption_stops_at_the_limit_on_states";
    let text = output_of_test(test);
    text.assert_contains_all(&["distinct apart from", "Raise the limit"]);
    text.assert_lacks("--depth");
    text.assert_lacks("merging");
}

#[test]
fn a_checker_without_overflow_checks_passes_nothing_until_the_user_gives_them_up() {
    let body = || {
        let line = CommandLine {
            name: "checker",
            about: "A checker",
            version: "1",
            models: &[&PaxosFamily],
            commands: &[],
        };
        let status = |increments: &[fn(u8) -> u8], arguments: &str| {
            let arguments = ["checker"].into_iter().chain(arguments.split_whitespace());
            line.run_with_overflow_checks(increments, arguments.map(OsString::from))
        };
        let checked = [quorate::increment, quorate_actors::command::increment];
        let wrapping = [quorate::increment, |number: u8| number.wrapping_add(1)];
        let walk = "simulate paxos --seeds 1";
        assert_eq!(status(&checked, walk), ExitCode::SUCCESS);
        for arguments in [walk, "", "check paxos", "mutants", "sample paxos"] {
            assert_eq!(status(&wrapping, arguments), ExitCode::from(3));
        }
        let given_up = format!("{walk} --without-overflow-checks");
        let listed = "--without-overflow-checks check paxos --list";
        for arguments in ["list", "--version", "check --help", &given_up, listed] {
            assert_eq!(status(&wrapping, arguments), ExitCode::SUCCESS);
        }
    };
    checking_output(body, |text| {
        assert_eq!(text.matches("or pass --without-overflow-checks").count(), 5);
        text.assert_contains("checker --without-overflow-checks check");
        text.assert_lacks("panicked");
    });
}
