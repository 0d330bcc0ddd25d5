//! Replays each example or counterexample before it is reported. The replay shares no code with the
//! search.
//!
//! The check compares whole states rather than fingerprints, and derives fairness from the model's
//! actions. As in TLA+, fairness applies to a *class* (set) of actions. A step from `s` to `t`
//! belongs to a class if some action in the class leads from `s` to `t`.

use std::collections::BTreeSet;

use stateright::Model;

use super::{Condition, Fairness, Property, Run, Strength, classes_of};

type ClassName = (usize, u64);

/// Checks that `model` allows `run`, and that `run` is an example or counterexample of `property`.
///
/// For a step property, the last action may be one for which `next_state` returns `None`. Such an
/// action counts as a stuttering step. For `Condition::stays_reachable`, only the 256 states
/// nearest to the run's end are checked for the goal.
///
/// # Errors
///
/// Says which of these checks failed.
pub fn validate<M>(
    model: &M,
    property: &Property<M>,
    fairness: &[Fairness<M>],
    run: &Run<M>,
) -> Result<(), String>
where
    M: Model,
    M::State: PartialEq,
    M::Action: Clone,
{
    validate_up_to(model, property, fairness, run, &PartialEq::eq)
}

/// Whether a search merges two states.
pub(crate) type IsSame<'a, S> = &'a dyn Fn(&S, &S) -> bool;

/// Like [`validate`], but `is_same` decides whether a cycle has returned to its first state.
pub(crate) fn validate_up_to<M: Model<State: PartialEq, Action: Clone>>(
    model: &M,
    property: &Property<M>,
    fairness: &[Fairness<M>],
    run: &Run<M>,
    is_same: IsSame<'_, M::State>,
) -> Result<(), String> {
    if !model.init_states().contains(&run.initial) {
        return Err("the run does not begin in an initial state".into());
    }
    for (number, (from, _, to)) in (1..).zip(steps(run)) {
        let is_last = number == run.steps.len();
        let stutters = || from == to && stuttering_witness(model, property, from).is_some();
        if !(leads_to(model, from, to) || is_last && stutters()) {
            return Err(format!("step {number} is not a transition of the model"));
        }
    }
    let last = run.last();
    let shows = match &property.condition {
        Condition::Always(condition) => !condition(model, last),
        Condition::Sometimes(condition) => condition(model, last),
        Condition::EveryStep(condition) => steps(run)
            .last()
            .is_some_and(|(from, action, to)| !condition(model, from, action, to)),
        Condition::SomeStep(condition) => steps(run)
            .last()
            .is_some_and(|(from, action, to)| condition(model, from, action, to)),
        Condition::StaysReachable(_) => !matches!(outlook(model, property, last), Outlook::Goal(_)),
        Condition::Eventually(_)
        | Condition::LeadsTo { .. }
        | Condition::InfinitelyOften(_)
        | Condition::EventuallyAlways(_) => {
            return validate_lasso(model, property, fairness, run, is_same);
        }
    };
    match shows {
        true => Ok(()),
        false => Err("the run does not end in an example or a violation".into()),
    }
}

/// How many states [`outlook`] examines. Its time is quadratic, because it uses no hashes. Beyond
/// them the answer is unknown, which the Explorer says.
pub const OUTLOOK_MAX: usize = 256;

/// Whether a goal can be reached from a state.
#[derive(Clone, Copy, Debug)]
pub enum Outlook {
    /// The nearest goal is this many steps away.
    Goal(usize),
    Lost,
    /// The search stopped at a bound, at the model's boundary or at [`OUTLOOK_MAX`].
    Unknown,
}

/// Searches breadth-first from `state` for the goal of `property`.
pub fn outlook<M: Model<State: PartialEq>>(
    model: &M,
    property: &Property<M>,
    state: &M::State,
) -> Outlook {
    let (mut seen, mut without_goal) = (Vec::<(M::State, usize)>::new(), Outlook::Lost);
    for at in 0..OUTLOOK_MAX {
        let (from, steps) = match at.checked_sub(1).map(|it| seen.get(it)) {
            None => (state, 0),
            Some(Some((from, steps))) => (from, *steps),
            Some(None) => return without_goal,
        };
        if property.condition.is_goal(model, from, 0) {
            return Outlook::Goal(steps);
        }
        if property.bound.as_ref().is_some_and(|it| it(model, from)) {
            without_goal = Outlook::Unknown;
        }
        for next in model.next_states(from) {
            if !model.within_boundary(&next) || seen.len() == OUTLOOK_MAX {
                without_goal = Outlook::Unknown;
            } else if seen.iter().all(|it| it.0 != next) {
                seen.push((next, steps + 1));
            }
        }
    }
    Outlook::Unknown
}

/// Finds a stuttering step that is an example or a counterexample of `property`. An action stutters
/// if `Model::actions` lists it for `state`, but `next_state` returns `None`.
pub(crate) fn stuttering_witness<M: Model<Action: Clone>>(
    model: &M,
    property: &Property<M>,
    state: &M::State,
) -> Option<M::Action> {
    let mut actions = Vec::new();
    model.actions(state, &mut actions);
    actions.into_iter().find(|action| {
        model.next_state(state, action.clone()).is_none()
            && (property.condition).is_shown_by_step(model, state, action, state)
    })
}

/// The steps of a run, as `(state, action, next state)`.
pub fn steps<M: Model>(run: &Run<M>) -> impl Iterator<Item = (&M::State, &M::Action, &M::State)> {
    let steps = run.states().zip(&run.steps);
    steps.map(|(from, (action, to))| (from, action, to))
}

