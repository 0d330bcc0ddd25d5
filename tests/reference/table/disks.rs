//! The row of `ProtocolModel`, whose disks lose writes. It is apart from `main.rs` because the
//! checker knows no `Protocol`.

#[expect(dead_code, reason = "the other rows use the rest")]
mod laws;

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::sync::Arc;

use quorate::protocol::{Effects, Input, ProcessId, Protocol};
use quorate_actors::ProtocolModel;
use quorate_actors::faults::LostWrites;
use quorate_reference::{Case, History, Property, Runs, State, Transport, View};
use stateright::actor::{Actor, Command, Id, Out};

use laws::{Coverage, Row, Task, Verdict};

/// Runs the actors of a case as processes. A record is a level.
#[derive(Clone, Debug)]
struct Processes(Case);

#[derive(Clone, Debug, Default, Eq, Hash, PartialEq)]
struct Process {
    level: u8,
    recorded: Option<u8>,
    timers: BTreeSet<u8>,
}

fn at_level(level: u8) -> State {
    State { level, peer: None }
}

impl Protocol for Processes {
    type State = Process;
    type Message = u8;
    type Timer = u8;
    type Durable = Option<u8>;
    type Request = u8;
    type Output = ();

    fn processes(&self) -> usize {
        self.0.actors.len()
    }

    fn name(&self, process: ProcessId) -> String {
        format!("actor {process:?}")
    }

    fn initial(&self, _: ProcessId) -> Process {
        Process::default()
    }

    fn step(
        &self,
        me: ProcessId,
        process: &mut Process,
        input: Input<Self>,
        effects: &mut dyn Effects<Self>,
    ) {
        let actor = &self.0.actors[me.index()];
        let id = Id::from(me.index());
        let mut state = Cow::Owned(at_level(process.level));
        let mut out = Out::new();
        match input {
            Input::Start(disk) => {
                process.recorded = disk;
                state = Cow::Owned(actor.on_start(id, &disk.map(at_level), &mut out));
            }
            Input::Receive { from, message } => {
                actor.on_msg(id, &mut state, from.index().into(), message, &mut out);
            }
            Input::Submit(request) => actor.on_msg(id, &mut state, id, request, &mut out),
            Input::Timeout(timer) => {
                process.timers.remove(&timer);
                actor.on_timeout(id, &mut state, &timer, &mut out);
            }
            Input::Durable(_) => {}
        }
        process.level = state.level;
        for command in out {
            match command {
                Command::Send(to, message) => {
                    effects.send(ProcessId(usize::from(to) as u16), message);
                }
                Command::SetTimer(timer, _) => {
                    process.timers.insert(timer);
                    effects.set_timer(timer);
                }
                Command::CancelTimer(timer) => {
                    process.timers.remove(&timer);
                    effects.cancel_timer(timer);
                }
                Command::Save(record) => {
                    process.recorded = Some(record.level);
                    if Case::is_forced(id, &record) {
                        effects.persist(record.level);
                    } else {
                        effects.append(record.level);
                    }
                }
                Command::ChooseRandom(..) => unreachable!("a process makes no random choice"),
            }
        }
    }

    fn timers(&self, process: &Process) -> Vec<u8> {
        process.timers.iter().copied().collect()
    }

    fn durable(&self, process: &Process) -> Option<u8> {
        process.recorded
    }
}

fn states(processes: &[Arc<Process>]) -> impl Iterator<Item = State> {
    processes.iter().map(|it| at_level(it.level))
}

/// A report does not show a sync that takes no time, so the reference replays no run of this row.
fn checked(task: &Task, disks: Option<LostWrites>) -> Vec<Verdict> {
    let mut model = ProtocolModel::new(Processes(task.case.clone()));
    for request in &task.case.requests {
        model = model.request(ProcessId(usize::from(request.dst) as u16), request.msg);
    }
    let mut check = model.check().stop_early(false);
    for (name, property) in task.properties.clone() {
        let Property::Never(bad) = property else {
            unreachable!("the row has only invariants");
        };
        check = check.always(name, move |processes, _| {
            !bad.holds(&View {
                states: states(processes).map(Some).collect(),
                ..View::default()
            })
        });
    }
    if let Some(seen) = task.seen.clone() {
        check = check.always("noted", move |processes, _| {
            let tuple = (states(processes).collect(), History::new());
            seen.lock().unwrap().insert(tuple);
            true
        });
    }
    let mut check = check.partial_synchrony();
    if let Some(lost) = disks {
        check = lost.add_to(check);
    }
    let report = check.check();
    assert!(report.panic.is_none(), "{:?}", report.panic);
    let verdicts = report.properties.iter().map(|property| Verdict {
        holds: property.holds,
        ..Verdict::undecided(property.name)
    });
    verdicts.collect()
}

/// The reference syncs one record at any moment. The default disks claim the same runs, because a
/// message separates any two records of a step.
#[test]
fn the_disks_of_a_protocol_model_agree_with_the_reference() {
    let row = Row {
        models: 30,
        states_max: 3000,
        case: |random| {
            let mut case = Case::random(random).with_disks(random);
            case.transport = Transport::Duplicating;
            case.is_lossy = false;
            case.crashes = 1;
            case
        },
        runs: |_, _| Runs::Asynchronous,
        properties: &[&["actor", "pair"], &["sum", "id"]],
        check: |task| checked(task, None),
        coverage: Coverage::EachTuple,
    };
    row.assert_laws();
    Row {
        check: |task| checked(task, Some(LostWrites::All)),
        ..row
    }
    .assert_laws();
}
