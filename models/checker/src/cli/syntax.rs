//! The commands and flags.

use std::num::{NonZeroU16, NonZeroU32, NonZeroU64, NonZeroUsize};
use std::path::PathBuf;

use clap::builder::{EnumValueParser, PossibleValue, PossibleValuesParser};
use clap::{Arg, ArgAction, Command, value_parser};
use clap_complete::Shell;

use super::line::{CommandLine, Format};
use super::model_help::with_parameters;
use crate::explorer::hosts::host_name;
use crate::families::entry::Entry;
use crate::reports::address::{DEFAULT_ADDRESS, RunNumbers};
use crate::search::{Engine, Search};

pub(crate) const COMPLETIONS: &str = "completions";
pub(crate) const EXPORT: &str = "export";

pub(crate) const DEEP: &str = "deep-tier";
pub(crate) const FAIL_FAST: &str = "fail-fast";
pub const STATES_MAX: &str = "states-of-search";
pub const STATES_MAX_FLAG: &str = "stop-at-states";
pub(crate) const SEARCH: &str = "kind-of-search";
pub(crate) const LIVENESS: &str = "with-liveness";
pub(crate) const CONFIRM_LIVENESS: &str = "stateright-on-liveness";
pub(crate) const ALLOWED_HOSTS: &str = "allowed-hosts";
pub(crate) const STATERIGHT: &str = "stateright-page";

/// The help of `--confirm-liveness`.
pub const CONFIRM_LIVENESS_HELP: &str =
    "With --engine stateright, also confirm the worst case of each liveness property";

/// The heading under which the help lists the flags that control a search.
const SEARCH_OPTIONS: &str = "Search options";

/// The commands of `line`.
pub fn command(line: &CommandLine) -> Command {
    let mut flags = Vec::from(limit_flags());
    flags.extend(search_flags());
    flags.retain(|flag| {
        ![FAIL_FAST, STATES_MAX, SEARCH].contains(&flag.get_id().as_str()) || !is_taken(line, flag)
    });
    let has_deep = |model: &&dyn Entry| model.instances().iter().any(|it| it.is_deep);
    if line.models.iter().any(has_deep) {
        flags.push(
            search_flag(DEEP)
                .long("deep")
                .help("Also check the larger instances")
                .action(ArgAction::SetTrue),
        );
    }
    flags.push(
        search_flag("verbose")
            .short('v')
            .help("Print all instances, properties, counterexamples and tables")
            .action(ArgAction::SetTrue),
    );
    let without_search_flags = |command| without_flags(command, &flags);
    let unless_replaced =
        |command: Command| (!line.adds(command.get_name())).then(|| without_search_flags(command));
    Command::new(line.name)
        .bin_name(line.name)
        .version(line.version)
        .about(line.about)
        .long_about(format!(
            "{}.\n\n\
             Without a command, it checks the default instances of every model.\n\n\
             Exit status:\n  \
             0  every verdict is the expected one\n  \
             1  a verdict is unexpected\n  \
             2  usage error\n  \
             3  a search did not finish, or a property is undecided",
            line.about
        ))
        .disable_help_subcommand(true)
        .arg(
            option("format", "FORMAT")
                .help("Output format")
                .global(true)
                .value_parser(EnumValueParser::<Format>::new())
                .default_value("table"),
        )
        .args(&flags)
        .subcommand(without_search_flags(list()))
        .subcommand(check(line))
        .subcommand(mutants())
        .subcommand(simulate(line))
        .subcommand(without_search_flags(explore(line)))
        .subcommand(without_search_flags(draw(line)))
        .subcommands(unless_replaced(export(line)))
        .subcommands((line.commands.iter()).map(|added| without_search_flags(added.command())))
        .subcommands(unless_replaced(completions()))
}

/// A flag that controls a search. It is global, so it may precede the subcommand.
pub fn search_flag(name: &'static str) -> Arg {
    Arg::new(name)
        .long(name)
        .global(true)
        .help_heading(SEARCH_OPTIONS)
}

