//! Generated values of types with each of serde's attributes.

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::fmt::{self, Debug};
use std::hash::{Hash, Hasher};

use fastrand::Rng;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

macro_rules! data {
    ($($item:item)+) => {$(
        #[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
        $item
    )+};
}

mod orders {
    use super::{Deserialize, Serialize};

    data! {
        pub enum Status { Open, Active, Paid }
    }
}

mod users {
    use super::{Deserialize, Serialize};

    data! {
        pub enum Status { #[serde(skip)] #[expect(dead_code)] Unknown, Active, Banned }
    }
}

data! {
    pub enum Sample {
        // These must arrive.
        Plain(u64, Vec<u8>),
        Skip(Cached),
        SkipWithDefault { #[serde(skip, default = "seven")] local: u8, count: u64 },
        SkipInTuple(#[serde(skip)] u8, u64, u64),
        #[serde(rename = "renamed", alias = "other", rename_all = "UPPERCASE")]
        Renamed { #[serde(default, alias = "number")] count: u64 },
        Strict(Strict),
        Transparent(Transparent),
        Converted(Converted),
        Checked(Checked),
        Matched(#[serde(serialize_with = "write_double", deserialize_with = "read_half")] u64),
        Order(orders::Status),
        SkippedLast(SkippedLast),
        Unordered(Unordered),
        Merging(BTreeSet<Cached>),
        Floats(Floats),
        // These may fail.
        SkipSerializing { #[serde(skip_serializing)] secret: u8, items: Vec<u8> },
        SkipDeserializing { #[serde(skip_deserializing)] secret: u8, items: Vec<u8> },
        SkipEach {
            #[serde(skip_deserializing)] first: u8,
            count: u8,
            #[serde(skip_serializing)] last: u8,
        },
        SkipIf {
            #[serde(skip_serializing_if = "Option::is_none")] limit: Option<u8>,
            items: Vec<u8>,
            more: Vec<u8>,
        },
        SkipIfInTuple(#[serde(skip_serializing_if = "Option::is_none")] Option<u8>, u8, Vec<u8>),
        SerializeWith(#[serde(serialize_with = "write_double")] u64),
        DeserializeWith(#[serde(deserialize_with = "read_half")] u64),
        User(users::Status),
        OneWay(OneWay),
        CatchAll(CatchAll),
        Untagged(Untagged),
        Tagged(Tagged),
        Adjacent(Adjacent),
        Flatten { #[serde(flatten)] rest: BTreeMap<String, u8> },
    }

    pub struct Cached { #[serde(skip)] local: u8, count: u64 }

    #[serde(deny_unknown_fields)]
    pub struct Strict { count: u64 }

    #[serde(transparent)]
    pub struct Transparent { count: u64 }

    #[serde(from = "u64", into = "u64")]
    pub struct Converted(u64);

    #[serde(try_from = "u64", into = "u64")]
    pub struct Checked(u64);

    pub enum SkippedLast { Active, #[serde(skip)] #[expect(dead_code)] Unknown }

    pub enum OneWay {
        #[serde(skip_serializing)] Received,
        #[serde(skip_deserializing)] Sent,
        Active,
        Banned,
    }

    pub enum CatchAll { #[serde(skip)] #[expect(dead_code)] Unknown, Active, #[serde(other)] Other }

    #[serde(untagged)]
    pub enum Untagged { Number(u64) }

    #[serde(tag = "kind")]
    pub enum Tagged { Number { count: u64 } }

    #[serde(tag = "kind", content = "value")]
    pub enum Adjacent { Number(u64) }
}

fn seven() -> u8 {
    7
}

fn write_double<S: Serializer>(number: &u64, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_u64(2 * number)
}

fn read_half<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u64, D::Error> {
    u64::deserialize(deserializer).map(|number| number / 2)
}

impl From<u64> for Converted {
    fn from(number: u64) -> Self {
        Self(!number)
    }
}

impl From<Converted> for u64 {
    fn from(converted: Converted) -> Self {
        !converted.0
    }
}

impl TryFrom<u64> for Checked {
    type Error = &'static str;

    fn try_from(number: u64) -> Result<Self, Self::Error> {
        number.checked_sub(1).map(Self).ok_or("zero")
    }
}

impl From<Checked> for u64 {
    fn from(checked: Checked) -> Self {
        checked.0 + 1
    }
}

/// Each copy encodes its elements in another order.
#[derive(Clone, Eq, PartialEq, Serialize, Deserialize)]
pub struct Unordered(HashSet<Cached>);

/// Like [`Unordered`], but it also differs from itself.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct Floats(HashMap<u64, f64>);

impl Eq for Floats {}

/// Implements the remaining traits of `Data` through the sorted elements.
macro_rules! by_sorted_elements {
    ($($name:ident),+) => {$(
        impl Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                BTreeSet::from_iter(self.0.iter().map(|it| format!("{it:?}"))).fmt(f)
            }
        }

        impl Hash for $name {
            fn hash<H: Hasher>(&self, state: &mut H) {
                self.0.len().hash(state);
            }
        }

        impl Ord for $name {
            fn cmp(&self, other: &Self) -> Ordering {
                format!("{self:?}").cmp(&format!("{other:?}"))
            }
        }

        impl PartialOrd for $name {
            fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
                Some(self.cmp(other))
            }
        }
    )+};
}

by_sorted_elements!(Unordered, Floats);

/// The kinds of sample before this number must arrive.
const SUPPORTED: u64 = 15;
pub const KINDS: u64 = 29;

/// Samples that are not generated, in the order in which they must be sent.
pub const FIXED: [u64; 6] = [1 << 32, 1 << 33, 1 << 34, 1 << 35, 1 << 36, 1 << 37];

pub fn must_arrive(seed: u64) -> bool {
    seed % KINDS < SUPPORTED
}

impl Sample {
    pub fn of(seed: u64) -> Self {
        let (secret, items) = (0, vec![1, 7]);
        match FIXED.iter().position(|fixed| *fixed == seed) {
            Some(0) => Self::SkipSerializing { secret, items },
            Some(1) => Self::SkipDeserializing {
                secret: 2,
                items: vec![7],
            },
            Some(2) => Self::Order(orders::Status::Active),
            Some(3) => Self::User(users::Status::Active),
            Some(4) => Self::SerializeWith(0),
            Some(_) => Self::SerializeWith(100),
            None => Self::generate(seed),
        }
    }

    /// Small numbers often make the bytes of one field look like another.
    fn generate(seed: u64) -> Self {
        let rng = &mut Rng::with_seed(seed);
        let mut list = || Vec::from_iter((0..rng.u8(..4)).map(|_| rng.u8(..3)));
        let (items, more) = (list(), list());
        let (small, other) = (rng.u8(..3), rng.u8(..3));
        let count = rng.choice([0, 1, 2, 100, 200, 70_000]).unwrap();
        let limit = rng.choice([None, Some(small)]).unwrap();
        let local = 1 + small;
        let cached = (0..20).map(|number| Cached {
            local: number,
            count: u64::from(number / local),
        });
        match seed % KINDS {
            0 => Self::Plain(count, items),
            1 => Self::Skip(Cached { local, count }),
            2 => Self::SkipWithDefault { local, count },
            3 => Self::SkipInTuple(local, count, 1),
            4 => Self::Renamed { count },
            5 => Self::Strict(Strict { count }),
            6 => Self::Transparent(Transparent { count }),
            7 => Self::Converted(Converted(count)),
            8 => Self::Checked(Checked(count)),
            9 => Self::Matched(count),
            10 => Self::Order(
                rng.choice([orders::Status::Open, orders::Status::Paid])
                    .unwrap(),
            ),
            11 => Self::SkippedLast(SkippedLast::Active),
            12 => Self::Unordered(Unordered(cached.collect())),
            13 => Self::Merging(cached.collect()),
            14 => Self::Floats(Floats((0..20).map(|key| (key, f64::NAN)).collect())),
            15 => Self::SkipSerializing { secret: 0, items },
            16 => Self::SkipDeserializing {
                secret: small,
                items,
            },
            17 => Self::SkipEach {
                first: small,
                count: other,
                last: 0,
            },
            18 => Self::SkipIf { limit, items, more },
            19 => Self::SkipIfInTuple(limit, other, items),
            20 => Self::SerializeWith(count),
            21 => Self::DeserializeWith(count),
            22 => Self::User(
                rng.choice([users::Status::Active, users::Status::Banned])
                    .unwrap(),
            ),
            23 => Self::OneWay(
                rng.choice([OneWay::Received, OneWay::Sent, OneWay::Active])
                    .unwrap(),
            ),
            24 => Self::CatchAll(rng.choice([CatchAll::Active, CatchAll::Other]).unwrap()),
            25 => Self::Untagged(Untagged::Number(count)),
            26 => Self::Tagged(Tagged::Number { count }),
            27 => Self::Adjacent(Adjacent::Number(count)),
            _ => Self::Flatten {
                rest: [("key".to_owned(), small)].into(),
            },
        }
    }

    /// Describes the value that should arrive, in which skipped fields have their defaults.
    pub fn intended(mut self) -> String {
        let reset = |cached: &Cached| Cached {
            local: 0,
            count: cached.count,
        };
        match &mut self {
            Self::Skip(cached) => *cached = reset(cached),
            Self::SkipWithDefault { local, .. } => *local = seven(),
            Self::SkipInTuple(skipped, ..)
            | Self::SkipDeserializing {
                secret: skipped, ..
            }
            | Self::SkipEach { first: skipped, .. } => *skipped = 0,
            Self::Unordered(set) => set.0 = set.0.iter().map(reset).collect(),
            Self::Merging(set) => *set = set.iter().map(reset).collect(),
            _ => {}
        }
        format!("{self:?}")
    }
}
