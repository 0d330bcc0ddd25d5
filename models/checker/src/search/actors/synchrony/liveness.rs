//! Liveness properties of actors under partial synchrony.

use std::fmt::{self, Debug};
use std::sync::Arc;

use derive_where::derive_where;
use itertools::Itertools;
use stateright::actor::{Actor, Id};

/// The actors that are up, each with its state.
pub type Running<'a, A> = [(Id, &'a <A as Actor>::State)];

type OnRunning<A> = Arc<dyn Fn(&Running<'_, A>) -> bool + Send + Sync>;

/// A property of the runs that stabilise: see [`partial_synchrony`](crate::ModelCheck::partial_synchrony).
///
/// It reads neither the network nor the history. Before stabilisation, a crashed actor counts as
/// running, with the state that it had before the crash.
#[derive_where(Clone)]
#[must_use = "pass it to `ModelCheck::liveness`"]
pub struct Liveness<A: Actor> {
    pub(in crate::search::actors) name: &'static str,
    pub(in crate::search::actors) trigger: Option<OnRunning<A>>,
    pub(in crate::search::actors) goal: OnRunning<A>,
    /// The sorted sets of actors that may stay down. The first is empty.
    pub(in crate::search::actors) down: Vec<Vec<Id>>,
    pub(in crate::search::actors) expected: bool,
}

impl<A: Actor> Liveness<A> {
    /// The goal eventually becomes true and stays true.
    pub fn eventually_always(
        name: &'static str,
        goal: impl Fn(&Running<'_, A>) -> bool + Send + Sync + 'static,
    ) -> Self {
        Self {
            name,
            trigger: None,
            goal: Arc::new(goal),
            down: vec![Vec::new()],
            expected: true,
        }
    }

    /// Whenever the trigger is true, the goal is true then or later. The trigger must stay true until
    /// then, also across crashes. Otherwise only the full search decides the property.
    pub fn leads_to(
        name: &'static str,
        trigger: impl Fn(&Running<'_, A>) -> bool + Send + Sync + 'static,
        goal: impl Fn(&Running<'_, A>) -> bool + Send + Sync + 'static,
    ) -> Self {
        Self {
            trigger: Some(Arc::new(trigger)),
            ..Self::eventually_always(name, goal)
        }
    }

    /// Also checks the runs in which up to `count` of these actors stay down forever. By default,
    /// all actors recover.
    pub fn tolerating(
        mut self,
        count: usize,
        actors: impl IntoIterator<Item = impl Into<Id>>,
    ) -> Self {
        let actors = actors
            .into_iter()
            .map(Into::into)
            .sorted()
            .dedup()
            .collect_vec();
        let sets = (1..=count).flat_map(|size| actors.iter().copied().combinations(size));
        self.down.extend(sets);
        self
    }

    /// Declares a known limit of the protocol. The check then passes only if it finds a violation.
    pub fn expected_to_fail(mut self) -> Self {
        self.expected = false;
        self
    }
}

impl<A: Actor> Debug for Liveness<A> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Liveness")
            .field("name", &self.name)
            .field("down", &self.down)
            .finish_non_exhaustive()
    }
}