/// The search flags that `explore` and `export` accept too.
pub fn limit_flags() -> [Arg; 3] {
    [
        search_flag("threads")
            .help("Worker threads [default: the number of processors]")
            .value_name("COUNT")
            .value_parser(value_parser!(NonZeroU16)),
        search_flag("memory")
            .help("Stop a search when resident memory has grown by this many MiB")
            .long_help(
                "Stop a search when resident memory has grown by this many MiB. On Linux, a \
                 search also stops near the limit of ulimit, a container or the machine",
            )
            .value_name("MIB")
            .value_parser(value_parser!(NonZeroU64))
            .default_value("8192"),
        search_flag("time")
            .help("Stop each search after this many seconds")
            .value_name("SECONDS")
            .value_parser(value_parser!(NonZeroU64)),
    ]
}

fn search_flags() -> [Arg; 4] {
    [
        search_flag(STATES_MAX)
            .long(STATES_MAX_FLAG)
            .help("Stop each search beyond this many states")
            .value_name("COUNT")
            .value_parser(value_parser!(NonZeroUsize)),
        search_flag(SEARCH)
            .long("search")
            .help("Kind of search; a model that subsumption does not apply to gets the full one")
            .value_name("KIND")
            .value_parser(EnumValueParser::<Search>::new())
            .default_value("auto"),
        search_flag("fingerprint")
            .help("Size of a state's fingerprint; more bits make collisions less likely")
            .value_name("BITS")
            .value_parser(["64", "128"])
            .default_value("64"),
        search_flag(FAIL_FAST)
            .help("Stop at the first unexpected violation")
            .action(ArgAction::SetTrue),
    ]
}

/// Whether `command` or one of its subcommands has a flag with the same long name as `flag`.
fn has_flag(command: &Command, flag: &Arg) -> bool {
    (command.get_arguments()).any(|own| own.get_long() == flag.get_long())
        || (command.get_subcommands()).any(|command| has_flag(command, flag))
}

/// Whether a model or a custom command defines a flag with the same name as `flag`. If so, the
/// built-in `flag` is left out.
fn is_taken(line: &CommandLine, flag: &Arg) -> bool {
    let added = line.commands.iter().map(|added| added.command());
    let mut commands = (line.models.iter().map(|model| model_command(*model))).chain(added);
    commands.any(|command| has_flag(&command, flag))
}

fn with_flags(model: Command, flags: impl IntoIterator<Item = Arg>) -> Command {
    flags
        .into_iter()
        .fold(model, |model, flag| match has_flag(&model, &flag) {
            true => model,
            false => model.arg(flag),
        })
}

/// Makes `command` refuse each search flag that it does not define itself. Its help omits them.
fn without_flags(command: Command, search_flags: &[Arg]) -> Command {
    let refused = search_flags.iter().filter(|flag| !has_flag(&command, flag));
    let hidden: Vec<Arg> = refused.map(|flag| flag.clone().hide(true)).collect();
    command.args(hidden)
}

/// Whether `without_flags` has added this flag to its command.
pub(crate) fn is_refused(flag: &Arg) -> bool {
    flag.is_hide_set() && flag.get_help_heading() == Some(SEARCH_OPTIONS)
}

/// A flag that takes a value. Its id is its long name.
pub fn option(name: &'static str, value_name: &'static str) -> Arg {
    Arg::new(name).long(name).value_name(value_name)
}

/// A flag without a value. Its id is its long name.
fn switch(name: &'static str) -> Arg {
    Arg::new(name).long(name).action(ArgAction::SetTrue)
}

fn list() -> Command {
    Command::new("list")
        .about("List the models, or one model's instances and mutants")
        .arg(
            Arg::new("model")
                .value_name("MODEL")
                .help("List this model's instances and mutants"),
        )
        .arg(
            switch("verbose")
                .short('v')
                .help("Add bounds, flags, and the property that each mutant violates"),
        )
}

fn mutants() -> Command {
    Command::new("mutants")
        .about("Check that the model checker finds each planted bug")
        .arg(
            Arg::new("model")
                .value_name("MODEL")
                .help("Check only this model's mutants"),
        )
        .arg(option("mutant", "NAME").help("Check only this mutant"))
}

