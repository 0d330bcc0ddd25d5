//! Checks a condition of the search from tuples: the trigger of a *leads to* stays true until its goal is.

use foldhash::HashMap;

use super::code::{Code, Goals, Input, locals};
use super::configurations::Down;
use super::group::Tuple;
use crate::search::actors::network::NONE;
use crate::search::actors::table::Id;
use crate::search::subsumption::Key;
use crate::search::synchronous::Mask;

pub struct Obligations {
    /// Each has only its *leads to* properties, and at least one. The first is empty.
    downs: Vec<Down>,
    /// By tuple: the union of its goals for all `downs`.
    tuples: HashMap<Key, Goals>,
    /// The properties whose trigger a step has made false before the goal was true.
    pub dropped: Mask,
}

fn goals(code: &dyn Code, tuple: &[Id], down: &Down) -> Goals {
    let mut running = Tuple::from_slice(locals(tuple));
    down.actors.iter().for_each(|actor| running[*actor] = NONE);
    code.goals(&running).of(down.properties)
}

impl Obligations {
    pub fn new(downs: &[Down], leads_to: Mask) -> Self {
        let downs = downs.iter().map(|it| Down {
            actors: it.actors.clone(),
            properties: it.properties & leads_to,
        });
        Self {
            downs: downs.filter(|it| it.properties != 0).collect(),
            tuples: HashMap::default(),
            dropped: 0,
        }
    }

    /// A step between known tuples can drop only what is pending in the first and idle in the
    /// second.
    #[inline]
    pub fn of(&self, key: impl FnOnce() -> Key) -> Goals {
        let known = (!self.downs.is_empty()).then(|| self.tuples.get(&key()));
        known.flatten().copied().unwrap_or_default()
    }

    /// Notes a new tuple, and its step to each set of actors that stay down.
    pub fn note_tuple(&mut self, code: &dyn Code, tuple: &[Id], key: Key) {
        let mut first = None;
        for down in &self.downs {
            let (own, all) = (
                goals(code, tuple, down),
                self.tuples.entry(key).or_default(),
            );
            self.dropped |= first.get_or_insert(own).pending & own.idle;
            (all.pending, all.idle) = (all.pending | own.pending, all.idle | own.idle);
        }
    }

    pub fn note_step(&mut self, code: &dyn Code, from: &[Id], input: Input, to: &[Id]) {
        // It may also follow stabilisation, when some actors do not count as running.
        let may_be_in_flight = matches!(input, Input::Deliver(_) | Input::Choose(_));
        let possible = self.of(|| super::successors::key(from)).pending;
        let downs = self
            .downs
            .iter()
            .take(if may_be_in_flight { usize::MAX } else { 1 });
        for down in downs.filter(|it| it.properties & possible != 0) {
            let idle = goals(code, to, down).idle;
            if idle != 0 {
                self.dropped |= goals(code, from, down).pending & idle;
            }
        }
    }
}
