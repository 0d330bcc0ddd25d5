//! Checks that the trigger of a leads-to property stays true until its goal is true.
//!
//! The liveness search relies on this rule, because it starts at stabilisation and cannot see
//! earlier triggers. A step that breaks the rule *drops an obligation*.

use super::subsumption::TupleId;
use crate::search::actors::ids::network::NONE;
use crate::search::actors::ids::table::Id;
use crate::search::actors::ids::{Goals, IdModel, Input, Tuple, at, locals};
use crate::search::actors::plan::Down;
use crate::search::synchronous::Mask;

pub struct Obligations {
    /// Each set of crashed actors that some leads-to property tolerates. `downs[0]` has no actors.
    downs: Vec<Down>,
    /// The `Goals` masks of each `TupleId`. Each mask is the union over all entries of `downs`.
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

    /// False if the caller can skip `note_step`. True if some property's trigger may be true in
    /// `from` and false in `to`, while its goal is false in both.
    #[inline]
    pub fn may_drop(&self, from: TupleId, to: TupleId) -> bool {
        let [from, to] = [from, to].map(|it| self.tuples.get(it as usize));
        from.zip(to)
            .is_some_and(|(from, to)| from.pending & to.idle != 0)
    }

    /// Records the `Goals` of `tuple`, a state without its messages. Adds a property to `dropped`
    /// if its trigger turns false, and its goal stays false, when some set in `downs` crashes.
    pub fn note_tuple(&mut self, model: &dyn IdModel, tuple: &[Id], id: TupleId) {
        let mut first = None;
        for down in &self.downs {
            let (own, all) = (goals(model, tuple, down), at(&mut self.tuples, id));
            self.dropped |= first.get_or_insert(own).pending & own.idle;
            (all.pending, all.idle) = (all.pending | own.pending, all.idle | own.idle);
        }
    }

    pub fn note_step(&mut self, model: &dyn IdModel, from: &[Id], input: Input, to: &[Id]) {
        // A delivery or a random choice may be left over at stabilisation, and run while actors are
        // down. Check these with every entry of `downs`, and other inputs with no actor down.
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
