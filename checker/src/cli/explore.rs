//! The command `explore`, which serves a model to the browser.

use super::flags;
use super::invocation::Invocation;
use super::properties::matching;
use crate::explorer::server::{Front, ServerSettings};
use crate::explorer::{ServeError, Site};
use crate::families::built::Purpose;
use crate::reports::address::DEFAULT_ADDRESS;
use crate::reports::report::Outcome;
use crate::reports::summaries::UsageError;
use crate::tell;

/// Serves the Explorer until the program is ended.
pub fn run(invocation: &Invocation) -> Result<Outcome, UsageError> {
    let front = front(invocation)?;
    // The page of cards offers all models, so any of them can be the first.
    let Some(entry) = invocation.entry.or(invocation.line.models.first().copied()) else {
        return Err(UsageError("there is no model to explore".to_owned()));
    };
    let selection = match invocation.entry {
        Some(_) => invocation.selection_with_liveness(entry)?,
        None if invocation.selection.is_specific() || invocation.options.adds_liveness => {
            let why = "these flags need a model: `list` prints their names";
            return Err(UsageError(why.to_owned()));
        }
        None => entry.selection(),
    };
    let built = entry.build(&selection, Purpose::Explore)?;
    let mut heading = built.label.heading().to_owned();
    if !built.label.bounds.is_empty() {
        heading += &format!(": {}", built.label.bounds);
    }
    let opened = built.open();
    let claims = opened.exhibit.claims();
    let known = Vec::from_iter(claims.iter().map(|it| (it.name, it.title)));
    for text in &invocation.options.properties {
        matching(text, &known)?;
    }

    let address = invocation.value::<String>("address");
    let cannot_serve = |error: ServeError| UsageError(error.to_string());
    let site = Site::claim(address.map_or(DEFAULT_ADDRESS, String::as_str));
    let site = site.map_err(cannot_serve)?;
    match front {
        Front::Cards => tell!("Ctrl-C stops the Explorer"),
        Front::Model | Front::Stateright => tell!("{heading}; Ctrl-C stops the Explorer"),
    }
    site.announce().map_err(cannot_serve)?;
    let settings = ServerSettings {
        front,
        limits: invocation.options.limits.uninterrupted(),
        allowed_hosts: flags::values(&invocation.matches, "allow-host"),
        first: Some(selection),
    };
    site.serve_with(opened, invocation.line.models, settings)
}

fn front(invocation: &Invocation) -> Result<Front, UsageError> {
    let is_set = |name| flags::is_set(&invocation.matches, name);
    match (is_set("quorate"), is_set("stateright"), invocation.entry) {
        (true, true, _) => Err(UsageError("choose --quorate or --stateright".to_owned())),
        (_, false, None) => Ok(Front::Cards),
        (true, false, Some(_)) => Ok(Front::Model),
        (false, ..) => Ok(Front::Stateright),
    }
}
