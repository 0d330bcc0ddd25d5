//! Registers that are read and written through quorums of replicas.
//!
//! In ABD (Attiya, Bar-Noy and Dolev, 1995), each operation first asks a read quorum for the latest
//! version, and then stores a version at a write quorum. The flags omit parts of that algorithm.

use quorate::protocol::ProcessId;
use quorate::replication::quorum::{QuorumRegisters, Rules, State};
use quorate_checker::shown::Fact;

use super::objects::{Objects, Reply};
use super::{Copies, Key, Replicated, Value};

pub(super) mod instances;
pub mod mutants;
pub mod parameters;
mod view;

/// The protocol. A mutant plants its bug by overriding a method of `Rules`.
pub type Registers = QuorumRegisters<Key, Value, &'static dyn Rules>;

impl Replicated for Registers {
    const OBJECTS: Objects = Objects::Registers;

    fn copies(&self, process: ProcessId, state: &State<Key, Value>) -> Option<Copies> {
        let versions = state.versions.iter();
        let values = versions.map(|(key, it)| (*key, Reply::Number(it.value.into())));
        self.is_replica(process).then(|| values.collect())
    }

    fn facts(&self, _: ProcessId, state: &State<Key, Value>) -> Vec<Fact> {
        view::facts(self, state)
    }
}
