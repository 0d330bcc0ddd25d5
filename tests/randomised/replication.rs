//! Replicated registers under random faults, with clients that go on after crashes: longer runs than a model has.

use std::num::NonZeroU16;

use itertools::Itertools;
use proptest::prelude::*;
use quorate::cluster::{Cluster, Event, Weights};
use quorate::consistency::{
    Agreement, Budget, Consistency, History, Register, RegisterRequest, RegisterResponse, satisfies,
};
use quorate::protocol::{ProcessId, Protocol};
use quorate::replication::operation_based::{self, OperationBased, Register as Memory};
use quorate::replication::primary_backup::{Reads, Replication};
use quorate::replication::quorum::{Repair, Tags};
use quorate::replication::state_based::{self, StateBased};
use quorate::replication::t_connected::TConnected;
use quorate::replication::{Operation, Output, Request, Response, SetWrite, log_based};
use quorate_protocol_tests::{THREE, by_operation, on_log, primary, quorums, request_for};

/// Events of one run; more, if clients have not invoked more than [`OPERATIONS`] by then, because a leader was missing.
const EVENTS: usize = 600;
/// The operations that a run exceeds.
const OPERATIONS: usize = 10;

/// A cluster with a client at each process, and what the clients observe.
struct Observed<P: Protocol> {
    cluster: Cluster<P>,
    random: fastrand::Rng,
    history: History<RegisterRequest<u64>, RegisterResponse<u64>>,
    /// The last ticket, and the last value that was written.
    last: u64,
}

impl<P: Protocol<Request = Request<char, u64>, Output = Output<Option<u64>>>> Observed<P> {
    fn new(protocol: P, seed: u64) -> Self {
        let mut random = fastrand::Rng::with_seed(seed);
        let mut cluster = Cluster::new(protocol, seed);
        cluster.disks_are_slow = random.bool();
        Self {
            cluster,
            random,
            history: History::new(),
            last: 0,
        }
    }

    /// Whatever may fail does, while clients read, and the first `writers` write, too.
    fn run(&mut self, writers: u16) {
        for event in 0..10 * EVENTS {
            if event >= EVENTS && self.history.operations().len() > OPERATIONS {
                break;
            }
            for process in self.cluster.ids().collect::<Vec<_>>() {
                if self.cluster.state(process).is_some()
                    && !self.history.is_pending(process.0.into())
                    && self.random.u8(..) < 20
                {
                    let key = if self.random.bool() { 'x' } else { 'y' };
                    let writes = process.0 < writers && self.random.bool();
                    self.request(process, key, writes);
                }
            }
            let event = self.cluster.happen(&Weights::default());
            self.respond();
            if let Some(Event::Crashed(process)) = event {
                // The outcome stays unknown, and the client goes on.
                let _ = self.history.give_up(process.0.into());
            }
        }
        let operations = self.history.operations();
        assert!(operations.len() > OPERATIONS, "hardly anything happened");
    }

    /// The client of a process writes a value that is new, or reads.
    fn request(&mut self, process: ProcessId, key: char, writes: bool) {
        self.last += 1;
        let ticket = self.last;
        let (operation, request) = match writes {
            true => (Operation::Write(ticket), RegisterRequest::Write(ticket)),
            false => (Operation::Read, RegisterRequest::Read),
        };
        let client = process.0.into();
        self.history.invoke(client, key.into(), request).unwrap();
        let request = request_for(ticket, key, operation);
        self.cluster.submit(process, request);
    }

    fn respond(&mut self) {
        for (process, Output { response, .. }) in std::mem::take(&mut self.cluster.outputs) {
            let response = match response {
                Response::Written => RegisterResponse::Written,
                Response::Value(value) => RegisterResponse::Value(value.unwrap_or(0)),
            };
            // There is one response to a request, and none to a request of before a crash.
            self.history.respond(process.0.into(), response).unwrap();
        }
    }
}

/// Whether the history of a run satisfies a model.
fn keeps<P>(protocol: P, writers: u16, consistency: Consistency, seed: u64) -> bool
where
    P: Protocol<Request = Request<char, u64>, Output = Output<Option<u64>>>,
{
    let mut observed = Observed::new(protocol, seed);
    observed.run(writers);
    let register = Register { initial: 0 };
    let operations = observed.history.operations();
    let holds = satisfies(consistency, &register, operations, Budget::new(1 << 24));
    holds.unwrap().expect("a history that can be judged")
}

