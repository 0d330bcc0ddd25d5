//! Supports a separate initial value per register, and guesses initial values from early reads.
//!
//! A specification supports only one initial value, shared by all its registers. To make a register
//! start at `v` instead, this module swaps `v` with the shared value in all operations on that
//! register. Renaming values in this way preserves every verdict. Swapping again restores the
//! original operations for the report.

use std::collections::BTreeMap;

use hashbrown::{HashMap, HashSet};
use itertools::Itertools;
use quorate::consistency::{
    Call, Counter, CounterRequest, CounterResponse, Map, MapResponse, Moment, MultiRegister, Mutex,
    Object, Part, Register, RegisterRequest, RegisterResponse, Set,
};

use crate::datum::{Data, Datum, DatumId};
use crate::decimal::Decimal;
use crate::files::edn;
use crate::notation::Notation;
use crate::queue::DrainableQueue;

/// Maps a register's key to its initial value, which overrides the specification's default.
pub(super) type OwnValues = BTreeMap<DatumId, DatumId>;

/// The maximum number of alternative initial values to try. Each costs another search.
const ALTERNATIVES_MAX: usize = 3;

/// A guess at the object's initial value, in case the check assumed the wrong one.
pub(super) struct Alternative<S> {
    /// The argument for `--initial`.
    pub value: Datum,
    pub specification: S,
    pub own_values: OwnValues,
}

impl<S> Alternative<S> {
    fn new(value: Datum, specification: S) -> Self {
        Self {
            value,
            specification,
            own_values: OwnValues::new(),
        }
    }

    fn of_each(own_values: OwnValues, specification: S, data: &Data) -> Self {
        let entries = own_values.iter();
        let entries =
            entries.map(|(key, value)| (data.get(*key).clone(), data.get(*value).clone()));
        Self {
            value: Datum::map(entries.collect()),
            specification,
            own_values,
        }
    }
}

/// Handles an object type's initial value. The default methods suit objects that start empty.
pub(super) trait Initial: Notation {
    /// Whether the object consists of registers, each of which can have its own initial value.
    const HAS_REGISTERS: bool = false;

    /// True if one operation can name several registers, as a transaction does.
    const HAS_INNER_KEYS: bool = false;

    fn initial_value(&self, _: &Data) -> Option<Datum> {
        None
    }

    /// Rewrites an operation as if its registers had started at the default value, which is what
    /// the specification assumes. For example, suppose that the default is 0, but `OwnValues` says
    /// that `x` starts at 5. In operations on `x`, each 5 then becomes 0, and each 0 becomes 5.
    ///
    /// `_key` is the key of the operation's object.
    fn exchange(&self, _: &mut Call<Self>, _key: DatumId, _: &OwnValues) {}

    /// Returns the names of the registers that an operation uses. `key` names the object on which
    /// the operation was called. By default, that object is itself the only register.
    fn registers(_: &Call<Self>, key: DatumId) -> Vec<DatumId> {
        vec![key]
    }

    /// A history may look incorrect only because the check assumed the wrong initial value. This
    /// method guesses other initial values from the earliest responses. `_keys[i]` is the key by
    /// which the history names object `i`.
    fn alternatives(
        &self,
        _: &[Call<Self>],
        _keys: &[DatumId],
        _: &Data,
    ) -> Vec<Alternative<Self>> {
        Vec::new()
    }
}

/// Yields the completed operations that began before any write to their object had returned. These
/// operations may have seen the initial value.
fn early<'a, S: Notation>(
    specification: &S,
    operations: &'a [Call<S>],
) -> impl Iterator<Item = &'a Call<S>> {
    let mut first_writes: HashMap<Object, Moment> = HashMap::new();
    operations.iter().filter(move |call| {
        let first_write = first_writes.entry(call.object).or_insert(Moment::MAX);
        if !specification.is_read(&call.request, call.response.as_ref()) {
            *first_write = call.returned.unwrap_or(Moment::MAX).min(*first_write);
        }
        call.returned.is_some() && call.invoked <= *first_write
    })
}

fn exchange(value: &mut DatumId, common: DatumId, own: Option<&DatumId>) {
    match own {
        Some(own) if value == own => *value = common,
        Some(own) if *value == common => *value = *own,
        _ => {}
    }
}

impl Initial for Register<DatumId> {
    const HAS_REGISTERS: bool = true;

