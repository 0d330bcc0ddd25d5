//! Parses the command line of `cargo actors`, and runs the selected command.

use std::process::ExitCode;
use std::time::Duration;

use clap::error::{ContextKind, ContextValue};
use clap::parser::ValueSource;
use clap::{Arg, ArgMatches, CommandFactory, FromArgMatches, Parser, Subcommand};
use quorate_actors::selection::{INSTANCE, Instance, Model, Simulation};
use quorate_checker::Settings;
use quorate_checker::cli::sample::SampleFlags;
use quorate_checker::cli::{Format, exit_code, paragraph};
use quorate_checker::entry::UsageError;
use quorate_checker::explorer::{About, DEFAULT_ADDRESS, Opened, Site};
use quorate_checker::report::Outcome;
use quorate_checker::tell;

mod check;
mod disks;
mod examples;
mod help;
mod mutants;
mod notation;
mod order;
mod report;
mod simulate;
mod spawn;
mod summary;

/// Checks Stateright actor models of two-phase commit, Paxos, Raft and Multi-Paxos for safety and liveness
///
/// The exit status is 0 if every verdict is the expected one, 1 if one is not, 2 after a usage
/// error, and 3 if a property is undecided.
#[derive(Parser)]
#[command(version, args_conflicts_with_subcommands = true)]
struct Arguments {
    #[command(subcommand)]
    command: Option<Command>,
    #[command(flatten)]
    search: check::Search,
}

#[derive(Subcommand)]
enum Command {
    /// Check one model in detail, or all four at several sizes (the default)
    Check {
        #[command(subcommand)]
        model: Option<Model>,
        #[command(flatten)]
        search: check::Search,
    },
    /// Take long random walks with faults, until a violation, a limit or Ctrl-C
    Simulate {
        #[command(subcommand)]
        subject: simulate::Subject,
        #[command(flatten)]
        flags: simulate::WalkFlags,
    },
    /// Measure recovery times in random runs with message and disk delays
    Sample {
        #[command(subcommand)]
        model: Model,
        #[command(flatten)]
        flags: SampleFlags,
        /// How long each disk sync takes
        #[arg(long, global = true, value_name = "MS", default_value_t = 0)]
        sync_ms: u32,
    },
    /// Open a model in Stateright's Explorer
    Explore {
        #[command(subcommand)]
        model: Model,
        /// The address to serve; port 0 takes a free one
        #[arg(long, global = true, value_name = "HOST:PORT", default_value = DEFAULT_ADDRESS)]
        address: String,
        /// Use Quorate's own Explorer instead of Stateright's
        #[arg(long, global = true, conflicts_with_all = ["threads", "time", "memory"])]
        quorate: bool,
        /// Open the service that `simulate` draws for this seed (Raft and Multi-Paxos)
        #[arg(long, global = true, value_name = "SEED")]
        walk: Option<u64>,
    },
    /// Run a model's actors over UDP on loopback
    Spawn {
        #[command(subcommand)]
        model: Model,
        #[command(flatten)]
        place: spawn::Place,
    },
    /// List the planted bugs
    Mutants {
        /// List only the bugs of this model
        model: Option<mutants::Name>,
    },
}

/// The command that the user typed. If `CARGO_PKG_NAME` names this package at run time, then Cargo
/// started the program.
fn name() -> &'static str {
    match std::env::var_os("CARGO_PKG_NAME") {
        Some(package) if package == env!("CARGO_PKG_NAME") => "cargo actors",
        _ => env!("CARGO_BIN_NAME"),
    }
}

/// The model of `explore --walk`. `matches` are the program's.
fn instance_of_walk(model: &Model, seed: u64, matches: &ArgMatches) -> Result<Instance, String> {
    if !model.is_log() {
        return Err("all walks of this model have the same size: omit --walk".to_owned());
    }
    let mut simulation = Simulation::of_summary(model.clone());
    for flag in simulate::given_flags(matches) {
        match flag.split_once(' ') {
            Some(("--servers", servers)) => simulation.servers = servers.parse().ok(),
            Some(("--mutant", _)) => {}
            _ => return Err(format!("--walk draws its own size: omit {flag}")),
        }
    }
    simulation.instance(seed).map_err(|error| error.0)
}

