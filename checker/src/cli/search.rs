//! Performs one exhaustive search.

use std::sync::atomic::AtomicBool;

use super::options::Options;
use super::progress::{Watch, print_between};
use super::properties::require_target;
use super::violations::Violations;
use crate::families::built::{Built, Label};
use crate::families::check::aim;
use crate::properties::Progress;
use crate::reports::report::{Report, Stop};
use crate::reports::summaries::UsageError;
use crate::search::Settings;
use crate::tell;

/// A search with its result.
pub struct Searched {
    pub label: Label,
    pub report: Report,
    /// The progress over time, from which the advice on an undecided search follows.
    pub samples: Vec<Progress>,
}

/// Searches `built` for the named `properties`. The default is all of them, or the one that a mutant
/// must violate. `is_alone` says whether the command has no other search.
pub fn run(
    built: Built,
    properties: Option<&[&'static str]>,
    options: &Options,
    is_alone: bool,
) -> Result<Searched, UsageError> {
    let label = &built.label;
    let what = format!("{} {}", label.model, label.instance);
    let watch = Watch::start(what.clone());
    let news = Violations::of(&label.presentation, &what, is_alone);
    let progress = |progress: &Progress| {
        watch.report(progress);
        news.on_progress(progress);
    };
    let note_phase = |phase: &str| watch.note_phase(phase);
    let announce = |property, expected| news.on_violation(property, expected);
    let exceeds_states_max = AtomicBool::new(false);
    let mut settings = Settings {
        engine: options.engine,
        confirms_liveness: options.confirms_liveness,
        properties,
        progress: Some(&progress),
        phases: Some(&note_phase),
        exceeds_states_max: Some(&exceeds_states_max),
        ..options.limits.settings()
    };
    settings.fails_fast |= label.fails_fast;

    let mutant = label.mutant.as_ref().filter(|_| properties.is_none());
    let target = [mutant.map_or("", |it| it.breaks)];
    if let Some(mutant) = mutant.filter(|it| it.assertion().is_none()) {
        require_target(&built, mutant.breaks, options)?;
        aim(&mut settings, mutant, &target);
    }

    let mut report = if label.fails_fast || mutant.is_some() {
        built.report(&settings)
    } else {
        settings.violations = Some(&announce);
        search_with_diagnosis(&built, &settings, &what)
    };
    report.note_states_max(&settings);
    news.withdraw_those_that_hold(&report);
    Ok(Searched {
        samples: watch.finish(),
        label: built.label,
        report,
    })
}

/// Searches a model, and warns the user if its state space looks infinite.
///
/// The state space looks infinite if the search keeps getting deeper while its frontier does not
/// grow. This function then stops the search and prints a diagnosis. The diagnosis may be wrong, so
/// if no bug was found, the function searches again without that stopping rule.
fn search_with_diagnosis(built: &Built, settings: &Settings<'_>, what: &str) -> Report {
    let report = built.report(&Settings {
        stops_at_growth: true,
        ..settings.clone()
    });
    if report.stopped != Some(Stop::Growth) {
        return report;
    }
    print_between(|| tell!("{what}: {}", report.growth.join("\n")));
    if report.shows_bug() {
        return report;
    }
    print_between(|| tell!("{what}: searching again, until a limit or Ctrl-C."));
    built.report(settings)
}
