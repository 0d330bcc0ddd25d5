//! The commands and flags.

use std::num::{NonZeroU16, NonZeroU32, NonZeroU64, NonZeroUsize};
use std::path::PathBuf;
use std::time::Duration;

use clap::builder::{EnumValueParser, PossibleValue, PossibleValuesParser};
use clap::parser::ValueSource;
use clap::{Arg, ArgAction, ArgMatches, Command, ValueEnum, value_parser};
use itertools::Itertools;

use super::shard::Shard;
use super::{CommandLine, completions, coverage, export, merge, site};
use crate::entry::{Entry, UsageError};
use crate::explorer::hosts::host_name;
use crate::explorer::{DEFAULT_ADDRESS, RunNumbers};
use crate::limits::Limits;
use crate::report::Engine;
use crate::{FingerprintBits, Walks};

const SWARM: &str = "swarm-of-walks";
const FAIL_FAST: &str = "fail-fast";
const DEEP: &str = "deep-tier";
const STATES_MAX: &str = "states-of-search";
pub const STATES_MAX_FLAG: &str = "stop-at-states";
const SHARD: &str = "shard-of-run";
const ALLOWED_HOSTS: &str = "allowed-hosts";
const STATERIGHT: &str = "stateright-page";

/// The output format.
#[derive(Clone, Copy, Debug, Eq, PartialEq, ValueEnum)]
pub enum Format {
    /// Text and tables.
    Table,
    /// One JSON object per line.
    Json,
}

/// The whole command line.
pub fn command(line: &CommandLine) -> Command {
    let mut flags = Vec::from(search_flags());
    flags.retain(|flag| {
        ![FAIL_FAST, SHARD, DEEP, STATES_MAX].contains(&flag.get_id().as_str())
            || !is_taken(line, flag)
    });
    let without_search_flags = |command| without_flags(line, command, &flags);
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
            Arg::new("format")
                .long("format")
                .value_name("FORMAT")
                .help("Output format")
                .global(true)
                .value_parser(EnumValueParser::<Format>::new())
                .default_value("table"),
        )
        .args(&flags)
        .subcommand(without_search_flags(list()))
        .subcommand(check(line))
        .subcommand(mutants(line))
        .subcommand(simulate(line))
        .subcommands(unless_replaced(site::command(line)))
        .subcommands(unless_replaced(merge::command()))
        .subcommands(coverage::is_offered(line).then(|| without_search_flags(coverage::command())))
        .subcommand(without_search_flags(explore(line)))
        .subcommand(without_search_flags(draw(line)))
        .subcommands(unless_replaced(export::command(line)))
        .subcommands((line.commands.iter()).map(|added| without_search_flags(added.command())))
        .subcommands(unless_replaced(completions::command()))
}

/// The flags of the commands that search. They are global, so they may come before the command.
fn search_flags() -> [Arg; 10] {
    let flag = |name: &'static str| Arg::new(name).long(name).global(true);
    [
        flag("threads")
            .help("Worker threads [default: the number of processors]")
            .value_name("COUNT")
            .value_parser(value_parser!(NonZeroU16)),
        flag("memory")
            .help("Stop a search when resident memory has grown by this many MiB")
            .value_name("MIB")
            .value_parser(value_parser!(NonZeroU64))
            .default_value("8192"),
        flag("time")
            .help("Stop each search after this many seconds")
            .value_name("SECONDS")
            .value_parser(value_parser!(NonZeroU64)),
        flag(STATES_MAX)
            .long(STATES_MAX_FLAG)
            .help("Stop each search beyond this many states; with --deep, each cell's search")
            .value_name("COUNT")
            .value_parser(value_parser!(NonZeroUsize)),
        flag("fingerprint")
            .help("Size of a state's fingerprint; more bits make collisions less likely")
            .value_name("BITS")
            .value_parser(["64", "128"])
            .default_value("64"),
        flag("no-property-cache")
            .help("Evaluate every property on every state, without caching results")
            .action(ArgAction::SetTrue),
        flag(FAIL_FAST)
            .help("Stop at the first unexpected verdict")
            .action(ArgAction::SetTrue),
        flag(DEEP)
            .long("deep")
            .help("Also check every combination of features, and larger bounds; takes hours")
            .action(ArgAction::SetTrue),
        flag(SHARD)
            .long("shard")
            .help("Run only part I of N of the instances, mutants or seeds; see `merge`")
            .value_name("I/N")
            .value_parser(value_parser!(Shard)),
        flag("verbose")
            .short('v')
            .help("Print all instances, properties, counterexamples and tables")
            .action(ArgAction::SetTrue),
    ]
}

