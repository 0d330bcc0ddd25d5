//! End-to-end tests of the checker's command line: output, exit codes and error messages.

use std::io::{BufRead, BufReader};
use std::net::TcpListener;
use std::process::Output;

use quorate_test_support::{Running, Text, command_of, json_rows, output_with_input, words};
use serde_json::Value;

mod actors;
mod answers;
mod documentation;
mod http;
mod main_protocols;
mod newcomer;
mod ordering;
mod playing;
mod proofs;
mod reports;
mod searches;
mod serving;
mod sharing;
mod stopping;

const PROGRAM: &str = env!("CARGO_BIN_EXE_quorate-models");

fn models(arguments: &[&str]) -> Output {
    command_of(PROGRAM, arguments).output().unwrap()
}

fn code(output: &Output) -> i32 {
    output.status.code().expect("the checker exits by itself")
}

/// Runs the checker, and asserts its exit status.
#[track_caller]
fn exits_with(status: i32, arguments: &[&str]) -> Output {
    let output = models(arguments);
    assert_eq!(code(&output), status, "{output:?}");
    output
}

fn json_lines(output: &Output) -> Vec<Value> {
    json_rows(&output.stdout)
}

/// Asserts a usage error whose message contains all of `parts`.
fn assert_refused(arguments: &[&str], parts: &[&str]) {
    let output = models(arguments);
    let said = String::from_utf8_lossy(&output.stderr);
    assert_eq!(code(&output), 2, "{arguments:?}: {said}");
    for part in parts {
        assert!(said.contains(part), "{arguments:?}: {said}");
    }
}

const SMALL: [&str; 4] = ["check", "two-phase-commit", "--instance", "small"];

/// A small instance that needs no reduction, so that every engine finds the same states.
const LOSSY: [&str; 4] = ["check", "three-phase-commit", "--instance", "lossy"];

#[test]
fn a_check_reports_one_json_object_with_all_its_fields() {
    let output = exits_with(0, &[&SMALL[..], &["--format", "json"]].concat());
    let [report] = &json_lines(&output)[..] else {
        panic!("one line");
    };
    assert_eq!(report["model"], "two-phase-commit");
    assert_eq!(report["instance"], "small");
    assert_eq!(report["parameters"]["participants"], 2);
    assert_eq!(report["parameters"]["restarts"], 1);
    assert_eq!(report["exhausted"], true);
    for count in ["unique", "generated", "depth"] {
        assert!(report["states"][count].as_u64() > Some(1), "{report}");
    }
    assert!(report["seconds"].is_number());
    let properties = report["properties"].as_array().expect("a list");
    assert!(properties.len() > 5);
    for property in properties {
        assert!(property["name"].is_string() && property["kind"].is_string());
        assert_eq!(property["expected"], property["holds"]);
        // Each expected violation has a counterexample.
        let fails = property["expected"] == false;
        assert_eq!(property["counterexample"]["steps"].is_array(), fails);
    }
}

#[test]
fn a_mutant_reports_one_json_object_with_all_its_fields() {
    let output = models(&[
        "mutants",
        "--mutant",
        "majority-commits",
        "--format",
        "json",
    ]);
    assert_eq!(code(&output), 0);
    let [report] = &json_lines(&output)[..] else {
        panic!("one line");
    };
    assert_eq!(report["model"], "two-phase-commit");
    assert_eq!(report["mutant"], "majority-commits");
    assert_eq!(report["breaks"], "validity");
    assert_eq!(report["instance"], "default");
    assert_eq!(report["found"], true);
    assert!(report["steps"].as_u64() > Some(1));
    assert!(report["seconds"].is_number());
}

#[test]
fn a_mutants_report_is_a_run_that_a_person_can_read_and_says_where_to_see_it() {
    let output = exits_with(0, &words("mutants 3pc --mutant own-abort-not-forced"));
    String::from_utf8_lossy(&output.stdout).assert_contains_all(&[
        " crashes",
        "coordinator receives Begin from client",
        "In this run, ",
        "cargo catalogue explore 3pc --mutant own-abort-not-forced",
        "http://127.0.0.1:3000/?model=three-phase-commit&mutant=own-abort-not-forced#/steps/0/",
    ]);
}

