//! The dependencies between the packages. No other package depends on the catalogue, so `cargo
//! actors` and plain Cargo commands compile none of it.

use std::collections::BTreeSet;
use std::path::{Component, Path, PathBuf};

use serde_json::{Value, json};

use crate::metadata::{default_packages, list, packages, root, text};

/// The directories of the catalogue's packages.
const PACKAGES: [&str; 5] = [
    "models/catalogue",
    "checker/histories",
    "specs/proofs",
    "tests/catalogue",
    "tests/explorer",
];

/// The tests and benchmarks of those packages that are in other directories.
const TARGETS: [&str; 3] = ["benches/checking", "benches/histories.rs", "tests/specs"];

fn is_in_catalogue(path: &Path) -> bool {
    let mut resolved = PathBuf::new();
    for component in path.components() {
        if component == Component::ParentDir {
            resolved.pop();
        } else {
            resolved.push(component);
        }
    }
    let mut own = PACKAGES.iter().chain(&TARGETS);
    own.any(|it| resolved.starts_with(root().join(it)))
}

fn core_packages() -> Vec<Value> {
    let mut packages = packages();
    packages.retain(|it| !is_in_catalogue(text(&it["manifest_path"]).as_ref()));
    packages
}

/// The dependencies of any kind, and the targets, that a package takes from the catalogue.
fn uses_of_the_catalogue(package: &Value) -> Vec<&str> {
    let dependencies = list(&package["dependencies"]).iter();
    let directories = dependencies.filter_map(|it| it["path"].as_str());
    let roots = list(&package["targets"])
        .iter()
        .map(|it| text(&it["src_path"]));
    let paths = directories.chain(roots);
    paths.filter(|it| is_in_catalogue(it.as_ref())).collect()
}

#[test]
fn no_package_outside_the_catalogue_depends_on_it_even_for_tests_or_benchmarks() {
    for package in core_packages() {
        assert_eq!(
            uses_of_the_catalogue(&package),
            [""; 0],
            "{}",
            package["name"]
        );
    }
}

#[test]
fn a_planted_dependency_and_a_planted_suite_are_reported() {
    let histories = root().join("checker/histories");
    let suite = root().join("node/../tests/specs/main.rs");
    let package = json!({
        "dependencies": [{"kind": "dev", "path": histories}, {"path": root().join("node")}, {}],
        "targets": [{"src_path": suite}, {"src_path": root().join("src/lib.rs")}],
    });
    assert_eq!(
        uses_of_the_catalogue(&package),
        [histories, suite].map(|it| it.display().to_string())
    );
}

#[test]
fn plain_cargo_commands_select_exactly_the_packages_outside_the_catalogue() {
    let names = |packages: Vec<Value>| {
        BTreeSet::from_iter(packages.iter().map(|it| it["name"].to_string()))
    };
    assert_eq!(names(default_packages()), names(core_packages()));
}

/// Our packages that Cargo compiles for the tests or benchmarks of `package`.
fn compiled_for<'a>(package: &'a Value, all: &'a [Value]) -> BTreeSet<&'a str> {
    let mut compiled = BTreeSet::from([text(&package["name"])]);
    let mut pending = Vec::from_iter(list(&package["dependencies"]));
    while let Some(dependency) = pending.pop() {
        if let Some(ours) = all.iter().find(|it| it["name"] == dependency["name"])
            && compiled.insert(text(&ours["name"]))
        {
            let dependencies = list(&ours["dependencies"]).iter();
            pending.extend(dependencies.filter(|it| it["kind"] != "dev"));
        }
    }
    compiled
}

#[test]
fn cargo_actors_and_plain_cargo_test_compile_no_package_of_the_catalogue() {
    let all = packages();
    let mut catalogue = BTreeSet::new();
    for package in &all {
        if is_in_catalogue(text(&package["manifest_path"]).as_ref()) {
            catalogue.insert(text(&package["name"]));
        }
    }
    assert_eq!(catalogue.len(), PACKAGES.len());
    let defaults = default_packages();
    assert!(defaults.iter().any(|it| it["name"] == "quorate-actors"));
    for package in &defaults {
        let compiled = compiled_for(package, &all);
        assert!(compiled.is_disjoint(&catalogue), "{compiled:?}");
    }
}

#[test]
fn only_the_benchmarks_of_the_catalogue_compile_the_engine() {
    let (all, mut with_engine) = (packages(), Vec::new());
    for package in &all {
        let mut targets = list(&package["targets"]).iter();
        let has_benchmark = targets.any(|it| it["kind"][0] == "bench");
        if has_benchmark && compiled_for(package, &all).contains("quorate-engine") {
            with_engine.push(text(&package["name"]));
        }
    }
    assert_eq!(with_engine, ["quorate-models"]);
}

#[test]
fn the_documented_command_of_an_example_compiles_only_the_packages_that_it_uses() {
    let all = packages();
    let checker = ["quorate-checker", "quorate-engine"];
    let protocols = ["quorate", "quorate-derive"];
    for (file, used) in [
        ("election.rs", checker),
        ("lease.rs", checker),
        ("check_noraft.rs", checker),
        ("own_disk.rs", protocols),
        ("state_machine.rs", protocols),
    ] {
        let source = std::fs::read_to_string(root().join("examples").join(file)).unwrap();
        let (_, arguments) = source.split_once("`cargo run -p ").unwrap();
        let (name, _) = arguments.split_once(' ').unwrap();
        let package = all.iter().find(|it| it["name"] == name).unwrap();
        let mut compiled = compiled_for(package, &all);
        compiled.remove(name);
        assert_eq!(compiled, BTreeSet::from(used), "{file}");
    }
}

#[test]
fn the_plain_models_depend_only_on_the_protocols_and_on_stateright() {
    let packages = packages();
    let plain = packages.iter().find(|it| it["name"] == "quorate-plain");
    let dependencies = list(&plain.unwrap()["dependencies"]).iter();
    let compiled = dependencies.filter(|it| it["kind"] != "dev");
    let names = Vec::from_iter(compiled.map(|it| text(&it["name"])));
    assert_eq!(names, ["quorate", "stateright"]);
}

#[test]
fn the_tests_and_the_example_of_the_checker_compile_no_protocol() {
    let all = packages();
    let checker = all.iter().find(|it| it["name"] == "quorate-checker");
    let compiled = compiled_for(checker.unwrap(), &all);
    assert!(!compiled.contains("quorate"), "{compiled:?}");
}
