//! State-based CRDTs, whose replicas merge their states.
//!
//! Each replica answers its clients at once, and resends its state until all others have merged it.

use quorate::protocol::ProcessId;
use quorate::replication::state_based::{DataType, Rules, State, StateBased};
use quorate_checker::shown::Fact;

use super::objects::{Objects, Readable};
use super::workload::Update;
use super::{Copies, Key, Replicated};

pub(super) mod instances;
pub mod mutants;
pub(crate) mod parameters;
pub(super) mod view;

/// The protocol. A mutant plants its bug by overriding a method of `Rules`.
pub(crate) type Crdts<T> = StateBased<Key, T, &'static dyn Rules>;

impl<T: DataType<Write: Update, Value: Readable>> Replicated for Crdts<T>
where
    Self: Clone + Send + Sync,
{
    const OBJECTS: Objects = T::Value::OBJECTS;

    fn copies(&self, _: ProcessId, state: &State<Key, T>) -> Option<Copies> {
        let copies = state.copies.iter();
        let values = copies.map(|(key, copy)| (*key, T::value(&copy.state).reply()));
        let initial = T::value(&T::State::default()).reply();
        Some(values.filter(|(_, value)| *value != initial).collect())
    }

    fn facts(&self, _: ProcessId, state: &State<Key, T>) -> Vec<Fact> {
        view::facts(self, state)
    }
}