    fn initial_value(&self, data: &Data) -> Option<Datum> {
        Some(data.get(self.initial).clone())
    }

    fn exchange(&self, call: &mut Call<Self>, key: DatumId, own_values: &OwnValues) {
        let exchange = |value| exchange(value, self.initial, own_values.get(&key));
        match (&mut call.request, &mut call.response) {
            (RegisterRequest::Write(value), _) | (_, Some(RegisterResponse::Value(value))) => {
                exchange(value);
            }
            (RegisterRequest::Swap { expected, new }, _) => {
                exchange(expected);
                exchange(new);
            }
            (RegisterRequest::Read, _) => {}
        }
    }

    fn alternatives(
        &self,
        operations: &[Call<Self>],
        keys: &[DatumId],
        data: &Data,
    ) -> Vec<Alternative<Self>> {
        let observed = early(self, operations).filter_map(|call| {
            let value = match (&call.request, call.response.as_ref()?) {
                (_, RegisterResponse::Value(value)) => value,
                (RegisterRequest::Swap { expected, .. }, RegisterResponse::Swapped(true)) => {
                    expected
                }
                _ => return None,
            };
            Some((keys[call.object as usize], *value))
        });
        let observed: Vec<(DatumId, DatumId)> = observed.collect();
        let values = observed.iter().map(|(_, value)| *value);
        let values = values.filter(|value| *value != self.initial).unique();
        let alternative = |initial| Alternative::new(data.get(initial).clone(), Self { initial });
        let mut alternatives: Vec<_> = values.take(ALTERNATIVES_MAX).map(alternative).collect();
        let firsts = observed.into_iter().unique_by(|(key, _)| *key);
        let own_values: OwnValues = firsts.filter(|(_, value)| *value != self.initial).collect();
        if !own_values.is_empty() && !operations.iter().map(|call| call.object).all_equal() {
            alternatives.push(Alternative::of_each(own_values, self.clone(), data));
        }
        alternatives
    }
}

impl Initial for MultiRegister<DatumId> {
    const HAS_REGISTERS: bool = true;
    const HAS_INNER_KEYS: bool = true;

    fn initial_value(&self, data: &Data) -> Option<Datum> {
        Some(data.get(self.initial).clone())
    }

    fn exchange(&self, call: &mut Call<Self>, _: DatumId, own_values: &OwnValues) {
        let mut results = call.response.iter_mut().flatten();
        for part in &mut call.request {
            let (key, value) = match part {
                Part::Read(key) => (key, results.next()),
                Part::Write(key, value) => (key, Some(value)),
            };
            if let Some(value) = value {
                exchange(value, self.initial, own_values.get(key));
            }
        }
    }

    fn registers(call: &Call<Self>, _: DatumId) -> Vec<DatumId> {
        let key = |(Part::Read(key) | Part::Write(key, _)): &Part<DatumId, DatumId>| *key;
        call.request.iter().map(key).collect()
    }

    /// Guesses each register's initial value. If a read returns `v` before any write of `v` to that
    /// register has begun, then `v` must be the initial value. The guess comes from the first such
    /// read. If a register has no such read, the guess is the result of its first read.
    fn alternatives(
        &self,
        operations: &[Call<Self>],
        _: &[DatumId],
        data: &Data,
    ) -> Vec<Alternative<Self>> {
        let mut written: HashMap<(DatumId, DatumId), Moment> = HashMap::new();
        for call in operations {
            for part in &call.request {
                if let Part::Write(key, value) = part {
                    written.entry((*key, *value)).or_insert(call.invoked);
                }
            }
        }
        let (mut own_values, mut unexplained) = (OwnValues::new(), HashSet::new());
        for call in operations {
            let keys = call.request.iter().filter_map(|part| match part {
                Part::Read(key) => Some(*key),
                Part::Write(..) => None,
            });
            for (key, value) in keys.zip(call.response.iter().flatten().copied()) {
                let writer = written.get(&(key, value)).copied();
                let has_writer = writer.is_some_and(|invoked| Some(invoked) <= call.returned);
                if !has_writer && unexplained.insert(key) {
                    own_values.insert(key, value);
                } else {
                    own_values.entry(key).or_insert(value);
                }
            }
        }
        match unexplained.is_empty() {
            true => Vec::new(),
            false => vec![Alternative::of_each(own_values, self.clone(), data)],
        }
    }
}

