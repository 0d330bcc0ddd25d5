//! The text that `quorate` prints: its help, its tables, and the output of benchmarks.

use std::net::TcpListener;
use std::process::Output;

use quorate_test_support::{Cluster, Text, command_of, current_program, quorate};

/// The standard output of a command that must succeed.
fn printed(arguments: &[&str]) -> String {
    let output = quorate(arguments).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

/// Runs a short benchmark with one client.
pub fn bench(flags: &[&str]) -> Output {
    let directory = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let mut bench = quorate(["bench", "--clients", "1", "--seconds", "0.1", "--directory"]);
    bench.arg(directory.path().join("data")).args(flags);
    bench.output().unwrap()
}

#[track_caller]
fn assert_fits(text: &str) {
    let fits = |line: &str| line.chars().count() <= 80;
    assert!(text.lines().all(fits), "{text}");
}

/// The words of each table row that begins with this word.
fn rows<'a>(text: &'a str, first: &str) -> Vec<Vec<&'a str>> {
    let rows = text.lines().map(|line| line.split_whitespace().collect());
    rows.filter(|row: &Vec<_>| row.first() == Some(&first))
        .collect()
}

#[test]
fn the_version_names_the_program() {
    let expected = format!("quorate {}\n", env!("CARGO_PKG_VERSION"));
    assert_eq!(printed(&["--version"]), expected);
}

#[test]
fn the_help_of_every_command_fits_80_columns() {
    let help = printed(&["--help"]);
    assert_fits(&help);
    let (_, commands) = help.split_once("Commands:\n").unwrap();
    for line in commands.lines().take_while(|line| !line.is_empty()) {
        let command = line.split_whitespace().next().unwrap();
        assert_fits(&printed(&["help", command]));
    }
}

#[test]
fn bash_completes_commands_and_flags() {
    let script = r#"
        eval "$("$0" completions bash)"
        [[ $(complete -p quorate) =~ -F\ ([^ ]+) ]] || exit
        complete=${BASH_REMATCH[1]}
        COMP_WORDS=(quorate clu) COMP_CWORD=1
        "$complete" quorate clu quorate && echo "${COMPREPLY[*]}"
        COMP_WORDS=(quorate in-doubt --ti) COMP_CWORD=2
        "$complete" quorate --ti in-doubt && echo "${COMPREPLY[*]}"
    "#;
    let output = command_of("bash", ["-c", script])
        .arg(current_program())
        .output();
    let output = output.unwrap();
    assert_eq!(output.stdout, b"cluster\n--timeout\n", "{output:?}");
}

#[test]
fn completions_into_a_closed_pipe_are_an_error_and_not_a_panic() {
    let (reader, writer) = std::io::pipe().unwrap();
    drop(reader);
    let output = quorate(["completions", "zsh"]).stdout(writer).output();
    let output = output.unwrap();
    assert_eq!(output.status.code(), Some(1), "{output:?}");
}

#[test]
fn the_help_of_restore_omits_the_flags_of_other_protocols() {
    let [cluster, restore] = ["cluster", "restore"].map(|command| printed(&[command, "--help"]));
    let flags = "--assume-synchronous --replication --quorums --objects";
    for flag in flags.split(' ') {
        assert!(cluster.contains(flag), "{cluster}");
        assert!(!restore.contains(flag), "{restore}");
    }
    restore.assert_contains_all(&["raft or multi-paxos [", "round or lease [", "--nodes"]);
}

#[test]
fn a_boolean_flag_works_with_and_without_a_value() {
    let cluster = Cluster::made(&["--nodes", "1", "--assume-synchronous", "true"]);
    let file = std::fs::read_to_string(cluster.file()).unwrap();
    assert!(file.contains("assume-synchronous = true"), "{file}");
    let _node = cluster.start(0);
    cluster.prints(0, ["put", "true", "a\tb"]);
    // After a flag, `true` is still the key.
    for (flag, expected) in [
        ("--escaped", "a\\tb\n"),
        ("--escaped=true", "a\\tb\n"),
        ("--escaped=false", "a\tb\n"),
    ] {
        assert_eq!(cluster.prints(0, ["get", flag, "true"]), expected);
    }
}

#[test]
fn the_status_fits_80_columns_and_explains_each_node_that_is_down() {
    let cluster = Cluster::made(&[]);
    let _node = cluster.start(0);
    let status = cluster.prints(4, ["status", "--timeout", "1"]);
    assert_fits(&status);
    for address in cluster.addresses() {
        assert!(status.contains(&address.to_string()), "{status}");
    }
    status.assert_contains_all(&["\nnode 1: ", "\nnode 2: "]);
}

#[test]
fn a_benchmark_prints_only_progress_and_rows_that_name_the_protocol() {
    let output = bench(&["--keys", "10"]);
    assert!(output.status.success(), "{output:?}");
    let progress = String::from_utf8(output.stderr).unwrap();
    let progress = progress
        .lines()
        .filter(|line| !line.contains("/proc") && !line.contains("stalled"));
    assert_eq!(Vec::from_iter(progress), ["measuring Raft with 1 client"]);
    let results = String::from_utf8(output.stdout).unwrap();
    assert_fits(&results);
    let rows = rows(&results, "Raft");
    assert_eq!([rows[0][1], rows[1][1]], ["put", "get"], "{results}");
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn the_benchmark_of_replacements_counts_the_election_that_replaces_the_leader() {
    let output = bench(&["--replacement", "--keys", "100"]);
    assert!(output.status.success(), "{output:?}");
    let results = String::from_utf8(output.stdout).unwrap();
    assert_fits(&results);
    assert_eq!(rows(&results, "dead").len(), 1, "{results}");
    let terms: u64 = rows(&results, "leader")[0].last().unwrap().parse().unwrap();
    assert!(terms >= 1, "{results}");
}

#[test]
fn a_wide_table_is_split_and_keeps_every_number_whole() {
    let output = bench(&["--cut", "--protocol", "abd", "--network", "proxies"]);
    assert!(output.status.success(), "{output:?}");
    let results = String::from_utf8(output.stdout).unwrap();
    assert_fits(&results);
    let rows = rows(&results, "ABD");
    assert_eq!(rows.len(), 2, "{results}");
    let cells = rows.iter().flat_map(|row| &row[1..]);
    let numbers = cells.filter(|cell| cell.parse::<f64>().is_ok());
    assert_eq!(numbers.count(), 5, "{results}");
}

#[test]
fn a_failed_benchmark_shows_the_log_of_its_nodes() {
    let taken = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = taken.local_addr().unwrap().port().to_string();
    let output = bench(&["--nodes", "1", "--port", &port]);
    assert_eq!(output.status.code(), Some(1), "{output:?}");
    let errors = String::from_utf8(output.stderr).unwrap();
    let (_, log) = errors.split_once("log of the nodes:\n").unwrap();
    assert!(log.contains("node 0 cannot listen"), "{errors}");
}
