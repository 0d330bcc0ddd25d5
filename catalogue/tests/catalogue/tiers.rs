//! Every test and every instance runs in a tier, or is listed as not run regularly.

use std::fs;
use std::path::Path;
use std::process::Command;

use quorate_models::catalogue::MODELS;
use serde_json::Value;

const PARTS: &str = include_str!("../../.ci/parts");
const ALIASES: &str = include_str!("../../.cargo/config.toml");
const TESTED_SKETCHES: &str = include_str!("../models/sketches.rs");
const CONTRIBUTING: &str = include_str!("../../CONTRIBUTING.md");

/// Whether a file, or a file in a directory, has an ignored test that `.ci/run` leaves out.
fn has_nightly_test(path: &Path) -> bool {
    if let Ok(mut entries) = fs::read_dir(path) {
        return entries.any(|entry| has_nightly_test(&entry.unwrap().path()));
    }
    // The tests in that file only stand for other suites.
    if path.ends_with("workspace/slower_suites.rs") || path.ends_with("catalogue/tiers.rs") {
        return false;
    }
    let text = fs::read_to_string(path).unwrap_or_default();
    text.lines().any(|line| {
        line.contains("#[ignore") && !line.contains(".ci/run runs it")
            || line.contains("with_ignored_flag(true)")
    })
}

/// The commands that `parts` would need to run every test.
fn missing_commands(parts: &str) -> Vec<String> {
    let arguments = ["metadata", "--no-deps", "--offline", "--format-version=1"];
    let output = Command::new(env!("CARGO")).args(arguments).output();
    let metadata: Value = serde_json::from_slice(&output.unwrap().stdout).unwrap();
    // A command with a filter does not count. The public histories are ignored only if absent.
    let parts = parts.replace(" --skip public", "");
    let has = |verb: &str, suite: &str| parts.contains(&format!("\n    {verb} {suite}\n"));
    let packages = metadata["packages"].as_array().unwrap().iter();
    let mut missing = Vec::new();
    for target in packages.flat_map(|it| it["targets"].as_array().unwrap()) {
        let (is_suite, is_quick) = (target["kind"][0] == "test", target["test"] == true);
        let [name, root] = ["name", "src_path"].map(|key| target[key].as_str().unwrap());
        if !(is_suite || is_quick) || has("whole", name) {
            continue;
        }
        if !is_quick && !ALIASES.contains(&format!("--test={name}")) && !has("usual", name) {
            missing.push(format!("usual {name}"));
        }
        if has_nightly_test(Path::new(root).parent().unwrap()) && !has("ignored", name) {
            missing.push(format!("ignored {name}"));
        }
    }
    missing
}

#[test]
fn every_slower_suite_and_every_ignored_test_belongs_to_a_part() {
    assert_eq!(missing_commands(PARTS), [""; 0]);
    for command in ["usual models", "ignored histories", "ignored nodes"] {
        let filtered = PARTS.replace(command, &format!("{command} some::"));
        assert_eq!(missing_commands(&filtered), [command]);
    }
}

#[test]
fn exactly_the_instances_outside_all_tiers_are_listed_as_not_run_regularly() {
    assert!(PARTS.contains("\n    tools/checks\n"));
    assert!(PARTS.contains("\n    optimised models --deep "));
    let mut outside = Vec::new();
    for model in MODELS {
        let (mutants, placements) = (model.mutants(), model.placements());
        for listed in model.instances().iter().filter(|it| !it.by_default) {
            let name = listed.instance;
            let is_deep = placements
                .iter()
                .any(|it| it.instance == name && it.is_deep);
            let is_tested = model.name() == "sketches" && TESTED_SKETCHES.contains(name);
            // tests/models/mutants.rs checks the instance of each mutant without the mutant.
            if !is_deep && !is_tested && mutants.iter().all(|it| it.instance != name) {
                outside.push(format!("{} --instance {name}", model.name()));
            }
        }
    }
    let (_, section) = CONTRIBUTING
        .split_once("# Checks that are not run regularly")
        .unwrap();
    let commands = section.split("\n#").next().unwrap().split('`');
    let listed = commands.filter_map(|it| it.strip_prefix("cargo models check "));
    assert_eq!(outside, Vec::from_iter(listed));
}
