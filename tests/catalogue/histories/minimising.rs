//! Violations are small, and are a reason why the whole history fails.

use fastrand::Rng;
use itertools::Itertools;
use libtest_mimic::Trial;
use quorate::consistency::{
    Budget, Call, Consistency, Counter, CounterRequest, CounterResponse, Map, MapRequest,
    MapResponse, MultiRegister, Mutex, MutexRequest, MutexResponse, Operation, Part, Queue,
    QueueRequest, QueueResponse, Register, RegisterRequest, RegisterResponse, Set, SetRequest,
    SetResponse, Specification, Verdict, judge, satisfies,
};

use crate::command::{check, edn};
use crate::fuzz::seeds;

pub fn trials() -> Vec<Trial> {
    trials![
        repeated_operations_are_omitted_for_every_object,
        repeated_writes_are_omitted_for_the_weaker_models,
        operations_that_the_violation_needs_are_kept,
        no_selection_of_the_omitted_operations_repairs_a_violation,
        a_linearizable_mutex_stays_so_without_its_first_rounds,
    ]
}

/// The operations of the violation in a history that repeats `round` 30 times before `end`.
fn violation(round: &str, end: &str, flags: &str) -> String {
    let events = format!("{}{end}", format!("{round}; ").repeat(30));
    let json = check(edn(&events), &format!("--format json {flags}")).json();
    let operations = json["violation"].as_array();
    let mut operations = operations.unwrap_or_else(|| panic!("{json}")).iter();
    (operations
        .by_ref()
        .map(|it| it["operation"].as_str().unwrap()))
    .join("; ")
}

fn repeated_operations_are_omitted_for_every_object() {
    let alternating = "0 do write 1; 0 do write 2";
    let both = "0 do txn [[:w :x 1] [:w :y 1]]; 0 do txn [[:w :x 2] [:w :y 2]]";
    for (round, end, expected) in [
        (
            "0 do write 1; 0 do write 1",
            "1 do read nil",
            "write 1; read nil",
        ),
        (
            alternating,
            "1 do read nil -> 1",
            "write 1; write 2; read 1",
        ),
        (alternating, "1 do cas [1 3]", "write 1; write 2; cas 1 3"),
        (alternating, "1 do read nil -> 3", "read 3"),
        (
            "0 do put \"a\"; 0 do append \"b\"",
            "1 do get nil -> \"a\"",
            r#"put "a"; append "b"; get "a""#,
        ),
        (
            "0 do add 1; 0 do add 1",
            "1 do read nil -> 0",
            "add 1; read 0",
        ),
        (
            "0 do add 1; 0 do remove 1",
            "1 do read nil -> #{1}",
            "add 1; remove 1; read {1}",
        ),
        (
            "0 do enqueue 1; 0 do dequeue nil -> 1",
            "0 do enqueue 1; 1 do dequeue nil",
            "enqueue 1; dequeue nil",
        ),
        (
            "0 do acquire nil; 0 do release nil",
            "0 do acquire nil; 1 do acquire nil",
            "acquire; acquire",
        ),
        (
            "0 do acquire nil; 0 do release nil",
            "1 do release nil",
            "release",
        ),
        (
            both,
            "1 do txn [[:r :x nil]] -> [[:r :x 1]]",
            "x := 1; x := 2; x is 1",
        ),
    ] {
        assert_eq!(violation(round, end, ""), expected, "{round}; {end}");
    }
}

fn repeated_writes_are_omitted_for_the_weaker_models() {
    for model in "sequential causal pram regular-weak safe-strong".split(' ') {
        let flags = format!("--consistency {model}");
        let shown = violation("0 do write 1; 0 do write 2", "0 do read nil -> 1", &flags);
        assert_eq!(shown, "write 1; write 2; read 1", "{model}");
    }
    let shown = violation(
        "0 do write 1",
        "1 do read nil",
        "--consistency k-atomic --k 2",
    );
    assert_eq!(shown, "write 1; write 1; read nil");
}

