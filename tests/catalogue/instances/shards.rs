//! Tests splitting a run with `--shard`, and combining the reports with `merge`.

use std::path::Path;
use std::process::{Command, Output};

use quorate_test_support::{Text, output_with_input};
use serde_json::Value;

const PROGRAM: &str = env!("CARGO_BIN_EXE_catalogue-lock-server");
const STARVES: &str = "check lock-server --server serves-the-last";

pub fn lock_server(arguments: &[&str]) -> Output {
    let output = Command::new(PROGRAM).args(arguments).output();
    output.expect("the program starts")
}

fn code(output: &Output) -> Option<i32> {
    output.status.code()
}

fn run(words: &str) -> Output {
    lock_server(&words.split_whitespace().collect::<Vec<_>>())
}

fn text(bytes: &[u8]) -> String {
    String::from_utf8(bytes.to_vec()).expect("text")
}

fn shard(command: &str, shard: &str) -> String {
    text(&run(&format!("{command} --format json --shard {shard}")).stdout)
}

/// The concatenated reports of all shards, the last one first.
fn shards(command: &str, count: u32) -> String {
    let indices = (1..=count).rev();
    (indices.map(|index| shard(command, &format!("{index}/{count}")))).collect()
}

fn merge(format: &str, input: impl AsRef<[u8]>) -> Output {
    let mut command = Command::new(PROGRAM);
    command.args(["merge", "-", "--format", format]);
    output_with_input(command.env("COLUMNS", "200"), input)
}

/// The JSON lines, without their durations.
fn reports(output: &Output) -> Vec<Value> {
    let report = |line| {
        let mut report: Value = serde_json::from_str(line).expect("JSON");
        report["seconds"].take();
        report
    };
    text(&output.stdout).lines().map(report).collect()
}

fn assert_refused(output: &Output, cause: &str) {
    let error = text(&output.stderr);
    assert!(error.contains(cause), "{cause}: {error}");
    assert_eq!((code(output), &*text(&output.stdout)), (Some(2), ""));
}

#[test]
fn merged_shards_have_the_reports_and_the_status_of_the_unsharded_run() {
    for command in ["", STARVES, "mutants", "mutants --mutant lends-twice"] {
        let whole = run(&format!("{command} --format json"));
        for count in 1..=3 {
            let merged = merge("json", shards(command, count));
            assert_eq!(reports(&merged), reports(&whole), "{command}, {count}");
            assert_eq!(code(&merged), code(&whole), "{command}, {count}");
        }
    }
}

#[test]
fn merge_restores_the_order_in_which_the_work_was_dealt() {
    let report = |shard, names: &[&str], statuses: &[u8]| {
        let begin = serde_json::json!({ "shard_begin": {
            "shard": shard, "version": "1", "catalogue": "", "arguments": [],
            "work": "mutants", "total": 5,
        }});
        let lines = names.iter().map(|name| {
            serde_json::json!({
                "model": "m", "instance": "i", "mutant": name, "breaks_title": "p", "seconds": 1,
            })
        });
        let end = serde_json::json!({ "shard_end": { "shard": shard, "statuses": statuses } });
        let lines = [begin].into_iter().chain(lines).chain([end]);
        lines
            .map(|line| line.to_string() + "\n")
            .collect::<String>()
    };
    let first = report("1/2", &["a", "c", "e"], &[0, 3, 0]);
    let merged = merge("json", report("2/2", &["b", "d"], &[0, 0]) + &first);
    let names: Vec<Value> = (reports(&merged).iter().map(|it| it["mutant"].clone())).collect();
    assert_eq!(names, ["a", "b", "c", "d", "e"]);
    assert_eq!(code(&merged), Some(3));

    let merged = merge("table", report("2/2", &["b"], &[1]) + &first);
    assert_eq!(
        text(&merged.stdout),
        "m mutant b in i:\n  p: the mutant SURVIVES\n\nm mutant c in i:\n  p: undecided\n\n\
         Merged 2 shards: 4 mutants, 4.0 s in total.\nSkipped by --fail-fast: 1 mutant.\n\
         1 mutant FAILED, 1 mutant UNDECIDED.\n"
    );
    assert_eq!(code(&merged), Some(1));
}

