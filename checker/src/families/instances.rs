//! Named instances of a model: parameters, and the flags that set them.

use std::any::TypeId;

use clap::{Arg, ArgAction, Args, Command};
use itertools::Itertools;
use serde::Serialize;

use super::selection::Flags;
pub use crate::reports::summaries::Named;
use crate::reports::summaries::{InstanceSummary, UsageError};
use crate::search::Search;

/// A named set of parameter values for a model.
#[derive(Clone, Debug)]
pub struct Instance<P> {
    /// The instance's name.
    pub name: &'static str,
    /// The purpose of the instance, in a line.
    pub summary: &'static str,
    /// The flags that override the default parameters. `Instance::new` leaves this empty.
    pub flags: String,
    /// Whether this instance is checked when the user names no instance.
    pub by_default: bool,
    /// Whether `--deep` checks this instance in addition to the default ones.
    pub is_deep: bool,
    /// The search that the instance uses unless the user chooses one. `None` is the full search.
    pub search: Option<Search>,
    /// The instance's parameters.
    pub parameters: P,
}

impl<P> Instance<P> {
    /// Creates an instance that is checked by default.
    pub fn new(name: &'static str, summary: &'static str, parameters: P) -> Self {
        Self {
            name,
            summary,
            flags: String::new(),
            by_default: true,
            is_deep: false,
            search: None,
            parameters,
        }
    }
}

impl<P: Serialize> Instance<P> {
    /// Summarises the instance for listings.
    #[doc(hidden)]
    pub fn summary(&self, model: &'static str) -> InstanceSummary {
        InstanceSummary {
            model,
            instance: self.name,
            summary: self.summary,
            flags: self.flags.clone(),
            by_default: self.by_default,
            is_deep: self.is_deep,
            parameters: json(&self.parameters),
        }
    }
}

/// Adds a flag for each parameter. A boolean flag without a value means `true`.
pub(crate) fn parameter_flags<P: Args>(command: Command) -> Command {
    P::augment_args_for_update(command).mut_args(with_optional_true)
}

fn with_optional_true(flag: Arg) -> Arg {
    let is_boolean = flag.get_value_parser().type_id() == TypeId::of::<bool>();
    match is_boolean && matches!(flag.get_action(), ArgAction::Set) && !flag.is_positional() {
        true => flag
            .num_args(0..=1)
            .default_missing_value("true")
            .hide_possible_values(true),
        false => flag,
    }
}

/// Parses a list of instances.
///
/// * An instance begins with a line `NAME: PURPOSE`.
/// * The indented lines below it hold flags that override the default parameters.
/// * An instance with `*` after its name is checked only on request.
/// * A name may be followed by markers in parentheses, as in `large* (deep, subsumption)`. `deep` sets
///   [`Instance::is_deep`], and `subsumption` sets [`Instance::search`].
/// * A line that begins with `#` is a comment.
///
/// ```text
/// # Elections alone
/// election: servers elect leaders
///     --terms 3 --commands 0
/// large-election*: the same, for a patient reader
///     --terms 4 --commands 0
/// ```
///
/// # Panics
///
/// If a line is malformed.
pub fn read_instances<P: Args + Clone + Default>(text: &'static str) -> Vec<Instance<P>> {
    let mut instances = read_headings::<P>(text);
    let mut parser = parameter_flags::<P>(Command::new("instance").no_binary_name(true));
    for instance in &mut instances {
        let flags = instance.flags.split_whitespace();
        let matches = parser.try_get_matches_from_mut(flags);
        let updated =
            matches.and_then(|matches| instance.parameters.update_from_arg_matches(&matches));
        updated.unwrap_or_else(|error| panic!("instance {}: {error}", instance.name));
    }
    instances
}