impl Initial for Map {
    fn initial_value(&self, _: &Data) -> Option<Datum> {
        Some(self.absent.clone().map_or(Datum::Nil, Datum::Text))
    }

    fn alternatives(
        &self,
        operations: &[Call<Self>],
        _: &[DatumId],
        _: &Data,
    ) -> Vec<Alternative<Self>> {
        let observed = early(self, operations).filter_map(|call| match &call.response {
            Some(MapResponse::Value(value)) if *value != self.absent => Some(value),
            _ => None,
        });
        let alternative = |absent: &Option<String>| {
            let value = absent.clone().map_or(Datum::Nil, Datum::Text);
            let absent = absent.clone();
            Alternative::new(value, Self { absent })
        };
        let values = observed.unique().take(ALTERNATIVES_MAX);
        values.map(alternative).collect()
    }
}

impl Initial for Counter {
    fn initial_value(&self, _: &Data) -> Option<Datum> {
        Some(Datum::Integer(self.initial))
    }

    fn alternatives(
        &self,
        operations: &[Call<Self>],
        _: &[DatumId],
        _: &Data,
    ) -> Vec<Alternative<Self>> {
        let reads = operations.iter().filter_map(|call| match call.response {
            Some(CounterResponse::Value(value)) => Some((call, value)),
            _ => None,
        });
        // The initial value is a read's result minus the increments that the read observed. Try
        // both extremes: it observed none of the concurrent increments, or all of them.
        let observed = reads.take(ALTERNATIVES_MAX).flat_map(|(read, value)| {
            let without = |is_seen: &dyn Fn(&Call<Self>) -> bool| {
                let mut seen = operations
                    .iter()
                    .filter(|call| call.object == read.object && is_seen(call));
                seen.try_fold(value, |value, call| match call.request {
                    CounterRequest::Add(amount) => value.checked_sub(amount),
                    CounterRequest::Read => Some(value),
                })
            };
            [
                without(&|add| add.returned.is_some_and(|returned| returned < read.invoked)),
                without(&|add| Some(add.invoked) < read.returned),
            ]
        });
        let observed = observed.flatten().filter(|value| *value != self.initial);
        let alternative = |initial| Alternative::new(Datum::Integer(initial), Self { initial });
        let values = observed.unique().take(ALTERNATIVES_MAX);
        values.map(alternative).collect()
    }
}

impl Initial for Set<DatumId> {}
impl Initial for DrainableQueue {}
impl Initial for Mutex {}

/// Converts an EDN value so that it compares equal to its JSON form. JSON has only one number type,
/// and has strings instead of keywords.
pub(super) fn as_in_json(datum: Datum) -> Datum {
    if let Some(entries) = edn::entries(&datum) {
        let entries = entries.into_iter();
        return Datum::map(
            entries
                .map(|(key, value)| (as_in_json(key), as_in_json(value)))
                .collect(),
        );
    }
    match datum {
        Datum::Name(name) => Datum::Text(name),
        Datum::List(values) => Datum::List(values.into_iter().map(as_in_json).collect()),
        Datum::Other(text) if let Ok(number) = Decimal::parse_edn(&text) => {
            Datum::json_number(&number)
        }
        datum => datum,
    }
}

/// Builds a map from `entries`, which are `(key, initial value)` pairs. Also returns the keys that
/// are not in `registers`. The EDN keyword `:x` and the string `"x"` count as the same key.
pub(super) fn own_values(
    entries: Vec<(Datum, Datum)>,
    registers: &HashSet<DatumId>,
    data: &mut Data,
) -> (OwnValues, Vec<Datum>) {
    let (mut own_values, mut unused) = (OwnValues::new(), Vec::new());
    for (key, value) in entries {
        let value = data.id(value);
        let other_spelling = data.id(match &key {
            Datum::Name(name) => Datum::Text(name.clone()),
            Datum::Text(text) => Datum::Name(text.clone()),
            key => key.clone(),
        });
        let id = data.id(key.clone());
        own_values.entry(other_spelling).or_insert(value);
        own_values.insert(id, value);
        if !registers.contains(&id) && !registers.contains(&other_spelling) {
            unused.push(key);
        }
    }
    (own_values, unused)
}
