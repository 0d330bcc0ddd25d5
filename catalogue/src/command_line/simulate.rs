//! Implements `simulate`, with shards and `--swarm`.

use clap::ArgMatches;
use quorate_checker::cli::output::Printer;
use quorate_checker::cli::progress::Watch;
use quorate_checker::cli::session::{Session, outcome_of_walks, worst};
use quorate_checker::cli::{Format, arguments, interrupt, json, paragraph};
use quorate_checker::entry::{Entry, Subject, UsageError};
use quorate_checker::report::Outcome;
use quorate_checker::{Settings, Walks};

use super::part::Part;
use super::shard::Work;
use super::syntax::SWARM;
use crate::features::swarm;

pub fn run(session: &Session<'_>, command: &ArgMatches) -> Result<Outcome, UsageError> {
    interrupt::listen();
    let (entry, subject, flags) = arguments::opened(session.line, command)?;
    let (mut walks, mut first_seed) = arguments::walks(flags)?;
    let work = match subject {
        Subject::Instance(_) => Work::Walks,
        Subject::Mutant { .. } => Work::MutantWalks,
    };
    let is_swarm = flags.get_flag(SWARM);
    let is_chosen = flags.contains_id("instance")
        || work == Work::MutantWalks
        || arguments::has_parameters(entry, flags);
    if is_swarm && is_chosen {
        let why = "--swarm chooses the parameters: omit --instance, --mutant and all parameters";
        return Err(UsageError(why.to_owned()));
    }
    let part = Part::begin(session, work, walks.count);
    let offsets = (part.shard()).map_or(0..walks.count, |shard| shard.range(walks.count));
    let mut outcome = None;
    if !offsets.is_empty() {
        walks.count = offsets.end - offsets.start;
        first_seed += offsets.start;
        outcome = Some(if is_swarm {
            run_swarm(session, entry, subject, walks, first_seed)?
        } else {
            session.simulate(entry, subject, flags, walks, first_seed)?
        });
    }
    part.end(outcome);
    Ok(worst(outcome))
}

fn run_swarm(
    session: &Session<'_>,
    entry: &dyn Entry,
    subject: Subject<'_>,
    walks: Walks,
    first_seed: u64,
) -> Result<Outcome, UsageError> {
    let watch = Watch::start(format!("{}, {subject}", entry.name()));
    let settings = Settings {
        first_seed,
        ..session.settings.clone()
    };
    let report = swarm::run(entry, walks, &settings);
    watch.finish();
    let report = report?;
    match session.format {
        Format::Json => json(&report),
        Format::Table => {
            let printer = Printer::new(session.line, entry);
            if report.instance == swarm::NAME {
                let model = report.model;
                paragraph(&format!(
                    "{model}: each walk has a random subset of the features."
                ));
            } else {
                printer.bounds(&report);
            }
            printer.walks(&report);
        }
    }
    Ok(outcome_of_walks(&report))
}
