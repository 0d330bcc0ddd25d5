//! T-connected registers, in which a central process orders the writes (Gilbert and Lynch, 2002).
//!
//! If that process does not respond in time, the others answer from their own copies. The registers
//! are therefore always available, but linearizable only with accurate timeouts.

use quorate::protocol::ProcessId;
use quorate::replication::t_connected::{Rules, State, TConnected};
use quorate_checker::shown::Fact;

use super::objects::{Objects, Reply};
use super::{Copies, Key, Replicated, Value};

pub(super) mod instances;
pub mod mutants;
pub(crate) mod parameters;
mod view;

/// The protocol. A mutant plants its bug by overriding a method of `Rules`.
pub(crate) type Registers = TConnected<Key, Value, &'static dyn Rules>;

impl Replicated for Registers {
    const OBJECTS: Objects = Objects::Registers;

    fn copies(&self, _: ProcessId, state: &State<Key, Value>) -> Option<Copies> {
        let copies = state.copies.iter();
        let written =
            copies.filter_map(|(key, it)| Some((*key, Reply::Number((*it.value()?).into()))));
        Some(written.collect())
    }

    fn facts(&self, _: ProcessId, state: &State<Key, Value>) -> Vec<Fact> {
        view::facts(self, state)
    }
}
