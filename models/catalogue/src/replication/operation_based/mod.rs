//! Operation-based CRDTs and causal memory, whose updates reach all replicas in causal order.
//!
//! Each replica answers its clients at once. It resends its own updates until all others have them,
//! but does not relay those of others.

use itertools::Itertools;
use quorate::protocol::ProcessId;
use quorate::replication::operation_based::{DataType, OperationBased, Rules, State};
use quorate_checker::shown::Fact;

use super::objects::{Objects, Readable};
use super::workload::Update;
use super::{Copies, Key, Replicated};

pub(super) mod instances;
pub mod mutants;
pub(crate) mod parameters;
mod view;

/// The protocol. A mutant plants its bug by overriding a method of `Rules`.
pub(crate) type Crdts<T> = OperationBased<Key, T, &'static dyn Rules>;

impl<T: DataType<Write: Update, Value: Readable>> Replicated for Crdts<T>
where
    Self: Clone + Send + Sync,
{
    const OBJECTS: Objects = T::Value::OBJECTS;

    fn copies(&self, _: ProcessId, state: &State<Key, T>) -> Option<Copies> {
        let objects = state.stored.objects.iter();
        let values = objects.map(|(key, object)| (*key, T::value(object).reply()));
        let initial = T::value(&T::State::default()).reply();
        Some(values.filter(|(_, value)| *value != initial).collect())
    }

    fn facts(&self, _: ProcessId, state: &State<Key, T>) -> Vec<Fact> {
        view::facts(self, state)
    }

    fn why_different(replicas: &[&State<Key, T>]) -> Option<&'static str> {
        Some(
            match replicas.iter().map(|it| &it.stored.clock).all_equal() {
                true => {
                    "All replicas have received the same updates, but have applied concurrent ones in different orders."
                }
                false => "An update has not reached every replica.",
            },
        )
    }
}