/// Whether a command or one of its subcommands already has a flag with the same name.
fn has_flag(command: &Command, flag: &Arg) -> bool {
    (command.get_arguments()).any(|own| own.get_long() == flag.get_long())
        || (command.get_subcommands()).any(|command| has_flag(command, flag))
}

/// Whether a model or an added command has a flag with the same name, which takes precedence.
fn is_taken(line: &CommandLine, flag: &Arg) -> bool {
    let added = line.commands.iter().map(|added| added.command());
    let mut commands = (line.models.iter().map(|model| model_command(*model))).chain(added);
    commands.any(|command| has_flag(&command, flag))
}

/// Adds flags to a model's command. A parameter with the same name takes precedence.
fn with_flags(model: Command, flags: impl IntoIterator<Item = Arg>) -> Command {
    flags
        .into_iter()
        .fold(model, |model, flag| match has_flag(&model, &flag) {
            true => model,
            false => model.arg(flag),
        })
}

/// Hides the search flags from the help of a command that refuses them.
fn without_flags(line: &CommandLine, command: Command, search_flags: &[Arg]) -> Command {
    let is_refused = |flag: &Arg| is_refused(line, flag, command.get_name());
    let flags = search_flags.iter().cloned();
    let hidden = flags.filter(|flag| is_refused(flag) && !has_flag(&command, flag));
    let hidden: Vec<Arg> = hidden.map(|flag| flag.hide(true)).collect();
    command.args(hidden)
}

/// Whether a command other than `check`, `mutants` and `simulate` refuses this search flag.
fn is_refused(line: &CommandLine, flag: &Arg, command: &str) -> bool {
    match (command, flag.get_id().as_str()) {
        ("list", "verbose") => false,
        ("explore" | export::NAME | site::NAME, "threads" | "memory" | "time") => {
            line.adds(command)
        }
        _ => true,
    }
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
            Arg::new("verbose")
                .long("verbose")
                .short('v')
                .help("Add bounds, flags, and the property that each mutant violates")
                .action(ArgAction::SetTrue),
        )
}

fn mutants(line: &CommandLine) -> Command {
    let has_actors = |model: &&dyn Entry| model.presentation().actor_instance.is_some();
    Command::new("mutants")
        .about("Check that the model checker finds each planted bug")
        .arg(
            Arg::new("model")
                .value_name("MODEL")
                .help("Check only this model's mutants"),
        )
        .arg(
            Arg::new("mutant")
                .long("mutant")
                .value_name("NAME")
                .help("Check only this mutant"),
        )
        .arg(
            Arg::new("framework")
                .long("framework")
                .value_name("FRAMEWORK")
                .help("Framework that models the environment")
                .value_parser(["system", "actor-model"])
                .default_value("system")
                .hide(!line.models.iter().any(has_actors)),
        )
}

fn check(line: &CommandLine) -> Command {
    let check = Command::new("check").about("Check all models, one model, or one instance");
    let flags = [property_argument(), engine_argument()];
    with_checked_models(line, check.args(&flags), &flags)
}

/// A command that checks all models or one. The model's command also takes these arguments.
pub fn with_checked_models(line: &CommandLine, command: Command, arguments: &[Arg]) -> Command {
    let check = command
        .subcommand_value_name("MODEL")
        .subcommand_help_heading("Models")
        .disable_help_subcommand(true)
        .allow_external_subcommands(true)
        .arg(instance_argument())
        .arg(
            Arg::new("except")
                .long("except")
                .value_name("MODEL")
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
        Arg::new("seeds")
            .long("seeds")
            .value_name("COUNT")
            .help("Number of walks")
            .value_parser(value_parser!(NonZeroU64))
            .default_value("1000"),
        Arg::new("steps")
            .long("steps")
            .value_name("COUNT")
            .help("Maximum number of steps in a walk, over all its branches")
            .value_parser(value_parser!(NonZeroU32))
            .default_value("10000"),
        Arg::new(SWARM)
            .long("swarm")
            .help("Give each walk a random subset of the model's features")
            .action(ArgAction::SetTrue)
            .hide(line.models.iter().all(|model| model.swarm().is_empty())),
    ];
    with_models(line, simulate, &arguments)
}

