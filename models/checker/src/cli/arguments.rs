//! What the command line understands.

use std::num::{NonZeroU16, NonZeroU32, NonZeroU64};
use std::path::PathBuf;
use std::time::Duration;

use clap::builder::{EnumValueParser, PossibleValuesParser};
use clap::parser::ValueSource;
use clap::{Arg, ArgAction, ArgMatches, Command, ValueEnum, value_parser};

use super::CommandLine;
use crate::entry::{Entry, UsageError};
use crate::explorer::{DEFAULT_ADDRESS, RunNumbers};
use crate::report::Engine;
use crate::{FingerprintBits, Walks};

/// How to report.
#[derive(Clone, Copy, Debug, Eq, PartialEq, ValueEnum)]
pub enum Format {
    /// Tables, for people.
    Table,
    /// One JSON object a line.
    Json,
}

/// The whole command line.
pub fn command(line: &CommandLine) -> Command {
    Command::new(line.name)
        .bin_name(line.name)
        .version(line.version)
        .about(line.about)
        .long_about(format!(
            "{}.\n\n\
             Without a command it checks the default instances of every model.\n\n\
             Exit codes: 0 every claim came out as expected, 1 not as expected, 2 wrong usage, \
             3 not exhausted.",
            line.about
        ))
        .disable_help_subcommand(true)
        .arg(
            Arg::new("format")
                .long("format")
                .help("How to report")
                .global(true)
                .value_parser(EnumValueParser::<Format>::new())
                .default_value("table"),
        )
        .arg(
            Arg::new("threads")
                .long("threads")
                .help("Worker threads [default: as many as the machine has]")
                .global(true)
                .value_name("COUNT")
                .value_parser(value_parser!(NonZeroU16)),
        )
        .arg(
            Arg::new("memory")
                .long("memory")
                .help("Growth of resident memory at which a search stops, in MiB")
                .global(true)
                .value_name("MIB")
                .value_parser(value_parser!(NonZeroU64))
                .default_value("8192"),
        )
        .arg(
            Arg::new("time")
                .long("time")
                .help("Seconds after which the search of an instance stops [default: none]")
                .global(true)
                .value_name("SECONDS")
                .value_parser(value_parser!(NonZeroU64)),
        )
        .arg(
            Arg::new("fingerprint")
                .long("fingerprint")
                .help("Bits that a state is known by: two states with equal ones are taken for one")
                .global(true)
                .value_name("BITS")
                .value_parser(["64", "128"])
                .default_value("64"),
        )
        .arg(
            Arg::new("no-property-cache")
                .long("no-property-cache")
                .help("Evaluate every property on every state, without caching results")
                .global(true)
                .action(ArgAction::SetTrue),
        )
        .arg(
            Arg::new("verbose")
                .long("verbose")
                .short('v')
                .help("Tell every instance, claim and assumption, and a run for each claim that fails")
                .global(true)
                .action(ArgAction::SetTrue),
        )
        .subcommand(
            Command::new("list")
                .about("Lists models, or one model's instances and mutants")
                .arg(
                    Arg::new("model")
                        .value_name("MODEL")
                        .help("This model's instances and mutants"),
                ),
        )
        .subcommand(check(line))
        .subcommand(
            Command::new("mutants")
                .about("Looks for each mutant: a bug that survives is a failure")
                .arg(
                    Arg::new("model")
                        .value_name("MODEL")
                        .help("Only this model's"),
                )
                .arg(
                    Arg::new("mutant")
                        .long("mutant")
                        .value_name("NAME")
                        .help("Only this mutant"),
                ),
        )
        .subcommand(simulate(line))
        .subcommand(explore(line))
        .subcommand(draw(line))
        .subcommands(line.commands.iter().map(|added| added.command()))
}

fn check(line: &CommandLine) -> Command {
    let check = Command::new("check")
        .about("Checks one model, or all: the default instances, or one named or described")
        .subcommand_value_name("MODEL")
        .subcommand_help_heading("Models")
        .disable_help_subcommand(true)
        .allow_external_subcommands(true)
        .arg(instance_argument())
        .arg(engine_argument())
        .arg(
            Arg::new("except")
                .long("except")
                .value_name("MODEL")
                .help("Not this model, if all are checked; may be given several times")
                .action(ArgAction::Append)
                .value_parser(PossibleValuesParser::new(
                    line.models.iter().map(|model| model.name()),
                )),
        );
    let model = |entry: &&dyn Entry| {
        model_command(*entry)
            .arg(instance_argument())
            .arg(engine_argument())
    };
    check.subcommands(line.models.iter().map(model))
}

