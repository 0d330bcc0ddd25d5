//! Defines the liveness properties of actors under partial synchrony.

use std::fmt::{self, Debug};
use std::marker::PhantomData;
use std::sync::Arc;
use std::time::Duration;

use derive_where::derive_where;
use itertools::Itertools;
use stateright::actor::{Actor, Envelope, Id};

use super::links::{BrokenLink, remaining_crashes};

/// The actors that are up, each with its state.
pub type Running<'a, A> = [(Id, &'a <A as Actor>::State)];

pub type OnRunning<A> = Arc<dyn Fn(&Running<'_, A>) -> bool + Send + Sync>;
type Envelopes<M> = Arc<dyn Fn() -> Vec<Envelope<M>> + Send + Sync>;

/// A liveness property that applies only to runs that *stabilise*, which means that faults
/// eventually stop. See `ModelCheck::partial_synchrony`.
///
/// The property can read the actors' states, but not the `ActorModel`'s network or history. After
/// faults stop, it sees only the running actors. Until then, it also sees each crashed actor, in
/// the state that the actor had before its crash.
#[derive_where(Clone)]
#[must_use = "pass it to `ModelCheck::liveness`"]
pub struct Liveness<A: Actor> {
    pub(crate) name: &'static str,
    pub(crate) trigger: Option<OnRunning<A>>,
    pub(crate) goal: OnRunning<A>,
    /// The sets of actors that may stay down together. Each set is sorted, and `down[0]` is empty.
    pub(crate) down: Vec<Vec<Id>>,
    /// For each call of `tolerating` or `tolerating_together`, the sets that it adds to `down`.
    pub(crate) tolerances: Vec<Vec<Vec<Id>>>,
    /// Whether the user passed an empty list of actors to `tolerating` or `tolerating_together`.
    pub(crate) tolerates_nobody: bool,
    pub(crate) expected: bool,
    pub(crate) deadline: Option<Duration>,
    /// The deadline of sampled runs, which have delays.
    pub(crate) sampled_deadline: Option<Duration>,
    pub(crate) quantiles: Vec<(f64, Duration)>,
    /// The arguments of `with_client`: how often the client sends, and what it sends.
    pub(crate) client: Option<(Duration, Envelopes<A::Msg>)>,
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
            tolerances: Vec::new(),
            tolerates_nobody: false,
            expected: true,
            deadline: None,
            sampled_deadline: None,
            quantiles: Vec::new(),
            client: None,
        }
    }

    /// Requires that whenever `trigger` is true, `goal` is true in that state or a later one.
    ///
    /// Choose a `trigger` that stays true until `goal` is true, even if actors crash. Otherwise
    /// only a search without state-space reductions can decide the property.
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

    /// Also checks the runs in which up to `count` of `actors` stay down forever. By default, all
    /// actors recover.
    ///
    /// An empty `actors` adds no runs. The checker then reports the property as vacuous, unless
    /// another call lets some actor stay down.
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
        self.tolerates_nobody |= count > 0 && actors.is_empty();
        let sets = (1..=count).flat_map(|size| actors.iter().copied().combinations(size));
        self.tolerate(sets.collect());
        self
    }

    /// Also checks the runs in which exactly these actors stay down together.
    pub fn tolerating_together(mut self, actors: impl IntoIterator<Item = impl Into<Id>>) -> Self {
        let set = Vec::from_iter(actors.into_iter().map(Into::into).sorted().dedup());
        self.tolerates_nobody |= set.is_empty();
        self.tolerate(vec![set]);
        self
    }

    fn tolerate(&mut self, sets: Vec<Vec<Id>>) {
        self.down.extend_from_slice(&sets);
        self.tolerances.push(sets);
    }

    /// Counts `links` among the faults of each tolerance that names their ends. The other
    /// tolerances keep all their crashes.
    pub(crate) fn count_as_faults(&mut self, links: &[BrokenLink]) {
        for sets in &mut self.tolerances {
            *sets = remaining_crashes(sets, links);
        }
        let sets = self.tolerances.iter().flatten().cloned();
        self.down = std::iter::once(Vec::new()).chain(sets).unique().collect();
    }

    /// Requires the goal to be reached within `deadline` after faults stop. If the trigger of a
    /// `leads_to` property occurs after faults stop, the deadline counts from the trigger instead.
    ///
    /// A counterexample is a finite run that misses the deadline. Implies
    /// `ModelCheck::with_durations`.
    ///
    /// A sampled run must meet the deadline too, despite its delays.
    pub fn within(mut self, deadline: Duration) -> Self {
        self.sampled_deadline = self.sampled_deadline.into_iter().chain([deadline]).min();
        self.within_without_delays(deadline)
    }

    /// Like [`within`](Self::within), but only for the exhaustive search, whose messages take no
    /// time.
    pub fn within_without_delays(mut self, deadline: Duration) -> Self {
        self.deadline = Some(self.deadline.map_or(deadline, |it| it.min(deadline)));
        self
    }

    /// Requires `percent` of the sampled runs to reach the goal within
    /// the given time. The exhaustive search names this requirement as not checked.
    ///
    /// # Panics
    ///
    /// If `percent` is not strictly between 0 and 100.
    #[track_caller]
    pub fn quantile(mut self, percent: f64, within: Duration) -> Self {
        assert!(
            0.0 < percent && percent < 100.0,
            "no sample can confirm {percent}%"
        );
        self.quantiles.push((percent, within));
        self
    }

    /// Adds a client, so that the goal can require the system to serve new requests. Implies
    /// `ModelCheck::with_durations`.
    ///
    /// The client sends `envelopes` once every `interval`, starting at most `interval` after faults
    /// stop. The envelopes arrive in any order. All messages that result from one envelope are
    /// delivered before the next envelope arrives.
    ///
    /// # Panics
    ///
    /// If the property already has a client, or if the number of envelopes is not from 1 to 64.
    #[track_caller]
    pub fn with_client(
        mut self,
        interval: Duration,
        envelopes: impl IntoIterator<Item = Envelope<A::Msg>>,
    ) -> Self
    where
        A::Msg: Send + Sync + 'static,
    {
        let (envelopes, name) = (Vec::from_iter(envelopes), self.name);
        assert!(self.client.is_none(), "{name:?} already has a client");
        assert!(
            (1..=64).contains(&envelopes.len()),
            "the client of {name:?} needs 1 to 64 envelopes"
        );
        self.client = Some((interval, Arc::new(move || envelopes.clone())));
        self
    }

    /// Declares that the protocol violates this property. The check then must find a violation.
    pub fn expected_to_fail(mut self) -> Self {
        self.expected = false;
        self
    }
}

/// Builds [`Liveness`] properties for the actor type `A`, so that their closures need no type
/// annotations. See `ModelCheck::with_liveness`.
#[derive_where(Clone, Copy, Debug)]
pub struct LivenessOf<A>(#[doc(hidden)] pub PhantomData<A>);

impl<A: Actor> LivenessOf<A> {
    /// Calls [`Liveness::eventually_always`].
    pub fn eventually_always(
        self,
        name: &'static str,
        goal: impl Fn(&Running<'_, A>) -> bool + Send + Sync + 'static,
    ) -> Liveness<A> {
        Liveness::eventually_always(name, goal)
    }

    /// Calls [`Liveness::leads_to`].
    pub fn leads_to(
        self,
        name: &'static str,
        trigger: impl Fn(&Running<'_, A>) -> bool + Send + Sync + 'static,
        goal: impl Fn(&Running<'_, A>) -> bool + Send + Sync + 'static,
    ) -> Liveness<A> {
        Liveness::leads_to(name, trigger, goal)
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
