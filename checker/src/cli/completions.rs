//! The command `completions`, which prints a completion script for a shell.

use std::env::consts::EXE_SUFFIX;
use std::path::Path;

use clap::{ArgMatches, Command};
use clap_complete::Shell;

use super::layout::print;
use super::program::CommandLine;
use super::syntax;
use crate::families::entry::find;
use crate::reports::report::Outcome;
use crate::reports::summaries::UsageError;

/// Runs `completions`, whose arguments are `flags`.
pub fn run(line: &CommandLine, program: &Path, flags: &ArgMatches) -> Result<Outcome, UsageError> {
    let shell = *flags.get_one("shell").expect("it is required");
    print(script(line, &syntax::program(line), program, shell)?.trim_end());
    Ok(Outcome::AsExpected)
}

/// Generates the completion script. The script is registered under the file name of `program`,
/// because a shell looks up completions by that name. [`CommandLine::name`] is unsuitable, because
/// it may be a path or several words.
fn script(
    line: &CommandLine,
    syntax: &Command,
    program: &Path,
    shell: Shell,
) -> Result<String, UsageError> {
    let file = program.file_name().unwrap_or_default().to_string_lossy();
    let file = file.strip_suffix(EXE_SUFFIX).unwrap_or(&file);
    let models = line.models.iter().map(|model| model.name());
    models.chain([file]).try_for_each(require_plain_word)?;
    let generate = |name: &str| {
        // The generator panics if a write fails, so give it an in-memory buffer.
        let mut script = Vec::new();
        let mut command = with_names(line, syntax.clone()).name(&*name.to_owned().leak());
        clap_complete::generate(shell, &mut command, name, &mut script);
        String::from_utf8(script).expect("the script is made of strings")
    };
    Ok(match shell {
        // If the program's name has a hyphen, clap_complete 4.6 writes a bash script that completes
        // only the first argument. So generate the script with underscores, and then restore the
        // real name in the lines that register the function.
        Shell::Bash => {
            let identifier = file.replace('-', "_");
            let registered = |name| format!("-o default {name}\n");
            generate(&identifier).replace(&registered(&*identifier), &registered(file))
        }
        _ => generate(file),
    })
}

/// Rejects a name that would need quotes in a shell, because `clap_complete` writes names into the
/// script without quotes.
fn require_plain_word(name: &str) -> Result<(), UsageError> {
    let is_plain = |c: char| c.is_alphanumeric() || "-_.+".contains(c);
    match !name.is_empty() && name.chars().all(is_plain) {
        true => Ok(()),
        false => Err(UsageError(format!(
            "cannot complete '{name}': a name must consist of letters, digits, '-', '_', '.' and '+'"
        ))),
    }
}

/// Builds a `Command` that offers the names of models, instances and mutants for completion. The
/// real parser accepts any name instead, so that its errors can suggest the closest match.
fn with_names(line: &CommandLine, syntax: Command) -> Command {
    let of_model = |command: Command| {
        let Ok(model) = find(line.models, command.get_name()) else {
            return command;
        };
        let instances = model.instances().into_iter().map(|it| it.instance);
        let mutants = model.mutants().into_iter().map(|it| it.mutant);
        let command = suggest(command, "--instance", instances.collect());
        suggest(command, "--mutant", mutants.collect())
    };
    syntax.mut_subcommands(|command| match command.get_name() {
        "list" | "mutants" => {
            let models = line.models.iter().map(|model| model.name());
            suggest(command, "model", models.collect())
        }
        _ => command.mut_subcommands(of_model),
    })
}

fn suggest(command: Command, id: &str, names: Vec<&'static str>) -> Command {
    command.mut_args(|argument| match argument.get_id() == id {
        true => argument.value_parser(names.clone()),
        false => argument,
    })
}

#[cfg(test)]
mod tests {
    use std::process::ExitCode;

    use clap::ValueEnum;

    use clap::Arg;

    use super::*;
    use crate::cli::program::{AddedCommand, Format};

    const LINE: CommandLine = CommandLine {
        name: "cargo catalogue",
        about: "A test",
        version: "0",
        models: &[],
        commands: &[],
    };

    fn script_of(program: &Path, shell: Shell) -> Result<String, UsageError> {
        script(&LINE, &syntax::program(&LINE), program, shell)
    }

    #[test]
    fn every_script_names_the_file_of_the_program_and_neither_its_directory_nor_its_alias() {
        for &shell in Shell::value_variants() {
            let script = script_of(Path::new("/elsewhere/my-checker"), shell).unwrap();
            assert!(script.contains("my-checker"), "{script}");
            assert!(!script.contains("elsewhere"), "{script}");
            assert!(!script.contains("cargo"), "{script}");
        }
    }

    #[test]
    fn a_file_name_that_needs_quotes_is_refused() {
        let UsageError(message) = script_of(Path::new("my checker"), Shell::Bash).unwrap_err();
        assert!(message.contains("'my checker'"), "{message}");
    }

    #[test]
    fn an_added_command_of_the_same_name_takes_precedence() {
        struct Own;
        impl AddedCommand for Own {
            fn command(&self) -> Command {
                Command::new("completions").arg(Arg::new("shell"))
            }

            fn run(&self, _: &str, _: &ArgMatches, _: Format) -> Result<Outcome, UsageError> {
                Ok(Outcome::NotExhausted)
            }
        }
        let line = CommandLine {
            commands: &[&Own],
            ..LINE
        };
        let status = line.run(["test", "completions", "bash"].map(Into::into));
        assert_eq!(status, ExitCode::from(3));
    }
}
