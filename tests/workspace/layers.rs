//! Each layer of the checker and of the nodes imports only from the layers below it, and the files
//! of a package do not import each other in a cycle.

mod catalogue;
mod imports;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use crate::metadata::{list, packages, text};

const CHECKER: [&str; 5] = ["reports", "families", "explorer", "cli", "builder"];
const ENGINE: [&str; 3] = ["properties", "search", "check"];

const NODE: [&str; 28] = [
    "compiled",
    "links",
    "locks",
    "small_file",
    "environment",
    "advice",
    "alert",
    "panics",
    "values",
    "layout",
    "schema",
    "backoff",
    "compatibility",
    "cluster_name",
    "network_error",
    "tls",
    "storage",
    "transport",
    "window",
    "pending",
    "runtime",
    "log_service",
    "deployment",
    "state_machine",
    "key_value",
    "ledger",
    "registers",
    "replication",
];

/// The lines below `path` that name an item of the crate outside the allowed layers. A re-export
/// of the crate's root counts as outside. Comments and unit tests may name anything.
fn forbidden_paths(path: &Path, allowed: &[&str]) -> Vec<String> {
    if path.is_dir() {
        let entries = fs::read_dir(path).unwrap().map(|it| it.unwrap().path());
        return entries
            .flat_map(|it| forbidden_paths(&it, allowed))
            .collect();
    }
    if path.extension().is_none_or(|it| it != "rs") || path.ends_with("tests.rs") {
        return Vec::new();
    }
    let is_forbidden = |line: &&str| {
        let mut paths = (line.split("crate::").skip(1)).flat_map(|it| match it.strip_prefix('{') {
            Some(list) => list.split(", ").collect(),
            None => vec![it],
        });
        let is_allowed =
            |it: &str| allowed.contains(&it.split([':', ';', ')', '}']).next().unwrap());
        !line.starts_with("//") && !paths.all(is_allowed)
    };
    let text = fs::read_to_string(path).unwrap();
    let lines = text.lines().take_while(|line| *line != "mod tests {");
    let lines = lines.map(str::trim).filter(is_forbidden);
    lines
        .map(|line| format!("{}: {line}", path.display()))
        .collect()
}

fn upward_imports(package: &str, layers: &[&str]) -> Vec<String> {
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("../{package}/src"));
    let of_layer = |(place, layer)| {
        let folder = source.join(layer);
        let file = folder.with_extension("rs");
        let module = if folder.is_dir() { folder } else { file };
        // The checker's root imports the engine's layers.
        let below = if package == "checker" {
            &ENGINE[..2]
        } else {
            &[]
        };
        // Every layer may use the macro `tell`, which imports nothing.
        forbidden_paths(&module, &[&["tell"], below, &layers[..=place]].concat())
    };
    layers.iter().enumerate().flat_map(of_layer).collect()
}

#[test]
fn each_layer_imports_only_from_the_layers_below_it() {
    assert_eq!(upward_imports("checker", &CHECKER), [""; 0]);
    assert_eq!(upward_imports("checker/engine", &ENGINE), [""; 0]);
    assert_eq!(upward_imports("node", &NODE), [""; 0]);
}

#[test]
fn with_two_layers_swapped_their_imports_are_reported() {
    let mut layers = ENGINE;
    layers.swap(0, 1);
    let imports = upward_imports("checker/engine", &layers);
    assert!(!imports.is_empty());
    assert!(
        imports.iter().all(|it| it.contains("crate::properties")),
        "{imports:#?}"
    );
}

/// The text of the Rust files below `directory`, by `prefix` and their relative paths.
fn sources(directory: &Path, prefix: &str) -> BTreeMap<String, String> {
    let mut files = BTreeMap::new();
    for entry in fs::read_dir(directory).unwrap().map(Result::unwrap) {
        let name = format!("{prefix}{}", entry.file_name().display());
        // `benches/peers` may have a build directory.
        if entry.path().is_dir() && entry.file_name() != "target" {
            files.extend(sources(&entry.path(), &format!("{name}/")));
        } else if name.ends_with(".rs") && entry.file_name() != "tests.rs" {
            files.insert(name, fs::read_to_string(entry.path()).unwrap());
        }
    }
    files
}

