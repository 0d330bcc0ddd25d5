//! Counts how deeply a value is nested, and notes what its encoding does not show. Each struct or
//! enum is one level.

use alloc::collections::BTreeSet;
use alloc::string::{String, ToString};
use core::cell::RefCell;
use core::fmt::Display;

use serde::ser::{self, Serialize, Serializer};
use thiserror::Error;

use super::stack::Stack;

/// The name under which `replicated_log::Sessions` is serialised.
const SESSIONS: Name = "quorate::Sessions";

/// A tuple struct or a tuple variant. Only the number of its fields shows that it omits one.
#[derive(Clone, Copy, Eq, Ord, PartialEq, PartialOrd)]
struct Tuple {
    variant: u32,
    fields: usize,
    name: Name,
}

/// What postcard's bytes do not say about a value.
#[derive(Default)]
pub(super) struct Shape {
    /// A field that `skip_serializing_if` has omitted. Serde does not report those with `skip`.
    pub(super) omitted: Option<Name>,
    /// The distinct tuples. Collecting them is slow, so it needs [`Shape::with_tuples`].
    tuples: Option<BTreeSet<Tuple>>,
    /// The number of tuples, with repetitions.
    pub(super) tuple_count: usize,
    /// Whether the value contains the sessions of a replicated log.
    pub(super) has_sessions: bool,
}

impl Shape {
    pub(super) fn with_tuples() -> Self {
        Self {
            tuples: Some(BTreeSet::new()),
            ..Self::default()
        }
    }

    /// Whether `other` has each tuple of this shape.
    pub(super) fn has_only_tuples_of(&self, other: &Self) -> bool {
        let both = self.tuples.as_ref().zip(other.tuples.as_ref());
        both.is_some_and(|(own, others)| own.is_subset(others))
    }
}

/// Fills the `empty` shape. Fails if the value has more than `levels` levels, or `stack` does not
/// suffice to count them.
pub(super) fn measure(
    value: &impl Serialize,
    empty: Shape,
    levels: usize,
    stack: Stack,
) -> Result<Shape, Stop> {
    let shape = &RefCell::new(empty);
    value.serialize(Left {
        levels,
        stack,
        shape,
    })?;
    Ok(shape.take())
}

/// A serializer that writes nothing. It holds what the current part of the value may still use.
#[derive(Clone, Copy)]
struct Left<'a> {
    levels: usize,
    stack: Stack,
    shape: &'a RefCell<Shape>,
}

#[derive(Debug, Error)]
pub(super) enum Stop {
    #[error("the value is nested too deeply")]
    TooDeep,
    #[error("the stack is exhausted")]
    StackExhausted,
    /// The value's own error, whose text postcard would discard.
    #[error("{0}")]
    NotEncoded(String),
}

impl ser::Error for Stop {
    fn custom<T: Display>(why: T) -> Self {
        Self::NotEncoded(why.to_string())
    }
}

impl Left<'_> {
    /// Enters an option, a tuple or a collection, which is no level.
    #[inline]
    fn enter(self) -> Result<Self, Stop> {
        if self.stack.is_exhausted() {
            return Err(Stop::StackExhausted);
        }
        Ok(self)
    }

    /// Enters a struct or an enum.
    #[inline]
    fn descend(self) -> Result<Self, Stop> {
        let levels = self.levels.checked_sub(1).ok_or(Stop::TooDeep)?;
        Self { levels, ..self }.enter()
    }

    #[inline]
    fn note_tuple(self, name: Name, variant: u32, fields: usize) {
        let mut shape = self.shape.borrow_mut();
        shape.tuple_count += 1;
        if let Some(tuples) = &mut shape.tuples {
            tuples.insert(Tuple {
                variant,
                fields,
                name,
            });
        }
    }

    fn note_omitted(self, field: Name) {
        self.shape.borrow_mut().omitted = Some(field);
    }
}

type Name = &'static str;

macro_rules! ignore_scalars {
    ($($method:ident($scalar:ty),)+) => {$(
        #[inline]
        fn $method(self, _: $scalar) -> Result<(), Stop> {
            Ok(())
        }
    )+};
}