fn operations_that_the_violation_needs_are_kept() {
    // Without the adds, any read but 0 would be a violation.
    for read in [29, 31] {
        let shown = violation("0 do add 1", &format!("1 do read nil -> {read}"), "");
        assert_eq!(shown, format!("{}read {read}", "add 1; ".repeat(30)));
    }
    // The write with an unknown outcome explains one of the reads, so both are needed.
    let end = "2 lose write 1; 1 do read nil -> 1; 0 do write 2; 1 do read nil -> 1";
    let shown = violation("0 do write 2", end, "");
    assert_eq!(shown, "write 1; read 1; write 2; read 1");
}

/// Chooses a request, and the response that is correct in the state.
type Choose<S> = fn(
    &mut Rng,
    &<S as Specification>::State,
) -> (
    <S as Specification>::Request,
    <S as Specification>::Response,
);

/// Up to 8 operations of 3 sessions on one or two objects. Some respond from an earlier state, or
/// have no response.
fn history<S: Specification>(random: &mut Rng, object: &S, choose: Choose<S>) -> Vec<Call<S>> {
    let objects = if random.u8(..3) == 0 { 2 } else { 1 };
    let (mut states, mut calls) = (vec![vec![object.initial()]; objects], Vec::new());
    let mut idle_since = [0; 3];
    for point in (10..).step_by(4).take(random.usize(4..=8)) {
        let key = random.usize(..objects);
        let states = &mut states[key];
        let is_stale = random.u8(..3) == 0;
        let current = states.len() - 1;
        let state = &states[if is_stale {
            random.usize(..=current)
        } else {
            current
        }];
        let (request, response) = choose(random, state);
        states.extend(object.step(state, &request, Some(&response)));
        let session = random.usize(..3);
        let invoked = idle_since[session].max(point - random.u64(..5));
        let returned = invoked.max(point) + 1 + random.u64(..4);
        idle_since[session] = returned + 1;
        let is_known = random.u8(..8) > 0;
        calls.push(Operation {
            session: session as u32,
            object: key as u32,
            invoked,
            returned: is_known.then_some(returned),
            request,
            response: is_known.then_some(response),
        });
    }
    calls.sort_by_key(|call| call.invoked);
    calls
}

/// Checks each violation with every subset of the operations that it omits.
fn assert_sound<S: Specification>(object: &S, choose: Choose<S>, models: &[Consistency]) {
    let budget = Budget::new(1_000_000);
    let mut omissions = 0;
    for seed in 0..seeds().end / 8 {
        let random = &mut Rng::with_seed(seed);
        let (calls, model) = (
            history(random, object, choose),
            models[random.usize(..models.len())],
        );
        let verdicts = judge(model, object, &calls, budget).expect("the model applies");
        let mut verdicts = verdicts.into_values();
        let violated = verdicts.find(|verdict| matches!(verdict, Verdict::Violated(_)));
        let Some(Verdict::Violated(violation)) = violated else {
            continue;
        };
        let (shown, name) = (violation.operations, |it: &Call<S>| {
            (it.session, it.invoked)
        });
        let holds = |calls: &[Call<S>]| satisfies(model, object, calls, budget) != Ok(Some(false));
        assert!(!holds(&shown), "seed {seed}, {model}: {shown:#?}");
        let omitted = calls
            .iter()
            .map(name)
            .filter(|it| !shown.iter().map(name).contains(it));
        let omitted = omitted.collect_vec();
        omissions += omitted.len();
        for absent in omitted.into_iter().powerset() {
            let mut selection = calls.clone();
            selection.retain(|call| !absent.contains(&name(call)));
            assert!(
                !holds(&selection),
                "seed {seed}, {model}: {selection:#?} repairs {shown:#?}"
            );
        }
    }
    assert!(omissions > 10, "only {omissions} operations were omitted");
}

fn read_or_write(random: &mut Rng, state: &u8) -> (RegisterRequest<u8>, RegisterResponse<u8>) {
    match random.u8(..5) {
        value @ ..3 => (RegisterRequest::Write(value), RegisterResponse::Written),
        _ => (RegisterRequest::Read, RegisterResponse::Value(*state)),
    }
}

