//! Judges clients' operations with Stateright's `LinearizabilityTester`, and says what has failed.

use std::fmt::Debug;

use itertools::Itertools;
use stateright::semantics::{ConsistencyTester, LinearizabilityTester, SequentialSpec};

/// A specification that the tester accepts.
pub trait Specification: SequentialSpec<Op: Clone + Debug, Ret: Clone + Debug> + Clone {}

impl<S: SequentialSpec<Op: Clone + Debug, Ret: Clone + Debug> + Clone> Specification for S {}

/// An operation of a history, which names its operations by their places.
#[expect(missing_debug_implementations, reason = "a specification may lack it")]
pub struct Operation<S: SequentialSpec> {
    pub request: S::Op,
    /// `None` if the operation is pending, so that it may take effect at any later time, or never.
    pub result: Option<S::Ret>,
    /// The operations that had returned when this one began.
    pub after: Vec<usize>,
}

/// Why a history is not linearizable.
#[derive(Debug)]
pub struct Blame {
    /// An operation whose result is impossible.
    pub culprit: usize,
    /// An operation that had taken effect before the culprit began, and that its result ignores.
    pub missed: Option<usize>,
}

/// Whether one copy of `specification` could have given all results, if each operation took effect
/// at some moment between its request and its response (Herlihy and Wing, 1990).
pub fn is_linearizable<S: Specification>(specification: &S, history: &[Operation<S>]) -> bool {
    linearization(specification, history, None).is_some()
}

/// Returns `None` unless a single operation's result is to blame.
pub fn blame<S: Specification>(specification: &S, history: &[Operation<S>]) -> Option<Blame> {
    let returned = (0..history.len()).filter(|it| history[*it].result.is_some());
    let latest_first = returned.sorted_by_key(|it| history[*it].after.len()).rev();
    latest_first.into_iter().find_map(|culprit| {
        let mut order = linearization(specification, history, Some(culprit))?;
        order.retain(|it| *it != culprit);
        let missed = first_missed(specification, history, &order, &history[culprit]);
        Some(Blame { culprit, missed })
    })
}

/// The operation of `order` after which the result of `culprit` is no longer right.
fn first_missed<S: Specification>(
    specification: &S,
    history: &[Operation<S>],
    order: &[usize],
    culprit: &Operation<S>,
) -> Option<usize> {
    let result = culprit.result.as_ref()?;
    let last_earlier = order.iter().rposition(|it| culprit.after.contains(it))?;
    let mut state = specification.clone();
    let mut missed = None;
    for &place in &order[..=last_earlier] {
        if state.clone().is_valid_step(&culprit.request, result) {
            missed = Some(place);
        }
        state.invoke(&history[place].request);
    }
    missed
}

/// The places of the operations in an order in which they can have taken effect. The result of the
/// operation `unanswered` is disregarded.
fn linearization<S: Specification>(
    specification: &S,
    history: &[Operation<S>],
    unanswered: Option<usize>,
) -> Option<Vec<usize>> {
    // Each operation is a thread of its own, so it can stay pending while its client continues.
    let mut tester = LinearizabilityTester::new(Numbered(specification.clone()));
    let mut results = history.iter().map(|it| it.result.clone()).collect_vec();
    if let Some(place) = unanswered {
        results[place] = None;
    }
    let mut complete = |tester: &mut LinearizabilityTester<usize, _>, place: usize| {
        if let Some(result) = results[place].take() {
            tester.on_return(place, result).expect("it has begun");
        }
    };
    // A later operation follows all those that an earlier one follows.
    for place in (0..history.len()).sorted_by_key(|it| history[*it].after.len()) {
        for earlier in &history[place].after {
            complete(&mut tester, *earlier);
        }
        let request = (place, history[place].request.clone());
        tester.on_invoke(place, request).expect("the thread is new");
    }
    for place in 0..history.len() {
        complete(&mut tester, place);
    }
    let order = tester.serialized_history()?.into_iter();
    Some(order.map(|((place, _), _)| place).collect())
}

/// Lets the tester's order say which operation is which.
#[derive(Clone)]
struct Numbered<S>(S);

impl<S: SequentialSpec> SequentialSpec for Numbered<S> {
    type Op = (usize, S::Op);
    type Ret = S::Ret;

    fn invoke(&mut self, (_, request): &Self::Op) -> S::Ret {
        self.0.invoke(request)
    }

    fn is_valid_step(&mut self, (_, request): &Self::Op, result: &S::Ret) -> bool {
        self.0.is_valid_step(request, result)
    }
}
