//! Checks a condition of the search from tuples: the trigger of a *leads to* stays true until its goal is.

use super::subsumption::TupleId;
use crate::search::actors::ids::network::NONE;
use crate::search::actors::ids::table::Id;
use crate::search::actors::ids::{Goals, IdModel, Input, Tuple, at, locals};
use crate::search::actors::plan::Down;
use crate::search::synchronous::Mask;

pub struct Obligations {
    /// Each has only its *leads to* properties, and at least one. The first is empty.
    downs: Vec<Down>,
    /// By tuple: the union of its goals for all `downs`.
    tuples: Vec<Goals>,
    /// The properties whose trigger a step has made false before the goal was true.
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

    /// A step between known tuples can drop only what is pending in the first and idle in the
    /// second.
    #[inline]
    pub fn may_drop(&self, from: TupleId, to: TupleId) -> bool {
        let [from, to] = [from, to].map(|it| self.tuples.get(it as usize));
        from.zip(to)
            .is_some_and(|(from, to)| from.pending & to.idle != 0)
    }

    /// Notes a new tuple, and its step to each set of actors that stay down.
    pub fn note_tuple(&mut self, model: &dyn IdModel, tuple: &[Id], id: TupleId) {
        let mut first = None;
        for down in &self.downs {
            let (own, all) = (goals(model, tuple, down), at(&mut self.tuples, id));
            self.dropped |= first.get_or_insert(own).pending & own.idle;
            (all.pending, all.idle) = (all.pending | own.pending, all.idle | own.idle);
        }
    }

    pub fn note_step(&mut self, model: &dyn IdModel, from: &[Id], input: Input, to: &[Id]) {
        // It may also follow stabilisation, when some actors do not count as running.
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
