//! Reads the values of command-line flags, and rejects flags that the subcommand does not support.

use std::num::{NonZeroU16, NonZeroU32, NonZeroU64, NonZeroUsize};
use std::time::Duration;

use clap::error::{ContextKind, ContextValue};
use clap::parser::ValueSource;
use clap::{Arg, ArgMatches, Command};

use super::interrupt;
use super::line::{CommandLine, Format};
use super::syntax::{
    ALLOWED_HOSTS, CONFIRM_LIVENESS, DEEP, FAIL_FAST, LIVENESS, SEARCH, STATERIGHT, STATES_MAX,
    STATES_MAX_FLAG, is_refused,
};
use crate::families::assumptions::{FlagList, for_liveness};
use crate::families::entry::{Entry, Subject, find};
use crate::families::instances::DEFAULT;
use crate::reports::listed::UsageError;
use crate::search::{Engine, FingerprintBits, Search, Settings, Walks};
use crate::tell;

/// Returns the number and length of the random walks, and the seed of the first walk.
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

pub(crate) fn allowed_hosts(explore: &ArgMatches) -> Vec<String> {
    let hosts = explore.try_get_many(ALLOWED_HOSTS).ok().flatten();
    hosts.into_iter().flatten().cloned().collect()
}

pub(crate) fn wants_stateright(explore: &ArgMatches) -> bool {
    given(explore, STATERIGHT) == Some(&true)
}

/// Rejects a search flag, such as `--threads`, on a command that does not search. A command may
/// still define its own flag of that name.
fn refuse_search_flags(syntax: &Command, matches: &ArgMatches) -> Result<(), UsageError> {
    let Some(command) = matches
        .subcommand_name()
        .and_then(|it| syntax.find_subcommand(it))
    else {
        return Ok(());
    };
    let is_given = |flag: &Arg| {
        let id = flag.get_id().as_str();
        matches.ids().any(|known| known == id)
            && matches.value_source(id) == Some(ValueSource::CommandLine)
    };
    match command
        .get_arguments()
        .find(|flag| is_refused(flag) && is_given(flag))
    {
        None => Ok(()),
        Some(flag) => Err(UsageError(format!(
            "--{} applies only to check, mutants and simulate, not to '{}'",
            flag.get_long().expect("every search flag has a long name"),
            command.get_name(),
        ))),
    }
}

pub(crate) fn format(matches: &ArgMatches) -> Format {
    *matches.get_one("format").expect("has a default")
}

/// Returns the value of the flag `id`, or `None` if it is unset or the command has no such flag.
pub(crate) fn given<'a, T: Clone + Send + Sync + 'static>(
    flags: &'a ArgMatches,
    id: &str,
) -> Option<&'a T> {
    flags.try_get_one(id).ok()?
}

pub(crate) fn search(matches: &ArgMatches) -> Search {
    given(matches, SEARCH).copied().unwrap_or(Search::Automatic)
}

/// The value of `--engine`, before or after the model's name.
pub(crate) fn engine(command: &ArgMatches) -> Engine {
    last_given(command, "engine").copied().unwrap_or_default()
}

/// Whether a switch is given, before or after the model's name.
fn is_set(check: &ArgMatches, id: &str) -> bool {
    let after = check.subcommand().map(|(_, flags)| flags);
    (std::iter::once(check).chain(after)).any(|flags| given(flags, id) == Some(&true))
}

pub(crate) fn wants_liveness(check: &ArgMatches) -> bool {
    is_set(check, LIVENESS)
}

pub(crate) fn confirms_liveness(check: &ArgMatches) -> bool {
    is_set(check, CONFIRM_LIVENESS)
}

pub fn wants_only_safety(check: &ArgMatches) -> bool {
    is_set(check, "only-safety")
}

