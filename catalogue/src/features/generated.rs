//! Generates a model instance from a combination of features, and checks that instance.

use super::{Combination, Declaration};
use quorate_checker::check::AnyModel;
use quorate_checker::entry::UsageError;
use quorate_checker::explorer::ShownClaim;
use quorate_checker::features::Sign;
use quorate_checker::instances::Named;
use quorate_checker::report::{Outcome, PropertyReport, Report, is_liveness};
use quorate_checker::{Engine, Settings};

/// The name of a reachability property that is added to every generated instance.
pub const TOGETHER: &str = "the features and the fault occur together in one run";

/// The checker looks for a run that uses all of an instance's features. It gives up after visiting
/// this many states.
pub(super) const TOGETHER_STATES_MAX: usize = 400_000;

/// An instance that is generated from a combination of features.
pub(crate) struct Generated {
    pub flags: String,
    pub(super) signs: Vec<Sign>,
    is_live: bool,
}

impl Generated {
    /// Converts `combination` to command-line flags, and calls `build` with those flags. Returns
    /// the instance together with the result of `build`.
    ///
    /// # Errors
    ///
    /// If `declaration` forbids this combination of features, or `build` rejects the flags.
    pub fn new<T>(
        declaration: &Declaration,
        combination: Combination,
        mut build: impl FnMut(&str) -> Result<T, UsageError>,
    ) -> Result<(Self, T), UsageError> {
        let mut with = |uses_symmetry| {
            let flags = declaration.flags(combination, uses_symmetry)?;
            let model = build(&flags)?;
            let generated = Self {
                flags,
                signs: declaration.signs(combination),
                is_live: combination.is_live,
            };
            Ok((generated, model))
        };
        // A search with symmetry reduction skips liveness properties. Enable the reduction only for
        // instances that do not check liveness.
        match declaration.has_symmetry() && !combination.is_live {
            true => with(true).or_else(|_: UsageError| with(false)),
            false => with(false),
        }
    }

    /// Returns the properties that are expected to hold: safety, plus liveness if `is_live` is set.
    /// Reachability properties and expected violations are left out, because a generated instance
    /// may be too small to contain an example or a counterexample.
    fn guarantees(&self, model: &dyn AnyModel) -> Vec<ShownClaim> {
        let mut properties = model.exhibit(None).claims();
        properties.retain(|property| {
            let is_safety = ["always", "every step"].contains(&property.kind);
            property.expected && (is_safety || self.is_live && is_liveness(property.kind))
        });
        properties
    }

    /// True if this instance was generated to check liveness, but has nothing to check: `model` has
    /// no liveness property that is expected to hold.
    pub(super) fn lacks_liveness(&self, model: &dyn AnyModel) -> bool {
        self.is_live && !(self.guarantees(model).iter()).any(|property| is_liveness(property.kind))
    }

    /// Checks the properties that are expected to hold. Then checks that the instance really tests
    /// its features in combination: at least one run must use all of the features and also contain
    /// the fault that the instance injects.
    pub fn check(&self, model: &dyn AnyModel, named: Named, settings: &Settings<'_>) -> Report {
        let mut report = self.check_guarantees(model, named, settings);
        let is_selected = settings.properties.is_some() || settings.walks.is_some();
        if is_selected || report.outcome() == Outcome::NotAsExpected {
            return report;
        }
        let start = std::time::Instant::now();
        let holds = model.occur_together(&self.signs, TOGETHER_STATES_MAX);
        report
            .properties
            .push(PropertyReport::new(TOGETHER, "sometimes", holds));
        report.seconds += start.elapsed().as_secs_f64();
        report
    }

    pub(super) fn check_guarantees(
        &self,
        model: &dyn AnyModel,
        named: Named,
        settings: &Settings<'_>,
    ) -> Report {
        let guarantees = self.guarantees(model).into_iter();
        let names: Vec<_> = guarantees.map(|property| property.name).collect();
        let mut settings = settings.clone();
        settings.properties = settings.properties.or(Some(&names));
        let mut report = model.check_instance(named, &settings);
        // Drop vacuous verdicts. A liveness property whose trigger never occurs says nothing about
        // this combination.
        report.properties.retain(|property| !property.vacuous);
        // A search with symmetry reduction skips the liveness properties, and reports them as
        // `unchecked`. If this instance is meant to check only safety, the user need not be told.
        if settings.engine == Engine::Quorate && !self.is_live {
            report.unchecked.clear();
        }
        report
    }
}
