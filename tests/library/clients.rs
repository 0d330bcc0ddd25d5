//! `ProtocolModel` with clients.

use itertools::Itertools;
use quorate::protocol::{Effects, Input, ProcessId, Protocol};
use quorate_actors::ProtocolModel;
use quorate_actors::clients::linearizability::{Operation, is_linearizable};
use quorate_actors::clients::{self, ClientModel};
use quorate_actors::faults::LostWrites;
use quorate_checker::report::Report;
use quorate_test_support::Text;
use stateright::semantics::register::{Register, RegisterOp, RegisterRet};
use stateright::semantics::{ConsistencyTester, LinearizabilityTester};

const STORE: ProcessId = ProcessId(0);
const READ: u8 = 0;

/// A register on one process. A request is a number to write, or `READ`.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Store {
    Correct,
    AppliesACopyAgain,
    ForgetsToSync,
    AnswersOnce,
    IgnoresReads,
}

impl Protocol for Store {
    type State = Vec<u8>;
    type Message = ();
    type Timer = ();
    type Durable = Option<Vec<u8>>;
    type Request = u8;
    type Output = (u8, u8);

    fn step(
        &self,
        _: ProcessId,
        log: &mut Vec<u8>,
        input: Input<Self>,
        fx: &mut dyn Effects<Self>,
    ) {
        let request = match input {
            Input::Start(disk) => return *log = disk.unwrap_or_default(),
            Input::Submit(request) => request,
            _ => return,
        };
        let is_copy = log.contains(&request);
        if request == READ && *self == Self::IgnoresReads || is_copy && *self == Self::AnswersOnce {
            return;
        }
        if request != READ && (!is_copy || *self == Self::AppliesACopyAgain) {
            log.retain(|it| *it != request);
            log.push(request);
            if *self == Self::ForgetsToSync {
                fx.append(log.clone());
            } else {
                fx.persist(log.clone());
            }
        }
        fx.emit((request, log.last().copied().unwrap_or(0)));
    }

    fn processes(&self) -> usize {
        1
    }

    fn name(&self, _: ProcessId) -> String {
        "the store".to_owned()
    }

    fn initial(&self, _: ProcessId) -> Vec<u8> {
        Vec::new()
    }

    fn timers(&self, _: &Vec<u8>) -> Vec<()> {
        Vec::new()
    }

    fn durable(&self, log: &Vec<u8>) -> Option<Vec<u8>> {
        (!log.is_empty()).then(|| log.clone())
    }
}

fn with_clients(model: ProtocolModel<Store>) -> ClientModel<Store> {
    model
        .with_clients(|request, output| output.0 == *request)
        .linearizable(
            Register(0),
            |request| match *request {
                READ => RegisterOp::Read,
                number => RegisterOp::Write(number),
            },
            |request, output| match *request {
                READ => RegisterRet::ReadOk(output.1),
                _ => RegisterRet::WriteOk,
            },
        )
}

fn two_writes_and_a_read(model: ProtocolModel<Store>) -> ClientModel<Store> {
    with_clients(model).client([(STORE, 1), (STORE, 2), (STORE, READ)])
}

fn report(store: Store) -> Report {
    let check = two_writes_and_a_read(ProtocolModel::new(store)).check();
    let check = check.partial_synchrony();
    check.liveness(clients::responses(&store)).check()
}

/// The explanation of a violated property.
#[track_caller]
fn violation(report: &Report, name: &str) -> String {
    let property = report.properties.iter().find(|it| it.name == name).unwrap();
    assert_eq!(property.holds, Some(false), "{report:#?}");
    property.reason.join("\n")
}

#[test]
fn a_correct_register_is_linearizable_and_completes_and_answers_every_operation() {
    let report = report(Store::Correct);
    let holding = report.properties.iter().filter(|it| it.holds == Some(true));
    holding.map(|it| it.name).join("; ").assert_contains_all(&[
        "all operations complete",
        "every operation gets its response",
        "linearizable",
    ]);
}

#[test]
fn a_late_copy_of_a_request_and_a_lost_write_each_let_a_read_miss_a_write() {
    for store in [Store::AppliesACopyAgain, Store::ForgetsToSync] {
        violation(&report(store), "linearizable").assert_contains_all(&[
            "- request 2 of client 0 (2) returned (2, 2)",
            "The response to request 3 of client 0 (0) has missed request ",
        ]);
    }
}

