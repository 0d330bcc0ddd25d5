//! Messages that no correct process sends, but a decoder accepts: numbers at their ends, strangers, lists cut short. What a
//! process makes of them is not claimed; it does not panic, and goes on.

use std::num::NonZeroU16;

use fastrand::Rng;
use proptest::prelude::*;
use quorate::atomic_commit::{self, COORDINATOR, TransactionId};
use quorate::cluster::{Cluster, Envelope};
use quorate::ledger::{self, Change, Ledger};
use quorate::multi_paxos::MultiPaxos;
use quorate::paxos::{self, Paxos, Quorums};
use quorate::protocol::{ProcessId, Protocol};
use quorate::raft::{self, ClientId, Limits, Origin, Proposal, Raft};
use quorate::registers::Registers;
use quorate::replication::log_based::{self, LogBased};
use quorate::replication::primary_backup::{PrimaryBackup, Reads, Replication};
use quorate::replication::quorum::{self, QuorumRegisters, Repair, Tags};
use quorate::replication::t_connected::TConnected;
use quorate::replication::{self, Operation, SetWrite};
use quorate::three_phase_commit::ThreePhaseCommit;
use quorate::two_phase_commit::TwoPhaseCommit;
use quorate_protocol_tests::{Sum, request_for, with_backups};
use serde_json::{Value, json};

/// Steps of one run.
const STEPS: usize = 400;

/// A cluster whose messages stay in flight, so that each may arrive any number of times.
struct Processes<P: Protocol> {
    cluster: Cluster<P>,
    random: Rng,
    /// How many strange messages were received.
    strange: usize,
}

impl<P: Protocol + Clone> Processes<P> {
    fn new(protocol: &P, seed: u64) -> Self {
        Self {
            cluster: Cluster::new(protocol.clone(), seed),
            random: Rng::with_seed(seed),
            strange: 0,
        }
    }

    fn anybody(&mut self) -> ProcessId {
        let processes = self.cluster.protocol().processes();
        ProcessId(self.random.u16(..) % u16::try_from(processes).unwrap())
    }

    /// Something happens.
    fn happen(&mut self, request: impl Fn(&mut Rng) -> (ProcessId, P::Request)) {
        let process = self.anybody();
        match self.random.u8(..10) {
            0 => {
                let (process, request) = request(&mut self.random);
                self.cluster.submit(process, request);
            }
            1 | 2 => {
                if let Some(timer) = self.random.choice(self.cluster.timers(process)) {
                    self.cluster.expire(process, timer);
                }
            }
            3 => {
                let state = self.cluster.state(process).expect("no process stays down");
                let durable = self.cluster.protocol().durable(state);
                assert_eq!(*self.cluster.disk(process), durable);
                self.cluster.restart(process);
            }
            4 | 5 => self.strange_message(process),
            _ => {
                if let Some(envelope) = self.random.choice(&self.cluster.in_flight).cloned()
                    && envelope.to.index() < self.cluster.protocol().processes()
                {
                    self.cluster.deliver(envelope);
                }
            }
        }
    }

    /// A message like one that was sent arrives, from anybody, at anybody.
    fn strange_message(&mut self, to: ProcessId) {
        let sent = self.random.choice(&self.cluster.in_flight);
        // JSON has no numbers of more than 64 bits.
        let value = sent.and_then(|sent| serde_json::to_value(&sent.message).ok());
        let Some(mut value) = value else {
            return;
        };
        for _ in 0..=self.random.u8(..3) {
            let places = places(&mut value);
            if let Some(place) = self.random.choice(places) {
                alter(place, &mut self.random);
            }
        }
        // What a decoder refuses does not arrive.
        if let Ok(message) = serde_json::from_value(value) {
            let from = match self.random.u8(..8) {
                0 => ProcessId(self.random.u16(..)),
                _ => self.anybody(),
            };
            self.strange += 1;
            self.cluster.deliver(Envelope { from, to, message });
        }
    }
}

/// All numbers and lists in a value.
fn places(value: &mut Value) -> Vec<&mut Value> {
    let is_list = |value: &Value| {
        value
            .as_array()
            .is_some_and(|list| list.iter().any(Value::is_number))
    };
    if value.is_number() || is_list(value) {
        return vec![value];
    }
    match value {
        Value::Array(list) => list.iter_mut().flat_map(places).collect(),
        Value::Object(map) => map.values_mut().flat_map(places).collect(),
        _ => Vec::new(),
    }
}

