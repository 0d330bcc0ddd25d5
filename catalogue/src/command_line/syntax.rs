//! The commands and flags that the catalogue adds to the checker's.

use std::path::PathBuf;

use clap::{Arg, ArgAction, Command, value_parser};
use quorate_checker::cli::CommandLine;
use quorate_checker::cli::syntax::{
    self, STATES_MAX, limit_flags, option, search_flag, with_checked_models,
};

use super::shard::Shard;

pub const COVERAGE: &str = "coverage";
pub const MERGE: &str = "merge";
pub const REPORT: &str = "report";

pub const DEEP: &str = "deep-tier";
pub const SHARD: &str = "shard-of-run";
pub const SWARM: &str = "swarm-of-walks";

pub fn command(line: &CommandLine) -> Command {
    let deep = search_flag(DEEP)
        .long("deep")
        .help("Also check every combination of features, and larger bounds; takes hours")
        .action(ArgAction::SetTrue);
    let shard = search_flag(SHARD)
        .long("shard")
        .help("Run only part I of N of the instances, mutants or seeds; see `merge`")
        .value_name("I/N")
        .value_parser(value_parser!(Shard));
    let commands = vec![report(line), merge(), coverage()];
    let command = syntax::command(line, vec![deep, shard], commands);
    command.mut_args(with_cells).mut_subcommands(with_swarm)
}

fn with_cells(flag: Arg) -> Arg {
    if flag.get_id() != STATES_MAX {
        return flag;
    }
    flag.help("Stop each search beyond this many states; with --deep, each cell's search")
}

fn with_swarm(command: Command) -> Command {
    if command.get_name() != "simulate" {
        return command;
    }
    let swarm = Arg::new(SWARM)
        .long("swarm")
        .help("Give each walk a random subset of the model's features")
        .action(ArgAction::SetTrue);
    command.mut_subcommands(|model| model.arg(&swarm))
}

fn coverage() -> Command {
    Command::new(COVERAGE)
        .about("Show which combinations of features and faults are checked")
        .arg(
            Arg::new("model")
                .value_name("MODEL")
                .help("Print this model's matrix [default: the totals of each model]"),
        )
        .arg(
            option("generate", "FILE")
                .help("Extend the covering array in this file, after a feature was added")
                .value_parser(value_parser!(PathBuf))
                .requires("model"),
        )
}

fn merge() -> Command {
    let files = Arg::new("files")
        .value_name("FILE")
        .help("Output of one or more runs with --shard and --format json; - is standard input")
        .value_parser(value_parser!(PathBuf))
        .num_args(1..)
        .required(true);
    Command::new(MERGE)
        .about("Combine the JSON reports of all shards of a run")
        .long_about(
            "Combine the JSON reports of all shards of a run.\n\n\
             The exit status is that of the whole run. It is 2 if a shard is missing, duplicated, \
             truncated or from another run.",
        )
        .arg(files)
}

fn report(line: &CommandLine) -> Command {
    let directory = Arg::new("report-directory")
        .value_name("DIRECTORY")
        .help("A new or empty directory, or that of an earlier report")
        .value_parser(value_parser!(PathBuf))
        .required(true);
    let mutants = Arg::new("report-mutants")
        .long("mutants")
        .help("Also include each mutant's counterexample")
        .action(ArgAction::SetTrue);
    let report = Command::new(REPORT)
        .about("Check models, and write the results as a static website")
        .args([directory, mutants.clone()])
        .args(limit_flags());
    with_checked_models(line, report, &[mutants])
}