#[test]
fn atomic_disks_hide_the_lost_write_and_not_the_late_copy() {
    for (store, holds) in [
        (Store::ForgetsToSync, true),
        (Store::AppliesACopyAgain, false),
    ] {
        let model = two_writes_and_a_read(ProtocolModel::new(store).atomic_disks());
        assert_eq!(model.check().check().properties[0].holds, Some(holds));
    }
}

#[test]
fn the_run_to_a_lost_write_shows_it_unsynced_with_either_kind_of_disk() {
    for lost in [LostWrites::Lazy, LostWrites::All] {
        let model = two_writes_and_a_read(ProtocolModel::new(Store::ForgetsToSync));
        let report = model.lost_writes(lost).check().check();
        format!("{report:?}").assert_contains_all(&["; unsynced: [[1", lost.assumption()]);
    }
}

#[test]
fn only_a_client_whose_process_stays_down_is_excused() {
    for (store, holds) in [(Store::Correct, true), (Store::AnswersOnce, false)] {
        let check = two_writes_and_a_read(ProtocolModel::new(store)).check();
        let goal = clients::responses(&store).tolerating(1, 0..1);
        let report = check.partial_synchrony().liveness(goal).check();
        let mut verdicts = report.properties.iter().map(|it| it.holds);
        assert_eq!(verdicts.all(|it| it == Some(true)), holds, "{report:#?}");
    }
}

#[test]
fn a_process_that_ignores_a_repeated_request_leaves_its_client_waiting() {
    let report = report(Store::AnswersOnce);
    violation(&report, "every operation gets its response")
        .assert_contains("Client 0 waits for the store to answer its request 1 (1).");
}

#[test]
fn a_protocol_that_never_answers_a_read_lacks_the_witness() {
    let model = two_writes_and_a_read(ProtocolModel::new(Store::IgnoresReads));
    violation(&model.check().check(), "all operations complete");
}

#[test]
fn a_write_that_belongs_to_no_client_is_not_part_of_the_history() {
    let model = ProtocolModel::new(Store::Correct).request(STORE, 9);
    let report = with_clients(model).client([(STORE, READ)]).check().check();
    violation(&report, "linearizable")
        .assert_contains("No order of these operations gives the response to request 1");
}

#[test]
fn an_assertion_is_also_checked_with_clients() {
    let model = ProtocolModel::new(Store::Correct).asserting("short", |step| step.after.len() < 2);
    let report = two_writes_and_a_read(model).check().check();
    violation(&report, "short").assert_contains("gets the request 2");
}

#[test]
#[should_panic(expected = "there is no process 1")]
fn a_script_with_an_unknown_process_is_refused() {
    let _ = with_clients(ProtocolModel::new(Store::Correct)).client([(ProcessId(1), READ)]);
}

#[test]
#[should_panic(expected = "call `client` before `check`")]
fn a_model_without_a_client_is_refused() {
    let _ = with_clients(ProtocolModel::new(Store::Correct)).check();
}

#[test]
fn each_history_of_three_operations_has_the_verdict_of_its_sequence_of_events() {
    let mut verdicts = Vec::new();
    // The first event of an operation is its request, and the second is its response.
    let sequences = (3..=6).flat_map(|length| [0, 0, 1, 1, 2, 2].into_iter().permutations(length));
    let sequences = sequences
        .unique()
        .filter(|it| it.iter().unique().count() == 3);
    for (events, first, second) in itertools::iproduct!(sequences, 0..2, 0..2) {
        let requests = [RegisterOp::Write(1), RegisterOp::Read, RegisterOp::Read];
        let results = [
            RegisterRet::WriteOk,
            RegisterRet::ReadOk(first),
            RegisterRet::ReadOk(second),
        ];
        let mut history = requests.clone().map(|request| Operation {
            request,
            result: None,
            after: Vec::new(),
        });
        let mut tester = LinearizabilityTester::new(Register(0));
        for (time, &place) in events.iter().enumerate() {
            if events[..time].contains(&place) {
                history[place].result = Some(results[place].clone());
                tester.on_return(place, results[place].clone()).unwrap();
            } else {
                let returned = history.iter().positions(|it| it.result.is_some());
                history[place].after = returned.collect();
                tester.on_invoke(place, requests[place].clone()).unwrap();
            }
        }
        let verdict = is_linearizable(&Register(0), &history);
        assert_eq!(verdict, tester.is_consistent(), "{events:?}");
        verdicts.push(verdict);
    }
    assert!(verdicts.contains(&true) && verdicts.contains(&false));
}
