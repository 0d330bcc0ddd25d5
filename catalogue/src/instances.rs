//! Parses a model's named instances once, and caches them.

use std::sync::OnceLock;

use clap::Args;
use quorate_checker::instances::{Extended, Instance, Placement, read_instances, read_placements};
use serde::Serialize;

#[derive(Args, Clone, Debug, Default, PartialEq, Serialize)]
pub(crate) struct NothingAdded {}

type List<P> = Vec<Instance<P>>;

/// A model's instances, which are named sets of parameter values.
///
/// The parameters are split between two structs. `P` is public, so it cannot gain fields without
/// breaking the API. `A` holds the parameters that were added after `P` was released.
pub(crate) struct Instances<P, A = NothingAdded> {
    text: &'static str,
    read: fn(&'static str) -> List<Extended<P, A>>,
    all: OnceLock<List<Extended<P, A>>>,
    released: OnceLock<List<P>>,
}

impl<P: Args + Clone, A: Args + Clone + Default + PartialEq> Instances<P, A> {
    /// The instances in a model's `instances.txt`.
    pub const fn of(text: &'static str) -> Self
    where
        P: Default,
    {
        Self::by(text, read_instances)
    }

    /// The instances that `read` parses from `text`.
    pub const fn by(text: &'static str, read: fn(&'static str) -> List<Extended<P, A>>) -> Self {
        Self {
            text,
            read,
            all: OnceLock::new(),
            released: OnceLock::new(),
        }
    }

    pub fn all(&self) -> List<Extended<P, A>> {
        self.all.get_or_init(|| (self.read)(self.text)).clone()
    }

    pub fn placements(&self) -> Vec<Placement> {
        read_placements(self.text)
    }

    /// The instances that the library API offers. The API can express only the public parameters,
    /// `P`. It therefore omits an instance that sets one of the added parameters, `A`, or that asks
    /// for a particular search algorithm.
    pub fn released(&self) -> List<P> {
        let select = || {
            let (placements, mut all) = (self.placements(), self.all());
            let is_reduced =
                |name| (placements.iter()).any(|it| it.instance == name && it.search.is_some());
            all.retain(|it| it.parameters.added == A::default() && !is_reduced(it.name));
            all.into_iter()
                .map(|it| map(it, |all| all.released))
                .collect()
        };
        self.released.get_or_init(select).clone()
    }

    pub fn is_unreleased(&self, name: &str) -> bool {
        self.all().iter().any(|it| it.name == name)
            && self.released().iter().all(|it| it.name != name)
    }
}

pub(crate) fn map<P, Q>(instance: Instance<P>, change: fn(P) -> Q) -> Instance<Q> {
    Instance {
        name: instance.name,
        summary: instance.summary,
        flags: instance.flags,
        by_default: instance.by_default,
        parameters: change(instance.parameters),
    }
}