fn no_selection_of_the_omitted_operations_repairs_a_violation() {
    use Consistency::{DeltaAtomic, KAtomic, Linearizable, Sequential};
    let general = &[Linearizable, Linearizable, Sequential, DeltaAtomic(2)];
    let register = &Register { initial: 0 };
    assert_sound(register, read_or_write, general);
    let all = [&Consistency::ALL[..], &[KAtomic(2.try_into().unwrap())]].concat();
    assert_sound(register, read_or_write, &all);
    let with_swaps: Choose<Register<u8>> = |random, state| match (random.u8(..6), random.u8(..3)) {
        (expected @ ..3, new) => (
            RegisterRequest::Swap { expected, new },
            RegisterResponse::Swapped(expected == *state),
        ),
        _ => read_or_write(random, state),
    };
    assert_sound(register, with_swaps, general);
    let weak = &[
        Sequential,
        Consistency::ConsistentPrefix,
        Consistency::Causal,
        Consistency::Pram,
    ];
    assert_sound(register, with_swaps, weak);
    let map: Choose<Map> = |random, state| match random.u8(..3) {
        0 => (MapRequest::Put(Some("a".into())), MapResponse::Done),
        1 => (MapRequest::Append("a".into()), MapResponse::Done),
        _ => (MapRequest::Get, MapResponse::Value(state.clone())),
    };
    assert_sound(&Map::default(), map, general);
    let counter: Choose<Counter> = |random, state| match random.i64(-1..3) {
        0 => (CounterRequest::Read, CounterResponse::Value(*state)),
        amount => (CounterRequest::Add(amount), CounterResponse::Added),
    };
    assert_sound(&Counter { initial: 0 }, counter, general);
    let set: Choose<Set<u8>> = |random, state| match (random.u8(..4), random.u8(..2)) {
        (..2, element) => (SetRequest::Add(element), SetResponse::Done),
        (2, element) => (SetRequest::Remove(element), SetResponse::Done),
        _ => (SetRequest::Read, SetResponse::Elements(state.clone())),
    };
    assert_sound(&Set::default(), set, general);
    let queue: Choose<Queue<u8>> = |random, state| match random.u8(..4) {
        element @ ..2 => (QueueRequest::Enqueue(element), QueueResponse::Enqueued),
        _ => (
            QueueRequest::Dequeue,
            QueueResponse::Dequeued(state.front().copied()),
        ),
    };
    assert_sound(&Queue::default(), queue, general);
    let transaction: Choose<MultiRegister<u8>> = |random, state| {
        let (read, written) = (
            random.u32(..3),
            Part::Write(random.u32(..3), random.u8(..3)),
        );
        let value = state.get(&read).copied().unwrap_or(0);
        (vec![Part::Read(read), written], vec![value])
    };
    assert_sound(&MultiRegister { initial: 0 }, transaction, general);
}

fn a_linearizable_mutex_stays_so_without_its_first_rounds() {
    let toggle: Choose<Mutex> = |_, is_held| match is_held {
        true => (MutexRequest::Release, MutexResponse),
        false => (MutexRequest::Acquire, MutexResponse),
    };
    let (model, budget) = (Consistency::Linearizable, Budget::new(1_000_000));
    let holds = |calls: &[Call<Mutex>]| satisfies(model, &Mutex, calls, budget) == Ok(Some(true));
    let mut checked = 0;
    for seed in seeds() {
        let mut calls = history(&mut Rng::with_seed(seed), &Mutex, toggle);
        calls.retain(|call| call.object == 0);
        // Long operations make the order of the returns differ from that of the invocations.
        let random = &mut Rng::with_seed(!seed);
        for returned in calls.iter_mut().filter_map(|call| call.returned.as_mut()) {
            *returned += random.u64(..2) * random.u64(..20);
        }
        if holds(&calls) {
            for rest in (1..).map_while(|rounds| Mutex.without_rounds(&calls, rounds)) {
                assert!(holds(&rest), "seed {seed}: {calls:#?}");
                checked += 1;
            }
        }
    }
    assert!(checked > 100, "{checked}");
}
