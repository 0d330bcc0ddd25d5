//! The default command. It checks each model at several sizes, and prints one line per check.

use std::time::Duration;

use console::{StyledObject, style};
use itertools::Itertools;
use quorate_actors::selection::{INSTANCE, Model, SampledLine, Simulation};
use quorate_checker::Sampling;
use quorate_checker::cli::sample::{print_sample, rounded};
use quorate_checker::cli::{Format, count, interrupt, paragraph};
use quorate_checker::report::Outcome;
use quorate_checker::request::Report;

use super::check::{self, Search, kind};
use super::simulate::Job;

const LEGEND: &str = "✓ is exhaustive, with no delays after faults end. ≈ is all walks, or 95% of \
    sampled runs. \"Live\" is safe too, and recovers this soon with a minority down. By default, logs \
    have 3 servers and the nodes' options. Clients write (w), read (r) or open sessions (o). \
    `check MODEL` lists assumptions; `--deep` adds sizes.";

const SERVICE: &str = "linearizable; all are served, all catch up";

/// The width of a row's verdict, without its mark.
const VERDICT_WIDTH: usize = 13;

/// The number of random runs for each beginning of a sampled line, without and with slow disks.
const RUNS: [u32; 2] = [200, 80];
/// A sampled run outlasts its deadline by this time, so that a relapse shows.
const AFTERMATH: Duration = Duration::from_secs(1);

/// A run in progress.
struct Summary<'a> {
    search: &'a Search,
    outcome: Outcome,
    has_stopped: bool,
}

pub fn run(search: &Search) -> Result<Outcome, String> {
    let models = Model::all();
    if search.is_special() {
        return check::run(&models, search);
    }
    let lines = |model: &Model| model.lines(search.deep).into_iter().with_position();
    let mut lines = models.iter().flat_map(lines).collect_vec();
    if search.format == Format::Json {
        // Consumers of the JSON expect one line of each model to come first.
        lines.sort_by_key(|(position, _)| !position.is_first);
    }
    let scenarios = Model::scenario_lines(search.deep);
    let with_clients: usize = scenarios.iter().map(|(_, logs)| logs.len()).sum();
    interrupt::listen();
    interrupt::begin("size", lines.len() + with_clients);

    let mut summary = Summary {
        search,
        outcome: Outcome::AsExpected,
        has_stopped: false,
    };
    for (position, (model, flags, has_liveness)) in lines {
        if position.is_first {
            summary.heading(model.names().heading, properties(&model));
        }
        summary.row(std::slice::from_ref(&model), flags, has_liveness)?;
        if position.is_last {
            summary.samples(&model)?;
        }
    }
    summary.heading("Raft and Multi-Paxos with clients", SERVICE);
    for (flags, logs) in scenarios {
        summary.row(&logs, flags, true)?;
    }
    for model in models.into_iter().filter(Model::is_log) {
        summary.walks(model)?;
    }
    Ok(check::conclude(
        search,
        LEGEND,
        summary.outcome,
        summary.has_stopped,
    ))
}

/// A model's safety properties and then its goals, in brief.
fn properties(model: &Model) -> &'static str {
    match model {
        Model::TwoPhaseCommit(_) => "agreement, stability, validity; nobody stays in doubt",
        Model::Paxos(_) => "agreement, validity; a proposed value leads to a decision",
        Model::Raft(_) => "the five invariants of its paper; all commit one log and a new command",
        Model::MultiPaxos(_) => "one proposed value per slot; all commit one log and a new command",
    }
}

