//! Converts between a model's parameters and the flags that set them.

use std::any::TypeId;

use clap::builder::Resettable;
use clap::{Arg, ArgAction, ArgMatches, Args, Command};
use itertools::Itertools;
use serde_json::Value;

use super::selection::Flags;
use crate::reports::summaries::UsageError;

/// Adds a flag for each parameter. A boolean flag without a value means `true`.
pub(crate) fn parameter_flags<P: Args>(command: Command) -> Command {
    P::augment_args_for_update(command).mut_args(with_optional_true)
}

fn with_optional_true(flag: Arg) -> Arg {
    let is_boolean = flag.get_value_parser().type_id() == TypeId::of::<bool>();
    if !is_boolean || !matches!(flag.get_action(), ArgAction::Set) || flag.is_positional() {
        return flag;
    }
    flag.num_args(0..=1)
        .default_missing_value("true")
        .hide_possible_values(true)
}

/// Clap would reset the parameter of an absent flag to the flag's default, or a switch to `false`.
fn without_default(flag: Arg) -> Arg {
    let flag = flag.default_value(Resettable::Reset);
    let when_given = match flag.get_action() {
        ArgAction::SetTrue => "true",
        ArgAction::SetFalse => "false",
        _ => return flag,
    };
    flag.action(ArgAction::Set)
        .value_parser(clap::value_parser!(bool))
        .num_args(0..=1)
        .default_missing_value(when_given)
}

impl Flags {
    /// Changes the parameters that these flags name, and no others.
    ///
    /// # Errors
    ///
    /// If a flag is invalid.
    pub fn apply_to<P: Args>(&self, mut parameters: P) -> Result<P, UsageError> {
        if !self.is_empty() {
            let matches = self.matches(parameter_flags::<P>(Command::new("model")))?;
            parameters.update_from_arg_matches(&matches)?;
        }
        Ok(parameters)
    }

    fn matches(&self, parser: Command) -> Result<ArgMatches, UsageError> {
        self.parse(&mut parser.mut_args(without_default))
    }

    /// These flags give the parameters `from`. Returns the flags that give `to` instead. Both are
    /// JSON objects, whose keys are the ids of `parser`'s flags.
    pub(crate) fn changed(&self, parser: &Command, from: &Value, to: &Value) -> Self {
        let mut flags = self.clone();
        for flag in parser.get_arguments() {
            let id = flag.get_id().as_str();
            if from[id] == to[id] {
                continue;
            }
            let name = format!("--{}", flag.get_long().unwrap_or(id));
            flags = flags.without([name.as_str()]);
            if flag.get_action().takes_values() && !to[id].is_null() {
                flags.push(name, vec![as_argument(&to[id])]);
            } else if to[id] == true {
                flags.push(name, Vec::new());
            }
        }
        flags
    }
}

/// Commas separate the items of a list, and the fields of a struct.
fn as_argument(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        Value::Array(items) => items.iter().map(as_argument).join(","),
        Value::Object(fields) => fields.values().map(as_argument).join(","),
        Value::Null | Value::Bool(_) | Value::Number(_) => value.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use serde::Serialize;
    use serde_json::json;

    use super::*;

    #[derive(Args, Clone, Debug, Default, PartialEq, Serialize)]
    struct Cluster {
        #[arg(long, default_value_t = 3)]
        servers: u8,
        #[arg(long)]
        deployed: bool,
        #[arg(long, action = ArgAction::Set)]
        lossy: bool,
        #[arg(long, value_delimiter = ',')]
        owners: Vec<u8>,
    }

    fn large() -> Cluster {
        Cluster {
            servers: 5,
            deployed: true,
            lossy: true,
            owners: vec![1, 2],
        }
    }

    #[test]
    fn a_flag_changes_only_its_parameter_although_others_have_defaults() {
        let changed = Flags::of_text("--lossy false").apply_to(large()).unwrap();
        let expected = Cluster {
            lossy: false,
            ..large()
        };
        assert_eq!(changed, expected);
    }

    #[test]
    fn the_flags_between_two_values_turn_one_into_the_other() {
        let parser = parameter_flags::<Cluster>(Command::new("model"));
        let (small, large) = (json!(Cluster::default()), json!(large()));
        let flags = Flags::default().changed(&parser, &small, &large);
        assert_eq!(
            flags.joined(),
            ["--servers=5", "--deployed", "--lossy=true", "--owners=1,2"]
        );
        assert_eq!(json!(flags.apply_to(Cluster::default()).unwrap()), large);
        assert!(!flags.changed(&parser, &large, &small).has("--deployed"));
    }
}
