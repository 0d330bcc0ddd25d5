//! A single forged message with an extreme number stops no cluster: afterwards it elects a leader, if it has one, and a write succeeds.
//! Of replicated objects, all processes then read what each of them writes. In one run of four, all processes restart in between.

use std::collections::{BTreeSet, HashSet};
use std::mem::discriminant;
use std::num::NonZeroU16;
use std::ops::Range;

use fastrand::Rng;
use quorate::atomic_commit::{COORDINATOR, Decision};
use quorate::cluster::{Cluster, Envelope, Event, Weights};
use quorate::ledger::{self, Change, Ledger};
use quorate::multi_paxos::MultiPaxos;
use quorate::paxos::{self, Paxos, Quorums};
use quorate::protocol::{ProcessId, Protocol};
use quorate::raft::{self, ClientId, Extensions, Limits, Proposal, Raft, Register};
use quorate::registers::Registers;
use quorate::replication::log_based::{self, LogBased};
use quorate::replication::operation_based::{self, OperationBased};
use quorate::replication::primary_backup::{self, PrimaryBackup, Reads, Replication};
use quorate::replication::quorum::{self, QuorumRegisters};
use quorate::replication::state_based::{LastWriterWins, StateBased};
use quorate::replication::t_connected::TConnected;
use quorate::replication::{self, Operation, Response};
use quorate::three_phase_commit::ThreePhaseCommit;
use quorate::two_phase_commit::TwoPhaseCommit;
use quorate_protocol_tests::request_for;
use serde_json::{Value, json};

/// Runs of each protocol, each with one forged message.
const RUNS: u64 = 10_000;
/// Events before the forged message, at most.
const EVENTS_MAX: usize = 120;
/// Events from one request to the next.
const REQUEST_EVERY: usize = 8;
/// Turns of the processes' timers within which a write must succeed.
const TURNS: u64 = 60;
/// The ticket of the first write after the forged message.
const AFTERWARDS: u64 = 1000;
/// The tickets of one turn.
const TICKETS_OF_TURN: u64 = 100;

const EXTREMES: [u64; 11] = [
    u64::MAX,
    1 << 63,
    (1 << 62) + 1,
    1 << 62,
    (1 << 62) - 1,
    1 << 61,
    // A process that has come to 5 believes it, one that has come to 4 does not.
    (1 << 48) + 5,
    // The same of a snapshot in the first term.
    (1 << 48) + (1 << 24) + 2,
    1 << 48,
    1 << 40,
    1 << 33,
];

/// All numbers in a value.
fn numbers(value: &mut Value) -> Vec<&mut Value> {
    match value {
        Value::Number(_) => vec![value],
        Value::Array(list) => list.iter_mut().flat_map(numbers).collect(),
        Value::Object(map) => map.values_mut().flat_map(numbers).collect(),
        _ => Vec::new(),
    }
}

/// The message with another number in one place. Nothing if it has no numbers, or is none then.
fn forged<P: Protocol>(message: &P::Message, random: &mut Rng) -> Option<P::Message> {
    let mut value = serde_json::to_value(message).expect("a message is data");
    *random.choice(numbers(&mut value))? = json!(random.choice(EXTREMES)?);
    serde_json::from_value(value).ok()
}

/// The name of a message's variant.
fn kind(message: &impl serde::Serialize) -> String {
    match serde_json::to_value(message).expect("a message is data") {
        Value::Object(variant) => variant.keys().cloned().collect(),
        other => other.to_string(),
    }
}

/// Whether a cluster serves when messages arrive, and timers expire, one process after the other.
fn serves<P: Protocol>(
    cluster: &mut Cluster<P>,
    is_served: &impl Fn(&mut Cluster<P>, u64) -> bool,
) -> bool {
    let processes: Vec<ProcessId> = cluster.ids().collect();
    let turns = processes.iter().cycle().zip(0..TURNS);
    turns.into_iter().any(|(process, turn)| {
        cluster.settle();
        for timer in cluster.timers(*process) {
            if cluster.timers(*process).contains(&timer) {
                cluster.expire(*process, timer);
            }
        }
        cluster.settle();
        cluster.outputs.clear();
        is_served(cluster, AFTERWARDS + turn * TICKETS_OF_TURN)
    })
}

