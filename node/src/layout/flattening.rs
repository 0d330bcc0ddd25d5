//! Pairs the parts of two types in the order in which postcard encodes them. A struct or a tuple
//! adds no bytes of its own, so only its fields count.

use super::graph::{Label, Layout, Member, Type, TypeIndex};

/// These limits on the fields of one comparison, and on the nesting of structs, end the work on a
/// layout that no real value has, such as a struct that contains itself.
pub(super) const FIELDS_MAX: usize = 1 << 20;
const DEPTH_MAX: usize = 1 << 7;

/// A type within the flattened one.
pub(super) struct Part<'a> {
    pub(super) index: TypeIndex,
    /// The fields that lead to the part, outermost first. That of a newtype does not count.
    pub(super) labels: Vec<Label<'a>>,
    /// The names of the structs around the part, outermost first.
    pub(super) enclosing: Vec<&'a str>,
    depth: usize,
}

impl Part<'_> {
    /// The fields that lead to the part, such as `.route.from`.
    pub(super) fn path(&self) -> String {
        String::from_iter(self.labels.iter().map(|it| format!(".{}", it.shown())))
    }
}

pub(super) struct TooLarge;

/// The parts of a type that remain to be paired.
pub(super) struct Parts<'a> {
    layout: &'a Layout,
    /// The next part is last.
    stack: Vec<Part<'a>>,
}

impl<'a> Parts<'a> {
    pub(super) fn of(layout: &'a Layout, index: TypeIndex) -> Self {
        let whole = Part {
            index,
            labels: Vec::new(),
            enclosing: Vec::new(),
            depth: 0,
        };
        let stack = vec![whole];
        Self { layout, stack }
    }

    /// Takes the next part of each side. A part is a struct only opposite an unknown one, which
    /// stands for that whole struct. Both sides therefore descend together.
    pub(super) fn next_with(
        &mut self,
        other: &mut Self,
        fields_left: &mut usize,
    ) -> Result<[Option<Part<'a>>; 2], TooLarge> {
        loop {
            let heads = [self.head(), other.head()];
            let fields = heads.map(|head| head.and_then(Type::fields));
            let opens = match fields.map(|fields| fields.is_some_and(is_newtype)) {
                [false, false] if heads.contains(&Some(&Type::Unknown)) => [false, false],
                [false, false] => fields.map(|fields| fields.is_some()),
                newtypes => newtypes,
            };
            if opens == [false, false] {
                return Ok([self.stack.pop(), other.stack.pop()]);
            }
            for (side, opens) in [&mut *self, &mut *other].into_iter().zip(opens) {
                if opens {
                    side.open(fields_left)?;
                }
            }
        }
    }

    fn head(&self) -> Option<&'a Type> {
        self.stack.last().map(|part| self.layout.get(part.index))
    }

    /// Replaces the next part, which is a struct, by its fields.
    fn open(&mut self, fields_left: &mut usize) -> Result<(), TooLarge> {
        let mut outer = self.stack.pop().expect("a struct is next");
        let opened = self.layout.get(outer.index);
        let members = opened.fields().expect("a struct is next");
        *fields_left = fields_left.checked_sub(members.len()).ok_or(TooLarge)?;
        if outer.depth == DEPTH_MAX {
            return Err(TooLarge);
        }
        outer.enclosing.extend(opened.name());
        for (position, field) in members.iter().enumerate().rev() {
            let mut labels = outer.labels.clone();
            if !is_newtype(members) {
                labels.push(Label { members, position });
            }
            self.stack.push(Part {
                index: field.contents,
                labels,
                enclosing: outer.enclosing.clone(),
                depth: outer.depth + 1,
            });
        }
        Ok(())
    }
}

fn is_newtype(fields: &[Member]) -> bool {
    matches!(fields, [only] if only.names.is_empty())
}
