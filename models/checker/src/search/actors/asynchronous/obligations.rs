//! Checks that the trigger of a leads-to property stays true until its goal is true.
//!
//! The liveness search relies on this rule, because that search starts at stabilisation and cannot
//! see earlier triggers. A step that breaks the rule *drops an obligation*.

use super::subsumption::TupleId;
use crate::search::actors::ids::network::NONE;
use crate::search::actors::ids::table::Id;
use crate::search::actors::ids::{Goals, IdModel, Input, Tuple, at, locals};
use crate::search::actors::plan::Down;
use crate::search::synchronous::Mask;

pub struct Obligations {
    /// The sets of crashed actors under which leads-to properties are checked. The first is empty.
    downs: Vec<Down>,
    /// The `Goals` of each state (ignoring its messages), ORed over all the sets in `downs`.
    tuples: Vec<Goals>,
    /// The properties whose trigger became false again before their goal was reached.
    pub dropped: Mask,
}

fn goals(model: &dyn IdModel, tuple: &[Id], down: &Down) -> Goals {
    let mut running = Tuple::from_slice(locals(tuple));
    down.actors.iter().for_each(|actor| running[*actor] = NONE);
    model.goals(&running).of(down.properties)
}

impl Obligations {
    pub fn new(downs: &[Down], leads_to: Mask) -> Self {
        let downs = downs.iter().map(|it| Down {
            actors: it.actors.clone(),
            properties: it.properties & leads_to,
        });
        Self {
            downs: downs.filter(|it| it.properties != 0).collect(),
            tuples: Vec::new(),
            dropped: 0,
        }
    }

    /// True if the caller must call `note_step`, because a step between these states may make a
    /// property's trigger false while its goal stays false.
    #[inline]
    pub fn may_drop(&self, from: TupleId, to: TupleId) -> bool {
        let [from, to] = [from, to].map(|it| self.tuples.get(it as usize));
        from.zip(to)
            .is_some_and(|(from, to)| from.pending & to.idle != 0)
    }

    /// Records the `Goals` of `tuple`. Also tries crashing each set in `downs`. If that clears a
    /// trigger whose goal is unmet, adds the property to `dropped`.
    pub fn note_tuple(&mut self, model: &dyn IdModel, tuple: &[Id], id: TupleId) {
        let mut first = None;
        for down in &self.downs {
            let (own, all) = (goals(model, tuple, down), at(&mut self.tuples, id));
            self.dropped |= first.get_or_insert(own).pending & own.idle;
            (all.pending, all.idle) = (all.pending | own.pending, all.idle | own.idle);
        }
    }

    pub fn note_step(&mut self, model: &dyn IdModel, from: &[Id], input: Input, to: &[Id]) {
        // A pending delivery or random choice can still run after actors crash at stabilisation.
        // Check those inputs under every set in `downs`. Check the others with all actors up.
        let may_be_in_flight = matches!(input, Input::Deliver(_) | Input::Choose(_));
        let downs = self
            .downs
            .iter()
            .take(if may_be_in_flight { usize::MAX } else { 1 });
        for down in downs {
            let idle = goals(model, to, down).idle;
            if idle != 0 {
                self.dropped |= goals(model, from, down).pending & idle;
            }
        }
    }
}
