//! `ProtocolModel` with a user's own protocol.

use quorate::protocol::{ClockAssumptions, Effects, Input, ProcessId, Protocol};
use quorate::timing::{Durations, LEASE, PROMISE};
use quorate_actors::ProtocolModel;
use quorate_test_support::with_captured_output;
use serde::{Deserialize, Serialize};

/// Keeps the last request, and takes itself to be inconsistent if that is odd.
#[derive(Clone, Debug)]
struct Even;

impl Protocol for Even {
    type State = u8;
    type Message = ();
    type Timer = ();
    type Durable = ();
    type Request = u8;
    type Output = ();

    fn processes(&self) -> usize {
        1
    }

    fn name(&self, _: ProcessId) -> String {
        "the process".to_owned()
    }

    fn initial(&self, _: ProcessId) -> u8 {
        0
    }

    fn step(&self, _: ProcessId, state: &mut u8, input: Input<Self>, _: &mut dyn Effects<Self>) {
        if let Input::Submit(number) = input {
            *state = number;
        }
    }

    fn timers(&self, _: &u8) -> Vec<()> {
        Vec::new()
    }

    fn durable(&self, _: &u8) {}

    fn assert_consistent(&self, state: &u8) {
        assert!(state.is_multiple_of(2), "the state is odd");
    }
}

#[test]
fn the_checker_asserts_a_protocols_consistency_with_either_kind_of_disk() {
    with_captured_output(|| {
        for (number, panic) in [(2, None), (3, Some("the state is odd"))] {
            let model = || ProtocolModel::new(Even).request(ProcessId(0), number);
            for model in [model(), model().atomic_disks()] {
                let report = model.check().always("any", |_, _| true).check();
                assert_eq!(report.panic.as_ref().map(|it| it.message.as_str()), panic);
            }
        }
    });
}

#[derive(Clone, Debug, Deserialize, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize)]
enum Record {
    Term,
    Vote,
}

/// Forces its term, announces one vote, and forces that vote before or after the announcement.
#[derive(Clone, Debug)]
struct Voter {
    is_late: bool,
}

impl Protocol for Voter {
    type State = Vec<Record>;
    type Message = ();
    type Timer = ();
    type Durable = Vec<Record>;
    type Request = u8;
    type Output = u8;

    fn processes(&self) -> usize {
        1
    }

    fn name(&self, _: ProcessId) -> String {
        "the voter".to_owned()
    }

    fn initial(&self, _: ProcessId) -> Vec<Record> {
        Vec::new()
    }

    fn step(
        &self,
        _: ProcessId,
        log: &mut Vec<Record>,
        input: Input<Self>,
        effects: &mut dyn Effects<Self>,
    ) {
        match input {
            Input::Start(disk) => *log = disk,
            Input::Submit(candidate) if !log.contains(&Record::Vote) => {
                if log.is_empty() {
                    log.push(Record::Term);
                    effects.persist(Record::Term);
                }
                log.push(Record::Vote);
                if self.is_late {
                    effects.emit(candidate);
                    effects.persist(Record::Vote);
                } else {
                    effects.persist(Record::Vote);
                    effects.emit(candidate);
                }
            }
            _ => {}
        }
    }

    fn timers(&self, _: &Vec<Record>) -> Vec<()> {
        Vec::new()
    }

    fn durable(&self, log: &Vec<Record>) -> Vec<Record> {
        log.clone()
    }
}

#[test]
fn the_default_disks_can_lose_a_forced_record_that_follows_an_output_of_its_step() {
    for is_late in [false, true] {
        let model = ProtocolModel::new(Voter { is_late });
        let model = model.request(ProcessId(0), 1).request(ProcessId(0), 2);
        let check = model
            .check()
            .always("one vote", |_, votes| votes.len() <= 1);
        assert_eq!(check.check().properties[0].holds, Some(!is_late));
    }
}

/// Process 0 has a lease from its start, and emits if it then hears that process 1 has taken over.
/// Process 1 takes over after its promise.
#[derive(Clone, Debug)]
struct Lease {
    drift: Option<f64>,
}

impl Protocol for Lease {
    /// Whether the timer runs.
    type State = bool;
    type Message = ();
    /// The timer's owner.
    type Timer = u16;
    type Durable = Option<()>;
    type Request = ();
    type Output = ();

    fn processes(&self) -> usize {
        2
    }

    fn name(&self, process: ProcessId) -> String {
        format!("process {process:?}")
    }

    fn initial(&self, _: ProcessId) -> bool {
        false
    }

    fn step(&self, me: ProcessId, runs: &mut bool, input: Input<Self>, to: &mut dyn Effects<Self>) {
        match input {
            Input::Start(None) => {
                *runs = true;
                to.set_timer(me.0);
                to.persist(());
            }
            Input::Timeout(owner) => {
                *runs = false;
                if owner == 1 {
                    to.send(ProcessId(0), ());
                }
            }
            Input::Receive { .. } if *runs => to.emit(()),
            _ => {}
        }
    }

    fn timers(&self, _: &bool) -> Vec<u16> {
        unreachable!("the model follows the effects")
    }

    fn durable(&self, _: &bool) -> Option<()> {
        Some(())
    }

    fn default_timeout(&self, _: &bool, owner: &u16) -> Option<Durations> {
        let duration = [LEASE, PROMISE][usize::from(*owner)];
        Some(duration..=duration)
    }

    fn clock_assumptions(&self) -> Option<ClockAssumptions<u16>> {
        let assumptions = ClockAssumptions::with_drift(self.drift?);
        Some(
            assumptions
                .never_late(|it| *it == 0)
                .never_early(|it| *it == 1),
        )
    }
}

#[test]
fn the_model_of_a_protocol_has_its_clock_assumptions() {
    for (drift, is_safe) in [(Some(0.05), true), (Some(0.06), false), (None, false)] {
        let check = ProtocolModel::new(Lease { drift }).atomic_disks().check();
        let check = check.always("the lease ends first", |_, outputs| outputs.is_empty());
        let report = check.partial_synchrony().check();
        assert_eq!(report.properties[0].holds, Some(is_safe), "{drift:?}");
    }
}
