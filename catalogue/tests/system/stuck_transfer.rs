//! hashicorp/raft#696: a leader that is deposed during a transfer keeps its flag "transfer in progress",
//! and refuses all writes once it is elected again. Raft's state has no place for such a flag, so this
//! mutant wraps the protocol.

use std::num::NonZeroU16;

use quorate::protocol::{Effect, EffectList, Effects, Input, ProcessId, Protocol, TimerKind};
use quorate::raft::{
    Durable, Extensions, Limits, Message, Output, Raft, Refusal, Register, Request, Role, State,
    Timer,
};
use quorate_checker::Property;
use quorate_checker::report::{Outcome, Report};
use quorate_system::scoped::running_eventually_always;
use quorate_system::{Process, ProtocolCheck, Settling};
use quorate_test_support::Text;

use crate::property;

const GOAL: &str = "a leader accepts writes";

#[derive(Clone, Debug)]
struct Flagged {
    raft: Raft<Register>,
    keeps_flag: bool,
}

fn is_transferring(state: &State<Register>) -> bool {
    matches!(&state.role, Role::Leader(leader) if leader.transfer.is_some())
}

fn leads(state: &State<Register>) -> bool {
    matches!(state.role, Role::Leader(_))
}

impl Protocol for Flagged {
    type State = (State<Register>, bool);
    type Message = Message<Register>;
    type Timer = Timer;
    type Durable = Durable<Register>;
    type Request = Request<Register>;
    type Output = Output<Register>;

    fn step(
        &self,
        me: ProcessId,
        (state, is_stuck): &mut Self::State,
        input: Input<Self>,
        effects: &mut dyn Effects<Self>,
    ) {
        let input = match input {
            Input::Submit(request @ Request::Propose(_)) if *is_stuck => {
                let why = Refusal::Transferring;
                return effects.emit(Output::Refused { request, why });
            }
            Input::Submit(request) => Input::Submit(request),
            Input::Start(disk) => Input::Start(disk),
            Input::Receive { from, message } => Input::Receive { from, message },
            Input::Timeout(timer) => Input::Timeout(timer),
            Input::Durable(position) => Input::Durable(position),
        };
        let (was_transferring, mut own) = (is_transferring(state), EffectList::new());
        self.raft.step(me, state, input, &mut own);
        *is_stuck |= self.keeps_flag && was_transferring && !leads(state);
        for effect in own.drain() {
            match effect {
                Effect::Persist(record) => effects.persist(record),
                Effect::Append(record) => effects.append(record),
                Effect::ReportDurable(position) => effects.report_durable(position),
                Effect::Send { to, message } => effects.send(to, message),
                Effect::Emit(output) => effects.emit(output),
                Effect::SetTimer(timer) => effects.set_timer(timer),
                Effect::CancelTimer(timer) => effects.cancel_timer(timer),
            }
        }
    }

    fn processes(&self) -> usize {
        self.raft.processes()
    }

    fn name(&self, process: ProcessId) -> String {
        self.raft.name(process)
    }

    fn initial(&self, me: ProcessId) -> Self::State {
        (self.raft.initial(me), false)
    }

    fn timers(&self, (state, _): &Self::State) -> Vec<Timer> {
        self.raft.timers(state)
    }

    fn timer_kind(&self, (state, _): &Self::State, timer: &Timer) -> TimerKind {
        self.raft.timer_kind(state, timer)
    }

    fn durable(&self, (state, _): &Self::State) -> Durable<Register> {
        self.raft.durable(state)
    }
}

fn check(keeps_flag: bool) -> Report {
    let extensions = Extensions {
        transfer: NonZeroU16::new(1),
        ..Extensions::default()
    };
    let raft = Raft::new(2, Limits::default()).unwrap();
    let raft = raft.with_extensions(extensions);
    let protocol = Flagged { raft, keeps_flag };
    let probed = protocol.clone();
    let accepts_writes = move |process: &&Process<Flagged>| {
        let (mut state, mut effects) = (process.state().unwrap().clone(), EffectList::new());
        let write = Input::Submit(Request::Propose(Vec::new()));
        probed.step(process.id, &mut state, write, &mut effects);
        !(effects.drain()).any(|it| matches!(it, Effect::Emit(Output::Refused { .. })))
    };
    let goal = running_eventually_always(move |running| running.iter().any(&accepts_writes));
    ProtocolCheck::new(protocol)
        .request(ProcessId(0), Request::Transfer(None))
        .bound_timers(|_, (state, _), timer| *timer == Timer::Election && state.term < 2)
        .property(Property::holds(GOAL, goal))
        .settles(Settling::default())
        .check()
}

#[test]
fn a_transfer_flag_that_outlives_its_leader_stalls_the_cluster_after_a_later_election() {
    let correct = check(false);
    assert_eq!(correct.outcome(), Outcome::AsExpected, "{correct:?}");
    let report = check(true);
    let verdict = property(&report, GOAL);
    assert_eq!(verdict.holds, Some(false), "{verdict:?}");
    let run = format!("{:?}", verdict.counterexample);
    run.assert_contains_all(&["transfer", "stabilis"]);
}