/// Whether the history of a run is t-connected (Gilbert, Lynch 2002, Definition 3, for runs in which messages are lost): the writes of each
/// register have one order, in which no client goes back. Whenever all faults have ended for long enough, every process has the last write,
/// and the order goes on from there.
fn is_t_connected<P>(protocol: P, seed: u64) -> bool
where
    P: Protocol<Request = Request<char, u64>, Output = Output<Option<u64>>>,
{
    let mut observed = Observed::new(protocol, seed);
    let mut initial = [('x', 0), ('y', 0)];
    (0..3).all(|_| {
        observed.history = History::new();
        observed.run(u16::MAX);
        calm_down(&mut observed.cluster);
        observed.respond();
        initial.iter_mut().all(|(key, initial)| {
            for process in observed.cluster.ids() {
                observed.request(process, *key, false);
            }
            observed.cluster.settle();
            let last = observed.cluster.outputs.clone();
            observed.respond();
            let mut operations = observed.history.operations().to_vec();
            operations.retain(|operation| operation.object == u32::from(*key));
            let register = Register { initial: *initial };
            let budget = Budget::new(1 << 24);
            let holds = satisfies(Consistency::Sequential, &register, &operations, budget);
            *initial = last[0].1.response.clone().value().flatten().unwrap_or(0);
            holds.unwrap().expect("a history that can be judged")
                && last.iter().map(|(_, output)| &output.response).all_equal()
        })
    })
}

/// Ends all faults, and runs until no timer is set.
fn calm_down<P: Protocol>(cluster: &mut Cluster<P>) {
    let disks_are_slow = std::mem::take(&mut cluster.disks_are_slow);
    let processes: Vec<ProcessId> = cluster.ids().collect();
    for &process in &processes {
        match cluster.state(process) {
            Some(_) => cluster.flush(process, usize::MAX),
            None => cluster.restart(process),
        }
    }
    cluster.settle();
    let has_timers = |cluster: &Cluster<P>| {
        let mut timers = processes.iter().map(|process| cluster.timers(*process));
        timers.any(|timers| !timers.is_empty())
    };
    while has_timers(cluster) {
        for &process in &processes {
            for timer in cluster.timers(process) {
                cluster.expire(process, timer);
            }
        }
        cluster.settle();
    }
    cluster.disks_are_slow = disks_are_slow;
}

const LINEARIZABLE: Consistency = Consistency::Linearizable;
const REGULAR: Consistency = Consistency::Regular(Agreement::OnWrites);

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(400) })]

    #[test]
    fn quorum_registers_are_linearizable_whatever_fails(seed: u64, replicas in 1_u16..6) {
        let registers = quorums(replicas, Tags::Queried, Repair::Awaited);
        prop_assert!(keeps(registers, u16::MAX, LINEARIZABLE, seed));
    }

    #[test]
    fn with_one_writer_quorum_registers_are_linearizable_without_its_query_phase(seed: u64) {
        let registers = quorums(3, Tags::Clock, Repair::Awaited);
        prop_assert!(keeps(registers, 1, LINEARIZABLE, seed));
    }

    #[test]
    fn with_one_writer_quorum_registers_are_regular_without_write_back(seed: u64) {
        let registers = quorums(3, Tags::Clock, Repair::Background);
        prop_assert!(keeps(registers, 1, REGULAR, seed));
    }

    #[test]
    fn registers_at_a_primary_are_linearizable_whatever_fails(seed: u64, is_synchronous: bool) {
        let replication = if is_synchronous { Replication::Synchronous } else { Replication::Asynchronous };
        prop_assert!(keeps(primary(replication, Reads::Primary), u16::MAX, LINEARIZABLE, seed));
    }

    #[test]
    fn synchronous_backups_that_answer_reads_are_regular(seed: u64) {
        let registers = primary(Replication::Synchronous, Reads::Any);
        prop_assert!(keeps(registers, u16::MAX, REGULAR, seed));
    }

    #[test]
    fn registers_on_a_log_are_linearizable_whatever_fails(seed: u64) {
        prop_assert!(keeps(on_log(log_based::Reads::Newest), u16::MAX, LINEARIZABLE, seed));
    }

    #[test]
    fn registers_on_a_log_are_sequential_if_reads_are_local(seed: u64) {
        prop_assert!(keeps(on_log(log_based::Reads::Local), u16::MAX, Consistency::Sequential, seed));
    }

    #[test]
    fn registers_of_a_centre_are_t_connected_whatever_fails(seed: u64) {
        prop_assert!(is_t_connected(TConnected::new(THREE), seed));
    }

    #[test]
    fn registers_by_operation_are_causal_memory_whatever_fails(seed: u64, processes in 1_u16..5) {
        let registers = by_operation::<Memory<_>>(processes);
        prop_assert!(keeps(registers, u16::MAX, Consistency::CausalMemory, seed));
    }

    #[test]
    fn if_the_last_writer_wins_they_are_causally_convergent(seed: u64, processes in 1_u16..5) {
        let registers = by_operation::<operation_based::LastWriterWins<_>>(processes);
        prop_assert!(keeps(registers, u16::MAX, Consistency::CausalConvergence, seed));
    }

    #[test]
    fn copies_become_equal_once_nothing_fails_any_more(seed: u64, processes in 2_u16..5) {
        let processes = NonZeroU16::new(processes).unwrap();
        let set = |random: &mut fastrand::Rng| match random.bool() {
            true => SetWrite::Add(random.u8(..3)),
            false => SetWrite::Remove(random.u8(..3)),
        };
        let sets = OperationBased::<char, operation_based::ObservedRemoveSet<u8>>::new(processes);
        prop_assert!(converges(sets, set, seed));
        let registers = OperationBased::<char, operation_based::LastWriterWins<u8>>::new(processes);
        prop_assert!(converges(registers, |random| random.u8(..), seed));
        let sets = StateBased::<char, state_based::ObservedRemoveSet<u8>>::new(processes);
        prop_assert!(converges(sets, set, seed));
        let registers = StateBased::<char, state_based::LastWriterWins<u8>>::new(processes);
        prop_assert!(converges(registers, |random| random.u8(..), seed));
        let counters = StateBased::<char, state_based::Counter>::new(processes);
        prop_assert!(converges(counters, |random| random.i64(..), seed));
    }
}

