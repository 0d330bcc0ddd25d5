//! The alarms of both logs. Two clusters share the beginning of their history, so each server of
//! one is an older or a diverged copy of the same server in the other.

use itertools::iproduct;
use quorate::cluster::Cluster;
use quorate::multi_paxos::MultiPaxos;
use quorate::protocol::{ProcessId, Protocol};
use quorate::raft::{Message, Raft, StateMachine};
use quorate::replicated_log::{
    Alarm, ENTRY_BYTES, Limits, Output, Proposal, Register, Request, Timer,
};

use crate::setters::LimitsSetters;

mod resent_values;
mod snapshots;

const A: ProcessId = ProcessId(0);
const B: ProcessId = ProcessId(1);
const C: ProcessId = ProcessId(2);

trait Log:
    Protocol<Timer = Timer, Request = Request<Register>, Output: Into<Output<Register>>> + Sized
{
    fn with(limits: Limits) -> Self;
    fn applied(state: &Self::State) -> Vec<u8>;
    fn logged(disk: &Self::Durable) -> String;
}

impl Log for Raft<Register> {
    fn with(limits: Limits) -> Self {
        Self::new(3, limits).unwrap().deployed(&Default::default())
    }

    fn applied(state: &Self::State) -> Vec<u8> {
        state.applied.machine.0.clone()
    }

    fn logged(disk: &Self::Durable) -> String {
        format!("{:?} {:?}", disk.log, disk.snapshot)
    }
}

impl Log for MultiPaxos<Register> {
    fn with(limits: Limits) -> Self {
        Self::new(3, limits).unwrap().deployed(&Default::default())
    }

    fn applied(state: &Self::State) -> Vec<u8> {
        state.applied.machine.0.clone()
    }

    fn logged(disk: &Self::Durable) -> String {
        format!("{:?} {:?}", disk.log, disk.snapshot)
    }
}

/// Delivers the messages among these servers, and loses all others.
fn settle<P: Protocol>(cluster: &mut Cluster<P>, among: &[ProcessId]) {
    while let Some(envelope) = cluster.in_flight.pop_front() {
        if among.contains(&envelope.to) {
            cluster.deliver(envelope);
        }
    }
}

fn write<P: Log>(cluster: &mut Cluster<P>, among: &[ProcessId], command: u8) {
    let origin = None;
    let request = Request::Propose(vec![Proposal::Command { origin, command }]);
    cluster.submit(among[0], request);
    settle(cluster, among);
    let applied = P::applied(cluster.state(among[0]).unwrap());
    assert_eq!(applied.last(), Some(&command));
}

fn restart_and_elect<P: Protocol<Timer = Timer>>(cluster: &mut Cluster<P>, among: &[ProcessId]) {
    for server in among {
        cluster.crash(*server);
        cluster.restart(*server);
    }
    // A voter whose own campaign has failed also supports a candidate that is far behind.
    for voter in &among[1..] {
        cluster.expire(*voter, Timer::Election);
        cluster.expire(*voter, Timer::Election);
    }
    cluster.in_flight.clear();
    cluster.expire(among[0], Timer::Election);
    settle(cluster, among);
}

/// A cluster in which A leads, and all servers have the first command.
fn common_history<P: Log>(limits: Limits) -> Cluster<P> {
    let mut cluster = Cluster::new(P::with(limits), 0);
    restart_and_elect(&mut cluster, &[A, B, C]);
    write(&mut cluster, &[A, B, C], 1);
    cluster
}

/// Lets `leader` of one cluster exchange messages with `follower` of the other.
fn exchange<P: Protocol>(
    (leading, leader): (&mut Cluster<P>, ProcessId),
    (following, follower): (&mut Cluster<P>, ProcessId),
) {
    loop {
        leading.in_flight.retain(|it| it.to == follower);
        following.in_flight.retain(|it| it.to == leader);
        if let Some(envelope) = following.in_flight.pop_front() {
            leading.deliver(envelope);
        } else if let Some(envelope) = leading.in_flight.pop_front() {
            following.deliver(envelope);
        } else {
            return;
        }
    }
}

fn alarms<P: Log>(cluster: &Cluster<P>) -> Vec<(ProcessId, Alarm)> {
    let mut alarms = Vec::new();
    for (server, output) in cluster.outputs.clone() {
        if let Output::Alarm(alarm) = output.into() {
            alarms.push((server, alarm));
        }
    }
    alarms
}

