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
    /// The status of the properties in each state, combined over all sets of crashed actors.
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

    /// A quick test of whether a step between these states might clear a trigger before its goal is
    /// reached. If so, the caller must check the step with `note_step`.
    #[inline]
    pub fn may_drop(&self, from: TupleId, to: TupleId) -> bool {
        let [from, to] = [from, to].map(|it| self.tuples.get(it as usize));
        from.zip(to)
            .is_some_and(|(from, to)| from.pending & to.idle != 0)
    }

    /// Records the status of the properties in a new state. Also checks whether crashing some
    /// actors there would clear a trigger before its goal is reached.
    pub fn note_tuple(&mut self, model: &dyn IdModel, tuple: &[Id], id: TupleId) {
        let mut first = None;
        for down in &self.downs {
            let (own, all) = (goals(model, tuple, down), at(&mut self.tuples, id));
            self.dropped |= first.get_or_insert(own).pending & own.idle;
            (all.pending, all.idle) = (all.pending | own.pending, all.idle | own.idle);
        }
    }

    pub fn note_step(&mut self, model: &dyn IdModel, from: &[Id], input: Input, to: &[Id]) {
        // Actors may crash at stabilisation while a delivery or a random choice is pending. Check
        // those steps with every set of crashed actors, and all other steps with no actor crashed.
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
