//! The default run, and the bugs that its lines detect.

use std::collections::BTreeSet;

use quorate_actors::FAMILIES;
use quorate_checker::Settings;
use quorate_checker::entry::Claim;
use quorate_checker::instances::{Method, Tier};
use quorate_test_support::Text;
use serde_json::Value;

use crate::sizes::{
    Model, Row, deep_rows, default_run, logs, models, row, rows_of_ci, searched_mutants,
};

/// Instances, each with mutants that it detects besides those that name its size.
const ALSO_DETECTED: &str = "
2pc two-participants: aborts-in-doubt reuses-ids
multi-paxos lost-commits: adopts-no-ops
raft one-command: votes-twice overwrites-its-log compares-no-terms votes-for-stale-logs commits-alone ignores-commit-index needs-all-servers no-timer-reset refusal-resets-timer slow-heartbeat leaks-window
raft four-terms: votes-twice overwrites-its-log compares-no-terms votes-for-stale-logs commits-alone
raft two-deployed-servers: overwrites-its-log ignores-commit-index
multi-paxos two-deployed-servers: adopts-no-ops
raft one-deployed-term: sticks-to-a-dead-leader
multi-paxos deployed: no-timer-reset refusal-resets-timer slow-heartbeat
multi-paxos five-acceptors: leaks-window
multi-paxos two-slots: adopts-no-ops adopts-the-lowest-vote adopts-another-command
multi-paxos lost-votes: skips-phase-1
multi-paxos split-accepts: acknowledges-any-ballot
";

/// Whether a check finds a run in which the model's mutant violates the property that it should.
pub fn detects(model: &Model) -> bool {
    violates(model, model.mutant().breaks)
}

/// Whether a check finds a run that violates this property.
pub fn violates(model: &Model, property: &'static str) -> bool {
    let (mut settings, name) = (Settings::default(), [property]);
    (settings.properties, settings.fails_fast) = (Some(&name[..]), true);
    let report = model.built().report(&settings);
    (report.properties.iter()).any(|it| it.name == name[0] && it.counterexample.is_some())
}

/// The model of a check of the default run, with a planted bug.
fn planted(row: &Row, mutant: &str) -> Model {
    row.with(&format!("--mutant={mutant} --early-safety"))
}

#[test]
fn the_headline_of_rafts_safety_fails_for_figure_8_and_for_electing_the_longest_log() {
    let raft = logs()[0].entry.checks().unwrap().summary;
    let (Claim::Sentence(sentence), [only]) = (raft.lines[0].claim, &raft.lines[0].rows[..]) else {
        panic!("a sentence claims only what one check shows");
    };
    sentence.text().assert_contains("covers up to 4 terms");
    let row = &row("raft", only.name.as_ref().unwrap());
    for mutant in ["figure-8", "elects-the-longest-log"] {
        assert!(detects(&planted(row, mutant)), "{mutant}");
    }
}

#[test]
fn the_default_run_detects_the_bugs_that_need_small_clusters_or_rare_combinations() {
    let rows = default_run();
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
        let of_model = || rows.iter().filter(|row| row.model.name() == model);
        let mutants = searched_mutants(&of_model().next().unwrap().model);
        let size = &mutants.iter().find(|it| it.name == mutant).unwrap().flags;
        // The default run checks the default size with lost writes.
        let has_its_size =
            |row: &&Row| row.flags == *size || size.is_empty() && row.instance == "lost-writes";
        let mut searches = of_model().filter(|row| row.method == Method::Search);
        let row = searches.find(has_its_size).expect(mutant);
        assert!(detects(&planted(row, mutant)), "{model} {mutant}");
    }
}

#[test]
fn a_witness_shows_a_promise_whose_batch_partly_overlaps_the_candidates_votes() {
    let text = crate::exits_with(0, &row("multi-paxos", "overlapping-batch").command);
    let text = Vec::from_iter(text.split_whitespace()).join(" ");
    text.assert_contains_all(&[
        "a promise reports a batch that only partly overlaps the candidate's votes",
        "server 2 gets all commands but the first in one request",
    ]);
}

fn searches_without_clients(model: &Model) -> Vec<Row> {
    let mut rows = model.rows();
    rows.retain(|row| row.is_search() && !row.has_clients);
    rows
}

