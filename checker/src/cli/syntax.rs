//! Builds the parser and the help of each command.

use clap::error::{ContextKind, ContextValue};
use clap::{Arg, Args, Command, value_parser};
use clap_complete::Shell;
use itertools::Itertools;

use super::flags::{self, Flag};
use super::model_help::with_parameters;
use super::program::{AddedCommand, CommandLine, short_name};
use super::sample_flags::SampleFlags;
use super::subcommand::Verb;
use crate::families::built::Purpose;
use crate::families::entry::{Entry, Example, SEARCH_HEADING};

const STATUSES: &str = "Exit status:\n  \
    0  every verdict is the expected one, or `mutants` has found every bug\n  \
    1  a verdict is unexpected, as with a planted bug\n  \
    2  usage error\n  \
    3  a property is undecided, or --mutant has not shown its bug";

/// The commands of the checker that the program has not replaced.
pub fn verbs(line: &CommandLine) -> impl Iterator<Item = Verb> {
    let all = Verb::ALL.into_iter();
    all.filter(|verb| line.added(verb.name()).is_none())
}

/// The whole program. Only its help and the completions need that.
pub fn program(line: &CommandLine) -> Command {
    let mut examples = examples_of(line, Verb::Check, None);
    if !examples.is_empty() {
        examples.insert(0, (String::new(), "slow; runs all default checks"));
        examples.truncate(3);
    }
    let mut program = Command::new(line.name)
        .bin_name(line.name)
        .version(line.version)
        .about(line.about)
        .long_about(format!(
            "{}.\n\nWithout a command, it runs `check`, and takes the flags of `check`.\n\n\
             {STATUSES}",
            line.about
        ));
    for verb in verbs(line) {
        let mut command = of_verb(line, verb, line.only_model());
        if line.only_model().is_some() && verb.purpose().is_some() {
            command = command.subcommands(model_names(line));
        }
        program = program.subcommand(command.mut_subcommands(|model| {
            let mut models = line.models.iter();
            let entry = models.find(|it| short_name(**it) == model.get_name());
            let full = of_verb(line, verb, entry.copied());
            model.args(full.get_arguments())
        }));
    }
    let added = line.commands.iter().map(|added| of_added(*added));
    with_examples(line, program.subcommands(added), &examples)
}

pub fn of_added(added: &dyn AddedCommand) -> Command {
    with_unless_taken(added.command(), flags::format().definition.global(true))
}

/// The parser of the flags that follow `verb` and the model's name.
pub fn of_verb(line: &CommandLine, verb: Verb, entry: Option<&dyn Entry>) -> Command {
    let mut command = match (entry, verb.purpose()) {
        (Some(entry), Some(purpose)) => of_model(entry, purpose),
        (None, Some(_)) => without_model(line, verb),
        (_, None) if verb == Verb::Completions => Command::new("").arg(shell()),
        (_, None) => Command::new("").arg(
            Arg::new("model")
                .value_name("MODEL")
                .help("Only this model"),
        ),
    };
    for flag in flags::all() {
        if flag.verbs.contains(&verb) {
            let is_hidden = is_pointless(line, verb, entry, &flag.definition);
            command = with_unless_taken(command, flag.definition.hide(is_hidden));
        } else if is_tolerated(verb, &flag) {
            command = with_unless_taken(command, flag.definition.hide(true));
        }
    }
    // Adding flags overwrites the description, so it comes last.
    let command = command.name(verb.name()).about(verb.about());
    let examples = examples_of(line, verb, entry);
    with_examples(line, command.long_about(None), &examples)
}

/// Whether `verb` accepts a flag of `check` that it does not use. A user can thus replace `check` in
/// a command.
pub fn is_tolerated(verb: Verb, flag: &Flag) -> bool {
    matches!(verb, Verb::Simulate | Verb::Sample | Verb::Explore)
        && flag.verbs.contains(&Verb::Check)
        && !flag.verbs.contains(&verb)
}

/// Whether the help should leave out a flag, because this model has no use for it.
fn is_pointless(line: &CommandLine, verb: Verb, entry: Option<&dyn Entry>, flag: &Arg) -> bool {
    match (flag.get_long(), entry) {
        (Some("except"), _) => entry.is_some() || line.only_model().is_some(),
        (Some("mutant"), None) => verb != Verb::Mutants,
        (Some("mutant"), Some(entry)) => entry.mutants().is_empty(),
        (Some("liveness"), None) => true,
        _ => false,
    }
}

fn of_model(entry: &dyn Entry, purpose: Purpose) -> Command {
    let model = with_parameters(entry, purpose);
    if purpose != Purpose::Sample {
        return model;
    }
    let mut command = with_sample_flags(Command::new(""));
    for flag in model.get_arguments() {
        command = with_unless_taken(command, flag.clone());
    }
    command
}

