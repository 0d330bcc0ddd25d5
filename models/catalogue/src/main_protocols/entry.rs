//! Gives one of the four main protocols to the command line and the Explorer.

use clap::{ArgMatches, Command};
use quorate_actors::selection::{INSTANCE, Model};
use quorate_checker::Settings;
use quorate_checker::check::AnyModel;
use quorate_checker::entry::{Entry, InstanceSummary, MutantSummary, Subject, UsageError};
use quorate_checker::explorer::{About, Opened};
use quorate_checker::instances::{Instance, read_headings};
use quorate_checker::presentation::{Headline, Presentation};
use quorate_checker::report::{AddedTable, MutantReport, Report};
use quorate_checker::tours::{Tour, read_tours};
use serde_json::{Value, json};

use super::flags::Flags;
use super::guide;
use super::size::{self, Size};
use crate::presentation::Titles;
use crate::{atomic_commit, refinement};

/// The only expected violation among the models of `cargo actors`, and its reason.
const BLOCKS: (&str, &str) = (
    "nobody blocks if the coordinator stays down",
    "A prepared participant may neither commit nor abort alone.",
);

pub struct MainProtocol {
    pub name: &'static str,
    pub summary: &'static str,
    /// The named sizes, in the format of an `instances.txt`.
    pub instances: &'static str,
    pub tours: &'static str,
    pub run: Run,
    pub headlines: fn() -> Vec<Headline>,
    /// The tables of `--verbose`, given the protocol's name.
    pub tables: fn(&'static str) -> Vec<AddedTable>,
}

/// The run that the guide shows. It is a model of its own, and takes no flags.
pub struct Run {
    pub instance: &'static str,
    pub summary: &'static str,
    pub bounds: &'static str,
    pub check: fn() -> Box<dyn AnyModel>,
}

/// The model that an instance or a mutant has with the user's flags.
struct Chosen {
    /// The instance's name, followed by the user's flags.
    name: String,
    summary: &'static str,
    parameters: Value,
    assumptions: Vec<String>,
    check: Box<dyn AnyModel>,
    mutant: Option<MutantSummary>,
}

impl MainProtocol {
    fn model(&self) -> Model {
        let mut all = Model::all().into_iter();
        let model = all.find(|it| it.names().report == self.name);
        model.expect("`cargo actors` has this protocol")
    }

    fn instance(&self, name: &str) -> Result<Instance<()>, UsageError> {
        let mut all = read_headings(self.instances);
        match all.iter().position(|it| it.name == name) {
            Some(place) => Ok(all.swap_remove(place)),
            None => {
                let known = all.iter().map(|it| it.name).chain([self.run.instance]);
                let what = format!("instance of {}", self.name);
                Err(UsageError::unknown(&what, name, known))
            }
        }
    }

    fn mutant(&self, name: &str) -> Result<MutantSummary, UsageError> {
        let all = self.mutants();
        let found = all.iter().find(|it| it.mutant == name).cloned();
        let what = format!("mutant of {}", self.name);
        found.ok_or_else(|| UsageError::unknown(&what, name, all.iter().map(|it| it.mutant)))
    }

    fn choose(&self, subject: Subject<'_>, given: &Flags) -> Result<Chosen, UsageError> {
        let (instance, mutant) = match subject {
            Subject::Instance(name) => (Some(name), None),
            Subject::Mutant { name, instance } => (instance, Some(self.mutant(name)?)),
        };
        if instance == Some(self.run.instance) {
            return self.guide_run(given.is_empty() && mutant.is_none());
        }
        let mutant_name = mutant.as_ref().map(|it| it.mutant);
        let (name, summary, flags) = match instance {
            Some(name) => {
                let instance = self.instance(name)?;
                let flags = Flags::of_text(&instance.flags);
                (instance.name, instance.summary, flags)
            }
            None => {
                let summary = "the size at which the bug shows";
                (INSTANCE, summary, self.size_of_mutant(mutant_name, given))
            }
        };
        let size = Size::new(&self.model(), &flags.with(given), mutant_name)?;
        Ok(Chosen {
            name: format!("{name} {given}").trim_end().to_owned(),
            summary,
            parameters: size.parameters(),
            assumptions: size.assumptions(),
            check: size.check()?,
            mutant,
        })
    }

    /// A mutant's size applies only as a whole, so any flag of the user lifts its atomic disks.
    fn size_of_mutant(&self, name: Option<&str>, given: &Flags) -> Flags {
        let mut sizes = self.model().mutant_sizes().into_iter();
        let (_, size) = sizes.find(|it| Some(it.0) == name).unwrap_or_default();
        if given.is_empty() {
            Flags::of_text("--lost-writes none").with(&Flags::of_text(size))
        } else {
            Flags::of_text(size)
        }
    }

