//! Replicated registers under random faults, with clients that go on after crashes: longer runs than a model has.

use std::num::NonZeroU16;

use itertools::Itertools;
use proptest::prelude::*;
use quorate::cluster::{Cluster, Envelope, Event, Weights};
use quorate::consistency::{
    Agreement, Budget, Consistency, History, Register, RegisterRequest, RegisterResponse, satisfies,
};
use quorate::protocol::{ProcessId, Protocol};
use quorate::raft;
use quorate::replication::log_based::{self, LogBased};
use quorate::replication::operation_based::{self, OperationBased, Register as Memory};
use quorate::replication::primary_backup::{self, PrimaryBackup, Reads, Replication};
use quorate::replication::quorum::{self, QuorumRegisters, Repair, Tags};
use quorate::replication::state_based::{self, StateBased};
use quorate::replication::t_connected::TConnected;
use quorate::replication::{Operation, Output, Request, Response, SetWrite};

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
        let request = Request {
            ticket,
            key,
            operation,
        };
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

fn quorums(replicas: u16, tags: Tags, repair: Repair) -> QuorumRegisters<char, u64> {
    let configuration = quorum::Configuration {
        coordinators: 2,
        tags,
        repair,
        hands_off: tags == Tags::Clock,
        ..quorum::Configuration::linearizable(replicas)
    };
    QuorumRegisters::new(configuration).unwrap()
}

fn primary(replication: Replication, reads: Reads) -> PrimaryBackup<char, u64> {
    let configuration = primary_backup::Configuration {
        processes: 4,
        backups: 2,
        replication,
        reads,
    };
    PrimaryBackup::new(configuration).unwrap()
}

/// Its log is compacted again and again.
fn on_log(reads: log_based::Reads) -> LogBased<char, u64> {
    let configuration = log_based::Configuration {
        processes: 3,
        reads,
        entries_max: 5,
    };
    LogBased::new(configuration).unwrap()
}

const THREE: NonZeroU16 = NonZeroU16::new(3).unwrap();