/// Whether a command has a flag that takes the place of a model's `flag`.
pub fn is_hidden_by(purpose: Purpose, flag: &Arg) -> bool {
    purpose == Purpose::Sample && has_flag(&with_sample_flags(Command::new("")), flag)
}

fn has_flag(command: &Command, flag: &Arg) -> bool {
    let is_same = |own: &Arg| own.get_long() == flag.get_long() || own.get_id() == flag.get_id();
    command.get_arguments().any(is_same)
}

fn without_model(line: &CommandLine, verb: Verb) -> Command {
    let command = Command::new("")
        .subcommands(model_names(line))
        .subcommand_value_name("MODEL")
        .subcommand_help_heading("Models")
        .disable_help_subcommand(true)
        .subcommand_required(verb.needs_model())
        .arg_required_else_help(verb.needs_model());
    match verb {
        Verb::Check => command.args(shared_flags(line)),
        Verb::Sample => with_sample_flags(command),
        _ => command,
    }
}

fn with_sample_flags(command: Command) -> Command {
    SampleFlags::augment_args(command.next_help_heading("Sampling")).next_help_heading(None)
}

fn model_names(line: &CommandLine) -> Vec<Command> {
    let named = |entry: &&dyn Entry| {
        let name = short_name(*entry);
        let long_name = Some(entry.name()).filter(|it| *it != name);
        Command::new(name)
            .visible_aliases(long_name)
            .about(entry.summary())
    };
    line.models.iter().map(named).collect()
}

/// The flags of the models that shape a search and no size. `check` takes them without a model.
pub fn shared_flags(line: &CommandLine) -> Vec<Arg> {
    let mut shared = Vec::new();
    for entry in line.models {
        let own = entry.flags(Purpose::Check, Command::new(""));
        let flags = own.get_arguments().cloned();
        shared.extend(flags.filter(|flag| flag.get_help_heading() == Some(SEARCH_HEADING)));
    }
    let unique = shared.into_iter().unique_by(|flag| flag.get_id().clone());
    unique.collect()
}

/// Adds `flag`, unless the command has one with the same name already.
fn with_unless_taken(command: Command, mut flag: Arg) -> Command {
    if has_flag(&command, &flag) {
        return command;
    }
    if (command.get_arguments()).any(|own| own.get_short() == flag.get_short()) {
        flag = flag.short(None);
    }
    command.arg(flag)
}

fn shell() -> Arg {
    Arg::new("shell")
        .value_name("SHELL")
        .help("The shell that loads the script")
        .value_parser(value_parser!(Shell))
        .required(true)
}

/// The examples of `entry`, or else of the first model, as arguments of the program.
fn examples_of(line: &CommandLine, verb: Verb, entry: Option<&dyn Entry>) -> Vec<Example> {
    let purpose = verb.purpose().filter(|it| it.command() == verb.name());
    let Some((entry, purpose)) = entry.or(line.models.first().copied()).zip(purpose) else {
        return Vec::new();
    };
    let mut examples = entry.examples(purpose);
    for (arguments, _) in &mut examples {
        *arguments = format!("{} {} {arguments}", verb.name(), short_name(entry));
    }
    examples
}

fn with_examples(line: &CommandLine, command: Command, examples: &[Example]) -> Command {
    if examples.is_empty() {
        return command;
    }
    let mut text = "Examples:".to_owned();
    for (arguments, comment) in examples {
        text += format!("\n  {} {arguments}", line.name).trim_end();
        if !comment.is_empty() {
            text += &format!("  # {comment}");
        }
    }
    command.after_help(text)
}

/// Replaces clap's misleading suggestions for an unknown flag. For example, clap would suggest
/// `--deep` for `--depth`, but `--deep` makes a check longer.
pub fn with_better_tip(mut error: clap::Error) -> clap::Error {
    let is = |kind, flag: &str| error.get(kind) == Some(&ContextValue::String(flag.to_owned()));
    let tip = if is(ContextKind::InvalidArg, "--depth") {
        Some(
            "this command has no bound on depth: lower a parameter of the model, or limit the \
             search with '--time'",
        )
    } else if is(ContextKind::InvalidArg, "--stateright") {
        Some("Stateright's Explorer is 'explore', and its search is 'check --engine stateright'")
    } else {
        None
    };
    if is(ContextKind::SuggestedArg, "--deep") || tip.is_some() {
        error.remove(ContextKind::SuggestedArg);
        error.remove(ContextKind::Usage);
    }
    if let Some(tip) = tip {
        error.insert(
            ContextKind::Suggested,
            ContextValue::StyledStrs(vec![tip.into()]),
        );
    }
    error
}