/// A has committed `own` more commands with the original B. Its older copy has committed `others`
/// with C, after as many `elections`. Nothing that they sent to A meanwhile has arrived.
fn diverged<P: Log>(limits: Limits, own: u8, others: u8, elections: u8) -> [Cluster<P>; 2] {
    let [mut first, mut second] = [limits.clone(), limits].map(common_history::<P>);
    for command in 0..own {
        write(&mut first, &[A, B], 100 + command);
    }
    restart_and_elect(&mut second, &[B, C]);
    for command in 0..others {
        write(&mut second, &[B, C], 200 + command);
    }
    for _ in 1..elections {
        restart_and_elect(&mut second, &[B, C]);
    }
    [first, second]
}

fn assert_stops_unchanged<P: Log>([mut first, mut second]: [Cluster<P>; 2], case: &str) {
    let kept = |it: &Cluster<P>| (P::logged(it.disk(A)), P::applied(it.state(A).unwrap()));
    let before = kept(&first);
    second.expire(B, Timer::Heartbeat);
    exchange((&mut second, B), (&mut first, A));
    let raised = alarms(&first);
    let is_contradicted = matches!(raised[..], [(A, Alarm::Contradicted { .. })]);
    assert!(is_contradicted, "{case}: {raised:?}");
    assert_eq!(kept(&first), before, "{case}");
    assert_eq!(alarms(&second), [], "{case}");
}

fn a_contradicted_server_stops<P: Log>() {
    let mut narrow = Limits::default().with_message_bytes_max(ENTRY_BYTES);
    narrow.in_flight_messages_max = 1;
    for (limits, own, others, elections) in
        iproduct!([Limits::default(), narrow], 1..=4, 1..=4, 1..=2)
    {
        let case = format!("{own} and {others} writes, {elections} elections, {limits:?}");
        assert_stops_unchanged(diverged::<P>(limits, own, others, elections), &case);
    }
}

#[test]
fn a_server_whose_committed_entries_are_contradicted_stops_before_it_changes_its_log() {
    a_contradicted_server_stops::<Raft<Register>>();
    a_contradicted_server_stops::<MultiPaxos<Register>>();
}

/// A leads with the original B in a round that its older copy and C have never heard of.
fn diverged_in_a_forgotten_round<P: Log>(own: u8, others: u8) -> [Cluster<P>; 2] {
    let [mut first, mut second] = [(); 2].map(|()| common_history::<P>(Limits::default()));
    restart_and_elect(&mut first, &[A, B]);
    for command in 0..own {
        write(&mut first, &[A, B], 100 + command);
    }
    restart_and_elect(&mut second, &[C, B]);
    for command in 0..others {
        write(&mut second, &[C, B], 200 + command);
    }
    [first, second]
}

#[test]
fn of_two_raft_leaders_of_one_term_the_one_without_followers_steps_down_and_stops() {
    for (own, others, is_replaced) in iproduct!(1..=3, 1..=3, [false, true]) {
        // A later leader sends none of the conflicting entries if both logs end at one position.
        if is_replaced && own == others {
            continue;
        }
        let [mut first, mut second] = diverged_in_a_forgotten_round::<Raft<Register>>(own, others);
        assert_eq!(first.disk(A).term, second.disk(C).term);
        while first.timers(A).contains(&Timer::Heartbeat) {
            first.expire(A, Timer::Heartbeat);
            let sent = first.in_flight.drain(..);
            sent.for_each(|envelope| second.deliver(envelope));
            assert!(second.in_flight.is_empty());
        }
        if is_replaced {
            restart_and_elect(&mut second, &[C, B]);
        }
        let before = first.disk(A).log.clone();
        second.expire(C, Timer::Heartbeat);
        exchange((&mut second, C), (&mut first, A));
        let raised = alarms(&first);
        let is_contradicted = matches!(raised[..], [(A, Alarm::Contradicted { .. })]);
        assert!(is_contradicted, "{own} {others} {is_replaced}: {raised:?}");
        assert_eq!(first.disk(A).log, before);
        assert_eq!(alarms(&second), []);
    }
}

#[test]
fn a_copy_that_has_chosen_values_in_a_lower_ballot_stops_when_its_former_leader_returns() {
    for (own, others) in iproduct!(1..=3, 1..=3) {
        let clusters = diverged_in_a_forgotten_round::<MultiPaxos<Register>>(own, others);
        let [mut first, mut second] = clusters;
        assert!(first.disk(A).promised > second.disk(B).promised);
        first.expire(A, Timer::Heartbeat);
        exchange((&mut first, A), (&mut second, B));
        assert!(matches!(alarms(&second)[..], [(B, _)]), "{own} {others}");
    }
}

#[test]
fn a_server_of_raft_notices_a_contradiction_that_its_own_snapshot_covers() {
    for others in 3..=6 {
        let mut clusters = diverged::<Raft<Register>>(Limits::default(), 4, others, 1);
        clusters[0].submit(A, Request::Compact);
        assert_stops_unchanged(clusters, &format!("{others} writes"));
    }
}

