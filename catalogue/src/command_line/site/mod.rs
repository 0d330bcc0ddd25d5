//! The command `report`, which writes the results of a check as a static website.

use std::path::PathBuf;

use clap::ArgMatches;
use itertools::Itertools;
use serde_json::json;

use quorate_checker::cli::layout::print;
use quorate_checker::cli::plan::Plan;
use quorate_checker::cli::session::Session;
use quorate_checker::cli::{Format, arguments, interrupt, json};
use quorate_checker::entry::{Entry, UsageError, find};
use quorate_checker::explorer::RunNumbers;
use quorate_checker::explorer::recording::{RecordedPage, shared_files};
use quorate_checker::report::{MutantReport, Outcome, Report};
use quorate_checker::selection::Selection;
use quorate_checker::tours::Tour;

mod directory;
mod html;
mod pages;

use directory::Directory;
use pages::{InstanceRow, ModelPages, Trace};

const INDEX: &str = "index.html";

pub fn run(session: &Session<'_>, flags: &ArgMatches) -> Result<Outcome, UsageError> {
    interrupt::listen();
    let line = session.line;
    let path: &PathBuf = flags.get_one("report-directory").expect("it is required");
    let with_mutants = flags.get_flag("report-mutants")
        || arguments::last_given(flags, "report-mutants") == Some(&true);
    let plan = Plan::of_command(line, flags)?;
    let mut directory = Directory::open(path)?;
    let instances: Vec<_> = plan.instances.iter().collect();
    interrupt::begin("instance", instances.len());
    let reports = session.check_instances(&instances, &mut |_, _| ())?;
    let mut outcomes: Vec<Outcome> = reports.iter().map(Report::outcome).collect();
    let mut models = Vec::new();
    for reports in reports.chunk_by(|one, next| one.model == next.model) {
        let entry = find(line.models, reports[0].model)?;
        let mutants =
            (entry.mutants().into_iter()).filter(|_| with_mutants && !interrupt::is_set());
        let mutants = mutants.map(|mutant| session.check_mutant(entry, mutant.mutant));
        let mutants: Vec<MutantReport> = mutants.try_collect()?;
        if interrupt::is_set() {
            return Ok(session.interrupted());
        }
        outcomes.extend(mutants.iter().map(MutantReport::outcome));
        let writer = Writer {
            folder: directory.unique_name("", entry.name()),
            directory: &mut directory,
            entry,
        };
        models.push(writer.model(reports, mutants)?);
    }
    let outcome = outcomes.into_iter().max().unwrap_or(Outcome::AsExpected);
    for (name, contents) in shared_files() {
        directory.write(name, &contents)?;
    }
    directory.write(INDEX, &pages::summary(&models, outcome, plan.is_whole))?;
    let index = path.join(INDEX);
    match session.format {
        Format::Json => json(&json!({ "report": index.to_string_lossy() })),
        Format::Table => print(&format!(
            "{}\nOpen {} in a browser.",
            pages::result(outcome, pages::is_exhaustive(&models)),
            index.display()
        )),
    }
    Ok(outcome)
}

/// Writes the pages of one model.
struct Writer<'a> {
    directory: &'a mut Directory,
    entry: &'static dyn Entry,
    folder: String,
}

