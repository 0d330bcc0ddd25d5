//! The reports of single runs.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use anyhow::{Context, Result};
use quorate_simulation::{Outcome, Plan};
use serde_json::{Value, json};

use crate::atomic_file;
use crate::output::{Format, note};

pub(super) fn by_name<T>(map: &BTreeMap<impl ToString, T>) -> BTreeMap<String, &T> {
    map.iter()
        .map(|(key, value)| (key.to_string().replace(' ', "-"), value))
        .collect()
}

pub(super) fn to_json(kind: &str, plan: &Plan, outcome: &Outcome) -> Value {
    json!({
        "type": kind,
        "seed": plan.seed,
        "protocol": plan.protocol.name(),
        "faults": Vec::from_iter(plan.faults.keys()),
        "trace": format!("{:016x}", outcome.digest),
        "violations": by_name(&outcome.violations),
    })
}

pub(super) fn failure(
    plan: &Plan,
    outcome: &Outcome,
    directory: &Path,
    format: Format,
) -> Result<()> {
    let (text, json) = describe(plan, outcome, directory);
    format.print(text, json)
}

/// Writes the history of a failure, and returns its report as text and as JSON.
pub(super) fn describe(plan: &Plan, outcome: &Outcome, directory: &Path) -> (String, Value) {
    let file = directory.join(format!("{}-{}.ndjson", plan.protocol.name(), plan.seed));
    let created = fs::create_dir_all(directory)
        .with_context(|| format!("cannot create {}", directory.display()));
    let (mut text, mut json) = (plan.report(outcome), to_json("failure", plan, outcome));
    // The failure is reported even if its history cannot be written.
    match created.and_then(|()| write_history(outcome, &file)) {
        Ok(()) => {
            text += &format!(
                "\nThe file for `cargo catalogue history` is {}",
                file.display()
            );
            json["history"] = file.to_string_lossy().into();
        }
        Err(error) => note(format_args!("quorate: {error:#}")),
    }
    (text, json)
}

pub(super) fn write_history(outcome: &Outcome, file: &Path) -> Result<()> {
    let mut lines = Vec::new();
    outcome.history.write(&mut lines)?;
    let written = atomic_file::write(file, &lines);
    written.with_context(|| format!("cannot write {}", file.display()))
}
