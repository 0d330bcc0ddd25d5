//! The checker's own flags, and the commands that use each of them.

use std::num::{NonZeroU16, NonZeroU32, NonZeroU64, NonZeroUsize};
use std::path::PathBuf;

use clap::builder::{EnumValueParser, IntoResettable, ValueParser};
use clap::parser::ValueSource;
use clap::{Arg, ArgAction, ArgMatches, value_parser};

use super::program::Format;
use super::subcommand::Verb::{
    self, Check, Draw, Explore, Export, List, Mutants, Sample, Simulate,
};
use crate::explorer::hosts::host_name;
use crate::families::entry::SEARCH_HEADING;
use crate::reports::address::{DEFAULT_ADDRESS, RunNumbers};
use crate::search::{Engine, Search};

/// A flag of the checker.
pub struct Flag {
    pub definition: Arg,
    /// The commands on which the flag has an effect.
    pub verbs: &'static [Verb],
}

/// The id of the flag with this long name. Its dashes keep it apart from a model's ids.
fn id(name: &str) -> String {
    format!("--{name}")
}

/// The value of a flag, or `None` if it is unset or the command lacks it.
pub fn value<'a, T: Clone + Send + Sync + 'static>(
    matches: &'a ArgMatches,
    name: &str,
) -> Option<&'a T> {
    matches.try_get_one(&id(name)).ok()?
}

/// The values of a flag that may be repeated.
pub fn values(matches: &ArgMatches, name: &str) -> Vec<String> {
    let all = matches.try_get_many(&id(name)).ok().flatten();
    all.into_iter().flatten().cloned().collect()
}

/// Whether the user has given the flag, even with its default value.
pub fn is_given(matches: &ArgMatches, name: &str) -> bool {
    let id = id(name);
    matches.ids().any(|known| *known == *id)
        && matches.value_source(&id) == Some(ValueSource::CommandLine)
}

pub fn is_set(matches: &ArgMatches, name: &str) -> bool {
    value(matches, name) == Some(&true)
}

fn flag(name: &'static str, verbs: &'static [Verb], help: &'static str) -> Flag {
    let definition = Arg::new(name).long(&name[2..]).help(help);
    Flag {
        definition: definition.action(ArgAction::SetTrue),
        verbs,
    }
}

impl Flag {
    fn changed(mut self, change: impl FnOnce(Arg) -> Arg) -> Self {
        self.definition = change(self.definition);
        self
    }

    fn taking(self, name: &'static str, parser: impl IntoResettable<ValueParser>) -> Self {
        self.changed(|it| (it.action(ArgAction::Set).value_name(name)).value_parser(parser))
    }

    fn repeated(self) -> Self {
        self.changed(|it| it.action(ArgAction::Append))
    }

    fn by_default(self, value: &'static str) -> Self {
        self.changed(|it| it.default_value(value))
    }

    /// Only `--help` lists the flag, and `-h` does not.
    fn rare(self) -> Self {
        self.changed(|it| it.hide_short_help(true))
    }
}

/// All flags, in the order of the help.
pub fn all() -> Vec<Flag> {
    let mut all = Vec::new();
    for (heading, flags) in [
        ("Selection", of_selection()),
        ("Walks", of_walks()),
        ("Explorer", of_explorer()),
        (SEARCH_HEADING, of_search()),
        (SEARCH_HEADING, of_limits()),
        ("Output", of_output()),
    ] {
        let flags = flags.into_iter();
        all.extend(flags.map(|flag| flag.changed(|it| it.help_heading(heading))));
    }
    all
}

fn of_selection() -> Vec<Flag> {
    let text = || value_parser!(String);
    vec![
        flag(
            "--instance",
            &[Check, Simulate, Sample, Explore, Draw, Export],
            "Begin with the flags of this instance; `list MODEL` prints the names",
        )
        .taking("NAME", text()),
        flag(
            "--mutant",
            &[Check, Mutants, Simulate, Sample, Explore, Draw, Export],
            "Plant this bug, by default at a size that shows it; `list MODEL` prints the names",
        )
        .taking("NAME", text()),
        flag(
            "--property",
            &[Check, Export],
            "Check only this property: all or part of its name or title; may be repeated",
        )
        .taking("NAME", text())
        .repeated(),
        flag(
            "--safety",
            &[Check],
            "Check only safety properties and witnesses",
        )
        .rare(),
        flag(
            "--liveness",
            &[Check, Explore, Draw, Export],
            "Add the flags that a check of liveness needs, and print them",
        )
        .rare(),
        flag(
            "--deep",
            &[Check],
            "Add the sizes that take minutes to the default checks",
        )
        .rare(),
        flag(
            "--except",
            &[Check, Mutants],
            "Leave out this model; may be repeated",
        )
        .taking("MODEL", text())
        .repeated()
        .rare(),
        flag(
            "--run",
            &[Draw, Export],
            "The run, as in the Explorer's URL: 0/3/1, or 0/3/1?cycle=1",
        )
        .taking("NUMBERS", value_parser!(RunNumbers)),
    ]
}