fn leads_to<M: Model>(model: &M, from: &M::State, to: &M::State) -> bool
where
    M::State: PartialEq,
{
    let mut actions = Vec::new();
    model.actions(from, &mut actions);
    model.within_boundary(to)
        && actions
            .into_iter()
            .any(|action| model.next_state(from, action).as_ref() == Some(to))
}

/// Returns the fairness classes of the actions that lead from `state` to a different state. If
/// `next` is given, the actions must lead to `next`.
fn classes<M: Model>(
    model: &M,
    fairness: &[Fairness<M>],
    state: &M::State,
    next: Option<&M::State>,
) -> BTreeSet<ClassName>
where
    M::State: PartialEq,
    M::Action: Clone,
{
    let mut actions = Vec::new();
    model.actions(state, &mut actions);
    let leads = |action: &M::Action| {
        let to = model.next_state(state, action.clone());
        to.is_some_and(|to| to != *state && next.is_none_or(|next| to == *next))
    };
    let actions = actions.into_iter().filter(leads);
    actions
        .flat_map(|action| classes_of(fairness, model, &action))
        .collect()
}

fn validate_lasso<M>(
    model: &M,
    property: &Property<M>,
    fairness: &[Fairness<M>],
    run: &Run<M>,
    is_same: IsSame<'_, M::State>,
) -> Result<(), String>
where
    M: Model,
    M::State: PartialEq,
    M::Action: Clone,
{
    let Some(begins) = run.cycle else {
        return Err("the run is finite, so it cannot violate a liveness property".into());
    };
    let states: Vec<&M::State> = run.states().collect();
    let Some(cycle) = states.get(begins..).filter(|cycle| !cycle.is_empty()) else {
        return Err("the cycle begins after the end of the run".into());
    };
    if !is_same(cycle[0], run.last()) {
        return Err("the cycle does not return to its first state".into());
    }
    is_fair(model, fairness, cycle)?;
    let condition = &property.condition;
    let refutes = (0..condition.cases()).any(|case| {
        let is_goal = |state: &&M::State| condition.is_goal(model, state, case);
        let is_trigger = |state: &&M::State| condition.is_trigger(model, state, case);
        match condition {
            Condition::Eventually(_) => !states.iter().any(&is_goal),
            Condition::LeadsTo { .. } => {
                // In a violation, the trigger holds in some state, and the goal never follows.
                let after = states.iter().rposition(&is_goal).map_or(0, |at| at + 1);
                after <= begins && states[after..].iter().any(is_trigger)
            }
            Condition::InfinitelyOften(_) => !cycle.iter().any(&is_goal),
            Condition::EventuallyAlways(_) => !cycle.iter().all(is_goal),
            Condition::Always(_)
            | Condition::Sometimes(_)
            | Condition::EveryStep(_)
            | Condition::SomeStep(_)
            | Condition::StaysReachable(_) => false,
        }
    });
    match refutes {
        true => Ok(()),
        false => Err("the run satisfies the property".into()),
    }
}

/// Checks that repeating `cycle` forever is fair. Its first and last states must be equal.
fn is_fair<M>(model: &M, fairness: &[Fairness<M>], cycle: &[&M::State]) -> Result<(), String>
where
    M: Model,
    M::State: PartialEq,
    M::Action: Clone,
{
    let treated = fairness.iter().zip(treated(model, fairness, cycle));
    for (assumption, treated) in treated {
        if treated == Treated::PutOffForEver {
            return Err(format!(
                "the cycle is not fair: it violates the assumption “{}”",
                assumption.name
            ));
        }
    }
    Ok(())
}

/// How an infinite run treats the actions of one fairness assumption. An assumption groups its
/// actions into classes, such as one class per message, and applies to each class separately.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum Treated {
    /// None of the actions is enabled in the cycle.
    Disabled,
    /// Every class of actions that is enabled somewhere in the cycle is also taken in the cycle.
    Taken,
    /// Some class of actions is enabled intermittently and never taken. Weak fairness allows this.
    Interrupted,
    /// The cycle is unfair: it never takes a class of actions that the assumption requires.
    PutOffForEver,
}

/// Classifies `cycle`, repeated forever, as fair or unfair under each assumption in `fairness`. The
/// first and last states of `cycle` must be equal.
pub(crate) fn treated<M>(model: &M, fairness: &[Fairness<M>], cycle: &[&M::State]) -> Vec<Treated>
where
    M: Model,
    M::State: PartialEq,
    M::Action: Clone,
{
    let enabled: Vec<BTreeSet<ClassName>> = (cycle.iter())
        .map(|state| classes(model, fairness, state, None))
        .collect();
    let taken: BTreeSet<ClassName> = (cycle.windows(2))
        .flat_map(|pair| classes(model, fairness, pair[0], Some(pair[1])))
        .collect();
    let mut treated = vec![Treated::Disabled; fairness.len()];
    for class in enabled.iter().flatten() {
        let demands = match fairness[class.0].strength {
            Strength::Weak => enabled.iter().all(|enabled| enabled.contains(class)),
            Strength::Strong => true,
        };
        let of_class = match (taken.contains(class), demands) {
            (true, _) => Treated::Taken,
            (false, false) => Treated::Interrupted,
            (false, true) => Treated::PutOffForEver,
        };
        treated[class.0] = treated[class.0].max(of_class);
    }
    treated
}
