//! Named instances of a model: parameters, and the flags that set them.

use std::any::TypeId;
use std::ops::Deref;

use clap::{Arg, ArgAction, ArgMatches, Args, Command, FromArgMatches};
use itertools::Itertools;
use serde::Serialize;

pub use crate::reports::listed::Named;
use crate::reports::listed::{InstanceSummary, UsageError};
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
            parameters,
        }
    }
}

impl<P: Serialize> Instance<P> {
    /// Summarises the instance for listings.
    pub fn summary(&self, model: &'static str) -> InstanceSummary {
        InstanceSummary {
            model,
            instance: self.name,
            summary: self.summary,
            flags: self.flags.clone(),
            by_default: self.by_default,
            parameters: json(&self.parameters),
        }
    }
}

/// Adds new parameters `X` to a parameter struct `P` that is already part of the public API.
///
/// Adding a field to a struct with only public fields is a breaking change. Instead, declare new
/// parameters in a `#[non_exhaustive]` struct `X`, and use `Extended<P, X>` as the family's
/// [`Parameters`](crate::entry::Family::Parameters). The flags of both structs form one list, and
/// their fields form one JSON object. `X::default()` should preserve the existing behaviour.
///
/// The two structs must not share a flag or a field name. Their own names must differ too, because
/// clap derives an argument group from each name.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize)]
#[non_exhaustive]
pub struct Extended<P, X> {
    /// The parameters that are already part of the public API.
    #[serde(flatten)]
    pub released: P,
    /// The parameters that were added later.
    #[serde(flatten)]
    pub added: X,
}

impl<P, X> Extended<P, X> {
    /// Combines the original parameters (`released`) with the new ones (`added`). To leave the new
    /// parameters at their defaults, use `From<P>` instead.
    pub fn new(released: P, added: X) -> Self {
        Self { released, added }
    }
}

impl<P, X> Deref for Extended<P, X> {
    type Target = P;

    fn deref(&self) -> &P {
        &self.released
    }
}

impl<P, X: Default> From<P> for Extended<P, X> {
    fn from(released: P) -> Self {
        Self::new(released, X::default())
    }
}

impl<P: FromArgMatches, X: FromArgMatches> FromArgMatches for Extended<P, X> {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let released = P::from_arg_matches(matches)?;
        Ok(Self::new(released, X::from_arg_matches(matches)?))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        self.released.update_from_arg_matches(matches)?;
        self.added.update_from_arg_matches(matches)
    }
}

impl<P: Args, X: Args> Args for Extended<P, X> {
    fn augment_args(command: Command) -> Command {
        X::augment_args(P::augment_args(command))
    }