impl Serializer for Left<'_> {
    type Ok = ();
    type Error = Stop;
    type SerializeSeq = Self;
    type SerializeTuple = Self;
    type SerializeTupleStruct = Self;
    type SerializeTupleVariant = Self;
    type SerializeMap = Self;
    type SerializeStruct = Self;
    type SerializeStructVariant = Self;

    ignore_scalars! {
        serialize_bool(bool),
        serialize_i8(i8),
        serialize_i16(i16),
        serialize_i32(i32),
        serialize_i64(i64),
        serialize_i128(i128),
        serialize_u8(u8),
        serialize_u16(u16),
        serialize_u32(u32),
        serialize_u64(u64),
        serialize_u128(u128),
        serialize_f32(f32),
        serialize_f64(f64),
        serialize_char(char),
        serialize_str(&str),
        serialize_bytes(&[u8]),
    }

    fn is_human_readable(&self) -> bool {
        false
    }

    fn serialize_none(self) -> Result<(), Stop> {
        Ok(())
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Result<(), Stop> {
        value.serialize(self.enter()?)
    }

    fn serialize_unit(self) -> Result<(), Stop> {
        Ok(())
    }

    fn serialize_unit_struct(self, _: Name) -> Result<(), Stop> {
        self.descend().map(drop)
    }

    fn serialize_unit_variant(self, _: Name, _: u32, _: Name) -> Result<(), Stop> {
        self.descend().map(drop)
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(
        self,
        _: Name,
        value: &T,
    ) -> Result<(), Stop> {
        value.serialize(self.descend()?)
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        _: Name,
        _: u32,
        _: Name,
        value: &T,
    ) -> Result<(), Stop> {
        value.serialize(self.descend()?)
    }

    fn serialize_seq(self, _: Option<usize>) -> Result<Self, Stop> {
        self.enter()
    }

    fn serialize_tuple(self, _: usize) -> Result<Self, Stop> {
        self.enter()
    }

    fn serialize_tuple_struct(self, name: Name, fields: usize) -> Result<Self, Stop> {
        self.note_tuple(name, 0, fields);
        self.descend()
    }

    fn serialize_tuple_variant(
        self,
        name: Name,
        variant: u32,
        _: Name,
        fields: usize,
    ) -> Result<Self, Stop> {
        self.note_tuple(name, variant, fields);
        self.descend()
    }

    fn serialize_map(self, _: Option<usize>) -> Result<Self, Stop> {
        self.enter()
    }

    fn serialize_struct(self, name: Name, _: usize) -> Result<Self, Stop> {
        if name == SESSIONS {
            self.shape.borrow_mut().has_sessions = true;
        }
        self.descend()
    }

    fn serialize_struct_variant(self, _: Name, _: u32, _: Name, _: usize) -> Result<Self, Stop> {
        self.descend()
    }
}

/// Implements one of serde's traits for the parts of a compound value.
macro_rules! visit_parts {
    ($compound:ident: $($method:ident($($name:ty)?)),+ $(; $skip:ident)?) => {
        impl ser::$compound for Left<'_> {
            type Ok = ();
            type Error = Stop;

            $(fn $method<T: Serialize + ?Sized>(&mut self, $(_: $name,)? part: &T) -> Result<(), Stop> {
                part.serialize(*self)
            })+

            $(fn $skip(&mut self, field: Name) -> Result<(), Stop> {
                self.note_omitted(field);
                Ok(())
            })?

            fn end(self) -> Result<(), Stop> {
                Ok(())
            }
        }
    };
}

visit_parts!(SerializeSeq: serialize_element());
visit_parts!(SerializeTuple: serialize_element());
visit_parts!(SerializeTupleStruct: serialize_field());
visit_parts!(SerializeTupleVariant: serialize_field());
visit_parts!(SerializeMap: serialize_key(), serialize_value());
visit_parts!(SerializeStruct: serialize_field(Name); skip_field);
visit_parts!(SerializeStructVariant: serialize_field(Name); skip_field);
