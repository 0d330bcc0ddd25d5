//! Runs a user's check for a report or for the Explorer. Nothing here depends on the model's types.

use std::ffi::OsString;
use std::process::ExitCode;
use std::sync::Arc;

use quorate_engine::check::{Check, Early, selected};

use super::choices::{Choices, Flags};
use super::explanations::Explanation;
use super::invariants::check_along_counterexamples;
use super::sampler::sample;
use crate::cli::AddedCommand;
use crate::cli::program::{Confirmed, Program};
use crate::cli::sample::SampleCommand;
use crate::families::check::AnyModel;
use crate::families::request::{Request, run};
use crate::properties::Run;
use crate::reports::actors::ActorView;
use crate::reports::exhibit::{Exhibit, Found, Watched};
use crate::reports::listed::MutantSummary;
use crate::reports::presentation::Presentation;
use crate::reports::report::{Report, RunReport, Stop};
use crate::reports::samples::Sampling;
use crate::reports::shown::AsTree;
use crate::search::erased::ErasedModel;
use crate::tell;

pub const NEEDS_HINTS: &str = "the model declares no rounds: call `ModelCheck::rounds` first";

/// A [`ModelCheck`](super::ModelCheck) without its types.
#[derive(Clone)]
pub struct Erased {
    pub make: Arc<dyn Fn() -> Check + Send + Sync>,
    /// For a model in which the search meets only timers without a duration.
    pub make_with_turns: Arc<dyn Fn() -> Check + Send + Sync>,
    pub choices: Choices,
}

impl Erased {
    pub fn main(self, arguments: Vec<OsString>) -> ExitCode {
        let own = self.clone();
        let sample =
            SampleCommand(move |settings: &Sampling| sample((own.make)(), &own.choices, settings));
        let sample: &dyn AddedCommand = Box::leak(Box::new(sample));
        let commands = Vec::from_iter((self.make)().phases().and(Some(sample)));
        self.program()
            .main_with_commands(arguments, commands.leak())
    }

    pub fn report(self) -> Report {
        self.program().check()
    }

    #[track_caller]
    pub fn assert_properties(self) -> Report {
        self.program().assert_properties()
    }

    #[track_caller]
    pub fn assert_with_stateright(self, confirmed: Confirmed) -> Report {
        self.program().assert_with_stateright(confirmed)
    }

    fn program(self) -> Program<Flags> {
        Program {
            name: self.choices.name,
            parameters: Flags::default(),
            presentation: Presentation::default(),
            build: Box::new(move |flags| Ok(Box::new(self.with_flags(flags)?))),
        }
    }

    fn with_flags(&self, flags: &Flags) -> Result<Self, &'static str> {
        let check = (self.make)();
        let has_symmetry = check.has_representative
            || check
                .phases()
                .is_some_and(|it| !it.interchangeable.is_empty());
        if flags.symmetry == Some(true) && !has_symmetry {
            return Err(
                "--symmetry needs a representative: call `ModelCheck::symmetry` or `symmetry_fn` in the program",
            );
        }
        if flags.worst_run == Some(true) && check.phases().is_none_or(|it| it.durations.is_none()) {
            return Err(
                "--worst-run needs a liveness property, and a positive duration for each timer",
            );
        }
        if flags.rounds == Some(true) && check.scopes.rounds.is_none() {
            return Err(NEEDS_HINTS);
        }
        let mut own = self.clone();
        own.choices.flags = flags.or(self.choices.flags);
        Ok(own)
    }

    fn with_choices(&self, mut check: Check) -> Check {
        self.choices.deselect(&mut check);
        if self.choices.flags.symmetry == Some(false) {
            check.forget_symmetry();
        }
        if self.choices.flags.rounds == Some(true) {
            check.go_by_rounds();
        }
        check
    }
}

impl AnyModel for Erased {
    fn run(&self, request: &Request<'_>) -> Report {
        let settings = &self.choices.applied_to(&request.settings);
        let mut check = self.with_choices((self.make)());
        let mut checked = check.run(settings, None);
        if check.needs_turns() {
            check = self.with_choices((self.make_with_turns)());
            checked = check.run(settings, None);
        }
        check_along_counterexamples(&check, &mut checked);
        let (check, checked) = (&check, &checked);
        let unused = self.choices.unused(check, Some(checked.method), settings);
        if !unused.is_empty() {
            tell!("note: this search does not use {}", unused.join(" or "));
        }
        let view = &|| ActorView::of(check, &self.choices.actor_names);
        let describe = |model: &ErasedModel, run: &Run<_>| match view() {
            Some(view) => view.describe(model, run),
            None => RunReport::of(model, run),
        };
        let (properties, fairness) = selected(check.claimed.parts(), &check.names(settings));
        let parts = (&check.claimed.model, &properties[..], fairness);
        let mut report = run(request, parts, describe, |_| checked.searched());
        let choices = &self.choices;
        Explanation {
            check,
            checked,
            choices,
            settings,
            view,
        }
        .add_to(&mut report);
        report
    }

    fn exhibit(&self, _: Option<&MutantSummary>) -> Exhibit {
        let (mut check, mut choices) = (self.with_choices((self.make)()), self.choices.clone());
        // Only the Explorer decides when its search stops.
        choices.flags.stop_early = None;
        let drops_symmetry =
            std::mem::take(&mut check.has_representative) && choices.flags.symmetry == Some(true);
        let (properties, fairness) =
            selected(check.claimed.parts(), &check.names(&Default::default()));
        let (model, fairness) = (Arc::new(check.claimed.model.clone()), fairness.to_vec());
        let view = ActorView::of(&check, &choices.actor_names);
        let search = move |model: &ErasedModel, properties: &[_], _: &[_], watched: Watched<'_>| {
            if drops_symmetry {
                tell!("note: the Explorer searches without symmetry");
            }
            let early = |it| _ = watched.early.map(|early| early(Found::of(model, &it)));
            let early: Early<'_> = watched.early.and(Some(&early));
            let checked = check.run(&choices.applied_to(watched.settings), early);
            for it in checked.facts.settled.iter().map(|it| &it.measured) {
                it.time.inspect(|time| (watched.worst_case)(it.name, *time));
            }
            let mut found = Found::of(model, &checked.found);
            if let Some(stop) = checked.stop {
                found.stopped = Some(stop.to_string());
                found.is_bounded = matches!(stop, Stop::Depth(_));
            }
            // The check may have appended a built-in property: after stabilisation, the
            // actors must not exchange messages forever without a timer firing.
            //
            // If there are more verdicts than user properties, the search could not confirm the
            // built-in property. The Explorer shows only the user's properties, so drop the last
            // verdict and report the search as incomplete instead.
            if let Some(added) = checked.found.verdicts.get(properties.len()) {
                found.verdicts.truncate(properties.len());
                (found.exhausted, found.is_bounded) = (false, false);
                found.stopped = Some(format!(
                    "because it cannot confirm that {}",
                    added.property.name
                ));
            }
            found
        };
        match view {
            Some(view) => Exhibit::of_shared(model, properties, fairness, view, search),
            None => Exhibit::of_shared(model, properties, fairness, AsTree, search),
        }
    }
}