fn by_operation<T: operation_based::DataType>(processes: u16) -> OperationBased<char, T> {
    OperationBased::new(NonZeroU16::new(processes).unwrap())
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
    let request = |ticket, key, operation| Request {
        ticket,
        key,
        operation,
    };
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

/// While a process was cut off from all others, it has written more objects than are sent at a time. One of the others stays down.
#[test]
fn copies_become_equal_after_a_cut_however_many_writes_it_lasted() {
    let any_replica = || {
        let configuration = quorum::Configuration {
            read_quorum: 1,
            write_quorum: 1,
            tags: Tags::Clock,
            repair: Repair::Background,
            hands_off: true,
            ..quorum::Configuration::linearizable(3)
        };
        QuorumRegisters::new(configuration).unwrap()
    };
    let copies = || {
        let configuration = primary_backup::Configuration {
            processes: 3,
            backups: 2,
            replication: Replication::Asynchronous,
            reads: Reads::Any,
        };
        PrimaryBackup::new(configuration).unwrap()
    };
    for restarts in [false, true] {
        agree_after_a_cut(any_replica(), [2, 0, 1], restarts);
        agree_after_a_cut(copies(), [0, 1, 2], restarts);
        agree_after_a_cut(TConnected::new(THREE), [1, 2, 0], restarts);
        let memory = OperationBased::<u64, Memory<_>>::new(THREE);
        agree_after_a_cut(memory, [2, 0, 1], restarts);
        let merged = StateBased::<u64, state_based::LastWriterWins<u64>>::new(THREE);
        agree_after_a_cut(merged, [2, 0, 1], restarts);
    }
}

/// A set of processes has ids below 64 only: a coordinator without a replica is in none.
#[test]
fn a_coordinator_hands_off_what_it_has_written_after_a_restart_whatever_its_number() {
    let configuration = quorum::Configuration {
        coordinators: 70,
        tags: Tags::Clock,
        hands_off: true,
        ..quorum::Configuration::linearizable(3)
    };
    let registers = QuorumRegisters::<char, u64>::new(configuration).unwrap();
    let (mut cluster, last) = (Cluster::new(registers, 0), ProcessId(72));
    let (ticket, key) = (1, 'x');
    cluster.submit(
        last,
        Request {
            ticket,
            key,
            operation: Operation::Write(7),
        },
    );
    cluster.in_flight.clear();
    cluster.crash(last);
    cluster.restart(last);
    for timer in cluster.timers(last) {
        cluster.expire(last, timer);
    }
    cluster.settle();
    for replica in [0, 1, 2].map(ProcessId) {
        let held = cluster.state(replica).unwrap().versions.get(&key);
        assert_eq!(held.map(|version| version.value), Some(7));
    }
}

/// Of three processes, one writes while messages are lost, one stays down, and one must have all in the end. The writer may restart.
fn agree_after_a_cut<P>(protocol: P, [writer, down, reader]: [u16; 3], restarts: bool)
where
    P: Protocol<Request = Request<u64, u64>, Output = Output<Option<u64>>>,
{
    let [writer, down, reader] = [writer, down, reader].map(ProcessId);
    let objects = 1..=4 * 1024;
    let mut cluster = Cluster::new(protocol, 0);
    cluster.crash(down);
    for ticket in objects.clone() {
        let (key, operation) = (ticket, Operation::Write(ticket));
        cluster.submit(
            writer,
            Request {
                ticket,
                key,
                operation,
            },
        );
        cluster.in_flight.clear();
    }
    if restarts {
        cluster.crash(writer);
        cluster.restart(writer);
    }
    for _ in 0..6 {
        for process in [writer, reader] {
            for timer in cluster.timers(process) {
                cluster.expire(process, timer);
            }
        }
        cluster.settle();
    }
    cluster.outputs.clear();
    for key in objects.clone() {
        let (ticket, operation) = (objects.end() + key, Operation::Read);
        cluster.submit(
            reader,
            Request {
                ticket,
                key,
                operation,
            },
        );
    }
    let read = cluster
        .outputs
        .iter()
        .map(|(_, output)| output.response.clone());
    assert!(read.eq(objects.map(|value| Response::Value(Some(value)))));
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

#[test]
fn a_configuration_that_makes_no_sense_is_refused() {
    let quorum = |change: fn(&mut quorum::Configuration)| {
        let mut configuration = quorum::Configuration::linearizable(3);
        change(&mut configuration);
        let refused = QuorumRegisters::<char, u64>::new(configuration);
        refused.expect_err("it makes no sense").to_string()
    };
    assert_eq!(
        quorum(|c| c.replicas = 0),
        "cannot have 0 replicas: use 1 to 64"
    );
    assert_eq!(
        quorum(|c| c.replicas = 65),
        "cannot have 65 replicas: use 1 to 64"
    );
    quorums(64, Tags::Queried, Repair::Awaited);
    assert_eq!(
        quorum(|c| c.write_quorum = 4),
        "invalid quorum of 4 among 3 replicas: use 1 to 3"
    );
    assert_eq!(
        quorum(|c| c.read_quorum = 0),
        "invalid quorum of 0 among 3 replicas: use 1 to 3"
    );
    assert!(quorum(|c| c.coordinators = u16::MAX).contains("too many coordinators"));
    let primary = |processes, backups| {
        let configuration = primary_backup::Configuration {
            processes,
            backups,
            replication: Replication::Synchronous,
            reads: Reads::Primary,
        };
        let refused = PrimaryBackup::<char, u64>::new(configuration);
        refused.expect_err("it makes no sense").to_string()
    };
    assert_eq!(primary(0, 0), "primary-backup needs at least 1 process");
    assert!(primary(2, 2).ends_with("use fewer backups"));
}

/// The late messages are those that forwarded the writes, delivered a second time.
#[test]
fn a_write_that_arrives_after_its_response_is_not_proposed_again() {
    let mut cluster = Cluster::new(on_log(log_based::Reads::Newest), 0);
    let [leader, writer] = [0, 1].map(ProcessId);
    let election = log_based::Timer::Raft(raft::Timer::Election);
    cluster.expire(leader, election);
    cluster.settle();
    let mut forwarded = Vec::new();
    for ticket in 1..=3 {
        let operation = Operation::Write(ticket);
        cluster.submit(
            writer,
            Request {
                ticket,
                key: 'x',
                operation,
            },
        );
        forwarded.extend(cluster.in_flight.back().cloned());
        cluster.settle();
    }
    assert_eq!(cluster.outputs.len(), 3);
    let written = |cluster: &Cluster<_>| {
        let state: &log_based::State<char, u64> = cluster.state(leader).expect("it is up");
        state.server.log.last()
    };
    let before = written(&cluster);
    for late in forwarded {
        assert!(matches!(late.message, log_based::Message::Forward { .. }));
        cluster.deliver(late);
    }
    cluster.settle();
    assert_eq!(written(&cluster), before);
}

/// A backup that was away is sent the last write of each register, and not each write.
#[test]
fn a_backup_catches_up_with_the_last_write_of_each_register() {
    let mut cluster = Cluster::new(primary(Replication::Asynchronous, Reads::Any), 0);
    let away = ProcessId(1);
    cluster.crash(away);
    for ticket in 1..=10 {
        let operation = Operation::Write(ticket);
        let key = if ticket == 1 { 'x' } else { 'y' };
        cluster.submit(
            primary_backup::PRIMARY,
            Request {
                ticket,
                key,
                operation,
            },
        );
    }
    cluster.settle();
    cluster.restart(away);
    cluster.expire(primary_backup::PRIMARY, primary_backup::Timer::Replicate);
    // The primary asks how far the backup is, and sends the rest when it knows.
    cluster.settle();
    cluster.expire(primary_backup::PRIMARY, primary_backup::Timer::Replicate);
    let writes = cluster
        .in_flight
        .iter()
        .filter_map(|envelope| match &envelope.message {
            primary_backup::Message::Replicate { write, .. } if envelope.to == away => {
                Some(write.written.number)
            }
            _ => None,
        });
    assert_eq!(writes.collect::<Vec<_>>(), [1, 10]);
    cluster.settle();
    assert_eq!(cluster.timers(primary_backup::PRIMARY), []);
}

#[test]
fn a_write_is_acknowledged_after_one_round_to_the_backups() {
    let mut cluster = Cluster::new(primary(Replication::Synchronous, Reads::Primary), 0);
    let write = |ticket| Request {
        ticket,
        key: 'x',
        operation: Operation::Write(ticket),
    };
    for ticket in 1..=3 {
        cluster.submit(primary_backup::PRIMARY, write(ticket));
        // The write goes to the backups, and they respond.
        for _ in 0..2 {
            assert_eq!(cluster.outputs.len(), ticket as usize - 1);
            for _ in 0..cluster.in_flight.len() {
                cluster.deliver_next();
            }
        }
        assert_eq!(cluster.outputs.len(), ticket as usize);
    }
}

#[test]
fn whoever_has_no_replica_is_not_counted_in_a_quorum() {
    let mut cluster = Cluster::new(quorums(3, Tags::Queried, Repair::Awaited), 0);
    let [coordinator, other] = [3, 4].map(ProcessId);
    let ticket = 1;
    let write = Request {
        ticket,
        key: 'x',
        operation: Operation::Write(1),
    };
    cluster.submit(coordinator, write);
    let respond = |cluster: &mut Cluster<_>, from, message| {
        cluster.deliver(Envelope {
            from,
            to: coordinator,
            message,
        });
    };
    let latest = quorum::Message::Latest {
        ticket,
        version: None,
    };
    let stores = |cluster: &Cluster<_>| {
        let mut messages = cluster.in_flight.iter().map(|envelope| &envelope.message);
        messages.any(|message| matches!(message, quorum::Message::Store { .. }))
    };
    respond(&mut cluster, other, latest.clone());
    respond(&mut cluster, ProcessId(0), latest.clone());
    assert!(!stores(&cluster));
    respond(&mut cluster, ProcessId(1), latest);
    assert!(stores(&cluster));
    let stored = quorum::Message::Stored { ticket };
    respond(&mut cluster, other, stored.clone());
    respond(&mut cluster, ProcessId(0), stored.clone());
    assert_eq!(cluster.outputs.len(), 0);
    respond(&mut cluster, ProcessId(1), stored);
    assert_eq!(cluster.outputs.len(), 1);
    // Nor does it respond for one.
    cluster.in_flight.clear();
    let query = quorum::Message::Query { ticket, key: 'x' };
    respond(&mut cluster, other, query.clone());
    // Nor does a replica answer a process that does not exist.
    cluster.deliver(Envelope {
        from: ProcessId(5),
        to: ProcessId(0),
        message: query,
    });
    assert!(cluster.in_flight.is_empty());
}

#[test]
fn a_leader_forwards_the_requests_of_its_own_clients_to_nobody() {
    let mut cluster = Cluster::new(on_log(log_based::Reads::Newest), 0);
    let leader = ProcessId(0);
    cluster.expire(leader, log_based::Timer::Raft(raft::Timer::Election));
    cluster.settle();
    let read = Request {
        ticket: 1,
        key: 'x',
        operation: Operation::Read,
    };
    cluster.submit(leader, read);
    let mut messages = cluster.in_flight.iter().map(|envelope| &envelope.message);
    assert!(!messages.any(|message| matches!(message, log_based::Message::Forward { .. })));
    cluster.settle();
    assert_eq!(cluster.outputs.len(), 1);
}

#[test]
fn an_update_that_has_overtaken_others_is_applied_when_they_arrive() {
    let mut cluster = Cluster::new(by_operation::<Memory<u64>>(2), 0);
    let [writer, reader] = [0, 1].map(ProcessId);
    let request = |ticket, operation| Request {
        ticket,
        key: 'x',
        operation,
    };
    for ticket in 1..=3 {
        cluster.submit(writer, request(ticket, Operation::Write(ticket)));
    }
    // Each update is given to the reader before those that were sent earlier.
    let to_reader = |envelope: &Envelope<_>| envelope.to == reader;
    let mut updates: Vec<_> = cluster.in_flight.drain(..).filter(to_reader).collect();
    let first = updates.remove(0);
    let late = updates.into_iter().rev();
    for (ticket, updates, value) in [(4, late.collect(), None), (5, vec![first], Some(3))] {
        updates
            .into_iter()
            .for_each(|update| cluster.deliver(update));
        cluster.outputs.clear();
        cluster.submit(reader, request(ticket, Operation::Read));
        let response = Response::Value(value);
        assert_eq!(cluster.outputs, [(reader, Output { ticket, response })]);
    }
}

#[test]
fn a_backup_is_not_believed_to_have_writes_that_the_primary_has_not() {
    let mut cluster = Cluster::new(primary(Replication::Synchronous, Reads::Primary), 0);
    for backup in [1, 2] {
        cluster.deliver(Envelope {
            from: ProcessId(backup),
            to: primary_backup::PRIMARY,
            message: primary_backup::Message::Replicated { number: 9 },
        });
    }
    let write = Request {
        ticket: 1,
        key: 'x',
        operation: Operation::Write(1),
    };
    cluster.submit(primary_backup::PRIMARY, write);
    assert_eq!(cluster.outputs, []);
    // Nor does a process that is no backup take writes.
    let mut stray = cluster.in_flight.pop_front().expect("a write to a backup");
    stray.to = ProcessId(3);
    cluster.in_flight.clear();
    cluster.deliver(stray);
    assert!(cluster.in_flight.is_empty());
}

#[test]
fn an_update_of_a_process_that_does_not_exist_is_not_answered() {
    let mut cluster = Cluster::new(by_operation::<Memory<u64>>(2), 0);
    let write = Request {
        ticket: 1,
        key: 'x',
        operation: Operation::Write(1),
    };
    cluster.submit(ProcessId(0), write);
    let mut update = cluster.in_flight.pop_front().expect("an update");
    update.from = ProcessId(2);
    cluster.deliver(update);
    assert!(cluster.in_flight.is_empty());
}
