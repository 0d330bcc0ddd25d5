//! The judge, compared with brute force on histories that are long enough to reach its memo tables
//! and transitive orders.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;

use fastrand::Rng;
use itertools::Itertools;
use quorate::consistency::Consistency::{
    Causal, CausalConvergence, CausalMemory, Linearizable, Pram, Sequential,
};
use quorate::consistency::{
    Budget, Call, Consistency, History, Operation, Queue, QueueRequest, QueueResponse, Register,
    RegisterRequest, RegisterResponse, Specification, satisfies,
};

use super::backtracking::{WRITES_FOLLOW_READS, admits};
use super::models::Unnamed;
use super::store::{Executable, Replication, Store};
use super::{REGISTER, Spec};

const BUDGET: Budget = Budget {
    steps: 1_000_000_000,
};

impl Executable for Register<u8> {
    fn response(&self, state: &u8, request: &RegisterRequest<u8>) -> RegisterResponse<u8> {
        match request {
            RegisterRequest::Read => RegisterResponse::Value(*state),
            RegisterRequest::Write(_) => RegisterResponse::Written,
            RegisterRequest::Swap { expected, .. } => RegisterResponse::Swapped(state == expected),
        }
    }
}

impl Executable for Queue<u8> {
    fn response(&self, state: &VecDeque<u8>, request: &QueueRequest<u8>) -> QueueResponse<u8> {
        match request {
            QueueRequest::Enqueue(_) => QueueResponse::Enqueued,
            QueueRequest::Dequeue => QueueResponse::Dequeued(state.front().copied()),
        }
    }
}

/// Most writes have a unique value. The others repeat a value, which may be the initial one.
fn read_or_write(rng: &mut Rng, number: u8) -> RegisterRequest<u8> {
    match rng.u8(..16) {
        0 => RegisterRequest::Write(rng.u8(..number)),
        1..8 => RegisterRequest::Write(number),
        _ => RegisterRequest::Read,
    }
}

/// There are only three values, so different orders often reach the same state.
fn read_write_or_swap(rng: &mut Rng, _: u8) -> RegisterRequest<u8> {
    match rng.u8(..5) {
        0 => RegisterRequest::Swap {
            expected: rng.u8(..3),
            new: rng.u8(..3),
        },
        1 | 2 => RegisterRequest::Write(rng.u8(..3)),
        _ => RegisterRequest::Read,
    }
}

/// A store with several objects, and any kind of replication.
fn replicated(rng: &mut Rng, operations: usize) -> Store {
    use Replication::{Causal, Convergent, Fifo, Lagging};
    Store {
        replication: [Lagging, Causal, Convergent, Fifo][rng.usize(..4)],
        sessions: rng.usize(2..=4),
        objects: rng.u32(2..=3),
        operations,
        serial: 0,
        faults: rng.usize(..=operations / 2),
    }
}

/// A store with one copy of one object, and 14 concurrent operations after the serial ones.
fn atomic(rng: &mut Rng, serial: usize) -> Store {
    Store {
        replication: Replication::Atomic,
        sessions: rng.usize(3..=4),
        objects: 1,
        operations: serial + 14,
        serial,
        faults: rng.usize(..8),
    }
}

