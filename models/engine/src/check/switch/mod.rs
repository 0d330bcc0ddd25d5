//! Offers the full search through the interface of Stateright's `CheckerBuilder`.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use stateright::{Expectation, HasDiscoveries, Model};

use super::declaration::Declaration;
use super::duplicates::{FIRST_COPIES, HIDES_SENDS, check_again};
use super::verdicts::{note, note_initial_goal};
use crate::properties::{Checkable, Condition, Exploration, Fairness, Progress, Property};
use crate::search::Settings;
use crate::search::erased::{
    ErasedModel, erased_exploration, erased_fairness, revealed_exploration,
};
use crate::search::identities::Comparison;
use crate::search::model_stepper::explore_model;

mod checker;
mod paths;

use checker::Interrupts;
pub use checker::QuorateChecker;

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
    fn quorate(self) -> QuorateBuilder<Self> {
        QuorateBuilder {
            declaration: Declaration::new(self),
            threads: 1,
            depth: 0,
            states: 0,
            timeout: None,
            finish_when: HasDiscoveries::All,
            comparison: Comparison::Sampled,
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
    comparison: Comparison,
}

impl<M: Checkable> QuorateBuilder<M> {
    /// Sets the number of threads.
    pub fn threads(self, threads: usize) -> Self {
        Self { threads, ..self }
    }

    /// Limits runs to `depth` states. 0 means no limit. If the limit cuts a run, assertions pass
    /// with a note.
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
    /// properties are decided only afterwards, so they never stop the search.
    pub fn finish_when(mut self, discoveries: HasDiscoveries) -> Self {
        self.finish_when = discoveries;
        self
    }

    /// Merges states that have the same hash, as Stateright does.
    pub fn trust_hash(mut self) -> Self {
        self.comparison = Comparison::Never;
        self
    }

    /// Compares every state with `==`, instead of a sample. All states then stay in memory.
    pub fn compare_all(mut self) -> Self {
        self.comparison = Comparison::Always;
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
    ///
    /// If several assumptions cover an action, only the first applies, and the search prints a
    /// note. That differs from TLA+: see [`Fairness::class`].
    pub fn fairness(mut self, fairness: Fairness<M>) -> Self {
        self.declaration.assume(fairness);
        self
    }

    /// Starts a breadth-first search in the background. `Checker::join` waits for it.
    pub fn spawn_bfs(mut self) -> QuorateChecker<M> {
        self.skip_initial_goals();
        let (declaration, states) = (self.declaration.clone(), self.states);
        let trusts_hash = self.comparison == Comparison::Never;
        QuorateChecker::spawn(
            declaration,
            states,
            trusts_hash,
            move |progress, interrupts| self.search(progress, interrupts),
        )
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

    fn search(
        &self,
        progress: &(dyn Fn(&Progress) + Sync),
        interrupts: &Interrupts,
    ) -> Exploration<M> {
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
        let start = Instant::now();
        let mut settings = Settings {
            threads: self.threads,
            ..Settings::default()
        };
        // Other tests share the process, so only the operating system limits the memory.
        settings.memory_max = usize::MAX;
        settings.time_max = self.timeout;
        settings.progress = Some(progress);
        settings.interrupt = Some(&interrupts.is_dropped);
        settings.depth_max = self.depth.wrapping_sub(1);
        settings.generated_max = Some(self.states).filter(|it| *it > 0).unwrap_or(usize::MAX);
        settings.finishes = Some(&finishes);
        settings.comparison = self.comparison;
        (settings.decides_within_boundary, settings.ends_at_boundary) = (true, true);
        let parts = (&*own.model, &own.properties[..], &fairness[..]);
        let conclude = |found: Exploration<M>, settings: &Settings<'_>| {
            self.with_optional_duplicates(found, &fairness, settings)
        };
        if self.comparison == Comparison::Sampled {
            let mut first = settings.clone();
            first.doubts_hash = Some(&interrupts.ends_sampled);
            first.interrupt = Some(&interrupts.ends_sampled);
            let found = explore_model(parts, None, &first);
            let doubts_hash = interrupts.ends_sampled.load(Ordering::SeqCst)
                && !interrupts.is_dropped.load(Ordering::SeqCst);
            if !doubts_hash {
                return conclude(found, &settings);
            }
            note(
                "hashes do not tell this model's states apart, so the search starts again and \
                 keeps every state. If `Hash` omits a field on purpose, the search may never \
                 end: omit the field from `==` too, or call `trust_hash`.",
            );
            settings.comparison = Comparison::Always;
            settings.time_max = self.timeout.map(|it| it.saturating_sub(start.elapsed()));
        }
        conclude(explore_model(parts, None, &settings), &settings)
    }

    /// Withdraws each pass of a liveness property that relies on a duplicate of a message.
    fn with_optional_duplicates(
        &self,
        found: Exploration<M>,
        fairness: &[Fairness<M>],
        settings: &Settings<'_>,
    ) -> Exploration<M> {
        if fairness.iter().all(|it| it.name != FIRST_COPIES) {
            return found;
        }
        let model = ErasedModel::new(Arc::clone(&self.declaration.model));
        let fairness = Vec::from_iter(fairness.iter().map(erased_fairness));
        let mut found = erased_exploration(found);
        for name in check_again((&model, &[], &fairness), &mut found, settings) {
            note(&format!("{name:?} is undecided. {HIDES_SENDS}"));
        }
        revealed_exploration(found, &self.declaration.properties)
    }
}
