//! Parses a model's named instances once, and caches them.

use std::sync::OnceLock;

use clap::Args;
use quorate_checker::instances::{Instance, instance, read_instances};

/// A model's instances, which are named sets of parameter values.
#[derive(Debug)]
pub struct Instances<P> {
    text: &'static str,
    all: OnceLock<Vec<Instance<P>>>,
}

impl<P: Args + Clone + Default> Instances<P> {
    /// The instances in a model's `instances.txt`.
    pub(crate) const fn of(text: &'static str) -> Self {
        Self {
            text,
            all: OnceLock::new(),
        }
    }

    /// The instances, in the order of the file.
    pub fn all(&self) -> Vec<Instance<P>> {
        self.all.get_or_init(|| read_instances(self.text)).clone()
    }

    /// The parameters of the instance `name`. Panics if there is no such instance.
    pub fn parameters(&self, name: &str) -> P {
        let found = instance("this model", name, self.all());
        found.expect("a named instance").parameters
    }
}