/// Like [`read_instances`], but leaves the flags as text, and the parameters at their defaults.
#[doc(hidden)]
pub fn read_headings<P: Default>(text: &'static str) -> Vec<Instance<P>> {
    let mut instances: Vec<Instance<P>> = Vec::new();
    let is_content = |line: &&str| !line.starts_with('#') && !line.trim().is_empty();
    for line in text.lines().filter(is_content) {
        if line.starts_with(' ') {
            let instance = instances.last_mut().expect("flags stand below a name");
            let space = if instance.flags.is_empty() { "" } else { " " };
            instance.flags = format!("{}{space}{}", instance.flags, line.trim());
            continue;
        }
        instances.push(of_heading(line));
    }
    instances
}

/// Reads a line of the form `NAME (MARKERS): PURPOSE`, in which `(MARKERS)` is optional.
fn of_heading<P: Default>(line: &'static str) -> Instance<P> {
    let (head, summary) = line.split_once(": ").expect("a name, a colon, the purpose");
    let marked = head.strip_suffix(')').and_then(|it| it.split_once(" ("));
    let (name, markers) = marked.unwrap_or((head, ""));
    let mut instance = Instance::new(name.trim_end_matches('*'), summary, P::default());
    instance.by_default = !name.ends_with('*');
    for marker in markers.split_terminator(", ") {
        match marker {
            "deep" => instance.is_deep = true,
            "subsumption" => instance.search = Some(Search::Subsumption),
            _ => panic!("instance {name}: '{marker}' is neither deep nor subsumption"),
        }
    }
    instance
}

/// The name of the default instance. If no instance has this name, the first instance is used.
pub const DEFAULT: &str = "default";

/// Returns the instance called `name`.
///
/// # Errors
///
/// If `instances` has no such instance.
#[doc(hidden)]
pub fn instance<P>(
    model: &str,
    name: &str,
    mut instances: Vec<Instance<P>>,
) -> Result<Instance<P>, UsageError> {
    let named = instances.iter().position(|instance| instance.name == name);
    match named.or_else(|| (name == DEFAULT && !instances.is_empty()).then_some(0)) {
        Some(place) => Ok(instances.swap_remove(place)),
        None => {
            let known = instances.iter().map(|instance| instance.name);
            Err(UsageError::unknown(
                &format!("instance of {model}"),
                name,
                known,
            ))
        }
    }
}

/// Serialises parameters as a JSON object.
pub(crate) fn json<P: Serialize>(parameters: &P) -> serde_json::Value {
    serde_json::to_value(parameters).expect("parameters are plain data")
}

/// Overrides parameters with the given flags.
///
/// # Errors
///
/// If a flag is invalid.
pub(crate) fn with_flags<P: Args>(mut parameters: P, flags: &Flags) -> Result<P, UsageError> {
    if !flags.is_empty() {
        let matches = flags.parse(&mut parameter_flags::<P>(Command::new("model")))?;
        parameters.update_from_arg_matches(&matches)?;
    }
    Ok(parameters)
}

/// Identifies an instance for a report. Each overridden parameter is appended to the instance's
/// name as `name=value`.
pub(crate) fn name_with_changes<P: Serialize>(instance: &Instance<P>, parameters: &P) -> String {
    let own = json(&instance.parameters);
    let all = json(parameters);
    let all = all.as_object().into_iter().flatten();
    let changed = all.filter(|(parameter, value)| own[parameter.as_str()] != **value);
    let name = std::iter::once(instance.name.to_owned());
    let changed = changed.map(|(parameter, value)| format!("{parameter}={value}"));
    name.chain(changed).join(" ")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[derive(Args, Clone, Default, Serialize)]
    struct Cluster {
        #[arg(long)]
        servers: u8,
        #[arg(long, action = ArgAction::Set)]
        lossy: bool,
    }

    #[test]
    fn a_flag_changes_only_its_parameter_and_appears_in_the_name() {
        let instance = read_instances::<Cluster>("small: few\n    --servers 2 --lossy").remove(0);
        let flags = Flags::of_text("--servers 5");
        let parameters = with_flags(instance.parameters.clone(), &flags).expect("valid flags");
        assert_eq!(name_with_changes(&instance, &parameters), "small servers=5");
        assert_eq!(json(&parameters), json!({ "servers": 5, "lossy": true }));
    }
}
