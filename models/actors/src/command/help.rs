//! Chooses the flags that each command's help lists, and ends it with examples.

use clap::{Arg, Command};

use super::examples;
use crate::selection::Model;

/// The flags that only shape a search, so that `spawn` ignores them.
pub const IGNORED_BY_SPAWN: [&str; 12] = [
    "terms",
    "ballots",
    "restarts",
    "early_timers",
    "rounds",
    "entries",
    "slots",
    "any_terms",
    "any_ballots",
    "lost_writes",
    "deaf",
    "broken_links",
];

/// The flags for searches of safety alone.
const OF_SAFETY: [&str; 5] = ["rounds", "entries", "slots", "any_terms", "any_ballots"];

/// The heading of the flags that select and resize a scenario.
const SCENARIOS: &str = "Scenarios with clients";

/// The flags that `-h` lists for a model. `--help` lists all that apply.
const COMMON: [&str; 31] = [
    // Sizes
    "participants",
    "transactions",
    "proposers",
    "acceptors",
    "quorums",
    "servers",
    "terms",
    "ballots",
    "commands",
    // Options and faults
    "deployed",
    "broken_links",
    "lost_writes",
    "mutant",
    "scenario",
    // Searches
    "engine",
    "property",
    "time",
    "format",
    "svg",
    // The other commands
    "seed",
    "seeds",
    "delays",
    "runs",
    "sync_ms",
    "plot",
    "worst_run",
    "address",
    "quorate",
    "port",
    "directory",
    "no_client",
];

/// Whether `flag` has an effect on the command `verb` with this model.
fn applies(verb: &str, model: &str, flag: &Arg) -> bool {
    let id = flag.get_id().as_str();
    let is_log = ["raft", "multi-paxos"].contains(&model);
    // Only the default run has deep checks.
    if id == "deep" || ["next_voters", "then_voters"].contains(&id) && model != "raft" {
        return false;
    }
    match verb {
        "spawn" => !IGNORED_BY_SPAWN.contains(&id) && flag.get_help_heading() != Some(SCENARIOS),
        "sample" => !OF_SAFETY.contains(&id) && id != "live",
        "explore" => is_log || id != "walk",
        _ => true,
    }
}

/// Completes the help of the program, of each command, and of each command with a model. Every flag
/// stays accepted.
pub fn completed(root: Command) -> Command {
    let root = root.after_help(examples::of_program());
    root.mut_subcommands(|command| {
        let verb = command.get_name().to_owned();
        let shared = command.get_arguments().filter(|it| it.is_global_set());
        let shared = Vec::from_iter(shared.cloned());
        command
            .after_help(examples::of_command(&verb))
            .mut_subcommands(|model| of_model(&verb, model, &shared))
    })
}

/// Adapts the completed help to a variant of `model`, which has no planted bugs.
pub fn of_variant(root: Command, model: &Model) -> Command {
    let names = model.names();
    let about = format!(
        "{}: checks a variant for safety and liveness",
        names.heading
    );
    let root = root.about(about).long_about(None);
    let root = root.after_help(examples::of_variant(names.command));
    root.mut_subcommands(|command| {
        if command.get_name() == "mutants" {
            return command.hide(true);
        }
        let command = command.after_help(None);
        let command = command.mut_subcommands(|other| {
            let is_own = other.get_name() == names.command;
            let other = other.mut_arg("mutant", |flag| flag.hide(true));
            other.after_help(None).hide(!is_own)
        });
        match command.get_name() {
            "check" => command
                .about("Run the checks (the default), or check one size")
                .long_about(None),
            _ => command,
        }
    })
}

/// A model gets its own copies of the command's flags, so that its help can differ.
fn of_model(verb: &str, model: Command, shared: &[Arg]) -> Command {
    let name = model.get_name().to_owned();
    let model = model.args(shared).mut_args(|flag| {
        if flag.is_hide_set() || !applies(verb, &name, &flag) {
            return flag.hide(true);
        }
        let is_common = COMMON.contains(&flag.get_id().as_str());
        flag.hide_short_help(!is_common)
    });
    model.after_help(examples::of_model(verb, &name))
}
