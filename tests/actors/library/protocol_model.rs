//! `ProtocolModel` with a user's own protocol.

use quorate::protocol::{Effects, Input, ProcessId, Protocol};
use quorate_actors::ProtocolModel;
use quorate_test_support::with_captured_output;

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
