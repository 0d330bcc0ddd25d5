//! The command `explore`.

use clap::ArgMatches;

use super::arguments;
use super::line::CommandLine;
use super::plan::matching;
use crate::explorer::server::{Front, ServerSettings};
use crate::explorer::{ServeError, Site};
use crate::families::entry::{Subject, no_flags};
use crate::families::selection::Selection;
use crate::reports::listed::UsageError;
use crate::reports::opened::Opened;
use crate::reports::report::Outcome;
use crate::search::{Engine, Settings};
use crate::tell;

/// Serves the Explorer until the program is ended.
pub fn run(
    line: &CommandLine,
    matches: &ArgMatches,
    limits: Settings<'static>,
) -> Result<Outcome, UsageError> {
    let alone;
    let (entry, subject, flags) = match (matches.subcommand(), line.models) {
        // The user named no model. Open the first model, because the page offers all of them.
        (None, [first, ..]) => {
            arguments::refuse_without_model(line, matches)?;
            alone = no_flags(*first);
            let instance = arguments::given::<String>(matches, "instance");
            (
                *first,
                Subject::named(instance.map(String::as_str), None),
                &alone,
            )
        }
        _ => arguments::opened(line, matches)?,
    };
    let parameters = arguments::parameters(matches, entry, subject, flags)?;
    let opened = entry.open(subject, &parameters)?;
    note_flags_of_check(&opened, matches)?;
    let address: &String = matches.get_one("address").expect("it has a default");
    let cannot_serve = |error: ServeError| UsageError(error.to_string());
    let site = Site::claim(address).map_err(cannot_serve)?;
    tell!("{}, {subject}; Ctrl-C stops the Explorer", entry.name());
    site.announce().map_err(cannot_serve)?;
    let settings = ServerSettings {
        front: match matches.subcommand() {
            _ if arguments::wants_stateright(matches) => Front::Stateright,
            None => Front::Cards,
            Some(_) => Front::Model,
        },
        limits,
        allowed_hosts: arguments::allowed_hosts(matches),
        first: Some(Selection::of_matches(entry, subject, &parameters)),
        launch: None,
    };
    site.serve_with(opened, line.models, settings)
}

/// Warns about flags that have no effect. `explore` accepts the flags of `check`, but ignores some
/// of them.
fn note_flags_of_check(opened: &Opened, matches: &ArgMatches) -> Result<(), UsageError> {
    let wanted = arguments::properties(matches);
    let known = opened.exhibit.claims().into_iter();
    let known: Vec<_> = known.map(|it| (it.name, it.title)).collect();
    (wanted.iter()).try_for_each(|text| matching(text, &known).map(drop))?;
    if !wanted.is_empty() {
        tell!("note: the Explorer lists every property, and can search for each one");
    }
    if arguments::engine(matches) != Engine::Quorate {
        tell!("note: the Explorer searches with the default engine");
    }
    for flag in ["stop_early", "worst_run"] {
        if arguments::last_given::<bool>(matches, flag).is_some() {
            tell!(
                "note: --{} has no effect on 'explore'",
                flag.replace('_', "-")
            );
        }
    }
    Ok(())
}
