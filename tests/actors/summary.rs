//! The default run, and the bugs that its lines detect.

use std::collections::BTreeSet;

use quorate_actors::selection::{INSTANCE, Method, Model, Row};
use quorate_checker::Settings;
use quorate_test_support::Text;
use serde_json::Value;

use crate::sizes::{
    deep_rows, lines, logs, mutant_sizes, rows_of_ci, scenario_lines, with_early_safety,
};

/// Lines, each with mutants that it detects besides those that have its size as their default.
const ALSO_DETECTED: &str = "
2pc --participants=2 --lost-writes=lazy: aborts-in-doubt reuses-ids
multi-paxos --deployed --servers=2 --ballots=2 --commands=1 --lost-writes=lazy: adopts-no-ops
raft --commands=1: votes-twice overwrites-its-log compares-no-terms votes-for-stale-logs commits-alone ignores-commit-index needs-all-servers no-timer-reset refusal-resets-timer slow-heartbeat leaks-window
raft --rounds --terms=4 --commands=1 --entries=2 --single-entries: votes-twice overwrites-its-log compares-no-terms votes-for-stale-logs commits-alone
raft --deployed --servers=2 --lost-writes=lazy: overwrites-its-log ignores-commit-index
multi-paxos --deployed --servers=2 --lost-writes=lazy: adopts-no-ops
raft --deployed --terms=1: sticks-to-a-dead-leader
multi-paxos --deployed --commands=0: no-timer-reset refusal-resets-timer slow-heartbeat
multi-paxos --servers=5 --ballots=1 --commands=1: leaks-window
multi-paxos --rounds --deployed: adopts-no-ops adopts-the-lowest-vote adopts-another-command
multi-paxos --rounds --deployed --commands=3 --slots=1 --lost-writes=lazy: skips-phase-1
";

/// Whether a check finds a run in which the model's mutant violates the property that it should.
pub fn detects(model: &Model) -> bool {
    violates(model, model.mutant().unwrap().breaks)
}

/// Whether a check finds a run that violates this property.
pub fn violates(model: &Model, property: &'static str) -> bool {
    let (mut settings, name) = (Settings::default(), [property]);
    (settings.properties, settings.fails_fast) = (Some(&name[..]), true);
    let named = (
        model.names().report,
        INSTANCE.to_owned(),
        model.parameters(),
    );
    let report = model.check().unwrap().check_instance(named, &settings);
    (report.properties.iter()).any(|it| it.name == name[0] && it.counterexample.is_some())
}

/// The model of a check of the default run, with a planted bug.
fn planted(row: &Row, mutant: &str) -> Model {
    let flags = format!("{} --mutant={mutant}", row.flags);
    with_early_safety(&row.sized_model().at(&flags))
}

#[test]
fn the_headline_of_rafts_safety_fails_for_figure_8_and_for_electing_the_longest_log() {
    let raft = logs()[0].default_checks().summary;
    let headline = &raft.lines[0];
    headline.text.assert_contains("covers up to 4 terms");
    let [row] = &headline.rows[..] else {
        panic!("a sentence claims only what one check shows");
    };
    for mutant in ["figure-8", "elects-the-longest-log"] {
        assert!(detects(&planted(row, mutant)), "{mutant}");
    }
}

#[test]
fn the_default_run_detects_the_bugs_that_need_small_clusters_or_rare_combinations() {
    let rows = Row::default_run();
    for (model, mutant) in [
        ("2pc", "forgets-its-no"),
        ("2pc", "retires-the-watermark"),
        ("paxos", "uses-phase-1-quorums"),
        ("paxos", "uses-phase-2-quorums"),
        ("raft", "sole-voter-skips-sync"),
        ("raft", "sole-voter-reads-alone"),
        ("raft", "promotes-at-once"),
        ("raft", "restarts-its-log"),
        ("raft", "commits-without-answering"),
        ("multi-paxos", "sole-voter-skips-sync"),
        ("multi-paxos", "restarts-its-log"),
        ("multi-paxos", "commits-without-answering"),
        ("multi-paxos", "drops-the-rest-of-a-batch"),
    ] {
        let has_its_size = |row: &&Row| {
            row.model == model
                && row.method == Method::Search
                && mutant_sizes(&row.sized_model()).contains(&(mutant, row.flags))
        };
        let row = rows.iter().find(has_its_size).expect(mutant);
        assert!(detects(&planted(row, mutant)), "{model} {mutant}");
    }
}

#[test]
fn a_witness_shows_a_promise_whose_batch_partly_overlaps_the_candidates_votes() {
    let rows = Row::default_run();
    let row = rows.iter().find(|it| it.flags.contains("--one-batch"));
    let text = crate::exits_with(0, &row.unwrap().command());
    let text = Vec::from_iter(text.split_whitespace()).join(" ");
    text.assert_contains_all(&[
        "a promise reports a batch that only partly overlaps the candidate's votes",
        "server 2 gets all commands but the first in one request",
    ]);
}