fn simulate(line: &CommandLine) -> Command {
    let simulate = Command::new("simulate")
        .about("Takes random walks through a model that is too large to be searched")
        .long_about(
            "Takes random walks through a model that is too large to be searched, or through a mutant.\n\n\
             Exit codes: 0 no walk refutes a claim, 1 one does or the model panicked, 2 wrong usage. For a mutant 0 means that it was found.",
        )
        .subcommand_required(true)
        .arg_required_else_help(true);
    let arguments = [
        Arg::new("seeds")
            .long("seeds")
            .value_name("COUNT")
            .help("How many walks, each with a seed of its own")
            .value_parser(value_parser!(NonZeroU64))
            .default_value("1000"),
        Arg::new("steps")
            .long("steps")
            .value_name("COUNT")
            .help("The most steps of a walk, in all its branches")
            .value_parser(value_parser!(NonZeroU32))
            .default_value("10000"),
    ];
    with_models(line, simulate, &arguments)
}

/// The walks asked for.
pub fn walks(flags: &ArgMatches) -> Walks {
    let count: NonZeroU64 = *flags.get_one("seeds").expect("has a default");
    let steps: NonZeroU32 = *flags.get_one("steps").expect("has a default");
    Walks {
        count: count.get(),
        steps: steps.get() as usize,
    }
}

fn explore(line: &CommandLine) -> Command {
    let explore = Command::new("explore")
        .about("Serves a model, or a mutant, in the browser; all others can be opened there")
        .subcommand_required(false)
        .arg_required_else_help(false);
    let address = Arg::new("address")
        .long("address")
        .value_name("HOST:PORT")
        .help("Where to serve; port 0 takes a free one")
        .default_value(DEFAULT_ADDRESS)
        .global(true);
    with_models(line, explore.arg(address), &[])
}

fn draw(line: &CommandLine) -> Command {
    let draw = Command::new("draw")
        .about("Draws a run as a sequence diagram")
        .subcommand_required(true)
        .arg_required_else_help(true);
    let arguments = [
        Arg::new("run")
            .long("run")
            .value_name("NUMBERS")
            .help("The run, as the address of the Explorer has it: 0/3/1, or 0/3/1?cycle=1")
            .value_parser(value_parser!(RunNumbers))
            .required(true),
        Arg::new("svg")
            .long("svg")
            .value_name("FILE")
            .help("Where to write the picture [default: standard output]")
            .value_parser(value_parser!(PathBuf)),
        Arg::new("width")
            .long("width")
            .value_name("PIXELS")
            .help("About how wide the picture is")
            .value_parser(value_parser!(u16))
            .default_value("900"),
        Arg::new("light")
            .long("light")
            .help("On a light ground")
            .action(ArgAction::SetTrue),
    ];
    with_models(line, draw, &arguments)
}

/// A command that opens a model, or a mutant, and takes these arguments.
fn with_models(line: &CommandLine, command: Command, arguments: &[Arg]) -> Command {
    let model = |entry: &&dyn Entry| {
        model_command(*entry)
            .arg(instance_argument())
            .arg(
                Arg::new("mutant")
                    .long("mutant")
                    .value_name("NAME")
                    .help("This mutant, in the instance that shows it"),
            )
            .args(arguments)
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
    let heading = "Parameters, in place of the instance's own";
    let model = entry.flags(Command::new(entry.name()).next_help_heading(heading));
    // The flags bring a description of their own.
    model
        .about(entry.summary())
        .long_about(None)
        .next_help_heading(None)
}

fn instance_argument() -> Arg {
    Arg::new("instance")
        .long("instance")
        .value_name("NAME")
        .help("A named instance; see 'list'")
}

fn engine_argument() -> Arg {
    Arg::new("engine")
        .long("engine")
        .help("Which search visits the states; Stateright's cannot check properties of steps and of fair runs [default: quorate]")
        .value_parser(EnumValueParser::<Engine>::new())
}

/// Refuses flags of searches, of a command that searches no state space.
pub fn refuse_search_flags(matches: &ArgMatches, command: &str) -> Result<(), UsageError> {
    let flags = [
        "threads",
        "memory",
        "time",
        "fingerprint",
        "no-property-cache",
        "verbose",
    ];
    let is_given = |flag: &&str| matches.value_source(flag) == Some(ValueSource::CommandLine);
    match flags.into_iter().find(is_given) {
        None => Ok(()),
        Some(flag) => Err(UsageError(format!(
            "--{flag} is about searches, and '{command}' searches no state space: leave it out"
        ))),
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

/// The models that are left out.
pub fn except(check: &ArgMatches) -> Vec<&str> {
    let except = check.get_many::<String>("except");
    except.into_iter().flatten().map(String::as_str).collect()
}
