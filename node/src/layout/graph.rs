//! The layout of one type. The encodings here are stored and sent, so they must not change.
//!
//! Version 2 of the encoding only appends variants to [`Type`], so it also decodes version 1.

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

    pub(super) fn has_type_called(&self, name: &str) -> bool {
        self.types.iter().any(|it| it.name() == Some(name))
    }

    /// Drops what version 1 of the encoding cannot express.
    pub(super) fn reduce_to_version_1(&mut self) {
        for it in &mut self.types {
            match it {
                Type::Named(_, fields) => *it = Type::Struct(std::mem::take(fields)),
                Type::Any => *it = Type::Unknown,
                _ => {}
            }
        }
    }
}

#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub(super) enum Type {
    /// A type that cannot be read. It matches every other, so a program starts with one only on its
    /// user's word. Version 1 has it without that word.
    Unknown,
    Primitive(Primitive),
    /// A tuple, a unit, or the contents of a variant. In version 1, also any struct.
    Struct(Vec<Member>),
    /// An enum or an `Option`, with serde's name for it.
    Enum(String, Vec<Member>),
    /// A list or a set, with the parts of an element. An element of a map has two parts.
    List(Vec<Member>),
    /// A struct of any form, such as a newtype, with serde's name for it. Since version 2.
    Named(String, Vec<Member>),
    /// A type that expects its values to describe themselves, so that postcard decodes none. Since
    /// version 2.
    Any,
}

impl Type {
    pub(super) fn name(&self) -> Option<&str> {
        match self {
            Self::Enum(name, _) | Self::Named(name, _) => Some(name),
            _ => None,
        }
    }

    pub(super) fn fields(&self) -> Option<&[Member]> {
        match self {
            Self::Struct(fields) | Self::Named(_, fields) => Some(fields),
            _ => None,
        }
    }
}

/// A field or a variant.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub(super) struct Member {
    /// The name and its aliases. A field of a tuple has none.
    pub(super) names: Vec<String>,
    pub(super) contents: TypeIndex,
}

/// A member, with the other members of its struct or enum.
#[derive(Clone, Copy, Default)]
pub(super) struct Label<'a> {
    pub(super) members: &'a [Member],
    pub(super) position: usize,
}

impl<'a> Label<'a> {
    pub(super) fn names(self) -> &'a [String] {
        self.members.get(self.position).map_or(&[], |it| &it.names)
    }

    /// The names for errors and for the user's statements. A field of a tuple has its position.
    pub(super) fn names_or_position(self) -> Vec<String> {
        match self.names() {
            [] => vec![self.position.to_string()],
            names => names.to_vec(),
        }
    }

    pub(super) fn shown(self) -> String {
        self.names_or_position().join("/")
    }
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