#[test]
fn shards_walk_exactly_the_seeds_of_the_unsharded_run() {
    let last = u64::MAX;
    for (first, seeds, expected) in [
        (5, 10, vec![(5, 8), (9, 11), (12, 14)]),
        (last, 1, vec![(last, last)]),
    ] {
        let command = format!("simulate lock-server --seed {first} --seeds {seeds}");
        let merged = merge("json", shards(&command, 3));
        let seed = |seed: &Value| seed.as_u64().expect("a seed");
        let range = |it: &Value| (seed(&it["first_seed"]), seed(&it["last_seed"]));
        let ranges: Vec<_> = reports(&merged).iter().map(range).collect();
        assert_eq!((ranges, code(&merged)), (expected, Some(0)));
    }
}

#[test]
fn a_mutant_is_found_if_the_walks_of_any_shard_find_it() {
    let mut statuses = Vec::new();
    for steps in [1, 4] {
        let command =
            format!("simulate lock-server --mutant lends-twice --seeds 8 --steps {steps}");
        let whole = run(&format!("{command} --format json"));
        let merged = merge("json", shards(&command, 9));
        let last_seed = |output| reports(output).pop().expect("a report")["last_seed"].take();
        assert_eq!(last_seed(&merged), last_seed(&whole));
        assert_eq!(code(&merged), code(&whole));
        assert!(
            reports(&merged).len() > 1,
            "the first shard must not find it"
        );
        statuses.push(code(&merged));
    }
    assert_eq!(statuses, [Some(3), Some(0)]);
}

#[test]
fn a_shard_prints_no_summary_of_the_whole_run() {
    for (shard, size) in [("1/2", 1), ("2/2", 0)] {
        let output = text(&run(&format!("--shard {shard}")).stdout);
        let share = format!("Shard {shard} has {size} of 1 instance.");
        assert!(output.contains(&share), "{output}");
        assert!(
            !output.contains("Passed") && !output.contains('✓'),
            "{output}"
        );
    }
}

#[test]
fn merge_prints_the_totals_and_each_unexpected_verdict() {
    let passed = text(&merge("table", shards("", 2)).stdout);
    let totals = "Merged 2 shards: 1 instance, 3 verdicts, 31 states";
    assert!(
        passed.starts_with(totals) && passed.contains("\nPassed"),
        "{passed}"
    );
    let failed = text(&merge("table", shards(STARVES, 2)).stdout);
    failed.assert_contains_all(&[
        "gets the lock: violated",
        "repeat forever",
        "1 instance FAILED",
    ]);
}

#[test]
fn an_invalid_shard_is_refused_and_so_is_a_command_that_does_not_search() {
    for (words, cause) in [
        ("--shard 0/2", "numbered from 1 to 2"),
        ("--shard 3/2", "numbered from 1 to 2"),
        ("--shard 1/0", "at least 1"),
        ("--shard 1", "expected I/N"),
        ("--shard 1/2/3", "expected I/N"),
        ("list --shard 1/2", "--shard applies only"),
        ("--shard 1/2 merge -", "--shard applies only"),
        ("merge no-such-report", "cannot read no-such-report"),
    ] {
        assert_refused(&run(words), cause);
    }
}