/// Visits a simulated history and variants of it, each with its verdict by brute force.
///
/// Each step changes the value of one read, and the change stays only if the model holds. The walk
/// therefore reaches violations that depend on long chains of operations, which a store rarely
/// produces. A read may also get the value of a later write, which can create a cycle.
fn walk(
    model: Consistency,
    operations: usize,
    rng: &mut Rng,
    mut visit: impl FnMut(&[Call<Spec>], bool, &mut Rng),
) {
    let store = Store {
        faults: 0,
        ..replicated(rng, operations)
    };
    let mut calls = store.history(&REGISTER, rng, read_or_write);
    visit(&calls, admits(model, &REGISTER, &calls), rng);
    for _ in 0..2 * operations {
        let read = rng.usize(..operations);
        let Some(RegisterResponse::Value(old)) = calls[read].response else {
            continue;
        };
        let same_object = calls
            .iter()
            .filter(|call| call.object == calls[read].object);
        let written = same_object.filter_map(|call| match call.request {
            RegisterRequest::Write(value)
                if !calls[read].precedes(call) || call.session != calls[read].session =>
            {
                Some(value)
            }
            _ => None,
        });
        let values = written
            .chain([REGISTER.initial])
            .filter(|value| *value != old);
        let Some(new) = rng.choice(values.collect_vec()) else {
            continue;
        };
        calls[read].response = Some(RegisterResponse::Value(new));
        let holds = admits(model, &REGISTER, &calls);
        visit(&calls, holds, rng);
        if !holds {
            calls[read].response = Some(RegisterResponse::Value(old));
        }
    }
}

/// Inserts the writes of another session to another register, which cannot change a verdict.
fn padded(calls: &[Call<Spec>], writes: u64, rng: &mut Rng) -> Vec<Call<Spec>> {
    let padding = (0..writes).map(|moment| Operation {
        session: u32::MAX,
        object: u32::MAX,
        invoked: moment,
        returned: Some(moment),
        request: RegisterRequest::Write(1),
        response: Some(RegisterResponse::Written),
    });
    let mut calls = calls.to_vec();
    let index = rng.usize(..=calls.len() / 2);
    calls.splice(index..index, padding);
    calls
}

/// Compares verdicts, and counts them by model as `[violated, holds]`.
#[derive(Default)]
struct Comparison {
    seed: u64,
    verdicts: BTreeMap<Consistency, [usize; 2]>,
}

impl Comparison {
    fn check<S: Specification>(
        &mut self,
        model: Consistency,
        specification: &S,
        calls: &[Call<S>],
        expected: bool,
    ) {
        assert_eq!(
            satisfies(model, specification, calls, BUDGET),
            Ok(Some(expected)),
            "{model}, seed {}:\n{:?}",
            self.seed,
            calls.iter().format("\n"),
        );
        self.verdicts.entry(model).or_default()[usize::from(expected)] += 1;
    }
}

/// Runs a case for each seed. Each verdict must make up at least 5 % of the results of each model.
fn compare(seeds: Range<u64>, case: fn(&mut Comparison, &mut Rng)) {
    let mut comparison = Comparison::default();
    for seed in seeds {
        comparison.seed = seed;
        case(&mut comparison, &mut Rng::with_seed(seed));
    }
    assert!(!comparison.verdicts.is_empty());
    for (model, [violated, holds]) in comparison.verdicts {
        assert!(
            20 * violated.min(holds) >= violated + holds,
            "{model}: {violated} histories violate it and {holds} satisfy it"
        );
    }
}

/// In half of the cases, the concurrent operations are around or beyond the 64th.
fn linearizable_registers(comparison: &mut Comparison, rng: &mut Rng) {
    let serial = if rng.bool() { 0 } else { rng.usize(55..70) };
    let calls = atomic(rng, serial).history(&REGISTER, rng, read_write_or_swap);
    let expected = admits(Linearizable, &REGISTER, &calls);
    comparison.check(Linearizable, &REGISTER, &calls, expected);
}

/// The judge stores a large state only at every 32nd step, and recomputes the others.
fn linearizable_queues(comparison: &mut Comparison, rng: &mut Rng) {
    let queue = Queue::default();
    let serial = rng.usize(24..40);
    let calls = atomic(rng, serial).history(&queue, rng, |rng, number| {
        if number <= 10 || rng.bool() {
            QueueRequest::Enqueue(rng.u8(..4))
        } else {
            QueueRequest::Dequeue
        }
    });
    let expected = admits(Linearizable, &queue, &calls);
    comparison.check(Linearizable, &queue, &calls, expected);
}

