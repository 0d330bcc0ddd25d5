//! The deserializer of a [`Trial`]. It is compiled for each of a user's types, so it only forwards.

use std::any::type_name;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::mem::discriminant;

use serde::de::value::{BorrowedStrDeserializer, Error, U32Deserializer};
use serde::de::{self, DeserializeOwned, DeserializeSeed, Deserializer, Visitor};

use super::graph::Primitive;
use super::trial::{Answer, Finding, Goal, Kind, Names, Request, Step, Trial, stop};

/// Samples for numbers, URLs, addresses and the types of `chrono` and `uuid` that are encoded as
/// text. Those of `time` accept the samples for numbers.
const TEXTS: [&str; 13] = [
    "1",
    "2000-01-01T00:00:00Z",
    "2000-01-01",
    "https://example.org",
    "name@example.org",
    "2000-01-01T00:00:00",
    "00:00:00",
    "Monday",
    "January",
    "01010101-0101-0101-0101-010101010101",
    "01010101010101010101010101010101",
    "{01010101-0101-0101-0101-010101010101}",
    "urn:uuid:01010101-0101-0101-0101-010101010101",
];
/// Samples for UUIDs, hashes and keys.
const BYTES: [&[u8]; 4] = [&[1; 16], &[1; 32], &[1; 20], &[1; 64]];

/// Runs a trial on the type `T`.
pub(super) fn run<T: DeserializeOwned>(trial: &mut Trial<'_>, path: &[Step]) {
    let goal = Goal::Follow(path);
    // A trial has only its finding, because it stops before the value is complete.
    let _ = T::deserialize(Probe { trial, goal });
}

struct Probe<'a, 'de> {
    trial: &'a mut Trial<'de>,
    goal: Goal<'a>,
}

impl<'a, 'de> Probe<'a, 'de> {
    /// Handles a request whose visitor has the type `V`.
    fn enter<V>(self, kind: Kind) -> Result<Members<'a, 'de>, Error> {
        let visitor = typeid::of::<V>();
        let Answer { step, goal } = self.trial.answer(self.goal, Request { kind, visitor })?;
        Ok(Members {
            trial: self.trial,
            step,
            goal,
            left: 0,
        })
    }
}

/// The members of a type, of which `step` selects one.
struct Members<'a, 'de> {
    trial: &'a mut Trial<'de>,
    step: Option<Step>,
    goal: Goal<'a>,
    /// The number of elements that the visitor may still take.
    left: usize,
}

impl<'a, 'de> Members<'a, 'de> {
    fn into_probe(self) -> Probe<'a, 'de> {
        Probe {
            trial: self.trial,
            goal: self.goal,
        }
    }

    /// A filler has `count` elements. Otherwise, the selected element is the last one.
    fn with_elements(mut self, count: usize) -> Self {
        self.left = match self.step {
            Some(Step::Position(position)) => position + 1,
            Some(Step::Field(_) | Step::Identify(_)) => 1,
            None => count,
        };
        self
    }

    fn next<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, Error> {
        let Some(left) = self.left.checked_sub(1) else {
            return Ok(None);
        };
        self.left = left;
        let trial = &mut *self.trial;
        let goal = match self.goal {
            Goal::Follow(_) if left > 0 => Goal::Fill(0),
            goal => goal,
        };
        let is_before_end = left == 1 && matches!(self.goal, Goal::Follow([]));
        if is_before_end {
            trial.rejecting = Some(type_name::<S::Value>());
        }
        let sample = match goal {
            Goal::Follow(_) => None,
            Goal::Fill(_) => trial.given_sample(typeid::of::<S::Value>()),
        };
        let value = match sample {
            Some(bytes) => {
                let decoded = seed.deserialize(&mut postcard::Deserializer::from_bytes(bytes));
                decoded.or_else(|_| stop())?
            }
            None => seed.deserialize(Probe { trial, goal })?,
        };
        if is_before_end {
            self.trial.rejecting = None;
        }
        Ok(Some(value))
    }

    /// Ends the trial with the identity of a name. Serde derives an enum for the names of a type,
    /// with one variant for each member. Any larger value was written by hand.
    fn identify<S: DeserializeSeed<'de>, T>(
        &mut self,
        seed: S,
        name: &'static str,
    ) -> Result<T, Error> {
        let identifier = seed.deserialize(BorrowedStrDeserializer::new(name))?;
        let is_derived = size_of::<S::Value>() <= size_of::<u16>();
        let hasher = BuildHasherDefault::<DefaultHasher>::new();
        let identity = is_derived.then(|| hasher.hash_one(discriminant(&identifier)));
        self.trial.end(Finding::Identity(identity))
    }
}

macro_rules! primitives {
    ($($method:ident: $primitive:ident, $visit:ident($samples:expr);)+) => {$(
        fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
            let members = self.enter::<V>(Kind::Primitive(Primitive::$primitive))?;
            visitor.$visit(members.trial.sample(&$samples))
        }
    )+};
}

impl<'de> Deserializer<'de> for Probe<'_, 'de> {
    type Error = Error;