fn alter(place: &mut Value, random: &mut Rng) {
    match place {
        Value::Array(list) if list.is_empty() => {}
        Value::Array(list) => match random.u8(..4) {
            0 => drop(list.pop()),
            1 => list.extend(list.last().cloned()),
            2 => list.reverse(),
            _ => {
                let index = random.usize(..list.len());
                alter(&mut list[index], random);
            }
        },
        Value::Number(number) => {
            let number = number.as_u64().unwrap_or(0);
            *place = match random.u8(..8) {
                0 => json!(0),
                1 => json!(number.wrapping_add(1)),
                2 => json!(number.wrapping_sub(1)),
                3 => json!(u64::MAX),
                4 => json!(u64::MAX - 1),
                5 => json!(1_u64 << 63),
                6 => json!(1_u64 << random.u32(..63)),
                _ => json!(random.u64(..10)),
            };
        }
        _ => {}
    }
}

/// Runs from many seeds.
fn all_go_on<P: Protocol + Clone>(
    protocol: &P,
    request: impl Fn(&mut Rng) -> (ProcessId, P::Request),
) {
    let mut strange = 0;
    let config = ProptestConfig {
        failure_persistence: None,
        ..ProptestConfig::with_cases(2000)
    };
    let mut runner = proptest::test_runner::TestRunner::new(config);
    runner
        .run(&any::<u64>(), |seed| {
            let mut all = Processes::new(protocol, seed);
            (0..STEPS).for_each(|_| all.happen(&request));
            Ok(())
        })
        .unwrap();
    for seed in 0..10 {
        let mut all = Processes::new(protocol, seed);
        (0..STEPS).for_each(|_| all.happen(&request));
        strange += all.strange;
    }
    assert!(strange > STEPS / 10, "{strange} strange messages only");
}

fn atomic_commit(random: &mut Rng) -> (ProcessId, atomic_commit::Request) {
    use atomic_commit::Request;
    let transaction = TransactionId {
        epoch: random.u64(1..3),
        number: random.u64(1..3),
    };
    match random.u8(..5) {
        0 | 1 => (COORDINATOR, Request::Begin),
        2 => (
            COORDINATOR,
            Request::Commit {
                transaction,
                participants: [ProcessId(1), ProcessId(2)].into(),
            },
        ),
        3 if random.bool() => (ProcessId(random.u16(..3)), Request::Abandon(transaction)),
        3 => (ProcessId(random.u16(..3)), Request::Abort(transaction)),
        _ => (ProcessId(random.u16(1..3)), Request::Work(transaction)),
    }
}

#[test]
fn two_phase_commit_goes_on_whatever_arrives() {
    all_go_on(&TwoPhaseCommit::new(2).unwrap(), atomic_commit);
    let cooperative = TwoPhaseCommit::new(2).unwrap().cooperative(true);
    all_go_on(&cooperative, atomic_commit);
}

#[test]
fn three_phase_commit_goes_on_whatever_arrives() {
    all_go_on(&ThreePhaseCommit::new(2).unwrap(), atomic_commit);
}

#[test]
fn a_ledger_goes_on_whatever_arrives() {
    let two_phase = Ledger::new(TwoPhaseCommit::new(2).unwrap());
    all_go_on(&two_phase, transfer);
    let three_phase = Ledger::new(ThreePhaseCommit::new(2).unwrap());
    all_go_on(&three_phase, transfer);
}

fn transfer(random: &mut Rng) -> (ProcessId, ledger::Request) {
    let ticket = random.u64(..5);
    let account = |random: &mut Rng| random.lowercase().to_string();
    match random.u8(..4) {
        0 => {
            let account = account(random);
            let shard = ProcessId(random.u16(..3));
            (shard, ledger::Request::Balance { ticket, account })
        }
        _ => {
            let changes = (0..random.usize(1..4)).map(|_| Change {
                account: account(random),
                by: random.i64(-20..100),
            });
            let changes = changes.collect();
            (COORDINATOR, ledger::Request::Transfer { ticket, changes })
        }
    }
}

#[test]
fn paxos_goes_on_whatever_arrives() {
    let protocol = Paxos::<u64>::new(2, 1, Quorums::majorities(3).unwrap()).unwrap();
    all_go_on(&protocol, |random| {
        let proposer = ProcessId(random.u16(..2));
        (proposer, paxos::Request::Propose(random.u64(..)))
    });
}

#[test]
fn registers_go_on_whatever_arrives() {
    let protocol = Registers::<char, u64>::new(3).unwrap();
    all_go_on(&protocol, |random| {
        let node = ProcessId(random.u16(..3));
        // None is used twice.
        let ticket = random.u64(..);
        let request = replication::Request {
            ticket,
            key: random.choice(['a', 'b']).unwrap(),
            operation: match random.u8(..3) {
                0 => Operation::Read,
                _ => Operation::Write(random.u64(..)),
            },
        };
        (node, request)
    });
}

/// A read or a write of a replicated register, at one of 4 processes.
fn replicated(random: &mut Rng) -> (ProcessId, replication::Request<u64, u64>) {
    of_objects(random, |random| random.u64(..))
}

