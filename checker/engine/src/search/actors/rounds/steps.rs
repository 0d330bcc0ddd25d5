//! Lists the steps that belong to one round (term, ballot or view).

use std::ops::Range;
use std::sync::Arc;

use foldhash::{HashMap, HashSet};
use itertools::Itertools;
use smallvec::SmallVec;

use super::recording::{Effect, Recorder, Recording, history_after};
use super::worker::Worker;
use crate::search::actors::before_stabilisation::moves::{Space, Step, StepId};
use crate::search::actors::ids::table::Id;
use crate::search::actors::ids::{Cache, Input, Part, Record};
use crate::search::actors::model::Mark;
use crate::search::actors::model::scopes::Round;

/// Computes and caches the steps of one protocol round, such as a ballot.
///
/// Earlier rounds may have left an actor in any of several states. The search keeps that whole set
/// until the actor takes its first step in this round, and that step may start from any state in
/// the set. Messages from other rounds can be delivered at any time.
pub struct RoundSteps<'a> {
    pub worker: &'a mut Worker,
    pub round: Round,
    /// The messages from rounds other than `round`, indexed by receiver.
    pub cross_round_messages: &'a [Vec<Id>],
    pub recorder: Recorder,
    pub all: Vec<(Step, Effect)>,
    known: HashMap<(Id, Option<Id>), Range<StepId>>,
    /// Caches the results of the method `histories`.
    pub histories: HashMap<(Id, Effect), SmallVec<Id, 2>>,
}

impl<'a> RoundSteps<'a> {
    pub fn new(
        worker: &'a mut Worker,
        round: Round,
        cross_round_messages: &'a [Vec<Id>],
        recorder: Recorder,
    ) -> Self {
        worker.cache.update();
        Self {
            worker,
            round,
            cross_round_messages,
            recorder,
            all: Vec::new(),
            known: HashMap::default(),
            histories: HashMap::default(),
        }
    }

    pub fn is_cross_round(&self, id: StepId) -> bool {
        matches!(self.step(id).event, (actor, Input::Deliver(it))
            if self.cross_round_messages[actor].contains(&it))
    }

    /// The delivery of `envelope`, or else all inputs that need no message of this round.
    fn inputs(&mut self, from: Id, envelope: Option<Id>) -> Vec<Input> {
        if let Some(envelope) = envelope {
            return vec![Input::Deliver(envelope)];
        }
        let pooled = &self.cross_round_messages[self.worker.cache.model.actor(from)];
        let mut inputs = self.worker.own_inputs(from);
        inputs.extend(pooled.iter().copied().map(Input::Deliver));
        inputs
    }
}

impl Recording for RoundSteps<'_> {
    fn is_no_op(&mut self, record: Record) -> bool {
        self.recorder.guesses_no_op(&mut self.worker.cache, record)
    }
}

impl Space for RoundSteps<'_> {
    fn cache(&mut self) -> &mut Cache {
        &mut self.worker.cache
    }

    fn steps(&mut self, local: Id, envelope: Option<Id>) -> Range<StepId> {
        if let Some(known) = self.known.get(&(local, envelope)) {
            return known.clone();
        }
        let first = self.all.len() as StepId;
        let mut seen = HashSet::default();
        for &from in self.cache().members(local).iter() {
            let actor = self.cache().model.actor(from);
            for input in self.inputs(from, envelope) {
                let outcome = match self.worker.step(from, input) {
                    Some((outcome, round)) if round == self.round => outcome,
                    _ => continue,
                };
                let effect = self.effect(from, input, &outcome.sent);
                if !seen.insert((Arc::clone(&outcome), effect.clone())) {
                    continue;
                }
                let event = (actor, input);
                if outcome.changes_state || !effect.is_empty() {
                    self.cache().note(Mark::Changed, event);
                }
                self.all.push((
                    Step {
                        from,
                        event,
                        outcome,
                    },
                    effect,
                ));
            }
        }
        self.known
            .entry((local, envelope))
            .or_insert(first..self.all.len() as StepId)
            .clone()
    }

    fn step(&self, id: StepId) -> &Step {
        &self.all[id as usize].0
    }

    fn histories(&mut self, history: Id, id: StepId) -> SmallVec<Id, 2> {
        let (Worker { cache, keys, .. }, effect) = (&mut *self.worker, &self.all[id as usize].1);
        if effect.is_empty() {
            return SmallVec::from([history]);
        }
        let split = || {
            let members = cache.members(history);
            let after = |member: &Id| history_after(cache, *member, effect);
            let later = members.iter().map(after).collect_vec();
            keys.split(cache, Part::History, &later).into()
        };
        self.histories
            .entry((history, effect.clone()))
            .or_insert_with(split)
            .clone()
    }

    fn forgets(&mut self, _: Id, _: Id) -> bool {
        false
    }
}