/// Whether `simulate --swarm` is given.
pub fn wants_swarm(flags: &ArgMatches) -> bool {
    given(flags, SWARM) == Some(&true)
}

/// The requested walks, and the seed of the first.
pub fn walks(flags: &ArgMatches) -> Result<(Walks, u64), UsageError> {
    let count: NonZeroU64 = *flags.get_one("seeds").expect("has a default");
    let steps: NonZeroU32 = *flags.get_one("steps").expect("has a default");
    let seed: u64 = given(flags, "first-seed").copied().unwrap_or(0);
    if seed.checked_add(count.get() - 1).is_none() {
        return Err(UsageError(format!(
            "--seed {seed} with --seeds {count} exceeds the largest seed, {}",
            u64::MAX
        )));
    }
    let walks = Walks {
        count: count.get(),
        steps: steps.get() as usize,
    };
    Ok((walks, seed))
}

fn explore(line: &CommandLine) -> Command {
    let explore = Command::new("explore")
        .about("Step through models and mutants in the browser")
        .subcommand_required(false)
        .arg_required_else_help(false);
    let address = Arg::new("address")
        .long("address")
        .value_name("HOST:PORT")
        .help("Address to listen on; port 0 picks a free port")
        .default_value(DEFAULT_ADDRESS)
        .global(true);
    let stateright = Arg::new(STATERIGHT)
        .long("stateright")
        .help("Serve Stateright's own Explorer; by default it shows the actor model")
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
    with_models(line, explore.arg(address).args(added), &[])
}

/// The values of `explore --allow-host`.
pub fn allowed_hosts(explore: &ArgMatches) -> Vec<String> {
    let hosts = explore.try_get_many(ALLOWED_HOSTS).ok().flatten();
    hosts.into_iter().flatten().cloned().collect()
}

/// Whether `explore --stateright` is given.
pub fn wants_stateright(explore: &ArgMatches) -> bool {
    given(explore, STATERIGHT) == Some(&true)
}

fn draw(line: &CommandLine) -> Command {
    let draw = Command::new("draw")
        .about("Draw a run as a sequence diagram")
        .subcommand_required(true)
        .arg_required_else_help(true);
    let arguments = [
        Arg::new("run")
            .long("run")
            .value_name("NUMBERS")
            .help("The run, as in the Explorer's URL: 0/3/1, or 0/3/1?cycle=1")
            .value_parser(value_parser!(RunNumbers))
            .required(true),
        Arg::new("svg")
            .long("svg")
            .value_name("FILE")
            .help("Write the diagram to this file [default: standard output]")
            .value_parser(value_parser!(PathBuf)),
        Arg::new("width")
            .long("width")
            .value_name("PIXELS")
            .help("Approximate width of the diagram")
            .value_parser(value_parser!(u16))
            .default_value("900"),
        Arg::new("light")
            .long("light")
            .help("Use a light background")
            .action(ArgAction::SetTrue),
    ];
    with_models(line, draw, &arguments)
}

/// A command that opens a model, or a mutant, and takes these arguments.
pub fn with_models(line: &CommandLine, command: Command, arguments: &[Arg]) -> Command {
    let model = |entry: &&dyn Entry| {
        let model = model_command(*entry).arg(instance_argument()).arg(
            Arg::new("mutant")
                .long("mutant")
                .value_name("NAME")
                .help("Use this mutant, in the instance that exposes it"),
        );
        with_flags(model, arguments.iter().cloned())
    };
    command
        .subcommand_value_name("MODEL")
        .subcommand_help_heading("Models")
        .disable_help_subcommand(true)
        .allow_external_subcommands(true)
        .subcommands(line.models.iter().map(model))
}