#[test]
fn a_server_of_multi_paxos_that_is_ahead_stops_at_the_first_conflicting_proposal() {
    let [mut first, mut second] = diverged::<MultiPaxos<Register>>(Limits::default(), 2, 0, 1);
    second.expire(B, Timer::Heartbeat);
    exchange((&mut second, B), (&mut first, A));
    assert_eq!(alarms(&first), []);
    let (origin, command) = (None, 200);
    second.submit(
        B,
        Request::Propose(vec![Proposal::Command { origin, command }]),
    );
    exchange((&mut second, B), (&mut first, A));
    assert_eq!(alarms(&first), [(A, Alarm::Contradicted { index: 2 })]);
}

fn an_older_copy_stops<P: Log>(index: u64) {
    let [mut current, mut older] = [(); 2].map(|()| common_history::<P>(Limits::default()));
    write(&mut current, &[A, B], 2);
    current.expire(A, Timer::Heartbeat);
    exchange((&mut current, A), (&mut older, B));
    assert_eq!(alarms(&older), [(B, Alarm::Lost { index })]);

    // It neither campaigns nor votes.
    assert_eq!(older.timers(B), []);
    older.crash(C);
    older.restart(C);
    older.expire(C, Timer::Election);
    older.in_flight.retain(|it| it.to == B);
    assert!(older.deliver_next());
    assert!(older.in_flight.is_empty());
}

#[test]
fn a_follower_that_has_lost_an_acknowledged_entry_stops_and_votes_no_more() {
    an_older_copy_stops::<Raft<Register>>(3);
    an_older_copy_stops::<MultiPaxos<Register>>(2);
}

fn a_late_rejection_is_harmless<P: Log>() {
    let mut cluster = common_history::<P>(Limits::default());
    write(&mut cluster, &[A, C], 2);
    cluster.expire(A, Timer::Heartbeat);
    cluster.in_flight.retain(|it| it.to == B);
    while cluster.in_flight[0].to == B {
        cluster.deliver_next();
    }
    let rejection = cluster.in_flight[0].clone();
    cluster.settle();

    cluster.deliver(rejection);
    let reminder = cluster.in_flight[0].clone();
    assert!(format!("{:?}", reminder.message).starts_with("Reminder"));
    cluster.settle();
    cluster.submit(B, Request::Compact);
    cluster.deliver(reminder.clone());
    restart_and_elect(&mut cluster, &[B, C]);
    cluster.deliver(reminder);
    assert_eq!(alarms(&cluster), []);
}

#[test]
fn a_reminder_after_a_delayed_rejection_stops_no_follower_that_has_kept_its_disk() {
    a_late_rejection_is_harmless::<Raft<Register>>();
    a_late_rejection_is_harmless::<MultiPaxos<Register>>();
}

/// A machine whose command is its own size.
#[derive(Clone, Debug, Default, Eq, Hash, PartialEq)]
struct Sizes;

impl StateMachine for Sizes {
    type Command = usize;
    type Query = ();
    type Reply = ();
    type Chunk = ();

    fn apply(&mut self, _: &usize) {}

    fn query(&self, (): &()) {}

    fn snapshot(&self) -> Vec<()> {
        Vec::new()
    }

    fn restore(_: &[()]) -> Option<Self> {
        Some(Self)
    }

    fn size(command: &usize) -> usize {
        *command
    }
}

#[test]
fn a_new_leader_of_raft_resends_a_small_entry_for_comparison_but_no_large_one() {
    for (bytes, is_resent) in [(64 << 10, true), ((64 << 10) + 1, false)] {
        let raft = Raft::<Sizes>::new(3, Limits::default()).unwrap();
        let mut cluster = Cluster::new(raft.deployed(&Default::default()), 0);
        restart_and_elect(&mut cluster, &[A, B, C]);
        for (command, among) in [(bytes, &[A, B, C][..]), (1, &[A, B])] {
            let origin = None;
            let proposal = Proposal::Command { origin, command };
            cluster.submit(A, Request::Propose(vec![proposal]));
            settle(&mut cluster, among);
        }
        for server in [B, C] {
            cluster.crash(server);
            cluster.restart(server);
        }
        cluster.expire(B, Timer::Election);
        let mut lowest = u64::MAX;
        while let Some(envelope) = cluster.in_flight.pop_front() {
            if let Message::AppendEntries { previous, .. } = &envelope.message {
                lowest = lowest.min(previous.index);
            }
            if envelope.to != A {
                cluster.deliver(envelope);
            }
        }
        // The entry in question has the index 2.
        assert_eq!(lowest, if is_resent { 1 } else { 2 });
        assert_eq!(cluster.disk(C).log.last(), cluster.disk(B).log.last());
    }
}
