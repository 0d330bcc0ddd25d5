//! The commands and their flags.

use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::parser::ValueSource;
use clap::{Arg, ArgMatches, CommandFactory, FromArgMatches, Parser, Subcommand};
use quorate_checker::cli::sample::SampleFlags;
use quorate_checker::explorer::DEFAULT_ADDRESS;
use quorate_checker::tell;

use super::{check, help, mutants, simulate, spawn};
use crate::selection::{Model, OwnRules};

/// Checks Stateright actor models of two-phase commit, Paxos, Raft and Multi-Paxos for safety and liveness
///
/// The exit status is 0 if every verdict is the expected one, 1 if one is not, 2 after a usage
/// error, and 3 if a property is undecided.
#[derive(Parser)]
#[command(version, args_conflicts_with_subcommands = true)]
pub struct Arguments {
    #[command(subcommand)]
    pub command: Option<Command>,
    #[command(flatten)]
    pub search: check::Search,
}

#[derive(Subcommand)]
pub enum Command {
    /// Check one protocol in detail, or all four (the default)
    ///
    /// `check MODEL` also runs that protocol's checks of the default run, unless a flag selects a size
    /// or a search.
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
        #[arg(long, global = true)]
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

impl Arguments {
    /// The parsed arguments. Their models follow `rules`, or else the published ones.
    pub fn of(matches: &ArgMatches, rules: Option<&OwnRules>) -> Result<Self, clap::Error> {
        let mut arguments = Self::from_arg_matches(matches)?;
        let Some(rules) = rules else {
            return Ok(arguments);
        };
        match &mut arguments.command {
            Some(
                Command::Check {
                    model: Some(model), ..
                }
                | Command::Sample { model, .. }
                | Command::Explore { model, .. }
                | Command::Spawn { model, .. },
            ) => model.follow(rules),
            Some(Command::Simulate { flags, .. }) => flags.rules = Some(rules.clone()),
            Some(Command::Check { model: None, .. } | Command::Mutants { .. }) | None => {
                let why = "a variant has no planted bugs, and no other protocols\n";
                return Err(clap::Error::raw(ErrorKind::InvalidSubcommand, why));
            }
        }
        Ok(arguments)
    }
}

/// The flags of `check` that a command accepts, but does not use.
fn unused_flags(command: &str) -> Vec<Arg> {
    let is_used = |flag: &str| match command {
        "explore" => ["threads", "time", "memory", "early_safety"].contains(&flag),
        "mutants" => flag == "format",
        "sample" => ["format", "threads", "time", "property", "worst_run"].contains(&flag),
        "simulate" => ["format", "threads", "time", "verbose"].contains(&flag),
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
pub fn parser() -> clap::Command {
    let root = Arguments::command().bin_name(super::name());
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
pub fn note_unused_flags(matches: &ArgMatches) {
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

/// Whether `check MODEL` has a flag that selects one size or one kind of search. Limits and the
/// form of the output select nothing.
pub fn selects_one_size(matches: &ArgMatches) -> bool {
    const NEUTRAL: [&str; 7] = [
        "threads", "time", "memory", "format", "verbose", "list", "svg",
    ];
    let Some((_, flags)) = matches
        .subcommand()
        .and_then(|(_, check)| check.subcommand())
    else {
        return false;
    };
    let is_given = |id: &str| flags.value_source(id) == Some(ValueSource::CommandLine);
    let root = Arguments::command();
    let mut of_search = root.get_arguments().map(|flag| flag.get_id().as_str());
    of_search.any(|id| is_given(id) && !NEUTRAL.contains(&id))
        || !simulate::given_flags(matches).is_empty()
}

/// Gives a useful tip to a user who passes `--stateright`, a flag that only `cargo catalogue explore`
/// has. By default, clap would suggest the unrelated flag `--search`.
pub fn with_better_tip(mut error: clap::Error) -> clap::Error {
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
