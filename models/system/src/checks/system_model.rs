//! What a command line does with a system: checks, mutants and the Explorer, all on ids.

use std::cell::OnceCell;
use std::fmt::Debug;
use std::hash::Hash;

use quorate_checker::check::{AnyModel, check_and, check_mutant_by, mutant_report};
use quorate_checker::entry::MutantSummary;
use quorate_checker::explorer::{DEFAULT_ADDRESS, Exhibit, Found, address_of_run};
use quorate_checker::features::Sign;
use quorate_checker::instances::Named;
use quorate_checker::report::{CheckReport, Engine, MutantReport, RunReport, check_report};
use quorate_checker::{Claimed, Exploration, Options, Run, Settings, simulate_with};

use super::subject::{Searchable, Typed, explore_ids};
use crate::ids::model::{IdModel, Reduction, Subject, claimed, describe_turns};
use crate::ids::signs::are_shown_together;
use crate::ids::stepper::search;
use crate::model::shown::Processes;
use crate::reductions::reduction::{self, Finding, Forgetful, INTERCHANGEABLE, SPENT};

/// How many turns are shown of a cycle of classes.
const TURNS: usize = 3;

/// A system with its properties, of any type.
pub(crate) trait Built {
    fn subject(&self) -> Box<dyn Subject + '_>;

    /// The model that keeps spent messages, with the property that they change nothing. That
    /// property is the only one, or else the last.
    fn whole(self: Box<Self>, is_only: bool) -> Box<dyn Built>;

    /// See [`Settings::properties`].
    fn select(&mut self, names: Option<&[&str]>);

    fn exhibit(self: Box<Self>) -> Exhibit;
}

impl<M> Built for Claimed<M>
where
    M: Forgetful + Searchable + Send + Sync + 'static,
    M::State: Clone + Debug + Hash + PartialEq + Send + Sync,
    M::Action: Send + Sync,
{
    fn subject(&self) -> Box<dyn Subject + '_> {
        Box::new(Typed::new(&self.model, &self.properties, &self.fairness))
    }

    fn whole(mut self: Box<Self>, is_only: bool) -> Box<dyn Built> {
        self.model = self.model.whole();
        if is_only {
            self.properties.clear();
            self.fairness.clear();
        }
        self.properties.push(M::spent_messages_change_nothing());
        self
    }

    fn select(&mut self, names: Option<&[&str]>) {
        Claimed::select(self, names);
    }

    fn exhibit(self: Box<Self>) -> Exhibit {
        Exhibit::with_search(*self, Processes, |model, properties, fairness, options| {
            found(&Typed::new(model, properties, fairness), options)
        })
    }
}

fn found(subject: &dyn Subject, options: &Options<'_>) -> Found {
    Found::of(&claimed(subject).model, &explore_ids(subject, options))
}

/// A system whose reductions are checked along with its properties.
pub(crate) struct SystemModel(pub Box<dyn Fn() -> Box<dyn Built>>);

fn describe<'a>(model: &IdModel<'a>, run: &Run<IdModel<'a>>) -> RunReport {
    match model.model.0.reduction() {
        Reduction::None => describe_turns(model, run, 1),
        _ => describe_turns(model, run, TURNS),
    }
}

/// Searches a model, or takes random walks if the options say so.
fn search_or_walk<'a>(
    claimed: &Claimed<IdModel<'a>>,
    settings: &Settings<'_>,
) -> Exploration<IdModel<'a>> {
    let (model, properties) = (&claimed.model, &claimed.properties);
    match settings.options.walks {
        None => search(model, properties, &claimed.fairness, settings),
        Some(walks) => simulate_with(model, properties, walks, settings),
    }
}

impl SystemModel {
    /// The model with the properties that the settings select.
    fn selected(&self, settings: &Settings<'_>) -> Box<dyn Built> {
        let mut built = (self.0)();
        built.select(settings.properties);
        built
    }