    primitives! {
        deserialize_bool: Bool, visit_bool([false]);
        deserialize_u8: U8, visit_u8([1, 0]);
        deserialize_u16: U16, visit_u16([1, 0]);
        deserialize_u32: U32, visit_u32([1, 0]);
        deserialize_u64: U64, visit_u64([1, 0]);
        deserialize_u128: U128, visit_u128([1, 0]);
        deserialize_i8: I8, visit_i8([1, 0]);
        deserialize_i16: I16, visit_i16([1, 0]);
        deserialize_i32: I32, visit_i32([1, 0]);
        deserialize_i64: I64, visit_i64([1, 0]);
        deserialize_i128: I128, visit_i128([1, 0]);
        deserialize_f32: F32, visit_f32([1.0]);
        deserialize_f64: F64, visit_f64([1.0]);
        deserialize_char: Char, visit_char(['a']);
        deserialize_str: String, visit_borrowed_str(TEXTS);
        deserialize_string: String, visit_borrowed_str(TEXTS);
        deserialize_bytes: Bytes, visit_borrowed_bytes(BYTES);
        deserialize_byte_buf: Bytes, visit_borrowed_bytes(BYTES);
    }

    serde::forward_to_deserialize_any! { identifier ignored_any }

    fn is_human_readable(&self) -> bool {
        false
    }

    fn deserialize_any<V: Visitor<'de>>(self, _: V) -> Result<V::Value, Error> {
        self.enter::<V>(Kind::Any)?;
        stop()
    }

    fn deserialize_unit<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.deserialize_unit_struct("", visitor)
    }

    fn deserialize_unit_struct<V: Visitor<'de>>(
        self,
        name: &'static str,
        visitor: V,
    ) -> Result<V::Value, Error> {
        self.enter::<V>(Kind::Tuple(name, 0))?;
        visitor.visit_unit()
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        name: &'static str,
        visitor: V,
    ) -> Result<V::Value, Error> {
        visitor.visit_newtype_struct(self.enter::<V>(Kind::Tuple(name, 1))?.into_probe())
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        let members = self.enter::<V>(Kind::Option)?;
        match members.step {
            Some(_) => visitor.visit_some(members.into_probe()),
            None => visitor.visit_none(),
        }
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        let members = self.enter::<V>(Kind::List)?;
        let count = match members.step {
            Some(_) => 1,
            None => members.trial.sample(&[0, 1]),
        };
        visitor.visit_seq(members.with_elements(count))
    }

    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_map(self.enter::<V>(Kind::Map)?.with_elements(0))
    }

    fn deserialize_tuple<V: Visitor<'de>>(
        self,
        count: usize,
        visitor: V,
    ) -> Result<V::Value, Error> {
        self.deserialize_tuple_struct("", count, visitor)
    }

    fn deserialize_tuple_struct<V: Visitor<'de>>(
        self,
        name: &'static str,
        count: usize,
        visitor: V,
    ) -> Result<V::Value, Error> {
        let members = self.enter::<V>(Kind::Tuple(name, count))?;
        visitor.visit_seq(members.with_elements(count))
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        name: &'static str,
        fields: Names,
        visitor: V,
    ) -> Result<V::Value, Error> {
        let members = self.enter::<V>(Kind::Struct(name, fields))?;
        let members = members.with_elements(fields.len());
        match members.step {
            Some(Step::Field(_) | Step::Identify(_)) => visitor.visit_map(members),
            Some(Step::Position(_)) | None => visitor.visit_seq(members),
        }
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        name: &'static str,
        variants: Names,
        visitor: V,
    ) -> Result<V::Value, Error> {
        let mut members = self.enter::<V>(Kind::Enum(name, variants))?;
        if members.step.is_none() {
            members.step = Some(Step::Position(members.trial.choose(variants.len())));
        }
        visitor.visit_enum(members)
    }
}

impl<'de> de::SeqAccess<'de> for Members<'_, 'de> {
    type Error = Error;

    fn next_element_seed<S: DeserializeSeed<'de>>(
        &mut self,
        seed: S,
    ) -> Result<Option<S::Value>, Error> {
        self.next(seed)
    }
}

impl<'de> de::MapAccess<'de> for Members<'_, 'de> {
    type Error = Error;

    fn next_key_seed<S: DeserializeSeed<'de>>(
        &mut self,
        seed: S,
    ) -> Result<Option<S::Value>, Error> {
        match self.step {
            Some(Step::Identify(name)) => self.identify(seed, name),
            Some(Step::Field(name)) if self.left > 0 => {
                let name = BorrowedStrDeserializer::new(name);
                seed.deserialize(name).map(Some)
            }
            _ => self.next(seed),
        }
    }

    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value, Error> {
        self.next(seed)?.map_or_else(stop, Ok)
    }
}

impl<'de, 'a> de::EnumAccess<'de> for Members<'a, 'de> {
    type Error = Error;
    type Variant = Probe<'a, 'de>;

    fn variant_seed<S: DeserializeSeed<'de>>(
        mut self,
        seed: S,
    ) -> Result<(S::Value, Probe<'a, 'de>), Error> {
        match self.step {
            Some(Step::Identify(name)) => self.identify(seed, name),
            Some(Step::Position(position)) => {
                let variant = seed.deserialize(U32Deserializer::new(position as u32))?;
                Ok((variant, self.into_probe()))
            }
            Some(Step::Field(_)) | None => stop(),
        }
    }
}

impl<'de> de::VariantAccess<'de> for Probe<'_, 'de> {
    type Error = Error;

    fn unit_variant(self) -> Result<(), Error> {
        self.enter::<()>(Kind::Tuple("", 0)).map(drop)
    }

    fn newtype_variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<S::Value, Error> {
        seed.deserialize(self)
    }

    fn tuple_variant<V: Visitor<'de>>(self, count: usize, visitor: V) -> Result<V::Value, Error> {
        self.deserialize_tuple(count, visitor)
    }

    fn struct_variant<V: Visitor<'de>>(self, fields: Names, visitor: V) -> Result<V::Value, Error> {
        self.deserialize_struct("", fields, visitor)
    }
}