#[test]
fn a_model_checked_without_an_instance_reports_what_a_decision_costs_an_object_for_each_run() {
    // The tiny memory limit stops the searches immediately.
    let check = ["check", "three-phase-commit", "--memory", "1"];
    let output = models(&[&check[..], &["--format", "json"]].concat());
    let costs = |line: &Value| line["messages"].is_number();
    let lines = json_lines(&output);
    let [commits, aborts] = &lines.into_iter().filter(costs).collect::<Vec<_>>()[..] else {
        panic!("two runs");
    };
    assert_eq!(commits["run"], "commits");
    assert_eq!(aborts["run"], "aborts");
    for cost in [commits, aborts] {
        assert_eq!(cost["model"], "three-phase-commit");
        assert_eq!(cost["processes"], "2 participants");
        for count in ["between_nodes", "delays", "forced", "lazy"] {
            assert!(cost[count].is_number(), "{cost}");
        }
    }
    let verbose = models(&[&check[..], &["--verbose"]].concat());
    let text = String::from_utf8_lossy(&verbose.stdout);
    text.assert_contains_all(&["Cost of one decision", "between nodes", "message delays"]);
}

#[test]
fn a_search_out_of_memory_is_exit_code_3_and_says_so_and_decides_nothing() {
    for engine in ["quorate", "stateright-bfs", "stateright-dfs"] {
        let large = ["check", "three-phase-commit", "--participants", "6"];
        let limit = ["--memory", "1", "--engine", engine];
        let output = models(&[&large[..], &limit, &["--format", "json"]].concat());
        assert_eq!(code(&output), 3, "{engine}");
        assert_eq!(json_lines(&output)[0]["exhausted"], false);
        assert_eq!(json_lines(&output)[0]["stopped"], "at the memory limit");
        let output = models(&[&large[..], &limit].concat());
        let text = String::from_utf8_lossy(&output.stdout);
        assert!(text.contains("\nUNDECIDED: "), "{text}");
        assert!(!text.contains("FAILED"), "{text}");
    }
}

#[test]
fn flags_mean_the_same_before_and_after_the_models_name() {
    let flags = ["--instance", "lossy", "--engine", "stateright-dfs"];
    let before = [&["check"], &flags[..], &["3pc", "--format", "json"]].concat();
    let after = [&["check", "3pc"], &flags[..], &["--format", "json"]].concat();
    for arguments in [before, after] {
        let reports = json_lines(&models(&arguments));
        assert_eq!(reports.len(), 1, "{arguments:?}");
        assert_eq!(reports[0]["instance"], "lossy");
        assert_eq!(reports[0]["engine"], "stateright-dfs");
    }
}

#[test]
fn assumptions_about_time_are_flags_and_parameters() {
    for timers in ["accurate", "asynchronous"] {
        let check = "check 3pc --instance failure-free --participants 1 --format json --timers";
        let output = exits_with(0, &words(&format!("{check} {timers}")));
        assert_eq!(json_lines(&output)[0]["parameters"]["timers"], timers);
    }
}

#[test]
fn partitions_are_flags_and_parameters_and_claims_take_them_into_account() {
    for partition in [false, true] {
        let check = "check 3pc --instance failure-free --format json --partition";
        let output = exits_with(0, &words(&format!("{check} {partition}")));
        let report = &json_lines(&output)[0];
        assert_eq!(report["parameters"]["partition"], partition);
        assert_eq!(report["properties"][0]["expected"], !partition);
    }
}

#[test]
fn an_instance_with_other_parameters_is_not_reported_under_its_name_alone() {
    let changed = ["--participants", "1", "--crashes", "0", "--format", "json"];
    let output = models(&[&LOSSY[..], &changed].concat());
    assert_eq!(
        json_lines(&output)[0]["instance"],
        "lossy crashes=0 participants=1"
    );
}