impl Writer<'_> {
    fn model(
        mut self,
        reports: &[Report],
        mutants: Vec<MutantReport>,
    ) -> Result<ModelPages<'_>, UsageError> {
        let listed = self.entry.instances();
        let instances = reports.iter().map(|report| {
            let same = listed.iter().find(|it| it.instance == report.instance);
            self.instance(report, same.map(|it| it.summary))
        });
        let instances = instances.try_collect()?;
        let tours = self.entry.tours().into_iter().map(|tour| self.tour(&tour));
        let tours = tours.try_collect()?;
        let mutants = mutants.into_iter().map(|mutant| self.mutant(mutant));
        let pages = ModelPages {
            mutants: mutants.try_collect()?,
            entry: self.entry,
            folder: self.folder.clone(),
            reports,
            instances,
            tours,
        };
        self.write(INDEX, &pages.index())?;
        Ok(pages)
    }

    fn instance(
        &mut self,
        report: &Report,
        purpose: Option<&str>,
    ) -> Result<InstanceRow, UsageError> {
        let name = self.name("instance", &report.instance);
        let file = format!("{name}.html");
        let selection = Selection::of_arguments(&report.arguments());
        let mut traces = Vec::new();
        for (number, property) in (1..).zip(&report.properties) {
            let name = format!("{name}.{number}");
            // A property of kind "reduction" checks that a state-space reduction is sound. Its
            // counterexample may be a run of the unreduced model. This code replays only the
            // reduced model, so it writes no trace for such a property.
            let address = (property.address.as_deref()).filter(|_| property.kind != "reduction");
            traces.push(self.trace(&selection, address, &name, &file)?);
        }
        self.write(
            &file,
            &pages::instance(self.entry, report, purpose, &traces),
        )?;
        let counterexamples = traces.iter().flatten().count();
        Ok(InstanceRow {
            file,
            counterexamples,
        })
    }

    fn mutant(
        &mut self,
        report: MutantReport,
    ) -> Result<(MutantReport, Option<Trace>), UsageError> {
        let selection = Selection {
            model: self.entry.name().to_owned(),
            mutant: Some(report.mutant.to_owned()),
            ..Selection::default()
        };
        let name = self.name("mutant", report.mutant);
        let trace = self.trace(&selection, report.address.as_deref(), &name, INDEX)?;
        Ok((report, trace))
    }

    /// Writes an HTML page and an ITF trace for the counterexample at the Explorer URL `address`.
    /// Returns `None` if there is no counterexample, or if the replay fails. After a failed replay,
    /// the instance's page shows the counterexample as text.
    fn trace(
        &self,
        selection: &Selection,
        address: Option<&str>,
        name: &str,
        back: &str,
    ) -> Result<Option<Trace>, UsageError> {
        let Some(numbers) = address.and_then(RunNumbers::of_address) else {
            return Ok(None);
        };
        let Ok(opened) = selection.open(self.entry) else {
            return Ok(None);
        };
        let mut page = RecordedPage::default();
        let added = page.add(&opened, &selection.query(), &numbers);
        let Ok(itf) = added.and_then(|()| opened.itf(&numbers)) else {
            return Ok(None);
        };
        let trace = Trace {
            page: format!("{name}.html"),
            itf: format!("{name}.itf.json"),
        };
        self.write(&trace.page, &page.html(back))?;
        self.write(&trace.itf, &format!("{itf}\n"))?;
        Ok(Some(trace))
    }

    /// Writes the page of a guided tour, and returns its file name and title.
    fn tour(&mut self, tour: &Tour) -> Result<(String, &'static str), UsageError> {
        let (stops, mut page) = (tour.stops(self.entry)?, RecordedPage::default());
        for stop in stops.iter().unique_by(|stop| (&stop.subject, &stop.run)) {
            let selection = Selection::of_query(&stop.subject).expect("a stop names its model");
            let numbers = stop.run.parse().expect("a stop has the numbers of a run");
            let opened = selection.open(self.entry)?;
            let added = page.add(&opened, &stop.subject, &numbers);
            added.map_err(|why| UsageError(format!("tour {}: {why}", tour.name)))?;
        }
        page.set_tour(json!({ "title": tour.title, "stops": stops }));
        let file = self.name("tour", tour.name) + ".html";
        self.write(&file, &page.html(&format!("../{INDEX}")))?;
        Ok((file, tour.title))
    }

    fn name(&mut self, kind: &str, name: &str) -> String {
        (self.directory).unique_name(&self.folder, &format!("{kind}-{name}"))
    }

    fn write(&self, file: &str, contents: &str) -> Result<(), UsageError> {
        (self.directory).write(&format!("{}/{file}", self.folder), contents)
    }
}