/// Rejects each flag that the command or the engine does not support.
pub fn refuse_misplaced(syntax: &Command, matches: &ArgMatches) -> Result<(), UsageError> {
    if let Some(("check", check)) = matches.subcommand()
        && confirms_liveness(check)
        && let Some(why) = refusal_of_confirm_liveness(engine(check), wants_only_safety(check))
    {
        return Err(UsageError(why.to_owned()));
    }
    let has_own_search = match matches.subcommand() {
        Some(("simulate", _)) => true,
        Some(("check", check)) => engine(check) != Engine::Quorate,
        _ => false,
    };
    if has_own_search && search(matches) == Search::Subsumption {
        let why = "--search applies only to check and mutants with the default engine: omit it";
        return Err(UsageError(why.to_owned()));
    }
    if states_max(matches) != usize::MAX {
        require_own_check(matches, STATES_MAX_FLAG)?;
    }
    if is_deep(matches) {
        require_own_check(matches, "deep")?;
    }
    refuse_search_flags(syntax, matches)
}

pub fn is_deep(matches: &ArgMatches) -> bool {
    given(matches, DEEP) == Some(&true)
}

/// Rejects `flag` unless the command is `check`, with the default engine.
pub fn require_own_check(matches: &ArgMatches, flag: &str) -> Result<(), UsageError> {
    let why = match matches.subcommand() {
        Some(("check", check)) if engine(check) != Engine::Quorate => {
            "needs the default engine: omit --engine".to_owned()
        }
        None | Some(("check", _)) => return Ok(()),
        Some((command, _)) => format!("applies only to check, not to '{command}'"),
    };
    Err(UsageError(format!("--{flag} {why}")))
}

/// Why `--confirm-liveness` does not go with this engine or with `--safety`, if it does not.
pub fn refusal_of_confirm_liveness(engine: Engine, is_only_safety: bool) -> Option<&'static str> {
    if engine != Engine::Stateright {
        Some("--confirm-liveness needs --engine stateright")
    } else if is_only_safety {
        Some("--confirm-liveness checks liveness: omit --safety")
    } else {
        None
    }
}

/// The maximum number of states in a search, or `usize::MAX` if no limit is given.
pub(crate) fn states_max(matches: &ArgMatches) -> usize {
    given::<NonZeroUsize>(matches, STATES_MAX).map_or(usize::MAX, |limit| limit.get())
}

/// Returns the value of `flag`. A value after the model's name overrides a value before the name.
pub fn last_given<'a, T: Clone + Send + Sync + 'static>(
    check: &'a ArgMatches,
    flag: &str,
) -> Option<&'a T> {
    let after = check.subcommand();
    let after = after.and_then(|(_, flags)| given(flags, flag));
    after.or_else(|| given(check, flag))
}

/// All values of `--property`. The flag may appear both before and after the model's name.
pub fn properties(check: &ArgMatches) -> Vec<&str> {
    let after = check.subcommand().map(|(_, flags)| flags);
    let places = std::iter::once(check).chain(after);
    let values = places.filter_map(|flags| flags.try_get_many::<String>("only-property").ok()?);
    values.flatten().map(String::as_str).collect()
}

/// The values of `--threads`, `--memory` and `--time`.
pub(crate) fn limits(matches: &ArgMatches) -> Settings<'static> {
    let defaults = Settings::default();
    let threads: Option<&NonZeroU16> = matches.get_one("threads");
    let mebibytes: &NonZeroU64 = matches.get_one("memory").expect("has a default");
    let seconds: Option<&NonZeroU64> = matches.get_one("time");
    Settings {
        threads: threads.map_or(defaults.threads, |it| it.get().into()),
        memory_max: usize::try_from(mebibytes.get().saturating_mul(1 << 20)).unwrap_or(usize::MAX),
        has_memory_flag: matches.value_source("memory") == Some(ValueSource::CommandLine),
        time_max: seconds.map(|it| Duration::from_secs(it.get())),
        ..defaults
    }
}

