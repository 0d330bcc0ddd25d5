//! What each write-once register does on its own. `cargo catalogue` checks every run of a few clients, and the mutants.

use quorate::paxos;
use quorate::protocol::{Effect, EffectList, Input, ProcessId, Protocol};
use quorate::registers::{Message, Register, Registers, Role};
use quorate::replication::{Operation, Output, Request, Response};
use quorate_models::replication::{Key, Value};

const KEY: Key = 'x';

fn registers() -> Registers<Key, Value> {
    Registers::new(3).unwrap()
}

/// A node steps one register, and others are as they were.
#[test]
fn registers_have_nothing_to_do_with_each_other() {
    let protocol = registers();
    let mut state = protocol.initial(ProcessId(0));
    let mut effects = EffectList::new();
    for (ticket, key) in (1..).zip(['a', 'b']) {
        let write = Request {
            ticket,
            key,
            operation: Operation::Write(1),
        };
        protocol.step(ProcessId(0), &mut state, Input::Submit(write), &mut effects);
    }
    let of_b = state[&'b'].clone();
    effects.take();
    let decided = Message::Decree {
        key: 'a',
        from: Role::Learner,
        to: Role::Learner,
        message: paxos::Message::Decision { value: 2 },
    };
    let from = ProcessId(1);
    let receive = Input::Receive {
        from,
        message: decided,
    };
    protocol.step(ProcessId(0), &mut state, receive, &mut effects);
    assert_eq!(state[&'a'], Register::Chosen(2));
    assert_eq!(state[&'b'], of_b);
    let told = effects.take().into_iter();
    let told: Vec<_> = told
        .filter_map(|effect| match effect {
            Effect::Emit(output) => Some(output),
            _ => None,
        })
        .collect();
    let (ticket, response) = (1, Response::Value(Some(2)));
    assert_eq!(told, [Output { ticket, response }]);
}

#[test]
fn a_register_that_is_only_read_leaves_nothing_behind() {
    let protocol = registers();
    let mut state = protocol.initial(ProcessId(0));
    let mut effects = EffectList::new();
    let ticket = 1;
    let read = Request {
        ticket,
        key: KEY,
        operation: Operation::Read,
    };
    protocol.step(ProcessId(0), &mut state, Input::Submit(read), &mut effects);
    let from = ProcessId(2);
    let message = Message::Vote {
        key: KEY,
        ticket,
        accepted: None,
    };
    let receive = Input::Receive { from, message };
    protocol.step(ProcessId(0), &mut state, receive, &mut effects);
    assert!(effects.as_slice().contains(&Effect::Emit(Output {
        ticket,
        response: Response::Value(None)
    })));
    assert!(state.is_empty());
    assert!(protocol.timers(&state).is_empty());
}
