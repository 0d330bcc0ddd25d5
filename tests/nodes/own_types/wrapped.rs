//! A snapshot of Raft or Multi-Paxos may hold a reply with a skipped field, also inside a wrapper.

use quorate::codec;
use quorate::protocol::{
    DiskState, Effect, EffectList, Effects, Input, ProcessId, Protocol, TimerKind,
};
use quorate::raft::{self, Limits, Output, Raft, Request, Timer};
use serde::{Deserialize, Serialize};

use crate::own_machine::deployed::{Deployed, Log, on_both_logs, propose};
use crate::own_machine::jobs::{Command, Jobs, OMITTING, SLOW, add, assert_fails};

on_both_logs! {
    a_reply_with_a_skipped_field_survives_a_snapshot_and_its_transfer,
    a_reply_that_would_change_keeps_the_log_from_being_compacted,
}

#[test]
fn a_reply_with_a_skipped_field_survives_a_snapshot_and_its_transfer_inside_a_wrapper() {
    a_reply_with_a_skipped_field_survives_a_snapshot_and_its_transfer::<Wrapper>();
}

fn a_reply_with_a_skipped_field_survives_a_snapshot_and_its_transfer<P: Log>() {
    let mut cluster = Deployed::<P>::hasty_majority();
    cluster.execute(add(1));
    let request = propose(Some(cluster.open()), Command::Fetch(SLOW));
    let replied = cluster.at_leader(&request);
    assert!(matches!(replied, Output::Replied { .. }));
    // The follower applies the command once a later one tells it to.
    cluster.execute(add(1));
    cluster.execute(add(1));
    for node in [0, 1] {
        cluster.submit(node, &Request::Compact).unwrap();
    }
    cluster.execute(add(1));
    // Node 2 needs the snapshot, from a leader that has not read it from its disk.
    cluster.rely_on_the_absent_node();
    assert_eq!(cluster.at_leader(&request), replied);
    cluster.start(1).unwrap();
    cluster.start(2).unwrap();
    assert_eq!(cluster.at_leader(&request), replied);
}

fn a_reply_that_would_change_keeps_the_log_from_being_compacted<P: Log>() {
    let cluster = Deployed::<P>::alone();
    let request = propose(Some(cluster.open()), Command::Fetch(OMITTING[0]));
    cluster.submit(0, &request).unwrap_err();
    assert_fails(cluster.submit(0, &Request::Compact), "is different after");
}

/// Has its own messages, records and disk, and forwards only the methods that the manual names.
#[derive(Clone)]
struct Wrapper(Raft<Jobs>);

#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
struct Wrapped<T>(T);

#[derive(Clone, Debug, Default, Eq, Hash, PartialEq)]
struct Disk(raft::Durable<Jobs>);

impl DiskState for Disk {
    type Record = Wrapped<raft::Record<Jobs>>;

    fn apply(&mut self, record: &Self::Record) {
        self.0.apply(&record.0);
    }

    fn records(&self) -> Vec<Self::Record> {
        self.0.records().into_iter().map(Wrapped).collect()
    }

    fn sums_up(record: &Self::Record) -> bool {
        raft::Durable::sums_up(&record.0)
    }
}

impl Log for Wrapper {
    fn of(servers: usize) -> Self {
        let limits = Limits {
            tail_bytes_max: 0,
            ..Limits::default()
        };
        Self(Raft::new(servers, limits).unwrap())
    }

    fn with_options(self) -> Self {
        Self(self.0.with_options())
    }
}

impl Protocol for Wrapper {
    type State = raft::State<Jobs>;
    type Message = Wrapped<raft::Message<Jobs>>;
    type Timer = Timer;
    type Durable = Disk;
    type Request = Request<Jobs>;
    type Output = Output<Jobs>;

    fn step(
        &self,
        me: ProcessId,
        state: &mut Self::State,
        input: Input<Self>,
        effects: &mut dyn Effects<Self>,
    ) {
        let input = match input {
            Input::Start(disk) => Input::Start(disk.0),
            Input::Receive { from, message } => Input::Receive {
                from,
                message: message.0,
            },
            Input::Timeout(timer) => Input::Timeout(timer),
            Input::Submit(request) => Input::Submit(request),
            Input::Durable(position) => Input::Durable(position),
        };
        let mut inner = EffectList::new();
        self.0.step(me, state, input, &mut inner);
        for effect in inner.drain() {
            match effect {
                Effect::Persist(record) => effects.persist(Wrapped(record)),
                Effect::Append(record) => effects.append(Wrapped(record)),
                Effect::ReportDurable(position) => effects.report_durable(position),
                Effect::Send { to, message } => effects.send(to, Wrapped(message)),
                Effect::Emit(output) => effects.emit(output),
                Effect::SetTimer(timer) => effects.set_timer(timer),
                Effect::CancelTimer(timer) => effects.cancel_timer(timer),
            }
        }
    }

    fn processes(&self) -> usize {
        self.0.processes()
    }

    fn name(&self, process: ProcessId) -> String {
        self.0.name(process)
    }

    fn initial(&self, me: ProcessId) -> Self::State {
        self.0.initial(me)
    }

    fn timers(&self, state: &Self::State) -> Vec<Timer> {
        self.0.timers(state)
    }

    fn timer_kind(&self, state: &Self::State, timer: &Timer) -> TimerKind {
        self.0.timer_kind(state, timer)
    }

    fn durable(&self, state: &Self::State) -> Disk {
        Disk(self.0.durable(state))
    }

    fn check_request(&self, state: &Self::State, it: &Self::Request) -> Result<(), codec::Error> {
        self.0.check_request(state, it)
    }
}
