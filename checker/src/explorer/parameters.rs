//! Describes a model's parameters for the form on the Explorer's page.

use clap::{Arg, Command};
use serde::Serialize;
use serde_json::Value;

use crate::families::built::Purpose;
use crate::families::entry::Entry;
use crate::families::selection::Selection;

/// A model parameter whose value is a scalar.
#[derive(Debug, Serialize)]
pub struct Parameter {
    /// The flag, including its leading dashes.
    pub flag: String,
    group: Option<&'static str>,
    help: String,
    pub value: Value,
    /// The possible values, if the flag lists them.
    pub choices: Vec<String>,
}

/// Lists the parameters of the selected model with their values, in declaration order.
pub fn parameters(entry: &dyn Entry, selection: &Selection) -> Vec<Parameter> {
    let presentation = entry.presentation();
    let built = entry.build(selection, Purpose::Explore);
    let values = built.ok().map(|built| built.label.parameters);
    let parameter = |flag: &Arg| {
        let long = flag
            .get_long()
            .filter(|_| flag.get_action().takes_values())?;
        let values = values.as_ref()?;
        let value = (values.get(long.replace('-', "_"))).or(values.get(flag.get_id().as_str()))?;
        let choices = flag.get_value_parser().possible_values();
        let choices = choices.into_iter().flatten();
        (!value.is_array() && !value.is_object()).then(|| Parameter {
            flag: format!("--{long}"),
            group: presentation.group_of_parameter(long),
            help: flag.get_help().map(ToString::to_string).unwrap_or_default(),
            value: value.clone(),
            choices: choices.map(|choice| choice.get_name().to_owned()).collect(),
        })
    };
    entry
        .flags(Purpose::Explore, Command::new(entry.name()))
        .get_arguments()
        .filter_map(parameter)
        .collect()
}
