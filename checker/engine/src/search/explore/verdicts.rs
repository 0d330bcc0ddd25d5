//! Turns search results into verdicts. Each witness (an example or a counterexample) is first
//! replayed on the model and validated.

use std::hash::Hash;

use stateright::Model;

use super::{CaughtPanic, Explored, PanicSite, Search, Searched, Witness};
use crate::properties::validate::{stuttering_witness, validate_up_to};
use crate::properties::{
    Answer, Condition, DETERMINISTIC, End, Exploration, Fairness, Panic, Property, Run, Verdict,
    classes_of,
};
use crate::search::fingerprint::Fingerprint;
use crate::search::graph::{KnownClasses, UNFAIR};
use crate::search::growth::Growth;
use crate::search::liveness::Lasso;
use crate::search::visited::Number;

const NOT_DETERMINISTIC: &str = "a visited state cannot be reached again: the model is not deterministic, equal states have different transitions, or `trust_hash` has merged unequal states";

/// How many times a step is repeated to detect nondeterminism. This affects only whether the error
/// names the step.
const TRIES: usize = 32;

/// The error when the model fails to reproduce a run that the search found.
struct Diverged<M: Model> {
    /// The part of the run that was reproduced. `None` if the model did not even reproduce the
    /// initial state.
    run: Option<Run<M>>,
    message: String,
}

impl<M: Model> Diverged<M> {
    fn after(run: Option<Run<M>>) -> Self {
        let message = NOT_DETERMINISTIC.to_owned();
        Self { run, message }
    }
}

type Replayed<M> = Result<Run<M>, Diverged<M>>;

type SearchedSuccessors<'a, M> = &'a dyn Fn(&<M as Model>::State) -> Vec<Fingerprint>;

/// The data needed to rebuild runs from a finished search.
pub(super) struct Replay<'a, M: Model> {
    pub search: &'a Search<'a>,
    pub model: &'a M,
    pub properties: &'a [Property<M>],
    pub fairness: &'a [Fairness<M>],
    pub fingerprint: &'a dyn Fn(&M::State) -> Fingerprint,
    /// Lists the successors that the search saw for a state. A failed replay uses them to find and
    /// report the nondeterministic step. If this is `None`, a failed replay panics.
    pub successors: Option<SearchedSuccessors<'a, M>>,
    /// See [`crate::Settings::decides_within_boundary`].
    pub decides_within_boundary: bool,
}