/// `write` is the write of this ticket at a process that takes writes, and `written` the ticket of a write that has succeeded.
fn one_forged_number_stops_nobody<P: Protocol>(
    protocol: impl Fn() -> P,
    write: impl Fn(ProcessId, u64) -> Option<P::Request>,
    written: impl Fn(&P::Output) -> Option<u64>,
) {
    writes_after_a_forged_number(|seed| Cluster::new(protocol(), seed), write, written);
}

/// The same, in runs that begin with the cluster of their seed. Returns the kinds of messages that were forged.
fn writes_after_a_forged_number<P: Protocol>(
    cluster: impl Fn(u64) -> Cluster<P>,
    write: impl Fn(ProcessId, u64) -> Option<P::Request>,
    written: impl Fn(&P::Output) -> Option<u64>,
) -> BTreeSet<String> {
    let is_served = |cluster: &mut Cluster<P>, ticket| {
        for process in cluster.ids() {
            if let Some(write) = write(process, ticket) {
                cluster.submit(process, write);
            }
        }
        cluster.settle();
        let mut tickets = cluster
            .outputs
            .iter()
            .filter_map(|(_, output)| written(output));
        tickets.any(|ticket| ticket >= AFTERWARDS)
    };
    serve_after_a_forged_number(0..RUNS, cluster, &write, is_served)
}

/// `is_served` says whether what clients request with tickets from this one on succeeds. Returns the kinds of messages that were forged.
fn serve_after_a_forged_number<P: Protocol>(
    seeds: Range<u64>,
    cluster: impl Fn(u64) -> Cluster<P>,
    write: impl Fn(ProcessId, u64) -> Option<P::Request>,
    is_served: impl Fn(&mut Cluster<P>, u64) -> bool,
) -> BTreeSet<String> {
    let weights = Weights {
        crash: 0,
        restart: 0,
        ..Weights::default()
    };
    let (mut runs, mut kinds) = (0, BTreeSet::new());
    let runs_min = (seeds.end - seeds.start) / 4;
    for seed in seeds {
        let mut random = Rng::with_seed(seed);
        let mut cluster = cluster(seed);
        let processes: Vec<ProcessId> = cluster.ids().collect();
        let mut sent = Vec::new();
        // Often few: later, much is decided.
        let events_max = random.usize(1..EVENTS_MAX);
        for event in 0..random.usize(..events_max) {
            let process = random.choice(&processes).expect("there are some");
            let write = write(*process, event as u64).filter(|_| event % REQUEST_EVERY == 0);
            if let Some(write) = write {
                cluster.submit(*process, write);
            }
            if let Some(Event::Delivered(envelope)) = cluster.happen(&weights) {
                sent.push(envelope);
            }
        }
        // Also of what is still on its way: the forged message may come first.
        sent.extend(cluster.in_flight.iter().cloned());
        // Rare kinds are forged as often as others.
        random.shuffle(&mut sent);
        let mut seen = HashSet::new();
        sent.retain(|envelope| seen.insert(discriminant(&envelope.message)));
        let Some(Envelope { from, message, .. }) = random.choice(&sent) else {
            continue;
        };
        let Some(message) = forged::<P>(message, &mut random) else {
            continue;
        };
        runs += 1;
        kinds.insert(kind(&message));
        let to = *random.choice(&processes).expect("there are some");
        let from = *from;
        let text = format!("seed {seed}: {message:?} from {from:?} to {to:?}\n{cluster:?}");
        cluster.deliver(Envelope { from, to, message });
        if seed % 4 == 0 {
            cluster.settle();
            for process in processes {
                cluster.crash(process);
                cluster.restart(process);
            }
        }
        assert!(serves(&mut cluster, &is_served), "{text}\nthen {cluster:?}");
    }
    assert!(runs > runs_min, "{runs} runs with a forged message only");
    kinds
}

fn open(_: ProcessId, ticket: u64) -> Option<raft::Request<Register>> {
    let client = ClientId([7; 16]);
    Some(raft::Request::Propose(vec![Proposal::OpenSession {
        client,
        ticket,
    }]))
}

fn opened(output: &raft::Output<Register>) -> Option<u64> {
    match output {
        raft::Output::Opened { ticket, .. } => Some(*ticket),
        _ => None,
    }
}

#[test]
fn raft_elects_and_writes() {
    let raft = || Raft::new(3, Limits::default()).unwrap();
    one_forged_number_stops_nobody(raft, open, opened);
    let heartbeats = NonZeroU16::new(12).unwrap();
    let extended = || raft().with_extensions(Extensions::standard(heartbeats));
    one_forged_number_stops_nobody(extended, open, opened);
}

