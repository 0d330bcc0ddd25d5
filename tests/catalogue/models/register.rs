//! What is linearizable of a register, and what is not.

use quorate::consistency::{self, Budget, Call, Consistency, Session, satisfies};

// The library builds no unit tests, so this suite compiles the module.
#[path = "../../../models/catalogue/src/register.rs"]
mod source;

use source::{Operation, Register, Value};

/// The operations on a register whose initial value is 0.
struct History {
    register: Register,
    operations: consistency::History<Operation, Value>,
}

impl History {
    fn invoke(&mut self, client: Session, operation: Operation) {
        self.operations.invoke(client, 0, operation).unwrap();
    }

    fn answer(&mut self, client: Session, value: Value) {
        self.operations.respond(client, value).unwrap();
    }

    fn is_linearizable(&self) -> bool {
        let calls: &[Call<Register>] = self.operations.operations();
        let holds = satisfies(
            Consistency::Linearizable,
            &self.register,
            calls,
            Budget::new(1000),
        );
        holds.unwrap().unwrap()
    }
}

fn history(once: bool) -> History {
    History {
        register: Register { holds: 0, once },
        operations: consistency::History::new(),
    }
}

#[test]
fn a_read_that_overlaps_a_write_may_see_it_or_not() {
    for seen in [0, 1] {
        let mut history = history(false);
        history.invoke(0, Operation::Write(1));
        history.invoke(1, Operation::Read);
        history.answer(1, seen);
        assert!(history.is_linearizable());
    }
}

#[test]
fn a_read_after_a_write_that_has_returned_sees_it() {
    let mut history = history(false);
    history.invoke(0, Operation::Write(1));
    history.answer(0, 1);
    history.invoke(1, Operation::Read);
    history.answer(1, 0);
    assert!(!history.is_linearizable());
}

#[test]
fn a_value_that_was_read_is_not_read_away() {
    let mut history = history(false);
    history.invoke(0, Operation::Write(1));
    for seen in [1, 0] {
        history.invoke(1, Operation::Read);
        history.answer(1, seen);
    }
    assert!(!history.is_linearizable());
}

#[test]
fn who_writes_a_register_that_is_written_once_is_told_what_it_holds() {
    let mut history = history(true);
    history.invoke(0, Operation::Write(1));
    history.invoke(1, Operation::Write(2));
    history.answer(0, 2);
    history.answer(1, 2);
    assert!(history.is_linearizable());
    history.invoke(2, Operation::Read);
    history.answer(2, 1);
    assert!(!history.is_linearizable());
}

/// `tests/actors/scenarios.rs` shows the same for the logs.
#[test]
fn a_counterexample_of_linearizability_ends_with_the_history_and_its_stale_read() {
    let entry = quorate_models::catalogue::model("registers").unwrap();
    let mutants = entry.mutants().into_iter();
    let reports = (mutants.filter(|it| it.breaks.contains("linearizable")))
        .map(|it| entry.check_mutant(it.mutant, &Default::default()).unwrap());
    let mut ends = reports.map(|it| it.reason.join(" "));
    assert!(ends.any(|it| it.ends_with("reads x = 0, after client 0 writes x = 1 and gets 1")));
}