    fn augment_args_for_update(command: Command) -> Command {
        X::augment_args_for_update(P::augment_args_for_update(command))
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
/// * A name may be followed by words in parentheses, such as `(deep)`. This function ignores them.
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
    let mut instances: Vec<Instance<P>> = Vec::new();
    for line in lines(text) {
        if line.starts_with(' ') {
            let instance = instances.last_mut().expect("flags stand below a name");
            let space = if instance.flags.is_empty() { "" } else { " " };
            instance.flags = format!("{}{space}{}", instance.flags, line.trim());
            continue;
        }
        let (name, _, summary) = heading(line);
        let by_default = !name.ends_with('*');
        instances.push(Instance {
            by_default,
            ..Instance::new(name.trim_end_matches('*'), summary, P::default())
        });
    }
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

fn lines(text: &'static str) -> impl Iterator<Item = &'static str> {
    (text.lines()).filter(|line| !line.starts_with('#') && !line.trim().is_empty())
}

/// Splits a line of the form `NAME (WORDS): PURPOSE` into its three parts. `(WORDS)` is optional.
fn heading(line: &'static str) -> (&'static str, &'static str, &'static str) {
    let (head, summary) = line.split_once(": ").expect("a name, a colon, the purpose");
    let marked = head.strip_suffix(')').and_then(|it| it.split_once(" ("));
    let (name, words) = marked.unwrap_or((head, ""));
    (name, words, summary)
}

/// An instance's search algorithm, and whether `--deep` includes the instance.
#[doc(hidden)]
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Placement {
    pub instance: &'static str,
    /// Whether `--deep` checks this instance in addition to the default ones.
    pub is_deep: bool,
    /// The search algorithm, or `None` for the plain exhaustive search.
    pub search: Option<Search>,
}

/// Parses the markers `deep`, `subsumption` and `merging` in a list of instances (see
/// [`read_instances`]). Markers follow the name, as in `large* (deep, merging): five servers`.
///
/// # Panics
///
/// If a marker is unknown. The text is compiled into the program, so this is a bug.
#[doc(hidden)]
pub fn read_placements(text: &'static str) -> Vec<Placement> {
    let placement = |(name, words, _): (&'static str, &str, _)| {
        let mut placed = Placement {
            instance: name.trim_end_matches('*'),
            is_deep: false,
            search: None,
        };
        for word in words.split_terminator(", ") {
            match word {
                "deep" => placed.is_deep = true,
                "subsumption" => placed.search = Some(Search::Subsumption),
                "merging" => placed.search = Some(Search::Merging),
                _ => panic!("instance {name}: '{word}' is not deep, subsumption or merging"),
            }
        }
        placed
    };
    let headings = lines(text).filter(|line| !line.starts_with(' '));
    headings.map(heading).map(placement).collect()
}

/// The name of the default instance. If no instance has this name, the first instance is used.
pub const DEFAULT: &str = "default";

/// Returns the instance called `name`.
///
/// # Errors
///
/// If `instances` has no such instance.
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
pub fn json<P: Serialize>(parameters: &P) -> serde_json::Value {
    serde_json::to_value(parameters).expect("parameters are plain data")
}

/// Overrides parameters with the given flags.
///
/// # Errors
///
/// If a flag is invalid.
pub fn with_flags<P: Args>(mut parameters: P, flags: &ArgMatches) -> Result<P, UsageError> {
    match parameters.update_from_arg_matches(flags) {
        Ok(()) => Ok(parameters),
        Err(error) => Err(UsageError(error.to_string())),
    }
}

fn name_with_changes<P: Serialize>(instance: &Instance<P>, parameters: &P) -> String {
    let own = json(&instance.parameters);
    let all = json(parameters);
    let all = all.as_object().into_iter().flatten();
    let changed = all.filter(|(parameter, value)| own[parameter.as_str()] != **value);
    let name = std::iter::once(instance.name.to_owned());
    let changed = changed.map(|(parameter, value)| format!("{parameter}={value}"));
    name.chain(changed).join(" ")
}

/// Identifies an instance for a report. Each overridden parameter is appended to the instance's
/// name as `name=value`.
pub fn named<P: Serialize>(model: &'static str, instance: &Instance<P>, parameters: &P) -> Named {
    (
        model,
        name_with_changes(instance, parameters),
        json(parameters),
    )
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[derive(Args, Clone, Debug, Default, PartialEq, Serialize)]
    struct Released {
        /// Servers
        #[arg(long, value_name = "COUNT")]
        servers: u8,
        /// Whether messages are lost
        #[arg(long, action = ArgAction::Set)]
        lossy: bool,
    }

    #[derive(Args, Clone, Debug, Default, PartialEq, Serialize)]
    #[non_exhaustive]
    struct Added {
        /// Learners
        #[arg(long)]
        learners: u8,
    }

    type Both = Extended<Released, Added>;

    fn parser<P: Args>() -> Command {
        P::augment_args_for_update(Command::new("model").no_binary_name(true))
    }

    #[test]
    fn extended_parameters_keep_the_released_flags_and_append_the_added_ones() {
        let flags = |command: Command| {
            let flags = command.get_arguments();
            flags.map(|flag| format!("{flag:?}")).collect_vec()
        };
        let mut both = flags(parser::<Both>());
        let added = both.pop().expect("there are flags");
        assert_eq!(both, flags(parser::<Released>()));
        assert!(added.contains("learners"), "{added}");
    }

    #[test]
    fn extended_parameters_keep_the_released_json_fields_in_one_flat_object() {
        let released = Released {
            servers: 3,
            lossy: true,
        };
        let mut expected = json(&released);
        expected["learners"] = json!(0);
        assert_eq!(json(&Both::from(released)), expected);
    }

    #[test]
    fn a_released_instance_has_the_same_values_and_the_added_defaults() {
        let text = "small: few servers\n    --servers 2 --lossy true";
        let released = read_instances::<Released>(text).remove(0).parameters;
        assert_eq!(read_instances::<Both>(text)[0].parameters, released.into());
    }

    #[test]
    fn a_flag_of_either_part_changes_only_its_parameter_and_appears_in_the_name() {
        let text = "small: few servers\n    --servers 2 --lossy true --learners 1";
        let instance = read_instances::<Both>(text).remove(0);
        let changed = |flags: [&str; 2]| {
            let flags = parser::<Both>().get_matches_from(flags);
            let parameters = with_flags(instance.parameters.clone(), &flags).expect("valid flags");
            let (_, name, json) = named("model", &instance, &parameters);
            (name, json)
        };
        let added = json!({ "servers": 2, "lossy": true, "learners": 4 });
        assert_eq!(
            changed(["--learners", "4"]),
            ("small learners=4".into(), added)
        );
        let released = json!({ "servers": 5, "lossy": true, "learners": 1 });
        assert_eq!(
            changed(["--servers", "5"]),
            ("small servers=5".into(), released)
        );
    }

    #[test]
    fn extended_parameters_are_parsed_from_a_complete_command_line() {
        let parser = Both::augment_args(Command::new("model").no_binary_name(true));
        let flags = parser.get_matches_from("--learners 1 --servers 3 --lossy true".split(' '));
        let released = Released {
            servers: 3,
            lossy: true,
        };
        let expected = Both::new(released, Added { learners: 1 });
        assert_eq!(
            Both::from_arg_matches(&flags).expect("valid flags"),
            expected
        );
    }
}
