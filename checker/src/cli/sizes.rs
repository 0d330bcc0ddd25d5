//! The command `check` with flags. It prints the report of each search.

use std::ops::ControlFlow;

use itertools::Itertools;

use super::advice::Undecided;
use super::conclusion::{self, MISSED};
use super::invocation::Invocation;
use super::layout::paragraph;
use super::options::Options;
use super::program::Format;
use super::progress::print_between;
use super::properties::{self, PropertyNames};
use super::report::{Printed, print_heading, print_json};
use super::search::{self, Searched};
use super::{diagram, interrupt, pool};
use crate::families::assumptions::for_liveness;
use crate::families::built::Purpose;
use crate::families::entry::Entry;
use crate::families::instances::DEFAULT;
use crate::families::selection::Selection;
use crate::reports::report::{Outcome, Report};
use crate::reports::summaries::UsageError;

/// Introduces the report of a smaller size.
pub const SMALLER_SIZE: &str = "\nThe same options, at a size at which a crash can lose writes:";

/// A search to perform.
pub struct Planned {
    pub entry: &'static dyn Entry,
    pub selection: Selection,
    /// The names of the properties to check, or `None` for all.
    pub properties: Option<Vec<&'static str>>,
}

/// Applies `--safety` and `--property`, and drops the sizes that have no property left.
pub fn with_properties(
    sizes: Vec<(&'static dyn Entry, Selection)>,
    options: &Options,
) -> Result<Vec<Planned>, UsageError> {
    let mut planned = Vec::from_iter(sizes.into_iter().map(|(entry, selection)| Planned {
        entry,
        selection,
        properties: None,
    }));
    if !options.selects_properties() {
        return Ok(planned);
    }
    let mut checkable = Vec::new();
    for size in &planned {
        let built = size.entry.build(&size.selection, Purpose::Check)?;
        checkable.push(PropertyNames::of(&built, options));
    }
    for (size, names) in (planned.iter_mut()).zip(properties::select(&checkable, options)?) {
        size.properties = Some(names);
    }
    planned.retain(|size| size.properties != Some(Vec::new()));
    Ok(planned)
}

/// What the command selects of each model.
fn selections(invocation: &Invocation) -> Result<Vec<(&'static dyn Entry, Selection)>, UsageError> {
    let (given, options) = (&invocation.selection, &invocation.options);
    if let Some(entry) = invocation.entry {
        let mut selection = invocation.selection_with_liveness(entry)?;
        if options.adds_liveness && !selection.is_specific() {
            selection = selection.in_instance(DEFAULT);
        }
        return Ok(vec![(entry, selection)]);
    }
    if given.mutant.is_some() || options.adds_liveness {
        let why = "--mutant and --liveness need a model: `list` prints their names";
        return Err(UsageError(why.to_owned()));
    }
    let (mut selections, mut known) = (Vec::new(), Vec::new());
    for entry in invocation.models()? {
        let mut selection = entry.selection();
        selection.flags = given.flags.known_to(entry);
        if let Some(name) = &given.instance {
            let own = entry.instances().iter().map(|it| it.instance).collect_vec();
            known.extend_from_slice(&own);
            if !own.contains(&name.as_str()) {
                continue;
            }
            selection = selection.in_instance(name);
        }
        selections.push((entry, selection));
    }
    match &given.instance {
        Some(name) if selections.is_empty() => Err(UsageError::unknown("instance", name, known)),
        _ => Ok(selections),
    }
}

pub fn run(invocation: &Invocation) -> Result<Outcome, UsageError> {
    let options = &invocation.options;
    let (mut main, mut smaller) = (Vec::new(), Vec::new());
    for (entry, selection) in selections(invocation)? {
        let sizes = entry.searches(&selection, options.has_own_engine())?;
        main.extend(sizes.main.into_iter().map(|size| (entry, size)));
        smaller.extend(sizes.smaller.into_iter().map(|size| (entry, size)));
    }
    let main = with_properties(main, options)?;
    interrupt::begin("search", main.len() + smaller.len());
    let mut searched = search_all(invocation, &main, options, main.len() == 1)?;

    let lossy = options.for_lost_writes();
    for size in smaller {
        if interrupt::is_set() || worst(&searched) != Outcome::AsExpected {
            break;
        }
        size.0.build(&size.1, Purpose::Check)?;
        // A smaller size may lack the selected property.
        let Ok(planned) = with_properties(vec![size], &lossy) else {
            continue;
        };
        if options.format == Format::Table {
            paragraph(SMALLER_SIZE);
            if !options.has_own_engine() {
                paragraph("Only Quorate's engine can search that.");
            }
        }
        searched.extend(search_all(invocation, &planned, &lossy, false)?);
    }
    let outcome = conclude(invocation, &searched);
    let checks = searched.iter().map(|it| (&it.label, &it.report));
    diagram::draw_first(invocation, checks, outcome)
}

fn worst(searched: &[Searched]) -> Outcome {
    let outcomes = searched.iter().map(|it| it.report.outcome());
    outcomes.max().unwrap_or(Outcome::NotExhausted)
}

/// Performs the searches, and prints their reports in order.
fn search_all(
    invocation: &Invocation,
    planned: &[Planned],
    options: &Options,
    is_alone: bool,
) -> Result<Vec<Searched>, UsageError> {
    let lanes = options.limits.lanes(planned.len());
    let shared = Options {
        limits: options.limits.shared_by(lanes),
        ..options.clone()
    };
    let search = |index: usize| {
        let size = &planned[index];
        let built = size.entry.build(&size.selection, Purpose::Check)?;
        if lanes == 1 && options.format == Format::Table {
            print_heading(&built.label, &built.label.bounds);
        }
        search::run(built, size.properties.as_deref(), &shared, is_alone)
    };
    let (mut all, mut error) = (Vec::new(), None);
    pool::in_order(planned.len(), lanes, search, |result| {
        let Ok(searched) = result.map_err(|why| error = Some(why)) else {
            return ControlFlow::Break(());
        };
        let Searched { label, report, .. } = &searched;
        interrupt::note(report.outcome());
        let printed = Printed {
            line: &invocation.line,
            label,
            report,
            is_alone,
            is_verbose: options.verbose,
        };
        print_between(|| {
            if options.format == Format::Json {
                return print_json(label, report);
            }
            if lanes > 1 {
                print_heading(label, &label.bounds);
            }
            printed.print();
            if options.worst_run {
                printed.print_worst_runs();
            }
        });
        let is_over = interrupt::is_set() || options.limits.fails_fast && report.shows_bug();
        all.push(searched);
        if is_over {
            ControlFlow::Break(())
        } else {
            ControlFlow::Continue(())
        }
    });
    error.map_or(Ok(all), Err)
}

fn conclude(invocation: &Invocation, searched: &[Searched]) -> Outcome {
    let options = &invocation.options;
    if interrupt::is_set() {
        return conclusion::interrupted(options.format);
    }
    let outcome = worst(searched);
    let is_missed = outcome == Outcome::AsExpected && invocation.selection.mutant.is_some();
    let status = if is_missed {
        Outcome::NotExhausted
    } else {
        outcome
    };
    if options.format == Format::Json {
        return status;
    }

    let reports = searched.iter().map(|it| &it.report).collect_vec();
    if options.verbose || !reports.iter().all(|it| it.shows_bug()) {
        let environments = searched.iter().filter_map(|it| it.label.environment);
        (environments.max_by_key(|text| text.len())).inspect(|text| paragraph(text));
    }
    if !options.properties.is_empty() {
        paragraph("Only the selected properties were checked.");
    } else if status == Outcome::AsExpected && !reports.iter().any(|it| it.has_liveness()) {
        paragraph(without_liveness(invocation, &reports));
    }
    if is_missed {
        conclusion::print_sentence(status, MISSED);
    } else if outcome == Outcome::AsExpected {
        conclusion::print_passed(&reports);
    } else {
        let is_open = |it: &&Searched| it.report.outcome() == Outcome::NotExhausted;
        if let Some(open) = searched.iter().find(is_open) {
            Undecided::of(invocation, open).print();
        }
        let has_stopped = |it: &&Report| conclusion::is_cut_short(it);
        conclusion::print_trouble(outcome, reports.iter().any(has_stopped), &reports);
    }
    status
}

fn without_liveness(invocation: &Invocation, reports: &[&Report]) -> &'static str {
    let (options, selection) = (&invocation.options, &invocation.selection);
    let can_add = |entry: &dyn Entry| {
        !entry.liveness_assumptions(selection).is_empty()
            && for_liveness(entry, selection).is_ok_and(|added| !added.is_empty())
    };
    if options.only_safety {
        "Liveness was not checked."
    } else if !options.has_own_engine() {
        "Liveness was not checked by this engine."
    } else if reports.iter().any(|it| it.rounds.is_some()) {
        "Liveness was not checked, because --rounds checks only safety."
    } else if invocation.entry.is_some_and(can_add) {
        "Liveness was not checked. Add --liveness to check it."
    } else if reports.iter().all(|it| it.unchecked.is_empty()) {
        "Liveness was not checked. These parameters have no liveness property."
    } else {
        "Liveness was not checked."
    }
}
