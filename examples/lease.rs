//! A server grants a lease to one client at a time. Its safety depends on clocks, but not on delays.
//!
//! `cargo run -p quorate-checker-examples --example lease -- request`
//!
//! With `request`, a client counts its lease from when it asked, which is safe. With `arrival`, it
//! counts from when the grant arrived. A slow grant then overlaps with a fast one.

use std::borrow::Cow;
use std::process::ExitCode;
use std::time::Duration;

use quorate_checker::ModelCheck;
use quorate_checker::stateright::actor::{Actor, ActorModel, Id, Network, Out};

const MS: Duration = Duration::from_millis(1);

enum Process {
    Server,
    Client { counts_from_arrival: bool },
}

#[derive(Clone, Debug, Hash, PartialEq)]
enum State {
    Free,
    Granted,
    Idle,
    Asking,
    /// The lease would have ended already, so the client waits only for the response.
    TooLate,
    Holding,
}

#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
enum Message {
    Request,
    Grant,
    Refusal,
}

#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
enum Timer {
    Ask,
    Expire,
}

fn idle(out: &mut Out<Process>) -> State {
    out.cancel_timer(Timer::Expire);
    out.set_timer(Timer::Ask, 10 * MS..30 * MS);
    State::Idle
}

impl Actor for Process {
    type Msg = Message;
    type Timer = Timer;
    type State = State;
    type Storage = ();
    type Random = ();

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> State {
        match self {
            Self::Server => State::Free,
            Self::Client { .. } => idle(out),
        }
    }

    fn on_msg(
        &self,
        _: Id,
        state: &mut Cow<State>,
        from: Id,
        message: Message,
        out: &mut Out<Self>,
    ) {
        *state.to_mut() = match (&**state, message) {
            (State::Free, _) => {
                out.send(from, Message::Grant);
                // The server's lease is longer than the client's, in case their clocks drift.
                out.set_timer(Timer::Expire, 103 * MS..105 * MS);
                State::Granted
            }
            (State::Granted, _) => return out.send(from, Message::Refusal),
            (State::Asking, Message::Grant) => {
                if let Self::Client {
                    counts_from_arrival: true,
                } = self
                {
                    out.set_timer(Timer::Expire, 100 * MS..102 * MS);
                }
                State::Holding
            }
            _ => idle(out),
        };
    }

    fn on_timeout(&self, _: Id, state: &mut Cow<State>, _: &Timer, out: &mut Out<Self>) {
        *state.to_mut() = match **state {
            State::Free | State::Granted => State::Free,
            State::Idle => {
                out.send(Id::from(0), Message::Request);
                out.set_timer(Timer::Expire, 100 * MS..102 * MS);
                State::Asking
            }
            State::Asking | State::TooLate => State::TooLate,
            State::Holding => idle(out),
        };
    }
}

fn main() -> ExitCode {
    let mut arguments = std::env::args().skip(1);
    let Some(from) = arguments
        .next()
        .filter(|it| it == "request" || it == "arrival")
    else {
        eprintln!("Usage: lease request|arrival [COMMAND] [OPTIONS]");
        return ExitCode::from(2);
    };
    let client = || Process::Client {
        counts_from_arrival: from == "arrival",
    };
    let holds = |state: &State| *state == State::Holding;
    // A client could mistake a duplicate of an old grant for a new one.
    let model = ActorModel::new((), ())
        .actors([Process::Server, client(), client()])
        .init_network(Network::new_unordered_nonduplicating([]));
    ModelCheck::erased(model)
        .name("lease")
        .actor_names(["the server", "client 1", "client 2"])
        .invariant("one holder", |it| {
            it.each_pair(holds, |one, other| !(one & other))
        })
        .witness("a client holds the lease", |it| {
            it.some_actor(holds, |holds, ()| *holds)
        })
        .partial_synchrony()
        .timed_from_start()
        .main_with_args([format!("lease {from}")].into_iter().chain(arguments))
}