fn check(line: &CommandLine) -> Command {
    let check = Command::new("check").about("Check all models, one model, or one instance");
    let safety = Arg::new("only-safety")
        .long("safety")
        .help("Check only safety properties and witnesses")
        .action(ArgAction::SetTrue);
    let mut flags = vec![
        liveness_argument(),
        safety,
        property_argument(),
        engine_argument(),
    ];
    let confirm_liveness = Arg::new(CONFIRM_LIVENESS)
        .long("confirm-liveness")
        .help(CONFIRM_LIVENESS_HELP)
        .action(ArgAction::SetTrue);
    if !is_taken(line, &confirm_liveness) {
        flags.push(confirm_liveness);
    }
    with_checked_models(line, check.args(&flags), &flags)
}

/// Adds a subcommand for each model to `command`. Each subcommand accepts `arguments`. If the user
/// names no model, `command` checks all models.
pub fn with_checked_models(line: &CommandLine, command: Command, arguments: &[Arg]) -> Command {
    let check = command
        .subcommand_value_name("MODEL")
        .subcommand_help_heading("Models")
        .disable_help_subcommand(true)
        .allow_external_subcommands(true)
        .arg(instance_argument())
        .arg(
            option("except", "MODEL")
                .help("Skip this model when all are checked; may be repeated")
                .action(ArgAction::Append)
                .value_parser(PossibleValuesParser::new((line.models.iter()).map(
                    |model| PossibleValue::new(model.name()).aliases(model.presentation().alias),
                ))),
        );
    let model = |entry: &&dyn Entry| {
        let flags = [instance_argument()]
            .into_iter()
            .chain(arguments.iter().cloned());
        with_flags(model_command(*entry), flags)
    };
    check.subcommands(line.models.iter().map(model))
}

fn simulate(line: &CommandLine) -> Command {
    let simulate = Command::new("simulate")
        .about("Take random walks through a model that is too large to check")
        .long_about(
            "Take random walks through a model that is too large to check, or through a mutant.\n\n\
             A walk of an actor model has lasting faults. Under partial synchrony it then stabilises, \
             and waits for the liveness goals. Other walks check no liveness.\n\n\
             Exit status:\n  \
             0  no walk found an unexpected violation; with --mutant, a walk found it\n  \
             1  a walk found an unexpected violation, or the model panicked\n  \
             2  usage error\n  \
             3  with --mutant, no walk found it",
        )
        .subcommand_required(true)
        .arg_required_else_help(true);
    let arguments = [
        Arg::new("first-seed")
            .long("seed")
            .value_name("NUMBER")
            .help("Seed of the first walk; each further walk takes the next number")
            .value_parser(value_parser!(u64))
            .default_value("0"),
        option("seeds", "COUNT")
            .help("Number of walks")
            .value_parser(value_parser!(NonZeroU64))
            .default_value("1000"),
        option("steps", "COUNT")
            .help("Maximum number of steps in a walk, over all its branches or until it stabilises")
            .value_parser(value_parser!(NonZeroU32))
            .default_value("10000"),
    ];
    with_models(line, simulate, &arguments)
}

fn explore(line: &CommandLine) -> Command {
    let explore = Command::new("explore")
        .about("Step through models and mutants in the browser")
        .subcommand_required(false)
        .arg_required_else_help(false);
    let address = option("address", "HOST:PORT")
        .help("Address to listen on; port 0 picks a free port")
        .default_value(DEFAULT_ADDRESS)
        .global(true);
    let stateright = Arg::new(STATERIGHT)
        .long("stateright")
        .help("Serve Stateright's own Explorer")
        .action(ArgAction::SetTrue)
        .global(true);
    let allowed_hosts = Arg::new(ALLOWED_HOSTS)
        .long("allow-host")
        .value_name("NAME")
        .help("Also accept requests for this host name; may be repeated")
        .value_parser(host_name)
        .action(ArgAction::Append)
        .global(true);
    let added = [stateright, allowed_hosts].into_iter();
    let added = added.filter(|flag| !is_taken(line, flag));
    // Accept the flags of `check`, so that a user can replace `check` with `explore` in a command.
    let unused = [property_argument(), engine_argument()].map(|flag| flag.hide(true));
    let flags = [&[liveness_argument()][..], &unused].concat();
    let explore = explore
        .arg(address)
        .args(added)
        .arg(instance_argument())
        .args(limit_flags());
    with_models(line, explore.args(&flags), &flags)
}

