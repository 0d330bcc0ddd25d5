//! The packages of the workspace, as Cargo describes them.

use std::path::Path;
use std::process::Command;

use quorate_test_support::succeeds;
use serde_json::Value;

pub fn root() -> &'static Path {
    let tests = Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap();
    tests.parent().unwrap()
}

fn metadata() -> Value {
    let mut cargo = Command::new(env!("CARGO"));
    cargo.args(["metadata", "--no-deps", "--offline", "--format-version=1"]);
    serde_json::from_str(&succeeds(cargo.current_dir(root()))).unwrap()
}

pub fn packages() -> Vec<Value> {
    list(&metadata()["packages"]).to_vec()
}

/// The packages that plain Cargo commands select in the root.
pub fn default_packages() -> Vec<Value> {
    let metadata = metadata();
    let ids = list(&metadata["workspace_default_members"]);
    let all = list(&metadata["packages"]).iter();
    all.filter(|it| ids.contains(&it["id"])).cloned().collect()
}

pub fn list(value: &Value) -> &[Value] {
    value.as_array().unwrap()
}

pub fn text(value: &Value) -> &str {
    value.as_str().unwrap()
}