fn explore(
    model: &Model,
    walk: Option<Result<Instance, String>>,
    address: &str,
    is_quorate: bool,
    limits: Settings<'static>,
) -> Result<Outcome, String> {
    let mutant = model.mutant().map_err(|error| error.0)?;
    let (exhibit, bounds) = match walk.transpose()? {
        Some(walk) => (
            walk.check.exhibit(None),
            simulate::in_words(&walk.parameters),
        ),
        None => (
            model
                .check()
                .map_err(|error| error.0)?
                .exhibit(mutant.as_ref()),
            model.bounds(),
        ),
    };
    let site = Site::claim(address).map_err(|error| error.to_string())?;
    tell!(
        "{}: {}; Ctrl-C stops the Explorer",
        model.names().heading,
        bounds
    );
    site.announce().map_err(|error| error.to_string())?;
    let about = About {
        model: model.names().report,
        instance: bounds,
        summary: INSTANCE,
        mutant,
    };
    if is_quorate {
        site.serve(Opened { about, exhibit }, &[]);
    }
    site.serve_stateright(Opened { about, exhibit }, limits)
}

/// The mutant of a sampled line brings that line's demand and environment, unless a flag in
/// `matches` says otherwise.
fn sample(
    mut model: Model,
    (flags, mut sync_ms): (SampleFlags, u32),
    all_matches: &ArgMatches,
    format: Format,
) -> Result<Outcome, String> {
    let matches = all_matches.subcommand().map_or(all_matches, |it| it.1);
    let (mut flags, mutant) = (flags.given_in(matches), model.mutant().map_err(|it| it.0)?);
    let (settings, name) = (&mut flags.sampling, mutant.as_ref().map(|it| it.mutant));
    let is_default = |id| matches.value_source(id) != Some(ValueSource::CommandLine);
    let mut lines = model.sampled_lines().into_iter();
    if let Some(line) = lines.find(|it| Some(it.mutant.mutant) == name) {
        if settings.within.is_none() && settings.property.is_empty() {
            let given = (!is_default("percent")).then_some(settings.percent);
            line.apply_to(settings);
            settings.percent = given.unwrap_or(settings.percent);
        }
        if is_default("delays") {
            settings.delays = line.delays;
        }
        if is_default("sync_ms") {
            sync_ms = line.sync.as_millis() as u32;
        }
    }
    // Slow syncs need a disk of their own, which loses nothing.
    if sync_ms == 0 {
        model = disks::by_default(model, all_matches);
    }
    if format == Format::Table {
        paragraph(&format!(
            "{}: {}, syncs of {sync_ms} ms",
            model.names().heading,
            model.processes()
        ));
        mutant
            .iter()
            .for_each(|it| paragraph(&format!("  planted bug: {}", it.summary)));
    }
    flags
        .run(format, &|settings| {
            model.sample(settings, Duration::from_millis(sync_ms.into()))
        })
        .map_err(|error| error.0)
}

/// The flags of `check` that a command accepts, but does not use.
fn unused_flags(command: &str) -> Vec<Arg> {
    let is_used = |flag: &str| match command {
        "explore" => ["threads", "time", "memory", "early_safety"].contains(&flag),
        "mutants" => flag == "format",
        "sample" => ["format", "threads", "time", "property", "worst_run"].contains(&flag),
        "simulate" => ["format", "threads", "time"].contains(&flag),
        "spawn" => false,
        _ => true,
    };
    let root = Arguments::command();
    let unused = root
        .get_arguments()
        .filter(|it| !is_used(it.get_id().as_str()));
    unused.cloned().collect()
}

/// With `--mutant`, changes the default bounds to ones that expose the mutant's bug.
fn with_mutant_sizes(mut command: clap::Command, verb: &str) -> clap::Command {
    let model = Model::all()
        .into_iter()
        .find(|it| it.names().command == command.get_name())
        // The walks of a log draw their own sizes.
        .filter(|it| verb != "simulate" || !it.is_log());
    let sampled = model
        .iter()
        .filter(|_| verb == "sample")
        .flat_map(Model::sampled_lines)
        .map(|it| (it.mutant.mutant, it.size));
    for (mutant, flags) in model.iter().flat_map(Model::mutant_sizes).chain(sampled) {
        for flag in flags.split_whitespace() {
            let (long, value) = flag.split_once('=').unwrap_or((flag, "true"));
            command = command.mut_args(|it| match it.get_long() == long.strip_prefix("--") {
                true => it.default_value_if("mutant", mutant, value),
                false => it,
            });
        }
    }
    command
}

