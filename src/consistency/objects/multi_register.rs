//! Several registers that are read and written together.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use core::convert::Infallible;
use core::fmt::Debug;
use core::hash::Hash;
use core::ops::Range;

use super::super::specification::{AsRegister, Call, Specification};
use super::numbered;

/// A map of registers with transactions. An operation is a list of reads and writes, which execute
/// atomically and in order. Its response lists the values read, in the same order.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub struct MultiRegister<V> {
    /// The value of each register before the first write.
    pub initial: V,
}

/// One read or write within a [`MultiRegister`] transaction.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub enum Part<K, V> {
    /// Reads the register with the given key.
    Read(K),
    /// Writes a value to the register with the given key.
    Write(K, V),
}

type Key = u32;

impl<V: Clone + Debug + Eq + Hash> Specification for MultiRegister<V> {
    /// The registers whose value differs from the initial value.
    type State = BTreeMap<Key, V>;
    type Request = Vec<Part<Key, V>>;
    type Response = Vec<V>;
    type Value = Infallible;

    fn initial(&self) -> BTreeMap<Key, V> {
        BTreeMap::new()
    }

    fn step(
        &self,
        state: &BTreeMap<Key, V>,
        request: &Vec<Part<Key, V>>,
        response: Option<&Vec<V>>,
    ) -> Option<BTreeMap<Key, V>> {
        let mut state = state.clone();
        let mut returned = response.map(|response| response.iter());
        for part in request {
            match part {
                Part::Read(key) => {
                    let value = state.get(key).unwrap_or(&self.initial);
                    if let Some(returned) = &mut returned
                        && returned.next() != Some(value)
                    {
                        return None;
                    }
                }
                // Initial values are not stored, so that equivalent states compare equal.
                Part::Write(key, value) if *value == self.initial => {
                    state.remove(key);
                }
                Part::Write(key, value) => {
                    state.insert(*key, value.clone());
                }
            }
        }
        returned
            .is_none_or(|mut rest| rest.next().is_none())
            .then_some(state)
    }

    fn size(&self, state: &BTreeMap<Key, V>) -> usize {
        state.len()
    }

    fn is_read(&self, request: &Vec<Part<Key, V>>, _: Option<&Vec<V>>) -> bool {
        request.iter().all(|part| matches!(part, Part::Read(_)))
    }

    fn as_register(&self) -> Option<&AsRegister<'_, Self>> {
        None
    }

    fn without_parts(&self, calls: &[Call<Self>], parts: Range<usize>) -> Option<Vec<Call<Self>>> {
        let key = |(Part::Read(key) | Part::Write(key, _)): &Part<Key, V>| *key;
        let omitted = numbered(calls.iter().flat_map(|call| &call.request).map(key), parts)?;
        let is_kept = |part: &Part<Key, V>| !omitted.contains(&key(part));
        let mut calls = calls.to_vec();
        calls.retain_mut(|call| {
            if let Some(values) = &mut call.response {
                let mut reads = (call.request.iter()).filter(|part| matches!(part, Part::Read(_)));
                values.retain(|_| reads.next().is_none_or(is_kept));
            }
            call.request.retain(is_kept);
            !call.request.is_empty()
        });
        Some(calls)
    }
}
