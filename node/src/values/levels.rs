//! Counts how deeply a value is nested. Each struct or enum is one level.

use std::fmt::Display;

use serde::ser::{self, Serialize, Serializer};
use thiserror::Error;

use super::stack::Stack;

/// Whether the value has more than `levels` levels, or `stack` does not suffice to count them.
pub(super) fn exceeds(value: &impl Serialize, levels: usize, stack: Stack) -> bool {
    matches!(value.serialize(Left { levels, stack }), Err(Stop::TooDeep))
}

/// A serializer that writes nothing. It holds what the current part of the value may still use.
#[derive(Clone, Copy)]
struct Left {
    levels: usize,
    stack: Stack,
}

#[derive(Debug, Error)]
enum Stop {
    #[error("the value is nested too deeply")]
    TooDeep,
    /// The codec will meet the same error, and report it.
    #[error("the value cannot be encoded")]
    NotEncoded,
}

impl ser::Error for Stop {
    fn custom<T: Display>(_: T) -> Self {
        Self::NotEncoded
    }
}

impl Left {
    /// Enters an option, a tuple or a collection, which is no level.
    #[inline]
    fn enter(self) -> Result<Self, Stop> {
        if self.stack.is_exhausted() {
            return Err(Stop::TooDeep);
        }
        Ok(self)
    }

    /// Enters a struct or an enum.
    #[inline]
    fn descend(self) -> Result<Self, Stop> {
        let levels = self.levels.checked_sub(1).ok_or(Stop::TooDeep)?;
        Self { levels, ..self }.enter()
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

impl Serializer for Left {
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

    fn serialize_tuple_struct(self, _: Name, _: usize) -> Result<Self, Stop> {
        self.descend()
    }

    fn serialize_tuple_variant(self, _: Name, _: u32, _: Name, _: usize) -> Result<Self, Stop> {
        self.descend()
    }

    fn serialize_map(self, _: Option<usize>) -> Result<Self, Stop> {
        self.enter()
    }

    fn serialize_struct(self, _: Name, _: usize) -> Result<Self, Stop> {
        self.descend()
    }

    fn serialize_struct_variant(self, _: Name, _: u32, _: Name, _: usize) -> Result<Self, Stop> {
        self.descend()
    }
}

/// Implements one of serde's traits for the parts of a compound value.
macro_rules! visit_parts {
    ($compound:ident: $($method:ident($($name:ty)?)),+) => {
        impl ser::$compound for Left {
            type Ok = ();
            type Error = Stop;

            $(fn $method<T: Serialize + ?Sized>(&mut self, $(_: $name,)? part: &T) -> Result<(), Stop> {
                part.serialize(*self)
            })+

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
visit_parts!(SerializeStruct: serialize_field(Name));
visit_parts!(SerializeStructVariant: serialize_field(Name));
