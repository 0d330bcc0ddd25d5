//! Gives protocols the checker's command line.

use std::path::PathBuf;

use quorate_checker::cli::{AddedCommand, CommandLine};
use quorate_checker::entry::Entry;

use super::spawn::{SpawnCommand, Spawnable};

/// `others` are the models that `spawn` cannot run.
pub fn command_line(
    about: &'static str,
    entries: &'static [&'static dyn Spawnable],
    others: &[&'static dyn Entry],
) -> CommandLine {
    let models = entries.iter().map(|&entry| entry as &dyn Entry);
    let models = models.chain(others.iter().copied());
    let spawn: &dyn AddedCommand = Box::leak(Box::new(SpawnCommand { entries }));
    CommandLine {
        name: name().leak(),
        about,
        version: env!("CARGO_PKG_VERSION"),
        models: Vec::from_iter(models).leak(),
        commands: vec![spawn].leak(),
    }
}

/// The command that runs this program again. If `CARGO_PKG_NAME` names this package at run time,
/// then Cargo has started `quorate-actors`.
fn name() -> String {
    const PACKAGE: &str = env!("CARGO_PKG_NAME");
    let path = PathBuf::from(std::env::args_os().next().unwrap_or_default());
    if path.file_stem().is_none_or(|stem| stem != PACKAGE) {
        let path = path.to_string_lossy();
        return shlex::try_quote(&path)
            .expect("an argument has no NUL")
            .into_owned();
    }
    match std::env::var_os("CARGO_PKG_NAME") {
        Some(package) if package == PACKAGE => "cargo actors".to_owned(),
        _ => PACKAGE.to_owned(),
    }
}