fn of_walks() -> Vec<Flag> {
    vec![
        flag(
            "--seed",
            &[Simulate],
            "Seed of the first walk; each further walk takes the next number",
        )
        .taking("NUMBER", value_parser!(u64))
        .by_default("0"),
        flag(
            "--seeds",
            &[Simulate],
            "Number of walks [default: 1000, or as many as fit into --time]",
        )
        .taking("COUNT", value_parser!(NonZeroU64)),
        flag(
            "--steps",
            &[Simulate],
            "Maximum number of steps in a walk, over all its branches or until it stabilises",
        )
        .taking("COUNT", value_parser!(NonZeroU32))
        .rare(),
        flag(
            "--witnesses",
            &[Simulate],
            "Fail unless each witness occurs in this many walks, and all walks reach their goals",
        )
        .taking("COUNT", value_parser!(u64))
        .rare(),
    ]
}

fn of_explorer() -> Vec<Flag> {
    vec![
        flag(
            "--address",
            &[Explore],
            "The address to serve; port 0 takes a free one",
        )
        .taking("HOST:PORT", value_parser!(String))
        .by_default(DEFAULT_ADDRESS),
        flag(
            "--quorate",
            &[Explore],
            "Open Quorate's page instead of Stateright's",
        ),
        flag(
            "--stateright",
            &[Explore],
            "Open Stateright's page, which is the default for one model",
        )
        .rare(),
        flag(
            "--allow-host",
            &[Explore],
            "Also accept requests for this host name; may be repeated",
        )
        .taking("NAME", host_name)
        .repeated()
        .rare(),
    ]
}

fn of_search() -> Vec<Flag> {
    vec![
        flag("--engine", &[Check], "The checker that searches the model")
            .taking("ENGINE", EnumValueParser::<Engine>::new())
            .by_default("quorate"),
        flag(
            "--confirm-liveness",
            &[Check],
            "With --engine stateright, also confirm the worst case of each liveness property",
        )
        .rare(),
        flag(
            "--search",
            &[Check, Mutants],
            "The kind of search; a model that subsumption does not apply to gets the full one",
        )
        .taking("KIND", EnumValueParser::<Search>::new())
        .by_default("auto")
        .rare(),
        flag(
            "--fingerprint",
            &[Check, Mutants, Simulate],
            "Size of a state's fingerprint; more bits make collisions less likely",
        )
        .taking("BITS", ["64", "128"])
        .by_default("64")
        .rare(),
        flag(
            "--fail-fast",
            &[Check, Mutants, Simulate],
            "Stop at the first unexpected violation",
        )
        .rare(),
    ]
}

fn of_limits() -> Vec<Flag> {
    const SEARCHING: &[Verb] = &[Check, Mutants, Simulate, Explore, Export];
    vec![
        flag("--time", SEARCHING, "Stop each search after this time")
            .taking("SECONDS", value_parser!(NonZeroU64)),
        flag(
            "--memory",
            SEARCHING,
            "Stop each search at this much memory, or near a limit of the system [default: 8192]",
        )
        .taking("MIB", value_parser!(NonZeroU64))
        .rare(),
        flag(
            "--stop-at-states",
            &[Check],
            "Stop each search of Quorate's engine beyond this many states",
        )
        .taking("COUNT", value_parser!(NonZeroUsize))
        .rare(),
        flag(
            "--threads",
            SEARCHING,
            "Worker threads [default: the number of processors]",
        )
        .taking("COUNT", value_parser!(NonZeroU16))
        .rare(),
    ]
}

fn of_output() -> Vec<Flag> {
    let file = || value_parser!(PathBuf);
    vec![
        format(),
        flag(
            "--verbose",
            &[Check, List, Mutants, Simulate],
            "Print more, such as each check as it ends, and the effects of each step of a run",
        )
        .changed(|it| it.short('v')),
        flag(
            "--list",
            &[Check, Mutants],
            "Print the command of each check, one on each line, and run none",
        )
        .rare(),
        flag(
            "--worst-run",
            &[Check],
            "Print the slowest run of each liveness property that holds",
        )
        .rare(),
        flag(
            "--svg",
            &[Check, Simulate, Draw],
            "Draw the run as a sequence diagram in this file",
        )
        .taking("FILE", file()),
        flag("--width", &[Draw], "Approximate width of the diagram")
            .taking("PIXELS", value_parser!(u16))
            .by_default("900"),
        flag("--light", &[Draw], "Use a light background"),
        flag(
            "--itf",
            &[Export],
            "Write the trace to this file [default: standard output]",
        )
        .taking("FILE", file()),
    ]
}

/// `--format`, which the commands that a program adds have too.
pub fn format() -> Flag {
    flag(
        "--format",
        &[Check, List, Mutants, Simulate, Sample],
        "The form of the output",
    )
    .taking("FORMAT", EnumValueParser::<Format>::new())
    .by_default("table")
}
