//! Reconstructs the run by which the search reached a state, and removes unnecessary steps.

use itertools::Itertools;

use super::moves::{Space, StepId};
use super::prefix::{Prefix, Witness};
use super::steps::Steps;
use crate::search::Settings;
use crate::search::actors::before_stabilisation::subsumption::{NO_PARENT, Number};
use crate::search::actors::ids::ages::{AgesId, FIRST_AGES};
use crate::search::actors::ids::network::{HISTORY, LOCALS};
use crate::search::actors::ids::table::Id;
use crate::search::actors::ids::{Cache, Canonical, Event, Input, Part, Tuple, locals};
use crate::search::actors::verdicts::findings::{Script, Stabilised};
use crate::search::component_search::each;

/// Decides whether a run is still acceptable after steps were removed from it. The first slice is
/// the final state of the shortened run. The second is the final state of the original run.
type IsWanted<'a> = dyn Fn(&mut Cache, &[Id], &[Id]) -> bool + 'a;

/// A run under construction: its events so far, and the state that they lead to.
struct Walk {
    events: Vec<Event>,
    tuple: Tuple,
    ages: AgesId,
    network: Vec<Id>,
}

impl Walk {
    fn new(steps: &Steps) -> Self {
        let (tuple, network) = steps.cache.model.initial();
        Self {
            events: Vec::new(),
            tuple: tuple.into(),
            ages: FIRST_AGES,
            network: network.into(),
        }
    }

    fn take(&mut self, steps: &mut Steps, id: StepId) {
        self.tuple[HISTORY] = steps.histories(self.tuple[HISTORY], id)[0];
        self.ages = steps
            .ages_after(self.ages, id)
            .expect("the step is in time");
        let step = steps.step(id);
        self.tuple[LOCALS + step.event.0] = step.outcome.local;
        self.network.extend(&step.outcome.sent);
        self.events.push(step.event);
    }

    fn enabled(&self, steps: &mut Steps, event @ (actor, input): Event) -> Option<StepId> {
        let envelope = match input {
            Input::Deliver(envelope) => Some(*self.network.iter().find(|it| **it == envelope)?),
            _ => None,
        };
        let mut own = steps.steps(locals(&self.tuple)[actor], envelope);
        let id = own.find(|it| steps.step(*it).event == event)?;
        steps.ages_after(self.ages, id).and(Some(id))
    }

    /// Replays `events`, skipping disabled ones. Returns `None` if a state fails `within_boundary`.
    fn of(steps: &mut Steps, events: impl Iterator<Item = Event>) -> Option<Self> {
        let mut walk = Self::new(steps);
        for event in events {
            if let Some(id) = walk.enabled(steps, event) {
                walk.take(steps, id);
                steps
                    .cache
                    .model
                    .evaluate((&walk.tuple, &[]), &[], 0)
                    .0
                    .then_some(())?;
            }
        }
        Some(walk)
    }

    /// Permutes the actors throughout the run, so that the run ends in a canonical state. The
    /// permuted run is valid too, because the initial state is symmetric.
    fn canonicalise(&mut self, cache: &mut Cache) {
        let by = Canonical::of(cache, &self.tuple, &[]).by;
        self.tuple = cache.tuple_image(&self.tuple, by);
        (self.network.iter_mut()).for_each(|it| *it = cache.image(Part::Envelope, *it, by));
        for (actor, input) in &mut self.events {
            (*actor, *input) = (cache.group.actor(*actor, by), cache.input_image(*input, by));
        }
    }

