//! Runs a user's check for a report or for the Explorer. Nothing here depends on the model's types.

use std::ffi::OsString;
use std::process::ExitCode;
use std::sync::Arc;

use quorate_engine::check::ErasedCheck;

use super::choices::{Choices, SearchFlags};
use super::explanations::report;
use super::explorer_searches::exhibit;
use super::invariants::check_along_counterexamples;
use super::sample_plan::sample;
use crate::cli::single_model::{Confirmed, Program};
use crate::families::check::{AnyModel, NEEDS_ACTORS};
use crate::families::request::Request;
use crate::reports::model_view::ModelView;
use crate::reports::report::Report;
use crate::reports::samples::{SampleReport, Sampling};
use crate::reports::summaries::{MutantSummary, UsageError};
use crate::tell;

pub const NEEDS_HINTS: &str = "the model declares no rounds: call `ModelCheck::rounds` first";

/// A [`ModelCheck`](super::ModelCheck) without its types.
#[derive(Clone)]
pub struct Erased {
    pub make: Arc<dyn Fn() -> ErasedCheck + Send + Sync>,
    /// For a model in which the search meets only timers without a duration.
    pub make_with_turns: Arc<dyn Fn() -> ErasedCheck + Send + Sync>,
    pub choices: Choices,
}

impl Erased {
    pub fn main(self, arguments: Vec<OsString>) -> ExitCode {
        self.program().main(arguments)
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

    fn program(self) -> Program<SearchFlags> {
        Program {
            name: self.choices.name,
            parameters: SearchFlags::default(),
            build: Box::new(move |flags| Ok(Box::new(self.with_flags(flags)?))),
        }
    }

    fn with_flags(&self, flags: &SearchFlags) -> Result<Self, &'static str> {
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

    fn with_choices(&self, mut check: ErasedCheck) -> ErasedCheck {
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
        report(check, checked, &self.choices, request, settings)
    }

    fn sampled(&self, settings: &Sampling) -> Result<SampleReport, UsageError> {
        let check = (self.make)();
        if check.phases().is_none() {
            return Err(UsageError(NEEDS_ACTORS.to_owned()));
        }
        sample(check, &self.choices, settings)
    }

    fn exhibit(&self, _: Option<&MutantSummary>) -> ModelView {
        exhibit(self.with_choices((self.make)()), self.choices.clone())
    }
}