impl Summary<'_> {
    fn heading(&self, name: &str, properties: &str) {
        if self.search.format == Format::Table && !interrupt::is_set() {
            paragraph(&format!("{}: {properties}", style(name).bold()));
        }
    }

    /// Checks models of one size, which share a row if all of them pass.
    fn row(&mut self, models: &[Model], flags: &str, has_liveness: bool) -> Result<(), String> {
        let mut passed = Vec::new();
        for model in models.iter().take_while(|_| !interrupt::is_set()) {
            let model = &self.search.scoped(model);
            let report = self.check(model, flags, has_liveness)?;
            if self.search.format == Format::Json {
                check::print_json(&report);
            } else if report.outcome() == Outcome::AsExpected {
                passed.push((model.names().heading, report));
            } else {
                let command = format!("check {} {flags}", model.names().command);
                paragraph(&format!("  {} (`{}`):", model.bounds(), command.trim_end()));
                check::print_report(model, &report, false);
            }
        }
        let (names, reports): (Vec<&str>, Vec<Report>) = passed.into_iter().unzip();
        let mut bounds = labelled(&models[0], &models[0].bounds());
        if let ([log], Some(_)) = (names.as_slice(), models[0].scenario()) {
            bounds = format!("{log} {bounds}");
        }
        if !reports.is_empty() {
            print_verdicts(&reports, &bounds, models[0].orders_links());
        }
        Ok(())
    }

    fn check(&mut self, model: &Model, flags: &str, has_liveness: bool) -> Result<Report, String> {
        let mut selected = None;
        if !has_liveness {
            let claims = model
                .check()
                .map_err(|error| error.0)?
                .exhibit(None)
                .claims();
            let others = claims.iter().filter(|it| kind(it.kind) != "liveness");
            selected = Some(others.map(|it| it.name).collect_vec());
        }
        let mut report = check::check(model, selected.as_deref(), self.search)?;
        report.check.instance = format!("{INSTANCE} {flags}").trim_end().to_owned();
        interrupt::note(report.outcome());
        self.has_stopped |= report.stopped.is_some();
        self.outcome = self.outcome.max(report.outcome());
        Ok(report)
    }

    /// JSON omits the result, as it does for samples.
    fn walks(&mut self, model: Model) -> Result<(), String> {
        let names = model.names();
        let mut job = Job {
            simulation: Simulation::of_summary(model),
            flags: Vec::new(),
            demand: Some(Simulation::WITNESSES),
        };
        let seeds = job.simulation.walks.count;
        let tally = job.walk(self.search)?;
        let mut outcome = tally.outcome(job.demand);
        let is_cut_short = tally.walks < seeds
            || tally
                .goals
                .values()
                .any(|it| it.reached + it.unreached < seeds);
        if is_cut_short && tally.violation.is_none() {
            if interrupt::is_set() {
                return Ok(());
            }
            job.demand = None;
            outcome = Outcome::NotExhausted;
            self.has_stopped = true;
        }
        self.outcome = self.outcome.max(outcome);
        let command = format!(
            "simulate {} --seeds {seeds} --witnesses {}",
            names.command,
            Simulation::WITNESSES
        );
        match (self.search.format, outcome) {
            (Format::Json, Outcome::AsExpected) => {}
            (Format::Json, _) => eprintln!("The walks of `{command}` did not pass."),
            (Format::Table, Outcome::AsExpected) => {
                let longest = tally.goals.values().map(|it| it.longest_milliseconds).max();
                let verdict = format!("live {:>5} ms", count(longest.unwrap_or(0)));
                let size = format!(
                    "{}: {seeds} walks, 3 or 5 servers, all features",
                    names.heading
                );
                print_row(style("≈"), &verdict, &size);
            }
            (Format::Table, _) => {
                paragraph(&format!("  {}, random walks (`{command}`):", names.heading));
                job.print(&tally);
            }
        }
        Ok(())
    }

    fn samples(&mut self, model: &Model) -> Result<(), String> {
        for line in model.sampled_lines() {
            if !interrupt::is_set() {
                let outcome = sample(&model.at(line.size), &line, self.search)?;
                self.outcome = self.outcome.max(outcome);
            }
        }
        Ok(())
    }
}

/// Samples a line, and prints the quantile of its slowest beginning, such as a failover. JSON omits
/// the result, because each JSON line must describe a search.
fn sample(model: &Model, line: &SampledLine, search: &Search) -> Result<Outcome, String> {
    let mut settings = Sampling::with_delays(line.delays.clone());
    settings.runs = RUNS[usize::from(!line.sync.is_zero())];
    (settings.threads, settings.time) = (search.threads, search.time);
    settings.horizon = line.within + AFTERMATH;
    line.apply_to(&mut settings);
    let report = (model.sample(&settings, line.sync)).map_err(|error| error.0)?;
    let times = report
        .distributions
        .iter()
        .map(|it| (it.quantile(SampledLine::PERCENT), it.down));
    let slowest = times
        .max()
        .filter(|_| report.outcome() == Outcome::AsExpected);
    let [least, most, sync, within] = [
        *line.delays.start(),
        *line.delays.end(),
        line.sync,
        line.within,
    ]
    .map(|it| rounded(Some(it)));
    let syncs = if line.sync.is_zero() {
        String::new()
    } else {
        format!(", syncs {sync} ms")
    };
    let size = model.processes();
    let times = format!("delays {least}–{most} ms{syncs}");
    match (search.format, slowest) {
        (Format::Json, Some(_)) => {}
        (Format::Json, None) => eprintln!(
            "The sample of {} did not pass: omit --format.",
            model.names().heading
        ),
        (Format::Table, Some((time, down))) => {
            let bounds = labelled(model, &format!("{size}, {down} down, {times}"));
            let verdict = format!("live {:>5} ms", rounded(time));
            print_row(
                style("≈"),
                &verdict,
                &format!("{bounds} (limit {within} ms)"),
            );
        }
        (Format::Table, None) => {
            paragraph(&format!("  {size}{}, {times}:", model.plain()));
            print_sample(&report, false);
        }
    }
    Ok(report.outcome())
}

/// Omits what the legend makes the default: three servers, and the deployed options.
fn labelled(model: &Model, size: &str) -> String {
    let size = size.replace(", as deployed", "") + model.plain();
    size.trim_start_matches("3 servers, ").to_owned()
}

/// Prints the row of checks that have passed, with the longest of their worst cases.
fn print_verdicts(reports: &[Report], bounds: &str, orders_links: bool) {
    let worst_cases = reports.iter().flat_map(|it| &it.worst_cases);
    match worst_cases.filter_map(|it| it.time).max() {
        None => print_row(style("✓").green(), "safe", bounds),
        time => {
            let links = if orders_links { ", FIFO links" } else { "" };
            let verdict = format!("live {:>5} ms", rounded(time));
            print_row(style("✓").green(), &verdict, &format!("{bounds}{links}"));
        }
    }
    for property in reports.iter().flat_map(|it| &it.properties) {
        if property.holds == Some(false) {
            print_row(
                style("✗"),
                "violated",
                &format!("{} (expected)", property.name),
            );
        }
    }
}

fn print_row(mark: StyledObject<&str>, verdict: &str, bounds: &str) {
    paragraph(&format!("  {mark} {verdict:VERDICT_WIDTH$}  {bounds}"));
}
