//! Adds the catalogue's instances to one of the protocols of `cargo actors`.

use clap::{ArgMatches, Command};
use quorate_actors::selection::{ActorEntry, INSTANCE, overridden};
use quorate_checker::check::AnyModel;
use quorate_checker::entry::{
    Built, Checks, Entry, Example, Flags, InstanceSummary, Label, MutantSummary, Purpose,
    Selection, Sizes, UsageError,
};
use quorate_checker::instances::{DEFAULT, Instance, read_headings};
use quorate_checker::presentation::{Headline, Presentation};
use quorate_checker::report::{AddedTable, Report};
use quorate_checker::tours::{Tour, read_tours};
use quorate_checker::{Sampling, Settings};
use serde_json::json;

use super::guide;
use super::refined::{REFINEMENT, Refined, without_own};
use crate::presentation::Titles;
use crate::{atomic_commit, refinement};

const INTRODUCTION: &str = "Quorate's own checker covers every run of small models. In the first \
    four, messages are lost, repeated and reordered, and processes restart. Their liveness assumes \
    that these faults end, and that messages then arrive without delay. “Within 4 s” means at most \
    4 simulated seconds after the faults have ended.";

const ASSUMPTIONS: &str = "Each ✓ is an exhaustive search, by our own checker unless it names \
    Stateright's. The models differ in their faults and their assumptions about time.";

/// The only expected violation among the models of `cargo actors`, and its reason.
const BLOCKS: (&str, &str) = (
    "nobody blocks if the coordinator stays down",
    "A prepared participant may neither commit nor abort alone.",
);

pub struct MainProtocol {
    pub name: &'static str,
    /// The named sizes, in the format of an `instances.txt`.
    pub instances: &'static str,
    pub tours: &'static str,
    pub run: Run,
    pub refined: Refined,
    /// The sentence about the guide's run, if it shows a limit of the protocol.
    pub limit: fn() -> Option<Headline>,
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

impl MainProtocol {
    fn actors(&self) -> &'static ActorEntry {
        ActorEntry::named(self.name)
    }

    /// The instance that `selection` names, unless that is the default size, which a mutant replaces.
    fn instance(&self, selection: &Selection) -> Result<Option<Instance<()>>, UsageError> {
        let Some(name) = selection.instance.as_deref() else {
            return Ok(None);
        };
        if name == DEFAULT {
            return Ok(None);
        }
        let mut all = read_headings(self.instances);
        all.push(Instance::new(self.run.instance, self.run.summary, ()));
        match all.iter().position(|it| it.name == name) {
            Some(place) => Ok(Some(all.swap_remove(place))),
            None => {
                let what = format!("instance of {}", self.name);
                Err(UsageError::unknown(
                    &what,
                    name,
                    all.iter().map(|it| it.name),
                ))
            }
        }
    }

    fn build_instance(
        &self,
        instance: &Instance<()>,
        selection: &Selection,
        purpose: Purpose,
    ) -> Result<Built, UsageError> {
        let flags = overridden(&Flags::of_text(&instance.flags), &selection.flags);
        let mut built = if instance.name == self.run.instance {
            self.guide_run(selection)?
        } else {
            let model = self.actors().model();
            let model = model.sized(&without_own(&flags)?, selection.mutant.as_deref())?;
            match purpose {
                _ if flags.has(REFINEMENT) => self.refined.build(self.actors(), &model, &flags)?,
                // The walks go through this size, and draw none of their own.
                Purpose::Simulate => model.build(Purpose::Explore)?,
                _ => model.build(purpose)?,
            }
        };
        let name = [vec![instance.name.to_owned()], selection.flags.words()];
        built.label.instance = name.concat().join(" ");
        if selection.flags.is_empty() {
            built.label.summary = instance.summary;
        }
        Ok(built)
    }

    fn guide_run(&self, selection: &Selection) -> Result<Built, UsageError> {
        if is_sized(selection) {
            return Err(UsageError(format!(
                "the instance '{}' is a model of its own: omit all parameters and --mutant",
                self.run.instance
            )));
        }
        let label = Label {
            model: self.name,
            bounds: self.run.bounds.to_owned(),
            parameters: json!({ "bounds": self.run.bounds }),
            ..Label::default()
        };
        let check = (self.run.check)();
        Ok(Built { check, label })
    }
}

/// Whether a mutant or a flag changes the size. `--early-safety` changes only the search.
fn is_sized(selection: &Selection) -> bool {
    selection.mutant.is_some() || !selection.flags.without(["--early-safety"]).is_empty()
}

