//! Checks the assertions of an actor model in a `System`.

use std::sync::Arc;

use quorate::mutant::{Mutated, inner_effect, inner_input};
use quorate::protocol::Protocol;
use quorate_actors::assertions::{Assertions, Step};
use quorate_checker::Claimed;
use quorate_system::promises::promise;
use quorate_system::{Application, System};

pub(crate) fn add<P, A>(checked: &mut Claimed<System<Mutated<P>, A>>, assertions: &Assertions<P>)
where
    P: Protocol + 'static,
    A: Application<Mutated<P>> + 'static,
{
    for (name, holds) in assertions.iter() {
        let holds = Arc::clone(holds);
        promise(checked, name, move |step| {
            let input = inner_input(step.input.clone());
            let effects = Vec::from_iter(step.effects.iter().cloned().map(inner_effect));
            holds(&Step::new(
                step.process,
                step.before,
                &input,
                &effects,
                step.after,
            ))
        });
    }
}
