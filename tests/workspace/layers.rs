//! Each layer of the checker and of the nodes imports only from the layers below it.

use std::fs;
use std::path::Path;

const CHECKER: [&str; 6] = [
    "properties",
    "search",
    "reports",
    "families",
    "explorer",
    "cli",
];
const SYSTEM: [&str; 7] = [
    "environment",
    "ids",
    "processes",
    "model",
    "reductions",
    "actors",
    "checks",
];

const NODE: [&str; 17] = [
    "locks",
    "small_file",
    "environment",
    "backoff",
    "compatibility",
    "network_error",
    "tls",
    "storage",
    "transport",
    "window",
    "pending",
    "runtime",
    "deployment",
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
        let mut paths = line.split("crate::").skip(1);
        !line.starts_with("//")
            && paths.any(|path| !allowed.contains(&path.split([':', ';', ')']).next().unwrap()))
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
        forbidden_paths(&module, &layers[..=place])
    };
    layers.iter().enumerate().flat_map(of_layer).collect()
}

#[test]
fn each_layer_imports_only_from_the_layers_below_it() {
    assert_eq!(upward_imports("models/checker", &CHECKER), [""; 0]);
    assert_eq!(upward_imports("models/system", &SYSTEM), [""; 0]);
    assert_eq!(upward_imports("node", &NODE), [""; 0]);
}

#[test]
fn with_two_layers_swapped_their_imports_are_reported() {
    let mut layers = CHECKER;
    layers.swap(0, 1);
    let imports = upward_imports("models/checker", &layers);
    assert!(!imports.is_empty());
    assert!(
        imports.iter().all(|it| it.contains("crate::properties")),
        "{imports:#?}"
    );
}
