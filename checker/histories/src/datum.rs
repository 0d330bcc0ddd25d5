//! The values that occur in history files.

use std::fmt::{self, Write as _};

use hashbrown::hash_table::Entry;
use hashbrown::{DefaultHashBuilder, HashMap, HashTable};
use itertools::Itertools;
use std::hash::BuildHasher;

use crate::decimal::Decimal;

/// One event of a history may have at most this many elements in all its collections together. This
/// bounds memory use: each parsed element takes at least 32 bytes.
pub(crate) const ELEMENTS_MAX: usize = 4_000_000;

/// Enforces `ELEMENTS_MAX` while one event of a history is parsed.
#[derive(Default)]
pub(crate) struct Quota(usize);

impl Quota {
    /// Counts `element` towards `ELEMENTS_MAX`, and returns the element.
    ///
    /// A `Datum::Other`, such as a map, is stored as text. With nested maps, each outer map copies
    /// the text of the inner ones, so a few elements can cause a lot of copying. To limit that
    /// copying, every 64 bytes of text count as one more element.
    pub fn count(&mut self, element: Datum) -> Result<Datum, String> {
        self.0 += match &element {
            Datum::Other(text) => 1 + text.len() / 64,
            _ => 1,
        };
        match self.0 <= ELEMENTS_MAX {
            true => Ok(element),
            false => Err(format!(
                "the event exceeds the limit of {ELEMENTS_MAX} values"
            )),
        }
    }
}

/// A value of EDN or JSON.
#[derive(Clone, Debug, Default, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub enum Datum {
    /// `nil`, `null`.
    #[default]
    Nil,
    /// `true`, `false`.
    Bool(bool),
    /// An integer that fits in 64 bits.
    Integer(i64),
    /// A string.
    Text(String),
    /// A keyword or a symbol, without its colon.
    Name(String),
    /// A vector, a list, an array or a set.
    List(Vec<Datum>),
    /// Any other value, such as a map or another number, as EDN. Equal values have the same text.
    Other(String),
}

impl Datum {
    /// Builds a map. The order of `entries` does not matter.
    pub fn map(mut entries: Vec<(Self, Self)>) -> Self {
        entries.sort_unstable();
        let mut text = String::from("{");
        for (index, (key, value)) in entries.iter().enumerate() {
            let separator = if index > 0 { ", " } else { "" };
            write!(text, "{separator}{} {}", AsEdn(key), AsEdn(value)).expect("it is a string");
        }
        Self::Other(text + "}")
    }

    /// Builds a number of JSON, which has one type of number: `3.0` equals `3`.
    pub(crate) fn json_number(number: &Decimal) -> Self {
        let text = number.text();
        text.parse().map_or(Self::Other(text), Self::Integer)
    }

    /// Builds an EDN tagged element, such as `#uuid "..."`. `tag` must include the `#`.
    pub(crate) fn tagged(tag: &str, value: &Self) -> Self {
        Self::Other(format!("{tag} {}", AsEdn(value)))
    }

    pub(crate) fn is_number(&self) -> bool {
        match self {
            Self::Integer(_) => true,
            Self::Other(text) => Decimal::parse_edn(text).is_ok(),
            _ => false,
        }
    }

    pub(crate) fn is_map(&self) -> bool {
        matches!(self, Self::Other(text) if text.starts_with('{'))
    }
}

/// Displays a value as EDN that parses to the same value.
pub(crate) struct AsEdn<'a>(pub &'a Datum);

impl fmt::Display for AsEdn<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            Datum::Name(name) => write!(f, ":{name}"),
            // A JSON string is also a valid EDN string, so serde_json can do the escaping.
            Datum::Text(text) => f.write_str(&serde_json::to_string(text).map_err(|_| fmt::Error)?),
            Datum::List(values) => write!(f, "[{}]", values.iter().map(AsEdn).format(" ")),
            other => write!(f, "{other}"),
        }
    }
}

impl fmt::Display for Datum {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Nil => f.write_str("nil"),
            Self::Bool(value) => write!(f, "{value}"),
            Self::Integer(value) => write!(f, "{value}"),
            Self::Text(value) => write!(f, "{value:?}"),
            Self::Name(value) | Self::Other(value) => f.write_str(value),
            Self::List(values) => {
                f.write_str("[")?;
                for (number, value) in values.iter().enumerate() {
                    if number > 0 {
                        f.write_str(" ")?;
                    }
                    write!(f, "{value}")?;
                }
                f.write_str("]")
            }
        }
    }
}

/// The id of a value in [`Data`].
pub(crate) type DatumId = u32;

/// Interned values, numbered in the order of their first occurrence.
#[derive(Debug, Default)]
pub(crate) struct Data {
    all: Vec<Datum>,
    /// Pairs of an id and its value's hash. Storing the hash lets the table grow without rehashing
    /// the values.
    ids: HashTable<(DatumId, u32)>,
    hasher: DefaultHashBuilder,
    /// Caches the results of [`Self::repetition`].
    repetitions: HashMap<DatumId, DatumId>,
    /// The values of `repetitions`, in ascending order.
    repetition_ids: Vec<DatumId>,
}

impl Data {
    /// Returns the id of `datum`, and interns `datum` if it is new.
    ///
    /// # Panics
    ///
    /// If 2³² values are already interned.
    pub(crate) fn id(&mut self, datum: Datum) -> DatumId {
        let Self {
            all, ids, hasher, ..
        } = self;
        let hash = hasher.hash_one(&datum) as u32;
        // Spread the 32-bit hash over 64 bits, because the table uses both the top and bottom bits.
        let widened = |hash: u32| u64::from(hash).wrapping_mul(0x9e37_79b9_7f4a_7c15);
        let entry = ids.entry(
            widened(hash),
            |(id, other)| *other == hash && all[*id as usize] == datum,
            |(_, hash)| widened(*hash),
        );
        match entry {
            Entry::Occupied(met) => met.get().0,
            Entry::Vacant(new) => {
                let id = DatumId::try_from(all.len()).expect("fewer values than operations");
                new.insert((id, hash));
                all.push(datum);
                id
            }
        }
    }

    /// Returns a second id for the value `element`.
    ///
    /// A read of a set must not list an element twice. If it does, the caller gives the duplicate
    /// this second id. No operation adds that id to the set, so the checker reports the read as a
    /// violation.
    pub(crate) fn repetition(&mut self, element: DatumId) -> DatumId {
        *self.repetitions.entry(element).or_insert_with(|| {
            let id = DatumId::try_from(self.all.len()).expect("fewer values than operations");
            self.all.push(self.all[element as usize].clone());
            self.repetition_ids.push(id);
            id
        })
    }

    pub(crate) fn is_repetition(&self, id: DatumId) -> bool {
        self.repetition_ids.binary_search(&id).is_ok()
    }

    pub(crate) fn contains(&self, datum: &Datum) -> bool {
        self.all.contains(datum)
    }

    /// The value with this id.
    pub(crate) fn get(&self, id: DatumId) -> &Datum {
        &self.all[id as usize]
    }
}