/// Runs a protocol whose processes all have copies until faults end, and returns whether all reads return the same then.
fn converges<P, W, V: PartialEq>(
    protocol: P,
    write: impl Fn(&mut fastrand::Rng) -> W,
    seed: u64,
) -> bool
where
    P: Protocol<Request = Request<char, W>, Output = Output<V>>,
{
    let mut chance = fastrand::Rng::with_seed(seed);
    let mut cluster = Cluster::new(protocol, seed);
    cluster.disks_are_slow = chance.bool();
    let processes: Vec<ProcessId> = cluster.ids().collect();
    let request = |ticket, key, operation| request_for(ticket, key, operation);
    for ticket in 1..200 {
        let process = *chance.choice(&processes).unwrap();
        if cluster.state(process).is_some() && chance.u8(..) < 50 {
            let key = if chance.bool() { 'x' } else { 'y' };
            let operation = Operation::Write(write(&mut chance));
            cluster.submit(process, request(ticket, key, operation));
        }
        cluster.happen(&Weights::default());
    }
    calm_down(&mut cluster);
    ['x', 'y'].into_iter().all(|key| {
        cluster.outputs.clear();
        for &process in &processes {
            cluster.submit(process, request(1000, key, Operation::Read));
        }
        let mut values = cluster.outputs.iter().map(|(_, output)| &output.response);
        assert_eq!(values.len(), processes.len());
        values.all_equal()
    })
}

/// Runs like these find what is wrong: the tests above can fail.
#[test]
fn what_is_not_promised_is_broken_in_some_run() {
    let is_broken = |keeps: &dyn Fn(u64) -> bool| (0..400).any(|seed| !keeps(seed));
    assert!(is_broken(&|seed| {
        let registers = quorums(3, Tags::Clock, Repair::Awaited);
        keeps(registers, u16::MAX, REGULAR, seed)
    }));
    assert!(is_broken(&|seed| {
        let registers = quorums(3, Tags::Clock, Repair::Background);
        keeps(registers, 1, LINEARIZABLE, seed)
    }));
    assert!(is_broken(&|seed| {
        let registers = primary(Replication::Synchronous, Reads::Any);
        keeps(registers, u16::MAX, LINEARIZABLE, seed)
    }));
    assert!(is_broken(&|seed| {
        let registers = primary(Replication::Asynchronous, Reads::Any);
        keeps(registers, u16::MAX, REGULAR, seed)
    }));
    assert!(is_broken(&|seed| {
        let registers = on_log(log_based::Reads::Local);
        keeps(registers, u16::MAX, LINEARIZABLE, seed)
    }));
    assert!(is_broken(&|seed| {
        let registers = TConnected::new(THREE);
        keeps(registers, u16::MAX, Consistency::Sequential, seed)
    }));
    assert!(is_broken(&|seed| {
        let registers = primary(Replication::Asynchronous, Reads::Any);
        is_t_connected(registers, seed)
    }));
    assert!(is_broken(&|seed| {
        let registers = by_operation::<Memory<_>>(3);
        keeps(registers, u16::MAX, Consistency::CausalConvergence, seed)
    }));
    assert!(is_broken(&|seed| {
        let registers = by_operation::<operation_based::LastWriterWins<_>>(3);
        keeps(registers, u16::MAX, Consistency::Sequential, seed)
    }));
    assert!(is_broken(&|seed| {
        let registers = StateBased::<char, state_based::LastWriterWins<u64>>::new(THREE);
        keeps(registers, u16::MAX, Consistency::Causal, seed)
    }));
    assert!(is_broken(&|seed| {
        let registers = OperationBased::<char, Memory<u8>>::new(THREE);
        converges(registers, |random| random.u8(..), seed)
    }));
}