#[test]
fn raft_elects_and_writes_whichever_of_its_messages_is_forged() {
    let limits = Limits {
        // A follower that lags is sent the snapshot.
        tail_bytes_max: 0,
        ..Limits::default()
    };
    let extensions = Extensions::standard(NonZeroU16::new(12).unwrap());
    let raft = || {
        Raft::new(3, limits.clone())
            .unwrap()
            .with_extensions(extensions)
    };
    let request = |process, ticket| match ticket / REQUEST_EVERY as u64 % 5 {
        _ if ticket >= AFTERWARDS => open(process, ticket),
        0 => open(process, ticket),
        1 => Some(raft::Request::Transfer(None)),
        _ => Some(raft::Request::Compact),
    };
    let lagging = |seed| {
        let mut cluster = Cluster::new(raft(), seed);
        let (leader, lags) = (ProcessId(0), ProcessId(2));
        cluster.crash(lags);
        cluster.expire(ProcessId(1), raft::Timer::Election);
        cluster.in_flight.clear();
        cluster.expire(leader, raft::Timer::Election);
        cluster.settle();
        // The snapshot has one chunk, or several.
        let write = Proposal::Command {
            origin: None,
            command: 1,
        };
        cluster.submit(
            leader,
            raft::Request::Propose(vec![write; seed as usize % 3]),
        );
        cluster.settle();
        cluster.submit(leader, raft::Request::Compact);
        cluster.settle();
        cluster.restart(lags);
        cluster.expire(leader, raft::Timer::Heartbeat);
        cluster
    };
    let kinds = writes_after_a_forged_number(lagging, request, opened);
    // The error lists all variants.
    let all = serde_json::from_value::<raft::Message<Register>>(json!("?")).unwrap_err();
    for kind in all.to_string().split('`').skip(3).step_by(2) {
        assert!(kinds.contains(kind), "no {kind} among {kinds:?}");
    }
}

#[test]
fn multi_paxos_elects_and_writes() {
    let plain = || MultiPaxos::<Register>::new(3, Limits::default()).unwrap();
    let extended = || {
        plain().with_extensions(quorate::multi_paxos::Extensions {
            pre_vote: true,
            check_quorum: NonZeroU16::new(12),
            ..Default::default()
        })
    };
    let request = |process, ticket| match ticket / REQUEST_EVERY as u64 % 3 {
        2 if ticket < AFTERWARDS => Some(raft::Request::Compact),
        _ => open(process, ticket),
    };
    one_forged_number_stops_nobody(plain, request, |output| opened(&output.clone().into()));
    one_forged_number_stops_nobody(extended, request, |output| opened(&output.clone().into()));
}

#[test]
fn paxos_chooses_a_value() {
    let paxos = || Paxos::new(2, 1, Quorums::majorities(3).unwrap()).unwrap();
    one_forged_number_stops_nobody(
        paxos,
        |process, ticket| (process.0 < 2).then_some(paxos::Request::Propose(ticket)),
        |output| match output {
            // Also of an earlier proposal: the value is chosen for good.
            paxos::Output::Chosen(_) => Some(AFTERWARDS),
            paxos::Output::Refused(_) => None,
        },
    );
}

#[test]
fn registers_are_written() {
    one_forged_number_stops_nobody(
        || Registers::<u64, u64>::new(3).unwrap(),
        |_, ticket| Some(request_for(ticket, ticket, Operation::Write(ticket))),
        |output| Some(output.ticket),
    );
}

fn transfer(process: ProcessId, ticket: u64) -> Option<ledger::Request> {
    let deposit = |number| Change {
        account: format!("{ticket}.{number}"),
        by: 1,
    };
    let changes = (0..4).map(deposit).collect();
    (process == COORDINATOR).then_some(ledger::Request::Transfer { ticket, changes })
}

fn transferred(output: &ledger::Output) -> Option<u64> {
    match output {
        ledger::Output::Finished {
            ticket,
            decision: Decision::Commit,
            ..
        } => Some(*ticket),
        _ => None,
    }
}

#[test]
fn a_ledger_transfers() {
    let two_phase = || Ledger::new(TwoPhaseCommit::new(2).unwrap());
    one_forged_number_stops_nobody(two_phase, transfer, transferred);
    let three_phase = || Ledger::new(ThreePhaseCommit::new(2).unwrap());
    one_forged_number_stops_nobody(three_phase, transfer, transferred);
}

