//! A type-erased interface for checking a model or a mutant, and for opening it in the Explorer.

use super::request::{Request, run_model};
use crate::properties::{Checkable, Claimed, refuse_shared_names};
use crate::reports::model_view::ModelView;
use crate::reports::report::{MutantReport, Report, RunReport};
use crate::reports::samples::{SampleReport, Sampling};
use crate::reports::shown::{AsTree, Shows};
use crate::reports::summaries::{MutantSummary, Named, UsageError};
use crate::search::Settings;

pub(crate) const NEEDS_ACTORS: &str =
    "`sample` needs an actor model with timers: call `ModelCheck::partial_synchrony`";

/// A model and its properties, type-erased for the command line. [`any_model`] makes one, and a
/// [`ModelCheck`](crate::ModelCheck) is one.
pub trait AnyModel {
    /// Builds the model, and passes it to the free function `request::run`.
    #[doc(hidden)]
    fn run(&self, request: &Request<'_>) -> Report;

    /// Checks the properties that `settings` select.
    fn check_instance(&self, named: Named, settings: &Settings<'_>) -> Report {
        self.run(&Request::instance(named, settings))
    }

    /// Searches for a violation of `mutant.breaks`. `self` must be the mutant's model.
    fn check_mutant(&self, mutant: &MutantSummary, settings: &Settings<'_>) -> MutantReport {
        let (target, mut settings) = ([mutant.breaks], settings.clone());
        aim(&mut settings, mutant, &target);
        let named = (mutant.model, mutant.instance.to_owned(), ().into());
        self.check_instance(named, &settings).into_mutant(mutant)
    }

    /// Samples runs in which messages have delays.
    ///
    /// # Errors
    ///
    /// If the model has no partial synchrony, or a setting is invalid.
    #[doc(hidden)]
    fn sampled(&self, _settings: &Sampling) -> Result<SampleReport, UsageError> {
        Err(UsageError(NEEDS_ACTORS.to_owned()))
    }

    /// Prepares the model for the Explorer. For a mutant, the result includes the property that the
    /// mutant must violate.
    #[doc(hidden)]
    fn exhibit(&self, mutant: Option<&MutantSummary>) -> ModelView;
}

/// Makes a search check only the property that `mutant` must violate, which `target` names. The
/// search could otherwise stop at another violation first.
pub(crate) fn aim<'a>(
    settings: &mut Settings<'a>,
    mutant: &MutantSummary,
    target: &'a [&'static str; 1],
) {
    if mutant.assertion().is_none() {
        settings.properties = Some(target);
        settings.stop_at = Some(mutant.breaks);
        settings.fails_fast = true;
    }
}

/// Wraps your own model for the command line. `build` may be called several times, and must always
/// return the same model and properties. The Explorer shows states as trees. Use [`shown_model`]
/// for a custom view.
pub fn any_model<M: Checkable>(build: impl Fn() -> Claimed<M> + 'static) -> Box<dyn AnyModel> {
    shown_model(build, AsTree)
}

/// Like [`any_model`], with a custom view for the Explorer.
pub fn shown_model<M: Checkable>(
    build: impl Fn() -> Claimed<M> + 'static,
    shows: impl Shows<M> + Copy,
) -> Box<dyn AnyModel> {
    let build = move || {
        let claimed = build();
        refuse_shared_names(&claimed.properties);
        claimed
    };
    Box::new(Buildable { build, shows })
}

struct Buildable<F, S> {
    build: F,
    shows: S,
}

impl<M: Checkable, F: Fn() -> Claimed<M>, S: Shows<M> + Copy> AnyModel for Buildable<F, S> {
    fn run(&self, request: &Request<'_>) -> Report {
        run_model(request, (self.build)(), RunReport::of)
    }

    fn exhibit(&self, _: Option<&MutantSummary>) -> ModelView {
        ModelView::new((self.build)(), self.shows)
    }
}
