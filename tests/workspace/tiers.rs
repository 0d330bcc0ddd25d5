//! Every test runs in a tier.

use std::fs;
use std::path::Path;

use crate::metadata::{default_packages, list, packages, text};

const PARTS: &str = include_str!("../../.ci/parts");
const RUN: &str = include_str!("../../.ci/run");
const ALIASES: &str = include_str!("../../.cargo/config.toml");

/// Whether a file, or a file in a directory, has an ignored test that `.ci/run` leaves out.
fn has_nightly_test(path: &Path) -> bool {
    if let Ok(mut entries) = fs::read_dir(path) {
        return entries.any(|entry| has_nightly_test(&entry.unwrap().path()));
    }
    // The tests in that file only stand for other suites.
    if path.ends_with("workspace/slower_suites.rs") || path.ends_with("workspace/tiers.rs") {
        return false;
    }
    let text = fs::read_to_string(path).unwrap_or_default();
    text.lines().any(|line| {
        line.contains("#[ignore") && !line.contains(".ci/run runs it")
            || line.contains("with_ignored_flag(true)")
    })
}

/// The directory of a target, or its root file if that declares no module. Such a file may share
/// its directory with other suites.
fn sources_of(root: &Path) -> &Path {
    let text = fs::read_to_string(root).unwrap();
    if text
        .lines()
        .any(|line| line.contains("mod ") && line.ends_with(';'))
    {
        root.parent().unwrap()
    } else {
        root
    }
}

/// The commands that `parts` would need to run every test.
fn missing_commands(parts: &str, aliases: &str) -> Vec<String> {
    // A command with a filter does not count. The public histories are ignored only if absent.
    let parts = parts.replace(" --skip public", "");
    let has = |verb: &str, suite: &str| parts.contains(&format!("\n    {verb} {suite}\n"));
    let (_, alias) = aliases.split_once("test-catalogue = [").unwrap();
    let (alias, _) = alias.split_once(']').unwrap();
    let defaults = default_packages();
    let mut missing = Vec::new();
    for package in packages() {
        let is_selected =
            defaults.contains(&package) || alias.contains(&package["name"].to_string());
        for target in list(&package["targets"]) {
            let (name, root) = (text(&target["name"]), text(&target["src_path"]));
            let has_tests = target["kind"][0] == "test" || target["test"] == true;
            if !has_tests || has("whole", name) {
                continue;
            }
            let runs_on_each_change = is_selected && target["test"] == true
                || RUN.contains(&format!("cargo test --locked --test {name}\n"));
            if !runs_on_each_change && !has("usual", name) {
                missing.push(format!("usual {name}"));
            }
            if has_nightly_test(sources_of(Path::new(root))) && !has("ignored", name) {
                missing.push(format!("ignored {name}"));
            }
        }
    }
    missing
}

#[test]
fn every_slower_suite_and_every_ignored_test_belongs_to_a_part() {
    assert_eq!(missing_commands(PARTS, ALIASES), [""; 0]);
    for command in ["usual models", "ignored histories", "ignored nodes"] {
        let filtered = PARTS.replace(command, &format!("{command} some::"));
        assert_eq!(missing_commands(&filtered, ALIASES), [command]);
    }
}

#[test]
fn a_package_that_the_alias_for_the_catalogue_omits_is_reported() {
    let aliases = ALIASES.replace("quorate-proofs", "");
    assert_eq!(missing_commands(PARTS, &aliases), ["usual proofs"]);
}