/// A read or a write of a replicated object, at one of 4 processes.
fn of_objects<W>(
    random: &mut Rng,
    write: impl Fn(&mut Rng) -> W,
) -> (ProcessId, replication::Request<u64, W>) {
    let operation = match random.bool() {
        true => Operation::Read,
        false => Operation::Write(write(random)),
    };
    let request = request_for(random.u64(..), random.u64(..2), operation);
    (ProcessId(random.u16(..4)), request)
}

#[test]
fn quorum_registers_go_on_whatever_arrives() {
    for (tags, repair) in [
        (Tags::Queried, Repair::Awaited),
        (Tags::Clock, Repair::Background),
    ] {
        let configuration = quorum::Configuration {
            coordinators: 1,
            tags,
            repair,
            hands_off: tags == Tags::Clock,
            ..quorum::Configuration::linearizable(3)
        };
        all_go_on(&QuorumRegisters::new(configuration).unwrap(), replicated);
    }
}

#[test]
fn a_primary_and_its_backups_go_on_whatever_arrives() {
    for (replication, reads) in [
        (Replication::Synchronous, Reads::Any),
        (Replication::Asynchronous, Reads::Primary),
    ] {
        let configuration = with_backups(4, 2, replication, reads);
        all_go_on(&PrimaryBackup::new(configuration).unwrap(), replicated);
    }
}

#[test]
fn a_centre_and_the_processes_around_it_go_on_whatever_arrives() {
    all_go_on(&TConnected::new(FOUR), replicated);
}

#[test]
fn registers_on_a_log_go_on_whatever_arrives() {
    for reads in [log_based::Reads::Newest, log_based::Reads::Local] {
        let configuration = log_based::Configuration {
            processes: 4,
            reads,
            entries_max: 2,
        };
        all_go_on(&LogBased::new(configuration).unwrap(), replicated);
    }
}

/// An addition to a set, or a removal.
fn of_sets(random: &mut Rng) -> (ProcessId, replication::Request<u64, SetWrite<u64>>) {
    of_objects(random, |random| match random.bool() {
        true => SetWrite::Add(random.u64(..3)),
        false => SetWrite::Remove(random.u64(..3)),
    })
}

const FOUR: NonZeroU16 = NonZeroU16::new(4).unwrap();

#[test]
fn objects_by_operation_go_on_whatever_arrives() {
    use replication::operation_based::{
        LastWriterWins, ObservedRemoveSet, OperationBased, Register,
    };
    all_go_on(&OperationBased::<u64, Register<u64>>::new(FOUR), replicated);
    all_go_on(
        &OperationBased::<u64, LastWriterWins<u64>>::new(FOUR),
        replicated,
    );
    all_go_on(
        &OperationBased::<u64, ObservedRemoveSet<u64>>::new(FOUR),
        of_sets,
    );
}

#[test]
fn merged_objects_go_on_whatever_arrives() {
    use replication::state_based::{Counter, LastWriterWins, ObservedRemoveSet, StateBased};
    all_go_on(&StateBased::<u64, Counter>::new(FOUR), |random| {
        of_objects(random, |random| random.i64(..))
    });
    all_go_on(
        &StateBased::<u64, LastWriterWins<u64>>::new(FOUR),
        replicated,
    );
    all_go_on(
        &StateBased::<u64, ObservedRemoveSet<u64>>::new(FOUR),
        of_sets,
    );
}

#[test]
fn raft_goes_on_whatever_arrives() {
    let protocol = Raft::<Sum>::new(3, Limits::default()).unwrap();
    all_go_on(&protocol, of_log);
}

#[test]
fn multi_paxos_goes_on_whatever_arrives() {
    let protocol = MultiPaxos::<Sum>::new(3, Limits::default()).unwrap();
    all_go_on(&protocol, of_log);
    let extensions = quorate::multi_paxos::Extensions {
        pre_vote: true,
        check_quorum: Some(FOUR),
        ..Default::default()
    };
    all_go_on(&protocol.with_extensions(extensions), of_log);
}

fn of_log(random: &mut Rng) -> (ProcessId, raft::Request<Sum>) {
    let server = ProcessId(random.u16(..3));
    let client = ClientId([random.u8(..2); 16]);
    let origin = Origin {
        client,
        session: random.u64(..5),
        sequence: random.u64(..5),
    };
    let command = Proposal::Command {
        origin: Some(origin),
        command: random.u64(..),
    };
    let ticket = random.u64(..5);
    let request = match random.u8(..4) {
        0 => raft::Request::Compact,
        1 => raft::Request::Read(vec![(ticket, ())]),
        2 => raft::Request::Propose(vec![Proposal::OpenSession { client, ticket }]),
        _ => raft::Request::Propose(vec![command]),
    };
    (server, request)
}