#[test]
fn stateright_engines_report_the_same_counts_and_leave_out_properties_of_steps() {
    let ours = json_lines(&models(&[&LOSSY[..], &["--format", "json"]].concat()));
    for engine in ["stateright-bfs", "stateright-dfs"] {
        let with = [&LOSSY[..], &["--engine", engine, "--format", "json"]].concat();
        let output = exits_with(0, &with);
        let theirs = &json_lines(&output)[0];
        assert_eq!(theirs["states"]["unique"], ours[0]["states"]["unique"]);
        assert_eq!(
            theirs["states"]["generated"],
            ours[0]["states"]["generated"]
        );
        let kinds = theirs["properties"].as_array().expect("a list");
        assert!(
            kinds
                .iter()
                .all(|p| p["kind"] == "always" || p["kind"] == "sometimes")
        );
        let unchecked = theirs["unchecked"].as_array();
        assert!(unchecked.is_some_and(|names| names.len() > 1));
    }
}

#[test]
fn a_single_server_of_multi_paxos_passes_with_pre_vote() {
    let output = models(&["check", "multi-paxos", "--servers", "1", "--deployed"]);
    let text = String::from_utf8_lossy(&output.stdout);
    assert_eq!(code(&output), 0, "{text}");
}

#[test]
fn the_number_of_threads_does_not_change_the_report() {
    for check in [SMALL, LOSSY] {
        let report = |threads: &str| {
            let with = [&check[..], &["--threads", threads, "--format", "json"]].concat();
            let mut report = json_lines(&models(&with)).remove(0);
            report["seconds"].take();
            report
        };
        assert_eq!(report("1"), report("4"));
    }
}

#[test]
fn deep_adds_only_the_deep_instances() {
    let checked = |flags: &str| {
        let output = exits_with(0, &words(&format!("check 2pc --list{flags}")));
        let text = String::from_utf8(output.stdout).unwrap();
        let instances = text.lines().filter_map(|it| it.split_once("--instance "));
        Vec::from_iter(instances.map(|(_, name)| name.to_owned()))
    };
    let (usual, mut deep) = (checked(""), checked(" --deep"));
    assert!(usual.len() > 1 && usual.iter().all(|it| deep.contains(it)));
    deep.retain(|it| !usual.contains(it));
    // `small` and `refinement-walks` are not default instances either.
    assert_eq!(deep, ["large-refinement"]);
    assert_refused(
        &words("check raft --deep --instance actors"),
        &["--deep applies to the default checks"],
    );
    assert_refused(&words("mutants --deep"), &["unexpected argument '--deep'"]);
}

#[test]
fn list_names_models_and_of_a_model_its_instances_and_mutants() {
    for (arguments, names) in [
        (&["list"][..], ["two-phase-commit", "raft", "sketches"]),
        (
            &["list", "two-phase-commit"],
            ["gone-for-good", "large-refinement", "aborts-in-doubt"],
        ),
    ] {
        let output = exits_with(0, arguments);
        let text = String::from_utf8_lossy(&output.stdout);
        for name in names {
            assert!(text.contains(name), "{name}: {text}");
        }
    }
}

#[test]
fn unknown_names_are_refused_with_the_known_ones_or_where_to_find_them() {
    assert_refused(
        &["check", "two-phase"],
        &["'two-phase'", "two-phase-commit"],
    );
    let instance = ["check", "two-phase-commit", "--instance", "smal"];
    assert_refused(&instance, &["'smal'", "'small'"]);
    let instance = ["check", "registers", "--instance", "tiny"];
    assert_refused(&instance, &["'tiny'", "default"]);
    assert_refused(
        &["check", "--instance", "tiny"],
        &["'tiny'", "`list MODEL`"],
    );
    let mutant = ["mutants", "--mutant", "aborts-in-dout"];
    assert_refused(&mutant, &["'aborts-in-dout'", "'aborts-in-doubt'"]);
    assert_refused(
        &["mutants", "two-phase"],
        &["'two-phase'", "two-phase-commit"],
    );
    assert_refused(
        &["explore", "two-phase"],
        &["'two-phase'", "two-phase-commit"],
    );
    let explored = ["explore", "two-phase-commit", "--mutant", "nothing"];
    assert_refused(&explored, &["'nothing'", "`list MODEL`"]);
    assert_refused(
        &[&SMALL[..], &["--lost-writes", "some"]].concat(),
        &["some", "lazy", "none"],
    );
}

