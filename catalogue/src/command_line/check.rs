//! Implements `check` and the default run, with shards, the cells of `--deep` and the swarms.

use console::style;
use quorate_checker::cli::plan::Plan;
use quorate_checker::cli::progress::Watch;
use quorate_checker::cli::session::{Checks, Session, worst};
use quorate_checker::cli::{Format, interrupt, summary};
use quorate_checker::entry::{Entry, UsageError};
use quorate_checker::report::{Outcome, Report};
use quorate_checker::{Engine, Settings};

use super::cells::Cells;
use super::deep;
use super::part::{self, Part};
use super::shard::Work;
use super::swarm::{self, ShortSwarm};
use crate::features::FeatureFiles;

pub fn run(session: &mut Session<'_>) -> Result<Outcome, UsageError> {
    interrupt::listen();
    let (line, settings) = (session.line, session.settings.clone());
    let mut plan = Plan::of_check(line, session.matches.subcommand_matches("check"), &settings)?;
    let (is_deep, mut cells) = (deep::is_given(&session.matches), Vec::new());
    if is_deep {
        cells = deep::extend(&mut plan)?;
        session.searches_alone = true;
        // The limit on states is meant only for the cells.
        session.settings.states_max = usize::MAX;
    }
    plan.is_whole &= part::shard(&session.matches).is_none();

    let total = plan.instances.len() + cells.len();
    let part = Part::begin(session, Work::Instances, total as u64);
    let own = part.deal(plan.instances.iter().chain(&cells));
    let (instances, cells) = own.split_at(part.deal(&plan.instances).len());
    interrupt::begin("instance", own.len());
    let mut checks = Checks::run(session, &plan, instances)?;
    let has_bug = checks.reports.iter().any(Report::shows_bug);
    let mut checked_cells = Cells::default();
    if !(settings.fails_fast && has_bug || interrupt::is_set()) {
        checked_cells = Cells::check(line, cells, &settings, session.format)?;
    }
    checks.skipped += cells.len() - checked_cells.outcomes.len();
    checks.add_tables();

    // The random walks are skipped if the user narrowed the check, for example to one model.
    let is_default_run = checks.is_whole() && (checks.models.len() > 1 || line.models.len() == 1);
    let mut swarms = Vec::new();
    if is_default_run && settings.engine == Engine::Quorate {
        swarms = run_swarms(&checks.models, is_deep, &settings)?;
    }
    if interrupt::is_set() && own.len() > 1 {
        return Ok(checks.interrupted());
    }
    match session.format {
        Format::Json => swarms.iter().for_each(ShortSwarm::print_json),
        Format::Table => {
            checks.print_reports();
            swarms.iter().for_each(|it| it.print_violation(line));
            checks.print_summary();
            swarm::print_summary(&swarms);
            checked_cells.print_summary();
            if !own.is_empty() || part.shard().is_none() {
                checks.print_totals(&conclusion(&checks.reports, &checked_cells, &swarms, &part));
            }
        }
    }
    let outcomes = checks.reports.iter().map(Report::outcome);
    part.end(outcomes.chain(checked_cells.outcomes.iter().copied()));
    let walked = worst(swarms.iter().map(ShortSwarm::outcome));
    Ok(worst([checks.outcome(), checked_cells.outcome(), walked]))
}

fn run_swarms<'a>(
    models: &[&'a dyn Entry],
    is_deep: bool,
    settings: &Settings<'_>,
) -> Result<Vec<ShortSwarm<'a>>, UsageError> {
    let mut swarms = Vec::new();
    for &entry in models {
        if FeatureFiles::of(entry).swarm.is_empty() || interrupt::is_set() {
            continue;
        }
        let watch = Watch::start(format!("swarm of {}", entry.name()));
        let swarm = ShortSwarm::run(entry, is_deep, settings);
        watch.finish();
        swarms.push(swarm?);
    }
    Ok(swarms)
}

/// The overall result, if every instance of `reports` has passed.
fn conclusion(reports: &[Report], cells: &Cells, swarms: &[ShortSwarm<'_>], part: &Part) -> String {
    let walked = worst(swarms.iter().map(ShortSwarm::outcome));
    let trouble = match (cells.outcome(), walked) {
        (Outcome::NotAsExpected, _) => style("Some cells FAILED").red(),
        (Outcome::NotExhausted, _) => style("Some cells are UNDECIDED").yellow(),
        (_, Outcome::NotAsExpected) => style("A random walk FAILED").red(),
        (_, Outcome::NotExhausted) => style("The random walks are UNFINISHED").yellow(),
        (Outcome::AsExpected, Outcome::AsExpected) => {
            let passed = part
                .shard()
                .map_or("Passed".to_owned(), |it| format!("Shard {it} passed"));
            let searches = match cells.cut_short {
                0 => "every search",
                _ => "every other search",
            };
            return summary::passed(reports, &passed, searches);
        }
    };
    trouble.bold().to_string()
}
