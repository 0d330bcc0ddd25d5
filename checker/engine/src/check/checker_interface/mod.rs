//! Offers the full search through the interface of Stateright's `CheckerBuilder`.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use stateright::{Expectation, HasDiscoveries, Model};

use super::declaration::Declaration;
use super::verdicts::{HIDES_ACTORS, note_initial_goal, note_strays, withdraw_hidden};
use crate::properties::{Checkable, Condition, Exploration, Fairness, Progress, Property};
use crate::search::Settings;
use crate::search::arrivals::{IGNORED_ADVICE, check_again};
use crate::search::erased::{erased_exploration, erased_fairness, revealed_exploration};
use crate::search::model_stepper::explore_with_visitor;
use crate::search::strays::Strays;

mod checker;
mod paths;

pub use checker::QuorateChecker;
use checker::{Found, Rules};

/// Adds `quorate()` to every Stateright model, as a replacement for `checker()`.
///
/// ```
/// use quorate_engine::Quorate;
/// use stateright::{Checker, Model, Property};
///
/// struct Clock;
/// impl Model for Clock {
///     type State = u8;
///     type Action = ();
///     fn init_states(&self) -> Vec<u8> { vec![0] }
///     fn actions(&self, _: &u8, actions: &mut Vec<()>) { actions.push(()) }
///     fn next_state(&self, hour: &u8, (): ()) -> Option<u8> { Some((hour + 1) % 12) }
///     fn properties(&self) -> Vec<Property<Self>> {
///         vec![Property::eventually("eleven", |_, hour| *hour == 11)]
///     }
/// }
///
/// let checker = Clock.quorate().stays_reachable("noon", |_, hour| *hour == 0).spawn_bfs().join();
/// checker.assert_properties();
/// assert_eq!(checker.unique_state_count(), 12);
/// ```
///
/// "Switching from Stateright" in `docs/your-own/own-models.md` lists the differences.
pub trait Quorate: Checkable + Sized {
    /// Prepares a check of the model's properties on one thread.
    ///
    /// # Panics
    ///
    /// If two properties have the same name.
    fn quorate(self) -> QuorateBuilder<Self> {
        QuorateBuilder {
            declaration: Declaration::new(self),
            threads: 1,
            depth: 0,
            states: 0,
            timeout: None,
            finish_when: HasDiscoveries::All,
            trusts_hash: false,
            ignores_cut_runs: false,
        }
    }
}

impl<M: Checkable> Quorate for M {}

/// The settings of a check. Those that Stateright's `CheckerBuilder` also has mean the same here.
#[must_use = "a check runs only when `spawn_bfs` is called"]
pub struct QuorateBuilder<M: Model> {
    declaration: Declaration<M>,
    threads: usize,
    depth: usize,
    states: usize,
    timeout: Option<Duration>,
    finish_when: HasDiscoveries,
    trusts_hash: bool,
    ignores_cut_runs: bool,
}

impl<M: Checkable> QuorateBuilder<M> {
    /// Sets the number of threads.
    pub fn threads(self, threads: usize) -> Self {
        Self { threads, ..self }
    }

    /// Limits runs to `depth` states. 0 means no limit. If the limit cuts a run, an invariant passes
    /// with a note, and a liveness property is [undecided](Self::liveness_within_bounds).
    pub fn target_max_depth(self, depth: usize) -> Self {
        Self { depth, ..self }
    }

    /// Stops once `state_count` reaches `states`. 0 means no limit. If the limit stops the search,
    /// `assert_properties` fails.
    pub fn target_state_count(self, states: usize) -> Self {
        Self { states, ..self }
    }

    /// Stops after `time`. If the limit stops the search, `assert_properties` fails.
    pub fn timeout(mut self, time: Duration) -> Self {
        self.timeout = Some(time);
        self
    }

    /// Stops at the end of the breadth-first level that completes these discoveries. Liveness
    /// properties are decided only afterwards, so they never stop the search. An assertion fails
    /// for a property that this leaves undecided.
    pub fn finish_when(mut self, discoveries: HasDiscoveries) -> Self {
        self.finish_when = discoveries;
        self
    }

    /// Lets an `eventually` pass although a run can leave the boundary, or reach the depth bound,
    /// before its goal. **Such a run may be a livelock**, for example if a counter of retries
    /// grows. Without this call, the property is undecided, and its assertion fails.
    pub fn liveness_within_bounds(mut self) -> Self {
        self.ignores_cut_runs = true;
        self
    }

    /// For an `ActorModel` with an unordered network, assumes that a message in flight is lost,
    /// or arrives again and again until it has an effect, as in Stateright. **A real network does not
    /// repeat a message that its receiver has ignored or handled.**
    pub fn assume_redelivery(mut self) -> Self {
        self.declaration.assumed.redelivery = true;
        self
    }

    /// Merges states that have the same hash, as Stateright does. That saves time and memory, but
    /// **hides a state whose hash collides with another's.**
    pub fn trust_hash(mut self) -> Self {
        self.trusts_hash = true;
        self
    }