#[test]
fn parameters_that_make_no_sense_are_refused_with_the_reason() {
    for (flags, reason) in [
        ("2pc --participants 0", "0 is not in 1..=16"),
        ("2pc --transactions 0", "0 is not in 1..=3"),
        ("3pc --participants 0", "use 1 to 15"),
        ("3pc --participants 16", "use 1 to 15"),
        ("3pc --transactions 0", "use 1 or 2"),
        ("3pc --successive", "needs --transactions 2"),
        ("3pc --timers asynchronous", "just a slow one"),
        (
            "3pc --timers asynchronous --losses 1",
            "already loses any number",
        ),
        ("3pc --crashes many", "many"),
        ("3pc --memory 0", "0"),
        ("3pc --threads 0", "0"),
    ] {
        assert_refused(&words(&format!("check {flags}")), &[reason]);
    }
}

#[test]
fn flags_without_an_instance_change_the_first_one_of_a_model_that_has_none_called_default() {
    let check = "check roster --crashes 0 --format json";
    let report = json_lines(&exits_with(0, &words(check))).remove(0);
    report["instance"]
        .as_str()
        .expect("a name")
        .assert_starts_with("add ");
    assert_eq!(report["parameters"]["crashes"], 0);
    // The default instance can also be selected by name.
    let output = models(&words(&format!("{check} --instance default")));
    assert_eq!(json_lines(&output)[0]["instance"], report["instance"]);
}

#[test]
fn parameters_of_registers_and_the_ledger_that_make_no_sense_are_refused_with_the_reason() {
    let cases: &[(&[&str], &str)] = &[
        (&["registers", "--nodes", "0"], "at least 1"),
        (&["registers", "--nodes", "70"], "at most 16"),
        (
            &["registers", "--writers", "0"],
            "--writers must be at least 1",
        ),
        (
            &["registers", "--rounds", "0"],
            "--rounds must be at least 1",
        ),
        (
            &["registers", "--writers", "3", "--readers", "1"],
            "need 4 different nodes, but --nodes is 3",
        ),
        (&["ledger", "--transfers", "3"], "use 1 to 2"),
    ];
    for (flags, reason) in cases {
        assert_refused(&[&["check"], *flags].concat(), &[reason]);
    }
    let mutant = ["explore", "ledger", "--mutant", "work-not-written"];
    let above_another = [&mutant[..], &["--instance", "synchronous"]].concat();
    assert_refused(&above_another, &["--commitment two-phase-commit"]);
}

#[test]
fn explore_says_what_it_serves_and_where_and_serves_the_model_there() {
    let arguments = words("explore two-phase-commit --address 127.0.0.1:0");
    let mut explorer = Running::start_piped(command_of(PROGRAM, arguments));
    let named = explorer.line();
    named.assert_starts_with("Two-phase commit: 5 participants,");
    let stdout = explorer.child.stdout.take().expect("a pipe");
    let mut said = String::new();
    BufReader::new(stdout)
        .read_line(&mut said)
        .expect("it says where it serves");
    let host = said
        .trim()
        .trim_start_matches("http://")
        .trim_end_matches('/');
    quorate_test_support::http::get(host, "/.status").assert_contains("agreement");
}

#[test]
fn draw_writes_a_run_as_a_picture_and_refuses_one_that_the_model_does_not_have() {
    let draw = ["draw", "two-phase-commit", "--instance", "small", "--run"];
    let file = std::path::Path::new(env!("CARGO_TARGET_TMPDIR")).join("run.svg");
    let to_file = ["0/0", "--svg", file.to_str().expect("text")];
    assert_eq!(code(&models(&[&draw[..], &to_file].concat())), 0);
    let picture = std::fs::read_to_string(&file).expect("a picture");
    picture.assert_starts_with("<svg");
    picture.assert_contains("Begin");
    assert_refused(
        &[&draw[..], &["0/99"]].concat(),
        &["step 1 has no action 99"],
    );
    assert_refused(&[&draw[..], &["here"]].concat(), &["numbers such as 0/3/1"]);
    let nowhere = ["0", "--svg", "/nowhere/run.svg"];
    assert_refused(&[&draw[..], &nowhere].concat(), &["cannot be written"]);
}