    fn guide_run(&self, is_unchanged: bool) -> Result<Chosen, UsageError> {
        if !is_unchanged {
            return Err(UsageError(format!(
                "the instance '{}' is a model of its own: omit all parameters and --mutant",
                self.run.instance
            )));
        }
        Ok(Chosen {
            name: self.run.instance.to_owned(),
            summary: self.run.summary,
            parameters: json!({ "bounds": self.run.bounds }),
            assumptions: Vec::new(),
            check: (self.run.check)(),
            mutant: None,
        })
    }

    fn given(&self, matches: &ArgMatches) -> Flags {
        Flags::given(&self.flags(Command::new(self.name)), matches)
    }

    fn report(&self, chosen: Chosen, settings: &Settings<'_>) -> Report {
        let named = (self.name, chosen.name, chosen.parameters);
        let mut report = chosen.check.check_instance(named, settings);
        report.restrictions.extend(chosen.assumptions);
        report.present(&self.presentation());
        report
    }
}

impl Entry for MainProtocol {
    fn name(&self) -> &'static str {
        self.name
    }

    fn summary(&self) -> &'static str {
        self.summary
    }

    fn presentation(&self) -> Presentation {
        static TITLES: Titles = Titles::with_reasons(
            &[
                guide::TITLES,
                refinement::TITLES,
                refinement::OPERATOR_TITLES,
                atomic_commit::TITLES,
            ],
            &[BLOCKS],
        );
        let names = self.model().names();
        let mut shown = Presentation::default();
        (shown.titles, shown.reasons) = TITLES.texts();
        shown.heading = Some(names.heading);
        shown.alias = Some(names.command).filter(|it| *it != self.name);
        shown.headlines = (self.headlines)();
        shown.headline_instances = vec![INSTANCE, self.run.instance];
        shown.shared = Some(refinement::headline());
        shown.bounds = |parameters| bounds(parameters).to_owned();
        shown.largest_bounds = Some(|all| bounds(all[0]).to_owned());
        shown
    }

    fn instances(&self) -> Vec<InstanceSummary> {
        let (model, mut all) = (self.model(), Vec::new());
        for instance in read_headings::<()>(self.instances) {
            let size = Size::new(&model, &Flags::of_text(&instance.flags), None);
            all.push(InstanceSummary {
                parameters: size.expect("the flags are valid").parameters(),
                ..instance.summary(self.name)
            });
        }
        let parameters = json!({ "bounds": self.run.bounds });
        all.push(Instance::new(self.run.instance, self.run.summary, parameters).summary(self.name));
        all
    }

    fn mutants(&self) -> Vec<MutantSummary> {
        self.model().mutants()
    }

    fn tours(&self) -> Vec<Tour> {
        read_tours(self.tours)
    }

    fn flags(&self, command: Command) -> Command {
        size::with_flags(&self.model(), command)
    }

    fn check(
        &self,
        instance: &str,
        flags: &ArgMatches,
        settings: &Settings<'_>,
    ) -> Result<Report, UsageError> {
        let chosen = self.choose(Subject::Instance(instance), &self.given(flags))?;
        Ok(self.report(chosen, settings))
    }

    fn tables(&self, _: &[Report], _: &Settings<'_>) -> Vec<AddedTable> {
        (self.tables)(self.name)
    }

    fn check_mutant_in(
        &self,
        mutant: &MutantSummary,
        flags: &str,
        settings: &Settings<'_>,
    ) -> Result<MutantReport, UsageError> {
        let subject = Subject::Mutant {
            name: mutant.mutant,
            instance: Some(mutant.instance).filter(|it| *it != INSTANCE),
        };
        let settings = Settings {
            properties: Some(&[mutant.breaks]),
            fails_fast: true,
            ..settings.clone()
        };
        let chosen = self.choose(subject, &Flags::of_text(flags))?;
        Ok(self.report(chosen, &settings).into_mutant(mutant))
    }

    fn parameters(&self, subject: Subject<'_>, flags: &ArgMatches) -> Option<Value> {
        Some(self.choose(subject, &self.given(flags)).ok()?.parameters)
    }

    fn open(&self, subject: Subject<'_>, flags: &ArgMatches) -> Result<Opened, UsageError> {
        let chosen = self.choose(subject, &self.given(flags))?;
        let exhibit = chosen.check.exhibit(chosen.mutant.as_ref());
        Ok(Opened {
            about: About {
                model: self.name,
                instance: chosen.name,
                summary: chosen.summary,
                mutant: chosen.mutant,
            },
            exhibit: exhibit.presented(self.presentation()),
        })
    }
}

fn bounds(parameters: &Value) -> &str {
    parameters["bounds"].as_str().unwrap_or_default()
}
