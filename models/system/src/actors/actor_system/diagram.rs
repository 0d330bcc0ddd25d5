//! Builds the `Path` from which Stateright draws its sequence diagram.

use std::cell::RefCell;

use stateright::{Model, Path};

/// The path through these states, each with the action that follows it. A `Path` can be built only by
/// stepping a model, and the `ActorModel` alone would not offer requests.
pub fn path<S: Clone + PartialEq, A: Clone + PartialEq>(
    steps: Vec<(S, Option<A>)>,
) -> Option<Path<S, A>> {
    let (states, actions): (Vec<S>, Vec<Option<A>>) = steps.into_iter().unzip();
    let actions: Vec<A> = actions.into_iter().flatten().collect();
    let (initial, later) = states.split_first()?;
    let script = Script {
        initial: initial.clone(),
        steps: RefCell::new(
            actions
                .iter()
                .cloned()
                .zip(later.iter().cloned())
                .rev()
                .collect(),
        ),
    };
    Path::from_actions(&script, initial.clone(), &actions)
}

/// A model that offers the given steps, one at a time. The last is offered first.
struct Script<S, A> {
    initial: S,
    steps: RefCell<Vec<(A, S)>>,
}

impl<S: Clone, A> Model for Script<S, A> {
    type State = S;
    type Action = A;

    fn init_states(&self) -> Vec<S> {
        vec![self.initial.clone()]
    }

    fn actions(&self, _: &S, _: &mut Vec<A>) {}

    fn next_state(&self, _: &S, _: A) -> Option<S> {
        None
    }

    fn next_steps(&self, _: &S) -> Vec<(A, S)> {
        Vec::from_iter(self.steps.borrow_mut().pop())
    }
}
