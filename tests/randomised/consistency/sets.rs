//! Linearizability of sets: the procedure without a search, and the search with unknown outcomes.

use std::collections::BTreeSet;

use fastrand::Rng;
use quorate::consistency::{
    AsRegister, Budget, Call, Consistency, Set, SetRequest, SetResponse, Specification, Verdict,
    judge, satisfies,
};

type Numbers = Set<u32>;

const LINEARIZABLE: Consistency = Consistency::Linearizable;

/// A set that the checker does not recognise, and therefore searches without shortcuts.
struct Opaque;

impl Specification for Opaque {
    type State = BTreeSet<u32>;
    type Request = SetRequest<u32>;
    type Response = SetResponse<u32>;
    type Value = ();

    fn initial(&self) -> Self::State {
        BTreeSet::new()
    }

    fn step(
        &self,
        state: &Self::State,
        request: &Self::Request,
        response: Option<&Self::Response>,
    ) -> Option<Self::State> {
        Numbers::default().step(state, request, response)
    }

    fn is_read(&self, request: &Self::Request, _: Option<&Self::Response>) -> bool {
        *request == SetRequest::Read
    }

    fn as_register(&self) -> Option<&AsRegister<'_, Self>> {
        None
    }
}

fn call(invoked: u64, returned: Option<u64>, request: SetRequest<u32>) -> Call<Numbers> {
    Call::<Numbers> {
        session: invoked as u32,
        object: 0,
        invoked,
        returned,
        request,
        response: returned.map(|_| SetResponse::Done),
    }
}

fn read(moment: u64, elements: impl IntoIterator<Item = u32>) -> Call<Numbers> {
    Call::<Numbers> {
        response: Some(SetResponse::Elements(elements.into_iter().collect())),
        ..call(moment, Some(moment), SetRequest::Read)
    }
}

/// A sequential run whose operations are widened, and sometimes moved or given a wrong result.
fn random_history(random: &mut Rng, has_removes: bool) -> Vec<Call<Numbers>> {
    let mut state = BTreeSet::new();
    let mut calls = Vec::new();
    for step in 0..random.u64(1..12) {
        let point = 10
            + 2 * step
            + if random.u8(..8) == 0 {
                random.u64(..9)
            } else {
                0
            };
        let element = random.u32(..4);
        let mut call = match random.u8(..if has_removes { 5 } else { 4 }) {
            0 | 1 if random.u8(..8) == 0 => read(point, &state ^ &BTreeSet::from([element])),
            0 | 1 => read(point, state.clone()),
            2 | 3 => {
                state.insert(element);
                call(point, Some(point), SetRequest::Add(element))
            }
            _ => {
                state.remove(&element);
                call(point, Some(point), SetRequest::Remove(element))
            }
        };
        call.invoked -= random.u64(..5);
        call.returned = (random.u8(..4) > 0).then(|| point + random.u64(..5));
        call.response = call.response.filter(|_| call.returned.is_some());
        calls.push(call);
    }
    calls.sort_by_key(|call| call.invoked);
    calls
}

fn verdict(calls: &[Call<Numbers>], steps: u64) -> Verdict<Numbers> {
    let verdicts = judge(LINEARIZABLE, &Set::default(), calls, Budget::new(steps));
    let verdict = verdicts.expect("it applies").into_values().next();
    verdict.expect("the history has operations")
}

fn assert_linearization(calls: &[Call<Numbers>], order: &[usize]) {
    let mut state = BTreeSet::new();
    for (position, at) in order.iter().enumerate() {
        let call = &calls[*at];
        let next = Opaque.step(&state, &call.request, call.response.as_ref());
        state = next.unwrap_or_else(|| panic!("{order:?} does not explain {calls:?}"));
        let is_misplaced = |other: &usize| other == at || call.precedes(&calls[*other]);
        assert!(!order[..position].iter().any(is_misplaced), "{calls:?}");
    }
    let mut returned = (0..calls.len()).filter(|at| calls[*at].returned.is_some());
    assert!(returned.all(|at| order.contains(&at)), "{calls:?}");
}

#[test]
fn the_shortcuts_for_sets_agree_with_the_plain_search() {
    let mut random = Rng::with_seed(1);
    let searched = |calls: &[Call<Numbers>]| {
        satisfies(LINEARIZABLE, &Opaque, calls, Budget::new(1_000_000)) == Ok(Some(true))
    };
    let mut violations = 0;
    for number in 0..20_000 {
        let has_removes = number % 2 == 0;
        let calls = random_history(&mut random, has_removes);
        match verdict(&calls, 1_000_000) {
            Verdict::Holds(explanation) => assert_linearization(&calls, &explanation.orders[0]),
            Verdict::Violated(violation) => {
                assert!(!searched(&calls), "{calls:?}");
                assert!(!searched(&violation.operations), "{calls:?}");
                let elements = violation.operations.iter().map(|call| &call.request);
                let elements: std::collections::HashSet<_> = elements.collect();
                // A read, and the adds of at most two elements.
                assert!(has_removes || elements.len() <= 3, "{calls:?}");
                violations += 1;
            }
            Verdict::Undecided => panic!("undecided: {calls:?}"),
        }
    }
    assert!((2_000..18_000).contains(&violations), "{violations}");
}

#[test]
fn a_grow_only_set_needs_no_search_steps_and_its_violation_names_the_lost_element() {
    const ADDS: u32 = 10_000;
    let add = |element: u32| {
        let moment = u64::from(element);
        let returned = element.is_multiple_of(2).then_some(moment + 50);
        call(moment, returned, SetRequest::Add(element))
    };
    let mut calls: Vec<_> = (0..ADDS).map(add).collect();
    calls.push(read(20_000, 0..ADDS));
    assert!(matches!(verdict(&calls, 0), Verdict::Holds(_)));
    calls.push(read(20_001, (0..ADDS).filter(|element| *element != 700)));
    let Verdict::Violated(violation) = verdict(&calls, 1_000) else {
        panic!("700 is lost");
    };
    assert_eq!(violation.operations, [add(700), read(20_001, [])]);
}

#[test]
fn unknown_outcomes_do_not_multiply_the_search_of_a_set_with_removes() {
    const UNKNOWN: u32 = 200;
    let mut calls = Vec::new();
    for element in 0..UNKNOWN {
        let moment = 2 * u64::from(element);
        calls.push(call(moment, None, SetRequest::Add(element)));
        calls.push(call(moment + 1, None, SetRequest::Remove(element)));
    }
    calls.push(read(1_000, 0..UNKNOWN));
    calls.push(read(1_001, (0..UNKNOWN).step_by(2)));
    assert!(matches!(verdict(&calls, 10_000), Verdict::Holds(_)));
    // The only add of 1 has been used, and 1 has been removed.
    calls.push(read(1_002, 0..2));
    assert!(matches!(verdict(&calls, 10_000), Verdict::Violated(_)));
}