/// The strongly connected components of the imports, each as a list of files.
fn cycles(files: &BTreeMap<String, String>) -> BTreeSet<String> {
    let imports = imports::between(files);
    let reachable_from = |file| {
        let (mut reached, mut pending) = (BTreeSet::new(), vec![file]);
        while let Some(file) = pending.pop() {
            let targets = imports.get(file).into_iter().flatten().copied();
            pending.extend(targets.filter(|target| reached.insert(*target)));
        }
        (file, reached)
    };
    let reachable: BTreeMap<_, _> = imports.keys().copied().map(reachable_from).collect();
    let component = |(file, reached): (&&str, &BTreeSet<&str>)| {
        let leads_back = |other: &&str| reachable.get(other).is_some_and(|it| it.contains(file));
        Vec::from_iter(reached.iter().copied().filter(leads_back)).join(", ")
    };
    let components = reachable.iter().map(component);
    components.filter(|files| !files.is_empty()).collect()
}

fn cycles_of_the_workspace() -> BTreeSet<String> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let manifest = fs::read_to_string(root.join("Cargo.toml")).unwrap();
    let (_, members) = manifest.split_once("\nmembers = [").unwrap();
    let (members, _) = members.split_once(']').unwrap();
    let mut all = BTreeSet::new();
    for package in members.split('"').skip(1).step_by(2) {
        let source = root.join(package).join("src");
        if source.is_dir() {
            let cycles = cycles(&sources(&source, "")).into_iter();
            all.extend(cycles.map(|files| format!("{package}/src: {files}")));
        }
    }
    all
}

#[test]
fn no_files_import_each_other_in_a_cycle() {
    assert_eq!(cycles_of_the_workspace(), BTreeSet::new());
}

/// The cycles of a crate in which `a/x.rs` imports `b/mod.rs`, which imports `a/y.rs`.
fn cycles_with_y(text: &str) -> Vec<String> {
    let files = [
        ("lib.rs", "mod a; mod b; mod c;"),
        ("a.rs", "mod x; mod y; pub use self::{x::X, y::Y};"),
        ("a/x.rs", "use crate::b::B;"),
        ("a/y.rs", text),
        ("b/mod.rs", "use super::a::y::Y;"),
        ("c.rs", "use crate::a::x::X;"),
    ];
    let files = files.map(|(file, text)| (file.to_owned(), text.to_owned()));
    Vec::from_iter(cycles(&files.into()))
}

#[test]
fn each_form_of_import_closes_a_cycle() {
    for text in [
        "use super::x::X;",
        "pub(crate) use crate::a::x::*;",
        "use super::super::a::x as other;",
        "use super::{Z as W, x::{self}};",
        "use crate::{\n    Z,\n    a::{\n        x::{W, X},\n    },\n};",
        "fn f<'a>(_: &'a u8) { g('\"', '\\'', \"\\\"//\", super::x::f::<u8>()) }",
        "mod inner { use super::super::x::X; }",
        "#[cfg(test)] mod tests { fn f() {} } use super::x::X;",
    ] {
        assert_eq!(cycles_with_y(text), ["a/x.rs, a/y.rs, b/mod.rs"], "{text}");
    }
}

#[test]
fn comments_strings_unit_tests_and_enclosing_modules_close_no_cycle() {
    for text in [
        "/// [`super::x::X`]\n/* use super::x::X; */",
        r##"const TEXT: [&str; 2] = ["super::x::X", r#"" super::x::X"#];"##,
        "#[cfg(test)] mod tests { use crate::a::x::X; }",
        "use super::X;",
        "mod inner { use super::x::X; }",
        "use other::x::X;",
    ] {
        assert_eq!(cycles_with_y(text), [""; 0], "{text}");
    }
}

#[test]
fn a_cycle_that_is_planted_in_a_package_is_reported() {
    let mut files = sources(&Path::new(env!("CARGO_MANIFEST_DIR")).join("../src"), "");
    *files.get_mut("consistency/minimise/mod.rs").unwrap() += "use super::judge::judge;";
    let expected = "consistency/judge.rs, consistency/minimise/mod.rs";
    assert_eq!(Vec::from_iter(cycles(&files)), [expected]);
}

#[test]
fn the_shared_presentation_imports_no_model() {
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("../models/catalogue/src");
    let imports = |path| forbidden_paths(&source.join(path), &["presentation"]);
    assert_eq!(imports("presentation"), [""; 0]);
    assert!(
        imports("catalogue.rs")
            .iter()
            .any(|it| it.contains("crate::main_protocols"))
    );
}

#[test]
fn the_model_of_actors_does_not_import_its_erasure() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let files = sources(&root.join("checker/engine/src"), "");
    let imports = imports::between(&files);
    let count = |from: &str, to: &str| {
        let own = imports.iter().filter(|it| it.0.contains(from));
        own.flat_map(|it| it.1).filter(|it| it.contains(to)).count()
    };
    assert_eq!(count("actors/model/", "actors/erased/"), 0);
    assert_ne!(count("actors/erased/", "actors/model/"), 0);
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