    /// Compares the states that have the same hash with `==`. This is the default, so the call only
    /// undoes [`trust_hash`](Self::trust_hash).
    pub fn compare_all(mut self) -> Self {
        self.trusts_hash = false;
        self
    }

    /// Adds a property of any kind.
    ///
    /// # Panics
    ///
    /// If another property has the same name.
    #[track_caller]
    pub fn property(mut self, property: Property<M>) -> Self {
        self.declaration.add(property);
        self
    }

    /// Adds a property with the condition [`Condition::stays_reachable`].
    #[track_caller]
    pub fn stays_reachable(
        self,
        name: &'static str,
        goal: impl Fn(&M, &M::State) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.property(Property::holds(name, Condition::stays_reachable(goal)))
    }

    /// Adds a fairness assumption. It replaces a plain model's default, which is that a run stops
    /// only if no action can change the state.
    pub fn fairness(mut self, fairness: Fairness<M>) -> Self {
        self.declaration.fairness.push(fairness);
        self
    }

    /// Starts a breadth-first search in the background. `Checker::join` waits for it.
    pub fn spawn_bfs(mut self) -> QuorateChecker<M> {
        self.skip_initial_goals();
        let rules = Rules {
            states_max: self.states,
            trusts_hash: self.trusts_hash,
            ignores_cut_runs: self.ignores_cut_runs,
        };
        let declaration = self.declaration.clone();
        QuorateChecker::spawn(declaration, rules, move |progress, is_dropped| {
            self.search(progress, is_dropped)
        })
    }

    /// An `eventually` whose goal holds initially is already decided, and needs no state graph.
    fn skip_initial_goals(&mut self) {
        let model = &*self.declaration.model;
        let mut initial = model.init_states();
        initial.retain(|it| model.within_boundary(it));
        for it in &mut self.declaration.properties {
            if let Condition::Eventually(goal) = &it.condition
                && initial.iter().all(|state| goal(model, state))
            {
                note_initial_goal(it.name);
                it.condition = Condition::always(|_, _| true);
            }
        }
    }

    fn search(&self, progress: &(dyn Fn(&Progress) + Sync), is_dropped: &AtomicBool) -> Found<M> {
        let (own, fairness) = (&self.declaration, self.declaration.assumptions());
        let kinds = Vec::from_iter(own.properties.iter().map(|it| stateright::Property::<M> {
            name: it.name,
            expectation: match it.expected == it.condition.witness_is_example() {
                true => Expectation::Sometimes,
                false => Expectation::Always,
            },
            condition: |_, _| true,
        }));
        let finishes = |found: &BTreeSet<&'static str>| self.finish_when.matches(found, &kinds);
        let mut settings = Settings {
            threads: self.threads,
            ..Settings::default()
        };
        // Other tests share the process, so only the operating system limits the memory.
        settings.memory_max = usize::MAX;
        settings.time_max = self.timeout;
        settings.progress = Some(progress);
        settings.interrupt = Some(is_dropped);
        settings.depth_max = self.depth.wrapping_sub(1);
        settings.generated_max = Some(self.states).filter(|it| *it > 0).unwrap_or(usize::MAX);
        settings.finishes = Some(&finishes);
        settings.trusts_hash = self.trusts_hash;
        (settings.decides_within_boundary, settings.ends_at_boundary) = (true, true);
        let parts = (&*own.model, &own.properties[..], &fairness[..]);
        let strays = Arc::default();
        let found = explore_with_visitor(parts, None, own.visitor(&strays).as_ref(), &settings);
        note_strays(&Strays::found([&*strays]));
        self.without_redelivery(found, &fairness, &settings)
    }

    /// Withdraws each pass of a liveness property that needs a message to arrive again.
    fn without_redelivery(
        &self,
        mut exploration: Exploration<M>,
        fairness: &[Fairness<M>],
        settings: &Settings<'_>,
    ) -> Found<M> {
        let (model, mut reasons) = (self.declaration.erased_model(), Vec::new());
        for name in withdraw_hidden(&mut exploration, &self.declaration.needing_actor_state()) {
            reasons.push((name, HIDES_ACTORS.to_owned()));
        }
        if model.unordered_network().is_none() {
            return Found {
                exploration,
                reasons,
            };
        }
        let fairness = Vec::from_iter(fairness.iter().map(erased_fairness));
        let mut erased = erased_exploration(exploration);
        let remarks = check_again((&model, &[], &fairness), &mut erased, |_| true, settings);
        for (property, why) in remarks.undecided {
            reasons.push((property, why.to_owned()));
        }
        for it in remarks.ignored {
            let (steps, delivery) = (it.steps, &it.delivery);
            let why = format!("After {steps} actions, {delivery:?} is ignored. {IGNORED_ADVICE}");
            reasons.push((it.property, why));
        }
        Found {
            exploration: revealed_exploration(erased, &self.declaration.properties),
            reasons,
        }
    }
}