/// The values of all flags that control a search.
pub(crate) fn settings(matches: &ArgMatches) -> Settings<'static> {
    let check = matches.subcommand_matches("check");
    Settings {
        engine: check.map(engine).unwrap_or_default(),
        confirms_liveness: check.is_some_and(confirms_liveness),
        search: search(matches),
        explains_search: search(matches) != Search::Automatic,
        fails_fast: given(matches, FAIL_FAST) == Some(&true),
        states_max: states_max(matches),
        fingerprint_bits: match matches.get_one::<String>("fingerprint").map(String::as_str) {
            Some("128") => FingerprintBits::Bits128,
            _ => FingerprintBits::Bits64,
        },
        interrupt: Some(&interrupt::FLAG),
        ..limits(matches)
    }
}

/// Whether any of the model's own parameters is given.
pub fn has_parameters(entry: &dyn Entry, flags: &ArgMatches) -> bool {
    let command = entry.flags(Command::new(entry.name()));
    command
        .get_arguments()
        .any(|flag| flags.value_source(flag.get_id().as_str()) == Some(ValueSource::CommandLine))
}

/// Returns the model that `command` names, the chosen instance or mutant, and the model's flags.
pub fn opened<'a>(
    line: &CommandLine,
    command: &'a ArgMatches,
) -> Result<(&'static dyn Entry, Subject<'a>, &'a ArgMatches), UsageError> {
    let (name, flags) = command.subcommand().expect("the parser demands a model");
    let entry = find(line.models, name)?;
    let named = |argument| last_given::<String>(command, argument).map(String::as_str);
    let subject = Subject::named(named("instance"), named("mutant"));
    Ok((entry, subject, flags))
}

/// Returns the user's `flags` for the model, plus any flags that `--liveness` adds.
pub(crate) fn parameters(
    command: &ArgMatches,
    entry: &dyn Entry,
    subject: Subject<'_>,
    flags: &ArgMatches,
) -> Result<ArgMatches, UsageError> {
    if !wants_liveness(command) {
        return Ok(flags.clone());
    }
    let instance = match subject {
        Subject::Instance(instance) => instance,
        Subject::Mutant { name, instance } => {
            let own = entry.mutants().into_iter().find(|it| it.mutant == name);
            instance.or(own.map(|it| it.instance)).unwrap_or(DEFAULT)
        }
    };
    let added = for_liveness(entry, instance, flags)?.flags;
    if !added.0.is_empty() {
        tell!("--liveness adds {}", added.words().join(" "));
    }
    FlagList::given(entry, flags).with(&added).parsed(entry)
}

/// Validates an `explore` command that names no model. If the program has several models,
/// `--liveness`, `--instance` and `--property` are ambiguous and cause an error.
pub(crate) fn refuse_without_model(
    line: &CommandLine,
    explore: &ArgMatches,
) -> Result<(), UsageError> {
    let flag = match () {
        () if line.models.len() == 1 => return Ok(()),
        () if wants_liveness(explore) => "liveness",
        () if given::<String>(explore, "instance").is_some() => "instance",
        () if !properties(explore).is_empty() => "property",
        () => return Ok(()),
    };
    Err(UsageError(format!(
        "--{flag} needs a model: `list` prints their names"
    )))
}

/// Replaces clap's misleading suggestions for an unknown flag. For example, clap would suggest
/// `--deep` for `--depth`, but `--deep` makes a check longer.
pub(crate) fn with_better_tip(mut error: clap::Error) -> clap::Error {
    let is = |kind, flag: &str| error.get(kind) == Some(&ContextValue::String(flag.to_owned()));
    let tip = match () {
        () if is(ContextKind::InvalidArg, "--depth") => Some(
            "this command has no bound on depth: lower a parameter of the model, or limit the \
             search with '--time'",
        ),
        () if is(ContextKind::InvalidArg, "--stateright") => Some(
            "Stateright's Explorer is 'explore --stateright', and its search is \
             'check --engine stateright-bfs'",
        ),
        () => None,
    };
    if is(ContextKind::SuggestedArg, "--deep")
        || tip.is_some() && error.get(ContextKind::SuggestedArg).is_some()
    {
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
