//! A drain is a sequence of dequeues, the last of which finds the queue empty.

use std::collections::VecDeque;

use fastrand::Rng;
use itertools::Itertools;
use libtest_mimic::Trial;
use quorate::consistency::Consistency;
use quorate_histories::{Reading, read_live};

use crate::command::{check, edn};
use crate::fuzz::seeds;
use crate::{BUDGET, violations};

pub fn trials() -> Vec<Trial> {
    trials![
        a_drain_in_the_wrong_order_is_a_violation_even_if_another_event_overlaps_it,
        a_drain_finds_the_queue_empty_only_after_its_last_element,
        other_operations_may_take_effect_between_the_dequeues_of_a_drain,
        an_overlapped_drain_keeps_its_order_and_its_process_in_weaker_models,
        a_tie_does_not_excuse_a_drain_in_the_wrong_order,
        random_histories_with_drains_have_the_verdict_of_a_brute_force_search,
        a_transaction_keeps_the_order_of_its_steps_when_another_event_overlaps_it,
    ]
}

fn overlapped(process: u32, result: &str) -> String {
    edn(&format!(
        "0 do enqueue 1; 0 do enqueue 2; {process} invoke drain nil; 2 invoke enqueue 3; \
         {process} ok drain {result}; 2 ok enqueue 3"
    ))
}

fn a_drain_in_the_wrong_order_is_a_violation_even_if_another_event_overlaps_it() {
    for result in ["[1 2]", "[1 2 3]"] {
        check(overlapped(1, result), "").expect(0, "linearizable");
    }
    for result in ["[2 1]", "[1 3 2]"] {
        check(overlapped(1, result), "").expect(1, "dequeue 2");
    }
}

fn a_drain_finds_the_queue_empty_only_after_its_last_element() {
    let history = edn("1 invoke drain nil; 0 do enqueue 1; 0 do enqueue 2; 1 ok drain [1]");
    check(history, "").expect(0, "linearizable");
    // Element 1 is dequeued after 2 was enqueued, because 3 is ahead of both.
    let history = edn(
        "1 invoke drain nil; 0 do enqueue 3; 0 do enqueue 1; 0 do enqueue 2; \
         0 do dequeue nil -> 3; 1 ok drain [1]",
    );
    check(history, "").expect(1, "dequeue nil");
}

fn other_operations_may_take_effect_between_the_dequeues_of_a_drain() {
    let history = edn(
        "0 do enqueue 1; 1 invoke drain nil; 0 do enqueue 2; 0 do enqueue 3; \
         2 do dequeue nil -> 2; 0 do enqueue 4; 1 ok drain [1 3 4]",
    );
    for model in ["linearizable", "sequential", "pram", "causal"] {
        check(&history, &format!("--consistency {model}")).expect(0, model);
    }
}

fn an_overlapped_drain_keeps_its_order_and_its_process_in_weaker_models() {
    for model in ["sequential", "pram", "causal-memory", "consistent-prefix"] {
        let flags = format!("--consistency {model}");
        for process in [0, 1] {
            check(overlapped(process, "[2 1]"), &flags).expect(1, &format!("not {model}"));
        }
    }
    let early = "0 invoke drain nil; 1 do dequeue nil; 0 ok drain [1]; 0 do enqueue 1";
    check(edn(early), "--consistency sequential").expect(1, "not sequential");
}

fn a_tie_does_not_excuse_a_drain_in_the_wrong_order() {
    let history = edn(
        "0 do enqueue 1 :time 1; 0 do enqueue 2 :time 2; 1 do drain nil :time 3 -> [2 1] :time 3; \
         0 do enqueue 3 :time 3",
    );
    for flags in ["", "--overlap-ties"] {
        let run = check(&history, flags);
        assert!(!run.expect(1, "not linearizable").says("a tie"), "{run:#?}");
    }
}

#[derive(Clone, Copy)]
enum Step {
    Enqueue(u8),
    Dequeue(Option<u8>),
}

