//! A server compares a snapshot's sessions with its own before it installs the snapshot.

use itertools::iproduct;
use quorate::cluster::Cluster;
use quorate::multi_paxos::MultiPaxos;
use quorate::protocol::ProcessId;
use quorate::raft::Raft;
use quorate::replicated_log::{
    Alarm, ClientId, Limits, Origin, Output, Proposal, Register, Request, Timer,
};

use super::{
    A, B, C, Log, alarms, assert_stops_unchanged, common_history, exchange, restart_and_elect,
    settle, write,
};

/// Opens a session, and returns the origin of its first command.
fn open<P: Log>(cluster: &mut Cluster<P>, among: &[ProcessId], client: u8) -> Origin {
    let (client, ticket) = (ClientId([client; 16]), 0);
    let proposal = Proposal::OpenSession { client, ticket };
    cluster.submit(among[0], Request::Propose(vec![proposal]));
    settle(cluster, among);
    let mut outputs = cluster.outputs.iter().rev();
    let session = outputs.find_map(|(_, output)| match output.clone().into() {
        Output::Opened { session, .. } => Some(session),
        _ => None,
    });
    Origin {
        client,
        session: session.unwrap(),
        sequence: 1,
    }
}

fn execute<P: Log>(cluster: &mut Cluster<P>, among: &[ProcessId], origin: Origin, sequence: u64) {
    let origin = Some(Origin { sequence, ..origin });
    let proposal = Proposal::Command { origin, command: 9 };
    cluster.submit(among[0], Request::Propose(vec![proposal]));
    settle(cluster, among);
}

/// Lets B and C write beyond the end of A's log, and compact their logs.
fn outrun<P: Log>(cluster: &mut Cluster<P>) {
    for command in 200..210 {
        write(cluster, &[B, C], command);
    }
    for server in [B, C] {
        cluster.submit(server, Request::Compact);
    }
    settle(cluster, &[B, C]);
    restart_and_elect(cluster, &[B, C]);
}

#[derive(Clone, Copy, Debug)]
enum Conflict {
    UnknownSession,
    OtherClient,
    LowerSequence,
    OtherUse,
    OtherSequenceAtTheSameIndex,
}

fn diverged<P: Log>(conflict: Conflict) -> [Cluster<P>; 2] {
    let [mut first, mut second] = [(); 2].map(|()| common_history::<P>(Limits::default()));
    let common = open(&mut first, &[A, B, C], 1);
    open(&mut second, &[A, B, C], 1);
    // Raft's new leader takes an index for its no-op, so A needs an election too.
    restart_and_elect(&mut first, &[A, B]);
    restart_and_elect(&mut second, &[C, B]);
    let elected = open(&mut first, &[A, B], 1);
    assert_eq!(open(&mut second, &[C, B], 1), elected);
    match conflict {
        Conflict::UnknownSession => {
            write(&mut first, &[A, B], 3);
            open(&mut second, &[C, B], 2);
        }
        Conflict::OtherClient => {
            open(&mut first, &[A, B], 2);
            open(&mut second, &[C, B], 3);
        }
        Conflict::LowerSequence => {
            execute(&mut first, &[A, B], common, 2);
            write(&mut second, &[C, B], 3);
            execute(&mut second, &[C, B], common, 1);
        }
        Conflict::OtherUse => {
            write(&mut first, &[A, B], 3);
            execute(&mut first, &[A, B], common, 1);
            execute(&mut second, &[C, B], common, 1);
        }
        Conflict::OtherSequenceAtTheSameIndex => {
            execute(&mut first, &[A, B], common, 1);
            execute(&mut second, &[C, B], common, 2);
        }
    }
    for _ in 0..2 {
        restart_and_elect(&mut second, &[B, C]);
    }
    outrun(&mut second);
    [first, second]
}

const CONFLICTS: [Conflict; 5] = [
    Conflict::UnknownSession,
    Conflict::OtherClient,
    Conflict::LowerSequence,
    Conflict::OtherUse,
    Conflict::OtherSequenceAtTheSameIndex,
];

#[test]
fn a_follower_stops_before_it_installs_a_snapshot_of_another_history() {
    for conflict in CONFLICTS {
        let case = format!("{conflict:?}");
        assert_stops_unchanged(diverged::<Raft<Register>>(conflict), &case);
        assert_stops_unchanged(diverged::<MultiPaxos<Register>>(conflict), &case);
    }
}

#[test]
fn a_candidate_of_multi_paxos_stops_before_it_installs_a_snapshot_of_another_history() {
    for conflict in CONFLICTS {
        let [mut first, mut second] = diverged::<MultiPaxos<Register>>(conflict);
        second.expire(C, Timer::Election);
        second.expire(C, Timer::Election);
        second.in_flight.clear();
        // The first campaigns only teach A the current ballot.
        for _ in 0..4 {
            if first.timers(A).contains(&Timer::Election) {
                first.expire(A, Timer::Election);
            } else if first.timers(A).contains(&Timer::Heartbeat) {
                first.expire(A, Timer::Heartbeat);
            }
            exchange((&mut first, A), (&mut second, C));
        }
        let raised = alarms(&first);
        let is_contradicted = matches!(raised[..], [(A, Alarm::Contradicted { .. })]);
        assert!(is_contradicted, "{conflict:?}: {raised:?}");
        assert!(first.disk(A).snapshot.is_none(), "{conflict:?}");
    }
}

fn a_lagging_follower_installs<P: Log>() {
    for (known, missed, sessions_max) in iproduct!(0..6, 0..12, [2, 100]) {
        let limits = Limits {
            sessions_max,
            ..Limits::default()
        };
        let mut cluster = common_history::<P>(limits);
        let mut chance = fastrand::Rng::with_seed(known * 12 + missed);
        let mut origins = vec![open(&mut cluster, &[A, B, C], 0)];
        for step in 0..known + missed {
            let among: &[_] = if step < known { &[A, B, C] } else { &[B, C] };
            if step == known {
                restart_and_elect(&mut cluster, among);
            }
            if chance.bool() {
                origins.push(open(&mut cluster, among, chance.u8(..3)));
            } else {
                let origin = *chance.choice(&origins).unwrap();
                execute(&mut cluster, among, origin, chance.u64(1..4));
            }
        }
        restart_and_elect(&mut cluster, &[B, C]);
        outrun(&mut cluster);
        cluster.expire(B, Timer::Heartbeat);
        cluster.settle();
        let case = format!("{known} known, {missed} missed, {sessions_max} sessions");
        assert_eq!(alarms(&cluster), [], "{case}");
        let applied = |server| P::applied(cluster.state(server).unwrap());
        assert_eq!(applied(A), applied(B), "{case}");
    }
}

#[test]
fn later_uses_retries_and_evictions_in_a_snapshot_of_the_same_history_raise_no_alarm() {
    a_lagging_follower_installs::<Raft<Register>>();
    a_lagging_follower_installs::<MultiPaxos<Register>>();
}