/// A model by its name, with a flag for each of its parameters.
fn model_command(entry: &dyn Entry) -> Command {
    let heading = "Parameters (these override the instance's)";
    let model = entry.flags(Command::new(entry.name()).next_help_heading(heading));
    // The flags bring a description of their own.
    model
        .about(entry.summary())
        .visible_aliases(entry.presentation().alias)
        .long_about(None)
        .next_help_heading(None)
}

fn instance_argument() -> Arg {
    Arg::new("instance")
        .long("instance")
        .value_name("NAME")
        .help("Use this instance; `list MODEL` prints their names")
}

fn property_argument() -> Arg {
    Arg::new("only-property")
        .long("property")
        .value_name("NAME")
        .help("Check only this property: all or part of its name or title; may be repeated")
        .action(ArgAction::Append)
}

fn engine_argument() -> Arg {
    Arg::new("engine")
        .long("engine")
        .value_name("ENGINE")
        .help("Search engine [default: quorate]")
        .value_parser(EnumValueParser::<Engine>::new())
}

/// Refuses the search flags for a command that does not search, unless the command declares them.
pub fn refuse_search_flags(
    line: &CommandLine,
    matches: &ArgMatches,
    command: &str,
) -> Result<(), UsageError> {
    let is_declared = |flag: &Arg| {
        let mut added = line.commands.iter().map(|added| added.command());
        added.any(|added| added.get_name() == command && has_flag(&added, flag))
    };
    let is_given = |flag: &Arg| {
        let id = flag.get_id().as_str();
        matches.ids().any(|known| known == id)
            && matches.value_source(id) == Some(ValueSource::CommandLine)
    };
    let mut flags = search_flags().into_iter();
    match flags.find(|flag| is_given(flag) && is_refused(line, flag, command) && !is_declared(flag))
    {
        None => Ok(()),
        Some(flag) => Err(UsageError(format!(
            "--{} applies only to check, mutants and simulate, not to '{command}'",
            flag.get_long().expect("every search flag has a long name")
        ))),
    }
}

/// The output format.
pub fn format(matches: &ArgMatches) -> Format {
    *matches.get_one("format").expect("has a default")
}

/// The value of a flag that the command may lack.
pub fn given<'a, T: Clone + Send + Sync + 'static>(
    flags: &'a ArgMatches,
    id: &str,
) -> Option<&'a T> {
    flags.try_get_one(id).ok()?
}

/// Whether `--fail-fast` is given.
pub fn fails_fast(matches: &ArgMatches) -> bool {
    given(matches, FAIL_FAST) == Some(&true)
}

/// Whether `--deep` is given.
pub fn is_deep(matches: &ArgMatches) -> bool {
    given(matches, DEEP) == Some(&true)
}

/// Whether each search must have the machine to itself, because its limits or its size assume that.
pub fn searches_alone(matches: &ArgMatches) -> bool {
    let is_given = |flag| matches.value_source(flag) == Some(ValueSource::CommandLine);
    is_deep(matches) || is_given("memory") || is_given("time")
}

/// Refuses `--deep` and the limit on states where they have no meaning.
pub fn refuse_misplaced(matches: &ArgMatches) -> Result<(), UsageError> {
    let flag = match (is_deep(matches), states_max(matches)) {
        (true, _) => "deep",
        (false, usize::MAX) => return Ok(()),
        (false, _) => STATES_MAX_FLAG,
    };
    let why = match matches.subcommand() {
        None => return Ok(()),
        Some(("check", check))
            if last_given(check, "engine").is_some_and(|it: &Engine| *it != Engine::Quorate) =>
        {
            "needs the default engine: omit --engine".to_owned()
        }
        Some(("check", check)) if is_deep(matches) && !properties(check).is_empty() => {
            "checks all properties: omit --property".to_owned()
        }
        Some(("check", _)) => return Ok(()),
        Some((command, _)) => format!("applies only to check, not to '{command}'"),
    };
    Err(UsageError(format!("--{flag} {why}")))
}