const MANUAL: &str = include_str!("../../docs/checking/actor-model.md");

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn the_default_run_detects_every_mutant_and_each_of_its_lines_and_properties_can_fail() {
    for model in Model::all() {
        let [mut detected, mut broken, mut claimed] = [(); 3].map(|()| BTreeSet::<&str>::new());
        for row in lines(&model, false) {
            let (sized, flags) = (row.sized_model(), row.flags);
            let claims = sized.check().unwrap().exhibit(None).claims().into_iter();
            let holding = claims.filter(|it| it.expected && it.kind != "sometimes");
            claimed.extend(holding.map(|it| it.name));
            let line = format!("{} {flags}: ", model.names().command);
            let listed = ALSO_DETECTED
                .lines()
                .filter_map(|it| it.strip_prefix(&line));
            let own = mutant_sizes(&model).into_iter().filter(|it| it.1 == flags);
            let mut all = Vec::from_iter(
                own.map(|it| it.0)
                    .chain(listed.flat_map(|it| it.split(' '))),
            );
            if flags.contains("--broken-links") {
                all.push("waits-for-every-server");
            }
            if Row::default_run()
                .iter()
                .any(|it| it.features.is_some() && it.flags == flags)
            {
                all.push("omits-forced-records");
            }
            assert!(!all.is_empty(), "{line}has no mutant");
            for mutant in all {
                // A mutant alone would make the disks atomic.
                let disks = match sized.parameters()["lost_writes"].as_str() {
                    Some(lost) if !flags.contains("--lost-writes") => {
                        format!("--lost-writes={lost}")
                    }
                    _ => String::new(),
                };
                let planted =
                    with_early_safety(&model.at(&format!("{flags} {disks} --mutant={mutant}")));
                assert!(detects(&planted), "{line}{mutant}");
                detected.insert(mutant);
                broken.insert(planted.mutant().unwrap().breaks);
            }
        }
        let mut without_clients = mutant_sizes(&model);
        let (usual, all) = (lines(&model, false), lines(&model, true));
        let is_deep = |size| all[usual.len()..].iter().any(|it| it.flags == size);
        without_clients.retain(|it| !it.1.contains("--scenario"));
        without_clients.retain(|it| detected.contains(it.0) || it.1.is_empty() || !is_deep(it.1));
        assert_eq!(detected, without_clients.iter().map(|it| it.0).collect());
        // A log shares its assertions with its scenarios. `mutants.rs` shows that each has a mutant.
        let shared = BTreeSet::from_iter(model.assertions());
        assert_eq!(&broken - &shared, &claimed - &shared);
    }
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn each_mutant_is_detected_at_its_default_size_and_each_deep_line_can_fail() {
    for model in Model::all() {
        let command = model.names().command;
        for (mutant, _) in mutant_sizes(&model) {
            assert_eq!(
                crate::run(&format!("check {command} --mutant {mutant}")).0,
                1,
                "{mutant}"
            );
        }
        for Row { flags, .. } in &lines(&model, true)[lines(&model, false).len()..] {
            let mutant = if flags.contains("--broken-links") {
                "waits-for-every-server"
            } else if command == "raft" {
                "votes-twice"
            } else {
                "skips-phase-1"
            };
            assert!(
                detects(&model.at(&format!("{flags} --mutant={mutant}"))),
                "{flags}"
            );
        }
    }
}

#[test]
#[ignore = "slow: .ci/run runs it"]
fn the_manual_has_the_output_of_the_default_run() {
    let printed = String::from_utf8(crate::command("").output().unwrap().stdout).unwrap();
    assert!(
        printed.contains("Passed") && printed.lines().count() <= 30,
        "{printed}"
    );
    assert!(
        MANUAL.contains(&format!("```text\n{printed}```")),
        "{printed}"
    );
}

#[test]
#[ignore = "slow: .ci/run runs it"]
fn the_checks_for_any_number_of_terms_and_the_other_sizes_of_ci_pass() {
    for row in rows_of_ci() {
        crate::exits_with(0, &row.command());
    }
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn the_checks_for_any_number_of_terms_detect_the_bugs_that_need_many() {
    let [raft, multi_paxos] = logs();
    for (model, flags, mutants) in [
        (
            &raft,
            "--any-terms --servers=5 --commands=0 --entries=1",
            "counts-a-vote-twice commits-two-copies",
        ),
        (
            &raft,
            "--any-terms --entries=2 --single-entries",
            "counts-old-votes elects-the-longest-log figure-8",
        ),
        (
            &multi_paxos,
            "--any-ballots --slots=1",
            "keeps-the-old-ballot",
        ),
    ] {
        assert!(rows_of_ci().iter().any(|it| it.flags == flags), "{flags}");
        for mutant in mutants.split(' ') {
            assert!(
                detects(&model.at(&format!("{flags} --mutant={mutant}"))),
                "{mutant}"
            );
        }
    }
}

#[test]
fn the_summary_has_no_private_words() {
    let (_, rest) = MANUAL.split_once("```text\n").unwrap();
    let (summary, _) = rest.split_once("```").unwrap();
    summary.assert_contains("Passed");
    for word in [
        "plain", "deaf", "tuple", "owner", "deployed", "stabilis", "|",
    ] {
        summary.assert_lacks(word);
    }
}

#[test]
fn the_list_has_a_command_for_each_check_and_begins_with_the_three_main_protocols() {
    let listed = crate::exits_with(0, "--list");
    let commands = Vec::from_iter(listed.lines().map(|it| it.split_once("actors ").unwrap().1));
    assert_eq!(commands.len(), Row::default_run().len());
    let first = commands[..6].iter().map(|it| it.split(' ').nth(1).unwrap());
    assert_eq!(BTreeSet::from_iter(first), ["2pc", "paxos", "raft"].into());
    let needs_no_quotes = |it: char| it.is_ascii_alphanumeric() || " -=.,".contains(it);
    assert!(
        commands.iter().all(|it| it.chars().all(needs_no_quotes)),
        "{listed}"
    );
    let deep = crate::exits_with(0, "--list --deep");
    assert!(deep.starts_with(&listed));
    deep.assert_contains("--any-terms");
    listed.assert_lacks("--any-terms");
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn each_command_of_the_verbose_run_repeats_its_check() {
    let printed = crate::exits_with(0, "--verbose");
    let checks = Vec::from_iter(printed.lines().filter_map(|it| it.strip_prefix("passed ")));
    assert_eq!(checks.len(), Row::default_run().len(), "{printed}");
    for check in checks {
        let (figures, command) = check.split_once("actors ").unwrap();
        let repeated = crate::exits_with(0, &format!("{command} --threads 1"));
        // Stateright's count depends on the threads, and a sample prints one for each beginning.
        if !command.contains("stateright") && !command.starts_with("sample") {
            let size = Vec::from_iter(figures.split_whitespace().take(2));
            repeated.assert_contains(&size.join(" "));
        }
    }
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn json_has_the_lines_of_the_table_and_begins_with_one_of_each_model() {
    let output = crate::command("--deep --format json").output().unwrap();
    assert!(output.status.success());
    let printed = serde_json::Deserializer::from_slice(&output.stdout).into_iter::<Value>();
    let text = |it: &Value| it.as_str().unwrap().to_owned();
    let printed = Vec::from_iter(
        printed
            .flatten()
            .map(|it| (text(&it["model"]), text(&it["instance"]))),
    );
    let mut expected = BTreeSet::new();
    for (model, first) in Model::all().iter().zip(&printed) {
        assert_eq!(first.0, model.names().report);
        let instances = lines(model, true)
            .into_iter()
            .map(|it| format!("actors {}", it.flags));
        expected.extend(instances.map(|it| (first.0.clone(), it.trim_end().to_owned())));
    }
    for (flags, logs) in scenario_lines(true) {
        let names = logs.iter().map(|it| it.names().report.to_owned());
        expected.extend(names.map(|name| (name, format!("actors {flags}"))));
    }
    for row in [Row::default_run(), deep_rows()].concat() {
        if matches!(
            row.method,
            Method::Stateright | Method::StaterightLiveness(_)
        ) {
            let model = row.sized_model().names().report;
            expected.insert((model.to_owned(), format!("actors {}", row.flags)));
        }
    }
    assert_eq!(BTreeSet::from_iter(printed), expected);
}

#[test]
fn the_readme_has_the_counterexample_of_its_bug() {
    let (_, rest) = include_str!("../../README.md")
        .split_once("```text\n")
        .unwrap();
    let printed = crate::run("check raft --mutant votes-twice").1;
    let mut lines = printed.lines();
    for line in rest.lines().take_while(|it| *it != "```") {
        assert!(lines.any(|it| it == line), "{line:?} is not in:\n{printed}");
    }
}

#[test]
fn the_table_of_the_readme_has_rows_of_the_default_run_and_of_the_benchmark() {
    for model in Model::all() {
        let name = model.names().heading;
        let mut readme = include_str!("../../README.md").lines();
        let row = readme
            .find(|it| it.starts_with(&format!("| [{name}]")))
            .unwrap();
        let [_, _, _, _, size, writes, _] = Vec::from_iter(row.split('|').map(str::trim))[..]
        else {
            panic!("{row}");
        };
        let mut summary = MANUAL.lines().skip_while(|it| *it != "```text");
        let heading = summary.find(|it| it.starts_with(name)).unwrap();
        // The summary has Paxos's ballots below its heading.
        let size = size.trim_end_matches(" that each try 1 ballot");
        assert!(heading.ends_with(size), "{row}");

        let start = format!("| {} |", name.replace("Two-phase commit", "2PC"));
        let mut measured = include_str!("../../docs/comparing/benchmarks.md").lines();
        let first = measured.find(|it| it.starts_with(&start) && it.contains("| 64 |"));
        assert!(
            first.unwrap().contains(&format!("| 64 | {writes} |")),
            "{row}"
        );
    }
}