#[derive(Clone)]
struct Operation {
    invoked: usize,
    returned: usize,
    /// The steps that have not yet taken effect.
    steps: VecDeque<Step>,
}

fn is_linearizable(operations: &[Operation], queue: &VecDeque<u8>) -> bool {
    let unfinished = operations.iter().filter(|it| !it.steps.is_empty());
    let Some(deadline) = unfinished.map(|it| it.returned).min() else {
        return true;
    };
    (0..operations.len()).any(|next| {
        let mut operations = operations.to_vec();
        let mut queue = queue.clone();
        let is_legal = match operations[next].steps.pop_front() {
            Some(Step::Enqueue(element)) => {
                queue.push_back(element);
                true
            }
            Some(Step::Dequeue(result)) => queue.pop_front() == result,
            None => false,
        };
        is_legal && operations[next].invoked < deadline && is_linearizable(&operations, &queue)
    })
}

/// Five operations at random times, and their events in the notation of [`edn`].
fn random_history(random: &mut Rng) -> (Vec<Operation>, String) {
    let mut times = Vec::from_iter(0..10);
    random.shuffle(&mut times);
    let mut elements = vec![1, 2, random.u8(2..4)];
    let enqueued = elements.clone();
    random.shuffle(&mut elements);
    let mut operations = Vec::new();
    let mut events = vec![String::new(); times.len()];
    for (process, times) in times.chunks(2).enumerate() {
        let (function, value, steps) = if let Some(element) = enqueued.get(process) {
            let steps = [Step::Enqueue(*element)].into();
            ("enqueue", element.to_string(), steps)
        } else {
            let drained = elements.split_off(random.usize(..=elements.len()));
            let results = drained.iter().copied().map(Some).chain([None]);
            let value = format!("[{}]", drained.iter().join(" "));
            ("drain", value, results.map(Step::Dequeue).collect())
        };
        let invoked = times[0].min(times[1]);
        let returned = times[0].max(times[1]);
        let argument = if function == "drain" { "nil" } else { &value };
        events[invoked] = format!("{process} invoke {function} {argument}");
        events[returned] = format!("{process} ok {function} {value}");
        operations.push(Operation {
            invoked,
            returned,
            steps,
        });
    }
    (operations, events.join("; "))
}

fn random_histories_with_drains_have_the_verdict_of_a_brute_force_search() {
    let mut verdicts = Vec::new();
    for seed in seeds() {
        let (operations, events) = random_history(&mut Rng::with_seed(seed));
        let expected = is_linearizable(&operations, &VecDeque::new());
        let reading = Reading {
            has_no_keys: true,
            ..Reading::default()
        };
        let history = read_live(edn(&events).as_bytes(), &reading).expect("it is valid");
        let holds = history.satisfies(Consistency::Linearizable, BUDGET);
        assert_eq!(holds, Ok(Some(expected)), "{events}");
        let judged = history.judge(Consistency::Linearizable, BUDGET);
        let judged = judged.expect("it applies to every object");
        assert_eq!(violations(&judged) == 0, expected, "{events}");
        if expected {
            let holds = history.satisfies(Consistency::Sequential, BUDGET);
            assert_eq!(holds, Ok(Some(true)), "{events}");
        }
        verdicts.push(expected);
    }
    let counts = verdicts.iter().counts();
    assert!(counts[&true].min(counts[&false]) > verdicts.len() / 10);
}

fn a_transaction_keeps_the_order_of_its_steps_when_another_event_overlaps_it() {
    for (result, status) in [(1, 1), (2, 0)] {
        let steps = |result: &str| format!("[[:w :x 1] [:w :x 2] [:r :x {result}]]");
        let history = edn(&format!(
            "0 invoke txn {}; 1 do txn [[:w :y 1]]; 0 ok txn {}",
            steps("nil"),
            steps(&result.to_string())
        ));
        check(history, "").expect(status, "linearizable");
    }
}