fn draw(line: &CommandLine) -> Command {
    let draw = Command::new("draw")
        .about("Draw a run as a sequence diagram")
        .subcommand_required(true)
        .arg_required_else_help(true);
    let arguments = [
        option("run", "NUMBERS")
            .help("The run, as in the Explorer's URL: 0/3/1, or 0/3/1?cycle=1")
            .value_parser(value_parser!(RunNumbers))
            .required(true),
        option("svg", "FILE")
            .help("Write the diagram to this file [default: standard output]")
            .value_parser(value_parser!(PathBuf)),
        option("width", "PIXELS")
            .help("Approximate width of the diagram")
            .value_parser(value_parser!(u16))
            .default_value("900"),
        switch("light").help("Use a light background"),
        liveness_argument(),
    ];
    with_models(line, draw, &arguments)
}

fn with_models(line: &CommandLine, command: Command, arguments: &[Arg]) -> Command {
    let model = |entry: &&dyn Entry| {
        let model = model_command(*entry)
            .arg(instance_argument())
            .arg(option("mutant", "NAME").help("Use this mutant, in the instance that exposes it"));
        with_flags(model, arguments.iter().cloned())
    };
    command
        .subcommand_value_name("MODEL")
        .subcommand_help_heading("Models")
        .disable_help_subcommand(true)
        .allow_external_subcommands(true)
        .subcommands(line.models.iter().map(model))
}

fn model_command(entry: &dyn Entry) -> Command {
    // Adding the flags overwrites the description, so set the description afterwards.
    with_parameters(entry)
        .about(entry.summary())
        .visible_aliases(entry.presentation().alias)
        .long_about(None)
}

fn instance_argument() -> Arg {
    option("instance", "NAME").help("Use this instance; `list MODEL` prints their names")
}

fn liveness_argument() -> Arg {
    Arg::new(LIVENESS)
        .long("liveness")
        .help("Add the assumptions that a check of liveness needs, and print them")
        .action(ArgAction::SetTrue)
}

fn property_argument() -> Arg {
    Arg::new("only-property")
        .long("property")
        .value_name("NAME")
        .help("Check only this property: all or part of its name or title; may be repeated")
        .action(ArgAction::Append)
}

fn engine_argument() -> Arg {
    option("engine", "ENGINE")
        .help("Search engine [default: quorate]")
        .value_parser(EnumValueParser::<Engine>::new())
}

fn completions() -> Command {
    let shell = Arg::new("shell")
        .value_name("SHELL")
        .help("The shell that loads the script")
        .value_parser(value_parser!(Shell))
        .required(true);
    Command::new(COMPLETIONS)
        .about("Print a completion script for a shell")
        .arg(shell)
}

fn export(line: &CommandLine) -> Command {
    let export = Command::new(EXPORT)
        .about("Export a counterexample in the Informal Trace Format of Apalache and Quint")
        .subcommand_required(true)
        .arg_required_else_help(true);
    let arguments = [
        Arg::new("exported-run")
            .long("run")
            .value_name("NUMBERS")
            .help("Export this run, as in the Explorer's URL [default: search for a violation]")
            .value_parser(value_parser!(RunNumbers)),
        Arg::new("exported-property")
            .long("property")
            .value_name("NAME")
            .help("Search for a violation of this property: all or part of its name or title"),
        Arg::new("exported-file")
            .long("itf")
            .value_name("FILE")
            .help("Write the trace to this file [default: standard output]")
            .value_parser(value_parser!(PathBuf)),
        liveness_argument(),
    ];
    with_models(line, export.args(limit_flags()), &arguments)
}
