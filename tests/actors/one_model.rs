//! `check MODEL` without a size also runs the protocol's checks of the default run.

use quorate_actors::selection::Model;
use quorate_test_support::{Text, json_rows};

use crate::{command, exits_with};

/// The arguments of each command that `--list` prints.
fn listed(arguments: &str) -> Vec<String> {
    let text = exits_with(0, &format!("{arguments} --list"));
    let commands = text.lines().map(|it| it.split_once("actors ").unwrap().1);
    commands.map(str::to_owned).collect()
}

#[test]
fn the_list_has_the_default_size_first_and_each_check_of_the_default_run_once() {
    let all = listed("");
    for model in Model::all() {
        let name = model.names().command;
        let own = listed(&format!("check {name}"));
        for command in &all {
            let is_own = command.split(' ').nth(1) == Some(name);
            let count = own.iter().filter(|it| *it == command).count();
            assert_eq!(count, usize::from(is_own), "{name}: {command}");
        }
        let (_, disks) = own[0].split_once(&format!("check {name} ")).unwrap();
        assert!(["--lost-writes=lazy", "--lost-writes=none"].contains(&disks));
        // Only an explicit choice of the disks makes a command one search.
        let mut searches = own.iter().filter(|it| it.starts_with("check"));
        assert!(searches.all(|it| it.contains("--lost-writes=")), "{own:?}");
    }
}

#[test]
fn the_list_has_the_smaller_sizes_that_lose_writes() {
    for model in &Model::all()[2..] {
        let start = format!("check {} ", model.names().command);
        let commands = listed(&start);
        for (command, size) in commands[1..].iter().zip(model.sizes_for_lost_writes()) {
            let flags = command.strip_prefix(&start).unwrap();
            assert_eq!(model.at(flags).parameters(), size.parameters());
        }
    }
}

#[test]
fn only_limits_and_the_form_of_the_output_leave_the_further_checks_in() {
    let plain = listed("check raft");
    for flag in ["--threads 1", "--time 9", "--memory 999", "--verbose"] {
        assert_eq!(listed(&format!("check raft {flag}")), plain);
        assert_eq!(listed(&format!("check {flag} raft")), plain);
    }
    // A flag selects one size even if it has its default value.
    for flag in [
        "--servers 3",
        "--engine quorate",
        "--safety",
        "--early-safety",
    ] {
        exits_with(2, &format!("check raft {flag} --list")).assert_contains("omit the flags");
    }
}

#[test]
#[ignore = "slow: .ci/run runs it"]
fn a_pass_prints_the_report_of_the_default_size_and_one_line_for_the_others() {
    let text = exits_with(0, "check 2pc");
    assert!(
        text.starts_with("Two-phase commit: 5 participants"),
        "{text}"
    );
    assert_eq!(text.matches("  search ").count(), 1, "{text}");
    let others = listed("check 2pc").len() - 1;
    let last = text.lines().last().unwrap();
    assert!(
        last.starts_with(&format!("Passed. So did {others} further checks")),
        "{text}"
    );
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn in_json_the_line_of_the_default_size_comes_first() {
    let lines = |arguments| {
        let output = command(arguments).output().unwrap();
        assert!(output.status.success());
        json_rows(output.stdout)
    };
    let all = lines("check 2pc --format json");
    let one = lines("check 2pc --participants 5 --format json");
    for field in ["instance", "parameters", "properties"] {
        assert_eq!(all[0][field], one[0][field]);
    }
    let searches = listed("check 2pc").into_iter();
    let searches = searches.filter(|it| it.starts_with("check"));
    assert_eq!(all.len(), searches.count());
}