#[test]
fn explore_refuses_an_address_that_is_in_use_or_none_and_asks_for_another() {
    let taken = TcpListener::bind("127.0.0.1:0").expect("a free port");
    let address = taken.local_addr().expect("it has one").to_string();
    let explore = |address| ["explore", "two-phase-commit", "--address", address];
    assert_refused(&explore(&address), &[&address, "another port"]);
    // `explore` also tries to listen at `--address` if no model is named.
    let all = ["explore", "--address", &address];
    assert_refused(&all, &[&address, "another port"]);
    assert_refused(&explore("nowhere"), &["nowhere", "host and a port"]);
}

#[test]
fn fingerprints_of_128_bits_count_the_same_states_with_less_doubt() {
    let reports = ["64", "128"].map(|bits| {
        let output = models(&[&LOSSY[..], &["--format", "json", "--fingerprint", bits]].concat());
        assert_eq!(code(&output), 0);
        json_lines(&output).remove(0)
    });
    assert_eq!(reports[0]["states"], reports[1]["states"]);
    let chance = |report: &Value| report["collision_chance"].as_f64().expect("a number");
    assert!(chance(&reports[0]) < 1e-9);
    assert!(chance(&reports[1]) < chance(&reports[0]) * 1e-18);
    assert_refused(&["check", "--fingerprint", "96"], &["96", "64", "128"]);
}

/// An instance that takes more than ten seconds to search exhaustively.
const ENDLESS: &str = "check 3pc --participants 6 --crashes 3 --format json";

#[test]
fn a_search_that_reaches_the_limit_on_states_is_undecided() {
    let output = exits_with(
        3,
        &[&LOSSY[..], &words("--stop-at-states 100 --format json")].concat(),
    );
    assert_eq!(json_lines(&output)[0]["stopped"], "at the limit on states");
}

#[test]
fn a_search_out_of_time_is_not_exhausted_and_says_how_far_it_came() {
    let output = exits_with(3, &words(&format!("{ENDLESS} --time 1")));
    let report = json_lines(&output).remove(0);
    assert_eq!(report["exhausted"], false);
    assert_eq!(report["stopped"], "at the time limit");
    assert!(report["states"]["unique"].as_u64() > Some(100));
    let undecided = |p: &Value| p["holds"].is_null();
    assert!(
        report["properties"]
            .as_array()
            .expect("a list")
            .iter()
            .any(undecided)
    );
    assert_refused(&["check", "--time", "0"], &["--time"]);
}

#[test]
fn a_claim_about_fair_runs_comes_with_its_fairness_and_a_run_that_goes_on_for_ever() {
    let check = ["check", "two-phase-commit", "--instance", "gone-for-good"];
    let output = exits_with(0, &[&check[..], &["--format", "json"]].concat());
    let report = json_lines(&output).remove(0);
    let fairness = report["fairness"].as_array().expect("a list");
    assert!(
        fairness
            .iter()
            .all(|f| f["name"].is_string() && f["strength"].is_string())
    );
    let properties = report["properties"].as_array().expect("a list");
    let blocks = properties
        .iter()
        .find(|p| p["kind"] == "eventually always" && p["holds"] == false);
    let blocks = blocks.expect("two-phase commit blocks");
    let run = &blocks["counterexample"];
    let steps = run["steps"].as_array().expect("a run");
    assert!(run["cycle"].as_u64().unwrap() < steps.len() as u64);
    let last = steps.last().expect("a step")["state"].as_array();
    let coordinator = last.and_then(|lines| lines[0].as_str());
    assert!(
        coordinator.is_some_and(|line| line.starts_with("coordinator")),
        "{run}"
    );
    let text = models(&check);
    let text = String::from_utf8_lossy(&text.stdout);
    text.assert_contains_all(&[
        "fairness    delivery of each message (weak)",
        "repeat forever",
        "explore 2pc --instance gone-for-good",
    ]);
}

