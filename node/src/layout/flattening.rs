//! Lists the parts of a type as postcard encodes them. A struct or a tuple adds no bytes of its own,
//! so only its fields count.

use std::ops::Range;

use super::graph::{Layout, Member, Type, TypeIndex};

/// A type with more fields than this, or with structs that are nested more deeply, is unknown. Both
/// limits stop only layouts that no real value has, such as a struct that contains itself.
const FIELDS_MAX: usize = 1 << 16;
const DEPTH_MAX: usize = 1 << 7;

/// A part that is no struct.
pub(super) struct Part {
    pub(super) index: TypeIndex,
    /// The fields that lead to the part, such as `.route.from`.
    pub(super) path: String,
}

/// A name, with the positions of the parts or of the variant that it refers to.
pub(super) struct Label<'a> {
    pub(super) name: &'a str,
    pub(super) positions: Range<usize>,
}

#[derive(Default)]
pub(super) struct Flat<'a> {
    pub(super) parts: Vec<Part>,
    pub(super) labels: Vec<Label<'a>>,
    fields: usize,
}

impl<'a> Flat<'a> {
    /// Flattens a type. Returns `None` if it exceeds a limit.
    pub(super) fn of_type(layout: &'a Layout, index: TypeIndex) -> Option<Self> {
        let mut flat = Self::default();
        flat.add_type(layout, index, "", 0)?;
        Some(flat)
    }

    /// Flattens a list's element. Returns `None` if it exceeds a limit.
    pub(super) fn of_element(layout: &'a Layout, members: &'a [Member]) -> Option<Self> {
        let mut flat = Self::default();
        flat.add_fields(layout, members, "", 0)?;
        Some(flat)
    }

    fn add_type(
        &mut self,
        layout: &'a Layout,
        index: TypeIndex,
        path: &str,
        depth: usize,
    ) -> Option<()> {
        match layout.get(index) {
            Type::Struct(fields) => self.add_fields(layout, fields, path, depth + 1),
            _ => {
                let path = path.to_owned();
                self.parts.push(Part { index, path });
                Some(())
            }
        }
    }

    fn add_fields(
        &mut self,
        layout: &'a Layout,
        fields: &'a [Member],
        path: &str,
        depth: usize,
    ) -> Option<()> {
        self.fields += fields.len();
        if self.fields > FIELDS_MAX || depth > DEPTH_MAX {
            return None;
        }
        for (position, field) in fields.iter().enumerate() {
            let path = match field.names.first() {
                Some(name) => format!("{path}.{name}"),
                None if fields.len() > 1 => format!("{path}.{position}"),
                None => path.to_owned(),
            };
            let begin = self.parts.len();
            self.add_type(layout, field.contents, &path, depth)?;
            for name in &field.names {
                let positions = begin..self.parts.len();
                self.labels.push(Label { name, positions });
            }
        }
        Some(())
    }
}