    /// Extends the run with every step whose only effect is to add new messages to the network.
    fn close(&mut self, steps: &mut Steps) {
        let (actors, history) = (locals(&self.tuple).len(), self.tuple[HISTORY]);
        for at in 0.. {
            let (actor, envelope) =
                match usize::checked_sub(at, actors).map(|at| self.network.get(at)) {
                    None => (at, None),
                    Some(Some(envelope)) => (steps.cache.model.link(*envelope).1, Some(*envelope)),
                    Some(None) => return,
                };
            let Some(&local) = locals(&self.tuple).get(actor) else {
                continue;
            };
            if envelope.is_some_and(|it| steps.forgets(local, it)) {
                continue;
            }
            for id in steps.steps(local, envelope) {
                let outcome = &steps.step(id).outcome;
                if outcome.local == local
                    && !steps.depends_on_ages(id)
                    && !outcome.sent.iter().all(|it| self.network.contains(it))
                    && steps.histories(history, id)[0] == history
                {
                    self.take(steps, id);
                }
            }
        }
    }
}

impl Prefix<'_> {
    /// Rebuilds the run to the state with id `number`, shortens the run, and appends `last`.
    ///
    /// The search is not breadth-first, so its runs can contain needless steps. A step is removed
    /// if, without it, `is_wanted` still accepts the final state and `last` is still enabled.
    fn shortened(
        &mut self,
        (number, last): (Number, Option<Event>),
        settings: &Settings<'_>,
        is_wanted: &IsWanted<'_>,
    ) -> Vec<Event> {
        let cause = |number: Number| {
            Some(self.search.causes[number as usize]).filter(|it| it.0 != NO_PARENT)
        };
        let causes = std::iter::successors(cause(number), |it| cause(it.0)).collect_vec();
        let (mut walk, steps) = (Walk::new(&self.steps), &mut self.steps);
        walk.close(steps);
        for (_, id) in causes.into_iter().rev() {
            walk.take(steps, id);
            walk.canonicalise(&mut steps.cache);
            walk.close(steps);
        }
        let (mut events, mut before) = (walk.events, usize::MAX);
        while std::mem::replace(&mut before, events.len()) > events.len() {
            for omitted in (0..events.len())
                .rev()
                .take_while(|_| settings.may_shorten())
            {
                let fewer = events.iter().enumerate().filter(|(at, _)| *at != omitted);
                if let Some(shorter) = Walk::of(steps, fewer.map(|(_, event)| *event))
                    && is_wanted(&mut steps.cache, &shorter.tuple, &walk.tuple)
                    && last.is_none_or(|last| shorter.enabled(steps, last).is_some())
                {
                    events = shorter.events;
                }
            }
        }
        events.extend(last);
        events
    }

    /// Returns an example or a counterexample for property `index`, if the search has found one.
    pub fn witness(&mut self, index: usize, settings: &Settings<'_>) -> Option<Script> {
        let Witness(number, last) = self.witnesses[index]?;
        let last = last.map(|id| self.steps.step(id).event);
        let prefix = self.shortened(
            (number, last),
            settings,
            &|cache, tuple, target| match last {
                Some((actor, _)) => locals(tuple)[actor] == locals(target)[actor],
                None => cache.model.evaluate((tuple, &[]), &[], 1 << index).1 != 0,
            },
        );
        Some(Script {
            prefix,
            stable: None,
        })
    }

    /// Returns a run whose last step panics, if the search has found one.
    pub fn panic(&mut self, settings: &Settings<'_>) -> Option<Script> {
        let index = each(self.steps.cache.properties.panic).next()?;
        self.witness(index, settings)
    }

    /// Builds a run that reaches the state with id `number`, stabilises there, and continues with
    /// the steps in `stable`.
    ///
    /// Needless steps before stabilisation are removed. Every running actor still reaches the same
    /// state. If `is_whole` is true, the history and the crashed actors' states stay the same too.
    pub fn script(
        &mut self,
        number: Number,
        stable: Stabilised,
        is_whole: bool,
        settings: &Settings<'_>,
    ) -> Script {
        let prefix = self.shortened((number, None), settings, &|_, tuple, target| {
            let mut differing = locals(tuple)
                .iter()
                .zip(locals(target))
                .positions(|it| it.0 != it.1);
            tuple == target || !is_whole && differing.all(|actor| stable.down.contains(&actor))
        });
        Script {
            prefix,
            stable: Some(stable),
        }
    }
}