    /// Checks that spent messages change nothing, if the subject forgets any. Returns what `report`
    /// makes of the finding.
    fn check_spent<T>(
        &self,
        subject: &dyn Subject,
        is_exhausted: bool,
        options: &Options<'_>,
        report: impl FnOnce(&Finding<IdModel<'_>>) -> T,
    ) -> Option<T> {
        if subject.system().tables.forgetting.rules == 0 {
            return None;
        }
        let ask = || {
            let inquired = subject.system().check_forgetting();
            let violation = inquired.violation.map(|found| subject.violation(found));
            (inquired.messages, violation)
        };
        // The whole model is built only to show a violation.
        let built = OnceCell::new();
        let whole = OnceCell::new();
        let show = || {
            let built = built.get_or_init(|| (self.0)().whole(true));
            let whole = &**whole.get_or_init(|| built.subject());
            let exploration = explore_ids(whole, &reduction::to_first_witness(options));
            Ok((claimed(whole).model, reduction::witness(exploration)?))
        };
        let finding = reduction::finding(is_exhausted, ask, show);
        Some(report(&finding))
    }

    /// Checks with one of Stateright's searches. They run no check of the reductions.
    fn check_by_stateright(
        &self,
        named: Named,
        engine: Engine,
        settings: &Settings<'_>,
    ) -> CheckReport {
        // Stateright's threads may outlive the check, so the model is never freed.
        let subject: &'static dyn Subject = Box::leak(Box::leak(self.selected(settings)).subject());
        let (mut report, _) = check_and(
            named,
            || claimed(subject),
            engine,
            &settings.options,
            describe,
            |_, _| (),
        );
        let tables = subject.system().tables;
        if tables.forgetting.rules > 0 {
            report.unchecked.push(SPENT);
        }
        if let Some(symmetry) = &tables.symmetry {
            report.unchecked.extend(&symmetry.left_out);
            report.unchecked.push(INTERCHANGEABLE);
        }
        report
    }

    /// Looks for a mutant that lets a spent message change something.
    fn check_spent_mutant(&self, mutant: &MutantSummary, settings: &Settings<'_>) -> MutantReport {
        let built = (self.0)();
        let subject = built.subject();
        let model = claimed(&*subject).model;
        let exploration = search(&model, &[], &[], settings);
        let mut report = mutant_report(mutant, &model, &exploration, describe);
        self.check_spent(
            &*subject,
            exploration.exhausted(),
            &settings.options,
            |finding| {
                report.found = finding.holds == Some(false);
                report.seconds += finding.seconds;
                report.reason = finding.violation.clone();
                if let Some((whole, run)) = &finding.shown {
                    report.steps = Some(run.steps.len());
                    report.counterexample = Some(describe(whole, run));
                    report.address = Some(address_of_run(DEFAULT_ADDRESS, whole, run));
                }
            },
        );
        report
    }

    /// The model in which a run can show a mutant.
    fn showing(&self, mutant: Option<&MutantSummary>) -> Box<dyn Built> {
        match mutant.is_some_and(|mutant| mutant.breaks == SPENT) {
            true => (self.0)().whole(false),
            false => (self.0)(),
        }
    }
}

impl AnyModel for SystemModel {
    fn check(&self, named: Named, engine: Engine, options: &Options<'_>) -> CheckReport {
        self.check_with(named, engine, &options.clone().into())
    }

    fn check_mutant(&self, mutant: &MutantSummary, options: &Options<'_>) -> MutantReport {
        self.check_mutant_with(mutant, &options.clone().into())
    }

    fn check_with(&self, named: Named, engine: Engine, settings: &Settings<'_>) -> CheckReport {
        if engine != Engine::Quorate {
            return self.check_by_stateright(named, engine, settings);
        }
        let built = self.selected(settings);
        let subject = built.subject();
        let claimed = claimed(&*subject);
        let exploration = search_or_walk(&claimed, settings);
        let tables = subject.system().tables;
        // The checks of reductions read the tables, so they come before the report adds to them.
        let symmetry = reduction::symmetry(tables, &exploration, || subject.check_symmetry());
        let spent = self.check_spent(
            &*subject,
            exploration.exhausted(),
            &settings.options,
            |finding| (finding.seconds, finding.report(describe)),
        );
        let mut report = check_report(named, engine, &claimed, &exploration, describe);
        if let Some(symmetry) = symmetry {
            report.seconds += symmetry.seconds;
            report.states.in_orbits = symmetry.states;
            report.unchecked.extend(symmetry.left_out);
            report.properties.push(symmetry.claim);
        }
        if let Some((seconds, property)) = spent {
            report.seconds += seconds;
            report.properties.push(property);
        }
        report
    }

    fn check_mutant_with(&self, mutant: &MutantSummary, settings: &Settings<'_>) -> MutantReport {
        if mutant.breaks == SPENT && settings.options.walks.is_none() {
            return self.check_spent_mutant(mutant, settings);
        }
        let built = self.showing(Some(mutant));
        let subject = built.subject();
        let claimed = claimed(&*subject);
        check_mutant_by(mutant, &claimed, &settings.options, describe, |options| {
            let mut settings = settings.clone();
            settings.options = options;
            settings.counted(search_or_walk(&claimed, &settings))
        })
    }

    fn occur_together(&self, signs: &[Sign], states_max: usize) -> Option<bool> {
        are_shown_together(&*(self.0)().subject(), signs, states_max)
    }

    fn exhibit(&self, mutant: Option<&MutantSummary>) -> Exhibit {
        self.showing(mutant).exhibit()
    }
}
