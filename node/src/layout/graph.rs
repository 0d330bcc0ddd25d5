//! The layout of one type. The encodings here are stored and sent, so they must not change.

use serde::{Deserialize, Serialize};

/// The position of a type in its [`Layout`].
pub(super) type TypeIndex = usize;

/// A type and all that it contains, each listed once, so that types can be recursive.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub(super) struct Layout {
    pub(super) root: TypeIndex,
    pub(super) types: Vec<Type>,
}

impl Layout {
    /// The index may come from another program, so it need not be valid.
    pub(super) fn get(&self, index: TypeIndex) -> &Type {
        self.types.get(index).unwrap_or(&Type::Unknown)
    }
}

#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub(super) enum Type {
    /// A type that cannot be read. It is taken to match every other.
    Unknown,
    Primitive(Primitive),
    /// A struct, a tuple, a unit, or the contents of a variant.
    Struct(Vec<Member>),
    /// An enum or an `Option`, with serde's name for it.
    Enum(String, Vec<Member>),
    /// A list or a set, with the parts of an element. An element of a map has two parts.
    List(Vec<Member>),
}

/// A field or a variant.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub(super) struct Member {
    /// The name and its aliases. A field of a tuple has none.
    pub(super) names: Vec<String>,
    pub(super) contents: TypeIndex,
}

#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq, Serialize, Deserialize)]
pub(super) enum Primitive {
    Bool,
    U8,
    U16,
    U32,
    U64,
    U128,
    I8,
    I16,
    I32,
    I64,
    I128,
    F32,
    F64,
    Char,
    String,
    Bytes,
}
