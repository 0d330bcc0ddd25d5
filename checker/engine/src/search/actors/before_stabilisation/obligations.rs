//! Checks a rule for each property "P leads to Q": once P is true, P stays true until Q is true.
//!
//! The liveness search sees a run only from stabilisation, the moment at which faults stop. If P
//! became true and then false again before that moment, the search would not know that Q is still
//! required. A step that breaks the rule *drops an obligation*.

use super::subsumption::TupleId;
use crate::search::actors::ids::network::NONE;
use crate::search::actors::ids::table::Id;
use crate::search::actors::ids::{Goals, IdModel, Input, Tuple, at, locals};
use crate::search::actors::plan::Down;
use crate::search::component_search::Mask;

pub struct Obligations {
    /// Leads-to properties are checked once for each of these sets of crashed actors. `downs[0]` is
    /// the case in which no actor has crashed.
    downs: Vec<Down>,
    /// For each state, two sets of "P leads to Q" properties. `pending` has the properties for
    /// which P is true and Q is false. `idle` has those for which both are false.
    ///
    /// P and Q depend on which actors have crashed. They are evaluated once for each element of
    /// `downs`, and each of the two sets is the union of the results.
    tuples: Vec<Goals>,
    /// The properties "P leads to Q" for which P went from true to false while Q was still false.
    pub dropped: Mask,
}

fn goals(model: &IdModel, tuple: &[Id], down: &Down) -> Goals {
    let mut running = Tuple::from(locals(tuple));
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

    /// Whether a step from state `from` to state `to` might make P false while a property "P leads
    /// to Q" is waiting for Q. This test is fast but has false positives, so the caller must
    /// confirm a `true` result with `note_step`.
    #[inline]
    pub fn may_drop(&self, from: TupleId, to: TupleId) -> bool {
        let [from, to] = [from, to].map(|it| self.tuples.get(it as usize));
        from.zip(to)
            .is_some_and(|(from, to)| from.pending & to.idle != 0)
    }

    /// Evaluates each property "P leads to Q" in `tuple`, a newly found state. Also checks whether
    /// a crash in that state would make P false while the property is waiting for Q.
    pub fn note_tuple(&mut self, model: &IdModel, tuple: &[Id], id: TupleId) {
        let mut first = None;
        for down in &self.downs {
            let (own, all) = (goals(model, tuple, down), at(&mut self.tuples, id));
            self.dropped |= first.get_or_insert(own).pending & own.idle;
            (all.pending, all.idle) = (all.pending | own.pending, all.idle | own.idle);
        }
    }

    pub fn note_step(&mut self, model: &IdModel, from: &[Id], input: Input, to: &[Id]) {
        // A delivery or a random choice may be pending when actors crash at stabilisation. Such a
        // step then happens after the crashes, so check it with every set of crashed actors. Check
        // any other step only with `downs[0]`, in which no actor has crashed.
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