/// Builds the argument parser. Each command's help omits the flags that the command ignores.
fn parser() -> clap::Command {
    let root = Arguments::command().name(name()).bin_name(name());
    let root = root.mut_subcommands(|command| {
        let verb = command.get_name().to_owned();
        let unused = unused_flags(&verb);
        command
            .args(unused.into_iter().map(|flag| flag.hide(true)))
            .mut_subcommands(|it| with_mutant_sizes(it, &verb))
    });
    help::completed(root)
}

/// Prints a note for each given flag that has no effect.
fn note_unused_flags(matches: &ArgMatches) {
    let Some((command, flags)) = matches.subcommand() else {
        return;
    };
    let flags = flags.subcommand().map_or(flags, |(_, of_model)| of_model);
    let unused = unused_flags(command);
    let unused = unused.iter().map(|flag| flag.get_id().as_str());
    let bounds = help::IGNORED_BY_SPAWN.into_iter();
    for id in unused.chain(bounds.filter(|_| command == "spawn")) {
        if flags.ids().any(|it| it == id)
            && flags.value_source(id) == Some(ValueSource::CommandLine)
        {
            tell!(
                "note: --{} has no effect on '{command}'",
                id.replace('_', "-")
            );
        }
    }
}

/// Gives a useful tip to a user who passes `--stateright`, a flag that only `cargo catalogue explore`
/// has. By default, clap would suggest the unrelated flag `--search`.
fn with_better_tip(mut error: clap::Error) -> clap::Error {
    if error.get(ContextKind::InvalidArg) == Some(&ContextValue::String("--stateright".into())) {
        let tip =
            "Stateright's Explorer is 'explore', and its search is 'check --engine stateright'";
        error.remove(ContextKind::SuggestedArg);
        error.remove(ContextKind::Usage);
        error.insert(
            ContextKind::Suggested,
            ContextValue::StyledStrs(vec![tip.into()]),
        );
    }
    error
}

fn main() -> ExitCode {
    let parser = parser();
    let words = order::with_model_first(&parser, std::env::args_os().collect());
    let matches = parser.try_get_matches_from(words);
    let matches = matches.unwrap_or_else(|error| with_better_tip(error).exit());
    note_unused_flags(&matches);
    let arguments = Arguments::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
    let outcome = match arguments.command {
        None => summary::run(&arguments.search),
        Some(Command::Check {
            model: None,
            search,
        }) => summary::run(&search),
        Some(Command::Check {
            model: Some(model),
            search,
        }) => disks::check(model, &search, &matches),
        Some(Command::Explore {
            model,
            address,
            quorate,
            walk,
        }) => explore(
            &arguments
                .search
                .scoped(&disks::by_default(model.clone(), &matches)),
            walk.map(|seed| instance_of_walk(&model, seed, &matches)),
            &address,
            quorate,
            arguments.search.limits(),
        ),
        Some(Command::Simulate { subject, flags }) => {
            simulate::Job::new(subject, &flags, simulate::given_flags(&matches)).and_then(
                |mut job| {
                    // The walks of a log draw their own disks.
                    if !job.simulation.model.is_log() {
                        job.simulation.model = disks::by_default(job.simulation.model, &matches);
                    }
                    job.run(&arguments.search)
                },
            )
        }
        Some(Command::Sample {
            model,
            flags,
            sync_ms,
        }) => sample(model, (flags, sync_ms), &matches, arguments.search.format),
        Some(Command::Spawn { model, place }) => {
            spawn::run(&model, &place).map(|()| Outcome::AsExpected)
        }
        Some(Command::Mutants { model }) => {
            mutants::list(model, arguments.search.format);
            Ok(Outcome::AsExpected)
        }
    };
    exit_code(outcome.map_err(UsageError))
}