#[test]
fn merge_refuses_anything_but_each_shard_of_one_run_once() {
    let (one, two) = (shard("mutants", "1/2"), shard("mutants", "2/2"));
    let lines: Vec<&str> = two.split_inclusive('\n').collect();
    let seeds = |seed, part| {
        shard(
            &format!("simulate lock-server --seeds 2 --seed {seed}"),
            part,
        )
    };
    let changed = |field: &str| two.replace(&format!("{field}\":\""), &format!("{field}\":\"9"));
    for (input, cause) in [
        (one.clone(), "shard 2/2 is missing"),
        (shard("", "2/4294967295"), "4294967294 shards are missing"),
        ([&*one, &two, &one].concat(), "is a duplicate of shard 1/2"),
        ([&one, lines[0], lines[1]].concat(), "is truncated"),
        ([lines[0], lines[1], &one].concat(), "is truncated"),
        ([lines[0], &lines[1][..50], &one].concat(), "is truncated"),
        ([&one, lines[0], lines[2]].concat(), "expected 1 results"),
        (one.clone() + &two.replace("[0]", "[7]"), "unknown status 7"),
        (one.clone() + &shard("mutants", "2/3"), "numbers of shards"),
        (one.clone() + &shard("", "2/2"), "`mutants` and `check`"),
        (
            shard(STARVES, "1/2") + &shard("check lock-server", "2/2"),
            "--server=serves-the-last",
        ),
        (seeds(1, "1/2") + &seeds(2, "2/2"), "--seed=2"),
        (one.clone() + &changed("version"), "program versions"),
        (
            one.clone() + &changed("catalogue"),
            "instances or mutants differ",
        ),
        (lines[1].to_owned(), "does not begin a shard's report"),
        (text(&run("--shard 1/1").stdout), "--format json"),
        (String::new(), "is empty"),
    ] {
        assert_refused(&merge("table", input), cause);
    }
    assert_refused(
        &merge("table", format!("{one}\u{feff}{one}")),
        "byte order mark",
    );
}

#[test]
fn merge_reads_files_from_different_machines_with_byte_order_marks_and_crlf() {
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR"));
    let write = |index, limits| {
        let report = shard(&format!("mutants {limits}"), &format!("{index}/2"));
        let path = directory.join(format!("shard-{}-{index}.json", std::process::id()));
        let marked = format!("\u{feff}{}", report.replace('\n', "\r\n"));
        let bytes = match index {
            1 => marked.into_bytes(),
            _ => marked.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        };
        std::fs::write(&path, bytes).unwrap();
        path.into_os_string().into_string().expect("UTF-8")
    };
    let files = [write(1, "--threads 1"), write(2, "--memory 999 --time 999")];
    let merged = lock_server(&["merge", "--format", "json", &files[0], &files[1]]);
    (files.iter()).for_each(|file| std::fs::remove_file(file).unwrap());
    assert_eq!(reports(&merged), reports(&run("mutants --format json")));
}

#[test]
fn merge_escapes_control_characters_from_the_files() {
    let control = "\\u001b[2J\u{9b}";
    let report = shards(STARVES, 1).replace("no starvation", control);
    let version = shard("", "1/2").replace("version\":\"", &format!("version\":\"{control}"));
    for output in [
        merge("table", &report).stdout,
        merge("json", &report).stdout,
        merge("table", version + &shard("", "2/2")).stderr,
    ] {
        let output = text(&output);
        assert!(output.contains("\\u001b[2J\\u009b"), "{output:?}");
    }
}

#[test]
#[ignore = "needs GNU parallel"]
fn gnu_parallel_runs_shards_that_merge_into_the_unsharded_run() {
    let parallel = |indices: &[&str]| {
        let mut command = Command::new("parallel");
        command.args(["--plain", "--quote"]).arg(PROGRAM);
        command.args(["mutants", "--format", "json", "--shard", "{}/3", ":::"]);
        let output = command.args(indices).output();
        let output = output.expect("tools/install installs GNU parallel");
        assert!(output.status.success(), "{output:?}");
        merge("json", output.stdout)
    };
    let merged = parallel(&["1", "2", "3"]);
    assert_eq!(reports(&merged), reports(&run("mutants --format json")));
    assert_eq!(code(&merged), Some(0));
    assert_refused(&parallel(&["1", "3"]), "shard 2/3 is missing");
}
