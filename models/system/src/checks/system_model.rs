//! What a command line does with a system: checks, mutants and the Explorer, all on ids.

use std::cell::OnceCell;
use std::fmt::Debug;
use std::hash::Hash;

use quorate_checker::check::Runner;
use quorate_checker::entry::MutantSummary;
use quorate_checker::explorer::{DEFAULT_ADDRESS, Exhibit, Found, address_of_run};
use quorate_checker::features::Sign;
use quorate_checker::report::{Engine, PropertyReport, RunReport};
use quorate_checker::request::{Report, Request, run, run_model, walk_or};
use quorate_checker::{Claimed, Exploration, Options, Run, Settings};

use super::subject::{Searchable, Typed, explore_ids};
use crate::ids::model::{IdModel, Reduction, Subject, claimed, describe_turns};
use crate::ids::signs::are_shown_together;
use crate::ids::stepper::search;
use crate::model::shown::Processes;
use crate::reductions::reduction::{self, Forgetful, INTERCHANGEABLE, SPENT};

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

/// [`run`] with the search on ids. `inspect` sees the result before the report is made.
fn run_on_ids<'a>(
    request: &Request<'_>,
    claimed: Claimed<IdModel<'a>>,
    inspect: &mut dyn FnMut(&Exploration<IdModel<'a>>),
) -> Report {
    let parts @ (model, properties, fairness) = claimed.parts();
    run(request, parts, describe, |settings| {
        let searched = walk_or(parts, settings, || {
            search(model, properties, fairness, settings)
        });
        inspect(&searched.0);
        searched
    })
}

impl SystemModel {
    /// The model with the properties that the settings select.
    fn selected(&self, settings: &Settings<'_>) -> Box<dyn Built> {
        let mut built = (self.0)();
        built.select(settings.properties);
        built
    }

    /// Checks that spent messages change nothing, if the subject forgets any. Returns the seconds
    /// that it took, and the verdict.
    fn check_spent(
        &self,
        subject: &dyn Subject,
        is_exhausted: bool,
        options: &Options<'_>,
    ) -> Option<(f64, PropertyReport)> {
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
        let mut verdict = finding.report(describe);
        verdict.address = (finding.shown.as_ref())
            .map(|(whole, run)| address_of_run(DEFAULT_ADDRESS, whole, run));
        Some((finding.seconds, verdict))
    }

    /// Checks with one of Stateright's searches. They run no check of the reductions.
    fn run_by_stateright(&self, request: &Request<'_>) -> Report {
        // Stateright's threads may outlive the check, so the model is never freed.
        let subject: &'static dyn Subject =
            Box::leak(Box::leak(self.selected(&request.settings)).subject());
        let mut report = run_model(request, claimed(subject), describe, |_, _| ());
        let unchecked = &mut report.check.unchecked;
        let tables = subject.system().tables;
        if tables.forgetting.rules > 0 {
            unchecked.push(SPENT);
        }
        if let Some(symmetry) = &tables.symmetry {
            unchecked.extend(&symmetry.left_out);
            unchecked.push(INTERCHANGEABLE);
        }
        report
    }

    /// Checks the selected properties, and then the reductions.
    fn run_instance(&self, request: &Request<'_>) -> Report {
        let built = self.selected(&request.settings);
        let subject = &*built.subject();
        let (mut symmetry, mut spent) = (None, None);
        // The checks of reductions read the tables, so they come before the report adds to them.
        let mut report = run_on_ids(request, claimed(subject), &mut |exploration| {
            let (tables, options) = (subject.system().tables, &request.settings.options);
            symmetry = reduction::symmetry(tables, exploration, || subject.check_symmetry());
            spent = self.check_spent(subject, exploration.exhausted(), options);
        });
        let check = &mut report.check;
        if let Some(symmetry) = symmetry {
            check.seconds += symmetry.seconds;
            check.states.in_orbits = symmetry.states;
            check.unchecked.extend(symmetry.left_out);
            check.properties.push(symmetry.claim);
        }
        if let Some((seconds, mut verdict)) = spent {
            // The Explorer keeps spent messages only for a mutant.
            verdict.address = None;
            check.seconds += seconds;
            check.properties.push(verdict);
        }
        report
    }

    /// Looks for a mutant that lets a spent message change something. That needs a whole search.
    fn run_spent_mutant(&self, mut request: Request<'_>) -> Report {
        request.settings.options.stop_at = None;
        let built = (self.0)();
        let subject = &*built.subject();
        let bare = Claimed {
            properties: Vec::new(),
            fairness: Vec::new(),
            ..claimed(subject)
        };
        let mut report = run_on_ids(&request, bare, &mut |_| ());
        let (check, options) = (&mut report.check, &request.settings.options);
        if let Some((seconds, verdict)) = self.check_spent(subject, check.exhausted, options) {
            check.seconds += seconds;
            check.properties.push(verdict);
        }
        report
    }

    /// The model in which a run can violate this property.
    fn showing(&self, property: Option<&str>) -> Box<dyn Built> {
        match property {
            Some(SPENT) => (self.0)().whole(false),
            _ => (self.0)(),
        }
    }
}

impl Runner for SystemModel {
    fn run(&self, request: &Request<'_>) -> Report {
        match request.target {
            None if request.engine == Engine::Quorate => self.run_instance(request),
            None => self.run_by_stateright(request),
            Some(SPENT) if request.settings.options.walks.is_none() => {
                self.run_spent_mutant(request.clone())
            }
            target => run_on_ids(
                request,
                claimed(&*self.showing(target).subject()),
                &mut |_| (),
            ),
        }
    }

    fn shows_all(&self, signs: &[Sign], states_max: usize) -> Option<bool> {
        are_shown_together(&*(self.0)().subject(), signs, states_max)
    }

    fn open(&self, mutant: Option<&MutantSummary>) -> Exhibit {
        self.showing(mutant.map(|mutant| mutant.breaks)).exhibit()
    }
}