/// The limit on the states of a search.
pub fn states_max(matches: &ArgMatches) -> usize {
    given::<NonZeroUsize>(matches, STATES_MAX).map_or(usize::MAX, |limit| limit.get())
}

/// The value of `--shard`.
pub fn shard(matches: &ArgMatches) -> Option<Shard> {
    given(matches, SHARD).copied()
}

/// The commands and arguments that all shards of a run must share, in a fixed order. The limits of
/// a machine and the flags that only affect the output are left out.
pub fn of_run(line: &CommandLine, matches: &ArgMatches) -> Vec<String> {
    const LOCAL: [&str; 6] = [SHARD, "format", "verbose", "threads", "memory", "time"];
    let root = command(line);
    let (mut names, mut arguments) = (Vec::new(), Vec::new());
    let mut level = Some((&root, matches));
    while let Some((command, flags)) = level {
        for argument in command.get_arguments() {
            let id = argument.get_id().as_str();
            let is_local = names.is_empty() && LOCAL.contains(&id);
            if is_local || flags.value_source(id) != Some(ValueSource::CommandLine) {
                continue;
            }
            let values = flags.get_raw(id).into_iter().flatten();
            let values = values.map(|value| value.to_string_lossy()).join(",");
            arguments.push(match argument.get_long() {
                Some(long) => format!("--{long}={values}"),
                None => values,
            });
        }
        level = flags.subcommand().and_then(|(name, flags)| {
            names.push(name.to_owned());
            Some((command.find_subcommand(name)?, flags))
        });
    }
    if names.is_empty() {
        names.push("check".to_owned());
    }
    [names, arguments].concat()
}

/// The value of a flag of `check`. One after the model's name overrides one before it.
pub fn last_given<'a, T: Clone + Send + Sync + 'static>(
    check: &'a ArgMatches,
    flag: &str,
) -> Option<&'a T> {
    let after = check.subcommand();
    let after = after.and_then(|(_, flags)| given(flags, flag));
    after.or_else(|| check.get_one(flag))
}

/// The values of `--property`, before and after the model's name.
pub fn properties(check: &ArgMatches) -> Vec<&str> {
    let after = check.subcommand().map(|(_, flags)| flags);
    let places = std::iter::once(check).chain(after);
    let values = places.filter_map(|flags| flags.try_get_many::<String>("only-property").ok()?);
    values.flatten().map(String::as_str).collect()
}

/// The values of `--threads`, `--memory` and `--time`.
pub fn limits(matches: &ArgMatches) -> Limits {
    Limits {
        threads: threads(matches),
        memory_max: memory_max(matches),
        time_max: time_max(matches),
    }
}

/// The threads asked for, or as many as the machine has.
pub fn threads(matches: &ArgMatches) -> usize {
    match matches.get_one::<NonZeroU16>("threads") {
        Some(threads) => usize::from(threads.get()),
        None => std::thread::available_parallelism().map_or(1, usize::from),
    }
}

/// The memory limit in bytes.
pub fn memory_max(matches: &ArgMatches) -> usize {
    let mebibytes: NonZeroU64 = *matches.get_one("memory").expect("has a default");
    usize::try_from(mebibytes.get())
        .map_or(usize::MAX, |mebibytes| mebibytes.saturating_mul(1 << 20))
}

/// The time limit.
pub fn time_max(matches: &ArgMatches) -> Option<Duration> {
    let seconds: Option<&NonZeroU64> = matches.get_one("time");
    seconds.map(|seconds| Duration::from_secs(seconds.get()))
}

/// How many bits states are known by.
pub fn fingerprint_bits(matches: &ArgMatches) -> FingerprintBits {
    match matches.get_one::<String>("fingerprint").map(String::as_str) {
        Some("128") => FingerprintBits::Bits128,
        _ => FingerprintBits::Bits64,
    }
}

/// Whether any of the model's own parameters is given.
pub fn has_parameters(entry: &dyn Entry, flags: &ArgMatches) -> bool {
    let command = entry.flags(Command::new(entry.name()));
    command
        .get_arguments()
        .any(|flag| flags.value_source(flag.get_id().as_str()) == Some(ValueSource::CommandLine))
}
