//! Chooses the checks of `check MODEL` without a size.

use itertools::Itertools;
use serde_json::Value;

use super::finished::parse;
use crate::command::arguments::Command;
use crate::selection::{Model, Row};

/// The checks, each of which is one search or one set of random runs.
pub struct Plan {
    /// The default size. A variant that lists its own checks has none.
    pub main: Option<Row>,
    /// The sizes that lose writes, if the default size cannot.
    smaller: Vec<Row>,
    /// The checks whose reports are printed only if they do not pass.
    pub further: Vec<Row>,
}

impl Plan {
    /// `model` has its default size.
    pub fn by_default(model: &Model) -> Self {
        let (main, smaller) = model.searches(true);
        let main = row_of(&main, model);
        let mut further = Row::of_model(main.model);
        further.retain(|row| row.command() != main.command());
        Self {
            main: Some(main),
            smaller: smaller.iter().map(|size| row_of(size, model)).collect(),
            further,
        }
    }

    /// The plan of a variant that lists the flags of its `checks`.
    pub fn listed(model: &Model, checks: &[String]) -> Result<Self, String> {
        if checks.is_empty() {
            return Err("`Variant::checks` lists no check".to_owned());
        }
        let mut further = Vec::new();
        for check in checks {
            let mut flags = check.split_whitespace().join(" ");
            if !flags.contains("--lost-writes") {
                flags += " --lost-writes=lazy";
            }
            let row = Row::as_given(model.names().command, flags);
            validate(&row, model).map_err(|why| {
                let why = why.lines().next().unwrap_or_default();
                let why = why.trim_start_matches("error: ");
                format!("the check \"{check}\" of `Variant::checks` is invalid: {why}")
            })?;
            if !further.contains(&row) {
                further.push(row);
            }
        }
        Ok(Self {
            main: None,
            smaller: Vec::new(),
            further,
        })
    }

    /// The checks whose reports are always printed, in the order of those reports.
    pub fn reported(&self) -> Vec<Row> {
        [self.main.as_slice(), &self.smaller].concat()
    }

    /// All checks but the main one, in the order in which they start. The smaller sizes come first,
    /// because their counterexamples are the easiest to read.
    pub fn others(&self) -> Vec<Row> {
        [&self.smaller[..], &self.further].concat()
    }
}

/// The check of `size`, with a flag for each parameter in which it differs from `default`.
fn row_of(size: &Model, default: &Model) -> Row {
    let (parameters, defaults) = (size.parameters(), default.parameters());
    let mut flags = Vec::new();
    for (name, value) in parameters.as_object().expect("parameters have names") {
        let flag = name.replace('_', "-");
        match value {
            _ if *value == defaults[name] => {}
            Value::Bool(true) => flags.push(format!("--{flag}")),
            Value::String(word) => flags.push(format!("--{flag}={word}")),
            number => flags.push(format!("--{flag}={number}")),
        }
    }
    if size.disks().is_none() {
        flags.push("--lost-writes=none".to_owned());
    }
    Row::as_given(size.names().command, flags.join(" "))
}

/// Refuses a listed check before any search begins.
fn validate(row: &Row, variant: &Model) -> Result<(), String> {
    // These flags apply to the whole run, or would print something that a list has no place for.
    const OF_PROGRAM: [&str; 9] = [
        "threads",
        "time",
        "memory",
        "format",
        "verbose",
        "list",
        "svg",
        "deep",
        "worst-run",
    ];
    for word in row.flags.split([' ', '=']) {
        if word
            .strip_prefix("--")
            .is_some_and(|it| OF_PROGRAM.contains(&it))
        {
            return Err(format!("{word} belongs on the command line"));
        }
    }
    let (arguments, _) = parse(&row.command(), variant.rules())?;
    let Some(Command::Check {
        model: Some(model),
        search,
    }) = arguments.command
    else {
        unreachable!("the row is a check of a model");
    };
    search.validate(&model)
}