impl<M: Model<State: Clone + Hash + PartialEq, Action: Clone>> Replay<'_, M> {
    /// Builds the final verdicts, and replays each witness to recover its states and actions.
    pub(super) fn exploration(&self, searched: Searched) -> Exploration<M> {
        let Searched {
            explored,
            end,
            decisions,
            memory,
        } = searched;
        let is_exhausted = end == End::Exhausted
            || self.decides_within_boundary && matches!(end, End::Boundary(_));
        let caught = self.search.caught().take();
        let verdict = |index: usize| {
            let property = self.properties[index].clone();
            if let Some(decision) = &decisions[index] {
                let lasso = decision.lasso.as_ref();
                let witness = lasso.map(|it| match &property.condition {
                    Condition::StaysReachable(_) => self.follow_way(&it.stem),
                    _ => self.replay_lasso(it),
                });
                let witness = witness.transpose()?;
                let witness = self.validated(&property, witness)?;
                let mut verdict =
                    Verdict::new(property, witness, is_exhausted && !decision.is_open);
                verdict.is_vacuous = decision.is_vacuous && is_exhausted;
                // Stateright reports a run that ends at the boundary, however the search ends.
                let shows_bound = is_exhausted || self.search.settings.ends_at_boundary;
                if verdict.witness.is_none() && shows_bound {
                    let way = decision.to_bound.as_ref();
                    verdict.witness = way.map(|way| self.follow_way(way)).transpose()?;
                }
                return Ok(verdict);
            }
            let witness = *self.search.witnesses[index]
                .lock()
                .expect("no worker panics holding it");
            let witness = witness.map(|witness| self.replay(&explored, &property, witness));
            let witness = self.validated(&property, witness.transpose()?)?;
            Ok(Verdict {
                is_vacuous: is_exhausted
                    && witness.is_none()
                    && self.is_about_nothing(&property, &explored),
                ..Verdict::new(property, witness, is_exhausted)
            })
        };
        let verdicts: Result<Vec<_>, _> = (0..self.properties.len()).map(verdict).collect();
        let mut verdicts = verdicts.unwrap_or_else(|diverged| self.nondeterministic(diverged));
        if explored.grows {
            let mut way = way_to(explored.parents.len() as Number - 1, &explored);
            way.truncate(Growth::STEPS_MAX + 1);
            verdicts.push(Growth::verdict(self.follow_way(&way).ok()));
        }
        Exploration {
            progress: self.search.progress(),
            end,
            verdicts,
            steps: explored.graph.steps(),
            classes: self.search.classes.settled(&self.search.strengths).len(),
            memory,
            fingerprint_bits: self.search.settings.fingerprint_bits.number(),
            panic: caught.map(|caught| self.panic(caught, &explored)),
        }
    }

    /// Whether a safety property holds vacuously, because there is no state or step to check.
    fn is_about_nothing(&self, property: &Property<M>, explored: &Explored) -> bool {
        match property.condition {
            Condition::Always(_) => explored.parents.len() == 0,
            Condition::EveryStep(_) => self.search.progress().generated == explored.initial,
            _ => false,
        }
    }

    /// Rebuilds the run that led to a panic, without repeating the call that panicked.
    fn panic(&self, CaughtPanic { place, message }: CaughtPanic, explored: &Explored) -> Panic<M> {
        let (run, action) = match place {
            PanicSite::Initial(index) => {
                let state = index.map(|index| self.model.init_states().swap_remove(index));
                (state.map(Run::of), None)
            }
            PanicSite::Expanding(state, begun) => {
                let run = self.follow_way(&way_to(state, explored));
                let run = run.unwrap_or_else(|diverged| panic!("{}", diverged.message));
                let mut actions = Vec::new();
                if begun > 0 {
                    self.model.actions(run.last(), &mut actions);
                }
                let action = actions.into_iter().take(begun).last();
                (Some(run), action)
            }
        };
        Panic {
            message,
            run,
            action,
        }
    }

    fn validated(
        &self,
        property: &Property<M>,
        witness: Option<Run<M>>,
    ) -> Result<Option<Run<M>>, Diverged<M>> {
        // If a trusted `Hash` omits a counter, a cycle ends in a state that only hashes alike.
        let is_same = |one: &M::State, other: &M::State| {
            if self.search.settings.trusts_hash {
                (self.fingerprint)(one) == (self.fingerprint)(other)
            } else {
                one == other
            }
        };
        let Some(Err(error)) = (witness.as_ref())
            .map(|run| validate_up_to(self.model, property, self.fairness, run, &is_same))
        else {
            return Ok(witness);
        };
        let message = format!(
            "the run found for {:?} cannot be replayed: {error}. Either the model is not deterministic, \
             or different states have the same `Hash` (make it cover all that `==` compares; Stateright's sets and \
             maps hash no length), or two fingerprints collided (use --fingerprint 128), or a reduction merges states that differ",
            property.name
        );
        Err(Diverged {
            run: witness,
            message,
        })
    }

    /// Builds the verdicts when the model fails to reproduce a run that the search found. Each of
    /// the model's properties is undecided. The list ends with a violation of the built-in property
    /// `DETERMINISTIC`, whose counterexample ends in the nondeterministic step.
    ///
    /// # Panics
    ///
    /// If `self.successors` is `None`, or if no nondeterministic step is found.
    fn nondeterministic(&self, Diverged { run, message }: Diverged<M>) -> Vec<Verdict<M>> {
        let Some(searched) = self.successors else {
            panic!("{message}");
        };
        let witness = run.map(|mut run| {
            let culprit = run.states().enumerate().find_map(|(steps, state)| {
                let known = searched(state);
                let mut tries = (0..TRIES).flat_map(|_| self.steps_from(state));
                let step = tries.find(|(_, next)| {
                    next != state
                        && self.model.within_boundary(next)
                        && !known.contains(&(self.fingerprint)(next))
                });
                Some((steps, step?))
            });
            let (steps, step) = culprit.unwrap_or_else(|| panic!("{message}"));
            run.steps.truncate(steps);
            run.steps.push(step);
            run.cycle = None;
            run
        });
        let undecided = self
            .properties
            .iter()
            .map(|it| Verdict::new(it.clone(), None, false));
        let property = Property::holds(DETERMINISTIC, Condition::always(|_, _| false));
        let violated = Verdict {
            answer: Answer::Fails,
            ..Verdict::new(property, witness, true)
        };
        undecided.chain([violated]).collect()
    }

    /// Rebuilds the run to `witness`. The search stores only state ids, so the model is executed
    /// again along the recorded path.
    fn replay(&self, explored: &Explored, property: &Property<M>, witness: Witness) -> Replayed<M> {
        let (state, step_to) = match witness {
            Witness::State(fingerprint) => (
                self.search
                    .visited
                    .number(fingerprint)
                    .expect(NOT_DETERMINISTIC),
                None,
            ),
            Witness::Step(from, to) => (from, Some(to)),
        };
        let mut run = self.follow_way(&way_to(state, explored))?;
        // Several actions may lead to `to`. Choose one that witnesses the step property.
        if let Some(to) = step_to {
            let at = run.last();
            let is_wanted = |(action, next): &(M::Action, M::State)| {
                (self.fingerprint)(next) == to
                    && (property.condition).is_shown_by_step(self.model, at, action, next)
            };
            // Some searches treat an action as a stuttering step if `next_state` returns `None`.
            // The witness may be such a step.
            let stuttering = || {
                let stays = (self.fingerprint)(at) == to;
                let action = stays.then(|| stuttering_witness(self.model, property, at))??;
                Some((action, at.clone()))
            };
            let Some(step) = self.steps_from(at).find(is_wanted).or_else(stuttering) else {
                return Err(Diverged::after(Some(run)));
            };
            run.steps.push(step);
        }
        Ok(run)
    }

    /// The iterator is lazy, because an action that the replay does not need may panic.
    fn steps_from(&self, state: &M::State) -> impl Iterator<Item = (M::Action, M::State)> {
        let mut actions = Vec::new();
        self.model.actions(state, &mut actions);
        let step = |action: M::Action| {
            let next = self.model.next_state(state, action.clone())?;
            Some((action, next))
        };
        actions.into_iter().filter_map(step)
    }

    fn replay_lasso(&self, lasso: &Lasso) -> Replayed<M> {
        let mut run = self.follow_way(&lasso.stem)?;
        run.cycle = Some(run.steps.len());
        for step in &lasso.cycle {
            // Several actions may lead to `step.target`, and the fairness assumptions may treat
            // them differently. Choose one in the same fairness class as the action that the search
            // took, so that the replayed cycle is fair too.
            let is_of_class = |action: &M::Action| {
                let names = classes_of(self.fairness, self.model, action);
                let number =
                    |name| (self.search.classes).number(name, &mut KnownClasses::default());
                step.class == UNFAIR || names.into_iter().map(number).any(|it| it == step.class)
            };
            run = self.follow(run, step.target, is_of_class)?;
        }
        Ok(run)
    }

    /// Rebuilds a run from `way`, a path of state ids that begins at an initial state.
    fn follow_way(&self, way: &[Number]) -> Replayed<M> {
        let (&first, rest) = way.split_first().expect("a way has a state");
        let initial = self.model.init_states().into_iter();
        let mut initial = initial
            .filter(|state| self.search.visited.number((self.fingerprint)(state)) == Some(first));
        let run = Run::of(initial.next().ok_or_else(|| Diverged::after(None))?);
        (rest.iter()).try_fold(run, |run, to| self.follow(run, *to, |_| true))
    }

    fn follow(
        &self,
        mut run: Run<M>,
        to: Number,
        is_wanted: impl Fn(&M::Action) -> bool,
    ) -> Replayed<M> {
        let leads = |(action, next): &(M::Action, M::State)| {
            self.search.visited.number((self.fingerprint)(next)) == Some(to) && is_wanted(action)
        };
        let Some(step) = self.steps_from(run.last()).find(leads) else {
            return Err(Diverged::after(Some(run)));
        };
        run.steps.push(step);
        Ok(run)
    }
}

/// Returns the state ids along a shortest path from an initial state to `state`.
fn way_to(state: Number, explored: &Explored) -> Vec<Number> {
    let mut way = vec![state];
    let mut at = state;
    let initial_states = explored.levels.get(1).copied().unwrap_or(usize::MAX);
    while at as usize >= initial_states {
        at = explored.parents.get(at as usize);
        way.push(at);
    }
    way.reverse();
    way
}
