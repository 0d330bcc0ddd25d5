//! Lists each actor's enabled steps in the asynchronous phase, which ends at stabilisation.

use std::ops::Range;

use foldhash::HashMap;
use smallvec::SmallVec;

use super::moves::{Space, Step, StepId};
use crate::search::actors::ids::ages::AgesId;
use crate::search::actors::ids::obsolete::ObsoleteMessages;
use crate::search::actors::ids::table::Id;
use crate::search::actors::ids::{Cache, Event, Input};
use crate::search::actors::model::Mark;

pub struct Steps {
    pub cache: Cache,
    restarts: bool,
    has_ages: bool,
    pub all: Vec<Step>,
    /// For each of those steps, the result of [`Space::depends_on_ages`].
    are_timed: Vec<bool>,
    known: HashMap<(Id, Option<Id>), Range<StepId>>,
    histories: HashMap<(Id, StepId), Id>,
    pub forgets_obsolete: bool,
    pub obsolete: ObsoleteMessages,
    /// The first delivery or random choice that was disabled because its result would exceed the
    /// model's bounds.
    pub disabled: Option<Event>,
}

impl Steps {
    pub fn new(cache: Cache, restarts: bool) -> Self {
        Self {
            has_ages: cache.model.model.has_ages(),
            cache,
            restarts,
            all: Vec::new(),
            are_timed: Vec::new(),
            known: HashMap::default(),
            histories: HashMap::default(),
            forgets_obsolete: true,
            obsolete: ObsoleteMessages::default(),
            disabled: None,
        }
    }

    /// Records that the step `event` was disabled because its result would exceed the model's
    /// bounds.
    pub fn note_removed(&mut self, mark: Mark, event: Event) {
        self.cache.note(mark, event);
        if matches!(event.1, Input::Deliver(_) | Input::Choose(_)) {
            self.disabled.get_or_insert(event);
        }
    }

    fn add(&mut self, from: Id, input: Input) {
        let event = (self.cache.model.actor(from), input);
        if self.cache.is_postponed(input) {
            return self.cache.note(Mark::Postponed, event);
        }
        let outcome = self.cache.step(from, input);
        match &outcome {
            Some(it) if !it.is_within_bound => return self.note_removed(Mark::Disabled, event),
            // This step changes the actor's state, so `within_boundary` may still reject the
            // result. It is therefore too early to record the step as `Mark::Taken`.
            Some(it) if it.local != from => self.obsolete.note_step(from, event, it.local),
            _ if matches!(input, Input::Timeout(_)) => self.cache.note(Mark::Taken, event),
            _ => {}
        }
        if let Some(outcome) = outcome {
            let is_timed = self.has_ages && self.cache.depends_on_ages((from, input), &outcome);
            self.are_timed.push(is_timed);
            self.all.push(Step {
                from,
                event,
                outcome,
            });
        }
    }

    /// The zone after step `id`, or `None` if no ages of the zone `ages` allow that step.
    #[inline]
    pub fn ages_after(&mut self, ages: AgesId, id: StepId) -> Option<AgesId> {
        if !self.has_ages {
            return Some(ages);
        }
        let step = &self.all[id as usize];
        self.cache
            .ages_after(ages, (step.from, step.event.1), &step.outcome)
    }
}

impl Space for Steps {
    fn cache(&mut self) -> &mut Cache {
        &mut self.cache
    }

    fn steps(&mut self, local: Id, envelope: Option<Id>) -> Range<StepId> {
        if let Some(known) = self.known.get(&(local, envelope)) {
            return known.clone();
        }
        let first = self.all.len() as StepId;
        if let Some(envelope) = envelope {
            self.add(local, Input::Deliver(envelope));
        } else {
            let (own, restart) = (
                self.cache.model.inputs(local),
                self.restarts.then_some(Input::Restart),
            );
            own.into_iter()
                .chain(restart)
                .for_each(|input| self.add(local, input));
        }
        let added = first..self.all.len() as StepId;
        self.known.insert((local, envelope), added.clone());
        added
    }

    fn step(&self, id: StepId) -> &Step {
        &self.all[id as usize]
    }

    fn histories(&mut self, history: Id, id: StepId) -> SmallVec<Id, 2> {
        let Step {
            from,
            event,
            outcome,
        } = &self.all[id as usize];
        let next = || self.cache.history_after(history, (*from, event.1), outcome);
        SmallVec::from([*self.histories.entry((history, id)).or_insert_with(next)])
    }

    fn forgets(&mut self, local: Id, envelope: Id) -> bool {
        self.forgets_obsolete && self.obsolete.contains(&self.cache, local, envelope)
    }

    fn depends_on_ages(&self, id: StepId) -> bool {
        self.are_timed[id as usize]
    }
}