/// Checks a history that is passed on standard input.
fn history(events: &str, arguments: &[&str]) -> Output {
    output_with_input(
        command_of(PROGRAM, ["history", "-"]).args(arguments),
        events,
    )
}

/// A history in which process 0 writes 1, and process 1 then reads the value `read`.
fn events(read: &str) -> String {
    let event = |process, kind, f, value| {
        format!("{{:process {process}, :type {kind}, :f {f}, :value {value}}}\n")
    };
    [
        event(0, ":invoke", ":write", "1"),
        event(0, ":ok", ":write", "1"),
        event(1, ":invoke", ":read", "nil"),
        event(1, ":ok", ":read", read),
    ]
    .concat()
}

#[test]
fn a_history_that_holds_is_exit_code_0_and_one_that_does_not_is_1_with_a_picture() {
    let holds = history(&events("1"), &[]);
    assert_eq!(code(&holds), 0, "{holds:?}");
    let violated = history(&events("nil"), &[]);
    assert_eq!(code(&violated), 1, "{violated:?}");
    let said = String::from_utf8_lossy(&violated.stdout);
    let expected = "\
-: register, 2 operations, 2 processes
  assumed: format EDN, object register, keys none, initial value nil
  not linearizable
    0  ├─ write 1 ─┤
    1                ├─ read nil ─┤
";
    let (picture, note) = said.split_once("  note: ").expect("it has a note on nil");
    assert_eq!(picture, expected);
    assert!(note.contains("--ignore-nil-reads"), "{note}");
    let sequential = history(&events("nil"), &["--consistency", "sequential"]);
    assert_eq!(code(&sequential), 0, "{sequential:?}");
}

#[test]
fn a_history_is_undecided_where_steps_do_not_suffice_and_refused_where_it_is_none() {
    let overlapping: String = (0..9)
        .map(|process| format!("{{:process {process}, :type :invoke, :f :cas, :value [nil 2]}}\n"))
        .chain((0..9).map(|process| format!("{{:process {process}, :type :ok, :f :cas}}\n")))
        .collect();
    let undecided = history(&format!("{overlapping}{}", events("1")), &["--steps", "0"]);
    assert_eq!(code(&undecided), 3, "{undecided:?}");
    let refused = history("{:process 0, :type :invoke, :f :read}\n[", &[]);
    assert_eq!(code(&refused), 2, "{refused:?}");
    String::from_utf8_lossy(&refused.stderr).assert_contains("-:2: the file ends before its ']'");
    assert_refused(&["history", "/no/such/file"], &["/no/such/file"]);
    assert_refused(&["history"], &["FILE"]);
    assert_refused(
        &["history", "-", "--consistency", "strong"],
        &["linearizable", "all"],
    );
}

