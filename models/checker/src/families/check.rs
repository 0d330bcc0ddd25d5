//! A type-erased interface for checking a model or a mutant, and for opening it in the Explorer.

use super::request::{Request, run_model};
use crate::properties::{Checkable, Claimed};
use crate::reports::exhibit::Exhibit;
use crate::reports::listed::{MutantSummary, Named};
use crate::reports::report::{MutantReport, Report, RunReport};
use crate::reports::shown::{AsTree, Shows};
use crate::search::Settings;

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
        let request = Request::mutant(mutant, settings);
        self.run(&request).into_mutant(mutant)
    }

    /// Prepares the model for the Explorer. For a mutant, the result includes the property that the
    /// mutant must violate.
    #[doc(hidden)]
    fn exhibit(&self, mutant: Option<&MutantSummary>) -> Exhibit;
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

    fn exhibit(&self, _: Option<&MutantSummary>) -> Exhibit {
        Exhibit::new((self.build)(), self.shows)
    }
}
