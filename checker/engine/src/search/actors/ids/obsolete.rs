//! A message is *obsolete* if its receiver will ignore it from now on. The user declares such
//! messages with `ModelCheck::spent`, and searches forget them.
//!
//! * **Claim:** forgetting an obsolete message does not change which combinations of local states
//!   and histories are reachable.
//! * **Condition:** the message has no effect in a local state for which it is declared obsolete,
//!   and it stays obsolete after every step from that state.
//! * **Check:** [`ObsoleteMessages::check`] verifies the condition once the search has found all
//!   steps.

use foldhash::HashMap;

use super::table::Id;
use super::terms::{Event, Input, Part};
use super::{Cache, at};
use crate::search::actors::Declined;

#[derive(Default)]
pub struct ObsoleteMessages {
    /// Caches the model's `is_obsolete` for each `(local state, envelope)`.
    is_declared: HashMap<(Id, Id), bool>,
    /// Each `(local state, envelope)` for which `is_obsolete` returned true, in order of discovery.
    pairs: Vec<(Id, Id)>,
    /// `successors[s]` lists the local states that an actor reaches from local state `s` in one
    /// step. Each comes with an event that causes the step, for use in error messages.
    successors: Vec<Vec<(Id, Event)>>,
}

impl ObsoleteMessages {
    #[inline]
    pub fn contains(&mut self, cache: &Cache, local: Id, envelope: Id) -> bool {
        self.is_declared
            .get(&(local, envelope))
            .copied()
            .unwrap_or_else(|| {
                let is_obsolete = cache.model.is_obsolete(local, envelope);
                self.pairs.extend(is_obsolete.then_some((local, envelope)));
                *self
                    .is_declared
                    .entry((local, envelope))
                    .or_insert(is_obsolete)
            })
    }

    pub fn note_step(&mut self, from: Id, event: Event, to: Id) {
        let known = at(&mut self.successors, from);
        if from != to && known.iter().all(|it| it.0 != to) {
            known.push((to, event));
        }
    }

    pub fn check(&mut self, cache: &mut Cache) -> Result<(), Declined> {
        let mut positions = 0..;
        // Iterate by index, because the loop body may append to `self.pairs`, and the new pairs
        // must be checked too.
        while let Some(&(local, envelope)) = positions.next().and_then(|it| self.pairs.get(it)) {
            let wrong = |cache: &Cache, what: &str| {
                let delivery = cache.model.describe((0, Input::Deliver(envelope)));
                Err(Declined(format!(
                    "{delivery} is declared spent, but {what}"
                )))
            };
            if cache.model.step(local, Input::Deliver(envelope)).is_some() {
                return wrong(cache, "its receiver reacts to it");
            }
            for generator in 0..cache.group.generators.len() {
                let by = cache.group.generators[generator].number;
                let image = (
                    cache.image(Part::Local, local, by),
                    cache.image(Part::Envelope, envelope, by),
                );
                if !self.contains(cache, image.0, image.1) {
                    return wrong(cache, "only for some of the interchangeable actors");
                }
            }
            for (next, event) in self
                .successors
                .get(local as usize)
                .cloned()
                .unwrap_or_default()
            {
                if !self.contains(cache, next, envelope) {
                    return wrong(cache, &format!("not after {}", cache.model.describe(event)));
                }
            }
        }
        Ok(())
    }
}