fn request(ticket: u64, operation: Operation<u64>) -> replication::Request<u64, u64> {
    request_for(ticket, 1, operation)
}

/// All processes read what each of them writes, although there was one forged number; and what one of them writes if no other does.
fn all_read_what_each_writes<P>(protocol: impl Fn() -> P)
where
    P: Protocol<
            Request = replication::Request<u64, u64>,
            Output = replication::Output<Option<u64>>,
        >,
{
    let half = RUNS / 2;
    all_read_what_is_written(0..RUNS, &protocol, |_| true);
    let ids: Vec<ProcessId> = Cluster::new(protocol(), 0).ids().collect();
    let each = half / ids.len() as u64;
    for writer in ids {
        let first = half + u64::from(writer.0) * each;
        all_read_what_is_written(first..first + each, &protocol, |process| process == writer);
    }
}

/// The same, if these processes write.
fn all_read_what_is_written<P>(
    seeds: Range<u64>,
    protocol: impl Fn() -> P,
    writes: impl Fn(ProcessId) -> bool,
) where
    P: Protocol<
            Request = replication::Request<u64, u64>,
            Output = replication::Output<Option<u64>>,
        >,
{
    let is_served = |cluster: &mut Cluster<P>, first: u64| {
        let processes: Vec<ProcessId> = cluster.ids().collect();
        let mut tickets = first..first + TICKETS_OF_TURN;
        let mut next = || tickets.next().expect("a turn has enough tickets");
        let mut is_read_by_all = |writer: &ProcessId| {
            let value = next();
            cluster.submit(*writer, request(value, Operation::Write(value)));
            cluster.settle();
            processes.iter().all(|reader| {
                let ticket = next();
                cluster.submit(*reader, request(ticket, Operation::Read));
                cluster.settle();
                let response = Response::Value(Some(value));
                let output = replication::Output { ticket, response };
                cluster.outputs.contains(&(*reader, output))
            })
        };
        // All writers write in each turn: what one of them writes may be what another one needs.
        let writers = processes.iter().filter(|process| writes(**process));
        let are_read: Vec<bool> = writers.map(&mut is_read_by_all).collect();
        are_read.iter().all(|is_read| *is_read)
    };
    let write =
        |process, ticket| writes(process).then_some(request(ticket, Operation::Write(ticket)));
    serve_after_a_forged_number(
        seeds,
        |seed| Cluster::new(protocol(), seed),
        write,
        is_served,
    );
}

#[test]
fn a_primary_and_its_backups_are_written() {
    let configuration = primary_backup::Configuration {
        processes: 3,
        backups: 2,
        replication: Replication::Synchronous,
        // A backup believes whatever number its primary says.
        reads: Reads::Primary,
    };
    all_read_what_each_writes(|| PrimaryBackup::new(configuration).unwrap());
}

#[test]
fn registers_at_quorums_are_written() {
    let linearizable = quorum::Configuration::linearizable(3);
    all_read_what_each_writes(|| QuorumRegisters::new(linearizable).unwrap());
    let handed_off = quorum::Configuration {
        coordinators: 1,
        hands_off: true,
        ..linearizable
    };
    all_read_what_each_writes(|| QuorumRegisters::new(handed_off).unwrap());
    let clocks = quorum::Configuration {
        tags: quorum::Tags::Clock,
        ..linearizable
    };
    all_read_what_each_writes(|| QuorumRegisters::new(clocks).unwrap());
}

#[test]
fn registers_of_a_centre_are_written() {
    let three = NonZeroU16::new(3).unwrap();
    // If one process alone writes, others may keep a forged version whose numbers are plausible: they take it for a newer one.
    all_read_what_is_written(0..RUNS, || TConnected::new(three), |_| true);
}

#[test]
fn registers_on_a_log_are_written() {
    let configuration = log_based::Configuration {
        processes: 3,
        reads: log_based::Reads::Newest,
        entries_max: 2,
    };
    all_read_what_each_writes(|| LogBased::new(configuration).unwrap());
}

#[test]
fn objects_by_operation_are_written() {
    let three = NonZeroU16::new(3).unwrap();
    all_read_what_each_writes(|| {
        OperationBased::<u64, operation_based::LastWriterWins<u64>>::new(three)
    });
}

#[test]
fn merged_objects_are_written() {
    let three = NonZeroU16::new(3).unwrap();
    all_read_what_each_writes(|| StateBased::<u64, LastWriterWins<u64>>::new(three));
}
