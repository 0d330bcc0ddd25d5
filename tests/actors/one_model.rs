//! `check MODEL` without a size also runs the protocol's checks of the default run.

use quorate_test_support::{Text, json_rows};

use crate::sizes::{logs, models};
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
    for model in models() {
        let name = model.name();
        let own = listed(&format!("check {name}"));
        for command in &all {
            let is_own = command.split(' ').nth(1) == Some(name);
            let count = own.iter().filter(|it| *it == command).count();
            // The default size may stand for a check that differs only by its early safety.
            if count == 0 && *command == format!("check {name} --lost-writes=none --early-safety") {
                continue;
            }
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
    for model in logs() {
        let name = model.name();
        let start = format!("check {name} ");
        let entry = model.entry;
        let smaller = entry.searches(&entry.selection(), true).unwrap().smaller;
        assert!(!smaller.is_empty(), "{name}");
        for (command, size) in listed(&start)[1..].iter().zip(smaller) {
            let flags = command.strip_prefix(&start).unwrap();
            let size = model.at(&size.flags.joined().join(" ")).parameters();
            assert_eq!(model.at(flags).parameters(), size);
            assert_eq!(size["lost_writes"], "lazy");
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
    for field in ["parameters", "properties"] {
        assert_eq!(all[0][field], one[0][field]);
    }
    let searches = listed("check 2pc").into_iter();
    let searches = searches.filter(|it| it.starts_with("check"));
    assert_eq!(all.len(), searches.count());
}

#[test]
#[cfg(unix)]
fn ctrl_c_prints_the_json_of_the_checks_so_far() {
    let mut check =
        quorate_test_support::Running::watch_stdout(command("check 2pc --format json --threads 1"));
    // The command prints nothing by which a test could tell that its searches have begun.
    std::thread::sleep(std::time::Duration::from_millis(700));
    let (status, text) = check.interrupt();
    assert_eq!(status.code(), Some(3), "{text}");
    let reports = json_rows(&text);
    assert!(!reports.is_empty());
    assert!(
        reports.iter().all(|it| it["model"] == "two-phase-commit"),
        "{text}"
    );
}
