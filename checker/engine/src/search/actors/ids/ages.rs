//! Gives ids to the zones of the bounded timers' ages, and caches their steps.

use foldhash::HashMap;

use super::Cache;
use super::table::Id;
use super::terms::{Input, Outcome, locals};
use crate::search::actors::ages::{Ages, Cause};

/// The id of a zone in one [`Cache`].
pub type AgesId = u32;

/// The zone of the initial state, and of every state of a model without bounded timers.
pub const FIRST_AGES: AgesId = 0;

#[derive(Default)]
pub struct AgeTable {
    all: Vec<Ages<Id>>,
    ids: HashMap<Ages<Id>, AgesId>,
    /// Caches [`Cache::ages_after`].
    successors: HashMap<(AgesId, Id, Input), Option<AgesId>>,
}

impl AgeTable {
    fn intern(&mut self, ages: Ages<Id>) -> AgesId {
        *self.ids.entry(ages).or_insert_with_key(|ages| {
            self.all.push(ages.clone());
            self.all.len() as AgesId - 1
        })
    }

    /// Whether the zone `outer` has all ages of `inner`. Both must belong to the same tuple.
    #[inline]
    pub fn includes(&self, outer: AgesId, inner: AgesId) -> bool {
        outer == inner || self.all[outer as usize].includes(&self.all[inner as usize])
    }
}

impl Cache {
    /// The zone after an actor in the state `local` has handled `input` with this `outcome`. Returns
    /// `None` if no ages of the zone `ages` allow the step.
    pub fn ages_after(
        &mut self,
        ages: AgesId,
        (local, input): (Id, Input),
        outcome: &Outcome,
    ) -> Option<AgesId> {
        if let Some(known) = self.ages.successors.get(&(ages, local, input)) {
            return *known;
        }
        if self.ages.all.is_empty() {
            let first = self.first_ages();
            self.ages.intern(first);
        }
        let actor = self.model.actor(local);
        let cause = match &input {
            Input::Deliver(_) | Input::Choose(_) => Cause::Input(actor),
            Input::Timeout(timeout) => Cause::Timeout(actor, timeout),
            Input::Restart | Input::Crash => Cause::Fault,
        };
        let running = self.model.bounded_timers(outcome.local);
        let is_set = |timeout: &Id| outcome.set.contains(timeout);
        let next = self.ages.all[ages as usize].after(&cause, actor, running, is_set);
        let next = next.map(|it| self.ages.intern(it));
        self.ages.successors.insert((ages, local, input), next);
        next
    }

    fn first_ages(&mut self) -> Ages<Id> {
        let mut timers = Vec::new();
        let first = locals(self.model.initial().0).to_vec();
        for local in first {
            timers.extend(self.model.bounded_timers(local));
        }
        Ages::new(timers, self.model.model.has_pauses(), true)
    }

    /// Whether a step may change the zone, or may be impossible in it, even if it is taken as soon
    /// as its state is entered.
    pub fn depends_on_ages(&mut self, (local, input): (Id, Input), outcome: &Outcome) -> bool {
        let has_pauses = self.model.model.has_pauses();
        for timer in self.model.bounded_timers(local) {
            let may_be_overdue = has_pauses && timer.limits.most.is_some();
            if may_be_overdue || input == Input::Timeout(timer.key) {
                return true;
            }
        }
        let running = self.model.bounded_timers(outcome.local);
        running.iter().any(|it| outcome.set.contains(&it.key))
    }
}
