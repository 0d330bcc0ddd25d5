//! Applies `--safety` and `--property`.

use itertools::Itertools;

use super::options::Options;
use crate::families::built::Built;
use crate::reports::report::is_liveness;
use crate::reports::summaries::UsageError;
use crate::search::Engine;

type NameAndTitle = (&'static str, &'static str);

/// An error lists at most this many properties.
const LISTED_MAX: usize = 80;

/// Returns the names of the properties whose name or title equals `text`. If there are none,
/// matches `text` as a substring instead. Case is ignored.
pub fn named_by(text: &str, known: &[NameAndTitle]) -> Option<Vec<&'static str>> {
    let wanted = text.trim().to_lowercase();
    let names = |is_match: &dyn Fn(String, String) -> bool| {
        let known = known.iter();
        let found =
            known.filter(|(name, title)| is_match(name.to_lowercase(), title.to_lowercase()));
        Some(found.map(|(name, _)| *name).collect_vec()).filter(|names| !names.is_empty())
    };
    let exact = names(&|name, title| name == wanted || title == wanted);
    let partial = || {
        names(&|name, title| {
            !wanted.is_empty() && (name.contains(&wanted) || title.contains(&wanted))
        })
    };
    exact.or_else(partial)
}

/// Like [`named_by`], with an error that lists the choices.
pub fn matching(text: &str, known: &[NameAndTitle]) -> Result<Vec<&'static str>, UsageError> {
    named_by(text, known).ok_or_else(|| {
        let hint = if known.len() <= LISTED_MAX {
            let titles = known.iter().map(|(_, title)| title).join("\n  ");
            format!("choose among these:\n  {titles}")
        } else {
            "name a model and an instance to see their properties".to_owned()
        };
        UsageError(format!(
            "this run has no property '{text}' to select; {hint}\n\
             --symmetry or --rounds skips liveness. Without --confirm-liveness, Stateright's \
             engines check only state properties.\n\
             The checks of reductions cannot be selected."
        ))
    })
}

/// Whether a search with these options checks the properties with this temporal operator.
fn can_check(options: &Options, operator: &str) -> bool {
    if is_liveness(operator) {
        !options.only_safety && (options.has_own_engine() || options.confirms_liveness)
    } else {
        options.has_own_engine() || ["always", "sometimes"].contains(&operator)
    }
}

/// The properties of one size that a search can check.
pub struct PropertyNames {
    all: Vec<NameAndTitle>,
    assertions: Vec<&'static str>,
}

impl PropertyNames {
    pub fn of(built: &Built, options: &Options) -> Self {
        let mut claims = built.check.exhibit(None).claims();
        claims.retain(|claim| can_check(options, claim.kind));
        let titled = |name| (name, built.label.presentation.title(name));
        Self {
            all: claims.iter().map(|claim| titled(claim.name)).collect(),
            assertions: built.label.assertions.clone(),
        }
    }
}

/// For each size, the names of the properties that the options select.
pub fn select(
    sizes: &[PropertyNames],
    options: &Options,
) -> Result<Vec<Vec<&'static str>>, UsageError> {
    let all = sizes.iter().flat_map(|it| &it.all).copied().unique();
    let all = all.collect_vec();
    if all.is_empty() && options.only_safety {
        let why = "--safety leaves no property to check";
        return Err(UsageError(why.to_owned()));
    }
    // The names of the assertions have many common words, such as "commit". A word thus selects
    // an assertion only if it selects nothing else.
    let mut others = all.clone();
    others.retain(|(name, _)| !sizes.iter().any(|it| it.assertions.contains(name)));
    let mut wanted = Vec::new();
    for text in &options.properties {
        match named_by(text, &others) {
            Some(names) => wanted.extend(names),
            None => wanted.extend(matching(text, &all)?),
        }
    }
    let selected = |size: &PropertyNames| {
        let names = size.all.iter().map(|(name, _)| *name);
        Vec::from_iter(names.filter(|name| wanted.is_empty() || wanted.contains(name)))
    };
    Ok(sizes.iter().map(selected).collect())
}

/// Refuses a search that cannot check the property which its mutant must violate.
pub fn require_target(built: &Built, target: &str, options: &Options) -> Result<(), UsageError> {
    let claims = built.check.exhibit(None).claims();
    let Some(claim) = claims.iter().find(|it| it.name == target) else {
        let remedy = built.label.remedy.unwrap_or("omit the other flags");
        return Err(UsageError(format!(
            "this size cannot check '{target}': {remedy}"
        )));
    };
    if can_check(options, claim.kind) {
        return Ok(());
    }
    let remedy = if options.engine == Engine::Stateright && is_liveness(claim.kind) {
        "add --confirm-liveness, or omit --engine"
    } else {
        "omit --engine"
    };
    Err(UsageError(format!(
        "Stateright's engines cannot check '{target}': {remedy}"
    )))
}
