//! Determines, before a search, which parts of a state each property reads (its scope).

use std::collections::BTreeSet;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Mutex, PoisonError};

use quorate_checker::{Condition, OnCase, OnState, OnStep, Property};

use crate::ids::model::{Kind, Outline};
use crate::ids::scope::{Purpose, Reply, Scope, address, ask};
use crate::ids::state::State;
use crate::ids::{Action, Id, IdSystem, Scratch};
use crate::model::shown::OfSystem;

/// Finds out which parts of a state each property reads. A property's predicates declare what they
/// read only when they are called, so this function calls every predicate once.
pub(super) fn outlines<M: OfSystem>(
    model: &M,
    properties: &[Property<M>],
    typed: &dyn Fn(&[Id]) -> M::State,
) -> Vec<Outline> {
    let system = model.system();
    // Ignore a panic here, because the search will hit it again and report it with a trace.
    let initial = catch_unwind(AssertUnwindSafe(|| system.initial_ids())).unwrap_or_default();
    let state = initial.first().map(|state| typed(state));
    let step = first_step(&system.on_ids(), &initial);
    let step = step.map(|(from, action, to)| (typed(from), system.action(action), typed(&to)));
    let mut outlines = Vec::new();
    for property in properties {
        property.refuse_stays_reachable("the search of a `System`");
        let name = property.name;
        let purpose = match property.condition {
            Condition::Always(_) | Condition::EveryStep(_) => Some(Purpose::Invariant),
            Condition::Sometimes(_) | Condition::SomeStep(_) => Some(Purpose::Reachability),
            Condition::EventuallyAlways(_) => Some(Purpose::EventuallyAlways),
            _ => None,
        };
        let on_state = |holds: &OnState<M>| {
            let call = || state.as_ref().is_some_and(|state| holds(model, state));
            scope(name, purpose, address(holds), &call)
        };
        let on_case = |holds: &OnCase<M>, cases: usize| {
            let call = || cases > 0 && state.as_ref().is_some_and(|state| holds(model, state, 0));
            scope(name, purpose, address(holds), &call)
        };
        let on_step = |holds: &OnStep<M>| {
            let call =
                || (step.as_ref()).is_some_and(|step| holds(model, &step.0, &step.1, &step.2));
            scope(name, purpose, address(holds), &call)
        };
        let (kind, goal, trigger) = match &property.condition {
            Condition::Always(holds) => (Kind::Always, on_state(holds), None),
            Condition::Sometimes(holds) => (Kind::Sometimes, on_state(holds), None),
            Condition::EveryStep(holds) => (Kind::EveryStep, on_step(holds), None),
            Condition::SomeStep(holds) => (Kind::SomeStep, on_step(holds), None),
            Condition::Eventually(goal) => (Kind::Eventually, on_state(goal), None),
            Condition::InfinitelyOften(goal) => (Kind::InfinitelyOften, on_state(goal), None),
            Condition::EventuallyAlways(goal) => (Kind::EventuallyAlways, on_state(goal), None),
            Condition::StaysReachable(_) => unreachable!("it has been refused"),
            &Condition::LeadsTo {
                cases,
                ref trigger,
                ref goal,
            } => (
                Kind::LeadsTo(cases),
                on_case(goal, cases),
                Some(on_case(trigger, cases)),
            ),
        };
        outlines.push(Outline {
            name,
            expected: property.expected,
            kind,
            goal,
            trigger,
            bound: property.bound.as_ref().map(on_state),
        });
    }
    outlines
}

/// Finds one step from an initial state. The step may leave the state unchanged.
fn first_step<'a>(
    system: &IdSystem<'_>,
    initial: &'a [State],
) -> Option<(&'a State, Action, State)> {
    let from = |state: &'a State| {
        system.enabled(state).into_iter().find_map(|action| {
            let next = system.after(state, action, &mut Scratch::default());
            let next = next.or_else(|| system.stutters(state, action).then(|| state.clone()));
            Some((state, action, next?))
        })
    };
    catch_unwind(AssertUnwindSafe(|| initial.iter().find_map(from))).ok()?
}

fn scope(
    property: &'static str,
    purpose: Option<Purpose>,
    function: usize,
    call: &dyn Fn() -> bool,
) -> Scope {
    static NOTED: Mutex<BTreeSet<&str>> = Mutex::new(BTreeSet::new());
    let is_first = || (NOTED.lock().unwrap_or_else(PoisonError::into_inner)).insert(property);
    match catch_unwind(AssertUnwindSafe(|| ask(function, call).used_for(purpose))) {
        Ok(Reply::Scoped(scope, _)) => return scope,
        Ok(Reply::Wrapper) if is_first() => eprintln!(
            "note: '{property}' wraps a scoped condition and loses its scope, so it is evaluated on \
             every state. Pass the whole predicate to a function of `scoped`."
        ),
        _ => {}
    }
    Scope::UNKNOWN
}
