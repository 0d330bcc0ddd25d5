//! Directed tests of the replication protocols.

use quorate::cluster::{Cluster, Envelope};
use quorate::protocol::{ProcessId, Protocol};
use quorate::raft;
use quorate::replication::operation_based::{OperationBased, Register as Memory};
use quorate::replication::primary_backup::{self, PrimaryBackup, Reads, Replication};
use quorate::replication::quorum::{self, QuorumRegisters, Repair, Tags};
use quorate::replication::state_based::{self, StateBased};
use quorate::replication::t_connected::TConnected;
use quorate::replication::{Operation, Output, Request, Response, log_based};
use quorate_protocol_tests::{
    THREE, addressed, by_operation, on_log, primary, quorums, request_for, with_backups,
};

/// Writes the ticket as the value.
fn write<K>(ticket: u64, key: K) -> Request<K, u64> {
    request_for(ticket, key, Operation::Write(ticket))
}

fn read<K>(ticket: u64, key: K) -> Request<K, u64> {
    request_for(ticket, key, Operation::Read)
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
        let configuration = with_backups(3, 2, Replication::Asynchronous, Reads::Any);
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
    let (ticket, key) = (7, 'x');
    cluster.submit(last, write(ticket, key));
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
        cluster.submit(writer, write(ticket, ticket));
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
        cluster.submit(reader, read(objects.end() + key, key));
    }
    let read = cluster
        .outputs
        .iter()
        .map(|(_, output)| output.response.clone());
    assert!(read.eq(objects.map(|value| Response::Value(Some(value)))));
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
        let configuration =
            with_backups(processes, backups, Replication::Synchronous, Reads::Primary);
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
        cluster.submit(writer, write(ticket, 'x'));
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
        let key = if ticket == 1 { 'x' } else { 'y' };
        cluster.submit(primary_backup::PRIMARY, write(ticket, key));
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
    for ticket in 1..=3 {
        cluster.submit(primary_backup::PRIMARY, write(ticket, 'x'));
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
    cluster.submit(coordinator, write(ticket, 'x'));
    let respond = |cluster: &mut Cluster<_>, from, message| {
        cluster.deliver(addressed(from, coordinator, message));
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
    cluster.deliver(addressed(ProcessId(5), ProcessId(0), query));
    assert!(cluster.in_flight.is_empty());
}

#[test]
fn a_leader_forwards_the_requests_of_its_own_clients_to_nobody() {
    let mut cluster = Cluster::new(on_log(log_based::Reads::Newest), 0);
    let leader = ProcessId(0);
    cluster.expire(leader, log_based::Timer::Raft(raft::Timer::Election));
    cluster.settle();
    cluster.submit(leader, read(1, 'x'));
    let mut messages = cluster.in_flight.iter().map(|envelope| &envelope.message);
    assert!(!messages.any(|message| matches!(message, log_based::Message::Forward { .. })));
    cluster.settle();
    assert_eq!(cluster.outputs.len(), 1);
}

#[test]
fn an_update_that_has_overtaken_others_is_applied_when_they_arrive() {
    let mut cluster = Cluster::new(by_operation::<Memory<u64>>(2), 0);
    let [writer, reader] = [0, 1].map(ProcessId);
    for ticket in 1..=3 {
        cluster.submit(writer, write(ticket, 'x'));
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
        cluster.submit(reader, read(ticket, 'x'));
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
    cluster.submit(primary_backup::PRIMARY, write(1, 'x'));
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
    cluster.submit(ProcessId(0), write(1, 'x'));
    let mut update = cluster.in_flight.pop_front().expect("an update");
    update.from = ProcessId(2);
    cluster.deliver(update);
    assert!(cluster.in_flight.is_empty());
}
