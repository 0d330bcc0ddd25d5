//! A spec, and the model that it is compared with: what tests need to know of either.

use quorate_checker::check::AnyModel;
use quorate_engine::search::actors::erased::Action;

use super::instance::Instance;
use super::state::{State, Variables};

/// The names of a property.
pub struct Named {
    pub in_spec: &'static str,
    pub in_model: &'static str,
}

/// Pairs each name in the spec with that in the model.
pub fn named(names: &[(&'static str, &'static str)]) -> Vec<Named> {
    let names = names.iter();
    names
        .map(|&(in_spec, in_model)| Named { in_spec, in_model })
        .collect()
}

/// A spec that has another rule in the place of one of its own.
pub struct Changed {
    /// What it no longer says.
    pub without: &'static str,
    /// The rule, in the words of the spec.
    pub rule: &'static str,
    /// What stands in its place.
    pub by: &'static str,
    /// A small instance in which that makes a difference.
    pub instance: &'static str,
    /// The property of steps that is violated there; if it is none, states or steps are others.
    pub violates: Option<&'static str>,
}

impl Changed {
    pub const fn without(without: &'static str) -> Self {
        Self {
            without,
            rule: "",
            by: "",
            instance: "",
            violates: None,
        }
    }

    pub const fn replaces(self, rule: &'static str) -> Self {
        Self { rule, ..self }
    }

    pub const fn by(self, by: &'static str) -> Self {
        Self { by, ..self }
    }

    pub const fn differs_in(self, instance: &'static str) -> Self {
        Self { instance, ..self }
    }

    pub const fn violates(mut self, property: &'static str, instance: &'static str) -> Self {
        self.violates = Some(property);
        self.differs_in(instance)
    }
}

/// A spec and its actor model.
pub trait Spec: 'static {
    /// The spec's name.
    const NAME: &'static str;

    /// The spec's number for actor 0.
    const FIRST_ID: u64 = 0;

    /// Each action of `Next`, in its order, with a small instance in which it makes a difference.
    const MATTERS_IN: &'static [(&'static str, &'static str)];

    /// Each action that `Fairness` speaks of, in its order, with a small instance and a property that does not
    /// hold there unless that action is fair.
    const FAIRNESS_MATTERS_IN: &'static [(&'static str, &'static str, &'static str)];

    /// Rules that make a difference in few instances, or that a property of steps hangs on.
    const CHANGED: &'static [Changed] = &[];

    /// The `PROPERTIES` that speak of steps. All others speak of fair runs.
    const STEPS: &'static [&'static str] = &[];
    /// The instances that restrict a model which is too large to exhaust as a whole. Only TLC checks
    /// their safety, on the part that both have in common.
    const PARTS_OF_LARGE_MODELS: &[&str] = &[];

    /// The shipped check of an instance: its model, disks, bounds and properties.
    fn check(instance: &Instance) -> Box<dyn AnyModel>;

    /// Whether the spec has this action of the model. The constants `Losses` and `MayCrash` remove
    /// actions in every spec.
    fn allows(_instance: &Instance, _action: &Action) -> bool {
        true
    }

    /// The variables of the spec, in a state of the model.
    ///
    /// # Panics
    ///
    /// If the state has a value that the spec cannot express.
    fn render(instance: &Instance, state: &State<'_>) -> Variables;

    /// The properties of states and of steps that both the spec and this instance's model have.
    fn safety(instance: &Instance) -> Vec<Named>;

    /// The properties of fair runs that both have.
    fn liveness(instance: &Instance) -> Vec<Named>;
}
