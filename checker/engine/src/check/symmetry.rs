//! Checks the symmetry that a user declares.

use itertools::Itertools;

use crate::properties::{Checkable, Condition, Property, SYMMETRIC};
use crate::search::model_stepper::Representative;
use crate::search::short::Short;

/// Symmetry reduction replaces a state by a representative, which should behave the same way.
/// `Symmetry::agrees` compares the two states, then their successors, and so on. If this many
/// comparisons show no difference, it assumes that the two states behave alike. This only tests the
/// declared symmetry, which the verdict names.
const FOLLOWED_MAX: usize = 64;

struct Symmetry<M: Checkable> {
    properties: Vec<Property<M>>,
    representative: Representative<M::State>,
}

/// Returns a property that checks the symmetry that the user declared. The property is evaluated on
/// every transition. If it were evaluated only on stored states, it would never see the successors
/// that symmetry reduction discards.
pub fn is_symmetric<M: Checkable>(
    properties: Vec<Property<M>>,
    representative: Representative<M::State>,
) -> Property<M> {
    let symmetry = Symmetry {
        properties,
        representative,
    };
    // Checking only `to` would miss an initial state that no step leads to.
    let condition = Condition::every_step(move |model, from, _, to| {
        [from, to]
            .into_iter()
            .all(|state| symmetry.agrees(model, state))
    });
    Property::holds(SYMMETRIC, condition)
}

impl<M: Checkable> Symmetry<M> {
    fn facts(&self, model: &M, states: &[M::State]) -> Vec<(usize, Vec<usize>)> {
        let facts = |state| {
            let mut actions = Vec::new();
            model.actions(state, &mut actions);
            let shown =
                (self.properties.iter()).positions(|it| it.condition.is_shown_by(model, state));
            (actions.len(), shown.collect_vec())
        };
        states.iter().map(facts).sorted_short().collect()
    }

    /// Checks that a state and its representative behave alike.
    ///
    /// Each successor of one state should be symmetric to a successor of the other. Two successors
    /// count as symmetric if they have the same representative. But symmetric states can get
    /// different representatives, because of ties in Stateright's sort. So a successor without a
    /// partner is not yet an error: the loop checks that the leftover successors behave alike too.
    fn agrees(&self, model: &M, state: &M::State) -> bool {
        let other = (self.representative)(state);
        if other == *state {
            return true;
        }
        let (mut sides, mut followed) = ([vec![state.clone()], vec![other]], 0);
        while self.facts(model, &sides[0]) == self.facts(model, &sides[1]) {
            followed += sides[0].len();
            if sides[0].is_empty() || followed > FOLLOWED_MAX {
                return true;
            }
            let [own, others] = sides.map(|side| {
                let successors = side.iter().flat_map(|state| model.next_states(state));
                let successors = successors.filter(|next| model.within_boundary(next));
                successors
                    .map(|next| ((self.representative)(&next), next))
                    .collect_vec()
            });
            sides = unmatched(own, others);
        }
        false
    }
}

/// Each list holds `(representative, state)` pairs. A state in `own` cancels one state in `others`
/// that has the same representative. Returns the states that remain in each list.
fn unmatched<S: PartialEq>(mut own: Vec<(S, S)>, mut others: Vec<(S, S)>) -> [Vec<S>; 2] {
    own.retain(|(class, _)| {
        let partner = others.iter().position(|(other, _)| other == class);
        partner.map(|at| others.swap_remove(at)).is_none()
    });
    [own, others].map(|side| side.into_iter().map(|(_, state)| state).collect())
}
