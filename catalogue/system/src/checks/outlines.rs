//! Describes each property to the search: its kind, and the parts of a state that it reads.

use quorate_checker::{Condition, Property};
use stateright::Model;

use crate::ids::model::{Kind, Outline};
use crate::ids::scope::{Purpose, scope_of};

pub(super) fn outline<M: Model>(property: &Property<M>) -> Outline {
    property.refuse_stays_reachable("the search of a `System`");
    let purpose = match property.condition {
        Condition::Always(_) | Condition::EveryStep(_) => Some(Purpose::Invariant),
        Condition::Sometimes(_) | Condition::SomeStep(_) => Some(Purpose::Reachability),
        Condition::EventuallyAlways(_) => Some(Purpose::EventuallyAlways),
        _ => None,
    };
    let (kind, goal) = match &property.condition {
        Condition::Always(holds) => (Kind::Always, scope_of(holds, purpose)),
        Condition::Sometimes(holds) => (Kind::Sometimes, scope_of(holds, purpose)),
        Condition::EveryStep(holds) => (Kind::EveryStep, scope_of(holds, purpose)),
        Condition::SomeStep(holds) => (Kind::SomeStep, scope_of(holds, purpose)),
        Condition::Eventually(goal) => (Kind::Eventually, scope_of(goal, purpose)),
        Condition::InfinitelyOften(goal) => (Kind::InfinitelyOften, scope_of(goal, purpose)),
        Condition::EventuallyAlways(goal) => (Kind::EventuallyAlways, scope_of(goal, purpose)),
        Condition::LeadsTo { cases, goal, .. } => (Kind::LeadsTo(*cases), scope_of(goal, purpose)),
        Condition::StaysReachable(_) => unreachable!("it has been refused"),
    };
    let trigger = match &property.condition {
        Condition::LeadsTo { trigger, .. } => Some(scope_of(trigger, purpose)),
        _ => None,
    };
    Outline {
        name: property.name,
        expected: property.expected,
        kind,
        goal,
        trigger,
        bound: property.bound.as_ref().map(|it| scope_of(it, purpose)),
    }
}