const MANUAL: &str = include_str!("../../docs/checking/actor-model.md");

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn the_default_run_detects_every_mutant_and_each_of_its_lines_and_properties_can_fail() {
    for model in models() {
        let [mut detected, mut broken, mut claimed] = [(); 3].map(|()| BTreeSet::<&str>::new());
        let mut mutants = searched_mutants(&model);
        mutants.retain(|it| !it.has_clients);
        let mut rows = searches_without_clients(&model);
        rows.retain(|row| row.tier == Tier::Default);
        for row in &rows {
            let claims = row.model.built().check.exhibit(None).claims().into_iter();
            let holding = claims.filter(|it| it.expected && it.kind != "sometimes");
            claimed.extend(holding.map(|it| it.name));
            let line = format!("{} {}: ", model.name(), row.instance);
            let listed = ALSO_DETECTED
                .lines()
                .filter_map(|it| it.strip_prefix(&line));
            // The default run checks the default sizes of two-phase commit and Paxos with lost writes.
            let size = if row.flags == "--lost-writes=lazy" {
                ""
            } else {
                &row.flags
            };
            let own = mutants.iter().filter(|it| it.flags == size);
            let mut all = Vec::from_iter(own.map(|it| it.name));
            all.extend(listed.flat_map(|it| it.split(' ')));
            if row.flags.contains("--broken-links") {
                all.push("waits-for-every-server");
            }
            if row.is_pair {
                all.push("omits-forced-records");
            }
            assert!(!all.is_empty(), "{line}has no mutant");
            for mutant in all {
                let planted = planted(row, mutant);
                assert!(detects(&planted), "{line}{mutant}");
                detected.insert(mutant);
                broken.insert(planted.mutant().breaks);
            }
        }
        mutants.retain(|it| detected.contains(it.name) || !it.is_deep);
        assert_eq!(detected, mutants.iter().map(|it| it.name).collect());
        // A log shares its assertions with its scenarios. `mutants.rs` shows that each has a mutant.
        let shared = BTreeSet::from_iter(model.assertions());
        assert_eq!(&broken - &shared, &claimed - &shared);
    }
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn each_mutant_is_detected_at_its_default_size_and_each_deep_line_can_fail() {
    for model in models() {
        let command = model.name();
        for mutant in searched_mutants(&model).iter().map(|it| it.name) {
            assert_eq!(
                crate::run(&format!("check {command} --mutant {mutant}")).0,
                1,
                "{mutant}"
            );
        }
        let mut rows = searches_without_clients(&model);
        rows.retain(|row| row.tier != Tier::Default);
        for Row { flags, .. } in &rows {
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
#[ignore = "slow: .ci/nightly runs it"]
fn the_manual_has_the_output_of_the_default_run() {
    let printed = String::from_utf8(crate::command("").output().unwrap().stdout).unwrap();
    assert!(
        printed.contains("Passed") && printed.lines().count() <= 32,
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
        crate::exits_with(0, &row.command);
    }
}

#[test]
#[ignore = "slow: .ci/nightly runs it"]
fn the_checks_for_any_number_of_terms_detect_the_bugs_that_need_many() {
    for (model, instance, mutants) in [
        (
            "raft",
            "any-terms-five-servers",
            "counts-a-vote-twice commits-two-copies",
        ),
        (
            "raft",
            "any-terms-single-entries",
            "counts-old-votes elects-the-longest-log figure-8",
        ),
        ("multi-paxos", "any-ballots", "keeps-the-old-ballot"),
    ] {
        let row = row(model, instance);
        assert_eq!(row.tier, Tier::Ci, "{instance}");
        for mutant in mutants.split(' ') {
            assert!(
                detects(&row.with(&format!("--mutant={mutant}"))),
                "{mutant}"
            );
        }
    }
}

#[test]
fn the_list_has_a_command_for_each_check_and_begins_with_the_three_main_protocols() {
    let listed = crate::exits_with(0, "--list");
    let commands = Vec::from_iter(listed.lines().map(|it| it.split_once("actors ").unwrap().1));
    let checks = FAMILIES.iter().map(|it| it.checks().unwrap().rows.len());
    // The driver has one more.
    assert_eq!(commands.len(), checks.sum::<usize>() + 1);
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
    // The driver has one more.
    assert_eq!(checks.len(), default_run().len() + 1, "{printed}");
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
    for (model, first) in models().iter().zip(&printed) {
        assert_eq!(first.0, model.entry.name());
    }
    let mut expected = BTreeSet::from([("driver".to_owned(), "default".to_owned())]);
    for row in [default_run(), deep_rows()].concat() {
        if !matches!(row.method, Method::Sample(_) | Method::Walks { .. }) {
            expected.insert((row.model.entry.name().to_owned(), row.instance.to_owned()));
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