/// Swaps and repeated values make the judge search for an order.
fn orders_with_swaps(comparison: &mut Comparison, rng: &mut Rng) {
    let store = Store {
        objects: rng.u32(1..=2),
        ..replicated(rng, 12)
    };
    let calls = store.history(&REGISTER, rng, read_write_or_swap);
    for model in [Sequential, Pram] {
        comparison.check(model, &REGISTER, &calls, admits(model, &REGISTER, &calls));
    }
}

/// Padding spreads the operations over two 64-bit words.
fn derived_orders(comparison: &mut Comparison, rng: &mut Rng) {
    for (model, operations) in [
        (Sequential, 12),
        (Pram, 14),
        (Causal, 14),
        (CausalConvergence, 18),
        (CausalMemory, 18),
        (WRITES_FOLLOW_READS, 18),
    ] {
        walk(model, operations, rng, |calls, expected, rng| {
            comparison.check(model, &REGISTER, calls, expected);
            if rng.u8(..8) == 0 {
                let padded = padded(calls, rng.u64(56..=64), rng);
                comparison.check(model, &REGISTER, &padded, expected);
            }
        });
    }
}

/// The judge does not know that the objects are registers, so it searches for a causal order.
fn causal_search(comparison: &mut Comparison, rng: &mut Rng) {
    for (model, operations) in [(Causal, 7), (CausalConvergence, 5), (CausalMemory, 7)] {
        walk(model, operations, rng, |calls, expected, _| {
            comparison.check(model, &Unnamed(REGISTER), calls, expected);
        });
    }
}

/// Two sessions write each register, with the values 1 and 2. The reads require that 1 is written
/// last to the first register, and 2 to the last register. The order of the writes to one register
/// determines that of the next, so the judge needs several rounds to find the contradiction. One
/// read then gets a random value, which may remove the contradiction.
fn ladders(comparison: &mut Comparison, rng: &mut Rng) {
    let write = |value| (RegisterRequest::Write(value), RegisterResponse::Written);
    let read = |value| (RegisterRequest::Read, RegisterResponse::Value(value));
    let rungs = rng.u32(1..=6);
    let mut steps = (0..=rungs + 1)
        .map(|object| (0, object, write(1)))
        .collect_vec();
    steps.extend([(1, 1, write(2)), (1, 0, read(0))]);
    for object in 1..rungs {
        steps.extend([(1, object + 1, write(2)), (1, object, read(2))]);
    }
    steps.extend([(1, rungs + 1, read(1)), (1, rungs, read(2))]);
    let reads = steps
        .iter()
        .positions(|(_, _, (request, _))| *request == RegisterRequest::Read);
    let changed = rng.choice(reads.collect_vec()).expect("there are reads");
    steps[changed].2 = read(rng.u8(..3));
    let mut history = History::new();
    for (session, object, (request, response)) in steps {
        history.invoke(session, object, request).expect("idle");
        history.respond(session, response).expect("pending");
    }
    let calls = history.operations();
    for model in [Sequential, Pram, CausalMemory] {
        comparison.check(model, &REGISTER, calls, admits(model, &REGISTER, calls));
    }
}

/// Defines a quick test for each case, and an ignored test with 20 times as many other seeds.
macro_rules! comparisons {
    ($($name:ident: $case:ident, $seeds:literal;)*) => {
        $(#[test]
        fn $name() {
            compare(0..$seeds, $case);
        })*

        #[test]
        #[ignore = "slow"]
        fn the_judge_agrees_with_brute_force_on_many_more_seeds() {
            $(compare($seeds..21 * $seeds, $case);)*
        }
    };
}

comparisons! {
    linearizability_of_registers_agrees_with_brute_force: linearizable_registers, 1_000;
    linearizability_of_long_queues_agrees_with_brute_force: linearizable_queues, 300;
    the_search_for_an_order_agrees_with_brute_force: orders_with_swaps, 8_000;
    the_derived_orders_of_registers_agree_with_brute_force: derived_orders, 200;
    the_search_for_a_causal_order_agrees_with_brute_force: causal_search, 100;
    long_chains_of_derived_constraints_agree_with_brute_force: ladders, 100;
}
