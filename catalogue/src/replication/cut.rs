//! Tests the CAP trade-off on replicated objects. The [adversary](quorate_system::adversary) partitions the
//! network between a writer and a reader, and looks for a loss of availability or linearizability.

use quorate::replication::{Operation, Output, Request, Response};
use quorate_system::adversary::{Access, Adversary, Answer, Attack, Served, attack};
use quorate_system::{System, SystemState};

use super::interface::Visitor;
use super::object::Object;
use super::{Key, Replicated};

/// A visitor that checks a protocol with a partition between a writer and a reader.
#[derive(Clone, Copy, Debug)]
pub struct ToAttack;

impl Visitor for ToAttack {
    type Output = Vec<Attack>;

    fn visit<O, P>(
        self,
        objects: O,
        protocol: impl Fn() -> P + Send + Sync + 'static,
    ) -> Vec<Attack>
    where
        O: Object,
        P: Replicated<O>,
    {
        attack(&OneObject(objects), protocol)
    }
}

#[derive(Clone, Copy, Debug)]
struct OneObject<O>(O);

const KEY: Key = 'x';

impl<O: Object, P: Replicated<O>> Served<P> for OneObject<O> {
    fn request(&self, access: Access) -> Request<Key, O::Write> {
        Request {
            ticket: 1,
            key: KEY,
            operation: match access {
                Access::Write => O::operation(O::change()).expect("it can be asked for"),
                Access::Read => Operation::Read,
            },
        }
    }

    fn answer(&self, access: Access, output: &Output<O::Value>) -> Option<Answer> {
        Some(match (access, &output.response) {
            (Access::Write, _) => Answer::Written,
            (Access::Read, Response::Value(value)) if *value != O::Value::default() => {
                Answer::Other
            }
            (Access::Read, _) => Answer::Initial,
        })
    }

    fn are_ready(&self, processes: &[&P::State]) -> bool {
        P::are_ready(processes)
    }

    fn canonical(
        &self,
        system: &System<P, Adversary<Self>>,
        state: &SystemState<P, Adversary<Self>>,
    ) -> SystemState<P, Adversary<Self>> {
        P::canonical(system, state)
    }
}