impl Entry for MainProtocol {
    fn name(&self) -> &'static str {
        self.name
    }

    fn summary(&self) -> &'static str {
        self.actors().summary()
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
        let mut shown = self.actors().presentation();
        (shown.titles, shown.reasons) = TITLES.texts();
        shown.headlines = Vec::from_iter((self.limit)());
        shown.headlines.push(refinement::headline());
        shown.headline_instances = vec![INSTANCE, self.run.instance];
        shown.bounds = |parameters| parameters["bounds"].as_str().unwrap_or_default().to_owned();
        shown
    }

    fn instances(&self) -> Vec<InstanceSummary> {
        let mut all = read_headings(self.instances);
        all.push(Instance::new(self.run.instance, self.run.summary, ()));
        let summary = |instance: &Instance<()>| {
            let built = self.build_instance(instance, &self.selection(), Purpose::Explore);
            let mut label = built.expect("the flags are valid").label;
            label.parameters["bounds"] = label.bounds.into();
            InstanceSummary {
                parameters: label.parameters,
                ..instance.summary(self.name)
            }
        };
        all.iter().map(summary).collect()
    }

    fn mutants(&self) -> Vec<MutantSummary> {
        let mut mutants = self.actors().mutants();
        for mutant in &mut mutants {
            mutant.instance = DEFAULT;
        }
        mutants
    }

    fn has_mutants(&self) -> bool {
        true
    }

    fn purpose_of_mutant(&self, name: &str) -> Purpose {
        self.actors().purpose_of_mutant(name)
    }

    fn tours(&self) -> Vec<Tour> {
        read_tours(self.tours)
    }

    fn flags(&self, purpose: Purpose, command: Command) -> Command {
        match purpose {
            Purpose::Sample => self.actors().flags(purpose, command),
            // The walks of an instance or of a refinement have any size.
            Purpose::Simulate => self.flags(Purpose::Check, command),
            _ => self
                .refined
                .with_flags(self.actors().flags(purpose, command)),
        }
    }

    fn build(&self, selection: &Selection, purpose: Purpose) -> Result<Built, UsageError> {
        let (flags, mutant) = (&selection.flags, selection.mutant.as_deref());
        let mut built = match self.instance(selection)? {
            Some(instance) => self.build_instance(&instance, selection, purpose)?,
            None if flags.has(REFINEMENT) => {
                let model = self.actors().model();
                let model = model.chosen(&without_own(flags)?, mutant, Purpose::Check)?;
                self.refined.build(self.actors(), &model, flags)?
            }
            None => {
                without_own(flags)?;
                self.actors().build(selection, purpose)?
            }
        };
        built.label.selection = selection.clone();
        built.label.presentation = self.presentation();
        Ok(built)
    }

    fn sizes(&self, selection: &Selection, has_own_engine: bool) -> Result<Sizes, UsageError> {
        if self.instance(selection)?.is_some() || selection.flags.has(REFINEMENT) {
            return Ok(Sizes {
                main: vec![selection.clone()],
                smaller: Vec::new(),
            });
        }
        without_own(&selection.flags)?;
        let mut sizes = self.actors().sizes(selection, has_own_engine)?;
        if selection.instance.is_none() && !is_sized(selection) {
            let listed = self.instances().into_iter().filter(|it| it.by_default);
            (sizes.main).extend(listed.map(|it| selection.in_instance(it.instance)));
        }
        Ok(sizes)
    }

    fn checks(&self) -> Result<Checks, UsageError> {
        let mut checks = self.actors().checks()?;
        let own = Checks::of_instances(&self.instances(), &self.presentation());
        checks.rows.extend(own.rows);
        checks.deep.extend(own.deep);
        checks.summary.lines.extend(own.summary.lines);
        checks.frame.introduction = INTRODUCTION;
        checks.frame.assumptions = ASSUMPTIONS;
        Ok(checks)
    }

    fn prepare_sample(&self, selection: &Selection, settings: &mut Sampling, matches: &ArgMatches) {
        self.actors().prepare_sample(selection, settings, matches);
    }

    fn liveness_assumptions(&self, selection: &Selection) -> Vec<String> {
        let mut expanded = selection.clone();
        if let Ok(Some(instance)) = self.instance(selection) {
            expanded.instance = None;
            expanded.flags = overridden(&Flags::of_text(&instance.flags), &selection.flags);
        }
        self.actors().liveness_assumptions(&expanded)
    }

    fn examples(&self, purpose: Purpose) -> Vec<Example> {
        self.actors().examples(purpose)
    }

    fn tables(&self, _: &[Report], _: &Settings<'_>) -> Vec<AddedTable> {
        (self.tables)(self.name)
    }
}