#[test]
fn a_stale_read_is_as_stale_as_the_least_of_a_family_says() {
    let event = |process, kind, f, value, time| {
        format!(
            "{{\"process\":{process},\"type\":\"{kind}\",\"f\":\"{f}\",\"value\":{value},\"time\":{time}}}\n"
        )
    };
    let events = [
        event(0, "invoke", "write", "1", 0),
        event(0, "ok", "write", "1", 10),
        event(0, "invoke", "write", "2", 20),
        event(0, "ok", "write", "2", 30),
        event(1, "invoke", "read", "null", 40),
        event(1, "ok", "read", "1", 50),
    ];
    let events = events.concat();
    let judged = |events: &str, arguments: &str| {
        let arguments: Vec<&str> = arguments.split(' ').collect();
        let output = history(events, &[&arguments[..], &["--format", "json"]].concat());
        (code(&output), json_lines(&output).pop().unwrap_or_default())
    };
    for (arguments, exit, field, expected) in [
        ("--consistency k-atomic", 0, "least", serde_json::json!(2)),
        (
            "--consistency k-atomic --k 2",
            0,
            "consistency",
            "2-atomic".into(),
        ),
        (
            "--consistency k-atomic --k 1",
            1,
            "verdict",
            "violated".into(),
        ),
        ("--consistency delta-atomic", 0, "least", 10.into()),
        (
            "--consistency delta-atomic --delta 10",
            0,
            "verdict",
            "holds".into(),
        ),
        (
            "--consistency delta-atomic --delta 9",
            1,
            "verdict",
            "violated".into(),
        ),
    ] {
        let (exit_code, judged) = judged(&events, arguments);
        assert_eq!(
            (exit_code, &judged[field]),
            (exit, &expected),
            "{arguments}: {judged}"
        );
    }
    // No consistency model allows a read of a value that was never written.
    let unwritten = events.replace("\"value\":1,\"time\":50", "\"value\":3,\"time\":50");
    for family in ["k-atomic", "delta-atomic"] {
        let (exit_code, judged) = judged(&unwritten, &format!("--consistency {family}"));
        assert_eq!((exit_code, &judged["least"]), (1, &Value::Null), "{judged}");
    }
    for (events, arguments, part) in [
        (&events, "--k 2", "--consistency k-atomic only"),
        (&events, "--delta 2", "--consistency delta-atomic only"),
        (&events, "--consistency k-atomic --k 0", "--k"),
        (
            &events.replace(",\"time\":20", ""),
            "--consistency delta-atomic",
            "requires a time field in every event",
        ),
        (
            &events
                .replace("write", "acquire")
                .replace("read", "release"),
            "--consistency k-atomic",
            "k-atomic applies only to reads and writes of registers",
        ),
    ] {
        let output = history(events, &arguments.split(' ').collect::<Vec<_>>());
        let said = String::from_utf8_lossy(&output.stderr);
        assert_eq!(code(&output), 2, "{arguments}: {output:?}");
        assert!(said.contains(part), "{arguments}: {said}");
    }
}

#[test]
fn the_history_on_the_page_on_consistency_satisfies_what_the_page_says() {
    let page = include_str!("../../../docs/guide/consistency.md");
    let (_, events) = page.split_once("<<'END'\n").expect("a history");
    let (events, after) = events.split_once("END\n").expect("its end");
    let output = history(events, &["--consistency", "all"]);
    assert_eq!(code(&output), 0, "{output:?}");
    let said = String::from_utf8_lossy(&output.stdout);
    let (_, strongest) = said.split_once("strongest: ").expect("a list of models");
    assert!(strongest.starts_with("causal-memory,"), "{said}");
    assert!(after.contains("`causal-memory`"));
    let output = history(events, &["--consistency", "sequential"]);
    assert_eq!(code(&output), 1, "{output:?}");
}

#[test]
fn a_history_is_said_to_satisfy_the_strongest_models() {
    let output = history(
        &events("nil"),
        &["--consistency", "all", "--format", "json"],
    );
    assert_eq!(code(&output), 0, "{output:?}");
    let judged = &json_lines(&output)[0];
    assert_eq!(
        judged["strongest"],
        serde_json::json!(["sequential"]),
        "{judged}"
    );
    let output = history(&events("nil"), &["--format", "json"]);
    let judged = &json_lines(&output)[0];
    assert_eq!(judged["verdict"], "violated");
    assert_eq!(judged["violation"][1]["operation"], "read nil");
}

#[test]
fn the_lattice_has_no_arrow_that_a_small_history_refutes() {
    let sizes = [
        "--timed",
        "3",
        "--untimed",
        "4",
        "--snapshots",
        "3",
        "--format",
        "json",
    ];
    let output = models(&[&["lattice"], &sizes[..]].concat());
    // Expect exit code 3 (undecided), because `sizes` allows too few operations per history to tell
    // some consistency models apart.
    assert_eq!(code(&output), 3, "{output:?}");
    let relations = json_lines(&output);
    assert!(
        relations
            .iter()
            .all(|relation| relation["finding"] != "refuted")
    );
    let arrow = relations
        .iter()
        .find(|relation| relation["model"] == "sequential" && relation["other"] == "linearizable");
    let history = &arrow.expect("all pairs")["history"];
    assert_eq!(history.as_array().map(Vec::len), Some(2), "{history}");
}
